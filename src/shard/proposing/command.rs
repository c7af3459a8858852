//! One command of a log entry, and its log format.

use bytes::Bytes;
use prost::Message;
use trivet_base::types::{
    Action, Comparison, Condition, Epoch, Error, FieldChange, FieldEdit, FieldTest, Operation, RequestId, Result,
    TableId, Test, Timestamp, Write,
};
use trivet_wire::proto::internal as log;

use crate::attached::AttachedEffects;
use crate::changes::marks::MarkCommand;
use crate::feeds::FeedCommand;
use crate::owners::state::OwnerCommand;
use crate::transactions::TransactionStep;
use crate::views::{RoundCommand, ViewCommand};

/// The comparisons by their numbers in the log.
const COMPARISONS: [Comparison; 8] = [
    Comparison::Equal,
    Comparison::NotEqual,
    Comparison::Less,
    Comparison::LessOrEqual,
    Comparison::Greater,
    Comparison::GreaterOrEqual,
    Comparison::Present,
    Comparison::Absent,
];

/// A write, a step of a transaction, or a command of view maintenance or of a link.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Command {
    /// The shard's epoch when the command was routed. If it has changed since, the command is refused.
    pub epoch: Epoch,
    /// The conditions and operations, on encoded keys.
    pub write: Write,
    /// The settings that apply to `write`.
    pub settings: WriteSettings,
    /// What the command does for a transaction. `None` for a plain write.
    pub step: Option<Box<TransactionStep>>,
    /// A command of view maintenance. If it is set, `write` is empty.
    pub view: Option<ViewCommand>,
    /// A command of a link. If it is set, `write` is empty.
    pub feed: Option<Box<FeedCommand>>,
    /// If not zero, the command only raises the shard's [fence](crate::State::fence) to this revision.
    pub fence: Timestamp,
    /// A command of a view with cuts. If it is set, `write` is empty.
    pub round: Option<Box<RoundCommand>>,
    /// A command for the owner of the table. If it is set, `write` is empty.
    #[doc(hidden)]
    pub owner: Option<Box<OwnerCommand>>,
    /// A new delivery mark. If it is set, `write` is empty.
    #[doc(hidden)]
    pub delivered: Option<Box<MarkCommand>>,
    /// The effects of `write` on local views. They are no part of the fingerprint.
    #[doc(hidden)]
    pub attached: Option<AttachedEffects>,
}

/// Settings on which the effect of a write depends. They travel in the log, so all replicas use the same. They are no
/// part of the fingerprint, because they may change between the attempts of a request.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct WriteSettings {
    /// The size that a patch may give a value. 0 without patches.
    pub value_bytes_max: usize,
    /// The tables that have a default time to live, each with its milliseconds.
    pub default_ttls: Vec<(TableId, u64)>,
    /// A revision of the catalog at which the tables of the write had their names, and no link fed them. `None` for a
    /// node's own writes, such as the deletion of expired rows, which no claim or fence stops.
    pub unfed_at: Option<Timestamp>,
    /// Whether the write has limits on its work: the shard may defer it, its rollbacks have a limit,
    /// and they may name version 0 however much history is trimmed.
    pub limits_work: bool,
    /// Whether a version may carry the outcome of the write even if that is more than a single put.
    pub carries_outcome: bool,
}

impl WriteSettings {
    /// The default time to live in the table of an encoded key.
    pub(crate) fn default_ttl_ms(&self, encoded: &[u8]) -> Option<u64> {
        let of_key = self.default_ttls.iter().find(|(table, _)| encoded.starts_with(&table.0.to_be_bytes()));
        of_key.map(|(_, ttl_ms)| *ttl_ms)
    }
}

impl Command {
    /// A plain write with the default settings, which no fence or claim stops.
    pub fn of(epoch: Epoch, write: Write) -> Command {
        Command { epoch, write, ..Command::default() }
    }

    /// A step of a transaction without conditions and operations.
    pub fn of_step(step: TransactionStep) -> Command {
        Command { step: Some(Box::new(step)), ..Command::default() }
    }

    /// Encodes the command for another node.
    pub fn encode(&self) -> Bytes {
        self.to_log().encode_to_vec().into()
    }

    /// Decodes the command of another node.
    pub fn decode(bytes: Bytes) -> Result<Command> {
        let undecodable = |error| Error::internal(format!("a command of another node cannot be decoded: {error}"));
        Command::from_log(log::Command::decode(bytes).map_err(undecodable)?)
    }

