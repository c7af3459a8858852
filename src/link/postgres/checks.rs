//! Finds everything that prevents a link, and the statements that correct it.

use serde::Deserialize;

use super::catalog::{Catalog, Table, publication};
use super::connection::quoted;
use super::errors::Error;
use super::session::Session;
use super::values::Kind;
use crate::context::Failure;
use crate::source::Scope;

/// The oldest major version whose `pgoutput` sends markers.
pub const VERSION_MIN: u32 = 14;
/// From this version on, `REPLICA IDENTITY FULL` makes updates fail unless stored generated columns are published.
const VERSION_WITH_GENERATED: u32 = 18;

/// The settings of a server that matter to a link.
#[derive(Deserialize)]
pub struct Settings {
    /// The major version.
    pub version: u32,
    /// Whether the server is a standby.
    pub is_standby: bool,
    is_logical: bool,
    limits_slots: bool,
    standby_names: String,
    slots_max: u32,
    other_slots: u32,
}

impl Settings {
    /// Reads them for the link with this slot.
    pub async fn load(session: &mut Session, slot: &str) -> Result<Settings, Error> {
        let sql = "SELECT json_build_object(
            'version', current_setting('server_version_num')::int / 10000, 'is_standby', pg_is_in_recovery(),
            'is_logical', current_setting('wal_level') = 'logical',
            'limits_slots', (current_setting('max_slot_wal_keep_size', true) <> '-1') IS TRUE,
            'standby_names', current_setting('synchronous_standby_names'),
            'slots_max', current_setting('max_replication_slots')::int,
            'other_slots', (SELECT count(*) FROM pg_replication_slots WHERE slot_name <> $1))";
        session.query(sql, &[slot]).await
    }
}

/// Causes, each with the statements that remove it. The statements can run in this order.
#[derive(Default)]
pub struct Problems(Vec<(String, Vec<String>)>);

impl Problems {
    /// Adds a statement to a cause.
    pub fn correct(&mut self, cause: &str, statement: String) {
        match self.0.iter_mut().find(|(known, _)| known == cause) {
            Some((_, statements)) if statements.contains(&statement) => {}
            Some((_, statements)) => statements.push(statement),
            None => self.0.push((cause.to_owned(), vec![statement])),
        }
    }

    fn refuse(&mut self, text: String) {
        self.0.push((text, Vec::new()));
    }

    /// Stops the link if there is any problem.
    pub fn finish(self) -> Result<(), Failure> {
        let mut lines = Vec::new();
        for (cause, statements) in self.0 {
            lines.push(if statements.is_empty() { cause } else { format!("{cause}:") });
            lines.extend(statements.iter().map(|statement| format!("  {statement};")));
        }
        if lines.is_empty() { Ok(()) } else { Err(Failure::stop(lines.join("\n"))) }
    }

    /// Checks the server.
    pub fn check_settings(&mut self, settings: &Settings) {
        if !settings.is_logical {
            let cause = "the log has no rows; run this and restart the server";
            self.correct(cause, "ALTER SYSTEM SET wal_level = logical".into());
        }
        if settings.other_slots >= settings.slots_max {
            let cause = "no replication slot is free; drop an unused one, or run this and restart the server";
            let slots = settings.slots_max.saturating_add(10);
            self.correct(cause, format!("ALTER SYSTEM SET max_replication_slots = {slots}"));
        }
        if !settings.limits_slots {
            let cause = "a stopped link would fill the server's disk; set a limit that fits the disk";
            self.correct(cause, "ALTER SYSTEM SET max_slot_wal_keep_size = '10GB'".into());
            self.correct(cause, "SELECT pg_reload_conf()".into());
        }
        if settings.standby_names.contains('*') {
            let text = "the link would count as a synchronous standby: replace the `*` in synchronous_standby_names \
                        with the names of the standbys";
            self.refuse(text.into());
        }
    }

    /// Checks the tables and the publication on a server with this major version.
    pub fn check_catalog(&mut self, scope: &Scope, catalog: &Catalog, version: u32) {
        let (tables, others): (Vec<_>, Vec<_>) =
            catalog.tables.iter().flatten().partition(|it| matches!(it.kind, 'r' | 'p'));
        for Table { name, .. } in others {
            self.refuse(format!("{name} is no table, so the log lacks its changes: link the tables behind it"));
        }
        for table in &tables {
            self.check_storage(table);
            self.check_columns(scope, catalog, table);
            self.check_rights(scope, &catalog.user, table);
        }
        let name = quoted(publication(scope));
        self.check_publication(&name, catalog, &tables);
        let mut columns = tables.iter().flat_map(|table| &table.columns);
        if version >= VERSION_WITH_GENERATED && columns.any(|column| column.is_stored && !column.is_logged) {
            let cause =
                "updates would fail for generated columns; run this in one transaction with the statements above";
            self.correct(cause, format!("ALTER PUBLICATION {name} SET (publish_generated_columns = stored)"));
        }
    }

