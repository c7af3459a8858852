//! The commands on a single key: get, put, del, cas, incr.

use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::time::Duration;

use bytes::Bytes;
use futures::{StreamExt, TryStreamExt, stream};
use trivet_base::types::{
    Action, Answer, Condition, Header, Operation, Outcome, ReadLevel, ScanBounds, Test, Timestamp, Versioned,
    Write as Batch,
};
use trivet_client::{Counter, ReadFrom, Refreshed, Table};

use super::render;
use crate::common::exit::{Ended, Exit, Stop};
use crate::common::global::Global;
use crate::common::levels::{parse_age, parse_level, parse_read_from};
use crate::common::{files, losses, output, text, time};

/// Longest value that `put` reads from a file. No configuration of a node accepts a longer one.
const VALUE_BYTES_MAX: usize = 32 << 20;
/// Maximum characters of a value in a message.
pub const VALUE_WIDTH: usize = 100;

/// Printed with an answer that `--or-older` has allowed.
const OLDER: &str = "trivet: the cluster cannot answer at the read level; this answer may be older";

/// Reports how old the pages of a scan are. It writes to the standard error, because rows have no header.
#[derive(Default)]
pub struct PageAges {
    is_degraded: bool,
    is_source_age_unknown: bool,
    source_age: Option<Duration>,
}

impl PageAges {
    /// Notes the header of a page. Warns at the first degraded one.
    pub fn note(&mut self, header: &Header) {
        if header.degraded && !std::mem::replace(&mut self.is_degraded, true) {
            eprintln!("{OLDER}");
        }
        self.is_source_age_unknown |= header.source_age.is_none();
        self.source_age = self.source_age.max(header.source_age);
    }

    /// Prints the greatest source age, if all pages had one.
    pub fn finish(self) {
        if let Some(age) = self.source_age.filter(|_| !self.is_source_age_unknown) {
            eprintln!("at most {} behind the source", time::show_age(age));
        }
    }
}

/// How fresh an answer must be, and which replica should give it.
#[derive(Clone, Debug, clap::Args)]
pub struct ReadArgs {
    /// Read the state at this version or time; it must be within the table's history
    #[arg(long, value_name = "VERSION|TIME", value_parser = time::parse_version_or_time, conflicts_with = "level")]
    as_of: Option<Timestamp>,
    /// How fresh the data must be: linearizable, any, max-age=DURATION or at-least=VERSION (from the header of an
    /// earlier answer)
    #[arg(long, value_name = "LEVEL", default_value = "linearizable", value_parser = parse_level)]
    level: ReadLevel,
    /// Preferred replica for the read: leader, nearest or least-loaded
    #[arg(long, value_name = "REPLICA", default_value = "leader", value_parser = parse_read_from)]
    read_from: ReadFrom,
    /// Accept an answer up to this old, or of any age, if the cluster cannot answer at the read level in half of the
    /// time
    #[arg(long, value_name = "AGE|any", value_parser = parse_age, conflicts_with = "as_of")]
    or_older: Option<Duration>,
    /// Fail if the answer may be further than this behind the database or topic that feeds it through a link
    #[arg(long, value_name = "AGE", value_parser = time::parse_duration, conflicts_with = "as_of")]
    max_source_age: Option<Duration>,
}

impl ReadArgs {
    /// Returns a handle of the table whose reads use these options.
    pub fn apply_to(&self, table: &Table) -> Table {
        let table = table.at(self.level()).read_from(self.read_from);
        let table = self.max_source_age.map_or_else(|| table.clone(), |age| table.max_source_age(age));
        self.or_older.map_or_else(|| table.clone(), |age| table.or_older(age))
    }

    /// The read level. `--as-of` overrides `--level`.
    pub fn level(&self) -> ReadLevel {
        self.as_of.map_or(self.level, ReadLevel::AsOf)
    }
}

/// Reads the value of a key.
///
/// Prints only the value. With -o json it also prints the version, the time and the replica that answered. Exits with 3
/// if the key does not exist, or still has the version of --unless-version.
#[derive(Clone, Debug, clap::Args)]
#[command(
    after_help = "Examples:\n  trivet get orders o-1\n  trivet get orders o-1 --as-of 2026-01-31T12:00:00Z\n  trivet get orders o-1 --level max-age=2s --read-from nearest -o json"
)]
pub struct Get {
    /// Name of the table
    table: String,
    /// The key
    #[arg(allow_negative_numbers = true)]
    key: String,
    #[command(flatten)]
    reading: ReadArgs,
    /// Transfer and print no value if the key still has this version
    #[arg(long, value_name = "VERSION", value_parser = time::parse_version, conflicts_with = "or_older")]
    unless_version: Option<Timestamp>,
    /// The key is given as hex digits
    #[arg(long)]
    hex: bool,
    /// Print exactly the bytes of the value, without a newline at the end
    #[arg(long)]
    raw: bool,
}

