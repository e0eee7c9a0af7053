# Builds, runs and compares the stages. `make` alone says how.

# A challenge is a line NAME = FLAGS of that file; a stage is a folder with a challenge's name. (All
# names here have an underscore or capitals, so none of them is a challenge's.)
challenges_file := workbench/challenges.mk
include $(challenges_file)
listed_names := $(shell sed -n 's/^\([a-z][a-z0-9-]*\)[[:blank:]]*=.*/\1/p' $(challenges_file))

# A reader's own stage has no line there. Its Cargo.toml says the same: flags = "$(broadcast-3c)".
stage_field = $(shell awk -v field=$(1) -f workbench/scripts/stage.awk $(2)/Cargo.toml)
with_metadata := $(filter-out $(listed_names),$(patsubst %/Cargo.toml,%,$(shell grep -ls metadata */Cargo.toml)))
$(foreach name_,$(with_metadata),$(eval $(name_) = $(call stage_field,flags,$(name_))))
unlisted_stages := $(foreach name_,$(with_metadata),$(if $(value $(name_)),$(name_)))

challenge_names := $(strip $(listed_names) $(unlisted_stages))
stage_names := $(strip $(foreach name_,$(challenge_names),$(if $(wildcard $(name_)/Cargo.toml),$(name_))))
more_challenges := $(strip $(filter-out $(stage_names),$(challenge_names)))
# A line that refers to another is a reader's own stage, too: my-stage = $(broadcast-3c).
own_stages := $(strip $(foreach name_,$(stage_names),\
	$(if $(filter $(name_),$(unlisted_stages))$(findstring $$,$(value $(name_))),$(name_))))

# What each target lets you set. Anything else is refused: a variable without effect would mislead.
run_takes := MODULE WORKLOAD SEED FLAGS FAULTS SCENARIO BIN BENCH MAELSTROM DRAW
simulate_takes := MODULE WORKLOAD SEED FLAGS FAULTS SCENARIO DRAW
sweep_takes := MODULE WORKLOAD SEED SEEDS FLAGS FAULTS SCENARIO DRAW
shrink_takes := MODULE WORKLOAD SEED FLAGS FAULTS SCENARIO DRAW
watch_takes := MODULE WORKLOAD SEED SEEDS FLAGS FAULTS PORT ALLOWED_HOST DRAW
lab_takes := $(watch_takes) SCENARIO
progress_takes := SEEDS DRAW
diff_takes := MODULE FROM
compare_takes := MODULE FROM WORKLOAD SEED SEEDS FLAGS FAULTS DRAW
new_takes := MODULE FROM WORKLOAD
remove_takes := MODULE
prune_takes := KEEP
test_takes := MODULE
test-browser_takes := CHROMIUM
book-serve_takes := PORT ALLOWED_HOST
fuzz_takes := FUZZ_SECONDS FUZZ_TARGETS
soak_takes := SEEDS
goal_takes := $(foreach goal_,$(MAKECMDGOALS),$($(goal_)_takes))
typed_names := $(foreach name_,$(.VARIABLES),$(if $(filter command,$(origin $(name_))),$(name_)))
$(foreach name_,$(filter-out $(goal_takes) CARGO% RUST% INSTA_% PROPTEST_% MAKE% NO_COLOR,$(typed_names)),\
	$(error $(name_)= has no effect on `make$(MAKECMDGOALS:%= %)`, which takes $(or $(goal_takes:%=%=),no variables)))

# What is typed after `make` counts first, then the environment, as far as the targets take it. Of two that exclude
# each other, the typed one wins: next to MODULE=, a BIN of the environment is meant for other programs.
is_typed = $(filter $(1),$(typed_names))
bench_name := $(if $(filter run,$(MAKECMDGOALS)),$(or $(BENCH),workbench))
overruled_names := $(if $(call is_typed,MODULE),BIN) $(if $(call is_typed,BIN),MODULE) \
	$(if $(call is_typed,SCENARIO),WORKLOAD) $(if $(call is_typed,WORKLOAD),SCENARIO) \
	$(if $(filter maelstrom,$(bench_name)),SEED SCENARIO FAULTS DRAW,MAELSTROM) $(if $(SCENARIO),DRAW)
