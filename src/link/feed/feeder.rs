//! The state that the activities of a started link share.

use std::collections::BTreeSet;
use std::sync::{Arc, Once};
use std::time::Duration;

use futures::future::try_join_all;
use tokio::sync::{Mutex, Semaphore, watch};
use trivet_base::runtime::sleep;
use trivet_client::Client;

use super::budget::DocumentBudget;
use super::child_index::{ChildIndex, IndexBudget};
use super::cuts::Cutter;
use super::schemas::lose_fields;
use super::servers::{PartSources, Servers};
use super::views::LinkedViews;
use super::writer::FeedWriter;
use crate::context::{Context, Failure};
use crate::progress::Saver;
use crate::source::{Cursor, Event, EventKind};

/// Maximum number of tables of a link whose sweeps hold rows at the same time.
const SWEEPS_MAX: usize = 2;
/// How often a link asks for changes of its views.
const VIEWS_EVERY: Duration = Duration::from_secs(1);

/// A link that has claimed its tables. Its stream, marks and sweeps share this state.
pub struct StartedLink<'a> {
    /// The whole link, with all its tables.
    pub context: &'a Context,
    /// The connected source of each connection.
    pub servers: Arc<Servers>,
    /// One feeder for each of its tables.
    pub feeders: Vec<Feeder<'a>>,
    /// Takes the snapshots at which views show whole transactions.
    pub cutter: Cutter,
    /// Limits how many tables hold the rows of a sweep in memory.
    pub sweep_turns: Semaphore,
    /// The memory of the inquiries. They wait for the logs, so they cannot share the memory of the events.
    pub inquiry_budget: DocumentBudget,
    event_budget: DocumentBudget,
    /// Keeps older schemas from replacing newer ones. Lock it before a writer.
    describing: Mutex<()>,
    /// The views that read its tables. Lock it before a writer.
    views: Mutex<LinkedViews>,
    /// Held until changed columns are stored.
    saving: Mutex<()>,
    recovered: Once,
}

/// The state of one fed table, which the stream, the marks and the sweeps share.
pub struct Feeder<'a> {
    /// The client of the runner.
    pub client: &'a Client,
    /// The link, with only this table.
    pub context: Context,
    /// The dead letters and the status of the link.
    pub saver: &'a Saver,
    /// The source tables whose rows this table gets.
    pub sources: PartSources,
    /// The writer. Its batch is empty whenever the lock is free.
    pub writer: Mutex<FeedWriter<'a>>,
    /// For each server, the part of its log whose rows all ranges have.
    applied: watch::Sender<Vec<Cursor>>,
}

impl<'a> StartedLink<'a> {
    /// A link whose writers have stored their first positions.
    pub fn new(
        client: &'a Client,
        context: &'a Context,
        mut writers: Vec<FeedWriter<'a>>,
        views: LinkedViews,
    ) -> StartedLink<'a> {
        let index_budget = IndexBudget::default();
        for writer in writers.iter_mut().filter(|writer| writer.sources.count() == 1) {
            writer.child_index = ChildIndex::within(index_budget.clone());
        }

