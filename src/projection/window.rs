//! Computes the rows of a view in one range of keys, within a limit on memory.
//!
//! A [`Window`] begins at a key and has no end at first. When its rows exceed the limit, it drops the last ones and
//! ends before them. The next window begins there, and needs all documents again. A row that is in the window at the
//! end was in it all the time, so it has seen all its documents.
//!
//! Each key is computed on its own, so a window can end among the rows of one tag. The row of a group needs only its
//! totals and the members that it shows, however many documents the group has. If the totals decide the key of that
//! row (`group_keys`), the window keeps a place for each possible key.

use std::collections::BTreeMap;
use std::hash::{DefaultHasher, Hash, Hasher};

use bytes::Bytes;
use trivet_base::keyspace::Layout;
use trivet_base::types::Result;

use super::apply::apply;
use super::contribution::Contribution;
use super::decimal::Decimal;
use super::definition::Kind;
use super::effect::Effect;
use super::key;
use super::projector::Projector;
use super::recompute::MemoryRows;

/// Memory of a row besides its keys and its value, in bytes: its place in the tree, and the rounding of allocations.
const ROW_BYTES: usize = 192;

/// A checksum of rows that does not depend on their order. It is comparable only within one process.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct RowSum {
    /// The number of added rows, which two equal sums share too.
    pub rows: u64,
    sum: u128,
}

impl RowSum {
    /// Adds the hash of a row's key and value.
    pub fn add(&mut self, key: &[u8], value: &[u8]) {
        let mut hasher = DefaultHasher::new();
        (key, value).hash(&mut hasher);
        self.rows += 1;
        self.sum += u128::from(hasher.finish());
    }
}

/// Whether a key shows that its row depends on all documents of a group: the row of an aggregate or a merged document,
/// or the totals. Every other row depends on one document, except the visible rows of `group_by`.
pub fn is_of_group(key: &[u8]) -> bool {
    let rest = key.iter().position(|&byte| byte == b'}').map(|close| &key[close + 1..]);
    rest.is_some_and(|rest| rest.is_empty() || key::split_group(rest).1 == key::TOTALS)
}

/// The rows of a view from one encoded key on, as many as fit.
pub struct Window {
    projector: Projector,
    layout: Layout,
    member_sets: Vec<(Vec<u8>, bool)>,
    start: Bytes,
    end: Option<Bytes>,
    only_groups: bool,
    /// By encoded key.
    rows: BTreeMap<Bytes, WindowRow>,
    bytes: usize,
    bytes_max: usize,
}

enum WindowRow {
    Single(Bytes),
    Group(Box<GroupSummary>),
}

/// What a row needs to know about all documents of its group.
pub(crate) struct GroupSummary {
    pub tag: Bytes,
    /// As in [`Contribution`].
    pub group: Bytes,
    pub count: i64,
    pub sums: Vec<Decimal>,
    /// For each set of members: the key after the tag and the value of the member that the row shows. Empty for the
    /// row of totals.
    pub shown: Vec<Option<(Bytes, Bytes)>>,
}

/// The keys and values of the rows that depend on all documents of a group. `None` means that the view must not have
/// the row.
#[derive(Default)]
pub(crate) struct GroupRows {
    pub visible: Option<(Bytes, Bytes)>,
    pub totals: Option<(Bytes, Bytes)>,
}

impl GroupSummary {
    /// Computes the rows of the group.
    pub fn rows(self, projector: &Projector) -> Result<GroupRows> {
        let GroupSummary { tag, group, count, sums, shown } = self;
        let members =
            MemoryRows(shown.into_iter().flatten().map(|(rest, value)| (key::under(&tag, &rest), value)).collect());
        let change = projector.group_change(&tag, group, count, sums);

        let mut rows = GroupRows::default();
        for (key, value) in apply(&[Effect { tag, change }], &members)? {
            let row = if key::hidden_prefix(&key).is_some() { &mut rows.totals } else { &mut rows.visible };
            *row = value.map(|value| (key, value));
        }
        Ok(rows)
    }
}

impl WindowRow {
    fn bytes(&self) -> usize {
        match self {
            WindowRow::Single(value) => value.len(),
            WindowRow::Group(group) => {
                let members = group.shown.iter().flatten().map(|(rest, value)| rest.len() + value.len());
                let lists = size_of_val(&group.sums[..]) + size_of_val(&group.shown[..]);
                size_of::<GroupSummary>() + group.tag.len() + group.group.len() + lists + members.sum::<usize>()
            }
        }
    }
}

impl Window {
    /// An empty window that begins at an encoded key. It holds about `bytes_max` bytes, but at least one row. With
    /// `only_groups`, it leaves out the rows that depend on one document.
    pub fn new(projector: Projector, layout: Layout, start: Bytes, only_groups: bool, bytes_max: usize) -> Window {
        let member_sets = projector.member_sets();
        let rows = BTreeMap::new();
        Window { projector, layout, member_sets, start, end: None, only_groups, rows, bytes: 0, bytes_max }
    }

