//! Changes the settings of the cluster, and collects the values that the nodes use.
//!
//! The node that receives a request checks its keys and values, and the leader of shard 0 stores them. A request states
//! the desired values, so a repeat succeeds and changes nothing.

use std::collections::BTreeMap;
use std::time::Duration;

use futures::future::BoxFuture;
use trivet_base::catalog::change;
use trivet_base::runtime::timeout;
use trivet_base::types::{Error, NodeId, Reason, Result, Timestamp};
use trivet_node::peers::ask::Question;
use trivet_node::{Node, SettingValues};
use trivet_wire::admin::{ChangedSetting, NodeSetting, Setting, SettingsChange, SettingsOutcome, SettingsReport};

use crate::catalog_writes::revisions::wait_for_newest;
use crate::catalog_writes::writer::CatalogWriter;
use crate::handle::Control;
use crate::requests::{ask_leader, gather};

/// How long a report waits for the catalog. It is shorter than the time for which [`gather`] waits for a node.
const CATALOG_WAIT: Duration = Duration::from_secs(1);

/// Values by key; `None` for a key without a stored value.
type Values = BTreeMap<String, Option<String>>;

/// A request between nodes to store checked values.
#[derive(Clone, Debug, serde::Serialize, serde::Deserialize)]
pub struct SettingsAsk {
    values: Values,
    dry_run: bool,
}

impl Question for SettingsAsk {
    const KIND: &'static str = "settings";
    /// The previous values, and a revision with the new ones.
    type Answer = (Values, Timestamp);
}

/// Asks a node for its values, after a short wait for this revision of the catalog.
#[derive(Clone, Copy, Debug, serde::Serialize, serde::Deserialize)]
pub struct ValuesAsk(Timestamp);

impl Question for ValuesAsk {
    const KIND: &'static str = "setting_values";
    type Answer = NodeValues;
}

/// The response to [`ValuesAsk`].
#[derive(Clone, Debug, serde::Serialize, serde::Deserialize)]
pub struct NodeValues {
    node: NodeId,
    has_revision: bool,
    values: BTreeMap<String, SettingValues>,
}

impl NodeValues {
    /// Whether the node uses these values. A node of another release may not know a key, or refuse a value.
    fn follows(&self, stored: &Values) -> bool {
        let uses = |key, value: &String| self.values.get(key).is_some_and(|own| own.effective == *value);
        self.has_revision && stored.iter().all(|(key, value)| value.as_ref().is_none_or(|value| uses(key, value)))
    }
}

impl Control {
    /// The settings that can change without a restart, with the values of the nodes that respond. Needs no quorum.
    pub fn settings(&self) -> BoxFuture<'_, Result<SettingsReport>> {
        Box::pin(settings(&self.node))
    }

    /// The settings that the cluster stores, with every change that was acknowledged before the call.
    pub fn stored_settings(&self) -> BoxFuture<'_, Result<SettingsReport>> {
        Box::pin(stored_settings(&self.node))
    }

    /// Sets and resets settings, all together or not at all, and waits until the nodes that respond use them.
    ///
    /// Errors: `INVALID_REQUEST` with the key and the reason.
    pub fn change_settings(&self, change: SettingsChange) -> BoxFuture<'_, Result<SettingsOutcome>> {
        Box::pin(change_settings(&self.node, change))
    }
}

/// Sets and resets settings, all together or not at all.
pub async fn change_settings(node: &Node, change: SettingsChange) -> Result<SettingsOutcome> {
    let question = SettingsAsk { values: checked(node, &change)?, dry_run: change.dry_run };
    let (mut before, revision) = ask_leader(node, &question).await?;
    let mut pending_nodes = Vec::new();
    if !change.dry_run {
        let (answers, silent) = gather(node, &ValuesAsk(revision)).await;
        let behind = answers.iter().filter(|answer| !answer.follows(&question.values)).map(|answer| answer.node);
        pending_nodes.extend(behind.chain(silent).map(|id| id.0));
        pending_nodes.sort_unstable();
    }

    let changed = |(key, after)| ChangedSetting { before: before.remove(&key).flatten(), key, after };
    Ok(SettingsOutcome { changes: question.values.into_iter().map(changed).collect(), pending_nodes })
}

fn checked(node: &Node, change: &SettingsChange) -> Result<Values> {
    let configuration = node.tuning().configuration()?;
    let directory = node.directory();
    let mut values = Values::new();

    for key in &change.reset {
        // A newer release may have stored a key that this one does not know.
        if directory.setting(key).is_none() {
            configuration.check(key, None)?;
        }
        values.insert(key.clone(), None);
    }

    for (key, value) in &change.set {
        values.insert(key.clone(), configuration.check(key, Some(value))?);
    }
    Ok(values)
}

/// Writes the change, on the leader of shard 0.
pub async fn change_here(writer: &CatalogWriter, question: SettingsAsk) -> Result<(Values, Timestamp)> {
    let mut before = Values::new();
    let written = writer.write_if_due(|directory| {
        before = question.values.keys().map(|key| (key.clone(), directory.setting(key).map(str::to_owned))).collect();
        Ok(change::set_settings(directory, &question.values)?.filter(|_| !question.dry_run))
    });
    written.await?;
    Ok((before, writer.revision()))
}

/// Reports the values of this node.
pub async fn values_here(node: &Node, ValuesAsk(revision): ValuesAsk) -> Result<NodeValues> {
    let has_revision = timeout(CATALOG_WAIT, node.member().wait_for_revision(revision)).await.is_some();
    Ok(NodeValues { node: node.id(), has_revision, values: node.tuning().configuration()?.values() })
}

/// The values that the cluster stores, with every change that was acknowledged before the call.
pub async fn stored_settings(node: &Node) -> Result<SettingsReport> {
    wait_for_newest(node).await?;
    Ok(SettingsReport { settings: cached(node).into_values().collect(), ..SettingsReport::default() })
}

/// All settings, with the values of the nodes that respond.
pub async fn settings(node: &Node) -> Result<SettingsReport> {
    let stale = !matches!(timeout(CATALOG_WAIT, wait_for_newest(node)).await, Some(Ok(())));
    if node.directory().cluster().is_none() {
        return Err(Error::new(Reason::NotReady, "this node has not read the catalog yet; use another node"));
    }

    let mut settings = cached(node);
    let (answers, silent) = gather(node, &ValuesAsk(node.directory().revision())).await;
    for answer in answers {
        for (key, SettingValues { effective, configured }) in answer.values {
            let setting = settings.entry(key.clone()).or_insert_with(|| Setting { key, ..Setting::default() });
            setting.nodes.push(NodeSetting { node: answer.node.0, effective, configured });
        }
    }

    let silent_nodes = silent.into_iter().map(|id| id.0).collect();
    Ok(SettingsReport { settings: settings.into_values().collect(), silent_nodes, stale })
}

/// The settings in this node's catalog cache.
fn cached(node: &Node) -> BTreeMap<String, Setting> {
    let setting = |key: &str, value: &str| Setting { key: key.into(), value: Some(value.into()), nodes: Vec::new() };
    node.directory().settings().map(|(key, value)| (key.to_owned(), setting(key, value))).collect()
}
