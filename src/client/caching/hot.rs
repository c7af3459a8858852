//! Callers of a hot key share their reads.
//!
//! A key is hot while several callers of one client read it at the same time. Further callers then gather in a *round*,
//! and one read answers the whole round. The client closes a round before it sends the read. So the read begins after
//! each of its callers, and its answer is as fresh as an answer of their own: linearizable reads stay linearizable.
//!
//! - A round gathers callers until the read of the previous round has ended, but at most for [`GATHER_MAX`].
//! - Callers share a read only if table, key, level, class and choice of replica are the same.
//! - A call that a rule may refuse or count is never shared, because the node must see each such call.
//! - If a shared read fails, its first caller gets the error. The others read for themselves in their remaining time.
//!
//! A read of any other key costs one hash and two atomic operations.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use bytes::Bytes;
use parking_lot::Mutex;
use tokio::sync::watch;
use trivet_base::runtime::planted::{self, Bug};
use trivet_base::runtime::{self, Instant, timeout, timeout_at};
use trivet_base::types::{Class, Error, Read, ReadLevel, Reason, Request, Response, Result};

use crate::{Table, metrics};

/// Number of concurrent reads of one key that the client sends one by one. With more, the key is hot.
const ALONE_MAX: u32 = 4;
/// Longest time that a round gathers callers. Sharing delays a read by at most this time.
const GATHER_MAX: Duration = Duration::from_millis(5);
/// Maximum number of keys whose readers the client counts at the same time.
const SLOTS: usize = 1_024;

/// The hot keys of a client.
pub(crate) struct HotKeys {
    /// Each slot holds the hash of a key in its high half, and the number of its readers in the low half. A key keeps
    /// its slot while it has readers, so a hot key soon gets one.
    slots: Box<[AtomicU64]>,
    /// The newest round of each hot key, until its read has ended.
    rounds: Mutex<BTreeMap<SharedReadKey, ReadRound>>,
}

/// Everything that the callers of a round have in common.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
struct SharedReadKey {
    key: Bytes,
    table: Arc<str>,
    /// `None` for a linearizable read.
    age_max: Option<Duration>,
    class: Option<Class>,
    any_replica: bool,
}

/// Receives the result of a round's read.
type RoundResult = watch::Receiver<Option<Result<Response>>>;

struct ReadRound {
    outcome: RoundResult,
    /// Whether callers may still join.
    open: bool,
}

/// A counted read. Dropping it ends the count.
pub(crate) struct CountedRead<'a> {
    slot: &'a AtomicU64,
    /// Whether so many other callers read the key that this one should share its read.
    pub(crate) is_hot: bool,
}

impl Drop for CountedRead<'_> {
    fn drop(&mut self) {
        let held = self.slot.fetch_sub(1, Ordering::Relaxed);
        assert!(held as u32 > 0, "a read ends, but its slot {held:#x} counts no reader");
    }
}

/// The read of a round. Dropping it removes the round, also if the runtime stops its task.
struct RoundRead {
    table: Table,
    subject: SharedReadKey,
    outcome: RoundResult,
}

impl HotKeys {
    pub(crate) fn new() -> HotKeys {
        HotKeys { slots: (0..SLOTS).map(|_| AtomicU64::new(0)).collect(), rounds: Mutex::default() }
    }

    /// Counts a request that callers could share. `None` for other requests, and if another key holds the slot.
    pub(crate) fn count(&self, request: &Request) -> Option<CountedRead<'_>> {
        let hash = crc32fast::hash(sharable(request)?.0);
        let slot = &self.slots[hash as usize % SLOTS];
        let counted = slot.try_update(Ordering::Relaxed, Ordering::Relaxed, |held| match held as u32 {
            0 => Some(u64::from(hash) << u32::BITS | 1),
            _ => (held >> u32::BITS == u64::from(hash)).then_some(held + 1),
        });
        counted.ok().map(|before| CountedRead { slot, is_hot: before as u32 >= ALONE_MAX })
    }
}

/// The key of a request that callers can share, and the age that the request allows.
fn sharable(request: &Request) -> Option<(&Bytes, Option<Duration>)> {
    let Request::Read(Read { keys, level, .. }) = request else { return None };
    match (keys.as_slice(), level) {
        ([key], ReadLevel::Linearizable) => Some((key, None)),
        ([key], ReadLevel::MaxAge(age)) => Some((key, Some(*age))),
        _ => None,
    }
}

