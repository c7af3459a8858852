//! Golden files of stored effects and rows, byte for byte. Logs and tables hold these bytes, so a change of them needs
//! a new format.

use std::fmt::Write;

use trivet_base::types::Edition;

use super::{AGGREGATE, INCLUDING, MERGED, REKEYED, order};
use crate::{Definition, Projector, Recompute, hides};

/// The effects of two changes of one source row: it is created, then moves to another tag.
fn effects(text: &str, edition: Edition) -> Vec<String> {
    let projector = Projector::compile(&Definition::parse(text).expect("it is one"), edition).expect("it is one");
    let one = order("7", 5, "1.5", "paid");
    let other = order("\"a/b\"", 6, "-2", "sent");
    let came = projector.effects(0, b"o/1", None, Some(one.as_bytes()));
    let moved = projector.effects(0, b"o/1", Some(one.as_bytes()), Some(other.as_bytes()));
    let all = came.effects.iter().chain(&moved.effects);
    all.map(|effect| effect.encode().iter().map(|byte| format!("{byte:02x}")).collect()).collect()
}

#[test]
fn encoded_view_row_changes_match_the_golden_file() {
    for edition in [Edition::First, Edition::Second] {
        let texts = [REKEYED, INCLUDING, AGGREGATE, MERGED].into_iter();
        let all: Vec<String> = texts.flat_map(|text| effects(text, edition)).collect();
        assert_eq!(all.join("\n"), include_str!("../testdata/effects.hex").trim());
    }
}

#[test]
fn view_rows_match_the_golden_file() {
    for edition in [Edition::First, Edition::Second] {
        assert_eq!(rows(edition).trim(), include_str!("../testdata/rows.txt").trim());
    }
}

#[test]
fn the_maximum_of_a_field_reads_the_members_of_its_minimum() {
    let golden = include_str!("../testdata/rows.txt").trim().lines();
    let (dropped, expected): (Vec<_>, Vec<_>) = golden.partition(|row| row.contains("\\x01m3:"));
    assert!(!dropped.is_empty());
    assert_eq!(rows(Edition::Fifth).trim().lines().collect::<Vec<_>>(), expected);

    // Kind 3 plus 128, the position of the minimum, and the name `last`.
    assert!(effects(AGGREGATE, Edition::Fifth).iter().any(|effect| effect.contains("8302000000046c617374")));
}

fn rows(edition: Edition) -> String {
    let mut out = String::new();
    for text in [REKEYED, INCLUDING, AGGREGATE, MERGED] {
        let definition = Definition::parse(text).expect("it is one");
        let mut computed = Recompute::compile(&definition, edition).expect("it is one");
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
