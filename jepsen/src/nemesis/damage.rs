//! Damage to the files of one stopped node: flipped bits, a truncated log, an old copy, or another node's files.
//!
//! The node must report the damage. It must also refuse to start, or serve without the damaged part. Then the nemesis
//! wipes the node and lets it join again, as an operator would do it. All acknowledged writes must be readable the
//! whole time, which the workloads check.

use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result, bail};
use futures::future::BoxFuture;
use rand::RngExt;
use rand::rngs::SmallRng;
use rand::seq::IndexedRandom;
use trivet_base::types::Reason;
use trivet_client::Options;

use super::{Misbehaved, Nemesis, Stage, Struck, up, wipe};
use crate::cluster::{Held, tail};
use crate::disk::damage;

/// A node that refuses to start must exit within this time. It notices the damage while it opens its storage, which
/// takes a second or two.
const REFUSE_WITHIN: Duration = Duration::from_secs(10);
/// Minimum number of bytes to cut off the end of a log. The unsynced writes at the end of a log are shorter than this,
/// so the log certainly loses synced writes.
const CUT_MIN: u64 = 4 << 10;
/// A log of this length has enough content to be truncated or to have bits flipped.
const LOG_LENGTH_MIN: u64 = 64 << 10;
/// Number of attempts to find a log of [`LOG_LENGTH_MIN`] bytes. A started node writes that much within a few seconds.
const LOG_ATTEMPTS: u32 = 10;

#[derive(Clone, Copy, PartialEq, Eq)]
enum Kind {
    FlipTable,
    FlipLog,
    FlipManifest,
    Truncate,
    OldCopy,
    Foreign,
}

struct Damage(Kind);

pub(super) fn all() -> Vec<Arc<dyn Nemesis>> {
    use Kind::*;
    [FlipTable, FlipLog, FlipManifest, Truncate, OldCopy, Foreign]
        .map(|kind| Arc::new(Damage(kind)) as Arc<dyn Nemesis>)
        .to_vec()
}

/// The damage done to a node's files.
struct Done {
    /// Description of the damage.
    what: String,
    /// The damaged file, if only one was damaged. The node must name this file in its log.
    file: Option<std::path::PathBuf>,
}

impl Damage {
    /// Damages the files of a running node, and leaves the node stopped.
    async fn harm(&self, stage: &Stage, node: &mut Held, random: &mut SmallRng) -> Result<Done> {
        let data = node.fixed.data.clone();
        match self.0 {
            Kind::FlipLog => {
                let (file, _) = self.log_of_some_length(stage, node).await?;
                let what = format!("flipped bits in {}", damage::flip(&file, 0.1, 0.8, random)?);
                Ok(Done { what, file: Some(file) })
            }
            Kind::FlipTable | Kind::FlipManifest => {
                node.kill()?;
                let (kind, from, to): (fn(&str) -> bool, f64, f64) = match self.0 {
                    Kind::FlipTable => (damage::is_table, 0.05, 0.95),
                    _ => (damage::is_manifest, 0.1, 0.9),
                };
                if damage::files(&data, kind).is_empty() {
                    // The node has no such file yet. Restart it, so that it writes the content of its log into table
                    // files.
                    node.start()?;
                    up(stage, node).await?;
                    node.kill()?;
                }
                let files = damage::files(&data, kind);
                let file = if self.0 == Kind::FlipTable { files.choose(random) } else { files.last() };
                let file = file
                    .with_context(|| format!("n{} has no table file or manifest to damage yet", node.fixed.id))?
                    .clone();
                let what = format!("flipped bits in {}", damage::flip(&file, from, to, random)?);
                Ok(Done { what, file: Some(file) })
            }
            Kind::Truncate => {
                let (file, length) = self.log_of_some_length(stage, node).await?;
                let cut = random.random_range(CUT_MIN..(length / 2).max(CUT_MIN + 1));
                Ok(Done { what: damage::truncate(&file, cut)?, file: Some(file) })
            }
            Kind::OldCopy => {
                let copy = node.fixed.data.with_extension("old");
                node.kill()?;
                damage::copy(&data, &copy)?;
                node.start()?;
                up(stage, node).await?;
                // Let the node acknowledge votes and writes that the copy lacks.
                tokio::time::sleep(stage.some_time(2.0..6.0, random)).await;
                node.kill()?;
                damage::copy(&copy, &data)?;
                std::fs::remove_dir_all(&copy)?;
                Ok(Done { what: "an old copy of its directory".to_owned(), file: None })
            }
            Kind::Foreign => bail!("needs two nodes"),
        }
    }

