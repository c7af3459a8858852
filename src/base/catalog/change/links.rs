//! Creates and changes links, and protects the tables that they need.

use std::collections::BTreeMap;

use super::link_conflicts::{refuse_cycle, refuse_shared_folder, refuse_shared_table};
use super::{Draft, Write};
use crate::catalog::directory::Directory;
use crate::catalog::rows::RowKey;
use crate::types::{
    ConnectionKind, Error, FirstCopy, LINKS_TABLE, Level, Link, LinkAction, LinkId, LinkRequests, LinkRow,
    QUEUE_TABLE_PREFIX, Reason, Result, TableDescriptor, TableId, Timestamp,
};

/// Maximum number of links. Every runner reads all their statuses twice a second.
pub const LINKS_MAX: usize = 64;
/// Minimum step of [`LinkRow::keep_from`] in milliseconds, so that links cause few changes of the catalog.
const KEEP_STEP_MS: u64 = 60_000;

/// Checks a new link as far as that needs no runner. Returns its table, or `None` if an equal link exists.
///
/// Errors: `UNKNOWN_TABLE`, `INVALID_REQUEST`.
pub fn check_link<'a>(directory: &'a Directory, name: &str, link: &Link) -> Result<Option<&'a TableDescriptor>> {
    link.check(name)?;

    if let Some(row) = directory.link(name) {
        let text = format!(
            "the link '{name}' exists with another definition: choose another name, change it with `trivet link \
             alter`, or run `trivet link drop {name}` first"
        );
        return if row.link == *link { Ok(None) } else { Err(Error::invalid(text)) };
    }

    if directory.links().count() >= LINKS_MAX {
        return Err(Error::invalid(format!("there can be at most {LINKS_MAX} links: drop one first")));
    }
    Ok(usable_tables(directory, name, link)?.first().copied())
}

/// The tables of a link, if it may use them beside the other links.
fn usable_tables<'a>(directory: &'a Directory, name: &str, link: &Link) -> Result<Vec<&'a TableDescriptor>> {
    let mut tables = Vec::new();
    for table in link.table_names() {
        let table = &directory.table_by_name(table).ok_or_else(|| super::unknown_table(table))?.descriptor;
        if let Some(why) = unsuitable(table, link) {
            return Err(Error::invalid(format!("{} {why}", table.name)));
        }
        tables.push(table);
    }

    refuse_shared_table(directory, name, link)?;
    refuse_cycle(directory, name, link)?;
    Ok(tables)
}

/// Why a link cannot use this table, if it cannot.
fn unsuitable(table: &TableDescriptor, link: &Link) -> Option<&'static str> {
    Some(match link.is_source() {
        _ if table.id == TableId::SYSTEM || table.name.starts_with("trivet.") => {
            "holds the cluster's own state: link one of your tables"
        }
        _ if table.view.is_some() => "is a view: link the tables that it is derived from",
        true if table.name.starts_with(QUEUE_TABLE_PREFIX) => {
            "holds a queue, which its workers must change: feed another table"
        }
        true if table.is_protected() => "belongs to a service, which alone writes it: feed another table",
        true if table.default_ttl_ms.is_some() => {
            "has a default time to live, but only the source may delete the rows of a link: run `trivet table \
             alter` with `--ttl never`"
        }
        _ => return None,
    })
}

/// The error for a new link in a cluster without a runner.
pub fn no_runner() -> Error {
    Error::invalid(
        "no runner is running: start one with `trivet link run --connections FILE`, or set `links.connections` on the \
         nodes",
    )
}

/// Creates a link with connections of this `kind`. Returns `None` if an equal link exists.
///
/// Errors: those of [`check_link`]; `INVALID_REQUEST` without [`LINKS_TABLE`], or if another link uses the folder.
pub fn create_link(
    directory: &Directory,
    name: &str,
    link: &Link,
    kind: ConnectionKind,
    id: LinkId,
    now_ms: u64,
) -> Result<Option<Write>> {
    let Some(mut row) = new_row(directory, name, link, Some(kind), id, now_ms)? else { return Ok(None) };
    begin_first_copies(directory, &mut row, link.table_names());
    put_definition(directory, name, &row).map(Some)
}

/// Notes that these tables join a link. The tables of a mirror get their rows from the primary instead.
fn begin_first_copies<'a>(directory: &Directory, row: &mut LinkRow, tables: impl Iterator<Item = &'a str>) {
    if row.link.is_source() && directory.level().level >= Level::FIRST_COPIES && directory.passive_mirror().is_none() {
        let copy = FirstCopy { began: directory.revision(), ended: None };
        row.first_copies.extend(tables.map(|table| (table.to_owned(), copy)));
    }
}

