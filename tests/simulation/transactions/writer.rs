//! The clients that write: transactions over all tables, and plain batches to the same keys.
//!
//! Some calls go to one node only and are not retried. Some are sent through two clients at once, or repeated later
//! under the same request id.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use trivet_base::runtime::{Clock, sleep};
use trivet_base::types::{
    Action, Answer, Comparison, Condition, Error, FieldChange, FieldEdit, FieldTest, Kind, Operation, Outcome, Reason,
    Request, RequestId, Response, Result, Test, Transaction, Write,
};
use trivet_client::{Client, Connection};

use super::{COUNTERS, Call, DOCUMENTS, DROPPED, Fate, Key, REGISTERS, Shared, TABLES, TransactionPlan, naive};
use crate::entropy::Random;
use crate::run::Report;

/// The client in the request ids. The clients of the main table have smaller numbers.
const CLIENT: u64 = 1_000;
/// A repeat chooses among this many of the newest calls.
const RECENT: u64 = 20;

/// A client that works on the tables of transactions. It either writes or reads.
pub(super) struct Caller {
    pub client: Client,
    /// The routing client of another host.
    pub other: Client,
    /// Direct connections to the nodes, one for each.
    pub connections: Vec<Connection>,
    pub plan: TransactionPlan,
    pub history: Shared,
    pub report: Report,
    pub random: Random,
    pub stop: Arc<AtomicBool>,
}

fn batch_of(transaction: &Transaction) -> Write {
    Write {
        request: transaction.request,
        conditions: transaction.conditions.iter().map(|(_, condition)| condition.clone()).collect(),
        operations: transaction.operations.iter().map(|(_, operation)| operation.clone()).collect(),
    }
}

fn anchor_table(call: &Call) -> &str {
    call.transaction.anchor().expect("every call has an operation").0
}

async fn send(client: &Client, call: &Call) -> Result<Answer<Outcome>> {
    match call.plain {
        true => client.table(anchor_table(call)).batch(batch_of(&call.transaction)).await,
        false => client.commit(call.transaction.clone()).await,
    }
}

impl Caller {
    /// Pauses before the next call. Returns false if the client must stop.
    pub async fn think(&mut self) -> bool {
        sleep(self.random.span(Duration::ZERO, self.plan.think)).await;
        !self.stop.load(Ordering::Relaxed)
    }

    /// Writes until `stop` is set.
    pub async fn write(mut self) {
        while self.think().await {
            if self.random.per_mille(120) { self.repeat().await } else { self.call().await }
        }
    }

    async fn call(&mut self) {
        let id = self.history.lock().calls.len() as u64 + 1;
        let (plain, twice) = (self.random.per_mille(300), self.random.per_mille(80));
        let mut transaction = self.compose(id, plain);
        transaction.request = Some(RequestId { client: CLIENT, sequence: id, issued_ms: Clock::system().wall_ms() });
        let call = Call { id, from: self.report.micros(), transaction, plain, repeated: twice, fate: Fate::Unknown };
        self.report.event(format_args!("{call:?}"));
        self.history.lock().calls.push(call.clone());
        if twice {
            let noted = async |client: &Client| self.note(id, send(client, &call).await);
            futures::future::join(noted(&self.client), noted(&self.other)).await;
        } else if self.random.per_mille(300) {
            let result = self.send_to_one_node(&call).await;
            self.note(id, result);
        } else {
            self.note(id, send(&self.client, &call).await);
        }
        if let Some((table, operation)) = call.transaction.operations.last()
            && self.random.per_mille(200)
        {
            self.read_back(Key::new(table, &operation.key)).await;
        }
    }

