//! The bytes of the large answers that wait on a node, and the limits on them.

use std::cmp::Reverse;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Weak};
use std::time::Duration;

use axum::body::{Body, HttpBody};
use bytes::Bytes;
use http_body_util::BodyExt;
use parking_lot::Mutex;
use trivet_base::runtime::sleep;
use trivet_base::types::{Error, Reason, Result};
use trivet_storage::budget::calls_percent;

use super::kinds::CallKind;
use super::reads::ReadMemory;
use super::recipient::Recipient;

/// The budget is exhausted when this many bytes wait. Until then, an answer of any size passes.
const READS_BYTES_MAX: usize = 128 << 20;
/// No call with an effect and a large answer begins while this many bytes wait.
const CHANGES_BYTES_MAX: usize = 192 << 20;
/// While this many bytes wait, the node also drops the large answers of calls that have begun.
const WAITING_BYTES_MAX: usize = 256 << 20;
/// A connection with this many waiting bytes cannot use the reserve for changes. The reserve then remains for other
/// callers.
const RECIPIENT_BYTES_MAX: usize = 8 << 20;
/// An answer up to this size is refused only at [`WAITING_BYTES_MAX`].
const SMALL_BYTES_MAX: usize = 64 << 10;
/// An answer up to this size is neither counted nor refused. It takes less memory than its stream does anyway.
const UNCOUNTED_BYTES_MAX: usize = 4 << 10;
/// Pause before a client or a stream repeats a refused read.
const RETRY_AFTER: Duration = Duration::from_millis(100);
/// Interval at which the node looks for stalled connections.
const CHECK_EVERY: Duration = Duration::from_secs(1);
/// A connection is stalled after this many checks without progress. The buffers of TCP hide a slow reader's progress
/// for seconds.
const IDLE_CHECKS_MAX: u32 = 20;

/// The budget of a node. Clones refer to the same budget.
#[derive(Clone, Default)]
pub struct AnswerBudget {
    shared: Arc<BudgetState>,
}

struct BudgetState {
    /// The percentage of each limit that the memory budget allows.
    percent: usize,
    waiting: AtomicUsize,
    /// The connections that have had a large answer.
    recipients: Mutex<Vec<Weak<Recipient>>>,
    reads: ReadMemory,
}

impl Default for BudgetState {
    fn default() -> BudgetState {
        let percent = calls_percent();
        let reads = ReadMemory::new(percent);
        BudgetState { percent, waiting: AtomicUsize::new(0), recipients: Mutex::default(), reads }
    }
}

impl AnswerBudget {
    fn scaled(&self, bytes_max: usize) -> usize {
        bytes_max * self.shared.percent / 100
    }

    fn has_reached(&self, bytes_max: usize) -> bool {
        self.waiting() >= self.scaled(bytes_max)
    }

    fn waiting(&self) -> usize {
        self.shared.waiting.load(Ordering::Relaxed)
    }

    /// The memory of the reads in progress.
    pub fn reads(&self) -> &ReadMemory {
        &self.shared.reads
    }

    /// Whether the node refuses large reads.
    pub fn is_exhausted(&self) -> bool {
        self.has_reached(READS_BYTES_MAX)
    }

    /// Returns when the budget is no longer exhausted. The caller must bound the wait.
    pub async fn freed(&self) {
        while self.is_exhausted() {
            sleep(RETRY_AFTER).await;
        }
    }

    /// Checks that the answer of a call without an effect may be sent. Calls `bytes` only if the budget is exhausted.
    ///
    /// Errors: `OVERLOADED`.
    pub fn admit(&self, bytes: impl FnOnce() -> usize) -> Result<()> {
        if self.is_exhausted() && bytes() > SMALL_BYTES_MAX { Err(overloaded()) } else { Ok(()) }
    }

    /// Checks that an admitted answer may wait as JSON of this size, which can be six times as long. Calls `kind` only
    /// if memory is short.
    ///
    /// Errors: `OVERLOADED`.
    pub fn admit_json(&self, bytes: usize, kind: impl FnOnce() -> CallKind) -> Result<()> {
        let is_too_much = bytes > SMALL_BYTES_MAX && self.has_reached(CHANGES_BYTES_MAX);
        if is_too_much && kind() == CallKind::Read { Err(overloaded()) } else { Ok(()) }
    }

    /// Checks that a call may begin that has an effect and can have a large answer.
    ///
    /// Errors: `OVERLOADED`.
    pub fn admit_change(&self, recipient: Option<&Recipient>) -> Result<()> {
        let has_its_share = self.is_exhausted() && recipient.is_some_and(|one| one.bytes() >= RECIPIENT_BYTES_MAX);
        if has_its_share || self.has_reached(CHANGES_BYTES_MAX) { Err(overloaded()) } else { Ok(()) }
    }

