//! Writes rows to a mirrored table, through claims and feeds.
//!
//! A position is only a number that no earlier feed has used. Each applied feed changes it, so a late duplicate can never
//! overwrite newer rows. After a split, a merge or a lost answer, the writer claims again and repeats the rows that were
//! not acknowledged.

use std::collections::BTreeMap;
use std::time::Duration;

use bytes::Bytes;
use futures::{StreamExt, stream};
use trivet_base::runtime::{Backoff, random_u64, sleep};
use trivet_base::types::{
    Error, FEED_ROWS_MAX, FedRange, Feed, LinkId, Reason, Result, Row, TableDescriptor, TableId, Timestamp,
};
use trivet_client::{Claimed, Client, Table};

/// Maximum number of feeds in flight.
const FEEDS_MAX: usize = 32;
/// Only a feed of one row has more bytes of keys and values than this.
const BYTES_PER_FEED: usize = 1 << 20;
/// Maximum number of failed attempts of one write, and the first and longest pause between them.
const FAILURES_MAX: usize = 10;
const PAUSE_FIRST: Duration = Duration::from_millis(10);
const PAUSE_LONGEST: Duration = Duration::from_secs(1);

/// The only writer of a table, until a greater token claims it.
pub struct MirrorWriter {
    table: Table,
    link: LinkId,
    token: u64,
    claimed: Claimed,
    written: Timestamp,
}

impl MirrorWriter {
    /// Claims all shards of a table.
    ///
    /// Errors: `PRECONDITION_FAILED` after a greater token, or if the role with this link id has ended.
    pub async fn claim(client: &Client, table: &TableDescriptor, link: LinkId, token: u64) -> Result<MirrorWriter> {
        let handle = client.table_with_id(&table.name, table.id).await?;
        let claimed = claim(&handle, table.id, link, token).await?;
        Ok(MirrorWriter { table: handle, link, token, claimed, written: Timestamp::ZERO })
    }

    /// The newest version that this writer has written. The claim itself is later than all earlier rows.
    pub fn written(&self) -> Timestamp {
        self.written
    }

    /// The name under which the table was claimed.
    pub fn name(&self) -> &str {
        self.table.name()
    }

    /// Writes rows and deletions under new versions. The last row of a key wins.
    ///
    /// Errors: `KEY_TOO_LARGE` and `VALUE_TOO_LARGE`; those of [`MirrorWriter::claim`].
    pub async fn write(&mut self, rows: Vec<Row>) -> Result<()> {
        let mut rows: BTreeMap<_, _> =
            rows.into_iter().map(|row| (self.claimed.layout.encode(&row.key), row)).collect();
        self.check(&rows)?;

        let mut pauses = Backoff::new(PAUSE_FIRST, PAUSE_LONGEST);
        let mut failures = 0;
        while !rows.is_empty() {
            match self.feed(&mut rows).await {
                Ok(()) => continue,
                Err(error) if failures == FAILURES_MAX => return Err(error),
                Err(_) => failures += 1,
            }

            sleep(pauses.next()).await;
            self.claimed = claim(&self.table, self.claimed.layout.table, self.link, self.token).await?;
            // The nodes may have restarted with other limits.
            self.check(&rows)?;
        }
        Ok(())
    }

    fn check(&self, rows: &BTreeMap<Bytes, Row>) -> Result<()> {
        rows.values().try_for_each(|row| self.check_row(row))
    }

    fn check_row(&self, row: &Row) -> Result<()> {
        for (reason, what, bytes, max) in [
            (Reason::KeyTooLarge, "key", row.key.len(), self.claimed.key_bytes_max),
            (Reason::ValueTooLarge, "value", row.value.as_ref().map_or(0, Bytes::len), self.claimed.value_bytes_max),
        ] {
            if bytes > max {
                let text = format!(
                    "{} has a {what} of {bytes} bytes, but the mirror accepts only {max}: raise \
                     `limits.{what}_bytes_max` on its nodes, and run `trivet mirror resume` there",
                    self.name()
                );
                return Err(Error::new(reason, text));
            }
        }
        Ok(())
    }

    /// Sends one feed to each range that has rows, and removes the acknowledged rows.
    async fn feed(&mut self, rows: &mut BTreeMap<Bytes, Row>) -> Result<()> {
        let to = Bytes::copy_from_slice(&random_u64().to_be_bytes());
        let table = &self.table;
        let link = self.link;
        let token = self.token;

        let mut calls = Vec::new();
        for (index, FedRange { start, end, position }) in self.claimed.ranges.iter().cloned().enumerate() {
            let within = rows.range(start.clone()..end.clone());
            let mut keys = Vec::new();
            let mut bytes = 0;
            let mut feed = Feed { link, token, start, end, from: position, to: to.clone(), ..Feed::default() };
            for (encoded, row) in within.take(FEED_ROWS_MAX) {
                bytes += row.key.len() + row.value.as_ref().map_or(0, Bytes::len);
                if bytes > BYTES_PER_FEED && !keys.is_empty() {
                    break;
                }
                feed.push(row.key.clone(), row.value.clone(), row.expires_ms);
                keys.push(encoded.clone());
            }
            if !keys.is_empty() {
                calls.push(async move { (index, keys, table.feed(feed).await) });
            }
        }
        assert!(!calls.is_empty(), "the ranges of a claim cover the table");

        // Read all answers even after an error, so that the retry omits the acknowledged rows.
        let mut answers = stream::iter(calls).buffer_unordered(FEEDS_MAX);
        let mut result = Ok(());
        while let Some((index, keys, answer)) = answers.next().await {
            match answer {
                Ok(fed) if fed.applied => {
                    self.claimed.ranges[index].position = to.clone();
                    self.written = self.written.max(fed.version);
                    for key in &keys {
                        rows.remove(key);
                    }
                }
                Ok(_) => {
                    let text = format!("a shard of {} has refused a feed: try again", table.name());
                    result = Err(Error::new(Reason::PreconditionFailed, text));
                }
                Err(error) => result = Err(error),
            }
        }
        result
    }
}

async fn claim(table: &Table, id: TableId, link: LinkId, token: u64) -> Result<Claimed> {
    let claimed = table.claim(link, token).await?;
    let (start, end) = claimed.layout.table_range();
    if claimed.layout.table != id || claimed.ranges.iter().any(|range| range.start < start || range.end > end) {
        return Err(Error::new(Reason::UnknownTable, format!("{} was renamed meanwhile: try again", table.name())));
    }
    Ok(claimed)
}
