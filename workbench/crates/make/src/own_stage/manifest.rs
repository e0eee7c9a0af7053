//! A new stage's `Cargo.toml`, copied from another stage. Edits keep its comments and layout.

use std::path::Path;
use std::{fmt, fs};

use toml_edit::{Decor, DocumentMut, InlineTable, Item, Key, RawString, Table, value};

use super::name::crate_name;
use crate::build::simulation_of;
use crate::error::{MakeError, reject};
use crate::workspace::{CHALLENGE_COMMENT, STAGE_TABLE, challenge_comment};

const PREVIOUS_COMMENT: &str = "# The baseline for `make diff` and `make compare`.";
const PASSED_COMMENT: &str = "# Earlier challenges that `make progress` credits to this stage.";

pub(super) struct Manifest(DocumentMut);

impl Manifest {
    pub fn read(path: &Path) -> Result<Manifest, MakeError> {
        let text = fs::read_to_string(path).map_err(MakeError::path("read", path))?;
        let problem = match text.parse::<DocumentMut>().map(Manifest) {
            Err(error) => format!("make it valid TOML.\n{}", error.to_string().trim_end()),
            Ok(mut manifest) => match manifest.table(STAGE_TABLE) {
                Some(_) => return Ok(manifest),
                None => format!("make [{STAGE_TABLE}] a table"),
            },
        };
        reject(&format!("{} cannot be copied: {problem}", path.display()))
    }

    /// Renames the package, and the targets that are named after it.
    pub fn rename(&mut self, old: &str, new: &str, description: &str) {
        if let Some(package) = self.0.get_mut("package").filter(|package| package.is_table_like()) {
            replace_string(package, "name", new);
            package["description"].or_insert(value(""));
            replace_string(package, "description", description);
        }
        if let Some(library) = self.0.get_mut("lib") {
            replace_string(library, "name", &crate_name(new));
        }
        self.rename_target("bin", old, new);
        self.rename_target("example", &simulation_of(old), &simulation_of(new));
    }

    fn rename_target(&mut self, kind: &str, old: &str, new: &str) {
        let Some(targets) = self.0.get_mut(kind) else { return };
        let has_old_name = |target: &Item| target.get("name").and_then(Item::as_str) == Some(old);
        if let Some(index) = (0..).map_while(|index| targets.get(index)).position(has_old_name) {
            replace_string(&mut targets[index], "name", new);
        }
    }

    /// Removes the `[[bench]]` targets, because their source files are not copied.
    pub fn remove_benches(&mut self) {
        self.0.remove("bench");
    }

    /// Adds one of the workspace's dependencies to a table, unless it is there already.
    pub fn add_dependency(&mut self, table: &str, name: &str) {
        let table = self.table(table).and_then(Item::as_table_like_mut);
        let Some(table) = table.filter(|table| !table.contains_key(name)) else { return };
        let mut dependency = InlineTable::from_iter([("workspace", true)]);
        dependency.set_dotted(true);
        table.insert(name, value(dependency));
    }

    /// Sets the `flags` key in the stage's metadata. For example, the arguments `echo` and `--rate 5` give
    /// `flags = "$(echo) --rate 5"`.
    pub fn set_challenge(&mut self, challenge: &str, more: &str) {
        let comment =
            format!("{} More flags may follow the bracket.", challenge_comment(challenge));
        self.set_metadata("flags", format!("$({challenge}) {more}").trim_end(), &comment);
        let stage = self.table(STAGE_TABLE).and_then(Item::as_table_mut);
        let Some(mut key) = stage.and_then(|stage| stage.key_mut("flags")) else { return };
        let decor = key.leaf_decor_mut();
        let comments = decor.prefix().and_then(RawString::as_str).unwrap_or_default();
        // An older comment may name any challenge, because the reader may have rewritten the flags since.
        if let Some((before, rest)) = comments.split_once(CHALLENGE_COMMENT)
            && let Some((_, after)) = rest.split_once('.')
        {
            decor.set_prefix(format!("{before}{}{after}", challenge_comment(challenge)));
        }
    }

    /// Like `set_challenge`, for flags that needn't start with a challenge.
    pub fn set_flags(&mut self, flags: &str) {
        match flags.strip_prefix("$(").and_then(|rest| rest.split_once(')')) {
            Some((challenge, more)) => self.set_challenge(challenge, more.trim_start()),
            None => self.set_metadata("flags", flags, "# Its challenge."),
        }
    }

    pub fn has_challenge(&self) -> bool {
        self.contains(&format!("{STAGE_TABLE}.flags"))
    }

    /// Whether there is a value at a dotted path.
    pub fn contains(&self, path: &str) -> bool {
        path.split('.').try_fold(self.0.as_item(), Item::get).is_some()
    }

    /// Sets `previous`, the stage to compare with.
    pub fn set_previous(&mut self, stage: &str) {
        self.set_metadata("previous", stage, PREVIOUS_COMMENT);
    }

    /// Adds a challenge to `passed`, the list of those from which the stage has moved on.
    pub fn add_passed(&mut self, challenge: &str) {
        let Some(stage) = self.table(STAGE_TABLE) else { return };
        let mut passed = stage.get("passed").and_then(Item::as_array).cloned().unwrap_or_default();
        if !passed.iter().any(|name| name.as_str() == Some(challenge)) {
            passed.push(challenge);
        }
        set_key(stage, "passed", value(passed), PASSED_COMMENT);
    }

    pub fn remove_passed(&mut self) {
        if let Some(stage) = self.table(STAGE_TABLE).and_then(Item::as_table_like_mut) {
            stage.remove("passed");
        }
    }

    /// Sets a key in the stage's metadata.
    fn set_metadata(&mut self, key: &str, text: &str, comment: &str) {
        match self.table(STAGE_TABLE) {
            Some(stage) if stage.get(key).is_some_and(Item::is_str) => {
                replace_string(stage, key, text)
            }
            Some(stage) => set_key(stage, key, value(text), comment),
            None => {}
        }
    }

    /// The table at a dotted path, which is created if it is missing. Returns `None` if the path has another kind of value.
    fn table(&mut self, path: &str) -> Option<&mut Item> {
        path.split('.').try_fold(self.0.as_item_mut(), |parent, key| {
            let mut table = Table::new();
            table.set_implicit(true);
            let empty =
                if parent.is_table() { Item::Table(table) } else { value(InlineTable::new()) };
            let item = parent.as_table_like_mut()?.entry(key).or_insert(empty);
            item.is_table_like().then_some(item)
        })
    }
}

impl fmt::Display for Manifest {
    fn fmt(&self, formatter: &mut fmt::Formatter) -> fmt::Result {
        self.0.fmt(formatter)
    }
}

/// Sets a key of a table. The key gets the comment, except in an inline table.
fn set_key(table: &mut Item, key: &str, item: Item, comment: &str) {
    match table {
        Item::Table(table) => {
            let key = Key::new(key).with_leaf_decor(Decor::new(format!("{comment}\n"), " "));
            table.insert_formatted(&key, item);
            table.sort_values();
        }
        inline => inline[key] = item,
    }
}

/// Replaces the string at `key`, if there is one, and keeps the comment after it.
fn replace_string(table: &mut Item, key: &str, text: &str) {
    let old = table.as_table_like_mut().and_then(|table| table.get_mut(key)?.as_value_mut());
    if let Some(old) = old.filter(|old| old.is_str()) {
        let decor = old.decor().clone();
        *old = text.into();
        *old.decor_mut() = decor;
    }
}
