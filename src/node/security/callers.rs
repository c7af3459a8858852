//! Counts the callers without an identity, so that an operator sees which ones `trivet auth enforce` would refuse.

use std::collections::HashMap;
use std::net::IpAddr;
use std::time::Duration;

use parking_lot::Mutex;
use trivet_base::runtime::Instant;

use super::handshake::Peer;
use crate::peers::ask::Question;

/// Maximum number of entries. A further one replaces the entry that has been idle longest.
const ENTRIES_MAX: usize = 1_024;
/// How long a caller is listed after its last call.
const LISTED_FOR: Duration = Duration::from_secs(3_600);

/// Asks a node for its callers without an identity. A node without TLS answers `None`.
#[derive(Clone, Copy, Debug, serde::Serialize, serde::Deserialize)]
pub struct CallersAsk;

impl Question for CallersAsk {
    const KIND: &'static str = "callers";
    type Answer = Option<Vec<CallerCount>>;
}

/// The calls of one method from one address.
#[derive(Clone, Debug, serde::Serialize, serde::Deserialize)]
pub struct CallerCount {
    /// The address of the caller.
    pub address: IpAddr,
    /// Whether the caller uses TLS.
    pub tls: bool,
    /// The gRPC method or HTTP path.
    pub method: String,
    /// Number of calls.
    pub calls: u64,
    /// Time since the last call, in milliseconds.
    pub idle_ms: u64,
}

/// Address, TLS and method.
type CallerKey = (IpAddr, bool, &'static str);

/// The number of calls and the time of the last one, for each caller.
#[derive(Default)]
pub(super) struct Callers(Mutex<HashMap<CallerKey, (u64, Instant)>>);

impl Callers {
    pub(super) fn count(&self, peer: &Peer, method: &'static str, now: Instant) {
        let mut all = self.0.lock();
        let entry = all.entry((peer.address, peer.tls, method)).or_insert((0, now));
        *entry = (entry.0 + 1, now);
        if all.len() > ENTRIES_MAX
            && let Some(idlest) = all.iter().min_by_key(|(_, (_, last))| *last).map(|(key, _)| *key)
        {
            all.remove(&idlest);
        }
    }

    pub(super) fn list(&self, now: Instant) -> Vec<CallerCount> {
        let mut all = self.0.lock();
        all.retain(|_, (_, last)| now - *last < LISTED_FOR);
        let count = |(&(address, tls, method), &(calls, last)): (&CallerKey, &(u64, Instant))| CallerCount {
            address,
            tls,
            method: method.to_owned(),
            calls,
            idle_ms: (now - last).as_millis() as u64,
        };
        all.iter().map(count).collect()
    }
}
