//! The words for shards and nodes, above all for a shard whose nodes are down. Errors and the status share them.

use super::error::{Error, Reason};
use super::ids::{NodeId, ShardId};

/// Maximum number of items that a sentence lists. It only counts the others.
const LISTED_MAX: usize = 5;
/// The words by which an error from another node is recognized as the description of a lost majority.
const NO_MAJORITY: &str = " has no majority: ";

/// Lists items in a sentence: `a`, `a and b`, `a, b and c`, or `a, b, c, d, e and 7 more`.
pub fn in_words(items: &[impl ToString]) -> String {
    let mut words: Vec<String> = items.iter().take(LISTED_MAX).map(ToString::to_string).collect();
    if items.len() > LISTED_MAX {
        words.push(format!("{} more", items.len() - LISTED_MAX));
    }
    match words.split_last() {
        Some((last, others)) if !others.is_empty() => format!("{} and {last}", others.join(", ")),
        _ => words.concat(),
    }
}

/// `node 2 is down`, or `nodes 2 and 3 are down`.
pub fn nodes_are_down(nodes: &[NodeId]) -> String {
    let mut numbers: Vec<u64> = nodes.iter().map(|node| node.0).collect();
    numbers.sort_unstable();
    match numbers[..] {
        [node] => format!("node {node} is down"),
        _ => format!("nodes {} are down", in_words(&numbers)),
    }
}

/// Describes why `subject`, such as `table stock`, cannot serve. `None` if a majority of its `voters` is left without
/// those on the nodes that are `down`.
pub fn lost_majority(subject: &str, voters: usize, down: &[NodeId]) -> Option<String> {
    if down.is_empty() || 2 * voters.saturating_sub(down.len()) > voters {
        return None;
    }
    let copies = if voters == 1 { "copy" } else { "copies" };
    Some(format!("{subject}{NO_MAJORITY}it has {voters} {copies}, and {}", nodes_are_down(down)))
}

/// The description of a lost majority that one attempt of a call has received.
///
/// A call tries the nodes in turn, so its last attempt often ends at a node that is down. The error of that attempt
/// names only an address.
#[derive(Clone, Debug, Default)]
pub struct KnownOutage(Option<Box<str>>);

impl KnownOutage {
    /// Records the error of an attempt. An error that names a leader shows that the outage is over.
    pub fn note(&mut self, error: &Error) {
        if is_unserved(error) && error.message.contains(NO_MAJORITY) {
            self.0 = Some(error.message.as_str().into());
        } else if error.leader.is_some() {
            self.0 = None;
        }
    }

    /// Gives the last error of a call the recorded description, unless the error has a cause of its own.
    pub fn explain(&self, error: Error) -> Error {
        match &self.0 {
            Some(outage) if is_unserved(&error) && !error.message.contains(NO_MAJORITY) => error.caused_by(outage),
            _ => error,
        }
    }
}

/// Whether a missing leader or a node that is down can be the cause of an error.
fn is_unserved(error: &Error) -> bool {
    use Reason::{DeadlineExceeded, NoQuorum, NotLeader, NotReady, ResultUndetermined};
    matches!(error.reason, NotLeader | NoQuorum | NotReady | DeadlineExceeded | ResultUndetermined)
}

impl Error {
    /// Replaces the message by the description of an outage, if an outage can cause this error. The reason stays.
    pub fn caused_by(self, outage: &str) -> Error {
        const UNDETERMINED: &str = "the write may or may not have taken effect: ";
        let outage = outage.strip_prefix(UNDETERMINED).unwrap_or(outage);
        match self.reason {
            Reason::ResultUndetermined => Error { message: format!("{UNDETERMINED}{outage}"), ..self },
            _ if is_unserved(&self) => Error { message: outage.to_owned(), ..self },
            _ => self,
        }
    }

