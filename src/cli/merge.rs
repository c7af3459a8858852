//! The command `shard merge`, which merges two adjacent shards.

use trivet_base::runtime::{Attempts, Clock};
use trivet_base::types::{Reason, ShardId};
use trivet_client::Client;

use super::render;
use super::shard::{POLL_EVERY, table_of};
use crate::common::exit::{Ended, Exit};
use crate::common::global::Global;
use crate::common::rights;
use crate::common::wait::{WaitArgs, describe_wait};

/// Merges a shard with the adjacent shard on its right while both serve. Data is copied only if replicas of the right
/// shard must first move to the nodes of the left one.
///
/// The left shard gets the range of the right shard, which is then removed. The command returns once the merge is
/// requested; the merge continues in the cluster even if the command is stopped. If a replica fails during the merge,
/// the cluster aborts it. With --wait the command returns when the merge is done, and requests it again if it was
/// aborted.
#[derive(Clone, Debug, clap::Args)]
#[command(
    after_help = "Examples:\n  trivet shard merge 3 7 --wait 1m\n  trivet shard merge 3 7 --dry-run\n\n`trivet shard list` shows which shards own adjacent ranges."
)]
#[command(mut_arg(
    "wait",
    describe_wait("Wait up to this long until the merge is done; exits with 4 if it takes longer", None)
))]
pub struct Merge {
    /// Id of the left shard, as shown by `shard list`
    left: u64,
    /// Id of the adjacent shard on its right
    right: u64,
    #[command(flatten)]
    wait: WaitArgs,
    /// Show what would be done; change nothing
    #[arg(long, conflicts_with_all = ["wait", "timeout"])]
    dry_run: bool,
}

/// Runs `shard merge`.
pub async fn run(args: &Merge, client: &Client, global: &Global) -> Ended {
    if args.wait.limit().is_some() {
        rights::require_monitor(client).await?;
    }

    let left = ShardId(args.left);
    let right = ShardId(args.right);
    let mut shard = client.admin().merge_shards(left, right, args.dry_run).await?;

    let mut done = false;
    if let Some(timeout) = args.wait.limit() {
        let mut attempts = Attempts::within(&Clock::system(), timeout, POLL_EVERY);
        loop {
            // Request the merge again in every round, because the cluster aborts a merge if a replica fails during it.
            // For a running merge, the repeated request changes nothing. `UnknownShard` means that the merge is done
            // and the right shard no longer exists. All other errors are temporary, for example while a leadership is
            // being transferred.
            let again = client.admin().within(global.deadline).merge_shards(left, right, false).await;
            if again.is_err_and(|error| error.reason == Reason::UnknownShard)
                && let Ok(seen) = client.admin().within(global.deadline).shard(left).await
            {
                done = true;
                shard = seen;
            }
            if done || !attempts.wait_for_next().await {
                break;
            }
        }
    }

    let table = table_of(client, &shard.table).await?;
    if global.json() {
        let shard = render::shard_json(table.as_ref(), &shard);
        say!("{}", serde_json::json!({"shard": shard, "right": args.right, "done": done, "dry_run": args.dry_run}));
    } else {
        let owned = table.as_ref().map_or_else(String::new, |table| render::owned(table, &shard));
        let left = args.left;
        let right = args.right;
        if args.dry_run {
            say!("shard {left} would absorb shard {right} and own {owned}");
        } else if done {
            say!("shard {left} has absorbed shard {right} and owns {owned}");
        } else {
            say!("shard {left} is absorbing shard {right}; `trivet shard list` shows the result");
        }
    }
    Ok(if args.wait.limit().is_some() && !done { Exit::Unavailable } else { Exit::Ok })
}
