//! Checks a pair of clusters, of which one mirrors the other. The key of each operation is the region of its cluster.
//!
//! Each `write` adds a unique element to a set. A transfer also changes two accounts, in the same transaction. So the
//! elements in an answer say exactly which writes it contains.
//!
//! - `facts` reads the writes, the answers and the terms of the primaries from a history.
//! - `reads` checks the answers: cuts, totals, their order, and the stated lag.
//! - `takeovers` checks which cluster accepts writes, and which writes survive a switch or a promotion.

mod facts;
mod reads;
mod takeovers;
#[cfg(test)]
mod tests;

use facts::Facts;
pub use facts::{Change, Contents, Saved, Transfer};

use super::Verdict;
use crate::history::History;

/// Checks all operations of the workload `mirror`.
pub fn check(history: &History) -> Verdict {
    let facts = match Facts::of(history) {
        Ok(facts) => facts,
        Err(error) => return Verdict::Unknown { why: format!("{error:#}") },
    };
    let findings: Vec<_> = reads::check(&facts).into_iter().chain(takeovers::check(&facts)).collect();
    if !findings.is_empty() {
        return Verdict::Invalid { findings };
    }
    if history.oks("final").next().is_none() {
        return Verdict::Unknown { why: "no final read shows which writes have survived".into() };
    }
    let count = |f| history.oks(f).count();
    let lags = history.oks("read").filter(|(_, read)| read.number("lag_ns").is_some()).count();
    let lost = facts.writes.values().filter(|write| write.is_lost).count();
    let summary = format!(
        "{} cuts equal the primary, {} snapshots show the total, {lags} stated lags are true; of {} writes, \
         {} switches lost none, and the promotion lost {lost}, which the rejoin saved",
        count("cut"),
        count("snapshot"),
        count("write"),
        count("switch"),
    );
    Verdict::Valid { summary }
}
