//! Lets only one process at a time write backups to a place.
//!
//! A process writes a file with a random name, its claim, and then lists the claims of others. Of two processes that
//! start together, at least one sees the other and withdraws. This needs no conditional writes, which some providers of
//! S3 ignore, and no right to delete: an empty claim counts as released.
//!
//! A claim also ends if its process is known to have ended, or has not renewed it for [`SILENT_MAX`].

use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Duration;

use serde::{Deserialize, Serialize};
use trivet_base::runtime::{Clock, random_u64, simulation, sleep};

use crate::error::{BackupError, Cause, Result};
use crate::place::Place;
use crate::time;

/// How often the holder of a claim must renew it.
pub const RENEW_EVERY: Duration = Duration::from_secs(10);
/// A process that has shown no sign of life for this long has ended or hangs.
const SILENT_MAX: Duration = Duration::from_secs(60);
/// Start of the name of a claim.
const PREFIX: &str = ".writer-";
/// Maximum length of a claim.
const CLAIM_BYTES_MAX: u64 = 4_096;
/// How often a process tries if it meets another one that starts at the same time.
const ATTEMPTS_MAX: u32 = 5;
/// Longest random pause between two attempts to claim a place, in milliseconds.
const PAUSE_MS_MAX: u64 = 1_000;

/// A process on a machine.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Process {
    host: String,
    pid: u32,
    /// Identifies the boot of the machine and the container, within which `pid` has its meaning.
    #[serde(default)]
    namespace: Option<String>,
}

/// The content of a claim.
#[derive(Serialize, Deserialize)]
struct ClaimFile {
    writer: Process,
    saved_ms: u64,
}

/// The claim of this process to a place.
pub struct PlaceClaim<'a> {
    place: &'a Place,
    clock: Clock,
    token: String,
    renewed_ms: AtomicU64,
    /// Whether the claim was silent for so long that another process may have taken the place.
    lapsed: AtomicBool,
}

impl Process {
    /// The running process. In a simulation, all processes look the same.
    pub fn this() -> Process {
        if simulation::active() {
            return Process::default();
        }

        let read = |file: &str| std::fs::read_to_string(file).unwrap_or_default().trim().to_owned();
        let container = std::fs::read_link("/proc/self/ns/pid").unwrap_or_default();
        let namespace = format!("{} {}", read("/proc/sys/kernel/random/boot_id"), container.display());
        Process { host: read("/proc/sys/kernel/hostname"), pid: std::process::id(), namespace: Some(namespace) }
    }

    /// Whether the process is known to have ended. Only processes of this machine and container can be checked.
    fn has_ended(&self) -> bool {
        if simulation::active() {
            return false;
        }

        let this = Process::this();
        let is_here = self.host == this.host && (self.namespace.is_none() || self.namespace == this.namespace);
        // A process that its parent has not collected yet has the state Z.
        let is_running = |stat: String| stat.rsplit_once(") ").is_some_and(|(_, state)| !state.starts_with('Z'));
        is_here && !std::fs::read_to_string(format!("/proc/{}/stat", self.pid)).is_ok_and(is_running)
    }

    /// Fails if this process, whose last sign of life was at `saved_ms`, may still write to the place.
    pub fn check_gone(&self, place: &Place, saved_ms: u64, now_ms: u64) -> Result<()> {
        if is_silent(saved_ms, now_ms) || self.has_ended() {
            return Ok(());
        }

        Err(BackupError::new(
            Cause::Busy,
            format!(
                "process {} on {} is writing a backup to {} (last progress: {}): wait until it has finished, or for a \
             minute if it was killed",
                self.pid,
                self.host,
                place.shown(),
                time::show_time_ms(saved_ms)
            ),
        ))
    }
}

/// Whether the last sign of life is too old. A time far in the future counts too, so that a wrong clock cannot block a
/// place.
fn is_silent(saved_ms: u64, now_ms: u64) -> bool {
    Duration::from_millis(now_ms.abs_diff(saved_ms)) > SILENT_MAX
}