inherited_names := $(strip $(foreach name_,$(filter-out $(overruled_names),$(sort $(goal_takes))),\
	$(if $(filter environment,$(origin $(name_))),$(if $($(name_)),$(name_)))))
# $(call shell_word,TEXT): as one word for the shell.
shell_word = '$(subst ','\'',$(1))'
$(if $(inherited_names),$(shell printf '%s\n' $(call shell_word,$(foreach name_,$(inherited_names),$(name_)=$($(name_))) \
	$(if $(word 2,$(inherited_names)),come,comes) from the environment) >&2))
# $(call value_of,NAME,DEFAULT). (A variable of the environment is not changed: nodes would get it changed, too.)
value_of = $(if $(filter $(1),$(typed_names) $(inherited_names)),$($(1)),$(2))

# Only some shells replace the ~ of BIN=~/node.
home_path = $(if $(filter ~/%,$(firstword $(1))),$(patsubst ~/%,$(HOME)/%,$(1)),$(1))
bin_path := $(call home_path,$(call value_of,BIN))
scenario_path := $(call home_path,$(call value_of,SCENARIO))
# The browser tests read it. Make exports by itself what was typed, but not what was changed since.
override CHROMIUM := $(call home_path,$(CHROMIUM))
export CHROMIUM

# The shell completes a folder's name with a slash: broadcast-3c/ is meant as broadcast-3c.
module_name := $(patsubst %/,%,$(call value_of,MODULE))
named_workload := $(patsubst %/,%,$(call value_of,WORKLOAD))
workload_name := $(or $(named_workload),$(module_name))
from_name := $(patsubst %/,%,$(call value_of,FROM))

# $(call need_name,VARIABLE,VALUE,NAMES,NOUN): nothing, or an error if the value is none of the names, which are
# those of a NOUN.
need_name = $(if $(filter $(2),$(3)),,$(error $(1)=$(2): $(if $(2),there is no such $(4),name a $(4)). \
	$(if $(3),There are: $(3),There are none)))
need_module = $(call need_name,MODULE,$(module_name),$(stage_names),stage)
need_workload = $(call need_name,WORKLOAD,$(workload_name),$(challenge_names),challenge)$(foreach name_,\
	$(call referred_to,$(workload_name)),$(call need_name,$(workload_name),$(name_),$(challenge_names),challenge))

# Seeds draw their conditions where they search for a failing run. A single seed has to be told: DRAW=yes.
is_searching := $(filter sweep watch lab progress $(if $(call value_of,SEED),,shrink),$(MAKECMDGOALS))
is_written := $(and $(scenario_path),$(filter-out lab,$(MAKECMDGOALS)))
draw_answer := $(call value_of,DRAW,$(if $(is_written),no,$(if $(is_searching),yes,no)))
draw_flag := $(if $(filter yes Yes YES true on 1,$(draw_answer)),--draw,$(if $(filter no No NO false off 0,$(draw_answer)),,\
	$(error DRAW=$(draw_answer): say yes or no)))
$(if $(and $(draw_flag),$(is_written)),$(error DRAW= has no effect with SCENARIO=: the scenario has its conditions))

# The flags of the challenge and, of the workbench alone, its targets. A line may refer to another one, and add
# flags to it. What a reader has written comes after --draw, so that it stays as it is.
referred_to = $(patsubst $$(%),%,$(filter $$(%),$(value $(1))))
# (Expanding $($(1)) first makes a line that refers to itself an error, not an endless loop.)
flags_of = $(if $(and $($(1)),$(call referred_to,$(1))),$(foreach name_,$(call referred_to,$(1)),$(call flags_of,$(name_))) \
	$(filter-out $$(%),$(value $(1))) $($(1)_targets),\
	$(if $(filter $(1),$(listed_names)),$($(1)) $($(1)_targets) $(draw_flag),$(draw_flag) $($(1))))
challenge_flags = $(call flags_of,$(workload_name))

