//! `trivet order import`: reads orders from a file, and imports them in groups, several groups at a time.
//!
//! `files` opens the files, and the reader of `trivet import` turns them into rows. `source` collects the rows of each
//! order, and `convert` builds its document as `mapping` says, with `numbers`, `money` and `times` for single values,
//! and `computed` for expressions. `condition` selects the rows. `shopify` supplies the mapping for the exports of that
//! shop system.
//!
//! An import never changes an order, so a wrong guess would stay. A value with two meanings therefore rejects its
//! order.

mod computed;
mod condition;
mod convert;
mod expression;
mod files;
mod mapping;
mod money;
mod numbers;
mod record;
mod replay;
mod report;
mod shopify;
mod source;
#[cfg(test)]
mod tests;
mod times;

use std::path::{Path, PathBuf};

use futures::{StreamExt, stream};
use serde_json::json;
use tokio::sync::mpsc;
use trivet_base::runtime::{Clock, Task, spawn_blocking};
use trivet_base::types::{Action, Operation, Write};
use trivet_client::orders::Orders;
use trivet_client::orders::checks::IMPORT_DOCUMENTS_MAX;
use trivet_client::orders::schema::{ORDER_KEYS, ORDERS};
use trivet_orders::CheckedImport;

use self::files::OpenedOrders;
use self::mapping::MappingOptions;
use self::report::ImportReport;
use self::source::{FileSummary, OrderSource};
use crate::common::exit::{Ended, Stop};
use crate::common::global::Global;
use crate::common::limits::DryRun;
use crate::common::{rights, text};
use crate::import::options::FileOptions;

/// Number of groups that are imported at the same time, and that are read ahead.
const GROUPS_AT_ONCE: usize = 4;
/// A group ends when its documents have this many bytes.
const GROUP_BYTES_MAX: usize = 1 << 20;
/// Orders shown by `--dry-run`.
const SAMPLE_ORDERS: u64 = 3;

/// Imports existing orders from a file, and reserves their business keys.
///
/// The file is CSV with one line for each item, or JSON, and may be gzipped. An order needs order_id, user_id, status
/// and created_ms, and may have business_key, amount and updated_ms. An item needs product_id and quantity, and may have
/// price or items.total. In JSON, items is the list of an order's items. All other columns become own fields.
/// A column named currency gives the currency of the order. Shopify's CSV and JSON need no options; --dry-run prints
/// their mapping.
///
/// Orders that exist stay unchanged, so you can run the command again. If the file has other content for one, the command
/// exits with 1. An order that is invalid, or whose id or business key is taken, is rejected whole: the command imports
/// the others and exits with 1. It imports nothing if different orders of the file have one id or business key. An import
/// takes no stock.
///
/// With --replay, the file is that of `trivet mirror rejoin --save`. The command then creates the lost orders with their
/// stock, debit and jobs, and adds lost payments and other steps to existing orders, each once. It lists what it cannot
/// replay, and then exits with 6.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "\
Examples:
  trivet order import orders.jsonl.gz
  trivet order import orders_export.csv --dry-run
  trivet order import orders.csv --items items.csv --map 'user_id=lower(doc.email)'
  trivet order import sales.csv --map order_id=Invoice,user_id=Customer,created_ms=Date \\
    --map product_id=Article,quantity=Pieces,price=Price \\
    --default status=completed --time-zone Europe/London --dry-run
  trivet order import report.csv --where 'doc.Type == \"Order\"' --null=--
  trivet order import lost.jsonl --replay --dry-run")]
