# Runs the contributors' tests for the Makefile, from the repository's root. If a test fails, the remaining tests still run.
# `make test` itself is in workbench/crates/make/src/recipe/test.
#
#     sh workbench/scripts/test.sh changed [COMMIT] | all | rest | browser | first-pages | without-interception
#     sh workbench/scripts/test.sh only --test PROGRAM [ARGUMENT...]
#
# Lists of packages and flags are split into words on purpose. So is CARGO, as in CARGO="cargo +nightly".
# shellcheck disable=SC2046,SC2086
set -eu
status=0
# The stages whose test program `all` has already run.
tested_stages=''
# The tests of known-bad nodes that `make test` leaves to `make test-rest`.
slow_tests=$(cat workbench/scripts/slow-tests.txt)

# `command` would also avoid the recursion, but in bash 3.2 its failure ends the script, even before `||`.
cargo() { env ${CARGO:-cargo} "$@"; }
build_simulation() { make simulate MODULE="$1" FLAGS=--help >/dev/null; }
contains() { printf '%s\n' $1 | grep -qFx -e "$2"; }
has_unit_tests() { grep -rqsE '#\[[a-z_:]*test[](]|cfg\(test\)' "$1/src"; }

# cargo_test PACKAGES FLAG...: tests the packages, if there are any. Sets `status` after a failure.
cargo_test() {
    [ -n "$1" ] || return 0
    selection=$(printf -- '--package %s ' $1)
    shift
    cargo test --no-fail-fast $selection "$@" || status=$?
}

# Prints the name and the folder of each package that `cargo tree` finds with these flags.
tree() {
    lines=$(cargo tree --workspace --prefix none --color never "$@") || exit
    printf '%s\n' "$lines" | root=$(pwd -P) awk '
        (start = index($0, "(" ENVIRON["root"] "/")) && !seen[$1]++ {
            folder = substr($0, start + length(ENVIRON["root"]) + 2)
            print $1, substr(folder, 1, index(folder, ")") - 1)
        }'
}

