//! Creates, describes, pauses and compares views, and marks new views as ready.
//!
//! A view is a table that only view maintenance writes to, so it is created, placed, split, moved and dropped like any
//! table. In addition, its row in the catalog holds its definition. The workers that maintain the view read the
//! definition there; they run on the nodes that lead the shards of its sources (`views`).
//!
//! The leader of shard 0 waits until a new view has caught up with its sources, compares the view with them, and marks
//! it as ready. Until then, the view refuses reads with a freshness guarantee.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use trivet_base::catalog::TableEntry;
use trivet_base::catalog::change;
use trivet_base::keyspace::Watermark;
use trivet_base::types::{
    Error, NodeId, Reason, Result, ShardDescriptor, ShardId, TableId, Timestamp, ViewDescriptor, check_table_name,
};
use trivet_node::views::{
    BadDocument, ChangeViewAsk, Difference, VERIFY_TIMEOUT, VerifyAsk, ViewCheck, WatermarksAnswer,
};
use trivet_projection::Definition;
use trivet_wire::admin::{
    NewTable, NewView, RowDifference, TableDetails, UnfitDocument, ViewDetails, ViewLag, ViewState, ViewVerification,
};

use super::tables::CreateAsk;
use super::{Control, VERB_TIMEOUT};

/// Time limit for examining documents when one view is described.
const DOCUMENTS_TIME: Duration = Duration::from_secs(1);
/// Time limit for examining documents when all views are listed.
const ALL_DOCUMENTS_TIME: Duration = Duration::from_millis(500);

impl Control {
    /// Creates a view. Returns when its shards have leaders; view maintenance then fills it from its sources. With
    /// `replace`, the new view is built as `NAME.next` and takes the place of the view called `NAME` when it is ready.
    ///
    /// Errors: `INVALID_REQUEST` for an invalid definition, `TABLE_EXISTS`, `UNKNOWN_TABLE` for a missing source or if
    /// there is no view to replace.
    pub async fn create_view(&self, wish: NewView) -> Result<ViewDetails> {
        let definition = Definition::parse(&wish.definition)?;
        check_table_name(&definition.name)?;
        let directory = self.node.directory();
        let view = directory.table_by_name(&definition.name).and_then(|entry| entry.descriptor.view.as_ref());
        // An existing view can always be rebuilt, even if not all nodes know the functions that it calls.
        let is_known = wish.replace && view.is_some_and(|view| view.definition == definition.to_json());
        if !is_known {
            definition.check_functions(directory.edition())?;
        }
        let table = NewTable {
            replication: wish.replication,
            dry_run: wish.dry_run,
            ..NewTable::hash(definition.name.clone(), definition.shards)
        };
        let sources = definition.source_tables().into_iter().map(str::to_owned).collect();
        let question = CreateAsk::of(table).deriving(definition.to_json(), sources, wish.history_ms, wish.replace);
        let table = self.create_asked(question).await?;
        Ok(self.view_details(table, ViewState::Building))
    }

    /// Describes a view: which of its sources it lags behind, and how many of their documents it uses or cannot use.
    pub async fn describe_view(&self, name: &str) -> Result<ViewDetails> {
        let (entry, view) = self.view_named(name).await?;
        let mut details = self.view_details(self.table_details(&entry), state_of(&view));
        let sections =
            self.sections_of(&entry).await?.into_iter().flat_map(|(_, sections)| sections).collect::<Vec<_>>();
        let mut lags = Vec::new();
        for lag in self.node.freshness().view_is_behind(&entry, &sections).await? {
            let Some(table) = self.name_of(lag.table) else { continue };
            let stops = self.node.views().stops.of_source(&entry, lag.table).await?;
            let stopped_at = stops.into_iter().filter_map(|unfit| self.unfit_document(unfit)).collect();
            lags.push(ViewLag { table, building: lag.building, stopped_at });
        }
        details.lags = Some(lags);
        details.documents = self.documents_of(&[entry], DOCUMENTS_TIME).await.into_values().next();
        Ok(details)
    }

