//! Runs the views of a simulation: creates them, starts the clients that use them, and compares the views with their
//! sources at the end.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::time::Duration;

use bytes::Bytes;
use trivet_base::runtime::simulation::Scope;
use trivet_base::runtime::{Task, sleep, timeout};
use trivet_base::types::{Kind, Reason, ScanBounds, TableId};
use trivet_client::{Client, Connection};
use trivet_wire::admin::{NewTable, NewView};

use super::clerk::Clerk;
use super::damage;
use super::extra::EXTRA;
use super::{
    BY_USER, ClerkHistory, ORDERS, PAGES, PROFILES, STATS, STOCK, Shared, Versions, ViewPlan, judge, naive, table_of,
};
use crate::cluster::Cluster;
use crate::entropy::Random;
use crate::invariants;
use crate::run::{Clients, Report, replica_states};

/// Pause between two attempts to create something.
const AGAIN: Duration = Duration::from_millis(200);
/// Number of voters of each shard, as in the main table.
const VOTERS: u32 = 3;
/// Number of refusals with `NotEnoughNodes` after which all nodes are asked to serve again.
const REFUSALS_MAX: u64 = 30;
/// Time limit for the clients to stop, and for the views to be created.
const ENDED_WITHIN: Duration = Duration::from_secs(30);
/// Time limit for all replicas of the views to match their sources.
const SETTLED_WITHIN: Duration = Duration::from_secs(40);
/// Maximum number of versions read per key. No run creates that many.
const VERSIONS_MAX: usize = 4_096;

/// The running clients of the views, and the task that creates views under load.
pub struct Clerks {
    created: Option<Task<Result<(), String>>>,
    clerks: Vec<Task<()>>,
    book: Shared,
}

impl Clerks {
    /// Starts the clients and, if the plan says so, the task that creates views.
    pub fn begin(
        seed: u64,
        (plan, think): (&ViewPlan, Duration),
        clients: &Clients,
        connections: impl Fn() -> Vec<Connection>,
        stop: &Arc<AtomicBool>,
        report: &Report,
    ) -> Clerks {
        let book = Shared::default();
        let created = plan.created_after.map(|after| {
            let (scope, client) = &clients[0];
            let (client, plan, report) = (client.clone(), plan.clone(), report.clone());
            scope.spawn(async move {
                sleep(after).await;
                create_views(client, plan, report).await
            })
        });
        let clerks = clients.iter().rev().zip(1..=plan.clerks).map(|((scope, client), id)| {
            let clerk = Clerk {
                client: client.clone(),
                connections: connections(),
                plan: plan.clone(),
                think,
                book: book.clone(),
                report: report.clone(),
                random: Random::new(seed, 300 + id),
                stop: stop.clone(),
                own: Vec::new(),
                concerned: Vec::new(),
            };
            scope.spawn(clerk.run())
        });
        Clerks { created, clerks: clerks.collect(), book }
    }

    /// Waits for the clients and the views after the signal to stop. Returns what the clients did.
    pub async fn finish(self) -> Result<ClerkHistory, String> {
        for clerk in self.clerks {
            let ended = timeout(ENDED_WITHIN, clerk).await.ok_or("a call of a clerk outlives its deadline")?;
            ended.map_err(|error| error.to_string())?;
        }
        if let Some(created) = self.created {
            let created = timeout(ENDED_WITHIN, created).await.ok_or("the views are not created in time")?;
            created.map_err(|error| error.to_string())??;
        }
        let book = std::mem::take(&mut *self.book.lock());
        Ok(book)
    }
}

/// Creates the sources of the views.
pub async fn create_sources(client: &Client, plan: &ViewPlan) -> Result<(), String> {
    for (name, shards) in
        [(ORDERS, plan.shards.0), (PROFILES, 1)].into_iter().chain(plan.has_stock().then_some((STOCK, 1)))
    {
        while let Err(error) = client.admin().create_table(NewTable::hash(name, shards)).await {
            match error.kind() {
                _ if error.reason == Reason::TableExists => break,
                Kind::Corrupt => return Err(format!("{name} cannot be created: {error}")),
                _ => sleep(AGAIN).await,
            }
        }
    }
    while plan.has_owner && client.admin().set_owner(ORDERS, Some("user")).await.is_err() {
        sleep(AGAIN).await;
    }
    Ok(())
}

