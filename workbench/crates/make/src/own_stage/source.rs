//! Reads, adapts and writes a stage's source files.

use std::fs;
use std::path::Path;

use crate::error::MakeError;
use crate::files;

/// Renames the crate `old` at the start of Rust paths. Renaming `echo` changes `echo::Server`, but not `a::echo::X`.
pub(crate) fn rename(source: &str, old: &str, new: &str) -> String {
    let path = format!("{old}::");
    let is_part = |c: char| c.is_alphanumeric() || c == '_' || c == ':';
    let mut renamed = String::with_capacity(source.len());
    let mut rest = source;
    while let Some(at) = rest.find(&path) {
        let (before, after) = rest.split_at(at);
        renamed.push_str(before);
        let is_inside = renamed.ends_with(is_part);
        renamed.push_str(if is_inside { old } else { new });
        rest = &after[old.len()..];
    }
    renamed + rest
}

pub(super) fn read(path: &Path) -> Result<String, MakeError> {
    fs::read_to_string(path).map_err(MakeError::path("read", path))
}

/// Reads a Rust file. If git has checked out a symbolic link as a plain file with a path, reads the link's target.
pub(super) fn read_code(path: &Path) -> Result<String, MakeError> {
    let text = read(path)?;
    let target = path.with_file_name(&text);
    if text.ends_with(".rs") && target.is_file() { read(&target) } else { Ok(text) }
}

pub(super) fn write(path: &Path, text: &str) -> Result<(), MakeError> {
    files::replace(path, text).map_err(MakeError::path("write", path))
}

#[cfg(test)]
mod tests {
    use super::rename;

    #[test]
    fn only_paths_that_start_with_the_crate_are_renamed() {
        let source = "use echo::Server;\nuse workload::echo::Check;\nrun::<echo::Server>(\"echo\");\n\
                      my_echo::x(echo::y);\n";
        let renamed = "use mine::Server;\nuse workload::echo::Check;\nrun::<mine::Server>(\"echo\");\n\
                       my_echo::x(mine::y);\n";
        assert_eq!(rename(source, "echo", "mine"), renamed);
    }
}