    fn check_storage(&mut self, table: &Table) {
        if table.kind == 'r' && table.parts.len() > 1 {
            let name = &table.name;
            return self
                .refuse(format!("other tables inherit from {name}, so its key is not unique: link those tables"));
        }
        for part in &table.parts {
            if !part.is_logged {
                self.correct("the log lacks unlogged tables", format!("ALTER TABLE {} SET LOGGED", part.name));
            }
            if !part.logs_old_rows {
                self.correct("the log lacks the old rows", format!("ALTER TABLE {} REPLICA IDENTITY FULL", part.name));
            }
        }
    }

    fn check_columns(&mut self, scope: &Scope, catalog: &Catalog, table: &Table) {
        let name = &table.name;
        if table.primary.is_empty() {
            self.refuse(format!("{name} has no primary key: add one"));
        }
        if table.is_deferrable {
            self.refuse(format!(
                "the primary key of {name} is deferrable, so rows can share it: make it NOT DEFERRABLE"
            ));
        }
        if table.columns.iter().any(|column| !column.is_logged && table.primary.contains(&column.name)) {
            self.refuse(format!(
                "the primary key of {name} has a generated column, which the log lacks: use another key"
            ));
        }
        for column in table.used_columns(scope) {
            let advice = match (catalog.types.kind(column.type_oid), table.primary.contains(&column.name)) {
                (None | Some(Kind::Json | Kind::Array(_)), true) => "use another primary key",
                (None, false) => "add it to `to.exclude`",
                _ => continue,
            };
            let type_name = catalog.types.base_name(column.type_oid).trim_start_matches("pg_catalog.");
            self.refuse(format!(
                "the column '{}' of {name} has the unsupported type {type_name}: {advice}",
                column.name
            ));
        }
    }

    fn check_rights(&mut self, scope: &Scope, user: &str, table: &Table) {
        let cause = "the user may not read the tables";
        if let Some(schema) = &table.denied_schema {
            self.correct(cause, format!("GRANT USAGE ON SCHEMA {schema} TO {user}"));
        }
        if table.used_columns(scope).iter().any(|column| !column.is_readable) {
            self.correct(cause, format!("GRANT SELECT ON {} TO {user}", table.name));
        }
        if table.hides_rows {
            self.correct("row security hides rows from the user", format!("ALTER ROLE {user} BYPASSRLS"));
        }
    }

    fn check_publication(&mut self, name: &str, catalog: &Catalog, tables: &[&Table]) {
        const VIA_ROOT: &str = "(publish_via_partition_root = true)";
        let Some(publication) = &catalog.publication else {
            let names = Vec::from_iter(tables.iter().map(|table| table.name.as_str())).join(", ");
            let list = if names.is_empty() { names } else { format!(" FOR TABLE {names}") };
            return self
                .correct("the publication is missing", format!("CREATE PUBLICATION {name}{list} WITH {VIA_ROOT}"));
        };
        let alter = |action: &str, object: &str| format!("ALTER PUBLICATION {name} {action} {object}");
        if !publication.has_all_operations {
            self.correct(
                "the publication omits operations",
                alter("SET", "(publish = 'insert, update, delete, truncate')"),
            );
        }
        for Table { name, kind, entries, .. } in tables {
            if *kind == 'p' && !publication.via_root {
                self.correct("the publication names partitions instead of their table", alter("SET", VIA_ROOT));
            }
            if let Some(root) =
                entries.iter().find_map(|entry| entry.ancestor.as_ref()).filter(|_| publication.via_root)
            {
                self.refuse(format!(
                    "the publication sends {name} as {root}: link that table, or set `from.publication`"
                ));
            } else if entries.is_empty() {
                self.correct("the publication lacks tables", alter("ADD TABLE", name));
            } else if entries.iter().any(|entry| entry.is_filtered) {
                for action in ["DROP TABLE", "ADD TABLE"] {
                    self.correct("the publication has row filters or column lists", alter(action, name));
                }
            }
        }
    }
}
