//! Reads the log as events. After DDL, a new session takes over between two transactions.

use std::sync::Arc;

use super::catalog::Catalog;
use super::decoder::{PartitionChange, PgoutputDecoder};
use super::errors::{Error, UNDEFINED, gap};
use super::history::Witness;
use super::pgoutput::{PgoutputMessage, Relation, TupleChange};
use super::receiver::LogReceiver;
use super::session::PostgresSession;
use super::shared::SourceState;
use super::types::Types;
use crate::context::Failure;
use crate::source::{CHUNK_BYTES_MAX, CHUNK_ROWS_MAX, Call, Event, EventKind, Log, Point};

/// The id of a subtransaction is expected to exceed that of its transaction by less than this.
const SUBTRANSACTION_DISTANCE_MAX: u32 = 1 << 20;

/// The log of a slot.
pub struct SlotStream {
    shared: Arc<SourceState>,
    decoder: PgoutputDecoder,
    /// `None` until a new session takes over.
    receiver: Option<LogReceiver>,
    /// The newest witness that no event has yet.
    witness: Option<Witness>,
    /// Whether a copy of all tables must replace the log so far.
    must_skip: bool,
}

impl SlotStream {
    /// Acquires the slot with a session for replication, and reads the log after `from`.
    pub async fn start(shared: Arc<SourceState>, session: PostgresSession, from: Point) -> Result<SlotStream, Failure> {
        let receiver = Some(LogReceiver::start(&shared, session, from.0).await?);
        let decoder =
            PgoutputDecoder::new(shared.scope.clone(), shared.timelines.clone(), shared.visibility.clone(), from);
        Ok(SlotStream { shared, decoder, receiver, witness: None, must_skip: false })
    }

    /// Makes the first events copy all tables, and pass the present end of the log.
    pub fn begin_with_copy(&mut self) {
        self.must_skip = true;
    }

    async fn decode(&mut self, data: &[u8], events: &mut Vec<Event>) -> Result<(), Failure> {
        let message = PgoutputMessage::parse(data, &self.shared.charset).map_err(|_| self.unreadable())?;
        if let Some(position) = self.due_renewal(&message) {
            self.decoder.emit(Point(position, 0), EventKind::Passed, events);
            self.receiver = None;
            return Ok(());
        }

        match &message {
            PgoutputMessage::Begin { commit, time, .. } => self.witness = Some(Witness::commit(*commit, *time)),
            PgoutputMessage::Relation(relation) => self.announce(relation).await?,
            PgoutputMessage::Change(change) => self.check_partition(change).await?,
            _ => {}
        }
        self.decoder.decode(&message, events).map_err(|_| self.unreadable())
    }

    fn unreadable(&self) -> Failure {
        gap(&self.shared.scope.context, "the log has a message that the link cannot read")
    }

    /// The position from which a new session must read, if the log has reached it with this message.
    fn due_renewal(&mut self, message: &PgoutputMessage<'_>) -> Option<u64> {
        let reached = self.decoder.boundary(message)?;
        let receiver = self.receiver.as_mut()?;
        let mut renewals = self.shared.renewals.lock();
        if !receiver.has_sent {
            renewals.retain(|position| *position > reached);
        }

        receiver.has_sent |= matches!(message, PgoutputMessage::Begin { .. });
        if *renewals.first()? <= reached { renewals.pop_first() } else { None }
    }

    async fn announce(&mut self, relation: &Relation) -> Result<(), Failure> {
        let SourceState { control, version, scope, .. } = &*self.shared;
        let mut types = Types::default();
        if let Some(table) = self.decoder.table(relation) {
            // Only the catalog shows that an excluded column has taken the name of another one.
            if !scope.definition(table).to.exclude.is_empty() {
                Catalog::load(&mut *control.lock().await, *version, scope, table..table + 1).await?;
            }

            let oids = relation.columns.iter().map(|column| column.type_oid).collect();
            types = Types::load(&mut *control.lock().await, &oids).await?;
        }

        let described = self.shared.described.lock().clone();
        let is_described = self.decoder.announce(relation, &types, &described);
        let is_renewal_planned = !self.shared.renewals.lock().is_empty();
        if is_described || is_renewal_planned { Ok(()) } else { Ok(self.shared.distrust_log().await?) }
    }

    /// Notices a partition that may have lost rows without a change of the fingerprint. It has either come and gone
    /// between two descriptions, or this transaction has created it, and so can truncate it without a new file.
    async fn check_partition(&mut self, change: &TupleChange<'_>) -> Result<(), Error> {
        let Some(PartitionChange { table, partition, xid }) = self.decoder.partition(change) else { return Ok(()) };
        let sql = "SELECT xmin::text::int8 FROM pg_inherits
            WHERE inhrelid = $1::oid AND $2::oid IN (SELECT pg_partition_ancestors($1::oid)::oid)";
        let child = partition.to_string();
        let root = change.oid.to_string();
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
        self.witness = Some(Witness::copy(end));
        Ok(())
    }
}

impl Log for SlotStream {
    fn next(&mut self) -> Call<'_, Vec<Event>> {
        Box::pin(async move {
            let mut events = Vec::<Event>::new();
            let mut bytes = 0;
            if std::mem::take(&mut self.must_skip) {
                self.skip_to_end(&mut events).await?;
            }

            while events.len() < CHUNK_ROWS_MAX && bytes < CHUNK_BYTES_MAX {
                let Some(receiver) = &mut self.receiver else {
                    if !events.is_empty() {
                        break;
                    }
                    let session = self.shared.open(true).await?;
                    self.receiver = Some(LogReceiver::start(&self.shared, session, self.decoder.restart()).await?);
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

            // The runner may store only the first events, and no position may pass a commit after its witness.
            if let Some(witness) = self.witness.take() {
                events.insert(0, Event { span: witness.span(), kind: EventKind::Passed });
            }
            Ok(events)
        })
    }
}