    /// Converts to the log format.
    pub(crate) fn to_log(&self) -> log::Command {
        let default_ttl = |&(table, ttl_ms): &(TableId, u64)| log::DefaultTtl { table: table.0, ttl_ms };
        log::Command {
            request: self.write.request.map(|request| log::RequestId {
                client: request.client,
                sequence: request.sequence,
                issued_ms: request.issued_ms,
            }),
            epoch: self.epoch.0,
            conditions: self.write.conditions.iter().map(condition_to_log).collect(),
            operations: self.write.operations.iter().map(operation_to_log).collect(),
            upkeep: self.view.as_ref().map(|command| Box::new(command.to_log())),
            step: self.step.as_ref().map(|step| Box::new(step.to_log())),
            value_bytes_max: self.settings.value_bytes_max as u64,
            default_ttls: self.settings.default_ttls.iter().map(default_ttl).collect(),
            unfed_at: self.settings.unfed_at.map(|revision| revision.0),
            limits_work: self.settings.limits_work,
            fence: self.fence.0,
            round: self.round.as_ref().map(|command| Box::new(command.to_log())),
            owner: self.owner.as_ref().map(|command| Box::new(command.to_log())),
            delivered: self.delivered.as_ref().map(|command| Box::new(command.to_log())),
            attached: self.attached.as_ref().map(AttachedEffects::to_log).unwrap_or_default(),
            carries_outcome: self.settings.carries_outcome,
            feed: self.feed.as_ref().map(|command| Box::new(command.to_log())),
        }
    }

    /// Converts from the log format. An error means that the log contains something that this version of Trivet never
    /// writes.
    pub(crate) fn from_log(command: log::Command) -> Result<Command> {
        Ok(Command {
            epoch: Epoch(command.epoch),
            write: Write {
                request: command.request.map(|request| RequestId {
                    client: request.client,
                    sequence: request.sequence,
                    issued_ms: request.issued_ms,
                }),
                conditions: convert(command.conditions, condition_from_log)?,
                operations: convert(command.operations, operation_from_log)?,
            },
            settings: WriteSettings {
                value_bytes_max: usize::try_from(command.value_bytes_max).unwrap_or(usize::MAX),
                default_ttls: command.default_ttls.iter().map(|ttl| (TableId(ttl.table), ttl.ttl_ms)).collect(),
                unfed_at: command.unfed_at.map(Timestamp),
                limits_work: command.limits_work,
                carries_outcome: command.carries_outcome,
            },
            step: command.step.map(|step| TransactionStep::from_log(*step).map(Box::new)).transpose()?,
            fence: Timestamp(command.fence),
            round: command.round.map(|command| RoundCommand::from_log(*command).map(Box::new)).transpose()?,
            owner: command.owner.map(|command| OwnerCommand::from_log(*command).map(Box::new)).transpose()?,
            delivered: command.delivered.map(|command| Box::new(MarkCommand::from_log(*command))),
            attached: AttachedEffects::from_log(command.attached),
            feed: command.feed.map(|command| FeedCommand::from_log(*command).map(Box::new)).transpose()?,
            view: command.upkeep.map(|command| ViewCommand::from_log(*command)).transpose()?,
        })
    }

    /// A hash of the conditions and operations. It reveals that a client has used one request id for two different
    /// writes. Two writes have the same hash by chance in one of four billion cases.
    pub fn fingerprint(&self) -> u32 {
        let mut hasher = crc32fast::Hasher::new();

        // Fingerprints are stored, so the tags and the order of the parts must never change.
        let mut part = |tag: u8, bytes: &[u8]| {
            let mut head = [tag; 9];
            head[1..].copy_from_slice(&(bytes.len() as u64).to_be_bytes());
            hasher.update(&head);
            hasher.update(bytes);
        };

        for condition in &self.write.conditions {
            part(1, &condition.key);
            match &condition.test {
                Test::Version(timestamp) => part(2, &timestamp.0.to_be_bytes()),
                Test::Absent => part(3, &[]),
                Test::Present => part(4, &[]),
                Test::Value(value) => part(5, value),
                Test::Field(_) => part(12, &condition_to_log(condition).encode_to_vec()),
            }
        }

        for operation in &self.write.operations {
            part(6, &operation.key);
            match &operation.action {
                Action::Put { value, ttl_ms } => {
                    part(7, value);
                    part(8, &ttl_ms.unwrap_or(u64::MAX).to_be_bytes());
                }
                Action::Delete => part(9, &[]),
                Action::Increment { delta } => part(10, &delta.to_be_bytes()),
                Action::Rollback { to } => part(11, &to.0.to_be_bytes()),
                Action::Add { .. } | Action::Patch { .. } | Action::Expire { .. } | Action::Replace { .. } => {
                    part(13, &operation_to_log(operation).encode_to_vec());
                }
            }
        }

        hasher.finalize()
    }

    /// Approximate size in the log, in bytes.
    pub(crate) fn bytes(&self) -> usize {
        let conditions = self.write.conditions.iter().map(|condition| condition.key.len() + condition.test.bytes());
        let operations = self.write.operations.iter().map(|operation| operation.key.len() + operation.action.bytes());
        let keys = match self.step.as_deref() {
            Some(TransactionStep::Decide(decide)) => &decide.locked[..],
            Some(TransactionStep::Finish { keys, .. }) => keys,
            _ => &[],
        };

        let view = self.view.as_ref().map_or(0, ViewCommand::bytes);
        conditions.chain(operations).chain(keys.iter().map(Bytes::len)).map(|bytes| bytes + 8).sum::<usize>()
            + view
            + self.attached.as_ref().map_or(0, AttachedEffects::bytes)
            + self.round.as_deref().map_or(0, RoundCommand::bytes)
            + self.feed.as_deref().map_or(0, FeedCommand::bytes)
            + self.owner.as_deref().map_or(0, |command| command.to_log().encoded_len())
            + 64
    }
}