# A scenario says what happens instead of the challenge, and names its own workload.
case_flags = $(if $(scenario_path),--scenario $(call in_quotes,$(scenario_path)),$(challenge_flags))
need_case = $(if $(scenario_path),$(if $(named_workload),$(error WORKLOAD= has no effect with SCENARIO=: the scenario names its workload)),$(need_workload))

# $(call in_quotes,PATH): for the shell, with quotes only where a space asks for them.
in_quotes = $(if $(word 2,$(1)),"$(1)",$(1))

CARGO ?= cargo
# $(call build_first,WHAT) begins a line: it builds that, and the rest of the line finds the programs in $$programs.
build_first = programs=$$(sh workbench/scripts/build.sh $(1)) || exit;
# Optimising the workbench takes longer than building all the rest, and pays only for simulations.
not_optimised := --config profile.dev.package.workbench-world.opt-level=0 \
	--config profile.dev.package.workbench-runner.opt-level=0
plain_workbench := --package workbench --bins $(not_optimised)
run_workbench = $(call build_first,$(plain_workbench)) "$$programs/workbench"
# Cargo.lock lists stages, too. Where nothing new has to be downloaded, that needs no network.
update_lock = @$(CARGO) update --workspace --offline --quiet 2>/dev/null || $(CARGO) update --workspace --quiet

# A relative BIN is the caller's. Under `make -C` that is PWD, as the caller's shell left it.
# (Not $(wildcard): it takes a path with a space for two.)
bin_folder = $(if $(shell test -e "$(PWD)/$(bin_path)" && echo yes),$(PWD),$(CURDIR))
node_program := $(if $(bin_path),$(if $(filter /%,$(bin_path)),,$(bin_folder)/)$(bin_path),$$programs/$(module_name))
# Names the challenge that a run faced, also that of a stage of one's own, which may go on to another one.
only_reference = $(if $(word 2,$(value $(1))),,$(call referred_to,$(1)))
faced_challenge = $(or $(call only_reference,$(workload_name)),$(workload_name))
typed_workload = $(if $(scenario_path),,$(if $(filter-out $(2),$(faced_challenge)),WORKLOAD=$(faced_challenge)))
# $(call typed_command,GOAL,STAGE): what to type, but for the seed, for a run of that stage, quoted for the shell.
typed_command = $(call shell_word,$(strip make $(1) $(if $(bin_path),BIN=$(call in_quotes,$(bin_path)),MODULE=$(2)) \
	$(typed_workload) $(if $(scenario_path),SCENARIO=$(call in_quotes,$(scenario_path))) \
	$(if $(fault_names),FAULTS=$(call in_quotes,$(fault_names))) $(if $(more_flags),FLAGS="$(more_flags)") \
	$(if $(draw_flag),DRAW=yes)))
# $(call reproduce_with,GOAL): tells the workbench what was typed, so that it can say how to reproduce a run.
reproduce_with = --reproduce-with $(call typed_command,$(1),$(module_name))
# The flags of a run come last: after -- they are the node's.
more_flags := $(call value_of,FLAGS)
fault_names := $(call value_of,FAULTS)
run_flags = $(if $(call value_of,SEED),--seed $(call value_of,SEED)) \
	$(if $(fault_names),--faults $(call shell_word,$(fault_names))) $(more_flags)
allowed_host = $(if $(call value_of,ALLOWED_HOST),--allowed-host "$(call value_of,ALLOWED_HOST)")

define help_text
make run MODULE=broadcast-3c          run a stage for real, and judge it
make simulate MODULE=broadcast-3c     the same in virtual time: milliseconds
make sweep MODULE=broadcast-3c        simulate many seeds: SEEDS=1000
make shrink MODULE=mine               find the smallest run that fails
make watch MODULE=broadcast-3c        after every save, sweep and show a run
make lab MODULE=broadcast-3b          play with a cluster: cut, kill, drop
make report                           open the report of the last run
make diff MODULE=broadcast-3c         what a stage adds to the one before it
make compare MODULE=broadcast-3c      what that buys, and costs, in 200 runs
make new MODULE=mine FROM=echo        begin a stage of your own, a copy of echo
make new MODULE=mine WORKLOAD=echo    or from scratch: it answers init alone
make remove MODULE=mine               remove it
make test                             run all tests; MODULE=mine: only its tests
make book                             build the book
make help                             list all other commands and variables

