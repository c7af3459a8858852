//! `view verify`: compares a view with its sources.
//!
//! `verify` asks for the whole view in one call, so that each leader reads the sources once. It makes a call for each
//! shard that this leaves without a result. A split or merge during the comparison gives a shard a new range and epoch.
//! So `verify` continues until it has compared every shard at its current epoch.

use std::collections::BTreeMap;
use std::time::Duration;

use indicatif::ProgressBar;
use trivet_base::types::{Epoch, Error, Reason, ShardId};
use trivet_client::Client;
use trivet_wire::admin::{ViewState, ViewVerification};

use super::progress::bar;
use super::table_of_view;
use crate::common::exit::{Ended, Exit, Stop};
use crate::common::global::Global;
use crate::render::{self, ShardComparison};

/// Deadline of one call. It is the longest that nodes accept.
const VERIFY_TIME: Duration = Duration::from_secs(600);
/// Maximum number of rounds in which `verify` compares shards. Each round compares only the shards that were split or
/// merged during the previous one, so a few rounds are enough.
const ROUNDS_MAX: usize = 10;

/// Compares every row of a view with its sources, at one consistent point in time, while writes continue.
///
/// Exits with 6 if rows differ. With --repair it repairs them and compares their shards again; it then exits with 0 if
/// nothing differs any more, and with 6 otherwise. The cluster runs the same comparison automatically before a new view
/// becomes READY.
///
/// The output counts three kinds of differences. Missing: the sources give a row that the view lacks. Invented: the
/// view has a row that the sources do not give. Other: the row has different content. The row counts include internal
/// rows that reads do not show. Bad documents, which the view cannot use, are listed too, but they are not differences.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "Examples:\n  trivet view verify orders_by_user\n  trivet view verify orders_by_user --repair")]
pub struct Verify {
    /// Name of the view
    name: String,
    /// Repair the rows that differ
    #[arg(long)]
    repair: bool,
}

/// Runs `view verify`.
pub async fn verify(args: &Verify, global: &Global) -> Ended {
    let client = global.connect().await?;
    let bar = bar();
    let findings = compare(&client, args, &bar).await;
    let findings = match findings {
        Ok(findings) => findings,
        Err(stop) => {
            bar.finish_and_clear();
            return Err(stop);
        }
    };
    let left = match args.repair {
        true => Some(compare_repaired(&client, args, &findings, &bar).await),
        false => None,
    };
    bar.finish_and_clear();
    let left = left.transpose()?;

    if global.json() {
        say!("{}", render::verification_json(&args.name, &findings, left.as_deref()));
    } else {
        say_text!("{}", render::verification(&args.name, &findings, left.as_deref()));
    }

    // The result of the comparison is valid without the state, so an error here does not fail the command.
    if client.admin().view(&args.name).await.is_ok_and(|view| view.state == ViewState::Paused) {
        eprintln!(
            "warning: view {0} is paused and was compared at the versions that it has applied; its sources may have \
             newer changes, which `trivet view resume {0}` applies",
            args.name
        );
    }

    let differ = left.as_ref().unwrap_or(&findings).iter().any(|finding| finding.check.differing() > 0);
    Ok(if differ { Exit::Mismatch } else { Exit::Ok })
}

/// Compares every shard of a view with the view's sources.
async fn compare(client: &Client, args: &Verify, bar: &ProgressBar) -> Ended<Vec<ShardComparison>> {
    let admin = client.admin().within(VERIFY_TIME);
    let mut seen: Vec<(ShardId, Epoch)> = Vec::new();
    let mut findings: Vec<ShardComparison> = Vec::new();

    for _ in 0..ROUNDS_MAX {
        let shards = table_of_view(client, &args.name).await?.shards;
        let new: Vec<_> = shards.iter().filter(|shard| !seen.contains(&(shard.id, shard.epoch))).collect();
        if new.is_empty() {
            return Ok(findings);
        }

        // Only the first round asks for the whole view. Later rounds have only the shards that have changed.
        bar.set_length((seen.len() + new.len()) as u64);
        let mut results =
            if seen.is_empty() && new.len() > 1 { compare_at_once(client, args, bar).await? } else { BTreeMap::new() };

        for shard in new {
            bar.set_message(format!("shard {}", shard.id.0));
            seen.push((shard.id, shard.epoch));
            let compared = match results.remove(&shard.id) {
                Some(check) => Ok(check),
                None => admin.verify_view(&args.name, Some(shard.id), args.repair).await,
            };
            match compared {
                Ok(check) => {
                    // A shard is compared again after a split or merge. If the first comparison found differences, the
                    // report keeps them.
                    findings.retain(|before| before.shard != shard.id || before.check.differing() > 0);
                    findings.push(ShardComparison { shard: shard.id, check });
                }
                // The shard was merged into the adjacent one. That one has a new epoch now, so the next round compares
                // it.
                Err(error) if error.reason == Reason::UnknownShard => {}
                Err(error) => return Err(Stop::from(error).about(format!("shard {}", shard.id.0))),
            }
            bar.inc(1);
        }
    }

    let text = format!("the shards of {} kept changing during the comparison; try again", args.name);
    Err(Error::new(Reason::Conflict, text).into())
}

/// Compares all shards in one call. Returns no results if that does not end within the deadline.
async fn compare_at_once(
    client: &Client,
    args: &Verify,
    bar: &ProgressBar,
) -> Ended<BTreeMap<ShardId, ViewVerification>> {
    bar.set_message("all shards");
    match client.admin().within(VERIFY_TIME).verify_view(&args.name, None, args.repair).await {
        Ok(found) => Ok(found.shards.into_iter().collect()),
        Err(error) if matches!(error.reason, Reason::DeadlineExceeded | Reason::ResultUndetermined) => {
            Ok(BTreeMap::new())
        }
        Err(error) => Err(error.into()),
    }
}

/// After a repair, compares again the shards that had differing rows.
async fn compare_repaired(
    client: &Client,
    args: &Verify,
    findings: &[ShardComparison],
    bar: &ProgressBar,
) -> Ended<Vec<ShardComparison>> {
    let admin = client.admin().within(VERIFY_TIME);
    let mut shards: Vec<ShardId> = findings.iter().filter(|f| f.check.differing() > 0).map(|f| f.shard).collect();
    shards.sort_unstable();
    shards.dedup();
    bar.set_length(bar.position() + shards.len() as u64);

    let mut left = Vec::with_capacity(shards.len());
    for shard in shards {
        bar.set_message(format!("shard {} again", shard.0));
        match admin.verify_view(&args.name, Some(shard), false).await {
            Ok(check) => left.push(ShardComparison { shard, check }),
            // Another shard has absorbed this one, so the list of shards has changed.
            Err(error) if error.reason == Reason::UnknownShard => {
                return compare(client, &Verify { repair: false, ..args.clone() }, bar).await;
            }
            Err(error) => {
                let text = format!("shard {} was repaired, but could not be compared again", shard.0);
                return Err(Stop::from(error).about(text));
            }
        }
        bar.inc(1);
    }
    Ok(left)
}
