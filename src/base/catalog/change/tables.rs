//! Creates, changes and drops tables and views.

use std::sync::Arc;

use bytes::Bytes;

use super::links::refuse_linked;
use super::locality::{LocalityChange, change_locality};
use super::migrations::drop_automatic_replacement;
use super::sets::{complete_lists, mark, refuse_protected, refuse_reserved};
use super::{Draft, Write};
use crate::catalog::directory::{Directory, TableEntry};
use crate::catalog::rows::{Counter, HistoryRow, RowKey, encode_row};
use crate::keyspace::Layout;
use crate::types::{
    Action, Error, NodeId, Operation, Partitioning, Reason, ReplicaDescriptor, ReplicaId, ReplicaRole, Result,
    SetMember, ShardDescriptor, ShardId, Slot, TableDescriptor, TableId, TableState, ViewDescriptor, check_table_name,
};

/// Maximum number of shards of a new table.
pub const SHARDS_MAX: usize = crate::types::SHARDS_MAX as usize;
// One write creates the rows of all shards, and it must have room for other rows too.
const _: () = assert!(SHARDS_MAX <= super::CHANGE_MAX / 2);

/// Maximum number of voters of a shard. Seven voters survive three failures; more would only slow down every write.
pub const REPLICATION_MAX: u32 = 7;

/// Maximum number of learners of a shard. The leader sends every entry to each of them.
pub const READ_REPLICAS_MAX: u32 = 16;

/// Maximum number of shard rows deleted by one write. Each takes a condition and an operation.
pub const REMOVALS_MAX: usize = super::CHANGE_MAX / 4;

/// A recovery by 0.3.0 could set the next table id beyond the reserved ones. The ids then continue here, far above all
/// that a cluster has used.
const REPAIRED_TABLE_ID: u64 = 1 << 31;

/// A request for a new table.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NewTable {
    /// A name that no table has, unless `empties` is set.
    pub name: String,
    /// How the table's keys are partitioned.
    pub partitioning: Partitioning,
    /// Hash tables: the number of shards. Range tables: 0, or the number of split points plus one.
    pub shards: u32,
    /// Range tables: the keys at which shards begin.
    pub split_points: Vec<Bytes>,
    /// Voters per shard at creation.
    pub replication: u32,
    /// Voters per shard once there are enough nodes. At least as many as at creation.
    pub desired_replication: u32,
    /// Learners per shard, which serve reads.
    pub read_replicas: u32,
    /// The zone that is preferred for the learners.
    pub read_replica_zone: Option<String>,
    /// How long replaced versions stay readable, in milliseconds.
    pub history_ms: u64,
    /// Time to live, in milliseconds, of writes that name none. 0 means the same as `None`.
    pub default_ttl_ms: Option<u64>,
    /// For a view: its definition and sources. A view is a hash table.
    pub view: Option<ViewDescriptor>,
    /// Whether the new table takes the place of the one with the same name, which is dropped in the same write.
    pub empties: bool,
    /// The set that the table joins. Without one, it inherits the mark of the table that it empties.
    pub set: Option<SetMember>,
}

/// A new table, as it will be once its write has taken effect.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Creation {
    /// The table's catalog row, with its new id.
    pub table: TableDescriptor,
    /// The table's shards in key order.
    pub shards: Vec<ShardDescriptor>,
    /// The write that creates the table.
    pub write: Write,
}

impl Creation {
    /// Also records where the history of the table begins.
    pub fn dated(mut self, history: HistoryRow) -> Creation {
        let action = Action::Put { value: encode_row(&history), ttl_ms: None };
        self.write.operations.push(Operation { key: RowKey::History(self.table.id).encode(), action });
        self
    }
}

/// Records that a table takes the place of another one. Its name then has no history before this change.
pub(super) fn restart_history(draft: &mut Draft<'_>, table: TableId) {
    draft.put(&RowKey::History(table), &HistoryRow { created: draft.directory.created(table), replaces: true });
}

