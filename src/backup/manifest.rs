//! The contents of a backup, and which earlier backups it continues.
//!
//! Each backup is a folder, named after its time. Its file `manifest.json` lists the tables and views with their
//! settings, and the files of rows. A table either has all its rows in the backup, or the changes since an earlier
//! backup, which it names (`continues`). A chain of backups ends with one that has all rows.

use std::collections::{BTreeMap, BTreeSet};

use serde::de::IgnoredAny;
use serde::{Deserialize, Serialize};
use trivet_base::keyspace::Layout;
use trivet_base::text;
use trivet_base::types::{DeclaredLocality, Edition, Partitioning, SetMember, Timestamp};
use trivet_wire::admin::{TableDetails, ViewDetails};

use crate::error::{BackupError, Cause, Result};
use crate::place::Place;
use crate::seal::{self, Seal};
use crate::time;

/// The format of backups that this build writes. It reads this one and all earlier ones. A field that an earlier build
/// may ignore needs no new format.
pub const FORMAT: u32 = 1;
/// The name of the manifest in the folder of a backup.
pub const MANIFEST: &str = "manifest.json";
/// Maximum length of a manifest. It is enough for 300,000 files, or about 9 TiB of rows.
pub const MANIFEST_BYTES_MAX: u64 = 64 << 20;
/// The form of the time in the name of a backup's folder.
const FOLDER_TIME: &str = "%Y%m%dT%H%M%S%.3fZ";

/// The manifest of a backup.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Manifest {
    /// The format of the backup.
    pub format: u32,
    /// The release that wrote the backup.
    pub trivet: String,
    /// The id of the cluster.
    pub cluster: String,
    /// The version whose state the backup contains. It is text, because it does not fit into a JSON number.
    pub version: String,
    /// The time of the backup: that of the version, unless the place already had a backup of that time or a later one.
    /// For a mirror, it is the primary's time of the cut, which several backups can share.
    pub time: String,
    /// Whether the cluster was a mirror. The version is then that of a cut.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub of_mirror: bool,
    /// For a mirror: since when it has this role, in milliseconds since 1970. That also tells the role of earlier
    /// backups, which version 0.4.0 has not recorded.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub mirror_since_ms: Option<u64>,
    /// For a former mirror: the version from which its history is its own, as text.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub history_from: Option<String>,
    /// For a primary: the id of its mirror.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub mirrored_by: Option<String>,
    /// The tables whose links had not copied all rows.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub incomplete: Vec<String>,
    /// The number of the backup, which is greater than those of all earlier backups in the place. 0: it has none.
    #[serde(default)]
    pub sequence: u64,
    /// The backups without a readable number that the place contained, oldest first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub follows: Vec<String>,
    /// The fingerprints of the public keys with which the files are encrypted.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub keys: BTreeSet<String>,
    /// The names after `--table`; empty for the whole cluster. `None` if the release did not record them.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub selection: Option<BTreeSet<String>>,
    /// The last `--hold` that was given for the place, in milliseconds.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub hold_ms: Option<u64>,
    /// The parts of the cluster that the backup could not read, by kind, each with the cause.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub lacks: BTreeMap<String, String>,
    /// The tables with their files. The parts of an unfinished backup refer to them by index.
    pub tables: Vec<TableEntry>,
    /// The views. A backup contains their definitions, and no rows.
    pub views: Vec<ViewEntry>,
    /// The files that contain no rows, by the kind of their content.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub extras: BTreeMap<String, FileEntry>,
}

/// A table in a backup.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct TableEntry {
    /// The table's name at the version of the backup.
    pub name: String,
    /// The table's id. A table that was dropped and created again has another one.
    pub id: u32,
    /// A restore creates the table with these settings.
    pub settings: TableSettings,
    /// The backup whose state of this table the files change. `None`: the files contain all rows.
    pub continues: Option<String>,
    /// The files with the rows.
    pub files: Vec<FileEntry>,
}

