//! One scan serves all changes or tests, and gives the results of the naive patch.

use bytes::Bytes;
use proptest::prelude::*;

use super::{add, naive, remove, set, test};
use crate::document::scan::SCANNED_VALUES;
use crate::document::{CHANGES_MAX, STEPS_MAX, TestedField, patched, tested_fields};
use crate::types::{Comparison, FieldChange};

fn blanks() -> impl Strategy<Value = &'static str> {
    prop::sample::select(vec!["", " ", "\n", "\t\r"])
}

/// An object or a list with white space everywhere. An object may repeat names, also in another spelling.
fn containers(values: impl Strategy<Value = String>, is_object: bool) -> impl Strategy<Value = String> {
    let names = prop::sample::select(vec!["0", "\\u0030", "1", "2", "a", "other"]);
    let members = (blanks(), names, values, blanks()).prop_map(move |(before, name, value, after)| {
        if is_object {
            format!("{before}\"{name}\"{after}:{before}{value}{after}")
        } else {
            format!("{before}{value}{after}")
        }
    });
    (prop::collection::vec(members, 0..6), blanks()).prop_map(move |(members, end)| {
        let inside = members.join(",") + end;
        if is_object { format!("{{{inside}}}") } else { format!("[{inside}]") }
    })
}

fn values(depth: usize) -> BoxedStrategy<String> {
    let scalars = prop_oneof![4 => (0..99_u8).prop_map(|number| number.to_string()), 1 => Just("\", ]} \"".to_owned())];
    if depth == 0 {
        return scalars.boxed();
    }
    let inner = values(depth - 1);
    prop_oneof![1 => scalars, 2 => containers(inner.clone(), true), 2 => containers(inner, false)].boxed()
}

fn paths() -> impl Strategy<Value = String> {
    let steps = prop::sample::select(vec!["0", "0", "0", "0", "1", "1", "2", "a", "18446744073709551615"]);
    prop::collection::vec(steps, 1..5).prop_map(|steps| steps.join("."))
}

fn changes() -> impl Strategy<Value = FieldChange> {
    prop_oneof![
        2 => paths().prop_map(|path| remove(&path)),
        1 => paths().prop_map(|path| add(&path, "1.5")),
        1 => (paths(), values(2)).prop_map(|(path, value)| set(&path, &value)),
    ]
}

proptest! {
    #[test]
    fn patches_equal_those_of_the_naive_patch_byte_by_byte(
        document in containers(values(2), true),
        drawn in prop::collection::vec(changes(), 1..32),
    ) {
        let mut changes = Vec::new();
        for change in drawn {
            changes.push(change);
            let actual = patched(document.as_bytes(), &changes, usize::MAX);
            match naive::patched(document.as_bytes(), &changes) {
                Ok(expected) => prop_assert_eq!(actual, Ok(Bytes::from(expected))),
                Err(index) => {
                    let place = format!("change {} of", index + 1);
                    prop_assert!(actual.is_err_and(|error| error.message.starts_with(&place)));
                    changes.pop();
                }
            }
        }
    }

    #[test]
    fn tests_together_find_the_fields_that_each_finds_alone(
        document in containers(values(2), true),
        paths in prop::collection::vec(paths(), 1..16),
    ) {
        let alone = |path: &String| match naive::field(document.as_bytes(), path) {
            None => TestedField::Absent,
            Some(json) if matches!(json[0], b'{' | b'[') => TestedField::Container,
            Some(json) => TestedField::Scalar(json.into()),
        };
        let expected: Vec<_> = paths.iter().map(alone).collect();
        let tests: Vec<_> = paths.iter().map(|path| test(path, Comparison::Present, "")).collect();
        prop_assert_eq!(tested_fields(&Vec::from_iter(&tests), &document.into()), expected);
    }

    #[test]
    fn the_largest_patch_and_many_tests_scan_each_value_once(depth in 1..STEPS_MAX, stride in 0..7_usize) {
        const ELEMENTS: usize = 1_000;
        let document = format!("{}[{}]{}", "{\"a\":".repeat(depth), ["1"; ELEMENTS].join(","), "}".repeat(depth));
        let paths = (0..CHANGES_MAX).map(|number| format!("{}{}", "a.".repeat(depth), number * stride));
        let changes: Vec<_> = paths.clone().map(|path| remove(&path)).collect();
        let tests: Vec<_> = paths.map(|path| test(&path, Comparison::Present, "")).collect();

        SCANNED_VALUES.set(0);
        let result = patched(document.as_bytes(), &changes, usize::MAX).expect("a document");
        prop_assert_eq!((result.len(), SCANNED_VALUES.take()), (document.len() - 2 * CHANGES_MAX, ELEMENTS));
        tested_fields(&Vec::from_iter(&tests), &document.into());
        prop_assert_eq!(SCANNED_VALUES.take(), ELEMENTS);
    }
}
