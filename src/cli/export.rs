//! `trivet export`: writes the rows of a table to a file, in scan order.
//!
//! - JSON lines contain the key, version and value of each row. Bytes that are not UTF-8 are written as hex.
//!   `trivet import` reads these files back without loss.
//! - CSV contains the key and the value or, with `--fields`, the key and the chosen fields of JSON documents. Numbers
//!   keep their digits. Text that a spreadsheet would run as a formula gets a prefix.
//!
//! CSV without `--fields` also has a column `expires` if a row has a time to live. If the export finds the first such
//! row after it has written the header, it writes the file again from the beginning.
//!
//! An interrupted export to a file continues where it stopped. Every few pages, the export flushes the file and saves a
//! checkpoint next to it, with the length of the file and the scan cursor. A resumed export first truncates the file to
//! that length, so no row is written twice. A gzipped file consists of several gzip members, one for each checkpoint.
//!
//! The cursor carries the snapshot of the first page, so the file shows one moment, also after it was resumed.

use std::fs::{File, OpenOptions};
use std::io::{self, BufWriter, IsTerminal, Write};
use std::path::{Path, PathBuf};
use std::time::Duration;

use bytes::Bytes;
use flate2::Compression;
use flate2::write::GzEncoder;
use indicatif::ProgressBar;
use trivet_base::fingerprint::FingerprintText;
use trivet_base::types::{ReadLevel, Reason, Row, ScanBounds, ScanRequest, Timestamp};
use trivet_client::Table;

use super::checkpoint::Checkpoint;
use super::{export_fields, render};
use crate::common::exit::{Ended, Exit, Stop};
use crate::common::global::Global;
use crate::common::{files, output, text, time};

/// Rows requested per page.
const PAGE_ROWS: usize = 2_048;
/// Pages between two checkpoints: so many that flushing hardly costs speed or compression.
const PAGES_PER_CHECKPOINT: u32 = 16;

/// Output formats of an export.
#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
pub enum ExportFormat {
    /// One JSON object per line with key, version and value
    Jsonl,
    /// Key and value, or key and the --fields of JSON documents
    Csv,
}

impl ExportFormat {
    /// The format that the name of the output file suggests.
    pub fn of_file(file: Option<&Path>) -> ExportFormat {
        let name = file.map(|path| path.to_string_lossy().to_ascii_lowercase()).unwrap_or_default();
        if name.strip_suffix(".gz").unwrap_or(&name).ends_with(".csv") {
            ExportFormat::Csv
        } else {
            ExportFormat::Jsonl
        }
    }
}

/// Writes all rows of a table to a file or to the standard output.
///
/// The output shows the table at one moment.
///
/// Only you may read FILE. If its name ends in .gz, it is gzipped. If an export to a file is interrupted, run the same
/// command again to continue it.
#[derive(Clone, Debug, clap::Args)]
#[command(
    after_help = "Examples:\n  trivet export orders orders.jsonl.gz\n  trivet export orders --format csv --fields user_id,amount"
)]
pub struct Args {
    /// Name of the table
    table: String,
    /// Output file; without it or with -, rows are written to the standard output
    file: Option<PathBuf>,
    /// Output format [default: from the file name, otherwise jsonl]
    #[arg(long, value_enum)]
    format: Option<ExportFormat>,
    /// CSV: export these fields of JSON documents instead of the whole value
    #[arg(long, value_name = "FIELD", value_delimiter = ',')]
    fields: Vec<String>,
    /// CSV: write keys and values as hex digits
    #[arg(long)]
    hex: bool,
    /// Only keys that start with this prefix
    #[arg(long, value_name = "PREFIX")]
    prefix: Option<String>,
    /// Export the state at this version or time, such as 2026-01-31T12:00:00Z
    #[arg(long, value_name = "VERSION|TIME", value_parser = time::parse_version_or_time)]
    as_of: Option<Timestamp>,
    /// Overwrite an existing file
    #[arg(long)]
    force: bool,
}

/// The progress of an export, as its checkpoint stores it.
#[derive(Clone, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
struct ExportPosition {
    file_bytes: u64,
    rows: u64,
    /// The scan cursor, in hex.
    cursor: String,
    /// Whether the file has the column `expires`.
    #[serde(default)]
    expires: bool,
}

