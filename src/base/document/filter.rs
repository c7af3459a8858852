//! Filters of scans and lookups. They only read, so they are no part of the log's format.
//!
//! Unlike a condition of a write, a filter enters lists: a step that is no index applies to every element, and a list at
//! the end of the path means its elements. One scan checks a document, runs all tests, and notes the types that it meets.

use bytes::Bytes;

use super::evidence::{Evidence, Unordered};
use super::json_types::JsonTypes;
use super::predicate::{Predicate, SortText};
use super::shared_lists::{self, SharedList, places};
use super::unordered_text::UnorderedText;
use super::{DEPTH_MAX, FILTER_TESTS_MAX, path, scan};
use crate::types::{Error, FieldTest, Result};

/// In the byte of a test in [`Findings`]: a value has matched.
const MATCHED: u8 = 1 << 6;
/// In the byte of a test in [`Findings`]: the path has met a list, and means all its elements.
const MET_LIST: u8 = 1 << 7;

/// A parsed filter.
pub struct RowFilter<'a> {
    tests: Vec<Predicate<'a>>,
}

/// What a value has at the paths: one byte for each test, with its [`JsonTypes`] and two flags.
type Findings = u128;

/// What makes the result for a row uncertain.
struct Doubts {
    /// Two tests that meet in a list.
    shared_list: Option<SharedList>,
    /// For each test, a text that has no order with its bound.
    texts: [Option<UnorderedText>; FILTER_TESTS_MAX],
}

/// The paths that reach a value.
#[derive(Clone, Copy, Default)]
struct ActivePaths {
    /// One bit for each test.
    tests: u16,
    /// For each test, the number of steps that lead to the value.
    taken: [u8; FILTER_TESTS_MAX],
}

impl ActivePaths {
    fn places(self) -> impl Iterator<Item = usize> {
        places(self.tests)
    }
}

fn finding(place: usize, bits: u8) -> Findings {
    Findings::from(bits) << (8 * place)
}

/// For each document, whether it passes all tests. None passes an invalid filter.
pub fn pass_all(tests: &[FieldTest], documents: &[Bytes], sort_text: SortText) -> Vec<bool> {
    let filter = RowFilter::new(tests, sort_text);
    let passes = |document| filter.as_ref().is_ok_and(|filter| filter.passes(document, &mut Evidence::default()));
    documents.iter().map(|document| passes(document)).collect()
}

