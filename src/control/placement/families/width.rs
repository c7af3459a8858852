//! Decides on a family's *width*, the number of its homes.
//!
//! Decisions do not undo each other. A family spreads for a clear gain and gathers for a loss. It gathers only well below
//! the load and the size at which it spreads, and only onto disks with ample space.

use std::time::Duration;

use super::home_map::HomeMap;
use super::survey::Survey;
use crate::placement::carriers::GUESTS_MAX;

/// A home holds about as many bytes as this number of full shards. More would make the repair of a lost node slow,
/// because only the home's other nodes can send the data.
const FULL_SHARDS_PER_HOME: u64 = 64;
/// A home has at most this many shards, so that they can still split on their carrier.
const SHARDS_PER_HOME_MAX: usize = GUESTS_MAX / 2;
/// A family gathers only as far as it could grow by this factor without spreading again.
const HEADROOM: f64 = 4.0 / 3.0;
/// Load spreads a family only if the estimated rate is this many times that of one home.
const GAIN_MIN: f64 = 1.3;
/// A change for load must also raise the estimated rate by this factor.
const STEP_GAIN_MIN: f64 = 1.05;
/// One change for load multiplies the width by this number, if there are enough nodes and that pays.
const GROWTH: usize = 3;
/// A family waits this many observations longer than a shard, whose hot key is known by then.
const HOT_KEY_OBSERVATIONS: u32 = 2;
/// A loss must last this many times as long as the load that splits a shard.
const LOSS_FACTOR: u32 = 3;
/// After a loss, load does not spread the family for `Sizes::merge_after` divided by this number.
const LOSS_PAUSE_DIVISOR: u32 = 6;

/// Why the width should change.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Cause {
    /// The homes or the disks hold too much.
    Size,
    /// A home is hot, and another width is faster.
    Load,
    /// One home would be faster.
    Loss,
    /// The family has long had little load.
    Calm,
}

/// The observations that can change the width.
#[derive(Clone, Debug, Default)]
pub struct WidthHistory {
    /// The change that the last observations called for, as its cause and width, and the number of these observations.
    pending: Option<((Cause, usize), u32)>,
    calm_since: Option<Duration>,
    /// When the family last gathered because of a loss.
    lost_at: Option<Duration>,
}

impl WidthHistory {
    /// Whether a change only waits for further observations.
    pub fn is_deciding(&self) -> bool {
        self.pending.is_some()
    }

    /// Takes one observation into account. Returns the new homes if the width changes.
    pub fn observe(&mut self, homes: &HomeMap, survey: &Survey<'_>) -> Option<HomeMap> {
        let now = survey.situation.now;
        self.calm_since = survey.is_calm.then(|| self.calm_since.unwrap_or(now));

        // All homes would end up on the same nodes, so the drained ones need not be rebuilt first.
        if survey.nodes() <= survey.copies && homes.width() > gathered_width(survey) {
            self.pending = None;
            return Some(homes.resized(gathered_width(survey), survey));
        }
        if !homes.is_reached(survey) {
            return None;
        }

        let before = self.pending.take();
        let (cause, resized) = self.desired_change(homes, survey)?;
        let change = (cause, resized.width());
        let count = 1 + before.filter(|(known, _)| *known == change).map_or(0, |(_, count)| count);

        let usual = survey.situation.sizes.split_observations;
        let needed = match cause {
            Cause::Size | Cause::Calm => usual,
            Cause::Load => usual.saturating_add(HOT_KEY_OBSERVATIONS),
            Cause::Loss => usual.saturating_mul(LOSS_FACTOR),
        };
        if count < needed {
            self.pending = Some((change, count));
            return None;
        }

        if cause == Cause::Loss {
            self.lost_at = Some(now);
        }
        Some(resized)
    }

