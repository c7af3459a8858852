//! Finds everything in the catalog that prevents a link, and the statements that correct it.
//!
//! No statement may make the application's writes fail. So a table is published last, and only if nothing else is wrong
//! with it. `identity` lists the dangers.

use super::catalog::{Catalog, LinkedTable, PostgresTable, ReplicaIdentity, TablePart, publication};
use super::connection::quoted;
use super::identity::{self, IdentityVerdict, VERSION_WITH_GENERATED};
use super::problems::Problems;
use super::values::Kind;
use crate::source::{Scope, loose_keys_warning};

/// A warning names at most this many tables or columns.
const SHOWN_NAMES_MAX: usize = 3;
const VIA_ROOT: &str = "publish_via_partition_root = true";
const WITH_GENERATED: &str = "publish_generated_columns = stored";

/// Adds the problems of tables in an order in which their corrections can run.
struct CatalogCheck<'a> {
    catalog: &'a Catalog,
    /// The major version of the server.
    version: u32,
    /// The quoted name of the publication.
    publication: String,
    problems: &'a mut Problems,
}

/// Checks the tables and the publication on a server with this major version.
pub fn check(scope: &Scope, catalog: &Catalog, version: u32, problems: &mut Problems) {
    check_tables(scope, catalog, &catalog.tables, version, problems);
}

/// Whether the table with this index passes the checks, whatever the other tables need.
pub fn passes(scope: &Scope, catalog: &Catalog, index: usize, version: u32) -> bool {
    let mut problems = Problems::default();
    check_tables(scope, catalog, &catalog.tables[index..=index], version, &mut problems);
    problems.is_empty()
}

fn check_tables(
    scope: &Scope,
    catalog: &Catalog,
    tables: &[Option<LinkedTable>],
    version: u32,
    problems: &mut Problems,
) {
    let mut check = CatalogCheck { catalog, version, publication: quoted(publication(scope)), problems };
    let tables: Vec<&LinkedTable> = tables.iter().flatten().filter(|table| check.accepts(table)).collect();

    tables.iter().for_each(|table| check.grant_rights(table));
    tables.iter().for_each(|table| check.publish_all_columns(table));
    tables.iter().for_each(|table| check.set_identities(table));
    tables.iter().for_each(|table| check.set_logged(&table.table));
    check.publish(&tables);
}

/// What an operator should know about tables that have passed the check.
pub fn warnings(scope: &Scope, catalog: &Catalog, version: u32) -> Vec<String> {
    let tables = || catalog.tables.iter().flatten();
    let mut warnings = Vec::new();

    let full = tables().flat_map(|it| &it.table.parts).filter(|it| it.has_rows && it.identity == ReplicaIdentity::Full);
    if let Some(names) = shown(full.map(|part| part.name.clone())).filter(|_| version >= VERSION_WITH_GENERATED) {
        warnings.push(format!(
            "REPLICA IDENTITY FULL makes all updates of {names} fail while they have a generated column that is not \
             published: prefer the default replica identity, which is enough if `to.key` has only the primary key"
        ));
    }

    let omitted = tables().flat_map(|linked| {
        let generated = linked.table.columns.iter().filter(|column| !column.is_logged);
        let unnamed = generated.filter(move |column| linked.unlogged.iter().all(|named| named.name != column.name));
        unnamed.map(move |column| format!("{}.{}", linked.table.name, column.name))
    });
    if let Some(names) = shown(omitted).filter(|_| scope.context.is_check()) {
        warnings.push(format!("the documents omit {names}, because the log lacks these generated columns"));
    }

    let loose = tables().flat_map(|linked| {
        let keys = linked.used_columns().filter(|it| it.is_referring || linked.table.primary.contains(&it.name));
        let loose = keys.filter(|column| column.has_loose_collation || catalog.types.is_loose(column.type_oid));
        loose.map(|column| format!("{}.{}", linked.table.name, column.name))
    });
    warnings.extend(loose_keys_warning(loose));
    warnings
}