/// Converts all items with one allocation. `collect` does not know the number of results, and reallocates.
pub(crate) fn convert<A, B>(items: Vec<A>, one: impl Fn(A) -> Result<B>) -> Result<Vec<B>> {
    let mut converted = Vec::with_capacity(items.len());
    for item in items {
        converted.push(one(item)?);
    }
    Ok(converted)
}

fn condition_to_log(condition: &Condition) -> log::Condition {
    use log::condition::Test as Form;
    let test = match &condition.test {
        Test::Version(timestamp) => Form::Version(timestamp.0),
        Test::Absent => Form::Absent(true),
        Test::Present => Form::Present(true),
        Test::Value(value) => Form::Value(value.clone()),
        Test::Field(test) => {
            let comparison = COMPARISONS.iter().take_while(|known| **known != test.comparison).count() as u32;
            Form::Field(log::FieldTest { path: test.path.clone(), comparison, operand: test.operand.clone() })
        }
    };
    log::Condition { key: condition.key.clone(), test: Some(test) }
}

fn condition_from_log(condition: log::Condition) -> Result<Condition> {
    use log::condition::Test as Form;
    let unknown = || Error::internal("a condition in the log has no test");
    let test = match condition.test.ok_or_else(unknown)? {
        Form::Version(timestamp) => Test::Version(Timestamp(timestamp)),
        Form::Absent(_) => Test::Absent,
        Form::Present(_) => Test::Present,
        Form::Value(value) => Test::Value(value),
        Form::Field(log::FieldTest { path, comparison, operand }) => {
            let comparison = *COMPARISONS.get(comparison as usize).ok_or_else(unknown)?;
            Test::Field(Box::new(FieldTest { path, comparison, operand }))
        }
    };
    Ok(Condition { key: condition.key, test })
}

fn operation_to_log(operation: &Operation) -> log::Operation {
    use log::operation::Action as Form;
    let (action, ttl_ms) = match operation.action {
        Action::Put { ref value, ttl_ms } => (Form::Put(value.clone()), ttl_ms),
        Action::Delete => (Form::Delete(true), None),
        Action::Increment { delta } => (Form::Increment(delta), None),
        Action::Rollback { to } => (Form::RollbackTo(to.0), None),
        Action::Add { delta, min, max, ttl_ms } => (Form::Add(log::Add { delta, min, max }), ttl_ms),
        Action::Patch { ref changes } => {
            (Form::Patch(log::Patch { changes: changes.iter().map(change_to_log).collect() }), None)
        }
        Action::Expire { ttl_ms } => (Form::Expire(true), ttl_ms),
        Action::Replace { ref value } => (Form::Replace(value.clone()), None),
    };
    log::Operation { key: operation.key.clone(), action: Some(action), ttl_ms }
}

fn operation_from_log(log::Operation { key, action, ttl_ms }: log::Operation) -> Result<Operation> {
    use log::operation::Action as Form;
    let action = match action.ok_or_else(|| Error::internal("an operation in the log has no action"))? {
        Form::Put(value) => Action::Put { value, ttl_ms },
        Form::Delete(_) => Action::Delete,
        Form::Increment(delta) => Action::Increment { delta },
        Form::RollbackTo(to) => Action::Rollback { to: Timestamp(to) },
        Form::Add(log::Add { delta, min, max }) => Action::Add { delta, min, max, ttl_ms },
        Form::Patch(patch) => Action::Patch { changes: patch.changes.into_iter().map(change_from_log).collect() },
        Form::Expire(_) => Action::Expire { ttl_ms },
        Form::Replace(value) => Action::Replace { value },
    };
    Ok(Operation { key, action })
}

fn change_to_log(change: &FieldChange) -> log::FieldChange {
    use log::field_change::Edit as Form;
    let edit = match &change.edit {
        FieldEdit::Set(value) => Some(Form::Set(value.clone())),
        FieldEdit::Add(number) => Some(Form::Add(number.clone())),
        FieldEdit::Remove => None,
    };
    log::FieldChange { path: change.path.clone(), edit }
}

fn change_from_log(change: log::FieldChange) -> FieldChange {
    use log::field_change::Edit as Form;
    let edit = match change.edit {
        Some(Form::Set(value)) => FieldEdit::Set(value),
        Some(Form::Add(number)) => FieldEdit::Add(number),
        None => FieldEdit::Remove,
    };
    FieldChange { path: change.path, edit }
}
