//! The commands on several keys or versions: scan, history. Each page is printed as soon as it arrives.

use std::io::{self, IsTerminal};

use bytes::Bytes;
use trivet_base::types::{FieldTest, Row, ScanBounds, ScanRequest, Timestamp};
use trivet_base::{document, keyspace};

use super::data::{PageAges, ReadArgs};
use super::edit::parse_path;
use super::render;
use crate::common::exit::{Ended, Exit, Stop};
use crate::common::global::Global;
use crate::common::{text, time};

/// Rows requested per page.
const PAGE_ROWS: usize = 1_000;
/// Maximum characters of a value on a terminal without --full, so that most rows fit on one line.
const VALUE_WIDTH: usize = 80;

/// Printed instead of the rows if a filter leaves none.
pub const NO_ROW_PASSES: &str = "no rows pass the filter";

/// The filter of a scan or a lookup.
#[derive(Clone, Debug, clap::Args)]
pub struct FilterArgs {
    /// Only documents that pass a test such as 'total > 100', 'status != paid', 'status in paid,shipped', 'coupon
    /// present' or 'coupon absent'; may be repeated. In a list, any element can pass. The nodes still read the other rows
    #[arg(long = "filter", value_name = "CONDITION", value_parser = parse_filter)]
    pub tests: Vec<FieldTest>,
}

fn parse_filter(text: &str) -> Result<FieldTest, String> {
    let test = text.parse::<FieldTest>().map_err(|error| error.message)?;
    parse_path(&test.path).map_err(|_| "a list index follows a dot and counts from 0, such as items.0")?;
    document::check_filter_test(&test).map_err(|error| error.message)?;
    Ok(test)
}

/// Prints the warnings of a scan or a lookup that has ended.
pub fn print_warnings(scan: &trivet_client::Scan) {
    scan.warnings().iter().for_each(|warning| eprintln!("warning: {warning}"));
}

/// The range of keys to read.
#[derive(Clone, Debug, clap::Args)]
pub struct BoundsArgs {
    /// Only keys with this tag (range tables: in this group; views: with this partition_by value)
    #[arg(long, value_name = "TAG", conflicts_with_all = ["prefix", "from", "to"])]
    tag: Option<String>,
    /// Only keys that start with this prefix
    #[arg(long, value_name = "PREFIX", conflicts_with_all = ["from", "to"])]
    prefix: Option<String>,
    /// Start at this key
    #[arg(long, value_name = "KEY")]
    from: Option<String>,
    /// Stop before this key
    #[arg(long, value_name = "KEY")]
    to: Option<String>,
    /// The tag, prefix and keys are given as hex digits
    #[arg(long)]
    hex: bool,
}

/// Lists keys in order, with their versions and values.
///
/// A range table is sorted by key. A hash table is sorted only among keys with the same tag (--tag), such as user:42 in
/// {user:42}:cart; a scan of the whole table goes shard by shard.
#[derive(Clone, Debug, clap::Args)]
#[command(
    after_help = "Examples:\n  trivet scan orders --limit 10\n  trivet scan orders --filter 'total > 100'\n  trivet scan orders --count --level max-age=5s --read-from least-loaded\n  trivet scan users --tag user:42 -o json\n  trivet scan names --from m --to n --reverse"
)]
pub struct Scan {
    /// Name of the table
    table: String,
    #[command(flatten)]
    bounds: BoundsArgs,
    #[command(flatten)]
    filtering: FilterArgs,
    /// Continue a scan with --filter and --limit that printed this token
    #[arg(long, value_name = "TOKEN", requires = "tests")]
    page: Option<String>,
    /// Maximum number of rows
    #[arg(long, value_name = "N")]
    limit: Option<u64>,
    /// List in descending order; a hash table or a view needs --tag
    #[arg(long)]
    reverse: bool,
    /// Print the number of rows instead of the rows
    #[arg(long)]
    count: bool,
    #[command(flatten)]
    reading: ReadArgs,
    /// Do not shorten values on a terminal
    #[arg(long)]
    full: bool,
}

impl BoundsArgs {
    /// Converts the arguments to scan bounds.
    pub fn decode(&self) -> Result<ScanBounds, String> {
        let bytes = |text: &Option<String>| -> Result<Option<Bytes>, String> {
            text.as_ref().map(|text| text::argument(text, self.hex)).transpose()
        };
        Ok(match (bytes(&self.tag)?, bytes(&self.prefix)?, bytes(&self.from)?, bytes(&self.to)?) {
            (Some(tag), ..) => ScanBounds::Tag(tag),
            (None, Some(prefix), ..) => ScanBounds::Prefix(prefix),
            (None, None, None, None) => ScanBounds::All,
            (None, None, from, to) => ScanBounds::Range(from, to),
        })
    }
}

