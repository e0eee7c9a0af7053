//! `--jobs`, for every command that may execute several runs at once.
//!
//! Nodes that share a file or a port need `--jobs 1`. A command that lost the flag would report failures that its own
//! concurrency caused, so each command passes the flag on to the commands that it starts or prints.

use clap::Args;
use workbench_make::{Invocation, Variable};
use world::numbers::whole;

use super::this_program;

// Don't make this a doc comment: clap would print it as the command's help.
#[derive(Debug, Clone, Copy, Default, Args)]
pub struct Jobs {
    /// The maximum number of concurrent runs [default: as many as the machine can handle]
    #[arg(long, value_name = "NUMBER", value_parser = whole(1..=10_000_u64))]
    jobs: Option<u64>,
}

impl Jobs {
    pub fn limit(self) -> Option<usize> {
        self.jobs.map(|jobs| jobs as usize)
    }

    /// The flag and its value, or nothing if there is no limit.
    pub fn words(self) -> Vec<String> {
        self.jobs.into_iter().flat_map(|jobs| ["--jobs".to_owned(), jobs.to_string()]).collect()
    }

    /// Adds the flag to a printed `shrink` command.
    pub fn add_to(self, shrink: String) -> String {
        let flag = self.words().join(" ");
        let program = this_program();
        match (Invocation::read(&shrink), shrink.strip_prefix(&format!("{program} shrink "))) {
            _ if flag.is_empty() => shrink,
            (Some(make), _) => {
                let flags = format!("{flag} {}", make.get_or(Variable::Flags, ""));
                make.with(Variable::Flags, flags.trim_end()).to_string()
            }
            (None, Some(rest)) => format!("{program} shrink {flag} {rest}"),
            (None, None) => shrink,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::Jobs;

    #[test]
    fn the_flag_precedes_the_nodes_arguments_in_a_make_command() {
        let shrink = r#"make shrink BIN=node FLAGS="-- data" SEED=1"#;
        let expected = r#"make shrink BIN=node FLAGS="--jobs 1 -- data" SEED=1"#;
        assert_eq!(Jobs { jobs: Some(1) }.add_to(shrink.into()), expected);
        assert_eq!(Jobs::default().add_to(shrink.into()), shrink);
    }
}
