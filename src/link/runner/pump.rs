//! Moves records from the table to the sink. It reads the next chunk while the sink sends.

use std::convert::Infallible;

use bytes::Bytes;
use futures::FutureExt;
use futures::future::try_join;
use parking_lot::Mutex;
use tokio::sync::Notify;
use trivet_base::types::LinkRequests;
use trivet_client::Client;

use crate::letters::DeadLetter;
use crate::position::{Phase, Position};
use crate::progress::{Progress, Saver};
use crate::reader::{Chunk, Reader};
use crate::sink::{Context, Failure, Sent, Sink};

/// Number of dead letters that are read and sent together. Each value can have a megabyte.
const RETRY_ROWS_MAX: usize = 16;

/// The work of one sink.
pub struct Pump<'a> {
    /// The client that reads the table.
    pub client: &'a Client,
    /// The link.
    pub context: &'a Context,
    /// Where the pump notes deliveries.
    pub progress: &'a Mutex<Progress>,
    /// Requests a save of the progress.
    pub changed: &'a Notify,
    /// Saves the progress at once.
    pub saver: &'a Saver,
    /// The sink.
    pub sink: Box<dyn Sink>,
}

impl Pump<'_> {
    /// Serves these requests, and sends records until it fails or is dropped.
    pub async fn run(mut self, requests: LinkRequests) -> Result<Infallible, Failure> {
        let saved = self.progress.lock().position.clone();
        let mut position = self.sink.resume(saved).await?;
        self.progress.lock().resume(Position { manifest: self.sink.manifest(), ..position.clone() });
        self.changed.notify_one();
        if self.progress.lock().handled.retries != requests.retries {
            self.retry(&mut position).await?;
            self.progress.lock().handled.retries = requests.retries;
        }
        if position.sweeps != requests.sweeps {
            position = Position { sweeps: requests.sweeps, phase: Phase::SweepBegin, ..position };
        }
        let mut reader = Reader::new(self.client, self.context, position);
        let mut chunk = reader.next().await?;
        loop {
            // A failure of the reader does not interrupt the sink.
            let ((), next) = try_join(self.deliver(chunk), reader.next().map(Ok)).await?;
            chunk = next?;
        }
    }

    async fn deliver(&mut self, mut chunk: Chunk) -> Result<(), Failure> {
        let sent = self.sink.send(&chunk.records, &chunk.after).await?;
        self.context.error.clear();
        chunk.after.manifest = self.sink.manifest();
        match sent {
            Sent::Delivered(refused) => self.progress.lock().note(chunk, refused, self.context),
            Sent::Buffered => Ok(()),
        }
    }

    /// Sends the current rows of the dead letters.
    async fn retry(&mut self, position: &mut Position) -> Result<(), Failure> {
        let table = self.client.table(&*self.context.link.from.table);
        let letters: Vec<DeadLetter> = self.progress.lock().letters.all().cloned().collect();
        for part in letters.chunks(RETRY_ROWS_MAX) {
            let keys: Vec<Bytes> = part.iter().map(|letter| letter.key.clone().into()).collect();
            let current = table.batch_get(&keys).await.map_err(|error| Failure::Restart(error.message))?;
            let records: Vec<_> =
                part.iter().zip(current).filter_map(|(letter, row)| letter.repetition(row.body)).collect();
            position.records += records.len() as u64;
            self.deliver(Chunk { records, after: position.clone(), complete_at: None }).await?;
        }
        Ok(())
    }
}