/// Creates the views, even under faults.
pub async fn create_views(client: Client, plan: ViewPlan, report: Report) -> Result<(), String> {
    let mut refusals = 0;
    for (name, definition) in plan.definitions() {
        // After an unknown outcome the request is repeated. If the first request has succeeded, the repeat fails with
        // `TableExists`. The number of voters is fixed, because a view with fewer voters might not survive a lost disk.
        while let Err(error) =
            client.admin().create_view(NewView { replication: Some(VOTERS), ..NewView::of(&definition) }).await
        {
            match error.reason {
                Reason::TableExists => break,
                Reason::InvalidRequest => return Err(format!("{name} cannot be created: {error}")),
                Reason::NotEnoughNodes if refusals >= REFUSALS_MAX => serve_again(&client).await,
                Reason::NotEnoughNodes => refusals += 1,
                _ => {}
            }
            sleep(AGAIN).await;
        }
        report.event(format_args!("{name} is created"));
        report.count(if plan.created_after.is_some() { "views created while clients write" } else { "views created" });
    }
    Ok(())
}

/// Asks all nodes to serve. An earlier request to end the draining of a node may have been lost with the node that
/// received it.
async fn serve_again(client: &Client) {
    let Ok(status) = client.admin().status().await else { return };
    for node in status.nodes {
        let _ = client.admin().set_node_state(node.id, "serving", false).await;
    }
}

/// Reads the history of every order and profile, once those with a time to live are deleted. A row expires by
/// the time of its leader, which can be `behind` if no majority of the clocks agrees.
async fn all_versions(client: &Client, plan: &ViewPlan, behind: Duration) -> Result<Versions, String> {
    let mut versions = Versions::new();
    for key in plan.keys() {
        let mut attempts = 0;
        let page = loop {
            let page = client.table(table_of(&key)).history(key.clone(), None, VERSIONS_MAX).await;
            let page = page.map_err(|error| format!("no history of {key:?}: {error}"))?;
            if page.body.rows.first().is_none_or(|newest| newest.expires_ms.is_none()) {
                break page;
            }
            attempts += 1;
            if AGAIN * attempts > SETTLED_WITHIN + behind {
                return Err(format!("{key:?} has a time to live, but is not deleted: {:?}", page.body.rows[0]));
            }
            sleep(AGAIN).await;
        };
        let found = page.body.rows.into_iter().map(|row| (row.timestamp, row.value));
        versions.insert(key, found.collect());
    }
    Ok(versions)
}

/// The current documents.
fn now(versions: &Versions) -> BTreeMap<&Bytes, &Bytes> {
    (versions.iter()).filter_map(|(key, versions)| Some((key, versions.last_key_value()?.1.as_ref()?))).collect()
}

/// Reads the final history. If views stop at bad documents, it first deletes these, so that the views can continue.
async fn versions_in_the_end(
    client: &Client,
    plan: &ViewPlan,
    behind: Duration,
    report: &Report,
) -> Result<Versions, String> {
    loop {
        let versions = all_versions(client, plan, behind).await?;
        let bad = now(&versions).into_iter().filter(|(_, document)| naive::is_bad(document));
        let bad: Vec<Bytes> = bad.map(|(key, _)| key.clone()).collect();
        if !plan.stops || bad.is_empty() {
            return Ok(versions);
        }
        for key in bad {
            let deleted = client.table(table_of(&key)).delete(key.clone()).await;
            deleted.map_err(|error| format!("the bad document {key:?} cannot be deleted: {error}"))?;
            report.count("bad documents deleted because views had stopped");
        }
    }
}

/// The expected final content of a view.
struct Wanted {
    rows: naive::Rows,
    /// Number of bad documents that the view leaves out.
    bad: usize,
}

fn wanted(plan: &ViewPlan, versions: &Versions) -> BTreeMap<&'static str, Wanted> {
    let now = now(versions);
    let bad = |tables: &[&str]| {
        let of_them = now.iter().filter(|(key, document)| tables.contains(&table_of(key)) && naive::is_bad(document));
        of_them.count()
    };
    let wanted = |mut rows: naive::Rows, tables| {
        rows.extend(naive::omissions(bad(tables)));
        Wanted { rows, bad: bad(tables) }
    };
    // An order without a user has no items either, which is not bad.
    let extra = plan.extra().map(|extra| Wanted { rows: extra.rows(&now), bad: 0 });
    [
        (BY_USER, wanted(naive::by_user(&now), &[ORDERS])),
        (STATS, wanted(naive::stats(&now), &[ORDERS])),
        (PAGES, wanted(naive::pages(&now), &[ORDERS, PROFILES])),
    ]
    .into_iter()
    .chain(extra.map(|extra| (EXTRA, extra)))
    .collect()
}

