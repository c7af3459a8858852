//! Reads and changes the catalog as the leader of shard 0. No other file of this crate writes to the system table.

use std::sync::Arc;
use std::time::Duration;

use futures::future::BoxFuture;
use trivet_base::catalog::Directory;
use trivet_base::catalog::change::{self, Fenced, ReleasedName};
use trivet_base::keyspace::Layout;
use trivet_base::runtime::{Instant, timeout_at};
use trivet_base::types::{Error, NodeId, Outcome, Reason, Result, ShardId, TableId, Timestamp, Write};
use trivet_node::Node;
use trivet_node::replicas::TransferAsk;

use crate::catalog_writes::conditions;
use crate::catalog_writes::fences::{self, Fencing, Unfenced};
use crate::catalog_writes::turns::Turns;

/// Maximum number of attempts to write a change that loses the race to other writers.
const CHANGE_TRIES: usize = 8;
/// Timeout of one attempt at a change.
pub const STEP_TIMEOUT: Duration = Duration::from_secs(3);

/// Builds a change. It is boxed so that the loop which writes changes is compiled once, not for each caller.
type BuildChange<'a> = Box<dyn FnMut(&Directory) -> Result<Option<Write>> + Send + 'a>;

/// Changes the catalog by compare-and-swap. Every node has one writer, which works only while the node leads shard 0.
pub struct CatalogWriter {
    node: Arc<Node>,
    /// Held while this node changes the catalog, one change at a time. A race with another leader is still possible,
    /// and safe.
    changing: tokio::sync::Mutex<()>,
    turns: Turns,
    fencing: Fencing,
}

impl CatalogWriter {
    /// Create only one for each node, because its lock orders the node's changes.
    pub fn new(node: Arc<Node>) -> CatalogWriter {
        CatalogWriter {
            node,
            changing: tokio::sync::Mutex::new(()),
            turns: Turns::default(),
            fencing: Fencing::default(),
        }
    }

    /// The node on which the writer runs.
    pub fn node(&self) -> &Node {
        &self.node
    }

    /// The turns in which this node carries out requests for changes.
    pub fn turns(&self) -> &Turns {
        &self.turns
    }

    /// The revision of this node's catalog cache. After a successful change, it contains that change.
    pub fn revision(&self) -> Timestamp {
        self.node.directory().revision()
    }

    /// Fails with `NOT_LEADER` unless this node leads shard 0.
    pub fn must_lead(&self) -> Result<()> {
        if self.node.member().leads_system() {
            return Ok(());
        }
        Err(Error::new(Reason::NotLeader, "this node does not lead the system table")
            .with_leader(self.node.member().system_leader()))
    }

    /// Transfers the leadership of shard 0 to another node, between two changes.
    pub async fn hand_over(&self, to: NodeId) -> Result<()> {
        let _one_at_a_time = self.changing.lock().await;
        self.node.handover().transfer(TransferAsk { shard: ShardId::SYSTEM, to }).await
    }

    /// Returns a catalog cache that contains every write acknowledged before the call. Works only on the leader of
    /// shard 0.
    pub async fn fresh_directory(&self, deadline: Instant) -> Result<Arc<Directory>> {
        let system = self.node.member().system_shard()?;
        system.confirm(deadline).await?;

        let newest = system.state().last_timestamp;
        timeout_at(deadline, self.node.member().wait_for_revision(newest)).await.ok_or_else(|| {
            Error::new(Reason::DeadlineExceeded, "the catalog could not be read in time; try again in a moment")
        })?;
        Ok(self.node.directory())
    }

    /// Writes to the system table. The outcome says whether the write's conditions held.
    pub async fn write(&self, mut write: Write, deadline: Instant) -> Result<Outcome> {
        let layout = Layout::system();
        for condition in &mut write.conditions {
            condition.key = layout.encode(&condition.key);
        }
        for operation in &mut write.operations {
            operation.key = layout.encode(&operation.key);
        }

        let system = self.node.member().system_shard()?;
        let epoch = system.state().epoch;
        Ok(system.write(epoch, write, deadline).await?.body)
    }

