//! Puts jobs as a part of a transaction.
//!
//! A job is scheduled on the condition that the floor of its lane is unchanged (`head`). If a floor has moved, nothing
//! was applied, and the client sends the transaction again with the new floor. That is another request, so it needs
//! another id.
//!
//! If the caller provides the id, each attempt follows from this id and the outcomes of the earlier attempts alone: the
//! time is that of the id, and all floors begin at 0. Shards store these outcomes. So a repeat of the whole call sends
//! the same attempts, and ends at the one that was applied.
//!
//! If a queue is missing, each `rehearsal` takes the id of one of the first attempts. A repeat that finds the queue
//! learns that from `REQUEST_MISMATCH`.
//!
//! All attempts go to one node, which recognises them by their ids and counts them once for the limits of rules.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::AtomicU64;

use futures::FutureExt;
use trivet_base::runtime::Instant;
use trivet_base::runtime::planted::{self, Bug};
use trivet_base::types::{Answer, Attempts, Error, Outcome, Reason, RequestId, Result, Transaction, Write};

use super::handle::Queue;
use super::head::Floor;
use super::job::{Job, NewJob};
use super::rehearsal::Rehearsal;
use super::rows::{self, Lane};
use super::table::{CONFLICTS_MAX, contended};
use crate::Client;

/// The ids of two attempts differ by this odd number in `client`. No other client is likely to have such a number.
const ID_STEP: u64 = 0x9e37_79b9_7f4a_7c15;
/// An id that no node has.
const NO_NODE: u64 = u64::MAX;

/// The id of the attempt that follows one that was not applied.
pub fn next_attempt_id(id: RequestId) -> RequestId {
    RequestId { client: id.client.wrapping_add(ID_STEP), ..id }
}

/// A lane that gets jobs, and the floor that the next attempt assumes.
struct AssumedFloor<'a> {
    queue: &'a Queue,
    lane: Lane,
    floor: Floor,
}

/// The jobs that each attempt adds to the caller's transaction, and the floors that it assumes for them.
struct TransactionJobs<'a> {
    /// Each job with the index of its lane in `lanes`.
    jobs: Vec<(Job, usize)>,
    lanes: Vec<AssumedFloor<'a>>,
}

impl Client {
    /// Like [`Client::commit`], and puts these jobs if and only if the transaction is applied. A missing queue is created
    /// first, if the conditions and bounds of the transaction hold.
    ///
    /// In the outcome, the jobs count as further operations after those of the transaction. If a queue already knows the
    /// key of a job, nothing is applied and [`Transaction::failed`] names this operation. For the limit of 256 operations
    /// and conditions, a job counts up to four times, or six times with a priority.
    pub async fn commit_with_jobs(
        &self,
        transaction: Transaction,
        jobs: &[(Queue, NewJob)],
    ) -> Result<Answer<Outcome>> {
        self.commit_with_jobs_until(transaction, jobs, self.clock().now() + self.deadline()).await
    }

    /// Like [`Client::commit_with_jobs`], with this deadline.
    pub(crate) async fn commit_with_jobs_until(
        &self,
        transaction: Transaction,
        jobs: &[(Queue, NewJob)],
        deadline: Instant,
    ) -> Result<Answer<Outcome>> {
        if jobs.is_empty() {
            return self.commit_until(transaction, deadline).await;
        }

        let mut client = self.clone();
        client.origin.last_node = Some(Arc::new(AtomicU64::new(NO_NODE)));
        // Boxed, so that the future of a transaction without jobs stays small.
        let mut attempts = Attempts::default();
        let result = Box::pin(client.attempt_until_settled(transaction, jobs, &mut attempts, deadline)).await;
        result.map_err(|error| attempts.last_word(error))
    }

