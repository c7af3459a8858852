//! Finds what a superseded cluster has after the cut at which its peer was promoted.
//!
//! With the history, these are all versions after the cut. Without it, the rows still show their versions, but
//! deletions have left no trace. A comparison with the new primary finds them: as of the cut, or else as it is now. If
//! it has written a key since the cut, nothing shows whether this cluster has deleted that key or never had it. Such a
//! key is saved as `absent`.

use std::collections::BTreeSet;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use futures::TryStreamExt;
use serde_json::{Value, json};
use trivet_base::keyspace::Layout;
use trivet_base::text;
use trivet_base::types::{CutSchema, Error, MirrorCut, ReadLevel, Result, Row, TableDescriptor, TableId, Timestamp};
use trivet_client::Client;
use trivet_client::bulk::is_history_gone;
use trivet_orders::COUNTER_TABLES;

use super::file::DraftFile;
use crate::mirror::compare::{Mismatch, compare};
use crate::mirror::rows::TableSnapshot;
use crate::mirror::schema::ClusterSchema;
use crate::mirror::views;

/// Writes the losses of a claimed cluster to a file.
pub struct Losses<'a> {
    /// A client of the cluster.
    pub local: &'a Client,
    /// A client of the new primary.
    pub peer: Option<&'a Client>,
    /// The cut at which the peer was promoted.
    pub cut: &'a MirrorCut,
    /// Gets one line for each lost change.
    pub file: &'a mut DraftFile,
}

impl Losses<'_> {
    /// Saves the changes of the schema, and then those of the rows up to the snapshot `now`.
    pub async fn save(mut self, schema: &ClusterSchema, now: Timestamp) -> Result<()> {
        for line in schema_changes(&self.cut.schema, schema) {
            self.file.line(&line)?;
            self.file.saved.schema_changes += 1;
        }

        let unchanged_until = self.unchanged_until(schema.history_from);
        for table in schema.tables() {
            let side = TableSnapshot::new(self.local, table, now);
            let source = self.cut.tables.get(&table.id).copied();
            // A table that the cut lacks has no copied rows, so all its versions are saved.
            let after = if source.is_some() { unchanged_until } else { Timestamp::ZERO };
            match self.save_versions(&side, after).await {
                Err(error) if is_history_gone(&error) => {
                    self.file.line(&json!({"type": "compared", "table": table.name}))?;
                    self.file.saved.compared.push(table.name.clone());
                    if let Some(source) = source {
                        self.save_deletions(&side, source).await?;
                    }
                    self.save_rows(&side, after).await?;
                }
                saved => saved?,
            }
        }
        Ok(())
    }

    /// The last version at which the tables are known to equal the cut. If this cluster was itself promoted at the same
    /// cut, that is the snapshot after its rollback, whose versions are no writes of clients.
    fn unchanged_until(&self, own_from: Timestamp) -> Timestamp {
        // A takeover of version 0.4.0 has recorded no snapshot, only a time.
        let is_snapshot = own_from == own_from.end_of_millisecond();
        if is_snapshot { self.cut.local.max(own_from) } else { self.cut.local }
    }

    async fn save_versions(&mut self, side: &TableSnapshot, after: Timestamp) -> Result<()> {
        let name = side.table.name.as_str();
        let mut counters = BTreeSet::new();
        let mut pages = side.changes(after);

        while let Some(rows) = pages.try_next().await? {
            for row in rows {
                // Without the earlier value, nothing would show the amount of a lost delivery.
                if COUNTER_TABLES.contains(&name) && counters.insert(row.key.clone()) {
                    let earlier = side.client.table(name).get_with(row.key.clone(), ReadLevel::AsOf(after)).await?.body;
                    let before = earlier.map_or("0".to_owned(), |stored| text::show(&stored.value));
                    self.file.row_after(name, row, &before)?;
                } else {
                    self.file.row(name, row)?;
                }
            }
        }
        Ok(())
    }

    async fn save_rows(&mut self, side: &TableSnapshot, after: Timestamp) -> Result<()> {
        let mut next = Some(Layout::of(&side.table).table_range().0);
        while let Some(start) = next {
            let rows;
            (rows, next) = side.page(start).await?;
            for row in rows.into_iter().filter(|row| row.timestamp > after) {
                self.file.row(&side.table.name, row)?;
            }
        }
        Ok(())
    }

    async fn save_deletions(&mut self, side: &TableSnapshot, source: TableId) -> Result<()> {
        let peer = self.peer.ok_or_else(|| {
            Error::invalid(format!(
                "{} lacks the history since the cut, so it must be compared with the new primary: pass --connections",
                side.table.name
            ))
        })?;

        let mut theirs = ClusterSchema::default();
        theirs.refresh(peer).await?;
        // If the new primary has dropped or truncated the table, it has deleted these keys too.
        let Some(table) = theirs.tables().into_iter().find(|table| table.id == source) else { return Ok(()) };

        match self.save_missing(side, &TableSnapshot::new(peer, table, self.cut.source)).await {
            Err(error) if is_history_gone(&error) => {
                let now = peer.beyond_cut().snapshot(&[&table.name]).await?;
                self.save_missing(side, &TableSnapshot::new(peer, table, now)).await
            }
            saved => saved,
        }
    }

    /// Saves the keys that only the new primary has.
    async fn save_missing(&mut self, ours: &TableSnapshot, theirs: &TableSnapshot) -> Result<()> {
        let table = &ours.table.name;
        let mut results = compare(ours, theirs);
        while let Some(compared) = results.try_next().await? {
            for mismatch in compared.mismatches {
                let Mismatch { key, wanted: None, found: Some(found) } = mismatch else { continue };
                if found.timestamp <= self.cut.source {
                    self.file.row(table, Row { key, timestamp: ours.at, value: None, expires_ms: None })?;
                } else if let Ok(key) = std::str::from_utf8(&key) {
                    self.file.line(&json!({"type": "absent", "table": table, "key": key}))?;
                } else {
                    self.file.line(&json!({"type": "absent", "table": table, "key_base64": STANDARD.encode(&key)}))?;
                }
            }
        }
        Ok(())
    }
}

