# Starts the program in this folder for the Makefile, and builds it first if its sources have changed.
#
# `cargo run` is unsuitable: it changes the nodes' environment, and fails while any stage's Cargo.toml is broken.
set -eu

# Either of the next two problems stops cargo from building anything, and cargo's errors don't say how to fix them.
for folder_ in */examples/; do
    [ -f "$folder_../Cargo.toml" ] || [ ! -d "$folder_../src" ] ||
        echo "Cargo takes ${folder_%examples/} for a stage, because it has examples/ and src/: move it elsewhere." >&2
done
if grep -qs '^<<<<<<<' Cargo.lock; then
    finish_=
    [ ! -e "$(git rev-parse --git-path MERGE_HEAD)" ] || finish_=" && git commit --no-edit"
    [ ! -e "$(git rev-parse --git-path rebase-merge)" ] || finish_=" && git rebase --continue"
    echo "Cargo.lock has a conflict. Take the new one, to which cargo adds your stages again:" \
        "git checkout FETCH_HEAD -- Cargo.lock$finish_" >&2
    exit 1
fi

# Most goals work without links, so this is only a warning. Only scripts pass a flag, and their goals have had the warning.
case ${1:-} in --*) ;; *) sh workbench/scripts/check-links.sh || : ;; esac

# The program's path depends on cargo's settings, so a link records it. The names in this script end in an underscore,
# so that they don't overwrite variables of the environment.
link_=${CARGO_TARGET_DIR:-target}/make/program
if [ ! -x "$link_" ] || [ -n "$(find -L workbench/crates/make/src workbench/crates/make/Cargo.toml -newer "$link_")" ]; then
    # Without quotes, for CARGO="cargo +nightly".
    built_=$(${CARGO:-cargo} build --package workbench-make --profile make --message-format json-render-diagnostics)
    mkdir -p "${link_%/*}"
    program_=$(printf '%s\n' "$built_" | sed -n 's/.*"executable":"\([^"]*\)".*/\1/p')
    # With an absolute link, a copy of this clone would run the original's program.
    target_=$(CDPATH='' cd "${link_%/make/*}" && pwd -P)
    case $program_ in "$target_"/*) program_=../${program_#"$target_"/} ;; esac
    ln -sf "$program_" "$link_"
    touch -c "$link_"
fi
exec "$link_" "$@"