/// Runs `get`.
pub async fn get(args: Get, global: &Global) -> Ended {
    let key = text::argument(&args.key, args.hex).map_err(Stop::usage)?;
    let table = global.connect().await?.table(&*args.table);
    let answer = match args.unless_version {
        None => args.reading.apply_to(&table).get(key.clone()).await?,
        Some(known) => match args.reading.apply_to(&table).get_unless(key.clone(), known).await? {
            Answer { header, body: Refreshed::Changed(found) } => Answer { header, body: Some(found) },
            Answer { header, body: Refreshed::Absent } => Answer { header, body: None },
            Answer { header, body: Refreshed::Unchanged } => return unchanged(&key, known, header, global),
        },
    };

    if global.json() {
        say!("{}", render::get_json(&key, &answer));
    } else if answer.header.degraded {
        eprintln!("{OLDER}");
    }

    let Some(found) = &answer.body else {
        let message = if global.json() { String::new() } else { missing(&table, &key).await };
        return Err(Stop { exit: Exit::NotFound, message });
    };

    if args.raw {
        io::stdout().write_all(&found.value)?;
    } else if !global.json() {
        // Scripts get text unchanged, with a newline. Bytes that are not text are shown as hex.
        let shown = std::str::from_utf8(&found.value).map_or_else(|_| text::show(&found.value), str::to_owned);
        output::stream_stored(&(shown + "\n"))?;
    }
    Ok(Exit::Ok)
}

/// Reports that a key still has the caller's version. The exit code is not 0, because an empty output is not the value.
fn unchanged(key: &[u8], known: Timestamp, header: Header, global: &Global) -> Ended {
    if !global.json() {
        return Err(Stop { exit: Exit::NotFound, message: format!("unchanged: the key still has version {known}") });
    }
    let mut json = render::get_json(key, &Answer { header, body: None });
    json["found"] = true.into();
    json["version"] = known.to_string().into();
    json["unchanged"] = true.into();
    say!("{json}");
    Ok(Exit::NotFound)
}

/// The message for a key without a value. The keys of a view begin with a tag, whose braces are easy to forget.
async fn missing(table: &Table, key: &[u8]) -> String {
    let tagged = Bytes::from([&b"{"[..], key, &b"}"[..]].concat());
    let is_meant = table.is_view() && table.get(tagged.clone()).await.is_ok_and(|answer| answer.body.is_some());
    let hint = if is_meant { format!("; did you mean '{}'?", text::show(&tagged)) } else { String::new() };
    format!("no value for key {}{hint}", text::show(key))
}

/// Sets the value of a key.
///
/// The value is the argument VALUE, the content of a file (--file), or the standard input (if VALUE is '-').
#[derive(Clone, Debug, clap::Args)]
#[command(
    after_help = "Examples:\n  trivet put invoices i-1 '{\"amount\": 1177}'\n  trivet put sessions s-9 token --ttl 30m\n  trivet put files logo --file logo.png\n  date | trivet put notes now -"
)]
pub struct Put {
    /// Name of the table
    table: String,
    /// The key
    #[arg(allow_negative_numbers = true)]
    key: String,
    /// The value; '-' reads it from the standard input
    #[arg(required_unless_present = "file", conflicts_with = "file", allow_negative_numbers = true)]
    value: Option<String>,
    /// Read the value from this file
    #[arg(long, value_name = "FILE")]
    file: Option<PathBuf>,
    /// Time to live: the key expires after this duration
    #[arg(long, value_name = "DURATION", value_parser = time::parse_duration)]
    ttl: Option<Duration>,
    /// The key, and VALUE if given, are hex digits
    #[arg(long)]
    hex: bool,
}

/// Runs `put`.
pub async fn put(args: Put, global: &Global) -> Ended {
    let key = text::argument(&args.key, args.hex).map_err(Stop::usage)?;
    let value = match (&args.value, &args.file) {
        (_, Some(file)) => Bytes::from(files::read_bytes(file, VALUE_BYTES_MAX)?),
        (Some(value), None) if value == "-" => files::read_bytes(Path::new("-"), VALUE_BYTES_MAX)?.into(),
        (Some(value), None) => text::argument(value, args.hex).map_err(Stop::usage)?,
        (None, None) => return Err(Stop::usage("a value is missing")),
    };

    let ttl_ms = args.ttl.map(|ttl| ttl.as_millis() as u64);
    write(&args.table, Operation { key, action: Action::Put { value, ttl_ms } }, "version", global).await
}

