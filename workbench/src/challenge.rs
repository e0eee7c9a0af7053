//! The challenges: one line for each in `challenges.mk`, which make includes, too, and one in the
//! `Cargo.toml` of each stage of your own.

use std::collections::BTreeMap;
use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use toml::Spanned;
use toml::de::DeTable;

use crate::error::Error;

/// A line of `challenges.mk`, `broadcast-3c = -w broadcast --node-count 5 …`, or what a stage of your own
/// says in `[package.metadata.stage]`: `flags = "$(broadcast-3c)"`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Challenge {
    /// The name before the `=`; a stage of that name faces this challenge.
    pub name: String,
    /// The flags of `workbench test`, separated by spaces, those of its targets last.
    pub flags: String,
    /// Only for a stage of your own: the challenge whose flags these begin with, where they refer to it, as
    /// `$(broadcast-3c)` does, or else the stage that it is compared with.
    pub began_as: Option<String>,
}

impl Challenge {
    /// What clients ask in it: the name after `-w` or `--workload`.
    pub fn workload(&self) -> &str {
        let words = self.flags.split(|c: char| c.is_whitespace() || c == '=');
        let mut words = words.filter(|word| !word.is_empty());
        words.find(|word| matches!(*word, "-w" | "--workload"));
        words.next().unwrap_or_default()
    }

    /// Whether it is one of the tutorial's, and not that of a stage of your own.
    pub fn is_listed(&self) -> bool {
        self.began_as.is_none()
    }
}

/// The tutorial's challenge that these flags are, or to which they add more.
pub fn challenge_of<'a>(challenges: &'a [Challenge], flags: &str) -> Option<&'a Challenge> {
    let is_met = |challenge: &&Challenge| {
        let more = flags.strip_prefix(&challenge.flags);
        challenge.is_listed() && more.is_some_and(|more| more.is_empty() || more.starts_with(' '))
    };
    // That of 3c begins as that of 3b does.
    challenges.iter().filter(is_met).max_by_key(|challenge| challenge.flags.len())
}

/// The tutorial's challenge after the one of that name.
pub fn next_challenge<'a>(challenges: &'a [Challenge], name: &str) -> Option<&'a Challenge> {
    let mut listed = challenges.iter().filter(|challenge| challenge.is_listed());
    listed.find(|challenge| challenge.name == name)?;
    listed.next()
}

/// The stages of your own that answer what clients ask in that challenge.
pub fn stages_for<'a>(
    challenges: &'a [Challenge],
    challenge: &'a Challenge,
) -> impl Iterator<Item = &'a Challenge> {
    let own = challenges.iter().filter(|one| !one.is_listed());
    own.filter(|stage| stage.workload() == challenge.workload())
}

/// What to type to face that challenge, with a stage of your own or a new one.
pub fn watch_command(challenge: &Challenge, stage: Option<&Challenge>) -> String {
    match stage {
        Some(stage) => format!("make watch MODULE={} WORKLOAD={}", stage.name, challenge.name),
        None => format!("make new MODULE=my-{0} WORKLOAD={0}", challenge.name),
    }
}

/// Gives a stage of your own that challenge: from then on, every command judges it by that. False if its
/// `Cargo.toml` does not refer to a challenge.
///
/// Fails if that file cannot be read or written.
pub fn set_challenge(root: &Path, stage: &str, challenge: &str) -> Result<bool, Error> {
    let path = root.join(stage).join("Cargo.toml");
    let text = fs::read_to_string(&path).map_err(Error::path("read", &path))?;
    let place = stage_field(&text, "flags").map(|flags| flags.span()).unwrap_or_default();
    let (before, flags, after) = (&text[..place.start], &text[place.clone()], &text[place.end..]);
    let Some((_, rest)) = flags.split_once("$(") else { return Ok(false) };
    let Some((old, _)) = rest.split_once(')') else { return Ok(false) };
    let flags = flags.replacen(&format!("$({old})"), &format!("$({challenge})"), 1);
    let comment = |name| format!(": the flags of {name}.");
    let before = before.replacen(&comment(old), &comment(challenge), 1);
    let text = before + &flags + after;
    fs::write(&path, text).map_err(Error::path("write", &path))?;
    Ok(true)
}