impl<'a> RowFilter<'a> {
    /// Parses the tests. Two texts are compared by their `sort_text`, where they have one.
    ///
    /// Errors: `INVALID_REQUEST` if a test is invalid, or if there are too many.
    pub fn new(tests: &'a [FieldTest], sort_text: SortText) -> Result<RowFilter<'a>> {
        if tests.len() > FILTER_TESTS_MAX {
            return Err(Error::invalid(format!("a filter has at most {FILTER_TESTS_MAX} tests: shorten it")));
        }
        let tests = tests.iter().map(|test| Predicate::parse(test, sort_text)).collect::<Result<_>>()?;
        Ok(RowFilter { tests })
    }

    /// The tests, in their written order.
    pub fn tests(&self) -> &[Predicate<'a>] {
        &self.tests
    }

    /// Whether a value is a JSON object that passes all tests. Adds the types at the paths to `evidence`.
    pub fn passes(&self, value: &[u8], evidence: &mut Evidence) -> bool {
        let mut doubts = Doubts { shared_list: evidence.shared_list, texts: Default::default() };
        let findings = self.in_document(value, &mut doubts);
        evidence.shared_list = doubts.shared_list;

        let mut may_pass = findings.is_some();
        let mut unordered = None;
        for (place, (test, bits)) in self.tests.iter().zip(findings.unwrap_or_default().to_le_bytes()).enumerate() {
            let found = JsonTypes::from_bits(bits);
            evidence.note(place, found);
            if let Some(text) = doubts.texts[place] {
                unordered = Some((place, Unordered::Text(text)));
            } else if test.has_no_order_with(found) {
                unordered = Some((place, Unordered::Types(found)));
            } else {
                may_pass &= test.passes(found, bits & MATCHED != 0, bits & MET_LIST != 0);
            }
        }

        if may_pass {
            evidence.unordered = evidence.unordered.or(unordered);
        }
        may_pass && unordered.is_none()
    }

    /// `None` if the bytes are no JSON object, or if a tested path is nested too deeply.
    fn in_document(&self, json: &[u8], doubts: &mut Doubts) -> Option<Findings> {
        std::str::from_utf8(json).ok()?;
        let start = Some(scan::blank_end(json, 0)).filter(|&start| json.get(start) == Some(&b'{'))?;
        let tests = (0..self.tests.len()).fold(0, |tests, place| tests | (1 << place));
        let paths = ActivePaths { tests, ..ActivePaths::default() };
        let (findings, end) = self.in_value(json, start, DEPTH_MAX, paths, doubts)?;
        (scan::blank_end(json, end) == json.len()).then_some(findings)
    }

    /// The findings in the value that begins at `at`, and the position after it. `None` if the value is invalid or has
    /// over `depth` levels.
    fn in_value(
        &self,
        json: &[u8],
        at: usize,
        depth: usize,
        paths: ActivePaths,
        doubts: &mut Doubts,
    ) -> Option<(Findings, usize)> {
        if paths.tests == 0 {
            return Some((0, scan::value_end(json, at, depth).or_else(|| deep_value_end(json, at))?));
        }

        let found = JsonTypes::of(json.get(at..)?);
        let is_scalar = found != JsonTypes::OBJECT && found != JsonTypes::LIST;
        let (mut findings, end) = if is_scalar {
            (0, scan::value_end(json, at, depth)?)
        } else {
            self.in_container(json, at, depth.checked_sub(1)?, paths, doubts)?
        };

        let mut in_list = 0;
        for place in paths.places() {
            let test = &self.tests[place];
            if self.next_step(paths, place).is_none() {
                let (types, has_matched) = if is_scalar { test.compare(&json[at..end]) } else { (found, false) };
                findings |= finding(place, types.bits() | if has_matched { MATCHED } else { 0 });
                doubts.texts[place] = doubts.texts[place].or_else(|| test.unordered_text(&json[at..end]));
            }
            if found == JsonTypes::LIST && self.means_all_elements(paths, place) {
                findings |= finding(place, MET_LIST);
                in_list |= 1 << place;
            }
            // An element that lacks the field counts like one that holds null there.
            if test.takes_null() && findings & finding(place, u8::MAX) == 0 {
                findings |= finding(place, MATCHED);
            }
        }

        doubts.shared_list = doubts.shared_list.or_else(|| shared_lists::find(&self.tests, in_list));
        Some((findings, end))
    }

    /// Like [`Self::in_value`], for the members of an object or a list. They may have `depth` levels.
    fn in_container(
        &self,
        json: &[u8],
        start: usize,
        depth: usize,
        paths: ActivePaths,
        doubts: &mut Doubts,
    ) -> Option<(Findings, usize)> {
        let is_object = json.get(start) == Some(&b'{');
        let close = if is_object { b'}' } else { b']' };
        let mut findings = 0;
        let mut index = 0;
        let mut at = scan::blank_end(json, start + 1);
        if json.get(at) == Some(&close) {
            return Some((findings, at + 1));
        }

        loop {
            let inner = if is_object {
                let (name, value_at) = scan::field_name(json, at)?;
                at = value_at;
                let inner = self.advanced(paths, |step| step.as_bytes() == &*name);
                // If an object has a name twice, the last one counts.
                inner.places().for_each(|place| findings &= !finding(place, u8::MAX));
                inner
            } else {
                let mut inner = self.advanced(paths, |step| path::index(step) == Some(index));
                for place in paths.places().filter(|&place| self.means_all_elements(paths, place)) {
                    inner.tests |= 1 << place;
                }
                inner
            };

            let (inside, end) = self.in_value(json, at, depth, inner, doubts)?;
            findings |= inside;
            index += 1;
            at = scan::blank_end(json, end);
            match *json.get(at)? {
                b',' => at = scan::blank_end(json, at + 1),
                byte => return (byte == close).then_some((findings, at + 1)),
            }
        }
    }

    /// The paths whose next step names a member, after that step.
    fn advanced(&self, paths: ActivePaths, names_member: impl Fn(&str) -> bool) -> ActivePaths {
        let mut inner = ActivePaths { tests: 0, ..paths };
        for place in paths.places().filter(|&place| self.next_step(paths, place).is_some_and(&names_member)) {
            inner.tests |= 1 << place;
            inner.taken[place] += 1;
        }
        inner
    }

    /// Whether a test that has reached a list applies to each element.
    fn means_all_elements(&self, paths: ActivePaths, place: usize) -> bool {
        self.next_step(paths, place).map_or(!self.tests[place].tests_presence(), |step| path::index(step).is_none())
    }

    fn next_step(&self, paths: ActivePaths, place: usize) -> Option<&str> {
        self.tests[place].steps.get(usize::from(paths.taken[place])).map(String::as_str)
    }
}

/// The position after a value of any depth. A row must not vanish because of a field that no test reads.
fn deep_value_end(json: &[u8], at: usize) -> Option<usize> {
    let mut values = serde_json::Deserializer::from_slice(json.get(at..)?).into_iter::<serde::de::IgnoredAny>();
    values.next()?.ok().map(|_| at + values.byte_offset())
}
