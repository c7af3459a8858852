//! Routes batches and transactions to the leader of the shard that owns their first key.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use trivet_base::catalog::TableEntry;
use trivet_base::runtime::{Instant, sleep};
use trivet_base::types::{
    Action, Answer, Condition, Error, Level, Operation, Outcome, Reason, Request, Response, Result, Role,
    ShardDescriptor, Timestamp, Transaction, Write,
};
use trivet_shard::{Command, Served, Shard, SourceProof, WriteSettings};

use super::entry_point::{Router, mismatched};
use super::names::{AtFence, outcome_is_gone};
use super::newest::newest_of_shards;
use super::routing::{Context, RoutePolicy, Routed};

/// Pause before a shard is asked again whether its transactions have ended.
const ASK_AGAIN: Duration = Duration::from_millis(20);

impl Router {
    /// Applies a batch whose keys lie in one shard.
    pub(super) async fn write(
        &self,
        entry: &Arc<TableEntry>,
        write: &Write,
        context: Context,
    ) -> Result<Answer<Outcome>> {
        entry.descriptor.check_writable()?;

        // Compare tags or groups, not shards: a batch that works today must also work after any split.
        let layout = &entry.layout;
        let first = write.keys().next().ok_or_else(empty)?;
        let atom = layout.atom(first);
        if write.keys().skip(1).any(|key| layout.atom(key) != atom) {
            return Err(Error::new(
                Reason::CrossShard,
                "the keys of a batch must share a tag (hash tables: {tag}) or a group (range tables with a delimiter), \
                 so that they stay in one shard; other keys need a transaction",
            ));
        }
        let anchor = layout.encode_transient(first);

        // This part runs only on the shard's leader, once for each attempt.
        let local = |shard: Arc<Shard>, descriptor: Arc<ShardDescriptor>| async move {
            let unfed_at =
                self.require_unfed(std::slice::from_ref(entry), write.request.as_ref(), context.deadline).await?;
            self.fitness.refuse_batch(&shard, write)?;
            shard.admit(context.rank)?;

            let mut command = Command::of(descriptor.epoch, write.clone());
            command.settings.unfed_at = Some(unfed_at);
            self.set_work(&mut command);
            for condition in &mut command.write.conditions {
                condition.key = layout.encode_transient(&condition.key);
            }
            for operation in &mut command.write.operations {
                operation.key = layout.encode_transient(&operation.key);
                self.admit(entry, &operation.action, || shard.state().last_timestamp, &mut command.settings)?;
            }

            shard.commit(&mut command, context.deadline).await
        };
        let remote = || Request::Write(write.clone());

        let policy = RoutePolicy {
            any_replica: false,
            repeatable: write.request.is_some(),
            only_anchor: true,
            at_fence: AtFence::Pass,
        };
        self.written(self.routing.route_with(entry, &anchor, policy, context, local, remote).await?)
    }

    /// Runs a transaction whose first key lies in the table `entry`.
    pub(super) async fn transact(
        &self,
        entry: &Arc<TableEntry>,
        transaction: &Transaction,
        context: Context,
    ) -> Result<Answer<Outcome>> {
        let (name, _) = transaction.anchor().ok_or_else(empty)?;
        if name != entry.descriptor.name {
            return Err(Error::invalid("the call of a transaction must name the table of its first key"));
        }

        // A client creates a missing queue after `UNKNOWN_TABLE`, so that error comes last.
        let mut tables = vec![entry.clone()];
        let mut unknown = None;
        for (name, _) in transaction.keys() {
            if tables.iter().all(|known| known.descriptor.name != name) {
                match self.table(name, context.deadline).await {
                    Ok(entry) => tables.push(entry),
                    Err(error) if error.reason == Reason::UnknownTable => unknown = unknown.or(Some(error)),
                    Err(error) => return Err(error),
                }
            }
        }

        tables.iter().try_for_each(|entry| entry.descriptor.check_writable())?;
        if let Some(request) = transaction.request.filter(|_| transaction.operations.iter().any(|(of, _)| of != name)) {
            self.check_request(entry, request)?;
        }
        unknown.map_or(Ok(()), Err)?;

        // An encoded key contains its table, so one command can hold the keys of all tables.
        let table = |name: &str| tables.iter().find(|known| known.descriptor.name == name).unwrap_or(entry);
        let encoded = |name: &str, key: &[u8]| table(name).layout.encode_transient(key);
        let mut command = Command::default();
        command.write.request = transaction.request;
        for (name, Condition { key, test }) in &transaction.conditions {
            command.write.conditions.push(Condition { key: encoded(name, key), test: test.clone() });
        }
        for (name, Operation { key, action }) in &transaction.operations {
            self.admit(table(name), action, || Timestamp::MAX, &mut command.settings)?;
            command.write.operations.push(Operation { key: encoded(name, key), action: action.clone() });
        }
        self.set_work(&mut command);

        let command = &command;
        let tables = &tables;
        let local = |shard: Arc<Shard>, descriptor: Arc<ShardDescriptor>| async move {
            let unfed_at = self.require_unfed(tables, command.write.request.as_ref(), context.deadline).await?;
            let mut command = command.clone();
            command.settings.unfed_at = Some(unfed_at);
            let body = self.transactions.run(&shard, &command, context.rank, context.deadline).await;
            let body = body.map_err(|error| self.explain_mismatch(error, &tables[1..]))?;

            let as_of = shard.state().last_timestamp.max(body.timestamp);
            Ok(Served {
                body,
                role: Role::Leader,
                as_of,
                age: Some(Duration::ZERO),
                epoch: descriptor.epoch,
                source: SourceProof::None,
            })
        };
        let remote = || Request::Transact(transaction.clone());

        let anchor = command.write.keys().next().ok_or_else(empty)?;
        let policy = RoutePolicy {
            any_replica: false,
            repeatable: transaction.request.is_some(),
            only_anchor: true,
            at_fence: AtFence::Pass,
        };
        self.written(self.routing.route_with(entry, anchor, policy, context, local, remote).await?)
    }

