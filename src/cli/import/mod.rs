//! `trivet import`: writes the rows of a file to a table as keys and JSON documents.
//!
//! After a successful import, every row is in the table. The import first reads the whole file (`check`), and refuses
//! it if a row is invalid or if different rows have one key (`repeats`). Then it reads the file again (`input`): one
//! thread parses the rows ahead (`rows`), while many puts are in flight (`load`, `flight`).
//!
//! An interrupted import leaves a checkpoint next to the file. The next run continues from the checkpoint if the rows
//! before it are unchanged. Otherwise it imports all rows again, which is safe because repeating a put leaves the same
//! value. The import stops at the first row that the cluster rejects, and the error names its line. The rows
//! before it stay in the table.
//!
//! How a file is processed: `decode` decompresses it and converts it to UTF-8. `documents` parses JSON. For CSV,
//! `records` splits the text into records, `header` detects the layout, `cell` determines the type of a value,
//! `totals` finds lines of sums, and `table` combines these steps.
//!
//! An import never deletes keys. Each row is a separate put, so the import as a whole is not atomic.

pub mod cell;
mod check;
mod decode;
mod documents;
mod flight;
mod header;
pub(crate) mod input;
mod load;
mod nested;
pub(crate) mod options;
mod records;
pub(crate) mod repeats;
pub mod rows;
pub(crate) mod sorter;
pub(crate) mod splitter;
mod table;
mod totals;

use std::collections::BTreeMap;
use std::io::IsTerminal;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use indicatif::{ProgressBar, ProgressDrawTarget, ProgressFinish, ProgressStyle};
use serde_json::json;
use tokio::sync::mpsc;
use trivet_base::runtime::{Clock, Task, spawn_blocking};
use trivet_base::types::Template;
use trivet_client::bulk::RowWriter;

use self::cell::Mix;
use self::check::{CheckedFile, check};
use self::input::Input;
use self::load::{ImportPosition, LoadOutcome, RowLoader};
use self::options::FileOptions;
use self::rows::{Format, OpenedFile, Row, Shape};
use super::checkpoint::Checkpoint;
use crate::common::exit::{Ended, Exit, Stop};
use crate::common::global::Global;
use crate::common::text;

/// Rows that the reading thread sends at a time: enough to make the overhead negligible.
const CHUNK_ROWS: usize = 256;
/// Groups of rows that are read ahead. Together they have about two thousand rows, so the network never waits for the
/// disk.
const CHUNKS_AHEAD: usize = 8;

/// Imports a file into a table: CSV with a header or JSON documents, also gzipped.
///
/// Each row becomes one JSON document. --key is a template for its key, with field names in braces. Write {{ and }} for
/// literal braces: '{{{user_id}}}:{order_id}' gives all orders of a user the same tag. A CSV column holds
/// numbers, booleans or text, and null for an empty cell. Without --key, the file must be one that `trivet export` wrote.
///
/// The command checks the whole file first. It writes nothing if a row is invalid, or if different rows have one key.
/// If an import is interrupted, run the same command again to continue it.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "\
Examples:
  trivet import shop_orders orders.jsonl.gz --key '{order_id}'
  trivet import shop_orders sheet.csv --key '{order_id}' --dry-run
  psql -c \"copy orders to stdout csv header\" | trivet import shop_orders - --key '{order_id}'")]
pub struct Args {
    /// Name of the table
    table: String,
    /// File to import; '-' reads the standard input
    file: PathBuf,
    /// Template for the keys, such as '{user_id}/{date}/{order_id}'; {#line} is the line number
    #[arg(long, value_name = "TEMPLATE", value_parser = Template::parse)]
    key: Option<Template>,
    #[command(flatten)]
    reading: FileOptions,
    /// The file was written by `trivet export --hex`: its keys and values are hex digits
    #[arg(long, conflicts_with = "key")]
    hex: bool,
    /// Maximum number of writes in flight [default: 256 to 2048, more on a fast cluster]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u16).range(1..))]
    concurrency: Option<u16>,
    /// Checkpoint file [default: next to the input file; none for the standard input and pipes]
    #[arg(long, value_name = "PATH")]
    checkpoint: Option<PathBuf>,
    /// Check the whole file and show the first rows; write nothing
    #[arg(long)]
    dry_run: bool,
}

