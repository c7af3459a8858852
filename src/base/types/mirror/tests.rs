//! A seeded model of two rows. Any change may reach either cluster at any time, built from rows of any age.

use std::collections::BTreeSet;

use super::MirrorChange::*;
use super::*;
use crate::types::{ClusterId, LinkId, Reason, Result, TableId, Timestamp};

const EAST: usize = 0;
const WEST: usize = 1;

/// A cluster, with what the model knows about it beside its row.
#[derive(Clone, Default)]
struct Side {
    row: Option<MirrorRow>,
    /// All rows that it has had.
    history: Vec<MirrorRow>,
    /// Whether a feed or a rollback may be half done.
    is_torn: bool,
}

#[derive(Clone, Default)]
struct Pair {
    sides: [Side; 2],
    now_ms: u64,
}

fn id(side: usize) -> ClusterId {
    ClusterId(side as u64 + 1)
}

fn cut() -> MirrorCut {
    MirrorCut {
        source: Timestamp(5),
        local: Timestamp(7),
        requested_ms: 1,
        tables: [(TableId(9), TableId(2))].into(),
        ..MirrorCut::default()
    }
}

fn create() -> MirrorChange {
    Create { connection: "east".into(), hold_ms: 1_000 }
}

impl Pair {
    /// East is the primary of west.
    fn new() -> Pair {
        let mut pair = Pair::default();
        pair.take(WEST, create());
        pair.take(EAST, Accept { mirror: id(WEST), pair: pair.row(WEST).pair, hold_ms: 1_000 });
        pair.take(WEST, Paired(id(EAST)));
        pair
    }

    fn row(&self, side: usize) -> MirrorRow {
        self.sides[side].row.clone().unwrap_or_default()
    }

    fn take(&mut self, side: usize, change: MirrorChange) {
        self.send(side, self.row(side).link, &change).unwrap_or_else(|error| panic!("{change:?}: {error}"));
    }

    fn refuses(&mut self, side: usize, change: MirrorChange, words: &str) {
        let error = self.send(side, self.row(side).link, &change).expect_err(words);
        assert!(error.message.contains(words), "{error}");
    }

    /// Applies a change twice, and checks the invariants. Returns whether the row has changed.
    fn send(&mut self, at: usize, seen: LinkId, change: &MirrorChange) -> Result<bool> {
        self.now_ms += 2;
        let facts = |now_ms| MirrorFacts { cluster: id(at), now_ms, random: now_ms, has_cut: true };
        let side = &mut self.sides[at];
        let next = change.apply(side.row.as_ref(), seen, facts(self.now_ms))?;
        assert_eq!(change.apply(next.as_ref(), seen, facts(self.now_ms + 1)).as_ref(), Ok(&next), "{change:?} again");
        if next == side.row {
            return Ok(false);
        }
        if let (Some(old), Some(new)) = (&side.row, &next) {
            assert!(new.term >= old.term && (new.link == old.link) == (new.role == old.role), "{old:?} {new:?}");
        }
        match change {
            Paired(_) | Yield(_) | BeginRejoin | Discard => side.is_torn = true,
            // A mirror is superseded only after it has stored the last cut of a switch.
            TakeOver(_) | FinishPromotion(_) | Supersede(_) => side.is_torn = false,
            _ => {}
        }
        assert!(!(side.is_torn && next.as_ref().is_none_or(MirrorRow::is_primary)), "{change:?} of {:?}", side.row);
        side.history.extend(next.clone());
        side.row = next;
        let mut rows = [self.row(EAST), self.row(WEST)];
        assert!(!rows[at].is_primary() || rows[at].term % 2 != at as u64, "a term of the peer: {rows:?}");
        rows.sort_by_key(|row| row.term);
        assert!(!rows.iter().all(MirrorRow::is_primary) || rows[1].peer_may_write, "two writers: {rows:?}");
        Ok(true)
    }

    /// The steps that runners and an operator take to end whatever is in progress.
    fn settle(&mut self) {
        for side in [EAST, WEST].repeat(3) {
            let peer = Box::new(self.row(1 - side));
            let with_peer = [TakeOver, Supersede, ConfirmFence].map(|change| change(peer.clone()));
            let alone = [Cancel, FinishPromotion(cut()), Unfence, BeginRejoin, FinishRejoin(None)];
            for change in with_peer.iter().chain(&alone) {
                let _ = self.send(side, self.row(side).link, change);
            }
        }
    }
}

