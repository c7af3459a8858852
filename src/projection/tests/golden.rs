//! Golden files of stored effects and rows, byte for byte. Logs and tables hold these bytes, so a change of them needs
//! a new format.

use std::fmt::Write;

use trivet_base::types::Edition;

use super::{AGGREGATE, INCLUDING, MERGED, REKEYED, Stored, order};
use crate::{Definition, Effect, Projector, Recompute, hides};

/// The effects of two changes of one source row: it is created, then moves to another tag.
fn effects(text: &str) -> Vec<String> {
    let projector =
        Projector::compile(&Definition::parse(text).expect("it is one"), Edition::Previous).expect("it is one");
    let one = order("7", 5, "1.5", "paid");
    let other = order("\"a/b\"", 6, "-2", "sent");
    let came = projector.effects(0, b"o/1", None, Some(one.as_bytes()));
    let moved = projector.effects(0, b"o/1", Some(one.as_bytes()), Some(other.as_bytes()));
    let all = came.effects.iter().chain(&moved.effects);
    all.map(|effect| effect.encode().iter().map(|byte| format!("{byte:02x}")).collect()).collect()
}

/// The effects that version 0.1.0 has written to its logs. A minimum and a maximum of one field have members of their
/// own in them.
fn oldest_effects() -> Vec<&'static str> {
    include_str!("../testdata/effects.hex").lines().collect()
}

#[test]
fn encoded_view_row_changes_match_the_golden_file() {
    let golden = oldest_effects();
    assert_eq!([effects(REKEYED), effects(INCLUDING)].concat(), golden[..6]);
    assert_eq!(effects(MERGED), golden[18..]);
}

#[test]
fn the_effects_in_the_oldest_logs_still_apply() {
    let mut stored = Stored::default();
    for hex in &oldest_effects()[6..18] {
        let bytes = (0..hex.len()).step_by(2).map(|at| u8::from_str_radix(&hex[at..at + 2], 16).expect("digits"));
        stored.take_in(&[Effect::decode(bytes.collect()).expect("an effect")]);
    }
    let row = r#"{"id":"a/b","orders":1,"spent":-2,"first":6,"last":6,"states":"sent"}"#;
    assert_eq!(stored.shown(), [("{a%2Fb}".to_owned(), row.to_owned())]);
}

#[test]
fn view_rows_match_the_golden_file() {
    assert_eq!(rows().trim(), include_str!("../testdata/rows.txt").trim());
}

#[test]
fn the_maximum_of_a_field_reads_the_members_of_its_minimum() {
    // Kind 3 plus 128, the position of the minimum, and the name `last`.
    assert!(effects(AGGREGATE).iter().any(|effect| effect.contains("8302000000046c617374")));
}

fn rows() -> String {
    let mut out = String::new();
    for text in [REKEYED, INCLUDING, AGGREGATE, MERGED] {
        let definition = Definition::parse(text).and_then(|it| it.for_edition(Edition::Previous)).expect("it is one");
        let mut computed = Recompute::compile(&definition, Edition::Previous).expect("it is one");
        let rows = [
            (0, &b"o/1"[..], order("42", 5, "12.50", "paid")),
            (0, b"o.2", order("\"42\"", 7, "1e-3", "sent")),
            (0, b"o\xFF{3}", order("\"a/{b}\"", 18_446_744_073_709_551_615, "-18446744073709551615", "paid")),
            (0, b"o4", order("42", 6, "1", "test")),
            (1, b"r1", order("42", 5, "-0.5", "back")),
        ];
        for (source, key, value) in rows.iter().filter(|(source, ..)| *source < definition.sources.len()) {
            computed.add(*source, key, value.as_bytes()).expect("memory");
        }
        writeln!(out, "# {}", definition.to_json()).expect("a text");
        for (key, value) in computed.rows().expect("memory") {
            let hidden = if hides(&key) { "hidden" } else { "shown " };
            writeln!(out, "{hidden} {} {}", key.escape_ascii(), value.escape_ascii()).expect("a text");
        }
    }
    out
}
