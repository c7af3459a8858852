//! Finds the tests of a filter that look like conditions on one element of a list, although each chooses its own.

use super::predicate::Predicate;
use crate::types::Comparison;

/// The positions of the tests whose bits are set.
pub(super) fn places(mut tests: u16) -> impl Iterator<Item = usize> {
    std::iter::from_fn(move || {
        let place = (tests != 0).then(|| tests.trailing_zeros() as usize)?;
        tests &= tests - 1;
        Some(place)
    })
}

/// Those of the tests `in_lists` that share their list with an earlier one. Both sets have one bit for each test.
pub(super) fn find(tests: &[Predicate<'_>], in_lists: u16) -> u16 {
    let shares = |later: &usize| {
        let mut earlier = places(in_lists).take_while(|place| place < later);
        earlier.any(|place| may_mean_one_element(&tests[place], &tests[*later]))
    };
    places(in_lists).filter(shares).fold(0, |found, place| found | (1 << place))
}

/// The warning for a test that [`find`] has found.
pub(super) fn warning(test: &Predicate<'_>) -> String {
    format!(
        "the test of {} and another one of its list can pass by different elements: to test one element, use a view \
         with for_each",
        test.written.path
    )
}

/// Whether two tests in a list look like conditions on one element. `tags = a` and `tags = b` cannot be.
fn may_mean_one_element(one: &Predicate<'_>, other: &Predicate<'_>) -> bool {
    let comparisons = [one.written.comparison, other.written.comparison];
    let is_negated = comparisons.iter().any(|it| matches!(it, Comparison::NotEqual | Comparison::Absent));
    let seeks_two_values = one.steps == other.steps && comparisons == [Comparison::Equal; 2];
    one.steps[0] == other.steps[0] && !is_negated && !seeks_two_values
}
