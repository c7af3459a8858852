//! Chooses a version at which several tables can be read as one consistent state.
//!
//! 1. A linearizable read in every shard returns the newest version of the shard. The snapshot is the present, or the
//!    greatest of these versions if that is later. So it includes every write that was acknowledged before the snapshot
//!    was requested. It is the last version of its millisecond, so a time that names this millisecond names the snapshot.
//! 2. A read at this version in every shard makes sure that no later write gets a version at or before it. If the clock
//!    of a leader has not reached the version yet, the read is repeated until it has.
//!
//! Writers are not blocked. A node takes these steps for the client, whose clock may be wrong.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures::future::BoxFuture;
use futures::{StreamExt, TryStreamExt, stream};
use trivet_base::keyspace::{Layout, ShardMap};
use trivet_base::runtime::{self, Clock, Instant};
use trivet_base::types::{Error, Header, ReadLevel, Reason, Result, ShardDescriptor, TableId, Timestamp};

use crate::{Client, Connection};

/// Maximum number of shards that are read at the same time.
const READS_MAX: usize = 64;
/// Timeout of the first attempt to get a snapshot from a node.
const FIRST_ATTEMPT_TIMEOUT: Duration = Duration::from_secs(2);
/// Pause before a version is read again that was ahead of the leader's clock.
const CLOCK_PAUSE: Duration = Duration::from_millis(10);
/// Pause before the shards pass the snapshot. Its millisecond is over then, so no shard stamps it any more.
const MILLISECOND: Duration = Duration::from_millis(1);

/// A table as the choice of a snapshot sees it.
pub struct SnapshotTable {
    pub name: String,
    pub layout: Layout,
    pub shards: ShardMap,
    pub is_view: bool,
}

/// The reads by which a snapshot is chosen.
pub trait SnapshotReads: Sync {
    /// The known tables, views included.
    fn tables(&self) -> Vec<SnapshotTable>;
    /// The present by the time of the cluster; zero if it is not known.
    fn present(&self) -> Timestamp;
    /// Reads a key and returns the header of the response.
    fn read(&self, table: &str, key: Bytes, level: ReadLevel, until: Instant) -> BoxFuture<'_, Result<Header>>;
    /// Waits until the tables and shards may have changed, but only for a short time.
    fn renewed(&self, until: Instant) -> BoxFuture<'_, ()>;
}

/// A shard, and a key in it.
struct ShardProbe {
    table: Arc<str>,
    key: Bytes,
    shard: Arc<ShardDescriptor>,
}

impl Client {
    /// Returns the present as a version at which these tables can be read together, with [`ReadLevel::AsOf`]. If
    /// `tables` is empty, the snapshot includes all tables.
    ///
    /// At this version, the tables contain every write that was acknowledged before the call. With each write, they
    /// contain all that its client had written or read before. The version stays readable for the history window of each
    /// table. On a mirror, the version is that of the newest cut.
    ///
    /// Errors: `UNKNOWN_TABLE`, and `INVALID_REQUEST` for a view, because views lag behind their sources.
    pub async fn snapshot(&self, tables: &[&str]) -> Result<Timestamp> {
        let names: Vec<String> = tables.iter().map(|&name| name.to_owned()).collect();
        let asked = &names;
        let beyond_cut = self.origin.beyond_cut;
        self.ask_with_growing_attempts(|node, until| async move { node.snapshot(asked, beyond_cut, until).await }).await
    }

    /// Asks one node after another, because a node may be cut off from its peers. A snapshot of many shards is slow on
    /// every node, so each attempt may take longer than all earlier ones together.
    pub(super) async fn ask_with_growing_attempts<T, F, Fut>(&self, question: F) -> Result<T>
    where
        F: Fn(Connection, Instant) -> Fut,
        Fut: Future<Output = Result<T>>,
    {
        let started = self.core.clock.now();
        let attempt = |node: Connection, deadline: Instant| {
            let now = self.core.clock.now();
            let allowed = FIRST_ATTEMPT_TIMEOUT + now.saturating_duration_since(started);
            question(node, deadline.min(now + allowed))
        };
        self.admin().ask(None, attempt).await
    }
}

