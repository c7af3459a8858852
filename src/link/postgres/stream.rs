//! Receives the log.
//!
//! A task owns the session, so the server gets its reports even while the runner takes no events. The task then stops
//! reading, and the server keeps the rest of a large transaction. After DDL, a new session takes over between two
//! transactions.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use bytes::Bytes;
use tokio::sync::mpsc;
use trivet_base::runtime::{Clock, Task, spawn, timeout_at};

use super::decoder::{Decoder, PartitionChange};
use super::errors::{Error, UNDEFINED, gap};
use super::pgoutput::{Change, Message, Relation};
use super::session::{SILENCE_MAX, Session, refusal};
use super::shared::Shared;
use super::slot;
use super::types::Types;
use crate::context::Failure;
use crate::source::{CHUNK_BYTES_MAX, CHUNK_ROWS_MAX, Call, Event, EventKind, Log, Point};

/// How often the task reports the confirmed position, and asks for a sign of life.
const REPORT_EVERY: Duration = Duration::from_millis(500);
/// How many reads from the socket may wait for the runner.
const READS_MAX: usize = 4;
/// The id of a subtransaction is expected to exceed that of its transaction by less than this.
const SUBTRANSACTION_DISTANCE_MAX: u32 = 1 << 20;
/// The start of the year 2000, from which the server counts time.
const EPOCH_US: u64 = 946_684_800_000_000;

/// The messages that one read has completed.
type Read = Result<Vec<Bytes>, Error>;

/// The log of a slot.
pub struct Stream {
    shared: Arc<Shared>,
    decoder: Decoder,
    /// `None` until a new session takes over.
    receiver: Option<Receiver>,
}

/// One session that holds the slot.
struct Receiver {
    reads: mpsc::Receiver<Read>,
    undecoded: std::vec::IntoIter<Bytes>,
    /// Whether it has sent a transaction, and so may remember tables.
    has_sent: bool,
    task: Task<()>,
}

impl Receiver {
    async fn start(shared: &Arc<Shared>, mut session: Session, from: u64) -> Result<Receiver, Failure> {
        slot::acquire(&mut *shared.control.lock().await, &mut session, &shared.scope, from).await?;

        let (sender, reads) = mpsc::channel(READS_MAX);
        let shared = shared.clone();
        let task = spawn(async move {
            if let Err(error) = receive(session, &sender, &shared.confirmed, &shared.scope.context.clock).await {
                let _ = sender.send(Err(error)).await;
            }
        });
        Ok(Receiver { reads, undecoded: Default::default(), has_sent: false, task })
    }
}

impl Drop for Receiver {
    fn drop(&mut self) {
        self.task.abort();
    }
}

impl Stream {
    /// Acquires the slot with a session for replication, and reads the log after `from`.
    pub async fn start(shared: Arc<Shared>, session: Session, from: Point) -> Result<Stream, Failure> {
        let receiver = Some(Receiver::start(&shared, session, from.0).await?);
        let decoder = Decoder::new(shared.scope.clone(), shared.timelines.clone(), shared.visibility.clone(), from);
        Ok(Stream { shared, decoder, receiver })
    }

    async fn decode(&mut self, data: &[u8], events: &mut Vec<Event>) -> Result<(), Failure> {
        let message = Message::parse(data, &self.shared.charset).map_err(|_| self.unreadable())?;
        if let Some(position) = self.due_renewal(&message) {
            self.decoder.emit(Point(position, 0), EventKind::Passed, events);
            self.receiver = None;
            return Ok(());
        }

        match &message {
            Message::Relation(relation) => self.announce(relation).await?,
            Message::Change(change) => self.check_partition(change).await?,
            _ => {}
        }
        self.decoder.decode(&message, events).map_err(|_| self.unreadable())
    }

    fn unreadable(&self) -> Failure {
        gap(&self.shared.scope.context, "the log has a message that the link cannot read")
    }

    /// The position from which a new session must read, if the log has reached it with this message.
    fn due_renewal(&mut self, message: &Message<'_>) -> Option<u64> {
        let reached = self.decoder.boundary(message)?;
        let receiver = self.receiver.as_mut()?;
        let mut renewals = self.shared.renewals.lock();
        if !receiver.has_sent {
            renewals.retain(|position| *position > reached);
        }

        receiver.has_sent |= matches!(message, Message::Begin(..));
        if *renewals.first()? <= reached { renewals.pop_first() } else { None }
    }

