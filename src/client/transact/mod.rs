//! Optimistic transactions: runs a closure, and commits its writes if nothing that it has read has changed.
//!
//! The closure reads through a [`Tx`], which remembers the version of each key and buffers the writes (`buffer`). The
//! commit is one [`Transaction`] with these versions as conditions. So the client holds no lock, and a client that
//! stops blocks no other.
//!
//! The reads of a run may come from different moments. No result of such a run reaches the caller: before the client
//! returns a value or an error, it checks that all versions were current at one moment.

mod buffer;
mod contention;
mod handle;
mod update;

use trivet_base::runtime::Instant;
use trivet_base::types::{Error, Failed, Outcome, Reason, Result, Timestamp, Transaction};

use self::buffer::{TransactionBuffer, impossible};
use self::contention::Contention;
pub use self::handle::Tx;
use crate::Client;

/// The result of [`Client::transact`] and [`Table::update`](crate::Table::update).
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Committed<T> {
    /// The value that the last run of the closure returned.
    pub value: T,
    /// The version of all writes. Without writes: a version at which all reads were current.
    pub version: Timestamp,
}

impl Client {
    /// Runs a closure as one strictly serializable transaction. If another client changes a key that the closure has
    /// read, the closure runs again after a short pause. So it should have no effects except through its [`Tx`].
    ///
    /// If the closure returns an error, nothing is written. The closure may see values from different moments, but then
    /// it runs again: the caller gets only results and errors that follow from one consistent state.
    ///
    /// Errors: those of the closure and of [`Client::commit`]; `CONFLICT` if the conflicts last until the deadline;
    /// `PRECONDITION_FAILED` if a sum is beyond its bounds, a key to expire is absent, or a queue knows a job's key.
    ///
    /// ```no_run
    /// # async fn example(client: trivet_client::Client) -> trivet_base::types::Result<()> {
    /// let moved = client
    ///     .transact(|tx| async move {
    ///         let Some(cart) = tx.get("carts", "user-42").await? else { return Ok(false) };
    ///         tx.delete("carts", "user-42");
    ///         tx.put("wishes", "user-42", cart.value);
    ///         Ok(true)
    ///     })
    ///     .await?;
    /// println!("{} at version {}", moved.value, moved.version);
    /// # Ok(())
    /// # }
    /// ```
    pub async fn transact<T, F>(&self, mut run: impl FnMut(Tx) -> F) -> Result<Committed<T>>
    where
        F: Future<Output = Result<T>>,
    {
        let mut contention = Contention::new(self.clock(), self.deadline());
        let deadline = contention.deadline;
        loop {
            let tx = Tx::new(self.clone(), deadline);
            let result = run(tx.clone()).await;
            let buffer = tx.end();

            // An error of the closure is validated too, because inconsistent reads may have caused it.
            let version = match &result {
                Ok(_) if buffer.needs_commit() => self.write_back(&buffer, deadline).await?,
                _ => self.validate(&buffer, deadline).await?,
            };
            if let Some(version) = version {
                return result.map(|value| Committed { value, version });
            }
            contention.pause().await?;
        }
    }

    /// Commits the writes of a run, and returns their version. `None` if a key that was read has changed.
    async fn write_back(&self, buffer: &TransactionBuffer, deadline: Instant) -> Result<Option<Timestamp>> {
        let mut transaction = Transaction { operations: buffer.operations.clone(), ..buffer.validation() };
        transaction.conditions.extend_from_slice(&buffer.required);
        let conditions = transaction.conditions.len();
        let Outcome { timestamp, observed, .. } =
            match self.commit_with_jobs_until(transaction, &buffer.jobs, deadline).await {
                Ok(answer) => answer.body,
                // One shard may refuse an operation that the closure chose because of outdated reads in another.
                Err(error) if error.reason.is_verdict() => {
                    return self.validate(buffer, deadline).await?.map_or(Ok(None), |_| Err(error));
                }
                Err(error) => return Err(error),
            };

        // The conditions of the reads come first. If one of them has failed, the closure runs again.
        let Some(observed) = observed else { return Ok(Some(timestamp)) };
        let at = match Failed::of(&observed, conditions) {
            Failed::Operation(at) => at,
            Failed::Condition(at) if at < buffer.reads() => return Ok(None),
            Failed::Condition(at) => {
                let (table, condition) = &buffer.required[at - buffer.reads()];
                let key = String::from_utf8_lossy(&condition.key);
                let text = format!("the key {key:?} of {table} fails a required test; nothing was written");
                let error = Error::new(Reason::PreconditionFailed, text);
                return self.validate(buffer, deadline).await?.map_or(Ok(None), |_| Err(error));
            }
        };

        Err(match buffer.operations.get(at) {
            Some((table, operation)) => impossible(table, operation),
            None => {
                let job = at - buffer.operations.len() + 1;
                let text = format!("the queue already knows the key of job {job} of the transaction: use another key");
                Error::new(Reason::PreconditionFailed, text)
            }
        })
    }

    /// Returns a version at which all reads of a run were current. `None` if a key has changed.
    async fn validate(&self, buffer: &TransactionBuffer, deadline: Instant) -> Result<Option<Timestamp>> {
        if buffer.reads() <= 1 {
            return Ok(Some(buffer.read_at));
        }

        match self.commit_until(buffer.validation(), deadline).await {
            Ok(answer) => Ok(answer.body.applied.then_some(answer.body.timestamp)),
            Err(error) if error.reason == Reason::ResultUndetermined => {
                let text = "the reads of the transaction were not confirmed in time, and nothing was written: retry it";
                Err(Error::new(Reason::DeadlineExceeded, text))
            }
            Err(error) => Err(error),
        }
    }
}