#[test]
fn two_clusters_never_accept_writes_unless_a_promotion_says_so() {
    let mut taken = BTreeSet::new();
    let mut double_writers = 0;
    let mut last_term = 0;
    for seed in 0..400_u64 {
        let mut pair = Pair::new();
        let mut state = seed;
        let mut below = |bound: usize| {
            state = state.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
            (state >> 33) as usize % bound
        };
        for _ in 0..400 {
            let side = below(2);
            let [seen, peer] = [side, 1 - side].map(|side| {
                let history = &pair.sides[side].history;
                let age = if below(3) == 0 { below(history.len().min(6)) } else { 0 };
                Box::new(history[history.len() - 1 - age].clone())
            });
            let change = match below(18) {
                0 | 1 => RequestSwitch(seen.switches + 1),
                2 => EndSwitch { number: seen.switches, error: "late".into() },
                3 | 4 => HandOver(peer),
                5 => Cancel,
                6 | 7 => Yield(cut()),
                8 => TakeOver(peer),
                9 => Promote,
                10 => FinishPromotion(cut()),
                11 => Fence,
                12 => Unfence,
                13 => Supersede(peer),
                14 => ConfirmFence(peer),
                15 => BeginRejoin,
                _ => FinishRejoin(Some(cut())),
            };
            match pair.send(side, seen.link, &change) {
                Ok(false) => {}
                Ok(true) => {
                    taken.insert(change.name());
                    check_ways_out(&pair, side);
                }
                Err(error) => assert_eq!(error.reason, Reason::PreconditionFailed, "seed {seed}: {error}"),
            }
            double_writers += u32::from(pair.row(EAST).is_primary() && pair.row(WEST).is_primary());
        }
        pair.settle();
        let mut rows = [pair.row(EAST), pair.row(WEST)];
        rows.sort_by_key(MirrorRow::is_primary);
        let [mirror, primary] = rows;
        assert_eq!((mirror.role, primary.role), (MirrorRole::Mirror, MirrorRole::Primary), "seed {seed}");
        assert!(mirror.rows_id() == primary.rows_id() && !primary.peer_may_write, "seed {seed}");
        last_term = last_term.max(primary.term);
    }
    assert!(taken.len() == 14 && double_writers > 0 && last_term > 3, "{taken:?} {double_writers} {last_term}");
}

/// Without its peer, a cluster can leave the pair and keep its tables, but never while they are torn.
fn check_ways_out(pair: &Pair, side: usize) {
    let (mut pair, row) = (pair.clone(), pair.row(side));
    if pair.send(side, row.link, &Drop { force: false }).is_ok() {
        assert!(row.is_primary() && !row.peer_may_write, "{row:?}");
    }
    let force = || Drop { force: true };
    for change in [force(), Cancel, FinishRejoin(Some(cut())), Promote, FinishPromotion(cut()), force()] {
        let _ = pair.send(side, pair.row(side).link, &change);
    }
    assert_eq!(pair.sides[side].row, None);
}

#[test]
fn a_cancelled_switch_can_neither_begin_again_nor_end_a_later_one() {
    let mut pair = Pair::new();
    pair.refuses(EAST, HandOver(pair.row(WEST).into()), "requested no switch");
    pair.take(WEST, RequestSwitch(1));
    pair.take(EAST, HandOver(pair.row(WEST).into()));
    let first = pair.row(EAST).link;
    pair.refuses(WEST, TakeOver(pair.row(EAST).into()), "has not handed over");
    pair.take(EAST, Cancel);
    pair.refuses(EAST, HandOver(pair.row(WEST).into()), "was cancelled");
    pair.take(WEST, EndSwitch { number: 1, error: "cancelled".into() });
    pair.take(WEST, RequestSwitch(1));
    assert_eq!(pair.row(WEST).switch_requested_ms, None);

    pair.take(WEST, RequestSwitch(2));
    pair.take(EAST, HandOver(pair.row(WEST).into()));
    let second = pair.row(EAST);
    assert!(pair.send(EAST, first, &Yield(cut())).is_err(), "that cut lacks the writes since the cancellation");
    pair.take(EAST, Yield(cut()));
    assert!(pair.send(EAST, second.link, &Cancel).is_err());
    pair.take(WEST, TakeOver(pair.row(EAST).into()));
    let tables = [(TableId(2), TableId(9))].into();
    let reversed =
        MirrorCut { source: Timestamp(7), local: Timestamp(5), requested_ms: second.since_ms, tables, ..cut() };
    assert_eq!(pair.row(EAST).cut, Some(reversed));
    assert_eq!(pair.row(WEST).cut, Some(MirrorCut { requested_ms: pair.now_ms, ..cut() }));
}