    /// The encoded key before which the window ends; `None` if it has dropped no row.
    pub fn end(&self) -> Option<&Bytes> {
        self.end.as_ref()
    }

    /// Whether the window computes the step that this key belongs to.
    #[doc(hidden)]
    pub fn derives(&self, key: &[u8]) -> bool {
        self.projector.derives(key)
    }

    /// Whether rows with this tag can be in the window. If not, their documents need not be added.
    pub fn covers(&self, tag: &[u8]) -> bool {
        let key = |rest: &[u8]| self.layout.encode(&key::under(tag, rest));
        self.end.as_ref().is_none_or(|end| key(b"") < *end) && self.start < key(b"\xff")
    }

    /// Adds a contribution of a document. Adds the rows that depend on it alone to `sum`, even if they lie outside the
    /// window.
    pub fn add(&mut self, part: &Contribution, sum: Option<&mut RowSum>) {
        if let Some(sum) = sum {
            part.rows.iter().for_each(|(rest, value)| sum.add(&key::under(&part.tag, rest), value));
        }
        self.add_where(part, |_| true);
    }

    /// Adds a contribution to the rows whose keys are wanted. The totals of a group are wanted with its visible row.
    pub(crate) fn add_where(&mut self, part: &Contribution, is_wanted: impl Fn(&[u8]) -> bool) {
        for (rest, value) in &part.rows {
            let key = key::under(&part.tag, rest);
            if !self.only_groups && is_wanted(&key) {
                self.change(&key, |_| WindowRow::Single(value.clone()));
            }
        }

        let kind = self.projector.kind_of(&part.tag);
        if kind == Kind::Rekeyed || part.is_gap() || !is_wanted(&key::under(&part.tag, b"")) {
            return;
        }
        for rest in self.projector.visible_rests(&part.group) {
            self.add_to_group(part, &rest);
        }
        if kind == Kind::Aggregate {
            self.add_to_group(part, &key::in_group(&part.group, key::TOTALS));
        }
    }

    fn add_to_group(&mut self, part: &Contribution, rest: &[u8]) {
        let sets = if key::hides_rest(rest) { &[] } else { &self.member_sets[..] };
        let offer = |(prefix, last): &(Vec<u8>, bool)| {
            let members = part.rows.iter().filter(|(rest, _)| key::split_group(rest).1.starts_with(prefix));
            (if *last { members.max() } else { members.min() }, *last)
        };
        let offered: Vec<_> = sets.iter().map(offer).collect();

        self.change(&key::under(&part.tag, rest), |row| {
            let mut group = match row {
                Some(WindowRow::Group(group)) => group,
                _ => {
                    let sums = vec![Decimal::default(); part.sums.len()];
                    let shown = vec![None; offered.len()];
                    Box::new(GroupSummary { tag: part.tag.clone(), group: part.group.clone(), count: 0, sums, shown })
                }
            };

            group.count += part.count;
            group.sums.iter_mut().zip(&part.sums).for_each(|(sum, more)| *sum = sum.plus(*more));
            for (shown, (member, last)) in group.shown.iter_mut().zip(offered) {
                if let Some(member) = member
                    && shown.as_ref().is_none_or(|shown| (member.0 > shown.0) == last)
                {
                    *shown = Some(member.clone());
                }
            }
            WindowRow::Group(group)
        });
    }

    /// Changes a row if it lies in the window, and then drops rows until the others fit.
    fn change(&mut self, key: &[u8], change: impl FnOnce(Option<WindowRow>) -> WindowRow) {
        let key = self.layout.encode(key);
        if key < self.start || self.end.as_ref().is_some_and(|end| key >= *end) {
            return;
        }

        let bytes = |key: &Bytes, row: &WindowRow| ROW_BYTES + key.len() + row.bytes();
        let before = self.rows.remove(&key);
        self.bytes -= before.as_ref().map_or(0, |row| bytes(&key, row));
        let after = change(before);
        self.bytes += bytes(&key, &after);
        self.rows.insert(key, after);

        while self.bytes > self.bytes_max
            && self.rows.len() > 1
            && let Some((key, row)) = self.rows.pop_last()
        {
            self.bytes -= bytes(&key, &row);
            self.end = Some(key);
        }
    }

