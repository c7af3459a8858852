//! Times in texts: their order in keys, lookups, extremes and conditions, and the functions that read them.

use chrono::{DateTime, FixedOffset, SecondsFormat};
use proptest::prelude::*;
use serde_json::{Value, json};
use trivet_base::types::{Edition, Lookup};

use crate::time_order::sort_text;
use crate::{Definition, KeyFormat, Projector, Recompute};

/// Times in ascending order. The texts of one list are the same time.
const TIMES: &[&[&str]] = &[
    &["-infinity"],
    &["4713-01-01 BC"],
    &["0044-03-15 BC", "-0043-03-15"],
    &["0044-03-15T12:00:00Z BC", "0044-03-15T12:00:00 BC", "-0043-03-15T12:00:00Z"],
    &["0044-03-15T12:00:00.5Z BC"],
    &["0000-00-00 00:00:00", "0000-00-00 00:00:00.000"],
    &["0001-12-31T00:00:00Z BC"],
    &["0001-01-01T00:00:00Z"],
    &["2029-12-31T23:59:60Z"],
    &["2030-01-01", "2030-01-01T00:00:00Z", "2029-12-31T19:00:00-05:00"],
    &["2030-01-01T12:00:00Z", "2030-01-01T12:00:00.000Z", "2030-01-01t12:00z", "2030-01-01 12:00:00"],
    &["2030-01-01T12:00:00Z;a,b/ü", "2030-01-01T13:00:00+01:00;a,b/ü"],
    &["2030-01-01T12:00:00.000000001Z"],
    &["2030-01-01T12:00:00.1Z", "2030-01-01T12:00:00.1", "2030-01-01 14:00:00.10+02", "2030-01-01T17:30:00.1+0530"],
    &["2030-01-01T12:00:00.12Z"],
    &["2030-01-01T12:00:00.123Z"],
    &["2030-02-31T00:00:00"],
    &["9999-12-31T23:59:59Z"],
    &["10000-01-01T00:00:00Z", "+10000-01-01T00:00:00", "9999-12-31T23:00:00-01:00"],
    &["294276-12-31T23:59:59.999999Z"],
    &["infinity"],
];
/// The same for times without a day.
const DURATIONS: &[&[&str]] = &[
    &["-838:59:59"],
    &["-99:00:00"],
    &["-00:00:01.55"],
    &["-00:00:01.5", "-00:00:01.500"],
    &["-00:00:01"],
    &["00:00:00", "00:00:00.000"],
    &["00:00:00.5"],
    &["99:59:59"],
    &["100:00:00"],
];
/// The same for times with an offset but without a day.
const ZONED_CLOCKS: &[&[&str]] = &[
    &["00:00:00+15:59"],
    &["00:30:00+01"],
    &["00:30:00.5+01"],
    &["00:00:00+00", "05:30:00+05:30", "00:00:00Z"],
    &["12:00:00+02"],
    &["11:00:00+00"],
    &["11:00:00.1+00"],
    &["24:00:00+00"],
    &["23:00:00-05"],
];

fn definition(kind: &str, rest: &str) -> Definition {
    let text = format!("name = 'v'\nkind = '{kind}'\n[[sources]]\ntable = 't'\n{rest}");
    Definition::parse(&text).unwrap_or_else(|error| panic!("{rest}: {error}"))
}

/// A view of one document for each time, with its position in the list as `n`.
fn view_of(definition: &Definition, edition: Edition, times: &[&str]) -> Recompute {
    let mut view = Recompute::compile(definition, edition).expect("compiled");
    for (n, at) in times.iter().enumerate() {
        view.add(0, format!("k{n}").as_bytes(), json!({"u": 7, "at": at, "n": n}).to_string().as_bytes())
            .expect("memory");
    }
    view
}

