//! Raises the feature level of the cluster ([`Level`]) when an operator requests it.
//!
//! 1. Every node must respond, and its build must know the new level.
//! 2. The catalog says that the level is being raised. From then on, nodes with older builds cannot join.
//! 3. Every node marks its data directory, so that older builds refuse to open it. The list of nodes is read again
//!    until all of them have done so, because a node may have joined just before step 2.
//! 4. The catalog makes the level active.
//!
//! So no older build can take part once the level is active. If a node stops responding in between, the level stays as
//! it was, and the operator repeats the request.

use std::collections::{BTreeMap, BTreeSet};

use futures::future::{BoxFuture, join_all};
use trivet_base::catalog::{Directory, LevelRow, change};
use trivet_base::types::{Error, Incarnation, Level, NodeId, Reason, Result, Timestamp};
use trivet_node::Node;
use trivet_node::membership::{LevelAnswer, LevelAsk};
use trivet_node::peers::ask::Question;
use trivet_wire::admin::LevelReport;

use crate::catalog_writes::revisions::wait_for_revision;
use crate::catalog_writes::writer::{CatalogWriter, STEP_TIMEOUT};
use crate::handle::Control;
use crate::requests::ask_leader;

/// A request between nodes to raise the feature level.
#[derive(Clone, Copy, Debug, serde::Serialize, serde::Deserialize)]
pub struct UpgradeAsk {
    dry_run: bool,
}

impl Question for UpgradeAsk {
    const KIND: &'static str = "upgrade";
    type Answer = (LevelReport, Timestamp);
}

impl Control {
    /// Raises the feature level to the newest one that the builds of all nodes know. Changes nothing if the cluster has
    /// this level already.
    ///
    /// Errors: `INVALID_REQUEST` if a node does not respond, or if its build knows no higher level while those of other
    /// nodes do.
    pub fn upgrade(&self, dry_run: bool) -> BoxFuture<'_, Result<LevelReport>> {
        Box::pin(upgrade(&self.node, dry_run))
    }
}

/// Raises the feature level to the newest one that the builds of all nodes know.
pub async fn upgrade(node: &Node, dry_run: bool) -> Result<LevelReport> {
    let question = UpgradeAsk { dry_run };
    let (report, revision) = ask_leader(node, &question).await?;
    wait_for_revision(node, revision).await?;
    Ok(report)
}

/// Raises the feature level, on the leader of shard 0.
pub async fn upgrade_here(
    writer: &CatalogWriter,
    UpgradeAsk { dry_run }: UpgradeAsk,
) -> Result<(LevelReport, Timestamp)> {
    let node = writer.node();
    let directory = writer.fresh_directory(node.clock().now() + STEP_TIMEOUT).await?;
    let answers = levels(node, &directory, None).await?;

    let level = directory.level().level;
    let oldest = answers.iter().min_by_key(|(_, answer)| answer.newest);
    let (&id, LevelAnswer { newest, .. }) = oldest.ok_or_else(|| Error::internal("the catalog lists no node"))?;
    let newest = (*newest).max(level);
    if newest == level && level < Level::NEWEST {
        let version = directory.node(id).map(|row| row.version.clone()).unwrap_or_default();
        return Err(Error::invalid(format!(
            "node {} runs {version}, which does not know {}: restart it with a newer build first",
            id.0,
            Level::NEWEST
        )));
    }

    let report = LevelReport { level, newest, nodes: answers.len() as u32 };
    if dry_run || newest == level {
        return Ok((report, directory.revision()));
    }

    // From this write on, older builds cannot join. One may have joined just before, so repeat until every listed node
    // has marked its data directory.
    set_level(writer, LevelRow { level, next: Some(newest) }).await?;
    let mut marked: BTreeSet<(NodeId, Incarnation)> = BTreeSet::new();
    loop {
        let directory = writer.fresh_directory(node.clock().now() + STEP_TIMEOUT).await?;
        if directory.nodes().all(|row| marked.contains(&(row.id, row.incarnation))) {
            break;
        }
        let answers = levels(node, &directory, Some(newest)).await?;
        marked = answers.into_iter().map(|(node, answer)| (node, answer.incarnation)).collect();
    }

    set_level(writer, LevelRow { level: newest, next: None }).await?;
    tracing::info!(level = newest.0, "raised the feature level of the cluster");
    Ok((LevelReport { level: newest, ..report }, writer.revision()))
}

async fn set_level(writer: &CatalogWriter, row: LevelRow) -> Result<()> {
    let set = writer.write_if_due(|directory| {
        // Another request may have raised the level already.
        let is_done = directory.level().level >= row.required();
        if is_done { Ok(None) } else { change::set_level(directory, row) }
    });
    set.await.map(|_| ())
}

/// Asks all nodes which levels they know, and has them mark their data directories if `mark` is set.
async fn levels(node: &Node, directory: &Directory, mark: Option<Level>) -> Result<BTreeMap<NodeId, LevelAnswer>> {
    let question = LevelAsk { mark };

    let asked = directory.nodes().map(|row| async {
        match node.member().peers().ask(row.id, &question).await {
            Ok(answer) => Ok((row.id, answer)),
            // A build without feature levels does not know the question.
            Err(error) if error.reason == Reason::InvalidRequest && mark.is_none() => {
                Ok((row.id, LevelAnswer { newest: Level::FIRST, incarnation: row.incarnation }))
            }
            Err(error) if matches!(error.reason, Reason::NotReady | Reason::DeadlineExceeded) => Err(Error::invalid(
                format!("node {} does not respond: start it, or decommission it ({})", row.id.0, error.message),
            )),
            Err(error) => Err(Error::invalid(format!("node {}: {}", row.id.0, error.message))),
        }
    });
    join_all(asked).await.into_iter().collect()
}

/// The result of a check of the feature level or the edition in `directory`. A node that has lost its disk knows neither
/// until it has the catalog, so its refusal is only temporary.
pub fn once_known<T>(directory: &Directory, checked: Result<T>) -> Result<T> {
    match checked {
        Err(_) if directory.cluster().is_none() => Err(Error::new(
            Reason::NotReady,
            "this node has not received the catalog yet: repeat the request, or ask another node",
        )),
        checked => checked,
    }
}

/// A note if a higher feature level is available, or if raising it was interrupted.
pub fn note(directory: &Directory) -> Option<String> {
    let LevelRow { level, next } = directory.level();
    if let Some(next) = next {
        return Some(format!("the cluster is being raised to {next}: `trivet cluster upgrade` continues that"));
    }

    // A cluster that is not bootstrapped yet has no level.
    directory.cluster()?;
    if level >= Level::NEWEST || directory.nodes().any(|row| Level::of_version(&row.version) < Level::NEWEST) {
        return None;
    }

    let version = Level::NEWEST.since().unwrap_or_default();
    Some(format!(
        "all nodes run {version} or later, but the cluster is at {level}: `trivet cluster upgrade --dry-run` shows \
         what a higher one enables"
    ))
}