    async fn attempt_until_settled(
        &self,
        transaction: Transaction,
        jobs: &[(Queue, NewJob)],
        attempts: &mut Attempts,
        deadline: Instant,
    ) -> Result<Answer<Outcome>> {
        let mut id = transaction.request.unwrap_or_else(|| self.core.request_id());
        let mut puts = TransactionJobs::new(jobs, id.issued_ms, transaction.request.is_some())?;

        // An outcome reveals only one floor.
        for round in 0..puts.lanes.len() + CONFLICTS_MAX {
            let mut result = self.attempt_with_jobs(&transaction, &puts, id, round == 0, deadline).await;
            let reason = match &result {
                Ok(_) => None,
                // An earlier attempt may have taken effect. It is safe to continue, because the request id stays.
                Err(error @ Error { retry_reason: Some(reason), .. }) => {
                    attempts.note(error);
                    Some(*reason)
                }
                Err(error) => Some(error.reason),
            };

            // A node reports all other faults of a transaction first, unless the missing table has the first key.
            let is_missing = reason == Some(Reason::UnknownTable);

            // A transaction that would fail must not create a queue. So it is first rehearsed without its jobs.
            let rehearses = round == 0 && (is_missing || reason == Some(Reason::RequestMismatch));
            if rehearses && let Some(failure) = self.rehearse(&transaction, &mut id, deadline).boxed().await? {
                return Ok(failure);
            }
            if is_missing {
                self.create_queues(&transaction, &puts, deadline).boxed().await?;
            }
            if is_missing || rehearses {
                result = self.attempt_with_jobs(&transaction, &puts, id, is_missing, deadline).await;
            }

            let mut answer = result?;
            if puts.settle(&transaction, &mut answer.body)? {
                return Ok(answer);
            }
            id = next_attempt_id(id);
        }

        Err(contended())
    }

    async fn attempt_with_jobs(
        &self,
        transaction: &Transaction,
        puts: &TransactionJobs<'_>,
        id: RequestId,
        announces: bool,
        deadline: Instant,
    ) -> Result<Answer<Outcome>> {
        if announces {
            puts.announce(deadline).await?;
        }
        self.commit_until(puts.attempt(transaction, id), deadline).await
    }

    /// Returns the outcome of a transaction that would not be applied. Advances `id` past the rehearsals.
    async fn rehearse(
        &self,
        transaction: &Transaction,
        id: &mut RequestId,
        deadline: Instant,
    ) -> Result<Option<Answer<Outcome>>> {
        for rehearsal in Rehearsal::all(transaction) {
            match self.commit_until(rehearsal.with_id(*id), deadline).await {
                Ok(answer) if rehearsal.has_failed(&answer.body) => return Ok(Some(answer)),
                Ok(_) => *id = next_attempt_id(*id),
                // Another copy of the call may have found the queue, and made an attempt with this id.
                Err(error) if error.reason == Reason::RequestMismatch => break,
                Err(error) => return Err(error),
            }
        }
        Ok(None)
    }

    /// Creates the missing queues of the jobs, if the cluster accepts a transaction on the caller's tables.
    async fn create_queues(
        &self,
        transaction: &Transaction,
        puts: &TransactionJobs<'_>,
        deadline: Instant,
    ) -> Result<()> {
        let left = || deadline.saturating_duration_since(self.clock().now());
        for table in BTreeSet::from_iter(transaction.keys().map(|(table, _)| table)) {
            self.admin().within(left()).table(table).await?.table.check_writable()?;
        }

        for assumed in &puts.lanes {
            // A read of a row would count for the limits of the caller.
            let describe = || async move { self.admin().within(left()).table(assumed.table()).await }.boxed();
            assumed.queue.rows.within(left()).creating_for_job(describe).await?;
        }
        Ok(())
    }
}