/// Chooses the version for these tables, or for all tables if there are no names.
pub async fn choose(reads: &impl SnapshotReads, names: &[String], clock: &Clock, until: Instant) -> Result<Timestamp> {
    let mut may_be_new = true;
    let at = loop {
        let probes = match probes(reads.tables(), names) {
            // A table that was just created may be missing in an old map.
            Err(error) if error.reason == Reason::UnknownTable && may_be_new => {
                may_be_new = false;
                reads.renewed(until).await;
                continue;
            }
            probes => probes?,
        };

        let asked = stream::iter(probes).map(|probe: ShardProbe| async move {
            let header = reads.read(&probe.table, probe.key.clone(), ReadLevel::Linearizable, until).await?;
            // If the shard's range has changed, the newest version may not cover all keys of this map's shard.
            let same = (header.shard, header.epoch) == (probe.shard.id, probe.shard.epoch);
            Ok::<_, Error>(same.then_some(header.as_of))
        });
        let newest: Vec<Option<Timestamp>> = asked.buffer_unordered(READS_MAX).try_collect().await?;

        match newest.into_iter().collect::<Option<Vec<Timestamp>>>() {
            Some(newest) => break newest.into_iter().fold(reads.present(), Timestamp::max).end_of_millisecond(),
            None if clock.now() >= until => {
                return Err(Error::new(
                    Reason::DeadlineExceeded,
                    "shards were being split or merged until the deadline: try again",
                ));
            }
            None => reads.renewed(until).await,
        }
    };

    // After a read at this version, a shard gives all further writes later versions.
    runtime::sleep(MILLISECOND).await;
    let passed = stream::iter(probes(reads.tables(), names)?).map(|probe: ShardProbe| async move {
        loop {
            let read = reads.read(&probe.table, probe.key.clone(), ReadLevel::AsOf(at), until).await;
            match read {
                // The request is valid, so the version is ahead of the leader's clock.
                Err(error) if error.reason == Reason::InvalidRequest && clock.now() + CLOCK_PAUSE < until => {
                    runtime::sleep(CLOCK_PAUSE).await;
                }
                read => return read.map(|_| ()),
            }
        }
    });
    passed.buffer_unordered(READS_MAX).try_collect::<()>().await?;
    Ok(at)
}

/// One key in each shard of these tables. A shard whose range can hold no key is left out.
fn probes(tables: Vec<SnapshotTable>, names: &[String]) -> Result<Vec<ShardProbe>> {
    for name in names {
        let known = tables.iter().find(|table| table.name == *name);
        let known = known.ok_or_else(|| {
            Error::new(
                Reason::UnknownTable,
                format!("there is no table \"{name}\": create it first, or check the name"),
            )
        })?;
        if known.is_view {
            return Err(Error::invalid(format!(
                "{name} is a view and lags behind its sources: take a snapshot of the sources instead"
            )));
        }
    }

    let wanted = tables.into_iter().filter(|table| match names {
        [] => !table.is_view && table.layout.table != TableId::SYSTEM,
        names => names.contains(&table.name),
    });
    let mut found = Vec::new();
    for SnapshotTable { name, layout, shards, .. } in wanted {
        let table: Arc<str> = name.into();
        for shard in &shards {
            let key = layout.some_key(&shard.start, &shard.end);
            found.extend(key.map(|key| ShardProbe { table: table.clone(), key, shard: shard.clone() }));
        }
    }
    Ok(found)
}

#[cfg(test)]
mod tests {
    use std::collections::VecDeque;

    use futures::FutureExt;
    use parking_lot::Mutex;
    use trivet_base::types::{Epoch, Partitioning, ShardId};

    use super::*;

    /// An expected read, and its answer: the epoch of the shard and its newest version.
    type Expected = (ReadLevel, Result<(u64, u64)>);

    /// Answers the reads one after the other.
    struct Script {
        answers: Mutex<VecDeque<Expected>>,
        renewals: Mutex<u64>,
    }

    impl Script {
        fn new(answers: impl IntoIterator<Item = Expected>) -> Script {
            Script { answers: Mutex::new(answers.into_iter().collect()), renewals: Mutex::new(0) }
        }

        async fn choose(&self, names: &[&str]) -> Result<Timestamp> {
            let names: Vec<String> = names.iter().map(|&name| name.to_owned()).collect();
            let clock = Clock::system();
            choose(self, &names, &clock, clock.now() + Duration::from_secs(5)).await
        }
    }

    impl SnapshotReads for Script {
        fn present(&self) -> Timestamp {
            Timestamp::from_millis(3)
        }