    /// The newest log of a node, and the length of its content. Waits until the log is long enough to be damaged, and
    /// leaves the node stopped. Older logs are not damaged, because the node may no longer need their content.
    async fn log_of_some_length(&self, stage: &Stage, node: &mut Held) -> Result<(std::path::PathBuf, u64)> {
        for _ in 0..LOG_ATTEMPTS {
            node.kill()?;
            let files = damage::files(&node.fixed.data, damage::is_log);
            let file = files.last().context("the node has no log file")?.clone();
            let length = damage::length(&file)?;
            if length >= LOG_LENGTH_MIN {
                return Ok((file, length));
            }
            // The log is too short, because the node has just started it. Let the node write more.
            node.start()?;
            up(stage, node).await?;
            tokio::time::sleep(Duration::from_secs(1)).await;
        }
        bail!("the newest log of n{} stays shorter than {LOG_LENGTH_MIN} bytes", node.fixed.id)
    }

    /// Replaces the data directory of one node with a copy of another node's. The other node is paused during the copy.
    async fn swap(&self, stage: &Stage, random: &mut SmallRng) -> Result<(Held, Done)> {
        let ids = stage.some_nodes(2, random);
        let mut nodes = stage.cluster.hold(&ids).await;
        // Damage the node that was picked first. `hold` returns the nodes sorted by id.
        if ids[0] > ids[1] {
            nodes.reverse();
        }
        let (mut node, mut other) = (nodes.remove(0), nodes.remove(0));
        node.kill()?;
        other.pause()?;
        let copied = damage::copy(&other.fixed.data, &node.fixed.data);
        other.resume()?;
        copied?;
        // The copy includes the other node's lock file, but no process holds that lock.
        Ok((node, Done { what: "the directory of another node".to_owned(), file: None }))
    }

    /// Starts the damaged node and checks how it reacts. Returns a description of the reaction.
    async fn observe(&self, stage: &Stage, node: &mut Held, done: &Done) -> Result<String> {
        let id = node.fixed.id;
        let before = node.fixed.log_length();
        node.start()?;
        if let Some(code) = node.ended(REFUSE_WITHIN).await? {
            let said = node.fixed.logged_since(before);
            // Only exit code 0 is wrong here. Code -1 stands for a signal: a node aborts if it finds the damage during
            // a write.
            if code == 0 {
                let text = format!(
                    "n{id} exited with code {code} because of {}; its last log line: {}",
                    done.what,
                    tail(&said, 1)
                );
                bail!(Misbehaved(text));
            }
            if said.contains("panicked") {
                bail!(Misbehaved(format!("n{id} panicked because of {}: {}", done.what, tail(&said, 3))));
            }
            if let Some(file) = &done.file {
                let named =
                    said.contains(&damage::name_of(file)) || said.contains(&node.fixed.data.display().to_string());
                if !named {
                    let what = &done.what;
                    let text = format!(
                        "n{id} exited because of the damage ({what}), but its log names neither the file nor the directory: {}",
                        tail(&said, 1)
                    );
                    bail!(Misbehaved(text));
                }
            }
            return Ok(if code > 0 { "refused to start" } else { "exited when it met the damage" }.to_owned());
        }
        match self.0 {
            Kind::OldCopy | Kind::Foreign => {
                bail!(Misbehaved(format!("n{id} started with {}, but must refuse it", done.what)))
            }
            Kind::Truncate | Kind::FlipLog => {
                bail!(Misbehaved(format!(
                    "n{id} started although its log was damaged ({}); it logged: {}",
                    done.what,
                    node.fixed.logged_since(before)
                )))
            }
            Kind::FlipManifest | Kind::FlipTable => {}
        }
        // To compute the checksums, the node reads all its data. So it notices the damage if it still needs the damaged
        // file.
        let client = stage.cluster.access.client(Options::default()).await?;
        let mut refused = Vec::new();
        for table in client.admin().tables().await? {
            for shard in table.shards {
                let report = match client.admin().checksum(shard.id).await {
                    // The table was dropped in the meantime.
                    Err(error) if error.reason == Reason::UnknownShard => continue,
                    report => report?,
                };
                for replica in report.replicas.iter().filter(|replica| replica.node.0 == id) {
                    if let Err(error) = &replica.content {
                        refused.push(format!("{}: {error}", shard.id));
                    }
                }
            }
        }
        let said = node.fixed.logged_since(before);
        let gone = done.file.as_ref().is_some_and(|file| !file.exists());
        let named = done.file.as_ref().is_some_and(|file| said.contains(&damage::name_of(file)));
        if node.look()?.is_some() {
            return Ok("exited when it read the damaged data".to_owned());
        }
        match (refused.is_empty(), named, gone) {
            (false, _, _) => {
                Ok(format!("refused {} of its replicas{}", refused.len(), if named { ", naming the file" } else { "" }))
            }
            (true, true, _) => Ok("named the file in its log".to_owned()),
            (true, false, true) => Ok("no longer needed the file".to_owned()),
            (true, false, false) => bail!(Misbehaved(format!("n{id} did not notice {}", done.what))),
        }
    }
}

