//! Disks that fail a sync or all writes, or that are full, slow, stalled, hung or read-only.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result, bail, ensure};
use futures::future::BoxFuture;
use rand::RngExt;
use rand::rngs::SmallRng;
use tokio::time::Instant;

use super::{Misbehaved, Nemesis, Stage, Struck, up};
use crate::cluster::{Held, Needs};

/// After the harness has made a node's next sync fail, the node must exit within this time. Its next write causes that
/// sync.
const END_WITHIN: Duration = Duration::from_secs(10);
/// Interval between checks whether a fault has affected the node.
const LOOK_EVERY: Duration = Duration::from_millis(100);

/// RocksDB's error for every write between the first failed one and the exit of the process.
const BROKEN_OFF: &str = "Seen error. Skip writing buffer";
/// The operating system's message for a write to a full disk.
const NO_SPACE: &str = "No space left on device";
/// The operating system's message for a failing disk.
const NO_OUTPUT: &str = "Input/output error";
/// The operating system's message for a file system that has become read-only.
const NO_WRITES: &str = "Read-only file system";

/// The error number of a failing disk: input/output error.
const EIO: u32 = 5;

#[derive(Clone, Copy)]
enum Kind {
    Sync,
    Write,
    Full,
    Slow,
    Stall,
    Hung,
    ReadOnly,
}

struct Disk(Kind);

pub(super) fn all() -> Vec<Arc<dyn Nemesis>> {
    use Kind::*;
    [Sync, Write, Full, Slow, Stall, Hung, ReadOnly].map(|kind| Arc::new(Disk(kind)) as Arc<dyn Nemesis>).to_vec()
}

/// Lets a fault last for `time`. If it has not affected the node by then, lets it last for up to [`END_WITHIN`] longer,
/// because a node that has just started may not write at once. Returns whether the node exited.
async fn last(time: Duration, node: &mut Held, met: impl Fn() -> Result<bool>) -> Result<bool> {
    let mut ended = node.ended(time).await?.is_some();
    let deadline = Instant::now() + END_WITHIN;
    while !ended && !met()? && Instant::now() < deadline {
        ended = node.ended(LOOK_EVERY).await?.is_some();
    }
    Ok(ended)
}

/// Whether a file belongs to a snapshot that a node sends or receives. The node discards such a file after an error.
fn is_snapshot_in_transit(file: &Path) -> bool {
    file.ancestors().nth(2).is_some_and(|above| above.ends_with("store/staging"))
}

impl Disk {
    /// Strikes a locked node. Returns the proof that the fault took effect, and the time when the fault ended.
    async fn at(&self, stage: &Stage, node: &mut Held, random: &mut SmallRng) -> Result<(String, u64)> {
        let fixed = node.fixed.clone();
        // Stalls are shorter than the other faults, because a node makes no progress during a stall. So more of them
        // fit into a run.
        let seconds = if let Kind::Stall = self.0 { 1.0..12.0 } else { 1.0..20.0 };
        let time = stage.some_time(seconds, random);
        let shim = || fixed.shim.as_ref().map(|(_, shim)| shim).context("the node has no shim");
        let image = || fixed.image.as_ref().context("the node has no disk of its own");
        let mut ended = false;
        let proof = match self.0 {
            Kind::Sync => {
                let before = shim()?.done()?.syncs_failed;
                shim()?.fail_syncs(1)?;
                let code = node.ended(END_WITHIN).await?;
                let failed = shim()?.done()?.syncs_failed - before;
                shim()?.end_disk_faults()?;
                ensure!(failed > 0, "n{} made no sync within {END_WITHIN:?}", fixed.id);
                let file = shim()?.failed_file()?;
                let failure = format!("a sync of {} failed", file.display());
                ended = code.is_some();
                match code {
                    Some(code) => format!("{failure}, and the node exited with code {code}"),
                    None if is_snapshot_in_transit(&file) => format!("{failure}, which ends only its transfer"),
                    None => bail!(Misbehaved(format!("{failure}, but n{} did not exit in {END_WITHIN:?}", fixed.id))),
                }
            }
            Kind::Write => {
                let before = shim()?.done()?.writes_failed;
                shim()?.fail_writes(EIO)?;
                ended |= last(time, node, || Ok(shim()?.done()?.writes_failed > before)).await?;
                shim()?.end_disk_faults()?;
                let failed = shim()?.done()?.writes_failed - before;
                ensure!(failed > 0, "n{} made no write during the fault", fixed.id);
                format!("{failed} writes failed")
            }
            Kind::Slow | Kind::Stall => {
                let before = shim()?.done()?.syncs_delayed;
                let delay = random.random_range(if let Kind::Stall = self.0 { 1_500..8_000 } else { 50..400 });
                shim()?.delay_syncs(delay)?;
                ended |= last(time, node, || Ok(shim()?.done()?.syncs_delayed > before)).await?;
                shim()?.end_disk_faults()?;
                let delayed = shim()?.done()?.syncs_delayed - before;
                ensure!(delayed > 0, "n{} made no sync during the fault", fixed.id);
                format!("{delayed} syncs took {delay} ms longer")
            }
            Kind::Full => {
                image()?.fill()?;
                ended |= last(time, node, || Ok(true)).await?;
                image()?.free()?;
                "the harness could not write to the disk either".to_owned()
            }
            Kind::Hung => {
                let writing = image()?.freeze()?;
                // A process that hangs in the kernel cannot be killed, so only wait.
                tokio::time::sleep(time).await;
                image()?.thaw(writing)?;
                "a write of the harness hung too".to_owned()
            }
            Kind::ReadOnly => {
                image()?.turn_read_only()?;
                ended |= last(time, node, || Ok(true)).await?;
                node.kill()?;
                image()?.repair()?;
                let proof = "the harness could not write to the disk either".to_owned();
                node.start()?;
                return Ok((proof + if ended { "; the node exited" } else { "" }, stage.clock.now_ns()));
            }
        };
        // A node may exit just after its disk works again, because of an error that it met during the fault.
        ended |= node.ended(Duration::from_millis(500)).await?.is_some();
        let to_ns = stage.clock.now_ns();
        if ended {
            node.start()?;
        }
        let end = if ended && !matches!(self.0, Kind::Sync) { "; the node exited" } else { "" };
        Ok((proof + end, to_ns))
    }
}

