//! Tests of `with_changed_ms`: the documents that such a view reads, and the definitions that can have it.

use serde_json::{Value, json};
use trivet_base::types::{Edition, Level, Result, Timestamp};

use crate::{Definition, Projector};

const VERSION_MS: u64 = 1_700_000_000_123;

/// A view whose first source has the setting, and is partitioned by that time.
fn definition() -> Value {
    let sources = json!([
        {"table": "a", "with_changed_ms": true, "partition_by": "trivet_changed_ms"},
        {"table": "b", "partition_by": "id"},
    ]);
    json!({"name": "v", "kind": "rekeyed", "whole_transactions": false, "on_bad_document": "skip", "sources": sources})
}

fn compile(definition: &Value, level: Level) -> Result<Projector> {
    Projector::compile(&Definition::parse(&definition.to_string())?, Edition::of_level(level))
}

#[test]
fn only_the_objects_of_a_source_with_the_setting_get_the_time_of_their_version() {
    let projector = compile(&definition(), Level::NEWEST).expect("valid");
    let version = Timestamp::from_millis(VERSION_MS).next();
    let read = |source, value: &str| projector.document_in(source, value.as_bytes(), version).into_owned();

    for (value, mut expected) in [(r#"{"id":7}"#, json!({"id": 7})), (" \n{ }", json!({})), ("{}", json!({}))] {
        expected["trivet_changed_ms"] = VERSION_MS.into();
        assert_eq!(serde_json::from_slice::<Value>(&read(0, value)).expect("JSON"), expected);
        assert_eq!(read(1, value), value.as_bytes());
    }
    for value in ["", "[{}]", "12", "no JSON"] {
        assert_eq!(read(0, value), value.as_bytes());
    }
}

#[test]
fn a_new_version_of_the_same_value_moves_its_row() {
    let projector = compile(&definition(), Level::NEWEST).expect("valid");
    let effects = |later_ms| {
        let [before, after] =
            [VERSION_MS, later_ms].map(|ms| projector.document_in(0, b"{}", Timestamp::from_millis(ms)));
        projector.effects(0, b"k", Some(&*before), Some(&*after)).effects.len()
    };
    assert_eq!([effects(VERSION_MS), effects(VERSION_MS + 1)], [0, 2]);
}

#[test]
fn the_setting_is_stored_only_where_it_is_set_and_needs_a_plain_view_at_the_newest_level() {
    let canonical = Definition::parse(&definition().to_string()).expect("valid").to_json();
    assert_eq!(canonical.matches("with_changed_ms").count(), 1, "{canonical}");
    assert!(compile(&definition(), Level::PREVIOUS).is_err());

    for (setting, value) in [("whole_transactions", json!(true)), ("on_bad_document", json!("stop"))] {
        let mut wrong = definition();
        wrong[setting] = value;
        let error = compile(&wrong, Level::NEWEST).err().expect("refused");
        assert!(error.message.contains("with_changed_ms needs"), "{error}");
    }
}
