//! Finds the rows that a filter treats unlike its SQL twin, and words the warnings. Released filters keep their results.

use super::json_types::JsonTypes;
use super::predicate::Predicate;
use crate::types::Comparison;

/// What the tests of a filter have found in one document. Each field has one bit for each test.
#[derive(Clone, Copy, Default)]
pub(super) struct RowOutcome {
    pub failed: u16,
    /// The path leads to no value.
    pub missing: u16,
    /// The path leads only to null.
    pub null: u16,
    /// The path leads through a list.
    pub in_lists: u16,
}

/// The tests that have treated a row unlike SQL. Each field has one bit for each test.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Surprises {
    /// `!=` has passed a row without a value.
    passed_nulls: u16,
    /// `= null` has rejected a row that lacks the field.
    rejected_missing: u16,
    /// A row has passed this test and an earlier one, each by an element of its own choice.
    shared_lists: u16,
}

/// The positions of the tests whose bits are set.
pub(super) fn places(mut tests: u16) -> impl Iterator<Item = usize> {
    std::iter::from_fn(move || {
        let place = (tests != 0).then(|| tests.trailing_zeros() as usize)?;
        tests &= tests - 1;
        Some(place)
    })
}

fn those(tests: u16, applies: impl Fn(usize) -> bool) -> u16 {
    places(tests).filter(|place| applies(*place)).fold(0, |chosen, place| chosen | (1 << place))
}

impl Surprises {
    /// Notes the surprises in one row, and returns their tests.
    pub fn note(&mut self, tests: &[Predicate<'_>], row: RowOutcome) -> u16 {
        if row.failed != 0 {
            let seeks_null =
                |place: usize| tests[place].written.comparison == Comparison::Equal && tests[place].takes_null();
            let rejected = those(row.failed & row.missing, seeks_null);
            let decisive = if rejected == row.failed { rejected } else { 0 };
            self.rejected_missing |= decisive;
            return decisive;
        }

        // The twin of `flag != true` is `IS NOT TRUE`. That of a test in a list is `NOT EXISTS`.
        let nulls = those((row.missing | row.null) & !row.in_lists, |place| {
            tests[place].written.comparison == Comparison::NotEqual && tests[place].operand_types != JsonTypes::BOOLEAN
        });
        let shared = those(row.in_lists, |later| {
            places(row.in_lists)
                .take_while(|place| *place < later)
                .any(|place| may_mean_one_element(&tests[place], &tests[later]))
        });
        self.passed_nulls |= nulls;
        self.shared_lists |= shared;
        nulls | shared
    }

    /// One warning for each surprise, unless its test has one already.
    pub fn warnings(&self, tests: &[Predicate<'_>]) -> Vec<String> {
        let paths =
            |bits| places(bits).filter(|place| !tests[*place].has_warning).map(|place| &tests[place].written.path);
        let passed = paths(self.passed_nulls).map(|path| {
            format!(
                "rows without a value in {path} pass `!=` and `not in`, unlike in SQL: check the field's name, or add \
                 the filter `{path} not in null`"
            )
        });
        let rejected = paths(self.rejected_missing).map(|path| {
            format!("rows that lack the field {path} do not pass `= null`: check its name, or write `{path} in null`")
        });
        let shared = paths(self.shared_lists).map(|path| {
            format!(
                "the test of {path} and another one of its list can pass by different elements: to test one element, \
                 use a view with for_each"
            )
        });
        passed.chain(rejected).chain(shared).collect()
    }
}

/// Whether two tests in a list look like conditions on one element. `tags = a` and `tags = b` cannot be.
fn may_mean_one_element(one: &Predicate<'_>, other: &Predicate<'_>) -> bool {
    let comparisons = [one.written.comparison, other.written.comparison];
    let is_negated = comparisons.iter().any(|it| matches!(it, Comparison::NotEqual | Comparison::Absent));
    let seeks_two_values = one.steps == other.steps && comparisons == [Comparison::Equal; 2];
    one.steps[0] == other.steps[0] && !is_negated && !seeks_two_values
}
