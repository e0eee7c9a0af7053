//! The consistency models, and the implications between them.

use clap::ValueEnum;
use serde::{Deserialize, Serialize};

/// Defines [`Model`] from a list. Each entry gives a model, its aliases, and the models that it directly implies.
macro_rules! models {
    ($($(#[$meta:meta])* $model:ident => [$($implied:ident),*],)*) => {
        /// A consistency model (`--consistency-models`), named as in Maelstrom. See <https://jepsen.io/consistency>.
        #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, ValueEnum, Serialize, Deserialize)]
        #[serde(rename_all = "kebab-case")]
        #[allow(missing_docs, reason = "the names are the standard terms")]
        pub enum Model {
            $($(#[$meta])* $model,)*
        }

        impl Model {
            /// For each model, the weaker models that it directly implies. Weaker models must be declared first,
            /// because `CLOSURES` is computed in the order of declaration.
            const IMPLIED: &[&[Model]] = &[$(&[$(Model::$implied),*],)*];
        }
    };
}

models! {
    #[value(alias = "PL-1")]
    ReadUncommitted => [],
    #[value(alias = "PL-2")]
    ReadCommitted => [ReadUncommitted],
    MonotonicAtomicView => [ReadCommitted],
    #[value(alias = "PL-2L")]
    MonotonicView => [ReadCommitted],
    #[value(alias = "PL-MSR")]
    MonotonicSnapshotRead => [ReadCommitted],
    #[value(alias = "PL-CS")]
    CursorStability => [ReadCommitted],
    ReadAtomic => [MonotonicAtomicView],
    UpdateAtomic => [ReadAtomic],
    CausalCerone => [ReadAtomic],
    Prefix => [CausalCerone],
    ParallelSnapshotIsolation => [CausalCerone, UpdateAtomic],
    #[value(alias = "PL-2+")]
    ConsistentView => [CursorStability, MonotonicView],
    #[value(alias = "PL-FCV")]
    ForwardConsistentView => [ConsistentView],
    #[value(alias = "PL-3U")]
    UpdateSerializable => [ForwardConsistentView],
    #[value(alias = "PL-2.99")]
    RepeatableRead => [CursorStability, MonotonicAtomicView],
    #[value(alias = "PL-SI")]
    SnapshotIsolation => [
        ForwardConsistentView, MonotonicAtomicView, MonotonicSnapshotRead,
        ParallelSnapshotIsolation, Prefix
    ],
    #[value(aliases = ["conflict-serializable", "PL-3"])]
    Serializable => [RepeatableRead, SnapshotIsolation, UpdateSerializable],
    #[value(alias = "strong-session-PL-1")]
    StrongSessionReadUncommitted => [ReadUncommitted],
    #[value(alias = "strong-session-PL-2")]
    StrongSessionReadCommitted => [ReadCommitted, StrongSessionReadUncommitted],
    StrongSessionSnapshotIsolation => [SnapshotIsolation, StrongSessionReadCommitted],
    StrongSessionSerializable => [Serializable, StrongSessionSnapshotIsolation],
    #[value(alias = "strong-PL-1")]
    StrongReadUncommitted => [ReadUncommitted, StrongSessionReadUncommitted],
    #[value(alias = "strong-PL-2")]
    StrongReadCommitted => [ReadCommitted, StrongReadUncommitted, StrongSessionReadCommitted],
    StrongSnapshotIsolation => [SnapshotIsolation, StrongReadCommitted, StrongSessionSnapshotIsolation],
    #[value(aliases = ["strong-serializable", "PL-SS"])]
    StrictSerializable => [Serializable, StrongSnapshotIsolation, StrongSessionSerializable],
    // The remaining models are for single objects. Maelstrom accepts them, but checks nothing for them.
    Causal => [],
    Linearizable => [],
    MonotonicReads => [],
    MonotonicWrites => [],
    #[value(name = "PRAM")]
    Pram => [],
    ReadYourWrites => [],
    Sequential => [],
    WritesFollowReads => [],
}

impl Model {
    /// Parses a name, in upper or lower case, with or without spaces around it.
    pub fn parse(name: &str) -> Result<Model, String> {
        Model::from_str(name.trim(), true).map_err(|_| {
            let known = Model::value_variants().iter().map(|model| model.name());
            format!(
                "unknown consistency model; choose from: {}",
                known.collect::<Vec<_>>().join(", ")
            )
        })
    }

    /// The model's name, such as `read-committed`.
    pub fn name(self) -> String {
        self.to_possible_value().map_or_else(String::new, |value| value.get_name().to_owned())
    }

    /// Whether this is a single-object model. The checker knows no anomalies for such models.
    pub(super) fn is_unchecked(self) -> bool {
        self >= Model::Causal
    }

    /// The part of this model that can't be tested, if any. Like Maelstrom, the checker tests a weaker model instead.
    pub(super) fn blind_spot(self) -> Option<&'static str> {
        use Model::*;
        Some(match self {
            MonotonicAtomicView | ReadAtomic | UpdateAtomic => "atomic visibility",
            MonotonicView => "the monotonicity of reads",
            MonotonicSnapshotRead | ForwardConsistentView => "the order of snapshots",
            CausalCerone | Prefix | ParallelSnapshotIsolation => "causality",
            UpdateSerializable => "write skew",
            _ => return None,
        })
    }

    /// Whether every history that satisfies this model also satisfies `other`.
    pub fn implies(self, other: Model) -> bool {
        CLOSURES[self as usize] & (1 << other as u64) != 0
    }
}

/// For each model, a bit mask of all the models that it implies, including itself.
const CLOSURES: [u64; Model::IMPLIED.len()] = {
    let mut closures = [0; Model::IMPLIED.len()];
    let mut model = 0;
    while model < closures.len() {
        closures[model] = 1 << model;
        let mut index = 0;
        while index < Model::IMPLIED[model].len() {
            closures[model] |= closures[Model::IMPLIED[model][index] as usize];
            index += 1;
        }
        model += 1;
    }
    closures
};
