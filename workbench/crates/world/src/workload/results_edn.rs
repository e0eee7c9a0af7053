//! Formats the results of the checks as `results.edn`. Maelstrom's keys appear in the same order as in Maelstrom.
//!
//! Maelstrom's `:perf` and `:timeline` are omitted. The workbench adds `:targets`, `:invalid-output`,
//! `:unexpected-replies` and any workload-specific keys. An added key appears only if it has content.

use crate::checker::{
    AvailabilityResults, Counts, Exception, NetResults, StatsResults, Target, Verdict,
};
use crate::edn::Edn;
use crate::record::invalid_output::{InvalidLine, InvalidOutput, InvalidOutputOf};
use crate::record::journal::MessageCounts;
use crate::workload::Results;

impl Results {
    /// The results in the format of Maelstrom's `results.edn`, with some added keys.
    pub fn to_edn(&self) -> Edn {
        let checks = [
            ("exceptions", exceptions(&self.exceptions)),
            ("stats", stats(&self.stats)),
            ("availability", availability(&self.availability)),
            ("net", net(&self.net)),
            ("workload", self.workload.to_edn()),
        ];
        let invalid_output = [
            ("invalid-output", &self.invalid_output),
            ("unexpected-replies", &self.unexpected_replies),
        ]
        .into_iter()
        .filter(|(_, of_nodes)| !of_nodes.is_empty())
        .map(|(key, of_nodes)| (key, invalid_output(of_nodes)));
        let targets = (!self.targets.is_empty()).then(|| ("targets", targets(&self.targets)));
        let ours = self.more_edn().into_iter().chain(targets).chain(invalid_output);
        Edn::map(checks).with(ours).with([("valid?", Edn::from(self.verdict))])
    }
}

fn exceptions(exceptions: &[Exception]) -> Edn {
    let list = exceptions.iter().map(|exception| {
        Edn::map([
            ("count", Edn::from(exception.count)),
            ("class", Edn::from("malformed-rpc-response")),
            ("message", Edn::from(exception.message.as_str())),
            (
                "example",
                Edn::map([
                    ("f", Edn::keyword(exception.f)),
                    ("node", Edn::from(exception.node.as_str())),
                    ("body", Edn::from(exception.body.as_str())),
                ]),
            ),
        ])
    });
    let list = (!exceptions.is_empty()).then(|| ("exceptions", Edn::list(list)));
    Edn::map([("valid?", Edn::Bool(true))]).with(list)
}

fn stats(stats: &StatsResults) -> Edn {
    let by_f = stats.by_f.iter().map(|(f, group)| (*f, Edn::map(counts(group.verdict(), group))));
    Edn::map(counts(stats.verdict, &stats.total)).with([("by-f", Edn::map(by_f))])
}

fn counts(verdict: Verdict, counts: &Counts) -> [(&'static str, Edn); 5] {
    [
        ("valid?", Edn::from(verdict)),
        ("count", Edn::from(counts.count())),
        ("ok-count", Edn::from(counts.ok)),
        ("fail-count", Edn::from(counts.fail)),
        ("info-count", Edn::from(counts.info)),
    ]
}

fn availability(availability: &AvailabilityResults) -> Edn {
    Edn::map([
        ("valid?", Edn::from(availability.verdict)),
        ("ok-fraction", Edn::from(availability.ok_fraction as f32)),
    ])
}

fn net(net: &NetResults) -> Edn {
    let counts = |traffic: &MessageCounts| {
        [
            ("send-count", Edn::from(traffic.sent)),
            ("recv-count", Edn::from(traffic.received)),
            ("msg-count", Edn::from(traffic.messages)),
        ]
    };
    let with_rate = |traffic: &MessageCounts| {
        let rate = net.messages_per_operation(traffic);
        let rate = rate.map(|rate| ("msgs-per-op", Edn::from(rate as f32)));
        Edn::map(counts(traffic)).with(rate)
    };
    Edn::map([
        ("all", with_rate(&net.traffic.all)),
        ("clients", Edn::map(counts(&net.traffic.clients))),
        ("servers", with_rate(&net.traffic.servers)),
        ("valid?", Edn::Bool(true)),
    ])
}

fn targets(targets: &[Target]) -> Edn {
    Edn::map(targets.iter().map(|target| {
        let entry = [
            ("valid?", Edn::from(target.verdict())),
            ("limit", Edn::Float(target.limit)),
            ("measured", target.measured.map_or(Edn::Nil, Edn::Float)),
        ];
        (target.name, Edn::map(entry))
    }))
}

fn invalid_output(invalid_output: &InvalidOutput) -> Edn {
    let nodes = invalid_output.iter().map(|InvalidOutputOf { node, count, first }| {
        let first = Edn::list(first.iter().map(invalid_line));
        let entry = Edn::map([("count", Edn::from(*count)), ("first", first)]);
        (Edn::from(node.as_str()), entry)
    });
    Edn::Map(nodes.collect())
}

fn invalid_line(line: &InvalidLine) -> Edn {
    Edn::map([
        ("time", Edn::from(line.time.nanos())),
        ("reason", Edn::from(line.reason.as_str())),
        ("line", Edn::from(line.line.as_str())),
    ])
}