    /// The fingerprint of a transaction covers the ids of its tables. So a true repeat has a different fingerprint if
    /// one of the `others` was replaced. `REQUEST_MISMATCH` would then wrongly tell the client that its first attempt
    /// had no effect.
    fn explain_mismatch(&self, error: Error, others: &[Arc<TableEntry>]) -> Error {
        if error.reason != Reason::RequestMismatch {
            return error;
        }

        let directory = self.member.directory();
        let mut names = others.iter().map(|entry| entry.descriptor.name.as_str());
        names.find(|name| directory.former_requests(name).is_some()).map_or(error, outcome_is_gone)
    }

    /// Checks an operation on a table, and adds what its shard must know to `settings`. `newest` is as for
    /// [`Router::check_moment`].
    fn admit(
        &self,
        entry: &TableEntry,
        action: &Action,
        newest: impl Fn() -> Timestamp,
        settings: &mut WriteSettings,
    ) -> Result<()> {
        let default_ttl = entry.descriptor.default_ttl_ms.map(|ttl_ms| (entry.descriptor.id, ttl_ms));
        if let Some(default_ttl) = default_ttl.filter(|new| !settings.default_ttls.contains(new)) {
            settings.default_ttls.push(default_ttl);
        }

        match action {
            Action::Rollback { to } => self.check_moment(entry, newest(), *to)?,
            Action::Patch { .. } => settings.value_bytes_max = self.limits.value_bytes_max,
            _ => {}
        }
        Ok(())
    }

    /// Sets the flags `limits_work` and `carries_outcome`. Plain puts read no stored value, so they need no limit on their
    /// work. A single put carries its outcome without the flag.
    fn set_work(&self, Command { write, settings, .. }: &mut Command) {
        let is_put = |operation: &Operation| matches!(operation.action, Action::Put { .. });
        settings.limits_work = !write.conditions.is_empty() || !write.operations.iter().all(is_put);

        let is_single_put = !settings.limits_work && write.operations.len() == 1;
        settings.carries_outcome = !is_single_put && self.member.directory().level().level >= Level::CARRIED_OUTCOMES;
    }

    fn written(&self, routed: Routed<Outcome>) -> Result<Answer<Outcome>> {
        match routed {
            Routed::Here(served, descriptor) => {
                Ok(Answer { header: self.header(&served, &descriptor), body: served.body })
            }
            Routed::There(Response::Written(answer)) => Ok(answer),
            Routed::There(_) => Err(mismatched()),
        }
    }

    /// Waits until the transactions have ended that are prepared in the shard of a key. The shard's newest version then
    /// covers every acknowledged transaction.
    pub async fn await_transactions(&self, table: &str, key: &Bytes, deadline: Instant) -> Result<()> {
        loop {
            let entry = self.table(table, deadline).await?;
            let shard = entry.shards.locate(&entry.layout.encode(key));
            match newest_of_shards(&self.member, std::iter::once(shard), false).await {
                Err(_) if self.member.clock().now() + 2 * ASK_AGAIN < deadline => sleep(ASK_AGAIN).await,
                ended => return ended.map(|_| ()),
            }
        }
    }
}

fn empty() -> Error {
    Error::new(Reason::BatchTooLarge, "a batch needs at least one operation or condition")
}