impl Nemesis for Disk {
    fn name(&self) -> &'static str {
        match self.0 {
            Kind::Sync => "disk-sync",
            Kind::Write => "disk-write",
            Kind::Full => "disk-full",
            Kind::Slow => "disk-slow",
            Kind::Stall => "disk-stall",
            Kind::Hung => "disk-hung",
            Kind::ReadOnly => "disk-read-only",
        }
    }

    fn what(&self) -> &'static str {
        match self.0 {
            Kind::Sync => {
                "one sync of a node fails; the node must exit at once and never acknowledge the affected writes"
            }
            Kind::Write => "every write of a node fails for a while",
            Kind::Full => "a node's disk is full for a while",
            Kind::Slow => "every sync of a node takes 50 to 400 ms longer",
            Kind::Stall => {
                "every sync of a node takes 1.5 to 8 s longer; the node must transfer its leaderships, and the other nodes must continue"
            }
            Kind::Hung => "all writes to a node's disk hang for 1 to 20 s",
            Kind::ReadOnly => "a node's file system has an error and becomes read-only",
        }
    }

    fn wants(&self) -> Needs {
        match self.0 {
            Kind::Sync | Kind::Write | Kind::Slow | Kind::Stall => Needs { shim: true, ..Needs::default() },
            Kind::Full | Kind::Hung | Kind::ReadOnly => Needs { disk: true, ..Needs::default() },
        }
    }

    fn excuses(&self) -> &'static [&'static str] {
        match self.0 {
            Kind::Slow | Kind::Stall | Kind::Hung => &[],
            Kind::Full => &[
                "the disk is full: this node accepts no more log entries",
                "cannot make the log durable",
                BROKEN_OFF,
                NO_SPACE,
            ],
            Kind::ReadOnly => &["cannot make the log durable", "storage was not closed cleanly", BROKEN_OFF, NO_WRITES],
            Kind::Sync | Kind::Write => {
                &["cannot make the log durable", "storage was not closed cleanly", BROKEN_OFF, NO_OUTPUT]
            }
        }
    }

    fn strike<'a>(&'a self, stage: &'a Stage, random: &'a mut SmallRng) -> BoxFuture<'a, Result<Struck>> {
        Box::pin(async move {
            let id = stage.some_node(random).await;
            let mut nodes = stage.cluster.hold(&[id]).await;
            let node = nodes.first_mut().expect("one node was requested");
            let from_ns = stage.clock.now_ns();
            let (proof, to_ns) = self.at(stage, node, random).await?;
            up(stage, node).await?;
            Ok(Struck { target: format!("n{id}"), from_ns, to_ns, proof })
        })
    }
}