/// The path of `challenges.mk` in the workspace `root`.
pub fn challenges_file(root: &Path) -> PathBuf {
    root.join("workbench/challenges.mk")
}

/// Reads the challenges of the workspace in `root`: those of `challenges.mk` in their order, then those of
/// stages of your own.
///
/// Fails if that is not the tutorial's workspace. Fails, with the line's number, for a line that is neither
/// blank, nor a comment, nor `NAME = FLAGS`, nor `NAME = $(NAME OF A LINE ABOVE) MORE FLAGS`, nor
/// `NAME_targets = MORE FLAGS` after the line of that name.
pub fn read_challenges(root: &Path) -> Result<Vec<Challenge>, Error> {
    read(root, false)
}

/// The flags of the challenge of that name, with `--draw` where make puts it: after what `challenges.mk` spells out,
/// and before what a stage of your own adds.
///
/// Fails as [`read_challenges`] does, and if there is no such challenge.
pub fn flags_with_draw(root: &Path, name: &str) -> Result<String, Error> {
    let challenge = read(root, true)?.into_iter().find(|challenge| challenge.name == name);
    let flags =
        challenge.ok_or_else(|| Error::Asked(format!("there is no challenge `{name}`")))?.flags;
    Ok(if flags.split(' ').any(|word| word == DRAW) { flags } else { format!("{DRAW} {flags}") })
}

const DRAW: &str = "--draw";

fn read(root: &Path, draws: bool) -> Result<Vec<Challenge>, Error> {
    let path = challenges_file(root);
    let text = fs::read_to_string(&path).map_err(|error| match error.kind() {
        io::ErrorKind::NotFound => Error::Asked(format!(
            "there is no {}: only a clone of the tutorial has stages and challenges",
            path.display()
        )),
        _ => Error::path("read", &path)(error),
    })?;
    let mut challenges = parse(&text)
        .map_err(|(line, why)| Error::Asked(format!("{}:{line}: {why}", path.display())))?;
    if draws {
        add_draw(&mut challenges);
    }
    add_own(&mut challenges, own_stages(root)?);
    Ok(challenges)
}

/// Adds `--draw` to the lines of `challenges.mk`. One that refers to another has it where that one has.
fn add_draw(challenges: &mut [Challenge]) {
    let mut places = BTreeMap::new();
    for Challenge { name, flags, began_as } in challenges {
        let inherited = began_as.as_ref().and_then(|other| places.get(other)).copied();
        let place = inherited.filter(|place| flags.is_char_boundary(*place)).unwrap_or(flags.len());
        flags.insert_str(place, &format!(" {DRAW}"));
        places.insert(name.clone(), place);
    }
}

/// What a stage of your own says in its `Cargo.toml`.
struct OwnStage {
    name: String,
    flags: String,
    previous: Option<String>,
}

/// The stages in `root` with a table `[package.metadata.stage]`, in the order of their names. A `Cargo.toml`
/// that is not TOML is left for cargo to explain.
fn own_stages(root: &Path) -> Result<Vec<OwnStage>, Error> {
    let root = root.join(".");
    let entries = fs::read_dir(&root).map_err(Error::path("read", &root))?;
    let mut stages: Vec<OwnStage> = entries
        .filter_map(|entry| {
            let entry = entry.ok()?;
            let manifest = fs::read_to_string(entry.path().join("Cargo.toml")).ok()?;
            let field = |name| Some(stage_field(&manifest, name)?.get_ref().clone());
            let name = entry.file_name().into_string().ok()?;
            Some(OwnStage { name, flags: field("flags")?, previous: field("previous") })
        })
        .collect();
    stages.sort_by(|one, other| one.name.cmp(&other.name));
    Ok(stages)
}

/// What a `Cargo.toml` says in `[package.metadata.stage]`, with its place in the text. Make reads it with
/// `scripts/stage.awk`.
fn stage_field(manifest: &str, name: &str) -> Option<Spanned<String>> {
    let manifest = DeTable::parse(manifest).ok()?;
    let package = manifest.get_ref().get("package")?.get_ref();
    let field = package.get("metadata")?.get_ref().get("stage")?.get_ref().get(name)?;
    Some(Spanned::new(field.span(), field.get_ref().as_str()?.to_owned()))
}

