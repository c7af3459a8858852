//! A bounded summary of the request ids that a table has seen.
//!
//! The outcomes of requests stay with their table. When another table gets the name, this summary tells a possible repeat
//! from a new request. It compares only dates that clients have given, so it never misses a repeat, whatever the clocks say.

use std::collections::{BTreeMap, BTreeSet};

use crate::types::RequestId;

/// Maximum number of ids that a summary lists, which take about 27 KiB. It covers older ones by their date alone.
const LISTED_MAX: usize = 1_024;
/// Maximum number of clients that a summary lists, which take about 15 KiB.
const CLIENTS_MAX: usize = 256;

/// Contains every request id that was added, and possibly older ones.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, serde::Serialize, serde::Deserialize)]
#[non_exhaustive]
pub struct SeenRequests {
    /// Any request that was issued before this time may have been seen.
    before_ms: u64,
    /// The later requests: the time of issue, and the CRC-32 of client and sequence.
    listed: BTreeSet<(u64, u32)>,
    /// Clients whose later requests count together: the newest time of issue, and the greatest sequence.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    clients: BTreeMap<u64, (u64, u64)>,
}

impl SeenRequests {
    /// A summary that contains all requests that were issued before this time.
    pub fn all_before(before_ms: u64) -> SeenRequests {
        SeenRequests { before_ms, ..SeenRequests::default() }
    }

    /// Whether the request may have been seen.
    pub fn may_contain(&self, request: &RequestId) -> bool {
        let covers =
            |&(newest_ms, sequence): &(u64, u64)| request.issued_ms <= newest_ms && request.sequence <= sequence;
        request.issued_ms < self.before_ms
            || self.listed.contains(&entry(request))
            || self.clients.get(&request.client).is_some_and(covers)
    }

    /// The summary contains all requests that were issued before this time, seen or not.
    pub fn before_ms(&self) -> u64 {
        self.before_ms
    }

    /// No request of the summary was issued later.
    pub fn newest_ms(&self) -> u64 {
        let dates = self.clients.values().map(|&(newest_ms, _)| newest_ms);
        dates.fold(self.listed.last().map_or(self.before_ms, |&(issued_ms, _)| issued_ms), u64::max)
    }

    /// Whether the summary contains no request.
    pub fn is_empty(&self) -> bool {
        self.before_ms == 0 && self.listed.is_empty() && self.clients.is_empty()
    }

    /// Adds one request.
    pub fn insert(&mut self, request: &RequestId) {
        self.listed.insert(entry(request));
        self.shrink();
    }

    /// Adds one request, and with it the earlier ones of its client. So a busy client takes no more space than an idle one.
    pub fn insert_client(&mut self, request: &RequestId) {
        if request.issued_ms >= self.before_ms {
            self.cover_client(request.client, request.issued_ms, request.sequence);
            self.shrink();
        }
    }

    /// Adds the requests of another summary.
    pub fn merge(&mut self, other: &SeenRequests) {
        self.before_ms = self.before_ms.max(other.before_ms);
        self.listed.extend(&other.listed);
        for (&client, &(newest_ms, sequence)) in &other.clients {
            self.cover_client(client, newest_ms, sequence);
        }
        self.shrink();
    }

    fn cover_client(&mut self, client: u64, issued_ms: u64, sequence: u64) {
        let covered = self.clients.entry(client).or_default();
        *covered = (covered.0.max(issued_ms), covered.1.max(sequence));
    }

    fn shrink(&mut self) {
        if self.clients.len() > CLIENTS_MAX {
            let mut dates: Vec<u64> = self.clients.values().map(|&(newest_ms, _)| newest_ms).collect();
            let (_, dropped_ms, _) = dates.select_nth_unstable(self.clients.len() - CLIENTS_MAX - 1);
            self.before_ms = self.before_ms.max(dropped_ms.saturating_add(1));
        }

        while let Some(&(oldest_ms, _)) = self.listed.first()
            && (oldest_ms < self.before_ms || self.listed.len() > LISTED_MAX)
        {
            self.before_ms = self.before_ms.max(oldest_ms.saturating_add(1));
            self.listed.pop_first();
        }
        self.clients.retain(|_, &mut (newest_ms, _)| newest_ms >= self.before_ms);
    }
}

fn entry(request: &RequestId) -> (u64, u32) {
    let id = [request.client.to_be_bytes(), request.sequence.to_be_bytes()];
    (request.issued_ms, crc32fast::hash(id.as_flattened()))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn request(sequence: u64, issued_ms: u64) -> RequestId {
        RequestId { client: 7, sequence, issued_ms }
    }

    #[test]
    fn merged_summaries_are_bounded_and_miss_no_request() {
        let requests: Vec<_> = (0..5_000).map(|sequence| request(sequence, sequence * 7_919 % 1_000)).collect();
        let mut all = SeenRequests::default();
        for of_shard in requests.chunks(1_500) {
            let mut seen = SeenRequests::default();
            of_shard.iter().for_each(|request| seen.insert(request));
            all.merge(&seen);
        }

        assert!(requests.iter().all(|request| all.may_contain(request)));
        assert!(all.listed.len() <= LISTED_MAX);
        assert_eq!(all.newest_ms(), 999);
        assert!(!all.may_contain(&request(5_000, 900)), "a new request among the newest ones is told apart");
    }

    #[test]
    fn summaries_by_client_are_bounded_and_miss_no_request() {
        let of_client =
            |client, sequence| RequestId { client, ..request(sequence, (client + sequence) * 7_919 % 1_000) };
        let requests: Vec<_> = (0..5_000).map(|sequence| of_client(sequence % 700, sequence)).collect();
        let mut all = SeenRequests::default();
        for of_shard in requests.chunks(1_500) {
            let mut seen = SeenRequests::default();
            of_shard.iter().for_each(|request| seen.insert_client(request));
            all.merge(&seen);
        }

        assert!(requests.iter().all(|request| all.may_contain(request)));
        assert!(all.clients.len() <= CLIENTS_MAX);
    }

    #[test]
    fn a_client_that_is_ahead_stops_no_new_request() {
        let mut seen = SeenRequests::all_before(100);
        (1..=5_000).for_each(|sequence| seen.insert_client(&request(sequence, 400_000 + sequence)));

        assert_eq!((seen.before_ms(), seen.newest_ms()), (100, 405_000));
        assert!(!seen.may_contain(&RequestId { client: 8, ..request(1, 400_001) }));
        assert!(!seen.may_contain(&request(5_001, 200)), "the client has corrected its clock");
    }

    #[test]
    fn the_stored_form_is_stable() {
        let mut seen = SeenRequests::all_before(5);
        seen.insert(&request(1, 4));
        seen.insert(&request(1, 9));
        assert_eq!(serde_json::to_string(&seen).unwrap(), r#"{"before_ms":5,"listed":[[9,4292679178]]}"#);

        seen.insert_client(&request(2, 8));
        assert!(serde_json::to_string(&seen).unwrap().ends_with(r#"]],"clients":{"7":[8,2]}}"#));
    }
}
