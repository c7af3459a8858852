//! The faults and the changes of roles that a pair goes through while its clients work.
//!
//! Independent nemeses in two clusters would leave hardly any time for a cut. So faults come in rounds, and after each
//! round the script waits until the clients have seen the mirror work again. No step depends on a duration.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use futures::future::join;
use rand::rngs::SmallRng;
use rand::seq::SliceRandom;
use rand::{RngExt, SeedableRng};
use rustix::process::{Signal, kill_process};
use serde_json::{Value, json};
use tokio::time::Instant;

use super::pair::{Pair, Region, eventually};
use crate::history::{Event, Extra, Kind, Recorder, Stopwatch};
use crate::nemesis::{Nemesis, Stage, Struck};
use crate::run::parameters::Run;
use crate::run::say;
use crate::run::strikes::Strikes;
use crate::workload::mirror::{CLIENTS, saved};
use crate::workload::worker::with;

/// Bounds of the maximum duration of a fault, in seconds. Within them, the maximum is a thirtieth of the run.
const LONGEST: std::ops::Range<u64> = 2..10;
/// The script waits for this many answers of a kind. At least half of them belong to calls that began during the wait.
const ANSWERS: usize = 2 * CLIENTS;

/// One round of faults.
enum Round {
    /// A nemesis strikes once in each region.
    Inside(Arc<dyn Nemesis>),
    /// The regions do not reach each other.
    Between,
    /// The mirror's runner is paused until another one has replaced it.
    Runner,
}

/// The operator and the nemeses of a pair.
pub(super) struct Script<'a> {
    pub pair: &'a Pair,
    pub history: &'a Arc<Recorder>,
    pub clock: Stopwatch,
    pub strikes: Strikes,
}

