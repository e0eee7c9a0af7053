# The goals for contributors. The Makefile includes this file, and lists its goals in .PHONY.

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