/// The times that a lookup finds, as it decodes them from the keys.
fn look_up(order_by: &str, edition: Edition, times: &[&str], lookup: &Lookup) -> Vec<String> {
    let definition = definition("rekeyed", &format!("partition_by = 'u'\norder_by = {order_by}"));
    let rows = view_of(&definition, edition, times).rows().expect("memory");
    let format = KeyFormat::of(&definition).in_edition(edition);
    let (start, end) = format.range("v", lookup).expect("a range");

    let keys: Vec<_> = rows.keys().filter(|key| start <= **key && **key < end && !crate::key::hides(key)).collect();
    let decoded = format.decode(keys.into_iter()).expect("valid keys");
    let fields = decoded.iter().map(|key| serde_json::from_slice::<Value>(&key.order_by).expect("JSON"));
    fields.map(|fields| fields["at"].as_str().expect("a text").to_owned()).collect()
}

fn all() -> Lookup {
    Lookup::of(["7"])
}

/// The tag that an expression gives to a document with this time, or why the document is bad.
fn tag(expression: &str, edition: Edition, at: &str) -> Result<String, String> {
    let definition = definition("rekeyed", &format!("partition_by = {{ x = \"{expression}\" }}"));
    let projector = Projector::compile(&definition, edition).expect("compiled");
    let tag = projector.tag_of(0, b"k", json!({"at": at}).to_string().as_bytes())?.expect("no condition");
    Ok(String::from_utf8_lossy(&tag).into_owned())
}

#[test]
fn rows_sort_by_time_and_then_by_the_next_field_and_keep_their_spelling() {
    for groups in [TIMES, DURATIONS, ZONED_CLOCKS] {
        let times = groups.concat();
        assert_eq!(look_up("['at', 'n']", Edition::Current, &times, &all()), times);

        let reversed: Vec<&str> = times.iter().rev().copied().collect();
        assert_eq!(look_up("['-at', '-n']", Edition::Current, &times, &all()), reversed);
    }
}

#[test]
fn a_bound_or_a_value_selects_by_time_in_any_spelling() {
    let times = TIMES.concat();
    for (place, same) in TIMES.iter().enumerate() {
        for (&bound, order_by) in same.iter().flat_map(|bound| [(bound, "['at', 'n']"), (bound, "['-at', '-n']")]) {
            for (lookup, expected) in [
                (all().equal("at", bound), &TIMES[place..=place]),
                (all().at_least("at", bound), &TIMES[place..]),
                (all().above("at", bound), &TIMES[place + 1..]),
                (all().at_most("at", bound), &TIMES[..=place]),
                (all().below("at", bound), &TIMES[..place]),
            ] {
                let mut found = look_up(order_by, Edition::Current, &times, &lookup);
                if order_by.contains('-') {
                    found.reverse();
                }
                assert_eq!(found, expected.concat(), "{order_by} {lookup:?}");
            }
        }
    }
}

#[test]
fn a_prefix_of_a_time_is_a_bound() {
    let times = ["2029-12-31T23:59:59.9Z", "2030-01-01T12:00:00Z", "2030-01-01 12:00:59.5", "2031-01-01T00:00:00Z"];
    for (from, until) in [
        ("2030", "2031"),
        ("2030-01", "2030-02"),
        ("2030-01-01", "2030-01-02"),
        ("2030-01-01T12", "2030-01-01T13"),
        ("2030-01-01 12:00", "2030-01-01 12:01"),
    ] {
        let lookup = all().at_least("at", from).below("at", until);
        assert_eq!(look_up("['at']", Edition::Current, &times, &lookup), times[1..3], "{from}");
    }
}

#[test]
fn texts_that_only_resemble_times_sort_as_they_are() {
    for text in ["", "12345-01-02", "2030-13-01T00:00:00Z", "2030-01-01 lunch", "2030-01-01T12:00:00-12ab", "12:30"] {
        assert_eq!(sort_text(text), None, "{text}");
    }
}

#[test]
fn the_least_and_the_greatest_time_are_shown_as_written() {
    let totals = definition("aggregate", "partition_by = 'u'\n[aggregates]\nfirst = 'min(at)'\nlast = 'max(at)'");
    let times = ["2030-01-01T12:00:00.1Z", "2030-01-01T13:00:00+01:00", "2030-01-01T12:00:00.120Z"];
    let rows = view_of(&totals, Edition::Current, &times).rows().expect("memory");

    let row: Value = serde_json::from_slice(&rows[&b"{7}"[..]]).expect("JSON");
    assert_eq!(row, json!({"u": "7", "first": times[1], "last": times[2]}));
}