/// Creates a table with its shards and their desired replicas. For each shard, `place` chooses `replication` distinct
/// nodes for the voters, the preferred leader first, and then `read_replicas` other nodes for the learners. The voters
/// bootstrap the group; the learners join after that.
///
/// The write takes effect only if the rows of all chosen nodes are unchanged. So no replica is placed on a data
/// directory that was lost in the meantime.
pub fn create_table(
    directory: &Directory,
    request: &NewTable,
    place: impl FnOnce(&[ShardId]) -> Result<Vec<Vec<NodeId>>>,
) -> Result<Creation> {
    create_table_cut_at(directory, request, &LocalityChange::default(), &[], place)
}

/// Like [`create_table`], and cuts the last shard of a hash table before each of these ascending slots. The cuts count
/// as automatic splits, so merges may undo them. The table gets this family and owner, or inherits those of the table
/// that it empties.
pub fn create_table_cut_at(
    directory: &Directory,
    request: &NewTable,
    locality: &LocalityChange,
    cuts: &[Slot],
    place: impl FnOnce(&[ShardId]) -> Result<Vec<Vec<NodeId>>>,
) -> Result<Creation> {
    check_table_name(&request.name)?;
    let former = if request.empties { Some(droppable(directory, &request.name)?) } else { None };
    if former.is_none() && directory.name_is_taken(&request.name) {
        return Err(name_taken(directory, request));
    }
    match former {
        Some(former) => refuse_protected(directory, former, "be emptied")?,
        None => refuse_reserved(directory, &request.name)?,
    }

    check_settings(request)?;

    let mut draft = Draft::new(directory);
    if let Some(view) = &request.view {
        rely_on_sources(&mut draft, view)?;
    }

    let mut table = TableDescriptor {
        id: allocate_table_id(&mut draft)?,
        name: request.name.clone(),
        partitioning: request.partitioning.clone(),
        replication: request.replication,
        desired_replication: Some(request.desired_replication),
        read_replicas: request.read_replicas,
        read_replica_zone: request.read_replica_zone.clone(),
        history_ms: request.history_ms,
        default_ttl_ms: default_ttl(request.default_ttl_ms, request.view.is_some())?,
        state: TableState::Ready,
        view: request.view.clone(),
        set: None,
    };
    mark(directory, &mut table, request.set.clone().or_else(|| former?.set.clone()))?;
    complete_lists(&mut draft, std::slice::from_mut(&mut table))?;
    change_locality(&mut draft, &table, former.map_or(table.id, |former| former.id), locality)?;

    let layout = Layout::of(&table);
    let mut ranges = layout.initial_ranges(request.shards, &request.split_points)?;
    let requested = ranges.len();
    for &slot in cuts {
        let (start, end) = ranges.pop().expect("a table has a shard");
        let at = layout.cut_before_slot(slot)?;
        layout.check_cut(&start, &end, &at)?;
        ranges.extend([(start, at.clone()), (at, end)]);
    }

    let ids: Vec<ShardId> = ranges.iter().map(|_| ShardId(draft.take(Counter::Shard))).collect();
    let placed = place(&ids)?;
    if placed.len() != ids.len() {
        return Err(Error::internal("placement did not choose nodes for every shard"));
    }

    // One write drops the emptied table and passes its name on, so the name is never free.
    if let Some(former) = former {
        draft.put(&RowKey::Table(former.id), &TableDescriptor { state: TableState::Dropping, ..former.clone() });
    }
    draft.put(&RowKey::Table(table.id), &table);
    draft.put(&RowKey::TableName(table.name.clone()), &table.id);

    let mut shards = Vec::with_capacity(ids.len());
    for ((id, (start, end)), nodes) in ids.into_iter().zip(ranges).zip(placed) {
        let replicas = initial_replicas(&mut draft, &nodes, request)?;
        let voters = replicas.iter().filter(|replica| replica.role == ReplicaRole::Voter);
        let founders = voters.map(|replica| replica.id).collect();
        let range = (start.to_vec(), end.to_vec());
        let mut shard = ShardDescriptor { founders, ..ShardDescriptor::new(id, table.id, range, replicas) };
        shard.unasked = shards.len() >= requested;
        draft.put_fresh(&RowKey::Shard(table.id, id), &shard);
        shards.push(shard);
    }

    Ok(Creation { table, shards, write: draft.finish()? })
}

