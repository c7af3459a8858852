//! The subcommands of `trivet zone`.
//!
//! A change returns only when the leaderships have moved, so exit code 0 means that it has taken full effect.

use std::collections::BTreeMap;
use std::time::Duration;

use clap::Subcommand;
use serde_json::{Value, json};
use trivet_base::runtime::{Attempts, Clock};
use trivet_base::types::{Evacuation, NodeId, Site, ZoneChange, ZoneNode, ZoneReport};
use trivet_client::Admin;

use crate::common::exit::{Ended, Exit, Stop};
use crate::common::global::Global;
use crate::common::text::count;
use crate::common::time;
use crate::common::wait::{WaitArgs, describe_wait};
use crate::render::Table;

/// Poll interval while leaderships move.
const POLL_EVERY: Duration = Duration::from_millis(200);
/// Maximum number of shards that a warning names. The JSON output has all.
const NAMED_MAX: usize = 20;

/// Lists zones, takes one out of service and back, or chooses the zone that leads.
#[derive(Clone, Debug, Subcommand)]
pub enum Verb {
    List(List),
    Evacuate(Evacuate),
    Serve(Serve),
    Prefer(Prefer),
}

/// Lists the zones with their nodes, replicas and leaders, and the evacuations.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "Example:\n  trivet zone list")]
pub struct List {}

/// Takes a zone or one node out of service, without moving data.
///
/// The nodes fail /readyz, and transfer their leaderships and links. Their replicas stay and vote, and lead if no other
/// can. The command refuses to leave a shard without a live voter in service, and names the shards that would lose
/// their quorum if the nodes stopped.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "Examples:\n  trivet zone evacuate east --dry-run\n  trivet zone evacuate east --for 2h\n  \
                        trivet zone evacuate --node 4")]
pub struct Evacuate {
    #[command(flatten)]
    site: SiteArgs,
    /// End the evacuation automatically after this time
    #[arg(long = "for", value_name = "DURATION", value_parser = time::parse_duration)]
    lasts: Option<Duration>,
    #[command(flatten)]
    options: ChangeArgs,
}

/// Puts an evacuated zone or node back into service.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "Examples:\n  trivet zone serve east\n  trivet zone serve --node 4")]
pub struct Serve {
    #[command(flatten)]
    site: SiteArgs,
    #[command(flatten)]
    options: ChangeArgs,
}

/// Lets one zone lead all shards that have a voter there.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "Examples:\n  trivet zone prefer east\n  trivet zone prefer --none")]
pub struct Prefer {
    /// Name of the zone, as shown by `zone list`
    #[arg(required_unless_present = "none", value_parser = clap::builder::NonEmptyStringValueParser::new())]
    name: Option<String>,
    /// Clear the preference
    #[arg(long, conflicts_with = "name")]
    none: bool,
    #[command(flatten)]
    options: ChangeArgs,
}

#[derive(Clone, Debug, clap::Args)]
#[group(required = true, multiple = false)]
struct SiteArgs {
    /// Name of the zone, as shown by `zone list`
    name: Option<String>,
    /// One node instead of a zone
    #[arg(long, value_name = "ID")]
    node: Option<u64>,
}

impl From<SiteArgs> for Site {
    fn from(SiteArgs { name, node }: SiteArgs) -> Site {
        node.map_or_else(|| Site::Zone(name.unwrap_or_default()), |id| Site::Node(NodeId(id)))
    }
}

#[derive(Clone, Copy, Debug, clap::Args)]
#[command(mut_arg(
    "wait",
    describe_wait(
        "Wait up to this long until the leaderships have moved; exits with 4 if it takes longer",
        Some("60s")
    )
))]
struct ChangeArgs {
    #[command(flatten)]
    wait: WaitArgs,
    /// Check the change and show its effect; change nothing
    #[arg(long)]
    dry_run: bool,
}

