//! Fair shares: how much of a table each node should hold, by its capacity and within the limits of zones.
//!
//! A node's share is proportional to its capacity, within two limits. First, a node holds at most one replica of a
//! shard. Second, the voters of each shard are spread evenly over the zones, which limits how much a zone holds.
//!
//! So shares are computed like water levels. All zones are filled to a common level, except those that reach a limit of
//! their own first. Then the nodes of each zone are filled in the same way.

/// A share that differs from a whole number by less than this counts as that number.
const ROUNDING: f64 = 1e-6;

/// A participant in a division: its weight and its limits.
#[derive(Clone, Copy, Debug)]
pub struct Participant {
    /// The weight: without limits, the participants get parts in this proportion.
    pub capacity: f64,
    /// The least that the participant gets.
    pub least: f64,
    /// The most that the participant gets.
    pub most: f64,
}

/// Divides `total` in proportion to the capacities, as far as the limits allow. If no division within the limits
/// reaches `total`, all participants get their least or all get their most.
pub fn fill(parts: &[Participant], total: f64) -> Vec<f64> {
    let at_level = |part: &Participant, level: f64| (level * part.capacity).clamp(part.least, part.most);
    let sum = |level: f64| parts.iter().map(|part| at_level(part, level)).sum::<f64>();

    // `sum` grows linearly with the level, except where a participant reaches one of its limits.
    let mut levels: Vec<f64> = parts
        .iter()
        .filter(|part| part.capacity > 0.0)
        .flat_map(|part| [part.least / part.capacity, part.most / part.capacity])
        .collect();
    levels.sort_by(f64::total_cmp);

    let above = levels.partition_point(|&level| sum(level) < total);
    let level = match (above.checked_sub(1).map(|below| levels[below]), levels.get(above)) {
        (Some(below), Some(&above)) => {
            let low = sum(below);
            let high = sum(above);
            if high > low { below + (above - below) * (total - low) / (high - low) } else { above }
        }
        (None, Some(&level)) | (Some(level), None) => level,
        (None, None) => 0.0,
    };

    parts.iter().map(|part| at_level(part, level)).collect()
}

/// The range of replica counts that are close enough to a fair share.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Band {
    /// A node with fewer replicas has too few.
    pub low: u64,
    /// A node with more replicas has too many.
    pub high: u64,
}

impl Band {
    /// The range from the share rounded down to the share rounded up. It also includes all numbers that differ from the
    /// share by at most `tolerance`, a fraction of the share.
    pub fn around(share: f64, tolerance: f64) -> Band {
        let down = (share + ROUNDING).floor();
        let up = (share - ROUNDING).ceil();
        Band {
            low: down.min((share * (1.0 - tolerance) - ROUNDING).ceil()).max(0.0) as u64,
            high: up.max((share * (1.0 + tolerance) + ROUNDING).floor()) as u64,
        }
    }

    /// By how much a number is outside the band.
    pub fn distance(self, count: u64) -> u64 {
        self.low.saturating_sub(count) + count.saturating_sub(self.high)
    }

    /// How the distance changes if the node gives one replica away.
    fn giving(self, count: u64) -> i64 {
        if count > self.high { -1 } else { i64::from(count <= self.low) }
    }

    /// How the distance changes if the node gets one more replica.
    fn taking(self, count: u64) -> i64 {
        if count < self.low { -1 } else { i64::from(count >= self.high) }
    }
}

/// How the sum of the distances changes if `from` gives one replica to `to`. Each argument is a node's band and its
/// number of replicas.
pub fn change(from: (Band, u64), to: (Band, u64)) -> i64 {
    from.0.giving(from.1) + to.0.taking(to.1)
}

/// A node that shares in the replicas of a table.
#[derive(Clone, Copy, Debug)]
pub struct Sharer {
    /// The node's position among the cluster's nodes.
    pub node: usize,
    /// The position of the node's zone in [`TableTotals::fixed`].
    pub zone: usize,
    /// The node's weight within its zone.
    pub capacity: u64,
}

/// A table whose replicas are divided among nodes.
#[derive(Clone, Debug, Default)]
pub struct TableTotals {
    /// The table's number of shards.
    pub shards: u64,
    /// Number of replicas to divide.
    pub replicas: u64,
    /// The limits for each zone, if the table is spread evenly over the zones: a zone has at least `low` voters and at
    /// most `high` replicas of the table.
    pub zone: Band,
    /// For each zone, the number of replicas there that are not moved.
    pub fixed: Vec<u64>,
}