/// The settings with which a table is created again.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct TableSettings {
    /// How keys are assigned to shards.
    pub partitioning: Partitioning,
    /// The number of shards.
    pub shards: u32,
    /// For a range table: the first key of each shard except the first one, in hex.
    pub split_points: Vec<String>,
    /// Voters per shard.
    pub replication: u32,
    /// Read replicas per shard.
    pub read_replicas: u32,
    /// The zone in which the read replicas must lie. A restore ignores it if the table has none.
    pub read_replica_zone: Option<String>,
    /// How long replaced versions stay readable, in milliseconds.
    pub history_ms: u64,
    /// The default time to live, in milliseconds.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub default_ttl_ms: Option<u64>,
    /// The family and the owner. The family also names tables that the backup lacks.
    #[serde(default, skip_serializing_if = "DeclaredLocality::is_empty")]
    pub locality: DeclaredLocality,
    /// The set that the table belongs to.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub set: Option<SetMember>,
}

/// A file of a backup.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FileEntry {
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
pub struct ViewEntry {
    /// The view's name in the catalog. For an unfinished replacement, the definition has another one.
    pub name: String,
    /// The JSON from which a restore creates the view.
    pub definition: serde_json::Value,
    /// Voters per shard.
    pub replication: u32,
    /// How long replaced versions stay readable, in milliseconds.
    pub history_ms: u64,
    /// The edition of the view, if the cluster has reported it. A restore notes that an older one may have had other rows.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub edition: Option<Edition>,
    /// The set that the view belongs to.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub set: Option<SetMember>,
}

impl TableSettings {
    /// The settings of an existing table.
    pub fn from_details(details: &TableDetails, locality: DeclaredLocality) -> TableSettings {
        let layout = Layout::of(&details.table);
        let starts = details.shards.iter().skip(1).filter_map(|shard| layout.decode(&shard.start).ok());
        let split_points = match details.table.partitioning {
            Partitioning::Hash => Vec::new(),
            Partitioning::Range { .. } => starts.map(|key| text::hex(&key)).collect(),
        };
        TableSettings {
            partitioning: details.table.partitioning.clone(),
            shards: u32::try_from(details.shards.len()).unwrap_or(u32::MAX),
            split_points,
            replication: details.table.desired_replication.unwrap_or(details.table.replication),
            read_replicas: details.table.read_replicas,
            read_replica_zone: details.table.read_replica_zone.clone(),
            history_ms: details.table.history_ms,
            default_ttl_ms: details.table.default_ttl_ms,
            locality,
            set: details.table.set.clone(),
        }
    }
}

impl ViewEntry {
    /// The entry for an existing view, without its edition.
    pub fn from_details(view: ViewDetails) -> Result<ViewEntry> {
        let definition = serde_json::from_str(&view.definition).map_err(BackupError::internal)?;
        let table = view.table.table;
        let replication = table.desired_replication.unwrap_or(table.replication);
        Ok(ViewEntry {
            name: table.name,
            definition,
            replication,
            history_ms: table.history_ms,
            edition: None,
            set: table.set,
        })
    }
}

impl Manifest {
    /// All files of the backup.
    pub fn files(&self) -> impl Iterator<Item = &FileEntry> {
        self.tables.iter().flat_map(|table| &table.files).chain(self.extras.values())
    }
}

/// The name of the folder of a backup with this time.
pub fn folder_name(time_ms: u64) -> String {
    time::show_time_ms(time_ms).replace(['-', ':'], "")
}

/// The time in the name of a folder. `None` if no backup command has chosen this name.
pub fn folder_time_ms(name: &str) -> Option<u64> {
    // 0.3.0 numbers the folders of one time.
    let (time, number) = name.split_once('-').unwrap_or((name, "0"));
    number.parse::<u32>().ok()?;
    let parsed = chrono::NaiveDateTime::parse_from_str(time, FOLDER_TIME).ok()?;
    u64::try_from(parsed.and_utc().timestamp_millis())
        .ok()
        .filter(|ms| !time.starts_with('+') && folder_name(*ms) == time)
}

/// A complete backup.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Backup {
    /// The name of its folder.
    pub name: String,
    /// The version whose state it contains.
    pub version: Timestamp,
    /// The list of its tables, views and files.
    pub manifest: Manifest,
}

impl Backup {
    /// The time that `backup list` shows, in milliseconds since 1970.
    pub fn time_ms(&self) -> u64 {
        time::parse_time_ms(&self.manifest.time).unwrap_or(self.version.millis())
    }

    /// Whether the backup has a number. Those of 0.3.0 have none.
    pub fn is_numbered(&self) -> bool {
        self.manifest.sequence > 0
    }

