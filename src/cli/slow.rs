//! `trivet slow`: the slow calls of all nodes.

use std::time::Duration;

use super::render;
use crate::common::exit::{Ended, Exit};
use crate::common::global::Global;
use crate::common::time;

/// Shows the latest slow calls of all nodes, and what they waited for.
///
/// A call is slow if it takes 300 ms (the setting log.slow_ms). Each node records at most ten a second, and keeps the
/// latest 1,000 until it stops. Keys and values are not recorded.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "Examples:\n  trivet slow\n  trivet slow --last 10m --limit 200 -o jsonl")]
pub struct Args {
    /// Show calls that ended within this time
    #[arg(long, value_name = "DURATION", default_value = "1h", value_parser = time::parse_duration)]
    last: Duration,
    /// Show at most this many calls, up to 1000
    #[arg(long, value_name = "N", default_value_t = 50, value_parser = clap::value_parser!(u32).range(1..=1_000))]
    limit: u32,
}

/// Runs `slow`.
pub async fn run(args: Args, global: &Global) -> Ended {
    let slow = global.connect().await?.admin().within(global.deadline).slow_calls(args.last, args.limit).await?;
    eprint!("{}", render::missing_nodes(&slow.missing));
    if global.json() {
        global.say_rows(slow.calls.iter().map(render::slow_call_json).collect())?;
    } else {
        say_text!("{}", render::slow_calls(&slow.calls));
    }
    Ok(Exit::Ok)
}
