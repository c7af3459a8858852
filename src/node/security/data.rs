//! The rights that a request for rows needs.
//!
//! A write also needs the right to read each key whose value its outcome can reveal: those of conditions,
//! increments, patches, replacements and changes of a time to live. A transaction needs these rights in each of its
//! tables. A scan beyond the granted keys is refused, not filtered.

use trivet_base::access::{Keys, Need, Principal, Right};
use trivet_base::catalog::change::SYSTEM_TABLE;
use trivet_base::catalog::{Directory, TableEntry};
use trivet_base::keyspace::{of_view, scanned_in_view};
use trivet_base::types::{
    Action, ChangesRequest, Error, Operation, Partitioning, Reason, Request, Result, ScanBounds, ScanRequest,
    Transaction,
};

/// The beginning of the keys of rules in the catalog.
const RULES_PREFIX: &[u8] = b"rule/";

/// Refuses a request that the caller's roles do not allow.
pub(super) fn require(caller: &Principal<'_>, directory: &Directory, table: &str, request: &Request) -> Result<()> {
    match request {
        Request::Transact(transaction) => require_transaction(caller, directory, transaction),
        Request::Claim(_) => caller.require(Need::Table(Right::Schema, directory.granted_name(table), Keys::ALL)),
        // A feed moves the position of keys that it does not name.
        Request::Feed(_) => caller.require(Need::Table(Right::Write, directory.granted_name(table), Keys::ALL)),
        _ if table == SYSTEM_TABLE => require_catalog(caller, directory, request),
        _ => require_keys(caller, directory, table, request),
    }
}

/// The system table needs no special case: the router refuses every transaction that names it.
fn require_transaction(caller: &Principal<'_>, directory: &Directory, transaction: &Transaction) -> Result<()> {
    for (table, operation) in &transaction.operations {
        require_operation(caller, directory.granted_name(table), operation)?;
    }
    transaction.conditions.iter().try_for_each(|(table, condition)| {
        caller.require(Need::Table(Right::Read, directory.granted_name(table), Keys::Under(&condition.key)))
    })
}

fn require_operation(caller: &Principal<'_>, table: &str, operation: &Operation) -> Result<()> {
    let need = |right| caller.require(Need::Table(right, table, Keys::Under(&operation.key)));
    need(Right::Write)?;
    match operation.action {
        Action::Put { .. } | Action::Delete | Action::Rollback { .. } => Ok(()),
        Action::Increment { .. }
        | Action::Add { .. }
        | Action::Patch { .. }
        | Action::Expire { .. }
        | Action::Replace { .. } => need(Right::Read),
    }
}

/// The catalog needs the right to monitor. A grant on it opens only the rules, so that `read` on `*` reveals no more.
fn require_catalog(caller: &Principal<'_>, directory: &Directory, request: &Request) -> Result<()> {
    let monitor = Need::Cluster(Right::Monitor);
    let is_rule = |key: &[u8]| key.starts_with(RULES_PREFIX);
    let reads_only_rules = match request {
        Request::Read(read) => !read.keys.is_empty() && read.keys.iter().all(|key| is_rule(key)),
        Request::History { key, .. } => is_rule(key),
        Request::Scan(ScanRequest { bounds, .. }) | Request::Changes(ChangesRequest { bounds, .. }) => {
            matches!(bounds, ScanBounds::Prefix(prefix) if is_rule(prefix))
        }
        Request::Write(_) | Request::Transact(_) | Request::Claim(_) | Request::Feed(_) => false,
    };

    if reads_only_rules && !caller.meets(monitor) {
        return require_keys(caller, directory, SYSTEM_TABLE, request);
    }
    caller.require(monitor)
}

fn require_keys(caller: &Principal<'_>, directory: &Directory, table: &str, request: &Request) -> Result<()> {
    // A table that this node does not know yet may be an ordinary one.
    let entry = directory.table_by_name(table).map(|entry| &**entry);
    let granted = entry.map_or(table, |_| directory.granted_name(table));
    let key = |right, key: &[u8]| caller.require(Need::Table(right, granted, Keys::Under(key)));

    if let Request::Write(write) = request {
        write.operations.iter().try_for_each(|operation| require_operation(caller, granted, operation))?;
        return write.conditions.iter().try_for_each(|condition| key(Right::Read, &condition.key));
    }

    if caller.meets(Need::Table(Right::Read, granted, Keys::ALL)) {
        return Ok(());
    }

    // Grants apply to the keys as a view stores them.
    let stored = entry.filter(|entry| entry.descriptor.view.is_some()).map(|_| of_view(request.clone()));
    match stored.as_ref().unwrap_or(request) {
        Request::Read(read) => read.keys.iter().try_for_each(|one| key(Right::Read, one)),
        Request::History { key: one, .. } => key(Right::Read, one),
        Request::Scan(scan) if stored.is_some() => {
            require_bounds(caller, granted, entry, &scanned_in_view(&scan.bounds))
        }
        Request::Scan(ScanRequest { bounds, .. }) | Request::Changes(ChangesRequest { bounds, .. }) => {
            require_bounds(caller, granted, entry, bounds.unfiltered())
        }
        Request::Write(_) | Request::Transact(_) | Request::Claim(_) | Request::Feed(_) => {
            unreachable!("writes are checked above")
        }
    }
}

/// Checks the scan of a caller that may not read the whole table.
fn require_bounds(caller: &Principal<'_>, table: &str, entry: Option<&TableEntry>, bounds: &ScanBounds) -> Result<()> {
    let group;
    let keys = match (bounds, entry.map(|entry| &entry.descriptor.partitioning)) {
        (ScanBounds::Prefix(prefix), _) => Keys::Under(prefix),
        (ScanBounds::Range(Some(from), Some(to)), _) => Keys::Between(from, to),
        (ScanBounds::Tag(tag), Some(Partitioning::Range { group_delimiter: Some(delimiter) })) => {
            group = [tag.strip_suffix(delimiter.as_bytes()).unwrap_or(tag), delimiter.as_bytes()].concat();
            Keys::Under(&group)
        }
        _ => Keys::ALL,
    };
    caller.require(Need::Table(Right::Read, table, keys))?;

    let unknown =
        || Error::new(Reason::UnknownTable, format!("there is no table '{table}'; `trivet table list` shows them"));
    // A filtered scan visits the keys of others too, and its cursors would reveal them.
    if entry.ok_or_else(unknown)?.layout.scan_range(bounds)?.filter.is_some() {
        let text = format!(
            "{} may read only some keys of the hash table {table}, and this scan would visit all: use a prefix that \
             contains a whole {{tag}}, or a range table",
            caller.name
        );
        return Err(Error::new(Reason::PermissionDenied, text));
    }
    Ok(())
}
