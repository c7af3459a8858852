//! The names of the tables and views that a restore keeps beside those in use.

/// Part of the name under which a table or view is filled.
pub const STAGING: &str = ".restoring-";
/// Part of the name of a table or view that a restore has replaced.
pub const REPLACED: &str = ".replaced-";

/// Whether a table or view belongs to a restore that has not finished.
pub fn is_staging(name: &str) -> bool {
    has_mark(name, STAGING)
}

/// Whether a restore is still filling the table or view with this name, or has replaced it.
pub fn is_leftover(name: &str) -> bool {
    is_staging(name) || has_mark(name, REPLACED)
}

/// The name that a table or view will have after its restore, or had before it was replaced.
pub fn name_in_use(name: &str) -> &str {
    let marked = [STAGING, REPLACED].into_iter().find(|mark| has_mark(name, mark));
    marked.and_then(|mark| name.rsplit_once(mark)).map_or(name, |(in_use, _)| in_use)
}

/// Whether a name ends with this mark and a number.
fn has_mark(name: &str, mark: &str) -> bool {
    name.rsplit_once(mark).is_some_and(|(_, end)| !end.is_empty() && end.bytes().all(|c| c.is_ascii_hexdigit()))
}
