//! Moves records from the table to the sink. It reads the next chunk while the sink sends.

use std::convert::Infallible;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::Relaxed;

use futures::FutureExt;
use futures::future::try_join;
use parking_lot::Mutex;
use tokio::sync::Notify;
use trivet_base::types::{LinkRequests, OnBadRow, ReadLevel, Timestamp};
use trivet_client::Client;

use super::retries::{Retries, repetitions};
use super::verifier::{ExtraRowFinder, Verifier};
use crate::letters::{DeadLetter, LETTERS_MAX};
use crate::position::{Phase, Position};
use crate::progress::{LinkProgress, Saver};
use crate::reader::{RecordChunk, RecordReader};
use crate::record::Record;
use crate::sink::{Context, Failure, Refused, Sent, Sink, TargetKey, add_twins};

/// Number of dead letters that are read and sent together. Each value can have a megabyte.
const RETRY_ROWS_MAX: usize = 16;

/// The work of one sink.
pub struct Pump<'a> {
    /// The client that reads the table.
    pub client: &'a Client,
    /// The link, with the token of this start.
    pub context: &'a Context,
    /// Where the pump notes deliveries.
    pub progress: &'a Mutex<LinkProgress>,
    /// Requests a save of the progress.
    pub changed: &'a Notify,
    /// Saves the progress at once.
    pub saver: &'a Saver,
    /// Writes to the other system. Each start of the link has a new one.
    pub sink: Box<dyn Sink>,
}

