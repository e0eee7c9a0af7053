//! Reads the hints of a chapter, for `make watch`. They are the folds in "Your turn" whose title starts with "Hint".

const SECTION: &str = "## Your turn";
const FOLD_START: &str = "<details><summary>Hint";
const FOLD_END: &str = "</details>";
/// The topic of the fold that lists a hint for each checkpoint.
const CHECKPOINTS_TOPIC: &str = "if you miss a checkpoint";

/// A hint as plain text, not yet wrapped.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Hint {
    /// Such as `Hint 2 of 3: the Rust`.
    pub title: String,
    /// Its text, in order.
    pub blocks: Vec<Block>,
}

/// A part of a hint.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Block {
    /// A paragraph or a list item, on one line. A link is replaced by its text.
    Prose(String),
    /// Lines that must not be wrapped.
    Code(String),
}

/// The hints in a chapter's Markdown, in the order in which to show them. If the reader has missed a checkpoint, its hint
/// comes first. The hints of other checkpoints are omitted.
pub fn of_chapter(markdown: &str, missed_checkpoint: Option<&str>) -> Vec<Hint> {
    let (checkpoint_folds, general_folds): (Vec<Fold>, Vec<Fold>) =
        folds(markdown).into_iter().partition(|fold| fold.topic == CHECKPOINTS_TOPIC);

    let mut hints = vec![];
    if let Some(name) = missed_checkpoint {
        let mut items = checkpoint_folds.iter().flat_map(|fold| &fold.blocks);
        hints.extend(items.find_map(|item| checkpoint_hint(item, name)));
    }

    let count = general_folds.len();
    for (index, fold) in general_folds.into_iter().enumerate() {
        let mut title = format!("Hint {} of {count}", index + 1);
        if !fold.topic.is_empty() {
            title += &format!(": {}", fold.topic);
        }
        hints.push(Hint { title, blocks: fold.blocks });
    }
    hints
}

struct Fold {
    /// What follows the colon in the fold's title, if it has one.
    topic: String,
    blocks: Vec<Block>,
}

fn folds(markdown: &str) -> Vec<Fold> {
    let section = markdown.lines().skip_while(|line| *line != SECTION).skip(1);
    let mut lines = section.take_while(|line| !line.starts_with("## "));
    let mut folds = vec![];
    while let Some(line) = lines.next() {
        let Some(title) = line.strip_prefix(FOLD_START) else { continue };
        let title = title.trim_end_matches("</summary>");
        let topic = title.split_once(": ").map_or("", |(_, topic)| topic);
        let body: Vec<&str> = lines.by_ref().take_while(|line| *line != FOLD_END).collect();
        folds.push(Fold { topic: topic.to_owned(), blocks: blocks(&body) });
    }
    folds
}

/// The hint in a list item such as `- **A restart.** Save the vote.`, if the item is about this checkpoint.
fn checkpoint_hint(item: &Block, checkpoint: &str) -> Option<Hint> {
    let Block::Prose(item) = item else { return None };
    let (name, advice) = item.strip_prefix("- **")?.split_once(".** ")?;
    // A checkpoint's name comes from its file's name, so it has no capitals and no hyphens.
    if name.to_lowercase().replace('-', " ") != checkpoint {
        return None;
    }
    let title = format!("Hint for the checkpoint \"{name}\"");
    Some(Hint { title, blocks: vec![Block::Prose(advice.to_owned())] })
}

fn blocks(lines: &[&str]) -> Vec<Block> {
    let is_fence = |line: &str| line.starts_with("```");
    let continues_paragraph = |line: &&str| {
        !line.is_empty() && !is_fence(line) && !line.starts_with("- ") && !line.starts_with("<!--")
    };

    let mut blocks = vec![];
    let mut lines = lines.iter().copied().peekable();
    while let Some(line) = lines.next() {
        if is_fence(line) {
            let code: Vec<&str> = lines.by_ref().take_while(|line| !is_fence(line)).collect();
            blocks.push(Block::Code(code.join("\n")));
        } else if line.starts_with("<!--") {
            // The mark of a listing with callouts has several lines.
            if !line.ends_with("-->") {
                lines.find(|line| line.ends_with("-->"));
            }
        } else if !line.is_empty() {
            let mut paragraph = line.to_owned();
            while let Some(line) = lines.next_if(continues_paragraph) {
                paragraph.extend([" ", line.trim_start()]);
            }
            blocks.push(Block::Prose(without_links(&paragraph)));
        }
    }
    blocks
}

/// Replaces each `[text](target)` with its text.
fn without_links(mut paragraph: &str) -> String {
    let mut plain = String::new();
    while let Some((start, end)) = paragraph.split_once("](")
        && let Some((before, text)) = start.rsplit_once('[')
        && let Some((_target, after)) = end.split_once(')')
    {
        plain.extend([before, text]);
        paragraph = after;
    }
    plain + paragraph
}
