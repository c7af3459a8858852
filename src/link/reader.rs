//! Reads the records of a link from its table: the rows of a snapshot between two markers, and then the changes.

use std::time::Duration;

use bytes::Bytes;
use trivet_base::runtime::{Backoff, Instant, sleep, timeout, timeout_at};
use trivet_base::types::{Answer, Change, ChangesPage, Error, LinkCause, ReadLevel, Reason, Result, Row, ScanBounds};
use trivet_client::bulk::{PageReader, is_history_gone};
use trivet_client::{Client, Followed, Table};

use crate::position::{Phase, Position};
use crate::record::Record;
use crate::sink::{Context, Failure};

/// A chunk of changes takes no further page once it has this many records or bytes.
const CHUNK_RECORDS_MAX: usize = 4_000;
const CHUNK_BYTES_MAX: usize = 4 << 20;
/// How long a chunk collects changes after its first page, so that the target gets fewer requests.
const COLLECT_MAX: Duration = Duration::from_millis(10);
/// Without changes, an empty chunk follows after this time.
const IDLE_MAX: Duration = Duration::from_millis(500);
/// How often quiet shards are advanced while others change, and how long that may delay the link.
const ADVANCE_EVERY: Duration = Duration::from_secs(60);
const ADVANCE_MAX: Duration = Duration::from_secs(1);
/// First and longest pause after a failed read.
const PAUSE_FIRST: Duration = Duration::from_millis(100);
const PAUSE_LONGEST: Duration = Duration::from_secs(2);

/// Records that are sent together.
pub struct RecordChunk {
    /// Rows, or one marker.
    pub records: Vec<Record>,
    /// The position after them.
    pub after: Position,
    /// All writes that were acknowledged before this time lie before the position.
    pub complete_at: Option<Instant>,
}

/// What a failed read of its table means for a link.
pub fn read_failure(error: &Error, context: &Context) -> Failure {
    let table = &context.link.from.table;
    let link = &context.name;
    if is_history_gone(error) || error.reason == Reason::InvalidCursor {
        return Failure::position_lost(format!(
            "the table {table} no longer has the history that the link needs: run `trivet link sweep {link}` to send \
             all rows again"
        ));
    }
    Failure::restart(format!("cannot read the table {table}: {}", error.message)).because(LinkCause::of(error))
}

/// Reads chunk after chunk.
pub struct RecordReader {
    client: Client,
    table: Table,
    context: Context,
    position: Position,
    /// The exact limit of a chunk, if it has one.
    rows_max: Option<usize>,
    changes: Option<Followed>,
    complete_at: Option<Instant>,
    /// When to advance the quiet shards. `None` if nothing has changed since the last time.
    advance_at: Option<Instant>,
}

impl RecordReader {
    /// A reader that continues at this position.
    pub fn new(client: &Client, context: &Context, position: Position) -> RecordReader {
        RecordReader {
            client: client.clone(),
            table: client.table(&*context.link.from.table),
            context: context.clone(),
            position,
            rows_max: None,
            changes: None,
            complete_at: None,
            advance_at: None,
        }
    }

    /// Limits the rows of each chunk.
    pub fn with_rows_max(self, rows_max: Option<usize>) -> RecordReader {
        RecordReader { rows_max, ..self }
    }

    /// Reads the next chunk. Retries without end, unless the table no longer has the history of the position.
    pub async fn next(&mut self) -> Result<RecordChunk, Failure> {
        let mut pauses = Backoff::new(PAUSE_FIRST, PAUSE_LONGEST);
        let records = loop {
            let error = match self.read().await {
                Ok(records) => break records,
                Err(error) => error,
            };

            let failure = read_failure(&error, &self.context);
            if failure.stops {
                return Err(failure);
            }
            self.context.error.note(failure);
            sleep(pauses.next()).await;
        };

        self.position.records += records.len() as u64;
        self.position.rows += records.iter().filter(|record| matches!(record, Record::Row(_))).count() as u64;
        Ok(RecordChunk { records, after: self.position.clone(), complete_at: self.complete_at })
    }

