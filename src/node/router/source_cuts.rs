//! The versions beyond which a view with cuts must not read its tables: the cuts of their links, or that of the mirror.
//!
//! The shards of such tables are fed independently, so any other snapshot can have a part of a transaction.

use std::collections::BTreeMap;
use std::sync::Arc;

use trivet_base::catalog::{Directory, RowKey, TableEntry};
use trivet_base::types::{Error, LinkId, MirrorRow, Reason, Result, TableId, Timestamp};

use super::newest::NewestAnswer;
use crate::membership::Member;
use crate::peers::ask::Question;

/// How long a new view waits for the first cut of a link that copies nothing. The link may have no runner, or one that
/// takes no cuts.
const FIRST_CUT_WAIT_MS: u64 = 5_000;

/// Asks a node for the local version of the newest cut. The answer is `None` if the cut lacks one of the tables.
#[derive(Clone, Debug, serde::Serialize, serde::Deserialize)]
pub(crate) struct MirrorCutAsk {
    /// The [`MirrorRow::link`] of the role that the caller knows.
    pub(super) link: LinkId,
    pub(super) tables: Vec<TableId>,
}

impl Question for MirrorCutAsk {
    const KIND: &'static str = "mirror_cut";
    type Answer = Option<Timestamp>;
}

/// The cuts of the tables of one view.
#[derive(Default)]
pub(super) struct SourceCuts {
    /// The version of each table that has a cut.
    pub versions: BTreeMap<TableId, Timestamp>,
    /// Why no round may begin now.
    pub obstacle: Option<Error>,
}

impl SourceCuts {
    /// For each link, the cut of the table that is furthest behind. A table keeps its cut while its rows are in doubt, and
    /// the runner ensures that this cut is also valid for the view's other tables.
    pub fn of_links(
        member: &Member,
        directory: &Directory,
        view: &TableEntry,
        tables: &[&Arc<TableEntry>],
        answers: &[Vec<NewestAnswer>],
    ) -> SourceCuts {
        let created_ms = directory.version(&RowKey::Table(view.descriptor.id)).unwrap_or_default().millis();
        let is_ready = view.descriptor.view.as_ref().is_some_and(|view| view.ready);
        let is_new = !is_ready && member.clock().wall_ms().abs_diff(created_ms) < FIRST_CUT_WAIT_MS;

        let mut oldest = BTreeMap::<LinkId, Timestamp>::new();
        let mut links = Vec::new();
        let mut obstacle = None;
        for (table, answers) in tables.iter().zip(answers) {
            let Some((name, row)) = directory.feeding_link(table.descriptor.id) else { continue };
            let takes_cuts = !row.paused && row.link.topic().is_none();
            if !is_ready
                && takes_cuts
                && answers.iter().any(|it| it.claimed_at.is_some() && it.source_age.is_unmarked())
            {
                let table = &table.descriptor.name;
                let text =
                    format!("the link {name} has not finished copying {table}: see `trivet link describe {name}`");
                obstacle = Some(Error::new(Reason::SourceBehind, text));
            }

            // A cut is also valid for the table's shards that have not received it yet.
            if let Some(cut) = answers.iter().try_fold(Timestamp::ZERO, |cut, answer| Some(cut.max(answer.link_cut?))) {
                oldest.entry(row.id).and_modify(|known| *known = cut.min(*known)).or_insert(cut);
                links.push((table.descriptor.id, row.id));
            } else if is_new && takes_cuts && obstacle.is_none() {
                let text =
                    format!("the link {name} has not taken its first cut yet: see `trivet link describe {name}`");
                obstacle = Some(Error::new(Reason::SourceBehind, text));
            }
        }

        SourceCuts { versions: links.into_iter().map(|(table, link)| (table, oldest[&link])).collect(), obstacle }
    }

    /// The cuts in a cluster that is no primary.
    pub async fn of_mirror(
        member: &Member,
        directory: &Directory,
        row: &MirrorRow,
        tables: &[&Arc<TableEntry>],
    ) -> Result<SourceCuts> {
        let mut cuts = SourceCuts::default();
        if !row.role.reads_at_cut() {
            // A rejoin undoes transactions key by key.
            let text = "the peer of this cluster was promoted: run `trivet mirror rejoin`";
            cuts.obstacle = row.superseded.then(|| Error::new(Reason::SourceBehind, text));
            return Ok(cuts);
        }

        let ids = tables.iter().map(|table| table.descriptor.id);
        let question =
            MirrorCutAsk { link: row.link, tables: ids.filter(|id| directory.feeding_mirror(*id).is_some()).collect() };
        match member.peers().ask(member.id(), &question).await? {
            Some(cut) => cuts.versions = question.tables.into_iter().map(|table| (table, cut)).collect(),
            None => {
                let text = "the mirror has not finished copying the view's tables: `trivet mirror wait` waits for that";
                cuts.obstacle = Some(Error::new(Reason::SourceBehind, text));
            }
        }
        Ok(cuts)
    }
}
