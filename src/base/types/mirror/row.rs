//! A cluster's part in a pair, and the keys under which the runners report on it.

use std::collections::BTreeSet;

use bytes::Bytes;
use serde::{Deserialize, Serialize};

use super::MirrorCut;
use crate::types::{ClusterId, LINKS_TABLE, LinkId, QUOTAS_TABLE, TableId, Timestamp};

/// The table with the time of each idempotency key's first use. The first key creates it.
pub const IDEMPOTENCY_TABLE: &str = "trivet.idempotency";
/// The table of all named leases.
pub const LEASES_TABLE: &str = "trivet.leases";
/// The table that records erasures, so that a restore cannot undo them.
pub const ERASURES_TABLE: &str = "trivet.erasures";
/// The default of [`MirrorRow::hold_ms`]: a day.
pub const MIRROR_HOLD_MS_DEFAULT: u64 = 24 * 3_600 * 1_000;
/// How much more history than needed both clusters keep, in milliseconds.
const KEEP_MARGIN_MS: u64 = 60_000;

/// Whether a mirror copies the table, or the definition of the view, with this name.
pub fn is_mirrored(name: &str) -> bool {
    [IDEMPOTENCY_TABLE, ERASURES_TABLE].contains(&name) || !(name == "system" || name.starts_with("trivet."))
}

/// Whether a mirror would omit a user's table with this name, because it looks like a table of the cluster itself.
pub fn is_reserved_name(name: &str) -> bool {
    // A restore derives temporary names from that of a table.
    let belongs_to = |own: &str| name.strip_prefix(own).is_some_and(|rest| rest.is_empty() || rest.starts_with('.'));
    !is_mirrored(name)
        && !["system", ERASURES_TABLE, IDEMPOTENCY_TABLE, LEASES_TABLE, LINKS_TABLE, QUOTAS_TABLE]
            .into_iter()
            .any(belongs_to)
}

/// The role of a cluster in a pair. Only a primary accepts the writes of clients.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum MirrorRole {
    /// The cluster accepts writes.
    Primary,
    /// The cluster copies the primary, and answers reads at its newest cut.
    #[default]
    Mirror,
    /// The mirror rolls back to its last cut, in order to become a primary.
    Promoting,
    /// The primary has stopped its writes for a switch.
    HandingOver,
    /// The cluster neither accepts writes nor copies them, so its tables may be outdated.
    Fenced,
}

impl MirrorRole {
    /// The name of the role, as in JSON.
    pub fn as_str(self) -> &'static str {
        match self {
            MirrorRole::Primary => "primary",
            MirrorRole::Mirror => "mirror",
            MirrorRole::Promoting => "promoting",
            MirrorRole::HandingOver => "handing_over",
            MirrorRole::Fenced => "fenced",
        }
    }

    /// The end of the sentence "This cluster is".
    pub fn in_words(self) -> &'static str {
        match self {
            MirrorRole::Primary => "the primary",
            MirrorRole::Mirror => "a mirror",
            MirrorRole::Promoting => "being promoted",
            MirrorRole::HandingOver => "handing over to its mirror",
            MirrorRole::Fenced => "fenced",
        }
    }

    /// Whether the tables are consistent only at a cut.
    pub fn reads_at_cut(self) -> bool {
        matches!(self, MirrorRole::Mirror | MirrorRole::Promoting)
    }
}

/// A cluster's part in a pair.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(default)]
pub struct MirrorRow {
    /// A random number that both rows of the pair have.
    pub pair: u64,
    /// The other cluster. `None` until the primary has accepted a new mirror.
    pub peer: Option<ClusterId>,
    /// The connection by which this cluster's runners reach the peer. `None` until a runner of the primary finds one.
    pub connection: Option<String>,
    /// The number of the primary, from 1. Each switch and promotion adds one.
    pub term: u64,
    /// Decides whether the cluster accepts writes, and at which version it answers reads.
    pub role: MirrorRole,
    /// When the role began, in milliseconds since 1970.
    pub since_ms: u64,
    /// The id for claims and feeds. It is new with each role, and each change names it.
    pub link: LinkId,
    /// The id of the previous role, by which a repeated change is recognised.
    pub previous_link: Option<LinkId>,
    /// The cut at which the term began. `None` in the first term, and after a rejoin without the history.
    pub cut: Option<MirrorCut>,
    /// The mirrored tables keep their history from this version on.
    pub keep_from: Timestamp,
    /// How long a primary keeps history for a mirror that does not follow, in milliseconds.
    pub hold_ms: u64,
    /// After a promotion: the old primary is not known to be fenced, so both clusters may accept writes.
    pub peer_may_write: bool,
    /// For a fenced cluster: the peer has taken over. `term` and `cut` are those of its promotion.
    pub superseded: bool,
    /// For a fenced cluster: a rejoin has saved the lost changes, and may have rolled some of them back.
    pub rejoining: bool,
    /// For a fenced cluster: its tables are being dropped, and then this row.
    pub discarding: bool,
    /// The number of the last switch of this term that the mirror has requested, or that the primary has begun.
    pub switches: u64,
    /// For a mirror: when the open switch was requested, in milliseconds since 1970.
    pub switch_requested_ms: Option<u64>,
    /// For a mirror: why the last switch did not happen.
    pub switch_error: Option<String>,
    /// For a mirror: the number of the last request to continue after a stop.
    pub resumes: u64,
    /// For a mirror: the local tables that the runner may drop.
    pub drops: BTreeSet<TableId>,
    /// For a mirror: the number of the last request to compare both clusters.
    pub verifies: u64,
    /// For a mirror: the number of the last request to compare and repair all tables.
    pub sweeps: u64,
}

impl MirrorRow {
    /// Whether clients may write.
    pub fn is_primary(&self) -> bool {
        self.role == MirrorRole::Primary
    }

    /// The id of this term's rows in the table of links. It is the same in both clusters.
    pub fn rows_id(&self) -> LinkId {
        LinkId(self.pair.wrapping_add(self.term))
    }

    /// The ids whose rows must stay. A rejoin reads those of the previous term, and a switch prepares the next one.
    pub fn kept_rows_ids(&self) -> [LinkId; 3] {
        [-1, 0, 1].map(|terms| LinkId(self.rows_id().0.wrapping_add_signed(terms)))
    }

    /// The key of the mirror's newest cut. Until that row exists, [`MirrorRow::cut`] is the newest one.
    pub fn cut_key(&self) -> Bytes {
        self.rows_id().key("cut")
    }

    /// The key of the status that the mirror's runner writes to both clusters.
    pub fn status_key(&self) -> Bytes {
        self.rows_id().status_key()
    }

    /// The key of the status that the runner of the other roles writes to its own cluster.
    pub fn standby_key(&self) -> Bytes {
        self.rows_id().key("standby")
    }

    /// The value of `keep_from` for a needed version. The margin covers clock errors, and readers of an older cut.
    pub(crate) fn with_margin(needed: Timestamp) -> Timestamp {
        Timestamp::from_millis(needed.millis().saturating_sub(KEEP_MARGIN_MS))
    }

    /// The oldest version that the mirrored tables must keep now.
    pub fn held_from(&self, now_ms: u64) -> Timestamp {
        let last_write_ms = match self.role {
            MirrorRole::Mirror | MirrorRole::Promoting => return self.keep_from,
            MirrorRole::Primary => now_ms,
            MirrorRole::HandingOver | MirrorRole::Fenced => self.since_ms,
        };
        self.keep_from.max(Timestamp::from_millis(last_write_ms.saturating_sub(self.hold_ms)))
    }
}