    /// Checks that a frame of this size may wait.
    ///
    /// Errors: `OVERLOADED`, or `RESULT_UNDETERMINED` if the call may have had an effect.
    pub(super) fn admit_frame(&self, kind: CallKind, bytes: usize) -> Result<()> {
        match kind {
            _ if bytes <= UNCOUNTED_BYTES_MAX => Ok(()),
            _ if bytes <= SMALL_BYTES_MAX && !self.has_reached(WAITING_BYTES_MAX) => Ok(()),
            CallKind::Read if self.is_exhausted() => Err(overloaded()),
            CallKind::Topology if self.has_reached(CHANGES_BYTES_MAX) => Err(overloaded()),
            CallKind::Pages if self.has_reached(WAITING_BYTES_MAX) => Err(overloaded()),
            CallKind::Write | CallKind::Change if self.has_reached(WAITING_BYTES_MAX) => {
                let text = "the node has dropped the answer, because too many large answers wait for their readers: \
                            repeat the call with the same request id or key";
                Err(Error::new(Reason::ResultUndetermined, text))
            }
            _ => Ok(()),
        }
    }

    /// Counts the body of an HTTP response. A body of known length keeps its length.
    pub async fn count_http(self, body: Body, recipient: Arc<Recipient>) -> Result<Body> {
        let length = body.size_hint().exact();
        let count = move |bytes| self.count(bytes, Some(&recipient));
        match length {
            None => Ok(Body::new(body.map_frame(move |frame| frame.map_data(&count)))),
            Some(length) if length <= SMALL_BYTES_MAX as u64 => Ok(body),
            Some(_) => match body.collect().await {
                Ok(whole) => Ok(Body::from(count(whole.to_bytes()))),
                Err(error) => Err(Error::internal(format!("the response cannot be read: {error}"))),
            },
        }
    }

    /// Counts a frame until its last slice is dropped. A call within this process has no `recipient`.
    pub fn count(&self, bytes: Bytes, recipient: Option<&Arc<Recipient>>) -> Bytes {
        if bytes.len() <= UNCOUNTED_BYTES_MAX {
            return bytes;
        }

        if let Some(recipient) = recipient {
            recipient.add(&bytes);
            if recipient.register() {
                self.shared.recipients.lock().push(Arc::downgrade(recipient));
            }
        }
        self.shared.waiting.fetch_add(bytes.len(), Ordering::Relaxed);
        Bytes::from_owner(WaitingFrame { bytes, budget: self.clone(), recipient: recipient.cloned() })
    }

    /// Closes stalled connections whenever memory is short. Never returns.
    pub async fn watch(&self) {
        loop {
            sleep(CHECK_EVERY).await;
            self.close_stalled();
        }
    }

    /// Closes the stalled connections with the most bytes, until half of the budget is free. With less, the next few
    /// answers would use it up again. Closes all if a read has got no memory, because any of them may have reserved it.
    fn close_stalled(&self) {
        // Every check counts, even while memory is free. So the stalled connections are known when it runs out.
        let mut stalled = Vec::new();
        self.shared.recipients.lock().retain(|recipient| {
            let Some(recipient) = recipient.upgrade() else { return false };
            if recipient.note_check() > IDLE_CHECKS_MAX {
                stalled.push((recipient.bytes(), recipient));
            }
            true
        });
        let reads_starve = self.shared.reads.take_refusal();
        if stalled.is_empty() || !(reads_starve || self.is_exhausted()) {
            return;
        }

        stalled.sort_by_key(|(bytes, _)| Reverse(*bytes));
        let mut left = self.waiting();
        let mut connections = 0;
        for (bytes, recipient) in stalled {
            if !reads_starve && left <= self.scaled(READS_BYTES_MAX) / 2 {
                break;
            }
            recipient.close();
            left = left.saturating_sub(bytes);
            connections += 1;
        }
        tracing::warn!(connections, "closed connections that do not read their large answers, to free their memory");
    }
}

fn overloaded() -> Error {
    let text = "too many large answers wait for their readers on this node: retry, or request less at once";
    Error::new(Reason::Overloaded, text).with_retry_after(RETRY_AFTER)
}

/// Bytes that count until their last slice is dropped.
struct WaitingFrame {
    bytes: Bytes,
    budget: AnswerBudget,
    recipient: Option<Arc<Recipient>>,
}

impl AsRef<[u8]> for WaitingFrame {
    fn as_ref(&self) -> &[u8] {
        &self.bytes
    }
}

