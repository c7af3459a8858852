//! Tests of the commands of view maintenance.

use std::collections::BTreeMap;
use std::sync::Arc;

use trivet_base::keyspace::Watermarks;
use trivet_base::runtime::Clock;
use trivet_base::types::{Edition, Epoch, Incarnation, NodeId, Outcomes, Reason, ShardId, Step, ViewCut};
use trivet_projection::{Definition, Effect, Projector, Recompute, coalesce, hides};
use trivet_raft::{Entry, Machine};
use trivet_storage::{Engine, Memory};

use super::*;
use crate::applying::machine::ShardMachine;
use crate::proposing::command::Command;
use crate::proposing::proposal::Proposal;
use crate::resizing::splitting::Home;

const NOW_MS: u64 = 1_700_000_000_000;
const STATS: &str = r#"{"name":"stats","kind":"aggregate","sources":[{"table":"t","partition_by":"u"}],
    "aggregates":{"n":"count","sum":"sum(a)","least":"min(a)","most":"max(a)"}}"#;

fn key(number: u8) -> Bytes {
    Bytes::copy_from_slice(&[number])
}

fn at(after: u64) -> Position {
    Position::after(Timestamp(after))
}

struct View {
    machine: ShardMachine,
    engine: Arc<dyn Engine>,
    index: u64,
    projector: Projector,
}

impl View {
    fn new() -> View {
        let engine: Arc<dyn Engine> = Memory::new().expect("a temporary directory");
        let (start, end) = layout(TableId(7)).table_range();
        let fresh = State::fresh(TableId(7), start, end, Epoch(1));
        let home = Home { node: NodeId(1), incarnation: Incarnation(1), news: tokio::sync::mpsc::channel(1).0 };
        let machine = ShardMachine::open(ShardId(9), engine.clone(), fresh, Clock::system(), home).expect("opens");
        let definition = Definition::parse(STATS).expect("a definition");
        View {
            machine,
            engine,
            index: 0,
            projector: Projector::compile(&definition, Edition::Current).expect("a definition"),
        }
    }

    fn state(&self) -> Arc<State> {
        self.machine.shared().state.load_full()
    }

    fn apply(&mut self, commands: Vec<ViewCommand>) -> Outcomes {
        self.apply_commands(
            commands
                .into_iter()
                .map(|view| Command { epoch: Epoch(1), view: Some(view), ..Command::default() })
                .collect(),
        )
    }

    fn accepts(&mut self, round: &ViewCut, action: RoundAction) -> bool {
        let round = RoundCommand { round: round.clone(), view: layout(TableId(7)).table_range(), action };
        applied(self.apply_commands(vec![Command {
            epoch: Epoch(1),
            round: Some(Box::new(round)),
            ..Command::default()
        }]))[0]
    }

    fn apply_commands(&mut self, commands: Vec<Command>) -> Outcomes {
        self.index += 1;
        let proposal = Proposal { stamped: Timestamp::from_millis(NOW_MS), commands, ..Proposal::default() };
        let entry = Entry { index: self.index, payload: Some(proposal.encode()), members_at: 0 };
        self.machine.apply(vec![entry], Bytes::from(format!("mark {}", self.index))).expect("storage works").remove(0)
    }

    fn update(&self, (from, to): (u64, u64), changes: &[(&str, Option<&str>, Option<&str>)]) -> ViewCommand {
        let effects = changes.iter().flat_map(|(key, before, after)| {
            let before = before.map(str::as_bytes);
            let after = after.map(str::as_bytes);
            self.projector.effects(0, key.as_bytes(), before, after).effects
        });
        ViewCommand::Update(ViewUpdate {
            view: layout(TableId(7)).table_range(),
            source: (key(1), key(9)),
            from: if from == 0 { Position::BEGINNING } else { at(from) },
            to: at(to),
            effects: coalesce(effects.collect()).iter().map(Effect::encode).collect(),
        })
    }

    fn rows(&self) -> BTreeMap<String, String> {
        let layout = layout(TableId(7));
        let (start, end) = layout.table_range();
        let limits = trivet_storage::mvcc::ScanLimits { rows_max: 1_000, bytes_max: usize::MAX, count_only: false };
        let page = trivet_storage::mvcc::scan(&*self.engine, &start, &end, Timestamp::MAX, 0, false, limits);
        let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
        let rows =
            page.expect("storage works").rows.into_iter().map(|(key, version)| {
                (text(&layout.decode(&key).expect("a key")), text(&version.value.expect("a value")))
            });
        rows.collect()
    }