/// Runs `export`.
pub async fn run(mut args: Args, global: &Global) -> Ended {
    args.file.take_if(|path| path.as_os_str() == "-");
    let by_name = ExportFormat::of_file(args.file.as_deref());
    let layout = Layout { format: args.format.unwrap_or(by_name), fields: args.fields.clone(), hex: args.hex };
    if layout.format == ExportFormat::Jsonl && (args.hex || !args.fields.is_empty()) {
        return Err(Stop::usage("--fields and --hex only work with --format csv"));
    }

    let bounds = args.prefix.as_ref().map_or(ScanBounds::All, |prefix| ScanBounds::Prefix(prefix.clone().into()));
    let level = args.as_of.map_or(ReadLevel::Linearizable, ReadLevel::AsOf);
    let client = global.connect_for_bulk().await?;
    export_fields::check(&client.table(&*args.table), args.prefix.as_deref(), &args.fields).await?;
    let bar = if args.file.is_some() && io::stderr().is_terminal() {
        ProgressBar::new_spinner()
    } else {
        ProgressBar::hidden()
    };
    bar.enable_steady_tick(Duration::from_millis(200));

    let table = client.table(&*args.table).at(level);
    let mut sink = ExportSink::open(&args, &layout)?;
    // Only the rows reveal whether the file needs the column `expires`, so the export may have to start again.
    while !write_rows(&table, &bounds, &layout, &mut sink, &bar).await? {
        sink = sink.restart_with_expires(&args, &layout)?;
    }
    bar.finish_and_clear();

    let rows = sink.rows;
    sink.finish()?;
    if let Some(file) = &args.file {
        if global.json() {
            say!("{}", serde_json::json!({"table": args.table, "file": file.display().to_string(), "rows": rows}));
        } else {
            say!("exported {} of {} to {}", text::count(rows, "row"), args.table, file.display());
        }
    }
    Ok(Exit::Ok)
}

/// Writes all remaining rows. Returns false if the file must be written again from the beginning, because it needs the
/// column `expires`.
async fn write_rows(
    table: &Table,
    bounds: &ScanBounds,
    layout: &Layout,
    sink: &mut ExportSink,
    bar: &ProgressBar,
) -> Ended<bool> {
    let mut lacks_header = sink.cursor.is_none();
    let mut pages = 0;

    let cursor = sink.cursor.take();
    let is_resumed = cursor.is_some();
    let mut scan =
        table.scan_with(ScanRequest { bounds: bounds.clone(), cursor, rows_max: PAGE_ROWS, ..Default::default() });
    let explain = |error: trivet_base::types::Error| match error.reason {
        Reason::HistoryTrimmed if is_resumed => {
            Stop::error("the state that this export has begun to write has left the history: --force starts again")
        }
        _ => error.into(),
    };

    while let Some(page) = scan.next_page().await.map_err(explain)? {
        let rows = page.body.rows;

        // Rows with a time to live need the column `expires`. After the header, only a file can start again to get it.
        let has_whole_rows = layout.format == ExportFormat::Csv && layout.fields.is_empty();
        if has_whole_rows && !sink.expires && rows.iter().any(|row| row.expires_ms.is_some()) {
            if lacks_header {
                sink.expires = true;
            } else if sink.checkpoint.is_some() {
                return Ok(false);
            } else {
                return Err(Stop::error(
                    "the output is incomplete, because a row has a time to live, and the header has no column for it: \
                     export to a file, or with --format jsonl",
                ));
            }
        }

        let mut text = Vec::new();
        if lacks_header && !rows.is_empty() {
            text = layout.header(sink.expires)?;
            lacks_header = false;
        }
        for row in &rows {
            layout.row(row, sink.expires, &mut text)?;
        }
        sink.rows += rows.len() as u64;
        sink.write(&text)?;
        bar.set_message(text::count(sink.rows, "row"));

        let Some(cursor) = page.body.cursor else { break };
        pages += 1;
        if !lacks_header && pages % PAGES_PER_CHECKPOINT == 0 {
            sink.save(&cursor)?;
        }
    }

    if lacks_header {
        sink.write(&layout.header(sink.expires)?)?;
    }
    Ok(true)
}

