//! What there is to say of ids that were checked.

use std::cmp::Reverse;
use std::io::{self, BufRead};

use super::check::UniqueIdsResults;
use super::why::{DuplicatedId, explain};
use crate::arrange::Arrange;
use crate::checker::{Finding, StatsResults, Verdict};
use crate::edn::Edn;
use crate::names::NodeNames;
use crate::record::history::History;
use crate::text::{ID, counted, cut, listed};
use crate::workload::{Explanation, Tile, WorkloadResults};

/// At most so many duplicated ids are in `results.edn`, those received most often (Jepsen's limit).
const MAX_DUPLICATES: usize = 48;

impl WorkloadResults for UniqueIdsResults {
    fn verdict(&self) -> Verdict {
        self.verdict
    }

    fn findings(&self) -> Vec<Finding> {
        (!self.duplicated.is_empty()).then_some(Finding("duplicated-ids")).into_iter().collect()
    }

    fn to_edn(&self) -> Edn {
        let mut listed: Vec<_> = self.duplicated.iter().enumerate().collect();
        listed.arrange_by_key(|(place, (_, count))| Reverse((*count, *place)));
        listed.truncate(MAX_DUPLICATES);
        listed.arrange_by_key(|(place, _)| *place);
        let listed = listed.into_iter().map(|(_, (id, count))| (Edn::from(id), Edn::from(*count)));
        let range = match &self.range {
            Some((least, greatest)) => vec![Edn::from(least), Edn::from(greatest)],
            None => vec![Edn::Nil, Edn::Nil],
        };
        Edn::map([
            ("valid?", Edn::from(self.verdict)),
            ("attempted-count", Edn::from(self.attempted)),
            ("acknowledged-count", Edn::from(self.acknowledged)),
            ("duplicated-count", Edn::from(self.duplicated.len())),
            ("duplicated", Edn::Map(listed.collect())),
            ("range", Edn::Vector(range)),
        ])
    }

    fn success(&self, _stats: &StatsResults) -> String {
        match self.acknowledged {
            1 => "1 id".to_owned(),
            ids => format!("{ids} ids, and no two of them equal"),
        }
    }

    fn failure(&self) -> Option<String> {
        let duplicated = self.duplicated.len();
        let were = if duplicated == 1 { "was" } else { "were" };
        let ids = counted(duplicated, "id");
        (duplicated > 0).then(|| format!("{ids} {were} given out more than once"))
    }

    fn tiles(&self) -> Vec<Tile> {
        let words = format!("{} duplicated", self.duplicated.len());
        vec![Tile { label: "Ids", number: self.acknowledged.to_string(), words }]
    }

    fn rows(&self, _stats: &StatsResults) -> Vec<(&'static str, String)> {
        let (attempted, acknowledged) = (self.attempted, self.acknowledged);
        let duplicated = match self.duplicated.len() {
            0 => "no two equal".to_owned(),
            count => format!("{} given out more than once", counted(count, "id")),
        };
        let mut rows =
            vec![("Ids", format!("{acknowledged} of {attempted} asked for, {duplicated}"))];
        if !self.duplicated.is_empty() {
            let times = self.duplicated.iter();
            let times =
                times.map(|(id, count)| format!("{} ({})", cut(id, ID), counted(*count, "time")));
            rows.push(("", listed(times)));
        }
        if let Some((least, greatest)) = &self.range {
            rows.push(("", format!("from {} to {}", cut(least, ID), cut(greatest, ID))));
        }
        rows
    }

    fn explain(
        &self,
        nodes: &NodeNames,
        history: &History,
        _journal: &mut dyn BufRead,
    ) -> io::Result<Explanation> {
        let duplicates: Vec<DuplicatedId> = explain(nodes, history, &self.duplicated);
        Ok(Explanation::new(duplicates, [("duplicated id", self.duplicated.len())]))
    }
}
