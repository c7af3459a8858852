//! New clients that read a row which always exists.
//!
//! The clients of the other workloads have learned the tables before the first fault. Here, each read is a command of the
//! binary under test, which knows only one node and so depends on what that node knows.

use std::process::Stdio;
use std::time::Duration;

use futures::FutureExt as _;
use futures::future::{BoxFuture, try_join_all};
use serde_json::{Value, json};
use tokio::process::Command;
use trivet_base::types::{Action, Operation, Write};
use trivet_wire::admin::NewTable;

use super::access::TableAccess;
use super::worker::{pace, until_read};
use super::{Context, Floors, Workload};
use crate::check::{Verdict, denials};
use crate::history::{Extra, History, Process};

const TABLE: &str = "denials";
const KEY: &str = "row";
/// Mean time between two commands for one node. A node that restarts alone needs two seconds to load its catalog.
const INTERVAL: Duration = Duration::from_secs(1);

/// The workload `denials`.
pub struct Denials;

impl Workload for Denials {
    fn name(&self) -> &'static str {
        "denials"
    }

    fn promise(&self) -> &'static str {
        "no node gives a new client a permanent error for a table and a row that exist"
    }

    /// The workload has a pace of its own.
    fn share(&self) -> f64 {
        0.01
    }

    fn tables(&self) -> Vec<NewTable> {
        vec![NewTable::hash(TABLE, 1)]
    }

    fn run(&self, context: Context) -> BoxFuture<'_, anyhow::Result<()>> {
        async move {
            let access = TableAccess::open(&context, TABLE).await?.routing();
            let put = Operation { key: KEY.into(), action: Action::Put { value: denials::VALUE.into(), ttl_ms: None } };
            let write = Write { operations: vec![put], ..Write::default() };
            until_read("the row", || async { access.write(write.clone()).await.is_ok() }).await?;

            let nodes = context.cluster.endpoints.iter().zip(0..);
            try_join_all(nodes.map(|(endpoint, part)| keep_reading(&context, endpoint, part))).await.map(drop)
        }
        .boxed()
    }

    fn finish(&self, context: Context) -> BoxFuture<'_, anyhow::Result<()>> {
        async move {
            for endpoint in &context.cluster.endpoints {
                let reads =
                    || async { read(&context, &mut context.history.process(), endpoint).await.is_ok_and(|ok| ok) };
                until_read("the row", reads).await?;
            }
            Ok(())
        }
        .boxed()
    }

    fn check(&self, history: &History) -> Verdict {
        denials::check(history)
    }

    fn floors(&self, _short: bool) -> Floors {
        Floors { ok: vec![("get", 20)], info_share_max: 0.0 }
    }
}

async fn keep_reading(context: &Context, endpoint: &str, part: u64) -> anyhow::Result<()> {
    let mut process = context.history.process();
    let mut pace = pace(context, part, INTERVAL);
    while pace.turn().await {
        read(context, &mut process, endpoint).await?;
    }
    Ok(())
}

/// Runs one command, and returns whether it has printed the row.
async fn read(context: &Context, process: &mut Process, endpoint: &str) -> anyhow::Result<bool> {
    let mut command = Command::new(&context.binary);
    command.envs(context.cluster.environment()).env("TRIVET_ENDPOINTS", endpoint);
    command.args(["get", TABLE, KEY, "--deadline", "1s"]).stdin(Stdio::null()).kill_on_drop(true);

    let pending = process.invoke("get", endpoint, Value::Null);
    let output = command.output().await?;
    if output.status.success() {
        pending.ok(json!(String::from_utf8_lossy(&output.stdout).trim()));
    } else {
        let extra = Extra::from_iter([("exit".to_owned(), json!(output.status.code()))]);
        pending.fail_with(String::from_utf8_lossy(&output.stderr).trim(), extra);
    }
    Ok(output.status.success())
}
