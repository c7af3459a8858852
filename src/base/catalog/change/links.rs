//! Creates and changes links, and protects the tables that they need.

use std::collections::BTreeMap;

use super::{Draft, Write};
use crate::catalog::directory::Directory;
use crate::catalog::rows::RowKey;
use crate::types::{
    ConnectionKind, Error, LINKS_TABLE, Level, Link, LinkAction, LinkId, LinkRequests, LinkRow, Reason, Result,
    TableDescriptor, TableId, Timestamp,
};

/// Maximum number of links. Every runner reads all their statuses twice a second.
const LINKS_MAX: usize = 64;
/// Minimum step of [`LinkRow::keep_from`] in milliseconds, so that links cause few changes of the catalog.
const KEEP_STEP_MS: u64 = 60_000;

/// Checks a new link as far as that needs no runner. Returns its table, or `None` if an equal link exists.
///
/// Errors: `UNKNOWN_TABLE`, `INVALID_REQUEST`.
pub fn check_link<'a>(directory: &'a Directory, name: &str, link: &Link) -> Result<Option<&'a TableDescriptor>> {
    directory.level().level.require(Level::LINKS, "links")?;
    link.check(name)?;
    if let Some(row) = directory.link(name) {
        let text = format!(
            "the link '{name}' exists with another definition: choose another name, or run `trivet link drop {name}` \
             first"
        );
        return if row.link == *link { Ok(None) } else { Err(Error::invalid(text)) };
    }
    if directory.links().count() >= LINKS_MAX {
        return Err(Error::invalid(format!("there can be at most {LINKS_MAX} links: drop one first")));
    }
    let source = &link.from.table;
    let table = &directory.table_by_name(source).ok_or_else(|| super::unknown_table(source))?.descriptor;
    if table.id == TableId::SYSTEM || source.starts_with("trivet.") {
        return Err(Error::invalid(format!("{source} holds the cluster's own state: link one of your tables")));
    }
    if table.view.is_some() {
        return Err(Error::invalid(format!("{source} is a view: link the tables that it is derived from")));
    }
    Ok(Some(table))
}

/// The error for a new link in a cluster without a runner.
pub fn no_runner() -> Error {
    Error::invalid(
        "no runner is running: start one with `trivet link run --connections FILE`, or set `links.connections` on the \
         nodes",
    )
}

/// Creates a link to a connection of this `kind`. Returns `None` if an equal link exists.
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
    let Some(table) = check_link(directory, name, link)? else { return Ok(None) };
    let statuses = &directory.table_by_name(LINKS_TABLE).ok_or_else(no_runner)?.descriptor;
    if kind != ConnectionKind::Webhook {
        refuse_shared_folder(directory, name, link)?;
    }
    let row = LinkRow {
        id,
        link: link.clone(),
        table: table.id,
        created_ms: now_ms,
        paused: false,
        requests: LinkRequests::default(),
        keep_from: Timestamp::from_millis(now_ms),
    };
    let mut draft = Draft::new(directory);
    draft.put(&RowKey::Link(name.to_owned()), &row);
    // The new versions of these rows defeat every drop, renaming and new link that was computed without this link.
    for unchanged in [table, statuses] {
        draft.put(&RowKey::Table(unchanged.id), unchanged);
    }
    draft.finish().map(Some)
}

fn refuse_shared_folder(directory: &Directory, name: &str, link: &Link) -> Result<()> {
    let connection = &link.to.connection;
    for (other, row) in directory.links().filter(|(_, row)| row.link.to.connection == *connection) {
        let taken = row.link.path(other);
        if taken.split('/').zip(link.path(name).split('/')).all(|(one, another)| one == another) {
            return Err(Error::invalid(format!(
                "the link '{other}' writes to the folder '{taken}' of the connection '{connection}': set `to.path` of \
                 '{name}' to another folder, neither inside nor above that one"
            )));
        }
    }
    Ok(())
}

/// Records an action of an operator. Returns `None` if nothing changes.
///
/// Errors: `UNKNOWN_DOCUMENT`; `INVALID_REQUEST` for a sweep or retry of a paused link.
pub fn change_link(directory: &Directory, name: &str, action: LinkAction) -> Result<Option<Write>> {
    let Some(mut row) = directory.link(name).cloned() else {
        let text = format!("there is no link '{name}'; `trivet link list` shows them");
        return Err(Error::new(Reason::UnknownDocument, text));
    };
    let (key, mut draft) = (RowKey::Link(name.to_owned()), Draft::new(directory));
    match action {
        LinkAction::Pause if row.paused => return Ok(None),
        LinkAction::Sweep | LinkAction::Retry if row.paused => {
            return Err(Error::invalid(format!("the link '{name}' is paused: run `trivet link resume {name}` first")));
        }
        LinkAction::Pause => row.paused = true,
        LinkAction::Resume => {
            row.paused = false;
            row.requests.resumes += 1;
        }
        LinkAction::Sweep => row.requests.sweeps += 1,
        LinkAction::Retry => row.requests.retries += 1,
        LinkAction::Drop => {
            draft.delete(&key);
            return draft.finish().map(Some);
        }
    }
    draft.put(&key, &row);
    draft.finish().map(Some)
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
    if draft.is_empty() { Ok(None) } else { draft.finish().map(Some) }
}

/// Refuses to drop, replace or rename a table that links need.
pub(super) fn refuse_linked(directory: &Directory, table: &TableDescriptor) -> Result<()> {
    let needing = directory.links().filter(|(_, row)| row.table == table.id || table.name == LINKS_TABLE);
    let names: Vec<&str> = needing.map(|(name, _)| name).collect();
    let text = match names[..] {
        [] => return Ok(()),
        [name] => format!("the link {name} needs {}: run `trivet link drop {name}` first", table.name),
        _ => format!("links need {}: first run `trivet link drop` for {}", table.name, names.join(", ")),
    };
    Err(Error::new(Reason::TableInUse, text))
}
