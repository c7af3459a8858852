//! Receives the log.
//!
//! A task owns the session, so the server gets its reports even while the runner takes no events. The task then stops
//! reading, and the server keeps the rest of a large transaction.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use bytes::Bytes;
use tokio::sync::{Mutex, mpsc};
use trivet_base::runtime::{Clock, Task, spawn, timeout_at};

use super::decoder::Decoder;
use super::errors::{Error, UNDEFINED, gap};
use super::pgoutput::Message;
use super::session::{SILENCE_MAX, Session, refusal};
use super::types::Types;
use crate::context::{Context, Failure};
use crate::source::{CHUNK_BYTES_MAX, CHUNK_ROWS_MAX, Call, Event, Log};

/// How often the task reports the confirmed position, and asks for a sign of life.
const REPORT_EVERY: Duration = Duration::from_millis(500);
/// How many reads from the socket may wait for the runner.
const READS_MAX: usize = 4;
/// The start of the year 2000, from which the server counts time.
const EPOCH_US: u64 = 946_684_800_000_000;

/// The messages that one read has completed.
type Read = Result<Vec<Bytes>, Error>;

/// The log of a slot.
pub struct Stream {
    context: Context,
    decoder: Decoder,
    /// The session that looks up types.
    control: Arc<Mutex<Session>>,
    reads: mpsc::Receiver<Read>,
    undecoded: std::vec::IntoIter<Bytes>,
    task: Task<()>,
}

impl Stream {
    /// Reads from a session that has acquired the slot. The slot follows `confirmed`, unless that is zero.
    pub fn start(
        context: Context,
        session: Session,
        control: Arc<Mutex<Session>>,
        decoder: Decoder,
        confirmed: Arc<AtomicU64>,
    ) -> Stream {
        let ((sender, reads), clock) = (mpsc::channel(READS_MAX), context.clock.clone());
        let task = spawn(async move {
            if let Err(error) = receive(session, &sender, &confirmed, &clock).await {
                let _ = sender.send(Err(error)).await;
            }
        });
        Stream { context, decoder, control, reads, undecoded: Default::default(), task }
    }

    async fn decode(&mut self, data: &[u8], events: &mut Vec<Event>) -> Result<(), Failure> {
        let unreadable = |_| gap(&self.context, "the log has a message that the link cannot read");
        let (message, mut types) = (Message::parse(data).map_err(unreadable)?, None);
        if let Message::Relation(relation) = &message
            && self.decoder.table(relation).is_some()
        {
            types = Some(Types::load(&mut *self.control.lock().await, &relation.types).await?);
        }
        self.decoder.decode(message, &|oid| types.as_ref()?.kind(oid), events).map_err(unreadable)
    }
}

impl Log for Stream {
    fn next(&mut self) -> Call<'_, Vec<Event>> {
        Box::pin(async move {
            let (mut events, mut bytes) = (Vec::<Event>::new(), 0);
            while events.len() < CHUNK_ROWS_MAX && bytes < CHUNK_BYTES_MAX {
                if let Some(data) = self.undecoded.next() {
                    let end = events.last().map(|event| event.span.end);
                    self.decode(&data, &mut events).await?;
                    bytes += events.last().filter(|event| Some(event.span.end) != end).map_or(0, Event::bytes);
                    continue;
                }
                if !events.is_empty() && self.reads.is_empty() {
                    break;
                }
                self.undecoded = match self.reads.recv().await.ok_or_else(Error::closed)? {
                    Err(error) if error.is(UNDEFINED) => {
                        return Err(gap(&self.context, "the publication was missing during a part of the log"));
                    }
                    read => read?.into_iter(),
                };
            }
            Ok(events)
        })
    }
}

impl Drop for Stream {
    fn drop(&mut self) {
        self.task.abort();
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
