//! One good history of a pair, and changes of it that break one promise each.

use serde_json::{Value, json};

use super::check;
use crate::check::Verdict;
use crate::check::testing::{Line, history};

const SECOND: u64 = 1_000_000_000;
/// The elements that survive the good history.
const SURVIVORS: [u64; 4] = [1, 2, 3, 5];

/// An operation that takes one second.
fn at(second: u64, f: &'static str, region: &str, input: Value) -> Line {
    Line::new(f, region, input).at(second * SECOND, (second + 1) * SECOND)
}

/// A transfer whose amount is its element.
fn transfer(second: u64, region: &str, element: u64) -> Line {
    at(second, "write", region, json!({"element": element, "transfer": {"from": 0, "to": 1, "amount": element}}))
}

/// An acknowledged transfer whose version is its time.
fn write(second: u64, region: &str, element: u64) -> Line {
    transfer(second, region, element).version(second)
}

fn contents(elements: &[u64]) -> Value {
    let moved = elements.iter().sum::<u64>() as i64;
    json!({"elements": elements, "balances": {"0": -moved, "1": moved}})
}

fn show(second: u64, f: &'static str, region: &str, answer: Value) -> Line {
    at(second, f, region, Value::Null).ok(answer)
}

fn read(second: u64, region: &str, elements: &[u64]) -> Line {
    at(second, "read", region, json!({"start": 0, "end": 100})).ok(json!({"elements": elements}))
}

fn lagging(second: u64, region: &str, elements: &[u64], lag: u64) -> Line {
    read(second, region, elements).extra("lag_ns", lag * SECOND)
}

/// A change of roles that takes ten seconds.
fn step(second: u64, f: &'static str, region: &str) -> Line {
    Line::new(f, region, Value::Null).at(second * SECOND, (second + 10) * SECOND)
}

fn rejoin(elements: &[u64], accounts: &[(u64, u64)]) -> Line {
    step(140, "rejoin", "east").ok(json!({"elements": elements, "accounts": accounts}))
}

/// A switch there and back, then a promotion that loses element 4.
fn good() -> Vec<Line> {
    vec![
        step(0, "pair", "east"),
        write(10, "east", 1),
        transfer(10, "west", 9).fail("READ_ONLY_TABLE"),
        lagging(14, "west", &[], 5),
        lagging(20, "west", &[1], 1),
        show(20, "cut", "west", json!([contents(&[1]), contents(&[1])])).version(15),
        step(30, "switch", "west").version(32),
        write(35, "west", 2),
        step(50, "switch", "east").version(52),
        write(70, "east", 3),
        write(80, "east", 4),
        lagging(85, "west", &[1, 2, 3], 10),
        step(90, "promote", "west").version(75),
        write(105, "west", 5),
        read(110, "east", &[1, 2, 3, 4]),
        read(110, "west", &SURVIVORS),
        step(120, "fence", "east"),
        rejoin(&[4], &[(0, 80), (1, 80)]),
        lagging(152, "east", &[1, 2, 3], 60),
        show(170, "final", "east", contents(&SURVIVORS)),
        show(170, "final", "west", contents(&SURVIVORS)),
    ]
}

/// The verdict on the good history with one more operation. A rejoin replaces that of the good history.
fn verdict_with(line: Line) -> Verdict {
    let mut lines = good();
    lines.retain(|other| !(other.is("rejoin") && line.is("rejoin")));
    lines.push(line);
    check(&history(&lines))
}

#[track_caller]
fn assert_rejected(line: Line, words: &str) {
    let verdict = verdict_with(line);
    let is_found = matches!(&verdict, Verdict::Invalid { findings } if findings.iter().any(|f| f.what.contains(words)));
    assert!(is_found, "{verdict:?}");
}

#[test]
fn a_history_with_switches_a_promotion_and_an_unanswered_write_passes() {
    let verdict = verdict_with(transfer(81, "east", 8).info("timeout"));
    assert!(matches!(&verdict, Verdict::Valid { summary } if summary.contains("promotion lost 1,")), "{verdict:?}");
}

