//! The versions of a view's tables that a fresh read must see, and the snapshot that the next round may take.

use std::collections::BTreeMap;

use futures::future::try_join_all;
use trivet_base::catalog::{Directory, TableEntry};
use trivet_base::keyspace::{KeyRange, SlotRange};
use trivet_base::runtime::Instant;
use trivet_base::runtime::planted::{self, Bug};
use trivet_base::types::{Error, Reason, Result, TableId, Timestamp, ViewCut};
use trivet_shard::name_changes;

use super::link_cuts::AnsweredTable;
use super::newest::{HomeAnswer, NewestAnswer, newest_of_shards};
use super::source_age::{SourceAge, is_fed};
use super::source_cuts::SourceCuts;
use super::view_proofs::{Proof, ProvenHome};
use crate::membership::Member;

/// The versions of all tables of a view, each confirmed by a quorum.
pub(crate) struct SourceVersions {
    /// For each shard, in the order of the view's tables and their keys.
    shards: Vec<ShardVersion>,
    /// For each table, a version that covers those of its shards. Together they show whole transactions.
    snapshot: BTreeMap<TableId, Timestamp>,
    /// Why no round may begin now.
    obstacle: Option<Error>,
    /// The shards with rows beyond the cut of their link, each with its key range and its last write.
    beyond_cuts: Vec<(KeyRange, Timestamp)>,
    /// The greatest source age of the fed shards at these versions.
    source_age: SourceAge,
    /// The notices and local views, if one shard has answered for all requested keys.
    home: Option<HomeAnswer>,
}

struct ShardVersion {
    table: TableId,
    keys: KeyRange,
    /// A view that has applied this version has every write that was acknowledged before the request, up to the
    /// table's cut.
    needed: Timestamp,
}

impl SourceVersions {
    /// Requests the versions. `awaited` hurries the workers of all views of these tables.
    pub async fn request(member: &Member, view: &TableEntry, awaited: bool) -> Result<SourceVersions> {
        SourceVersions::request_within(member, view, None, awaited).await
    }

    /// Like [`SourceVersions::request`]. With `slots`, it asks only the shards that have these slots.
    pub(super) async fn request_within(
        member: &Member,
        view: &TableEntry,
        slots: Option<SlotRange>,
        awaited: bool,
    ) -> Result<SourceVersions> {
        let directory = member.directory();
        let dropped = || Error::new(Reason::UnknownTable, format!("a source of {} was dropped", view.descriptor.name));
        let ids = view.descriptor.view.iter().flat_map(|view| &view.sources);
        let tables = ids.map(|id| directory.table(*id).ok_or_else(dropped)).collect::<Result<Vec<_>>>()?;

        assert!(slots.is_none() || tables.len() == 1, "a local read of {} has several sources", view.descriptor.name);

        let asked =
            tables.iter().map(|table| newest_of_table(member, &directory, table, keys_in(table, slots), awaited));
        let mut answers = try_join_all(asked).await?;
        let home = match answers.first_mut().map(Vec::as_mut_slice) {
            Some([only]) if slots.is_some() => only.home.take(),
            _ => None,
        };
        let newest = answers.iter().flatten().map(|answer| answer.at).max().unwrap_or_default();

        let mirror = directory.passive_mirror();
        let cuts = match mirror {
            _ if !view.descriptor.has_cuts() => SourceCuts::default(),
            Some(row) => Box::pin(SourceCuts::of_mirror(member, &directory, row, &tables)).await?,
            None => {
                let answered = tables.iter().zip(&answers);
                let answered =
                    answered.map(|(table, answers)| AnsweredTable { descriptor: &table.descriptor, answers });
                SourceCuts::of_links(&directory, view, answered, member.clock().wall_ms())
            }
        };

        let mut shards = Vec::new();
        let mut snapshot = BTreeMap::new();
        let mut beyond_cuts = Vec::new();
        let mut source_age = None;
        for (table, answers) in tables.iter().zip(answers) {
            if is_fed(&directory, table) {
                source_age = answers.iter().map(|answer| answer.source_age).max().max(source_age);
            }

            let table = table.descriptor.id;
            let version = cuts.versions.get(&table).copied().unwrap_or(newest);
            snapshot.insert(table, version);
            for answer in answers {
                // A round raises the last timestamps, so two views would otherwise wake each other for ever.
                let written = answer.written.filter(|_| view.descriptor.has_cuts()).unwrap_or(answer.at);
                let shard =
                    ShardVersion { table, keys: KeyRange::new(answer.start, answer.end), needed: written.min(version) };
                // The readers of a mirror never see rows beyond its cut.
                if written > version && mirror.is_none() {
                    beyond_cuts.push((shard.keys.clone(), written));
                }
                shards.push(shard);
            }
        }

        Ok(SourceVersions {
            shards,
            snapshot,
            obstacle: cuts.obstacle,
            beyond_cuts,
            home,
            source_age: source_age.unwrap_or_default(),
        })
    }

