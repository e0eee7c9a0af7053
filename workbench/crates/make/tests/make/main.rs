//! Tests the make goals in small workspaces. Most tests run a recipe in this process, and check what it would build and
//! start. `makefile` and `update` use the real make, with scripts instead of the programs.

mod book_stages;
mod challenges;
mod course;
mod dependencies;
mod dry_run;
mod folder;
mod hints;
mod invocation;
mod maelstrom;
mod makefile;
mod moved_stages;
mod own_stages;
mod pgo;
mod recipes;
mod released_calls;
mod shared_builds;
mod solutions;
mod test_runner;
mod update;
mod variables;
mod workflows;
