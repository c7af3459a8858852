//! The counts of the documents that a view leaves out.

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use proptest::prelude::*;
use trivet_base::keyspace::Layout;
use trivet_base::types::{Edition, Partitioning, TableId};

use super::lists::definition;
use super::{Stored, gaps_in};
use crate::{Omissions, Projector, StoredSum, Surveyor, ViewSum, Window, coalesce};

const SOURCE: &str = "partition_by = 'user'\nwhere = 'doc.weight > 0'\nfields.total = 'doc.price * 2'";
const KINDS: [(&str, &str); 3] =
    [("rekeyed", "include = ['total']"), ("merged", "as = 'p'"), ("aggregate", "[aggregates]\ntop = 'max(total)'")];
/// Each document, with whether it is bad, and whether it has an unusable value.
const DOCUMENTS: [(&str, u64, u64); 8] = [
    (r#"{"user":1,"weight":1,"price":3}"#, 0, 0),
    (r#"{"user":1,"weight":1,"price":null}"#, 0, 0),
    (r#"{"user":2,"weight":1,"price":"3 EUR"}"#, 0, 1),
    (r#"{"user":2,"weight":0,"price":"3 EUR"}"#, 0, 0),
    (r#"{"user":null,"weight":null}"#, 0, 0),
    (r#"{"user":null,"weight":1}"#, 1, 0),
    (r#"{"user":1,"weight":"1 kg"}"#, 1, 0),
    ("no JSON", 1, 0),
];
/// The positions of those documents that leave a gap, each with its partition.
const GAPS: [(usize, &str); 2] = [(2, "2"), (6, "1")];

proptest! {
    #![proptest_config(ProptestConfig { cases: 60, failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn the_counts_follow_each_change_and_comparisons_check_them(
        (kind, rest) in prop::sample::select(KINDS.to_vec()),
        changes in prop::collection::vec((0..6_u8, prop::option::weighted(0.8, 0..DOCUMENTS.len())), 1..30),
    ) {
        let projector = Projector::compile(&definition(kind, &format!("{SOURCE}\n{rest}")), Edition::Current).unwrap();
        let row_key = projector.omissions_key().unwrap();
        let mut table = BTreeMap::new();
        let mut view = Stored::default();
        for (key, document) in changes {
            let text = |document: Option<usize>| document.map(|number| DOCUMENTS[number].0.as_bytes());
            let before = table.remove(&key);
            table.extend(document.map(|number| (key, number)));
            view.take_in(&coalesce(projector.effects(0, &[key], text(before), text(document)).effects));

            let documents = table.values().map(|number| DOCUMENTS[*number].1).sum();
            let values = table.values().map(|number| DOCUMENTS[*number].2).sum();
            let expected = (documents + values > 0).then_some(Omissions { documents, values });
            prop_assert_eq!(view.0.get(&row_key).and_then(|row| Omissions::parse(row)), expected);

            let gap_of = |(key, number): (&u8, &usize)| {
                let (_, tag) = GAPS.iter().find(|(known, _)| known == number)?;
                Some((tag.to_string(), trivet_base::text::show(&[*key])))
            };
            let found = gaps_in(&view.0).into_iter().filter(|(_, gap)| !gap.why.contains("same merged document"));
            let found: BTreeSet<_> = found.map(|(tag, gap)| (tag, gap.key)).collect();
            prop_assert_eq!(found, table.iter().filter_map(gap_of).collect::<BTreeSet<_>>());
        }

        let layout = Layout { table: TableId(1), partitioning: Partitioning::Hash };
        let mut expected = ViewSum::new(projector.kind(), 8);
        let mut window = Window::new(projector.clone(), layout.clone(), Bytes::new(), false, usize::MAX);
        for part in table.iter().flat_map(|(key, number)| projector.derive(0, &[*key], DOCUMENTS[*number].0.as_bytes()).parts) {
            expected.add(&part);
            window.add(&part, None);
        }
        let repaired = std::iter::from_fn(|| window.take_before(b"\xff").unwrap());
        prop_assert_eq!(&repaired.map(|(key, value)| (layout.decode(&key).unwrap(), value)).collect::<BTreeMap<_, _>>(), &view.0);

        let is_right = |rows: &BTreeMap<Bytes, Bytes>| {
            let mut stored = StoredSum::new(projector.clone(), 8);
            rows.iter().for_each(|(key, value)| stored.add(key, value.clone()).unwrap());
            stored.finish().unwrap().suspects(&expected).is_empty()
        };
        prop_assert!(is_right(&view.0));
        view.0.insert(row_key, r#"{"documents":99,"values":0}"#.into());
        prop_assert!(!is_right(&view.0));
    }
}

/// The partitions in which a document leaves a gap.
fn incomplete(kind: &str, source: &str, document: &str, edition: Edition) -> Vec<String> {
    let projector = Projector::compile(&definition(kind, source), edition).unwrap();
    let mut view = Stored::default();
    view.take_in(&projector.effects(0, b"k", None, Some(document.as_bytes())).effects);
    gaps_in(&view.0).into_iter().map(|(tag, _)| tag).collect()
}

#[test]
fn an_element_leaves_a_gap_only_in_its_own_partition() {
    let source = "for_each = 'items'\npartition_by = 'items.shop'\nwhere = 'item.weight > 0'\n\
                  fields.twice = 'item.price * 2'\nfields.fee = 'doc.rate * 2'\n\
                  [aggregates]\nn = 'sum(items.n)'\ntwice = 'sum(twice)'\nfee = 'sum(fee)'";
    let items = r#"[{"shop":"a","weight":1,"n":"x"},{"shop":"b","weight":"x"},{"shop":"c","weight":1,"price":"x"},
        {"shop":"d","weight":1},{"shop":"e","weight":0,"n":"x"},{"weight":1,"n":"x"}]"#;
    let gaps = |rate: &str, edition| {
        incomplete("aggregate", source, &format!(r#"{{"rate":{rate},"items":{items}}}"#), edition)
    };

    assert_eq!(gaps("1", Edition::Current), ["a", "b", "c"]);
    assert_eq!(gaps("true", Edition::Current), ["a", "b", "c", "d"]);
    assert_eq!(gaps("true", Edition::Previous), [""; 0]);
}

#[test]
fn a_document_beyond_the_limits_leaves_a_gap() {
    let long = format!(r#"{{"user":1,"items":[{}"z"]}}"#, r#""a","#.repeat(1_000));
    let gaps = |source: &str, document: &str| incomplete("rekeyed", source, document, Edition::Current);
    assert_eq!(gaps("for_each = 'items'\npartition_by = 'items'", &long), ["a", "z"]);
    assert_eq!(gaps("for_each = 'items'\npartition_by = 'user'", r#"{"user":1,"items":7}"#), ["1"]);
}

#[test]
fn a_merged_document_cannot_take_two_elements() {
    let source = "for_each = 'items'\npartition_by = 'items.id'\nas = 'p'\ninclude = ['items.n']";
    let document = r#"{"items":[{"id":1,"n":1},{"id":1,"n":2},{"id":2,"n":1}]}"#;
    assert_eq!(incomplete("merged", source, document, Edition::Current), ["1"]);
}

#[test]
fn the_previous_level_stores_its_own_default() {
    let stored = |edition| definition("rekeyed", SOURCE).for_edition(edition).unwrap().to_json();
    assert!(stored(Edition::Previous).contains(r#""on_bad_document":"skip""#));
    assert!(!stored(Edition::Current).contains("on_bad_document"));
}

#[test]
fn a_view_that_stops_at_bad_documents_stops_at_an_unusable_value() {
    let mut stopping = definition("rekeyed", SOURCE);
    stopping.on_bad_document = crate::BadDocuments::Stop;
    let projector = Projector::compile(&stopping, Edition::Current).unwrap();
    for (document, is_bad, has_flaw) in DOCUMENTS {
        let bad = projector.effects(0, b"k", None, Some(document.as_bytes())).bad;
        assert_eq!(bad.is_some(), is_bad + has_flaw > 0, "{document}");
    }
}

/// The remarks on these documents, and the suggestions for the fields that they lack.
fn surveyed(kind: &str, source: &str, documents: &[&str]) -> (Vec<String>, Vec<Option<String>>) {
    let definition = definition(kind, source);
    let projector = Projector::compile(&definition, Edition::Current).unwrap();
    let mut surveyor = Surveyor::compile(&definition, 0, projector, Edition::Current).unwrap();
    documents.iter().for_each(|document| surveyor.add(b"k", document.as_bytes()));

    let census = surveyor.census();
    let meant = definition.lacking(&[&census]).unwrap().into_iter().map(|(_, _, meant)| meant);
    (definition.remarks(&[&census], Edition::Current), meant.collect())
}

#[test]
fn a_misspelt_field_of_an_element_gets_the_right_name() {
    let source = "partition_by = 'user'\nwhere = 'doc.items.exists(i, i.quantiy > 5)'";
    let (_, meant) = surveyed("rekeyed", source, &[r#"{"user":1,"items":[{"quantity":6}]}"#]);
    assert_eq!(meant, [Some("items.quantity".to_owned())]);
}

#[test]
fn a_search_among_the_elements_that_a_join_removes_gets_a_warning() {
    let source = "partition_by = []\njoin.o = { table = 'o', on = { 'items.p' = 'id' }, many = true }\n\
                  where = 'doc.o.exists(o, o.items.exists(i, i.p == 7))'";
    let warnings = definition("rekeyed", source).warnings();
    assert!(warnings.len() == 1 && warnings[0].contains("finds no other items.p"), "{warnings:?}");
}