/// The error for a new table or view whose name is in use.
fn name_taken(directory: &Directory, request: &NewTable) -> Error {
    if let Some(former) = request.view.as_ref().and_then(|view| directory.descriptor(view.replaces?)) {
        let former = &former.name;
        let name = &request.name;
        let text = format!("{former} is being replaced already: wait until {name} has taken its place, or drop {name}");
        return Error::new(Reason::TableExists, text);
    }
    Error::new(Reason::TableExists, format!("there is a table {} already", request.name))
}

/// Checks the parts of a request that do not depend on the catalog.
fn check_settings(request: &NewTable) -> Result<()> {
    if request.replication == 0 || request.replication > REPLICATION_MAX {
        return Err(Error::invalid(format!("a shard has 1 to {REPLICATION_MAX} voters, not {}", request.replication)));
    }
    if request.read_replicas > READ_REPLICAS_MAX {
        return Err(Error::invalid(format!("a shard has at most {READ_REPLICAS_MAX} read replicas")));
    }
    if request.partitioning == (Partitioning::Range { group_delimiter: Some(String::new()) }) {
        return Err(Error::invalid("the group delimiter is empty: leave it out for a table without groups"));
    }
    if request.shards as usize > SHARDS_MAX || request.split_points.len() >= SHARDS_MAX {
        return Err(Error::invalid(format!("a table is created with at most {SHARDS_MAX} shards")));
    }
    Ok(())
}

pub(super) fn allocate_table_id(draft: &mut Draft<'_>) -> Result<TableId> {
    if draft.directory.next_id(Counter::Table) > u64::from(TableId::RESERVED) {
        draft.counters.insert(Counter::Table, REPAIRED_TABLE_ID);
    }
    let id = u32::try_from(draft.take(Counter::Table)).ok().filter(|&id| id < TableId::RESERVED);
    id.map(TableId).ok_or_else(|| Error::internal("all table ids are used up"))
}

/// Checks a requested default time to live, and returns what the descriptor stores. 0 stands for none.
pub(super) fn default_ttl(ttl_ms: Option<u64>, is_view: bool) -> Result<Option<u64>> {
    let Some(ttl_ms) = ttl_ms.filter(|&ttl_ms| ttl_ms > 0) else { return Ok(None) };
    if is_view {
        return Err(Error::invalid("a view has no time to live of its own: set it on the view's sources"));
    }
    Ok(Some(ttl_ms))
}

/// Checks the sources of a view: they must be tables that serve requests, and not views. So views cannot form a cycle,
/// and each is derived directly from stored data.
fn rely_on_sources(draft: &mut Draft<'_>, view: &ViewDescriptor) -> Result<()> {
    for &source in &view.sources {
        let serving = draft.directory.descriptor(source).filter(|row| row.state == TableState::Ready);
        let Some(row) = serving else {
            return Err(Error::new(Reason::UnknownTable, format!("a source of the view, {source}, was dropped")));
        };

        if row.view.is_some() {
            let text = format!("{} is a view and cannot be a source: use the tables that it is derived from", row.name);
            return Err(Error::invalid(text));
        }
        if source == TableId::SYSTEM {
            return Err(Error::invalid("the system table holds no documents, so no view can be derived from it"));
        }
        // The write fails if the source is dropped in the meantime.
        draft.rely_on(&RowKey::Table(source));
    }
    Ok(())
}

/// The name under which the replacement of a view is built.
pub fn name_of_next(view: &str) -> String {
    format!("{view}{NEXT}")
}

/// Suffix of the name under which the replacement of a view is built.
pub(super) const NEXT: &str = ".next";

/// Finds a view by its name.
///
/// Errors: `UNKNOWN_TABLE`; `INVALID_REQUEST` if it is an ordinary table.
pub fn view_named<'a>(directory: &'a Directory, name: &str) -> Result<&'a Arc<TableEntry>> {
    let Some(entry) = directory.table_by_name(name) else {
        return Err(Error::new(
            Reason::UnknownTable,
            format!("there is no view '{name}'; `trivet view list` shows them"),
        ));
    };
    match entry.descriptor.view {
        Some(_) => Ok(entry),
        None => Err(Error::invalid(format!("{name} is a table, not a view"))),
    }
}