        let feeder = |writer: FeedWriter<'a>| Feeder {
            client,
            context: writer.context.clone(),
            saver: writer.saver,
            sources: writer.sources.clone(),
            applied: watch::Sender::new(writer.position.cursors.clone()),
            writer: Mutex::new(writer),
        };

        StartedLink {
            context,
            servers: writers[0].sources.servers.clone(),
            feeders: writers.into_iter().map(feeder).collect(),
            cutter: Cutter::default(),
            sweep_turns: Semaphore::new(SWEEPS_MAX),
            inquiry_budget: DocumentBudget::default(),
            event_budget: DocumentBudget::default(),
            describing: Mutex::new(()),
            views: Mutex::new(views),
            saving: Mutex::new(()),
            recovered: Once::new(),
        }
    }

    /// Forgets the error that has caused this start, because the link has made progress.
    pub fn note_progress(&self) {
        self.recovered.call_once(|| self.context.error.clear());
    }

    /// Applies the events of each table. Every event has the number of its server.
    pub async fn apply(&self, by_part: Vec<Vec<(usize, Event)>>) -> Result<(), Failure> {
        // The rows after a migration may lack a column that a view needs.
        if self.follow_migration(&by_part).await {
            self.refresh_schemas().await?;
        }
        // Only a statement shows some renames of columns, and no start reads it again once a range has passed it.
        self.save_columns().await?;

        let _no_cuts = self.cutter.suspend().await;
        let calls: Vec<_> =
            self.feeders.iter().zip(by_part).map(|(feeder, events)| feeder.apply(events, &self.event_budget)).collect();
        try_join_all(calls).await.map(drop)
    }

    /// Takes a cut, if the tables are between two transactions.
    pub async fn cut_now(&self) -> Result<(), Failure> {
        let Some(cut) = self.cutter.prepare(&self.feeders).await? else { return Ok(()) };
        if !self.servers.log_schema_changes() {
            self.refresh_schemas().await?;
        }
        self.cutter.give(cut, &self.feeders).await;
        Ok(())
    }

    /// Whether some events show that the schema of a table may have changed, and that table still takes rows.
    async fn follow_migration(&self, by_part: &[Vec<(usize, Event)>]) -> bool {
        let is_migration = |(_, event): &(usize, Event)| match &event.kind {
            EventKind::Altered(tables) => !tables.is_empty(),
            kind => matches!(kind, EventKind::Reshaped(_)),
        };
        for (feeder, events) in self.feeders.iter().zip(by_part) {
            if events.iter().any(is_migration) {
                let writer = feeder.writer.lock().await;
                if !(0..feeder.sources.count()).all(|table| writer.skips_rows(table)) {
                    return true;
                }
            }
        }
        false
    }

    /// Stores what the link knows about its columns, if that has changed.
    pub async fn save_columns(&self) -> Result<(), Failure> {
        let _only_one = self.saving.lock().await;
        let saver = self.feeders[0].saver;
        let has_changed = saver.progress.lock().note_columns(self.servers.parts());
        if has_changed { saver.save().await } else { Ok(()) }
    }

    /// Gives the tables each change of their views. Returns when the link must start again with fewer columns.
    pub async fn watch_views(&self) {
        loop {
            sleep(VIEWS_EVERY).await;
            // The feeds report a failure of the cluster, and the known views stay valid meanwhile.
            if let Err(error) = self.refresh_views().await {
                tracing::debug!(link = self.context.name, error = error.message, "the link cannot list its views");
            }

            for feeder in &self.feeders {
                if feeder.writer.lock().await.keeps_unused_column() {
                    return;
                }
            }
        }
    }

    /// Reads the views again, and gives the tables their changes.
    async fn refresh_views(&self) -> trivet_base::types::Result<()> {
        let mut views = self.views.lock().await;
        if views.refresh(self.feeders[0].client, &self.context.name).await? {
            for feeder in &self.feeders {
                let mut writer = feeder.writer.lock().await;
                writer.views = views.of_table(feeder.context.link.table());
                writer.check_definition(&BTreeSet::new());
            }
        }
        Ok(())
    }

    /// Reads the schemas, and plans the copy or the update of each table that is new or has changed.
    pub async fn refresh_schemas(&self) -> Result<(), Failure> {
        let _only_one = self.describing.lock().await;
        for (feeder, schemas) in self.feeders.iter().zip(self.servers.describe().await?) {
            let former = feeder.writer.lock().await.schemas.clone();
            if former == schemas {
                continue;
            }

            // A view may be newer than the last list.
            if lose_fields(&former, &schemas) {
                self.refresh_views().await?;
            }
            feeder.writer.lock().await.note_schemas(&schemas);
        }
        Ok(())
    }
}

impl Feeder<'_> {
    async fn apply(&self, events: Vec<(usize, Event)>, budget: &DocumentBudget) -> Result<(), Failure> {
        let mut writer = self.writer.lock().await;
        let rows = events.iter().filter(|(_, event)| event.bytes() > 0).count();
        let _memory = budget.reserve(rows, writer.position.plan.largest).await;

        writer.apply(events).await?;
        self.applied.send_replace(writer.position.cursors.clone());
        Ok(())
    }

    /// Whether the table has the log of each server up to its cursor.
    pub fn has_applied(&self, ends: &[Cursor]) -> bool {
        self.applied.borrow().iter().zip(ends).all(|(applied, end)| applied.includes(end))
    }

    /// Whether a round of a sweep or of an inquiry waits for further events.
    pub fn awaits_log(&self) -> bool {
        self.applied.receiver_count() > 0
    }

    /// Waits until the table has the logs of the chosen servers up to their present ends.
    pub async fn catch_up(&self, is_chosen: impl Fn(usize) -> bool) -> Result<(), Failure> {
        let ends = self.sources.servers.ends(is_chosen).await?;
        let mut applied = self.applied.subscribe();
        while !self.has_applied(&ends) {
            applied.changed().await.expect("the feeder owns the sender");
        }
        Ok(())
    }
}
