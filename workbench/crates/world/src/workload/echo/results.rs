//! What there is to say of echoes that were checked.

use std::io::{self, BufRead};

use super::check::{EchoError, EchoResults};
use super::why::WrongEcho;
use crate::checker::{Finding, StatsResults, Verdict};
use crate::edn::Edn;
use crate::names::NodeNames;
use crate::record::history::History;
use crate::record::jepsen::{error, value};
use crate::text::counted;
use crate::workload::{Explanation, WorkloadResults};

impl WorkloadResults for EchoResults {
    fn verdict(&self) -> Verdict {
        self.verdict
    }

    fn findings(&self) -> Vec<Finding> {
        (!self.errors.is_empty()).then_some(Finding("wrong-echoes")).into_iter().collect()
    }

    fn to_edn(&self) -> Edn {
        Edn::map([
            ("valid?", Edn::from(self.verdict)),
            ("errors", Edn::list(self.errors.iter().map(EchoError::to_edn))),
        ])
    }

    fn success(&self, stats: &StatsResults) -> String {
        match (stats.total.ok, stats.total.count()) {
            (1, 1) => "The one echo returned what was sent".to_owned(),
            (ok, count) if ok == count => {
                format!("{count} echoes, and each returned what was sent")
            }
            (ok, count) => format!("{ok} of {count} echoes returned what was sent"),
        }
    }

    fn failure(&self) -> Option<String> {
        let errors = self.errors.len();
        (errors > 0).then(|| format!("{} did not return what was sent", counted(errors, "echo")))
    }

    fn rows(&self, stats: &StatsResults) -> Vec<(&'static str, String)> {
        let echoes = stats.total.count();
        let mismatches = match self.errors.len() {
            0 if stats.total.ok == 0 => "not one is ok".to_owned(),
            0 if stats.total.ok < echoes => {
                let in_doubt = echoes - stats.total.ok;
                format!("{} returned what was sent, {in_doubt} in doubt", stats.total.ok)
            }
            0 => "every reply returned what was sent".to_owned(),
            count => format!("{count} did not return what was sent"),
        };
        vec![("Echoes", format!("{echoes}: {mismatches}"))]
    }

    fn explain(
        &self,
        _nodes: &NodeNames,
        _history: &History,
        _journal: &mut dyn BufRead,
    ) -> io::Result<Explanation> {
        let wrong = self.errors.iter().map(WrongEcho::new);
        Ok(Explanation::new(wrong, [("wrong echo", self.errors.len())]))
    }
}

impl EchoError {
    /// In Maelstrom's words. What came back has the key `:echo` or, for an error, `:error`.
    fn to_edn(&self) -> Edn {
        let received = match &self.completion.failure {
            Some(failure) => ("error", error(failure)),
            None => ("echo", value(&self.completion)),
        };
        let node = ("node", Edn::from(self.node.as_str()));
        Edn::Vector(vec![
            Edn::from("Expected a message with :echo"),
            value(&self.invocation),
            Edn::from("But received"),
            Edn::map([received, node]),
        ])
    }
}
