//! Checks that a page also works on GitHub. Reports mdBook directives (GitHub shows them as plain text), empty code
//! blocks, broken links, and images that are loaded from another site.

use std::collections::BTreeSet;
use std::fs;
use std::sync::LazyLock;

use pulldown_cmark::{Event, Options, Parser, Tag, TagEnd};
use regex::Regex;

use crate::block::INCLUDE_TRACE;
use crate::page::{Fault, SOURCE_LINKS};
use crate::repository::{PAGES, Repository};

/// The problems in `text`, which is the content of the file `page`.
pub fn faults(page: &str, text: &str, repository: &Repository) -> Vec<Fault> {
    let Rendered { links, mut wrong, .. } = Rendered::of(text);
    for (offset, link) in links.into_iter().filter(|(_, link)| !is_external(link)) {
        if is_in_source_block(text, offset) {
            continue;
        }
        if let Some(why) = broken(&link, page, repository) {
            wrong.push((offset, format!("the link {link} is broken: {why}")));
        }
    }
    for (offset, _) in text.match_indices("{{#") {
        let line_start = text[..offset].rfind('\n').map_or(0, |newline| newline + 1);
        if !text[line_start..].starts_with(INCLUDE_TRACE) {
            wrong.push((offset, "only mdBook expands a directive: use a mark".into()));
        }
    }
    let line = |offset: usize| text[..offset].matches('\n').count() + 1;
    wrong.into_iter().map(|(offset, why)| (line(offset), why)).collect()
}

/// The ids of a page's headings and anchors.
pub fn ids(text: &str) -> BTreeSet<String> {
    Rendered::of(text).ids
}

/// The targets of a page's links, in order.
pub fn links(text: &str) -> Vec<String> {
    Rendered::of(text).links.into_iter().map(|(_, link)| link).collect()
}

/// Whether `offset` is in the block of a `source` mark, whose links are generated from the files that exist.
fn is_in_source_block(text: &str, offset: usize) -> bool {
    let mut lines = text[..offset].rsplit('\n');
    lines.next().is_some_and(|line| line.starts_with(SOURCE_LINKS))
        && lines.next().is_some_and(|line| line.starts_with("<!-- source "))
}

fn is_external(address: &str) -> bool {
    ["http:", "https:", "//"].iter().any(|begin| address.starts_with(begin))
}

/// Why a link on `page` is broken, or `None` if it works.
fn broken(link: &str, page: &str, repository: &Repository) -> Option<String> {
    let (path, id) = link.split_once('#').unwrap_or((link, ""));
    if page.starts_with(PAGES) && path.trim_start_matches("../../workbench/docs/").starts_with("..")
    {
        return Some(format!("the built book has only what is in {PAGES} and workbench/docs/"));
    }
    let page = repository.root.join(page);
    let target = if path.is_empty() { page } else { page.with_file_name(path) };
    if !target.exists() {
        return Some("there is no such file".into());
    }
    if id.is_empty() {
        return None;
    }
    let ids = ids(&fs::read_to_string(target).unwrap_or_default());
    (!ids.contains(id)).then(|| format!("that page has only {}", Vec::from_iter(ids).join(", ")))
}

/// The result of rendering a page. Each `usize` is a byte offset in the page's source.
#[derive(Default)]
struct Rendered {
    ids: BTreeSet<String>,
    links: Vec<(usize, String)>,
    wrong: Vec<(usize, String)>,
}

impl Rendered {
    fn of(text: &str) -> Rendered {
        let github = Options::ENABLE_GFM | Options::ENABLE_TABLES | Options::ENABLE_STRIKETHROUGH;
        let mut page = Rendered::default();
        // The text since the start of the latest heading or code block.
        let mut words = String::new();
        for (event, place) in Parser::new_ext(text, github).into_offset_iter() {
            let at = place.start;
            match event {
                Event::Start(Tag::Heading { .. } | Tag::CodeBlock(_)) => words.clear(),
                Event::Text(more) | Event::Code(more) => words += &more,
                Event::End(TagEnd::Heading(_)) => page.heading(&words),
                Event::End(TagEnd::CodeBlock) if words.trim().is_empty() => {
                    page.wrong.push((at, "this block is empty".into()));
                }
                Event::Start(Tag::Image { dest_url, .. }) if is_external(&dest_url) => {
                    page.wrong.push((
                        at,
                        format!("{dest_url} is fetched from elsewhere: keep it in the book"),
                    ));
                }
                Event::Start(Tag::Link { dest_url, .. } | Tag::Image { dest_url, .. }) => {
                    page.links.push((at, dest_url.into_string()));
                }
                Event::Start(Tag::HtmlBlock) if text[at..].starts_with("<!--") => {}
                Event::Start(Tag::HtmlBlock) | Event::InlineHtml(_) => page.html(at, &text[place]),
                _ => {}
            }
        }
        page
    }

    /// Records the ID that GitHub gives a heading. If that ID is taken, GitHub appends `-1`, `-2` and so on.
    fn heading(&mut self, words: &str) {
        let mut id = words.to_lowercase().replace(' ', "-");
        id.retain(|sign| sign.is_alphanumeric() || "-_".contains(sign));
        let mut ids = [id.clone()].into_iter().chain((1..).map(|count| format!("{id}-{count}")));
        let free = ids.find(|id| !self.ids.contains(id));
        self.ids.extend(free);
    }

    /// Checks HTML tags. GitHub removes most HTML, so only a few tags are allowed.
    fn html(&mut self, at: usize, html: &str) {
        const KEPT: [&str; 7] = ["details", "summary", "code", "kbd", "br", "sub", "sup"];
        static TAG: LazyLock<Regex> = LazyLock::new(|| {
            Regex::new(r#"<a id="([^"]+)">|<([^/>][^>]*)>"#).expect("an expression")
        });
        for tag in TAG.captures_iter(html) {
            let why = match tag.get(1) {
                Some(id) if !self.ids.insert(id.as_str().to_owned()) => {
                    "the page has this id twice".into()
                }
                None if !KEPT.contains(&&tag[2]) => {
                    format!("use Markdown, or one of {}", KEPT.join(", "))
                }
                _ => continue,
            };
            self.wrong.push((at, format!("{}: {why}", &tag[0])));
        }
    }
}
