//! Decides whether a change of a mirror row is allowed, and computes the next row.
//!
//! Invariants, however late or often changes arrive
//! - The first primary accepts writes only in odd terms, and the first mirror only in even ones.
//! - If both clusters are primaries, the one with the greater term has [`MirrorRow::peer_may_write`].
//! - Tables that may be inconsistent never become writable.

use super::{MirrorChange, MirrorCut, MirrorRole, MirrorRow};
use crate::types::{ClusterId, Error, LinkId, Reason, Result, Timestamp};

/// Maximum size of the name of a connection.
const CONNECTION_BYTES_MAX: usize = 128;
/// Maximum number of characters that the row keeps of an error.
const ERROR_CHARACTERS_MAX: usize = 1_024;
/// Maximum number of tables of a cut. Every node holds the row in memory.
const CUT_TABLES_MAX: usize = 16_384;

/// What a change needs to know beside the row.
#[derive(Clone, Copy, Debug)]
pub struct MirrorFacts {
    /// The cluster whose row changes.
    pub cluster: ClusterId,
    /// Its time, in milliseconds since 1970.
    pub now_ms: u64,
    /// A new random number.
    pub random: u64,
    /// For a promotion: whether the mirror has a cut.
    pub has_cut: bool,
}

/// The error of a cluster without a mirror row.
pub fn no_mirror() -> Error {
    let text = "this cluster has no mirror and is none: run `trivet mirror create` on the future mirror";
    Error::new(Reason::UnknownDocument, text)
}

impl MirrorChange {
    /// The row after this change, whose caller has `seen` a row with this link. A repeated change returns `row`.
    ///
    /// Errors: `PRECONDITION_FAILED` if the role has changed or does not allow the change; `INVALID_REQUEST`;
    /// `UNKNOWN_DOCUMENT` without a row.
    pub fn apply(&self, row: Option<&MirrorRow>, seen: LinkId, facts: MirrorFacts) -> Result<Option<MirrorRow>> {
        self.check()?;
        let Some(row) = row else { return self.first_row(facts) };

        match self {
            _ if self.is_repeated(row, seen) => Ok(Some(row.clone())),
            MirrorChange::Accept { mirror, .. } if *mirror == facts.cluster => Err(own_cluster()),
            MirrorChange::Create { .. } | MirrorChange::Accept { .. } => Err(paired_already(row, facts.cluster)),
            _ if seen != row.link => Err(refused(format!(
                "the role has changed meanwhile, and this cluster is {} now: check `trivet mirror status`",
                row.role.in_words()
            ))),
            MirrorChange::Drop { force } => check_drop(row, *force).map(|()| None),
            _ => {
                let mut next = self.next_row(row, facts)?;
                // A new role gets a new id, so that late changes and feeds for the former role are refused.
                if next.role != row.role {
                    next.link = LinkId(facts.random);
                    next.previous_link = Some(row.link);
                    next.since_ms = facts.now_ms;
                    next.switch_requested_ms = None;
                }
                Ok(Some(next))
            }
        }
    }

    /// Checks the name of a connection, if the change has one.
    pub fn check(&self) -> Result<()> {
        let (MirrorChange::Create { connection, .. } | MirrorChange::Connect(connection)) = self else { return Ok(()) };
        if (1..=CONNECTION_BYTES_MAX).contains(&connection.len()) && !connection.contains(char::is_control) {
            return Ok(());
        }
        Err(Error::invalid(format!("the name of a connection has 1 to {CONNECTION_BYTES_MAX} printable characters")))
    }

    fn first_row(&self, facts: MirrorFacts) -> Result<Option<MirrorRow>> {
        let link = LinkId(facts.random);
        let keep_from = MirrorRow::with_margin(Timestamp::from_millis(facts.now_ms));
        let new = MirrorRow { term: 1, since_ms: facts.now_ms, link, keep_from, ..MirrorRow::default() };

        match *self {
            MirrorChange::Create { ref connection, hold_ms } => {
                Ok(Some(MirrorRow { pair: facts.random, connection: Some(connection.clone()), hold_ms, ..new }))
            }
            MirrorChange::Accept { mirror, .. } if mirror == facts.cluster => Err(own_cluster()),
            MirrorChange::Accept { mirror, pair, hold_ms } => {
                Ok(Some(MirrorRow { pair, peer: Some(mirror), role: MirrorRole::Primary, hold_ms, ..new }))
            }
            MirrorChange::Drop { .. } | MirrorChange::Discard => Ok(None),
            _ => Err(no_mirror()),
        }
    }

