//! Proves in one pass and in constant memory that the rows of a view are those that its sources imply.
//!
//! The same [`ViewSum`] is computed from the documents of the sources, and from the stored rows ([`StoredSum`]).
//!
//! - Each row that depends on one document adds its hash.
//! - Counts and sums are linear. Each adds its value times a hash of its tag, modulo a prime. So the documents of a
//!   group add as much as its totals do, in any order.
//! - The visible row of a group follows from its totals and members. These are adjacent to it, so it is computed again.
//!   With `group_by`, the row lies further on. The stored row then adds its hash, and the computed one subtracts it.
//!
//! The sum has many *buckets*, and a hash of its key assigns each row to one. The buckets that differ ([`Suspects`])
//! contain all wrong rows, so a search can skip the others.

use std::hash::{DefaultHasher, Hash, Hasher};

use bytes::Bytes;
use trivet_base::runtime::planted::{self, Bug};
use trivet_base::types::Result;

use super::apply::GroupTotals;
use super::contribution::Contribution;
use super::decimal::Decimal;
use super::definition::Kind;
use super::gaps::is_gap_rest;
use super::key::{self, split_key};
use super::omissions;
use super::projector::Projector;
use super::window::{GroupRows, GroupSummary, Window, is_of_group};

/// The modulus of the sums. A bucket misses wrong rows with a probability of about 1 / `PRIME`.
const PRIME: u64 = (1 << 61) - 1;

/// A checksum of the rows in a range of a view. It is comparable only within one process.
pub struct ViewSum {
    kind: Kind,
    buckets: Vec<u64>,
}

impl ViewSum {
    /// Begins without rows. Only sums with the same number of buckets are comparable.
    pub fn new(kind: Kind, buckets: usize) -> ViewSum {
        ViewSum { kind, buckets: vec![0; buckets.max(1)] }
    }

    /// Adds the contribution of a document.
    pub fn add(&mut self, part: &Contribution) {
        for (rest, value) in &part.rows {
            self.add_single(&key::under(&part.tag, rest), value);
        }
        if self.kind == Kind::Aggregate || omissions::is_tag(&part.tag) {
            self.add_totals(&part.tag, &part.group, part.count, &part.sums);
        }
    }

    fn add_single(&mut self, row_key: &[u8], value: &[u8]) {
        self.add_row_term(row_key, hash_of((row_key, value)).into());
    }

    fn subtract_single(&mut self, row_key: &[u8], value: &[u8]) {
        self.add_row_term(row_key, (PRIME - hash_of((row_key, value)) % PRIME).into());
    }

    fn add_row_term(&mut self, row_key: &[u8], term: u128) {
        self.add_term(row_key, term);

        // The row of a group may agree with a wrong member, and is then wrong too.
        if self.kind != Kind::Rekeyed
            && let Some((tag, _)) = split_key(row_key)
        {
            self.add_term(tag, term);
        }
    }

    fn add_totals(&mut self, tag: &[u8], group: &[u8], count: i64, sums: &[Decimal]) {
        let count = count.rem_euclid(PRIME.cast_signed()).cast_unsigned();
        let values = std::iter::once(count).chain(sums.iter().map(|sum| sum.residue(PRIME)));

        for (place, value) in values.enumerate() {
            self.add_term(tag, u128::from(hash_of((tag, group, place))) * u128::from(value));
        }
    }

    fn add_term(&mut self, name: &[u8], term: u128) {
        let bucket = bucket_of(name, self.buckets.len());
        self.buckets[bucket] = ((u128::from(self.buckets[bucket]) + term) % u128::from(PRIME)) as u64;
    }
}

/// The buckets that contain wrong or missing rows.
#[derive(Clone)]
pub struct Suspects {
    kind: Kind,
    buckets: Vec<bool>,
}

impl Suspects {
    /// Whether all rows are right.
    pub fn is_empty(&self) -> bool {
        !self.buckets.contains(&true)
    }

    /// Whether the row with this key may be wrong or missing.
    pub fn contains(&self, row_key: &[u8]) -> bool {
        self.buckets[bucket_of(bucket_name(self.kind, row_key), self.buckets.len())]
    }

