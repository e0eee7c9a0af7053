//! A new stage's `Cargo.toml`, copied from another stage. We edit it as text, to keep its comments and layout.

use std::ops::Range;

use toml::Spanned;
use toml::de::{DeTable, DeValue};

use super::name::crate_name;
use crate::build::simulation_of;
use crate::toml_path::value_at;
use crate::workspace::{CHALLENGE_COMMENT, STAGE_TABLE, challenge_comment};

const PREVIOUS_COMMENT: &str = "# The baseline for `make diff` and `make compare`.";

pub(super) struct Manifest(pub String);

impl Manifest {
    /// Renames the package, and the targets that are named after it.
    pub fn rename(&mut self, old: &str, new: &str, description: &str) {
        self.set("package.name", new);
        self.set("package.description", description);
        self.set("lib.name", &crate_name(new));
        for (kind, [old, new]) in
            [("bin", [old, new].map(str::to_owned)), ("example", [old, new].map(simulation_of))]
        {
            let mut names = (0..).map(|index| format!("{kind}.{index}.name"));
            let path = names.find(|path| self.string(path).is_none_or(|name| name == old));
            self.set(&path.unwrap_or_default(), &new);
        }
    }

    /// Removes the `[[bench]]` targets, because their source files are not copied.
    pub fn remove_benches(&mut self) {
        while let Some(header) = self.span("bench.0") {
            if !self.0[header.clone()].starts_with("[[") {
                return self.replace("bench", "[]");
            }
            let last_value = self.read("bench.0", |bench| {
                bench.get_ref().as_table()?.values().map(|value| value.span().end).max()
            });
            let rest = self.0[last_value.unwrap_or(header.end)..].trim_start();
            self.0 = format!("{}{rest}", &self.0[..header.start]);
        }
    }

    /// Adds tokio to the dependencies, because a server needs it as soon as it waits for anything.
    pub fn add_tokio(&mut self) {
        let path = "dependencies.tokio";
        let start = self.span("dependencies").map_or(0, |header| header.end);
        let end = self.0[start..].find("\n\n").map_or(self.0.len(), |end| start + end + 1);
        self.add(path, end, "tokio.workspace = true\n");
        self.add(path, self.0.len(), "\n[dependencies.tokio]\nworkspace = true\n");
    }

    /// Sets the `flags` key in the stage's metadata. For example, the arguments `echo` and `--rate 5` give
    /// `flags = "$(echo) --rate 5"`. Returns false if the key can't be inserted.
    pub fn set_challenge(&mut self, challenge: &str, more: &str) -> bool {
        let path = format!("{STAGE_TABLE}.flags");
        let flags = format!("$({challenge}) {more}").trim_end().to_owned();
        let comment = challenge_comment(challenge);
        // The old comment may name any challenge, because the reader may have rewritten the flags since.
        let old = self.0.split_once(CHALLENGE_COMMENT).and_then(|(_, rest)| rest.split_once('.'));
        if let Some((old, _)) = old {
            self.0 = self.0.replacen(&challenge_comment(old), &comment, 1);
        }
        self.set(&path, &flags);
        let lines = format!("\n{comment} More flags may follow the bracket.\nflags = \"{flags}\"");
        if let Some(header) = self.span(STAGE_TABLE) {
            self.add(&path, header.end, &lines);
        }
        let table = format!("\n[{STAGE_TABLE}]{lines}\n");
        if let Some(second_table) = self.0.find("\n\n[") {
            self.add(&path, second_table + 1, &table);
        }
        self.add(&path, self.0.len(), &table);
        self.span(&path).is_some()
    }

    pub fn has_challenge(&self) -> bool {
        self.span(&format!("{STAGE_TABLE}.flags")).is_some()
    }

    /// Sets `previous`, the stage to compare with. A missing key is added after `flags`, in the same TOML style.
    pub fn set_previous(&mut self, stage: &str) {
        let path = format!("{STAGE_TABLE}.previous");
        self.set(&path, stage);
        let Some(flags) = self.span(&format!("{STAGE_TABLE}.flags")) else { return };
        let key = self.0[..flags.start].rsplit(['\n', '{', ',']).next().unwrap_or_default();
        let pair = format!("{}\"{stage}\"", key.replace("flags", "previous"));
        self.add(&path, flags.end, &format!("\n{PREVIOUS_COMMENT}\n{pair}"));
        self.add(&path, flags.end, &format!(",{pair}"));
    }

    /// Adds the key `path` by inserting `text` at byte offset `at`. Does nothing if the key already exists, or if the
    /// insertion wouldn't create it. Callers can therefore try each of TOML's table syntaxes in turn.
    fn add(&mut self, path: &str, at: usize, text: &str) {
        if self.span(path).is_none() {
            let changed = Manifest([&self.0[..at], text, &self.0[at..]].concat());
            if changed.span(path).is_some() {
                *self = changed;
            }
        }
    }

    /// Changes the string at `path`, if there is one.
    fn set(&mut self, path: &str, string: &str) {
        if self.string(path).is_some() {
            self.replace(path, &format!("\"{string}\""));
        }
    }

    fn replace(&mut self, path: &str, value: &str) {
        if let Some(span) = self.span(path) {
            self.0.replace_range(span, value);
        }
    }

    fn string(&self, path: &str) -> Option<String> {
        self.read(path, |value| value.get_ref().as_str().map(str::to_owned))
    }

    fn span(&self, path: &str) -> Option<Range<usize>> {
        self.read(path, |value| Some(value.span()))
    }

    fn read<T>(&self, path: &str, take: fn(&Spanned<DeValue>) -> Option<T>) -> Option<T> {
        take(value_at(DeTable::parse(&self.0).ok()?.get_ref(), path)?)
    }
}