impl Drop for WaitingFrame {
    fn drop(&mut self) {
        self.budget.shared.waiting.fetch_sub(self.bytes.len(), Ordering::Relaxed);
        if let Some(recipient) = &self.recipient {
            recipient.remove(&self.bytes);
        }
    }
}

#[cfg(test)]
mod tests {
    use tokio::io::{AsyncWriteExt, Sink, sink};

    use super::*;
    use crate::service::outbound::Watched;

    fn mebibytes(count: usize) -> Bytes {
        vec![0; count << 20].into()
    }

    /// A connection, and an answer that waits for it.
    fn download(budget: &AnswerBudget, size: usize) -> (Watched<Sink>, Bytes) {
        let recipient = Arc::new(Recipient::default());
        let answer = budget.count(mebibytes(size), Some(&recipient));
        (Watched::new(sink(), recipient), answer)
    }

    async fn is_open(connection: &mut Watched<Sink>) -> bool {
        connection.write_all(b"a small answer").await.is_ok()
    }

    #[tokio::test]
    async fn a_used_budget_closes_the_largest_stalled_connections_and_no_slow_one() {
        let budget = AnswerBudget::default();
        let (mut paused, _page) = download(&budget, 1);
        let (mut stalled, _unread) = download(&budget, 100);
        for _ in 0..2 * IDLE_CHECKS_MAX {
            budget.close_stalled();
        }
        assert!(is_open(&mut stalled).await, "the node is not short of memory");

        let (mut slow, answer) = download(&budget, 40);
        budget.close_stalled();
        assert_eq!([is_open(&mut stalled).await, is_open(&mut paused).await], [false, true]);

        let _others = budget.count(mebibytes(128), None);
        for byte in answer.chunks(1).take(2 * IDLE_CHECKS_MAX as usize) {
            slow.write_all(byte).await.expect("it makes progress");
            budget.close_stalled();
        }
        for _ in 0..IDLE_CHECKS_MAX {
            assert!(is_open(&mut slow).await);
            budget.close_stalled();
        }
        assert!(!is_open(&mut slow).await, "small answers are no progress of a large one");
    }

    #[tokio::test]
    async fn many_small_answers_use_the_budget_and_a_reader_that_takes_them_in_turn_stays_open() {
        let budget = AnswerBudget::default();
        let recipient = Arc::new(Recipient::default());
        let mut connection = Watched::new(sink(), recipient.clone());
        let answer = |_| budget.count(vec![0; SMALL_BYTES_MAX].into(), Some(&recipient));
        let mut unread: std::collections::VecDeque<Bytes> = (0..3_000).map(answer).collect();
        assert!(budget.is_exhausted());

        for _ in 0..2 * IDLE_CHECKS_MAX {
            unread.pop_front();
            budget.close_stalled();
        }
        assert!(is_open(&mut connection).await);

        (0..IDLE_CHECKS_MAX).for_each(|_| budget.close_stalled());
        assert!(!is_open(&mut connection).await);
    }

    #[test]
    fn each_kind_of_call_has_its_limit_and_no_change_is_refused_after_its_effect() {
        use CallKind::{Change, Pages, Pipeline, Read, Topology, Write};
        let refused = Some(Reason::Overloaded);
        let dropped = Some(Reason::ResultUndetermined);

        for (waiting, may_change, expected) in [
            (127, true, [None; 6]),
            (128, true, [refused, None, None, None, None, None]),
            (192, false, [refused, refused, None, None, None, None]),
            (256, false, [refused, refused, refused, dropped, dropped, None]),
        ] {
            let budget = AnswerBudget::default();
            let _unread = budget.count(mebibytes(waiting), None);
            let reasons = |bytes| {
                let kinds = [Read, Topology, Pages, Write, Change, Pipeline];
                kinds.map(|kind| budget.admit_frame(kind, bytes).err().map(|error| error.reason))
            };
            assert_eq!(reasons(SMALL_BYTES_MAX + 1), expected, "{waiting} MiB");
            assert_eq!(reasons(SMALL_BYTES_MAX), if waiting < 256 { [None; 6] } else { expected }, "{waiting} MiB");
            assert_eq!(reasons(UNCOUNTED_BYTES_MAX), [None; 6], "{waiting} MiB");
            assert_eq!(budget.admit_change(None).is_ok(), may_change, "{waiting} MiB");
        }
    }

    #[test]
    fn a_small_memory_budget_lets_fewer_answers_wait() {
        let budget = AnswerBudget { shared: Arc::new(BudgetState { percent: 50, ..BudgetState::default() }) };
        let _unread = budget.count(mebibytes(64), None);
        assert!(budget.is_exhausted() && budget.admit_change(None).is_ok());
    }
}
