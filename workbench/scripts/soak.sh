#!/bin/sh
# Runs the slow tests for `make soak`, from the repository's root. It continues after a failed part, and ends with a summary.
#
#     sh workbench/scripts/soak.sh [PART...]
#
# CARGO and MAKE are split into words on purpose, as in CARGO="cargo +nightly".
# shellcheck disable=SC2086
set -u
all_parts='random-seeds processes contract explanations verdicts correct-designs saboteurs learners pages
    omitted-rules unsafe-omissions library course sweep'

cargo_test() { ${CARGO:-cargo} test --no-fail-fast "$@"; }
slow_learners() { cargo_test --package book-runs --test learners -- --ignored "$@"; }
# Some tests print a table of processor times, so they must not overlap.
one_at_a_time='--nocapture --test-threads 1'

test_with_random_seed() {
    seed=${WORKBENCH_SEED:-$(date +%s)}
    echo "To reproduce a failure, set WORKBENCH_SEED=$seed, and repeat this part."
    WORKBENCH_SEED=$seed PROPTEST_RNG_SEED=$seed ${CARGO:-cargo} test --no-fail-fast "$@"
}

sweep_with_network_faults() {
    stage=$(sh workbench/crates/make/start.sh --last-stage) || return
    ${MAKE:-make} --no-print-directory sweep MODULE="$stage" WORKLOAD= SCENARIO= SEED= DRAW=no SEEDS="${SEEDS:-100000}" \
        FLAGS="--loss 0.2 --duplicate 0.2 --latency 50 --latency-dist exponential"
}

# Parts that name the same packages share their builds.
run_part() {
    case $1 in
    random-seeds) test_with_random_seed --package common --package workbench --package contract-tests --tests ;;
    processes) cargo_test --package workbench --package contract-tests --test processes -- --ignored ;;
    contract) test_with_random_seed --package workbench --package contract-tests --test contract -- --ignored nightly:: ;;
    explanations) cargo_test --package workbench --lib --test all -- --ignored $one_at_a_time ;;
    verdicts) cargo_test --package verdict-tests --package workbench-make --tests -- --ignored ;;
    correct-designs) slow_learners thousand_seeds ;;
    saboteurs) slow_learners saboteurs:: ;;
    learners) slow_learners --skip thousand_seeds --skip saboteurs:: $one_at_a_time ;;
    pages) cargo_test --package book-runs --test pages -- --ignored ;;
    omitted-rules) ${CARGO:-cargo} run --package book-runs --example omitted_rules ;;
    unsafe-omissions) ${CARGO:-cargo} run --package book-runs --example unsafe_omissions ;;
    library) cargo_test --manifest-path book/library/Cargo.toml ;;
    course) python3 workbench/scripts/follow_book.py ;;
    sweep) sweep_with_network_faults ;;
    esac
}

for part; do
    printf '%s\n' $all_parts | grep -qFx -e "$part" ||
        { echo "error: there is no part \`$part\`. The parts are:" $all_parts >&2 && exit 2; }
done

[ $# -gt 0 ] || set -- $all_parts

status=0 summary=''
trap 'printf "\nInterrupted during %s. Summary:\n%b" "$part" "$summary"; exit 130' INT TERM
for part; do
    printf '\n=== %s\n' "$part"
    start=$(date +%s) result=passed
    run_part "$part" || status=1 result=FAILED
    summary="$summary$(printf '  %-6s  %6d s  %s' "$result" $(($(date +%s) - start)) "$part")\n"
done
printf '\nSummary:\n%b' "$summary"
[ "$status" = 0 ] || echo "To repeat a part, run \`sh workbench/scripts/soak.sh PART\`."
exit "$status"
