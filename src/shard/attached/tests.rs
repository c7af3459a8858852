//! Compares a view with a naive model, while writes with right, outdated and no effects mix with the updates of workers.

use std::collections::BTreeMap;

use bytes::Bytes;
use proptest::prelude::*;
use trivet_base::keyspace::{KeyRange, Layout};
use trivet_base::runtime::planted::{self, Bug};
use trivet_base::types::{
    Action, Condition, Edition, Observed, Operation, Outcome, Position, ShardId, TableId, Test, Timestamp, Write,
};
use trivet_projection::{Definition, Effect, Projector};
use trivet_storage::mvcc::ScanLimits;
use trivet_storage::prefetch::BatchReader;

use super::effects::{AttachedEffects, SourceEffects, ViewEffects};
use crate::State;
use crate::carrier::tests::{JOINED, NOW_MS, Node, layout};
use crate::changes::marks::MarkCommand;
use crate::proposing::command::Command;
use crate::proposing::proposal::{Piece, Proposal};
use crate::transactions::{Attempt, Ballot, Decide, Places, TransactionStep};
use crate::views::{ViewCommand, ViewUpdate};

const SOURCE: u32 = 1;
const VIEW: u32 = 2;
const DEFINITION: &str = r#"{"name":"totals","kind":"aggregate","sources":[{"table":"t","partition_by":"u"}],
    "aggregates":{"n":"count","sum":"sum(a)","most":"max(a)"}}"#;

/// The user and the amount of a document.
type Order = (u8, u8);
type Orders = BTreeMap<u8, (Order, Timestamp)>;

#[derive(Clone, Debug)]
struct Change {
    key: u8,
    order: Option<Order>,
    has_effects: bool,
    /// Whether the write needs its key to be absent.
    is_create: bool,
    path: Path,
}

/// The kind of command that carries a write.
#[derive(Clone, Copy, Debug, PartialEq)]
enum Path {
    Plain,
    Joint,
    /// The coordinator's last step in a transaction with two phases.
    Decision {
        /// How long after the source's last write the other shard has locked its keys. `None` if it has declined.
        locked_after_ms: Option<u64>,
    },
}

fn path() -> impl Strategy<Value = Path> {
    let decision = prop::option::weighted(0.8, 0..3_u64).prop_map(|locked_after_ms| Path::Decision { locked_after_ms });
    prop_oneof![Just(Path::Plain), Just(Path::Joint), decision]
}

#[derive(Clone, Debug)]
enum Step {
    /// One entry. The effects of all its writes are derived from the state before it.
    Entry(Vec<Change>),
    /// A worker delivers the changes after the view's position, and perhaps stores the mark.
    Deliver {
        marks: bool,
    },
    /// A former worker sends the changes after the position that the last delivery has left.
    DeliverOutdated,
    Restart,
}

fn step() -> impl Strategy<Value = Step> {
    use proptest::bool::weighted;
    let change = (0..5_u8, prop::option::weighted(0.8, (0..2_u8, 0..9_u8)), weighted(0.9), weighted(0.2), path());
    let change = change.prop_map(|(key, order, has_effects, is_create, path)| Change {
        key,
        order,
        has_effects,
        is_create,
        path,
    });
    prop_oneof![
        6 => prop::collection::vec(change, 1..3).prop_map(Step::Entry),
        3 => weighted(0.8).prop_map(|marks| Step::Deliver { marks }),
        1 => Just(Step::DeliverOutdated),
        1 => Just(Step::Restart),
    ]
}

