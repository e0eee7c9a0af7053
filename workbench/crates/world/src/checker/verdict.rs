//! The verdict of a check: valid, invalid or unknown.

use serde::{Deserialize, Serialize};

use crate::edn::Edn;

/// The outcome of a check, ordered from best to worst. Serialised as its [name](Verdict::name).
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Verdict {
    /// Nothing wrong was found.
    Valid,
    /// The check could not decide.
    Unknown,
    /// A guarantee was violated.
    Invalid,
}

impl Verdict {
    /// The verdict of a check that either holds or does not.
    pub fn from_bool(valid: bool) -> Verdict {
        if valid { Verdict::Valid } else { Verdict::Invalid }
    }

    /// The verdict's name: `valid`, `unknown` or `invalid`.
    pub fn name(self) -> &'static str {
        match self {
            Verdict::Valid => "valid",
            Verdict::Unknown => "unknown",
            Verdict::Invalid => "invalid",
        }
    }

    /// The worst of `verdicts`; [`Verdict::Valid`] if there is none (Jepsen's `merge-valid`).
    pub fn merge(verdicts: impl IntoIterator<Item = Verdict>) -> Verdict {
        verdicts.into_iter().max().unwrap_or(Verdict::Valid)
    }

    /// The last line of a run's output. The lines are Maelstrom's, except that an unknown run doesn't speak of errors.
    pub fn last_line(self) -> &'static str {
        match self {
            Verdict::Valid => "Everything looks good! ヽ(‘ー`)ノ",
            Verdict::Unknown => "Analysis inconclusive, but no anomalies found. ಠ~ಠ",
            Verdict::Invalid => "Analysis invalid! (ﾉಥ益ಥ）ﾉ ┻━┻",
        }
    }

    /// The exit status that Maelstrom uses for this verdict.
    pub fn exit_status(self) -> u8 {
        match self {
            Verdict::Valid => 0,
            Verdict::Invalid => 1,
            Verdict::Unknown => 2,
        }
    }

    /// The verdict that an exit status represents, if any.
    pub fn of_exit_status(status: u8) -> Option<Verdict> {
        let verdicts = [Verdict::Valid, Verdict::Unknown, Verdict::Invalid];
        verdicts.into_iter().find(|verdict| verdict.exit_status() == status)
    }
}

impl From<Verdict> for Edn {
    fn from(verdict: Verdict) -> Edn {
        match verdict {
            Verdict::Valid => Edn::Bool(true),
            Verdict::Invalid => Edn::Bool(false),
            Verdict::Unknown => Edn::keyword("unknown"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::Verdict::{Invalid, Unknown, Valid};
    use super::*;

    #[test]
    fn invalid_beats_unknown_beats_valid() {
        assert_eq!(Verdict::merge([]), Valid);
        assert_eq!(Verdict::merge([Valid, Valid]), Valid);
        assert_eq!(Verdict::merge([Valid, Unknown, Valid]), Unknown);
        assert_eq!(Verdict::merge([Unknown, Invalid, Valid]), Invalid);
    }

    #[test]
    fn the_exit_status_is_maelstroms() {
        let statuses = [Valid, Invalid, Unknown].map(Verdict::exit_status);
        assert_eq!(statuses, [0, 1, 2]);
        assert_eq!(statuses.map(Verdict::of_exit_status), [Valid, Invalid, Unknown].map(Some));
        assert_eq!(Verdict::of_exit_status(255), None);
    }
}