/// Describes the first replica of a view that differs from the expected content; `None` if all match.
fn unsettled(cluster: &Cluster, wanted: &BTreeMap<&str, Wanted>, report: &Report) -> Option<String> {
    let mut compared = 0;
    for member in &cluster.members {
        let Some(node) = member.node() else { continue };
        let directory = node.directory();
        for (name, Wanted { rows, .. }) in wanted {
            let Some(entry) = directory.table_by_name(name) else {
                return Some(format!("node {} does not know {name}", member.id));
            };
            if !entry.descriptor.view.as_ref().is_some_and(|view| view.ready) {
                return Some(format!("{name} is not ready"));
            }
            let table: TableId = entry.descriptor.id;
            let replicas = node.replicas().all().into_iter();
            for shard in replicas.filter(|shard| shard.state().table == table) {
                let state = shard.state();
                if state.sealed_for.is_some() {
                    return Some(format!("{} of {name} is being absorbed", shard.id()));
                }
                let wanted = rows.iter().filter(|(key, _)| state.owns(&entry.layout.encode(key)));
                let wanted: naive::Rows = wanted.map(|(key, value)| (key.clone(), value.clone())).collect();
                let stored = invariants::rows(&**member.engine(), &entry.layout, &state.start, &state.end);
                if stored != wanted {
                    let difference = naive::difference(&stored, &wanted);
                    return Some(format!("node {}, {} of {name}: {difference}", member.id, shard.id()));
                }
                compared += wanted.len();
            }
        }
    }
    (0..compared).for_each(|_| report.count("rows of views compared"));
    None
}

/// Checks that clients read the expected rows, and that Trivet's own comparison finds no difference.
async fn agree(
    client: &Client,
    plan: &ViewPlan,
    wanted: &BTreeMap<&str, Wanted>,
    report: &Report,
) -> Result<(), String> {
    for (name, Wanted { rows, bad }) in wanted {
        let mut seen = naive::Rows::new();
        let of_users = naive::users(plan).into_iter().map(|user| ScanBounds::Tag(user.into()));
        for bounds in if *name == EXTRA { vec![ScanBounds::All] } else { of_users.collect() } {
            let scan = client.table(*name).scan(bounds);
            let found =
                scan.collect().await.map_err(|error| format!("a healed view {name} refuses a read: {error}"))?;
            seen.extend(found.into_iter().map(|row| (row.key, row.value.unwrap_or_default())));
        }
        let shown = rows.iter().filter(|(key, _)| !naive::hidden(key));
        let shown: naive::Rows = shown.map(|(key, value)| (key.clone(), value.clone())).collect();
        if seen != shown {
            return Err(format!("clients read other rows of {name}: {}", naive::difference(&seen, &shown)));
        }
        let check = client.admin().verify_view(name, None, false).await;
        let check = check.map_err(|error| format!("{name} cannot be compared: {error}"))?;
        if check.missing + check.invented + check.other > 0 || check.rows != rows.len() as u64 {
            return Err(format!("{name} has {} rows, but its comparison gives {check:?}", rows.len()));
        }
        let samples: BTreeSet<&Bytes> = check.unfit_samples.iter().map(|document| &document.key).collect();
        if check.unfit != *bad as u64 || samples.len() != *bad {
            return Err(format!("{bad} documents are bad for {name}, but its comparison gives {check:?}"));
        }
        (0..*bad).for_each(|_| report.count("bad documents counted by views"));
    }
    Ok(())
}

/// Waits until all replicas of the views match their sources, checks what clients read now, and judges what they read
/// earlier.
pub async fn settle(
    plan: &ViewPlan,
    cluster: &mut Cluster,
    mut pass: impl AsyncFnMut(&mut Cluster),
    (scope, client): &(Scope, Client),
    book: &ClerkHistory,
    report: &Report,
) -> Result<(), String> {
    let (asking, asked, task_report) = (client.clone(), plan.clone(), report.clone());
    let slowest_ms = cluster.members.iter().map(|member| member.skew_ms).fold(0, i64::min);
    let behind = Duration::from_millis(slowest_ms.unsigned_abs());
    let versions = scope.spawn(async move { versions_in_the_end(&asking, &asked, behind, &task_report).await });
    let versions = versions.await.map_err(|error| error.to_string())??;
    let wanted = wanted(plan, &versions);
    let until = report.micros() + u64::try_from(SETTLED_WITHIN.as_micros()).expect("small");
    while let Some(unsettled) = unsettled(cluster, &wanted, report) {
        if report.micros() >= until {
            return Err(format!(
                "{SETTLED_WITHIN:?} after the last write: {unsettled}{}",
                replica_states(cluster, |_| true)
            ));
        }
        pass(cluster).await;
        if !report.goes_on() {
            return Ok(());
        }
    }
    let stats = wanted[STATS].rows.clone();
    let (asking, asked, task_report) = (client.clone(), plan.clone(), report.clone());
    let agreed = scope.spawn(async move { agree(&asking, &asked, &wanted, &task_report).await });
    agreed.await.map_err(|error| error.to_string())??;
    damage::is_repaired(cluster, scope, client, &stats, report).await?;
    report.event(format_args!("judging {} reads of views by {} orders", book.looks.len(), book.writes.len()));
    judge::judge(book, &versions, report)
}