/// The format of the output. Checkpoints store its `Debug` text, so its names must not change.
#[derive(Clone, Debug)]
struct Layout {
    format: ExportFormat,
    fields: Vec<String>,
    hex: bool,
}

impl Layout {
    fn header(&self, expires: bool) -> Ended<Vec<u8>> {
        let mut header = Vec::new();
        if self.format == ExportFormat::Csv {
            let mut names = vec!["key"];
            names.extend(self.fields.iter().map(String::as_str));
            if self.fields.is_empty() {
                names.push("value");
            }
            names.extend(expires.then_some("expires"));
            csv_line(names.into_iter(), &mut header)?;
        }
        Ok(header)
    }

    fn row(&self, row: &Row, expires: bool, into: &mut Vec<u8>) -> Ended<()> {
        if self.format == ExportFormat::Jsonl {
            into.extend_from_slice(render::row_json(row).to_string().as_bytes());
            into.push(b'\n');
            return Ok(());
        }

        let value = row.value.as_deref().unwrap_or_default();
        let plain = |bytes: &[u8]| -> Ended<String> {
            if self.hex {
                return Ok(text::hex(bytes));
            }
            String::from_utf8(bytes.to_vec()).map_err(|_| {
                Stop::error(format!(
                    "the row with key {} is not text: export it with --hex or --format jsonl",
                    text::show(&row.key)
                ))
            })
        };

        let mut cells = vec![plain(&row.key)?];
        if self.fields.is_empty() {
            cells.push(plain(value)?);
        } else {
            cells.extend(export_fields::cells(&self.fields, &row.key, value)?);
        }
        if expires {
            cells.push(row.expires_ms.map(time::show_time_ms).unwrap_or_default());
        }

        let cells: Vec<_> = cells.iter().map(|cell| text::guarded(cell)).collect();
        csv_line(cells.iter().map(|cell| &**cell), into)
    }
}

/// Appends one line of CSV.
pub fn csv_line<'a>(cells: impl Iterator<Item = &'a str>, into: &mut Vec<u8>) -> Ended<()> {
    let mut writer = csv::WriterBuilder::new().from_writer(into);
    writer.write_record(cells).map_err(|error| Stop::error(error.to_string()))?;
    writer.flush().map_err(Stop::from)
}

/// The output, and the progress of the export.
pub struct ExportSink {
    out: ExportOutput,
    checkpoint: Option<Checkpoint>,
    rows: u64,
    cursor: Option<Bytes>,
    /// Whether the output has the column `expires`.
    expires: bool,
}

enum ExportOutput {
    Standard,
    Plain(BufWriter<File>),
    Gzip(GzEncoder<BufWriter<File>>),
}

impl ExportOutput {
    fn of_file(path: &Path, file: File) -> ExportOutput {
        let file = BufWriter::new(file);
        if path.extension().is_some_and(|extension| extension.eq_ignore_ascii_case("gz")) {
            ExportOutput::Gzip(GzEncoder::new(file, Compression::default()))
        } else {
            ExportOutput::Plain(file)
        }
    }
}

impl ExportSink {
    /// The output of an export that cannot continue after an interruption. Without a path, it is the standard output.
    pub fn without_checkpoint(path: Option<&Path>, force: bool) -> Ended<ExportSink> {
        let out = match path {
            Some(path) => ExportOutput::of_file(path, create(path, force)?),
            None => ExportOutput::Standard,
        };
        Ok(ExportSink { out, checkpoint: None, rows: 0, cursor: None, expires: false })
    }

    fn open(args: &Args, layout: &Layout) -> Ended<ExportSink> {
        let Some(path) = &args.file else { return ExportSink::without_checkpoint(None, false) };

        let mut name = path.file_name().unwrap_or_default().to_owned();
        name.push(format!(".{}.export", args.table));
        let checkpoint = Checkpoint::new(path.with_file_name(name), fingerprint(args, layout));
        if args.force {
            checkpoint.remove().map_err(Stop::error)?;
        }

        let resumed = checkpoint.load::<ExportPosition>().map_err(Stop::error)?;
        let expires = resumed.as_ref().is_some_and(|position| position.expires);
        let (file, rows, cursor) = match resumed {
            Some(position) => {
                let cursor = text::unhex(&position.cursor).map_err(|error| {
                    Stop::error(format!("the checkpoint has an invalid cursor: {error}; --force starts again"))
                })?;
                (reopen(path, position.file_bytes)?, position.rows, Some(cursor))
            }
            None => (create(path, args.force)?, 0, None),
        };

        let out = ExportOutput::of_file(path, file);
        Ok(ExportSink { out, checkpoint: Some(checkpoint), rows, cursor, expires })
    }

