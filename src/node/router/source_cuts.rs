//! The versions beyond which a view with cuts must not read its tables: the cuts of their links, or that of the mirror.
//!
//! The shards of such tables are fed independently, so any other snapshot can have a part of a transaction. `link_cuts`
//! has the rules for links.

use std::collections::BTreeMap;
use std::sync::Arc;

use trivet_base::catalog::{Directory, TableEntry};
use trivet_base::types::{Error, LinkId, MirrorRow, Reason, Result, TableId, Timestamp};

use crate::membership::Member;
use crate::peers::ask::Question;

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
