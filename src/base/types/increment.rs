//! An increment with a lower bound, such as "take one if enough is left".
//!
//! It is sent as a batch of plain increments of one key. A shard applies the whole batch or nothing:
//!
//! 1. The first increment adds `delta`.
//! 2. The next ones subtract the distance from `min` to the smallest 64-bit integer. If the sum is below `min`, this
//!    leaves the integer range, and the shard refuses the batch with `NOT_AN_INTEGER`.
//! 3. The last ones add that distance again.
//!
//! So the log contains only operations that older nodes know, and the key gets only one new version.

use bytes::Bytes;

use super::{Action, Observed, Operation, Outcome, RequestId, Timestamp, Versioned, Write};

/// Adds to a decimal integer unless the sum would be less than a bound.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BoundedIncrement {
    /// Key of the integer. An absent key counts as 0.
    pub key: Bytes,
    /// Number to add.
    pub delta: i64,
    /// Smallest sum allowed.
    pub min: i64,
}

impl BoundedIncrement {
    /// The batch that does the increment. The first integer in its outcome is the sum.
    pub fn write(&self, request: Option<RequestId>) -> Write {
        let distance = i128::from(self.min) - i128::from(i64::MIN);
        let down = steps(distance, -i128::from(i64::MIN)).map(|step| -step);
        let up = steps(distance, i64::MAX.into());
        let deltas = std::iter::once(i128::from(self.delta)).chain(down).chain(up);

        let increment = |delta| {
            let delta = i64::try_from(delta).expect("no step is longer than an integer");
            Operation { key: self.key.clone(), action: Action::Increment { delta } }
        };
        Write { request, conditions: Vec::new(), operations: deltas.map(increment).collect() }
    }

    /// The outcome to report after a shard refused the batch with `NOT_AN_INTEGER`. `current` is the key's value, read
    /// after the refusal. The outcome is "not applied" if the sum was below `min`. If the key holds no integer, or the
    /// sum would exceed the 64-bit range, the result is `None`, and the caller must report the refusal itself.
    pub fn refused(&self, current: Option<Versioned>, timestamp: Timestamp) -> Option<Outcome> {
        let number = match &current {
            None => 0,
            Some(current) => std::str::from_utf8(&current.value).ok()?.parse::<i64>().ok()?,
        };
        let fits = i128::from(number) + i128::from(self.delta) <= i128::from(i64::MAX);
        let observed = Some(Observed { condition: 0, current });
        fits.then_some(Outcome { applied: false, timestamp, integers: Vec::new(), observed })
    }
}

/// Splits a distance into steps of at most `longest`.
fn steps(distance: i128, longest: i128) -> impl Iterator<Item = i128> {
    let mut left = distance;
    std::iter::from_fn(move || {
        let step = left.min(longest);
        left -= step;
        (step > 0).then_some(step)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_increment_that_would_fall_below_its_minimum_is_reported_as_not_applied() {
        let take = BoundedIncrement { key: "k".into(), delta: -3, min: 0 };
        let held =
            |value: &'static str| Some(Versioned { timestamp: Timestamp(7), value: value.into(), expires_ms: None });
        for current in [None, held("2")] {
            let outcome = take.refused(current.clone(), Timestamp(9)).expect("too little was left");
            assert_eq!((outcome.applied, outcome.observed), (false, Some(Observed { condition: 0, current })));
        }
        assert_eq!(take.refused(held("two"), Timestamp(9)), None);
        let add = BoundedIncrement { delta: 1, ..take };
        assert_eq!(add.refused(held("9223372036854775807"), Timestamp(9)), None);
    }
}