    /// Removes the first row if it lies before this encoded key, and returns its encoded key and its value. Call this
    /// only after all documents were added.
    pub fn take_before(&mut self, before: &[u8]) -> Result<Option<(Bytes, Bytes)>> {
        while let Some(first) = self.rows.first_entry().filter(|first| &first.key()[..] < before) {
            let (encoded, group) = match first.remove_entry() {
                (encoded, WindowRow::Single(value)) => return Ok(Some((encoded, value))),
                (encoded, WindowRow::Group(group)) => (encoded, group),
            };

            let GroupRows { visible, totals } = group.rows(&self.projector)?;
            let key = self.layout.decode(&encoded)?;
            if let Some((_, value)) = visible.into_iter().chain(totals).find(|(written, _)| *written == key) {
                return Ok(Some((encoded, value)));
            }
            assert!(!is_of_group(&key), "a group with a document has all its rows");
        }
        Ok(None)
    }
}

#[cfg(test)]
mod tests {
    use trivet_base::types::{Edition, Partitioning, TableId};

    use super::*;
    use crate::{Definition, Recompute};

    const SOURCE: &str = "[[sources]]\ntable = 't'\npartition_by = 'user'\nwhere = 'doc.n != 3'";
    const ELEMENTS: &str =
        "[[sources]]\ntable = 't'\nfor_each = 'list'\npartition_by = ['user', 'list']\nwhere = 'item != 3'";

    /// The naive model is `Recompute`, which holds all rows at once.
    #[test]
    fn successive_windows_stay_within_their_memory_and_together_hold_all_rows() {
        let layout = Layout { table: TableId(7), partitioning: Partitioning::Hash };
        let aggregates = "[aggregates]\nn = 'count'\nsum = 'sum(n)'\nleast = 'min(n)'\ntop = 'max(n)'\nmost = 'max(text)'\n\
                          first = 'min(list)'\nlast = 'max(list)'\n\
                          mean = 'avg(n)'";
        let groups = &*format!("group_by = ['code', 'n']\n{}", aggregates.replace("\nn = 'count'", ""));
        let kinds = [
            ("rekeyed", "order_by = ['-n']"),
            ("aggregate", aggregates),
            ("aggregate", groups),
            ("merged", "as = 'part'"),
        ];
        for (source, (kind, rest)) in kinds.into_iter().flat_map(|kind| [(SOURCE, kind), (ELEMENTS, kind)]) {
            let text = format!("name = 'v'\nkind = '{kind}'\nwhole_transactions = false\n{source}\n{rest}");
            let definition = Definition::parse(&text).expect(kind);
            let is_shared = |key: &[u8]| is_of_group(key) || (rest == groups && !key::hides(key));
            let projector = Projector::compile(&definition, Edition::Current).expect(kind);
            for (users, bytes_max, only_groups) in
                [(1, 3_000, false), (9, 1, false), (9, 3_000, true), (30, 9_000, false)]
            {
                let document = |number: u64| {
                    let user = number * 7 % users;
                    let n = number * 31 % 17;
                    let text = "x".repeat(number as usize * 13 % 90);
                    let list = [number % 2, number % 4];
                    let code = ["7", "\"7\"", "\"7\"", "null"][number as usize % 4];
                    let document =
                        format!(r#"{{"user":{user},"n":{n},"code":{code},"text":"{text}","list":{list:?}}}"#);
                    (format!("k{}", number * 37 % 61), document)
                };
                let documents: Vec<_> = (0..if source == SOURCE { 61 } else { 23 }).map(document).collect();
                let mut model = Recompute::compile(&definition, Edition::Current).expect(kind);
                documents.iter().for_each(|(key, value)| model.add(0, key.as_bytes(), value.as_bytes()).expect(kind));
                let mut expected = model.rows().expect(kind);
                let mut expected_sum = RowSum::default();
                expected.iter().filter(|(key, _)| !is_shared(key)).for_each(|(key, row)| expected_sum.add(key, row));
                expected.retain(|key, _| !only_groups || is_shared(key));

                let mut found = BTreeMap::new();
                let mut sum = RowSum::default();
                let mut next = Some(Bytes::new());
                while let Some(start) = next {
                    let is_first = start.is_empty();
                    let mut window = Window::new(projector.clone(), layout.clone(), start, only_groups, bytes_max);
                    for (key, value) in &documents {
                        if is_first || projector.may_have_tag(0, value.as_bytes(), |tag| window.covers(tag)) {
                            for part in projector.contributions(0, key.as_bytes(), value.as_bytes()).expect(kind) {
                                window.add(&part, is_first.then_some(&mut sum));
                            }
                        }
                        assert!(window.bytes <= bytes_max || window.rows.len() == 1);
                    }
                    next = window.end().cloned();
                    while let Some((key, value)) = window.take_before(b"\xff").expect(kind) {
                        assert_eq!(found.insert(layout.decode(&key).expect("a key"), value), None);
                    }
                }
                assert_eq!((found, sum), (expected, expected_sum), "{kind}, {users} users, {bytes_max} bytes");
            }
        }
    }
}
