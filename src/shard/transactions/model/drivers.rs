//! The model of the nodes that drive transactions: which messages they may send, given the answers so far.
//!
//! A message that was sent may be applied at any later time, or never. So a driver that crashes needs no move of its
//! own: it just sends nothing more. Another node may ask to resolve an attempt at any time, and `Resolve`, `Finish`
//! and `Forget` may be applied any number of times.

use trivet_base::types::{Action, Condition, Epoch, Operation, Outcome, RequestId, Test, Timestamp, Write};

use super::shards::{AnswerId, NOW_MS, Shards, StateId, key};
use crate::proposing::command::Command;
use crate::transactions::{Attempt, Ballot, Decide, Decided, Places, TransactionStep, Vote};

/// Maximum number of attempts in a scenario.
const ATTEMPTS_MAX: usize = 4;
/// The plain write: its number among the requests, its shard, and its part there.
pub const PLAIN: usize = 2;
const PLAIN_SHARD: usize = 1;
const PLAIN_PART: RequestPart = RequestPart::Add(100);

/// What a request does to the key of one shard.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RequestPart {
    Add(i64),
    IfAbsent,
}

impl RequestPart {
    fn write(self, shard: usize) -> Write {
        let mut write = Write::default();
        let key = key(shard);
        match self {
            RequestPart::Add(delta) => write.operations.push(Operation { key, action: Action::Increment { delta } }),
            RequestPart::IfAbsent => write.conditions.push(Condition { key, test: Test::Absent }),
        }
        write
    }
}

/// The requests of one search.
pub struct Scenario {
    /// For each transaction: its coordinator, and its part in each shard. The coordinator's part must add.
    pub transactions: [(usize, [RequestPart; 2]); 2],
    /// For each attempt, in the order in which they begin: its transaction. Attempts of one transaction may overlap,
    /// as when a client repeats its request at a new leader.
    pub attempts: &'static [usize],
    /// How often the `Prepare` of an attempt may be applied.
    pub prepares: u8,
    /// Whether a plain write changes the key of shard 1.
    pub has_plain_write: bool,
    /// How many timestamps the clock of each shard is ahead.
    pub clocks: [u64; 2],
}

impl Scenario {
    /// The shards and parts of a request, in the order of its operations.
    pub fn parts(&self, request: usize) -> Vec<(usize, RequestPart)> {
        match self.transactions.get(request) {
            Some(&(first, parts)) => vec![(first, parts[first]), (1 - first, parts[1 - first])],
            None => vec![(PLAIN_SHARD, PLAIN_PART)],
        }
    }

    fn coordinator(&self, attempt: usize) -> usize {
        self.transactions[self.attempts[attempt]].0
    }

    /// The places of the coordinator's part and of the other part.
    fn places(&self, attempt: usize) -> [Places; 2] {
        let conditions = u32::from(self.parts(self.attempts[attempt])[1].1 == RequestPart::IfAbsent);
        [conditions, 1 - conditions].map(|index| Places {
            indexes: vec![index],
            conditions,
            operations: 2 - conditions,
        })
    }

