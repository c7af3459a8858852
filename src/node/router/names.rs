//! Keeps a request away from a table that no longer has the name in the request.
//!
//! The node notes a revision of its catalog cache at which the table has the name, and no change of the name is
//! announced. The name changes only after the fence of each shard has passed that revision. So a replica whose fence is
//! not beyond the revision still belongs to the right table. No request needs the leader of the catalog for this.

use trivet_base::catalog::{Directory, RowKey, TableEntry};
use trivet_base::types::{Error, ReadLevel, Reason, RequestId, Result, TableId, Timestamp};
use trivet_shard::{REQUEST_RETENTION_MS, Served, Shard, SourceProof, name_changes, request_expired};

use crate::membership::Member;

/// What the router does with the answer of a replica whose table may have lost its name.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum AtFence {
    /// Return the answer. The state machine checks writes itself, and the node's own work names a table by its id.
    Pass,
    /// Return the answer without an age.
    DropAge,
    /// Discard the answer, and try again.
    Retry,
}

impl AtFence {
    /// The rule for a read at this level.
    pub(super) fn for_level(level: ReadLevel) -> AtFence {
        if level == ReadLevel::Any { AtFence::DropAge } else { AtFence::Retry }
    }

    /// Returns the revision under which a replica is about to be read. `None` if it proves nothing.
    pub(super) fn before_read(self, member: &Member, entry: &TableEntry) -> Result<Option<Timestamp>> {
        match self {
            AtFence::Pass => Ok(None),
            AtFence::DropAge => Ok(named_at(&member.directory(), entry).ok()),
            AtFence::Retry => named_at(&member.directory(), entry).map(Some),
        }
    }

    /// Checks the result of a read against the `revision` that [`Self::before_read`] has returned.
    pub(super) fn after_read<T>(
        self,
        member: &Member,
        (entry, shard): (&TableEntry, &Shard),
        revision: Option<Timestamp>,
        result: Result<Served<T>>,
    ) -> Result<Served<T>> {
        // The sources prove the age of a view's replica, so it may answer before it has applied its fence. That proof
        // also shows that the catalog cache is current, so look at the cache again.
        let is_named = revision.is_some_and(|revision| shard.fence() <= revision)
            && (entry.descriptor.view.is_none() || named_at(&member.directory(), entry).is_ok());
        match self {
            AtFence::DropAge if !is_named => {
                result.map(|served| Served { age: None, source: SourceProof::None, ..served })
            }
            AtFence::Retry if !is_named => Err(name_changes()),
            _ => result,
        }
    }
}

/// The revision of `directory`, if the table has its name there.
///
/// Errors: `UNKNOWN_TABLE` if it has lost the name; `WRONG_EPOCH` if it is about to.
pub(super) fn named_at(directory: &Directory, entry: &TableEntry) -> Result<Timestamp> {
    let table = &entry.descriptor;
    if has_lost_name(directory, table.id, &table.name) {
        return Err(lost_name(&table.name));
    }
    if directory.version(&RowKey::Fence(table.id)).is_some() {
        return Err(name_changes());
    }
    Ok(directory.revision())
}

/// Whether a table was dropped or renamed.
pub(super) fn has_lost_name(directory: &Directory, table: TableId, name: &str) -> bool {
    directory.table(table).map_or_else(|| directory.is_dropped(table), |now| now.descriptor.name != name)
}

/// The error for a call whose table has lost its name while the call ran.
pub(super) fn lost_name(name: &str) -> Error {
    let text = format!("table '{name}' was dropped, emptied or renamed; `trivet table list` shows the tables");
    Error::new(Reason::UnknownTable, text)
}

/// Refuses a request that a former table of this name may have applied. Its outcome has gone with that table.
///
/// Errors: `REQUEST_EXPIRED`.
pub(super) fn check_repeat(directory: &Directory, name: &str, request: &RequestId, now_ms: u64) -> Result<()> {
    if directory.former_requests(name).is_some_and(|seen| seen.may_contain(request)) {
        return Err(outcome_is_gone(name));
    }

    // The catalog forgets expired ids, and a new shard refuses them only after its first write.
    let is_expired = request.issued_ms.saturating_add(REQUEST_RETENTION_MS) < now_ms;
    let named = || directory.version(&RowKey::TableName(name.to_owned())).unwrap_or_default();
    if is_expired && request.issued_ms <= named().millis().saturating_add(REQUEST_RETENTION_MS) {
        return Err(request_expired());
    }
    Ok(())
}

/// The refusal of a possible repeat after a change of this name.
pub(super) fn outcome_is_gone(name: &str) -> Error {
    let text = format!(
        "{name} was dropped, emptied, renamed or restored, and may have applied this request before: check whether the \
         request took effect, and use a new request id if it did not. If new ids fail too, the clock of another client is \
         ahead: correct it, and wait for as long as it was ahead"
    );
    Error::new(Reason::RequestExpired, text)
}