pub struct Import {
    /// File with the orders; '-' reads the standard input
    file: PathBuf,
    /// Second file, with one line for each item and the id of its order
    #[arg(long, value_name = "FILE")]
    items: Option<PathBuf>,
    /// JSON: the path of the list that holds the orders, such as payload.Orders
    #[arg(long, value_name = "PATH")]
    list: Option<String>,
    /// CSV: a text that stands for an empty cell, as in --null=--; may be repeated
    #[arg(long, value_name = "TEXT", allow_hyphen_values = true)]
    null: Vec<String>,
    #[command(flatten)]
    mapping: MappingOptions,
    /// Bring back the orders and steps that a promotion has lost
    #[arg(long, conflicts_with_all = ["items", "list", "null", "map", "condition", "default", "status", "omit", "round", "TimeOptions", "FileOptions"])]
    replay: bool,
    /// Check the whole file and show the first orders; write nothing
    #[arg(long)]
    dry_run: bool,
    /// Show every rejected or different order, and not only the first 20
    #[arg(long)]
    all_errors: bool,
    #[command(flatten)]
    reading: FileOptions,
}

/// Consecutive orders of the file.
#[derive(Default)]
struct OrderGroup {
    orders: Vec<CheckedImport>,
    /// The first line of each order.
    lines: Vec<u64>,
    /// The reasons for the invalid orders.
    rejections: Vec<String>,
    bytes: usize,
}

impl OrderGroup {
    /// Rejects the orders that no node would store. Their business keys would stay reserved.
    async fn reject_too_large(&mut self, global: &Global) {
        if self.bytes < GROUP_BYTES_MAX {
            return;
        }

        // Go backwards, so that a removal does not shift the remaining indexes.
        let mut limits = DryRun::new(global);
        for index in (0..self.orders.len()).rev() {
            let id = &self.orders[index].order().order_id;
            let action = Action::Put { value: self.orders[index].document().clone(), ttl_ms: None };
            let write = Write { operations: vec![Operation { key: id.clone().into(), action }], ..Write::default() };
            if let Err(stop) = limits.check(write).await {
                let line = self.lines.remove(index);
                self.rejections.push(format!("line {line}: {}; --omit leaves out fields (order {id})", stop.message));
                self.orders.remove(index);
            }
        }
    }
}

/// Reads the file on another thread, so that a slow pipe does not delay the calls in progress.
struct GroupReader {
    groups: mpsc::Receiver<OrderGroup>,
    thread: Task<Result<FileSummary, String>>,
}

impl GroupReader {
    fn start(source: OrderSource) -> GroupReader {
        let (sender, groups) = mpsc::channel(GROUPS_AT_ONCE);
        let thread = spawn_blocking(move || {
            let mut group = OrderGroup::default();
            let summary = source.read(|candidate| {
                match candidate {
                    Ok((line, order)) => {
                        group.bytes += order.document().len();
                        group.lines.push(line);
                        group.orders.push(order);
                    }
                    Err(why) => group.rejections.push(why),
                }

                let count = group.orders.len() + group.rejections.len();
                let is_full = count >= IMPORT_DOCUMENTS_MAX || group.bytes >= GROUP_BYTES_MAX;
                !is_full || sender.blocking_send(std::mem::take(&mut group)).is_ok()
            })?;

            // The receiver is gone only if the import has failed.
            let _ = sender.blocking_send(group);
            Ok(summary)
        });
        GroupReader { groups, thread }
    }

    /// The summary of the file, or the error that ended the reading.
    async fn summary(self, file: &Path) -> Ended<FileSummary> {
        let read = self.thread.await.unwrap_or_else(|_| Err("the reader has failed: run the command again".to_owned()));
        read.map_err(|error| Stop::error(error).about(file.display()))
    }
}