    /// Spells out the short ids in the message: `n2` becomes `node 2`, `r7` becomes `replica 7`, and `s5` becomes what
    /// `shard` returns for it. The message must contain no text of a user, except for names after `table` or `view`.
    pub fn with_ids_in_words(self, shard: impl Fn(ShardId) -> String) -> Error {
        let mut message = String::new();
        let mut before = "";
        for part in self.message.split_inclusive([' ', '(', ')', ',', ':', ';']) {
            let word = part.trim_end_matches([' ', '(', ')', ',', ':', ';']);
            let id = word.split_at_checked(1).and_then(|(kind, number)| Some((kind, number.parse::<u64>().ok()?)));

            match id.filter(|_| !matches!(before, "table" | "view")) {
                Some(("n" | "r" | "s", number)) if matches!(before, "node" | "replica" | "shard" | "carrier") => {
                    message += &number.to_string();
                }
                Some(("n", number)) => message += &format!("node {number}"),
                Some(("r", number)) => message += &format!("replica {number}"),
                Some(("s", number)) => message += &shard(ShardId(number)),
                _ => message += word,
            }

            message += &part[word.len()..];
            before = word;
        }
        Error { message, ..self }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn long_lists_are_cut() {
        let listed = |count: u64| in_words(&(1..=count).collect::<Vec<_>>());
        assert_eq!([0, 1, 2, 3, 12].map(listed), ["", "1", "1 and 2", "1, 2 and 3", "1, 2, 3, 4, 5 and 7 more"]);
    }

    #[test]
    fn short_ids_are_spelled_out_but_names_stay() {
        let spelled = |text| Error::invalid(text).with_ids_in_words(|id| format!("shard {} of table s3", id.0)).message;
        let once = spelled("s5 has a replica on n2 already (r71); n, s5x and é1 stay");
        assert_eq!(once, "shard 5 of table s3 has a replica on node 2 already (replica 71); n, s5x and é1 stay");
        assert_eq!(spelled("there is no shard s9, and no node n4"), "there is no shard 9, and no node 4");
        assert_eq!(Error::invalid(&once).with_ids_in_words(|_| String::new()).message, once);
    }

    #[test]
    fn a_majority_is_lost_if_at_least_half_of_the_voters_are_down() {
        let lost = |voters, down: &[u64]| {
            lost_majority("table t", voters, &down.iter().copied().map(NodeId).collect::<Vec<_>>()).unwrap_or_default()
        };
        assert_eq!(lost(3, &[3, 2]), "table t has no majority: it has 3 copies, and nodes 2 and 3 are down");
        assert_eq!(lost(2, &[2]), "table t has no majority: it has 2 copies, and node 2 is down");
        assert_eq!(lost(1, &[7]), "table t has no majority: it has 1 copy, and node 7 is down");
        assert_eq!([lost(3, &[2]), lost(5, &[1, 2]), lost(1, &[])], ["", "", ""]);
    }

    #[test]
    fn a_lost_majority_explains_later_failures_until_a_leader_is_known() {
        let outage = lost_majority("table t", 2, &[NodeId(2)]).expect("one of two");
        let last = |known: &KnownOutage, reason| known.explain(Error::new(reason, "no connection"));
        let mut known = KnownOutage::default();
        known.note(&Error::new(Reason::NoQuorum, &outage));
        known.note(&Error::new(Reason::NotReady, "no connection"));
        assert_eq!(last(&known, Reason::NotReady), Error::new(Reason::NotReady, &outage));
        let undetermined = last(&known, Reason::ResultUndetermined);
        assert_eq!(undetermined.message, format!("the write may or may not have taken effect: {outage}"));
        assert_eq!(last(&known, Reason::DiskFull).message, "no connection");
        known.note(&undetermined);
        assert_eq!(last(&known, Reason::ResultUndetermined), undetermined);
        known.note(&Error::new(Reason::NotLeader, "ask another node").with_leader(Some(NodeId(1))));
        assert_eq!(last(&known, Reason::NotReady).message, "no connection");
    }
}
