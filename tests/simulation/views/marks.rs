//! Checks that the watermarks of views (their positions in the changes of the sources) never move back.
//!
//! After the same log entry, all replicas of a view's shard have the same watermarks. So each new state is compared
//! only with the newest state seen on any replica. The position must not have moved back for any key of the sources,
//! nor for any key of the view that the shard owns in both states. Only a view that the catalog marks as being rebuilt
//! may start again.

use std::collections::BTreeMap;

use bytes::Bytes;
use trivet_base::keyspace::{Part, Watermark, Watermarks};
use trivet_base::types::{Epoch, Position, ShardId, Step};
use trivet_shard::State;

/// The last state seen of one shard: its epoch and applied entry, its range and its watermarks.
struct Mark {
    applied: (Epoch, u64),
    range: (Bytes, Bytes),
    marks: Watermarks,
}

/// The last states seen of all shards of views.
#[derive(Default)]
pub struct Marks(BTreeMap<ShardId, Mark>);

/// Progress of a position: the last completed step, then the progress within the current step. A step goes from the
/// last key to the first, so a smaller `before` is further ahead.
fn rank(position: &Position) -> (u64, std::cmp::Reverse<Option<&Bytes>>) {
    let before = position.step.as_ref().map(|Step { before, .. }| before);
    (position.after.0, std::cmp::Reverse(before))
}

fn has_fallen(was: &Position, is: &Position) -> bool {
    match (&was.step, &is.step) {
        (None, Some(_)) => is.after < was.after,
        (Some(_), None) => is.after <= was.after,
        _ => rank(is) < rank(was),
    }
}

impl Marks {
    /// Compares the state of a replica after an entry with the last state seen. Returns an error if a watermark has
    /// moved back.
    pub fn look(
        &mut self,
        shard: ShardId,
        applied: (Epoch, u64),
        state: &State,
        is_rebuilding: impl Fn() -> bool,
    ) -> Result<(), String> {
        let known = self.0.get(&shard);
        if state.watermarks.is_empty() && known.is_none() || known.is_some_and(|known| known.applied >= applied) {
            return Ok(());
        }
        if let Some(known) = known {
            let start = known.range.0.clone().max(state.start.clone());
            let end = known.range.1.clone().min(state.end.clone());
            if start < end
                && let Some(fallen) = fallen(&known.marks.sections(&start, &end), &state.watermarks)
                && !is_rebuilding()
            {
                return Err(format!(
                    "its watermark moves back between the epochs and entries {:?} and {applied:?}: {fallen}",
                    known.applied
                ));
            }
        }
        let range = (state.start.clone(), state.end.clone());
        self.0.insert(shard, Mark { applied, range, marks: state.watermarks.clone() });
        Ok(())
    }
}

/// Describes the first position in the newer watermarks that is behind the older ones.
fn fallen(older: &[Watermark], newer: &Watermarks) -> Option<String> {
    for section in older {
        for Watermark { parts: now, start, end } in newer.sections(&section.start, &section.end) {
            for part in &section.parts {
                let now = Watermark { parts: now.clone(), start: start.clone(), end: end.clone() };
                for Part { start, end, position } in now.within(&part.start, &part.end) {
                    // Limit the older section to the same source range, so that the two positions can be compared.
                    let was = section.within(&start, &end).into_iter().next().and_then(|part| part.position);
                    let (was, is) = (was.unwrap_or_default(), position.unwrap_or_default());
                    if has_fallen(&was, &is) {
                        return Some(format!("from {was:?} to {is:?}, in the range {start:?} to {end:?}"));
                    }
                }
            }
        }
    }
    None
}

#[cfg(test)]
mod tests {
    use trivet_base::types::Timestamp;

    use super::*;

    #[test]
    fn watermarks_that_move_back_are_detected() {
        let key = |key: &'static str| Bytes::from(key);
        let step = |upto, before, whole| Some(Step { upto: Timestamp(upto), before: key(before), whole });
        let at = |after, step| Position { after: Timestamp(after), step };
        let mut known = Watermarks::default();
        let source = (&key("a"), &key("z"));
        let on = |known: &mut Watermarks, view: (&Bytes, &Bytes), from: &Position, to: &Position| {
            let older = known.sections(view.0, view.1);
            assert!(known.advance(view, source, from, to));
            (older, known.clone())
        };
        let view = (&key("1"), &key("9"));
        let way = [
            Position::BEGINNING,
            at(0, step(5, "m", true)),
            at(0, step(5, "c", true)),
            at(5, None),
            at(5, step(9, "m", false)),
            at(5, step(9, "c", false)),
            at(9, None),
        ];
        let mut all = vec![known.clone()];
        for pair in way.windows(2) {
            let (older, newer) = on(&mut known, view, &pair[0], &pair[1]);
            assert_eq!(fallen(&older, &newer), None);
            all.push(newer);
        }
        for (place, newer) in all.iter().enumerate() {
            for older in &all[place + 1..] {
                assert!(fallen(&older.sections(view.0, view.1), newer).is_some());
            }
        }
        // A part of the view that is up to date does not hide another part that has moved back.
        let mut other = all[3].clone();
        other.advance((&key("1"), &key("4")), source, &way[3], &way[6]);
        assert!(fallen(&known.sections(view.0, view.1), &other).is_some());
        assert_eq!(fallen(&all[3].sections(view.0, view.1), &other), None);
        // The same for the source: a part that is up to date does not hide another part that has moved back.
        let mut cut = all[1].clone();
        cut.advance(view, (&key("m"), &key("z")), &at(5, None), &at(7, None));
        assert_eq!(fallen(&all[1].sections(view.0, view.1), &cut), None);
        assert!(fallen(&cut.sections(view.0, view.1), &all[1]).is_some());
    }
}
