//! Views with `for_each`, `distinct`, several values or an expression in `partition_by`, `avg`, and counters. The
//! reference implementation here shares only the definitions with Trivet's code.

use std::collections::BTreeMap;

use proptest::prelude::*;
use serde_json::{Value, json};
use trivet_base::types::Edition;

use super::Stored;
use crate::elements::ELEMENTS_MAX;
use crate::{Definition, Preview, Projector, Recompute, coalesce};

const DAY_MS: u64 = 86_400_000;
/// 1 January 1980, the first day that `date` takes as a number.
const FIRST_DAY_MS: u64 = 3_652 * DAY_MS;
const ITEMS: &str = "for_each = 'items'\nwhere = 'doc.paid && (item.n != 3 || !has(item.n))'";
const TOTALS: &str = "[aggregates]\nrows = 'count'\npieces = 'sum(items.n)'\nmean = 'avg(items.n)'\n\
                      least = 'min(items.n)'\nmost = 'max(items.n)'\nfees = 'sum(fee)'";

pub fn text(kind: &str, rest: &str) -> String {
    format!("name = 'v'\nkind = '{kind}'\n[[sources]]\ntable = 'orders'\n{rest}")
}

pub fn definition(kind: &str, rest: &str) -> Definition {
    Definition::parse(&text(kind, rest)).unwrap_or_else(|error| panic!("{rest}: {error}"))
}

/// The visible rows of a view, each as `KEY VALUE`.
pub fn shown(definition: &Definition, documents: &[(usize, &str, &str)]) -> Vec<String> {
    let mut computed = Recompute::compile(definition, Edition::Current).expect("compiled");
    for (source, key, value) in documents {
        computed.add(*source, key.as_bytes(), value.as_bytes()).expect("memory");
    }
    Stored(computed.rows().expect("memory")).shown().into_iter().map(|(key, value)| format!("{key} {value}")).collect()
}

/// The tag of a document, or why it is bad.
fn tag(rest: &str, key: &[u8], value: &str) -> Result<Option<String>, String> {
    let projector = Projector::compile(&definition("rekeyed", rest), Edition::Current).expect("compiled");
    Ok(projector.tag_of(0, key, value.as_bytes())?.map(|tag| String::from_utf8_lossy(&tag).into_owned()))
}

/// An item: its merchant, if it names one, and its quantity.
type Item = (Option<&'static str>, Option<i64>);

#[derive(Clone, Debug)]
struct Order {
    day: u64,
    fee: i64,
    paid: bool,
    items: Vec<Item>,
}

impl Order {
    fn json(&self) -> String {
        let items: Vec<Value> = self.items.iter().map(|(shop, n)| json!({"shop": shop, "n": n})).collect();
        json!({"at": FIRST_DAY_MS + self.day * DAY_MS + 7, "fee": self.fee, "paid": self.paid, "items": items})
            .to_string()
    }

    /// The indexes and quantities of the items in the view, by merchant. An item without one is left out.
    fn by_shop(&self) -> BTreeMap<&'static str, Vec<(usize, Option<i64>)>> {
        let mut shops: BTreeMap<_, Vec<_>> = BTreeMap::new();
        for (index, &(shop, n)) in self.items.iter().enumerate().filter(|(_, (_, n))| self.paid && *n != Some(3)) {
            let Some(shop) = shop else { continue };
            shops.entry(shop).or_default().push((index, n));
        }
        shops
    }
}

type Orders = BTreeMap<String, Order>;
type Rows = BTreeMap<String, String>;

fn naive_rekeyed(orders: &Orders, distinct: bool) -> Rows {
    let mut rows = Rows::new();
    for (key, order) in orders {
        for (shop, items) in order.by_shop() {
            if distinct {
                let list: Vec<Value> = items.iter().map(|(_, n)| json!({"n": n})).collect();
                rows.insert(format!("{{{shop}}}/{key}"), json!({"items": list, "fee": order.fee}).to_string());
                continue;
            }
            for (index, n) in items {
                let row = json!({"items": {"n": n}, "fee": order.fee});
                rows.insert(format!("{{{shop}}}/{key}/00{index}"), row.to_string());
            }
        }
    }
    rows
}