    /// Whether the row has the role to which this change leads.
    fn is_repeated(&self, row: &MirrorRow, seen: LinkId) -> bool {
        let follows = row.previous_link == Some(seen);
        let is_near = follows || row.link == seen;

        match self {
            Self::Create { connection, hold_ms } => {
                row.role == MirrorRole::Mirror && row.connection.as_ref() == Some(connection) && row.hold_ms == *hold_ms
            }
            Self::Accept { mirror, pair, .. } => row.peer == Some(*mirror) && row.pair == *pair,
            Self::HandOver(peer) => {
                let is_same = (row.pair, row.term, row.switches) == (peer.pair, peer.term, peer.switches);
                is_near && is_same && row.role == MirrorRole::HandingOver
            }
            Self::Cancel | Self::Unfence | Self::TakeOver(_) | Self::FinishPromotion(_) => follows && row.is_primary(),
            Self::Yield(_) | Self::FinishRejoin(_) => follows && row.role == MirrorRole::Mirror,
            Self::Promote => is_near && row.role == MirrorRole::Promoting,
            Self::Fence => is_near && row.role == MirrorRole::Fenced,
            Self::Supersede(peer) => is_near && row.superseded && (row.pair, row.term) == (peer.pair, peer.term),
            Self::Discard => is_near && row.discarding,
            _ => false,
        }
    }

    fn next_row(&self, row: &MirrorRow, facts: MirrorFacts) -> Result<MirrorRow> {
        use MirrorRole::{Fenced, HandingOver, Mirror, Primary, Promoting};
        if let Self::HandOver(peer) | Self::TakeOver(peer) | Self::Supersede(peer) | Self::ConfirmFence(peer) = self {
            let is_peer = row.peer.is_some() && peer.pair == row.pair && peer.peer == Some(facts.cluster);
            require(is_peer, "the other cluster is not the peer of this one: check the connection")?;
        }

        let mut next = row.clone();
        match (self, row.role) {
            _ if row.discarding => return Err(wrong_role(row)),
            (Self::Paired(peer), _) if *peer == facts.cluster => return Err(own_cluster()),
            (Self::Paired(peer), _) => {
                let is_same = *next.peer.get_or_insert(*peer) == *peer;
                require(is_same, "the connection leads to another cluster than the peer: correct its address")?;
            }
            // Until the mirror knows its peer, the connection decides which cluster that is.
            (Self::Connect(connection), _) if row.peer.is_some() => next.connection = Some(connection.clone()),

            // Requests of operators to the runner.
            (Self::Resume { number, drops }, Mirror) => {
                next.resumes += u64::from(*number > row.resumes);
                next.drops.extend(drops);
            }
            (Self::Verify(number), Mirror) => next.verifies += u64::from(*number > row.verifies),
            (Self::Sweep(number), Mirror) => next.sweeps += u64::from(*number > row.sweeps),

            // A switch.
            (Self::RequestSwitch(number), Mirror) => {
                if *number > row.switches && row.switch_requested_ms.is_none() {
                    next.switches += 1;
                    next.switch_requested_ms = Some(facts.now_ms);
                    next.switch_error = None;
                }
            }
            (Self::EndSwitch { number, error }, Mirror) => {
                if *number == row.switches && next.switch_requested_ms.take().is_some() {
                    let printable = error.chars().map(|c| if c.is_control() { ' ' } else { c });
                    next.switch_error = Some(printable.take(ERROR_CHARACTERS_MAX).collect());
                }
            }
            (Self::HandOver(peer), Primary) => {
                let requests = peer.role == Mirror && peer.term == row.term && peer.switch_requested_ms.is_some();
                require(requests, "the mirror has requested no switch: run `trivet mirror switch` there")?;
                require(peer.switches > row.switches, "the switch was cancelled on the primary: request it again")?;
                next.role = HandingOver;
                next.switches = peer.switches;
                next.peer_may_write = false;
            }
            (Self::Cancel, HandingOver) => next.role = Primary,
            // The peer has stored the cut after this role began, and accepts writes only after that.
            (Self::Yield(cut), HandingOver) => {
                next = begin_term(row, Mirror, row.term + 1, Some(cut.reversed(row.since_ms)))?;
            }
            (Self::TakeOver(peer), Mirror) => {
                let has_yielded = peer.role == Mirror && peer.term == row.term + 1;
                require(has_yielded && peer.cut.is_some(), "the primary has not handed over: request a switch")?;
                next = begin_term(row, Primary, peer.term, peer.cut.as_ref().map(|cut| cut.reversed(facts.now_ms)))?;
            }

            // A promotion, and the return of the old primary.
            (Self::Promote, Mirror) => {
                let text = "the mirror has no cut yet, so its tables are incomplete: wait with `trivet mirror wait`, \
                            or delete the copy with `trivet mirror drop --discard`";
                require(facts.has_cut && row.peer.is_some(), text)?;
                next.role = Promoting;
            }
            (Self::FinishPromotion(cut), Promoting) => {
                next = MirrorRow { peer_may_write: true, ..begin_term(row, Primary, row.term + 1, Some(cut.clone()))? };
            }
            (Self::Fence, Primary | HandingOver) => next.role = Fenced,
            (Self::Unfence, Fenced) if !row.superseded => next.role = Primary,
            (Self::Supersede(peer), _) => {
                // A mirror is two terms behind if its peer was promoted right after it had yielded.
                let is_later = (row.term + 1..=row.term + 2).contains(&peer.term);
                require(is_later && leads_term(peer), "the peer was not promoted: check `trivet mirror status` there")?;
                let cut = peer.cut.as_ref().map(|cut| cut.reversed(cut.source.millis().min(facts.now_ms)));
                next = MirrorRow { superseded: true, ..begin_term(row, Fenced, peer.term, cut)? };
            }
            (Self::ConfirmFence(peer), _) => {
                let knows = peer.term == row.term && !leads_term(peer);
                require(knows, "the old primary does not know of the promotion yet: start a runner that reaches it")?;
                next.peer_may_write = false;
            }
            (Self::BeginRejoin, Fenced) if row.superseded => next.rejoining = true,
            (Self::FinishRejoin(cut), Fenced) if row.rejoining => {
                next = begin_term(row, Mirror, row.term, cut.clone())?
            }

            (Self::Discard, _) if !leads_term(row) => {
                next.role = Fenced;
                next.discarding = true;
            }
            _ => return Err(wrong_role(row)),
        }
        Ok(next)
    }
}