impl Nemesis for Damage {
    fn name(&self) -> &'static str {
        match self.0 {
            Kind::FlipTable => "damage-table",
            Kind::FlipLog => "damage-log",
            Kind::FlipManifest => "damage-manifest",
            Kind::Truncate => "damage-truncate",
            Kind::OldCopy => "damage-old",
            Kind::Foreign => "damage-foreign",
        }
    }

    fn what(&self) -> &'static str {
        match self.0 {
            Kind::FlipTable => "bits in a table file of a stopped node flip; the node must notice",
            Kind::FlipLog => "bits in the write-ahead log of a stopped node flip; the node must refuse to start",
            Kind::FlipManifest => "bits in the list of live files of a stopped node flip; the node must notice",
            Kind::Truncate => "the log of a stopped node loses its end; the node must refuse to start",
            Kind::OldCopy => "an old copy of a node's data directory is restored; the node must refuse to start",
            Kind::Foreign => "a node gets a copy of another node's data directory; it must refuse to start",
        }
    }

    fn wants(&self) -> crate::cluster::Needs {
        crate::cluster::Needs::default()
    }

    fn pace(&self) -> Duration {
        // Every strike ends with a wipe, so it takes at least as long as a strike of the nemesis `wipe`.
        Duration::from_secs(40)
    }

    fn excuses(&self) -> &'static [&'static str] {
        &["orrupt", "checksum", "CORRUPTION"]
    }

    fn strike<'a>(&'a self, stage: &'a Stage, random: &'a mut SmallRng) -> BoxFuture<'a, Result<Struck>> {
        Box::pin(async move {
            let _alone = stage.lock_data_removal().await?;
            let from_ns = stage.clock.now_ns();
            let (mut node, done) = if self.0 == Kind::Foreign {
                self.swap(stage, random).await?
            } else {
                let id = stage.some_node(random).await;
                let mut node = stage.cluster.hold(&[id]).await.remove(0);
                let done = self.harm(stage, &mut node, random).await?;
                (node, done)
            };
            let seen = self.observe(stage, &mut node, &done).await;
            node.kill()?;
            wipe::replace(stage, &mut node).await?;
            let target = format!("n{}", node.fixed.id);
            let proof = format!("{}: it {}", done.what, seen?);
            Ok(Struck { target, from_ns, to_ns: stage.clock.now_ns(), proof })
        })
    }
}
