//! Reads the files that a run or a sweep leaves in `store/`, as a user's script would.

use std::fs;
use std::path::{Path, PathBuf};

use scraper::{Html, Selector};
use serde::Deserialize;
use serde_json::Value as Json;
use workbench::output::labels::Label;

use crate::subjects::Symptom;

/// How a run ended. These fields must agree between a single run and a sweep's `runs.jsonl`.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
pub struct Outcome {
    pub seed: u64,
    /// `valid`, `invalid`, `failed`, `unknown` or `no-verdict`.
    pub outcome: String,
    pub findings: Vec<String>,
}

impl Outcome {
    pub fn is(&self, outcome: &str) -> bool {
        self.outcome == outcome
    }

    pub fn has_failed(&self) -> bool {
        self.is("invalid") || self.is("failed")
    }

    /// The class of the run's sign on a page.
    pub fn class(&self) -> &str {
        match self.outcome.as_str() {
            "failed" => "invalid",
            "no-verdict" => "none",
            other => other,
        }
    }

    /// The position of the symptom among the findings, if the run has it.
    pub fn position_of(&self, symptom: Symptom) -> Option<usize> {
        let position = |names: &[&str]| {
            self.findings.iter().position(|found| names.iter().any(|name| found.starts_with(name)))
        };
        match symptom {
            Symptom::Invalid(names) => position(names).filter(|_| self.is("invalid")),
            Symptom::Warning(name) => position(&[name]).filter(|_| self.is("valid")),
            Symptom::EndsRun(_) | Symptom::Abort(_) => self.is("failed").then_some(0),
        }
    }

    pub fn shows(&self, symptom: Symptom) -> bool {
        self.position_of(symptom).is_some()
    }
}

/// The folder of a run or a sweep.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Stored(pub PathBuf);

impl Stored {
    /// The folder that a link such as `store/latest` points to now.
    pub fn at(link: &Path) -> Option<Stored> {
        link.canonicalize().ok().map(Stored)
    }

    /// A file's text; empty if it is missing.
    pub fn text(&self, name: &str) -> String {
        fs::read_to_string(self.0.join(name)).unwrap_or_default()
    }

    /// A JSON file; null if it is missing.
    pub fn json(&self, name: &str) -> Json {
        serde_json::from_str(&self.text(name)).unwrap_or_default()
    }

    /// How the run ended.
    pub fn outcome(&self) -> Option<Outcome> {
        let run = self.json("run.json");
        Some(Outcome {
            seed: run["seed"].as_u64()?,
            outcome: run["outcome"].as_str()?.to_owned(),
            findings: Vec::deserialize(&self.json("summary.json")["findings"]).unwrap_or_default(),
        })
    }

    /// How each run of the sweep ended.
    pub fn outcomes(&self) -> Vec<Outcome> {
        let read = |line| {
            let mut outcome: Outcome = serde_json::from_str(line).expect("the outcome of a run");
            // A single run reports this in its summary, and not among its findings.
            outcome.findings.retain(|finding| finding != "panics");
            // Only a sweep has marks, which tell it how to count a run.
            outcome.findings.retain(|name| matches!(Label::from(name.clone()), Label::Finding(_)));
            outcome
        };
        self.text("runs.jsonl").lines().map(read).collect()
    }

    /// The text of each element of a page that matches a CSS selector.
    pub fn select(&self, page: &str, selector: &str) -> Vec<String> {
        let selector = Selector::parse(selector).expect("a selector");
        let page = Html::parse_document(&self.text(page));
        page.select(&selector).map(|element| element.text().collect()).collect()
    }
}
