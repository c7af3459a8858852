//! Histories of change streams: good ones that must pass, and a bad one for each kind of violation.

use serde_json::{Value, json};

use super::*;
use crate::check::testing::{Line, history, named};

const MS: u64 = 1_000_000;
const WINDOW_MS: u64 = 8_000;

fn windows() -> Windows {
    Windows::from([('l', 3_600_000), ('s', WINDOW_MS)])
}

fn put(key: &str, value: i64, version: u64, at_ms: u64) -> Line {
    Line::new("put", key, json!(value)).ok(Value::Null).version(version).at(at_ms * MS, (at_ms + 1) * MS)
}

fn delete(key: &str, version: u64, at_ms: u64) -> Line {
    Line::new("delete", key, Value::Null).ok(Value::Null).version(version).at(at_ms * MS, (at_ms + 1) * MS)
}

fn lost(line: Line) -> Line {
    line.info("timeout")
}

/// A page of changes that the follower received within one millisecond, with this age in the answer.
fn page(f: &'static str, who: &str, rows: Value, at_ms: u64, age_ms: u64) -> Line {
    unproven(f, who, rows, at_ms).extra("age_us", age_ms * 1_000)
}

fn unproven(f: &'static str, who: &str, rows: Value, at_ms: u64) -> Line {
    Line::new(f, who, Value::Null).ok(rows).at(at_ms * MS, (at_ms + 1) * MS)
}

fn begin(at_ms: u64) -> Line {
    page("begin", "l:a", json!([]), at_ms, 1)
}

fn received(rows: Value, at_ms: u64) -> Line {
    // The stated age reaches back to the start of the follower, so the page may lack every later write.
    page("page", "l:a", rows, at_ms, at_ms - 6)
}

fn too_late(who: &str, at_ms: u64) -> Line {
    Line::new("page", who, Value::Null).fail("CURSOR_TRIMMED").at(at_ms * MS, (at_ms + 1) * MS)
}

fn list(key: &str, rows: Value, at_ms: u64) -> Line {
    Line::new("versions", key, Value::Null).ok(rows).at(at_ms * MS, (at_ms + 1) * MS)
}

fn judged(lines: &[Line]) -> Verdict {
    check(&history(lines), &windows())
}

#[test]
fn the_checker_accepts_correct_histories() {
    let batch = json!([["lx", 20], ["ly", 21], ["lz", null]]);
    let lines = [
        put("lx", 9, 4, 0),
        begin(5),
        put("lx", 10, 11, 10),
        Line::new("batch", "l", batch).ok(Value::Null).version(12).at(12 * MS, 13 * MS),
        // Deleting an absent key creates no version.
        delete("ly", 13, 14),
        delete("ly", 14, 16),
        page("page", "l:a", json!([["lx", 11, 10, [4, 9]], ["lx", 12, 20, [11, 10]]]), 20, 7),
        page("resume", "l:a", json!([["ly", 12, 21, null], ["ly", 13, null, [12, 21]]]), 22, 1),
        // The clients get no answer to these two writes. Only the pages show that they took effect.
        lost(put("lx", 30, 0, 24)),
        lost(delete("lx", 0, 24)),
        // The follower received this page but did not commit it, so the next page repeats the change.
        page("page", "l:a", json!([["lx", 15, 30, [12, 20]]]), 30, 1).extra("committed", false),
        page("resume", "l:a", json!([["lx", 15, 30, [12, 20]]]), 32, 1),
        page("page", "l:a", json!([["lx", 16, null, [15, 30]]]), 34, 1),
        Line::new("page", "l:a", Value::Null).fail("DROPPED").at(36 * MS, 37 * MS),
        put("lx", 40, 17, 40).fail("NO_QUORUM"),
        list("lx", json!([[16, null], [15, 30], [12, 20]]), 44),
        list("ly", json!([]), 45),
        page("page", "l:a", json!([]), 50, 2),
    ];
    let verdict = judged(&lines);
    assert!(verdict.is_valid(), "{verdict:?}");
}

#[test]
fn a_client_may_restart_its_change_stream_if_the_changes_after_its_cursor_were_trimmed() {
    let second = 1_000;
    let lines = [
        page("begin", "s:a", json!([]), 0, 0),
        put("sx", 1, 1, 10),
        put("sx", 2, 2, 12 * second),
        put("sx", 3, 3, 20 * second),
        too_late("s:a", 21 * second),
        put("sx", 4, 4, 22 * second),
        unproven("begin", "s:a", json!([]), 23 * second),
        put("sx", 5, 5, 25 * second),
        page("page", "s:a", json!([["sx", 5, 5, [4, 4]]]), 26 * second, 1),
    ];
    let verdict = judged(&lines);
    assert!(verdict.is_valid(), "{verdict:?}");
}

