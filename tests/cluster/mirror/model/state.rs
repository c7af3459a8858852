//! The naive model: maps of tables, views and jobs, and their comparison with a cluster.

use std::collections::{BTreeMap, BTreeSet};

use trivet_base::types::{ScanBounds, Timestamp};

use crate::harness::eventually;
use crate::mirror::cuts::{Content, Stored, assert_same, content};
use crate::mirror::pair::{Region, text};

pub const QUEUE_TABLE: &str = "queue.mails";

#[derive(Clone, Default)]
pub struct State {
    pub tables: BTreeMap<String, Table>,
    /// The id of each view's source.
    pub views: BTreeMap<String, u64>,
    /// The keys of the waiting jobs.
    pub jobs: BTreeSet<String>,
}

#[derive(Clone)]
pub struct Table {
    /// The model's own id. It stays through a rename, and changes with a truncation or a restore.
    pub id: u64,
    pub is_hash: bool,
    pub history_seconds: u64,
    pub rows: Content,
}

/// An acknowledged put or delete.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Written {
    pub table: u64,
    pub key: String,
    pub version: Timestamp,
    pub stored: Option<Stored>,
}

impl State {
    pub fn name_of(&self, id: u64) -> Option<&String> {
        self.tables.iter().find(|(_, table)| table.id == id).map(|(name, _)| name)
    }

    pub fn table(&mut self, name: &str) -> &mut Table {
        self.tables.get_mut(name).expect("a table of the model")
    }

    pub fn apply(&mut self, written: &Written) {
        let table = self.tables.values_mut().find(|table| table.id == written.table).expect("a table of the model");
        match &written.stored {
            Some(stored) => table.rows.insert(written.key.clone(), stored.clone()),
            None => table.rows.remove(&written.key),
        };
    }

    /// Asserts that ordinary reads of a cluster show exactly this state.
    pub async fn assert_shown_by(&self, region: &Region) {
        for (name, table) in &self.tables {
            assert_same(&content(region, name, None).await, &table.rows, &format!("{name} in {}", region.name));
            let found = region.client.admin().table(name).await.expect("described").table;
            let is_hash = found.partitioning == trivet_base::types::Partitioning::Hash;
            assert_eq!((is_hash, found.history_ms), (table.is_hash, table.history_seconds * 1000), "{name}");
        }
        let queue = region.rows(QUEUE_TABLE).await;
        let due = queue.keys().filter(|key| key.starts_with("due/")).filter_map(|key| key.rsplit('/').next());
        assert_eq!(due.map(str::to_owned).collect::<BTreeSet<_>>(), self.jobs, "the jobs in {}", region.name);
        self.assert_names(region).await;
        for (view, &source) in &self.views {
            assert_view(region, view, &self.tables[self.name_of(source).expect("a source")]).await;
        }
    }

    /// A mirror removes a table only after the first cut without it, so this check waits.
    async fn assert_names(&self, region: &Region) {
        let expected: BTreeSet<String> = self.tables.keys().chain(self.views.keys()).cloned().collect();
        eventually(&format!("{} has exactly {expected:?}", region.name), || async {
            let admin = region.client.admin();
            let views = admin.views().await.expect("listed").into_iter().map(|view| view.table);
            let tables = admin.tables().await.expect("listed").into_iter().chain(views);
            let mut found: BTreeSet<String> = tables.map(|details| details.table.name).collect();
            found.retain(|name| name != "system" && name != QUEUE_TABLE && !name.starts_with("trivet."));
            if found == expected { Ok(()) } else { Err(found) }
        })
        .await;
    }
}

/// Each view has the documents of its source under other keys. It may still be building.
async fn assert_view(region: &Region, view: &str, source: &Table) {
    let mut expected: Vec<String> = source.rows.values().map(|(value, _)| value.clone()).collect();
    expected.sort();
    eventually(&format!("{view} in {} has {expected:?}", region.name), || async {
        let rows =
            region.client.table(view).scan(ScanBounds::All).collect().await.map_err(|error| error.to_string())?;
        let mut found: Vec<String> = rows.into_iter().map(|row| text(&row.value.expect("a value"))).collect();
        found.sort();
        if found == expected { Ok(()) } else { Err(found.join(" ")) }
    })
    .await;
}