    /// All views, without their lags.
    pub async fn views(&self) -> Vec<ViewDetails> {
        let directory = self.node.directory();
        let views: Vec<_> = directory.tables().filter(|entry| entry.descriptor.view.is_some()).cloned().collect();
        let mut documents = self.documents_of(&views, ALL_DOCUMENTS_TIME).await;
        let details = |table: TableDetails| {
            let state = state_of(table.table.view.as_ref()?);
            let documents = documents.remove(&table.table.id);
            Some(ViewDetails { documents, ..self.view_details(table, state) })
        };
        self.tables(false).into_iter().filter_map(details).collect()
    }

    /// Pauses or resumes the maintenance of a view.
    pub async fn pause_view(&self, name: &str, paused: bool) -> Result<ViewDetails> {
        self.view_named(name).await?;
        let question = ChangeViewAsk { paused: Some(paused), ..ChangeViewAsk::of(name) };
        let revision = self.node.member().ask_system_leader_for(&question, VERB_TIMEOUT).await?;
        self.hear_of(revision).await?;
        let (entry, view) = self.view_named(name).await?;
        Ok(self.view_details(self.table_details(&entry), state_of(&view)))
    }

    /// Changes the row of a view, on the leader of shard 0.
    pub(super) async fn change_view_here(&self, wish: ChangeViewAsk) -> Result<Timestamp> {
        let apply = |view: &mut ViewDescriptor| {
            view.paused = wish.paused.unwrap_or(view.paused);
            view.ready = wish.ready.unwrap_or(view.ready);
            view.rebuilding = wish.rebuilding.unwrap_or(view.rebuilding);
        };
        let changed = self
            .change(|directory| {
                let (table, write) = change::change_view(directory, &wish.name, apply)?;
                Ok(write.map(|write| (table, write)))
            })
            .await?;
        if let Some(table) = changed {
            tracing::info!(view = table.name, ready = ?wish.ready, paused = ?wish.paused, "a view was changed");
        }
        Ok(self.node.directory().revision())
    }

    /// Compares a view, or one shard of it, with its sources, and repairs the rows that differ if requested.
    ///
    /// Errors: `VIEW_BEHIND` while the view is being built, `UNKNOWN_SHARD`.
    pub async fn verify_view(&self, name: &str, shard: Option<ShardId>, repair: bool) -> Result<ViewVerification> {
        let (entry, _) = self.view_named(name).await?;
        let shards: Vec<_> = entry.shards.iter().filter(|known| shard.is_none_or(|shard| known.id == shard)).collect();
        if shards.is_empty() {
            let text = format!("{name} has no such shard; `trivet view describe {name}` shows them");
            return Err(Error::new(Reason::UnknownShard, text));
        }
        let all = self.verify_shards(entry.descriptor.id, &shards, (repair, false)).await?;
        let samples = all.samples.into_iter().map(|(key, difference)| {
            let difference = match difference {
                Difference::Missing => RowDifference::Missing,
                Difference::Invented => RowDifference::Invented,
                Difference::Other => RowDifference::Other,
            };
            (Bytes::from(key), difference)
        });
        let unfit_samples = all.unfit_samples.into_iter().filter_map(|unfit| self.unfit_document(unfit));
        Ok(ViewVerification {
            unfit: all.unfit,
            unfit_samples: unfit_samples.collect(),
            rows: all.rows,
            missing: all.missing,
            invented: all.invented,
            other: all.other,
            repaired: all.repaired,
            samples: samples.collect(),
        })
    }

