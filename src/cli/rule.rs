//! The subcommands of `trivet rule`: apply, list, on, off, drop, check.

use std::net::IpAddr;
use std::path::PathBuf;
use std::time::Duration;

use clap::Subcommand;
use trivet_base::runtime::Clock;
use trivet_base::types::{self, RuleSet};
use trivet_client::Client;
use trivet_wire::admin::{RuleSwitch, RulesChange};

use super::render;
use crate::common::exit::{Ended, Exit, Stop};
use crate::common::global::Global;
use crate::common::{files, time};

/// Maximum size of a file with rules. The nodes accept less, and name their limit.
const FILE_BYTES_MAX: usize = 1 << 20;

/// Manages rate limits, block lists and feature switches.
#[derive(Clone, Debug, Subcommand)]
pub enum Verb {
    Apply(Apply),
    List(List),
    On(On),
    Off(Off),
    Drop(Drop),
    Check(Check),
}

/// Creates or replaces the rules in a file. All nodes and clients follow them at once.
///
/// The file is in TOML or JSON, with a table for each rule. docs/build/rules.md describes the fields. Rules that are not in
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
///
/// A plan turns all its rules at once. A switch with `auto_off` stays on until its table has been healthy.
///
/// A rule keeps its share and its end unless an option changes them. A rule that has ended begins again, without an end.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "Examples:\n  trivet rule on recommendations\n  trivet rule on new-cart --share 10%")]
pub struct On {
    #[command(flatten)]
    switched: Switched,
    /// Turn the rules on for this part of the users; 100% for all [default: as before]
    #[arg(long, value_name = "PERCENT", value_parser = parse_share)]
    share: Option<u16>,
}

/// Turns rules off. One that does not exist is created as a switch, which applications read by its name.
///
/// Turning a plan off restores its rules. A rule keeps its share and its end time.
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
    /// Only for this time: then rules that are off are on again, switches that are on go back, and other rules end
    #[arg(long = "for", value_name = "DURATION", value_parser = time::parse_duration)]
    lasts: Option<Duration>,
    /// Remove the end that the rules have
    #[arg(long, conflicts_with = "lasts")]
    forever: bool,
    /// Create a new switch even if its name looks like a mistyped name of an existing rule
    #[arg(long)]
    create: bool,
    /// Show the rules that would change, including those of a plan; change nothing
    #[arg(long)]
    dry_run: bool,
}

/// Asks whether a user may do an action of the application now, and counts the action.
///
/// --on-behalf-of names the user. The exit code is 7 if a rule refuses the action, and 3 if no rule names it.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "Example:\n  trivet rule check login --on-behalf-of user-42")]
pub struct Check {
    /// The action, as rules name it in `match = { action = "login" }`
    action: String,
    /// What the action concerns, such as a coupon, for limits per key
    #[arg(long)]
    key: Option<String>,
    /// IP address of the end user [default: that of this machine]
    #[arg(long)]
    address: Option<IpAddr>,
    /// Count the action as this many calls
    #[arg(long, value_name = "CALLS", default_value_t = 1, value_parser = clap::value_parser!(u32).range(1..))]
    cost: u32,
    /// Answer, but count nothing
    #[arg(long)]
    dry_run: bool,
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
        let lasts = if switched.forever { Some(Duration::MAX) } else { switched.lasts };
        let switch = |name: &String| RuleSwitch { name: name.clone(), on, share_per_mille, lasts };
        RulesChange {
            switches: switched.names.iter().map(switch).collect(),
            dry_run: switched.dry_run,
            ..RulesChange::default()
        }
    };
    let create = matches!(&verb, Verb::On(On { switched, .. }) | Verb::Off(Off { switched }) if switched.create);

    let change = match verb {
        Verb::List(List {}) => return list(global).await,
        Verb::Check(args) => return check(args, global).await,
        Verb::Apply(Apply { file, dry_run }) => {
            RulesChange { definitions: files::read_text(&file, FILE_BYTES_MAX)?, dry_run, ..RulesChange::default() }
        }
        Verb::On(On { switched, share }) => switches(&switched, true, share),
        Verb::Off(Off { switched }) => switches(&switched, false, None),
        Verb::Drop(Drop { names }) => RulesChange { drop: names, ..RulesChange::default() },
    };
    change_rules(change, create, global).await
}

async fn list(global: &Global) -> Ended {
    let rules = global.connect().await?.admin().rules().await?;
    if global.json() {
        say!("{}", render::rules_json(&rules));
    } else {
        say_text!("{}", render::rules(&rules, Clock::system().wall_ms()));
    }
    Ok(Exit::Ok)
}