/// Runs `order import`.
pub async fn run(args: Import, global: &Global) -> Ended {
    if args.replay {
        return replay::run(&args.file, args.dry_run, global).await;
    }
    if args.dry_run {
        return dry_run(&args, global).await;
    }
    let client = global.connect_for_bulk().await?;
    rights::require_writes(&client, &[ORDER_KEYS, ORDERS]).await?;

    let orders = &Orders::new(client);
    let OpenedOrders { source, recognized } = args.open()?;
    if recognized.is_some() {
        eprintln!("note: the file is a Shopify export; --dry-run prints its mapping");
    }
    let mut reader = GroupReader::start(source);
    let import = |mut group: OrderGroup| async move {
        group.reject_too_large(global).await;
        let documents = Vec::from_iter(group.orders.iter().map(|checked| checked.document().clone()));
        (orders.import_and_compare(&documents).await, group)
    };
    let mut imported = stream::poll_fn(|context| reader.groups.poll_recv(context)).map(import).buffered(GROUPS_AT_ONCE);

    let mut report = ImportReport::new(args.all_errors);
    let clock = Clock::system();
    let start = clock.now();
    while let Some((outcomes, group)) = imported.next().await {
        let outcomes = outcomes.map_err(|error| {
            let stop = Stop::from(error);
            Stop { message: format!("{}; run the same command again to import the rest", stop.message), ..stop }
        })?;

        group.rejections.iter().for_each(|why| report.reject(why));
        for ((line, checked), outcome) in group.lines.into_iter().zip(&group.orders).zip(outcomes) {
            report.add(line, checked.order(), outcome);
        }
        report.show_progress();
    }
    // The stream borrows `reader`, which the next line needs.
    drop(imported);
    let FileSummary { notes, skipped } = reader.summary(&args.file).await?;
    report.finish(&notes);

    let ImportReport { written, present, different, rejected, .. } = report;
    let seconds = (clock.now() - start).as_millis() as f64 / 1e3;
    if global.json() {
        let summary = json!({
            "imported": written, "present": present, "different": different, "rejected": rejected, "skipped": skipped,
            "seconds": seconds,
        });
        say!("{summary}");
    } else {
        let present = if present > 0 { format!("; {present} existed already") } else { String::new() };
        say!("imported {} in {seconds:.1} s{present}{}", text::count(written, "order"), about_skipped(skipped));
    }
    report.exit()
}

async fn dry_run(args: &Import, global: &Global) -> Ended {
    let OpenedOrders { source, recognized } = args.open()?;
    if let Some(arguments) = recognized.as_ref().filter(|_| !global.json()) {
        say!("the file is a Shopify export, so the command adds these options; give them yourself to adapt them:");
        say!("{}", for_shell(arguments));
    }

    let mut reader = GroupReader::start(source);
    let mut report = ImportReport::new(args.all_errors);
    let mut samples = Vec::new();
    let mut items = 0;

    while let Some(mut group) = reader.groups.recv().await {
        group.reject_too_large(global).await;
        group.rejections.iter().for_each(|why| report.reject(why));
        for checked in &group.orders {
            let order = checked.order();
            items += order.items.len();
            report.written += 1;
            if report.written <= SAMPLE_ORDERS {
                samples.push(checked.document().clone());
            }
        }
        report.show_progress();
    }

    let FileSummary { notes, skipped } = reader.summary(&args.file).await?;
    report.finish(&notes);

    if global.json() {
        let mut summary =
            json!({"orders": report.written, "items": items, "rejected": report.rejected, "skipped": skipped});
        if let Some(arguments) = recognized {
            summary["mapping"] = arguments.into();
        }
        say!("{summary}");
    } else {
        for sample in &samples {
            say!("{}", text::show(sample));
        }
        let orders = text::count(report.written, "valid order");
        say!("{orders} with {}{}; nothing written (--dry-run)", text::count(items, "item"), about_skipped(skipped));
    }
    report.exit()
}

/// The part of the last line that counts what `--where` has skipped.
fn about_skipped(lines: u64) -> String {
    if lines > 0 { format!("; skipped {}", text::count(lines, "line")) } else { String::new() }
}

/// Writes options with their values as the continued lines of a shell command.
fn for_shell(arguments: &[String]) -> String {
    let lines =
        arguments.as_chunks().0.iter().map(|[option, value]| format!("  {option} '{}'", value.replace('\'', r"'\''")));
    lines.collect::<Vec<_>>().join(" \\\n")
}
