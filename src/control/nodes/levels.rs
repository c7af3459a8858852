//! Raises the feature level of the cluster ([`Level`]): when an operator requests it, or to migrate older data.
//!
//! 1. The build of every node that responds must know the new level.
//! 2. The catalog says that the level is being raised. From then on, nodes with older builds cannot join.
//! 3. The leader and all nodes that respond mark their stores, so that older builds refuse to open them.
//! 4. The catalog makes the level active.
//!
//! A node that is down gets the mark when it returns, or is refused if its build is too old (`node::membership::level`).
//! If the leader stops in between, the level stays as it was, and the operator repeats the request.

use std::collections::BTreeMap;

use futures::future::{BoxFuture, join_all};
use trivet_base::catalog::{Directory, LevelRow, change};
use trivet_base::types::{Error, Level, NodeId, Reason, Release, Result, Timestamp};
use trivet_node::Node;
use trivet_node::peers::ask::{LevelAsk, Question};
use trivet_wire::admin::LevelReport;

use crate::catalog_writes::revisions::wait_for_revision;
use crate::catalog_writes::writer::{CatalogWriter, STEP_TIMEOUT};
use crate::handle::Control;
use crate::links::check_mirror_runners;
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
    /// Errors: `INVALID_REQUEST` if the build of a running node knows no higher level while this build does.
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
    let known = ask_nodes(node, &directory, None).await;

    // Once the store of the leader is marked, nodes with older builds are shut out, so they have no say.
    let level = directory.level().level;
    let oldest = known.iter().min_by_key(|&(_, newest)| newest);
    let (&id, &newest) = oldest.ok_or_else(|| Error::internal("the catalog lists no node that responds"))?;
    let newest = newest.max(node.member().peers().mark()).max(level);
    if newest == level && level < Level::NEWEST {
        let version = directory.node(id).map(|row| row.version.clone()).unwrap_or_default();
        return Err(Error::invalid(format!(
            "node {} runs {version}, which does not know {}: restart it with a newer build first",
            id.0,
            Level::NEWEST
        )));
    }

    // The migration of older data waits for no runner.
    if (Level::PREVIOUS..newest).contains(&level) && directory.mirror().is_some() {
        check_mirror_runners(node, newest).await?;
    }

    let report = LevelReport { level, newest, nodes: known.len() as u32 };
    if dry_run || newest == level {
        return Ok((report, directory.revision()));
    }

    set_level(writer, LevelRow { level, next: Some(newest) }).await?;
    // The leader's mark travels with its log entries, so each store that gets the new level has the mark.
    node.member().mark(newest)?;
    ask_nodes(node, &directory, Some(newest)).await;

    set_level(writer, LevelRow { level: newest, next: None }).await?;
    tracing::info!(level = newest.0, "raised the feature level of the cluster");
    Ok((LevelReport { level: newest, ..report }, writer.revision()))
}

/// Raises the level of data from before the previous release, on the leader of shard 0. Clients wait for that.
pub async fn migrate(writer: &CatalogWriter) -> Result<()> {
    let is_older = |directory: &Directory| directory.level().level < Level::PREVIOUS;
    let node = writer.node();

    // The cache of a new leader may be outdated, and only an operator may raise the level of the previous release.
    if is_older(&node.directory()) && is_older(&*writer.fresh_directory(node.clock().now() + STEP_TIMEOUT).await?) {
        upgrade_here(writer, UpgradeAsk { dry_run: false }).await?;
    }
    Ok(())
}

async fn set_level(writer: &CatalogWriter, row: LevelRow) -> Result<()> {
    let set = writer.write_if_due(|directory| {
        // Another request may have raised the level already.
        let is_done = directory.level().level >= row.required();
        if is_done { Ok(None) } else { change::set_level(directory, row) }
    });
    set.await.map(|_| ())
}

/// The newest level of each node that responds. With `mark`, the nodes first mark their stores.
async fn ask_nodes(node: &Node, directory: &Directory, mark: Option<Level>) -> BTreeMap<NodeId, Level> {
    let question = LevelAsk { mark };
    let asked = directory.nodes().map(|row| async {
        let answer = node.member().peers().ask(row.id, &question).await.ok()?;
        Some((row.id, answer.newest))
    });
    join_all(asked).await.into_iter().flatten().collect()
}

/// The result of a check against `directory`. A node that has lost its disk has no catalog at first, so its refusal is
/// only temporary.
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
    let is_earlier = |version: &str| Release::of_version(version).is_some_and(|it| it < Release::CURRENT);
    let earlier = directory.nodes().find(|row| is_earlier(&row.version));
    match (earlier, level < Level::NEWEST) {
        (Some(row), false) => Some(format!(
            "{} last ran {}, which does not know {level}: start it with {}",
            row.id,
            row.version,
            Release::VERSION
        )),
        (None, true) => Some(format!(
            "all nodes run {} or later, but the cluster is at {level}: `trivet cluster upgrade --dry-run` shows what \
             a higher one enables",
            Release::CURRENT
        )),
        (Some(_), true) | (None, false) => None,
    }
}