#[test]
fn the_checker_reports_each_violation_with_the_operations_that_prove_it() {
    let one = || put("lx", 1, 11, 10);
    let two = || put("lx", 2, 12, 12);
    let both = || vec![begin(5), one(), two()];
    let and = |mut lines: Vec<Line>, more: Vec<Line>| {
        lines.extend(more);
        lines
    };
    let bad: Vec<(&str, Vec<Line>, Vec<usize>)> = vec![
        ("a gap", and(both(), vec![received(json!([["lx", 12, 2, [11, 1]]]), 20)]), vec![1, 3]),
        (
            "a gap at a write of unknown outcome that only a list shows",
            vec![
                begin(5),
                one(),
                lost(put("lx", 3, 0, 14)),
                put("lx", 2, 13, 16),
                list("lx", json!([[13, 2], [12, 3], [11, 1]]), 18),
                received(json!([["lx", 11, 1, null], ["lx", 13, 2, [11, 1]]]), 20),
            ],
            vec![4, 5],
        ),
        (
            "a skipped deletion",
            vec![
                begin(5),
                one(),
                delete("lx", 12, 12),
                put("lx", 2, 13, 14),
                received(json!([["lx", 11, 1, null], ["lx", 13, 2, [11, 1]]]), 20),
            ],
            vec![2, 4],
        ),
        (
            "a missing deletion that the page covers by its age",
            vec![begin(5), one(), delete("lx", 12, 12), page("page", "l:a", json!([["lx", 11, 1, null]]), 20, 1)],
            vec![2, 3],
        ),
        (
            "a gap before the cursor was trimmed",
            and(both(), vec![received(json!([["lx", 12, 2, [11, 1]]]), 20), too_late("l:a", 22), begin(24)]),
            vec![1, 3],
        ),
        (
            "a gap after a start of unknown age",
            vec![unproven("begin", "l:a", json!([]), 5), one(), two(), received(json!([["lx", 12, 2, [11, 1]]]), 20)],
            vec![1, 3],
        ),
        (
            "received twice",
            and(both(), vec![received(json!([["lx", 11, 1, null]]), 20), received(json!([["lx", 11, 1, null]]), 22)]),
            vec![3, 4],
        ),
        (
            "out of order",
            and(
                both(),
                vec![
                    received(json!([["lx", 11, 1, null], ["lx", 12, 2, [11, 1]]]), 20),
                    received(json!([["lx", 11, 1, null]]), 22),
                ],
            ),
            vec![3, 4],
        ),
        (
            "a page that states too small an age",
            and(both(), vec![page("page", "l:a", json!([["lx", 11, 1, null]]), 20, 6)]),
            vec![2, 3],
        ),
        (
            "a missing version that only a list shows",
            vec![
                begin(5),
                lost(put("lx", 1, 0, 10)),
                list("lx", json!([[11, 1]]), 30),
                page("page", "l:a", json!([]), 40, 1),
            ],
            vec![2, 3],
        ),
        ("never written", vec![begin(5), received(json!([["lx", 11, 7, null]]), 20)], vec![1]),
        (
            "never deleted",
            vec![begin(5), one(), received(json!([["lx", 11, 1, null], ["lx", 12, null, [11, 1]]]), 20)],
            vec![2],
        ),
        (
            "its write had failed",
            vec![begin(5), one().fail("NO_QUORUM"), received(json!([["lx", 11, 1, null]]), 20)],
            vec![1, 2],
        ),
        ("before it was written", vec![begin(5), received(json!([["lx", 11, 1, null]]), 8), lost(one())], vec![2, 1]),
        ("as another version", vec![begin(5), one(), received(json!([["lx", 14, 1, null]]), 20)], vec![1, 2]),
        (
            "one value as two versions",
            vec![begin(5), lost(one()), received(json!([["lx", 11, 1, null], ["lx", 12, 1, [11, 1]]]), 20)],
            vec![2, 2],
        ),
        ("another value", and(both(), vec![received(json!([["lx", 11, 2, null]]), 20)]), vec![1, 3]),
        (
            "a wrong replaced version",
            and(both(), vec![received(json!([["lx", 11, 1, null], ["lx", 12, 2, [10, 5]]]), 20)]),
            vec![3, 3],
        ),
        (
            "no replaced version",
            and(both(), vec![received(json!([["lx", 11, 1, null], ["lx", 12, 2, null]]), 20)]),
            vec![3, 3],
        ),
        (
            "a replaced version that is too old",
            vec![put("lx", 8, 2, 0), put("lx", 9, 4, 2), begin(5), one(), received(json!([["lx", 11, 1, [2, 8]]]), 20)],
            vec![1, 4],
        ),
        (
            "a wrong replaced value",
            vec![put("lx", 9, 4, 0), begin(5), one(), received(json!([["lx", 11, 1, [4, 8]]]), 20)],
            vec![0, 3],
        ),
        (
            "received, but missing in a later list",
            vec![
                begin(5),
                one(),
                lost(two()),
                received(json!([["lx", 11, 1, null], ["lx", 12, 2, [11, 1]]]), 20),
                list("lx", json!([[11, 1]]), 30),
            ],
            vec![3, 4],
        ),
        (
            "an uncommitted page that is not sent again",
            and(
                both(),
                vec![
                    received(json!([["lx", 11, 1, null]]), 20).extra("committed", false),
                    page("resume", "l:a", json!([["lx", 12, 2, [11, 1]]]), 22, 16),
                ],
            ),
            vec![1, 4],
        ),
        ("of another table", vec![begin(5), put("sx", 1, 11, 10), received(json!([["sx", 11, 1, null]]), 20)], vec![2]),
        (
            "a trimmed cursor, although the follower had kept up",
            vec![
                page("begin", "s:a", json!([]), 0, 0),
                put("sx", 1, 1, 7_000),
                page("page", "s:a", json!([["sx", 1, 1, null]]), 7_100, 1),
                too_late("s:a", 8_000),
            ],
            vec![2, 3],
        ),
    ];
    for (name, lines, operations) in bad {
        let named = named(judged(&lines));
        assert!(named.contains(&operations), "{name}: {named:?}");
    }
}

