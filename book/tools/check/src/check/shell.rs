//! Checks that a reader can paste a page's commands into bash and zsh.
//!
//! An interactive shell differs from a script. In zsh, `make test  # quick` passes `#` and `quick` to make, and a
//! pattern such as `[1]` or `what?` is an error unless it matches a file. Both shells expand `!` from their history,
//! even between double quotes.

use pulldown_cmark::{CodeBlockKind, Event, Parser, Tag, TagEnd};

use crate::page::Fault;

const SHELL_LANGUAGES: [&str; 5] = ["sh", "bash", "zsh", "shell", "console"];

/// Code in a sentence, or in a block without a language, is a command if it starts with one of these.
const PROGRAMS: [&str; 8] =
    ["make ", "cargo ", "git ", "workbench ", "rustup ", "python3 ", "curl ", ".ci/"];

/// Returns the problems with the commands in `markdown`, whether they are handwritten or generated.
pub fn faults(markdown: &str) -> Vec<Fault> {
    let mut faults = vec![];
    for (offset, commands) in commands(markdown) {
        let first_line = 1 + markdown[..offset].matches('\n').count();
        for (index, problem) in problems(&commands) {
            faults.push((first_line + commands[..index].matches('\n').count(), problem));
        }
    }
    faults
}

/// Each piece of shell code, with its offset in `markdown`.
fn commands(markdown: &str) -> Vec<(usize, String)> {
    let mut commands = vec![];
    let mut block_language = None;
    for (event, range) in Parser::new(markdown).into_offset_iter() {
        match event {
            Event::Start(Tag::CodeBlock(kind)) => block_language = Some(language(&kind)),
            Event::End(TagEnd::CodeBlock) => block_language = None,
            Event::Text(code)
                if block_language.as_ref().is_some_and(|name| is_shell(name, &code)) =>
            {
                commands.push((range.start, code.into_string()));
            }
            Event::Code(code) if is_shell("", &code) => {
                commands.push((range.start, code.into_string()))
            }
            _ => {}
        }
    }
    commands
}

fn language(kind: &CodeBlockKind) -> String {
    match kind {
        CodeBlockKind::Fenced(info) => info.split([',', ' ']).next().unwrap_or_default().to_owned(),
        CodeBlockKind::Indented => String::new(),
    }
}

fn is_shell(language: &str, code: &str) -> bool {
    if language.is_empty() {
        return PROGRAMS.iter().any(|program| code.starts_with(program));
    }
    SHELL_LANGUAGES.contains(&language)
}

/// The index of each character that an interactive shell would misread, and what to do about it.
fn problems(commands: &str) -> Vec<(usize, String)> {
    let mut problems = vec![];
    let mut quote = None;
    let mut characters = commands.char_indices();
    while let Some((index, character)) = characters.next() {
        let previous = commands[..index].chars().next_back().unwrap_or(' ');
        match (quote, character) {
            (Some(opening), _) if character == opening => quote = None,
            (Some('\''), _) => {}
            (_, '\\') => _ = characters.next(),
            (None, '\'' | '"') => quote = Some(character),
            // These are part of `$?`, `$!` or `$(…)`.
            (_, '?' | '!' | '(') if previous == '$' => {}
            (None, '#') if previous.is_whitespace() || previous == ';' => {
                problems.push((
                    index,
                    "zsh doesn't skip a pasted comment: move it into the text".into(),
                ));
                characters.find(|(_, skipped)| *skipped == '\n');
            }
            (_, '!') | (None, '[' | '(' | '?' | '*') => {
                problems.push((
                    index,
                    format!("a shell expands a pasted `{character}`: put it in single quotes"),
                ));
            }
            _ => {}
        }
    }
    problems
}