#[test]
fn a_history_without_final_reads_or_with_an_unfinished_switch_does_not_pass() {
    let mut lines = good();
    lines.retain(|line| !line.is("final"));
    assert!(matches!(check(&history(&lines)), Verdict::Unknown { .. }));
    assert!(matches!(verdict_with(step(180, "switch", "east").info("timeout")), Verdict::Unknown { .. }));
}

#[test]
fn a_cut_must_equal_the_primary_and_have_exactly_the_writes_up_to_its_version() {
    let cut = |mirror: &[u64], source: &[u64]| show(74, "cut", "west", json!([contents(mirror), contents(source)]));
    assert_rejected(cut(&[1, 2], &[1, 2, 3]).version(70), "differs from the primary");
    assert_rejected(cut(&[1, 2], &[1, 2]).version(70), "lacks the write with version 70");
    assert_rejected(cut(&[1, 2, 3], &[1, 2, 3]).version(69), "has the write with version 70");
}

#[test]
fn a_snapshot_must_show_each_transfer_whole_and_once() {
    let snapshot = |balances| show(22, "snapshot", "west", json!({"elements": [1], "balances": balances}));
    assert_rejected(snapshot(json!({"0": -1})), "a total of -1");
    assert_rejected(snapshot(json!({})), "its transfers lead to");
    assert_rejected(snapshot(json!({"0": -2, "1": 2})), "its transfers lead to");
}

#[test]
fn a_read_must_not_show_a_refused_future_or_unknown_write() {
    for element in [9, 3, 77] {
        assert_rejected(lagging(22, "west", &[1, element], 1), "refused or not yet sent");
    }
}

#[test]
fn a_read_must_not_go_back_unless_it_is_concurrent() {
    assert!(verdict_with(lagging(21, "west", &[], 20)).is_valid());
    assert_rejected(lagging(22, "west", &[], 20), "went back");
    assert_rejected(show(115, "snapshot", "east", contents(&[1, 2, 3])), "went back");
    assert_rejected(lagging(151, "east", &[1, 2], 150), "went back");
}

#[test]
fn a_read_must_not_be_older_than_it_states() {
    assert_rejected(lagging(14, "west", &[], 2), "states a lag of 2000 ms");
    assert_rejected(lagging(95, "west", &[1, 2, 3], 2), "states a lag of 2000 ms");
    assert_rejected(lagging(152, "east", &[1, 2, 3], 2), "states a lag of 2000 ms");
    assert_rejected(read(14, "west", &[]), "states no lag");
    assert_rejected(read(85, "west", &[1, 2, 3]), "states no lag");
    assert_rejected(read(135, "east", &[1, 2, 3, 4]), "states no lag");
}

#[test]
fn a_mirror_or_a_fenced_cluster_must_not_accept_a_write() {
    for (second, region) in [(20, "west"), (45, "east"), (65, "west"), (135, "east")] {
        assert_rejected(write(second, region, 6), "while it was no primary");
    }
}

#[test]
fn a_switch_must_not_have_two_writers_or_lose_a_write() {
    assert_rejected(write(37, "east", 6), "two writers");
    assert_rejected(write(33, "east", 6), "no promotion explains");
    assert_rejected(write(53, "west", 6), "no promotion explains");
}

#[test]
fn a_promotion_must_lose_exactly_the_writes_after_its_cut_and_continue_with_later_versions() {
    assert_rejected(write(75, "east", 6), "no promotion explains");
    assert_rejected(read(112, "west", &[1, 2, 3, 4, 5]), "has given up");
    assert_rejected(lagging(160, "east", &[1, 2, 3, 4, 5], 1), "has given up");
    assert_rejected(transfer(105, "west", 6).version(75), "not later than its cut");
}

#[test]
fn the_file_of_a_rejoin_must_have_exactly_the_lost_rows() {
    assert_rejected(rejoin(&[], &[(0, 80), (1, 80)]), "lacks a row");
    assert_rejected(rejoin(&[4], &[(0, 80)]), "lacks a row");
    assert_rejected(rejoin(&[3, 4], &[(0, 80), (1, 80)]), "lies before the cut");
    assert_rejected(rejoin(&[4, 9], &[(0, 80), (1, 80)]), "was refused");
}
