//! Proves in one pass and in constant memory that the rows of a view are those that its sources imply.
//!
//! The same [`ViewSum`] is computed from the documents of the sources, and from the stored rows ([`StoredSum`]).
//!
//! - Each row that depends on one document adds its hash.
//! - Counts and sums are linear. Each adds its value times a hash of its tag, modulo a prime. So the documents of a
//!   group add as much as its totals do, in any order.
//! - The visible row of a group follows from its totals and members. These are adjacent to it, so it is computed again.

use std::hash::{DefaultHasher, Hash, Hasher};

use bytes::Bytes;
use trivet_base::types::Result;

use super::apply::Totals;
use super::contribution::Contribution;
use super::decimal::Decimal;
use super::definition::Kind;
use super::key;
use super::projector::Projector;
use super::window::{Group, RowSum, is_of_group};

/// The modulus of the sum of totals. The checksum misses wrong totals with a probability of about 1 / `PRIME`.
const PRIME: u64 = (1 << 61) - 1;

/// A checksum of the rows in a range of a view. It is comparable only within one process.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct ViewSum {
    /// The checksum of the rows that depend on one document.
    pub singles: RowSum,
    totals: u128,
}

impl ViewSum {
    /// Adds the contribution of a document to a view of this kind.
    pub fn add(&mut self, kind: Kind, part: &Contribution) {
        for (rest, value) in &part.rows {
            self.singles.add(&key::under(&part.tag, rest), value);
        }
        if kind == Kind::Aggregate {
            self.add_totals(&part.tag, part.count, &part.sums);
        }
    }

    fn add_totals(&mut self, tag: &[u8], count: i64, sums: &[Decimal]) {
        let count = count.rem_euclid(PRIME.cast_signed()).cast_unsigned();
        let values = std::iter::once(count).chain(sums.iter().map(|sum| sum.residue(PRIME)));

        for (place, value) in values.enumerate() {
            let mut weight = DefaultHasher::new();
            (tag, place).hash(&mut weight);
            self.totals = (self.totals + u128::from(weight.finish()) * u128::from(value)) % u128::from(PRIME);
        }
    }
}

/// Computes the [`ViewSum`] of stored rows, and checks the rows of each group against each other.
pub struct StoredSum {
    projector: Projector,
    member_sets: Vec<(Vec<u8>, bool)>,
    open: Option<StoredGroup>,
    found: StoredRows,
}

/// The rows of one tag that were read so far.
struct StoredGroup {
    group: Group,
    visible: Option<Bytes>,
    totals: Option<Bytes>,
}

/// Findings about the stored rows in a range of a view.
#[derive(Clone, Copy, Debug, Default)]
#[non_exhaustive]
pub struct StoredRows {
    /// The number of rows, hidden ones included.
    pub count: u64,
    /// Their checksum.
    pub sum: ViewSum,
    has_broken_group: bool,
}

impl StoredRows {
    /// Whether the rows are exactly those of the documents with this checksum.
    pub fn agree_with(&self, expected: &ViewSum) -> bool {
        !self.has_broken_group && self.sum == *expected
    }
}

impl StoredSum {
    /// Begins without rows.
    pub fn new(projector: Projector) -> StoredSum {
        let member_sets = projector.member_sets();
        StoredSum { projector, member_sets, open: None, found: StoredRows::default() }
    }

