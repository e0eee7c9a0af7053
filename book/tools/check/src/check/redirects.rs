//! Checks the redirects in `book.toml`, which keep the old addresses of pages and sections working. mdBook doesn't
//! check that a redirect's target exists.

use toml::Value;

use super::rendered::ids;
use crate::repository::{PAGES, Repository};

const FILE: &str = "book/book.toml";

/// Reports each broken or needless redirect. A redirect must lead from a removed address to an existing address.
///
/// # Errors
/// If `book.toml` cannot be read.
pub fn problems(repository: &Repository) -> Result<Vec<String>, String> {
    let config: Value =
        toml::from_str(&repository.read(FILE)?).map_err(|error| format!("{FILE}: {error}"))?;
    let redirects =
        ["output", "html", "redirect"].iter().try_fold(&config, |table, key| table.get(key));
    let mut problems = Vec::new();
    for (old, new) in redirects.and_then(Value::as_table).into_iter().flatten() {
        let new = new.as_str().unwrap_or_default();
        if let Err(why) = find(new, repository) {
            problems.push(format!("{FILE}: the redirect from {old} to {new} is broken: {why}"));
        }
        if find(old.trim_start_matches('/'), repository).is_ok() {
            problems.push(format!("{FILE}: {old} still exists: remove its redirect"));
        }
    }
    Ok(problems)
}

/// Fails unless the built book has the page and the anchor in `address`, such as `echo.html#predict`.
fn find(address: &str, repository: &Repository) -> Result<(), String> {
    let (file, id) = address.split_once('#').unwrap_or((address, ""));
    let name = file.strip_suffix(".html").ok_or("a page's address ends in .html")?;
    let page = repository.read(&format!("{PAGES}{name}.md"));
    let ids = ids(&page.map_err(|_| format!("there is no page {name}.md"))?);
    if id.is_empty() || ids.contains(id) {
        return Ok(());
    }
    Err(format!("that page has only {}", Vec::from_iter(ids).join(", ")))
}
