//! Changes the family and the owner of a table, in the write that creates or alters it.

use super::Draft;
use super::tables::{allocate_table_id, unknown_table};
use crate::catalog::rows::{LocalityRow, RowKey};
use crate::types::{Error, Partitioning, QUEUE_TABLE_PREFIX, Result, TableDescriptor, TableId};

/// Maximum number of tables in a family. One shard of each table moves whenever one of them does.
pub const FAMILY_TABLES_MAX: usize = 32;

/// A change of a table's family and owner. `None` keeps a setting, and an empty text removes it.
#[derive(Clone, Debug, Default, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
#[serde(default)]
pub struct LocalityChange {
    /// The table whose family this one joins. The other members of its present family do not follow it.
    pub beside: Option<String>,
    /// The path of the owner. The caller checks its syntax.
    pub owner: Option<String>,
    /// Whether the change copies what a backup or a primary has. The members may then differ in their replication.
    pub is_copy: bool,
}

impl LocalityChange {
    /// The path of the owner, if the change sets one.
    pub fn new_owner(&self) -> Option<&str> {
        self.owner.as_deref().filter(|path| !path.is_empty())
    }
}

/// Writes the row of `table` if it changes. The change starts from the row of `origin`, which is the table itself or
/// the one that it empties.
pub(super) fn change_locality(
    draft: &mut Draft<'_>,
    table: &TableDescriptor,
    origin: TableId,
    change: &LocalityChange,
) -> Result<()> {
    let directory = draft.directory;
    let mut row = directory.locality(origin).cloned().unwrap_or_default();
    if origin != table.id {
        draft.rely_on(&RowKey::Locality(origin));
    }

    if change.owner.is_some() {
        check_kind(table, "have an owner")?;
        if table.name.starts_with(QUEUE_TABLE_PREFIX) && change.new_owner().is_some() {
            return Err(Error::invalid(format!(
                "{} holds a queue and cannot have an owner: name a table of documents",
                table.name
            )));
        }
        row.owner = change.new_owner().map(str::to_owned);
    }
    if let Some(other) = &change.beside {
        check_kind(table, "be in a family")?;
        row.family = if other.is_empty() { None } else { Some(join(draft, table, other, change.is_copy)?) };
    }

    if row != directory.locality(table.id).cloned().unwrap_or_default() {
        // Without this condition, a drop in between would leave the row behind.
        draft.rely_on(&RowKey::Table(table.id));
        draft.put(&RowKey::Locality(table.id), &row);
    }
    Ok(())
}

/// Returns the family of the table `name` if `table` can join it. Creates the family if there is none.
fn join(draft: &mut Draft<'_>, table: &TableDescriptor, name: &str, is_copy: bool) -> Result<TableId> {
    let directory = draft.directory;
    if name == table.name || directory.named(name) == Some(table.id) {
        return Err(Error::invalid(format!("{name} cannot be beside itself: name another table")));
    }
    let other = &directory.table_by_name(name).ok_or_else(|| unknown_table(name))?.descriptor;
    check_kind(other, "be in a family")?;
    if !is_copy {
        check_replication(table, other)?;
    }

    draft.rely_on(&RowKey::Table(other.id));
    draft.rely_on(&RowKey::Locality(other.id));
    let row = directory.locality(other.id).cloned().unwrap_or_default();
    let Some(family) = row.family else {
        // The id of a member would not do: that table can leave, and then begin another family.
        let family = allocate_table_id(draft)?;
        draft.put(&RowKey::Locality(other.id), &LocalityRow { family: Some(family), ..row });
        return Ok(family);
    };

    if directory.tables_of_family(family).filter(|member| member.id != table.id).count() >= FAMILY_TABLES_MAX {
        return Err(Error::invalid(format!(
            "the family of {name} is full with {FAMILY_TABLES_MAX} tables: take one out with `trivet table alter TABLE \
             --no-family`"
        )));
    }
    Ok(family)
}

/// Only the hash tables of users have a locality. `wanted` completes the words "cannot …".
fn check_kind(table: &TableDescriptor, wanted: &str) -> Result<()> {
    let (kind, advice) = if table.id == TableId::SYSTEM || table.name.starts_with("trivet.") {
        ("a table of the cluster itself", "name one of your own tables")
    } else if table.view.is_some() {
        ("a view", "name its source, which the view follows")
    } else if table.partitioning != Partitioning::Hash {
        ("a range table", "use a hash table")
    } else {
        return Ok(());
    };
    Err(Error::invalid(format!("{} is {kind} and cannot {wanted}: {advice}", table.name)))
}

/// Shards share a Raft group only if they have the same members.
fn check_replication(table: &TableDescriptor, other: &TableDescriptor) -> Result<()> {
    let numbers = [
        ("voters", table.desired_voters(), other.desired_voters()),
        ("read replicas", table.read_replicas, other.read_replicas),
    ];
    match numbers.into_iter().find(|(_, own, theirs)| own != theirs) {
        None => Ok(()),
        Some((what, own, theirs)) => Err(Error::invalid(format!(
            "the tables of a family need the same number of {what}, but {} has {own} and {} has {theirs}: change one",
            table.name, other.name
        ))),
    }
}
