//! Runs the link of a simulation: creates it, starts its workload and its faults, and checks the end of the run.

use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use tokio::sync::oneshot;
use trivet_base::runtime::simulation::Scope;
use trivet_base::runtime::{Clock, Task, sleep, timeout};
use trivet_base::types::{LinkAction, LinkId, Reason, ScanBounds};
use trivet_client::{Client, Connection};
use trivet_link::dead_letters;
use trivet_wire::admin::{NewTable, NewView};

use super::application::Application;
use super::databases::{IDS, MOVING, Shared, USERS, key_of};
use super::faults::Faults;
use super::operator::Operator;
use super::reader::Reader;
use super::source::Modelled;
use super::{BY_USER, ECHO, FED, LINK, LinkPlan, WHOLE, cuts, definition, judge};
use crate::cluster::Cluster;
use crate::entropy::Random;
use crate::run::{Report, insist};

/// Number of transactions before the link exists.
const EARLY_WRITES: usize = 20;
/// Time limit for the creation of the link, and for all steps at the end of a run.
const DONE_WITHIN: Duration = Duration::from_secs(180);
/// Maximum number of versions read per key. No run creates that many.
const VERSIONS_MAX: usize = 4_096;

/// The running workload.
pub struct Linking {
    stop: oneshot::Sender<()>,
    task: Task<Result<(), String>>,
    report: Report,
}

impl Linking {
    /// Creates the table, the view and the link. The first copy runs during the faults.
    pub async fn begin(
        seed: u64,
        plan: &LinkPlan,
        cluster: &Cluster,
        (scope, client): &(Scope, Client),
        report: &Report,
    ) -> Result<Linking, String> {
        let [of_model, of_application, of_faults, of_reader, of_operator] =
            [700, 701, 702, 703, 704].map(|stream| Random::new(seed, stream));
        let random = Arc::new(Mutex::new(of_model));
        let model = Modelled { databases: Shared::default(), plan: plan.clone(), random, report: report.clone() };
        let mut application = {
            let Modelled { databases, plan, report, .. } = model.clone();
            Application { databases, plan, random: of_application, report, written: 0, moving: None }
        };
        (0..EARLY_WRITES).for_each(|_| application.write());
        let mut faults = Faults::new(model.clone(), cluster.network.clone(), cluster.addresses(), of_faults);
        let operator = Operator { client: client.clone(), report: report.clone(), has_echo: plan.has_echo };
        let link = timeout(DONE_WITHIN, create(&operator, plan)).await.ok_or("the link is not created in time")??;
        let reader = Reader {
            connections: cluster.addresses().into_iter().map(|node| Connection::new(node, Clock::system())).collect(),
            databases: model.databases.clone(),
            random: of_reader,
            report: report.clone(),
            versions: Vec::new(),
            plan: plan.clone(),
        };
        let (stop, stopped) = oneshot::channel();
        let task = scope.spawn(async move {
            let reading = Scope::current().spawn(reader.run());
            tokio::select! {
                never = application.run() => match never {},
                never = faults.run(&operator.client, link) => match never {},
                never = operator.run(&model.plan, &model.databases, of_operator) => match never {},
                _ = stopped => faults.thaw(),
            }
            let ending = Ending { operator, databases: model.databases, link, has_cuts: model.plan.has_cuts };
            ending.settle(&mut application).await?;
            // An age covers only the changes in the log.
            reading.abort();
            ending.find_unlogged_changes(&mut application).await.map(|()| faults.end_runners())
        });
        Ok(Linking { stop, task, report: report.clone() })
    }

    /// Ends the faults of the link, and judges it. The cluster must have recovered.
    pub async fn finish(self, mut pass: impl AsyncFnMut()) -> Result<(), String> {
        let _ = self.stop.send(());
        let judged = async {
            while !self.task.is_finished() {
                if !self.report.goes_on() {
                    return Ok(());
                }
                pass().await;
            }
            self.task.await.map_err(|error| error.to_string())?
        };
        timeout(DONE_WITHIN, judged).await.ok_or("the link does not finish its work after the faults")?
    }
}

