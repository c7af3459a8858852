//! `trivet watch`: prints the changes of a table as they happen.
//!
//! The position reached is saved in a file (`--checkpoint`) or printed between the changes (`--cursors`). A watch that
//! resumes from this position misses no change (`position`). Each page of changes is delivered before its position is
//! saved (`consumer`). So a watch that is interrupted between these two steps delivers the page again when it resumes.
//!
//! With `--transactions`, the command follows several tables, and its position is a version (`whole`).

mod consumer;
mod position;
mod whole;

use std::io::{self, IsTerminal};
use std::path::PathBuf;
use std::time::Duration;

use trivet_base::fingerprint::FingerprintText;
use trivet_base::types::{Change, ChangeKind, ScanBounds, Timestamp};
use trivet_client::Client;

use self::consumer::Consumer;
use self::position::{WatchPosition, WatchStart};
use super::checkpoint::Checkpoint;
use super::render;
use super::scan::BoundsArgs;
use super::view::serving::ServingView;
use crate::common::exit::{Ended, Exit, Stop};
use crate::common::global::Global;
use crate::common::{output, time};

/// Time limit for reading the definition of a view.
const FETCH_CHECK_TIMEOUT: Duration = Duration::from_secs(2);
/// Maximum characters of a value on a terminal without --full.
const VALUE_WIDTH: usize = 60;
/// If the watch is further behind than this, some shard cannot be reached. On a terminal, the command prints a message
/// then.
const AGE_REPORTED: Duration = Duration::from_secs(5);

/// Shows the changes of a table as they happen, until you stop it.
///
/// Every version is shown once, and the changes of a key are shown in order, even if shards split, merge, move or
/// change their leader. A watch can start or resume only within the table's history. If changes after the start
/// position have already been removed, the command fails with CURSOR_TRIMMED instead of skipping them.
///
/// With a COMMAND, the watch runs it for each page of changes, which it gets as its input. The checkpoint passes a page
/// only after the command has exited with 0.
#[derive(Clone, Debug, clap::Args)]
#[command(
    after_help = "Examples:\n  trivet watch orders\n  trivet watch orders --prefix o-1 --previous --after 2026-01-31T12:00:00Z\n  trivet watch orders --checkpoint orders.checkpoint -o json -- ./my-consumer\n  trivet watch users --tag user:42 --only deletes --limit 1\n  trivet watch orders,stock --transactions"
)]
pub struct Args {
    /// Name of the table; with --transactions, several names with commas between them
    table: String,
    #[command(flatten)]
    bounds: BoundsArgs,
    /// Start after this version or time instead of now
    #[arg(long, value_name = "VERSION|TIME", value_parser = time::parse_version_or_time)]
    after: Option<Timestamp>,
    /// Resume after this cursor (as printed by --cursors)
    #[arg(long, value_name = "CURSOR", conflicts_with_all = ["after", "checkpoint"])]
    resume: Option<String>,
    /// Save the position reached in this file, and resume from it if the file exists
    #[arg(long, value_name = "FILE")]
    checkpoint: Option<PathBuf>,
    /// Also show the value that each change replaced
    #[arg(long)]
    previous: bool,
    /// Show only puts or only deletes
    #[arg(long, value_name = "KIND", value_parser = parse_kind)]
    only: Option<ChangeKind>,
    /// Stop after this many changes
    #[arg(long, value_name = "N")]
    limit: Option<u64>,
    /// Print a cursor and its age after each page of changes, and every second while there are none
    #[arg(long)]
    cursors: bool,
    /// Show all changes of a version together, in the order of versions, so that each transaction is whole. --limit
    /// then counts versions
    #[arg(long, conflicts_with_all = ["resume", "only", "cursors"])]
    transactions: bool,
    /// Do not shorten values on a terminal
    #[arg(long)]
    full: bool,
    /// Command to run for each page of changes, with its arguments
    #[arg(value_name = "COMMAND", last = true)]
    command: Vec<String>,
}

fn parse_kind(text: &str) -> Result<ChangeKind, String> {
    match text {
        "puts" => Ok(ChangeKind::Put),
        "deletes" => Ok(ChangeKind::Delete),
        _ => Err(format!("'{text}' is neither puts nor deletes: write one of them")),
    }
}

/// The position reached, as saved in the checkpoint file.
#[derive(serde::Serialize, serde::Deserialize)]
struct SavedPosition {
    cursor: String,
}

