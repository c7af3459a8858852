//! Decides which replica identity a table needs, and whether the application could still write with it.
//!
//! The server accepts each of these settings, and then refuses all updates and deletions of a published table:
//! - no replica identity;
//! - a replica identity with a column that a column list of any publication omits;
//! - from version 18 on, a replica identity with a generated column that a publication omits. All omit virtual ones.

use super::catalog::{Catalog, LinkedTable, ReplicaIdentity, TablePart};

/// From this version on, generated columns can be published, and can make updates fail.
pub const VERSION_WITH_GENERATED: u32 = 18;

/// What to do with the replica identity of a table or partition.
pub enum IdentityVerdict {
    /// Keep the present one.
    Fits,
    /// Set `DEFAULT`, for this cause.
    NeedsDefault(&'static str),
    /// Set `FULL`, because the key needs old values that the log lacks.
    NeedsFull,
    /// No statement is safe. The text has the cause and the next step.
    Refused(String),
}

/// Judges a part with rows of a table that has a primary key, on a server with this major version.
pub fn judge(catalog: &Catalog, linked: &LinkedTable, part: &TablePart, version: u32) -> IdentityVerdict {
    let further = further_columns(linked);
    let mut needed = linked.table.primary.iter().chain(further.iter().copied());
    let has_virtual = linked.table.columns.iter().any(|column| !column.is_logged && !column.is_stored);
    let has_all_operations = catalog.publication.as_ref().is_some_and(|publication| publication.has_all_operations);
    let is_published = has_all_operations && !linked.table.entries.is_empty();
    let has_none = part.identity != ReplicaIdentity::Full && part.identity_columns.is_empty();

    let name = &part.name;
    match part.identity {
        // A table that is published already may get only insertions. It has a warning.
        ReplicaIdentity::Full if is_published || !has_virtual => return IdentityVerdict::Fits,
        ReplicaIdentity::Full if further.is_empty() => {
            return IdentityVerdict::NeedsDefault("with a virtual column, REPLICA IDENTITY FULL makes updates fail");
        }
        ReplicaIdentity::Default if further.is_empty() => return IdentityVerdict::Fits,
        ReplicaIdentity::Index if needed.all(|column| part.identity_columns.contains(column)) => {
            return IdentityVerdict::Fits;
        }
        _ if has_none && further.is_empty() => return IdentityVerdict::NeedsDefault("the log lacks the old keys"),
        _ => {}
    }

    let harm = match (part.has_column_list, version >= VERSION_WITH_GENERATED) {
        (true, _) => "because a publication has a column list for it",
        (false, true) => "whenever the table has a virtual generated column",
        (false, false) => return IdentityVerdict::NeedsFull,
    };
    let (missing, advice) = match further.first() {
        Some(column) => (
            format!("the column '{column}'"),
            "build `to.key` from the primary key alone, or choose a replica identity with all columns of `to.key`",
        ),
        None => ("the primary key".to_owned(), "give it the default replica identity, if its other readers allow that"),
    };
    IdentityVerdict::Refused(format!(
        "the log lacks the old values of {missing} of {name}, and REPLICA IDENTITY FULL makes its updates fail {harm}: \
         {advice}"
    ))
}

/// The columns of the link's key beyond the primary key. None count if it lacks a part of that, as the runner refuses it.
fn further_columns(linked: &LinkedTable) -> Vec<&String> {
    let primary = &linked.table.primary;
    let key: Vec<&String> = linked.conversion.key_columns().collect();
    let has_primary = primary.iter().all(|column| key.contains(&column));
    key.into_iter().filter(|column| has_primary && !primary.contains(column)).collect()
}