/// Adds the stages that have no line. They may refer to each other in any order. One that refers to a
/// stage that is gone keeps `$(…)` as its flags, which only running it refuses: the others do not suffer.
fn add_own(challenges: &mut Vec<Challenge>, mut stages: Vec<OwnStage>) {
    stages.retain(|stage| challenges.iter().all(|challenge| challenge.name != stage.name));
    while !stages.is_empty() {
        let is_known = |stage: &OwnStage| resolve(&stage.flags, challenges).is_ok();
        let OwnStage { name, flags, previous } =
            stages.remove(stages.iter().position(is_known).unwrap_or(0));
        let (flags, reference) =
            resolve(&flags, challenges).unwrap_or_else(|other| (flags, Some(other)));
        // Without either, it still has to be known as yours.
        let began_as = reference.or(previous).or_else(|| Some(name.clone()));
        challenges.push(Challenge { name, flags, began_as });
    }
}

/// The flags that a value such as `$(broadcast-3c) --rate 10` comes to, and the challenge that it refers to,
/// if it does. Fails, with its name, if that is none of these `challenges`.
fn resolve(value: &str, challenges: &[Challenge]) -> Result<(String, Option<String>), String> {
    let (mut words, mut referred) = (vec![], None);
    // As make does, this puts the flags that are referred to first, so that others count.
    let is_reference = |word: &&str| word.starts_with("$(") && word.ends_with(')');
    let (references, more): (Vec<&str>, Vec<&str>) =
        value.split_ascii_whitespace().partition(is_reference);
    for reference in references {
        let name = &reference[2..reference.len() - 1];
        let challenge = challenges.iter().find(|challenge| challenge.name == name);
        words.push(challenge.ok_or_else(|| name.to_owned())?.flags.clone());
        referred.get_or_insert_with(|| name.to_owned());
    }
    words.extend(more.into_iter().map(unquoted));
    Ok((words.join(" "), referred))
}

/// A word without the quotes that the shell takes off where make hands it on.
fn unquoted(word: &str) -> String {
    let is_quoted = |quote: &char| word.matches(*quote).count() == 2;
    match ['"', '\''].into_iter().find(is_quoted) {
        Some(quote) => word.replace(quote, ""),
        None => word.to_owned(),
    }
}