    /// Adds the next row in the order of encoded keys.
    pub fn add(&mut self, row_key: &Bytes, value: Bytes) -> Result<()> {
        let is_single = !is_of_group(row_key);
        self.found.count += 1;
        if is_single {
            self.found.sum.singles.add(row_key, &value);
        }

        let Some((tag, rest)) = split_key(row_key).filter(|_| self.projector.kind() != Kind::Rekeyed) else {
            self.found.has_broken_group |= !is_single;
            return Ok(());
        };
        if let Some(complete) = self.open.take_if(|open| open.group.tag != tag) {
            self.check_group(complete)?;
        }

        let open = self.open.get_or_insert_with(|| {
            let shown = vec![None; self.member_sets.len()];
            let group = Group { tag: row_key.slice_ref(tag), count: 0, sums: Vec::new(), shown };
            StoredGroup { group, visible: None, totals: None }
        });
        if rest.is_empty() {
            open.visible = Some(value);
        } else if !is_single {
            open.totals = Some(value);
        } else {
            for ((prefix, shows_last), shown) in self.member_sets.iter().zip(&mut open.group.shown) {
                if rest.starts_with(prefix) && (*shows_last || shown.is_none()) {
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
        if self.projector.kind() == Kind::Aggregate {
            let parsed = totals.as_ref().and_then(|stored| Totals::parse(stored, self.projector.sum_count()));
            let Some(Totals { count, sums }) = parsed else {
                self.found.has_broken_group = true;
                return Ok(());
            };
            self.found.sum.add_totals(&group.tag, count, &sums);
            group = Group { count, sums, ..group };
        }

        // The visible row sorts before the totals, which a merged document lacks.
        let mut computed = group.rows(&self.projector)?.into_iter().map(|(_, value)| value);
        self.found.has_broken_group |= computed.next().flatten() != visible || computed.next().flatten() != totals;
        Ok(())
    }
}

/// The tag of a key, and the part after it.
fn split_key(row_key: &[u8]) -> Option<(&[u8], &[u8])> {
    let inside = row_key.strip_prefix(b"{")?;
    let close = inside.iter().position(|&byte| byte == b'}')?;
    Some((&inside[..close], &inside[close + 1..]))
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use trivet_base::types::Edition;

    use super::*;
    use crate::{Definition, Recompute};

    const SUMS: &str = "[aggregates]\nn = 'count'\nsum = 'sum(n)'\nother = 'sum(m)'";
    const EXTREMES: &str = "[aggregates]\nleast = 'min(n)'\nmean = 'avg(n)'\nmost = 'max(m)'\ntop = 'max(n)'";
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
        let text = format!("name = 'v'\nkind = '{kind}'\n[[sources]]\ntable = 't'\npartition_by = 'user'\n{rest}");
        Definition::parse(&text).unwrap()
    }

    /// The rows of the naive model, and the checksum of the documents.
    fn view_of(definition: &Definition, documents: &[(u32, &str, &str)]) -> (BTreeMap<Bytes, Bytes>, ViewSum) {
        let projector = Projector::compile(definition, Edition::NEWEST).unwrap();
        let mut model = Recompute::compile(definition, Edition::NEWEST).unwrap();
        let mut sum = ViewSum::default();

        for ((user, n, m), key) in documents.iter().zip(b'a'..) {
            let document = format!(r#"{{"user":{user},"n":{n},"m":{m}}}"#);
            model.add(0, &[key], document.as_bytes()).unwrap();
            for part in projector.contributions(0, &[key], document.as_bytes()).unwrap() {
                sum.add(projector.kind(), &part);
            }
        }
        (model.rows().unwrap(), sum)
    }

    fn agree(definition: &Definition, rows: &BTreeMap<Bytes, Bytes>, expected: &ViewSum) -> bool {
        let mut stored = StoredSum::new(Projector::compile(definition, Edition::NEWEST).unwrap());
        rows.iter().for_each(|(key, value)| stored.add(key, value.clone()).unwrap());
        stored.finish().unwrap().agree_with(expected)
    }

    #[test]
    fn the_checksum_agrees_only_if_no_row_is_missing_invented_or_changed() {
        for (kind, rest) in [("rekeyed", ""), ("aggregate", SUMS), ("aggregate", EXTREMES), ("merged", "as = 'p'")] {
            let definition = definition(kind, rest);
            let (right, expected) = view_of(&definition, &DOCUMENTS);
            assert!(agree(&definition, &right, &expected), "{kind} {rest}");

            let foreign_keys = ["{1}", "{1}\x01t", "{5}", "{5}\x01t", "{1}/x", "x}", "x"].map(Bytes::from);
            let foreign_values = ["0 0 0", "01 7 8", "damaged"].map(Bytes::from);
            for key in right.keys().chain(&foreign_keys) {
                for value in right.values().chain(&foreign_values).map(Some).chain([None]) {
                    let mut rows = right.clone();
                    rows.remove(key);
                    rows.extend(value.map(|value| (key.clone(), value.clone())));
                    assert_eq!(agree(&definition, &rows, &expected), rows == right, "{kind} {key:?} {value:?}");
                }
            }
        }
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
