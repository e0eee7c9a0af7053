# The goals for contributors. The Makefile includes this file, and lists its goals in .PHONY.

run_tests = sh workbench/scripts/test.sh

test-changed test-all test-rest: no_variables
	@$(run_tests) $(@:test-%=%)

test-browser: book
	@$(check_variables)
	@$(run_tests) browser

# Selecting an example gives `cargo doc` the same features as clippy, so it doesn't check the dependencies again.
lint: no_variables
	$(CARGO) fmt --all --check
	CARGO_BUILD_WARNINGS=deny $(CARGO) clippy --workspace --all-targets
	CARGO_BUILD_WARNINGS=deny $(CARGO) clippy --workspace --test learners
	CARGO_BUILD_WARNINGS=deny $(CARGO) doc --workspace --no-deps --lib --bin puzzles --example simulate-echo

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

soak:
	@$(check_variables)
	@CARGO=$(call quote,$(CARGO)) MAKE=$(call quote,$(MAKE_COMMAND)) sh workbench/scripts/soak.sh

dist: no_variables
	@sh workbench/scripts/dist.sh
