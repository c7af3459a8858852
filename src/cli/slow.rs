//! `trivet slow`: the slow calls of all nodes.

use std::time::Duration;

use trivet_base::runtime::Wait;
use trivet_base::types::NodeId;
use trivet_wire::admin::SlowFilter;

use super::render;
use crate::common::exit::{Ended, Exit};
use crate::common::global::Global;
use crate::common::time;

/// Shows the latest slow calls of all nodes, and what they waited for.
///
/// A call is slow if it takes 300 ms (the setting log.slow_ms). Each node records at most ten a second, and keeps the
/// latest 1,000 until it stops. You see the caller, end user and key of a call if you may read its whole table.
#[derive(Clone, Debug, clap::Args)]
#[command(
    after_help = "Examples:\n  trivet slow\n  trivet slow --group\n  trivet slow --table orders --cause disk\n  \
                        trivet slow --last 10m --limit 200 -o jsonl"
)]
pub struct Args {
    /// Show calls that ended within this time
    #[arg(long, value_name = "DURATION", default_value = "1h", value_parser = time::parse_duration)]
    last: Duration,
    /// Show at most this many calls or groups, up to 1000
    #[arg(long, value_name = "N", default_value_t = 50, value_parser = clap::value_parser!(u32).range(1..=1_000))]
    limit: u32,
    /// Show one line for all calls with the same method, table and cause
    #[arg(long)]
    group: bool,
    /// Only calls that took at least this long
    #[arg(long, value_name = "DURATION", value_parser = time::parse_duration)]
    at_least: Option<Duration>,
    /// Only calls that this node measured
    #[arg(long, value_name = "ID")]
    node: Option<u64>,
    /// Only calls of this method, such as batch or create_order
    #[arg(long, value_name = "NAME")]
    method: Option<String>,
    /// Only calls to this table
    #[arg(long, value_name = "NAME")]
    table: Option<String>,
    /// Only calls that waited longest for this
    #[arg(long, value_name = "WAIT", value_parser = Wait::ALL.map(Wait::as_str))]
    cause: Option<String>,
    /// Only calls from this user, token or IP address
    #[arg(long, value_name = "NAME")]
    caller: Option<String>,
    /// Only calls for this end user
    #[arg(long, value_name = "NAME")]
    end_user: Option<String>,
    /// Only calls whose key begins with this text
    #[arg(long, value_name = "TEXT")]
    prefix: Option<String>,
}

impl From<Args> for SlowFilter {
    fn from(args: Args) -> SlowFilter {
        let mut filter = SlowFilter::default();
        filter.last = args.last;
        filter.limit = args.limit;
        filter.at_least = args.at_least.unwrap_or_default();
        filter.node = args.node.map(NodeId);
        filter.method = args.method;
        filter.table = args.table;
        filter.cause = args.cause;
        filter.caller = args.caller;
        filter.user = args.end_user;
        filter.key = args.prefix;
        filter
    }
}

/// Runs `slow`.
pub async fn run(args: Args, global: &Global) -> Ended {
    let grouped = args.group;
    let filter = SlowFilter::from(args);
    let mut slow = global.connect().await?.admin().within(global.deadline).slow_report(&filter).await?;
    eprint!("{}", render::missing_nodes(&slow.missing));
    slow.groups.truncate(filter.limit as usize);

    match (global.json(), grouped) {
        (true, true) => global.say_rows(slow.groups.iter().map(render::slow_group_json).collect())?,
        (true, false) => global.say_rows(slow.calls.iter().map(render::slow_call_json).collect())?,
        (false, true) => say_text!("{}", render::slow_groups(&slow.groups)),
        (false, false) => say_text!("{}", render::slow_calls(&slow)),
    }
    Ok(Exit::Ok)
}
