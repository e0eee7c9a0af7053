# Builds, runs and tests the stages. `make help` describes every goal.
#
# Most goals are forwarded to the program in workbench/crates/make, which knows the stages, the challenges and the
# variables. The end of this file defines how. The file must work with make 3.81, the version that macOS has.

.PHONY: short_help help run simulate sweep shrink compare watch lab debug progress report diff new remove prune build \
	test test-changed test-all test-rest test-browser lint book site book-serve bench bench-sweeps fuzz soak \
	dist maelstrom clean no_variables

short_help: no_variables
	@sh workbench/scripts/help.sh

help: no_variables
	@sh workbench/scripts/help.sh all

run simulate sweep shrink compare watch lab debug:
	@$(reject_stray_word)$(forward) $(FLAGS)

progress report diff new remove prune:
	@$(forward)

build: no_variables
	$(CARGO) build

test:
	@$(warn_of_stray_word)$(warn_of_defined_flags)$(check_variables)
	@$(run_tests) quick $(call quote,$(tested_stage)) $(make_call) $(if $(filter FLAGS,$(typed_names)),$(FLAGS))

test-changed test-all test-rest: no_variables
	@$(run_tests) $(@:test-%=%)

test-browser: book
	@$(check_variables)
	@$(run_tests) browser

# Selecting an example gives `cargo doc` the same features as clippy, so it doesn't check the dependencies again.
lint: no_variables
	$(CARGO) fmt --all --check
	$(CARGO) clippy --workspace --all-targets -- -D warnings
	RUSTDOCFLAGS="-D warnings" $(CARGO) doc --workspace --no-deps --lib --bin puzzles --example simulate-echo

book: no_variables
	@$(CARGO) run --package book-builder --no-default-features -- build book

site: book
	@simulator=$$(sh book/tools/puzzles/simulator.sh) && \
		$(CARGO) run --package book-puzzles --config .cargo/unoptimised.toml -- --export "$$simulator" book/book
	@echo "The book now has playable puzzles: $(CURDIR)/book/book/index.html"

book-serve:
	@$(check_variables)
	@$(CARGO) run --package book-builder --config .cargo/unoptimised.toml -- serve book $(or $(PORT),3000) \
		$(if $(ALLOWED_HOST),--allowed-host "$(ALLOWED_HOST)")

bench: no_variables
	$(CARGO) bench --package benchmark-node
	$(CARGO) bench --profile dev --package workbench --bench simulation \
		--config profile.dev.package.workbench.opt-level=2 --config profile.dev.package.workbench.codegen-units=1

bench-sweeps:
	@$(check_variables)
	@sh workbench/benches/run.sh $(FROM)

# libFuzzer needs unstable compiler flags, which RUSTC_BOOTSTRAP allows. New inputs go into workbench/fuzz/found.
fuzz:
	@$(check_variables)
	@$(CARGO) fuzz --version >/dev/null 2>&1 || \
		{ echo 'cargo-fuzz is not installed. Run `cargo install --locked cargo-fuzz`, which needs a C++ compiler' >&2; exit 1; }
	$(foreach name,$(or $(FUZZ_TARGETS),wire node stdout edn),mkdir -p workbench/fuzz/found/$(name) && \
		RUSTC_BOOTSTRAP=1 $(CARGO) fuzz run --fuzz-dir workbench/fuzz $(name) \
		workbench/fuzz/found/$(name) workbench/fuzz/corpus/$(name) -- \
		-max_total_time=$(or $(FUZZ_SECONDS),60) &&) true