    /// Adds the suspect rows of a contribution to a window.
    pub fn add_to(&self, window: &mut Window, part: &Contribution) {
        window.add_where(part, |row_key| self.contains(row_key));
    }

    fn insert(&mut self, name: &[u8]) {
        let bucket = bucket_of(name, self.buckets.len());
        self.buckets[bucket] = true;
    }
}

fn hash_of(value: impl Hash) -> u64 {
    let mut hasher = DefaultHasher::new();
    value.hash(&mut hasher);
    hasher.finish()
}

/// The bytes that choose the bucket of a row: the tag for the rows of a group, and otherwise the whole key.
fn bucket_name(kind: Kind, row_key: &[u8]) -> &[u8] {
    let is_shared = |rest: &[u8]| is_of_group(row_key) || (kind == Kind::Aggregate && !key::hides_rest(rest));
    split_key(row_key).filter(|(_, rest)| is_shared(rest)).map_or(row_key, |(tag, _)| tag)
}

fn bucket_of(name: &[u8], buckets: usize) -> usize {
    hash_of(name) as usize % buckets
}

/// Computes the [`ViewSum`] of stored rows, and checks the rows of each group against each other.
pub struct StoredSum {
    projector: Projector,
    member_sets: Vec<(Vec<u8>, bool)>,
    open: Option<StoredGroup>,
    found: StoredRows,
}

/// The rows of one group that were read so far.
struct StoredGroup {
    group: GroupSummary,
    visible: Option<Bytes>,
    totals: Option<Bytes>,
}

/// Findings about the stored rows in a range of a view.
pub struct StoredRows {
    /// The number of rows, hidden ones included.
    pub count: u64,
    sum: ViewSum,
    /// The buckets of the groups whose rows contradict each other.
    broken: Suspects,
}

impl StoredRows {
    /// The buckets whose rows are not exactly those of the documents with this checksum.
    pub fn suspects(&self, expected: &ViewSum) -> Suspects {
        let sums = self.sum.buckets.iter().zip(&expected.buckets);
        let buckets = sums.zip(&self.broken.buckets).map(|((stored, right), &is_broken)| is_broken || stored != right);
        Suspects { kind: self.broken.kind, buckets: buckets.collect() }
    }
}

impl StoredSum {
    /// Begins without rows. `buckets` must equal that of the [`ViewSum`] with which the rows are compared.
    pub fn new(projector: Projector, buckets: usize) -> StoredSum {
        let member_sets = projector.member_sets();
        let sum = ViewSum::new(projector.kind(), buckets);
        let broken = Suspects { kind: sum.kind, buckets: vec![false; sum.buckets.len()] };
        StoredSum { projector, member_sets, open: None, found: StoredRows { count: 0, sum, broken } }
    }

    /// Adds the next row in the order of encoded keys.
    pub fn add(&mut self, row_key: &Bytes, value: Bytes) -> Result<()> {
        if !self.projector.derives(row_key) {
            return Ok(());
        }

        let is_single = !is_of_group(row_key);
        self.found.count += 1;
        if is_single {
            self.found.sum.add_single(row_key, &value);
        }

        let lies_apart = |rest: &[u8]| is_gap_rest(rest) || (is_single && !key::hides_rest(rest));
        let is_in_group = |tag: &[u8], rest: &[u8]| self.projector.kind_of(tag) != Kind::Rekeyed && !lies_apart(rest);
        let Some((tag, rest)) = split_key(row_key).filter(|(tag, rest)| is_in_group(tag, rest)) else {
            if !is_single {
                self.found.broken.insert(bucket_name(self.projector.kind(), row_key));
            }
            return Ok(());
        };

        // The rows of one group are adjacent, so a row of another one completes the open group.
        let (group, in_group) = key::split_group(rest);
        if let Some(complete) = self.open.take_if(|open| open.group.tag != tag || open.group.group != group) {
            self.check_group(complete)?;
        }

        let open = self.open.get_or_insert_with(|| {
            let shown = vec![None; self.member_sets.len()];
            let [tag, group] = [tag, group].map(|part| row_key.slice_ref(part));
            let group = GroupSummary { tag, group, count: 0, sums: Vec::new(), shown };
            StoredGroup { group, visible: None, totals: None }
        });
        if rest.is_empty() {
            open.visible = Some(value);
        } else if !is_single {
            open.totals = Some(value);
        } else {
            for ((prefix, shows_last), shown) in self.member_sets.iter().zip(&mut open.group.shown) {
                if in_group.starts_with(prefix) && (*shows_last || shown.is_none()) {
                    *shown = Some((row_key.slice_ref(rest), value.clone()));
                }
            }
        }
        Ok(())
    }

