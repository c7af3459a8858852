//! A queue of writers for each key. A writer has the same place in the queues of all its keys, so waits form no cycle.

use std::collections::BTreeMap;

use bytes::Bytes;
use trivet_base::types::{Error, Reason, Result, Write};

use crate::handle::OVERLOADED_RETRY;

/// The queues accept no further writer while they have this many entries in all.
pub(super) const ENTRIES_MAX: usize = 65_536;
/// The rank of a writer whose wait is over. No other writer can pass it.
pub(super) const RUNNING: u64 = 0;

/// The place of a writer in the queues of its keys. The least ticket is first.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Ticket {
    pub rank: u64,
    pub arrival: u64,
}

impl Ticket {
    /// The place between the running writers and the waiting ones.
    pub const AFTER_RUNNING: Ticket = Ticket { rank: RUNNING, arrival: u64::MAX };
}

/// What a writer does with one key.
#[derive(Clone, Copy)]
pub(super) struct KeyUse {
    /// False if the writer only tests the key.
    pub changes: bool,
    /// False if one log entry does all the work. The log orders such writers, so they need not wait for each other.
    pub locks: bool,
}

impl KeyUse {
    fn conflicts_with(self, other: KeyUse) -> bool {
        (self.changes || other.changes) && (self.locks || other.locks)
    }
}

/// The keys of a writer, each with its use. If a key occurs twice, its first use counts.
pub(super) trait KeyUses<'a>: DoubleEndedIterator<Item = (&'a Bytes, KeyUse)> {}

impl<'a, I: DoubleEndedIterator<Item = (&'a Bytes, KeyUse)>> KeyUses<'a> for I {}

/// The keys of a write, with the changed ones first.
pub(super) fn key_uses(write: &Write) -> impl KeyUses<'_> {
    let changed = write.operations.iter().map(|operation| (&operation.key, KeyUse { changes: true, locks: true }));
    changed.chain(write.conditions.iter().map(|condition| (&condition.key, KeyUse { changes: false, locks: true })))
}

/// The queues. Each entry has a `W`, which describes its writer to the writers behind it.
#[derive(Default)]
pub(super) struct KeyQueues<W> {
    entries: BTreeMap<(Bytes, Ticket), (KeyUse, W)>,
    arrivals: u64,
}

impl<W: Clone> KeyQueues<W> {
    pub fn is_empty(&self) -> bool {
        self.entries.is_empty()
    }

    /// Refuses a further writer with `OVERLOADED` if the queues are full.
    pub fn check_space(&self) -> Result<()> {
        if self.entries.len() < ENTRIES_MAX {
            return Ok(());
        }
        let text = "too many writes wait for the keys of transactions; slow down";
        Err(Error::new(Reason::Overloaded, text).with_retry_after(OVERLOADED_RETRY))
    }

    /// The number of a new writer, counted from 1.
    pub fn next_arrival(&mut self) -> u64 {
        self.arrivals += 1;
        self.arrivals
    }

    pub fn enter<'a>(&mut self, uses: impl KeyUses<'a>, ticket: Ticket, writer: &W) {
        for (key, key_use) in uses {
            self.entries.entry((key.clone(), ticket)).or_insert_with(|| (key_use, writer.clone()));
        }
    }

    pub fn leave<'a>(&mut self, uses: impl KeyUses<'a>, ticket: Ticket) {
        for (key, _) in uses {
            self.entries.remove(&(key.clone(), ticket));
        }
    }

    /// The writers before a ticket that conflict with these uses, key by key in the order of each queue.
    pub fn conflicts<'a>(&self, uses: impl KeyUses<'a>, before: Ticket) -> impl DoubleEndedIterator<Item = &W> {
        uses.flat_map(move |(key, own)| {
            let ahead = self.entries.range((key.clone(), Ticket::default())..(key.clone(), before));
            ahead.filter_map(move |(_, (other, writer))| own.conflicts_with(*other).then_some(writer))
        })
    }
}