/// Sends a change or its dry run, and prints the result. `create` allows a new switch whose name seems mistyped.
async fn change_rules(change: RulesChange, create: bool, global: &Global) -> Ended {
    let dry_run = change.dry_run;
    let applies_file = change.switches.is_empty() && change.drop.is_empty();
    let client = global.connect().await?;
    let mut notes = match change.switches.is_empty() {
        true => Vec::new(),
        false => notes(&change.switches, &client.admin().rules().await?, create, Clock::system().wall_ms())?,
    };

    if dry_run && applies_file && !global.json() {
        eprintln!("watching the calls of the next ten seconds");
    }
    let (report, mut after) = match dry_run {
        true => client.admin().preview_rules(change).await.map(|preview| (preview.report, preview.after))?,
        false => client.admin().apply_rules(change).await.map(|report| (report.clone(), report.rules))?,
    };

    if applies_file {
        notes.extend(unwatched(&client, &after).await);
    }
    for note in notes {
        eprintln!("{note}");
    }

    let now_ms = Clock::system().wall_ms();
    match (global.json(), dry_run) {
        (json, true) if !applies_file => {
            after.rules.retain(|name, rule| report.rules.rules.get(name) != Some(&*rule));
            match (json, after.rules.is_empty()) {
                (true, _) => say!("{}", render::rules_json(&after)),
                (false, true) => say!("the rules are in this state already (--dry-run)"),
                (false, false) => say!("{}nothing changed (--dry-run)", render::rules(&after, now_ms)),
            }
        }
        (true, true) => global.say_rows(report.forecasts.iter().map(render::forecast_json).collect())?,
        (true, false) => say!("{}", render::rules_json(&report.rules)),
        (false, true) => say_text!("{}", render::forecasts(&report.forecasts)),
        (false, false) => say_text!("{}", render::rules(&report.rules, now_ms)),
    }
    Ok(Exit::Ok)
}

async fn check(args: Check, global: &Global) -> Ended {
    let Check { action, key, address, cost, dry_run } = args;
    let client = global.connect().await?;
    let check = types::Check { action: action.clone(), address, key: key.unwrap_or_default(), cost, dry_run };
    let answer = client.check(check).await?;

    if !answer.known {
        let rules = client.admin().rules().await?.rules;
        let similar = rules.values().flat_map(|rule| &rule.matches.action).find(|known| is_mistyped(&action, known));
        let advice =
            similar.map_or("`trivet rule list` shows the rules".to_owned(), |known| format!("did you mean {known}?"));
        return Err(Stop { exit: Exit::NotFound, message: format!("no rule names the action {action}: {advice}") });
    }

    if global.json() {
        say!("{}", render::allowance_json(&answer));
    } else {
        say!("{}", render::allowance(&answer));
    }
    Ok(if answer.allowed { Exit::Ok } else { Exit::Denied })
}

/// Names the switches whose `auto_off` watches a table that does not exist. Its name may be mistyped.
async fn unwatched(client: &Client, set: &RuleSet) -> Vec<String> {
    let mut notes = Vec::new();
    for (name, rule) in &set.rules {
        let Some(table) = rule.auto_off.as_ref().map(|auto| &auto.table) else { continue };
        if client.admin().table(table).await.is_err_and(|error| error.reason == types::Reason::UnknownTable) {
            notes.push(format!("there is no table {table}, so {name} does not turn itself off"));
        }
    }
    notes
}

/// Describes what switches do beyond turning a rule on or off. Refuses a name that seems mistyped, unless `create`.
fn notes(switches: &[RuleSwitch], known: &RuleSet, create: bool, now_ms: u64) -> Ended<Vec<String>> {
    let mut notes = Vec::new();
    for switch in switches {
        let name = &switch.name;
        let Some(rule) = known.rules.get(name) else {
            if let Some(similar) = known.rules.keys().find(|known| !create && is_mistyped(name, known)) {
                let message = format!("there is no rule {name}: did you mean {similar}? --create makes a new switch");
                return Err(Stop { exit: Exit::NotFound, message });
            }
            notes.push(format!("{name} is a new switch"));
            continue;
        };
        if rule.has_ended(now_ms) && switch.applied_to(rule.clone(), now_ms).until_ms.is_none() {
            notes.push(format!("{name} had ended, and now has no end"));
        }
    }
    Ok(notes)
}

/// Whether a name is probably a mistake for another one. Names that differ only in their numbers form a series.
fn is_mistyped(typed: &str, known: &str) -> bool {
    let letters = |name: &str| -> Vec<u8> { name.bytes().filter(|byte| !byte.is_ascii_digit()).collect() };
    let edits = match typed.len().max(known.len()) {
        0..3 => 0,
        3..8 => 1,
        _ => 2,
    };
    let one = typed.to_ascii_lowercase();
    let other = known.to_ascii_lowercase();
    letters(typed) != letters(known) && is_within(one.as_bytes(), other.as_bytes(), edits)
}

/// Whether this many edits turn one text into the other. An edit adds, removes or replaces a byte, or swaps two.
fn is_within(one: &[u8], other: &[u8], edits: usize) -> bool {
    let same = one.iter().zip(other).take_while(|(one, other)| one == other).count();
    let one = &one[same..];
    let other = &other[same..];
    if one.is_empty() || other.is_empty() || edits == 0 {
        return one.len().max(other.len()) <= edits;
    }

    let is_swap = matches!((one, other), ([a, b, ..], [c, d, ..]) if (a, b) == (d, c));
    let mut skips = [(1, 0), (0, 1), (1, 1)].into_iter().chain(is_swap.then_some((2, 2)));
    skips.any(|(here, there)| is_within(&one[here..], &other[there..], edits - 1))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_counts_as_mistyped_if_few_edits_make_it_that_of_a_rule() {
        for (typed, known) in
            [("blok", "block"), ("bolck", "block"), ("BLOCK", "block"), ("new_carts", "new-cart"), ("adds", "ads")]
        {
            assert!(is_mistyped(typed, known) && is_mistyped(known, typed), "{typed}");
        }
        for (typed, known) in [("a", "b"), ("cart-2", "cart-1"), ("search", "search-box"), ("black", "blink")] {
            assert!(!is_mistyped(typed, known) && !is_mistyped(known, typed), "{typed}");
        }
    }
}