/// Deletes a key, or all keys with a prefix.
///
/// Deleting a key that does not exist is not an error. Earlier versions stay readable within the table's history. With
/// --prefix, each key is deleted on its own, so keys written meanwhile may stay. A prefix needs --yes if it covers more
/// than 100 keys or the whole table.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "Examples:\n  trivet del carts c-1\n  trivet del sessions user:42/ --prefix")]
pub struct Del {
    /// Name of the table
    table: String,
    /// The key
    #[arg(allow_negative_numbers = true)]
    key: String,
    /// Delete all keys that start with KEY; with an empty KEY, delete all keys
    #[arg(long)]
    prefix: bool,
    /// Confirm the deletion of many keys, or of all keys
    #[arg(long)]
    yes: bool,
    /// The key is given as hex digits
    #[arg(long)]
    hex: bool,
}

/// Maximum number of deletions in flight.
const DELETIONS_MAX: usize = 256;

/// Deletes all keys with a prefix.
async fn del_all(table: &Table, prefix: Bytes, is_confirmed: bool, global: &Global) -> Ended {
    let bounds = ScanBounds::Prefix(prefix.clone());
    if !is_confirmed {
        let keys = table.count(bounds.clone()).await?;
        let loss = losses::is_wide(table, &bounds, keys).await?.then(|| {
            format!(
                "this deletes {} of {} with the prefix '{}'",
                text::count(keys, "key"),
                table.name(),
                text::show(&prefix)
            )
        });
        losses::confirm(loss, is_confirmed)?;
    }

    let mut scan = table.scan(bounds);
    let mut deleted = 0u64;
    while let Some(page) = scan.next_page().await? {
        let keys = stream::iter(page.body.rows).map(|row| table.delete(row.key));
        deleted += keys.buffer_unordered(DELETIONS_MAX).try_fold(0, async |count, _| Ok(count + 1)).await?;
    }

    if global.json() {
        say!("{}", serde_json::json!({"deleted": deleted}));
    } else {
        say!("deleted {}", text::count(deleted, "key"));
    }
    Ok(Exit::Ok)
}

/// Runs `del`.
pub async fn del(args: Del, global: &Global) -> Ended {
    let key = text::argument(&args.key, args.hex).map_err(Stop::usage)?;
    if args.prefix {
        let client = global.connect().await?;
        // Otherwise the command would first ask to confirm a loss. The nodes still check each deletion.
        if !args.yes {
            let known = client.admin().tables().await?.into_iter().find(|known| known.table.name == args.table);
            known.map_or(Ok(()), |known| known.table.check_unprotected())?;
        }
        return del_all(&client.table(&*args.table), key, args.yes, global).await;
    }
    write(&args.table, Operation { key, action: Action::Delete }, "version", global).await
}

/// Sets or deletes a key only if it has the expected value or version (compare-and-swap).
///
/// If it does not, the command changes nothing, prints what the key holds and exits with 3.
#[derive(Clone, Debug, clap::Args)]
#[command(
    after_help = "Examples:\n  trivet cas invoices i-1 paid --expect open\n  trivet cas invoices i-1 paid --expect-version 115928374655\n  trivet cas locks leader me --absent --ttl 30s"
)]
#[command(group = clap::ArgGroup::new("expected").required(true).multiple(false))]
pub struct Cas {
    /// Name of the table
    table: String,
    /// The key
    #[arg(allow_negative_numbers = true)]
    key: String,
    /// The new value
    #[arg(required_unless_present = "delete", conflicts_with = "delete", allow_negative_numbers = true)]
    value: Option<String>,
    /// Only if the key has this value
    #[arg(long, value_name = "VALUE", group = "expected", allow_negative_numbers = true)]
    expect: Option<String>,
    /// Only if the key is at this version
    #[arg(long, value_name = "VERSION", group = "expected", value_parser = time::parse_version)]
    expect_version: Option<Timestamp>,
    /// Only if the key does not exist
    #[arg(long, group = "expected")]
    absent: bool,
    /// Delete the key instead of setting it
    #[arg(long)]
    delete: bool,
    /// Time to live of the new value: the key expires after this duration
    #[arg(long, value_name = "DURATION", value_parser = time::parse_duration, conflicts_with = "delete")]
    ttl: Option<Duration>,
    /// The key and the values are given as hex digits
    #[arg(long)]
    hex: bool,
}