        /// A table of two shards, a view and the system table. The epoch of the shards grows with each renewal.
        fn tables(&self) -> Vec<SnapshotTable> {
            let table = |id: u32, name: &str, is_view| {
                let layout = Layout { table: TableId(id), partitioning: Partitioning::Hash };
                let ranges = layout.initial_ranges(if id == 1 { 2 } else { 1 }, &[]).expect("shards");
                let shards = ranges.into_iter().enumerate().map(|(at, (start, end))| {
                    let range = (start.to_vec(), end.to_vec());
                    let shard = ShardDescriptor::new(ShardId(at as u64), TableId(id), range, Vec::new());
                    ShardDescriptor { epoch: Epoch(1 + *self.renewals.lock()), ..shard }
                });
                let shards = ShardMap::new(shards, &layout).expect("the whole table");
                SnapshotTable { name: name.to_owned(), layout, shards, is_view }
            };
            vec![table(0, "system", false), table(1, "t", false), table(2, "v", true)]
        }

        fn read(&self, _: &str, key: Bytes, level: ReadLevel, _: Instant) -> BoxFuture<'_, Result<Header>> {
            let (expected, answer) = self.answers.lock().pop_front().expect("one more read");
            assert_eq!(level, expected);
            let shard = ShardId(u64::from(trivet_base::keyspace::slot(&key).0 >= 1 << 15));
            let header = answer.map(|(epoch, as_of)| Header {
                cluster: Default::default(),
                node: trivet_base::types::NodeId(1),
                shard,
                epoch: Epoch(epoch),
                role: trivet_base::types::Role::Leader,
                as_of: Timestamp::from_millis(as_of),
                age: None,
                degraded: false,
                source_age: None,
            });
            async move { header }.boxed()
        }

        fn renewed(&self, _: Instant) -> BoxFuture<'_, ()> {
            *self.renewals.lock() += 1;
            async {}.boxed()
        }
    }

    const NEWEST: ReadLevel = ReadLevel::Linearizable;
    const END_OF_9: Timestamp = Timestamp(9 << 16 | 0xFFFF);
    const AT_9: ReadLevel = ReadLevel::AsOf(END_OF_9);

    #[tokio::test(start_paused = true)]
    async fn a_snapshot_of_quiet_shards_is_the_present() {
        let present = Timestamp::from_millis(4).previous();
        let passed = || (ReadLevel::AsOf(present), Ok((1, 3)));
        let script = Script::new([(NEWEST, Ok((1, 0))), (NEWEST, Ok((1, 1))), passed(), passed()]);
        assert_eq!(script.choose(&[]).await, Ok(present));
    }

    #[tokio::test(start_paused = true)]
    async fn a_snapshot_is_the_newest_version_of_all_shards_and_every_shard_passes_it() {
        let script = Script::new([(NEWEST, Ok((1, 5))), (NEWEST, Ok((1, 9))), (AT_9, Ok((1, 9))), (AT_9, Ok((1, 9)))]);
        assert_eq!(script.choose(&[]).await, Ok(END_OF_9));
        assert!(script.answers.lock().is_empty());
    }

    #[tokio::test(start_paused = true)]
    async fn a_snapshot_is_chosen_again_if_a_shard_has_changed_its_range() {
        let script = Script::new([
            (NEWEST, Ok((1, 5))),
            (NEWEST, Ok((2, 7))),
            (NEWEST, Ok((2, 9))),
            (NEWEST, Ok((2, 7))),
            (AT_9, Ok((2, 9))),
            (AT_9, Ok((2, 9))),
        ]);
        assert_eq!(script.choose(&["t"]).await, Ok(END_OF_9));
        assert_eq!(*script.renewals.lock(), 1);
    }

    #[tokio::test(start_paused = true)]
    async fn a_snapshot_waits_for_a_leader_whose_clock_is_behind() {
        let future = || Err(Error::invalid("version 9 is in the future"));
        let script = Script::new([
            (NEWEST, Ok((1, 5))),
            (NEWEST, Ok((1, 9))),
            (AT_9, future()),
            (AT_9, Ok((1, 9))),
            (AT_9, Ok((1, 9))),
        ]);
        assert_eq!(script.choose(&["t"]).await, Ok(END_OF_9));
    }

    #[tokio::test(start_paused = true)]
    async fn a_snapshot_of_a_view_or_of_an_unknown_table_is_refused() {
        let script = Script::new([]);
        assert_eq!(script.choose(&["t", "v"]).await.expect_err("a view").reason, Reason::InvalidRequest);
        assert_eq!(script.choose(&["t", "none"]).await.expect_err("missing").reason, Reason::UnknownTable);
        assert_eq!(*script.renewals.lock(), 1, "the table may be new, so the map is fetched once more");
    }
}
