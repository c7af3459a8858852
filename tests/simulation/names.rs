//! An operator gives the names of a table and of a view to new ones, while callers use these names through single nodes.
//!
//! A new table has greater shard ids than all earlier ones, and each answer names its shard. The model stores the
//! first shard id of the newest table under each name. If a later call gets a smaller id, a former table has answered.
//!
//! Each transaction also adds 1 to a key of its own in [`SALES`], which keeps its name. Callers repeat earlier requests.
//! At the end, that key shows whether the transaction took effect, and how often.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use parking_lot::Mutex;
use trivet_base::runtime::{Clock, Task, sleep, timeout};
use trivet_base::types::{
    Action, Operation, Read, ReadLevel, Reason, Request, RequestId, Response, Result as Answered, ScanRequest, ShardId,
    Timestamp, Transaction, Write,
};
use trivet_client::{Admin, Client, Connection};
use trivet_wire::admin::{NewTable, NewView, TableChange};

use super::cluster::{Cluster, Member};
use super::entropy::Random;
use super::run::{Clients, Report, insist};

/// The table that is emptied, dropped and renamed.
pub const CARTS: &str = "carts";
/// The name of that table after a rename.
pub const FORMER_CARTS: &str = "former_carts";
const SALES: &str = "sales";
/// The view that is replaced. Its source gets no writes, so only a fence shows a replica that it is outdated.
const BY_BRAND: &str = "by_brand";
const BRANDS: &str = "brands";
const DEFINITION: &str =
    "name = \"by_brand\"\nkind = \"rekeyed\"\nshards = 1\n[[sources]]\ntable = \"brands\"\npartition_by = \"brand\"";

const CALLERS: u64 = 6;
const CALL_TIMEOUT: Duration = Duration::from_millis(700);
const CALLER_PAUSE_MAX: Duration = Duration::from_millis(60);
const OPERATOR_PAUSE_MAX: Duration = Duration::from_millis(500);
/// A caller repeats one of this many newest requests.
const REPEATED_MAX: usize = 20;
/// Time limit for the operator and for each caller to end, once the cluster has recovered.
const ENDED_WITHIN: Duration = Duration::from_secs(90);

/// The calls of a run. One kind alone shows whether the model finds the faults of that kind.
#[derive(Clone, Copy, Debug)]
pub enum NameCalls {
    /// Reads, writes, transactions and repeats.
    All,
    /// Only reads.
    Reads,
    /// Only new writes and transactions.
    NewWrites,
}

/// What the operator and the callers have seen.
#[derive(Default)]
struct NameModel {
    first_shards: BTreeMap<&'static str, ShardId>,
    writes: Vec<SentWrite>,
}

struct SentWrite {
    table: &'static str,
    request: Request,
    is_sent: bool,
    acknowledged: Option<Timestamp>,
    may_have_taken_effect: bool,
}

/// Creates the tables and the view.
pub async fn create(client: &Client) -> Result<(), String> {
    let admin = client.admin();
    for name in [CARTS, SALES, BRANDS] {
        insist(Reason::TableExists, || admin.create_table(NewTable::hash(name, 1))).await?;
    }
    insist(Reason::TableExists, || admin.create_view(NewView::of(DEFINITION))).await
}

/// Causes [`Fault::TruncateBehindPartition`](super::plan::Fault::TruncateBehindPartition), and returns the cut links.
pub async fn truncate_behind_partition(cluster: &Cluster, report: &Report) -> Vec<(u64, u64)> {
    let leader = || {
        cluster.members.iter().filter_map(Member::node).find_map(|node| {
            let first = node.directory().table_by_name(CARTS)?.shards.iter().next()?.id;
            node.replicas().get(first).filter(|shard| shard.is_leader()).map(|shard| (node.id().0, shard))
        })
    };
    let last_commit = || leader()?.1.state().pending.decisions().map(|decision| decision.version).max();
    let before = last_commit();
    let committed = async {
        while last_commit() <= before {
            sleep(Duration::from_millis(1)).await;
        }
    };
    timeout(CALL_TIMEOUT, committed).await;

    let leads_catalog = |member: &&Member| member.node().is_some_and(|node| node.member().leads_system());
    let (Some((first, shard)), Some(catalog)) = (leader(), cluster.members.iter().find(leads_catalog)) else {
        return Vec::new();
    };
    let followers = shard.group().status().voters.into_values().map(|node| node.0).filter(|&node| node != first);
    let voters = [first].into_iter().chain(followers).filter(|&node| node != catalog.id);
    let minority: Vec<u64> = voters.take((cluster.members.len() - 1) / 2).collect();

    let others = cluster.members.iter().map(|member| member.id).filter(|id| !minority.contains(id));
    let links: Vec<_> =
        others.flat_map(|other| minority.iter().flat_map(move |&one| [(one, other), (other, one)])).collect();
    links.iter().for_each(|&(from, to)| cluster.network.cut(from, to));
    report.event(format_args!("{minority:?} are cut off, and node {} empties {CARTS}", catalog.id));

    if let Some(control) = catalog.control() {
        catalog.scope().spawn(async move { drop(control.truncate_table(CARTS, false).await) });
    }
    links
}