/// Replaces a view by the one that was built to replace it. The new view becomes ready and gets the former view's name and
/// mark, and the former view is dropped. If the former view was dropped in the meantime, the new one gets the name only if no
/// other table has it; otherwise it keeps its own name. Returns the new view's name.
pub fn replace_former_view(directory: &Directory, next: TableId) -> Result<(String, Write)> {
    let descriptor = directory.descriptor(next).filter(|row| row.state == TableState::Ready).cloned();
    let gone = || Error::new(Reason::UnknownTable, format!("{next} was dropped"));
    take_place(directory, descriptor.ok_or_else(gone)?)
}

/// Like [`replace_former_view`], and stores this descriptor of the replacement.
pub(super) fn take_place(directory: &Directory, mut descriptor: TableDescriptor) -> Result<(String, Write)> {
    let next = descriptor.id;
    let Some(view) = &mut descriptor.view else {
        return Err(Error::invalid(format!("{} is a table, not a view", descriptor.name)));
    };

    view.ready = true;
    view.rebuilding = false;
    let former = view.replaces.take();

    // The view takes the name only from the view that it replaces, or if the name is free.
    let mut draft = Draft::new(directory);
    let final_name = descriptor.name.strip_suffix(NEXT).unwrap_or(&descriptor.name).to_owned();
    let holder = directory.named(&final_name);
    if holder.is_none() || holder == former {
        if let Some(former) = former.and_then(|former| directory.descriptor(former)).filter(|_| holder.is_some()) {
            let dropping = TableDescriptor { state: TableState::Dropping, ..former.clone() };
            draft.put(&RowKey::Table(dropping.id), &dropping);
            descriptor.set = dropping.set;
        }
        draft.delete(&RowKey::TableName(descriptor.name.clone()));
        draft.put(&RowKey::TableName(final_name.clone()), &next);
        restart_history(&mut draft, next);
        descriptor.name = final_name;
    }

    draft.put(&RowKey::Table(next), &descriptor);
    Ok((descriptor.name, draft.finish()?))
}

/// Marks a view ready after a comparison found it equal to its sources. If it was built to replace another view, it
/// also takes that view's place. `seen` is the view's row at the start of the comparison. Returns the view's name.
///
/// `None` if the row has changed since: the view was dropped, paused, marked ready or marked as rebuilding, so the
/// result of the comparison is void.
pub fn mark_ready(directory: &Directory, seen: &TableDescriptor) -> Result<Option<(String, Write)>> {
    let now = directory.descriptor(seen.id).filter(|now| now.state == TableState::Ready && now.view == seen.view);
    let Some(now) = now else { return Ok(None) };

    if now.view.as_ref().is_some_and(|view| view.replaces.is_some()) {
        return replace_former_view(directory, now.id).map(Some);
    }
    let (table, write) = change_view(directory, &now.name, |view| {
        view.ready = true;
        view.rebuilding = false;
    })?;
    Ok(write.map(|write| (table.name, write)))
}

/// Applies `change` to the descriptor of a view. Returns the new descriptor, and the write if anything changes.
pub fn change_view(
    directory: &Directory,
    name: &str,
    change: impl FnOnce(&mut ViewDescriptor),
) -> Result<(TableDescriptor, Option<Write>)> {
    let entry = view_named(directory, name)?;
    let mut descriptor = entry.descriptor.clone();
    let Some(view) = &mut descriptor.view else {
        return Err(Error::invalid(format!("{name} is a table, not a view")));
    };
    change(view);
    if descriptor == entry.descriptor {
        return Ok((descriptor, None));
    }

    let mut draft = Draft::new(directory);
    draft.put(&RowKey::Table(descriptor.id), &descriptor);
    Ok((descriptor, Some(draft.finish()?)))
}