run, simulate, sweep, compare, shrink, watch and lab also take
  WORKLOAD=broadcast-3c               another challenge than the stage's own
  SEED=1                              the seed of a run that you have seen
  FLAGS="--latency 100"               more flags; FLAGS=--help lists them

Stages: $(stage_names)$(if $(more_challenges),
Challenges that have no stage yet: $(more_challenges))
endef
define more_help

run, simulate, sweep, compare, shrink, watch and lab also take
  FAULTS=kill,pause                   these faults, not those of the challenge
  FAULTS=any                          each seed draws its own mix of faults
  DRAW=yes                            the seed draws latency, load and length,
                                      as in sweep, watch and progress
  DRAW=no                             the challenge's own conditions alone

run, simulate, sweep, shrink and lab also take
  SCENARIO=scenario.toml              what happens, step by step, in a file;
                                      each run leaves one in its folder

run also takes
  BIN=./node.py WORKLOAD=echo         a program in any language, not a stage;
                                      its own arguments follow -- in FLAGS=
  BENCH=maelstrom                     the real Maelstrom, not the workbench

watch, lab and book-serve also take
  PORT=8080                           another port than 3001 and 3000
  ALLOWED_HOST=name.example           the name of a forwarded port, as that of
                                      a Codespace

make progress                         list the challenges that your own
                                      stages meet, with SEEDS=100
make diff MODULE=… FROM=…             compare the code of any two stages
make compare MODULE=… FROM=…          compare their runs; SEEDS=200
make prune                            keep the newest KEEP=20 runs in store/
make build                            build the stages and the workbench
make dist                             pack the workbench for use without Rust
make book-serve                       serve the book at http://127.0.0.1:3000;
                                      it follows your changes
make test INSTA_UPDATE=always         accept changed snapshots and pages
make test-browser                     test reports and book in a real Chromium
make lint                             check format, lints and documentation
make bench                            measure the speed of nodes and workbench
make fuzz                             feed them malformed input, FUZZ_SECONDS=60
make soak                             test for hours: SEEDS=100000, every fault
make maelstrom                        download the real Maelstrom
make clean                            delete what was built, but not store/
endef

.PHONY: short_help help run simulate sweep shrink watch lab progress report diff compare new remove prune build test test-browser bench \
	fuzz soak lint book book-serve dist clean maelstrom

short_help:
	$(info $(help_text))@:

help:
	$(info $(help_text))$(info $(more_help))@:

# A folder is meant as the program in it.
given_maelstrom := $(call home_path,$(call value_of,MAELSTROM))
maelstrom_program = $(or $(given_maelstrom)$(if $(shell test -d "$(given_maelstrom)" && echo yes),/maelstrom),\
	$(wildcard maelstrom/maelstrom),maelstrom)
is_program = $(shell file=$$(command -v "$(1)") && test -f "$$file" && test -x "$$file" && echo yes)
# The workbench refuses flags with other dashes itself. Maelstrom takes them for arguments of the node.
odd_words := –*|—*|−*|‐*|‑*|“*
run:
	$(if $(bin_path),$(if $(module_name),$(error BIN= takes the place of MODULE=: set one of them)),$(need_module))$(need_case)
ifeq ($(bench_name),maelstrom)
	$(if $(call value_of,SEED),$(error SEED= has no effect with BENCH=maelstrom: Maelstrom has no seeds))
	$(if $(draw_flag),$(error DRAW= has no effect with BENCH=maelstrom: Maelstrom has no seeds))
	$(if $(scenario_path),$(error SCENARIO= has no effect with BENCH=maelstrom: Maelstrom has no scenarios))
	$(if $(fault_names),$(error FAULTS= has no effect with BENCH=maelstrom: give it FLAGS="--nemesis partition"))
	$(if $(call is_program,$(maelstrom_program)),,$(error there is no program $(maelstrom_program). `make maelstrom` \
		downloads it; it needs Java 11 or later, gnuplot and Graphviz. If you have it elsewhere: MAELSTROM=/path/to/maelstrom))
	@for word in $($(workload_name)) $(more_flags); do case $$word in --) break ;; $(odd_words)) \
		echo "Maelstrom would pass $$word to the node: begin flags with plain hyphens, as in --rate" >&2; exit 1 ;; esac; done
	@$(if $(bin_path),,$(call build_first,--package $(module_name) --bins)) \
		$(call in_quotes,$(maelstrom_program)) test $($(workload_name)) --bin "$(node_program)" $(more_flags)