    /// Asks the leaders of these shards to compare them with the sources. Each leader gets one request for all its
    /// shards, so it reads the sources only once. `repair`: repair the rows that differ; `gently`: give way to client
    /// requests.
    async fn verify_shards(
        &self,
        view: TableId,
        shards: &[&Arc<ShardDescriptor>],
        (repair, gently): (bool, bool),
    ) -> Result<ViewCheck> {
        let mut by_leader: BTreeMap<Option<NodeId>, Vec<&Arc<ShardDescriptor>>> = BTreeMap::new();
        for shard in shards {
            let leader = self.node.member().current_replica(shard).and_then(|replica| replica.leader());
            by_leader.entry(leader.map(|(_, node)| node)).or_default().push(shard);
        }
        let mut all = ViewCheck::default();
        for (leader, shards) in by_leader {
            if let Some(node) = leader.filter(|_| shards.len() > 1) {
                let ids = shards.iter().map(|shard| shard.id).collect();
                let question = VerifyAsk { view, shards: ids, repair, gently };
                match self.node.member().peers().ask_for(node, &question, VERIFY_TIMEOUT).await {
                    Ok(check) => {
                        all.add(check);
                        continue;
                    }
                    // The leaders of some shards have changed. The calls below search for the new ones.
                    Err(error) if is_elsewhere(&error) => {}
                    Err(error) => return Err(error),
                }
            }
            for shard in shards {
                all.add(self.verify_shard(view, shard, (repair, gently)).await?);
            }
        }
        Ok(all)
    }

    /// Asks the leader of one shard to compare it with the sources.
    async fn verify_shard(
        &self,
        view: TableId,
        shard: &ShardDescriptor,
        (repair, gently): (bool, bool),
    ) -> Result<ViewCheck> {
        let question = VerifyAsk { view, shards: vec![shard.id], repair, gently };
        let mut left: Vec<NodeId> = shard.replicas.iter().map(|replica| replica.node).collect();
        let known = self.node.member().current_replica(shard).and_then(|replica| replica.leader());
        let mut next = known.map(|(_, node)| node).or_else(|| left.pop());
        let mut last =
            Error::new(Reason::NoQuorum, format!("{} has no leader right now; try again in a moment", shard.id));
        while let Some(node) = next {
            left.retain(|&other| other != node);
            match self.node.member().peers().ask_for(node, &question, VERIFY_TIMEOUT).await {
                Ok(check) => return Ok(check),
                Err(error) if is_elsewhere(&error) => {
                    next = error.leader.filter(|leader| left.contains(leader)).or_else(|| left.pop());
                    last = error;
                }
                Err(error) => return Err(error),
            }
        }
        Err(last)
    }

    /// Views that are being built or rebuilt.
    pub(super) fn unready_views(&self) -> Vec<TableId> {
        let directory = self.node.directory();
        let unready =
            |entry: &&Arc<TableEntry>| entry.descriptor.view.as_ref().is_some_and(|view| !view.ready && !view.paused);
        directory.tables().filter(unready).map(|entry| entry.descriptor.id).collect()
    }

    /// Marks a view that is being built or rebuilt as ready, if it has caught up with its sources and its rows agree
    /// with them. The comparison gives way to client requests, so it may take long on a busy cluster.
    pub(super) async fn look_after_view(&self, id: TableId) -> Result<()> {
        let directory = self.node.directory();
        let Some(entry) = directory.table(id) else { return Ok(()) };
        let name = &entry.descriptor.name;
        if self.is_being_filled(entry).await? {
            return Ok(());
        }
        let shards: Vec<_> = entry.shards.iter().collect();
        let check = self.verify_shards(id, &shards, (true, true)).await?;
        if check.differing() > 0 {
            let ViewCheck { missing, invented, other, .. } = check;
            tracing::error!(
                view = name,
                missing,
                invented,
                other,
                "rows of a new view differed from its sources and were repaired; the view will be compared again"
            );
            return Err(Error::new(
                Reason::ViewBehind,
                format!("{name} differed from its sources; its rows were repaired, and it will be compared again"),
            ));
        }
        // The comparison takes time, and a range may have been reset and be rebuilding again by now.
        if self.is_being_filled(entry).await? {
            return Ok(());
        }
        let ready = self.change(|directory| change::mark_ready(directory, &entry.descriptor)).await?;
        if let Some(name) = ready {
            tracing::info!(view = name, table = %id, "a view is ready");
        }
        Ok(())
    }