    /// Sends a call to one node, whether it leads or not. Half of the deadlines are so short that they often end
    /// between two steps of the transaction.
    async fn send_to_one_node(&mut self, call: &Call) -> Result<Answer<Outcome>> {
        let connection = self.random.pick(&self.connections).clone();
        let longest = Duration::from_millis(*self.random.pick(&[150, 3_000]));
        let deadline = Clock::system().now() + self.random.span(Duration::from_millis(10), longest);
        let request = match call.plain {
            true => Request::Write(batch_of(&call.transaction)),
            false => Request::Transact(call.transaction.clone()),
        };
        match connection.call(anchor_table(call), &request, deadline, false).await? {
            Response::Written(answer) => Ok(answer),
            other => Err(Error::internal(format!("a transaction got the response {other:?}"))),
        }
    }

    /// Repeats a recent call, unless it has failed without effect.
    async fn repeat(&mut self) {
        let call = {
            let mut history = self.history.lock();
            let back = usize::try_from(self.random.below(RECENT)).expect("small");
            let Some(call) = history.calls.iter_mut().nth_back(back) else { return };
            if matches!(call.fate, Fate::Failed) {
                return;
            }
            call.repeated = true;
            call.clone()
        };
        if !call.plain {
            self.report.count("transactions repeated");
        }
        self.note(call.id, send(&self.client, &call).await);
    }

    /// Records the result of one attempt of a call.
    fn note(&self, id: u64, result: Result<Answer<Outcome>>) {
        let (at, mut history) = (self.report.micros(), self.history.lock());
        self.report.event(format_args!("call {id} -> {:?}", result.as_ref().map(|answer| &answer.body)));
        let index = usize::try_from(id - 1).expect("an index");
        let call = history.calls[index].clone();
        let count = |what: &str| {
            if !call.plain {
                self.report.count(&format!("transactions {what}"));
            }
        };
        let fate = match result {
            Ok(Answer { header, body }) => {
                history.token = history.token.max(header.as_of);
                // Deleting an absent key makes no version.
                let made = call.transaction.operations.iter().filter(|(_, it)| it.action != Action::Delete);
                for (table, operation) in made.filter(|_| body.applied) {
                    history.saw(Key::new(table, &operation.key), body.timestamp);
                }
                Fate::Answered(at, body)
            }
            Err(error) if error.reason == Reason::NotADocument => Fate::NoDocument(at),
            Err(error) => {
                let writes_dropped = call.transaction.keys().any(|(table, _)| table == DROPPED);
                match (error.reason, error.kind()) {
                    (Reason::ClocksApart, _) => {
                        history.clocks_were_apart = true;
                        count("refused because clocks were apart");
                    }
                    (Reason::UnknownTable, _) if writes_dropped => count("refused because a table was dropped"),
                    (_, Kind::Invalid | Kind::Corrupt) => self.report.violation(format!("call {id} got {error:?}")),
                    (_, kind) if kind.leaves_open() => count("undetermined"),
                    _ => count("failed"),
                }
                if error.kind().leaves_open() || call.repeated {
                    return;
                }
                Fate::Failed
            }
        };
        match (&call.fate, &fate) {
            (Fate::Unknown, Fate::Answered(_, outcome)) if outcome.applied => count("applied"),
            (Fate::Unknown, Fate::Answered(..)) => count("refused by a condition or a bound"),
            (Fate::Unknown, Fate::NoDocument(_)) => count("refused for lack of a document"),
            (Fate::Unknown, _) => {}
            (Fate::Answered(_, first), Fate::Answered(_, again)) if first == again => return,
            (Fate::NoDocument(_), Fate::NoDocument(_)) => return,
            (first, _) => return self.report.violation(format!("call {id} first got {first:?} and then {fate:?}")),
        }
        history.calls[index].fate = fate;
    }