    /// The findings about all rows.
    pub fn finish(mut self) -> Result<StoredRows> {
        if let Some(complete) = self.open.take() {
            self.check_group(complete)?;
        }
        Ok(self.found)
    }

    fn check_group(&mut self, StoredGroup { mut group, visible, totals }: StoredGroup) -> Result<()> {
        if self.projector.kind_of(&group.tag) == Kind::Aggregate {
            let sum_count = self.projector.sum_count(&group.tag);
            let parsed = totals.as_ref().and_then(|stored| GroupTotals::parse(stored, sum_count));
            let Some(GroupTotals { count, sums }) = parsed else {
                self.found.broken.insert(&group.tag);
                return Ok(());
            };
            self.found.sum.add_totals(&group.tag, &group.group, count, &sums);
            group = GroupSummary { count, sums: sums.into_vec(), ..group };
        }

        let tag = group.tag.clone();
        let GroupRows { visible: mut right_visible, totals: right_totals } = group.rows(&self.projector)?;
        if let Some((row_key, value)) = right_visible.take_if(|(row_key, _)| !is_of_group(row_key)) {
            self.found.sum.subtract_single(&row_key, &value);
        }

        let shows_other = right_visible.map(|(_, value)| value) != visible && !planted::is(Bug::UncheckedGroupRow);
        if shows_other || right_totals.map(|(_, value)| value) != totals {
            self.found.broken.insert(&tag);
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use trivet_base::types::Edition;

    use super::*;
    use crate::{Definition, Recompute};

    const BUCKETS: usize = 64;
    const SUMS: &str = "[aggregates]\nn = 'count'\nsum = 'sum(n)'\nother = 'sum(m)'";
    const EXTREMES: &str = "[aggregates]\nleast = 'min(n)'\nmean = 'avg(n)'\nmost = 'max(m)'\ntop = 'max(n)'";
    const GROUPS: &str = "group_by = ['m']\n[aggregates]\nsum = 'sum(n)'\nleast = 'min(n)'";
    /// The user and the fields `n` and `m` of each document.
    const DOCUMENTS: [(u32, &str, &str); 6] = [
        (1, "-0.75", "3"),
        (1, "0.5", "4"),
        (2, "99999999999999999999999999.999999999999999999", "0"),
        (2, "1", "null"),
        (11, "7", "8"),
        (12, "0", "0"),
    ];

    fn definition(kind: &str, rest: &str) -> Definition {
        let source = "[[sources]]\ntable = 't'\npartition_by = 'user'";
        let text = format!("name = 'v'\nkind = '{kind}'\nwhole_transactions = false\n{source}\n{rest}");
        Definition::parse(&text).unwrap()
    }

    /// The rows of the naive model, and the checksum of the documents.
    fn view_of(definition: &Definition, documents: &[(u32, &str, &str)]) -> (BTreeMap<Bytes, Bytes>, ViewSum) {
        let projector = Projector::compile(definition, Edition::Current).unwrap();
        let mut model = Recompute::compile(definition, Edition::Current).unwrap();
        let mut sum = ViewSum::new(projector.kind(), BUCKETS);

        for ((user, n, m), key) in documents.iter().zip(b'a'..) {
            let document = format!(r#"{{"user":{user},"n":{n},"m":{m}}}"#);
            model.add(0, &[key], document.as_bytes()).unwrap();
            for part in projector.contributions(0, &[key], document.as_bytes()).unwrap() {
                sum.add(&part);
            }
        }
        (model.rows().unwrap(), sum)
    }

    fn agree(definition: &Definition, rows: &BTreeMap<Bytes, Bytes>, expected: &ViewSum) -> bool {
        suspects(definition, rows, expected).is_empty()
    }

    fn suspects(definition: &Definition, rows: &BTreeMap<Bytes, Bytes>, expected: &ViewSum) -> Suspects {
        let mut stored = StoredSum::new(Projector::compile(definition, Edition::Current).unwrap(), BUCKETS);
        rows.iter().for_each(|(key, value)| stored.add(key, value.clone()).unwrap());
        stored.finish().unwrap().suspects(expected)
    }

    #[test]
    fn the_checksum_agrees_only_if_no_row_is_missing_invented_or_changed() {
        let aggregates = [SUMS, EXTREMES, GROUPS].map(|rest| ("aggregate", rest));
        for (kind, rest) in [("rekeyed", ""), ("merged", "as = 'p'")].into_iter().chain(aggregates) {
            let definition = definition(kind, rest);
            let (right, expected) = view_of(&definition, &DOCUMENTS);
            assert!(agree(&definition, &right, &expected), "{kind} {rest}");

            let foreign_keys = ["{1}", "{1}\x01t", "{5}", "{5}\x01t", "{1}/x", "x}", "x"].map(Bytes::from);
            let of_groups = ["{1}\x01g3", "{1}\x01g5\x01t", "{1}\x01gx\x01t", "{1}:40330000/\"3\""].map(Bytes::from);
            let foreign_values = ["0 0 0", "01 7 8", "damaged"].map(Bytes::from);
            for key in right.keys().chain(&foreign_keys).chain(&of_groups) {
                for value in right.values().chain(&foreign_values).map(Some).chain([None]) {
                    let mut rows = right.clone();
                    rows.remove(key);
                    rows.extend(value.map(|value| (key.clone(), value.clone())));
                    let found = suspects(&definition, &rows, &expected);
                    assert_eq!(found.is_empty(), rows == right, "{kind} {key:?} {value:?}");
                    assert_eq!(found.contains(key), rows != right, "{kind} {key:?} {value:?}");
                }
            }
        }
    }

    #[test]
    fn all_rows_of_a_lost_document_are_suspects() {
        for (kind, rest) in [("aggregate", EXTREMES), ("aggregate", GROUPS), ("merged", "as = 'p'")] {
            let definition = definition(kind, rest);
            let (right, expected) = view_of(&definition, &DOCUMENTS);
            let (rows, _) = view_of(&definition, &DOCUMENTS[..5]);

            let found = suspects(&definition, &rows, &expected);
            assert!(right.keys().all(|key| rows.contains_key(key) || found.contains(key)), "{kind}");
        }
    }

    #[test]
    fn the_checksum_finds_totals_that_two_groups_of_a_tag_have_exchanged() {
        let definition = definition("aggregate", "group_by = ['m']\n[aggregates]\nsum = 'sum(n)'");
        let (right, expected) = view_of(&definition, &[(1, "5", "3"), (1, "6", "4")]);
        let (rows, _) = view_of(&definition, &[(1, "6", "3"), (1, "5", "4")]);

        let found = suspects(&definition, &rows, &expected);
        assert!(right.keys().all(|key| found.contains(key)));
    }

    #[test]
    fn the_checksum_finds_wrong_totals_whose_groups_are_consistent() {
        let definition = definition("aggregate", SUMS);
        let (_, expected) = view_of(&definition, &DOCUMENTS);

        let exchanged_users = [(12, "7", "8"), (11, "0", "0")];
        let exchanged_sums = [(11, "8", "7"), (12, "0", "0")];
        let least_difference = [(11, "7", "8"), (12, "0.000000000000000001", "0")];
        let lost_group = [(11, "7", "8")];
        for last in [&exchanged_users[..], &exchanged_sums, &least_difference, &lost_group] {
            let (rows, _) = view_of(&definition, &[&DOCUMENTS[..4], last].concat());
            assert!(!agree(&definition, &rows, &expected), "{last:?}");
        }
    }
}