#[test]
fn changes_may_be_trimmed_early_only_after_a_clock_fault() {
    let lines = [
        page("begin", "s:a", json!([]), 0, 0),
        put("sx", 1, 1, 7_000),
        page("page", "s:a", json!([["sx", 1, 1, null]]), 7_100, 1),
        too_late("s:a", 8_000),
        page("begin", "s:a", json!([]), 8_100, 0),
    ];
    let mut history = history(&lines);
    assert!(!check(&history, &windows()).is_valid());
    let (name, target) = ("clock-jump".into(), "n1".into());
    history.faults.push(crate::history::FaultSpan { name, target, from_ns: 500 * MS, to_ns: 600 * MS });
    assert!(check(&history, &windows()).is_valid());
}

#[test]
fn a_copy_built_from_the_change_stream_must_equal_the_table() {
    let scan = Line::new("scan", "l:a", Value::Null).ok(json!([["lx", 4, 9], ["ly", 5, 8]])).at(6 * MS, 7 * MS);
    let model = |rows: Value| Line::new("model", "l:a", Value::Null).ok(rows).at(60 * MS, 60 * MS);
    let lines = |model: Line| {
        vec![
            put("lx", 9, 4, 0),
            put("ly", 8, 5, 2),
            begin(5),
            scan.clone(),
            put("lx", 1, 11, 10),
            delete("ly", 12, 12),
            put("lx", 2, 13, 14),
            received(json!([["lx", 11, 1, [4, 9]], ["ly", 12, null, [5, 8]]]), 20),
            received(json!([["lx", 13, 2, [11, 1]]]), 22).extra("committed", false),
            page("resume", "l:a", json!([["lx", 13, 2, [11, 1]]]), 24, 1),
            list("lx", json!([[13, 2], [11, 1]]), 30),
            list("ly", json!([[12, null], [5, 8]]), 32),
            page("page", "l:a", json!([]), 50, 1),
            model,
        ]
    };
    let verdict = judged(&lines(model(json!([["lx", 13, 2]]))));
    assert!(verdict.is_valid(), "{verdict:?}");
    for (name, rows, operations) in [
        ("an older value", json!([["lx", 11, 1]]), vec![9, 13]),
        ("behind the table", json!([["lx", 11, 1]]), vec![10, 13]),
        ("a deleted key", json!([["lx", 13, 2], ["ly", 5, 8]]), vec![7, 13]),
        ("a key that was never written", json!([["lx", 13, 2], ["lz", 5, 8]]), vec![13]),
        ("an empty model", json!([]), vec![10, 13]),
    ] {
        let named = named(judged(&lines(model(rows))));
        assert!(named.contains(&operations), "{name}: {named:?}");
    }
}

#[test]
fn a_change_stream_that_is_empty_or_ends_early_gets_the_verdict_unknown() {
    let received = || vec![begin(5), put("lx", 1, 11, 10), page("page", "l:a", json!([["lx", 11, 1, null]]), 20, 1)];
    assert!(judged(&received()).is_valid());
    let mut lines = received();
    lines.push(list("lx", json!([[11, 1]]), 30));
    assert!(matches!(judged(&lines), Verdict::Unknown { .. }));
    assert!(matches!(judged(&[begin(5), put("lx", 1, 11, 10)]), Verdict::Unknown { .. }));
}