    fn shown(&self) -> Vec<(String, String)> {
        self.rows().into_iter().filter(|(key, _)| !hides(key.as_bytes())).collect()
    }
}

fn applied(outcomes: Outcomes) -> Vec<bool> {
    outcomes.into_iter().map(|outcome| outcome.expect("decided").applied).collect()
}

#[test]
fn each_view_update_is_applied_once_and_in_order() {
    let mut view = View::new();
    let first = view.update((0, 5), &[("a", None, Some(r#"{"u":1,"a":2}"#)), ("b", None, Some(r#"{"u":1,"a":3}"#))]);
    let second = view.update((5, 8), &[("b", Some(r#"{"u":1,"a":3}"#), Some(r#"{"u":2,"a":4.5}"#))]);
    // First, the second update arrives too early. Then one log entry contains the first update twice, followed by the
    // second. Then both updates arrive again. The view applies each update once.
    assert_eq!(applied(view.apply(vec![second.clone()])), [false]);
    assert_eq!(applied(view.apply(vec![first.clone(), first.clone(), second.clone()])), [true, false, true]);
    assert_eq!(applied(view.apply(vec![second.clone(), first])), [false, false]);
    let pair = |key: &str, value: &str| (key.to_owned(), value.to_owned());
    let expected = [
        pair("{1}", r#"{"u":"1","n":1,"sum":2,"least":2,"most":2}"#),
        pair("{2}", r#"{"u":"2","n":1,"sum":4.5,"least":4.5,"most":4.5}"#),
    ];
    assert_eq!(view.shown(), expected);
    let is_at =
        view.state().watermarks.sections(&layout(TableId(7)).table_range().0, &layout(TableId(7)).table_range().1);
    assert_eq!(is_at.len(), 1);
    assert_eq!(is_at[0].within(&key(1), &key(9)).remove(0).position, Some(at(8)));
    // The state survives encoding and decoding.
    assert_eq!(State::decode(view.state().encode()).expect("it reads back"), *view.state());
    // One update removes the only source row behind the view's row {1} and adds another. So the new minimum has to come
    // from a row that is not stored yet.
    let third = view.update((8, 9), &[("a", Some(r#"{"u":1,"a":2}"#), None), ("c", None, Some(r#"{"u":1,"a":7}"#))]);
    assert_eq!(applied(view.apply(vec![third])), [true]);
    assert_eq!(view.shown()[0].1, r#"{"u":"1","n":1,"sum":7,"least":7,"most":7}"#);
    let mut computed = Recompute::compile(&Definition::parse(STATS).expect("one"), Edition::Current).expect("one");
    computed.add(0, b"b", br#"{"u":2,"a":4.5}"#).expect("memory");
    computed.add(0, b"c", br#"{"u":1,"a":7}"#).expect("memory");
    let text = |bytes: &Bytes| String::from_utf8_lossy(bytes).into_owned();
    let computed = computed.rows().expect("memory");
    assert_eq!(view.rows(), computed.iter().map(|(key, value)| (text(key), text(value))).collect());
}

#[test]
fn a_view_repair_skips_rows_that_changed_after_the_comparison() {
    let mut view = View::new();
    let first = view.update((0, 5), &[("a", None, Some(r#"{"u":1,"a":2}"#)), ("b", None, Some(r#"{"u":2,"a":3}"#))]);
    assert_eq!(applied(view.apply(vec![first])), [true]);
    let seen = view.state().last_timestamp;
    let row = |tag: &str| layout(TableId(7)).encode(format!("{{{tag}}}").as_bytes());
    let repair = |seen, tag: &str, value: Option<&str>| {
        let value = value.map(|value| Bytes::copy_from_slice(value.as_bytes()));
        ViewCommand::Repair(Repair { seen, rows: vec![(row(tag), value)] })
    };
    let second = view.update((5, 6), &[("a", Some(r#"{"u":1,"a":2}"#), None)]);
    assert_eq!(applied(view.apply(vec![second])), [true]);
    // The second update deleted the row {1} after the comparison, so the repair does not restore it.
    let outcomes =
        view.apply(vec![repair(seen, "1", Some("old")), repair(seen, "2", Some("new")), repair(seen, "3", None)]);
    assert_eq!(applied(outcomes), [false, true, true]);
    assert_eq!(view.shown(), [("{2}".to_owned(), "new".to_owned())]);
}

#[test]
fn a_view_is_reset_only_at_the_expected_position() {
    let mut view = View::new();
    let clear = |expected| {
        ViewCommand::Reset(Reset { view: layout(TableId(7)).table_range(), source: (key(1), key(9)), expected })
    };
    let first = view.update((0, 5), &[("a", None, Some(r#"{"u":1,"a":2}"#))]);
    let second = view.update((5, 8), &[("b", None, Some(r#"{"u":2,"a":3}"#))]);
    assert_eq!(applied(view.apply(vec![first.clone()])), [true]);
    // The first command removes the rows. From then on, the range is marked as being removed: its position covers no
    // changes any more, and it applies no updates.
    assert_eq!(applied(view.apply(vec![clear(at(5))])), [false]);
    let (start, end) = layout(TableId(7)).table_range();
    let parts = view.state().watermarks.sections(&start, &end)[0].within(&key(1), &key(9));
    let position = parts[0].position.clone().expect("it is known");
    assert!(view.rows().is_empty() && parts.len() == 1 && position.is_removing() && !position.covers(Timestamp(1)));
    let again = view.update((0, 5), &[("a", None, Some(r#"{"u":1,"a":2}"#))]);
    assert_eq!(applied(view.apply(vec![second.clone(), again])), [false, false]);
    // The next command removes the watermark. The command may name the position *being removed*, as here, or the
    // original position, as below. A further command then finds nothing to remove.
    let kept = view.state().watermarks.clone();
    assert_eq!(Watermarks::decode(kept.encode()), Some(kept), "it is stored as well");
    assert_eq!(applied(view.apply(vec![clear(position)])), [true]);
    assert!(view.state().watermarks.is_empty());
    assert_eq!(applied(view.apply(vec![first.clone(), clear(at(5)), clear(at(5))])), [true, false, true]);
    assert!(view.state().watermarks.is_empty());
    // The rebuilt view has passed the position that the old commands name. So these commands remove nothing, however
    // often they arrive.
    assert_eq!(applied(view.apply(vec![first, second])), [true, true]);
    let rows = view.rows();
    let watermarks = view.state().watermarks.clone();
    assert_eq!(applied(view.apply(vec![clear(at(5)), clear(at(5)), clear(Position::BEGINNING)])), [true; 3]);
    assert_eq!((view.rows(), &view.state().watermarks), (rows, &watermarks));
}

#[test]
fn invalid_view_updates_change_nothing() {
    let mut view = View::new();
    let ViewCommand::Update(update) = view.update((0, 5), &[("a", None, Some(r#"{"u":1,"a":2}"#))]) else {
        panic!("one")
    };
    let (start, end) = update.view.clone();
    let anchor = layout(TableId(7)).encode(b"{1}");
    let elsewhere = ViewUpdate { view: (start, anchor), ..update.clone() };
    let broken = ViewUpdate { effects: vec!["x".into()], ..update.clone() };
    let foreign = ViewUpdate { view: (end.clone(), [&end[..], b"x"].concat().into()), ..update.clone() };
    let empty = ViewUpdate { source: (key(9), key(1)), ..update.clone() };
    let outcomes = view.apply([elsewhere, broken, foreign, empty].map(ViewCommand::Update).into());
    let reasons: Vec<_> = outcomes
        .into_iter()
        .map(|outcome| outcome.map(|outcome| outcome.applied).map_err(|error| error.reason))
        .collect();
    assert_eq!(reasons, [Err(Reason::InvalidRequest), Err(Reason::InvalidRequest), Err(Reason::WrongEpoch), Ok(false)]);
    assert!(view.rows().is_empty() && view.state().watermarks.is_empty());
}

#[test]
fn the_encoding_of_view_commands_is_stable() {
    let step = Some(Step { upto: Timestamp(9), before: key(4), whole: true });
    let update = ViewCommand::Update(ViewUpdate {
        view: (key(1), key(2)),
        source: (key(3), key(5)),
        from: Position { after: Timestamp::ZERO, step },
        to: at(9),
        effects: vec!["e".into()],
    });
    let repair = ViewCommand::Repair(Repair {
        seen: Timestamp(7),
        rows: vec![("k".into(), Some("v".into())), ("l".into(), None)],
    });
    let hex = |bytes: Bytes| bytes.iter().map(|byte| format!("{byte:02x}")).collect::<String>();
    let clear = ViewCommand::Reset(Reset { view: (key(1), key(2)), source: (key(3), key(5)), expected: at(9) });
    let all = [&update, &repair, &clear].map(|command| hex(command.encode())).join("\n");
    assert_eq!(all, include_str!("../testdata/view_commands.hex").trim());
    for command in [update, repair, clear] {
        assert_eq!(ViewCommand::decode(command.encode()), Ok(command));
    }
    assert!(
        ViewCommand::decode(Bytes::from_static(b"\x0a\x01x")).is_err() && ViewCommand::decode(Bytes::new()).is_err()
    );
}

fn goal(number: u64, base: u64) -> ViewCut {
    ViewCut { number, base, tables: [(TableId(3), Timestamp(10 * number))].into(), ..ViewCut::default() }
}

fn page(start: u8, end: u8, value: Option<&'static str>) -> RoundAction {
    use trivet_projection::RowChange;
    let rest = Bytes::from("/k");
    let change = match value {
        Some(value) => RowChange::Put { rest, value: value.into() },
        None => RowChange::Delete { rest },
    };
    RoundAction::Update {
        input: (key(start), key(end)),
        effects: vec![Effect { tag: "t".into(), change }.encode()],
        keeps_new_rows: true,
    }
}

#[test]
fn a_round_has_one_goal_and_applies_each_key_range_once() {
    let mut view = View::new();
    let first = goal(1, 0);
    let begin = RoundAction::Begin { seen_round: 0, seen_cut: 0 };
    assert!(view.accepts(&first, begin.clone()));
    assert!(!view.accepts(&first, begin));

    assert!(view.accepts(&first, page(1, 5, Some("new"))));
    assert!(!view.accepts(&first, page(4, 9, Some("twice"))));
    assert!(view.accepts(&first, page(5, 9, None)));
    assert_eq!(view.shown(), [("{t}/k".to_owned(), "new".to_owned())], "the put wins");
    assert_eq!(view.state().resolved(), Timestamp::ZERO, "followers of changes wait for the cut");
    assert_eq!(State::decode(view.state().encode()).unwrap().rounds, view.state().rounds);

    assert!(view.accepts(&first, RoundAction::Decide { after: Timestamp::ZERO }));
    assert_eq!(view.state().resolved(), view.state().rounds.cut.local);
    assert!(!view.accepts(&first, page(1, 5, Some("late"))));
    assert!(!view.accepts(&goal(3, 2), page(1, 5, None)), "the shard lacks cut 2");
    assert!(view.accepts(&goal(2, 1), page(1, 5, None)));
    assert!(view.shown().is_empty());

    assert!(view.accepts(&goal(3, 0), RoundAction::Fence));
    assert!(!view.accepts(&goal(2, 1), page(5, 9, Some("abandoned"))));
}

#[test]
fn a_merge_keeps_the_newer_cut_and_the_progress_of_both_sides() {
    let mut view = View::new();
    assert!(view.accepts(&goal(1, 0), page(1, 5, Some("row"))));
    let begun = view.state().rounds.clone();
    assert!(view.accepts(&goal(1, 0), RoundAction::Decide { after: Timestamp::ZERO }));
    let ended = view.state().rounds.clone();

    let middle = layout(TableId(7)).encode(b"middle");
    for (left, right, expected) in [(&begun, &begun, &begun), (&begun, &ended, &ended), (&ended, &begun, &ended)] {
        let mut merged = left.clone();
        merged.split_off(&middle);
        merged.append(right.clone().split_off(&middle));
        assert_eq!(&merged, expected);
    }
}

#[test]
fn a_round_leaves_one_version_of_a_row_in_the_history_and_in_the_tail() {
    let mut view = View::new();
    let now = Clock::system().now();
    view.machine.shared().tail.lock().hold(Timestamp::ZERO, Timestamp::ZERO, now);
    for (round, value) in [(goal(1, 0), "old"), (goal(2, 1), "new")] {
        assert!(view.accepts(&round, page(1, 5, None)));
        assert!(view.accepts(&round, page(5, 9, Some(value))));
        assert!(view.accepts(&round, RoundAction::Decide { after: Timestamp::ZERO }));
    }

    let row = layout(TableId(7)).encode(b"{t}/k");
    let mut history = trivet_storage::mvcc::history(&*view.engine, &row, Timestamp::MAX, 9, usize::MAX).unwrap();
    history.reverse();
    assert_eq!(
        Vec::from_iter(history.iter().map(|version| version.value.clone())),
        [Some("old".into()), Some("new".into())]
    );

    let (commands, _) =
        view.machine.shared().tail.lock().after(Timestamp::ZERO, Timestamp::ZERO, now, usize::MAX).unwrap();
    let recent = commands.iter().flat_map(|command| command.versions.clone()).filter(|(key, _)| *key == row);
    assert_eq!(Vec::from_iter(recent.map(|(_, version)| version)), history);
}
