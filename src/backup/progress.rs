//! What an unfinished backup contains, so that the next run can continue it.
//!
//! The work is divided into parts: a range of a table's rows, or all changes of a table. The file `progress.json` says
//! how far each part has come, and with which options the backup began. It has a checksum.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};
use trivet_base::keyspace::Layout;
use trivet_base::text;
use trivet_wire::admin::TableDetails;

use crate::claim::Process;
use crate::error::{Cause, Result};
use crate::manifest::{FileEntry, MANIFEST_BYTES_MAX, Manifest};
use crate::place::Place;
use crate::seal::{self, Seal};

/// The name of the file in the folder of the backup.
const PROGRESS: &str = "progress.json";
/// Maximum number of parts into which the rows of a table are divided.
const PARTS_MAX: usize = 8;

/// An unfinished backup.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct BackupProgress {
    /// The process that writes the backup. Version 0.6.0 requires this field and the next one.
    writer: Process,
    /// When the progress was saved, in milliseconds since 1970.
    saved_ms: u64,
    /// The options with which the backup began.
    #[serde(default)]
    pub scope: BackupScope,
    /// The manifest, with the files that are complete.
    pub manifest: Manifest,
    /// The parts of the work.
    pub parts: Vec<BackupPart>,
}

/// The options that decide what a backup contains. Its keys are in the manifest.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct BackupScope {
    /// The names after `--table`.
    pub tables: BTreeSet<String>,
    /// Whether `--full` was given.
    pub full: bool,
}

/// The progress in a folder without a manifest.
pub enum SavedProgress {
    /// There is none. The folder may be a complete backup that has lost its manifest.
    Absent,
    /// It is damaged, or has no checksum.
    Unusable,
    /// The backup can be continued.
    Usable(Box<BackupProgress>),
}

/// A part of the work.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct BackupPart {
    /// Index of the table in the manifest.
    pub table: usize,
    /// What the part contains.
    pub work: PartContent,
    /// Where the part continues after its last complete file, in hex.
    pub cursor: Option<String>,
    /// Number of complete files.
    pub files: u32,
    /// Whether the part is complete.
    pub done: bool,
}

/// What a part of the work contains.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum PartContent {
    /// The rows in a range of encoded keys, whose ends are in hex.
    Rows {
        /// Start of the range.
        start: String,
        /// End of the range.
        end: String,
    },
    /// All changes after a version.
    Changes {
        /// The version, as text.
        after: String,
    },
}

impl BackupPart {
    fn new(table: usize, work: PartContent) -> BackupPart {
        BackupPart { table, work, cursor: None, files: 0, done: false }
    }

    /// The part with the changes of a table after a version.
    pub fn changes(table: usize, after: &str) -> BackupPart {
        BackupPart::new(table, PartContent::Changes { after: after.to_owned() })
    }

    /// Divides the rows of a table into parts of adjacent shards.
    pub fn rows(table: usize, details: &TableDetails) -> Vec<BackupPart> {
        let (first, last) = Layout::of(&details.table).table_range();
        let size = details.shards.len().div_ceil(PARTS_MAX).max(1);
        let split_keys = details.shards.iter().skip(size).step_by(size).map(|shard| text::hex(&shard.start));
        let starts: Vec<String> = std::iter::once(text::hex(&first)).chain(split_keys).collect();
        let ends = starts.iter().skip(1).cloned().chain([text::hex(&last)]);
        starts
            .iter()
            .cloned()
            .zip(ends)
            .map(|(start, end)| BackupPart::new(table, PartContent::Rows { start, end }))
            .collect()
    }
}

impl BackupProgress {
    /// The progress of a backup that this process begins.
    pub fn new(scope: BackupScope, manifest: Manifest, parts: Vec<BackupPart>) -> BackupProgress {
        BackupProgress { writer: Process::default(), saved_ms: 0, scope, manifest, parts }
    }

    /// Reads the progress in a folder.
    pub async fn read(place: &Place, name: &str) -> Result<SavedProgress> {
        let content = match place.read(&format!("{name}/{PROGRESS}"), 2 * MANIFEST_BYTES_MAX).await {
            Ok(Some(stored)) => stored.content,
            Ok(None) => return Ok(SavedProgress::Absent),
            Err(error) if error.cause == Cause::Damaged => return Ok(SavedProgress::Unusable),
            Err(error) => return Err(error),
        };

        match (seal::check(&content), serde_json::from_slice::<BackupProgress>(&content)) {
            (Seal::Correct, Ok(progress))
                if progress.parts.iter().all(|it| it.table < progress.manifest.tables.len()) =>
            {
                Ok(SavedProgress::Usable(Box::new(progress)))
            }
            _ => Ok(SavedProgress::Unusable),
        }
    }

    /// Replaces the file `progress.json`, and records this process as its writer.
    pub async fn save(self, place: &Place, name: &str, now_ms: u64) -> Result<()> {
        let content = seal::encode(&BackupProgress { writer: Process::this(), saved_ms: now_ms, ..self })?;
        place.write(&format!("{name}/{PROGRESS}"), content).await
    }

    /// Removes the saved progress of a complete backup. Beside a manifest, it does no harm if it cannot be removed.
    pub async fn remove(place: &Place, name: &str) {
        let _ = place.remove(&format!("{name}/{PROGRESS}")).await;
    }

    /// Records a complete file of a part, and where the part continues.
    pub fn add_file(&mut self, part: usize, file: FileEntry, cursor: Option<&[u8]>) {
        let at = &mut self.parts[part];
        assert!(!at.done, "a complete part gets no further file");
        at.files += 1;
        at.cursor = cursor.map(text::hex);
        self.manifest.tables[at.table].files.push(file);
    }

    /// The name of the next file of a part. It contains no text of a user, so it suits every file system. `token`
    /// identifies this run.
    pub fn next_file(&self, part: usize, token: &str) -> String {
        let at = &self.parts[part];
        format!("table-{}/{part:04}-{:05}-{token}.zst", self.manifest.tables[at.table].id, at.files)
    }
}
