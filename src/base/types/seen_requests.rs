//! A bounded summary of the request ids that a table has seen.
//!
//! The outcomes of requests stay with their table. When another table gets the name, this summary tells a possible repeat
//! from a new request. It compares only dates that clients have given, so it never misses a repeat, whatever the clocks say.

use std::collections::BTreeSet;

use crate::types::RequestId;

/// Maximum number of ids that a summary lists, which take about 27 KiB. It covers older ones by their date alone.
const LISTED_MAX: usize = 1_024;
/// How far the date of a new request lies behind and ahead of the present, if the client's clock is right.
const PUNCTUAL_BEHIND_MS: u64 = 10_000;
const PUNCTUAL_AHEAD_MS: u64 = 1_000;

/// Contains every request id that was added, and possibly others that are not newer than the oldest listed one.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, serde::Serialize, serde::Deserialize)]
#[non_exhaustive]
pub struct SeenRequests {
    /// Any request that was issued before this time may have been seen.
    before_ms: u64,
    /// The later requests: the time of issue, and the CRC-32 of client and sequence.
    listed: BTreeSet<(u64, u32)>,
}

impl SeenRequests {
    /// A summary that contains all requests that were issued before this time.
    pub fn all_before(before_ms: u64) -> SeenRequests {
        SeenRequests { before_ms, listed: BTreeSet::new() }
    }

    /// Whether the request may have been seen.
    pub fn may_contain(&self, request: &RequestId) -> bool {
        request.issued_ms < self.before_ms || self.listed.contains(&entry(request))
    }

    /// The summary contains all requests that were issued before this time, seen or not.
    pub fn before_ms(&self) -> u64 {
        self.before_ms
    }

    /// No request of the summary was issued later.
    pub fn newest_ms(&self) -> u64 {
        self.listed.last().map_or(self.before_ms, |&(issued_ms, _)| issued_ms)
    }

    /// Whether the summary contains no request.
    pub fn is_empty(&self) -> bool {
        self.before_ms == 0 && self.listed.is_empty()
    }

    /// Whether the summary contains any request by its id.
    pub fn has_listed(&self) -> bool {
        !self.listed.is_empty()
    }

    /// Like [`SeenRequests::may_contain`], but the date alone does not count if a right clock may have just given it.
    ///
    /// So a summary whose date lies in the future stops the repeats of a client whose clock is ahead, but not the new
    /// requests of the others. It misses a repeat that arrives just when the present has reached its date.
    pub fn may_contain_unless_punctual(&self, request: &RequestId, now_ms: u64) -> bool {
        let punctual = now_ms.saturating_sub(PUNCTUAL_BEHIND_MS)..=now_ms.saturating_add(PUNCTUAL_AHEAD_MS);
        let is_suspect = request.issued_ms < self.before_ms && !punctual.contains(&request.issued_ms);
        is_suspect || self.listed.contains(&entry(request))
    }

    /// Adds one request.
    pub fn insert(&mut self, request: &RequestId) {
        self.listed.insert(entry(request));
        self.shrink();
    }

    /// Adds the requests of another summary.
    pub fn merge(&mut self, other: &SeenRequests) {
        self.before_ms = self.before_ms.max(other.before_ms);
        self.listed.extend(&other.listed);
        self.shrink();
    }

    fn shrink(&mut self) {
        while let Some(&(oldest_ms, _)) = self.listed.first()
            && (oldest_ms < self.before_ms || self.listed.len() > LISTED_MAX)
        {
            self.before_ms = self.before_ms.max(oldest_ms.saturating_add(1));
            self.listed.pop_first();
        }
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
    fn a_date_in_the_future_spares_only_the_punctual_requests_that_are_not_listed() {
        let mut seen = SeenRequests::all_before(400_000);
        seen.insert(&request(1, 400_000));
        let is_refused = |issued_ms, now_ms| seen.may_contain_unless_punctual(&request(1, issued_ms), now_ms);

        assert!(is_refused(399_999, 100_000) && is_refused(200_000, 300_000) && is_refused(400_000, 400_000));
        assert!(!is_refused(100_000, 100_000) && !is_refused(95_000, 100_000) && !is_refused(400_001, 100_000));
    }

    #[test]
    fn the_stored_form_is_stable() {
        let mut seen = SeenRequests::all_before(5);
        seen.insert(&request(1, 4));
        seen.insert(&request(1, 9));
        assert_eq!(serde_json::to_string(&seen).unwrap(), r#"{"before_ms":5,"listed":[[9,4292679178]]}"#);
    }
}
