//! `trivet snapshot`: a version at which several tables can be read together.

use crate::common::exit::{Ended, Exit};
use crate::common::global::Global;
use crate::common::time;

/// Prints a version at which several tables can be read together, with --as-of.
///
/// At this version, the tables contain every write that was acknowledged before the command started. It stays readable
/// for the history window of each table.
#[derive(Clone, Debug, clap::Args)]
#[command(
    after_help = "Examples:\n  trivet snapshot\n  at=$(trivet snapshot stock orders)\n  trivet export stock stock.jsonl --as-of $at"
)]
pub struct Args {
    /// Names of the tables [default: all tables, without views]
    tables: Vec<String>,
}

/// Runs `snapshot`.
pub async fn run(args: Args, global: &Global) -> Ended {
    let tables: Vec<&str> = args.tables.iter().map(String::as_str).collect();
    let version = global.connect().await?.snapshot(&tables).await?;
    if global.json() {
        say!("{}", serde_json::json!({"version": version.to_string(), "time": time::show_time_ms(version.millis())}));
    } else {
        say!("{version}");
    }
    Ok(Exit::Ok)
}