    /// Takes the next step. An error leaves the position unchanged.
    async fn read(&mut self) -> Result<Vec<Record>> {
        match self.position.phase {
            Phase::SweepBegin => {
                let version = self.client.snapshot(&[self.table.name()]).await?;
                self.position = Position { phase: Phase::Rows, version, cursor: Vec::new(), ..self.position };
                Ok(vec![Record::SweepBegin(version)])
            }
            Phase::Rows => self.read_rows().await,
            Phase::SweepEnd => {
                self.position.phase = Phase::Changes;
                Ok(vec![Record::SweepEnd(self.position.version)])
            }
            Phase::Changes => self.read_changes().await,
        }
    }

    async fn read_rows(&mut self) -> Result<Vec<Record>> {
        let timestamp = self.position.version;
        let mut reader = PageReader::new(self.table.at(ReadLevel::AsOf(timestamp)));
        if let Some(rows_max) = self.rows_max {
            reader = reader.rows_max(rows_max);
        }
        let (rows, next) = reader.page(self.cursor()).await?;

        if next.is_none() {
            self.position.phase = Phase::SweepEnd;
        }
        self.position.cursor = next.unwrap_or_default().to_vec();
        Ok(rows.into_iter().map(|row| Record::Row(Row { timestamp, ..row })).collect())
    }

    async fn read_changes(&mut self) -> Result<Vec<Record>> {
        self.advance_quiet_shards().await;

        let mut changes = self.changes.take().unwrap_or_else(|| self.follow());
        let mut records = Vec::new();
        let mut bytes = self.add(changes.next_page().await?, &mut records);
        let now = self.context.clock.now();
        if !records.is_empty() {
            self.advance_at.get_or_insert(now + ADVANCE_EVERY);
        }

        // Collect further pages for a moment, so that the target gets fewer requests.
        while self.rows_max.is_none() && (1..CHUNK_RECORDS_MAX).contains(&records.len()) && bytes < CHUNK_BYTES_MAX {
            // After an error, the next call requests the same page again.
            let Some(Ok(page)) = timeout_at(now + COLLECT_MAX, changes.next_page()).await else { break };
            bytes += self.add(page, &mut records);
        }
        self.changes = Some(changes);
        Ok(records)
    }

    fn follow(&self) -> Followed {
        let mut changes = self.table.changes(ScanBounds::All).every(IDLE_MAX);
        if let Some(rows_max) = self.rows_max {
            // A page that is not full yet takes a whole page of another shard.
            changes = changes.page(rows_max.div_ceil(2));
        }
        match self.cursor() {
            Some(cursor) => changes.resume(cursor).follow(),
            None => changes.after(self.position.version).follow(),
        }
    }

    /// Appends the changes of a page, and moves the position behind them. Returns their size.
    fn add(&mut self, page: Answer<ChangesPage>, records: &mut Vec<Record>) -> usize {
        let complete_at = page.header.age.and_then(|age| self.context.clock.now().checked_sub(age));
        self.complete_at = self.complete_at.max(complete_at);
        self.position.version = self.position.version.max(page.body.complete_until().unwrap_or_default());
        self.position.cursor = page.body.cursor.to_vec();

        let first = records.len();
        for Change { key, timestamp, value, expires_ms, .. } in page.body.changes {
            records.push(Record::Row(Row { key, timestamp, value, expires_ms }));
        }
        records[first..].iter().map(Record::bytes).sum()
    }

    /// The position in a shard stays at its last write, so a quiet shard would make the busy ones keep their history.
    /// A snapshot moves all shards to the present.
    async fn advance_quiet_shards(&mut self) {
        if self.advance_at.take_if(|due| *due <= self.context.clock.now()).is_some() {
            let _ = timeout(ADVANCE_MAX, self.client.snapshot(&[self.table.name()])).await;
        }
    }

    fn cursor(&self) -> Option<Bytes> {
        Some(Bytes::from(self.position.cursor.clone())).filter(|cursor| !cursor.is_empty())
    }
}