fn parse(text: &str) -> Result<Vec<Challenge>, (usize, String)> {
    let mut challenges: Vec<Challenge> = vec![];
    for (index, line) in text.lines().enumerate() {
        let line = line.trim();
        if line.is_empty() || line.starts_with('#') {
            continue;
        }
        let wrong = |why: String| (index + 1, why);
        let (name, value) = line
            .split_once('=')
            .ok_or_else(|| wrong(format!("`{line}` is not a challenge: write NAME = FLAGS")))?;
        // As make does, this takes the rest for a comment.
        let value = value.split('#').next().unwrap_or_default();
        let (name, value) = (name.trim().to_owned(), value.trim());
        if let Some(name) = name.strip_suffix("_targets") {
            let challenge = challenges.iter_mut().find(|challenge| challenge.name == name);
            let missing = || wrong(format!("no line above is called `{name}`"));
            challenge.ok_or_else(missing)?.flags += &format!(" {value}");
            continue;
        }
        let (flags, began_as) = resolve(value, &challenges)
            .map_err(|other| wrong(format!("no line above is called `{other}`")))?;
        challenges.push(Challenge { name, flags, began_as });
    }
    Ok(challenges)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_line_has_flags_or_refers_to_a_line_that_has_them() {
        let text = "# Of ours.\n\necho   = -w echo --rate 1\nmy-echo = $(echo)\nyours=$(my-echo)\n";
        let challenge = |name: &str, began_as: Option<&str>| Challenge {
            name: name.to_owned(),
            flags: "-w echo --rate 1".to_owned(),
            began_as: began_as.map(str::to_owned),
        };
        let expected = [
            challenge("echo", None),
            challenge("my-echo", Some("echo")),
            challenge("yours", Some("my-echo")),
        ];
        assert_eq!(parse(text), Ok(expected.to_vec()));
    }

    #[test]
    fn targets_are_added_to_the_flags_also_for_references() {
        let text = "a = -w echo\na_targets = --max-msgs-per-op 2\nmine = $(a)\n";
        let flags = parse(text).unwrap().into_iter().map(|challenge| challenge.flags);
        assert_eq!(flags.collect::<Vec<_>>(), ["-w echo --max-msgs-per-op 2"; 2]);
        let why = "no line above is called `b`".to_owned();
        assert_eq!(parse("b_targets = --max-msgs-per-op 2\nb = -w echo\n"), Err((1, why)));
    }

    #[test]
    fn flags_after_a_reference_are_added() {
        let text = "a = -w echo\na_targets = --max-msgs-per-op 2\nmine = $(a) --latency 5\n";
        let mine = parse(text).unwrap().pop().expect("a challenge");
        assert_eq!(mine.flags, "-w echo --max-msgs-per-op 2 --latency 5");
        assert_eq!(mine.began_as.as_deref(), Some("a"));
    }

    #[test]
    fn flags_belong_to_the_challenge_that_they_are_and_others_follow_it() {
        let text = "a = -w x\nb = -w x --faults\nc = -w y\nc_targets = --few\nmine = $(b) --more\n";
        let challenges = parse(text).unwrap();
        for (flags, name, next) in [
            ("-w x", "a", Some("b")),
            ("-w x --faults", "b", Some("c")),
            ("-w x --faults --more", "b", Some("c")),
            ("-w x --faultsless", "a", Some("b")),
            ("-w y --few", "c", None),
        ] {
            let challenge = challenge_of(&challenges, flags).expect("a challenge");
            assert_eq!(challenge.name, name);
            let after = next_challenge(&challenges, name).map(|next| next.name.as_str());
            assert_eq!(after, next);
        }
        assert_eq!(challenge_of(&challenges, "-w y"), None, "its target is part of it");
        assert_eq!(challenges[1].workload(), "x");
    }

    #[test]
    fn the_workload_is_found_however_its_flag_is_written() {
        for flags in ["-w kafka", "--rate 5 --workload kafka", "--workload=kafka --rate 5"] {
            let challenges = parse(&format!("a = {flags}\n")).unwrap();
            assert_eq!(challenges[0].workload(), "kafka", "{flags}");
        }
    }

    #[test]
    fn a_stage_of_your_own_can_be_given_another_challenge() {
        let root = tempfile::tempdir().unwrap();
        let manifest = root.path().join("mine/Cargo.toml");
        fs::create_dir(root.path().join("mine")).unwrap();
        let of = |challenge: &str| {
            format!(
                "[package.metadata.stage]\n# Its challenge: the flags of {challenge}. More may follow.\n\
                 flags = \"$({challenge}) --rate 5\"\nprevious = \"a\"\n"
            )
        };
        fs::write(&manifest, of("a")).unwrap();
        assert!(set_challenge(root.path(), "mine", "b").unwrap());
        assert_eq!(fs::read_to_string(&manifest).unwrap(), of("b"));
        fs::write(&manifest, "[package]\nname = \"mine\"\n").unwrap();
        assert!(!set_challenge(root.path(), "mine", "b").unwrap());
    }

    #[test]
    fn stages_of_your_own_refer_to_each_other_in_any_order() {
        let own = |name: &str, flags: &str| OwnStage {
            name: name.to_owned(),
            flags: flags.to_owned(),
            previous: Some("echo".to_owned()),
        };
        let mut challenges = parse("echo = -w echo\nlisted = $(echo)\n").unwrap();
        let stages = [
            own("a", "$(gone)"),
            own("b", "$(c) --rate 1"),
            own("c", "$(echo)"),
            own("listed", "-w other"),
        ];
        add_own(&mut challenges, stages.into());
        let found = challenges.iter().map(|found| (found.name.as_str(), found.flags.as_str()));
        let expected = [
            ("echo", "-w echo"),
            ("listed", "-w echo"),
            ("c", "-w echo"),
            ("b", "-w echo --rate 1"),
            ("a", "$(gone)"),
        ];
        assert_eq!(found.collect::<Vec<_>>(), expected);
    }

    #[test]
    fn an_error_has_the_number_of_its_line() {
        let why = "`-w echo` is not a challenge: write NAME = FLAGS";
        assert_eq!(parse("echo = -w echo\n-w echo\n"), Err((2, why.to_owned())));
        let why = "no line above is called `ehco`";
        assert_eq!(parse("echo = -w echo\n\nmine = $(ehco)\n"), Err((3, why.to_owned())));
    }
}
