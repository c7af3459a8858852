//! Checks and describes the families and owners of tables. `tables` and `alter` send their changes.

use std::time::Duration;

use futures::future::BoxFuture;
use trivet_base::catalog::Directory;
use trivet_base::catalog::change::{LocalityChange, unknown_table};
use trivet_base::runtime::timeout;
use trivet_base::text;
use trivet_base::types::{
    DeclaredLocality, Error, Partitioning, Reason, Result, TableDescriptor, TableId, is_mirrored,
};
use trivet_node::{Node, owners};
use trivet_projection::OwnerPath;
use trivet_wire::proto::v1::Locality;

use crate::catalog_writes::revisions::wait_for_newest;
use crate::handle::Control;
use crate::schema::owner_samples::OwnerSample;

/// How long a description waits for the shards. A client asks another node after two seconds.
const SHARDS_TIMEOUT: Duration = Duration::from_secs(1);
/// The number of rows in which a new owner is looked for, and the time for that.
const SAMPLE_ROWS: usize = 1_000;
const SAMPLE_TIME: Duration = Duration::from_secs(2);

impl Control {
    /// The family, the owner and the local views of a table. For a view: the owner of its source, and whether this view
    /// is local.
    ///
    /// Errors: `UNKNOWN_TABLE`, or the reason why the catalog could not be read.
    pub fn describe_locality<'a>(&'a self, name: &'a str) -> BoxFuture<'a, Result<Locality>> {
        Box::pin(describe(&self.node, name))
    }

    /// The owner of a table in this node's catalog cache, and the members of its family that `includes` accepts.
    pub fn declared_locality(&self, table: TableId, includes: impl Fn(&str) -> bool) -> DeclaredLocality {
        self.node.directory().declared_locality(table, includes)
    }

    /// Refuses a new owner that neither a view nor a sampled document has, because that is most likely a typing error.
    #[doc(hidden)]
    pub fn check_owner_occurs<'a>(&'a self, name: &'a str, change: &'a LocalityChange) -> BoxFuture<'a, Result<()>> {
        Box::pin(check_owner_occurs(&self.node, name, change))
    }
}

/// Checks a change before it goes to the leader of shard 0.
///
/// Errors: `NOT_READY` on a node without the catalog, which would skip the checks of owners.
pub fn check_change(node: &Node, change: &LocalityChange) -> Result<()> {
    change.new_owner().map(OwnerPath::parse).transpose()?;
    if *change != LocalityChange::default() && node.directory().cluster().is_none() {
        let text = "this node has not received the catalog yet: repeat the request, or ask another node";
        return Err(Error::new(Reason::NotReady, text));
    }
    Ok(())
}

/// Refuses to remove or replace an owner while a shard of its table is down. The views would become global at once, so
/// the fresh reads of all owners would fail. Foreign writes would still need their permits until the shard returns.
pub fn check_owner_can_end(node: &Node, name: &str, change: &LocalityChange) -> Result<()> {
    let directory = node.directory();
    let Some(table) = directory.table_by_name(name) else { return Ok(()) };
    let present = directory.locality(table.descriptor.id).and_then(|row| row.owner.as_deref());
    let ends_owner = change.owner.is_some() && present.is_some() && present != change.new_owner();
    if !ends_owner || change.is_copy {
        return Ok(());
    }

    let Some(down) = table.shards.iter().find(|shard| node.member().seems_down(shard)) else { return Ok(()) };
    let text = format!(
        "{} has no majority, and without its owner every fresh read of a view would need that shard; nothing was \
         changed: see `trivet cluster status`, and try again when the shard serves",
        node.member().name_shard(down.id)
    );
    Err(Error::new(Reason::NotEnoughNodes, text))
}

/// The views of a table that an owner can make local, each with the path of that owner.
pub fn views_by_owner(directory: &Directory, table: TableId) -> impl Iterator<Item = (&TableDescriptor, String)> {
    directory.tables().filter_map(move |entry| {
        let view = entry.descriptor.view.as_ref().filter(|view| view.sources == [table] && !view.is_automatic())?;
        Some((&entry.descriptor, owners::owner_path_of(view)?))
    })
}

async fn check_owner_occurs(node: &Node, name: &str, change: &LocalityChange) -> Result<()> {
    let Some(path) = change.new_owner().filter(|_| !change.is_copy) else { return Ok(()) };
    wait_for_newest(node).await?;
    check_change(node, change)?;

    // The catalog refuses other kinds of tables, with a better explanation.
    let directory = node.directory();
    let table = &directory.table_by_name(name).ok_or_else(|| unknown_table(name))?.descriptor;
    let is_suitable = table.partitioning == Partitioning::Hash && table.view.is_none() && is_mirrored(name);
    let is_present = directory.locality(table.id).is_some_and(|row| row.owner.as_deref() == Some(path));
    if !is_suitable || is_present || views_by_owner(&directory, table.id).any(|(_, own)| own == path) {
        return Ok(());
    }

    let sample = OwnerSample::take(node, name, path, SAMPLE_ROWS, SAMPLE_TIME).await;
    if sample.documents == 0 || sample.owned > 0 {
        return Ok(());
    }
    Err(Error::invalid(format!(
        "no document of {name} has a text or number at {path}, in a sample of {}: correct the path, or first create a \
         view with this `partition_by`",
        text::count(sample.documents, "document")
    )))
}

async fn describe(node: &Node, name: &str) -> Result<Locality> {
    wait_for_newest(node).await?;
    let directory = node.directory();
    let named = directory.table_by_name(name).ok_or_else(|| unknown_table(name))?;
    let table = match named.descriptor.view.as_ref().map(|view| &view.sources[..]) {
        Some(&[source]) => directory.table(source).unwrap_or(named),
        _ => named,
    };
    let id = table.descriptor.id;

    // Without the row, the table has never had an owner, so its shards have nothing to report.
    let Some(row) = directory.locality(id) else {
        return Ok(Locality { shards_answered: true, settled: true, ..Locality::default() });
    };
    let status = timeout(SHARDS_TIMEOUT, owners::status(node.member(), table)).await.and_then(Result::ok);

    let mut locality = Locality {
        owner: row.owner.clone(),
        family: directory.declared_locality(named.descriptor.id, |_| true).family.into_iter().collect(),
        resting: row.owner.is_some() && directory.fed_by(id).is_some(),
        shards_answered: status.is_some(),
        settled: status.as_ref().is_some_and(|status| status.is_settled),
        notices: status.as_ref().map_or(0, |status| status.notices as u64),
        ..Locality::default()
    };
    for (view, path) in views_by_owner(&directory, id) {
        if row.owner == Some(path) && [id, view.id].contains(&named.descriptor.id) {
            locality.suitable_views.push(view.name.clone());
            locality.settled &= locality.resting || !view.has_cuts();
            if status.as_ref().is_some_and(|status| status.local_views.contains(&view.id)) {
                locality.local_views.push(view.name.clone());
            }
        }
    }

    locality.suitable_views.sort();
    locality.local_views.sort();
    Ok(locality)
}
