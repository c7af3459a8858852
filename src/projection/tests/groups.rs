//! Tests that one step gives the groups of an aggregate the rows that a view with cuts gives them in two.

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use proptest::prelude::*;
use proptest::sample::select;
use trivet_base::types::{Edition, Lookup, ViewDescriptor};

use super::{Stored, gaps_in};
use crate::*;

const AGGREGATES: &str = "aggregates = { docs = 'count', values = 'count(n)', sum = 'sum(n)', mean = 'avg(n)', \
                          least = 'min(n)', most = 'max(n)' }";
const BY_CODE: &str = "partition_by = 'order.user'\ngroup_by = ['code']";
const SOURCES: [&str; 6] = [
    BY_CODE,
    "partition_by = ['order.user', 'shop']\ngroup_by = ['code', 'order.other']",
    "partition_by = []\ngroup_by = ['order.other', { large = 'doc.n > 1' }]",
    "partition_by = 'order.user'\ngroup_by = ['items.code']\nfor_each = 'items'",
    "partition_by = 'shop'\ngroup_by = ['items.code', 'n']\nfor_each = 'items'\ndistinct = true",
    "partition_by = 'shop'\ngroup_by = ['code']\n[[sources]]\ntable = 'u'\npartition_by = 'shop'\ngroup_by = ['n']",
];
const CODES: [&str; 16] = [
    "null",
    "true",
    "7",
    "7.0",
    r#""7""#,
    "-1.5",
    r#""2.5""#,
    r#""07""#,
    r#""""#,
    r#""EUR""#,
    r#""a,\\\"{/}\u0001ä""#,
    r#""2026-03-02""#,
    r#""2026-03-02T01:00:00+01:00""#,
    r#""31-12-2018""#,
    "1e30",
    "[1]",
];

fn definition(settings: &str, source: &str) -> Definition {
    let text = format!("name = 'v'\nkind = 'aggregate'\n{settings}\n{AGGREGATES}\n[[sources]]\ntable = 't'\n{source}");
    Definition::parse(&text).expect(source)
}

fn without_cuts(source: &str) -> Definition {
    definition("whole_transactions = false", source)
}

