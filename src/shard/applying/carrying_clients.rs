//! Rules out that a version carries the outcome of a request (`outcomes`), without reading the key's versions.
//!
//! A hot key has thousands of versions in the interval that such a search reads. A client whose clock is seconds behind
//! would cause a search with each request, although no version ever carries one of its outcomes.

use std::collections::BTreeMap;

use trivet_base::types::RequestId;

/// Maximum number of clients that a replica remembers.
const CLIENTS_MAX: usize = 256;

/// The clients whose outcomes are in versions.
#[derive(Debug)]
pub struct CarryingClients {
    /// For each client, the newest time of issue of such a request.
    newest_ms: BTreeMap<u64, u64>,
    /// `newest_ms` may lack the requests issued before this time.
    covered_from_ms: u64,
}

impl CarryingClients {
    /// Knows nothing of the requests issued before `covered_from_ms`.
    pub fn new(covered_from_ms: u64) -> CarryingClients {
        CarryingClients { newest_ms: BTreeMap::new(), covered_from_ms }
    }

    /// Notes that a version carries the outcome of this request.
    pub fn insert(&mut self, request: &RequestId) {
        let newest_ms = self.newest_ms.entry(request.client).or_default();
        *newest_ms = request.issued_ms.max(*newest_ms);

        if self.newest_ms.len() > CLIENTS_MAX {
            let mut times: Vec<u64> = self.newest_ms.values().copied().collect();
            times.sort_unstable();
            self.forget_until(times[CLIENTS_MAX / 2]);
        }
    }

    /// Stops ruling out the requests issued up to `issued_max_ms`.
    pub fn forget_until(&mut self, issued_max_ms: u64) {
        self.covered_from_ms = self.covered_from_ms.max(issued_max_ms.saturating_add(1));
        self.newest_ms.retain(|_, newest_ms| *newest_ms > issued_max_ms);
    }

    /// False only if no version carries the outcome of this request.
    pub fn may_contain(&self, request: &RequestId) -> bool {
        request.issued_ms < self.covered_from_ms
            || self.newest_ms.get(&request.client).is_some_and(|&newest_ms| request.issued_ms <= newest_ms)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_carried_request_is_ruled_out_however_many_clients_write() {
        let request =
            |number: u64| RequestId { client: number % 700, sequence: number, issued_ms: number + number * 7 % 900 };
        let mut clients = CarryingClients::new(0);
        for number in 0..1_500 {
            clients.insert(&request(number));
            assert!(clients.newest_ms.len() <= CLIENTS_MAX);
            assert!((0..=number).all(|earlier| clients.may_contain(&request(earlier))));
        }

        let unseen = RequestId { client: 700, sequence: 1, issued_ms: 3_000 };
        assert!(!clients.may_contain(&unseen));
        clients.forget_until(unseen.issued_ms);
        assert!(clients.may_contain(&unseen));
    }
}