/// Runs a `zone` subcommand.
pub async fn run(verb: Verb, global: &Global) -> Ended {
    let client = global.connect().await?;
    let admin = client.admin();
    let (change, options) = match verb {
        Verb::List(List {}) => return list(&admin.within(global.deadline).zones().await?, global),
        Verb::Evacuate(Evacuate { site, lasts, options }) => {
            let for_ms = lasts.map(|lasts| u64::try_from(lasts.as_millis()).unwrap_or(u64::MAX));
            (ZoneChange::Evacuate { site: site.into(), for_ms, drill: None }, options)
        }
        Verb::Serve(Serve { site, options }) => (ZoneChange::Serve { site: site.into(), drill: None }, options),
        Verb::Prefer(Prefer { name, none, options }) => (ZoneChange::Prefer { zone: name.filter(|_| !none) }, options),
    };

    let dry_run = options.dry_run;
    let mut report = admin.change_zones(&change, dry_run).await?;
    // Only this first report says whether the request has changed anything.
    let changed = report.changed;
    if !global.json() {
        say!("{}", headline(&change, &report, dry_run));
    }

    if !dry_run {
        report = until_moved(&admin.within(global.deadline), &change, report, options.wait.limit_or_zero()).await;
    }

    let moving = report.moving();
    if global.json() {
        let zones = zones_json(&report);
        let at_risk = &report.at_risk;
        say!(
            "{}",
            json!({"changed": changed, "dry_run": dry_run, "moving": moving, "at_risk": at_risk, "zones": zones})
        );
    } else if dry_run {
        say_text!("{} would move; nothing changed (--dry-run)\n{}", count(moving, "leadership"), risk(&report));
    } else {
        say_text!("{}{}", table(&report), risk(&report));
    }

    if dry_run || moving == 0 {
        return Ok(Exit::Ok);
    }
    let left = count(moving, "leadership");
    let message =
        format!("the change is made, but {left} did not move in time: check the nodes with `trivet cluster status`");
    Err(Stop { exit: Exit::Unavailable, message })
}

/// Waits until no leadership has to move, or for `timeout`. Returns the last report.
async fn until_moved(admin: &Admin, change: &ZoneChange, mut report: ZoneReport, timeout: Duration) -> ZoneReport {
    let mut attempts = Attempts::within(&Clock::system(), timeout, POLL_EVERY);
    while report.moving() > 0 && attempts.wait_for_next().await {
        report = admin.zones().await.ok().filter(|next| is_informed(next, &report, change)).unwrap_or(report);
    }
    report
}

/// Whether the node that sent `next` knows the change and reaches most live nodes. A node that is cut off in a failing
/// zone would report that nothing has to move.
fn is_informed(next: &ZoneReport, last: &ZoneReport, change: &ZoneChange) -> bool {
    let alive = |report: &ZoneReport| report.nodes.iter().filter(|node| node.alive).count();
    let is_out = |report: &ZoneReport, site: &Site| {
        report.evacuations.iter().any(|one| one.site == *site && one.is_active(next.now_ms))
    };

    let knows = match change {
        ZoneChange::Evacuate { site, .. } | ZoneChange::Serve { site, .. } => is_out(next, site) == is_out(last, site),
        ZoneChange::Prefer { zone } => next.preferred == *zone,
    };
    knows && 2 * alive(next) > alive(last)
}

fn list(report: &ZoneReport, global: &Global) -> Ended {
    if global.json() {
        global.say_rows(zones_json(report))?;
        return Ok(Exit::Ok);
    }

    say_text!("{}", table(report));
    for evacuation in &report.evacuations {
        let by = if evacuation.drill.is_some() { " by a drill" } else { "" };
        say!("{} is evacuated{by} until {}", evacuation.site, end(evacuation));
    }
    say_text!("{}", risk(report));
    Ok(Exit::Ok)
}