impl Pump<'_> {
    /// Serves these requests, and sends records until it fails or is dropped.
    pub async fn run(mut self, requests: LinkRequests) -> Result<Infallible, Failure> {
        let saved = self.progress.lock().position.clone();
        if let Some(target) = self.sink.as_table() {
            // The last pump may have ended between a change of the dead letters and its save.
            self.saver.save().await?;
            if saved.sweeps != requests.sweeps {
                target.expect_sweep();
            }
        }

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

        let mut reader =
            RecordReader::new(self.client, self.context, position).with_rows_max(self.transaction_rows_max());
        let mut verifier = self.progress.lock().needs_verification().then(|| Verifier::new(self.client, self.context));
        let mut chunk = reader.next().await?;
        let mut retries = Retries::new(self.context);
        loop {
            let has_next = AtomicBool::new(false);
            let work = async {
                self.retry_due_letters(&mut retries, verifier.as_mut()).await?;
                self.deliver(chunk, verifier.as_mut()).await?;
                // A verification takes one step after each chunk, and more while the reader waits.
                while self.verify(&mut verifier).await? {
                    if has_next.load(Relaxed) {
                        break;
                    }
                }
                Ok::<_, Failure>(())
            };

            // A failure of the reader does not interrupt the sink.
            let read_ahead = reader.next().inspect(|_| has_next.store(true, Relaxed)).map(Ok);
            let ((), next) = try_join(work, read_ahead).await?;
            chunk = next?;
        }
    }

    /// The limit of a transaction, if the sink has transactions. Each call of such a sink is one.
    fn transaction_rows_max(&mut self) -> Option<usize> {
        self.sink.as_table().and(self.context.link.to.batch_rows).map(|rows| rows as usize)
    }

    async fn deliver(&mut self, mut chunk: RecordChunk, verifier: Option<&mut Verifier>) -> Result<(), Failure> {
        // Only a sweep that an operator has requested removes rows.
        let has_kept_rows = match (&chunk.records[..], chunk.after.sweeps) {
            ([Record::SweepEnd(version)], 1..) => self.remove_extras(*version).await?,
            _ => false,
        };

        self.add_twins(&mut chunk.records).await?;
        let sent = self.sink.send(&chunk.records, &chunk.after).await?;
        if let Sent::Uncommitted(refused) = &sent {
            self.save_letters(&chunk.records, refused).await?;
        }
        let Some(refused) = self.finish(sent, &mut chunk.after).await? else { return Ok(()) };

        if let Some(verifier) = verifier {
            verifier.delivered(&chunk.records, &refused);
        }
        self.progress.lock().note(chunk, refused, self.context)?;
        LinkProgress::enforce_on_bad_row(has_kept_rows, self.context)
    }

    /// Removes the rows that the table did not have at this version. Returns whether any became a dead letter.
    async fn remove_extras(&mut self, version: Timestamp) -> Result<bool, Failure> {
        let rows_max = self.transaction_rows_max().unwrap_or(usize::MAX);
        let Some(target) = self.sink.as_table() else { return Ok(false) };
        let link = &self.context.link;
        let table = self.client.table(&*link.from.table).at(ReadLevel::AsOf(version));
        let mut extras = ExtraRowFinder::new(table, self.context);
        let mut has_kept_rows = false;

        while let Some(keys) = extras.next(target).await? {
            let mut kept = Vec::new();
            for part in keys.chunks(rows_max) {
                kept.extend(target.remove(part).await?.into_iter().map(|row| (&part[row.index], row)));
            }

            for (key, Refused { reason, is_retried, .. }) in kept {
                if is_retried {
                    wait_instead_of_stopping(&self.progress.lock(), self.context, 1, &reason)?;
                }
                let letter = match key {
                    TargetKey { key: Some(key), .. } => {
                        DeadLetter { key: key.to_vec(), version, reason, from: None, table: None, is_retried }
                    }
                    TargetKey { key: None, columns } => DeadLetter {
                        table: None,
                        is_retried: false,
                        key: [b"(", &columns.join(&b',')[..], b")"].concat(),
                        version,
                        reason: format!("{reason}; no key maps to this row, so only `trivet link sweep` tries again"),
                        from: Some(format!("{}/{}", link.to.connection, link.to.table)),
                    },
                };
                self.progress.lock().add_letter(letter, self.context)?;
                has_kept_rows = true;
            }
        }

        if has_kept_rows {
            // No runner repeats the removal once the end of the sweep has committed.
            self.saver.save().await?;
        }
        Ok(has_kept_rows)
    }

    /// After a commit, no runner sends these records again. So their effect on the dead letters is saved first.
    async fn save_letters(&mut self, records: &[Record], refused: &[Refused]) -> Result<(), Failure> {
        if let Some(row) = refused.iter().find(|row| row.is_retried) {
            wait_instead_of_stopping(&self.progress.lock(), self.context, refused.len(), &row.reason)?;
        }

        let count = self.progress.lock().letters.all().len();
        self.progress.lock().note_letters(records, refused.to_vec(), self.context)?;
        if !refused.is_empty() || self.progress.lock().letters.all().len() != count {
            self.saver.save().await?;
        }
        Ok(())
    }

    async fn add_twins(&mut self, records: &mut Vec<Record>) -> Result<(), Failure> {
        let Some(target) = self.sink.as_table() else { return Ok(()) };
        add_twins(&self.client.table(&*self.context.link.from.table), target, records).await
    }

    /// Completes a call of the sink. Returns the refused rows, or `None` if the sink has only buffered the records.
    async fn finish(&mut self, sent: Sent, after: &mut Position) -> Result<Option<Vec<Refused>>, Failure> {
        let refused = match sent {
            Sent::Delivered(refused) => Some(refused),
            Sent::Buffered => None,
            Sent::Uncommitted(refused) => {
                self.sink.as_table().expect("only tables have transactions").commit().await?;
                Some(refused)
            }
        };

        self.context.error.clear();
        after.manifest = self.sink.manifest();
        after.unfenced_sweep = self.sink.unfenced_sweep();
        Ok(refused)
    }

    /// Takes one step of the verification, if one runs. Returns whether the next step can follow at once.
    async fn verify(&mut self, verifier: &mut Option<Verifier>) -> Result<bool, Failure> {
        let Position { phase, version, .. } = self.progress.lock().position;
        let (Some(running), Some(target), Phase::Changes) = (verifier.as_mut(), self.sink.as_table(), phase) else {
            return Ok(false);
        };

        let has_more = running.step(target, version).await?;
        if let Some(ended) = verifier.take_if(|verifier| verifier.has_ended()) {
            self.progress.lock().verified(ended.found);
            self.changed.notify_one();
        }
        Ok(has_more)
    }

    fn retry_rows_max(&mut self) -> usize {
        self.transaction_rows_max().map_or(RETRY_ROWS_MAX, |rows| rows.min(RETRY_ROWS_MAX))
    }

    /// Sends the dead letters that the link retries by itself, until the target refuses a whole part of them.
    async fn retry_due_letters(
        &mut self,
        retries: &mut Retries,
        mut verifier: Option<&mut Verifier>,
    ) -> Result<(), Failure> {
        let rows_max = self.retry_rows_max();
        let Some(target) = self.sink.as_table() else { return Ok(()) };
        let table = self.client.table(&*self.context.link.from.table);

        let letters = retries.due(&self.progress.lock().letters);
        for part in letters.chunks(rows_max) {
            let mut records = repetitions(&table, part).await?;
            add_twins(&table, target, &mut records).await?;
            let refused = target.repeat(&records).await?;
            retries.note_attempt(part.len());

            // The target is probably still defective, so the other letters wait for their turn.
            let is_unchanged = refused.iter().filter(|row| row.is_retried).count() == records.len();
            if is_unchanged {
                break;
            }
            if let Some(verifier) = &mut verifier {
                verifier.delivered(&records, &refused);
            }
            self.progress.lock().note_letters(&records, refused, self.context)?;
        }
        Ok(())
    }

    /// Sends the current rows of the dead letters.
    async fn retry(&mut self, position: &mut Position) -> Result<(), Failure> {
        let table = self.client.table(&*self.context.link.from.table);
        // No record can reach a row of the target that has no key.
        let letters: Vec<DeadLetter> =
            self.progress.lock().letters.all().filter(|letter| letter.from.is_none()).cloned().collect();
        for part in letters.chunks(self.retry_rows_max()) {
            let mut records = repetitions(&table, part).await?;
            self.add_twins(&mut records).await?;
            position.records += records.len() as u64;
            // Only its letter leads to such a row, so the letter must stay until the commit.
            let sent = self.sink.send(&records, position).await?;
            if let Some(refused) = self.finish(sent, position).await? {
                let chunk = RecordChunk { records, after: position.clone(), complete_at: None };
                self.progress.lock().note(chunk, refused, self.context)?;
            }
        }
        Ok(())
    }
}

/// Restarts the link if this many new dead letters would stop it. A defective target must need no operator after its repair.
fn wait_instead_of_stopping(
    progress: &LinkProgress,
    context: &Context,
    count: usize,
    reason: &str,
) -> Result<(), Failure> {
    if context.link.on_bad_row != OnBadRow::Stop && progress.letters.all().len() + count <= LETTERS_MAX {
        return Ok(());
    }
    let text = format!("{reason}; the link tries the batch again");
    Err(Failure::restart(text).at(&context.link.to.connection))
}