    fn command(&self, message: Message, fault: Option<DriverFault>, shards: &Shards) -> Command {
        let Message::Step(number, step) = message else { return Command::of(Epoch(1), PLAIN_PART.write(PLAIN_SHARD)) };
        let request = self.attempts[number];
        let [(coordinator, own), (participant, other)] = self.parts(request)[..] else { unreachable!("two parts") };
        let since = Timestamp(number as u64 + 1);
        let mut attempt = Attempt { anchor: key(coordinator), begun: since, nonce: number as u64 };
        let keys = vec![key(participant)];

        let (write, step) = match step {
            AttemptStep::Prepare => (other.write(participant), TransactionStep::Prepare { attempt, since }),
            AttemptStep::Decide(vote) => {
                let [places, of_other] = self.places(number);
                let mut write = own.write(coordinator);
                let vote = vote.map(|vote| Vote::of(shards.answers[vote].clone(), &of_other).expect("a vote"));
                let mut ballot = vote.into_iter().fold(Ballot::empty(), Ballot::and);
                write.request = Some(RequestId { client: 1, sequence: request as u64, issued_ms: NOW_MS });
                match (fault, &mut ballot.verdict) {
                    (Some(DriverFault::CommitBeforePrepare), Ok(outcome)) => outcome.timestamp = Timestamp::ZERO,
                    (Some(DriverFault::RequestIdLost), _) => write.request = None,
                    (Some(DriverFault::VoidCommits), _) => attempt.begun = Timestamp::MAX,
                    _ => {}
                }
                let decide =
                    Decide { attempt, since, fingerprint: 0, places, ballot, locked: keys, forget: Vec::new() };
                (write, TransactionStep::Decide(decide))
            }
            AttemptStep::Finish(version) => (Write::default(), TransactionStep::Finish { attempt, version, keys }),
            AttemptStep::Resolve => (Write::default(), TransactionStep::Resolve(attempt)),
            AttemptStep::Forget => (Write::default(), TransactionStep::Forget(vec![attempt])),
        };
        Command { step: Some(Box::new(step)), ..Command::of(Epoch(1), write) }
    }
}

/// A deliberate violation of the protocol, which the search must find.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DriverFault {
    /// `Decide` is sent without the vote.
    CommitWithoutVote,
    /// `Decide` does not name the timestamp of the vote.
    CommitBeforePrepare,
    /// `Decide` lacks the request id, so a repeated request is evaluated again.
    RequestIdLost,
    /// `Decide` names a later beginning, which `Resolve` has not made void.
    VoidCommits,
    /// The commit record is removed before the other shard has finished.
    DecisionForgotten,
    /// A driver that gets no answer to `Decide` releases the locks without `Resolve`.
    AbortWithoutResolve,
}

impl DriverFault {
    pub const ALL: [DriverFault; 6] = [
        DriverFault::CommitWithoutVote,
        DriverFault::CommitBeforePrepare,
        DriverFault::RequestIdLost,
        DriverFault::VoidCommits,
        DriverFault::DecisionForgotten,
        DriverFault::AbortWithoutResolve,
    ];
}

/// A command of an attempt.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum AttemptStep {
    Prepare,
    Decide(Option<AnswerId>),
    Finish(Option<Timestamp>),
    Resolve,
    Forget,
}

/// A command for a shard.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Message {
    /// A step of the attempt with this number.
    Step(usize, AttemptStep),
    PlainWrite,
}

/// A transition of the model.
#[derive(Clone, Copy, Debug)]
pub enum Move {
    Apply(Message),
    /// The driver of this attempt times out before it has sent `Decide`, and releases the locks.
    GiveUp(usize),
}

/// How far an attempt has come.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
struct AttemptProgress {
    /// How often `Prepare` was applied.
    prepares: u8,
    /// The vote, until the driver has used it or has given up.
    vote: Option<AnswerId>,
    /// Whether the driver will send no `Decide` any more.
    has_ended: bool,
    /// Whether a node has sent `Finish` without a version.
    is_aborted: bool,
    /// The version, if a node has sent `Finish` with it.
    version: Option<Timestamp>,
    /// Whether that `Finish` was applied.
    is_delivered: bool,
}

/// A state of the model.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct World {
    pub shards: [StateId; 2],
    /// The outcome of each transaction and of the plain write, once a shard has answered with it.
    pub answers: [Option<AnswerId>; 3],
    attempts: [AttemptProgress; ATTEMPTS_MAX],
}

impl World {
    /// Two empty shards.
    pub fn first(scenario: &Scenario) -> World {
        assert!(scenario.attempts.len() <= ATTEMPTS_MAX);
        World { shards: [0, 1], answers: [None; 3], attempts: Default::default() }
    }

