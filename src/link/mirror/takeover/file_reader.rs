//! Reads the file in which a rejoin has saved the lost changes, for a replay of its orders. The calls block.

use std::fs::File;
use std::io::{BufRead, BufReader};
use std::path::Path;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use bytes::Bytes;
use serde::Deserialize;
use trivet_base::types::{Error, Result, Row, Timestamp};
use trivet_orders::{LostWrites, SortedLosses};

/// The fields of a line that a replay needs.
#[derive(Deserialize)]
struct SavedLine {
    #[serde(rename = "type")]
    kind: String,
    #[serde(default)]
    table: String,
    version: Option<String>,
    key: Option<String>,
    key_base64: Option<String>,
    value: Option<String>,
    value_base64: Option<String>,
    expires_ms: Option<u64>,
    /// In the first write of a stock or a balance: its value at the cut.
    before: Option<String>,
    /// In the last line: the number of puts and deletions.
    rows: Option<u64>,
}

impl SavedLine {
    fn row(&self) -> Option<Row> {
        let bytes = |text: &Option<String>, encoded: &Option<String>| match text {
            Some(text) => Some(Bytes::from(text.clone())),
            None => STANDARD.decode(encoded.as_ref()?).ok().map(Bytes::from),
        };

        let value = if self.kind == "put" { Some(bytes(&self.value, &self.value_base64)?) } else { None };
        let timestamp = Timestamp(self.version.as_ref()?.parse().ok()?);
        Some(Row { key: bytes(&self.key, &self.key_base64)?, timestamp, value, expires_ms: self.expires_ms })
    }
}

/// Reads the file of a rejoin, and groups its writes by the order that they belong to.
///
/// Errors: `INVALID_REQUEST` if the file cannot be read, or lacks lines. A part could have an order without its payment.
pub fn read_losses(path: &Path) -> Result<SortedLosses> {
    let unreadable = |error: std::io::Error| Error::invalid(format!("cannot read {}: {error}", path.display()));
    let wrong = |why: &str| {
        Error::invalid(format!("{} {why}: pass the unchanged file of `trivet mirror rejoin --save`", path.display()))
    };

    let mut lost = LostWrites::default();
    let mut rows = 0;
    let mut is_complete = false;
    for (text, number) in BufReader::new(File::open(path).map_err(unreadable)?).lines().zip(1_u64..) {
        let invalid = || wrong(&format!("has no saved change in line {number}"));
        let line: SavedLine = serde_json::from_str(&text.map_err(unreadable)?).map_err(|_| invalid())?;
        if is_complete || (number == 1) != (line.kind == "begin") {
            return Err(invalid());
        }

        match line.kind.as_str() {
            "put" | "delete" => {
                let row = line.row().ok_or_else(invalid)?;
                if let Some(before) = line.before {
                    lost.add_counter_at_cut(&line.table, row.key.clone(), before);
                }
                lost.add(&line.table, row);
                rows += 1;
            }
            "begin" | "absent" => {}
            "compared" => lost.add_lack_of_history(&line.table),
            "end" => is_complete = line.rows == Some(rows),
            change => lost.add_table_change(&line.table, change),
        }
    }

    if is_complete { Ok(lost.sorted()) } else { Err(wrong("is incomplete")) }
}