    /// Starts the file again from the beginning, with the column `expires`.
    fn restart_with_expires(self, args: &Args, layout: &Layout) -> Ended<ExportSink> {
        // Drop the old writer before the file is truncated, because it writes its buffered bytes when it is dropped.
        drop(self);
        Ok(ExportSink { expires: true, ..ExportSink::open(&Args { force: true, ..args.clone() }, layout)? })
    }

    /// Appends text to the output.
    pub fn write(&mut self, text: &[u8]) -> Ended<()> {
        match &mut self.out {
            ExportOutput::Standard => output::stream_stored(&String::from_utf8_lossy(text))?,
            ExportOutput::Plain(out) => out.write_all(text)?,
            ExportOutput::Gzip(out) => out.write_all(text)?,
        }
        Ok(())
    }

    /// Flushes the written rows to disk and saves the position.
    fn save(&mut self, cursor: &[u8]) -> Ended<()> {
        let file = match &mut self.out {
            ExportOutput::Standard => return Ok(()),
            ExportOutput::Plain(out) => {
                out.flush()?;
                out.get_mut()
            }
            ExportOutput::Gzip(out) => {
                // End the gzip member here, so that a resumed export can continue the file with a new member.
                out.try_finish()?;
                out.get_mut().flush()?;
                let again = BufWriter::new(out.get_ref().get_ref().try_clone()?);
                *out = GzEncoder::new(again, Compression::default());
                out.get_mut().get_mut()
            }
        };

        // The rows must be on disk before a checkpoint counts them.
        file.sync_data()?;
        let position = ExportPosition {
            file_bytes: file.metadata()?.len(),
            rows: self.rows,
            cursor: text::hex(cursor),
            expires: self.expires,
        };
        match &self.checkpoint {
            Some(checkpoint) => checkpoint.save(&position).map_err(Stop::error),
            None => Ok(()),
        }
    }

    /// Completes the output, and waits until a file is on disk.
    pub fn finish(self) -> Ended<()> {
        match self.out {
            ExportOutput::Standard => {}
            ExportOutput::Plain(mut out) => {
                out.flush()?;
                out.get_ref().sync_data()?;
            }
            ExportOutput::Gzip(out) => {
                let mut file = out.finish()?;
                file.flush()?;
                file.get_ref().sync_data()?;
            }
        }

        // Remove the checkpoint last, so that a crash before the sync can still be resumed.
        match self.checkpoint {
            Some(checkpoint) => checkpoint.remove().map_err(Stop::error),
            None => Ok(()),
        }
    }
}

fn create(path: &Path, force: bool) -> Ended<File> {
    let mut options = OpenOptions::new();
    options.write(true).create(true).create_new(!force);

    // A refusal must leave the old content, so the file is emptied only once it is private.
    let emptied = |file: File| if file.metadata()?.is_file() { file.set_len(0).map(|()| file) } else { Ok(file) };
    files::open_private(path, &mut options).and_then(emptied).map_err(|error| match error.kind() {
        io::ErrorKind::AlreadyExists => {
            Stop::error(format!("{} already exists; --force overwrites it", path.display()))
        }
        _ => Stop::error(format!("cannot write {}: {error}", path.display())),
    })
}

/// Opens an unfinished export and truncates it to the length that its checkpoint stores.
fn reopen(path: &Path, length: u64) -> Ended<File> {
    let fail =
        |error: io::Error| Stop::error(format!("cannot continue {}: {error}; --force starts again", path.display()));
    let file = files::open_private(path, OpenOptions::new().append(true)).map_err(fail)?;
    if file.metadata().map_err(fail)?.len() < length {
        return Err(Stop::error(format!(
            "{} is shorter than its checkpoint says; --force starts again",
            path.display()
        )));
    }

    file.set_len(length).map_err(fail)?;
    Ok(file)
}

