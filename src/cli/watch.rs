//! `trivet watch`: prints the changes of a table as they happen.
//!
//! The position reached is saved in a file (`--checkpoint`) or printed between the changes (`--cursors`). A watch that
//! resumes from this position misses no change. Each page of changes is printed before its position is saved. So a
//! watch that is interrupted between these two steps prints the page again when it resumes.

use std::io::{self, IsTerminal, Write};
use std::path::PathBuf;
use std::time::Duration;

use trivet_base::types::{Change, ChangeKind, Timestamp};

use super::checkpoint::Checkpoint;
use super::render;
use super::scan::Bounds;
use crate::common::exit::{Ended, Exit, Stop};
use crate::common::global::Global;
use crate::common::{text, time};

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
#[derive(Clone, Debug, clap::Args)]
#[command(
    after_help = "Examples:\n  trivet watch orders\n  trivet watch orders --prefix o-1 --previous --after 2026-01-31T12:00:00Z\n  trivet watch orders --checkpoint orders.place -o json | ./my-consumer\n  trivet watch users --tag user:42 --only deletes --limit 1"
)]
pub struct Args {
    /// Name of the table
    table: String,
    #[command(flatten)]
    bounds: Bounds,
    /// Start after this version or time instead of now
    #[arg(long, value_name = "VERSION|TIME", value_parser = time::parse_version_or_time)]
    after: Option<Timestamp>,
    /// Resume after this cursor (hex digits, as printed by --cursors)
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
    /// Do not shorten values on a terminal
    #[arg(long)]
    full: bool,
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
    let bounds = args.bounds.decode().map_err(Stop::usage)?;
    let fingerprint = format!("watch {} {bounds:?}", args.table);
    let checkpoint = args.checkpoint.clone().map(|path| Checkpoint::new(path, fingerprint));
    let stored = match &checkpoint {
        Some(checkpoint) => checkpoint.load::<SavedPosition>().map_err(Stop::error)?.map(|place| place.cursor),
        None => args.resume.clone(),
    };
    let mut changes = global.connect().await?.table(&*args.table).changes(bounds);
    if let Some(stored) = stored {
        changes = changes.resume(text::unhex(&stored).map_err(Stop::usage)?);
    } else if let Some(after) = args.after {
        changes = changes.after(after);
    }
    if args.previous {
        changes = changes.with_previous();
    }
    if let Some(kind) = args.only {
        changes = changes.only(kind);
    }
    let width = if args.full || !io::stdout().is_terminal() { None } else { Some(VALUE_WIDTH) };
    let format = Format { previous: args.previous, width, json: global.json() };
    let mut followed = changes.follow();
    let mut left = args.limit.unwrap_or(u64::MAX);
    let mut reported_late = false;
    while left > 0 {
        let page = followed.next_page().await?;
        let count = page.body.changes.len().min(usize::try_from(left).unwrap_or(usize::MAX));
        left -= count as u64;
        print(&page.body.changes[..count], format)?;
        let late = page.header.age.is_none_or(|age| age > AGE_REPORTED);
        if late != reported_late && page.body.changes.is_empty() && io::stderr().is_terminal() {
            eprintln!(
                "{}",
                if late {
                    "some shards cannot be reached; waiting (`trivet cluster status` shows the problems)"
                } else {
                    "all shards are reachable again"
                }
            );
            reported_late = late;
        }
        if count < page.body.changes.len() {
            // `--limit` has cut off this page. Do not save or print its cursor: a watch that resumed from it would skip
            // the changes that were not printed.
            break;
        }
        let cursor = || text::hex(&page.body.cursor);
        if let Some(checkpoint) = &checkpoint {
            checkpoint.save(&SavedPosition { cursor: cursor() }).map_err(Stop::error)?;
        }
        if args.cursors {
            let age_ms = page.header.age.map(|age| age.as_micros() as f64 / 1_000.0);
            if global.json() {
                say!("{}", serde_json::json!({"cursor": cursor(), "age_ms": age_ms}));
            } else {
                let age = page.header.age.map_or("unknown".to_owned(), |age| {
                    time::show_duration_ms(u64::try_from(age.as_millis()).unwrap_or(u64::MAX))
                });
                say!("-- age {age}, cursor {}", cursor());
            }
        }
    }
    Ok(Exit::Ok)
}

/// How changes are printed.
#[derive(Clone, Copy)]
struct Format {
    /// Include the value that each change replaced.
    previous: bool,
    /// Maximum characters of a value in text.
    width: Option<usize>,
    json: bool,
}

fn print(changes: &[Change], Format { previous, width, json }: Format) -> io::Result<()> {
    let line = |change: &Change| match json {
        true => format!("{}\n", render::change_json(change, previous)),
        false => render::change_line(change, previous, width) + "\n",
    };
    let text: String = changes.iter().map(line).collect();
    let mut out = io::stdout().lock();
    out.write_all(text.as_bytes())?;
    out.flush()
}
