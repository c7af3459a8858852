//! Compares the replicas of the shards that this node leads, one piece at a time.
//!
//! The leader marks a log position, reads a piece of its own replica at this position, and requests the checksums of
//! the same keys from the other members. Each piece has its own mark, so no storage snapshot stays open for long. The
//! leader acts on a difference only if the next comparison of the piece has the same result.

use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use trivet_base::runtime::random_u64;
use trivet_base::types::{Error, Reason, Result};
use trivet_raft::Status;
use trivet_shard::Shard;

use super::answering::{DiffersAsk, PieceAnswer, PieceAsk};
use super::pace::PIECE_WEIGHT_MAX;
use super::verdict::{PieceVerdict, ReplicaChecksum, judge};
use super::{CheckOptions, Checks, IDLE_WAIT, metrics};
use crate::peers::ask::ASK_TIMEOUT;

/// Maximum number of comparisons of one piece in a row.
const TRIES_MAX: usize = 4;

/// Compares pieces without end.
pub(super) async fn run(checks: &Checks) {
    loop {
        if let Some(shard) = next_due_shard(checks) {
            let Err(error) = check_piece(checks, &shard).await else { continue };
            tracing::debug!(shard = %shard.id(), %error, "cannot compare the replicas now");
            let now = checks.member.clock().now();
            checks.schedule.lock().progress_of(shard.id(), now).postpone(now);
        }
        checks.pause(IDLE_WAIT).await;
    }
}

/// The shard whose turn it is, if one is due.
fn next_due_shard(checks: &Checks) -> Option<Arc<Shard>> {
    let member = &checks.member;
    let CheckOptions { percent, every } = checks.options();
    let directory = member.directory();
    let has_disk = checks.fitness.check_disk().is_ok();
    let can_compare = |shard: &Shard| {
        let row = || directory.serving(shard.id());
        has_disk && shard.is_leader() && row().is_some_and(|row| row.replicas.len() > 1 && !row.is_changing())
    };

    let hosted = if percent > 0 { member.replicas().of_tables() } else { Vec::new() };
    let hosted = hosted.iter().map(|shard| (shard.id(), can_compare(shard))).collect();
    let next = checks.schedule.lock().next(&hosted, every, member.clock().now());
    member.replicas().get(next?)
}

/// Compares the next piece of a shard, and notifies the replicas that differ.
async fn check_piece(checks: &Checks, shard: &Shard) -> Result<()> {
    let id = shard.id();
    let epoch = shard.epoch();
    let status = shard.group().status();
    let clock = checks.member.clock();

    let from = checks.schedule.lock().progress_of(id, clock.now()).from.clone();
    let mut ask = PieceAsk { shard: id, name: 0, from, until: None };
    let mut suspected = None;
    for _ in 0..TRIES_MAX {
        let answers = collect_checksums(checks, shard, &status, &mut ask).await?;
        checks.pause(answers.iter().map(|answer| answer.pause).max().unwrap_or(Duration::ZERO)).await;

        // The verdict needs one stable set of voters.
        let has_changed = shard.epoch() != epoch || shard.group().status().members_at != status.members_at;
        if has_changed || status.joint || checks.options().percent == 0 {
            break;
        }

        // A replica has read less than the piece, so all repeat with its shorter range.
        if let Some(shortest) = answers.iter().filter_map(|answer| answer.stopped_at.as_ref()).min() {
            ask.until = Some(shortest.clone());
            continue;
        }

        let ballot = |&PieceAnswer { replica, sum, .. }: &PieceAnswer| ReplicaChecksum {
            replica,
            is_voter: status.voters.contains_key(&replica),
            sum,
        };
        let verdict = judge(status.voters.len(), &answers.iter().map(ballot).collect::<Vec<_>>());
        if matches!(verdict, PieceVerdict::Outvoted(_) | PieceVerdict::Disputed) {
            ::metrics::counter!(metrics::DIFFERENCES).increment(1);

            // A difference counts only if the next comparison confirms it.
            if suspected.replace(verdict.clone()).as_ref() != Some(&verdict) {
                continue;
            }
            tracing::error!(shard = %id, ?verdict, "the checksums of the replicas differ");
        }

        let mut notified = Ok(());
        if let PieceVerdict::Outvoted(replicas) = &verdict {
            for &replica in replicas {
                let Some(node) = status.node_of(replica) else { continue };
                notified =
                    notified.and(checks.member.peers().ask(node, &DiffersAsk { shard: id, replica, epoch }).await);
            }
        }

        // If a notification is lost, the pass repeats this piece.
        let next = if notified.is_ok() { ask.until } else { Some(ask.from) };
        checks.schedule.lock().progress_of(id, clock.now()).advance(&verdict, epoch, next, clock.now());
        return notified;
    }

    Err(Error::new(Reason::Conflict, "the shard has changed during the comparison"))
}

/// Marks a log position, and returns the checksums of the members that answer. First shortens the piece to what the
/// leader reads at once.
async fn collect_checksums(
    checks: &Checks,
    shard: &Shard,
    status: &Status,
    ask: &mut PieceAsk,
) -> Result<Vec<PieceAnswer>> {
    let member = &checks.member;
    let deadline = member.clock().now() + ASK_TIMEOUT;
    ask.name = random_u64();
    shard.note_checksum(ask.name, deadline).await?;

    let mut own = checks.read_piece(ask.clone(), PIECE_WEIGHT_MAX, deadline).await?;
    ask.until = own.stopped_at.take().or(ask.until.take());

    let ask = &*ask;
    let index = own.index;
    let mut requests = Vec::new();
    for (&replica, &node) in status.voters.iter().chain(&status.learners) {
        if node != member.id() && member.is_alive(node) {
            requests.push(async move {
                let answer = member.peers().ask_often(node, ask, 2 * ASK_TIMEOUT).await.ok().flatten();
                answer.filter(|answer| (answer.replica, answer.index) == (replica, index))
            });
        }
    }
    Ok(join_all(requests).await.into_iter().flatten().chain([own]).collect())
}
