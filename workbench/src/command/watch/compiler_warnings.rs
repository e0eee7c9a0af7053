//! Shortens the compiler's warnings to a line each, so that they fit on the screen beside a verdict.

use anstream::adapter::strip_str;
use world::text::counted;

const MAX_SHOWN: usize = 3;

/// Lines such as `warning: mine/src/lib.rs:52:25: unused variable`, for the `output` of a successful build.
pub fn in_brief(output: &str) -> String {
    let output = strip_str(output).to_string();
    let mut warnings = vec![];
    for (line, next) in output.lines().zip(output.lines().skip(1)) {
        if let Some(message) = line.strip_prefix("warning: ")
            && let Some(location) = next.trim_start().strip_prefix("--> ")
        {
            warnings.push((location, message));
        }
    }
    warnings.sort_by_key(|(_, message)| rank(message));

    let mut text = String::new();
    for (location, message) in warnings.iter().take(MAX_SHOWN) {
        text += &format!("warning: {location}: {message}\n");
    }
    if let more @ 1.. = warnings.len().saturating_sub(MAX_SHOWN) {
        text += &format!("and {}\n", counted(more, "more warning"));
    }
    text
}

/// An ignored future or result is often the bug, and an unused import hardly ever is.
fn rank(message: &str) -> u8 {
    if message.contains("must be used") {
        0
    } else if message.starts_with("unused import") {
        2
    } else {
        1
    }
}

#[cfg(test)]
mod tests {
    use super::in_brief;

    #[test]
    fn unused_imports_do_not_hide_an_unused_future() {
        let import = "warning: unused import: `Arc`\n --> src/lib.rs:1:5\n  |\n\n".repeat(4);
        let future =
            "\x1b[33mwarning\x1b[0m: unused `Future` that must be used\n  --> src/lib.rs:52:9\n";
        let brief = in_brief(&(import + future));
        assert!(brief.starts_with("warning: src/lib.rs:52:9: unused `Future`"), "{brief}");
        assert!(brief.ends_with("\nand 2 more warnings\n"), "{brief}");
    }
}
