//! Generates a module for each mutation in mutations.toml and omitted_rules.toml, for each stage of Raft with its unsafe
//! omissions, for each retry policy and batch interval that the book compares, and for membership change in plain Raft.
//! Each module is the stage's own source with the change applied, so an edit to a stage either carries over or is noticed.
//!
//! It also lists the servers of all stages and solutions.

use std::collections::BTreeMap;
use std::fmt::Write;
use std::path::Path;
use std::process::ExitCode;

use mutant::{MUTATIONS, ROOT, read, with_messages_of, with_modules_inline, write};
use mutation::Mutation;
use serde::Deserialize;
use workbench_make::own_stage::crate_name;
use workbench_make::workspace::StageCrate;

mod mutant;
mod mutation;

/// The text to find, and its replacement.
type Edit = (&'static str, &'static str);

const RETRIES: &str = "broadcast-3c/src/lib.rs";
const WINDOWS: &str = "book/stages/broadcast-overload/src/lib.rs";
const BUSY: &str = "book/solutions/busy.rs";
const ALWAYS_SHORT: Edit =
    ("MAX_BACKOFF: Duration = Duration::from_secs(1)", "MAX_BACKOFF: Duration = INITIAL_BACKOFF");
const ALWAYS_LONG: Edit = (
    "INITIAL_BACKOFF: Duration = Duration::from_millis(50)",
    "INITIAL_BACKOFF: Duration = MAX_BACKOFF",
);
const NO_JITTER: Edit = ("JITTER: bool = true", "JITTER: bool = false");
const LONG_TIMEOUT: Edit = (
    "RPC_TIMEOUT: Duration = Duration::from_secs(1)",
    "RPC_TIMEOUT: Duration = Duration::from_secs(3)",
);
const VERY_LONG_TIMEOUT: Edit = (LONG_TIMEOUT.0, "RPC_TIMEOUT: Duration = Duration::from_secs(10)");
const SHARED_WINDOW: Edit = (
    "let window = |peer: &String| (peer.clone(), Arc::new(Semaphore::new(MAX_IN_FLIGHT)));",
    "let shared = Arc::new(Semaphore::new(MAX_IN_FLIGHT)); let window = |peer: &String| (peer.clone(), shared.clone());",
);

/// The name, the source and the edits of each retry policy.
const POLICIES: [(&str, &str, &[Edit]); 10] = [
    ("short_backoff", RETRIES, &[ALWAYS_SHORT]),
    ("long_backoff", RETRIES, &[ALWAYS_LONG]),
    ("long_timeout", RETRIES, &[LONG_TIMEOUT]),
    ("very_long_timeout", RETRIES, &[VERY_LONG_TIMEOUT]),
    ("shared_window", WINDOWS, &[SHARED_WINDOW]),
    ("busy_short", BUSY, &[ALWAYS_SHORT]),
    ("busy_long", BUSY, &[ALWAYS_LONG]),
    ("busy_without_jitter", BUSY, &[NO_JITTER]),
    ("busy_short_without_jitter", BUSY, &[ALWAYS_SHORT, NO_JITTER]),
    ("busy_long_without_jitter", BUSY, &[ALWAYS_LONG, NO_JITTER]),
];

/// The source of the experiment on epidemics, and the edits that make its variants.
const EPIDEMIC: &str = "book/solutions/epidemic.rs";
const NO_PULL: Edit = ("PULL: bool = true", "PULL: bool = false");
const NO_PUSH: Edit = ("PUSH: bool = true", "PUSH: bool = false");
const CHOOSE_ONCE: [Edit; 2] = [
    ("let peer = &peers[self.node.random_range(0..peers.len())];", ""),
    ("loop {", "let peer = &peers[self.node.random_range(0..peers.len())]; loop {"),
];
const EPIDEMICS: [(&str, &[Edit]); 3] = [
    ("push_only", &[NO_PULL]),
    ("pull_only", &[NO_PUSH]),
    ("fixed_peer", &[NO_PULL, CHOOSE_ONCE[0], CHOOSE_ONCE[1]]),
];

