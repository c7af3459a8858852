//! `trivet drill`: takes a node or a zone out of service, brings it back, and reports what clients noticed.
//!
//! - `preview`: decides whether the drill may begin.
//! - `phases`: measures before, during and after the evacuation, and watches the cluster meanwhile.
//! - `tally`: adds up the measurements, and compares them with the limits.
//! - `report`: formats the results.
//!
//! The drill is an evacuation with a short expiry, which this command renews. So the cluster ends it if the command is
//! killed. The evacuation carries a random id, and the command can end no other.
//!
//! Out of scope: stopping processes. The evacuated nodes still vote and store entries.

mod phases;
mod preview;
mod report;
mod tally;

use std::time::Duration;

use clap::Subcommand;
use trivet_base::runtime::random_u64;
use trivet_base::types::{NodeId, Site};

use self::phases::{Drill, DrillPlan};
use self::tally::DrillLimits;
use crate::common::exit::{Ended, Exit, Stop};
use crate::common::global::Global;
use crate::common::losses;
use crate::common::signals::Signals;
use crate::common::time;

/// Upper bound of all durations. A longer absence is maintenance, which `trivet zone evacuate` serves.
const DURATION_MAX: Duration = Duration::from_secs(24 * 3_600);
/// Shortest expiry. A renewal must fit into it several times.
const EXPIRY_MIN: Duration = Duration::from_secs(2);

/// Takes a node or a zone out of service for a while, and reports what clients noticed.
#[derive(Clone, Debug, Subcommand)]
pub enum Verb {
    /// Takes a node out of service, brings it back, and reports what clients noticed.
    ///
    /// The node transfers its leaderships and fails /readyz. It keeps running and voting. The command exits with 5 if
    /// the cluster is not fit for the drill, or if a limit or a failure stops it.
    #[command(after_help = "Examples:\n  trivet drill node 3 --dry-run\n  trivet drill node 3 --for 5m --yes")]
    Node {
        /// Id of the node, as shown by `node list`
        id: u64,
        #[command(flatten)]
        options: DrillArgs,
    },
    /// Takes all nodes of a zone out of service, brings them back, and reports what clients noticed.
    ///
    /// The nodes transfer their leaderships and fail /readyz. They keep running and voting. The command exits with 5 if
    /// the cluster is not fit for the drill, or if a limit or a failure stops it.
    #[command(after_help = "Example:\n  trivet drill zone b --for 10m --max-errors 0.1% --max-latency 500ms --yes")]
    Zone {
        /// Name of the zone, as shown by `zone list`
        name: String,
        #[command(flatten)]
        options: DrillArgs,
    },
}

#[derive(Clone, Debug, clap::Args)]
pub struct DrillArgs {
    /// How long the target stays out of service after it has transferred its leaderships
    #[arg(long = "for", value_name = "DURATION", default_value = "1m", value_parser = parse_duration)]
    duration: Duration,
    /// How long to measure before and after that
    #[arg(long, value_name = "DURATION", default_value = "10s", value_parser = parse_duration)]
    observe: Duration,
    /// Stop if more than this share of the client calls, or of the probes, has failed in the last 5 s
    #[arg(long, value_name = "PERCENT", default_value = "1%", value_parser = parse_percent)]
    max_errors: f64,
    /// Stop if one probe, or the mean client call of the last 5 s, takes longer
    #[arg(long, value_name = "DURATION", default_value = "3s", value_parser = parse_duration)]
    max_latency: Duration,
    /// If this command is killed or cut off, the target returns within this time
    #[arg(long, value_name = "DURATION", default_value = "15s", value_parser = parse_duration)]
    expiry: Duration,
    /// Check the cluster and show the preview; change nothing
    #[arg(long)]
    dry_run: bool,
    /// Confirm the drill
    #[arg(long)]
    yes: bool,
}

fn parse_duration(text: &str) -> Result<Duration, String> {
    let duration = time::parse_duration(text)?;
    let is_valid = !duration.is_zero() && duration <= DURATION_MAX;
    if is_valid { Ok(duration) } else { Err("give a duration from 1ms to 1d".to_owned()) }
}

/// The sign is required, because `0.5` could also mean a half.
fn parse_percent(text: &str) -> Result<f64, String> {
    let percent = text.strip_suffix('%').and_then(|number| number.parse().ok());
    percent.filter(|percent| (0.0..=100.0).contains(percent)).ok_or("give a share from 0% to 100%, such as 0.5%".into())
}

/// Runs a `drill` subcommand.
pub async fn run(verb: Verb, global: &Global) -> Ended {
    let (site, options) = match verb {
        Verb::Node { id, options } => (Site::Node(NodeId(id)), options),
        Verb::Zone { name, options } => (Site::Zone(name), options),
    };
    let DrillArgs { duration, observe, max_errors, max_latency, expiry, dry_run, yes } = options;
    if expiry < EXPIRY_MIN {
        return Err(Stop::usage("the command cannot renew such a short --expiry in time: give at least 2s"));
    }
    let limits = DrillLimits { errors_percent: max_errors, latency: max_latency };
    let plan = DrillPlan { id: random_u64(), site, duration, observe, expiry, limits };

    let client = global.connect().await?;
    let admin = client.admin();
    let target = preview::check(&admin, &plan, global.deadline).await?;
    if !global.json() {
        say_text!("{}", report::preview(&plan, &target));
    }

    if dry_run {
        match global.json() {
            true => say!("{}", report::json(&plan, &target, None)),
            false => say!("nothing changed (--dry-run)"),
        }
        return Ok(Exit::Ok);
    }
    losses::confirm([format!("the drill takes {} out of service", plan.site)], yes)?;

    // A closed output must neither end the drill nor turn a stopped one into a success.
    let print = |line: String| drop(crate::common::output::print(&(line + "\n")));
    let show = |line: String| {
        if !global.json() {
            print(line);
        }
    };

    let mut signals = Signals::catch_also(&[rustix::process::Signal::HUP])?;
    show(report::header());
    let drill = Drill::new(&admin, &plan, target.iter().map(|node| node.id).collect());
    let outcome = drill.run(&mut signals, |phase, tally| show(report::line(phase, tally))).await;

    if global.json() {
        print(report::json(&plan, &target, Some(&outcome)).to_string());
    } else if outcome.stopped.is_none() {
        print(report::success(&plan, &outcome));
    }
    outcome.stopped.map_or(Ok(Exit::Ok), |stop| Err(stop.about("the drill stopped")))
}
