//! Compares views with a reference implementation, which shares only the definition with Trivet's code.

use std::collections::BTreeMap;

use bytes::Bytes;
use proptest::prelude::*;
use trivet_base::types::Edition;

use super::{Stored, gaps_in};
use crate::key::{has_hidden_tag, hidden_prefix};
use crate::{Definition, Effect, Projector, Recompute, coalesce, hides};

/// Keys whose bytes are special for the order or the encoding of view keys.
const KEYS: [&[u8]; 8] = [b"o/1", b"o.1", b"o1", b"{x}", b"%2F", b"\x00", b"\xFF", b"a}{"];

const GROUPS: &str = r#"
name = "groups"
kind = "aggregate"
[[sources]]
table = "orders"
partition_by = "user"
where = "!doc.marks.exists(mark, mark == 'test')"
[[sources]]
table = "returns"
partition_by = "user"
[aggregates]
largest = "max(n)"
total = "sum(n)"
least = "min(n)"
state = "max(state)"
"#;

const BY_STATE: &str = r#"
name = "by_state"
kind = "aggregate"
whole_transactions = false
[[sources]]
table = "orders"
partition_by = "user"
group_by = ["state"]
[[sources]]
table = "returns"
partition_by = "user"
group_by = ["state"]
[aggregates]
orders = "count"
least = "min(n)"
"#;

const PARTS: &str = r#"
name = "parts"
kind = "merged"
[[sources]]
table = "orders"
partition_by = "user"
as = "one"
[[sources]]
table = "returns"
partition_by = "user"
include = ["n", "deep.er"]
as = "the \"other\""
"#;

const SORTED: &str = r#"
name = "sorted"
kind = "rekeyed"
[[sources]]
table = "orders"
partition_by = "user"
order_by = ["-n"]
[[sources]]
table = "returns"
partition_by = "user"
order_by = ["n", "-state"]
"#;

/// A row of a source: the user, a number, a state, and whether it is marked as a test.
#[derive(Clone, Debug)]
struct Order {
    user: &'static str,
    n: Option<i64>,
    state: Option<&'static str>,
    test: bool,
}