fn document() -> impl Strategy<Value = String> {
    // Half of the codes are 7 in some form, so that the type of that group changes often.
    let code = || prop_oneof![select(&CODES[..]), select(&CODES[2..5])];
    let user = select(&["1", r#""1""#, r#""a,{b}""#, "null"][..]);
    let n = select(&["1", "2.50", "-3", "null", r#""4""#, "1", "2", r#""x""#][..]);
    (user, n, [code(), code(), code()]).prop_map(|(user, n, [code, other, third])| {
        let items = format!(r#"[{{"code":{other}}},{{"code":{third}}}]"#);
        format!(r#"{{"order":{{"user":{user},"other":{other}}},"shop":"s","code":{code},"n":{n},"items":{items}}}"#)
    })
}

fn visible(rows: &BTreeMap<Bytes, Bytes>) -> Vec<(Bytes, Bytes)> {
    rows.clone().into_iter().filter(|(key, _)| !hides(key)).collect()
}

fn partitions_with_gaps(rows: &BTreeMap<Bytes, Bytes>) -> BTreeSet<String> {
    gaps_in(rows).into_iter().map(|(tag, _)| tag).collect()
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 200, failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn one_step_gives_the_visible_rows_and_the_gaps_of_two(
        source in select(&SOURCES[..]),
        policy in select(&["", "on_bad_document = 'skip'"][..]),
        history in prop::collection::vec((0..2_usize, 0..6_u8, prop::option::weighted(0.8, document()), 0..4_u8), 1..30),
    ) {
        let one_step = definition(&format!("whole_transactions = false\n{policy}"), source);
        let projector = Projector::compile(&one_step, Edition::Current)?;
        let mut tables = vec![BTreeMap::<Bytes, Bytes>::new(); one_step.sources.len()];
        let (mut view, mut gathered) = (Stored::default(), Vec::new());
        for (table, key, document, then) in history {
            let (table, key, after) = (table % tables.len(), Bytes::from(vec![key]), document.map(Bytes::from));
            let before = match &after {
                Some(after) => tables[table].insert(key.clone(), after.clone()),
                None => tables[table].remove(&key),
            };
            gathered.extend(projector.effects(table, &key, before.as_deref(), after.as_deref()).effects);
            match then {
                0 => view.take_in(&std::mem::take(&mut gathered)),
                1 => view.take_in(&coalesce(std::mem::take(&mut gathered))),
                _ => {}
            }
        }
        view.take_in(&coalesce(gathered));

        let with_cuts = MemoryView::compute(&definition(policy, source), Edition::Current, tables.clone())?;
        prop_assert_eq!(with_cuts.plan.steps.len(), 2);
        let in_scan_order = with_cuts.stored_rows();
        let two_steps = with_cuts.all_rows();
        prop_assert_eq!(visible(&view.0), visible(&two_steps));
        prop_assert_eq!(partitions_with_gaps(&view.0), partitions_with_gaps(&two_steps));

        let mut preview = Preview::compile(&one_step, Edition::Current)?;
        let mut expected = ViewSum::new(Kind::Aggregate, 16);
        for (table, rows) in tables.iter().enumerate() {
            for (key, value) in rows {
                preview.add(table, key, value);
                projector.derive(table, key, value).parts.iter().for_each(|part| expected.add(part));
            }
        }
        prop_assert_eq!(Vec::from_iter(std::iter::from_fn(|| preview.next_row().expect("memory"))), in_scan_order);

        let mut stored = StoredSum::new(projector, 16);
        view.0.iter().try_for_each(|(key, value)| stored.add(key, value.clone()))?;
        prop_assert!(stored.finish()?.suspects(&expected).is_empty());
        prop_assert_eq!(view.0, MemoryView::compute(&one_step, Edition::Current, tables)?.all_rows());
    }
}

/// A view with cuts examines the value that the group shows. One step knows only the document.
#[test]
fn an_amount_in_a_text_is_a_gap_although_another_document_has_it_as_a_number() {
    let mut computed = Recompute::compile(&without_cuts(BY_CODE), Edition::Current).expect("valid");
    for (key, code) in [("number", "2.5"), ("text", r#""2.5""#)] {
        let document = format!(r#"{{"order":{{"user":"a"}},"code":{code}}}"#);
        computed.add(0, key.as_bytes(), document.as_bytes()).expect("memory");
    }
    let gaps = gaps_in(&computed.rows().expect("memory"));
    assert_eq!(Vec::from_iter(gaps.iter().map(|(tag, gap)| (&**tag, &*gap.key))), [("a", "text")]);
}

#[test]
fn only_an_explicit_choice_without_further_steps_does_without_cuts() {
    let plain = without_cuts(BY_CODE);
    let stored = plain.clone().for_edition(Edition::Current).expect("valid").to_json();
    assert!(plain.groups_in_one_step() && Definition::parse(&stored).as_ref() == Ok(&plain));
    assert!(!ViewDescriptor { definition: stored.clone(), ..ViewDescriptor::default() }.has_cuts());
    assert_eq!(OwnerPath::of_view(&plain), Some(OwnerPath::stored("order.user")));

    let changed = |from: &str, to: &str| Definition::parse(&stored.replace(from, to)).expect(to);
    for with_cuts in [
        definition("", BY_CODE),
        // The form in which version 0.6.0 has stored each definition with `group_by`.
        changed(r#""whole_transactions":false"#, r#""whole_transactions":true"#),
        definition("whole_transactions = false\norder_by = ['-sum']", BY_CODE),
        changed("avg(n)", "count_distinct(n)"),
        changed("avg(n)", "sum(n) / count"),
        without_cuts(&format!("{BY_CODE}\njoin.user = {{ table = 'u', on = {{ id = 'n' }} }}")),
        without_cuts(&format!("{BY_CODE}\nfetch.name = {{ table = 'u', key = '{{code}}', include = ['n'] }}")),
    ] {
        assert!(with_cuts.demands_cuts() && !with_cuts.groups_in_one_step(), "{}", with_cuts.to_json());
        assert_eq!(OwnerPath::of_view(&with_cuts), None);
    }

    let refusal = Projector::compile(&plain, Edition::Previous).err().expect("nodes of 0.6.0 cannot apply its effects");
    assert!(refusal.message.contains("trivet cluster upgrade"), "{refusal}");
}

#[test]
fn the_stored_rows_and_effects_of_groups_keep_their_form() {
    let definition = Definition::parse(&format!(
        "name = 'v'\nkind = 'aggregate'\nwhole_transactions = false\naggregates.m = 'max(n)'\n\
         [[sources]]\ntable = 't'\n{BY_CODE}"
    ));
    let projector = Projector::compile(&definition.expect("valid"), Edition::Current).expect("valid");
    let effects = |key: &[u8], code: &str| {
        let document = format!(r#"{{"order":{{"user":"a"}},"code":{code},"n":0}}"#);
        projector.effects(0, key, None, Some(document.as_bytes())).effects
    };

    let mut view = Stored::default();
    view.take_in(&[effects(b"j", "null"), effects(b"k", r#""7""#), effects(b"l", r#""2026-03-02 00:00:00""#)].concat());
    let text = |bytes: &Bytes| String::from_utf8_lossy(bytes).replace('\u{1}', "^");
    let rows: Vec<String> = view.0.iter().map(|(key, value)| format!("{} {}", text(key), text(value))).collect();
    let expected = [
        r#"{a}^g"2026-03-02%2000:00:00"^m0:3002/l 0"#,
        r#"{a}^g"2026-03-02%2000:00:00"^t 1 0"#,
        "{a}^g7^m0:3002/k 0",
        "{a}^g7^t 1 0",
        "{a}^gnull^m0:3002/j 0",
        "{a}^gnull^t 1 0",
        r#"{a}:10/null {"user":"a","code":null,"m":0}"#,
        r#"{a}:40323032362d30332d30320000;0,10,%2000:00:00/"2026-03-02%2000:00:00" {"user":"a","code":"2026-03-02 00:00:00","m":0}"#,
        r#"{a}:40370000/"7" {"user":"a","code":"7","m":0}"#,
    ];
    assert_eq!(rows, expected);

    let change = effects(b"k", "7").pop().expect("the change of the group");
    let head =
        b"\x01\0\0\0\x01a\x05\0\0\0\x017\0\0\0\x04user\0\0\0\0\0\0\0\x01\0\0\0\x02\x03\0\0\0\x01m\x07\0\0\0\x04code";
    let mut encoded = change.encode().to_vec();
    assert_eq!(encoded[..head.len()], head[..]);
    encoded[11] = 1;
    assert!(Effect::decode(encoded.into()).is_err(), "a group has no control characters");
}

#[test]
fn a_lookup_of_groups_passes_no_hidden_row() {
    let definition = without_cuts(BY_CODE);
    let mut computed = Recompute::compile(&definition, Edition::Current).expect("valid");
    for (key, code) in (0..).zip(["null", r#""EUR""#, r#""EUR""#, "7"]) {
        let document = format!(r#"{{"order":{{"user":"a"}},"code":{code},"n":1}}"#);
        computed.add(0, &[key], document.as_bytes()).expect("memory");
    }
    let rows = computed.rows().expect("memory");

    let format = KeyFormat::of(&definition);
    let found = |lookup: Lookup| -> Vec<Bytes> {
        let (start, end) = format.range("v", &lookup).expect("a range");
        let keys: Vec<&Bytes> = rows.range(start..end).map(|(key, _)| key).collect();
        format.decode(keys.into_iter()).expect("visible keys").into_iter().map(|key| key.order_by).collect()
    };
    assert_eq!(found(Lookup::of(["a"])), [r#"{"code":null}"#, r#"{"code":7}"#, r#"{"code":"EUR"}"#]);
    assert_eq!(found(Lookup::of(["a"]).equal("code", "EUR")), [r#"{"code":"EUR"}"#]);
}
