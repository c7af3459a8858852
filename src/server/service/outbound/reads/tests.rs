//! Simulated reads that count what they hold.

use std::cell::Cell;
use std::future::pending;

use futures::future::join_all;
use futures::{FutureExt, poll};
use rand::rngs::SmallRng;
use rand::{RngExt, SeedableRng};
use trivet_base::runtime::sleep;

use super::*;

const MIB: usize = 1 << 20;
const TIMEOUT: Duration = Duration::from_secs(600);

struct TestNode {
    memory: ReadMemory,
    clock: Clock,
    /// The bytes that large reads hold now, and the most that they have held.
    held: Cell<usize>,
    peak: Cell<usize>,
}

/// Bytes that a read holds until it ends or is dropped.
struct Rows<'a>(&'a TestNode, usize);

impl Drop for Rows<'_> {
    fn drop(&mut self) {
        self.0.held.set(self.0.held.get() - self.1);
    }
}

impl TestNode {
    fn new() -> TestNode {
        TestNode { memory: ReadMemory::new(100), clock: Clock::system(), held: Cell::new(0), peak: Cell::new(0) }
    }

    fn call<'a>(&'a self, account: &'a ReadAccount) -> MeteredRead<'a> {
        let deadline = self.clock.now() + TIMEOUT;
        MeteredRead { memory: &self.memory, account: Some(account), clock: &self.clock, deadline }
    }

    /// Reads parts of these sizes, with a wait for the disk after each.
    async fn read(&self, parts: &[usize]) -> Result<()> {
        let mut rows = Rows(self, 0);
        for part in parts {
            read_allowance::hold(rows.1 + part).await;
            rows.1 += part;
            self.held.set(self.held.get() + part);
            self.peak.set(self.peak.get().max(self.held.get()));
            sleep(Duration::from_millis(1)).await;
        }
        Ok(())
    }

    /// A read that keeps this many bytes for ever.
    async fn hang(&self, account: &ReadAccount, bytes: usize) -> Result<()> {
        self.call(account).run(|| read_allowance::hold(bytes).then(|()| pending())).await
    }

    fn is_idle(&self) -> bool {
        self.memory.pools.iter().all(|pool| pool.free.available_permits() == pool.size)
            && self.memory.places.available_permits() == WAITING_MAX
    }
}

#[tokio::test(start_paused = true)]
async fn random_bursts_stay_within_the_pool_and_all_their_reads_end() {
    for seed in 0..8 {
        let mut random = SmallRng::seed_from_u64(seed);
        let node = TestNode::new();
        let streams = [None, None, Some(node.memory.stream_share()), Some(node.memory.stream_share())];

        let reads = (0..300).map(|_| {
            let account = ReadAccount { stream: streams[random.random_range(0..4)].clone(), ..ReadAccount::default() };
            let count = random.random_range(1..40);
            let parts: Vec<usize> = (0..count).map(|_| random.random_range(SMALL_BYTES_MAX + 1..MIB)).collect();
            let expected = random.random_range(0..2) * MIB;
            let node = &node;
            async move { node.call(&account).run_expecting(expected, || node.read(&parts)).await }
        });
        assert!(join_all(reads).await.iter().all(Result::is_ok), "seed {seed}");

        let peak = node.peak.get();
        assert!((POOL_BYTES[0] / 4..=POOL_BYTES[0]).contains(&peak), "seed {seed}: {peak} bytes");
        assert!(node.is_idle(), "seed {seed}");
    }
}

#[tokio::test(start_paused = true)]
async fn a_full_pool_refuses_large_reads_before_their_deadline_and_delays_no_small_or_forwarded_one() {
    let node = TestNode::new();
    let client = ReadAccount::default();
    let mut hanging = pin!(node.hang(&client, 100 * MIB));
    assert!(poll!(&mut hanging).is_pending());
    let began = node.clock.now();
    let mut large = pin!(node.call(&client).run(|| node.read(&[MIB])));
    assert!(poll!(&mut large).is_pending());

    let small = (0..2 * WAITING_MAX).map(|_| node.call(&client).run_expecting(MIB, || node.read(&[SMALL_BYTES_MAX])));
    assert!(join_all(small).await.iter().all(Result::is_ok));
    for origin in [ReadOrigin::Library, ReadOrigin::Router] {
        node.call(&ReadAccount { origin, stream: None }).run(|| node.read(&[MIB])).await.expect("it has its own pool");
    }
    assert!(node.clock.now() - began < Duration::from_secs(1) && !node.memory.take_refusal());

    assert_eq!(large.await.expect_err("no memory").reason, Reason::Overloaded);
    assert!(node.clock.now() < began + TIMEOUT && node.memory.take_refusal());
}

#[tokio::test(start_paused = true)]
async fn a_stalled_stream_leaves_memory_for_other_reads() {
    let node = TestNode::new();
    let stream = ReadAccount { stream: Some(node.memory.stream_share()), ..ReadAccount::default() };
    let mut stalled = Vec::from_iter((0..100).map(|_| Box::pin(node.hang(&stream, MIB))));
    assert!(stalled.iter_mut().all(|read| read.now_or_never().is_none()));

    node.call(&ReadAccount::default()).run(|| node.read(&[10 * MIB])).await.expect("the node has memory");
    drop(stalled);
    assert!(node.is_idle());
}

#[tokio::test(start_paused = true)]
async fn a_read_beyond_the_limit_of_its_sender_reports_its_size_and_reserves_nothing() {
    let node = TestNode::new();
    let account = ReadAccount { origin: ReadOrigin::Router, stream: None };
    let mut read = pin!(node.call(&account).run_expecting(MIB, || node.read(&[MIB])));

    let ended = read_allowance::within(Some(SMALL_BYTES_MAX), read.as_mut()).await;
    assert_eq!(ended, Err(Shortage { bytes: MIB }));
    assert!(node.is_idle());
}