    /// The names of the backups that this one continues directly, once for each table.
    pub fn continued(&self) -> impl Iterator<Item = &str> {
        self.manifest.tables.iter().filter_map(|table| table.continues.as_deref())
    }

    /// Whether the backup is known to have only the tables and views that `--table` has named.
    pub fn is_of_selection(&self) -> bool {
        self.manifest.selection.as_ref().is_some_and(|names| !names.is_empty())
    }

    /// Number of rows in the files.
    pub fn rows(&self) -> u64 {
        let files = self.manifest.tables.iter().flat_map(|table| &table.files);
        files.fold(0, |rows, file| rows.saturating_add(file.rows))
    }

    /// Length of the files.
    pub fn bytes(&self) -> u64 {
        self.files().fold(0, |bytes, file| bytes.saturating_add(file.bytes))
    }

    /// All files of the backup.
    pub fn files(&self) -> impl Iterator<Item = &FileEntry> {
        self.manifest.files()
    }

    /// Finds a table by the name that it had in this backup. `None` for a view.
    pub fn table(&self, name: &str) -> Option<&TableEntry> {
        self.manifest.tables.iter().find(|table| table.name == name)
    }

    /// Whether the backup has a table or a view with this name.
    pub(crate) fn contains(&self, name: &str) -> bool {
        self.table(name).is_some() || self.manifest.views.iter().any(|view| view.name == name)
    }

    /// The backup as JSON, without its files.
    pub fn summary(&self) -> serde_json::Value {
        let tables: Vec<&str> = self.manifest.tables.iter().map(|table| table.name.as_str()).collect();
        let views: Vec<&str> = self.manifest.views.iter().map(|view| view.name.as_str()).collect();
        let mut summary = serde_json::json!({
            "name": self.name, "version": self.manifest.version, "time": self.manifest.time, "rows": self.rows(),
            "bytes": self.bytes(), "tables": tables, "views": views,
        });
        if !self.manifest.lacks.is_empty() {
            summary["lacks"] = serde_json::json!(self.manifest.lacks);
        }
        summary
    }
}

/// Why a manifest cannot be used.
#[derive(Debug)]
pub enum ManifestFault {
    /// It is damaged in this way.
    Damaged(String),
    /// It has this format, which only a newer release can read.
    Newer(u32),
}

/// Checks and decodes the manifest in a folder.
pub fn decode(name: &str, content: &[u8]) -> Result<Backup, ManifestFault> {
    #[derive(Deserialize)]
    struct ManifestHead {
        format: u32,
        sequence: Option<IgnoredAny>,
        checksum: Option<IgnoredAny>,
    }

    let damaged = |why: &str| ManifestFault::Damaged(why.to_owned());
    // The text of the error can quote a string of any length.
    let invalid = |error: serde_json::Error| ManifestFault::Damaged(format!("invalid JSON in line {}", error.line()));

    let seal = seal::check(content);
    if seal == Seal::Wrong {
        return Err(damaged("its SHA-256 differs"));
    }

    // The format is checked first, because a newer manifest may not decode as a `Manifest`.
    let ManifestHead { format, sequence, checksum } = serde_json::from_slice(content).map_err(invalid)?;
    if format > FORMAT {
        return Err(ManifestFault::Newer(format));
    }
    // Only the manifests of 0.3.0 have no checksum, and they have no number either.
    if seal == Seal::Absent && (sequence.is_some() || checksum.is_some()) {
        return Err(damaged("it does not end with its checksum"));
    }

    let manifest: Manifest = serde_json::from_slice(content).map_err(invalid)?;
    let version = time::parse_version(&manifest.version).map_err(|_| damaged("its version is not a number"))?;
    if seal == Seal::Absent && manifest.time != time::show_time_ms(version.millis()) {
        return Err(damaged("its version differs from its time"));
    }
    Ok(Backup { name: name.to_owned(), version, manifest })
}

/// Writes the manifest, which completes a backup.
pub async fn complete(place: &Place, name: &str, manifest: &Manifest) -> Result<()> {
    let content = seal::encode(manifest)?;
    if content.len() as u64 > MANIFEST_BYTES_MAX {
        return Err(BackupError::new(
            Cause::Refused,
            "the backup has too many files: back up the tables to separate places, with --table",
        ));
    }
    place.write(&format!("{name}/{MANIFEST}"), content).await
}