/// The source of stage 3e, the line that sets its interval, and the intervals to try (in ms).
const BATCHES: &str = "book/stages/broadcast-3e/src/lib.rs";
const INTERVAL: &str = "const BATCH_INTERVAL: Duration = Duration::from_millis(200);";
const INTERVALS: [u64; 5] = [50, 100, 200, 400, 800];

/// The source of the stage on membership change, and the edits that turn off pre-vote, CheckQuorum, ReadIndex and
/// snapshots. What remains is the design of a reader who starts that chapter from `raft-dedup`.
const MEMBERSHIP: &str = "book/stages/raft-membership/src/lib.rs";
const TO_PLAIN_RAFT: [Edit; 4] = [
    ("else if self.pre_vote().await {", "else {"),
    ("self.raft.lock().check_quorum();", ""),
    ("if is_read_only(&txn) {", "if false {"),
    ("self.compact();", ""),
];

/// The source of the last stage on primary-backup, and the edits that give it a switch for each of several bugs.
const BACKUP: &str = "book/stages/backup-views/src/lib.rs";
const BACKUP_BUGS: &str = "book/tools/runs/tests/learners/backup/bugs.toml";

/// The source of the stage on replica groups, and the edits that give it a switch for each bug or variation.
const SHARD_RAFT: &str = "book/stages/shard-raft/src/lib.rs";
const SHARD_RAFT_TWISTS: &str = "book/tools/runs/tests/learners/shard_raft/twists.toml";

/// The source of the last stage without groups, and the edit that gives each group of three one of its first owners.
const SHARD_DEDUP: &str = "book/stages/shard-dedup/src/lib.rs";
const ONE_OWNER_PER_GROUP: Edit = (".cycle()", ".step_by(3).cycle()");

const OMITTED_RULES: &str = "book/tools/runs/omitted_rules.toml";

const UNSAFE_OMISSIONS: &str = "book/tools/runs/unsafe_omissions.toml";

const SOLUTIONS: &str = "book/solutions/index.toml";

#[derive(Deserialize)]
struct Solution {
    #[serde(default)]
    wrong: bool,
}

/// A way to omit one rule from any stage of Raft.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct UnsafeOmission {
    /// The rule's test.
    breaks: String,
    edits: BTreeMap<String, String>,
}

/// Mutations that omit a rule, by the result of their sweep.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct OmittedRules {
    passes: BTreeMap<String, Omission>,
    fails: BTreeMap<String, Omission>,
}

#[derive(Deserialize)]
struct Omission {
    /// The first rule test that fails, if any does.
    breaks: Option<String>,
    #[serde(flatten)]
    mutation: Mutation,
}

fn main() -> ExitCode {
    let generators = [
        list_servers,
        generate_mutations,
        generate_omitted_rules,
        generate_unsafe_omissions,
        generate_policies,
        generate_intervals,
        generate_epidemics,
        generate_plain_membership,
        generate_backup_bugs,
        generate_shard_raft_variants,
    ];
    mutant::exit(generators.into_iter().try_for_each(|generate| generate()))
}

/// The names of the stages, in the order of the course.
fn stages() -> Result<Vec<String>, String> {
    let course = read("book/course.toml")?;
    let steps = course.lines().filter(|line| !line.starts_with('#'));
    Ok(steps.filter_map(|line| Some(line.split_once(" = ")?.0.to_owned())).collect())
}

