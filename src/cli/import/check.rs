//! Reads a whole file before its import writes anything: every row must be valid, no row may replace another one, and
//! each CSV column gets one type.

use trivet_base::types::{Action, Operation, Write};

use super::input::Input;
use super::load::add_row;
use super::repeats::{Repeats, SeenKeys};
use super::rows::{LINE_FIELD, Row, Shape};
use super::{Findings, ReadAhead};
use crate::common::exit::{Ended, Stop};
use crate::common::global::Global;
use crate::common::limits::DryRun;
use crate::common::text;

/// Rows shown by `--dry-run`.
const SAMPLE_ROWS: usize = 3;

/// A file that can be imported.
pub struct CheckedFile {
    /// How to read it, with the types of its columns.
    pub shape: Shape,
    /// Number of its rows.
    pub rows: u64,
    /// Checksum of its rows.
    pub digest: u32,
    /// Number of rows that repeat a key: copies of an earlier row, or later changes of its key.
    pub repeated: u64,
    /// Length of the longest value.
    pub value_bytes_max: usize,
    /// The first rows.
    pub samples: Vec<Row>,
    /// How values were read.
    pub notes: Vec<String>,
}

/// Checks a file.
pub async fn check(input: &Input, shape: Shape, global: &Global) -> Ended<CheckedFile> {
    let (mut file, mut keys, mut findings) = read(input, shape, global).await?;
    if !findings.mixed.is_empty() {
        // The new types change the documents, and can change their keys.
        drop(keys);
        (file, keys, findings) = read(input, Shape { mixed: findings.mixed, ..file.shape }, global).await?;
    }

    let refuse = |why: String| Stop::error(why).about(input.path().display());
    let repeats = keys.repeats().map_err(refuse)?;
    // A list of changes is meant to change a key several times.
    if repeats.differing > 0 && !findings.are_changes {
        return Err(refuse(describe(&repeats, &file.shape)));
    }
    Ok(CheckedFile { repeated: repeats.rows, notes: findings.notes, ..file })
}

async fn read(input: &Input, shape: Shape, global: &Global) -> Ended<(CheckedFile, SeenKeys, Findings)> {
    let mut source = ReadAhead::open(input, shape.clone())?;
    source.bar.set_message("checking");
    let mut limits = DryRun::new(global);
    let mut keys = SeenKeys::default();
    let mut digest = crc32fast::Hasher::new();
    let mut rows = 0;
    let mut value_bytes_max = 0;
    let mut samples = Vec::new();

    while let Some(row) = source.next().await? {
        let put = Operation { key: row.key.clone(), action: Action::Put { value: row.value.clone(), ttl_ms: None } };
        let checked = limits.check(Write { operations: vec![put], ..Write::default() }).await;
        checked.map_err(|stop| stop.about(format!("{}: line {}", source.name, row.line)))?;
        keys.add(&row.key, row.line, (&row.value, row.expires_ms)).map_err(Stop::error)?;

        add_row(&mut digest, &row);
        rows += 1;
        value_bytes_max = value_bytes_max.max(row.value.len());
        if samples.len() < SAMPLE_ROWS {
            samples.push(row);
        }
    }

    let digest = digest.finalize();
    let file = CheckedFile { shape, rows, digest, repeated: 0, value_bytes_max, samples, notes: Vec::new() };
    Ok((file, keys, source.findings().await?))
}

fn describe(repeats: &Repeats, shape: &Shape) -> String {
    let advice = match &shape.key {
        None => String::new(),
        Some(key) if key.fields().any(|name| name == LINE_FIELD) => ", or write each on a line of its own".to_owned(),
        Some(_) => format!(", or add a field or the line number {{{LINE_FIELD}}} to --key"),
    };
    format!(
        "{} would be lost, because different rows have one key, first {}; remove the rows that you do not need{advice}",
        text::count(repeats.differing, "row"),
        repeats.example
    )
}
