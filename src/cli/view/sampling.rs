//! Reads the rows that a sample requests, with ordinary scans and gets.

use trivet_base::types::{Result, Row, ScanBounds};
use trivet_client::Client;
use trivet_projection::{SampleLimits, SampleRead, Sampler};

/// For each sampled row of a source, a join searches this many rows of its table.
const JOINED_ROWS_PER_SOURCE_ROW: u64 = 1_000;
/// Maximum size of the documents that a sample keeps of one table, in bytes.
const KEPT_BYTES_MAX: usize = 128 << 20;
/// Keys that are read at once.
const BATCH_KEYS: usize = 128;

/// The limits of a sample with this many rows of each source.
pub fn limits(source_rows: u64) -> SampleLimits {
    let joined_rows = source_rows.saturating_mul(JOINED_ROWS_PER_SOURCE_ROW);
    SampleLimits { source_rows, joined_rows, bytes: KEPT_BYTES_MAX }
}

/// Performs all reads of a sample.
pub async fn fill<S: Sampler>(client: &Client, mut sample: S) -> Result<S> {
    while let Some(read) = sample.next_read() {
        let is_complete = read_rows(client, read, &mut sample).await?;
        sample.end_read(is_complete, &|| false)?;
    }
    Ok(sample)
}

/// Returns whether the sample has taken all rows.
async fn read_rows(client: &Client, read: SampleRead, sample: &mut impl Sampler) -> Result<bool> {
    let table = client.table(read.table.as_str());
    let Some(keys) = read.keys else {
        let mut scan = table.scan(ScanBounds::All);
        while let Some(page) = scan.next_page().await? {
            if !page.body.rows.iter().all(|row| sample.add_row(row)) {
                return Ok(false);
            }
        }
        return Ok(true);
    };

    for batch in keys.chunks(BATCH_KEYS) {
        let rows: Vec<Row> = SampleRead::found_rows(batch, table.batch_get(batch).await?);
        if !rows.iter().all(|row| sample.add_row(row)) {
            return Ok(false);
        }
    }
    Ok(true)
}