# The first command uses the current time as its seed. To reproduce a failure, set the variables that it prints.
soak:
	@$(check_variables)
	$(foreach seed_,$(shell date +%s),WORKBENCH_SEED=$(seed_) PROPTEST_RNG_SEED=$(seed_)) \
		$(CARGO) test --package common --package workbench --package contract-tests --tests
	$(CARGO) test --package workbench --package contract-tests --test processes --test contract -- --ignored
	$(CARGO) test --package workbench --lib --test all -- --ignored --nocapture --test-threads 1
	$(CARGO) test --package verdict-tests --package workbench-make --tests -- --ignored
	$(CARGO) test --package book-runs --tests -- --ignored --nocapture --test-threads 1
	$(CARGO) run --package book-runs --example omitted_rules
	$(CARGO) run --package book-runs --example unsafe_omissions
	$(CARGO) test --manifest-path book/library/Cargo.toml
	python3 workbench/scripts/follow_book.py
	@$(MAKE) --no-print-directory sweep MODULE=$$($(make_program) --last-stage) WORKLOAD= SCENARIO= SEED= DRAW=no \
		SEEDS=$(or $(SEEDS),100000) FLAGS="--loss 0.2 --duplicate 0.2 --latency 50 --latency-dist exponential"

dist: no_variables
	@sh workbench/scripts/dist.sh

maelstrom: no_variables
	@sh workbench/scripts/fetch-maelstrom.sh

clean: no_variables
	$(CARGO) clean
	rm -rf target/debugger target/failures target/make target/removed target/watch

# Rejects any variable on the command line. Without one, the program doesn't need to be built.
no_variables:
	@$(if $(typed_names),$(check_variables),:)

# FLAGS can refer to a challenge, as in FLAGS='$(broadcast-3c_targets)'.
ifneq ($(findstring $$,$(value FLAGS)),)
include workbench/challenges.mk
endif

CARGO ?= cargo
make_program = sh workbench/crates/make/start.sh
run_tests = sh workbench/scripts/test.sh
quote = '$(subst ','\'',$(1))'

# Variables that are meant for other programs: Rust's tools, the C compiler, the tests and the operating system.
c_names_ := CC CXX AR RANLIB CFLAGS CXXFLAGS CPPFLAGS LDFLAGS ARFLAGS
foreign_names_ := CARGO% RUST% SCCACHE_% CCACHE_% CRATE_CC_% PKG_CONFIG% MIMALLOC_% INSTA_% PROPTEST_% MAKE% \
	$(foreach name_,$(c_names_),$(name_) $(name_)_% HOST_$(name_) TARGET_$(name_)) \
	SDKROOT DEVELOPER_DIR MACOSX_DEPLOYMENT_TARGET CPATH C_INCLUDE_PATH %LIBRARY_PATH JAVA_% \
	PATH SHELL TMPDIR TERM BROWSER NO_COLOR CLICOLOR% %_PROXY %_proxy SSL_CERT_%

# The names of the other variables on the command line. The program reads their values from the environment.
typed_names := $(filter-out $(foreign_names_),\
	$(foreach name_,$(.VARIABLES),$(if $(filter command,$(origin $(name_))),$(name_))))
tested_stage = $(strip $(if $(filter STAGE,$(typed_names)),$(STAGE),$(MODULE)))

# The program rejects variables that have no effect, and then executes the goal.
forward = exec $(make_program) $@ $(make_call)
make_call = $(foreach name,MAKECMDGOALS typed_names PWD,$(call quote,$(value $(name))))
# If a goal's recipe is in this file, the program stops after checking the variables.
check_variables = $(forward)

# In `FAULTS=partition kill`, make reads `kill` as a second goal. It would complain only after a run without kills.
# The known goals include those of a makefile that includes this one.
known_goals = $(shell sed -n 's/^\([[:alnum:]_][^:=]*\):.*/\1/p' Makefile $(wildcard $(MAKEFILE_LIST)))
stray_word = $(firstword $(filter-out $(known_goals),$(MAKECMDGOALS)))
stray_word_message = `$(stray_word)` is neither a goal nor part of a variable. \
	Write values as in MODULE=echo FAULTS=partition,kill FLAGS="--rate 10"
reject_stray_word = $(if $(stray_word),$(error $(stray_word_message)))
# Releases have accepted any goal that make can build beside `test`, even the name of a folder.
warn_of_stray_word = $(if $(stray_word),$(warning $(stray_word_message)))
# The program notes the ignored variables that it can see, but not those of a makefile that includes this one.
warn_of_defined_flags = $(if $(filter file,$(origin FLAGS)),$(warning `make test` uses FLAGS= only from the command line))
