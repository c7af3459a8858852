//! `trivet order export`: whole orders as JSON lines, or one row of CSV for each order.

use std::path::PathBuf;

use serde_json::json;
use trivet_client::orders::own_fields::{CHANGED_FIELD, MONEY_FIELD};
use trivet_client::orders::{Found, Orders, Selection};

use super::list::Filter;
use super::{render, sheet};
use crate::common::exit::{Ended, Exit, Stop};
use crate::common::global::Global;
use crate::common::text;
use crate::export::{ExportFormat, ExportSink};

/// Writes whole orders as they were at one moment, in no particular order.
///
/// JSON lines have one document for each order, with its money in trivet_money. With --changed-since, they also have
/// trivet_changed_ms: pass the greatest one to the next export, and you miss no change. `trivet order import` reads them.
///
/// CSV has one row for each order. Text that a spreadsheet would run as a formula, or change into a number or a date,
/// gets apostrophes in front.
///
/// Only you may read FILE. If its name ends in .gz, it is gzipped.
#[derive(Clone, Debug, clap::Args)]
#[command(
    after_help = "Examples:\n  trivet order export >orders.jsonl\n  trivet order export january.csv --since 2026-01-01 --until 2026-02-01 --fields vat,address.country\n  trivet order export --changed-since 1769860800000"
)]
pub struct Args {
    /// Output file; without it or with -, orders are written to the standard output
    file: Option<PathBuf>,
    /// Output format [default: from the file name, otherwise jsonl]
    #[arg(long, value_enum, hide_possible_values = true, value_name = "jsonl|csv")]
    format: Option<ExportFormat>,
    /// CSV: give these fields of the documents, such as vat or address.country, columns in place of the column fields
    #[arg(long = "fields", value_name = "FIELD", value_delimiter = ',')]
    columns: Vec<String>,
    /// Overwrite an existing file
    #[arg(long)]
    force: bool,
    #[command(flatten)]
    filter: Filter,
    /// Only the orders of this user
    #[arg(long, value_name = "USER")]
    user: Option<String>,
}

/// Runs `order export`.
pub async fn run(args: Args, global: &Global) -> Ended {
    let file = args.file.as_deref().filter(|path| path.as_os_str() != "-");
    let columns = match args.format.unwrap_or(ExportFormat::of_file(file)) {
        ExportFormat::Csv => Some(&args.columns[..]),
        ExportFormat::Jsonl if args.columns.is_empty() => None,
        ExportFormat::Jsonl => return Err(Stop::usage("--fields only works with --format csv")),
    };

    // A refused selection must leave an existing file as it is.
    let orders = Orders::new(global.connect_for_bulk().await?);
    let selection = args.filter.selection(args.user);
    let mut page = orders.export(&selection, None).await?.body;

    let mut sink = ExportSink::without_checkpoint(file, args.force)?;
    let mut sheet = columns.map(sheet::Sheet::new);
    let mut count = 0;
    let writing = async {
        if let Some(sheet) = &sheet {
            sink.write(&sheet.header()?)?;
        }
        loop {
            let mut lines = Vec::new();
            for found in page.orders {
                match &mut sheet {
                    Some(sheet) => sheet.row(&found, &mut lines)?,
                    None => lines.extend((document(found, &selection)? + "\n").bytes()),
                }
                count += 1_u64;
            }
            sink.write(&lines)?;

            let Some(token) = page.page_token else { return sink.finish() };
            page = orders.export(&selection, Some(&token)).await?.body;
        }
    };
    writing.await.map_err(|stop| match file {
        Some(file) => stop.about(format!("{} is incomplete", file.display())),
        None => stop,
    })?;

    for field in sheet.iter().filter(|_| count > 0).flat_map(sheet::Sheet::empty_columns) {
        eprintln!("warning: no exported order has the field {field}: check its name in --fields");
    }
    match file.map(|file| file.display().to_string()) {
        Some(file) if global.json() => say!("{}", json!({"file": file, "orders": count})),
        Some(file) => say!("exported {} to {file}", text::count(count, "order")),
        None => {}
    }
    Ok(Exit::Ok)
}

/// The document of an order with its money. Only a sync gets the time of the last change, so that other exports of equal
/// orders are equal, also after an import or a restore.
fn document(Found { mut order, .. }: Found, selection: &Selection) -> Ended<String> {
    let (money, changed_ms) = (order.money(), order.changed_ms());
    order.fields.set(MONEY_FIELD, &money)?;
    if selection.changed_since_ms.is_some() {
        order.fields.set(CHANGED_FIELD, &changed_ms)?;
    }
    render::json_text(&order)
}
