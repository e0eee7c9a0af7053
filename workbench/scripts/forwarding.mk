# How the Makefile forwards a goal to the program in workbench/crates/make, and rejects mistyped goals and variables.
# Like the Makefile, this file must work with make 3.81.

# Rejects any variable on the command line. Without one, the program doesn't need to be built.
no_variables:
	@$(if $(typed_names),$(check_variables),:)

make_program = sh workbench/crates/make/start.sh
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

# The program rejects variables that have no effect, and then executes the goal.
forward = exec $(make_program) $@ $(make_call)
make_call = $(foreach name,MAKECMDGOALS typed_names PWD,$(call quote,$(value $(name))))
# If a goal has its own recipe, the program stops after checking the variables.
check_variables = $(forward)

# In `FAULTS=partition kill`, make reads `kill` as a second goal. It would complain only after a run without kills.
# The known goals include those of a makefile that includes ours.
known_goals = $(shell sed -n 's/^\([[:alnum:]_][^:=]*\):.*/\1/p' Makefile $(wildcard $(MAKEFILE_LIST)))
stray_word = $(firstword $(filter-out $(known_goals),$(MAKECMDGOALS)))
stray_word_message = `$(stray_word)` is neither a goal nor part of a variable. \
	Write values as in MODULE=echo FAULTS=partition,kill FLAGS="--rate 10"
reject_stray_word = $(if $(stray_word),$(error $(stray_word_message)))

# Make would silently drop the word in FLAGS='$(echo_targets)', and the run could pass without those flags.
# Spaces turn each reference into a word of its own. `$$` is a literal dollar sign, and $(MODULE:my-%=%) is not a name.
closing_ := )
flag_parts = $(subst },} ,$(subst $(closing_),$(closing_) ,$(subst $$, $$,$(subst $$$$, ,$(value FLAGS)))))
flag_references = $(patsubst $$(%),%,$(filter $$(%),$(flag_parts))) $(patsubst $${%},%,$(filter $${%},$(flag_parts)))
flag_names = $(foreach name_,$(flag_references),$(if $(findstring :,$(name_)),,$(name_)))
undefined_name = $(firstword $(foreach name_,$(flag_names),$(if $(filter undefined,$(origin $(name_))),$(name_))))
reject_undefined_name = $(if $(undefined_name),$(error FLAGS= refers to `$(undefined_name)`, which is not a variable. \
	Spell out the flags, or choose a challenge with CHALLENGE=))
