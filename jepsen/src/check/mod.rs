//! Checkers decide whether a system that keeps Trivet's promises could have produced a history.
//!
//! A checker returns [`Verdict::Invalid`] only if the history contradicts a promise, and its findings name the
//! operations that show this. If the checker cannot decide, it returns [`Verdict::Unknown`], which never passes.
//!
//! Each checker is a pure function of a [`History`](crate::history::History). Its file also has its tests: good
//! histories that must pass, and bad ones that must not.

pub mod ages;
pub mod append;
pub mod bank;
pub mod catalog;
pub mod changes;
pub mod counter;
pub mod denials;
pub mod mirror;
pub mod names;
pub mod orders;
pub mod past;
pub mod queue;
pub mod refusals;
pub mod register;
pub mod scan;
pub mod set;
#[cfg(test)]
pub(crate) mod testing;
pub mod ttl;
pub mod versions;
pub mod views;

/// The result of a checker.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Verdict {
    /// The history contradicts no promise.
    Valid {
        /// One line of counts, which show that the checker had something to check.
        summary: String,
    },
    /// The history contradicts a promise.
    Invalid {
        /// The contradictions; never empty.
        findings: Vec<Finding>,
    },
    /// The checker could not decide.
    Unknown {
        /// The reason why it could not decide.
        why: String,
    },
}

/// One contradiction.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Finding {
    /// The contradiction as a readable sentence.
    pub what: String,
    /// The key, tag or table that the contradiction concerns.
    pub key: String,
    /// The operations that contradict each other, as indexes into `History::operations`.
    pub operations: Vec<usize>,
}

impl Verdict {
    /// Whether the history passes. An `Unknown` verdict does not pass.
    pub fn is_valid(&self) -> bool {
        matches!(self, Verdict::Valid { .. })
    }

    /// Combines the verdicts of several checkers of one history. The result is invalid if any of them is invalid,
    /// otherwise unknown if any is unknown.
    pub fn all(verdicts: Vec<Verdict>) -> Verdict {
        let (mut summaries, mut findings, mut doubts) = (Vec::new(), Vec::new(), Vec::new());
        for verdict in verdicts {
            match verdict {
                Verdict::Valid { summary } => summaries.push(summary),
                Verdict::Invalid { findings: more } => findings.extend(more),
                Verdict::Unknown { why } => doubts.push(why),
            }
        }
        if !findings.is_empty() {
            Verdict::Invalid { findings }
        } else if !doubts.is_empty() {
            Verdict::Unknown { why: doubts.join("; ") }
        } else {
            Verdict::Valid { summary: summaries.join("; ") }
        }
    }
}
