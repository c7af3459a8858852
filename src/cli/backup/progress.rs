//! What an unfinished backup contains, so that the next run can continue it.
//!
//! The work is divided into parts: a range of a table's rows, or all changes of a table. The file `progress.json` says
//! how far each part has come. It also names the process that writes the backup, because two processes must not write
//! the same one.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use trivet_base::keyspace::Layout;
use trivet_wire::admin::TableDetails;

use super::manifest::{self, File, Manifest};
use super::place::Place;
use crate::common::exit::{Ended, Stop};
use crate::common::{text, time};

/// The name of the file in the folder of the backup.
const PROGRESS: &str = "progress.json";
/// Maximum number of parts into which the rows of a table are divided.
const PARTS_MAX: usize = 8;
/// A process that has not saved its progress for this long has ended or hangs.
const SILENT_MAX: Duration = Duration::from_secs(60);

/// An unfinished backup.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Progress {
    /// The process that writes the backup.
    writer: Writer,
    /// When the progress was saved, in milliseconds since 1970.
    saved_ms: u64,
    /// The manifest, with the files that are complete.
    pub manifest: Manifest,
    /// The parts of the work.
    pub parts: Vec<Part>,
}

/// A process on a machine.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Writer {
    host: String,
    pid: u32,
}

/// A part of the work.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Part {
    /// Index of the table in the manifest.
    pub table: usize,
    /// What the part contains.
    pub work: Work,
    /// Where the part continues after its last complete file, in hex.
    pub cursor: Option<String>,
    /// Number of complete files.
    pub files: u32,
    /// Whether the part is complete.
    pub done: bool,
}

/// What a part of the work contains.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Work {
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

impl Part {
    fn new(table: usize, work: Work) -> Part {
        Part { table, work, cursor: None, files: 0, done: false }
    }

    /// The part with the changes of a table after a version.
    pub fn changes(table: usize, after: &str) -> Part {
        Part::new(table, Work::Changes { after: after.to_owned() })
    }

    /// Divides the rows of a table into parts of adjacent shards.
    pub fn rows(table: usize, details: &TableDetails) -> Vec<Part> {
        let (first, last) = Layout::of(&details.table).table_range();
        let size = details.shards.len().div_ceil(PARTS_MAX).max(1);
        let cuts = details.shards.iter().skip(size).step_by(size).map(|shard| text::hex(&shard.start));
        let starts: Vec<String> = std::iter::once(text::hex(&first)).chain(cuts).collect();
        let ends = starts.iter().skip(1).cloned().chain([text::hex(&last)]);
        starts.iter().cloned().zip(ends).map(|(start, end)| Part::new(table, Work::Rows { start, end })).collect()
    }
}

impl Progress {
    /// The progress of a backup that this process begins.
    pub fn new(manifest: Manifest, parts: Vec<Part>) -> Progress {
        Progress { writer: Writer::this(), saved_ms: 0, manifest, parts }
    }

    /// Finds an unfinished backup among the folders of a place, and its folder. It is an error if another process is
    /// still writing it.
    pub async fn find(place: &Place, now_ms: u64) -> Ended<Option<(String, Progress)>> {
        for name in place.folders().await?.into_iter().rev() {
            let Some(content) = place.read(&format!("{name}/{PROGRESS}")).await? else { continue };
            // The process has ended after it wrote the manifest, and before it removed the progress.
            if manifest::is_complete(place, &name).await? {
                Progress::remove(place, &name).await?;
                continue;
            }
            let progress: Progress = serde_json::from_slice(&content).map_err(|error| {
                Stop::error(format!("{}/{name}/{PROGRESS} is damaged: {error}; remove the folder", place.shown()))
            })?;
            let Progress { writer, saved_ms, .. } = &progress;
            let silent = now_ms.saturating_sub(*saved_ms) > SILENT_MAX.as_millis() as u64;
            if !silent && *writer != Writer::this() && !writer.has_ended() {
                return Err(Stop::error(format!(
                    "process {} on {} is writing a backup to {} (last progress: {}): wait until it has finished",
                    writer.pid,
                    writer.host,
                    place.shown(),
                    time::show_time_ms(*saved_ms)
                )));
            }
            return Ok(Some((name, progress)));
        }
        Ok(None)
    }

    /// Saves the progress.
    pub async fn save(&self, place: &Place, name: &str, now_ms: u64) -> Ended<()> {
        let saved = Progress { writer: Writer::this(), saved_ms: now_ms, ..self.clone() };
        let content = serde_json::to_vec(&saved).map_err(|error| Stop::error(error.to_string()))?;
        place.write(&format!("{name}/{PROGRESS}"), content).await
    }

    /// Removes the saved progress, because the backup is complete.
    pub async fn remove(place: &Place, name: &str) -> Ended<()> {
        place.remove(&format!("{name}/{PROGRESS}")).await
    }

    /// Records a complete file of a part, and where the part continues.
    pub fn add_file(&mut self, part: usize, file: File, cursor: Option<&[u8]>) {
        let at = &mut self.parts[part];
        at.files += 1;
        at.cursor = cursor.map(text::hex);
        self.manifest.tables[at.table].files.push(file);
    }

    /// The name of the next file of a part.
    pub fn next_file(&self, part: usize) -> String {
        let at = &self.parts[part];
        format!("{}/{part:04}-{:05}.zst", self.manifest.tables[at.table].name, at.files)
    }
}

impl Writer {
    fn this() -> Writer {
        let host = std::fs::read_to_string("/proc/sys/kernel/hostname").unwrap_or_default();
        Writer { host: host.trim().to_owned(), pid: std::process::id() }
    }

    /// Whether the process is known to have ended. Only processes of this machine can be checked.
    fn has_ended(&self) -> bool {
        self.host == Writer::this().host && !std::path::Path::new(&format!("/proc/{}", self.pid)).exists()
    }
}