/// Ends the first copies of these tables, each given with its link and its name. Skips a copy that has begun again.
/// Returns `None` if nothing changes.
pub fn end_first_copies(directory: &Directory, ended: &[(LinkId, String, FirstCopy)]) -> Result<Option<Write>> {
    let mut draft = Draft::new(directory);
    for (name, old) in directory.links() {
        let mut row = old.clone();
        for (_, table, copy) in ended.iter().filter(|(link, ..)| *link == old.id) {
            if let Some(stored) = row.first_copies.get_mut(table).filter(|stored| stored.began == copy.began) {
                stored.ended = stored.ended.or(copy.ended);
            }
        }
        if row != *old {
            draft.put(&RowKey::Link(name.to_owned()), &row);
        }
    }
    draft.finish_if_changed()
}

/// Like [`create_link`], but the link is paused from the start, so it touches neither its table nor the other system.
pub fn restore_link(
    directory: &Directory,
    name: &str,
    link: &Link,
    kind: Option<ConnectionKind>,
    id: LinkId,
    now_ms: u64,
) -> Result<Option<Write>> {
    let row = new_row(directory, name, link, kind, id, now_ms)?;
    row.map(|row| put_definition(directory, name, &LinkRow { paused: true, ..row })).transpose()
}

/// The row of a new link. `None` if an equal link exists.
fn new_row(
    directory: &Directory,
    name: &str,
    link: &Link,
    kind: Option<ConnectionKind>,
    id: LinkId,
    now_ms: u64,
) -> Result<Option<LinkRow>> {
    let Some(table) = check_link(directory, name, link)? else { return Ok(None) };
    if kind.is_some_and(|kind| kind.has_folders()) {
        refuse_shared_folder(directory, name, link)?;
    }

    Ok(Some(LinkRow {
        id,
        link: link.clone(),
        kind,
        table: table.id,
        created_ms: now_ms,
        paused: false,
        requests: LinkRequests::default(),
        keep_from: Timestamp::from_millis(now_ms),
        first_copies: BTreeMap::new(),
    }))
}

/// Gives a link another definition, with which it continues at its position. Returns `None` if that is its definition.
///
/// Errors: `UNKNOWN_DOCUMENT`; `UNKNOWN_TABLE`; `INVALID_REQUEST`, also for a field that cannot change.
pub fn alter_link(directory: &Directory, name: &str, link: &Link) -> Result<Option<Write>> {
    link.check(name)?;
    let old = existing_link(directory, name)?;
    if old.link == *link {
        return Ok(None);
    }
    if let Some(field) = old.link.fixed_difference(link, name) {
        return Err(Error::invalid(format!(
            "`{field}` of the link '{name}' cannot change: run `trivet link drop {name}`, and create the link again"
        )));
    }

    let table = usable_tables(directory, name, link)?[0].id;
    let mut row = LinkRow { link: link.clone(), table, ..old.clone() };
    row.requests.alterations += 1;
    row.requests.sweeps += u64::from(old.link.sweeps_for(link));

    row.first_copies.retain(|table, _| link.table_names().any(|kept| kept == table));
    let added = link.table_names().filter(|table| old.link.table_names().all(|known| known != *table));
    begin_first_copies(directory, &mut row, added);
    put_definition(directory, name, &row).map(Some)
}

fn put_definition(directory: &Directory, name: &str, row: &LinkRow) -> Result<Write> {
    let mut draft = Draft::new(directory);
    draft.put(&RowKey::Link(name.to_owned()), row);

    // The new versions of these rows defeat every drop, alteration and new link that was computed without this link.
    for table in row.link.table_names().chain([LINKS_TABLE]) {
        let unchanged = &directory.table_by_name(table).ok_or_else(no_runner)?.descriptor;
        draft.put(&RowKey::Table(unchanged.id), unchanged);
    }
    draft.finish()
}

/// Records a request to forget the dead letters of a link.
///
/// Errors: `UNKNOWN_DOCUMENT`.
pub fn dismiss_dead_letters(directory: &Directory, name: &str) -> Result<Option<Write>> {
    let mut row = existing_link(directory, name)?.clone();
    row.requests.dismissals += 1;

    let mut draft = Draft::new(directory);
    draft.put(&RowKey::Link(name.to_owned()), &row);
    draft.finish().map(Some)
}

fn existing_link<'a>(directory: &'a Directory, name: &str) -> Result<&'a LinkRow> {
    let text = || format!("there is no link '{name}'; `trivet link list` shows them");
    directory.link(name).ok_or_else(|| Error::new(Reason::UnknownDocument, text()))
}

