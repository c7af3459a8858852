//! A program for 0.4.0 that names every field and variant of the types in `trivet::projection`.

use trivet::projection::{
    Aggregate, BadDocuments, Definition, Effect, Function, Kind, OrderBy, PartitionValue, Projected, Recompute,
    RowChange, Source,
};
use trivet::types::Edition;

const STORED: &str = concat!(
    r#"{"name":"v","kind":"aggregate","shards":4,"on_bad_document":"skip","#,
    r#""sources":[{"table":"t","where":"doc.n > 1","partition_by":"user.id"}],"aggregates":{"total":"sum(n)"}}"#
);

// These patterns do not compile if a type gains a field or a variant.
#[allow(clippy::unneeded_wildcard_pattern, clippy::match_same_arms, reason = "the patterns must name everything")]
const _: () = {
    let _ = |Aggregate { name: _, function: _ }| ();
    let _ = |Effect { tag: _, change: _ }| ();
    let _ = |OrderBy { path: _, descending: _ }| ();
    let _ = |Projected { effects: _, bad: _ }| ();
    let _ = |(BadDocuments::Skip | BadDocuments::Stop)| ();
    let _ = |(Kind::Rekeyed | Kind::Aggregate | Kind::Merged)| ();
    let _ = |(Function::Count | Function::Sum(_) | Function::Min(_) | Function::Max(_) | Function::Avg(_))| ();
    let _ = |(PartitionValue::Field(_) | PartitionValue::Computed { name: _, expression: _ })| ();
    let _ = |change: RowChange| match change {
        RowChange::Put { rest: _, value: _ } | RowChange::Delete { rest: _ } => {}
        RowChange::Group { label: _, told: _, count: _, sums: _ } | RowChange::Merge { parts: _ } => {}
    };
};

#[test]
fn a_definition_written_as_a_literal_is_stored_and_computes_rows() {
    let source = Source {
        table: "t".into(),
        counter: false,
        filter: Some("doc.n > 1".into()),
        for_each: None,
        distinct: false,
        partition_by: "user.id".into(),
        partition_values: Vec::new(),
        order_by: Vec::new(),
        include: None,
        part: None,
    };
    let definition = Definition {
        name: "v".into(),
        kind: Kind::Aggregate,
        shards: 4,
        on_bad_document: BadDocuments::Skip,
        sources: vec![source],
        aggregates: [("total".to_owned(), "sum(n)".into())].into_iter().collect(),
    };
    assert_eq!(definition.to_json(), STORED);
    assert_eq!(serde_json::to_string(&definition).expect("JSON"), STORED);
    assert_eq!(Definition::parse(STORED).expect("valid"), definition);
    assert_eq!(definition.label(), "id");

    let mut view = Recompute::new(&definition, Edition::NEWEST).expect("valid");
    for n in 1..=3 {
        view.add(0, &[n], format!(r#"{{"user":{{"id":"ana"}},"n":{n}}}"#).as_bytes()).expect("added");
    }
    assert_eq!(view.rows().expect("rows")[&b"{ana}"[..]], r#"{"id":"ana","total":5}"#);
}

#[test]
fn a_definition_with_later_settings_is_refused_and_not_shortened() {
    let with_fields = STORED.replace(r#""where""#, r#""fields":{"n":"1"},"where""#);
    let with_zones = STORED.replace(r#""kind""#, r#""time_zones":{"CET":"0"},"kind""#);
    for text in [with_fields, with_zones] {
        assert!(Definition::parse(&text).expect_err("refused").message.contains("FullDefinition"));
        assert!(serde_json::from_str::<Definition>(&text).is_err());
    }
}
