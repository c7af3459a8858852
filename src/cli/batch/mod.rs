//! `trivet batch`: applies several operations atomically. All keys must have the same tag (the part in braces) or, in a
//! range table, the same group (the part before the delimiter). `transact` has no such limit.
//!
//! The input of both commands is a file of JSON lines (`file`, `line`). The operations are applied only if all
//! conditions in the file hold.

mod file;
mod line;
pub mod transact;

use std::path::PathBuf;

use self::file::{BatchFile, FileForm};
use crate::common::exit::{Ended, Exit};
use crate::common::global::Global;
use crate::common::limits::DryRun;
use crate::common::text;

/// Applies several operations on keys with the same tag (or in the same group) atomically
///
/// FILE contains one JSON object per line, either a condition ("if") or an operation:
///
///   {"if": KEY, "version": "N"}   or "value": "V", "absent": true, "present": true
///   {"if": KEY, "field": "a.b", ">=": 5}   or "=", "!=", "<", "<=", ">", "absent", "present"
///   {"put": KEY, "value": "V"}    or a JSON value; optionally "ttl": "30m"
///   {"delete": KEY}
///   {"increment": KEY, "by": 5}   optionally "min": 0, "max": 9, "ttl": "30m"
///   {"patch": KEY, "remove": ["c"], "set": {"a.b": 1}, "add": {"d": 2.50}}
///   {"expire": KEY, "ttl": "30m"}   or "ttl": "never"
///   {"rollback": KEY, "to": "N"}
///
/// The operations are applied only if all conditions hold. Otherwise the command changes nothing,
/// prints the condition that failed and exits with 3.
#[derive(Clone, Debug, clap::Args)]
#[command(verbatim_doc_comment)]
#[command(
    after_help = "Example:\n  trivet batch users - <<END\n  {\"if\": \"{u:42}:cart\", \"present\": true}\n  {\"delete\": \"{u:42}:cart\"}\n  {\"increment\": \"{u:42}:orders\", \"by\": 1}\n  END"
)]
pub struct Args {
    /// Name of the table
    table: String,
    /// File of JSON lines; '-' reads the standard input
    file: PathBuf,
    /// Keys and values are given as hex digits
    #[arg(long)]
    hex: bool,
    /// Check the file and the size of the batch; write nothing
    #[arg(long)]
    dry_run: bool,
}

/// Runs `batch`.
pub async fn run(args: Args, global: &Global) -> Ended {
    let file = BatchFile::read(&args.file, FileForm::Batch, args.hex)?;
    let write = file.write();

    if args.dry_run {
        let conditions = text::count(write.conditions.len(), "condition");
        let operations = text::count(write.operations.len(), "operation");
        DryRun::new(global).check(write).await.map_err(|stop| stop.about(args.file.display()))?;
        say!("{conditions}, {operations}; nothing sent (--dry-run)");
        return Ok(Exit::Ok);
    }

    let answer = global.connect().await?.table(&*args.table).batch(write).await.map_err(|error| file.explain(error))?;
    file.report(&answer, global)
}