/// Identifies an export in its checkpoint.
fn fingerprint(args: &Args, layout: &Layout) -> String {
    let format = match layout.format {
        ExportFormat::Jsonl => "Jsonl",
        ExportFormat::Csv => "Csv",
    };
    let fields = layout.fields.fingerprint_text();
    let layout = format!("Layout {{ format: {format}, fields: {fields}, hex: {} }}", layout.hex);

    format!("export {} {layout} {} {}", args.table, args.prefix.fingerprint_text(), args.as_of.fingerprint_text())
}

#[cfg(test)]
mod tests {
    use std::io::Read;

    use super::*;

    fn args(file: PathBuf) -> Args {
        Args {
            table: "t".to_owned(),
            file: Some(file),
            format: None,
            fields: vec![],
            hex: false,
            prefix: None,
            as_of: None,
            force: false,
        }
    }

    fn row(key: &'static str, value: &'static [u8]) -> Row {
        Row { key: key.into(), timestamp: Timestamp(7), value: Some(value.into()), expires_ms: None }
    }

    fn line(layout: &Layout, row: &Row) -> Result<String, String> {
        let mut text = Vec::new();
        layout.row(row, row.expires_ms.is_some(), &mut text).map_err(|stop| stop.message)?;
        Ok(String::from_utf8(text).expect("text"))
    }

    #[test]
    fn an_export_has_the_fingerprint_that_the_releases_stored() {
        let whole = Args { table: "t".into(), ..args(PathBuf::new()) };
        let jsonl = Layout { format: ExportFormat::Jsonl, fields: vec![], hex: false };
        assert_eq!(fingerprint(&whole, &jsonl), "export t Layout { format: Jsonl, fields: [], hex: false } None None");

        let part = Args { prefix: Some("o-".into()), as_of: Some(Timestamp(5 << 16 | 7)), ..whole };
        let csv = Layout { format: ExportFormat::Csv, fields: vec!["a".into(), "b".into()], hex: true };
        assert_eq!(
            fingerprint(&part, &csv),
            r#"export t Layout { format: Csv, fields: ["a", "b"], hex: true } Some("o-") Some(5.7)"#
        );
    }

