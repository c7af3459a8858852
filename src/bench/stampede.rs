//! `trivet bench stampede`: many callers read one key just after its entry in the near cache has expired.

use std::time::Duration;

use futures::future::try_join_all;
use trivet_base::runtime::{Clock, sleep};
use trivet_base::types::ReadLevel;
use trivet_client::Options;

use trivet_cli::common::exit::{Ended, Exit};
use trivet_cli::common::global::Global;

/// The age that the callers allow.
const AGE_MAX: Duration = Duration::from_millis(200);
/// Size of the near cache, in bytes.
const NEAR_BYTES: usize = 1 << 20;

/// Lets many callers read one key at once, just after its entry in the near cache has expired.
///
/// One read fills the cache first. The metric trivet_calls_total of the nodes shows how many reads reach them.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "Example:\n  trivet bench stampede products p-1 --callers 1000")]
pub struct Args {
    /// Name of the table
    table: String,
    /// The key
    key: String,
    /// Number of callers
    #[arg(long, value_name = "N", default_value_t = 1_000)]
    callers: u16,
}

/// Runs `bench stampede`.
pub async fn run(args: &Args, global: &Global) -> Ended {
    let options = Options { deadline: global.deadline, near_cache_bytes: NEAR_BYTES, ..Options::default() };
    let table = global.connect_with(options).await?.table(&*args.table).at(ReadLevel::MaxAge(AGE_MAX));

    // Fill the cache, and let the entry expire.
    table.get(args.key.clone()).await?;
    sleep(AGE_MAX).await;

    let clock = Clock::system();
    let begun = clock.now();
    try_join_all((0..args.callers).map(|_| table.get(args.key.clone()))).await?;
    let ms = (clock.now() - begun).as_secs_f64() * 1e3;

    if global.json() {
        say!("{}", serde_json::json!({"callers": args.callers, "answered_ms": ms}));
    } else {
        say!("{} callers had their answers after {ms:.1} ms", args.callers);
    }
    Ok(Exit::Ok)
}