    /// Builds a change from the current catalog and writes it, and repeats both until the write takes effect. `build`
    /// returns `None` if nothing has to change, and an error if the change is impossible. Returns whether it wrote.
    pub fn write_if_due<'a>(
        &'a self,
        build: impl FnMut(&Directory) -> Result<Option<Write>> + Send + 'a,
    ) -> BoxFuture<'a, Result<bool>> {
        self.write_fenced(Unfenced::Refuse, build)
    }

    /// Like [`write_if_due`](Self::write_if_due), and says what happens if a table that loses its name cannot be fenced.
    pub fn write_fenced<'a>(
        &'a self,
        unfenced: Unfenced,
        build: impl FnMut(&Directory) -> Result<Option<Write>> + Send + 'a,
    ) -> BoxFuture<'a, Result<bool>> {
        Box::pin(self.fence_and_write(Box::new(build), unfenced))
    }

    /// Fails as [`write_fenced`](Self::write_fenced) would for the write of a dry run.
    pub async fn rehearse(&self, directory: &Directory, write: Option<Write>, unfenced: Unfenced) -> Result<()> {
        match conditions::build(directory, |_| Ok(write))? {
            Some(write) if unfenced == Unfenced::Refuse => {
                fences::probe(&self.node, &change::released_names(directory, &write)).await
            }
            _ => Ok(()),
        }
    }

    /// Ends the announcements that a failed change or a former leader has left behind.
    pub async fn lift_abandoned_fences(&self) -> Result<()> {
        let is_abandoned = |table: &TableId| !self.fencing.contains(*table);
        if self.node.directory().fenced_tables().any(|table| is_abandoned(&table)) {
            self.write_if_due(|directory| change::lift_fences(directory, is_abandoned)).await?;
        }
        Ok(())
    }

    /// Like [`write_if_due`](Self::write_if_due), and returns the value that was built with the applied write.
    pub async fn change<T: Send>(
        &self,
        build: impl Fn(&Directory) -> Result<Option<(T, Write)>> + Sync,
    ) -> Result<Option<T>> {
        let mut last = None;
        self.write_if_due(|directory| {
            let write;
            (last, write) = build(directory)?.unzip();
            Ok(write)
        })
        .await?;
        Ok(last)
    }

    async fn fence_and_write(&self, mut build: BuildChange<'_>, unfenced: Unfenced) -> Result<bool> {
        // Most changes take no name away, and end here.
        let mut names = Vec::new();
        let unless_names_change = |directory: &Directory| {
            let write = conditions::build(directory, &mut build)?;
            names = write.iter().flat_map(|write| change::released_names(directory, write)).collect();
            Ok(write.filter(|_| names.is_empty()))
        };
        let is_written = self.write_until_applied(Box::new(unless_names_change)).await?;
        if names.is_empty() {
            return Ok(is_written);
        }

        // Other changes continue meanwhile, because a shard that splits or merges needs them before it can answer.
        if unfenced == Unfenced::Refuse {
            fences::probe(&self.node, &names).await?;
        }
        let _reservation = self.fencing.reserve(&names).await?;
        let mut fenced = self.announce(names).await?;
        fences::raise(&self.node, &mut fenced, unfenced).await?;

        // Build the change again, because the catalog has moved on. This write commits it and ends the announcement.
        let behind_fence = |directory: &Directory| {
            let write = conditions::build(directory, &mut build)?;
            write.map(|write| change::finish_fence(directory, write, &fenced)).transpose()
        };
        self.write_until_applied(Box::new(behind_fence)).await
    }

    async fn announce(&self, names: Vec<ReleasedName>) -> Result<Fenced> {
        self.write_until_applied(Box::new(|directory| change::begin_fence(directory, &names).map(Some))).await?;
        Fenced::begun(&self.node.directory(), names)
    }

    async fn write_until_applied(&self, mut build: BuildChange<'_>) -> Result<bool> {
        let _one_at_a_time = self.changing.lock().await;
        for _ in 0..CHANGE_TRIES {
            let deadline = self.node.clock().now() + STEP_TIMEOUT;
            let directory = self.fresh_directory(deadline).await?;
            let Some(write) = build(&directory)? else { return Ok(false) };
            if self.write(write, deadline).await?.applied {
                // The caller may read this node's catalog cache next, so the cache must contain the change.
                self.fresh_directory(deadline).await.map_err(after_write)?;
                return Ok(true);
            }
        }

        Err(Error::new(Reason::Conflict, "other changes of the catalog kept interfering with this one; try again"))
    }
}

/// `NO_QUORUM` would promise that the request had no effect. After the other errors, `turns` expects that it had one.
fn after_write(error: Error) -> Error {
    if error.reason == Reason::NoQuorum { Error { reason: Reason::ResultUndetermined, ..error } } else { error }
}
