//! Who may change the mirror row, and which changes of a pair need no approval.
//!
//! The primary has approved the changes of tables that a runner repeats, so the mirror asks for no second approval. But
//! any operator may fence a cluster, and could then pose as its runner. So only a program with the role `mirror` is
//! exempt, and creating its token needs approval.

use trivet_base::access::{Keys, Need, Principal, Proposer, Right};
use trivet_base::catalog::Directory;
use trivet_base::types::{Error, IDEMPOTENCY_TABLE, LEASES_TABLE, LINKS_TABLE, MirrorChange, Reason, Result};
use trivet_node::security::Permit;
use trivet_wire::proto::v1::{self, step::Request};

/// The method that changes the mirror row.
pub(super) const CHANGE_MIRROR: &str = "/trivet.v1.Mirror/ChangeMirror";

/// Checks the rights for a change. A runner can neither create nor drop a mirror, nor accept a loss.
pub(super) fn require_rights(caller: &Principal<'_>, change: &MirrorChange) -> Result<()> {
    use MirrorChange::{BeginRejoin, Create, Discard, Drop, Promote, Resume, Unfence};
    let is_decision =
        matches!(change, Create { .. } | Resume { .. } | Promote | Unfence | BeginRejoin | Drop { .. } | Discard);
    if is_decision || !caller.runs_mirror() {
        caller.require(Need::Cluster(Right::Cluster))?;
    }

    if matches!(change, Resume { drops, .. } if !drops.is_empty()) || *change == Discard {
        caller.require(Need::Table(Right::Schema, "*", Keys::ALL))?;
    }
    if brings_cut(change) {
        caller.require(Need::Table(Right::Write, "*", Keys::ALL))?;
        caller.require(Need::Table(Right::Schema, "*", Keys::ALL))?;
    }

    require_later_steps(caller, change)
}

/// Checks the rights for the steps that follow a change. Without them, a command would fail after it has changed the role.
fn require_later_steps(caller: &Principal<'_>, change: &MirrorChange) -> Result<()> {
    let require_on = |right, tables: &[&str]| {
        tables.iter().try_for_each(|table| caller.require(Need::Table(right, table, Keys::ALL)))
    };
    let rolls_back = matches!(change, MirrorChange::Promote | MirrorChange::BeginRejoin);
    if rolls_back {
        require_on(Right::Read, &["*", IDEMPOTENCY_TABLE])?;
        require_on(Right::Write, &["*", IDEMPOTENCY_TABLE, LINKS_TABLE])?;
    }

    let claims_shards = rolls_back || *change == MirrorChange::Fence;
    if claims_shards {
        require_on(Right::Schema, &["*", IDEMPOTENCY_TABLE, LEASES_TABLE])?;
    }
    Ok(())
}

/// Whether the caller supplies a cut. A runner may roll back to it, and drop the tables that it lacks.
fn brings_cut(change: &MirrorChange) -> bool {
    use MirrorChange::{FinishPromotion, FinishRejoin, Supersede, TakeOver, Yield};
    matches!(change, Yield(_) | TakeOver(_) | FinishPromotion(_) | Supersede(_) | FinishRejoin(_))
}

/// The effect of a change that needs approval, in a few words.
pub(super) fn title(change: &MirrorChange) -> Option<String> {
    Some(match change {
        MirrorChange::Create { connection, .. } => format!("make this cluster a mirror of {connection}"),
        MirrorChange::Accept { mirror, .. } => format!("accept the cluster {mirror} as the mirror of this one"),
        MirrorChange::Resume { drops, .. } if !drops.is_empty() => "let the mirror drop tables".into(),
        MirrorChange::Drop { .. } => "take this cluster out of its pair".into(),
        MirrorChange::Discard => "drop all mirrored tables and views, which deletes their rows".into(),
        _ => return None,
    })
}

/// Whether a change only repeats the pairing, or drops a mirror that no primary has accepted.
pub(super) fn is_harmless(directory: &Directory, request: &v1::ChangeMirrorRequest) -> bool {
    directory.mirror().is_some_and(|row| match request.decoded() {
        Ok(MirrorChange::Create { connection, .. }) => !row.is_primary() && row.connection == Some(connection),
        Ok(MirrorChange::Accept { mirror, pair, .. }) => (row.peer, row.pair) == (Some(mirror), pair),
        Ok(MirrorChange::Drop { .. }) => row.peer.is_none() && row.link.0 == request.link,
        _ => false,
    })
}

/// Checks a step that names the mirror row, besides the rights for its request.
pub(super) fn check_step(caller: &Principal<'_>, step: &v1::Step) -> Result<()> {
    use Request::{AlterTable, CreateTable, CreateView, DropTable, MarkSets, RenameTables};
    let is_copied = matches!(
        step.request,
        Some(CreateTable(_) | AlterTable(_) | RenameTables(_) | MarkSets(_) | DropTable(_) | CreateView(_))
    );
    if !is_copied {
        return Err(Error::invalid("a mirror copies only tables and views: leave out `mirror`"));
    }
    if caller.runs_mirror() { Ok(()) } else { caller.require(Need::Cluster(Right::Cluster)) }
}

/// Checks the caller of a step that names the mirror row, while approvals are on.
pub(super) fn require_runner(permit: &Permit) -> Result<()> {
    let is_program = matches!(permit.proposer(), Some(Proposer::Program(_)));
    if is_program && permit.inspect(|caller| caller.runs_mirror()) == Some(true) {
        return Ok(());
    }
    let text = "while approvals are on, only a token with the role mirror changes the tables of a cluster that is not \
                the primary";
    Err(Error::new(Reason::ApprovalRequired, text))
}