    /// The version of each table for the next round.
    ///
    /// Errors: `SOURCE_BEHIND` if the view must wait for a cut of its tables.
    pub fn into_snapshot(self) -> Result<BTreeMap<TableId, Timestamp>> {
        self.obstacle.map_or(Ok(self.snapshot), Err)
    }

    /// Whether a cut has all these versions.
    pub fn are_in(&self, cut: &ViewCut) -> bool {
        self.shards.iter().all(|shard| shard.needed <= cut.version_of(shard.table))
    }

    /// The proof of these versions, which were requested and received at these times.
    pub(super) fn into_proof(mut self, requested_at: Instant, received_at: Instant) -> Proof {
        if planted::is(Bug::FetchedTableNotInProof) && self.snapshot.len() > 1 {
            let last = self.shards.last().map(|shard| shard.table);
            self.shards.retain(|shard| Some(shard.table) != last);
        }

        let newest = self.shards.into_iter().map(|shard| (shard.keys, shard.needed)).collect();
        let mut proof = Proof::new(requested_at, newest, self.source_age);
        proof.beyond_cuts = self.beyond_cuts;
        proof.home = self.home.map(|answer| ProvenHome { answer, known_since: received_at });
        proof
    }
}

/// The encoded keys of a table, or only those in some slots of a hash table.
pub(super) fn keys_in(table: &TableEntry, slots: Option<SlotRange>) -> KeyRange {
    slots.map_or_else(|| table.layout.table_range().into(), |slots| slots.keys(&table.layout))
}

/// The answers of a table's shards in the order of their keys. They cover these encoded keys.
pub(super) async fn newest_of_table(
    member: &Member,
    directory: &Directory,
    table: &TableEntry,
    keys: KeyRange,
    awaited: bool,
) -> Result<Vec<NewestAnswer>> {
    let mut answers = newest_of_shards(member, table.shards.overlapping(&keys.start, &keys.end), awaited).await?;
    if directory.mirror().is_some() && answers.iter().any(|answer| answer.claimed_at > Some(directory.revision())) {
        return Err(Error::new(Reason::Conflict, "the role of the cluster may have changed: try again"));
    }
    if answers.iter().any(|answer| answer.fence > Some(directory.revision())) {
        return Err(name_changes());
    }

    // After a split that the catalog cache lacks, the answers leave a gap.
    answers.sort_by(|one, other| (&one.start, &one.end).cmp(&(&other.start, &other.end)));
    let mut reached = &keys.start[..];
    for answer in &answers {
        if answer.start[..] <= *reached {
            reached = reached.max(&answer.end[..]);
        }
    }
    if *reached < keys.end[..] {
        let text = format!("shards of {} are being split or merged", table.descriptor.name);
        return Err(Error::new(Reason::WrongEpoch, text));
    }
    Ok(answers)
}
