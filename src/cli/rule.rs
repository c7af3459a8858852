//! The subcommands of `trivet rule`: apply, list, on, off, drop.

use std::io::Read as _;
use std::path::PathBuf;
use std::time::Duration;

use clap::Subcommand;
use trivet_base::runtime::Clock;
use trivet_wire::admin::{RuleSwitch, RulesChange};

use super::render;
use crate::common::exit::{Ended, Exit, Stop};
use crate::common::global::Global;
use crate::common::time;

/// Change what happens to some of the calls, and turn features of applications on and off.
#[derive(Clone, Debug, Subcommand)]
pub enum Verb {
    Apply(Apply),
    List(List),
    On(On),
    Off(Off),
    Drop(Drop),
}

/// Creates or replaces the rules in a file. All nodes and clients follow them at once.
///
/// The file is in TOML or JSON, with a table for each rule. docs/build/overload.md describes the fields. Rules that are not in
/// the file stay as they are.
#[derive(Clone, Debug, clap::Args)]
#[command(
    after_help = "Examples:\n  trivet rule apply shop.toml --dry-run\n  echo '[crawlers]\n  match = { table = \"products\", verb = \"scan\" }\n  limit = \"20/s per user\"' | trivet rule apply -"
)]
pub struct Apply {
    /// File with the rules; '-' reads the standard input
    file: PathBuf,
    /// Watch the calls of the next ten seconds and show how many the rules would refuse; change nothing
    #[arg(long)]
    dry_run: bool,
}

/// Lists the rules.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "Example:\n  trivet rule list")]
pub struct List {}

/// Turns rules on, for all users or a part of them. One that does not exist is created as a switch, which applications
/// read by its name.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "Examples:\n  trivet rule on recommendations\n  trivet rule on new-cart --share 10%")]
pub struct On {
    #[command(flatten)]
    switched: Switched,
    /// Turn the rules on for this part of the users only
    #[arg(long, value_name = "PERCENT", value_parser = parse_share)]
    share: Option<u16>,
}

/// Turns rules off. One that does not exist is created as a switch, which applications read by its name.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "Example:\n  trivet rule off recommendations --for 2h")]
pub struct Off {
    #[command(flatten)]
    switched: Switched,
}

#[derive(Clone, Debug, clap::Args)]
struct Switched {
    /// Names of the rules
    #[arg(required = true, value_name = "NAME")]
    names: Vec<String>,
    /// Only for this time: then rules that are off are on again, and those that are on end
    #[arg(long = "for", value_name = "DURATION", value_parser = time::parse_duration)]
    lasts: Option<Duration>,
}

/// Removes rules.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "Example:\n  trivet rule drop crawlers")]
pub struct Drop {
    /// Names of the rules
    #[arg(required = true, value_name = "NAME")]
    names: Vec<String>,
}

fn parse_share(text: &str) -> Result<u16, String> {
    let percent = text.strip_suffix('%').and_then(|number| number.parse::<f64>().ok());
    let percent = percent.filter(|percent| (0.1..=100.0).contains(percent));
    percent.map(|percent| (percent * 10.0).round() as u16).ok_or_else(|| format!("'{text}' is not a share: write 10%"))
}

/// Runs a `rule` subcommand.
pub async fn run(verb: Verb, global: &Global) -> Ended {
    let switches = |switched: &Switched, on: bool, share_per_mille: Option<u16>| {
        let switch = |name: &String| RuleSwitch { name: name.clone(), on, share_per_mille, lasts: switched.lasts };
        RulesChange { switches: switched.names.iter().map(switch).collect(), ..RulesChange::default() }
    };
    let change = match verb {
        Verb::List(List {}) => {
            let rules = global.connect().await?.admin().rules().await?;
            if global.json() {
                say!("{}", render::rules_json(&rules));
            } else {
                say_text!("{}", render::rules(&rules, Clock::system().wall_ms()));
            }
            return Ok(Exit::Ok);
        }
        Verb::Apply(Apply { file, dry_run }) => {
            RulesChange { definitions: read(&file)?, dry_run, ..RulesChange::default() }
        }
        Verb::On(On { switched, share }) => switches(&switched, true, share),
        Verb::Off(Off { switched }) => switches(&switched, false, None),
        Verb::Drop(Drop { names }) => RulesChange { drop: names, ..RulesChange::default() },
    };
    let dry_run = change.dry_run;
    let client = global.connect().await?;
    let known = if change.switches.is_empty() { None } else { Some(client.admin().rules().await?.rules) };
    let names = change.switches.iter().map(|switch| switch.name.clone());
    let new: Vec<String> = names.filter(|name| known.as_ref().is_some_and(|known| !known.contains_key(name))).collect();
    if dry_run && !global.json() {
        eprintln!("watching the calls of the next ten seconds");
    }
    let report = client.admin().apply_rules(change).await?;
    for name in new {
        eprintln!("{name} is a new switch");
    }
    match (global.json(), dry_run) {
        (true, true) => global.say_rows(report.forecasts.iter().map(render::forecast_json).collect())?,
        (true, false) => say!("{}", render::rules_json(&report.rules)),
        (false, true) => say_text!("{}", render::forecasts(&report.forecasts)),
        (false, false) => say_text!("{}", render::rules(&report.rules, Clock::system().wall_ms())),
    }
    Ok(Exit::Ok)
}

fn read(file: &PathBuf) -> Ended<String> {
    let read = if file.as_os_str() == "-" {
        let mut text = String::new();
        std::io::stdin().lock().read_to_string(&mut text).map(|_| text)
    } else {
        std::fs::read_to_string(file)
    };
    read.map_err(|error| Stop::error(format!("cannot read {}: {error}", file.display())))
}