    #[test]
    fn exported_rows_are_formatted_as_csv_or_json_lines() {
        let layout = |format, fields: &[&str], hex| Layout {
            format,
            fields: fields.iter().map(|f| (*f).to_owned()).collect(),
            hex,
        };
        let document = row("o1", br#"{"user":"a,b","n":1.50,"gone":null}"#);
        let csv = layout(ExportFormat::Csv, &["n", "user", "gone", "other"], false);
        assert_eq!(line(&csv, &document).as_deref(), Ok("o1,1.50,\"a,b\",,\n"));
        assert_eq!(csv.header(false).map(String::from_utf8).ok(), Some(Ok("key,n,user,gone,other\n".to_owned())));
        let long = row("o1", br#"{"n": 12345678901234567890123, "user": "=1+1", "gone": [1, 2.0]}"#);
        assert_eq!(line(&csv, &long).as_deref(), Ok("o1,12345678901234567890123,''=1+1,\"[1,2.0]\",\n"));
        let nested = row("o1", br#"{"a.b":1,"a":{"b":2,"c":3}}"#);
        assert_eq!(
            line(&layout(ExportFormat::Csv, &["a.b", "a.c", "a.c.d"], false), &nested).as_deref(),
            Ok("o1,1,3,\n")
        );
        let whole = layout(ExportFormat::Csv, &[], false);
        let expiring = Row { expires_ms: Some(1_500), ..row("-1+2", b"v") };
        assert_eq!(line(&whole, &expiring).as_deref(), Ok("''-1+2,v,1970-01-01T00:00:01.500Z\n"));
        assert_eq!(whole.header(true).map(String::from_utf8).ok(), Some(Ok("key,value,expires\n".to_owned())));
        let binary = row("o1", &[0xff]);
        assert_eq!(line(&layout(ExportFormat::Csv, &[], true), &binary).as_deref(), Ok("6f31,ff\n"));
        assert!(line(&layout(ExportFormat::Csv, &[], false), &binary).is_err_and(|error| error.contains("--hex")));
        assert!(line(&csv, &binary).is_err_and(|error| error.contains("--fields")));
        let json = line(&layout(ExportFormat::Jsonl, &[], false), &binary).expect("any bytes go into JSON lines");
        assert_eq!(
            json,
            "{\"key\":\"o1\",\"version\":\"7\",\"time\":\"1970-01-01T00:00:00.000Z\",\"value_hex\":\"ff\"}\n"
        );
    }

    #[test]
    fn a_restarted_export_discards_the_output_of_the_first_attempt() {
        for name in ["out.csv", "out.csv.gz"] {
            let directory = tempfile::tempdir().expect("a directory");
            let args = args(directory.path().join(name));
            let layout = Layout { format: ExportFormat::Csv, fields: vec![], hex: false };
            let mut sink = ExportSink::open(&args, &layout).expect("opened");
            sink.write(b"key,value\n").expect("written");
            sink.save(b"cursor").expect("saved");
            sink.write(b"buffered,1\n").expect("written");
            let mut sink = sink.restart_with_expires(&args, &layout).expect("opened");
            sink.write(b"new").expect("written");
            sink.finish().expect("finished");
            let file = std::fs::read(directory.path().join(name)).expect("the file");
            let mut text = String::new();
            match name.ends_with("gz") {
                true => flate2::read::MultiGzDecoder::new(&file[..]).read_to_string(&mut text),
                false => (&file[..]).read_to_string(&mut text),
            }
            .expect("a valid file");
            assert_eq!(text, "new");
        }
    }

    #[test]
    fn an_export_and_its_checkpoint_are_private_also_if_they_replace_a_public_file() {
        use std::os::unix::fs::PermissionsExt;

        let directory = tempfile::tempdir().expect("a directory");
        let path = directory.path().join("out.jsonl");
        let layout = Layout { format: ExportFormat::Jsonl, fields: vec![], hex: false };
        // The export is new, then continued, and then replaced.
        for force in [false, false, true] {
            let mut sink = ExportSink::open(&Args { force, ..args(path.clone()) }, &layout).expect("opened");
            sink.save(b"cursor").expect("saved");
            let files = std::fs::read_dir(directory.path()).expect("a directory").flatten();
            let modes = files.map(|file| file.metadata().expect("a file").permissions().mode() & 0o777);
            assert_eq!(modes.collect::<Vec<_>>(), [0o600; 2]);
            std::fs::set_permissions(&path, PermissionsExt::from_mode(0o644)).expect("changed");
        }
    }

    #[test]
    fn an_interrupted_export_continues_without_repeating_rows() {
        for name in ["out.jsonl", "out.jsonl.gz"] {
            let directory = tempfile::tempdir().expect("a directory");
            let path = directory.path().join(name);
            let layout = Layout { format: ExportFormat::Jsonl, fields: vec![], hex: false };
            let open = |force| ExportSink::open(&Args { force, ..args(path.clone()) }, &layout);
            let mut sink = open(false).expect("a new file");
            sink.write(b"one\n").expect("written");
            sink.rows = 1;
            sink.save(b"cursor").expect("saved");
            sink.write(b"lost in the crash\n").expect("written");
            drop(sink);

            let mut sink = open(false).expect("the file goes on");
            assert_eq!((sink.rows, sink.cursor.as_deref()), (1, Some(&b"cursor"[..])));
            sink.write(b"two\n").expect("written");
            sink.finish().expect("finished");
            let raw = std::fs::read(&path).expect("the file");
            let mut text = String::new();
            match name.ends_with("gz") {
                true => flate2::read::MultiGzDecoder::new(&raw[..]).read_to_string(&mut text).map(drop),
                false => (&raw[..]).read_to_string(&mut text).map(drop),
            }
            .expect("whole");
            assert_eq!(text, "one\ntwo\n", "{name}");
            assert!(open(false).is_err_and(|stop| stop.message.contains("--force")), "a finished file is not replaced");
            assert!(open(true).is_ok());
        }
    }
}