fn headline(change: &ZoneChange, report: &ZoneReport, dry_run: bool) -> String {
    let is = if dry_run { "would be" } else { "is" };
    match change {
        ZoneChange::Evacuate { site, .. } => match report.evacuations.iter().find(|one| one.site == *site) {
            Some(evacuation) => format!("{site} {is} evacuated until {}", end(evacuation)),
            None => format!("the evacuation of {site} has ended already"),
        },
        ZoneChange::Serve { site, .. } if report.changed => format!("{site} {is} no longer evacuated"),
        ZoneChange::Serve { site, .. } => format!("{site} is not evacuated"),
        ZoneChange::Prefer { zone: Some(zone) } => format!("zone {zone} {is} preferred"),
        ZoneChange::Prefer { zone: None } => format!("no zone {is} preferred"),
    }
}

fn end(evacuation: &Evacuation) -> String {
    evacuation.until_ms.map_or_else(|| format!("`{}`", evacuation.site.serve_command()), time::show_time_ms)
}

/// A line that says whether the evacuated nodes can be stopped. Empty if there are none.
fn risk(report: &ZoneReport) -> String {
    if report.evacuations.is_empty() {
        return String::new();
    }
    if report.at_risk.is_empty() {
        return "no shard needs the evacuated nodes for its quorum\n".to_owned();
    }

    let named: Vec<String> = report.at_risk.iter().take(NAMED_MAX).map(|shard| shard.0.to_string()).collect();
    let shards = count(report.at_risk.len(), "shard");
    let more = if report.at_risk.len() > NAMED_MAX { ", …" } else { "" };
    format!("warning: without the evacuated nodes, there is no quorum for {shards}: {}{more}\n", named.join(", "))
}

/// The name, state and nodes of each zone, sorted by name.
fn zones(report: &ZoneReport) -> impl Iterator<Item = (&str, &'static str, Vec<&ZoneNode>)> {
    let mut zones: BTreeMap<&str, Vec<&ZoneNode>> = BTreeMap::new();
    for node in &report.nodes {
        zones.entry(&node.zone).or_default().push(node);
    }

    zones.into_iter().map(|(name, nodes)| {
        let state = match nodes.iter().filter(|node| node.evacuated).count() {
            all if all == nodes.len() => "evacuated",
            _ if nodes.iter().all(|node| !node.alive) => "down",
            0 if nodes.iter().all(|node| node.draining) => "draining",
            0 => "serving",
            _ => "partly evacuated",
        };
        (name, state, nodes)
    })
}

fn table(report: &ZoneReport) -> String {
    let mut table = Table::new(&["ZONE", "STATE", "NODES", "ALIVE", "REPLICAS", "LEADS"]);
    for (name, state, nodes) in zones(report) {
        let sum = |of: fn(&ZoneNode) -> u32| nodes.iter().map(|node| u64::from(of(node))).sum::<u64>().to_string();
        table.row(vec![
            if name.is_empty() { "-" } else { name }.to_owned(),
            format!("{state}{}", if report.preferred.as_deref() == Some(name) { ", preferred" } else { "" }),
            nodes.iter().map(|node| node.id.0.to_string()).collect::<Vec<_>>().join(","),
            format!("{} of {}", sum(|node| node.alive.into()), nodes.len()),
            sum(|node| node.replicas),
            sum(|node| node.leaders),
        ]);
    }
    table.render()
}

fn zones_json(report: &ZoneReport) -> Vec<Value> {
    let documents = zones(report).map(|(name, state, nodes)| {
        let concerned =
            report.evacuations.iter().filter(|one| nodes.iter().any(|node| one.site.contains(node.id, name)));
        let evacuations = concerned.map(|Evacuation { site, since_ms, until_ms, drill }| {
            json!({"site": site, "since_ms": since_ms, "until_ms": until_ms, "drill": drill.is_some()})
        });
        let preferred = report.preferred.as_deref() == Some(name);
        let evacuations = Vec::from_iter(evacuations);
        json!({"zone": name, "state": state, "preferred": preferred, "nodes": nodes, "evacuations": evacuations})
    });
    documents.collect()
}