fn list_servers() -> Result<(), String> {
    let entry =
        |name: &str, module: &str| format!("({name:?}, Program::of::<{module}::Server>),\n");
    let mut stage_list = String::new();
    for stage in stages()? {
        let package = StageCrate::of_tutorial(Path::new(ROOT), &stage).package;
        stage_list += &entry(&stage, &crate_name(&package));
    }

    let solutions: BTreeMap<String, Solution> =
        toml::from_str(&read(SOLUTIONS)?).map_err(|error| format!("{SOLUTIONS}: {error}"))?;
    let mut solution_list = String::new();
    for (name, Solution { wrong }) in solutions {
        let parent = if wrong { "solutions::wrong" } else { "solutions" };
        solution_list += &entry(&name, &format!("{parent}::{}", crate_name(&name)));
    }

    let generated = format!(
        "/// The stages, in the order of the book.\npub static STAGES: &[Named] = &[\n{stage_list}];\n\
         /// The solutions in `book/solutions`.\npub static SOLUTIONS: &[Named] = &[\n{solution_list}];\n"
    );
    write("servers.rs", &generated)
}

fn generate_mutations() -> Result<(), String> {
    let mut modules = String::new();
    let mut list = String::new();
    for (name, mutation) in &mutant::mutations()? {
        modules += &mutant::module(MUTATIONS, name, mutation)?;
        let module = crate_name(name);
        let Mutation { stage, says, run, .. } = mutation;
        // Writing to a String cannot fail.
        let _ = writeln!(
            list,
            "Mutation {{ name: {name:?}, stage: {stage:?}, says: {says:?}, run: {run:?}, \
             program: Program::of::<{module}::Server> }},"
        );
    }
    let generated = format!(
        "{modules}\n/// Every mutation, by name.\npub static ALL: &[Mutation] = &[\n{list}];\n"
    );
    write("mutations.rs", &generated)
}

fn generate_omitted_rules() -> Result<(), String> {
    let OmittedRules { passes, fails } = toml::from_str(&read(OMITTED_RULES)?)
        .map_err(|error| format!("{OMITTED_RULES}: {error}"))?;
    let mut modules = String::new();
    let mut list = String::new();
    for (name, Omission { breaks, mutation }) in passes.iter().chain(&fails) {
        let Mutation { stage, says, .. } = mutation;
        modules += &mutant::module(OMITTED_RULES, name, mutation)?;
        let (module, should_pass) = (crate_name(name), passes.contains_key(name));
        // Writing to a String cannot fail.
        let _ = writeln!(
            list,
            "Omission {{ name: {name:?}, stage: {stage:?}, says: {says:?}, should_pass: {should_pass}, \
             breaks: {breaks:?}, subject: Subject::of::<{module}::Server>, \
             program: Program::of::<{module}::Server> }},"
        );
    }
    write("omitted_rules.rs", &format!("{modules}\nstatic ALL: &[Omission] = &[\n{list}];\n"))
}

/// Copies each stage of Raft, with a switch for every omission that fits it.
fn generate_unsafe_omissions() -> Result<(), String> {
    let omissions: BTreeMap<String, UnsafeOmission> = toml::from_str(&read(UNSAFE_OMISSIONS)?)
        .map_err(|error| format!("{UNSAFE_OMISSIONS}: {error}"))?;

    let mut modules = String::new();
    let mut list = String::new();
    for stage in stages()?.iter().filter(|stage| stage.starts_with("raft-")) {
        let module = crate_name(stage);
        let mut source = edited(&format!("book/stages/{stage}/src/lib.rs"), &[])?;
        for (name, UnsafeOmission { breaks, edits }) in &omissions {
            let original = source.clone();
            for (find, replace) in edits {
                let switch = format!("crate::is_omitted({name:?})");
                source = source.replace(find, &replace.replace("OMITTED", &switch));
            }
            let is_applied = source != original;
            // Writing to a String cannot fail.
            let _ = writeln!(
                list,
                "Case {{ stage: {stage:?}, omission: {name:?}, breaks: {breaks:?}, is_applied: {is_applied}, \
                 subject: Subject::of::<{module}::Server> }},"
            );
        }
        modules += &format!("#[allow(unused, clippy::all)]\nmod {module} {{\n{source}}}\n");
    }
    write("unsafe_omissions.rs", &format!("{modules}\nstatic ALL: &[Case] = &[\n{list}];\n"))
}

