//! `trivet transact`: applies operations on any keys of any tables atomically, and puts jobs with them.

use std::path::PathBuf;

use trivet_base::runtime::{Clock, random_u64};
use trivet_base::types::{RequestId, Transaction};

use super::file::{BatchFile, FileForm};
use crate::common::exit::Ended;
use crate::common::global::Global;

/// Applies operations on any keys of any tables atomically
///
/// FILE contains one JSON object per line. Conditions and operations are those of `trivet batch`,
/// each with its "table". A line can also put a job:
///
///   {"table": TABLE, "if": KEY, "field": "price", "=": 12.50}
///   {"table": TABLE, "increment": KEY, "by": -1, "min": 0}
///   {"queue": QUEUE, "job": KEY, "body": "B"}   optionally "after": "10m", "attempts": 3, "priority": 5
///
/// If a condition does not hold, a sum is beyond its bounds or a queue knows the job, the command
/// changes nothing, prints the line and exits with 3.
#[derive(Clone, Debug, clap::Args)]
#[command(verbatim_doc_comment)]
#[command(
    after_help = "Example:\n  trivet transact - <<END\n  {\"table\": \"stock\", \"increment\": \"p-1\", \"by\": -1, \"min\": 0}\n  {\"table\": \"carts\", \"delete\": \"user-42\"}\n  {\"queue\": \"mails\", \"job\": \"o-17\"}\n  END"
)]
pub struct Args {
    /// File of JSON lines; '-' reads the standard input
    file: PathBuf,
    /// Keys and values are given as hex digits
    #[arg(long)]
    hex: bool,
    /// A repeat of the same file with this id has no second effect, for 15 minutes: the time in ms since 1970, '-', and any name
    #[arg(long, visible_alias = "request", value_name = "ID", value_parser = parse_id)]
    request_id: Option<WrittenRequestId>,
}

/// A request id as the user writes it.
#[derive(Clone, Debug)]
struct WrittenRequestId {
    issued_ms: u64,
    name: String,
}

impl WrittenRequestId {
    /// The name becomes a number by FNV-1a, which is the same in every build.
    fn request(&self) -> RequestId {
        let step = |hash: u64, byte: u8| (hash ^ u64::from(byte)).wrapping_mul(0x0100_0000_01b3);
        let client = self.name.bytes().fold(0xcbf2_9ce4_8422_2325, step);
        RequestId { client, sequence: 0, issued_ms: self.issued_ms }
    }
}

fn parse_id(text: &str) -> Result<WrittenRequestId, String> {
    let parts = text.split_once('-').and_then(|(time, name)| Some((time.parse::<u64>().ok()?, name)));
    match parts {
        Some((issued_ms, name)) if issued_ms > 0 && !name.is_empty() => {
            Ok(WrittenRequestId { issued_ms, name: name.to_owned() })
        }
        _ => {
            Err("write the time in milliseconds since 1970, '-' and a name, such as $(date +%s000)-cart-17".to_owned())
        }
    }
}

/// Runs `transact`.
pub async fn run(args: Args, global: &Global) -> Ended {
    let file = BatchFile::read(&args.file, FileForm::Transaction, args.hex)?;
    let client = global.connect().await?;
    let mut jobs = Vec::new();
    for (queue, job) in &file.jobs {
        jobs.push((client.queue(queue)?, job.clone()));
    }

    // The command chooses the id itself, so that it can print the id if the outcome is unknown.
    let fresh = || WrittenRequestId { issued_ms: Clock::system().wall_ms(), name: format!("{:016x}", random_u64()) };
    let id = args.request_id.unwrap_or_else(fresh);
    let transaction = Transaction { request: Some(id.request()), ..file.transaction.clone() };

    let answer = client.commit_with_jobs(transaction, &jobs).await.map_err(|error| {
        let is_open = error.kind().leaves_open();
        let mut stop = file.explain(error);
        if is_open {
            stop.message +=
                &format!("; to find out, repeat the command with --request-id {}-{}", id.issued_ms, id.name);
        }
        stop
    })?;
    file.report(&answer, global)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_request_id_is_a_time_and_a_name() {
        let id = parse_id("1700000000000-a").expect("an id").request();
        assert_eq!(id, RequestId { client: 0xaf63_dc4c_8601_ec8c, sequence: 0, issued_ms: 1_700_000_000_000 });
        assert_eq!(parse_id("5-cart-17").expect("an id").name, "cart-17");
        for wrong in ["cart-17", "17", "17-", "0-a"] {
            assert!(parse_id(wrong).is_err(), "{wrong}");
        }
    }
}