/// Runs `cas`.
pub async fn cas(args: Cas, global: &Global) -> Ended {
    let key = text::argument(&args.key, args.hex).map_err(Stop::usage)?;
    let test = match (&args.expect, args.expect_version) {
        (Some(value), _) => Test::Value(text::argument(value, args.hex).map_err(Stop::usage)?),
        (None, Some(version)) => Test::Version(version),
        (None, None) => Test::Absent,
    };
    let ttl_ms = args.ttl.map(|ttl| ttl.as_millis() as u64);
    let action = match &args.value {
        Some(value) => Action::Put { value: text::argument(value, args.hex).map_err(Stop::usage)?, ttl_ms },
        None => Action::Delete,
    };

    let condition = Condition { key: key.clone(), test: test.clone() };
    let write = Batch { request: None, conditions: vec![condition], operations: vec![Operation { key, action }] };
    let answer = global.connect().await?.table(&*args.table).batch(write).await?;

    match &answer.body.observed {
        Some(observed) if !global.json() => {
            say!("not swapped: {}", difference(&test, observed.current.as_ref()));
            Ok(Exit::NotFound)
        }
        _ => show(&answer, "swapped, version", global),
    }
}

/// Says how a key differs from what `cas` has expected.
fn difference(test: &Test, current: Option<&Versioned>) -> String {
    let Some(current) = current else { return "the key does not exist".to_owned() };

    let shown = |value: &[u8]| text::show_within(value, Some(VALUE_WIDTH));
    let value = shown(&current.value);
    let version = current.timestamp;
    match test {
        Test::Value(expected) => format!("the value is {value}, not {}", shown(expected)),
        Test::Version(expected) => format!("the version is {version}, not {expected}; the value is {value}"),
        _ => format!("the key exists, with the value {value}"),
    }
}

/// Adds a number to a decimal integer and prints the sum; a missing key counts as 0.
///
/// With --min or --max, the command changes nothing and exits with 3 if the sum would be out of these bounds.
#[derive(Clone, Debug, clap::Args)]
#[command(
    after_help = "Examples:\n  trivet incr counters visits\n  trivet incr counters credit -3\n  trivet incr counters stock -1 --min 0\n  trivet incr counters logins:u-7 --max 5 --ttl 1m"
)]
pub struct Incr {
    /// Name of the table
    table: String,
    /// The key
    #[arg(allow_negative_numbers = true)]
    key: String,
    /// Number to add; may be negative
    #[arg(default_value_t = 1, allow_negative_numbers = true)]
    by: i64,
    /// Lowest allowed sum; for example, `-1 --min 0` takes one from a stock only if it is not empty
    #[arg(long, value_name = "N", allow_negative_numbers = true)]
    min: Option<i64>,
    /// Highest allowed sum
    #[arg(long, value_name = "N", allow_negative_numbers = true)]
    max: Option<i64>,
    /// Time to live, if this command creates the key; an existing key keeps its expiry
    #[arg(long, value_name = "DURATION", value_parser = time::parse_duration)]
    ttl: Option<Duration>,
    /// The key is given as hex digits
    #[arg(long)]
    hex: bool,
}

/// Runs `incr`.
pub async fn incr(args: Incr, global: &Global) -> Ended {
    let key = text::argument(&args.key, args.hex).map_err(Stop::usage)?;
    let counter = Counter { min: args.min, max: args.max, ttl: args.ttl };
    let answer = global.connect().await?.table(&*args.table).increment_with(key, args.by, counter).await?;
    if answer.body.applied || global.json() {
        return show(&answer, "", global);
    }

    let current = answer.body.observed.as_ref().and_then(|observed| observed.current.as_ref());
    let held = current.map_or("absent".to_owned(), |current| text::show(&current.value));
    let beyond = match (args.min, args.max) {
        (Some(min), Some(max)) => format!("outside {min} to {max}"),
        (Some(min), None) => format!("below {min}"),
        (None, max) => format!("above {}", max.unwrap_or(i64::MAX)),
    };
    say!("not applied: the sum would be {beyond}; the value is {held}");
    Ok(Exit::NotFound)
}

/// Sends one operation and prints its outcome.
async fn write(table: &str, operation: Operation, label: &str, global: &Global) -> Ended {
    let write = Batch { request: None, conditions: Vec::new(), operations: vec![operation] };
    show(&global.connect().await?.table(table).batch(write).await?, label, global)
}

/// Prints the outcome of a write: after an increment the sum, otherwise the text `label` and the version.
pub fn show(answer: &Answer<Outcome>, label: &str, global: &Global) -> Ended {
    let outcome = &answer.body;
    if global.json() {
        say!("{}", render::outcome_json(answer));
    } else if let Some(Some(integer)) = outcome.integers.first() {
        say!("{integer}");
    } else {
        say!("{label} {}", outcome.timestamp);
    }
    Ok(if outcome.applied { Exit::Ok } else { Exit::NotFound })
}