#[test]
fn impossible_pairs_are_refused_with_the_next_step() {
    let mut pair = Pair::new();
    let accept = |side| Accept { mirror: id(side), pair: 77, hold_ms: 0 };
    pair.refuses(WEST, accept(WEST), "this cluster itself");
    pair.refuses(WEST, accept(2), "is a mirror already");
    pair.refuses(EAST, accept(2), "has a mirror already");
    pair.refuses(EAST, accept(WEST), "has a mirror already");
    pair.refuses(EAST, create(), "has a mirror already");
    pair.refuses(WEST, Paired(id(2)), "another cluster");
    pair.refuses(WEST, Connect("a\n".into()), "printable");
    pair.refuses(EAST, Discard, "is the primary");
    pair.refuses(EAST, Supersede(MirrorRow { term: 2, ..pair.row(EAST) }.into()), "not the peer");
    let row = pair.row(WEST);
    let facts = MirrorFacts { cluster: id(WEST), now_ms: 0, random: 0, has_cut: false };
    assert!(Promote.apply(Some(&row), row.link, facts).expect_err("no cut").message.contains("no cut yet"));

    let mut unpaired = Pair::default();
    unpaired.refuses(WEST, Promote, "`trivet mirror create`");
    unpaired.take(WEST, create());
    unpaired.take(WEST, Drop { force: false });
}

#[test]
fn a_repeated_request_counts_once() {
    let mut pair = Pair::new();
    for change in [Verify(1), Verify(2), Verify(1), Sweep(1), Resume { number: 1, drops: [TableId(9)].into() }] {
        pair.take(WEST, change);
    }
    let row = pair.row(WEST);
    assert_eq!((row.verifies, row.sweeps, row.resumes, row.drops.len()), (2, 1, 1, 1));
}

#[test]
fn cuts_changes_and_keys_have_a_fixed_format() {
    let json = concat!(
        r#"{"yield":{"source":5,"local":7,"requested_ms":1,"tables":{"9":2},"#,
        r#""schema":{"names":{"9":"t"},"settings":{"t":[60000,null]},"views":{"v":"{}"}}}}"#
    );
    let schema = CutSchema {
        names: [(TableId(9), "t".to_owned())].into(),
        settings: [("t".to_owned(), (60_000, None))].into(),
        views: [("v".to_owned(), "{}".to_owned())].into(),
        ..CutSchema::default()
    };
    let change = Yield(MirrorCut { schema, ..cut() });
    assert_eq!(serde_json::to_string(&change).expect("JSON"), json);
    assert_eq!(serde_json::from_str::<MirrorChange>(json).expect("a change"), change);
    assert_eq!(MirrorRow { pair: u64::MAX, term: 17, ..MirrorRow::default() }.cut_key(), "{0000000000000010}/cut");
    let names = ["t", "queue.mail", IDEMPOTENCY_TABLE, "trivet.links", "system"];
    assert_eq!(names.map(is_mirrored), [true, true, true, false, false]);
}

#[test]
fn an_unknown_or_missing_cause_counts_as_other() {
    let cause = |value: Option<&str>| {
        let status = serde_json::json!({"error": "the primary has dropped this mirror: run", "cause": value});
        serde_json::from_value::<MirrorStatus>(status).expect("a status").cause()
    };
    assert_eq!(cause(Some("writes_lost")), Some(MirrorCause::WritesLost));
    assert_eq!(cause(Some("of_a_later_release")), Some(MirrorCause::Other));
    assert_eq!(cause(None), Some(MirrorCause::Other));
}
