//! The contents of a backup, and which earlier backups it continues.
//!
//! Each backup is a folder, named after its time. Its file `manifest.json` lists the tables and views with their
//! settings, and the files of rows. A table either has all its rows in the backup, or the changes since an earlier
//! backup, which it names (`continues`). A chain of backups ends with one that has all rows.

use serde::{Deserialize, Serialize};
use trivet_base::keyspace::Layout;
use trivet_base::types::{Partitioning, Timestamp};
use trivet_wire::admin::{NewTable, TableDetails};

use super::place::Place;
use crate::common::exit::{Ended, Exit, Stop};
use crate::common::{text, time};

/// The format of backups that this build writes. It reads this one and all earlier ones.
pub const FORMAT: u32 = 1;
/// Voters per shard if a request does not set a number.
const VOTERS_DEFAULT: u32 = 3;
/// The name of the manifest in the folder of a backup.
const MANIFEST: &str = "manifest.json";

/// The manifest of a backup.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Manifest {
    /// The format of the backup.
    pub format: u32,
    /// The release that wrote the backup.
    pub trivet: String,
    /// The id of the cluster.
    pub cluster: String,
    /// The version whose state the backup contains. It is text, because it does not fit into a JSON number.
    pub version: String,
    /// The time of the version.
    pub time: String,
    /// The tables.
    pub tables: Vec<Table>,
    /// The views. A backup contains their definitions, and no rows.
    pub views: Vec<View>,
}

/// A table in a backup.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Table {
    /// The table's name.
    pub name: String,
    /// The table's id. A table that was dropped and created again has another one.
    pub id: u32,
    /// The settings of the table.
    pub settings: Settings,
    /// The backup whose state of this table the files change. `None`: the files contain all rows.
    pub continues: Option<String>,
    /// The files with the rows.
    pub files: Vec<File>,
}

/// The settings with which a table is created again.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Settings {
    partitioning: Partitioning,
    shards: u32,
    /// For a range table: the first key of each shard except the first one, in hex.
    split_points: Vec<String>,
    replication: u32,
    read_replicas: u32,
    read_replica_zone: Option<String>,
    history_ms: u64,
}

/// A file of rows.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct File {
    /// The name in the folder of the backup.
    pub name: String,
    /// The length of the file.
    pub bytes: u64,
    /// The number of rows in the file. Deletions count too.
    pub rows: u64,
    /// The SHA-256 checksum of the file, in hex.
    pub sha256: String,
    /// Whether the file is encrypted.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub encrypted: bool,
}

/// A view in a backup.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct View {
    /// The view's name.
    pub name: String,
    /// The view's definition.
    pub definition: serde_json::Value,
    /// Voters per shard.
    pub replication: u32,
    /// How long replaced versions stay readable, in milliseconds.
    pub history_ms: u64,
}

impl Settings {
    /// The settings of an existing table.
    pub fn of(details: &TableDetails) -> Settings {
        let layout = Layout::of(&details.table);
        let starts = details.shards.iter().skip(1).filter_map(|shard| layout.decode(&shard.start).ok());
        let split_points = match details.table.partitioning {
            Partitioning::Hash => Vec::new(),
            Partitioning::Range { .. } => starts.map(|key| text::hex(&key)).collect(),
        };
        Settings {
            partitioning: details.table.partitioning.clone(),
            shards: u32::try_from(details.shards.len()).unwrap_or(u32::MAX),
            split_points,
            replication: details.table.desired_replication.unwrap_or(details.table.replication),
            read_replicas: details.table.read_replicas,
            read_replica_zone: details.table.read_replica_zone.clone(),
            history_ms: details.table.history_ms,
        }
    }

    /// A request for a table with these settings. `shards` replaces the number of shards of a hash table.
    pub fn new_table(&self, name: &str, shards: Option<u32>) -> Ended<NewTable> {
        let base = match self.partitioning {
            Partitioning::Hash => NewTable::hash(name, shards.unwrap_or(self.shards)),
            Partitioning::Range { .. } => {
                let points = self.split_points.iter().map(|key| text::unhex(key)).collect::<Result<_, _>>();
                NewTable::range(name, points.map_err(Stop::error)?)
            }
        };
        Ok(NewTable {
            partitioning: self.partitioning.clone(),
            replication: asked_voters(self.replication),
            read_replicas: self.read_replicas,
            read_replica_zone: self.read_replica_zone.clone(),
            history_ms: self.history_ms,
            ..base
        })
    }
}

/// The number of voters to request for a table or view. Without a number, it gets the default, which also works in a
/// cluster that is still too small for it.
pub fn asked_voters(voters: u32) -> Option<u32> {
    Some(voters).filter(|&voters| voters != VOTERS_DEFAULT)
}

/// A new folder for the backup of a version. If nothing has been written since the last backup, the new one has the same
/// version, and its folder gets a number.
pub async fn new_folder(place: &Place, version: Timestamp) -> Ended<String> {
    let base = time::show_time_ms(version.millis()).replace(['-', ':'], "");
    let taken = place.folders().await?;
    let numbered = (2..).map(|number: u32| format!("{base}-{number}"));
    let free = std::iter::once(base.clone()).chain(numbered).find(|name| !taken.contains(name));
    Ok(free.unwrap_or(base))
}

/// A complete backup.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Backup {
    /// The name of its folder.
    pub name: String,
    /// The version whose state it contains.
    pub version: Timestamp,
    /// Its manifest.
    pub manifest: Manifest,
}

impl Backup {
    /// Number of rows in the files.
    pub fn rows(&self) -> u64 {
        self.files().map(|file| file.rows).sum()
    }