    /// All moves that are possible in this state.
    pub fn moves(&self, scenario: &Scenario, fault: Option<DriverFault>) -> Vec<Move> {
        let mut moves = Vec::new();
        for (number, progress) in self.attempts.iter().enumerate().take(scenario.attempts.len()) {
            let AttemptProgress { prepares, vote, has_ended, is_aborted, version, is_delivered } = *progress;
            // A planted fault allows a step before its precondition holds.
            let steps = [
                (prepares < scenario.prepares, AttemptStep::Prepare),
                (
                    !has_ended && (vote.is_some() || fault == Some(DriverFault::CommitWithoutVote)),
                    AttemptStep::Decide(vote),
                ),
                (
                    is_aborted || (has_ended && fault == Some(DriverFault::AbortWithoutResolve)),
                    AttemptStep::Finish(None),
                ),
                (version.is_some(), AttemptStep::Finish(version)),
                (prepares > 0, AttemptStep::Resolve),
                (
                    is_delivered || (version.is_some() && fault == Some(DriverFault::DecisionForgotten)),
                    AttemptStep::Forget,
                ),
            ];
            for (is_possible, step) in steps {
                if is_possible {
                    moves.push(Move::Apply(Message::Step(number, step)));
                }
            }
            if !has_ended {
                moves.push(Move::GiveUp(number));
            }
        }

        if scenario.has_plain_write && self.answers[PLAIN].is_none() {
            moves.push(Move::Apply(Message::PlainWrite));
        }
        moves
    }

    /// Applies a message in its shard, and returns the answer.
    pub fn apply(
        &mut self,
        message: Message,
        scenario: &Scenario,
        fault: Option<DriverFault>,
        shards: &mut Shards,
    ) -> Result<AnswerId, String> {
        let shard = match message {
            Message::Step(attempt, AttemptStep::Prepare | AttemptStep::Finish(_)) => 1 - scenario.coordinator(attempt),
            Message::Step(attempt, _) => scenario.coordinator(attempt),
            Message::PlainWrite => PLAIN_SHARD,
        };
        let (next, answer) = shards.apply(self.shards[shard], message, |all| scenario.command(message, fault, all))?;
        self.shards[shard] = next;
        Ok(answer)
    }

    /// The state after a move.
    pub fn after(
        mut self,
        step: Move,
        scenario: &Scenario,
        fault: Option<DriverFault>,
        shards: &mut Shards,
    ) -> Result<World, String> {
        let message = match step {
            Move::Apply(message) => message,
            Move::GiveUp(number) => {
                let progress = &mut self.attempts[number];
                progress.vote = None;
                progress.has_ended = true;
                progress.is_aborted = true;
                return Ok(self);
            }
        };

        let answer = self.apply(message, scenario, fault, shards)?;
        // A refused command has no effect. Its sender may wait and send it again, or give up.
        let Ok(outcome) = &shards.answers[answer] else { return Ok(self) };
        let Message::Step(number, step) = message else {
            self.answers[PLAIN] = Some(answer);
            return Ok(self);
        };

        let progress = &mut self.attempts[number];
        match step {
            AttemptStep::Prepare => {
                progress.prepares += 1;
                progress.vote = progress.vote.or(Some(answer)).filter(|_| !progress.has_ended);
            }
            AttemptStep::Decide(_) => {
                let Decided { outcome, is_committed } = Decided::of(outcome.clone());
                progress.vote = None;
                progress.has_ended = true;
                progress.learn(&Outcome { applied: is_committed, ..outcome.clone() });
                let answer = shards.number(Ok(outcome));
                let first = *self.answers[scenario.attempts[number]].get_or_insert(answer);
                if first != answer {
                    return Err(format!("a request got {:?} and {:?}", shards.answers[first], shards.answers[answer]));
                }
            }
            AttemptStep::Resolve => progress.learn(outcome),
            AttemptStep::Finish(version) => progress.is_delivered |= version.is_some(),
            AttemptStep::Forget => {}
        }
        Ok(self)
    }
}

impl AttemptProgress {
    /// Takes the coordinator's answer about the attempt.
    fn learn(&mut self, outcome: &Outcome) {
        if outcome.applied { self.version = Some(outcome.timestamp) } else { self.is_aborted = true }
    }
}
