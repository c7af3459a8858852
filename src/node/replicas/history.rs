//! Decides how much history a shard keeps beyond the window of its table.
//!
//! Backups, links and the mirror of a primary can do without their history, so it yields to a nearly full disk. A
//! cluster that is no primary keeps its history in any case: reads, a promotion and a rejoin need the state at the cut.
//!
//! The leaders of a mirror also keep their recent changes in memory. A promotion then finds the changes after the cut
//! without reading all keys, and so does the first round after a switch.

use trivet_base::catalog::Directory;
use trivet_base::runtime::Instant;
use trivet_base::types::{TableId, Timestamp};
use trivet_shard::Shard;

use super::Host;

/// Runs the regular maintenance of a shard.
pub(super) async fn maintain(host: &Host, directory: &Directory, shard: &Shard, deadline: Instant) {
    let table = shard.state().table;
    let wall_ms = host.member.clock().wall_ms();
    let has_space = || host.fitness.space().is_enough_on(shard.group().status().voters.into_values());
    let held = directory.held_from(table, wall_ms).filter(|_| has_space());

    let horizon_max = match directory.mirror().filter(|_| directory.has_mirrored_rows(table)) {
        // After a restart, the catalog cache is empty at first.
        None if directory.revision() == Timestamp::ZERO => Timestamp::ZERO,
        Some(_) if has_unknown_claim(directory, table, shard) => Timestamp::ZERO,
        Some(row) if !row.is_primary() || has_space() => row.held_from(wall_ms),
        _ => Timestamp::MAX,
    };

    if let Some(row) = directory.feeding_mirror(table).filter(|row| row.role.reads_at_cut() && shard.is_leader()) {
        shard.hold_recent_changes(row.keep_from);
    }

    // A view can begin at the cut of a link at any time. A running link renews it, and a stopped one adds no history.
    let link_cut = shard.state().feeds.cut().filter(|_| directory.feeding_link(table).is_some());
    shard.maintain_up_to(link_cut.map_or(horizon_max, |cut| cut.min(horizon_max)), held, deadline).await;
}

/// Whether the claim of a shard shows that the cluster may have a newer role than `directory` says.
pub(crate) fn has_unknown_claim(directory: &Directory, table: TableId, shard: &Shard) -> bool {
    let is_unknown = |(link, revision)| directory.revision() < revision && directory.fed_by(table) != Some(link);
    directory.mirror().is_some() && shard.claimant().is_some_and(is_unknown)
}