/// Writes the share of each sharer to its node's position in `shares`. The other positions keep their values.
pub fn divide(whole: &TableTotals, sharers: &[Sharer], shares: &mut [f64]) {
    let node_most = whole.shards as f64;
    let mut zones = vec![Participant { capacity: 0.0, least: 0.0, most: 0.0 }; whole.fixed.len()];
    for sharer in sharers {
        let zone = &mut zones[sharer.zone];
        zone.capacity += sharer.capacity as f64;
        zone.most += node_most;
    }
    for (zone, &fixed) in zones.iter_mut().zip(&whole.fixed) {
        zone.most = zone.most.min(whole.zone.high.saturating_sub(fixed) as f64);
        zone.least = zone.most.min(whole.zone.low.saturating_sub(fixed) as f64);
    }
    let by_zone = fill(&zones, whole.replicas as f64);

    // Divide each zone's part among its nodes.
    let mut members: Vec<Vec<Sharer>> = vec![Vec::new(); zones.len()];
    for sharer in sharers {
        members[sharer.zone].push(*sharer);
    }
    for (members, total) in members.iter().zip(by_zone) {
        let part = |sharer: &Sharer| Participant { capacity: sharer.capacity as f64, least: 0.0, most: node_most };
        let parts: Vec<Participant> = members.iter().map(part).collect();
        for (sharer, share) in members.iter().zip(fill(&parts, total)) {
            shares[sharer.node] = share;
        }
    }
}

#[cfg(test)]
mod tests {
    use proptest::collection::vec;
    use proptest::prelude::*;

    use super::*;

    fn shares(zones: &[usize], shards: u64, replication: u64) -> Vec<f64> {
        let count = zones.iter().max().map_or(0, |last| last + 1);
        let sharers: Vec<Sharer> =
            zones.iter().enumerate().map(|(node, &zone)| Sharer { node, zone, capacity: 1 }).collect();
        let whole = TableTotals {
            shards,
            replicas: shards * replication,
            zone: Band {
                low: shards * (replication / count as u64),
                high: shards * replication.div_ceil(count as u64),
            },
            fixed: vec![0; count],
        };
        let mut shares = vec![0.0; zones.len()];
        divide(&whole, &sharers, &mut shares);
        shares
    }

    #[test]
    fn fair_shares_of_nodes_account_for_spreading_replicas_over_zones() {
        assert_eq!(shares(&[0, 0, 0, 0], 20, 3), [15.0; 4]);
        // As many zones as replicas: each zone holds every shard once.
        assert_eq!(shares(&[0, 1, 1, 2, 2], 40, 3), [40.0, 20.0, 20.0, 20.0, 20.0]);
        // More zones than replicas: capacity decides.
        assert_eq!(shares(&[0, 1, 1, 2, 2, 3], 20, 3), [10.0; 6]);
        // There are two zones for three replicas, and one of the zones has only one node.
        assert_eq!(shares(&[0, 1, 1], 10, 3), [10.0, 10.0, 10.0]);
        assert_eq!(shares(&[0, 1, 1, 1, 1], 12, 3), [12.0, 6.0, 6.0, 6.0, 6.0]);
    }

    #[test]
    fn replica_counts_within_rounding_or_tolerance_of_the_fair_share_are_balanced() {
        assert_eq!(Band::around(6.0, 0.0), Band { low: 6, high: 6 });
        assert_eq!(Band::around(4.8, 0.1), Band { low: 4, high: 5 });
        assert_eq!(Band::around(58.8, 0.1), Band { low: 53, high: 64 });
        assert_eq!(Band::around(0.3, 0.1), Band { low: 0, high: 1 });
        assert_eq!(Band::around(0.0, 0.1), Band { low: 0, high: 0 });
    }

    proptest! {
        #[test]
        fn shares_are_proportional_to_capacity_within_their_lower_and_upper_limits(
            bounds in vec((1u32..5, 0u32..20, 0u32..20), 1..8),
            part in 0.0f64..=1.0,
        ) {
            let parts: Vec<Participant> = bounds
                .iter()
                .map(|&(capacity, least, more)| Participant {
                    capacity: capacity.into(),
                    least: least.into(),
                    most: (least + more).into(),
                })
                .collect();
            let least: f64 = parts.iter().map(|part| part.least).sum();
            let most: f64 = parts.iter().map(|part| part.most).sum();
            let total = least + part * (most - least);
            let filled = fill(&parts, total);
            prop_assert!((filled.iter().sum::<f64>() - total).abs() < 1e-6, "{filled:?} is not {total}");
            // If one participant gets less for its capacity than another, it is at its upper limit, or the other one is
            // at its lower limit.
            for (one, got) in parts.iter().zip(&filled) {
                prop_assert!((one.least..=one.most).contains(got));
                for (other, more) in parts.iter().zip(&filled) {
                    let less = got / one.capacity + 1e-6 < more / other.capacity;
                    prop_assert!(!less || *got == one.most || *more == other.least);
                }
            }
        }

        #[test]
        fn the_calculated_effect_of_a_move_matches_the_change_in_imbalance(
            low in 0u64..5, width in 0u64..3, count in 1u64..9, other_low in 0u64..5, other_width in 0u64..3,
            other in 0u64..9,
        ) {
            let (from, to) = (Band { low, high: low + width }, Band { low: other_low, high: other_low + other_width });
            let before = from.distance(count) + to.distance(other);
            let after = from.distance(count - 1) + to.distance(other + 1);
            prop_assert_eq!(change((from, count), (to, other)), after as i64 - before as i64);
        }
    }
}