/// Runs `watch`.
pub async fn run(args: Args, global: &Global) -> Ended {
    if args.transactions {
        return whole::run(args, global).await;
    }

    let bounds = args.bounds.decode().map_err(Stop::usage)?;
    let fingerprint = fingerprint(&args.table, &bounds);
    let checkpoint = args.checkpoint.clone().map(|path| Checkpoint::new(path, fingerprint));
    let stored = match &checkpoint {
        Some(checkpoint) => checkpoint.load::<SavedPosition>().map_err(Stop::error)?.map(|place| place.cursor),
        None => args.resume.clone(),
    };
    let given = stored.as_deref().map(WatchPosition::parse).transpose().map_err(Stop::usage)?;

    let client = global.connect().await?;
    let mut changes = client.table(&*args.table).changes(bounds);
    if args.previous {
        changes = changes.with_previous();
    }
    if let Some(kind) = args.only {
        changes = changes.only(kind);
    }
    let mut left = args.limit.map_or(usize::MAX, |limit| usize::try_from(limit).unwrap_or(usize::MAX));
    if args.limit.is_some() {
        // Small pages keep a position within a page short.
        changes = changes.page(left);
    }

    let mut position = match (given, args.after) {
        (Some(position), _) => position,
        (None, Some(after)) => WatchPosition::at(WatchStart::After(after)),
        (None, None) => {
            let now = changes.clone().every(Duration::ZERO).follow().next_page().await?;
            WatchPosition::at(WatchStart::Cursor(now.body.cursor))
        }
    };
    let save = |position: &WatchPosition| match &checkpoint {
        Some(checkpoint) => checkpoint.save(&SavedPosition { cursor: position.to_string() }).map_err(Stop::error),
        None => Ok(()),
    };
    let mut followed = match position.start.clone() {
        WatchStart::Cursor(cursor) => changes.resume(cursor).follow(),
        WatchStart::After(version) => changes.after(version).follow(),
    };

    let consumer = Consumer::new(&args.command, checkpoint.is_some())?;
    warn_of_fetches(&client, &args.table).await;
    let format = ChangeFormat::from_args(&args, global);
    let mut reported_late = false;
    let mut is_saved = stored.is_some();

    while left > 0 {
        let page = followed.next_page().await?;
        if !std::mem::replace(&mut is_saved, true) {
            // The cluster has accepted the start. If the first page is not delivered, the next run must begin there.
            save(&position)?;
        }

        // Deliver before saving: an interruption may repeat a page, but never skips one.
        let new = position.advance(page.body, left);
        left -= new.len();
        consumer.deliver(&lines(&new, format)).await?;
        save(&position)?;

        let late = page.header.age.is_none_or(|age| age > AGE_REPORTED);
        if late != reported_late && new.is_empty() && io::stderr().is_terminal() {
            report_reachability(late);
            reported_late = late;
        }
        if args.cursors {
            output::stream(&cursor_line(&position, page.header.age, global.json()))?;
        }
    }
    Ok(Exit::Ok)
}

fn report_reachability(is_late: bool) {
    if is_late {
        eprintln!("some shards cannot be reached; waiting (`trivet cluster status` shows the problems)");
    } else {
        eprintln!("all shards are reachable again");
    }
}

/// Warns if the changes of a view lack fields that its reads have. A failed check must not stop the watch.
async fn warn_of_fetches(client: &Client, name: &str) {
    if !client.table(name).is_view() {
        return;
    }
    let objects = client.admin().within(FETCH_CHECK_TIMEOUT).objects().await.unwrap_or_default().objects;
    let view = objects.iter().filter(|object| object.name == name).find_map(ServingView::from_object);
    if view.is_some_and(|view| view.definition.has_fetches()) {
        eprintln!(
            "warning: the changes of {name} lack its fetched fields, and a changed fetched row is not reported; to \
             watch these fields, use join in the place of fetch"
        );
    }
}

/// How changes are printed.
#[derive(Clone, Copy)]
struct ChangeFormat {
    /// Include the value that each change replaced.
    previous: bool,
    /// Maximum characters of a value in text.
    width: Option<usize>,
    json: bool,
}

impl ChangeFormat {
    fn from_args(args: &Args, global: &Global) -> ChangeFormat {
        let is_read_by_people = args.command.is_empty() && io::stdout().is_terminal();
        let width = (is_read_by_people && !args.full).then_some(VALUE_WIDTH);
        ChangeFormat { previous: args.previous, width, json: global.json() }
    }
}

fn lines(changes: &[Change], ChangeFormat { previous, width, json }: ChangeFormat) -> String {
    let line = |change: &Change| match json {
        true => format!("{}\n", render::change_json(change, previous)),
        false => render::change_line(change, previous, width) + "\n",
    };
    changes.iter().map(line).collect()
}

fn cursor_line(position: &WatchPosition, age: Option<Duration>, json: bool) -> String {
    if json {
        let age_ms = age.map(|age| age.as_micros() as f64 / 1_000.0);
        return format!("{}\n", serde_json::json!({"cursor": position.to_string(), "age_ms": age_ms}));
    }
    let age_ms = age.map(|age| u64::try_from(age.as_millis()).unwrap_or(u64::MAX));
    format!("-- age {}, cursor {position}\n", age_ms.map_or("unknown".to_owned(), time::show_duration_ms))
}

/// Identifies a watch in its checkpoint.
fn fingerprint(table: &str, bounds: &ScanBounds) -> String {
    let bounds = match bounds {
        ScanBounds::All => "All".to_owned(),
        ScanBounds::Tag(tag) => format!("Tag({})", tag.fingerprint_text()),
        ScanBounds::Prefix(prefix) => format!("Prefix({})", prefix.fingerprint_text()),
        ScanBounds::Range(from, to) => format!("Range({}, {})", from.fingerprint_text(), to.fingerprint_text()),
        ScanBounds::Lookup(_) | ScanBounds::Stored | ScanBounds::Filtered(_) => {
            unreachable!("no option of a watch gives these bounds")
        }
    };
    format!("watch {table} {bounds}")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_watch_has_the_fingerprint_that_the_releases_stored() {
        for (bounds, stored) in [
            (ScanBounds::All, "watch t All"),
            (ScanBounds::Tag("ü".into()), r#"watch t Tag(b"\xc3\xbc")"#),
            (ScanBounds::Prefix("o-".into()), r#"watch t Prefix(b"o-")"#),
            (ScanBounds::Range(Some("a".into()), None), r#"watch t Range(Some(b"a"), None)"#),
        ] {
            assert_eq!(fingerprint("t", &bounds), stored);
        }
    }
}
