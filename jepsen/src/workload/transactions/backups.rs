//! Takes backups with the binary under test during a run, and restores them into a cluster of one node afterwards.
//!
//! All backups of a workload form one chain: the first has all rows, and the later ones have the changes.

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::process::Stdio;
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use serde_json::Value;
use tokio::io::{AsyncBufReadExt, BufReader};
use tokio::process::{Child, Command};
use trivet_base::types::Timestamp;
use trivet_client::{Client, Options, Table};

use super::unless_stopped;
use crate::cluster::tail;
use crate::workload::Context;
use crate::workload::access::TIMEOUT;

/// Time before the first backup. It is usually complete before the first fault.
const FIRST_AFTER: Duration = Duration::from_secs(1);
/// Pause after each of the first backups. It doubles after every [`DOUBLES_AFTER`] backups, so that the backups of a
/// long run can be restored within the time limit of the final reads.
const PAUSE: Duration = Duration::from_secs(8);
const DOUBLES_AFTER: usize = 6;

/// The backups of some tables in one run.
pub(super) struct Backups<'a> {
    context: &'a Context,
    tables: &'a [&'a str],
    place: PathBuf,
}

impl<'a> Backups<'a> {
    /// The backups of a workload's tables. They lie beside its history.
    pub(super) fn of(context: &'a Context, tables: &'a [&'a str]) -> Backups<'a> {
        Backups { context, tables, place: context.directory.join(format!("{}-backups", context.history.name())) }
    }

    /// Takes one backup after the other, until the stop signal. Faults make some of them fail. The next command then
    /// continues the interrupted backup.
    pub(super) async fn take(&self) -> Result<()> {
        // The directory may have been kept from an earlier run.
        if self.place.exists() {
            std::fs::remove_dir_all(&self.place)?;
        }
        unless_stopped(self.context, self.repeat()).await.unwrap_or(Ok(()))
    }

    async fn repeat(&self) -> Result<()> {
        let mut process = self.context.history.process();
        let (mut taken, mut pause) = (0_usize, PAUSE);
        tokio::time::sleep(FIRST_AFTER).await;
        loop {
            let mut command = trivet(self.context);
            command.arg("backup").arg(&self.place).args(["--deadline", &format!("{}s", TIMEOUT.as_secs())]);
            for table in self.tables {
                command.args(["--table", table]);
            }
            let pending = process.invoke("backup", self.context.history.name(), Value::Null);
            let ended = command.envs(self.context.cluster.environment()).output().await?;
            if ended.status.success() {
                pending.ok(Value::Null);
            } else {
                pending.fail(&format!("{}: {}", ended.status, tail(&String::from_utf8_lossy(&ended.stderr), 3)));
            }
            tokio::time::sleep(pause).await;
            taken += 1;
            if taken.is_multiple_of(DOUBLES_AFTER) {
                pause *= 2;
            }
        }
    }

    /// The versions of all complete backups, by their manifests.
    pub(super) fn versions(&self) -> Result<BTreeSet<Timestamp>> {
        let mut versions = BTreeSet::new();
        if !self.place.exists() {
            return Ok(versions);
        }
        for folder in std::fs::read_dir(&self.place)? {
            let path = folder?.path().join("manifest.json");
            if path.is_file() {
                let manifest: Value = serde_json::from_slice(&std::fs::read(&path)?)?;
                let version = manifest["version"].as_str().and_then(|version| version.parse().ok());
                versions.insert(Timestamp(version.with_context(|| format!("{} has no version", path.display()))?));
            }
        }
        Ok(versions)
    }

    /// Restores the backup with this version under new names. Returns the new tables, in the order of the old ones.
    pub(super) async fn restore(&self, scratch: &Scratch, at: Timestamp) -> Result<Vec<Table>> {
        let mut command = trivet(self.context);
        command.arg("restore").arg(&self.place).args(["--endpoints", &scratch.endpoint, "--as-of", &at.0.to_string()]);
        let mut restored = Vec::new();
        for table in self.tables {
            let name = format!("{table}_{}", at.0);
            command.args(["--table", &format!("{table}={name}")]);
            restored.push(scratch.client.table(name));
        }
        let ended = command.args(["--shards", "1"]).output().await?;
        let said = tail(&String::from_utf8_lossy(&ended.stderr), 3);
        ensure!(ended.status.success(), "cannot restore the backup of version {}: {said}", at.0);
        Ok(restored)
    }
}

/// A temporary cluster of one node. It ends when its standard input is closed, so it never outlives the harness.
pub(super) struct Scratch {
    process: Child,
    endpoint: String,
    client: Client,
}

impl Scratch {
    /// Starts the cluster and connects to it.
    pub(super) async fn start(context: &Context) -> Result<Scratch> {
        let mut command = Command::new(&context.binary);
        command.args(["dev", "--", "sh", "-c", "echo $TRIVET_ENDPOINTS; cat"]);
        let mut process = command.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn()?;
        let mut lines = BufReader::new(process.stdout.take().expect("the output is piped")).lines();
        let endpoint = lines.next_line().await?.context("`trivet dev` has ended before its cluster was ready")?;
        let client = Client::connect(std::slice::from_ref(&endpoint), Options::default()).await?;
        Ok(Scratch { process, endpoint, client })
    }

    /// Ends the cluster, and waits until it has removed its data.
    pub(super) async fn stop(self) -> Result<()> {
        let Scratch { mut process, client, .. } = self;
        drop((client, process.stdin.take()));
        let status = process.wait().await?;
        ensure!(status.success(), "`trivet dev` has ended with {status}");
        Ok(())
    }
}

/// A command of the binary under test, which is killed if its caller stops waiting.
fn trivet(context: &Context) -> Command {
    let mut command = Command::new(&context.binary);
    command.stdin(Stdio::null()).kill_on_drop(true);
    command
}