/// Runs `import`.
pub async fn run(args: Args, global: &Global) -> Ended {
    let input = Input::open(&args.file).map_err(|error| Stop::error(error).about(args.file.display()))?;
    let shape =
        Shape { key: args.key.clone(), hex: args.hex, ..args.reading.shape(Format::from_file_name(&args.file)) };
    if args.dry_run {
        return preview(&check(&input, shape, global).await?, global);
    }

    let checkpoint = checkpoint_of(&args, input.is_file());
    let stored =
        checkpoint.as_ref().map(Checkpoint::load::<StoredPosition>).transpose().map_err(Stop::error)?.flatten();

    let client = global.connect_for_bulk().await?;
    let descriptor = client.admin().table(&args.table).await?.table;
    descriptor.check_unprotected()?;

    let id = descriptor.id;
    let table = format!("{}/{}", client.cluster(), id.0);
    let beginning = ImportPosition { table, ..ImportPosition::default() };
    let mut from = start_position(stored, &beginning);

    let clock = Clock::system();
    let start = clock.now();
    let file = check(&input, shape, global).await?;

    // An export states the expiry of each row.
    let skips_default_ttl = args.key.is_none() && descriptor.default_ttl_ms.is_some();
    let writer = RowWriter::new(&client, client.table(&*args.table), clock.clone());
    let load = RowLoader {
        writer: writer.skipping_default_ttl(skips_default_ttl),
        id,
        admin: client.admin(),
        in_flight_max: args.concurrency.map(usize::from),
        checkpoint: checkpoint.as_ref(),
        clock: clock.clone(),
    };

    let mut loaded = load.run(&mut ReadAhead::open(&input, file.shape.clone())?, &from).await?;
    if loaded == LoadOutcome::Changed {
        let rows = text::count(from.rows, "row");
        note(&format!("the {rows} already imported have changed in the file; importing from the beginning"));
        from = beginning;
        loaded = load.run(&mut ReadAhead::open(&input, file.shape.clone())?, &from).await?;
    }
    let expired = match loaded {
        LoadOutcome::All { rows, digest, expired } if (rows, digest) == (file.rows, file.digest) => expired,
        _ => {
            let why = "the file has changed during the import, so the table may have unchecked rows: run it again";
            return Err(Stop::error(why).about(args.file.display()));
        }
    };
    checkpoint.map_or(Ok(()), |checkpoint| checkpoint.remove()).map_err(Stop::error)?;

    let seconds = (clock.now() - start).as_secs_f64();
    file.notes.iter().for_each(|text| note(text));

    let CheckedFile { rows, repeated, .. } = file;
    ImportSummary { rows, expired, repeated, resumed_after: from.rows, seconds }.print(&args.table, global)?;
    Ok(Exit::Ok)
}

/// The position of the checkpoint if it belongs to the same table, and otherwise `beginning`.
fn start_position(stored: Option<StoredPosition>, beginning: &ImportPosition) -> ImportPosition {
    match stored {
        Some(StoredPosition::Position(position)) if position.table == beginning.table => position,
        Some(_) => {
            note(
                "the checkpoint belongs to another table or to an older version of trivet; importing from the beginning",
            );
            beginning.clone()
        }
        None => beginning.clone(),
    }
}

/// The result of a complete import.
struct ImportSummary {
    /// All rows of the file, including the expired ones and those of an earlier run.
    rows: u64,
    expired: u64,
    /// The rows that repeat a key.
    repeated: u64,
    /// The rows that an earlier run had imported.
    resumed_after: u64,
    seconds: f64,
}

impl ImportSummary {
    fn print(self, table: &str, global: &Global) -> Ended<()> {
        let ImportSummary { rows, expired, repeated, resumed_after, seconds } = self;
        if global.json() {
            let seconds = (seconds * 1e3).round() / 1e3;
            say!(
                "{}",
                json!({"table": table, "rows": rows, "expired": expired, "repeated": repeated, "resumed_after": resumed_after, "seconds": seconds})
            );
        } else {
            let rate = rows.saturating_sub(resumed_after) as f64 / seconds.max(1e-3);
            let resumed =
                if resumed_after > 0 { format!(" (continued after row {resumed_after})") } else { String::new() };
            let left_out = match expired {
                0 => String::new(),
                _ => format!("; skipped {} that had expired", text::count(expired, "row")),
            };
            let repeats = match repeated {
                0 => String::new(),
                _ => format!("; the file has {} of their keys", text::count(repeated, "repeat")),
            };
            let rows = text::count((rows - expired).saturating_sub(repeated), "row");
            say!("imported {rows} into {table}{resumed} in {seconds:.1} s, {rate:.0} rows/s{repeats}{left_out}");
        }
        Ok(())
    }
}

/// The position stored in a checkpoint.
#[derive(serde::Deserialize)]
#[serde(untagged)]
enum StoredPosition {
    Position(ImportPosition),
    /// A row count without a checksum, as some released builds write it.
    #[allow(dead_code, reason = "only its form matters")]
    Unverified(u64),
}