/// Records an action of an operator. Returns `None` if nothing changes.
///
/// Errors: `UNKNOWN_DOCUMENT`; `INVALID_REQUEST` if the link is paused or does not support the action.
pub fn change_link(directory: &Directory, name: &str, action: LinkAction) -> Result<Option<Write>> {
    let mut row = existing_link(directory, name)?.clone();
    if let Some(mirror) = directory.passive_mirror().filter(|_| !matches!(action, LinkAction::Pause | LinkAction::Drop))
    {
        let role = mirror.role.in_words();
        return Err(Error::invalid(format!("this cluster is {role}, so its links do not run: use the primary")));
    }

    let key = RowKey::Link(name.to_owned());
    let mut draft = Draft::new(directory);

    // A request only raises a counter. The runner compares it with the number that it has handled.
    match action {
        LinkAction::Pause if row.paused => return Ok(None),
        LinkAction::Verify if row.link.sql_tables().is_none() => {
            return Err(Error::invalid(format!(
                "the link '{name}' has no database to compare with: `trivet link wait {name}` checks that it has \
                 copied everything"
            )));
        }
        LinkAction::Retry if row.link.from.topic.is_some() => {
            return Err(Error::invalid(format!(
                "the link '{name}' cannot read single records of its topic again: produce corrected records, or run \
                 `trivet link bad {name} --dismiss` or `trivet link sweep {name}`"
            )));
        }
        LinkAction::Sweep | LinkAction::Retry | LinkAction::Verify if row.paused => {
            return Err(Error::invalid(format!("the link '{name}' is paused: run `trivet link resume {name}` first")));
        }
        LinkAction::Pause => row.paused = true,
        LinkAction::Resume => {
            row.paused = false;
            row.requests.resumes += 1;
        }
        LinkAction::Sweep => row.requests.sweeps += 1,
        LinkAction::Retry => row.requests.retries += 1,
        LinkAction::Verify => row.requests.verifies += 1,
        LinkAction::Drop => {
            draft.delete(&key);
            return draft.finish().map(Some);
        }
    }

    draft.put(&key, &row);
    draft.finish().map(Some)
}

/// Pauses all links of a cluster that takes over. Each sweeps when it is resumed, because it has missed changes.
pub(super) fn pause_links(draft: &mut Draft<'_>) {
    let directory = draft.directory;
    for (name, row) in directory.links() {
        let requests = LinkRequests { sweeps: row.requests.sweeps + 1, ..row.requests };
        draft.put(&RowKey::Link(name.to_owned()), &LinkRow { paused: true, requests, ..row.clone() });
    }
}

/// Releases the history before the version that each link still needs, if that frees at least a minute. Returns `None`
/// if nothing changes.
pub fn advance_links(directory: &Directory, needed: &BTreeMap<LinkId, Timestamp>) -> Result<Option<Write>> {
    let mut draft = Draft::new(directory);
    for (name, row) in directory.links() {
        if let Some(&keep_from) = needed.get(&row.id)
            && keep_from.millis() >= row.keep_from.millis() + KEEP_STEP_MS
        {
            draft.put(&RowKey::Link(name.to_owned()), &LinkRow { keep_from, ..row.clone() });
        }
    }
    draft.finish_if_changed()
}

/// Refuses to drop, replace or rename a table that links need.
pub(super) fn refuse_linked(directory: &Directory, table: &TableDescriptor) -> Result<()> {
    if table.name == LINKS_TABLE && directory.mirror().is_some() {
        let text = format!("the mirror needs {LINKS_TABLE}: run `trivet mirror drop` first");
        return Err(Error::new(Reason::TableInUse, text));
    }

    let needing = directory.links().filter(|(_, row)| row.uses(table) || table.name == LINKS_TABLE);
    let names: Vec<&str> = needing.map(|(name, _)| name).collect();
    let text = match names[..] {
        [] => return Ok(()),
        [name] => format!("the link {name} needs {}: run `trivet link drop {name}` first", table.name),
        _ => format!("links need {}: first run `trivet link drop` for {}", table.name, names.join(", ")),
    };
    Err(Error::new(Reason::TableInUse, text))
}

/// Refuses a default time to live for a table that a link feeds.
pub(super) fn refuse_expiry(directory: &Directory, table: &TableDescriptor) -> Result<()> {
    let Some((name, _)) = table.default_ttl_ms.and(directory.feeding_link(table.id)) else { return Ok(()) };
    let text = format!(
        "the link {name} feeds {}, so its rows cannot expire: delete them in the source, or run `trivet link drop \
         {name}` first",
        table.name
    );
    Err(Error::new(Reason::TableInUse, text))
}
