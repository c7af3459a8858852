//! Runs a driver for each view whose anchor this node leads, and answers the requests of all drivers.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use parking_lot::Mutex;
use trivet_base::catalog::TableEntry;
use trivet_base::runtime::{Instant, Task, spawn};
use trivet_base::types::{Error, Reason, Result, TableId, Timestamp};

use super::commands;
use super::documents::entry_of;
use super::driver::RoundDriver;
use super::page::{AppliedPage, RoundPageAsk};
use crate::membership::Member;
use crate::replicas::Fitness;
use crate::router::{WakeDriverAsk, WantedCut, anchor_of, wake_driver};
use crate::views::projector::CompiledView;

/// A round that has taken this long is reported with its progress.
const LONG_ROUND: Duration = Duration::from_secs(1);

/// The rounds of views on this node.
pub struct Rounds {
    member: Arc<Member>,
    fitness: Arc<Fitness>,
    drivers: Mutex<BTreeMap<TableId, RunningDriver>>,
    /// The views for which this node has computed pages. A rename does not change their rows.
    compiled: Mutex<BTreeMap<TableId, Arc<CompiledView>>>,
}

struct RunningDriver {
    driver: Arc<RoundDriver>,
    is_paused: bool,
    task: Task<()>,
}

impl Drop for RunningDriver {
    fn drop(&mut self) {
        self.task.abort();
    }
}

impl Rounds {
    pub(in crate::views) fn new(member: Arc<Member>, fitness: Arc<Fitness>) -> Rounds {
        Rounds { member, fitness, drivers: Mutex::default(), compiled: Mutex::default() }
    }

    /// Starts the drivers that are missing, and stops those that are not needed.
    pub(in crate::views) fn arrange(&self) {
        let directory = self.member.directory();
        self.compiled.lock().retain(|view, _| directory.table(*view).is_some());

        let mut pauses = BTreeMap::new();
        for entry in directory.tables() {
            let Some(view) =
                entry.descriptor.view.as_ref().filter(|view| view.has_cuts() && !view.edition.is_retired())
            else {
                continue;
            };
            if self.member.replicas().get(anchor_of(entry).id).is_some_and(|anchor| anchor.is_leader()) {
                pauses.insert(entry.descriptor.id, view.paused);
            }
        }

        let mut drivers = self.drivers.lock();
        drivers.retain(|view, running| pauses.get(view) == Some(&running.is_paused) && !running.task.is_finished());
        for (view, is_paused) in pauses {
            drivers.entry(view).or_insert_with(|| {
                let driver = Arc::new(RoundDriver::new(self.member.clone(), view));
                RunningDriver { task: spawn(driver.clone().run(is_paused)), driver, is_paused }
            });
        }
    }

    /// Stops all drivers.
    pub(in crate::views) fn stop(&self) {
        self.drivers.lock().clear();
    }

    /// For each view that this node drives: how long its current round has taken.
    pub(in crate::views) fn lags(&self) -> Vec<(TableId, Duration)> {
        let now = self.member.clock().now();
        let lag = |driver: &RoundDriver| {
            driver.progress.lock().as_ref().map(|progress| now.saturating_duration_since(progress.began))
        };
        self.drivers.lock().iter().map(|(view, running)| (*view, lag(&running.driver).unwrap_or_default())).collect()
    }

    /// A sentence on what a view is doing, if its round takes long.
    pub async fn activity(&self, view: &TableEntry) -> Option<String> {
        if !view.descriptor.has_cuts() {
            return None;
        }
        wake_driver(&self.member, view, WantedCut::default()).await.ok()?
    }

    /// Answers a [`WakeDriverAsk`].
    pub(crate) fn wake(&self, question: WakeDriverAsk) -> Result<Option<String>> {
        let driver = self.drivers.lock().get(&question.view).map(|running| running.driver.clone());
        let driver = driver.ok_or_else(|| Error::new(Reason::NotLeader, "another node drives the view"))?;
        driver.wanted.send_modify(|wanted| {
            wanted.tables = wanted.tables.max(question.wanted.tables);
            wanted.local = wanted.local.max(question.wanted.local);
        });

        let progress = driver.progress.lock();
        Ok(progress.as_ref().and_then(|progress| {
            let taken = Some(self.member.clock().now() - progress.began).filter(|taken| *taken >= LONG_ROUND)?;
            Some(format!(
                "the view is {}; its update has taken {} s and {} documents so far",
                progress.activity,
                taken.as_secs(),
                progress.documents
            ))
        }))
    }

    /// Answers a request of the kind [`ROUND_COMMAND`](commands::ROUND_COMMAND).
    pub(crate) async fn apply_command(&self, body: Bytes, deadline: Instant) -> Result<Timestamp> {
        commands::apply(&self.member, &self.fitness, body, deadline).await
    }

    /// Answers a [`RoundPageAsk`].
    pub(crate) async fn apply_page(&self, question: RoundPageAsk, deadline: Instant) -> Result<AppliedPage> {
        let view = entry_of(&self.member, question.view)?;
        let known = self.compiled.lock().get(&question.view).cloned();
        let compiled = match known {
            Some(compiled) => compiled,
            None => CompiledView::for_view(&view).await?,
        };
        self.compiled.lock().insert(question.view, compiled.clone());

        question.answer(&self.member, &view, &compiled, deadline).await
    }
}
