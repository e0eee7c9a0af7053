# Prints the help of `make`, or with `all`, the longer help of `make help`. It builds nothing, so it answers at once.
set -eu

cat <<'END'
make run MODULE=broadcast-3c          run a stage as real processes and check it
make simulate MODULE=broadcast-3c     simulate the same run in virtual time
make sweep MODULE=broadcast-3c        simulate many seeds (SEEDS=1000)
make shrink MODULE=mine               find the smallest failing run
make watch MODULE=broadcast-3c        sweep and show a run after every save
make lab MODULE=broadcast-3b          inject faults by hand (no MODULE: puzzles)
make report                           open the report of the latest run
make diff MODULE=broadcast-3c         show what a stage adds to the previous one
make new MODULE=mine FROM=echo        create your own stage as a copy of echo
make new MODULE=mine CHALLENGE=echo   create it from scratch, for that challenge
make remove MODULE=mine               remove your stage
make test                             run the quick tests, and check your stages
make progress                         show how far your stages are in the course
make book                             build the book
make help                             list the stages, and all other commands

Variables for run, simulate, sweep, compare, shrink, watch, lab and debug:
  CHALLENGE=broadcast-3c              use this challenge, not the stage's own
  SEED=1                              set the random seed, to reproduce a run
  FLAGS="--latency 100"               add flags (FLAGS=--help lists them)
END
[ "${1:-}" = all ] || exit 0

# The stages are the challenges that have a crate, followed by the reader's own crates.
challenges=$(sed -n 's/^\([a-z][a-z0-9-]*\)[[:blank:]]*=.*/\1/p' workbench/challenges.mk)
folders=$({ ls -d -- */examples/simulate.rs || true; grep -l 'metadata\.stage' -- */Cargo.toml; } 2>/dev/null |
    cut -d / -f 1 | LC_ALL=C sort)
stages='' without_stage=''
for name in $(printf '%s\n' "$challenges" "$folders" | awk '!seen[$0]++'); do
    if [ -e "$name/Cargo.toml" ] || [ -e "book/stages/$name/Cargo.toml" ]; then
        stages="$stages $name"
    elif printf '%s\n' "$challenges" | grep -qFx -e "$name"; then
        without_stage="$without_stage $name"
    fi
done

printf '\nStages:%s\n' "$stages" | fold -s -w 80
[ -z "$without_stage" ] || echo "Challenges that have no stage yet:$without_stage" | fold -s -w 80

cat <<'END'

Faults and randomisation, for the same commands:
  FAULTS=kill,pause                   replace the challenge's faults with these
  FAULTS=any                          choose a random mix of faults per seed
  FAULTS=clock                        make the nodes' wall clocks wrong
  FLAGS="--reset-nemesis --nemesis pause"
                                      replace the faults, but keep churn
  DRAW=yes                            randomise latency, load and length per
                                      seed (the default when searching: sweep,
                                      watch, lab, progress, shrink without SEED)
  DRAW=no                             use the challenge's flags unchanged

For run, simulate, sweep, shrink, lab and debug:
  SCENARIO=scenario.toml              follow the steps in a file, such as the
                                      scenario.toml in a run's folder

For run, sweep, shrink, watch and test:
  BIN=./node.py CHALLENGE=echo        run a program in any language; pass its
                                      arguments as FLAGS="-- arguments"

For run:
  BENCH=maelstrom                     use the real Maelstrom, not the workbench
  MAELSTROM=/path/to/maelstrom        the location of the real Maelstrom

For watch, lab and book-serve:
  PORT=8080                           the port (default: 3001; the book: 3000)
  ALLOWED_HOST=devbox.example.com     also serve pages under this host name,
                                      as behind a reverse proxy

More commands:
make debug MODULE=mine AT=n1@2.392    rerun the latest failure in a debugger,
                                      and stop at that node and time
                                      (DEBUGGER=lldb)
make debug MODULE=… SEED=4 DRAW=yes   debug that run of a sweep instead
make lab PUZZLE=figure-8              open one of the puzzles
make test MODULE=mine                 check that one stage meets its challenge
                                      (CHALLENGE=, SEED=, SEEDS=, FLAGS=)
make progress SEEDS=10                check each stage with fewer seeds
make new MODULE=mine FROM=batches     start from the solution to an exercise
make diff MODULE=… FROM=…             diff any two stages or solutions
make compare MODULE=broadcast-3c      compare a stage with the previous one
make compare MODULE=… FROM=…          compare any two stages (SEEDS=200)
make prune                            delete old runs from store/ (KEEP=20)
make build                            build the stages and the workbench
make site                             build the book with playable puzzles
make book-serve                       serve the book at http://127.0.0.1:3000,
                                      and rebuild it when it changes
make maelstrom                        download the real Maelstrom
make clean                            delete build output, but not store/

For contributors:
make test-all                         run all but the slow tests
make test-all INSTA_UPDATE=always     accept changed snapshots and pages
make test-changed                     the part of test-all your changes affect
make test-rest                        the part of test-all that make test omits
make test-browser                     test the reports and the book in a browser
                                      (CHROMIUM=/path/to/chromium)
make lint                             check formatting, lints and documentation
make bench                            benchmark the nodes and the workbench
make bench-sweeps                     compare sweep speed with madsim, turmoil
                                      and an earlier commit (FROM=)
make fuzz                             fuzz the parsers of messages and of EDN
                                      (FUZZ_SECONDS=60, FUZZ_TARGETS=)
make soak                             run the slow tests, and vary their seeds;
                                      follow the whole course;
                                      sweep with loss, duplicates and latency
                                      (SEEDS=100000)
make dist                             package the workbench for use without Rust
END