    fn desired_change(&self, homes: &HomeMap, survey: &Survey<'_>) -> Option<(Cause, HomeMap)> {
        let merge_after = survey.situation.sizes.merge_after;
        let age = |at: Duration| survey.situation.now.saturating_sub(at);
        if let Some(wider) = for_size(homes, survey) {
            return Some((Cause::Size, wider));
        }

        let may_spread = survey.is_hot && self.lost_at.is_none_or(|at| age(at) >= merge_after / LOSS_PAUSE_DIVISOR);
        if may_spread && let Some(faster) = for_load(homes, survey) {
            return Some((Cause::Load, faster));
        }

        let gathered = || {
            let narrower = Some(gathered_width(survey)).filter(|&width| width < homes.width());
            feasible(homes, narrower, survey).next()
        };
        if let Some(since) = self.calm_since {
            return (age(since) >= merge_after).then(gathered)?.map(|gathered| (Cause::Calm, gathered));
        }

        let present = Some(gain(homes, survey)).filter(|&gain| gain < 1.0)?;
        gathered().filter(|gathered| gain(gathered, survey) > present).map(|gathered| (Cause::Loss, gathered))
    }
}

/// The maps with these widths for which there are enough nodes and disk space.
pub fn feasible(
    homes: &HomeMap,
    widths: impl IntoIterator<Item = usize>,
    survey: &Survey<'_>,
) -> impl Iterator<Item = HomeMap> {
    let copies = survey.copies.min(survey.nodes());
    let resized = widths.into_iter().map(|width| homes.resized(width, survey));
    resized.filter(move |map| map.voters.iter().all(|voters| voters.len() >= copies) && map.fits(survey))
}

/// The width of a family without load, once it has gathered.
pub fn gathered_width(survey: &Survey<'_>) -> usize {
    width_for_size(survey, HEADROOM)
}

/// The least width of the family if it were `factor` times as large.
fn width_for_size(survey: &Survey<'_>, factor: f64) -> usize {
    let home_bytes = survey.situation.sizes.split_bytes.saturating_mul(FULL_SHARDS_PER_HOME);
    let for_bytes = (survey.bytes as f64 * factor / home_bytes as f64).ceil() as usize;
    let for_shards = (survey.shards.len() as f64 * factor / SHARDS_PER_HOME_MAX as f64).ceil() as usize;

    // In a small cluster, most nodes would hold most of the family anyway.
    let useful = if survey.separate_homes() > 1 { survey.nodes() } else { 1 };
    for_bytes.min(useful).max(for_shards)
}

/// More homes, if the present ones are too large, or if no node has the space to take a whole one from a filling disk.
fn for_size(homes: &HomeMap, survey: &Survey<'_>) -> Option<HomeMap> {
    let width = homes.width();
    let least = width_for_size(survey, 1.0);
    let is_short = |node: &_| survey.situation.faults.disks.is_short(*node);
    let short: Vec<_> = homes.voters.iter().flatten().copied().filter(is_short).collect();
    if least <= width && short.is_empty() {
        return None;
    }

    let widths = [least.max(width + 1), 2 * width, survey.separate_homes(), survey.nodes()];
    let wider = widths.into_iter().filter(|&wider| wider > width && wider <= survey.nodes().max(least));
    let relieves = |wider: &HomeMap| short.iter().any(|&node| wider.part_on(node) < homes.part_on(node));
    feasible(homes, wider, survey).find(|wider| least > width || relieves(wider))
}

/// The next width that is clearly faster. Separate homes come first, because they have the larger batches.
fn for_load(homes: &HomeMap, survey: &Survey<'_>) -> Option<HomeMap> {
    let needed = gain(homes, survey) * STEP_GAIN_MIN;
    let separate = survey.separate_homes();
    let wider = [separate.min(GROWTH * homes.width()), separate].into_iter().filter(|&width| width > homes.width());

    // After a drain, one home for each node can be fewer than there are.
    let all_nodes = Some(survey.nodes().max(width_for_size(survey, 1.0))).filter(|&width| width != homes.width());
    feasible(homes, wider.chain(all_nodes), survey).find(|map| pays(map, survey) && gain(map, survey) >= needed)
}

/// Whether these homes are clearly faster than one.
pub fn pays(homes: &HomeMap, survey: &Survey<'_>) -> bool {
    // Without nodes for two separate homes, the possible gain is within the error of the estimated costs.
    let is_independent = survey.family.mix.is_independent();
    let has_nodes = survey.separate_homes() > 1 || (is_independent && survey.nodes() > survey.copies);
    has_nodes && gain(homes, survey) >= GAIN_MIN
}

fn gain(homes: &HomeMap, survey: &Survey<'_>) -> f64 {
    survey.family.mix.gain(homes.shape(survey), survey.hot_key_part())
}