/// The first names of a list, unless it is empty.
fn shown(names: impl Iterator<Item = String>) -> Option<String> {
    let names: Vec<String> = names.collect();
    let first = names[..names.len().min(SHOWN_NAMES_MAX)].join(", ");
    match names.len() {
        0 => None,
        1..=SHOWN_NAMES_MAX => Some(first),
        count => Some(format!("{first} and {} more", count - SHOWN_NAMES_MAX)),
    }
}

impl CatalogCheck<'_> {
    /// Whether statements can make a table fit. Otherwise, it notes the cause.
    fn accepts(&mut self, linked: &LinkedTable) -> bool {
        let PostgresTable { name, kind, parts, primary, is_deferrable, entries, .. } = &linked.table;
        let via_root = self.catalog.publication.as_ref().is_some_and(|publication| publication.via_root);
        let root = entries.iter().find_map(|entry| entry.ancestor.as_ref()).filter(|_| via_root);

        let refusal = if !matches!(kind, 'r' | 'p') {
            Some(format!("{name} is no table, so the log lacks its changes: link the tables behind it"))
        } else if *kind == 'r' && parts.len() > 1 {
            Some(format!("other tables inherit from {name}, so its key is not unique: link those tables"))
        } else if primary.is_empty() {
            Some(format!("{name} has no primary key: add one"))
        } else if *is_deferrable {
            Some(format!("the primary key of {name} is deferrable, so rows can share it: make it NOT DEFERRABLE"))
        } else if let Some(root) = root {
            Some(format!("the publication sends {name} as {root}: link that table, or set `from.publication`"))
        } else {
            self.refusal_of_key(linked).or_else(|| self.refusal_of_identity(linked))
        };
        let Some(text) = refusal else { return true };
        self.problems.refuse(text);
        false
    }

    fn refusal_of_key(&self, linked: &LinkedTable) -> Option<String> {
        let PostgresTable { name, primary, columns, .. } = &linked.table;
        let types = &self.catalog.types;
        columns.iter().find_map(|column| {
            let is_primary = primary.contains(&column.name);
            let is_key = is_primary || linked.conversion.key_columns().any(|key| *key == column.name);
            let can_be_logged = column.is_logged || (column.is_stored && self.version >= VERSION_WITH_GENERATED);
            if is_key && !can_be_logged {
                return Some(format!("the key of {name} has a generated column, which the log lacks: use another key"));
            }

            (is_primary && matches!(types.kind(column.type_oid), Kind::Json | Kind::Array(_))).then(|| {
                let type_name = types.base_name(column.type_oid).trim_start_matches("pg_catalog.");
                format!("the column '{}' of {name} has the type {type_name}: use another primary key", column.name)
            })
        })
    }

    fn refusal_of_identity(&self, linked: &LinkedTable) -> Option<String> {
        let mut parts = linked.table.parts.iter().filter(|part| part.has_rows);
        parts.find_map(|part| match identity::judge(self.catalog, linked, part, self.version) {
            IdentityVerdict::Refused(text) => Some(text),
            _ => None,
        })
    }

    fn grant_rights(&mut self, linked: &LinkedTable) {
        let table = &linked.table;
        let user = &self.catalog.user;
        let cause = "the user may not read the tables";
        if let Some(schema) = &table.denied_schema {
            self.problems.correct(cause, format!("GRANT USAGE ON SCHEMA {schema} TO {user}"));
        }
        if linked.used_columns().any(|column| !column.is_readable) {
            self.problems.correct_table(cause, "GRANT SELECT ON ".into(), &table.name, format!(" TO {user}"));
        }
        if table.hides_rows {
            self.problems.correct("row security hides rows from the user", format!("ALTER ROLE {user} BYPASSRLS"));
        }
    }

    /// Makes an existing publication send each column that a replica identity may get.
    fn publish_all_columns(&mut self, linked: &LinkedTable) {
        let PostgresTable { name, columns, parts, primary, entries, .. } = &linked.table;
        let is_identity = |column: &String| {
            let in_part = |part: &TablePart| {
                part.has_rows && (part.identity == ReplicaIdentity::Full || part.identity_columns.contains(column))
            };
            primary.contains(column) || parts.iter().any(in_part)
        };
        let needs_generated = columns.iter().any(|it| it.is_stored && !it.is_logged && is_identity(&it.name));
        if needs_generated && self.version >= VERSION_WITH_GENERATED && self.catalog.publication.is_some() {
            self.alter("updates would fail for generated columns", &format!("SET ({WITH_GENERATED})"));
        }

        if entries.iter().any(|entry| entry.is_filtered) {
            for action in ["DROP TABLE", "ADD TABLE"] {
                self.alter("the publication has row filters or column lists", &format!("{action} {name}"));
            }
        }
    }

    fn set_identities(&mut self, linked: &LinkedTable) {
        const NEEDS_FULL: &str = "the log lacks old values that `to.key` needs; use a key within the replica identity, \
                                  or run this, which makes each update log its whole old row";
        for part in linked.table.parts.iter().filter(|part| part.has_rows) {
            let (cause, identity) = match identity::judge(self.catalog, linked, part, self.version) {
                IdentityVerdict::NeedsDefault(cause) => (cause, "DEFAULT"),
                IdentityVerdict::NeedsFull => (NEEDS_FULL, "FULL"),
                IdentityVerdict::Fits | IdentityVerdict::Refused(_) => continue,
            };
            self.problems.correct(cause, format!("ALTER TABLE {} REPLICA IDENTITY {identity}", part.name));
        }
    }

    fn set_logged(&mut self, table: &PostgresTable) {
        let cause = "the log lacks unlogged tables; this locks each one while it rewrites it";
        for part in table.parts.iter().filter(|part| !part.is_logged) {
            self.problems.correct(cause, format!("ALTER TABLE {} SET LOGGED", part.name));
        }
    }

    /// The statements name each table. A publication of a schema would block the updates of any table without a key.
    fn publish(&mut self, tables: &[&LinkedTable]) {
        let tables = || tables.iter().map(|linked| &linked.table);
        let Some(publication) = &self.catalog.publication else {
            return self.create_publication(&Vec::from_iter(tables().map(|table| table.name.as_str())));
        };

        if tables().any(|table| table.kind == 'p') && !publication.via_root {
            self.alter("the publication names partitions instead of their table", &format!("SET ({VIA_ROOT})"));
        }
        for table in tables().filter(|table| table.entries.is_empty()) {
            self.add_table("the publication lacks tables", &table.name);
        }

        let is_listed =
            |table: &&PostgresTable| table.entries.iter().any(|entry| entry.is_listed && entry.ancestor.is_none());
        if publication.has_all_operations {
            return;
        }

        // Publishing further operations is safe only if the link has checked all tables of the publication.
        if publication.listed_tables == Some(tables().filter(is_listed).count()) {
            self.alter("the publication omits operations", "SET (publish = 'insert, update, delete, truncate')");
        } else {
            let text = "the publication omits operations, and has further tables whose updates may fail without a \
                        replica identity: name a new one in `from.publication`, or check those tables and publish all \
                        four operations";
            self.problems.refuse(text.into());
        }
    }

    fn create_publication(&mut self, tables: &[&str]) {
        let cause = "the publication is missing";
        // The links of a script can share a publication, so each adds its tables by a statement of its own.
        let (listed, added) = tables.split_at(if self.problems.is_for_script() { 0 } else { tables.len() });

        let list = if listed.is_empty() { String::new() } else { format!(" FOR TABLE {}", listed.join(", ")) };
        let options =
            if self.version >= VERSION_WITH_GENERATED { &[VIA_ROOT, WITH_GENERATED][..] } else { &[VIA_ROOT] };
        let statement = format!("CREATE PUBLICATION {}{list} WITH ({})", self.publication, options.join(", "));
        self.problems.correct(cause, statement);
        added.iter().for_each(|table| self.add_table(cause, table));
    }

    fn add_table(&mut self, cause: &str, table: &str) {
        let start = format!("ALTER PUBLICATION {} ADD TABLE ", self.publication);
        self.problems.correct_table(cause, start, table, String::new());
    }

    fn alter(&mut self, cause: &str, action: &str) {
        self.problems.correct(cause, format!("ALTER PUBLICATION {} {action}", self.publication));
    }
}