#[test]
fn expressions_read_the_times_of_databases() {
    for (expression, at, expected) in [
        ("date(doc.at)", "2026-03-01T23:30:00", "2026-03-01"),
        ("date(doc.at)", "2026-03-01 23:30:00.000", "2026-03-01"),
        ("date(doc.at)", "2026-03-01 23:30:00-05", "2026-03-02"),
        ("date(doc.at, '+01:00')", "2026-03-01T23:30:00.5", "2026-03-02"),
        ("date(doc.at)", "9999-12-31T23:59:59", "9999-12-31"),
        ("date(doc.at, '-05:00')", "9999-12-31", "9999-12-31"),
        ("date(doc.at, '+01:00')", "0000-00-00 00:00:00", "0000-00-00"),
        ("date(doc.at)", "-infinity", "-infinity"),
        ("timestamp(doc.at).getHours('+02:00')", "2026-03-01T10:00:00", "12"),
        ("timestamp(doc.at).getMilliseconds()", "2026-03-01T10:00:00.25", "250"),
        ("timestamp(doc.at) == timestamp('2026-03-01T00:00:00Z')", "2026-03-01", "true"),
        ("timestamp(doc.at) > timestamp('9999-01-01')", "infinity", "true"),
        ("timestamp(doc.at) < timestamp('0002-01-01')", "-infinity", "true"),
        ("doc.at >= '2030-01-01T00:00:00Z'", "2030-01-01T00:00:00.5Z", "true"),
        ("doc.at > '2030-01-01T00:00:00Z'", "2030-01-01T00:00:00.5Z", "true"),
        ("doc.at <= '2030-01-01T00:00:00.0Z'", "2030-01-01T00:00:00Z", "true"),
        ("doc.at < '2030-01-01'", "2030-01-01T01:00:00+02:00", "true"),
    ] {
        assert_eq!(tag(expression, Edition::Current, at).as_deref(), Ok(expected), "{expression} of {at}");
    }

    for at in ["2026-02-30T10:00:00", "2026-03-01T10:00:00Z#1", "0044-03-15 BC", "10:00:00"] {
        assert!(tag("date(doc.at)", Edition::Current, at).is_err_and(|why| why.contains("calls date")), "{at}");
        for edition in [Edition::Previous, Edition::Current] {
            let why = tag("int(timestamp(doc.at))", edition, at).expect_err(at);
            assert!(why.contains("calls timestamp"), "{at}: {why}");
        }
    }

    let literal = definition("rekeyed", "partition_by = 'u'\nwhere = \"timestamp(doc.at) > timestamp('2026-01-01')\"");
    assert!(literal.check_expressions(Edition::Current).is_ok());
}

/// An instant near the turn of a year, at any offset.
fn instant() -> impl Strategy<Value = DateTime<FixedOffset>> {
    (-2..2_i64, 0..3_i64, prop::sample::select(vec![0, 1, 100, 120, 123]), -1_439..=1_439_i32).prop_map(
        |(days, seconds, millis, minutes)| {
            let utc = DateTime::from_timestamp(1_893_456_000 + 86_400 * days + seconds, 1_000_000 * millis);
            utc.expect("in range").with_timezone(&FixedOffset::east_opt(60 * minutes).expect("below a day"))
        },
    )
}

proptest! {
    #[test]
    fn sort_texts_compare_like_the_instants(one in instant(), other in instant()) {
        let short = sort_text(&one.to_rfc3339_opts(SecondsFormat::AutoSi, true));
        let long = sort_text(&other.to_rfc3339_opts(SecondsFormat::Nanos, false));
        prop_assert_eq!(short.cmp(&long), one.cmp(&other));
    }

    #[test]
    fn any_text_is_decoded_as_written(text in "[-+]?([0-9]{2,8}-[01][0-9]-[0-3][0-9][T ]?)?[0-9:]{0,8}[-+.:0-9Zü;,% ]{0,8}( BC)?") {
        prop_assert_eq!(look_up("['n', '-at']", Edition::Current, &[&text], &all()), [text]);
    }
}