else
	$(call need_name,BENCH,$(bench_name),workbench maelstrom,bench)
	@$(call build_first,$(plain_workbench) $(if $(bin_path),,--package $(module_name))) \
		"$$programs/workbench" test $(case_flags) --bin "$(node_program)" $(call reproduce_with,run) $(run_flags)
endif

simulation_simulate := test
simulation_sweep = sweep --seeds $(call value_of,SEEDS,1000)
simulate sweep shrink:
	$(need_module)$(need_case)
	@$(call build_first,--package $(module_name) --example simulate-$(module_name)) \
		"$$programs/examples/simulate-$(module_name)" \
		$(or $(simulation_$@),$@) $(case_flags) $(call reproduce_with,simulate) $(run_flags)

# They go on to other challenges by themselves, and the lab only begins with its scenario.
lab_flags := --lab $(if $(scenario_path),--open $(call shell_word,$(scenario_path)))
watch lab: typed_workload =
lab: scenario_path :=
watch lab:
	$(need_module)$(need_workload)
	@$(run_workbench) watch $(module_name) --challenge $(workload_name) $(draw_flag) \
		--seeds $(call value_of,SEEDS,100) --port $(call value_of,PORT,3001) $(allowed_host) $($@_flags) \
		--simulate "$$programs/examples/simulate-$(module_name)" -- $(call reproduce_with,simulate) $(run_flags)

progress:
	@$(run_workbench) progress $(draw_flag) --seeds $(call value_of,SEEDS,100) --programs "$$programs/examples"

report:
	@$(run_workbench) report --open

# The stage before: the one that a reader's own names, or whose challenge it faces, or else the one on the
# line above.
named_before = $(call stage_field,previous,$(module_name)) $(call referred_to,$(module_name))
stage_above = $(lastword $(filter-out $(module_name),$(filter $(stage_names),\
	$(shell sed -n '1,/^$(module_name)[[:blank:]]*=/s/^\([a-z][a-z0-9-]*\)[[:blank:]]*=.*/\1/p' $(challenges_file)))))
before_stage = $(if $(strip $(named_before)),$(firstword $(filter $(stage_names),$(named_before))),$(stage_above))
diff_from = $(or $(from_name),$(before_stage),$(error $(module_name) \
	$(if $(strip $(named_before)),faces $(lastword $(named_before)) and no stage here does,is the first stage): say with FROM= what to compare it with))
diff:
	$(need_module)$(call need_name,FROM,$(diff_from),$(stage_names),stage)
	@git --no-pager diff --no-index $(diff_from)/src/lib.rs $(module_name)/src/lib.rs; test $$? -le 1
	@printf '%s' "$(diff_from) -> $(module_name):"
	@git --no-pager diff --no-index --shortstat $(diff_from)/src/lib.rs $(module_name)/src/lib.rs && echo " no difference" || test $$? -le 1

compared_stages = $(sort $(diff_from) $(module_name))
compare:
	$(need_module)$(need_workload)$(call need_name,FROM,$(diff_from),$(stage_names),stage)
	@$(call build_first,$(compared_stages:%=--package %) $(compared_stages:%=--example simulate-%)) \
		$(run_workbench) compare --seeds $(call value_of,SEEDS,200) \
		--reproduce-with $(call typed_command,simulate,$(diff_from)) $(call typed_command,simulate,$(module_name)) \
		"$$programs/examples/simulate-$(diff_from)" "$$programs/examples/simulate-$(module_name)" $(challenge_flags) $(run_flags)

