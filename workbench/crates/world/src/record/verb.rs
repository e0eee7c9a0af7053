//! What can be done to a node, and the kinds of outage that result.

/// What the nemesis (the fault injector) can do to a node.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Verb {
    /// Kills a running or paused node. The node loses its memory.
    Kill,
    /// Restarts a node that was killed.
    Start,
    /// Pauses a running node.
    Pause,
    /// Resumes a paused node.
    Resume,
}

impl Verb {
    /// All verbs.
    pub const ALL: [Verb; 4] = [Verb::Kill, Verb::Start, Verb::Pause, Verb::Resume];

    /// The verb's name in histories and scenarios.
    pub fn name(self) -> &'static str {
        match self {
            Verb::Kill => "kill",
            Verb::Start => "start",
            Verb::Pause => "pause",
            Verb::Resume => "resume",
        }
    }

    /// The past participle, such as `killed`.
    pub fn done(self) -> &'static str {
        match self {
            Verb::Kill => "killed",
            Verb::Start => "restarted",
            Verb::Pause => "paused",
            Verb::Resume => "resumed",
        }
    }

    /// The kind of outage that the verb starts, if any.
    pub fn begins(self) -> Option<OutageKind> {
        match self {
            Verb::Kill => Some(OutageKind::Killed),
            Verb::Pause => Some(OutageKind::Paused),
            Verb::Start | Verb::Resume => None,
        }
    }
}

/// Why a node was unavailable.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum OutageKind {
    /// It was killed.
    Killed,
    /// It was paused.
    Paused,
    /// A reconfiguration removed it, and the workbench then killed it and deleted its disk. It never returns, so the
    /// cluster must carry on without it.
    Destroyed,
}

impl OutageKind {
    /// The verbs that start and end such an outage. `None` for a destruction, which no verb causes or undoes.
    pub(crate) fn verbs(self) -> Option<[Verb; 2]> {
        match self {
            OutageKind::Killed => Some([Verb::Kill, Verb::Start]),
            OutageKind::Paused => Some([Verb::Pause, Verb::Resume]),
            OutageKind::Destroyed => None,
        }
    }

    /// Whether the node loses its memory, and so ends an incarnation.
    pub fn loses_memory(self) -> bool {
        match self {
            OutageKind::Killed | OutageKind::Destroyed => true,
            OutageKind::Paused => false,
        }
    }

    /// The node's state during the outage: `down`, `paused` or `destroyed`.
    pub fn state(self) -> &'static str {
        match self {
            OutageKind::Killed => "down",
            OutageKind::Paused => "paused",
            OutageKind::Destroyed => "destroyed",
        }
    }
}