impl<'a> TransactionJobs<'a> {
    /// Checks the jobs. If the call `is_repeatable`, all floors begin at 0, whatever the handles of the queues know.
    fn new(jobs: &'a [(Queue, NewJob)], now_ms: u64, is_repeatable: bool) -> Result<TransactionJobs<'a>> {
        let mut puts = TransactionJobs { jobs: Vec::new(), lanes: Vec::new() };
        for (queue, new) in jobs {
            let job = new.clone().checked(now_ms.min(rows::NEVER_MS))?;

            let lane = Lane::for_job(&job.key);
            let is_same = |known: &AssumedFloor<'_>| known.lane == lane && known.table() == queue.rows.table.name();
            let at = puts.lanes.iter().position(is_same).unwrap_or(puts.lanes.len());
            if at == puts.lanes.len() {
                let floor = if is_repeatable { Floor(0) } else { queue.floor(lane) };
                puts.lanes.push(AssumedFloor { queue, lane, floor });
            }

            if puts.jobs.iter().any(|(other, of)| *of == at && other.key == job.key) {
                let text = format!("the transaction puts the job '{}' twice: give each job its own key", job.key);
                return Err(Error::invalid(text));
            }
            puts.jobs.push((job, at));
        }
        Ok(puts)
    }

    /// Announces the priorities of the jobs in their queues.
    async fn announce(&self, deadline: Instant) -> Result<()> {
        let urgent = self.jobs.iter().filter(|(job, _)| job.priority > 0);
        let urgent: BTreeSet<(usize, u32)> = urgent.map(|(job, at)| (*at, job.priority)).collect();
        for (at, priority) in urgent {
            let AssumedFloor { queue, lane, .. } = &self.lanes[at];
            let queue = queue.within(deadline.saturating_duration_since(queue.rows.clock().now()));
            queue.announce(*lane, priority).await?;
        }
        Ok(())
    }

    /// The caller's transaction with the jobs. Its conditions are: the caller's, one for each job, one for each lane.
    fn attempt(&self, transaction: &Transaction, id: RequestId) -> Transaction {
        let mut whole = Transaction { request: Some(id), ..transaction.clone() };
        for (job, at) in &self.jobs {
            let assumed = &self.lanes[*at];
            let due_ms = if planted::is(Bug::JobBeforeHead) { job.due_ms } else { job.due_ms.max(assumed.floor.0) };
            let mut write = Write::default();
            rows::step(&mut write, None, &Job { due_ms, ..job.clone() });
            assert!(write.conditions.len() == 1, "the put of a job has {} conditions", write.conditions.len());
            whole.conditions.extend(write.conditions.into_iter().map(|part| (assumed.table().to_owned(), part)));
            whole.operations.extend(write.operations.into_iter().map(|part| (assumed.table().to_owned(), part)));
        }

        let floors = self.lanes.iter().map(|assumed| (assumed.table().to_owned(), assumed.floor.holds(assumed.lane)));
        whole.conditions.extend(floors);
        whole
    }

    /// Converts the outcome of an attempt to the indexes of the caller's transaction. If a floor has moved, learns it
    /// and returns false instead.
    fn settle(&mut self, transaction: &Transaction, outcome: &mut Outcome) -> Result<bool> {
        outcome.integers.truncate(transaction.operations.len());
        let Some(observed) = &mut outcome.observed else { return Ok(true) };

        // The index counts the caller's conditions, then the jobs, then the lanes, and last the operations.
        let jobs = self.jobs.len();
        let lanes = self.lanes.len();
        match (observed.condition as usize).checked_sub(transaction.conditions.len()) {
            None => {}
            Some(job) if job < jobs => observed.condition += transaction.operations.len() as u32,
            Some(added) if added < jobs + lanes => {
                let assumed = &mut self.lanes[added - jobs];
                assumed.floor = Floor::decode(assumed.lane, observed.current.as_ref())?;
                assumed.queue.learn_floor(assumed.lane, assumed.floor);
                return Ok(false);
            }
            Some(_) => observed.condition -= (jobs + lanes) as u32,
        }
        Ok(true)
    }
}

impl AssumedFloor<'_> {
    fn table(&self) -> &str {
        self.queue.rows.table.name()
    }
}