    /// Compares a view with its sources and repairs the rows that differ. The comparison gives way to client requests.
    pub(super) async fn repair_view(&self, id: TableId) -> Result<()> {
        let directory = self.node.directory();
        let Some(entry) = directory.table(id) else { return Ok(()) };
        let shards: Vec<_> = entry.shards.iter().collect();
        let check = self.verify_shards(id, &shards, (true, true)).await?;
        if check.repaired < check.differing() {
            let text = format!("rows of {} changed while they were being repaired", entry.descriptor.name);
            return Err(Error::new(Reason::ViewBehind, text));
        }
        Ok(())
    }

    /// Whether some range of a view still has to catch up with its sources for the first time.
    async fn is_being_filled(&self, entry: &TableEntry) -> Result<bool> {
        let shards = self.sections_of(entry).await?;
        let sections: Vec<Watermark> = shards.into_iter().flat_map(|(_, sections)| sections).collect();
        Ok(self.node.freshness().view_is_behind(entry, &sections).await?.iter().any(|lag| lag.building))
    }

    /// The watermarks of each shard of a view.
    async fn sections_of(&self, entry: &TableEntry) -> Result<Vec<(WatermarksAnswer, Vec<Watermark>)>> {
        let asked = entry.shards.iter().map(|shard| async move {
            let (start, end) = (Bytes::copy_from_slice(&shard.start), Bytes::copy_from_slice(&shard.end));
            let answer = self.node.views().shards.watermarks(entry, &start).await?;
            let sections = answer.sections(&start, &end)?;
            Ok((answer, sections))
        });
        futures::future::try_join_all(asked).await
    }

    async fn view_named(&self, name: &str) -> Result<(Arc<TableEntry>, ViewDescriptor)> {
        self.hear_newest().await?;
        let entry = self.node.router().table(name, self.node.clock().now() + VERB_TIMEOUT).await.map_err(|error| {
            let text = format!("there is no view '{name}'; `trivet view list` shows them");
            if error.reason == Reason::UnknownTable { Error::new(Reason::UnknownTable, text) } else { error }
        })?;
        let view = entry.descriptor.view.clone();
        let view = view.ok_or_else(|| Error::invalid(format!("{name} is a table, not a view")))?;
        Ok((entry, view))
    }

    fn name_of(&self, table: TableId) -> Option<String> {
        Some(self.node.directory().descriptor(table)?.name.clone())
    }

    /// Describes a bad document with the name of its source; `None` if the source was dropped meanwhile.
    fn unfit_document(&self, unfit: BadDocument) -> Option<UnfitDocument> {
        let BadDocument { source, key, why } = unfit;
        Some(UnfitDocument { table: self.name_of(source)?, key: key.into(), why })
    }

    fn view_details(&self, table: TableDetails, state: ViewState) -> ViewDetails {
        let view = table.table.view.clone();
        let sources = view.iter().flat_map(|view| &view.sources).filter_map(|source| self.name_of(*source)).collect();
        let definition = view.map(|view| view.definition).unwrap_or_default();
        ViewDetails { table, definition, sources, state, lags: None, documents: None }
    }
}

/// Whether another node may be able to handle the request.
fn is_elsewhere(error: &Error) -> bool {
    matches!(error.reason, Reason::NotLeader | Reason::ShardNotHere | Reason::NotReady)
}

fn state_of(view: &ViewDescriptor) -> ViewState {
    match view {
        ViewDescriptor { paused: true, .. } => ViewState::Paused,
        ViewDescriptor { ready: true, .. } => ViewState::Ready,
        ViewDescriptor { rebuilding: true, .. } => ViewState::Rebuilding,
        _ => ViewState::Building,
    }
}
