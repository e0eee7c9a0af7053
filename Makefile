# Builds, runs and tests the stages. `make` lists the common goals, and `make help` all of them.
#
# `$(forward)` passes a goal to the program in workbench/crates/make, which builds the stage named by MODULE=, and starts
# the workbench. This file must work with make 3.81, the version that macOS has.

CARGO ?= cargo

# With -j, these name make's jobserver, which a recipe can't reach. Every call of cargo would warn about that.
unexport MAKEFLAGS MFLAGS

.PHONY: short_help help run simulate sweep shrink compare watch lab debug progress report diff new remove prune build \
	test test-changed test-all test-rest test-browser lint book site book-serve bench bench-sweeps fuzz soak \
	dist maelstrom clean no_variables

short_help: no_variables
	@sh workbench/scripts/help.sh

help: no_variables
	@sh workbench/scripts/help.sh all

# `make run MODULE=broadcast-3c` amounts to these two commands:
#
#     cargo build --package workbench --package broadcast-3c
#     target/debug/workbench test --challenge broadcast-3c --bin target/debug/broadcast-3c
#
# A challenge is a list of flags, such as `-w broadcast --node-count 5`. They are all in workbench/challenges.mk.
run simulate sweep shrink compare watch lab debug:
	@$(reject_stray_word)$(reject_undefined_name)$(forward) $(FLAGS)

progress report diff new remove prune:
	@$(forward)

build: no_variables
	$(CARGO) build

# Runs the quick tests, including the snapshot tests, and checks that your own stages meet their challenges.
test:
	@$(reject_stray_word)$(reject_undefined_name)$(forward) $(if $(filter FLAGS,$(typed_names)),$(FLAGS))

book: no_variables
	@sh workbench/scripts/check-links.sh
	@$(CARGO) run --package book-builder --no-default-features -- build book

site: book
	@simulator=$$(sh book/tools/puzzles/simulator.sh) && \
		$(CARGO) run --package book-puzzles --profile debug -- --export "$$simulator" book/book
	@echo "The book now has playable puzzles: $(CURDIR)/book/book/index.html"

book-serve:
	@$(check_variables)
	@$(CARGO) run --package book-builder --profile debug -- serve book $(or $(PORT),3000) \
		$(if $(ALLOWED_HOST),--allowed-host "$(ALLOWED_HOST)")

maelstrom: no_variables
	@sh workbench/scripts/fetch-maelstrom.sh

clean: no_variables
	$(CARGO) clean
	rm -rf target/debugger target/failures target/make target/removed target/watch

# The path of this file's folder, if make runs in another one.
root_ := $(if $(wildcard workbench/scripts),,$(dir $(lastword $(MAKEFILE_LIST))))
include $(root_)workbench/scripts/forwarding.mk
include $(root_)workbench/scripts/contributors.mk