impl Table {
    /// Reads a hot key together with other callers. `None` if this caller must read for itself.
    pub(crate) async fn read_shared(&self, request: &Request, deadline: Instant) -> Option<Result<Response>> {
        let (key, age_max) = sharable(request)?;
        let class = self.origin.class;
        let user = self.origin.user.as_deref();
        if self.core.topologies.rules().restrict(&self.name, request, class, user, self.core.clock.wall_ms()) {
            return None;
        }

        let class = self.core.rule_effects(&self.name, request, &self.origin).class.or(class);
        let subject = SharedReadKey {
            key: key.clone(),
            table: self.name.clone(),
            age_max,
            class,
            any_replica: self.any_replica(),
        };
        let (mut outcome, is_first) = self.join(subject, request, deadline);
        let ended = async { outcome.wait_for(Option::is_some).await.ok().and_then(|result| result.clone()) };

        // The shared read has the deadline of the first caller. Later callers may have less time.
        if is_first {
            return ended.await;
        }
        match timeout_at(deadline, ended).await {
            Some(result) => result.filter(Result::is_ok),
            None => {
                let text = "the cluster did not answer in time: retry, or allow more time";
                Some(Err(Error::new(Reason::DeadlineExceeded, text)))
            }
        }
    }

    /// Joins the open round, or opens one. Also returns whether this caller is the first of the round.
    fn join(&self, subject: SharedReadKey, request: &Request, deadline: Instant) -> (RoundResult, bool) {
        let mut rounds = self.core.hot.rounds.lock();
        if let Some(round) = rounds.get(&subject).filter(|round| round.open || planted::is(Bug::JoinsSentRead)) {
            return (round.outcome.clone(), false);
        }

        let (sender, outcome) = watch::channel(None);
        let previous = rounds.insert(subject.clone(), ReadRound { outcome: outcome.clone(), open: true });
        drop(rounds);
        if previous.is_none() {
            ::metrics::gauge!(metrics::HOT_KEYS).increment(1);
        }

        let shared = RoundRead { table: self.clone(), subject, outcome: outcome.clone() };
        let request = request.clone();
        // The read has its own task, so that it continues if the first caller gives up.
        runtime::spawn(async move {
            let result = shared.read(previous, &request, deadline).await;
            drop(shared);
            if result.is_ok() {
                ::metrics::counter!(metrics::SHARED_READS).increment(sender.receiver_count() as u64);
            }
            sender.send_replace(Some(result));
        });
        (outcome, true)
    }
}

impl RoundRead {
    /// Closes the round, so that no caller joins it after its read was sent.
    fn close(&self) {
        let mut rounds = self.table.core.hot.rounds.lock();
        let round = rounds.get_mut(&self.subject).expect("a round is listed until its read has ended");
        let is_own = round.outcome.same_channel(&self.outcome);
        assert!(is_own && round.open, "an open round was replaced or closed (own: {is_own}, open: {})", round.open);
        round.open = false;
    }

    async fn read(&self, previous: Option<ReadRound>, request: &Request, deadline: Instant) -> Result<Response> {
        let core = &self.table.core;
        if let Some(mut previous) = previous {
            // A caller with a short deadline keeps most of its time for the read.
            let longest = GATHER_MAX.min(deadline.saturating_duration_since(core.clock.now()) / 4);
            timeout(longest, previous.outcome.changed()).await;
        }

        self.close();
        self.table.read_alone(request, &self.subject.key, deadline).await
    }
}

impl Drop for RoundRead {
    fn drop(&mut self) {
        let mut rounds = self.table.core.hot.rounds.lock();
        if rounds.get(&self.subject).is_some_and(|newest| newest.outcome.same_channel(&self.outcome)) {
            rounds.remove(&self.subject);
            ::metrics::gauge!(metrics::HOT_KEYS).decrement(1);
        }
    }
}

#[cfg(test)]
mod tests {
    use futures::future::join_all;
    use trivet_base::types::RuleSet;

    use super::*;
    use crate::fake::{Act, FakeNode, ReceivedCall};
    use crate::tests::{connect, fail, ok, one_shard};
    use crate::{Client, Options};