    async fn announce(&mut self, relation: &Relation) -> Result<(), Error> {
        let mut types = Types::default();
        if self.decoder.table(relation).is_some() {
            let oids = relation.columns.iter().map(|column| column.type_oid).collect();
            types = Types::load(&mut *self.shared.control.lock().await, &oids).await?;
        }

        let described = self.shared.described.lock().clone();
        let is_described = self.decoder.announce(relation, &types, &described);
        let is_renewal_planned = !self.shared.renewals.lock().is_empty();
        if is_described || is_renewal_planned { Ok(()) } else { self.shared.distrust_log().await }
    }

    /// Notices a partition that may have lost rows without a change of the fingerprint. It has either come and gone
    /// between two descriptions, or this transaction has created it, and so can truncate it without a new file.
    async fn check_partition(&mut self, change: &Change<'_>) -> Result<(), Error> {
        let Some(PartitionChange { table, partition, xid }) = self.decoder.partition(change) else { return Ok(()) };
        let sql = "SELECT xmin::text::int8 FROM pg_inherits
            WHERE inhrelid = $1::oid AND $2::oid IN (SELECT pg_partition_ancestors($1::oid)::oid)";
        let (child, root) = (partition.to_string(), change.oid.to_string());
        let creator: Option<u32> = self.shared.control.lock().await.query(sql, &[&child, &root]).await?;

        let is_older = creator.is_some_and(|creator| creator.wrapping_sub(xid) >= SUBTRANSACTION_DISTANCE_MAX);
        if !is_older || !self.shared.wait_until_planned(table, partition).await {
            self.decoder.doubt(change.oid, table);
        }
        Ok(())
    }

    /// Replaces the rest of the log by a copy of all tables. Before version 18, the server cannot send a part during
    /// which the publication was missing, as in the restore of a dump.
    async fn skip_to_end(&mut self, events: &mut Vec<Event>) -> Result<(), Error> {
        self.receiver = None;
        let end = self.shared.end().await?;
        self.shared.add_writers(&mut *self.shared.control.lock().await).await?;

        let tables = (0..self.shared.scope.tables.len()).collect();
        self.decoder.emit(Point(end, 0), EventKind::Altered(tables), events);
        Ok(())
    }
}

impl Log for Stream {
    fn next(&mut self) -> Call<'_, Vec<Event>> {
        Box::pin(async move {
            let (mut events, mut bytes) = (Vec::<Event>::new(), 0);
            while events.len() < CHUNK_ROWS_MAX && bytes < CHUNK_BYTES_MAX {
                let Some(receiver) = &mut self.receiver else {
                    if !events.is_empty() {
                        break;
                    }
                    let session = self.shared.open(true).await?;
                    self.receiver = Some(Receiver::start(&self.shared, session, self.decoder.restart()).await?);
                    continue;
                };

                if let Some(data) = receiver.undecoded.next() {
                    let end = events.last().map(|event| event.span.end);
                    self.decode(&data, &mut events).await?;
                    bytes += events.last().filter(|event| Some(event.span.end) != end).map_or(0, Event::bytes);
                    continue;
                }

                if !events.is_empty() && receiver.reads.is_empty() {
                    break;
                }
                match receiver.reads.recv().await.ok_or_else(Error::closed)? {
                    Err(error) if error.is(UNDEFINED) => self.skip_to_end(&mut events).await?,
                    read => receiver.undecoded = read?.into_iter(),
                }
            }
            Ok(events)
        })
    }
}

async fn receive(
    mut session: Session,
    reads: &mpsc::Sender<Read>,
    confirmed: &AtomicU64,
    clock: &Clock,
) -> Result<(), Error> {
    let (mut report_at, mut silence) = (clock.now(), Duration::ZERO);
    while silence < SILENCE_MAX {
        if clock.now() >= report_at {
            // The position counts as written, flushed and applied. The last byte asks for an answer.
            let position = confirmed.load(Ordering::Relaxed).to_be_bytes();
            let time = clock.machine_us().saturating_sub(EPOCH_US).to_be_bytes();
            let asks = u8::from(reads.capacity() > 0);
            session.send_data(&[&b"r"[..], &position, &position, &position, &time, &[asks]].concat()).await?;
            report_at = clock.now() + REPORT_EVERY;
        }
        let Some(permit) = timeout_at(report_at, reads.reserve()).await else { continue };
        let Ok(permit) = permit else { return Ok(()) };
        let mut messages = Vec::new();
        while let Some((tag, body)) = session.buffered()? {
            match tag {
                b'd' => messages.push(body),
                b'E' => return Err(refusal(&body)),
                b'c' | b'C' => return Err(Error::closed()),
                _ => {}
            }
        }
        if messages.is_empty() {
            let filled = timeout_at(report_at, session.fill()).await.transpose()?;
            silence = filled.map_or(silence + REPORT_EVERY, |()| Duration::ZERO);
        } else {
            permit.send(Ok(messages));
        }
    }
    Err(Error::silent())
}