impl Order {
    fn json(&self) -> String {
        let n = self.n.map_or("null".to_owned(), |n| n.to_string());
        let state = self.state.map_or("null".to_owned(), |state| format!("\"{state}\""));
        let marks = if self.test { r#"["new","test"]"# } else { "[]" };
        let user = self.user;
        format!(r#"{{"user":{user}, "n":{n},"state":{state},"marks":{marks},"deep":{{"er":[1, {n}]}}}}"#)
    }

    fn tag(&self) -> String {
        self.user.trim_matches('"').replace('/', "%2F").replace('{', "%7B").replace('}', "%7D")
    }
}

/// The documents of one tag that belong to the view, with source and key.
type Together<'a> = Vec<(usize, &'static [u8], &'a Order)>;
type Base = BTreeMap<(usize, &'static [u8]), Option<Order>>;

/// The documents that belong to the view, by tag, then by source and key.
fn by_tag(base: &Base, counts: impl Fn(usize, &Order) -> bool) -> BTreeMap<String, Together<'_>> {
    let mut tags: BTreeMap<String, Together<'_>> = BTreeMap::new();
    for (&(source, key), order) in base {
        if let Some(order) = order.as_ref().filter(|order| counts(source, order)) {
            tags.entry(order.tag()).or_default().push((source, key, order));
        }
    }
    tags
}

fn groups(base: &Base) -> Vec<(String, String)> {
    let row = |(tag, orders): (String, Together<'_>)| {
        let numbers = || orders.iter().filter_map(|(.., order)| order.n);
        let shown = |number: Option<i64>| number.map_or("null".to_owned(), |number| number.to_string());
        let total = numbers().map(i128::from).reduce(|one, other| one + other);
        let total = total.map_or("null".to_owned(), |total| total.to_string());
        let state = orders.iter().filter_map(|(.., order)| order.state).max();
        let state = state.map_or("null".to_owned(), |state| format!("\"{state}\""));
        let plain = tag.replace("%2F", "/").replace("%7B", "{").replace("%7D", "}");
        let largest = shown(numbers().max());
        let least = shown(numbers().min());
        let expected = format!(r#""largest":{largest},"total":{total},"least":{least},"state":{state}"#);
        (format!("{{{tag}}}"), format!(r#"{{"user":"{plain}",{expected}}}"#))
    };
    by_tag(base, |source, order| source == 1 || !order.test).into_iter().map(row).collect()
}

/// The values of the rows, in the order that the view must have.
fn by_state(base: &Base) -> Vec<String> {
    let mut all = Vec::new();
    for (tag, orders) in by_tag(base, |_, _| true) {
        let mut states: BTreeMap<Option<&str>, Vec<Option<i64>>> = BTreeMap::new();
        orders.iter().for_each(|(.., order)| states.entry(order.state).or_default().push(order.n));

        let user = tag.replace("%2F", "/").replace("%7B", "{").replace("%7D", "}");
        for (state, numbers) in states {
            let (orders, least) = (numbers.len(), numbers.iter().flatten().min());
            all.push(serde_json::json!({"user": user, "state": state, "orders": orders, "least": least}).to_string());
        }
    }
    all
}

fn parts(base: &Base) -> Vec<(String, String)> {
    let row = |(tag, orders): (String, Together<'_>)| {
        // Documents come in the order of source and key, so the first of each source has the smallest key.
        let first = |source| orders.iter().find(|(of, ..)| *of == source).map(|(.., order)| order);
        let one = first(0).map(|order| format!(r#""one":{}"#, order.json()));
        let other = first(1).map(|order| {
            let n = order.n.map_or("null".to_owned(), |n| n.to_string());
            format!(r#""the \"other\"":{{"n":{n},"deep":{{"er":[1, {n}]}}}}"#)
        });
        let inside: Vec<String> = one.into_iter().chain(other).collect();
        (format!("{{{tag}}}"), format!("{{{}}}", inside.join(",")))
    };
    by_tag(base, |_, _| true).into_iter().map(row).collect()
}

/// The tag and the source of each document that follows another one of its source in a merged document.
fn further_parts(base: &Base) -> Vec<(String, Option<usize>)> {
    let mut all = Vec::new();
    for (tag, orders) in by_tag(base, |_, _| true) {
        all.extend(orders.windows(2).filter(|two| two[0].0 == two[1].0).map(|two| (tag.clone(), Some(two[0].0))));
    }
    all
}

/// The values of the rows derived from the first source, in the order that the view must have.
fn sorted(base: &Base) -> Vec<String> {
    let mut all = Vec::new();
    for (_, mut orders) in by_tag(base, |_, _| true) {
        orders.retain(|(source, ..)| *source == 0);
        orders.sort_by_key(|(_, key, order)| (std::cmp::Reverse(order.n), percent(key)));
        all.extend(orders.into_iter().map(|(.., order)| order.json()));
    }
    all
}

fn percent(key: &[u8]) -> String {
    trivet_base::types::percent_encoded(key)
}

fn order() -> impl Strategy<Value = Order> {
    let n = prop::option::weighted(0.9, prop_oneof![-3..3_i64, Just(i64::MAX), Just(i64::MIN), any::<i64>()]);
    let state = prop::option::of(prop::sample::select(vec!["", "a", "ab", "b"]));
    let user = prop::sample::select(vec!["1", "\"1\"", "\"a/{b}\"", "true", "-7"]);
    (user, n, state, prop::bool::weighted(0.2)).prop_map(|(user, n, state, test)| Order { user, n, state, test })
}

/// The new state of a row: an order, a document that no view can use, or nothing.
fn change() -> impl Strategy<Value = (Option<Order>, Option<String>)> {
    let bad = prop::sample::select(vec!["", "[]", "{\"user\":[1]}", "{\"user\":\"\"}", "{\"n\":1}", "{\"user\":1,"]);
    prop_oneof![
        8 => order().prop_map(|order| { let json = order.json(); (Some(order), Some(json)) }),
        1 => bad.prop_map(|bad| (None, Some(bad.to_owned()))),
        3 => Just((None, None)),
    ]
}

#[derive(Clone, Copy, Debug)]
enum After {
    Gathers,
    TakesIn,
    FoldsAndTakesIn,
}

/// Applies effects as the shards of a view do: separately for each tag.
fn take_in(view: &mut Stored, effects: Vec<Effect>) {
    let mut tags: BTreeMap<Bytes, Vec<Effect>> = BTreeMap::new();
    effects.into_iter().for_each(|effect| tags.entry(effect.tag.clone()).or_default().push(effect));
    // The result must not depend on the order of the tags, so reverse it.
    tags.into_values().rev().for_each(|effects| view.take_in(&effects));
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 200, failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn view_rows_match_a_simple_reference_model_after_random_changes(
        history in prop::collection::vec((
            0..2_usize,
            prop::sample::select(KEYS.to_vec()),
            change(),
            prop::sample::select(vec![After::Gathers, After::Gathers, After::TakesIn, After::FoldsAndTakesIn]),
        ), 1..70),
    ) {
        for text in [GROUPS, BY_STATE, PARTS, SORTED] {
            let definition = Definition::parse(text).expect("it is one");
            let projector = Projector::compile(&definition, Edition::Current).expect("it is one");
            let (mut base, mut stored, mut view) = (Base::new(), BTreeMap::new(), Stored::default());
            let mut gathered = Vec::new();
            for (source, key, (order, value), after) in &history {
                let before = match value {
                    Some(value) => stored.insert((*source, *key), value.clone()),
                    None => stored.remove(&(*source, *key)),
                };
                base.insert((*source, *key), order.clone());
                let (before, value) = (before.as_deref().map(str::as_bytes), value.as_deref().map(str::as_bytes));
                let projected = projector.effects(*source, key, before, value);
                prop_assert_eq!(projected.bad.is_some(), value.is_some() && order.is_none());
                gathered.extend(projected.effects);
                match after {
                    After::Gathers => {}
                    After::TakesIn => take_in(&mut view, std::mem::take(&mut gathered)),
                    After::FoldsAndTakesIn => take_in(&mut view, coalesce(std::mem::take(&mut gathered))),
                }
            }
            take_in(&mut view, gathered);
            match text {
                GROUPS => prop_assert_eq!(view.shown(), groups(&base)),
                BY_STATE => {
                    let rows: Vec<String> = view.shown().into_iter().map(|(_, row)| row).collect();
                    prop_assert_eq!(rows, by_state(&base));
                }
                PARTS => prop_assert_eq!(view.shown(), parts(&base)),
                _ => {
                    let of_first = view.shown().into_iter().filter(|(key, _)| key.contains("/0/"));
                    prop_assert_eq!(of_first.map(|(_, value)| value).collect::<Vec<_>>(), sorted(&base));
                }
            }
            // No bad document here has a partition.
            let gaps: Vec<_> = gaps_in(&view.0).into_iter().map(|(tag, gap)| (tag, gap.source)).collect();
            prop_assert_eq!(gaps, if text == PARTS { further_parts(&base) } else { Vec::new() });
            // The hidden rows must match too, byte for byte, in whatever order the sources are read.
            let mut computed = Recompute::compile(&definition, Edition::Current).expect("it is one");
            for ((source, key), value) in stored.iter().rev() {
                computed.add(*source, key, value.as_bytes()).expect("memory");
            }
            prop_assert_eq!(&view.0, &computed.rows().expect("memory"));
            for key in view.0.keys() {
                prop_assert_eq!(hides(key), key.contains(&1), "{:?}", key);
                prop_assert!(hides(key) || key.iter().all(u8::is_ascii_graphic), "{:?}", key);
            }
            let left: Vec<&Bytes> = view.0.keys().filter(|key| text == SORTED && hidden_prefix(key).is_some() && !has_hidden_tag(key)).collect();
            prop_assert!(left.is_empty(), "a re-keyed view has no members: {:?}", left);
        }
    }
}

/// Damaged member rows are skipped, and the group's row is computed from the others.
#[test]
fn damaged_rows_are_skipped_when_an_aggregate_row_is_computed() {
    let definition = Definition::parse(GROUPS).expect("it is one");
    let projector = Projector::compile(&definition, Edition::Current).expect("it is one");
    let mut view = Stored::default();
    let put = |view: &mut Stored, key: &[u8], n: i64| {
        let value = format!(r#"{{"user":1,"n":{n},"marks":[]}}"#);
        view.take_in(&projector.effects(0, key, None, Some(value.as_bytes())).effects);
    };
    put(&mut view, b"a", 5);
    put(&mut view, b"b", 3);
    for (key, value) in &mut view.0 {
        if key.ends_with(b"/a") {
            *value = Bytes::from_static(b"\xFF{");
        }
    }
    put(&mut view, b"c", 4);
    let expected = r#"{"user":"1","largest":4,"total":12,"least":3,"state":null}"#;
    assert_eq!(view.shown(), [("{1}".to_owned(), expected.to_owned())]);
    // Invalid totals restart at zero.
    view.0.insert(Bytes::from_static(b"{1}\x01t"), Bytes::from_static(b"many"));
    put(&mut view, b"d", 9);
    assert_eq!(view.shown()[0].1, r#"{"user":"1","largest":9,"total":9,"least":3,"state":null}"#);
}

/// Deleting a row writes a deletion even if the view has no such row.
#[test]
fn deleting_an_absent_view_row_still_writes_a_deletion() {
    let definition = Definition::parse(PARTS).expect("it is one");
    let projector = Projector::compile(&definition, Edition::Current).expect("it is one");
    let effects = projector.effects(0, b"a", Some(br#"{"user":1}"#), None).effects;
    let changed = crate::apply(&effects, &Stored::default()).expect("memory");
    let keys: Vec<(&[u8], bool)> = changed.iter().map(|(key, value)| (&key[..], value.is_some())).collect();
    assert_eq!(keys, [(&b"{1}"[..], false), (b"{1}\x01n0/a", false)]);
}
