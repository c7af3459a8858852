//! `trivet order import`: reads orders from a file, and imports them in groups, several groups at a time.

use std::io::IsTerminal;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use futures::{StreamExt, stream};
use indicatif::ProgressBar;
use serde_json::json;
use tokio::sync::mpsc;
use trivet_base::runtime::{Clock, spawn_blocking};
use trivet_base::types::Template;
use trivet_client::orders::schema::{ORDER_KEYS, ORDERS};
use trivet_client::orders::{IMPORT_DOCUMENTS_MAX, Imported, Orders, PLAUSIBLE_TIMES_MS};

use crate::common::exit::{Ended, Exit, Stop};
use crate::common::global::Global;
use crate::common::{rights, text};
use crate::import::rows::{Format, Row, Rows, Shape};

/// Number of groups that are imported at the same time, and that are read ahead.
const GROUPS_AT_ONCE: usize = 4;
/// A group ends when its documents have this many bytes.
const GROUP_BYTES_MAX: usize = 1 << 20;
/// Maximum number of rejected orders whose reasons are shown.
const REJECTIONS_SHOWN_MAX: u64 = 20;

/// Imports existing orders from a file, and reserves their business keys.
///
/// The file has one JSON document for each order, and may be gzipped. A document needs order_id, business_key, user_id,
/// status, amount, items, created_ms and updated_ms. It keeps all other fields.
///
/// Orders that exist stay unchanged, so you can run the command again. An order that is invalid, or whose id or business
/// key belongs to another order, is rejected: the command imports the others and exits with 1.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "Example:\n  trivet order import orders.jsonl.gz")]
pub struct Import {
    /// File with the orders; '-' reads the standard input
    file: PathBuf,
}

/// Consecutive rows of the file, and the error of the row after them if it cannot be read.
#[derive(Default)]
struct Group {
    rows: Vec<Row>,
    unreadable: Option<String>,
}

/// Numbers of orders, by what the import has done with them.
#[derive(Default)]
struct Counts {
    written: u64,
    present: u64,
    rejected: u64,
    /// Written orders with a time before 1980.
    ancient: u64,
}

/// The times of an order.
#[derive(serde::Deserialize)]
struct OrderTimes {
    created_ms: u64,
    updated_ms: u64,
}

impl Counts {
    /// Counts a written order. A placeholder is a valid time, but a date such as 20261231 looks the same.
    fn write(&mut self, row: &Row) {
        let times = serde_json::from_slice::<OrderTimes>(&row.value);
        let is_ancient = times.is_ok_and(|times| times.created_ms.min(times.updated_ms) < PLAUSIBLE_TIMES_MS.start);
        self.written += 1;
        self.ancient += u64::from(is_ancient);
    }

    fn reject(&mut self, why: &str, progress: &ProgressBar) {
        self.rejected += 1;
        if self.rejected <= REJECTIONS_SHOWN_MAX {
            progress.suspend(|| eprintln!("{why}"));
        }
    }
}

/// Runs `order import`.
pub async fn run(args: Import, global: &Global) -> Ended {
    let client = global.connect_for_bulk().await?;
    rights::require_writes(&client, &[ORDER_KEYS, ORDERS]).await?;

    let orders = &Orders::new(client);
    let mut groups = read(&args.file)?;
    let import = |group: Group| async move {
        let documents: Vec<_> = group.rows.iter().map(|row| row.value.clone()).collect();
        (orders.import(&documents).await, group)
    };
    let mut imported = stream::poll_fn(|context| groups.poll_recv(context)).map(import).buffered(GROUPS_AT_ONCE);
    let progress = if std::io::stderr().is_terminal() { ProgressBar::new_spinner() } else { ProgressBar::hidden() };
    let (mut counts, clock) = (Counts::default(), Clock::system());
    let start = clock.now();
    while let Some((results, group)) = imported.next().await {
        let results = results.map_err(|error| {
            progress.finish_and_clear();
            let stop = Stop::from(error);
            Stop { message: format!("{}; run the same command again to import the rest", stop.message), ..stop }
        })?;
        for (result, row) in results.into_iter().zip(&group.rows) {
            match result {
                Imported::Written => counts.write(row),
                Imported::Present => counts.present += 1,
                Imported::Rejected(why) => counts.reject(&format!("line {}: {why}", row.line), &progress),
            }
        }
        if let Some(why) = group.unreadable {
            counts.reject(&why, &progress);
        }
        progress.set_message(text::count(counts.written + counts.present, "order"));
    }
    progress.finish_and_clear();

    let Counts { written, present, rejected, ancient } = counts;
    let seconds = (clock.now() - start).as_millis() as f64 / 1e3;
    if ancient > 0 {
        eprintln!(
            "warning: created_ms or updated_ms lies before 1980 in {}: check that they are milliseconds since 1970 \
             before you run `trivet order archive`",
            text::count(ancient, "order")
        );
    }
    if global.json() {
        say!("{}", json!({"imported": written, "present": present, "rejected": rejected, "seconds": seconds}));
    } else {
        let present = if present > 0 { format!("; {present} existed already") } else { String::new() };
        say!("imported {} in {seconds:.1} s{present}", text::count(written, "order"));
    }
    if rejected > 0 {
        let rejected = text::count(rejected, "order");
        return Err(Stop::error(format!("rejected {rejected}: correct the file, and run the same command again")));
    }
    Ok(Exit::Ok)
}

/// Reads the file on another thread, so that a slow pipe does not delay the calls in progress.
fn read(file: &Path) -> Ended<mpsc::Receiver<Group>> {
    let path = if file == Path::new("-") { Path::new("/dev/stdin") } else { file };
    let key = Template::parse("{order_id}").map_err(Stop::error)?;
    let shape = Shape { format: Some(Format::Jsonl), key: Some(key), ..Shape::default() };
    let mut rows = Rows::open(path, shape, Arc::default()).map_err(|error| Stop::error(error).about(file.display()))?;
    let (sender, groups) = mpsc::channel(GROUPS_AT_ONCE);
    spawn_blocking(move || while next_group(&mut rows).is_some_and(|group| sender.blocking_send(group).is_ok()) {});
    Ok(groups)
}

/// `None` at the end of the file.
fn next_group(rows: &mut Rows) -> Option<Group> {
    let (mut group, mut bytes) = (Group::default(), 0);
    while group.rows.len() < IMPORT_DOCUMENTS_MAX && bytes < GROUP_BYTES_MAX && group.unreadable.is_none() {
        match rows.next() {
            Some(Ok(row)) => {
                bytes += row.value.len();
                group.rows.push(row);
            }
            Some(Err(why)) => group.unreadable = Some(why),
            None => return (!group.rows.is_empty()).then_some(group),
        }
    }
    Some(group)
}