impl Script<'_> {
    /// Makes each round of faults once, and repeats the rounds until the time is over.
    pub async fn faults(&mut self, run: &Run) -> Result<()> {
        let Pair { east, west, .. } = self.pair;
        let until = Instant::now() + Duration::from_secs(run.seconds);
        let longest = Duration::from_secs((run.seconds / 30).clamp(LONGEST.start, LONGEST.end));
        let mut random = SmallRng::seed_from_u64(run.seed);
        let mut rounds: Vec<Round> = run.nemeses.iter().cloned().map(Round::Inside).collect();
        if !rounds.is_empty() {
            rounds.extend([Round::Between, Round::Runner]);
        }
        rounds.shuffle(&mut random);
        self.observe(east, west).await?;
        for (number, round) in rounds.iter().cycle().enumerate() {
            if !self.strikes.problems.is_empty() || (number >= rounds.len() && Instant::now() >= until) {
                return Ok(());
            }
            match round {
                Round::Inside(nemesis) => self.strike_both(nemesis.as_ref(), longest, &mut random).await,
                Round::Between => {
                    let lasting = tokio::time::sleep(longest.mul_f64(random.random_range(0.5..1.0)));
                    let struck = self.separated(lasting).await.map(|(struck, ())| struck);
                    self.strikes.note("partition-regions", struck, self.clock);
                }
                Round::Runner => {
                    let struck = self.pause_runner(west).await?;
                    self.strikes.note("pause-runner", Ok(struck), self.clock);
                }
            }
            tokio::try_join!(west.mirror(&["wait"]), self.answers(west, "cut", Kind::Ok, 1))?;
        }
        tokio::time::sleep_until(until).await;
        Ok(())
    }

    /// Switches there and back. Then promotes the mirror during a partition, and lets the old primary rejoin.
    pub async fn takeovers(&mut self, directory: &Path) -> Result<()> {
        let Pair { east, west, .. } = self.pair;
        for (old, new) in [(east, west), (west, east)] {
            self.take_over(new, &["switch"]).await?;
            self.observe(new, old).await?;
        }
        let promotion = async {
            self.answers(east, "write", Kind::Ok, ANSWERS).await?;
            self.take_over(west, &["promote", "--accept-loss"]).await?;
            ensure!(west.report().await?.row.peer_may_write, "the west does not say that the east may accept writes");
            self.answers(west, "write", Kind::Ok, ANSWERS).await
        };
        let (struck, promoted) = self.separated(promotion).await?;
        self.strikes.note("partition-regions", Ok(struck), self.clock);
        promoted?;
        self.await_fence(east, west).await?;
        self.answers(east, "write", Kind::Fail, ANSWERS).await?;
        self.rejoin(east, &directory.join("rejoin.saved")).await?;
        self.observe(west, east).await
    }

    async fn strike_both(&mut self, nemesis: &dyn Nemesis, longest: Duration, random: &mut SmallRng) {
        let [east, west] = self.pair.regions().map(|region| {
            let stage = Stage { cluster: region.cluster.clone(), clock: self.clock, longest, crowded: false };
            let mut random = SmallRng::seed_from_u64(random.random());
            async move {
                // Without this delay, each fault would begin right after a cut.
                tokio::time::sleep(Duration::from_millis(random.random_range(0..500))).await;
                nemesis.strike(&stage, &mut random).await
            }
        });
        let (east, west) = join(east, west).await;
        self.strikes.note(nemesis.name(), east, self.clock);
        self.strikes.note(nemesis.name(), west, self.clock);
    }

    /// Runs `work` while the regions do not reach each other.
    async fn separated<T>(&self, work: impl Future<Output = T>) -> Result<(Struck, T)> {
        let (net, border) = (self.pair.net()?, self.pair.border());
        let fault = net.inject(border.clone())?;
        let from_ns = self.clock.now_ns();
        let (proof, done) = join(net.prove_cut(&border), work).await;
        net.heal(fault)?;
        let to_ns = self.clock.now_ns();
        net.prove_open(&border).await?;
        Ok((Struck { target: "east | west".to_owned(), from_ns, to_ns, proof: proof? }, done))
    }

    /// The runner continues in the middle of its work, after its successor has written newer rows and a cut.
    async fn pause_runner(&self, mirror: &Region) -> Result<Struck> {
        let target = mirror.report().await?.status.runner;
        let id = mirror.cluster.ids().into_iter().find(|id| target == format!("node-{id}"));
        let held = mirror.cluster.hold(&[id.with_context(|| format!("no node has the runner `{target}`"))?]).await;
        let runner = eventually(|| async { held[0].runner() }).await?;
        kill_process(runner, Signal::STOP)?;
        let from_ns = self.clock.now_ns();
        let successor = eventually(|| async {
            mirror.mirror_once(&["wait"]).await?;
            let name = mirror.report().await?.status.runner;
            ensure!(name != target, "no runner replaces the paused runner {target}");
            Ok(name)
        })
        .await;
        kill_process(runner, Signal::CONT)?;
        let proof = format!("the runner {} has replaced it", successor?);
        Ok(Struck { target, from_ns, to_ns: self.clock.now_ns(), proof })
    }

    async fn take_over(&self, mirror: &Region, command: &[&'static str]) -> Result<()> {
        let mut process = self.history.process();
        let pending = process.invoke(command[0], mirror.name, Value::Null);
        let cut = mirror.take_over(command).await?;
        pending.ok_with(Value::Null, with(Extra::new(), "version", cut.0));
        say(self.clock, &format!("{}: the {} is the primary", command[0], mirror.name));
        Ok(())
    }

    /// Waits until the runners have fenced the old primary, without a command.
    async fn await_fence(&self, old: &Region, new: &Region) -> Result<()> {
        let mut process = self.history.process();
        let pending = process.invoke("fence", old.name, Value::Null);
        eventually(|| async {
            ensure!(!new.report().await?.row.peer_may_write, "no runner fences the {}", old.name);
            Ok(())
        })
        .await?;
        pending.ok(Value::Null);
        say(self.clock, &format!("the {} is fenced", old.name));
        Ok(())
    }

    async fn rejoin(&self, old: &Region, file: &Path) -> Result<()> {
        // The directory may have been kept from an earlier run.
        if file.exists() {
            std::fs::remove_file(file)?;
        }
        let mut process = self.history.process();
        let pending = process.invoke("rejoin", old.name, Value::Null);
        old.mirror(&["rejoin", "--save", &file.to_string_lossy()]).await?;
        pending.ok(json!(saved(&std::fs::read_to_string(file).context("the rejoin has written no file")?)?));
        say(self.clock, &format!("rejoin: the {} is the mirror", old.name));
        Ok(())
    }

    /// Waits until the clients have seen both clusters work in these roles.
    async fn observe(&self, primary: &Region, mirror: &Region) -> Result<()> {
        tokio::try_join!(
            self.answers(primary, "write", Kind::Ok, ANSWERS),
            self.answers(primary, "read", Kind::Ok, 2 * ANSWERS),
            self.answers(mirror, "write", Kind::Fail, ANSWERS),
            self.answers(mirror, "read", Kind::Ok, 2 * ANSWERS),
            self.answers(mirror, "snapshot", Kind::Ok, 1),
            self.answers(mirror, "cut", Kind::Ok, 2),
        )?;
        Ok(())
    }

    /// Waits until `count` further operations of a region have ended in this way.
    async fn answers(&self, region: &Region, f: &str, kind: Kind, count: usize) -> Result<()> {
        let (known, name) = (self.history.len(), region.name);
        let matches = |event: &Event| event.kind == kind && event.f == f && event.key == name;
        eventually(|| async {
            let seen = self.history.count_after(known, matches);
            ensure!(seen >= count, "{seen} operations `{f}` in the {name} have ended as {kind:?}; needed: {count}");
            Ok(())
        })
        .await
    }
}
