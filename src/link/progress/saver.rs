//! Saves the progress of a link, one save at a time.

use parking_lot::Mutex;
use trivet_base::types::{Error, LinkStatus, Reason, Result, Timestamp};

use super::{Claim, LinkProgress};
use crate::context::{Context, Failure};

/// The progress of a link that this runner has claimed.
pub struct Saver {
    /// The progress in memory, which may be ahead of the last save.
    pub progress: Mutex<LinkProgress>,
    /// After a failed save, its error. The link then needs a new claim.
    claim: tokio::sync::Mutex<Result<Claim>>,
    runner: String,
    context: Context,
}

impl Saver {
    /// Continues with the progress that the claim has loaded.
    pub fn new(claim: Claim, progress: LinkProgress, runner: &str, context: &Context) -> Saver {
        let progress = Mutex::new(progress);
        let claim = tokio::sync::Mutex::new(Ok(claim));
        Saver { progress, claim, runner: runner.to_owned(), context: context.clone() }
    }

    /// Stores dead letters, position and status. Returns the version of the write, and the status.
    pub async fn store(&self) -> Result<(Timestamp, LinkStatus)> {
        let mut slot = self.claim.lock().await;
        // If the caller drops this future, the outcome of the write is unknown, as after an error.
        let claim =
            std::mem::replace(&mut *slot, Err(Error::new(Reason::PreconditionFailed, "a save was interrupted")));

        let (letters, position, status) = {
            let mut progress = self.progress.lock();
            (progress.letters.take_unsaved(), progress.position.clone(), progress.status(&self.runner, &self.context))
        };
        let tables = self.progress.lock().fed.take_unsaved();

        let save = async {
            let claim = claim.as_ref().map_err(Error::clone)?;
            if let Some(tables) = &tables {
                claim.save_tables(tables).await?;
            }
            claim.save(&letters, &position, &status).await
        };
        let saved = save.await;

        *slot = saved.clone().and(claim);
        let version = saved?;
        self.progress.lock().letters.note_saved();
        Ok((version, status))
    }

    /// Stores the progress before the link takes a step that it will not repeat.
    pub async fn save(&self) -> Result<(), Failure> {
        self.store().await.map(drop).map_err(Failure::from)
    }
}