fn generate_policies() -> Result<(), String> {
    let mut generated = String::new();
    for (name, path, edits) in POLICIES {
        let source = with_messages_of("broadcast_3c", &read(RETRIES)?, &edited(path, edits)?);
        generated += &format!(
            "#[allow(unused, clippy::all)]\nmod {name} {{\n{source}}}\n\
             /// A variant of `{path}`.\n\
             #[inline(never)]\npub fn {name}() -> Program {{ Program::of::<{name}::Server>() }}\n"
        );
    }
    write("policies.rs", &generated)
}

fn generate_intervals() -> Result<(), String> {
    let source = read(BATCHES)?;
    if source.matches(INTERVAL).count() != 1 {
        return Err(format!("{BATCHES} does not contain this line once:\n\n{INTERVAL}"));
    }
    let mut modules = String::new();
    let mut list = String::new();
    for interval in INTERVALS {
        let changed = source.replace(INTERVAL, &INTERVAL.replace("200", &interval.to_string()));
        let source = with_messages_of("stage_broadcast_3e", &source, &changed);
        // Writing to a String cannot fail.
        let _ =
            writeln!(modules, "#[allow(unused, clippy::all)]\nmod of_{interval} {{\n{source}}}");
        let program = format!("Program::of::<of_{interval}::Server>");
        let _ = writeln!(list, "Variant {{ millis: {interval}, program: {program} }},");
    }
    let list = format!(
        "\n/// Every interval, shortest first.\npub static ALL: &[Variant] = &[\n{list}];\n"
    );
    write("intervals.rs", &(modules + &list))
}

fn generate_epidemics() -> Result<(), String> {
    let mut modules = String::new();
    for (name, edits) in EPIDEMICS {
        modules += &format!(
            "#[allow(unused, clippy::all)]\nmod {name} {{\n{}}}\n",
            edited(EPIDEMIC, edits)?
        );
    }
    write("epidemics.rs", &modules)
}

fn generate_plain_membership() -> Result<(), String> {
    let source = edited(MEMBERSHIP, &TO_PLAIN_RAFT)?;
    let module = format!("#[allow(unused, clippy::all)]\nmod plain_membership {{\n{source}}}\n");
    write("plain_membership.rs", &module)
}

fn generate_backup_bugs() -> Result<(), String> {
    let source = edited_by_file(BACKUP, BACKUP_BUGS)?;
    write("backup_bugs.rs", &format!("#[allow(unused, clippy::all)]\nmod buggy {{\n{source}}}\n"))
}

fn generate_shard_raft_variants() -> Result<(), String> {
    let twisted = edited_by_file(SHARD_RAFT, SHARD_RAFT_TWISTS)?;
    let unreplicated = edited(SHARD_DEDUP, &[ONE_OWNER_PER_GROUP])?;
    let modules = format!(
        "#[allow(unused, clippy::all)]\nmod twisted_stage {{\n{twisted}}}\n\
         #[allow(unused, clippy::all)]\nmod one_owner_per_group {{\n{unreplicated}}}\n"
    );
    write("shard_raft_variants.rs", &modules)
}

/// Like [`edited`], with the edits in the TOML file `list`.
fn edited_by_file(path: &str, list: &str) -> Result<String, String> {
    let edits: BTreeMap<String, String> =
        toml::from_str(&read(list)?).map_err(|error| format!("{list}: {error}"))?;
    let edits: Vec<_> = edits.iter().map(|(find, replace)| (&**find, &**replace)).collect();
    edited(path, &edits)
}

/// The source at `path`, with its modules inline and with the edits applied.
fn edited(path: &str, edits: &[(&str, &str)]) -> Result<String, String> {
    let mut source = with_modules_inline(Path::new(path), 0, &|file| read(file))?;
    for (find, replace) in edits {
        if source.matches(find).count() != 1 {
            return Err(format!("{path} and its modules do not contain this once:\n\n{find}"));
        }
        source = source.replace(find, replace);
    }
    Ok(source)
}
