//! A bounded summary of the request ids that a table has seen.
//!
//! The outcomes of requests stay with their table. When another table gets the name, this summary tells a possible repeat
//! from a new request. It compares only dates that clients have given, so it never misses a repeat, whatever the clocks say.
//!
//! A busy table's list of ids reaches back only a moment, and a client with a slow clock dates its new requests before
//! that. So a second summary of the same requests, by client, can rule such a request out.

use std::collections::{BTreeMap, BTreeSet};

use crate::types::RequestId;

/// Maximum number of ids that a summary lists, which take about 27 KiB. It covers older ones by their date alone.
const LISTED_MAX: usize = 1_024;
/// Maximum number of clients that a summary lists, which take about 50 KiB.
const CLIENTS_MAX: usize = 1_024;
/// Number of clients that a full summary keeps. The gap spreads the cost of choosing them over many insertions.
const CLIENTS_KEPT: usize = 896;
/// Memory of one listed client, in a tree whose nodes are half empty.
const CLIENT_BYTES: usize = 2 * size_of::<(u64, (u64, u64))>();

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
    /// Another summary of all these requests. A request is new if either summary lacks it, so a build that ignores this
    /// field misses no repeat.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    by_client: Option<Box<SeenRequests>>,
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
        let is_covered = request.issued_ms < self.before_ms
            || self.listed.contains(&entry(request))
            || self.clients.get(&request.client).is_some_and(covers);
        is_covered && self.by_client.as_ref().is_none_or(|by_client| by_client.may_contain(request))
    }

    /// Excludes the requests that `by_client` lacks. It must contain every request that was added to this summary.
    #[doc(hidden)]
    pub fn narrowed(self, by_client: SeenRequests) -> SeenRequests {
        assert!(by_client.by_client.is_none(), "summaries of requests do not nest further");
        SeenRequests { by_client: Some(Box::new(by_client)), ..self }
    }

    /// The approximate memory of the listed clients, in bytes.
    #[doc(hidden)]
    pub fn memory_of_clients(&self) -> usize {
        self.clients.len() * CLIENT_BYTES
    }

    /// The summary may contain any request that was issued before this time, seen or not.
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
        if let Some(by_client) = &mut self.by_client {
            by_client.insert_client(request);
        }
        self.listed.insert(entry(request));
        self.shrink();
    }

    /// Adds one request, and with it the earlier ones of its client. So a busy client takes no more space than an idle one.
    pub fn insert_client(&mut self, request: &RequestId) {
        if let Some(by_client) = &mut self.by_client {
            by_client.insert_client(request);
        }
        if request.issued_ms >= self.before_ms {
            self.cover_client(request.client, request.issued_ms, request.sequence);
        }

        // A shard calls this for each write, so the usual case must not visit all clients.
        if self.clients.len() > CLIENTS_MAX {
            self.shrink();
        }
    }

    /// Adds the requests of another summary.
    pub fn merge(&mut self, other: &SeenRequests) {
        // A summary without a second one stands in for it.
        if self.by_client.is_some() || other.by_client.is_some() {
            let mut by_client = self.by_client.take().unwrap_or_else(|| Box::new(self.clone()));
            by_client.merge(other.by_client.as_deref().unwrap_or(other));
            self.by_client = Some(by_client);
        }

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
            let (_, dropped_ms, _) = dates.select_nth_unstable(self.clients.len() - CLIENTS_KEPT - 1);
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
        assert!(!all.may_contain(&request(5_000, 900)), "a new request among the newest ones is no repeat");
    }

    #[test]
    fn summaries_by_client_are_bounded_and_miss_no_request() {
        let of_client =
            |client, sequence| RequestId { client, ..request(sequence, (client + sequence) * 7_919 % 1_000) };
        let requests: Vec<_> = (0..5_000).map(|sequence| of_client(sequence % 1_400, sequence)).collect();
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

    /// The summary that a shard makes of these requests.
    fn of_shard(requests: &[RequestId]) -> SeenRequests {
        let mut seen = SeenRequests::default().narrowed(SeenRequests::default());
        requests.iter().for_each(|request| seen.insert(request));
        seen
    }

    #[test]
    fn a_slow_client_is_recognized_beyond_the_listed_ids() {
        let of_client = |client, sequence, issued_ms| RequestId { client, sequence, issued_ms };
        let mut requests: Vec<_> = (0..6_000).map(|number| of_client(number % 500, number, 100_000 + number)).collect();
        requests.push(of_client(500, 1, 40_000));
        let mut all = SeenRequests::default();
        requests.chunks(1_500).for_each(|requests| all.merge(&of_shard(requests)));

        let stored: SeenRequests = serde_json::from_str(&serde_json::to_string(&all).unwrap()).unwrap();
        assert!(requests.iter().all(|request| stored.may_contain(request)));
        assert!(!stored.may_contain(&of_client(500, 2, 40_000)), "its next request");
        assert!(!stored.may_contain(&of_client(501, 1, 40_000)), "another slow client");
    }

    #[test]
    fn no_request_is_missed_if_only_some_shards_summarize_by_client() {
        let request = |number: u64| RequestId { client: number % 1_900, ..request(number, number * 7_919 % 1_000) };
        let requests: Vec<_> = (0..6_000).map(request).collect();
        for older_builds in 0..8 {
            let mut all = SeenRequests::default();
            for (place, requests) in requests.chunks(2_000).enumerate() {
                let seen = of_shard(requests);
                let is_older = older_builds & (1 << place) != 0;
                all.merge(&if is_older { SeenRequests { by_client: None, ..seen } } else { seen });
            }
            assert!(requests.iter().all(|request| all.may_contain(request)), "{older_builds:03b}");
        }
    }

    #[test]
    fn the_stored_form_is_stable() {
        let mut seen = SeenRequests::all_before(5);
        seen.insert(&request(1, 4));
        seen.insert(&request(1, 9));
        assert_eq!(serde_json::to_string(&seen).unwrap(), r#"{"before_ms":5,"listed":[[9,4292679178]]}"#);

        seen.insert_client(&request(2, 8));
        assert!(serde_json::to_string(&seen).unwrap().ends_with(r#"]],"clients":{"7":[8,2]}}"#));

        let narrowed = serde_json::to_string(&seen.narrowed(SeenRequests::all_before(9))).unwrap();
        assert!(narrowed.ends_with(r#","by_client":{"before_ms":9,"listed":[]}}"#), "{narrowed}");
    }
}