    /// Length of the files.
    pub fn bytes(&self) -> u64 {
        self.files().map(|file| file.bytes).sum()
    }

    fn files(&self) -> impl Iterator<Item = &File> {
        self.manifest.tables.iter().flat_map(|table| &table.files)
    }

    /// The table with this name.
    pub fn table(&self, name: &str) -> Option<&Table> {
        self.manifest.tables.iter().find(|table| table.name == name)
    }

    /// The backup as JSON, without its files.
    pub fn summary(&self) -> serde_json::Value {
        let tables: Vec<&str> = self.manifest.tables.iter().map(|table| table.name.as_str()).collect();
        let views: Vec<&str> = self.manifest.views.iter().map(|view| view.name.as_str()).collect();
        serde_json::json!({
            "name": self.name, "version": self.manifest.version, "time": self.manifest.time, "rows": self.rows(),
            "bytes": self.bytes(), "tables": tables, "views": views,
        })
    }
}

/// All complete backups of a place, oldest first.
#[derive(Debug, Default)]
pub struct Backups {
    all: Vec<Backup>,
}

impl Backups {
    /// Reads the manifests.
    pub async fn load(place: &Place) -> Ended<Backups> {
        let mut all = Vec::new();
        for name in place.folders().await? {
            let file = format!("{name}/{MANIFEST}");
            // A folder without a manifest belongs to an unfinished backup, or not to Trivet.
            if let Some(content) = place.read(&file).await? {
                all.push(decode(name, &content).map_err(|stop| stop.about(format!("{}/{file}", place.shown())))?);
            }
        }
        // Folders of the same version differ by a number, which grows in length.
        all.sort_by_key(|backup| (backup.version, backup.name.len()));
        Ok(Backups { all })
    }

    /// The backups, oldest first.
    pub fn iter(&self) -> std::slice::Iter<'_, Backup> {
        self.all.iter()
    }

    /// The newest backup.
    pub fn newest(&self) -> Option<&Backup> {
        self.all.last()
    }

    /// The newest backup with this table. A table that was created again does not count.
    pub fn newest_with(&self, name: &str, id: u32) -> Option<&Backup> {
        self.all.iter().rev().find(|backup| backup.table(name).is_some_and(|table| table.id == id))
    }

    /// The backup from which the state at a moment is restored: the first one that is not older. `None` as the moment
    /// means the newest backup.
    pub fn covering(&self, moment: Option<Timestamp>) -> Option<&Backup> {
        let Some(moment) = moment else { return self.newest() };
        // A time means the last version of its millisecond. If it is the time of a backup, it means this backup, whose
        // version is a little earlier.
        let is_time = moment == Timestamp::from_millis(moment.millis() + 1).previous();
        let at_time = |backup: &&Backup| is_time && backup.version.millis() == moment.millis();
        self.all.iter().rfind(at_time).or_else(|| self.all.iter().find(|backup| backup.version >= moment))
    }

    /// The backups that together contain a table of `last`, oldest first, and their entries of the table. The first one
    /// contains all rows.
    pub fn chain<'a>(&'a self, last: &'a Backup, name: &str) -> Ended<Vec<(&'a Backup, &'a Table)>> {
        let mut chain = Vec::new();
        let mut next = Some(last);
        // A backup continues only older ones, so the loop ends.
        let mut older = self.all.as_slice();
        while let Some(backup) = next {
            older = older.iter().position(|other| other.name == backup.name).map_or(&[], |at| &older[..at]);
            let table = backup.table(name).ok_or_else(|| missing(name, &backup.name))?;
            chain.push((backup, table));
            next = match &table.continues {
                None => None,
                Some(before) => {
                    Some(older.iter().find(|other| other.name == *before).ok_or_else(|| missing(name, before))?)
                }
            };
        }
        chain.reverse();
        Ok(chain)
    }
}

fn missing(table: &str, backup: &str) -> Stop {
    let message =
        format!("the backup {backup} of {table} is missing, but later backups continue it: restore its folder");
    Stop { exit: Exit::Mismatch, message }
}

/// The error for a place without backups.
pub fn none_in(place: &Place) -> Stop {
    Stop { exit: Exit::NotFound, message: format!("there are no backups in {}", place.shown()) }
}

fn decode(name: String, content: &[u8]) -> Ended<Backup> {
    #[derive(Deserialize)]
    struct Head {
        format: u32,
    }
    let damaged = |error: serde_json::Error| {
        let message = format!("the manifest is damaged: {error}");
        Stop { exit: Exit::Mismatch, message }
    };
    let Head { format } = serde_json::from_slice(content).map_err(damaged)?;
    if format > FORMAT {
        return Err(Stop::error(format!(
            "a newer release has written this backup (format {format}): use that release"
        )));
    }
    let manifest: Manifest = serde_json::from_slice(content).map_err(damaged)?;
    let version = time::parse_version(&manifest.version).map_err(Stop::error)?;
    Ok(Backup { name, version, manifest })
}

/// Whether the backup in a folder is complete.
pub async fn is_complete(place: &Place, name: &str) -> Ended<bool> {
    Ok(place.read(&format!("{name}/{MANIFEST}")).await?.is_some())
}

/// Writes the manifest, which completes a backup.
pub async fn complete(place: &Place, name: &str, manifest: &Manifest) -> Ended<()> {
    let content = serde_json::to_vec_pretty(manifest).map_err(|error| Stop::error(error.to_string()))?;
    place.write(&format!("{name}/{MANIFEST}"), content).await
}
