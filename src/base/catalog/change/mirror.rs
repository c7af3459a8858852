//! Writes a change of the mirror row together with its consequences for other rows.

use super::links::pause_links;
use super::{Draft, Write};
use crate::catalog::directory::Directory;
use crate::catalog::mirror::FORMER_PRIMARY;
use crate::catalog::rows::{Counter, RowKey};
use crate::types::{
    Error, LinkId, MirrorChange, MirrorFacts, MirrorRow, Reason, Result, TableDescriptor, TableState, Timestamp,
};

/// Minimum step of [`MirrorRow::keep_from`] in milliseconds, so that a mirror causes few changes of the catalog.
const KEEP_STEP_MS: u64 = 60_000;
/// Maximum number of tables that one write discards.
const DISCARDS_MAX: usize = 200;
/// The range in which the table ids of a mirror start. The cluster id selects the position in the range.
const FIRST_TABLE_IDS: std::ops::Range<u64> = 100_000_000..900_000_000;

/// Changes the mirror row, which the caller has `seen` with this link. Returns the next row, and the write unless
/// nothing changes. [`MirrorChange::Discard`] must be repeated until no row is left.
///
/// Errors: those of [`MirrorChange::apply`]; `INVALID_REQUEST` for a new mirror with tables;
/// `TABLE_IN_USE` if a link needs a table that would be discarded.
pub fn change_mirror(
    directory: &Directory,
    seen: LinkId,
    change: &MirrorChange,
    facts: MirrorFacts,
) -> Result<(Option<MirrorRow>, Option<Write>)> {
    let row = directory.mirror();
    let mut draft = Draft::new(directory);
    let mut next = change.apply(row, seen, facts)?;
    if let Some(next) = &mut next {
        next.drops.retain(|&table| directory.table(table).is_some());
    }

    // The consequences for other rows take effect in the same write as the new role.
    match (row, &next) {
        (None, Some(new)) if !new.is_primary() => {
            require_empty(&mut draft)?;
            separate_table_ids(&mut draft, facts);
        }
        (Some(old), Some(new)) if new.is_primary() && new.term > old.term => take_over(&mut draft, old, new),
        (Some(old), None) if old.superseded => pause_links(&mut draft),
        (Some(_), Some(_)) if *change == MirrorChange::Discard => {
            discard_tables(&mut draft)?;
            // The row stays until a repeat finds no table left.
            next = next.filter(|_| !draft.is_empty());
        }
        _ => {}
    }

    match &next {
        _ if next.as_ref() == row && draft.is_empty() => return Ok((next, None)),
        Some(next) => draft.put(&RowKey::Mirror, next),
        None => draft.delete(&RowKey::Mirror),
    }
    Ok((next, Some(draft.finish()?)))
}

/// Releases the history before the version that the role with this link still needs, if that frees at least a minute.
/// Returns `None` if nothing changes.
pub fn advance_mirror(directory: &Directory, link: LinkId, needed: Timestamp) -> Result<Option<Write>> {
    let keep_from = MirrorRow::with_margin(needed);
    let is_due = |row: &&MirrorRow| row.link == link && keep_from.millis() >= row.keep_from.millis() + KEEP_STEP_MS;
    let Some(row) = directory.mirror().filter(is_due) else { return Ok(None) };
    let mut draft = Draft::new(directory);
    draft.put(&RowKey::Mirror, &MirrorRow { keep_from, ..row.clone() });
    draft.finish().map(Some)
}

/// Refuses even a table without rows, because a client could write to it before the runner claims it.
fn require_empty(draft: &mut Draft<'_>) -> Result<()> {
    draft.rely_on(&RowKey::Counter(Counter::Table));
    let Some(entry) = draft.directory.mirrored_tables().next() else { return Ok(()) };
    Err(Error::invalid(format!(
        "a new mirror must be empty, but this cluster has the table {}: run the command on a cluster without tables",
        entry.descriptor.name
    )))
}

/// Gives the tables of a new mirror other ids than those of its primary. A cursor contains the id of its table, so each
/// cluster then refuses the cursors of the other one.
fn separate_table_ids(draft: &mut Draft<'_>, facts: MirrorFacts) {
    let first = FIRST_TABLE_IDS.start + facts.cluster.0 % (FIRST_TABLE_IDS.end - FIRST_TABLE_IDS.start);
    draft.counters.insert(Counter::Table, first.max(draft.directory.next_id(Counter::Table)));
}

fn take_over(draft: &mut Draft<'_>, before: &MirrorRow, row: &MirrorRow) {
    let directory = draft.directory;
    draft.put(&RowKey::WriteFloor, &directory.takeovers().with(before, row));

    // The floor covers the requests that are dated before the takeover.
    let mut requests = row.cut.as_ref().expect("a cluster takes over at a cut").requests.clone();
    if requests.newest_ms() >= row.since_ms {
        if let Some(earlier) = directory.requests_of_former_primary() {
            requests.merge(earlier);
        }
        draft.put(&RowKey::FormerRequests(FORMER_PRIMARY.to_owned()), &requests);
    }
    pause_links(draft);
}

/// Drops some mirrored tables, each after its views.
fn discard_tables(draft: &mut Draft<'_>) -> Result<()> {
    let directory = draft.directory;
    if let Some((name, _)) = directory.links().next() {
        let text = format!("the link {name} needs a table of the copy: run `trivet link drop {name}` first");
        return Err(Error::new(Reason::TableInUse, text));
    }

    draft.rely_on(&RowKey::Counter(Counter::Table));
    let tables: Vec<_> = directory.mirrored_tables().map(|entry| &entry.descriptor).collect();
    // A view has a greater id than its sources.
    for table in tables.into_iter().rev().take(DISCARDS_MAX) {
        draft.put(&RowKey::Table(table.id), &TableDescriptor { state: TableState::Dropping, ..table.clone() });
        draft.delete(&RowKey::TableName(table.name.clone()));
    }
    Ok(())
}
