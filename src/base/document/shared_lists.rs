//! Finds the tests of a filter that look like conditions on one element of a list, although each would choose its own.

use super::predicate::Predicate;
use crate::types::{Comparison, Error};

/// The positions of the tests whose bits are set.
pub(super) fn places(mut tests: u16) -> impl Iterator<Item = usize> {
    std::iter::from_fn(move || {
        let place = (tests != 0).then(|| tests.trailing_zeros() as usize)?;
        tests &= tests - 1;
        Some(place)
    })
}

/// The positions of two tests that may mean one element.
pub(super) type SharedList = (usize, usize);

/// Finds such a pair among the tests that apply to all elements of one list. `in_list` has a bit for each of these.
pub(super) fn find(tests: &[Predicate<'_>], in_list: u16) -> Option<SharedList> {
    let mut pairs = places(in_list).flat_map(|one| places(in_list).map(move |other| (one, other)));
    pairs.find(|&(one, other)| one < other && may_mean_one_element(&tests[one], &tests[other]))
}

/// The refusal of a pair that [`find`] has found.
pub(super) fn refusal(tests: &[Predicate<'_>], (one, other): SharedList) -> Error {
    Error::invalid(format!(
        "the tests of {} and {} could pass by different elements of one list: to test one element, use a view with \
         for_each, or with exists in its where",
        tests[one].written.path, tests[other].written.path
    ))
}

/// Whether two tests in a list look like conditions on one element. `tags = a` and `tags = b` cannot be.
fn may_mean_one_element(one: &Predicate<'_>, other: &Predicate<'_>) -> bool {
    let comparisons = [one.written.comparison, other.written.comparison];
    let is_negated = comparisons.iter().any(|it| matches!(it, Comparison::NotEqual | Comparison::Absent));
    let seeks_two_values = one.steps == other.steps && comparisons == [Comparison::Equal; 2];
    !is_negated && !seeks_two_values
}