/// Whether the cluster is the primary of its term, even if its writes are stopped.
fn leads_term(row: &MirrorRow) -> bool {
    !(row.role.reads_at_cut() || row.superseded || row.discarding)
}

/// The row with which a cluster begins its part in a term. It has no requests.
fn begin_term(row: &MirrorRow, role: MirrorRole, term: u64, cut: Option<MirrorCut>) -> Result<MirrorRow> {
    if cut.as_ref().is_some_and(|cut| cut.tables.len() > CUT_TABLES_MAX) {
        return Err(Error::invalid(format!("a cut has at most {CUT_TABLES_MAX} tables: drop some first")));
    }

    let MirrorRow { pair, peer, connection, since_ms, link, previous_link, keep_from, hold_ms, .. } = row.clone();
    let new = MirrorRow { role, term, cut, ..MirrorRow::default() };
    Ok(MirrorRow { pair, peer, connection, since_ms, link, previous_link, keep_from, hold_ms, ..new })
}

fn check_drop(row: &MirrorRow, force: bool) -> Result<()> {
    match row.role {
        MirrorRole::Mirror => require(
            row.peer.is_none(),
            "the tables of a mirror are consistent only at its cut: keep them with `trivet mirror promote` first, or \
             delete them with `trivet mirror drop --discard`",
        ),
        MirrorRole::Primary | MirrorRole::Fenced if !row.rejoining && !row.discarding => require(
            force || (row.is_primary() && !row.peer_may_write),
            "both clusters may accept writes after the drop, and nothing would fence either: pass --force to accept \
             that",
        ),
        _ => Err(wrong_role(row)),
    }
}

/// The refusal of a change that the role does not allow, with the step that leads on from this role.
fn wrong_role(row: &MirrorRow) -> Error {
    let advice = match row.role {
        _ if row.discarding => "its tables are being deleted; finish that with `trivet mirror drop --discard`",
        _ if row.rejoining => "its rollback is incomplete; finish it with `trivet mirror rejoin`",
        _ if row.superseded => "its peer has taken over; run `trivet mirror rejoin`",
        MirrorRole::Primary | MirrorRole::Mirror => "check whether the command is meant for the other cluster",
        MirrorRole::Promoting => "finish that with `trivet mirror promote --accept-loss`",
        MirrorRole::HandingOver => "wait for the switch, or run `trivet mirror switch --cancel`",
        MirrorRole::Fenced => {
            "it knows of no promotion; promote the mirror and start a runner, or run `trivet mirror fence --undo`"
        }
    };
    refused(format!("this cluster is {}: {advice}", row.role.in_words()))
}

fn paired_already(row: &MirrorRow, cluster: ClusterId) -> Error {
    let state = if leads_term(row) { "has a mirror" } else { "is a mirror" };
    Error::invalid(format!("the cluster {cluster} {state} already: run `trivet mirror drop` on it first"))
}

fn own_cluster() -> Error {
    Error::invalid("the connection leads to this cluster itself: name a connection to the primary")
}

fn require(holds: bool, otherwise: &str) -> Result<()> {
    if holds { Ok(()) } else { Err(refused(otherwise.to_owned())) }
}

fn refused(text: String) -> Error {
    Error::new(Reason::PreconditionFailed, text)
}