/// The findings about a whole file.
#[derive(Default)]
struct Findings {
    /// How values were read.
    notes: Vec<String>,
    /// The CSV columns whose values have several types.
    mixed: BTreeMap<String, Mix>,
    /// Whether the rows are changes, as links write them.
    are_changes: bool,
}

fn note(text: &str) {
    eprintln!("note: {text}");
}

fn checkpoint_of(args: &Args, beside: bool) -> Option<Checkpoint> {
    let path = args.checkpoint.clone().or_else(|| {
        let mut name = args.file.file_name().unwrap_or_default().to_owned();
        name.push(format!(".{}.import", args.table));
        beside.then(|| args.file.with_file_name(name))
    });
    // The fingerprint need not identify the table, because the stored position contains the table's id. If that is the
    // id of another table, `run` imports all rows again.
    path.map(|path| Checkpoint::new(path, "import".to_owned()))
}

fn preview(file: &CheckedFile, global: &Global) -> Ended {
    file.notes.iter().for_each(|text| note(text));
    if global.json() {
        say!("{}", json!({"rows": file.rows, "repeated": file.repeated, "value_bytes_max": file.value_bytes_max}));
    } else {
        for row in &file.samples {
            say!("{}  {}", text::show(&row.key), text::show(&row.value));
        }
        let count = text::count(file.rows, "row");
        let longest = text::count(file.value_bytes_max, "byte");
        say!("{count}, values of up to {longest}; nothing written (--dry-run)");
    }
    Ok(Exit::Ok)
}

/// A progress bar over the bytes of the file, or a spinner for a pipe; hidden if the standard error is not a terminal.
fn progress(input: &Input) -> Ended<ProgressBar> {
    if !std::io::stderr().is_terminal() {
        return Ok(ProgressBar::hidden());
    }
    if !input.is_file() {
        return Ok(ProgressBar::new_spinner());
    }

    let length = std::fs::metadata(input.path())?.len();
    let bar = ProgressBar::with_draw_target(Some(length), ProgressDrawTarget::stderr());
    let style = ProgressStyle::with_template("{bar:40} {percent:>3} %  {msg}  {elapsed}, {eta} to go");
    Ok(bar.with_style(style.expect("the template is valid")))
}

/// The reading side of an import: a thread that parses rows ahead, and the rows received from it.
struct ReadAhead {
    chunks: mpsc::Receiver<Vec<Result<Row, String>>>,
    chunk: std::vec::IntoIter<Result<Row, String>>,
    thread: Task<Findings>,
    read_bytes: Arc<AtomicU64>,
    bar: ProgressBar,
    /// Name of the file in messages.
    name: String,
}

impl ReadAhead {
    fn open(input: &Input, shape: Shape) -> Ended<ReadAhead> {
        let name = input.path().display().to_string();
        let bar = progress(input)?.with_finish(ProgressFinish::AndClear);
        let read_bytes = Arc::new(AtomicU64::new(0));
        let rows = OpenedFile::open(input, &shape, read_bytes.clone()).and_then(|file| file.rows(shape));
        let mut rows = rows.map_err(|error| Stop::error(error).about(&name))?;

        let (sender, chunks) = mpsc::channel(CHUNKS_AHEAD);
        let thread = spawn_blocking(move || {
            loop {
                let mut chunk = Vec::with_capacity(CHUNK_ROWS);
                while chunk.len() < CHUNK_ROWS
                    && let Some(row) = rows.next()
                {
                    let failed = row.is_err();
                    chunk.push(row);
                    if failed {
                        break;
                    }
                }

                let last = chunk.len() < CHUNK_ROWS;
                if !chunk.is_empty() && sender.blocking_send(chunk).is_err() {
                    return Findings::default();
                }
                if last {
                    return Findings {
                        notes: rows.notes(),
                        mixed: rows.mixed_columns(),
                        are_changes: rows.are_changes(),
                    };
                }
            }
        });
        Ok(ReadAhead { chunks, chunk: Vec::new().into_iter(), thread, read_bytes, bar, name })
    }

    async fn next(&mut self) -> Ended<Option<Row>> {
        loop {
            if let Some(row) = self.chunk.next() {
                return row.map(Some).map_err(|error| Stop::error(format!("{}: {error}", self.name)));
            }
            match self.chunks.recv().await {
                Some(chunk) => {
                    self.bar.set_position(self.read_bytes.load(Ordering::Relaxed));
                    self.chunk = chunk.into_iter();
                }
                None => return Ok(None),
            }
        }
    }

    /// Waits until the reading thread ends.
    async fn findings(self) -> Ended<Findings> {
        drop(self.chunks);
        self.thread.await.map_err(|_| Stop::error("the reader has failed: run the command again"))
    }
}