fn naive_mean(numbers: &[i64]) -> String {
    const ONE: i128 = 1_000_000_000_000_000_000;
    let sum = i128::from(numbers.iter().sum::<i64>());
    let count = numbers.len() as i128;
    if count == 0 {
        return "null".to_owned();
    }
    let units = (2 * sum.abs() * ONE + count) / (2 * count);
    let written = format!("{}{}.{:018}", if sum < 0 { "-" } else { "" }, units / ONE, units % ONE);
    written.trim_end_matches('0').trim_end_matches('.').to_owned()
}

fn naive_totals(orders: &Orders, distinct: bool) -> Rows {
    let mut groups: BTreeMap<(&str, u64), (i64, i64, Vec<i64>)> = BTreeMap::new();
    for order in orders.values() {
        for (shop, items) in order.by_shop() {
            let (rows, fees, numbers) = groups.entry((shop, order.day + 1)).or_default();
            let times = if distinct { 1 } else { items.len() as i64 };
            *rows += times;
            *fees += times * order.fee;
            numbers.extend(items.iter().filter_map(|(_, n)| *n));
        }
    }
    let mut all = Rows::new();
    for ((shop, day), (rows, fees, numbers)) in groups {
        let pieces = json!(numbers.iter().copied().reduce(|one, other| one + other));
        let mean = naive_mean(&numbers);
        let least = json!(numbers.iter().min());
        let most = json!(numbers.iter().max());
        let labels = format!(r#""shop":"{shop}","day":"1980-01-0{day}""#);
        let sums = format!(r#""rows":{rows},"pieces":{pieces},"mean":{mean}"#);
        all.insert(
            format!("{{{},1980-01-0{day}}}", shop.replace(',', r"\,")),
            format!(r#"{{{labels},{sums},"least":{least},"most":{most},"fees":{fees}}}"#),
        );
    }
    all
}

/// Each merchant's first item in its first order, and its counter.
fn naive_merged(orders: &Orders, counters: &BTreeMap<String, i64>) -> Rows {
    let mut pages: BTreeMap<&str, serde_json::Map<String, Value>> = BTreeMap::new();
    for (shop, items) in orders.values().flat_map(Order::by_shop) {
        pages.entry(shop).or_default().entry("first").or_insert(json!({"items": {"n": items[0].1}}));
    }
    for (key, counter) in counters {
        pages.entry(&key["stock/".len()..]).or_default().insert("stock".to_owned(), json!(counter));
    }
    pages.into_iter().map(|(shop, page)| (format!("{{{shop}}}"), Value::from(page).to_string())).collect()
}

#[derive(Clone, Debug)]
enum Change {
    Order(u8, Option<Order>),
    Counter(&'static str, Option<i64>),
}

fn change() -> impl Strategy<Value = Change> {
    let shop = || prop::sample::select(vec!["a", "b", "a,b"]);
    let item = (prop::option::weighted(0.97, shop()), prop::option::weighted(0.8, -2..6_i64));
    let order = (0..2_u64, 0..9_i64, prop::bool::weighted(0.9), prop::collection::vec(item, 0..5));
    let order = order.prop_map(|(day, fee, paid, items)| Order { day, fee, paid, items });
    prop_oneof![
        4 => (0..6_u8, prop::option::weighted(0.8, order)).prop_map(|(key, order)| Change::Order(key, order)),
        1 => (shop(), prop::option::weighted(0.7, any::<i64>())).prop_map(|(shop, n)| Change::Counter(shop, n)),
    ]
}

/// Follows the changes in batches. Returns the visible rows, and checks that all rows equal a recomputation.
fn follow(definition: &Definition, history: &[(Change, bool)]) -> Rows {
    let projector = Projector::compile(definition, Edition::Current).expect("compiled");
    let mut stored = BTreeMap::new();
    let mut view = Stored::default();
    let mut gathered = Vec::new();
    for (change, ends_batch) in history {
        let (source, key, after) = match change {
            Change::Order(key, order) => (0, format!("o{key}"), order.as_ref().map(Order::json)),
            Change::Counter(shop, counter) => (1, format!("stock/{shop}"), counter.map(|counter| counter.to_string())),
        };
        let before = stored.insert((source, key.clone()), after.clone()).flatten();
        let before = before.as_deref().map(str::as_bytes);
        let after = after.as_deref().map(str::as_bytes);
        gathered.extend(projector.effects(source, key.as_bytes(), before, after).effects);
        if *ends_batch {
            view.take_in(&coalesce(std::mem::take(&mut gathered)));
        }
    }
    view.take_in(&gathered);
    let mut computed = Recompute::compile(definition, Edition::Current).expect("compiled");
    let mut preview = Preview::compile(definition, Edition::Current).expect("compiled");
    for ((source, key), value) in stored.iter().rev() {
        let Some(value) = value else { continue };
        computed.add(*source, key.as_bytes(), value.as_bytes()).expect("memory");
        preview.add(*source, key.as_bytes(), value.as_bytes());
    }
    assert_eq!(view.0, computed.rows().expect("memory"));
    let previewed = std::iter::from_fn(|| preview.next_row().expect("memory"));
    assert_eq!(Stored(previewed.collect()).shown(), view.shown());
    view.shown().into_iter().collect()
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 40, failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn views_of_elements_and_counters_match_a_simple_reference_model(
        history in prop::collection::vec((change(), prop::bool::weighted(0.3)), 1..30),
    ) {
        let (mut orders, mut counters) = (Orders::new(), BTreeMap::new());
        for (change, _) in history.iter().cloned() {
            match change {
                Change::Order(key, Some(order)) => _ = orders.insert(format!("o{key}"), order),
                Change::Order(key, None) => _ = orders.remove(&format!("o{key}")),
                Change::Counter(shop, Some(counter)) => _ = counters.insert(format!("stock/{shop}"), counter),
                Change::Counter(shop, None) => _ = counters.remove(&format!("stock/{shop}")),
            }
        }
        for distinct in [false, true] {
            let source = format!("{ITEMS}\ndistinct = {distinct}");
            let rekeyed = format!("{source}\npartition_by = 'items.shop'\ninclude = ['items.n', 'fee']");
            prop_assert_eq!(follow(&definition("rekeyed", &rekeyed), &history), naive_rekeyed(&orders, distinct));
            let totals = format!("{source}\npartition_by = ['items.shop', {{ day = 'date(doc.at)' }}]\n{TOTALS}");
            prop_assert_eq!(follow(&definition("aggregate", &totals), &history), naive_totals(&orders, distinct));
        }
        let merged = format!(
            "{ITEMS}\npartition_by = {{ shop = 'item.shop' }}\ninclude = ['items.n']\nas = 'first'\n[[sources]]\n\
             table = 'stock'\ncounter = true\npartition_by = {{ shop = \"key.split('/')[1]\" }}\nas = 'stock'"
        );
        prop_assert_eq!(follow(&definition("merged", &merged), &history), naive_merged(&orders, &counters));
    }
}

#[test]
fn rows_of_elements_and_counters_have_the_documented_keys_and_values() {
    let order = [(0, "o/1", r#"{"a":{"tags":["x","y","x"]},"n":1.50}"#)];
    let tags = "for_each = 'a.tags'\npartition_by = 'a.tags'";
    assert_eq!(
        shown(&definition("rekeyed", &format!("{tags}\ninclude = ['a.tags']")), &order),
        [
            r#"{x}/o%2F1/000 {"a":{"tags":"x"}}"#,
            r#"{x}/o%2F1/002 {"a":{"tags":"x"}}"#,
            r#"{y}/o%2F1/001 {"a":{"tags":"y"}}"#
        ]
    );
    assert_eq!(
        shown(&definition("rekeyed", &format!("{tags}\ndistinct = true\ninclude = ['n', 'a.tags']")), &order),
        [r#"{x}/o%2F1 {"n":1.50,"a":{"tags":["x","x"]}}"#, r#"{y}/o%2F1 {"n":1.50,"a":{"tags":["y"]}}"#]
    );
    let stock = "counter = true\nwhere = \"key.startsWith('s')\"\npartition_by = { all = 'true' }";
    let counters = [(0, "s1", "+007"), (0, "s2", "-2"), (0, "s3", "1.5"), (0, "note", "text")];
    assert_eq!(shown(&definition("rekeyed", stock), &counters), ["{true}/s1 7", "{true}/s2 -2"]);
    let mean = definition("aggregate", &format!("{stock}\n[aggregates]\nmean = 'avg(value)'"));
    assert_eq!(shown(&mean, &counters), [r#"{true} {"all":"true","mean":2.5}"#]);
    assert_eq!(tag(stock, b"note", "text"), Ok(None));
    assert!(tag(stock, b"s3", "1.5").is_err_and(|why| why.contains("not a counter")));
}

#[test]
fn expressions_give_tags_or_name_why_they_cannot() {
    let document =
        r#"{"ms":1772407800000,"at":"2026-03-02T01:30:00+02:00","n":12.50,"s":"äbc","l":[1],"d":"2026-02-30"}"#;
    let of = |expression: &str, key: &[u8]| tag(&format!("partition_by = {{ x = \"{expression}\" }}"), key, document);
    for (expression, expected) in [
        ("key", "stock%2Fp-7"),
        ("key.split('/')[1]", "p-7"),
        ("date(doc.ms)", "2026-03-01"),
        ("date(doc.ms, '+01:00')", "2026-03-02"),
        ("date(doc.at)", "2026-03-01"),
        ("date(timestamp(doc.at)).substring(0, 7)", "2026-03"),
        ("date(timestamp(-1))", "1969-12-31"),
        ("date(315532800000.5)", "1980-01-01"),
        ("date(1772409600000.0)", "2026-03-02"),
        ("date('2026-03-02')", "2026-03-02"),
        ("date('2026-03-02', '-05:00')", "2026-03-02"),
        ("doc.s.substring(1, 3)", "bc"),
        ("doc.s.substring(2, 4)", "c"),
        ("doc.n", "12.5"),
        ("doc.n * 2", "25"),
        ("doc.n > 10 ? 'large' : 'small'", "large"),
    ] {
        assert_eq!(of(expression, b"stock/p-7"), Ok(Some(expected.to_owned())), "{expression}");
    }
    for (expression, says) in [
        ("doc.l", "neither"),
        ("''", "missing or empty"),
        ("doc.none", "the field x is missing"),
        ("date(doc.s)", "calls date"),
        ("date(doc.n)", "calls date"),
        ("date(doc.d)", "such as 2026-03-02"),
        ("date(315532799999)", "before 1980"),
        ("date(9223372036854775807)", "calls date"),
        ("doc.s.substring(2, 1)", "calls substring"),
        ("key.split('')[0]", "calls split"),
        ("key.split('/')[2]", "the field x is missing"),
    ] {
        let why = of(expression, b"stock/p-7").expect_err(expression);
        assert!(why.contains(says), "{expression}: {why}");
    }
    assert!(of("key", b"\xff").is_err_and(|why| why.contains("not UTF-8")));
}

#[test]
fn a_document_is_bad_if_its_list_or_its_rows_are_too_large() {
    let source = "for_each = 'l'\npartition_by = 'l'";
    let document = |elements: usize, bytes: usize| json!({"l": vec![1; elements], "s": "x".repeat(bytes)}).to_string();
    assert_eq!(tag(source, b"o", &document(ELEMENTS_MAX, 0)), Ok(Some("1".to_owned())));
    assert_eq!(tag(source, b"o", &document(0, 0)), Ok(None));
    for (value, says) in [
        (document(ELEMENTS_MAX + 1, 0), "the list l has more than 1000 elements"),
        (document(100_000, 0), "the list l has more than 1000 elements"),
        (document(100, 50_000), "more than 4 MiB"),
        (r#"{"l":{"a":1}}"#.to_owned(), "missing or not a list"),
        (r#"{"l":[null]}"#.to_owned(), "the field l is missing or empty"),
    ] {
        let why = tag(source, b"o", &value).expect_err(says);
        assert!(why.contains(says), "{why}");
    }
    for (value, expected) in [("{}", None), (r#"{"l":null}"#, None), (r#"{"l":[1,null]}"#, Some("1".to_owned()))] {
        assert_eq!(tag(source, b"o", value), Ok(expected), "{value}");
    }
    assert!(tag(&format!("{source}\ninclude = ['l']"), b"o", &document(100, 50_000)).is_ok());
    assert_eq!(tag(&format!("{source}\nwhere = 'doc.s != \"\"'"), b"o", &document(100_000, 0)), Ok(None));
    // Each element stays below the limit of steps, but not all together.
    let costly = format!("{source}\ninclude = ['l']\nwhere = 'doc.s + doc.s != string(item)'");
    assert!(tag(&costly, b"o", &document(10, 100_000)).is_ok());
    assert!(tag(&costly, b"o", &document(ELEMENTS_MAX, 100_000)).is_err_and(|why| why.contains("steps")));
}

#[test]
fn errors_for_invalid_lists_and_partitions_name_the_cause() {
    let count = "[aggregates]\nday = 'count'";
    for (kind, rest, says) in [
        ("rekeyed", "partition_by = 5", "a list of up to 8"),
        ("rekeyed", "partition_by = { a = 'key', b = 'key' }", "a list of up to 8"),
        ("rekeyed", "partition_by = ['a', 'b.']", "partition_by names a field"),
        ("rekeyed", "partition_by = { '' = 'key' }", "name of an expression"),
        ("rekeyed", "partition_by = { a = 'key +' }", "`partition_by` is not a valid CEL"),
        ("rekeyed", "partition_by = { a = 'day(doc.at)' }", "`partition_by` calls day"),
        ("rekeyed", "partition_by = { a = \"date(doc.at, '+2')\" }", "invalid time zone"),
        ("rekeyed", "partition_by = 'a'\nwhere = 'item > 1'", "only a source with for_each"),
        ("rekeyed", "partition_by = 'a'\ndistinct = true", "distinct belongs to"),
        ("rekeyed", "partition_by = 'a'\nfor_each = ''", "for_each names a field"),
        ("rekeyed", "partition_by = 'a'\nfor_each = 'l'\ncounter = true", "a counter has no list"),
        ("rekeyed", "partition_by = 'a'\nfor_each = 'l'\ndistinct = true\norder_by = ['l.n']", "outside l"),
        ("rekeyed", "partition_by = 'a'\n[[sources]]\ntable = 'b'\npartition_by = ['a', 'b']", "number of values"),
        ("aggregate", format!("partition_by = ['user.id', 'shop.id']\n{count}").as_str(), "two values"),
        ("aggregate", format!("partition_by = ['a', {{ day = 'key' }}]\n{count}").as_str(), "another name"),
    ] {
        let checked = Definition::parse(&text(kind, rest)).and_then(|read| read.check_expressions(Edition::Current));
        let error = checked.expect_err(rest);
        assert!(error.message.contains(says), "{rest}: {error}");
    }
}

#[test]
fn lists_and_partitions_have_one_canonical_form() {
    let plain = definition("rekeyed", "partition_by = ['a']\ndistinct = false\ncounter = false");
    assert_eq!(plain.to_json(), definition("rekeyed", "partition_by = 'a'").to_json());
    for (kind, rest) in [
        ("rekeyed", "partition_by = 'a'\nfor_each = 'l'\ndistinct = true"),
        ("rekeyed", "partition_by = ['a', { b = 'key' }]"),
        ("rekeyed", "partition_by = { a = 'key' }"),
        ("merged", "partition_by = 'value'\ncounter = true\nas = 'n'"),
        ("aggregate", "partition_by = 'a'\n[aggregates]\nmean = 'avg(n)'"),
    ] {
        let new = definition(kind, rest);
        assert_eq!(Definition::parse(&new.to_json()), Ok(new));
    }
}

#[test]
fn a_tag_has_all_digits_of_its_number() {
    let of =
        |partition: &str, id: &str| tag(&format!("partition_by = {partition}"), b"o", &format!(r#"{{"id":{id}}}"#));
    for partition in ["{ shop = 'doc.id' }", "{ shop = 'string(doc.id)' }"] {
        for id in ["18446744073709551617", "-1e20", "1234567890123456.78", "0.1234567890123456", "-12.5"] {
            assert_eq!(of(partition, id), Ok(Some(id.replace("e20", &"0".repeat(20)))), "{partition}");
        }
    }
}

#[test]
fn a_name_with_a_dot_is_never_suggested() {
    let totals = definition("aggregate", "partition_by = 'u'\n[aggregates]\ntotal = 'sum(a.b)'");
    let mut preview = Preview::compile(&totals, Edition::Current).expect("compiled");
    preview.add(0, b"o", br#"{"u":1,"a.b":3}"#);
    assert_eq!(totals.lacking(&[&preview.censuses()[0]]), Ok(vec![(0, "a.b".to_owned(), None)]));
}

#[test]
fn misspelt_fields_of_elements_are_reported() {
    let misspelt = definition("rekeyed", "for_each = 'items'\npartition_by = ['items.shop', 'items.merchnat']");
    let mut preview = Preview::compile(&misspelt, Edition::Current).expect("compiled");
    preview.add(0, b"o", br#"{"items":[{"merchant":1},{"shop":2}]}"#);
    let expected = (0, "items.merchnat".to_owned(), Some("items.merchant".to_owned()));
    assert_eq!(misspelt.lacking(&[&preview.censuses()[0]]), Ok(vec![expected]));
}
