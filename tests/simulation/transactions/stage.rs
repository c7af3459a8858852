//! Runs the transactions of a simulation: creates their tables, starts the clients, and checks the end of the run.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use bytes::Bytes;
use trivet_base::runtime::simulation::Scope;
use trivet_base::runtime::{Task, sleep, timeout};
use trivet_base::types::{Action, Operation, ReadLevel, Reason, Transaction};
use trivet_client::{Client, Connection};
use trivet_wire::admin::{NewTable, NewView};

use super::writer::Caller;
use super::{AUTHORS, DOCUMENTS, DROPPED, Shared, TABLES, TransactionPlan, Versions, ViewReading, judge, locks, naive};
use crate::cluster::Cluster;
use crate::entropy::Random;
use crate::oracle::{Clocks, Found};
use crate::run::{Clients, Report, insist, replica_states};

/// Margin for the wait until all clocks have passed the creation of the tables.
const MARGIN: Duration = Duration::from_millis(200);
/// Time limit for each step at the end of a run.
const ENDED_WITHIN: Duration = Duration::from_secs(40);
/// Maximum number of versions read per key. No run creates that many.
const VERSIONS_MAX: usize = 4_096;

/// Creates the tables and the view. `skew_ms` is the maximum error of a wall clock.
pub async fn create(client: &Client, plan: &TransactionPlan, skew_ms: u64) -> Result<(), String> {
    let admin = client.admin();
    let dropped = plan.dropped_after.map(|_| (DROPPED, 1));
    for (name, shards) in TABLES.map(|name| (name, plan.shards)).into_iter().chain(dropped) {
        insist(Reason::TableExists, || admin.create_table(NewTable::hash(name, shards))).await?;
    }
    if plan.view {
        let definition = format!(
            "name = \"{AUTHORS}\"\nkind = \"aggregate\"\nshards = 1\nwhole_transactions = false\n[[sources]]\n\
             table = \"{DOCUMENTS}\"\npartition_by = \"p\"\n[aggregates]\nby = \"sum(by)\"\n"
        );
        insist(Reason::TableExists, || admin.create_view(NewView::of(&definition))).await?;
    }
    // A table refuses cursors and rollbacks from before its creation. So the slowest clock must pass that time first.
    sleep(Duration::from_millis(2 * skew_ms) + MARGIN).await;
    Ok(())
}

/// The running clients.
pub struct Transacting {
    plan: TransactionPlan,
    history: Shared,
    /// The writers, the readers, and the task that drops a table.
    callers: Vec<Task<()>>,
    followers: Vec<Task<()>>,
    /// Whether all transactions have ended.
    quiet: Arc<AtomicBool>,
    report: Report,
}

impl Transacting {
    /// Starts the clients.
    pub fn begin(
        seed: u64,
        plan: &TransactionPlan,
        clients: &Clients,
        connections: impl Fn() -> Vec<Connection>,
        stop: &Arc<AtomicBool>,
        report: &Report,
    ) -> Transacting {
        let (history, quiet) = (Shared::default(), Arc::<AtomicBool>::default());
        let mut started = 0;
        let mut caller = || {
            started += 1;
            let (scope, client) = &clients[started % clients.len()];
            let caller = Caller {
                client: client.clone(),
                other: clients[(started + 1) % clients.len()].1.clone(),
                connections: connections(),
                plan: plan.clone(),
                history: history.clone(),
                report: report.clone(),
                random: Random::new(seed, 600 + started as u64),
                stop: stop.clone(),
            };
            (*scope, caller)
        };
        let mut callers = Vec::new();
        for _ in 0..plan.clients {
            let ((writing, writer), (reading, reader)) = (caller(), caller());
            callers.extend([writing.spawn(writer.write()), reading.spawn(reader.read())]);
        }
        if let Some(after) = plan.dropped_after {
            let (scope, Caller { client, report, .. }) = caller();
            callers.push(scope.spawn(async move {
                sleep(after).await;
                report.event(format_args!("the table {DROPPED} is to be dropped"));
                let admin = client.admin();
                match insist(Reason::UnknownTable, || admin.drop_table(DROPPED, false)).await {
                    Ok(()) => report.count("tables dropped under transactions"),
                    Err(violation) => report.violation(violation),
                }
            }));
        }
        let followers = TABLES.map(|table| {
            let (scope, follower) = caller();
            scope.spawn(follower.follow(table, quiet.clone()))
        });
        Transacting { plan: plan.clone(), history, callers, followers: followers.into(), quiet, report: report.clone() }
    }

