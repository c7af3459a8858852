//! The operator does one chore at a time. Each command is a process of its own, and may be killed at any point.

use std::fmt::Display;
use std::future::poll_fn;
use std::time::Duration;

use tempfile::TempDir;
use trivet_base::runtime::{sleep, timeout};
use trivet_client::{Client, Options};

use super::Chore;
use super::backups::Archive;
use super::stage::{CLIENT_HOST, RETRY_PAUSE, Shop};
use crate::entropy::Random;
use crate::run::connect;

const CHORE_PAUSE_MAX: Duration = Duration::from_secs(2);
/// After the storm, one of this many attempts of a command must succeed.
const FAILURES_MAX: usize = 25;
/// How many in a thousand commands get a random time limit, and the longest limits.
const KILLED_PER_MILLE: u64 = 400;
const LIFETIMES_MAX: [Duration; 2] = [Duration::from_millis(150), Duration::from_millis(1_000)];

/// The operator of a shop.
pub struct ShopOperator {
    pub shop: Shop,
    pub random: Random,
    /// The directory for the files of commands.
    pub files: TempDir,
}

impl ShopOperator {
    /// Does chores until the storm is over, and each kind at least once.
    pub async fn run(&mut self, archive: Archive) {
        let mut due = self.shop.plan.chores.clone();
        while !due.is_empty() || !self.shop.calm.is_cancelled() {
            self.pause().await;
            let chores = if due.is_empty() { &self.shop.plan.chores } else { &due };
            if chores.is_empty() {
                continue;
            }

            let chore = *self.random.pick(chores);
            due.retain(|&other| other != chore);
            match chore {
                Chore::Switch => self.switch().await,
                Chore::Promote => self.promote().await,
                Chore::Backup => archive.back_up_and_restore(self).await,
            }
        }
    }

    /// Lets the buyers work for a while.
    pub async fn pause(&mut self) {
        sleep(self.random.span(Duration::ZERO, CHORE_PAUSE_MAX)).await;
    }

    /// Runs a command against these nodes once. Returns `None` if it has failed or was killed.
    pub async fn command<T, E: Display>(
        &mut self,
        name: &str,
        nodes: &[String],
        work: impl AsyncFnOnce(&Client) -> Result<T, E>,
    ) -> Option<T> {
        let report = &self.shop.report;
        report.event(format_args!("`{name}` begins at {}", nodes[0]));

        let scope = self.shop.start_process(CLIENT_HOST);
        let mut work = Box::pin(async { work(&connect(nodes, Options::default()).await).await });
        let process = poll_fn(|context| scope.within(|| work.as_mut().poll(context)));
        let result = if self.random.per_mille(KILLED_PER_MILLE) {
            let longest = *self.random.pick(&LIFETIMES_MAX);
            timeout(self.random.span(Duration::ZERO, longest), process).await
        } else {
            Some(process.await)
        };
        scope.end();

        match &result {
            Some(Ok(_)) => report.event(format_args!("`{name}` has succeeded")),
            Some(Err(error)) => {
                let error = error.to_string().replace(&*self.files.path().to_string_lossy(), "");
                report.event(format_args!("`{name}` has failed: {error}"));
            }
            None => {
                report.event(format_args!("`{name}` is killed"));
                report.count("commands killed");
            }
        }
        result?.ok()
    }

    /// Repeats a command until it succeeds.
    pub async fn complete<T, E: Display>(
        &mut self,
        name: &str,
        nodes: &[String],
        work: impl AsyncFn(&Client) -> Result<T, E>,
    ) -> T {
        let mut failures = 0;
        loop {
            if let Some(done) = self.command(name, nodes, &work).await {
                return done;
            }

            failures += usize::from(self.shop.calm.is_cancelled());
            if failures == FAILURES_MAX {
                self.shop.report.violation(format!("`{name}` keeps failing after the faults"));
            }
            sleep(RETRY_PAUSE).await;
        }
    }
}
