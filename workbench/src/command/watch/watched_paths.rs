//! `--watch`, which takes several paths at once, as in `--watch *.py`.

use std::path::PathBuf;

use clap::{Arg, ArgAction, ArgMatches, Args, Command, Error, FromArgMatches, value_parser};

/// The heading in `--help` for the flags that need `--bin`.
pub const PROGRAM: &str = "A program in any language";

/// The words that follow `--watch` on the command line.
#[derive(Debug, Default)]
pub struct WatchedPaths {
    pub paths: Vec<PathBuf>,
    /// Words after `--watch` that are really the program's arguments, such as the last word in
    /// `--bin python3 --watch lib /home/me/node.py`.
    pub arguments: Vec<String>,
}

impl Args for WatchedPaths {
    fn augment_args(command: Command) -> Command {
        let flag = Arg::new("watch").long("watch").value_name("PATH").requires("bin");
        let flag =
            flag.num_args(1..).action(ArgAction::Append).value_parser(value_parser!(PathBuf));
        command.arg(
            flag.help("More files or folders to watch, such as a configuration")
                .help_heading(PROGRAM),
        )
    }

    fn augment_args_for_update(command: Command) -> Command {
        WatchedPaths::augment_args(command)
    }
}

impl FromArgMatches for WatchedPaths {
    fn from_arg_matches(matches: &ArgMatches) -> Result<WatchedPaths, Error> {
        let mut all = WatchedPaths::default();
        for mut words in matches.get_occurrences::<PathBuf>("watch").into_iter().flatten() {
            let Some(first) = words.next() else { continue };
            // The first word is always a path to watch. A later word is an argument of the program in two cases:
            // - No such file or folder exists.
            // - The word is an absolute path and the first word is relative, as in `--watch lib /home/me/node.py`.
            //   Nodes run in a different folder, so an absolute path is probably meant for the program.
            let is_watched =
                |word: &&PathBuf| word.exists() && (word.is_relative() || first.is_absolute());
            let (paths, arguments): (Vec<_>, Vec<_>) = words.partition(is_watched);
            all.paths.extend([first].into_iter().chain(paths).cloned());
            all.arguments.extend(arguments.iter().map(|word| word.display().to_string()));
        }
        Ok(all)
    }

    fn update_from_arg_matches(&mut self, matches: &ArgMatches) -> Result<(), Error> {
        *self = WatchedPaths::from_arg_matches(matches)?;
        Ok(())
    }
}
