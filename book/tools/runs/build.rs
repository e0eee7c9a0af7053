//! Makes a module of each mutation in mutations.toml: the stage's own source with the change applied; and of
//! each batch interval that the chapter on 3e tries. No code is repeated, and an edit to a stage reaches its mutations
//! or fails here.

use std::collections::BTreeMap;
use std::env;
use std::fmt::Write;
use std::fs;
use std::path::Path;
use std::process::ExitCode;

use mutation::Mutation;
use workbench_make::own_stage::crate_name;

mod mutation;

const ROOT: &str = "../../..";
const MUTATIONS: &str = "mutations.toml";

/// The server of 3e, the interval in it, and the others to try, in milliseconds.
const BATCHES: &str = "../../stages/broadcast-3e/src/lib.rs";
const INTERVAL: &str = "const BATCH_INTERVAL: Duration = Duration::from_millis(200);";
const INTERVALS: [u64; 5] = [50, 100, 200, 400, 800];

fn main() -> ExitCode {
    match generate_mutations().and_then(|()| generate_intervals()) {
        Ok(()) => ExitCode::SUCCESS,
        Err(why) => {
            // Cargo shows these lines whatever the verbosity.
            why.lines().for_each(|line| eprintln!("{line}"));
            ExitCode::FAILURE
        }
    }
}

fn generate_mutations() -> Result<(), String> {
    println_for_cargo(&format!("rerun-if-changed={MUTATIONS}"));
    let text = read(Path::new(MUTATIONS))?;
    let mutations: BTreeMap<String, Mutation> =
        toml::from_str(&text).map_err(|error| format!("book/tools/runs/{MUTATIONS}: {error}"))?;
    let mut modules = String::new();
    let mut list = String::new();
    for (name, mutation) in &mutations {
        let module = name.replace('-', "_");
        let original = mutation.stage_crate(Path::new(ROOT));
        let before = read(&Path::new(ROOT).join(original.server()))?;
        let source =
            with_messages_of(&crate_name(&original.package), &before, &mutation.source(name)?);
        let Mutation { stage, says, run, .. } = mutation;
        // Writing to a String cannot fail.
        let _ = writeln!(
            modules,
            "#[allow(unused, missing_docs, clippy::all)]\npub mod {module} {{\n{source}}}"
        );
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

fn generate_intervals() -> Result<(), String> {
    println_for_cargo(&format!("rerun-if-changed={BATCHES}"));
    let source = read(Path::new(BATCHES))?;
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

/// The `source` of a changed server, which takes `Request` and `Response` from the `original` module if they are as
/// `before`: to read and write them is most of the code that a server compiles to. Every line keeps its number.
fn with_messages_of(original: &str, before: &str, source: &str) -> String {
    let has_other_types = before.matches("#[derive(").count() > 2;
    let mut source = source.to_owned();
    for name in ["Request", "Response"] {
        let Some(declaration) = enum_declaration(before, name) else { continue };
        if !has_other_types && !before.contains(&format!("impl {name}")) {
            let lines = "\n".repeat(declaration.matches('\n').count());
            source = source.replace(declaration, &format!("use {original}::{name};{lines}"));
        }
    }
    source
}

/// A public enum with all above it, up to an empty line.
fn enum_declaration<'a>(source: &'a str, name: &str) -> Option<&'a str> {
    let head = source.find(&format!("\npub enum {name} {{\n"))?;
    let start = source[..head].rfind("\n\n")? + "\n\n".len();
    let end = head + source[head..].find("\n}\n")? + "\n}".len();
    Some(&source[start..end])
}

/// Writes a file where `include!` finds it.
fn write(name: &str, generated: &str) -> Result<(), String> {
    let out = env::var("OUT_DIR").map_err(|error| format!("OUT_DIR: {error}"))?;
    let path = Path::new(&out).join(name);
    fs::write(&path, generated).map_err(|error| format!("{}: {error}", path.display()))
}

impl Mutation {
    /// The source with the change applied.
    fn source(&self, name: &str) -> Result<String, String> {
        let Mutation { find, replace, .. } = self;
        let changed = self.stage_crate(Path::new(ROOT)).server();
        let (path, changed) = (Path::new(ROOT).join(&changed), changed.display());
        println_for_cargo(&format!("rerun-if-changed={}", path.display()));
        let source = read(&path)?;
        match source.matches(find).count() {
            1 => Ok(source.replacen(find, replace, 1)),
            count => Err(format!(
                "book/tools/runs/{MUTATIONS}: [{name}] replaces these lines of {changed}, which \
                 contains them {count} times instead of once:\n\n{find}\n\
                 If that file has changed, update the mutation."
            )),
        }
    }
}

fn read(path: &Path) -> Result<String, String> {
    fs::read_to_string(path).map_err(|error| format!("{}: {error}", path.display()))
}

/// Cargo reads a build script's stdout.
#[allow(clippy::print_stdout)]
fn println_for_cargo(line: &str) {
    println!("cargo::{line}");
}