    const CALLERS: usize = 100;
    const ALONE: usize = ALONE_MAX as usize;

    async fn start(handler: impl Fn(&ReceivedCall) -> Act + Send + Sync + 'static) -> (FakeNode, Client) {
        let node = FakeNode::start(handler);
        node.set_topology(one_shard(&[&node]));
        let client = connect(&[&node]).await;
        (node, client)
    }

    /// Lets [`CALLERS`] callers read at once. Returns how many reads reach the node.
    async fn reads_sent(node: &FakeNode, caller: impl Fn(usize) -> (Table, String)) -> usize {
        let before = node.seen().len();
        let reads = (0..CALLERS).map(caller).map(|(table, key)| async move { table.get(key).await.expect("read") });
        // Without this, the runtime would interrupt the callers and close the round early.
        tokio::task::unconstrained(join_all(reads)).await;
        node.seen().len() - before
    }

    #[tokio::test(start_paused = true)]
    async fn callers_share_a_read_only_if_they_ask_for_the_same() {
        let (node, client) = start(|seen| ok(1, seen)).await;
        let table = client.table("t");
        let key = || "k".to_owned();
        assert_eq!(reads_sent(&node, |_| (table.clone(), key())).await, ALONE + 1);
        assert_eq!(reads_sent(&node, |at| (table.clone(), format!("k{at}"))).await, CALLERS);
        assert_eq!(reads_sent(&node, |at| (table.class(Class::ALL[at % 3]), key())).await, ALONE + 3);
        let levels = [ReadLevel::Linearizable, ReadLevel::MaxAge(Duration::from_secs(1))];
        assert_eq!(reads_sent(&node, |at| (table.at(levels[at % 2]), key())).await, ALONE + 2);
        assert!(client.core.hot.rounds.lock().is_empty(), "no round outlives its read");

        let options = Options { share_reads: false, ..Options::default() };
        let alone = Client::connect(std::slice::from_ref(&node.address), options).await.expect("connected");
        assert_eq!(reads_sent(&node, |_| (alone.table("t"), key())).await, CALLERS);
    }

    #[tokio::test(start_paused = true)]
    async fn the_node_sees_every_call_that_a_rule_may_refuse() {
        let (node, client) = start(|seen| ok(1, seen)).await;
        let cases = [
            (r#"{"match": {"user": "u"}, "limit": "1/s"}"#, CALLERS),
            (r#"{"match": {"address": "10.0.0.1"}, "refuse": true}"#, CALLERS),
            (r#"{"match": {"user": "another"}, "refuse": true}"#, ALONE + 1),
        ];
        for ((rule, sent), revision) in cases.into_iter().zip(1..) {
            let rules = [("r".to_owned(), serde_json::from_str(rule).expect("a rule"))].into();
            client.core.topologies.rules().learn(RuleSet { revision, rules });
            assert_eq!(reads_sent(&node, |_| (client.table("t").on_behalf_of("u"), "k".into())).await, sent, "{rule}");
        }
    }

    #[tokio::test(start_paused = true)]
    async fn only_the_first_caller_gets_the_error_of_a_shared_read() {
        let calls = AtomicU64::new(0);
        let is_shared = move || calls.fetch_add(1, Ordering::Relaxed) == u64::from(ALONE_MAX);
        let (_node, client) = start(move |seen| if is_shared() { fail(Reason::Internal) } else { ok(1, seen) }).await;
        let table = client.table("t");
        let results = join_all((0..20).map(|_| table.get("k"))).await;
        assert_eq!(results.iter().filter(|result| result.is_err()).count(), 1);
    }

    #[tokio::test(start_paused = true)]
    async fn a_caller_keeps_its_own_deadline_in_a_shared_read() {
        let (_node, client) = start(|_| Act::Hang).await;
        let patient = client.table("t").within(Duration::from_secs(60));
        let hasty = patient.within(Duration::from_millis(50));
        tokio::select! {
            biased;
            _ = join_all((0..10).map(|_| patient.get("k"))) => panic!("the node answers nothing"),
            result = hasty.get("k") => assert_eq!(result.expect_err("no answer").reason, Reason::DeadlineExceeded),
        }
    }
}
