//! The last written index of one group's log. A replica applies an entry only when this index has reached it. Otherwise
//! the entry's effects could become durable before the entry itself.
//!
//! The log writer registers each operation twice: when it is queued ([`Written::submit`]), and when it is in the
//! store's write-ahead log ([`Written::publish`]). A truncation takes effect as soon as it is queued: the appends that
//! were queued before it no longer raise the written index.

use std::sync::atomic::{AtomicU64, Ordering};

use parking_lot::Mutex;
use tokio::sync::Notify;

use super::LogChange;

/// The index up to which one group's log is in the store's write-ahead log.
#[derive(Debug, Default)]
pub struct Written {
    index: AtomicU64,
    submitted: Mutex<Submitted>,
    changed: Notify,
}

/// The state that a group's log will have when everything submitted is written.
#[derive(Debug, Default)]
struct Submitted {
    last: u64,
    /// Number of truncations. An append queued before a truncation must not be published after it.
    generation: u64,
    /// The generation of the operation that was published last.
    published: u64,
}

impl Written {
    /// The highest index in the store's write-ahead log: written, but maybe not durable.
    pub fn index(&self) -> u64 {
        self.index.load(Ordering::Acquire)
    }

    /// Waits until the entry at `index` is written.
    pub async fn wait(&self, index: u64) {
        while self.index() < index {
            let mut changed = std::pin::pin!(self.changed.notified());
            changed.as_mut().enable();
            if self.index() >= index {
                return;
            }
            changed.await;
        }
    }

    /// Registers a queued operation. Returns its generation, and the last index of the log once the operation is
    /// written. After a truncation, the dropped entries no longer count as written, even if the truncation is still
    /// queued.
    pub(super) fn submit(&self, change: &LogChange) -> (u64, u64) {
        let mut submitted = self.submitted.lock();
        match change {
            LogChange::Append(entries) => {
                if let Some((last, _)) = entries.last() {
                    submitted.last = *last;
                }
            }
            LogChange::Truncate { from } => {
                submitted.generation += 1;
                submitted.last = submitted.last.min(from.saturating_sub(1));
                self.index.fetch_min(submitted.last, Ordering::AcqRel);
            }
            LogChange::Purge { upto, .. } => submitted.last = submitted.last.max(*upto),
            LogChange::Vote(_) | LogChange::Barrier => {}
        }
        (submitted.generation, submitted.last)
    }

    /// Registers that an operation of this generation was written, so that the log now ends at `reaches`.
    pub(super) fn publish(&self, generation: u64, reaches: u64) {
        let mut submitted = self.submitted.lock();
        assert!(
            (submitted.published..=submitted.generation).contains(&generation),
            "a log operation of generation {generation} was written out of order: {submitted:?}"
        );
        submitted.published = generation;

        if submitted.generation == generation && self.index.fetch_max(reaches, Ordering::AcqRel) < reaches {
            drop(submitted);
            self.changed.notify_waiters();
        }
    }
}

impl Written {
    /// The state of a stored log whose last entry has the index `last` (0 if the log is empty).
    pub(super) fn new(last: u64) -> Written {
        let submitted = Mutex::new(Submitted { last, generation: 0, published: 0 });
        Written { index: AtomicU64::new(last), submitted, changed: Notify::new() }
    }
}