new:
	$(if $(from_name)$(named_workload),,$(error name a stage to copy with FROM=, or a challenge with WORKLOAD= to begin from scratch. \
		Stages: $(stage_names). Challenges: $(challenge_names)))
	$(if $(named_workload),$(need_workload))$(if $(from_name),$(call need_name,FROM,$(from_name),$(stage_names),stage))
	@$(run_workbench) new "$(module_name)" $(if $(from_name),--from $(from_name)) $(if $(named_workload),--workload $(workload_name))

remove:
	$(call need_name,MODULE,$(module_name),$(own_stages),stage of your own)
	@$(run_workbench) remove $(module_name)
	$(update_lock)

prune:
	@$(run_workbench) prune --keep $(call value_of,KEEP,20)

build:
	$(CARGO) build

# Readers' own stages are tested one at a time: one that does not compile yet must not stop the others.
tested_packages := --workspace --exclude browser-tests $(own_stages:%=--exclude %)
test:
ifneq ($(module_name),)
	$(need_module)
	$(CARGO) test --no-fail-fast --lib --test '*' --package $(module_name)
else
# Unit tests take seconds without the optimiser, and a workbench optimised for them alone a minute. If one
# fails, the others are run all the same. The tests named PAGE.md come after those that accept what pages show.
	$(CARGO) test --no-fail-fast --lib $(not_optimised) $(tested_packages); failed=$$?; \
	$(CARGO) test --no-fail-fast --test '*' $(tested_packages) -- --skip .md || failed=$$?; \
	$(CARGO) test --no-fail-fast --test book $(tested_packages) && \
	$(CARGO) test --no-fail-fast --doc $(tested_packages) && exit $$failed
	@echo "Not tested here: how pages look in a browser. \`make test-browser\` does that."
endif

test-browser: book
	$(CARGO) build --workspace --exclude browser-tests $(own_stages:%=--exclude %) --bins --examples
	$(CARGO) test --package browser-tests

bench:
	$(CARGO) bench --package common --bench message
	$(CARGO) bench --package echo --bench node
	$(CARGO) bench --profile dev --package workbench --bench simulation --bench checks

# libFuzzer needs compiler flags that stable Rust keeps for itself, hence RUSTC_BOOTSTRAP. What it
# finds beyond the committed corpus stays in fuzz/found.
fuzz:
	$(if $(shell $(CARGO) fuzz --version 2>/dev/null),,$(error there is no cargo-fuzz. `cargo install cargo-fuzz` \
		installs it; it needs a C++ compiler))
	$(foreach fuzzed_,$(call value_of,FUZZ_TARGETS,wire node stdout),mkdir -p fuzz/found/$(fuzzed_) && \
		RUSTC_BOOTSTRAP=1 $(CARGO) fuzz run $(fuzzed_) fuzz/found/$(fuzzed_) fuzz/corpus/$(fuzzed_) -- \
		-max_total_time=$(call value_of,FUZZ_SECONDS,60) &&) true

# Fails if a single run is not valid.
last_stage = $(lastword $(filter-out $(own_stages),$(stage_names)))
soak:
	$(CARGO) test --package workbench --test processes -- --ignored
	$(CARGO) test --package workbench --test all -- --ignored --nocapture --test-threads 1
	@$(MAKE) --no-print-directory sweep MODULE=$(last_stage) WORKLOAD= SCENARIO= SEED= DRAW=no \
		SEEDS=$(call value_of,SEEDS,100000) FLAGS="--loss 0.2 --duplicate 0.2 --latency 50 --latency-dist exponential"

lint:
	$(CARGO) fmt --all --check
	$(CARGO) clippy --workspace --all-targets -- -D warnings
	RUSTDOCFLAGS="-D warnings" $(CARGO) doc --workspace --no-deps

book:
	@$(CARGO) run --package book-builder --no-default-features --profile book -- build book

book-serve:
	@$(CARGO) run --package book-builder $(not_optimised) -- serve book $(call value_of,PORT,3000) $(allowed_host)

dist:
	@sh workbench/scripts/dist.sh

clean:
	$(CARGO) clean
	rm -rf target/removed target/watch

maelstrom:
	@sh workbench/scripts/fetch-maelstrom.sh