/// One line for each table and view that differs from the cut.
fn schema_changes(then: &CutSchema, now: &ClusterSchema) -> Vec<Value> {
    let mut gone = then.names.clone();
    let mut lines = Vec::new();
    let tables: Vec<_> = now.tables().into_iter().map(|table| (table, gone.remove(&table.id))).collect();
    for (TableDescriptor { name, partitioning, history_ms, default_ttl_ms, .. }, former) in tables {
        let line = |kind: &str| {
            json!({
                "type": kind, "table": name, "partitioning": partitioning,
                "history_ms": history_ms, "default_ttl_ms": default_ttl_ms,
            })
        };

        let Some(former) = former else {
            // A new id under the name of a table that is gone means a truncation.
            let count = gone.len();
            gone.retain(|_, former| former != name);
            lines.push(line(if gone.len() < count { "truncated" } else { "created" }));
            continue;
        };
        if former != *name {
            lines.push(json!({"type": "renamed", "table": name, "from": former}));
        }
        if then.settings.get(&former) != Some(&(*history_ms, *default_ttl_ms)) {
            lines.push(line("altered"));
        }
    }
    lines.extend(gone.values().map(|name| json!({"type": "dropped", "table": name})));

    let views = views::newest(&now.all);
    let definitions = views.iter().map(|(name, view)| (name, &view.definition));
    for (name, definition) in definitions.filter(|&(name, definition)| then.views.get(name) != Some(definition)) {
        let kind = if then.views.contains_key(name) { "view_changed" } else { "view" };
        lines.push(json!({"type": kind, "table": name, "definition": definition}));
    }
    let dropped = then.views.keys().filter(|name| !views.contains_key(*name));
    lines.extend(dropped.map(|name| json!({"type": "view_dropped", "table": name})));
    lines
}
