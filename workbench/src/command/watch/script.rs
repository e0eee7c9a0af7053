//! Recognises the source files of a node in an interpreted language.

use std::path::Path;

/// The extensions of source files that an interpreter reads when a node starts.
const SCRIPTS: [&str; 16] = [
    "py", "js", "mjs", "cjs", "ts", "rb", "sh", "bash", "lua", "pl", "pm", "php", "clj", "ex",
    "exs", "jl",
];

pub fn is_script(path: &Path) -> bool {
    path.extension().is_some_and(|extension| SCRIPTS.iter().any(|script| extension == *script))
}
