//! Three ways to save reads: a near cache in the client's memory (`near`), shared reads of hot keys (`hot`), and
//! cache-aside. The other files implement the last: [`Table::get_or_load`] returns a stored value, or loads and stores
//! it.
//!
//! Promise: a loader never overwrites a newer value, and a call that begins after a key was deleted never gets a value
//! that was loaded before. So a plain delete invalidates a key.
//!
//! 1. Each caller reads the key. A fresh entry (`entry`) ends the call.
//! 2. The callers of one client that miss the same key wait for one *flight* (`flights`), which is a task of its own.
//! 3. The flight *claims* the key with a conditional write, so that other clients wait too. It runs the loader, and
//!    stores the result only if the key still has the version of the claim (`load`).
//!
//! The libraries for Python and TypeScript follow the same steps and store the same bytes. `tests/clients` checks that.

mod entry;
pub(super) mod flights;
pub mod hot;
mod load;
pub mod near;
mod nesting;
mod options;
mod outcome;
#[cfg(test)]
mod tests;

use bytes::Bytes;
use futures::{FutureExt, TryFutureExt};
use trivet_base::runtime;

pub use options::Caching;
pub use outcome::{LoadError, Loaded, Source};

use self::entry::StoredEntry;
use self::flights::Joined;
use self::load::{KeyLoad, Loader, is_outage};
use crate::Table;

impl Table {
    /// Returns the cached value of a key. If there is no fresh one, awaits `loader` and stores its result. The loader
    /// returns `None` if the origin has no value; that is cached too.
    ///
    /// All clients that miss the key at the same time share one load. The load continues if its callers are cancelled.
    /// If the loader fails, an expired value is returned as far as [`Caching::stale_if_error`] allows it. If the cluster
    /// does not answer, or a quota or a disk is full, the loader's value is returned without being stored. So is a value
    /// that is too large for a row, with a warning in the log. [`Table::delete`] invalidates a key.
    ///
    /// ```no_run
    /// # use std::time::Duration;
    /// # use trivet_client::{Caching, LoadError, Table};
    /// # async fn price_from_database() -> std::io::Result<Option<bytes::Bytes>> { Ok(None) }
    /// # async fn example(prices: Table) -> Result<(), LoadError> {
    /// let price = prices.get_or_load("p-7", Caching::new(Duration::from_secs(300)), price_from_database()).await?;
    /// # Ok(()) }
    /// ```
    ///
    /// Errors: the loader's; `INVALID_REQUEST` for invalid options, in a loader of the same key, and if the key holds
    /// a value that this method has not written; those of [`Table::get`] and [`Table::put`] that are no outage.
    pub async fn get_or_load<E>(
        &self,
        key: impl Into<Bytes>,
        caching: Caching,
        loader: impl Future<Output = Result<Option<Bytes>, E>> + Send + 'static,
    ) -> Result<Loaded, LoadError>
    where
        E: Into<Box<dyn std::error::Error + Send + Sync>> + 'static,
    {
        self.get_or_load_boxed(key.into(), caching, loader.map_err(E::into).boxed()).await
    }

    async fn get_or_load_boxed(&self, key: Bytes, caching: Caching, loader: Loader) -> Result<Loaded, LoadError> {
        caching.check()?;
        let loader = nesting::guard(self, &key, loader)?;
        let mut reader = self.without_default();
        reader.checks_expiry_itself = true;

        let mut has_waited = false;
        loop {
            let stored = match reader.get(key.clone()).await {
                Ok(answer) => Some(StoredEntry::decode(answer.body)?),
                Err(error) if is_outage(&error) => None,
                Err(error) => return Err(error.into()),
            };
            if let Some(hit) = stored.as_ref().and_then(|stored| stored.entry.hit(self.core.clock.wall_ms())) {
                return Ok(hit);
            }

            // A copy of a claim would send later callers to the cluster for as long as it is young enough.
            self.forget_near(self.core.table_id(&self.name).map(|table| (table, key.clone())).as_slice());

            match self.core.flights.join(&self.name, &key)? {
                Joined::First(flight, waiter) => {
                    let load = KeyLoad { table: self.strict(), key, caching };
                    runtime::spawn(load.run(flight, stored, loader));
                    return waiter.wait().await.result;
                }
                Joined::Later(waiter) => {
                    let ended = waiter.wait().await;
                    // A caller's second flight has begun after its call, and so after any delete that precedes the call.
                    if ended.is_shareable || has_waited {
                        return ended.result;
                    }
                    has_waited = true;
                }
            }
        }
    }
}