    /// Composes the call with this number.
    fn compose(&mut self, id: u64, plain: bool) -> Transaction {
        let (table, tag) = (*self.random.pick(&TABLES), self.random.below(self.plan.tags));
        let key = |caller: &mut Caller| match plain {
            true => caller.random.pick(&Key::of_tag(table, tag)).clone(),
            false => {
                let table = *caller.random.pick(&TABLES);
                caller.plan.key(table, &mut caller.random)
            }
        };
        let mut transaction = Transaction::default();
        for _ in 0..if plain { self.random.within(1, 2) } else { self.random.within(1, 4) } {
            let key = key(self);
            if transaction.keys().any(|(table, name)| key == Key::new(table, name)) {
                continue;
            }
            let actions = match transaction.operations.is_empty() || self.random.per_mille(750) {
                true => self.numbered_actions(&key, id),
                false => vec![self.other_action(&key)],
            };
            for action in actions {
                transaction.operations.push((key.table.clone(), Operation { key: key.name.clone(), action }));
            }
        }
        for _ in 0..*self.random.pick(&[0, 0, 1, 1, 2]) {
            let key = key(self);
            let test = self.test(&key, id);
            transaction.conditions.push((key.table, Condition { key: key.name, test }));
        }
        if !plain && self.plan.dropped_after.is_some() && self.random.per_mille(200) {
            let action = Action::Put { value: format!("v{id}").into(), ttl_ms: None };
            let operation = Operation { key: self.plan.key(DROPPED, &mut self.random).name, action };
            // In the first place, the table coordinates the transaction.
            let place = if self.random.per_mille(600) { 0 } else { transaction.operations.len() };
            transaction.operations.insert(place, (DROPPED.to_owned(), operation));
        }
        transaction
    }

    /// A time to live that often ends while a transaction relies on the value.
    fn ttl_ms(&mut self, key: &Key) -> Option<u64> {
        (key.expires() && self.random.per_mille(800)).then(|| self.random.within(20, 1_000))
    }

    /// Actions whose version shows the number of the call.
    fn numbered_actions(&mut self, key: &Key, id: u64) -> Vec<Action> {
        let (number, ttl_ms) = (i64::try_from(id).expect("small"), self.ttl_ms(key));
        let put = |ttl_ms| Action::Put { value: format!("v{id}").into(), ttl_ms };
        let change = |path: &str, edit| FieldChange { path: path.to_owned(), edit };
        let is_known = self.history.lock().seen.contains_key(key);
        vec![match (key.table.as_str(), self.random.below(10)) {
            (COUNTERS, 0..3) => Action::Increment { delta: number },
            (COUNTERS, 3..8) => Action::Add { delta: number, min: None, max: Some(8 * number), ttl_ms },
            (COUNTERS, _) => Action::Add { delta: -number, min: Some(0), max: None, ttl_ms },
            (DOCUMENTS, 0..6) if is_known => {
                let by = change("by", FieldEdit::Set(id.to_string().into()));
                Action::Patch { changes: vec![by, change("n", FieldEdit::Add("1".to_owned()))] }
            }
            (DOCUMENTS, _) => Action::Put { value: naive::document(&key.partition(), number, 0), ttl_ms },
            (_, 0) => return vec![put(Some(1)), Action::Expire { ttl_ms }],
            _ => put(ttl_ms),
        }]
    }

    fn other_action(&mut self, key: &Key) -> Action {
        let seen = self.history.lock().seen.get(key).copied();
        match (self.random.below(3), seen) {
            (0, Some(version)) if key.table == REGISTERS => Action::Rollback { to: version.previous() },
            (0 | 1, _) if key.expires() => Action::Expire { ttl_ms: self.ttl_ms(key) },
            _ => Action::Delete,
        }
    }

    /// A test that holds more often than not.
    fn test(&mut self, key: &Key, id: u64) -> Test {
        let seen = self.history.lock().seen.get(key).copied();
        let compare = |path: &str, comparison, operand: u64| {
            Test::Field(Box::new(FieldTest { path: path.to_owned(), comparison, operand: operand.to_string().into() }))
        };
        match (self.random.below(10), seen) {
            (0..3, Some(_)) if key.table == DOCUMENTS => compare("n", Comparison::Less, 3),
            (3, Some(_)) if key.table == DOCUMENTS => compare("by", Comparison::GreaterOrEqual, id.saturating_sub(30)),
            (0..6, Some(version)) => Test::Version(version),
            (6..9, Some(_)) => Test::Present,
            _ => Test::Absent,
        }
    }
}
