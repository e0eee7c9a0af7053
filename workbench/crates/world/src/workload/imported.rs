//! What the checkers need to judge a history that another tool has recorded, and what they return.
//!
//! The checkers work on whole numbers, so the importer replaces each key and value with a number, and each event's
//! time with its position. A [`Notation`] translates these back, so that explanations use the file's own terms.

use std::fmt::Display;
use std::sync::Arc;

use super::explanation::Paragraph;
use crate::checker::Verdict;
use crate::checker::linearizability::default_step_limit;
use crate::names::NodeNames;
use crate::record::history::History;
use crate::text::{ID, cut, wrap};
use crate::time::Time;

/// A history from another tool.
#[derive(Debug)]
pub struct ImportedHistory {
    /// The names of the nodes or, if the file names none, of the processes.
    pub nodes: NodeNames,
    /// The operations. The time of an event, in nanoseconds, is its index.
    pub history: History,
    /// The file's terms for the numbers in `history`.
    pub notation: Notation,
    /// The registers that `history` omits, because they have been decided already and need no explanation.
    pub decided: Vec<(i64, Verdict)>,
    /// The number of operations, including the operations on the `decided` registers.
    pub operations: usize,
}

impl ImportedHistory {
    /// Combines the parts of an imported history.
    pub fn new(nodes: NodeNames, history: History, notation: Notation) -> ImportedHistory {
        let operations = history.operations().len();
        ImportedHistory { nodes, history, notation, decided: vec![], operations }
    }
}

/// How much work to spend on an imported history.
#[derive(Debug, Clone, Copy)]
pub struct Effort {
    /// The step limit for each search, if the user has set one.
    pub max_steps: Option<u64>,
    /// How many violations to explain.
    pub explanations: usize,
    /// Whether an explanation shows all its transactions, however many there are.
    pub(super) is_unabridged: bool,
}

impl Effort {
    /// A file is checked only once, unlike the runs of a sweep, so its searches get this many more steps by default.
    const EXTRA_STEPS: u64 = 9_000_000;

    /// Combines the limits. With `usize::MAX` explanations, long cycles are also shown in full.
    pub fn new(max_steps: Option<u64>, explanations: usize) -> Effort {
        Effort { max_steps, explanations, is_unabridged: explanations == usize::MAX }
    }

    /// The step limit for a search through this many operations.
    pub(super) fn step_limit(self, operations: usize) -> u64 {
        self.max_steps.unwrap_or(default_step_limit(operations) + Effort::EXTRA_STEPS)
    }
}

/// What a checker has established about an imported history.
#[derive(Debug)]
pub struct Conclusion {
    /// Valid or invalid only if the checker had something to judge, and finished.
    pub verdict: Verdict,
    /// The explanations of the first violations.
    pub paragraphs: Vec<Paragraph>,
    /// How many more violations could be explained.
    pub unexplained: usize,
    /// The sentences that state the verdict, without their full stops.
    pub sentences: Vec<String>,
}

impl Conclusion {
    pub(super) fn new(verdict: Verdict, sentence: String) -> Conclusion {
        Conclusion { verdict, paragraphs: vec![], unexplained: 0, sentences: vec![sentence] }
    }

    /// The explanations and then the sentences, wrapped for a terminal.
    pub fn in_words(&self) -> String {
        let paragraphs: String = self.paragraphs.iter().map(Paragraph::wrapped).collect();
        let sentences = self.sentences.iter().map(|sentence| wrap("", "", &format!("{sentence}.")));
        paragraphs + "\n" + &sentences.collect::<String>()
    }
}

/// How explanations write keys, values and times. The default, for the workbench's own runs, writes them unchanged.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct Notation(Option<Arc<FileTerms>>);

#[derive(Debug, PartialEq)]
struct FileTerms {
    terms: Vec<String>,
    unit: &'static str,
    locations: Vec<usize>,
}

impl Notation {
    /// The key of the only register in a history without keys.
    pub const ONLY_REGISTER: i64 = -1;

    /// The number that represents `nil` as a key or as a list element. Elsewhere, `nil` is recorded as null.
    pub const NIL: i64 = 0;

    /// The notation of a file. The number `n` represents the key or value `terms[n]`. The event with the index `i` is
    /// at `locations[i]`, counted in `unit`, such as `line`.
    pub fn of_file(terms: Vec<String>, unit: &'static str, locations: Vec<usize>) -> Notation {
        Notation(Some(Arc::new(FileTerms { terms, unit, locations })))
    }

    pub(super) fn is_imported(&self) -> bool {
        self.0.is_some()
    }

    /// A key or a value, in full.
    pub(super) fn term(&self, value: impl Display) -> String {
        let text = value.to_string();
        let Some(file) = &self.0 else { return text };
        let number = if text == "null" { Ok(Notation::NIL as usize) } else { text.parse() };
        number.ok().and_then(|number| file.terms.get(number).cloned()).unwrap_or(text)
    }

    /// A value, shortened if it is long.
    pub(super) fn value(&self, value: impl Display) -> String {
        cut(self.term(value), ID)
    }

    /// A register's name: `key 7`.
    pub(super) fn register(&self, key: i64) -> String {
        match self.is_imported() && key == Notation::ONLY_REGISTER {
            true => "the register".to_owned(),
            false => format!("key {}", self.value(key)),
        }
    }

    /// When an event happened: `0.100 s` in a run, and `line 7` in a file.
    pub(super) fn time(&self, time: Time) -> String {
        match &self.0 {
            Some(file) => format!("{} {}", file.unit, file.locations[time.nanos() as usize]),
            None => time.to_string(),
        }
    }
}