# group_packages PACKAGES [TESTED]: divides the packages, except TESTED, into groups that are built together.
group_packages() {
    selected='' libraries='' stages='' others=''
    while read -r package folder; do
        contains "$1" "$package" || continue
        ! contains "browser-tests benchmark-instructions benchmark-servers" "$package" || continue
        # Any other top-level crate is a reader's.
        case $folder in */* | common | workbench) ;; *) contains "$tutorial_stages" "$package" || continue ;; esac
        selected="$selected $package"
        if grep -q '^test = false' "$folder/Cargo.toml" && has_unit_tests "$folder"; then
            echo "error: $package has unit tests, but \`test = false\` in $folder/Cargo.toml disables them" >&2
            status=1
        fi
        if contains "${2:-}" "$package"; then
            continue
        elif contains "common workbench-runner workbench-world" "$package"; then
            libraries="$libraries $package"
        elif ! contains "$tutorial_stages starter" "$package" || has_unit_tests "$folder"; then
            others="$others $package"
        elif contains "$tested_stages" "$package" && [ "$(ls "$folder/tests")" = all ]; then
            continue
        elif [ -d "$folder/tests" ]; then
            stages="$stages $package"
        fi
    done <<END
$members
END
}

# test_packages PACKAGES [TESTED]: runs all tests of the packages, but only the doctests of the packages TESTED.
test_packages() {
    group_packages "$@"
    cargo_test "$libraries" --tests --profile debug
    # For these stages, `--tests` would also build two test programs that contain no test.
    cargo_test "$stages" --test '*'
    # The tests named PAGE.md come last, because with INSTA_UPDATE, the others can change the pages.
    cargo_test "$others" --tests -- --skip .md
    cargo_test "$others" --test book
    cargo_test "$selected" --doc
}

list_omitted_suites() {
    echo "These slow suites were not run:"
    echo "  make test-browser"
    echo "  sh workbench/scripts/test.sh only --test learners"
}

# test_only FLAG...: runs the tests that these flags of `cargo test` select. Cargo's features depend on the packages, so
# only with the same packages as in `test_packages` does it build nothing again.
test_only() {
    group_packages "$all_packages"
    cargo_test "$others" "$@"
}

# Simulates as on a system where calls to the C library can't be intercepted.
test_without_interception() {
    export WORKBENCH_NO_INTERCEPTION=1
    test_only --test all -- standard_library:: outages::statics::
    test_only --test processes -- without_interception
}

# Prints the package whose folder most closely encloses a file.
package_of() {
    printf '%s\n' "$members" | sort -k 2 | file=$1 awk 'index(ENVIRON["file"], $2 "/") == 1 { name = $1 } END { print name }'
}

# Prints the packages whose tests can be affected by the files that stdin lists.
affected_packages() {
    # These two read files from all over the repository, and their tests are quick.
    echo book-check workbench-make
    changed=''
    while read -r file; do
        package=$(package_of "$file")
        # Cargo doesn't know which other files a test reads, so these patterns say it.
        case $package:$file in
        :.ci/* | :.github/* | :.devcontainer/* | :.vscode/* | :CONTRIBUTING.md | :book/CONTRIBUTING.md) ;;
        :book/src/* | :README.md) echo book-builder book-puzzles book-runs verdict-tests ;;
        # Other packages link to a stage's workload, or include it by path, because it is not part of the stage's library.
        :* | *:workbench/fuzz/* | *:*/workload.rs) echo "$all_packages" ;;
        known-bad:*) changed="$changed --invert $package" ;;
        workbench:*.md) echo workbench book-builder book-runs ;;
        *:*/tests/*) echo "$package" ;;
        book-runs:*) echo book-runs book-puzzles ;;
        *) changed="$changed --invert $package" ;;
        esac
    done
    [ -n "$changed" ] || return 0
    # A change affects the packages that depend on it, and the tests that depend on any of those packages.
    dependents=$(tree --edges no-dev $changed)
    tree --edges dev --depth 1 $(printf '%s\n' "$dependents" | awk '{ print "--invert", $1 }')
}

# test_changes [COMMIT]: the default is the commit at which this branch left the main branch.
test_changes() {
    base=${1:-$(git merge-base HEAD origin/main 2>/dev/null || git merge-base HEAD main)}
    files=$(git diff --name-only --no-renames "$base" -- && git ls-files --others --exclude-standard)
    if [ -z "$files" ]; then
        echo "Nothing has changed since $base."
        return
    fi
    affected=$(printf '%s\n' "$files" | affected_packages)
    test_packages "$affected"
    echo "Tested for the changes since $base:$selected"
    list_omitted_suites
}

# Tests a report and the book's first page in a browser.
test_first_pages() {
    cargo build --package workbench --features allocator
    for stage in $top_level_stages; do build_simulation "$stage"; done
    for filter in report::the_verdict start_here::; do
        cargo_test browser-tests --profile debug --test browser -- "$filter"
    done
}

test_in_browser() {
    # Only some shells expand the ~ in CHROMIUM=~/chromium.
    case ${CHROMIUM:-} in \~/*) CHROMIUM=$HOME/${CHROMIUM#??} ;; esac
    cargo build --profile test --package workbench --package book-puzzles --bins --features allocator
    # The browser tests run the simulations of the stages that they mention.
    for stage in $tutorial_stages; do
        ! grep -rqsF -e "$stage" workbench/crates/browser-tests/tests || build_simulation "$stage"
    done
    cargo_test browser-tests --profile debug
}

tutorial_stages=$(sh workbench/crates/make/start.sh --stage-packages)
top_level_stages=$(printf '%s\n' $tutorial_stages | grep -v '^stage-' || true)
case $1 in changed | all | rest | only | without-interception)
    members=$(tree --depth 0)
    all_packages=$(printf '%s\n' "$members" | cut -d ' ' -f 1)
    ;;
esac

case $1 in
changed) test_changes "${2:-}" ;;
all)
    test_packages "$all_packages"
    list_omitted_suites
    ;;
rest)
    # With the same packages as in `make test`, cargo builds nothing again.
    cargo_test "verdict-tests $top_level_stages" --test all -- $slow_tests
    tested_stages=$top_level_stages
    test_packages "$all_packages" "common verdict-tests"
    list_omitted_suites
    ;;
only) shift && test_only "$@" ;;
browser) test_in_browser ;;
first-pages) test_first_pages ;;
without-interception) test_without_interception ;;
*) echo "error: there are no tests called \`$1\`" >&2 && exit 2 ;;
esac
exit "$status"
