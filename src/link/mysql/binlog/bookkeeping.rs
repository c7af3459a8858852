//! Checks that the bookkeeping of a tool has used no view and no trigger, as far as the user may see them.

use std::collections::BTreeSet;
use std::time::Duration;

use trivet_base::runtime::Instant;

use super::targets::StatementTargets;
use crate::context::Failure;
use crate::mysql::foreign_keys::{TableName, table_name};
use crate::mysql::server::Server;
use crate::mysql::session::unexpected;

const VIEWS: &str = "SELECT TABLE_SCHEMA, TABLE_NAME FROM information_schema.VIEWS";
const TRIGGERS: &str = "SELECT EVENT_OBJECT_SCHEMA, EVENT_OBJECT_TABLE FROM information_schema.TRIGGERS";
/// How long the lists hold while the log shows no change of them.
const LISTS_AGE_MAX: Duration = Duration::from_secs(60);

/// The views and the triggers of a server. Only bookkeeping makes the link read them.
#[derive(Default)]
pub struct Bookkeeping {
    views: BTreeSet<TableName>,
    tables_with_triggers: BTreeSet<TableName>,
    valid_until: Option<Instant>,
    /// The server's second after the last read.
    read_at: u64,
}

impl Bookkeeping {
    /// Whether a statement names a view, or writes to a table with a trigger.
    pub async fn has_side_effects(
        &mut self,
        server: &Server,
        targets: &StatementTargets,
        now: Instant,
    ) -> Result<bool, Failure> {
        if self.valid_until.is_none_or(|until| now >= until) {
            self.views = names(server, VIEWS).await?;
            self.tables_with_triggers = names(server, TRIGGERS).await?;
            let rows = server.rows("SELECT UNIX_TIMESTAMP()").await?;
            self.read_at = rows.first().and_then(|[second]| second.parse().ok()).ok_or_else(unexpected)?;
            self.valid_until = Some(now + LISTS_AGE_MAX);
        }

        let has_trigger = targets.tables.keys().any(|table| self.tables_with_triggers.contains(table));
        Ok(has_trigger || !self.views.is_disjoint(&targets.bookkeeping))
    }

    /// Notes a statement that has ended in this second. Returns whether it may have removed a view or a trigger between
    /// some bookkeeping and the read of the lists.
    pub fn note_statement(&mut self, targets: &StatementTargets, ended: u32) -> bool {
        if targets.is_grant || targets.changes_objects {
            self.valid_until = None;
        }
        targets.changes_objects && u64::from(ended) <= self.read_at
    }
}

async fn names(server: &Server, query: &str) -> Result<BTreeSet<TableName>, Failure> {
    Ok(server.rows(query).await?.iter().map(|[schema, name]| table_name(schema, name)).collect())
}
