//! Keeps folded text out of the search, because a result would give away a hint or a solution.
//!
//! mdBook indexes all text that it renders, except what is inside a `<script>` or a `<style>`. So each fold is wrapped
//! in a `<style>` while mdBook renders it.

/// A line that started with `<style>` would make Markdown treat the whole fold as raw HTML. The comment prevents that.
const START: &str = "<!-- unindexed --><style>\n";
const END: &str = "</style><!-- unindexed -->";

/// Wraps the folds in a page's Markdown.
pub fn hide_folds(markdown: &str) -> String {
    markdown
        .replace("\n<details", &format!("\n{START}<details"))
        .replace("\n</details>", &format!("\n</details>{END}"))
}

/// Unwraps the folds in the rendered page.
pub fn restore_folds(html: &str) -> String {
    html.replace(START, "").replace(END, "")
}
