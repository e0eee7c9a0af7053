//! Applies a mutation to a stage's source, for the build scripts of this crate and of `puzzles`.

use std::collections::BTreeMap;
use std::path::Path;
use std::process::ExitCode;
use std::{env, fs};

use workbench_make::own_stage::crate_name;

use crate::mutation::Mutation;

/// The repository's root, relative to a tool's folder.
pub const ROOT: &str = "../../..";
pub const MUTATIONS: &str = "book/tools/runs/mutations.toml";

/// Every mutation, by name.
pub fn mutations() -> Result<BTreeMap<String, Mutation>, String> {
    toml::from_str(&read(MUTATIONS)?).map_err(|error| format!("{MUTATIONS}: {error}"))
}

/// The changed server, as a module that is named after the mutation. `list` is the file that defines the mutation.
///
/// Fails unless the lines to replace occur exactly once in the stage.
pub fn module(list: &str, name: &str, mutation: &Mutation) -> Result<String, String> {
    let Mutation { find, replace, .. } = mutation;
    let stage = mutation.stage_crate(Path::new(ROOT));
    let path = mutation.path(Path::new(ROOT));
    let original = read(&path)?;
    let count = original.matches(find).count();
    if count != 1 {
        return Err(format!(
            "{list}: [{name}] replaces these lines of {}, which contains them {count} times \
             instead of once:\n\n{find}\n\
             Undo the change to that file, or update the mutation.",
            path.display()
        ));
    }
    let read_changed = |file: &Path| match file == path {
        true => Ok(original.replacen(find, replace, 1)),
        false => read(file),
    };
    let before = with_modules_inline(&stage.server(), 0, &|file| read(file))?;
    let after = with_modules_inline(&stage.server(), 0, &read_changed)?;
    let source = with_messages_of(&crate_name(&stage.package), &before, &after);
    Ok(format!(
        "#[allow(unused, missing_docs, clippy::all)]\npub mod {} {{\n{source}}}\n",
        crate_name(name)
    ))
}

/// Inlines a module's submodules, so that it compiles in another crate. The root has `depth` 0.
pub fn with_modules_inline(
    file: &Path,
    depth: usize,
    read: &dyn Fn(&Path) -> Result<String, String>,
) -> Result<String, String> {
    let (root, folder) = match depth {
        0 => ("self::".to_owned(), file.with_file_name("")),
        _ => ("super::".repeat(depth), file.with_extension("")),
    };
    let inline = |line: &str| {
        let Some(name) = line.strip_prefix("mod ").and_then(|rest| rest.strip_suffix(';')) else {
            return Ok(line.replace("crate::", &root) + "\n");
        };
        let source = with_modules_inline(&folder.join(format!("{name}.rs")), depth + 1, read)?;
        Ok(format!("mod {name} {{\n{source}}}\n"))
    };
    read(file)?.lines().map(inline).collect()
}

/// Makes the changed `source` import `Request` and `Response` from the crate `original` if they are
/// the same as in `before`, to avoid compiling their serde code again. Preserves line numbers.
pub fn with_messages_of(original: &str, before: &str, source: &str) -> String {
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

/// The declaration of the public enum `name`, including its doc comment and attributes.
fn enum_declaration<'a>(source: &'a str, name: &str) -> Option<&'a str> {
    let head = source.find(&format!("\npub enum {name} {{\n"))?;
    let start = source[..head].rfind("\n\n")? + "\n\n".len();
    let end = head + source[head..].find("\n}\n")? + "\n}".len();
    Some(&source[start..end])
}

/// Reads a file of the repository. Cargo runs the script again when that file changes.
#[allow(clippy::print_stdout, reason = "cargo reads a build script's stdout")]
pub fn read(path: impl AsRef<Path>) -> Result<String, String> {
    let path = Path::new(ROOT).join(path);
    println!("cargo::rerun-if-changed={}", path.display());
    fs::read_to_string(&path).map_err(|error| format!("{}: {error}", path.display()))
}

/// Writes a file into `OUT_DIR`, for `include!`.
pub fn write(name: &str, generated: &str) -> Result<(), String> {
    let out = env::var("OUT_DIR").map_err(|error| format!("OUT_DIR: {error}"))?;
    let path = Path::new(&out).join(name);
    fs::write(&path, generated).map_err(|error| format!("{}: {error}", path.display()))
}

/// Converts the script's result to an exit code. Cargo always shows the stderr of a failed script.
pub fn exit(result: Result<(), String>) -> ExitCode {
    result.inspect_err(|why| eprintln!("{why}")).map_or(ExitCode::FAILURE, |()| ExitCode::SUCCESS)
}