/// Prints pages of rows as they arrive.
struct Printer {
    json: bool,
    width: Option<usize>,
    first: bool,
    page: fn(&[Row], bool, Option<usize>) -> String,
}

impl Printer {
    fn new(global: &Global, full: bool, page: fn(&[Row], bool, Option<usize>) -> String) -> Printer {
        let width = if full || !io::stdout().is_terminal() { None } else { Some(VALUE_WIDTH) };
        Printer { json: global.json(), width, first: true, page }
    }

    fn print(&mut self, rows: &[Row]) -> io::Result<()> {
        if rows.is_empty() {
            return Ok(());
        }
        let text = if self.json {
            rows.iter().map(|row| format!("{}\n", render::row_json(row))).collect()
        } else {
            (self.page)(rows, self.first, self.width)
        };
        self.first = false;
        crate::common::output::stream(&text)
    }
}

/// Runs `scan`.
pub async fn scan(args: Scan, global: &Global) -> Ended {
    let bounds = args.bounds.decode().map_err(Stop::usage)?;
    let without_braces = match &bounds {
        ScanBounds::Tag(tag) if keyspace::tag(tag) != &tag[..] => Some(text::show(keyspace::tag(tag))),
        _ => None,
    };
    let is_filtered = !args.filtering.tests.is_empty();
    let bounds = bounds.filter(args.filtering.tests);
    let cursor = args.page.as_deref().map(text::unhex).transpose().map_err(Stop::usage)?;

    let level = args.reading.level();
    let table = args.reading.apply_to(&global.connect().await?.table(&*args.table));
    let mut printer = Printer::new(global, args.full, render::scan_table);
    // For `--count` without a limit, the nodes count the rows and choose the page size. With a limit, this command
    // fetches the rows and counts them.
    let count_only = args.count && args.limit.is_none();
    let rows_max = if count_only { 0 } else { PAGE_ROWS };
    let request =
        ScanRequest { bounds, reverse: args.reverse, rows_max, cursor, count_only, level, any_replica: false };
    let mut scan = table.scan_with(request);
    if let Some(limit) = args.limit {
        scan = scan.limit(limit);
    }

    let mut count = 0;
    let mut ages = PageAges::default();
    while let Some(page) = scan.next_page().await? {
        count += page.body.count.max(page.body.rows.len() as u64);
        ages.note(&page.header);
        if !args.count {
            printer.print(&page.body.rows)?;
        }
    }

    print_warnings(&scan);
    if args.count {
        if global.json() {
            say!("{}", serde_json::json!({"count": count}));
        } else {
            say!("{count}");
        }
    } else if count == 0 && !global.json() {
        eprintln!("{}", if is_filtered { NO_ROW_PASSES } else { "no rows" });
    } else if let Some(cursor) = scan.cursor().filter(|_| is_filtered) {
        eprintln!("there may be more rows; continue with --page {}", text::hex(cursor));
    }
    if let Some(tag) = without_braces.filter(|_| count == 0) {
        eprintln!("trivet: the braces are not part of a tag: leave them out, and write {tag}");
    }
    ages.finish();
    Ok(Exit::Ok)
}

/// Lists the versions of a key, newest first, as far back as the table's history goes.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "Example:\n  trivet history orders o-1")]
pub struct History {
    /// Name of the table
    table: String,
    /// The key
    key: String,
    /// Maximum number of versions
    #[arg(long, value_name = "N")]
    limit: Option<u64>,
    /// Only versions older than this one
    #[arg(long, value_name = "VERSION", value_parser = time::parse_version)]
    before: Option<Timestamp>,
    /// The key is given as hex digits
    #[arg(long)]
    hex: bool,
    /// Do not shorten values on a terminal
    #[arg(long)]
    full: bool,
}

/// Runs `history`.
pub async fn history(args: History, global: &Global) -> Ended {
    let key = text::argument(&args.key, args.hex).map_err(Stop::usage)?;
    let table = global.connect().await?.table(&*args.table);
    let mut printer = Printer::new(global, args.full, render::history_table);

    let mut left = args.limit.unwrap_or(u64::MAX);
    let mut before = args.before;
    let mut found = false;
    while left > 0 {
        let rows_max = usize::try_from(left).unwrap_or(usize::MAX).min(PAGE_ROWS);
        let page = table.history_page(key.clone(), before, rows_max).await?.body;
        printer.print(&page.rows)?;
        left = left.saturating_sub(page.rows.len() as u64);
        found |= !page.rows.is_empty();
        before = match page.rows.last() {
            Some(last) if page.cursor.is_some() || page.rows.len() == rows_max => Some(last.timestamp),
            _ => break,
        };
    }

    if found {
        return Ok(Exit::Ok);
    }
    Err(Stop {
        exit: Exit::NotFound,
        message: format!("key {} has no versions within the table's history", text::show(&key)),
    })
}