/// Creates the replicas of a new shard on these nodes, voters first. The list keeps this order, because a replacement
/// takes the position of the replica that it replaces.
fn initial_replicas(draft: &mut Draft<'_>, nodes: &[NodeId], request: &NewTable) -> Result<Vec<ReplicaDescriptor>> {
    let voters = request.replication as usize;
    let learners = request.read_replicas as usize;
    if nodes.len() != voters + learners {
        let text = format!("placement chose {} nodes for {voters} voters and {learners} learners", nodes.len());
        return Err(Error::internal(text));
    }

    let mut replicas: Vec<ReplicaDescriptor> = Vec::with_capacity(nodes.len());
    for &node in nodes {
        let Some(row) = draft.directory.node(node) else {
            return Err(Error::internal(format!("placement chose {node}, which is not a member of the cluster")));
        };
        if replicas.iter().any(|replica| replica.node == node) {
            return Err(Error::internal(format!("placement chose {node} twice for one shard")));
        }

        // The write fails if the node gets another data directory meanwhile.
        let incarnation = row.incarnation;
        draft.rely_on(&RowKey::Node(node));
        let id = ReplicaId(draft.take(Counter::Replica));
        let role = if replicas.len() < voters { ReplicaRole::Voter } else { ReplicaRole::Learner };
        replicas.push(ReplicaDescriptor { id, node, incarnation, role });
    }
    Ok(replicas)
}

/// The error for a name that no table has.
pub fn unknown_table(name: &str) -> Error {
    Error::new(Reason::UnknownTable, format!("there is no table {name}; `trivet table list` shows them"))
}

/// Finds a table that may be dropped: not the system table, and none that views or links need.
fn droppable<'a>(directory: &'a Directory, name: &str) -> Result<&'a TableDescriptor> {
    let descriptor = directory.named(name).and_then(|id| directory.descriptor(id));
    let descriptor = descriptor.ok_or_else(|| unknown_table(name))?;
    if descriptor.id == TableId::SYSTEM {
        return Err(Error::new(
            Reason::ReadOnlyTable,
            "the system table holds the state of the cluster and cannot be dropped",
        ));
    }

    refuse_linked(directory, descriptor)?;
    let derived: Vec<&str> = (directory.tables())
        .filter(|entry| entry.descriptor.view.as_ref().is_some_and(|view| view.sources.contains(&descriptor.id)))
        .map(|entry| entry.descriptor.name.as_str())
        .collect();
    if !derived.is_empty() {
        let text = format!("views are derived from {name}: drop {} first", derived.join(", "));
        return Err(Error::new(Reason::TableInUse, text));
    }
    Ok(descriptor)
}

/// Begins to drop a table: it no longer serves requests, and its name is free. [`finish_drop`] does the rest.
pub fn drop_table(directory: &Directory, name: &str) -> Result<(TableId, Write)> {
    let descriptor = droppable(directory, name)?;
    let mut draft = Draft::new(directory);
    let dropping = TableDescriptor { state: TableState::Dropping, ..descriptor.clone() };
    draft.put(&RowKey::Table(dropping.id), &dropping);
    draft.delete(&RowKey::TableName(name.to_owned()));
    drop_automatic_replacement(&mut draft, descriptor);
    Ok((dropping.id, draft.finish()?))
}

/// Deletes the rows of a table that is being dropped: up to [`REMOVALS_MAX`] shard rows at a time, and the table's row
/// with the last of them. Call it again until the table's row is gone. The nodes delete the replicas of shards that
/// have no row.
pub fn finish_drop(directory: &Directory, table: TableId) -> Result<Write> {
    match directory.descriptor(table) {
        None => return Err(Error::new(Reason::UnknownTable, format!("there is no table {table}"))),
        Some(row) if row.state != TableState::Dropping => {
            return Err(Error::invalid(format!("table {} is not being dropped", row.name)));
        }
        Some(_) => {}
    }

    let mut draft = Draft::new(directory);
    let mut shards = directory.shards_of(table);
    for shard in shards.by_ref().take(REMOVALS_MAX) {
        draft.delete(&RowKey::Shard(table, shard.id));
    }

    // The table's row goes last, because it marks the drop as unfinished.
    if shards.next().is_some() {
        draft.rely_on(&RowKey::Table(table));
    } else {
        draft.delete(&RowKey::Table(table));
        for key in [RowKey::History(table), RowKey::Locality(table)] {
            if directory.version(&key).is_some() {
                draft.delete(&key);
            }
        }
    }
    draft.finish()
}