    /// After the signal to stop, waits until the clients have ended and no lock or commit record is left.
    pub async fn finish(
        &mut self,
        cluster: &mut Cluster,
        mut pass: impl AsyncFnMut(&mut Cluster),
    ) -> Result<(), String> {
        let until = self.report.micros() + super::micros(ENDED_WITHIN);
        while self.report.goes_on() {
            let running = self.callers.iter().any(|caller| !caller.is_finished());
            let running = running.then(|| "a client of transactions still runs".to_owned());
            let Some(left) = running.or_else(|| locks::left_over(cluster)) else { break };
            if self.report.micros() >= until {
                return Err(format!("{ENDED_WITHIN:?} after the faults, {left}{}", replica_states(cluster, |_| true)));
            }
            pass(cluster).await;
        }
        self.quiet.store(true, Ordering::Relaxed);
        for follower in self.followers.drain(..) {
            let ended = timeout(ENDED_WITHIN, follower).await.ok_or("a follower does not receive all transactions")?;
            ended.map_err(|error| error.to_string())?;
        }
        Ok(())
    }

    /// Reads the final history and judges all responses by it. Then checks that transactions still commit.
    pub async fn judge(self, (scope, client): &(Scope, Client), clocks: Clocks) -> Result<(), String> {
        let client = client.clone();
        let judged = scope.spawn(async move {
            let versions = self.all_versions(&client).await?;
            if self.plan.view {
                self.read_view(&client).await?;
            }
            let judged = judge::judge(&self.history.lock(), &versions, clocks);
            judged?;
            let put = Action::Put { value: naive::document("final", 0, 0), ttl_ms: None };
            let put = Operation { key: Bytes::from_static(b"final"), action: put };
            let operations = TABLES.map(|table| (table.to_owned(), put.clone())).into();
            match client.commit(Transaction { operations, ..Transaction::default() }).await {
                Ok(answer) if answer.body.applied => Ok(()),
                Err(error) if error.reason == Reason::ClocksApart && self.plan.far_jumps => Ok(()),
                other => Err(format!("a healed cluster answers a transaction with {other:?}")),
            }
        });
        judged.await.map_err(|error| error.to_string())?
    }

    async fn all_versions(&self, client: &Client) -> Result<Versions, String> {
        let mut versions = Versions::new();
        for key in TABLES.into_iter().flat_map(|table| self.plan.keys(table)) {
            let page = client.table(key.table.as_str()).history(key.name.clone(), None, VERSIONS_MAX).await;
            let rows = page.map_err(|error| format!("no history of {key:?}: {error}"))?.body.rows.into_iter();
            let found = rows.map(|row| (row.timestamp, Found { value: row.value, expires_ms: row.expires_ms }));
            versions.insert(key, found.collect());
        }
        Ok(versions)
    }

    /// Adds a final read of each row of the view to the history.
    async fn read_view(&self, client: &Client) -> Result<(), String> {
        let view = client.table(AUTHORS).within(ENDED_WITHIN);
        for document in self.plan.keys(DOCUMENTS) {
            let from = self.report.micros();
            let row = view.get_with(format!("{{{}}}", document.partition()), ReadLevel::Linearizable).await;
            let row = row.map_err(|error| format!("the healed view {AUTHORS} refuses a read: {error}"))?.body;
            let author = row.and_then(|row| naive::field(&row.value, "by")).map(i64::unsigned_abs);
            self.history.lock().view_readings.push(ViewReading { from, at: self.report.micros(), document, author });
        }
        Ok(())
    }
}
