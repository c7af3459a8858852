//! Puts many jobs, a bounded number at a time.

use std::collections::BTreeSet;

use futures::{FutureExt, StreamExt, TryStreamExt, stream};
use trivet_base::types::{Error, Result};

use super::handle::Queue;
use super::job::NewJob;

/// Maximum number of puts that one call has in progress.
const PUTS_MAX: usize = 32;

impl Queue {
    /// Adds jobs, and returns the result of [`Queue::put`] for each, in their order. Each put has the whole timeout.
    ///
    /// An invalid job or a repeated key fails before any job is added. After any other error, the queue may have a part
    /// of the jobs, and it is safe to repeat the call.
    pub async fn put_many(&self, jobs: Vec<NewJob>) -> Result<Vec<bool>> {
        let mut keys = BTreeSet::new();
        for job in &jobs {
            if let Some(key) = keys.replace(job.clone().checked(self.now_ms())?.key) {
                return Err(Error::invalid(format!("two jobs have the key {key:?}: give each job its own")));
            }
        }

        stream::iter(jobs).map(|job| self.put(job).boxed()).buffered(PUTS_MAX).try_collect().await
    }
}