/// The running operator and callers.
pub struct Renaming {
    model: Arc<Mutex<NameModel>>,
    tasks: Vec<Task<()>>,
}

impl Renaming {
    /// Starts the operator, who works during the `storm`, and the callers, who end at `stop`.
    pub fn begin(
        seed: u64,
        (calls, storm): (NameCalls, Duration),
        clients: &Clients,
        connections: impl Fn() -> Vec<Connection>,
        stop: &Arc<AtomicBool>,
        report: &Report,
    ) -> Renaming {
        let model = Arc::<Mutex<NameModel>>::default();
        let actor =
            |id: u64| NameActor { model: model.clone(), random: Random::new(seed, 900 + id), report: report.clone() };

        let (scope, client) = &clients[0];
        let mut tasks = vec![scope.spawn(actor(0).operate(client.admin(), storm))];
        for ((scope, _), id) in clients.iter().cycle().zip(1..=CALLERS) {
            tasks.push(scope.spawn(actor(id).call(calls, connections(), stop.clone())));
        }
        Renaming { model, tasks }
    }

    /// Waits for the operator and the callers, and judges the transactions. The faults must be over.
    pub async fn finish(self, client: &Client) -> Result<(), String> {
        for task in self.tasks {
            let ended =
                timeout(ENDED_WITHIN, task).await.ok_or("a change of a name, or a call beside it, does not end")?;
            ended.map_err(|error| error.to_string())?;
        }

        let writes = std::mem::take(&mut self.model.lock().writes);
        let sales = client.table(SALES);
        let counts = futures::future::join_all((0..writes.len()).map(|number| sales.get(number.to_string()))).await;
        for (write, count) in
            writes.iter().zip(counts).filter(|(write, _)| matches!(write.request, Request::Transact(_)))
        {
            let count = count.map_err(|error| format!("a healed cluster cannot read {SALES}: {error}"))?.body;
            let fault = match count {
                None if write.acknowledged.is_some() => "was acknowledged, but is lost",
                Some(count) if count.value != "1" => "took effect twice",
                Some(_) if !write.may_have_taken_effect => "was refused, but took effect",
                _ => continue,
            };
            return Err(format!("a transaction {fault} after a change of a name: {:?}", write.request));
        }

        // A drop with an unknown outcome may have taken effect late.
        match client.table(CARTS).put("final", "1").await {
            Err(error) if error.reason != Reason::UnknownTable => Err(format!("{CARTS} stays fenced: {error}")),
            _ => Ok(()),
        }
    }
}

/// The operator, or one caller.
struct NameActor {
    model: Arc<Mutex<NameModel>>,
    random: Random,
    report: Report,
}

impl NameActor {
    async fn operate(mut self, admin: Admin, storm: Duration) {
        let until = Clock::system().now() + storm;
        while Clock::system().now() < until {
            sleep(self.random.span(Duration::ZERO, OPERATOR_PAUSE_MAX)).await;
            let (verb, changed) = match self.random.below(6) {
                0 => ("drop", admin.drop_table(CARTS, false).await),
                1 | 2 => ("rename", set_aside(&admin).await),
                3 => {
                    ("replace", admin.create_view(NewView { replace: true, ..NewView::of(DEFINITION) }).await.map(drop))
                }
                _ => ("truncate", admin.truncate_table(CARTS, false).await.map(drop)),
            };
            self.report.event(format_args!("a change of a name ({verb}) has ended: {changed:?}"));

            // This fails if the table exists. After another failure, the next round tries again.
            let _ = admin.create_table(NewTable::hash(CARTS, *self.random.pick(&[1, 2]))).await;
            for (name, event) in [(CARTS, "names given to other tables"), (BY_BRAND, "names given to other views")] {
                let Ok(table) = admin.table(name).await else { continue };
                let first = table.shards[0].id;
                if self.model.lock().first_shards.insert(name, first).is_some_and(|former| former < first) {
                    self.report.count(event);
                }
            }
        }
    }

