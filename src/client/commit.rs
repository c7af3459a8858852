//! Sends a transaction to the shard of its anchor, which coordinates it.

use trivet_base::runtime::Instant;
use trivet_base::types::{Answer, Error, Outcome, Request, Response, Result, Transaction};

use crate::routing::map::Anchor;
use crate::{Client, ReadFrom};

impl Client {
    /// Applies all operations of a transaction if all its conditions hold, and otherwise none. [`Outcome::applied`]
    /// says which, and [`Transaction::failed`] names the cause. If the transaction has no request id, this method adds
    /// one. A caller that provides an id must not use it for any other write.
    ///
    /// Errors: those of [`Table::batch`](crate::Table::batch); `KEY_LOCKED` if
    /// another transaction holds a key until the deadline; `CLOCKS_APART`.
    pub async fn commit(&self, transaction: Transaction) -> Result<Answer<Outcome>> {
        self.commit_until(transaction, self.clock().now() + self.deadline()).await
    }

    /// Like [`Client::commit`], with this deadline.
    pub(crate) async fn commit_until(
        &self,
        mut transaction: Transaction,
        deadline: Instant,
    ) -> Result<Answer<Outcome>> {
        let core = &self.core;
        transaction.request.get_or_insert_with(|| core.request_id());
        let request = Request::Transact(transaction);
        let Request::Transact(transaction) = &request else { unreachable!("it was built above") };
        let (table, anchor) = transaction.require_anchor()?;

        // A consumer of changes that this client has just created must see this transaction.
        for (written, _) in &transaction.operations {
            core.starting_consumers.settled(written).await;
        }
        let result = core.execute(table, &request, Anchor::Key(anchor), ReadFrom::Leader, &self.origin, deadline).await;

        if let Some(near) = &core.near
            && result.as_ref().err().is_none_or(|error| error.kind().leaves_open())
        {
            // A failed condition shows that a copy may be outdated, so the keys of conditions are removed too.
            for (table, key) in transaction.keys() {
                if let Some(id) = core.table_id(table) {
                    near.forget(&(id, key.clone()));
                }
            }
        }

        match result? {
            Response::Written(answer) => Ok(answer),
            _ => Err(Error::internal("unexpected response: not a write response")),
        }
    }
}
