//! Decides whether this build may open a store that an earlier release has written.
//!
//! A rolling upgrade starts only from the previous release, at its feature level, and without retired views. Every other
//! store opens only if no node of an earlier release runs. So a starting node reads its store without changing it, and
//! asks the other members for their builds. A member that does not answer counts as stopped. If it runs after all, the
//! mark of the store shuts it out (`membership::level`).
//!
//! Out of scope: the migration itself. The node marks its store when it opens it, and `control` raises the feature level
//! and rebuilds the views. Each of these steps continues after a crash.

use std::sync::Arc;

use futures::future::join_all;
use tokio::sync::mpsc;
use trivet_base::catalog::Directory;
use trivet_base::types::{Error, Level, NodeId, Reason, Release, Result, Timestamp, in_words};
use trivet_storage::Engine;

use super::node::member_options;
use super::options::NodeOptions;
use crate::membership::{Member, read_catalog};
use crate::peers::ask::{LevelAnswer, LevelAsk};

/// Fails if the node must not start with this store now. Writes nothing.
pub async fn check_upgrade(options: &NodeOptions, store: Arc<dyn Engine>) -> Result<()> {
    let marked = store.level();
    let (signs, _unread) = mpsc::channel(1);
    let member = Member::load(member_options(options), store, signs)?;
    if member.identity().is_none() {
        return Ok(());
    }

    // A node with a damaged catalog must still start, to have its store replaced.
    let catalog = read_catalog(&member, Timestamp::MAX).await.unwrap_or_else(|_| Directory::empty());
    let retired = retired_views(&catalog);
    // A node that has joined with this build is not upgraded now, and no view may keep it from starting again.
    let has_run_this_build = catalog.node(member.id()).is_some_and(|row| row.version == Release::VERSION);
    if marked >= Level::PREVIOUS && (retired.is_empty() || has_run_this_build) {
        return Ok(());
    }

    let builds = running_builds(&member, &catalog).await;
    if marked < Level::PREVIOUS { check_older_store(marked, &builds) } else { check_retired_views(&retired, &builds) }
}

fn retired_views(catalog: &Directory) -> Vec<String> {
    let tables = catalog.tables().map(|entry| &entry.descriptor);
    let retired = tables.filter(|table| table.view.as_ref().is_some_and(|view| view.edition.is_retired()));
    retired.map(|table| table.name.clone()).collect()
}

/// The answers of the other members that run.
async fn running_builds(member: &Member, catalog: &Directory) -> Vec<(NodeId, LevelAnswer)> {
    for row in catalog.nodes() {
        member.peers().set_address(row.id, &row.address);
    }

    let ask = async |node: NodeId| match member.peers().ask(node, &LevelAsk { mark: None }).await {
        Ok(answer) => Some((node, answer)),
        // The first release does not know the question.
        Err(error) if error.reason == Reason::InvalidRequest => {
            Some((node, LevelAnswer { newest: Level::FIRST, incarnation: member.incarnation(), active: None }))
        }
        Err(_) => None,
    };
    let found = member.look_around().await.members;
    join_all(found.into_keys().map(ask)).await.into_iter().flatten().collect()
}

/// Checks a store below the level of the previous release.
fn check_older_store(marked: Level, builds: &[(NodeId, LevelAnswer)]) -> Result<()> {
    if let Some(earlier) = name_earlier_builds(builds) {
        return Err(Error::invalid(format!(
            "this data is at {marked}, and {earlier} an earlier release, but a rolling upgrade starts only from {} \
             at {}. The data is unchanged: start this node with its former build, take a backup, stop all nodes, and \
             then start them with this build",
            Release::PREVIOUS,
            Level::PREVIOUS
        )));
    }

    // Every member of such a cluster has a newer mark. The mark that this store would get would spread to all of them.
    if builds.iter().any(|(_, build)| build.active == Some(Level::PREVIOUS)) {
        return Err(Error::invalid(format!(
            "this data is at {marked}, but its cluster is at {}, so the data directory is an old copy or was \
             decommissioned: start the node with an empty directory",
            Level::PREVIOUS
        )));
    }
    Ok(())
}

/// Checks a store of the previous release that has views which this build cannot maintain.
fn check_retired_views(views: &[String], builds: &[(NodeId, LevelAnswer)]) -> Result<()> {
    let Some(earlier) = name_earlier_builds(builds) else { return Ok(()) };
    Err(Error::invalid(format!(
        "{earlier} an earlier release, and this build cannot maintain views from before {}: {}. The data is \
         unchanged: start this node with its former build, run `trivet view rebuild NAME --wait` for each of these \
         views, and then repeat the upgrade",
        Release::PREVIOUS,
        in_words(views)
    )))
}

/// A phrase such as "nodes 2 and 3 run". `None` if all nodes run this build or a later one.
fn name_earlier_builds(builds: &[(NodeId, LevelAnswer)]) -> Option<String> {
    let earlier = builds.iter().filter(|(_, build)| build.newest < Level::NEWEST);
    let nodes: Vec<String> = earlier.map(|(node, _)| node.0.to_string()).collect();
    match nodes.as_slice() {
        [] => None,
        [node] => Some(format!("node {node} runs")),
        _ => Some(format!("nodes {} run", in_words(&nodes))),
    }
}

#[cfg(test)]
mod tests {
    use trivet_base::types::Incarnation;

    use super::*;

    fn build(node: u64, newest: Level, active: Option<Level>) -> (NodeId, LevelAnswer) {
        (NodeId(node), LevelAnswer { newest, incarnation: Incarnation(node), active })
    }

    #[test]
    fn an_older_store_opens_only_beside_nodes_that_migrate_or_have_migrated() {
        let check = |builds: &[_]| check_older_store(Level(4), builds).map_err(|error| error.message);
        assert_eq!(check(&[]), Ok(()));
        for active in [None, Some(Level(4)), Some(Level::NEWEST)] {
            assert_eq!(check(&[build(2, Level::NEWEST, active)]), Ok(()));
        }

        let rolling = check(&[build(2, Level(4), None), build(3, Level::PREVIOUS, None)]).unwrap_err();
        assert!(rolling.contains("nodes 2 and 3 run") && rolling.contains("stop all nodes"), "{rolling}");
        let left_behind = check(&[build(2, Level::NEWEST, Some(Level::PREVIOUS))]).unwrap_err();
        assert!(left_behind.contains("empty directory"), "{left_behind}");
    }

    #[test]
    fn retired_views_stop_only_a_rolling_upgrade() {
        let views = ["totals".to_owned()];
        assert!(check_retired_views(&views, &[build(2, Level::NEWEST, Some(Level::PREVIOUS))]).is_ok());
        let refused = check_retired_views(&views, &[build(2, Level::PREVIOUS, None)]).unwrap_err().message;
        assert!(refused.contains("totals") && refused.contains("trivet view rebuild"), "{refused}");
    }
}