    async fn call(mut self, calls: NameCalls, connections: Vec<Connection>, stop: Arc<AtomicBool>) {
        while !stop.load(Ordering::Relaxed) {
            sleep(self.random.span(Duration::ZERO, CALLER_PAUSE_MAX)).await;
            let connection = self.random.pick(&connections);
            let written = self.model.lock().writes.len();
            match (calls, self.random.below(10)) {
                (NameCalls::Reads, _) | (NameCalls::All, 0..4) => self.read(connection).await,
                (NameCalls::All, 4 | 5) if written > 0 => {
                    let back = self.random.below(written.min(REPEATED_MAX) as u64);
                    self.write(connection, written - 1 - usize::try_from(back).expect("small")).await;
                }
                _ => {
                    let write = self.draw_write(written);
                    self.model.lock().writes.push(write);
                    self.write(connection, written).await;
                }
            }
        }
    }

    async fn read(&mut self, connection: &Connection) {
        let table = *self.random.pick(&[CARTS, CARTS, BY_BRAND]);
        let any_replica = self.random.per_mille(700);
        let request = if self.random.per_mille(700) {
            Request::Read(Read { keys: vec!["{k}".into()], level: ReadLevel::Linearizable, any_replica })
        } else {
            Request::Scan(ScanRequest { any_replica, rows_max: 1, ..ScanRequest::default() })
        };
        if self.send(connection, table, &request, false).await.is_ok() {
            self.report.count("reads beside changes of names");
        }
    }

    fn draw_write(&mut self, number: usize) -> SentWrite {
        let ahead_ms = *self.random.pick(&[0, 0, 0, 0, 0, 0, 0, 1_000]);
        let issued_ms = Clock::system().wall_ms() + ahead_ms;
        let request = Some(RequestId { client: self.random.next(), sequence: 1, issued_ms });
        let add = Operation { key: number.to_string().into(), action: Action::Increment { delta: 1 } };

        let tables: &[&str] =
            self.random.pick::<&[&str]>(&[&[CARTS], &[CARTS, SALES], &[CARTS, SALES], &[SALES, CARTS]]);
        let request = if tables.len() == 1 {
            Request::Write(Write { request, operations: vec![add], ..Write::default() })
        } else {
            let operations = tables.iter().map(|&table| (table.to_owned(), add.clone())).collect();
            Request::Transact(Transaction { request, operations, ..Transaction::default() })
        };
        SentWrite { table: tables[0], request, is_sent: false, acknowledged: None, may_have_taken_effect: false }
    }

    async fn write(&self, connection: &Connection, number: usize) {
        let table = self.model.lock().writes[number].table;
        let request = self.model.lock().writes[number].request.clone();
        let is_repeat = std::mem::replace(&mut self.model.lock().writes[number].is_sent, true);
        let answer = self.send(connection, table, &request, is_repeat).await;

        let write = &mut self.model.lock().writes[number];
        write.may_have_taken_effect |= answer.as_ref().err().is_none_or(|error| error.kind().leaves_open());
        match answer {
            Ok(Response::Written(answer)) if answer.body.applied => {
                self.report.count("writes beside changes of names");
                if *write.acknowledged.get_or_insert(answer.body.timestamp) != answer.body.timestamp {
                    self.report.violation(format!("a repeat took effect again after a change of a name: {request:?}"));
                }
            }
            Err(error) if error.reason == Reason::RequestExpired && write.acknowledged.is_some() => {
                self.report.count("repeats refused after a change of a name");
            }
            Err(error) if error.reason == Reason::RequestExpired => {
                self.report.count("other requests refused as repeats")
            }
            Err(error) if !error.reason.is_verdict() => {}
            other => self.report.violation(format!("{request:?} got {other:?}")),
        }
    }

    /// Sends a request, and checks that no former table of the name has answered. Only a repeat may still get its first
    /// outcome from there.
    async fn send(
        &self,
        connection: &Connection,
        table: &str,
        request: &Request,
        is_repeat: bool,
    ) -> Answered<Response> {
        let first = self.model.lock().first_shards.get(table).copied();
        let response = connection.call(table, request, Clock::system().now() + CALL_TIMEOUT, false).await?;

        let (fault, header) = match &response {
            Response::Values(values) => ("a stale read", &values[0].header),
            Response::Page(page) => ("a stale scan", &page.header),
            Response::Written(answer) if !is_repeat => ("a lost write", &answer.header),
            _ => return Ok(response),
        };
        if first.is_some_and(|first| header.shard < first) {
            self.report.violation(format!("{fault}: a former {table} has answered {request:?} with {header:?}"));
        }
        Ok(response)
    }
}

/// Renames the table, which continues to serve under its new name.
pub async fn set_aside(admin: &Admin) -> Answered<()> {
    match admin.drop_table(FORMER_CARTS, false).await {
        Err(error) if error.reason != Reason::UnknownTable => return Err(error),
        _ => {}
    }
    let change = TableChange { table: CARTS.into(), new_name: Some(FORMER_CARTS.into()), ..TableChange::default() };
    admin.alter_table(change).await.map(drop)
}