fn document((user, amount): Order) -> Bytes {
    format!(r#"{{"u":"u{user}","a":{amount}}}"#).into()
}

struct Shop {
    node: Node,
    projector: Projector,
    /// The orders after each version of the source.
    history: BTreeMap<Timestamp, Orders>,
    last_delivery: Timestamp,
}

impl Shop {
    /// A shop whose view is in step.
    fn new() -> Shop {
        let definition = Definition::parse(DEFINITION).unwrap();
        let projector = Projector::compile(&definition, Edition::Current).unwrap();
        let history = BTreeMap::from([(Timestamp::ZERO, Orders::new())]);
        let mut shop = Shop { node: Node::with_guests(), projector, history, last_delivery: Timestamp::ZERO };
        shop.run(&Step::Deliver { marks: true });
        shop
    }

    fn state(&self, shard: u32) -> State {
        self.node.state_of(ShardId(shard.into()))
    }

    fn position(&self) -> Timestamp {
        self.state(VIEW).position_in(&self.state(SOURCE).range()).unwrap_or_default()
    }

    fn orders_at(&self, version: Timestamp) -> &Orders {
        self.history.range(..=version).next_back().unwrap().1
    }

    fn effects(&self, key: u8, before: Option<Order>, after: Option<Order>) -> Vec<Effect> {
        let [before, after] = [before, after].map(|order| order.map(document));
        self.projector.effects(0, &[key], before.as_deref(), after.as_deref()).effects
    }

    fn apply(&mut self, shard: u32, commands: Vec<Command>) -> Vec<(bool, Timestamp)> {
        let commands = commands.into_iter().map(|command| Command { epoch: JOINED, ..command }).collect();
        let proposal = Proposal { stamped: Timestamp::from_millis(NOW_MS), commands, ..Proposal::default() };
        let pieces = vec![Piece { shard: ShardId(shard.into()), epoch: JOINED, proposal }];
        let outcomes = self.node.apply(&Proposal { pieces, ..Proposal::default() });
        outcomes.into_iter().map(|outcome| outcome.map(|it| (it.applied, it.timestamp)).unwrap()).collect()
    }

    fn command(&self, change: &Change) -> Command {
        let key = layout(SOURCE).encode(&[change.key]);
        let action = change.order.map_or(Action::Delete, |order| Action::Put { value: document(order), ttl_ms: None });
        let conditions = Vec::from_iter(change.is_create.then(|| Condition { key: key.clone(), test: Test::Absent }));
        let write = Write { request: None, conditions, operations: vec![Operation { key, action }] };

        let (before, replaced) = self.orders_at(Timestamp::MAX).get(&change.key).copied().unzip();
        let effects = self.effects(change.key, before, change.order);
        let target = (!effects.is_empty()).then_some(ShardId(VIEW.into()));
        let views =
            [ViewEffects { view: TableId(VIEW), epoch: JOINED, recovery_ms: 0, target, effects, document: None }]
                .into();
        let replaced = [(0, replaced.unwrap_or_default())].into();
        let attached = AttachedEffects::of(&[SourceEffects { source: ShardId(SOURCE.into()), replaced, views }]);

        let step = self.transaction_step(change.path, &write.operations[0].key).map(Box::new);
        Command { write, step, attached: attached.filter(|_| change.has_effects), ..Command::default() }
    }

    fn transaction_step(&self, path: Path, anchor: &Bytes) -> Option<TransactionStep> {
        let now = Timestamp::from_millis(NOW_MS);
        let locked_after_ms = match path {
            Path::Plain => return None,
            Path::Joint => return Some(TransactionStep::Joint { others: Vec::new(), now }),
            Path::Decision { locked_after_ms } => locked_after_ms,
        };

        let last_ms = self.state(SOURCE).last_timestamp.millis();
        let vote = Outcome {
            applied: locked_after_ms.is_some(),
            timestamp: Timestamp::from_millis(last_ms + locked_after_ms.unwrap_or(0)),
            observed: locked_after_ms.is_none().then_some(Observed { condition: 0, current: None }),
            ..Outcome::default()
        };
        Some(TransactionStep::Decide(Decide {
            attempt: Attempt { anchor: anchor.clone(), begun: now, nonce: self.history.len() as u64 },
            since: now,
            fingerprint: 0,
            places: Places::default(),
            ballot: Ballot { verdict: Ok(vote), valid_until_ms: None },
            locked: Vec::new(),
            forget: Vec::new(),
        }))
    }

    /// Sends the view all changes after a position, and returns whether it has taken them.
    fn deliver(&mut self, from: Timestamp) -> bool {
        let to = self.state(SOURCE).last_timestamp;
        let order = |at, key| self.orders_at(at).get(&key).map(|(order, _)| *order);
        let effects =
            (0..5).flat_map(|key| self.effects(key, order(from, key), order(to, key))).map(|it| it.encode()).collect();

        let bounds = |table| KeyRange::from(layout(table).table_range()).bounds();
        let (from, to) = (Position::after(from), Position::after(to));
        let update = ViewUpdate { view: bounds(VIEW), source: bounds(SOURCE), from, to, effects };
        self.apply(VIEW, vec![Command { view: Some(ViewCommand::Update(update)), ..Command::default() }])[0].0
    }

    fn run(&mut self, step: &Step) {
        match step {
            Step::Entry(changes) => {
                let outcomes = self.apply(SOURCE, changes.iter().map(|change| self.command(change)).collect());
                for (change, (applied, version)) in changes.iter().zip(outcomes) {
                    let mut orders = self.orders_at(Timestamp::MAX).clone();
                    let is_declined = change.path == Path::Decision { locked_after_ms: None };
                    let is_taken = change.is_create && orders.contains_key(&change.key);
                    assert_eq!(applied, !is_declined && !is_taken, "{change:?}");
                    match change.order {
                        _ if !applied => continue,
                        Some(order) => drop(orders.insert(change.key, (order, version))),
                        None => drop(orders.remove(&change.key)),
                    }
                    self.history.insert(version, orders);
                }
            }
            Step::Deliver { marks } => {
                assert!(self.deliver(self.position()));
                self.last_delivery = self.position();
                if *marks {
                    let mark = MarkCommand::new(TableId(VIEW), self.last_delivery, 0, Vec::new());
                    self.apply(SOURCE, vec![Command { delivered: Some(Box::new(mark)), ..Command::default() }]);
                }
            }
            Step::DeliverOutdated => drop(self.deliver(self.last_delivery)),
            Step::Restart => self.node.restart(),
        }
    }

    /// Asserts that the view has exactly the changes up to its position, and up to the mark.
    fn check(&self) {
        let layout: Layout = layout(VIEW);
        let (start, end) = layout.table_range();
        let limits = ScanLimits { rows_max: 1_000, bytes_max: usize::MAX, count_only: false };
        let page = BatchReader::new(&*self.node.engine).page(&start, &end, false, limits).unwrap();
        let rows = page.rows.into_iter().map(|(key, version)| (layout.decode(&key).unwrap(), version.value.unwrap()));
        let visible =
            rows.filter(|(key, _)| key.ends_with(b"}")).map(|(_, row)| String::from_utf8(row.to_vec()).unwrap());
        let mut visible = Vec::from_iter(visible);
        visible.sort();

        let delivered = self.state(SOURCE).delivered_to(TableId(VIEW), 0).unwrap();
        for version in [self.position(), self.position().max(delivered)] {
            let totals = (0..2).filter_map(|user| {
                let own = self.orders_at(version).values().filter(|((of, _), _)| *of == user);
                let amounts = Vec::from_iter(own.map(|((_, amount), _)| u32::from(*amount)));
                let (count, sum, most) = (amounts.len(), amounts.iter().sum::<u32>(), amounts.iter().max()?);
                Some(format!(r#"{{"u":"u{user}","n":{count},"sum":{sum},"most":{most}}}"#))
            });
            assert_eq!(visible, Vec::from_iter(totals), "at {version}");
        }
    }
}

fn check_random_steps() {
    proptest!(ProptestConfig { failure_persistence: None, ..ProptestConfig::with_cases(96) }, |(steps in prop::collection::vec(step(), 1..40))| {
        let mut shop = Shop::new();
        for step in &steps {
            shop.run(step);
            shop.check();
        }
    });
}

#[test]
fn a_view_has_exactly_the_changes_up_to_its_position_and_takes_no_effects_after_a_gap() {
    planted::assert_found(Bug::AttachedOutOfStep, check_random_steps);
}

#[test]
fn effects_of_another_version_than_the_replaced_one_are_not_taken() {
    planted::assert_found(Bug::AttachedToAnotherVersion, check_random_steps);
}

#[test]
fn a_former_worker_cannot_deliver_attached_effects_again() {
    planted::assert_found(Bug::AttachedKeepsPosition, check_random_steps);
}

#[test]
fn a_view_stays_in_step_until_a_write_lacks_its_effects_and_again_after_the_next_mark() {
    let mut shop = Shop::new();
    let paths = [Path::Decision { locked_after_ms: Some(1) }, Path::Joint, Path::Plain];
    let put = |key: u8, has_effects| Change {
        key,
        order: Some((0, key)),
        has_effects,
        is_create: true,
        path: paths[usize::from(key) % paths.len()],
    };
    let is_in_step = |shop: &mut Shop, step: Step| {
        shop.run(&step);
        shop.check();
        shop.state(SOURCE).is_in_step(TableId(VIEW), 0)
    };

    assert!(is_in_step(&mut shop, Step::Entry(vec![put(0, true), put(1, true), put(1, false)])));
    assert!(is_in_step(&mut shop, Step::Restart));
    assert!(!is_in_step(&mut shop, Step::Entry(vec![put(2, false)])));
    assert!(!is_in_step(&mut shop, Step::Entry(vec![put(3, true)])));
    assert!(!is_in_step(&mut shop, Step::Deliver { marks: false }));
    assert!(is_in_step(&mut shop, Step::Deliver { marks: true }));
    assert!(is_in_step(&mut shop, Step::Entry(vec![put(4, true)])));
    assert!(!shop.state(SOURCE).is_in_step(TableId(VIEW), 1), "a recovery voids the mark");
}
