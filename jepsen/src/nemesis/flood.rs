//! A flood: more calls than the nodes can answer.
//!
//! `trivet bench` makes them, as bulk work on a table of its own. The workloads' calls are more important, so they must
//! still be answered.

use std::process::Stdio;
use std::time::Duration;

use anyhow::{Context, Result, bail};
use futures::future::BoxFuture;
use rand::rngs::SmallRng;

use super::{Nemesis, Prevented, Stage, Struck, names};

/// Calls per second. No machine on which three nodes share the processor with their clients answers as many.
const RATE: &str = "100000";
/// Maximum number of calls in progress.
const CALLS_MAX: &str = "20000";
/// How long the end of a flood may take beyond its duration.
const END_WITHIN: Duration = Duration::from_secs(60);

pub(super) struct Flood;

impl Nemesis for Flood {
    fn name(&self) -> &'static str {
        "flood"
    }

    fn what(&self) -> &'static str {
        "up to 100,000 reads and writes a second, as bulk work on another table, for 1 to 20 s"
    }

    fn strike<'a>(&'a self, stage: &'a Stage, random: &'a mut SmallRng) -> BoxFuture<'a, Result<Struck>> {
        Box::pin(async move {
            let lasts = stage.some_time(1.0..20.0, random);
            let time = format!("{}ms", lasts.as_millis());
            let mut command = tokio::process::Command::new(&stage.cluster.ground.binary);
            command.args([
                "bench",
                "--table",
                "flood",
                "--keys",
                "1000",
                "--mix",
                "read=50,write=50",
                "--clients",
                "4",
            ]);
            command.args(["--rate", RATE, "--concurrency", CALLS_MAX, "--class", "bulk", "--deadline", "1s"]);
            command.args(["--warm-up", "0s", "--time", &time, "-o", "json"]);
            command.envs(stage.cluster.access.environment());
            command.stdin(Stdio::null()).kill_on_drop(true);
            let from_ns = stage.clock.now_ns();
            let ended = tokio::time::timeout(lasts + END_WITHIN, command.output()).await;
            let to_ns = stage.clock.now_ns();
            let output = ended.context("the flood did not end")?.context("cannot start the flood")?;
            let Ok(report) = serde_json::from_slice::<serde_json::Value>(&output.stdout) else {
                bail!(Prevented(format!("no flood: {}", String::from_utf8_lossy(&output.stderr).trim())));
            };
            let refused = report["errors"]["OVERLOADED"].as_u64().unwrap_or(0);
            let answered = report["all"]["ops"].as_u64().unwrap_or(0);
            if refused == 0 {
                bail!(Prevented(format!("no call of the flood was refused, {answered} were answered")));
            }
            let proof = format!("{refused} of its calls were refused, {answered} were answered");
            Ok(Struck { target: names(stage.cluster.ids()), from_ns, to_ns, proof })
        })
    }
}