impl<'a> PlaceClaim<'a> {
    /// Claims a place. It is an error if another process is writing to it.
    pub async fn acquire(place: &'a Place, clock: Clock) -> Result<PlaceClaim<'a>> {
        let mut attempts = 1;
        loop {
            let claim = PlaceClaim {
                place,
                clock: clock.clone(),
                token: format!("{:016x}", random_u64()),
                renewed_ms: AtomicU64::new(0),
                lapsed: AtomicBool::new(false),
            };

            // The first check keeps a late process from disturbing one that is just acquiring its claim.
            claim.check_alone().await?;
            claim.write().await?;
            let Err(error) = claim.check_alone().await else { return Ok(claim) };

            // Both processes may withdraw. The random pause lets one of them come first in the next attempt.
            claim.release().await;
            if attempts == ATTEMPTS_MAX {
                return Err(error);
            }
            attempts += 1;
            sleep(Duration::from_millis(random_u64() % PAUSE_MS_MAX)).await;
        }
    }

    /// A random text that only this run uses. As a part of file names, it keeps two runs from writing the same file.
    pub fn token(&self) -> &str {
        &self.token
    }

    fn name(&self) -> String {
        format!("{PREFIX}{}", self.token)
    }

    async fn write(&self) -> Result<()> {
        let saved_ms = self.clock.wall_ms();
        let content = serde_json::to_vec(&ClaimFile { writer: Process::this(), saved_ms });
        self.place.write(&self.name(), content.map_err(BackupError::internal)?).await?;
        self.renewed_ms.store(saved_ms, Ordering::Relaxed);
        Ok(())
    }

    /// Fails if another process has a valid claim. Removes the claims that have ended.
    async fn check_alone(&self) -> Result<()> {
        let own = self.name();
        let files = self.place.top().await?.files;
        for (name, _) in files.iter().filter(|(name, file)| name.starts_with(PREFIX) && **name != own && file.bytes > 0)
        {
            let stored = match self.place.read(name, CLAIM_BYTES_MAX).await {
                Err(error) if error.cause == Cause::Damaged => None,
                stored => stored?,
            };
            let Some(Ok(ClaimFile { writer, saved_ms })) = stored.map(|stored| serde_json::from_slice(&stored.content))
            else {
                continue;
            };

            writer.check_gone(self.place, saved_ms, self.clock.wall_ms())?;
            end_claim(self.place, name).await;
        }
        Ok(())
    }

    /// Renews the claim. A failure does no harm unless the claim lapses, which [`PlaceClaim::confirm`] handles.
    pub async fn renew(&self) {
        let last_ms = self.renewed_ms.load(Ordering::Relaxed);
        let _ = self.write().await;
        self.lapsed.fetch_or(is_silent(last_ms, self.clock.wall_ms()), Ordering::Relaxed);
    }

    /// Fails if the claim has lapsed and another process is writing to the place now.
    pub async fn confirm(&self) -> Result<()> {
        let is_overdue = is_silent(self.renewed_ms.load(Ordering::Relaxed), self.clock.wall_ms());
        if is_overdue || self.lapsed.load(Ordering::Relaxed) {
            self.write().await?;
            self.check_alone().await?;
        }
        Ok(())
    }

    /// Ends the claim. If that fails, it ends after [`SILENT_MAX`].
    pub async fn release(&self) {
        end_claim(self.place, &self.name()).await;
    }
}

/// Ends a claim. In a place that forbids deleting, it empties the file.
async fn end_claim(place: &Place, name: &str) {
    if place.remove(name).await.is_err() {
        let _ = place.write(name, Vec::new()).await;
    }
}

#[cfg(test)]
mod tests {
    use super::super::place::Credentials;
    use super::*;

    fn place() -> (tempfile::TempDir, Place) {
        let directory = tempfile::tempdir().expect("a directory");
        let place = Place::open(directory.path().to_str().expect("text"), Credentials::Env).expect("a place");
        (directory, place)
    }

    #[tokio::test(start_paused = true)]
    async fn at_most_one_of_several_simultaneous_processes_gets_the_place() {
        let (_directory, place) = place();
        let (clock, _) = Clock::manual(1_000_000);
        for _ in 0..10 {
            let claims = futures::future::join_all((0..3).map(|_| PlaceClaim::acquire(&place, clock.clone()))).await;
            let held: Vec<_> = claims.into_iter().flatten().collect();
            assert!(held.len() <= 1, "{} processes hold the place", held.len());
            futures::future::join_all(held.iter().map(PlaceClaim::release)).await;
            assert!(place.top().await.expect("listed").files.is_empty());
        }
    }

    #[tokio::test]
    async fn a_silent_process_loses_the_place_and_notices_it() {
        let (_directory, place) = place();
        let (clock, hands) = Clock::manual(1_000_000);
        let first = PlaceClaim::acquire(&place, clock.clone()).await.expect("the place is free");
        hands.set_wall_ms(1_050_000);
        first.renew().await;
        hands.set_wall_ms(1_100_000);
        let refused = PlaceClaim::acquire(&place, clock.clone()).await;
        assert!(refused.is_err_and(|error| error.cause == Cause::Busy));
        hands.set_wall_ms(1_200_000);
        let second = PlaceClaim::acquire(&place, clock).await.expect("the first one is silent");
        first.renew().await;
        assert!(first.confirm().await.is_err());
        second.confirm().await.expect("its claim has never lapsed");
    }

    #[test]
    fn only_a_process_of_this_machine_and_container_is_known_to_have_ended() {
        let gone = Process { pid: u32::MAX, ..Process::this() };
        assert!(gone.has_ended() && !Process::this().has_ended());
        assert!(!Process { namespace: Some("another container".to_owned()), ..gone.clone() }.has_ended());
        assert!(!Process { host: "another machine".to_owned(), ..gone }.has_ended());
    }
}