async fn create(operator: &Operator, plan: &LinkPlan) -> Result<LinkId, String> {
    let view = format!(
        "name = '{BY_USER}'\nkind = 'rekeyed'\nshards = 1\nwhole_transactions = false\n\
         [[sources]]\ntable = '{FED}'\npartition_by = 'user'\norder_by = ['id']\ninclude = ['id', 'w']\n"
    );
    let admin = operator.client.admin();
    let link = definition(plan.has_echo);
    if plan.has_echo {
        insist(Reason::TableExists, || admin.create_table(NewTable::hash(ECHO, 1))).await?;
    }
    insist(Reason::TableExists, || admin.create_table(NewTable::hash(FED, plan.shards))).await?;
    insist(Reason::TableExists, || admin.create_view(NewView::of(&view))).await?;
    if plan.has_cuts {
        let whole = cuts::definition(plan);
        insist(Reason::TableExists, || admin.create_view(NewView::of(&whole))).await?;
    }
    operator.insist(|| admin.create_link(LINK, &link)).await;
    Ok(operator.until(|_| true).await.row.id)
}

/// The checks after the faults.
struct Ending {
    operator: Operator,
    databases: Shared,
    link: LinkId,
    has_cuts: bool,
}

impl Ending {
    /// Lets the link finish the commands that are under way, and compares.
    async fn settle(&self, application: &mut Application) -> Result<(), String> {
        application.end_move();
        self.operator.alter(self.operator.has_echo).await;
        self.operator.request(LinkAction::Resume).await;
        application.insert_unlogged_rows();
        self.operator.until(|link| link.status.handled == link.row.requests).await;
        self.compare().await
    }

    /// While the application writes, a verification finds exactly the unlogged changes, and a repair corrects them.
    async fn find_unlogged_changes(&self, application: &mut Application) -> Result<(), String> {
        (application.plan.truncates, application.plan.moves) = (false, false);
        application.plan.cascades = false;
        let tables = self.operator.tables().len() as u64;
        let expected = (tables, tables, tables);
        application.bypass_log();
        let (found, ()) = tokio::select! {
            never = application.run() => match never {},
            both = async { (self.operator.verify().await, self.operator.repair().await) } => both,
        };
        if (found.missing, found.extra, found.different) != expected {
            return Err(format!("{expected:?} rows are missing, extra and different, but the link reports {found:?}"));
        }
        self.operator.report.count("unlogged changes found and repaired");
        self.compare().await
    }

    /// Waits for the link, and compares its tables and the view with the servers.
    async fn compare(&self) -> Result<(), String> {
        let operator = &self.operator;
        let at = self.databases.lock().all_visible_at();
        sleep(Duration::from_micros(at.saturating_sub(operator.report.micros()))).await;
        operator.wait().await;

        let mut rows = 0;
        for name in operator.tables() {
            rows = self.compare_table(name, at).await.map_err(|why| format!("{name}: {why}"))?;
        }

        if self.has_cuts {
            let whole = operator.client.table(WHOLE);
            let all = operator.insist(|| whole.scan(ScanBounds::Tag(cuts::TAG.into())).collect()).await;
            cuts::judge_age(&self.databases.lock(), &all, at).map_err(|why| format!("{WHOLE}: {why}"))?;
        }

        let view = operator.client.table(BY_USER);
        for user in 0..USERS {
            let list = operator.insist(|| view.scan(ScanBounds::Tag(format!("u{user}").into())).collect()).await;
            judge::list(&self.databases.lock(), user, &judge::documents(&list), at)?;
        }
        let found = operator.insist(|| view.count(ScanBounds::All)).await;
        if found == rows { Ok(()) } else { Err(format!("the view has {found} rows instead of {rows}")) }
    }

    /// Compares a table, its history and its dead letters with the servers. Returns the number of its rows.
    async fn compare_table(&self, name: &str, at: u64) -> Result<u64, String> {
        let operator = &self.operator;
        let Operator { client, report, .. } = operator;
        let table = client.table(name);
        let mut rows = 0;
        for id in IDS {
            let versions = operator.insist(|| table.history(key_of(id), None, VERSIONS_MAX)).await.body.rows;
            let (databases, document) = (self.databases.lock(), versions.first().and_then(|row| row.value.as_ref()));
            judge::row(&databases, id, document, at)?;
            rows += u64::from(document.is_some());
            document.map_or(Ok(()), |document| judge::origins(&databases, id, document))?;
            if !MOVING.contains(&id) {
                judge::history(&databases, id, &versions)?;
                versions.iter().for_each(|_| report.count("versions of fed keys judged"));
            }
        }

        let found = operator.insist(|| table.count(ScanBounds::All)).await;
        if found != rows {
            return Err(format!("it has {found} rows instead of {rows}"));
        }

        let mut letters = operator.insist(|| dead_letters(client, self.link)).await;
        letters.retain(|letter| letter.table.as_deref().unwrap_or(FED) == name);
        letters.iter().for_each(|_| report.count("dead letters compared"));
        judge::letters(&self.databases.lock(), &letters).map(|()| rows)
    }
}
