//! Checks that a page of the course ends with a link to the next page. Plain Markdown has no sidebar and no Next button.

use crate::page::Fault;

/// The heading in `SUMMARY.md` that ends the course. The pages below it are read in any order.
const END_OF_COURSE: &str = "# Guides";

/// What is wrong with the last line of `text`, which is the page in the file `name`.
pub fn fault(name: &str, text: &str, summary: &str) -> Option<Fault> {
    let course = summary.lines().take_while(|line| *line != END_OF_COURSE);
    let links = course.filter_map(|line| line.trim().strip_prefix("- "));
    let own_target = format!("]({name})");
    let next = links.skip_while(|link| !link.ends_with(&own_target)).nth(1)?;

    let wanted = format!("**Next:** {next}");
    if text.ends_with(&format!("\n\n{wanted}\n")) {
        return None;
    }
    Some((text.lines().count(), format!("end this page with the paragraph `{wanted}`")))
}
