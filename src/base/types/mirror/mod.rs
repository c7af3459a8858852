//! A pair of clusters as plain values.
//!
//! The *primary* accepts writes, and the *mirror* copies its tables. Each cluster has a [`MirrorRow`] in its catalog,
//! which only a [`MirrorChange`] can change. The mirror's runner writes each [`MirrorCut`] and its [`MirrorStatus`] to
//! the table of links, because they change twice a second.

mod cause;
mod change;
mod cut;
mod report;
mod row;
mod takeovers;
#[cfg(test)]
mod tests;
mod transition;

pub use cause::MirrorCause;
pub use change::MirrorChange;
pub use cut::{CutSchema, MirrorCut};
pub use report::{
    MirrorReport, MirrorSchema, MirrorState, MirrorStatus, MirrorVerification, MirroredTable, ShardSurvey, SwitchReview,
};
pub use row::{
    ERASURES_TABLE, IDEMPOTENCY_TABLE, LEASES_TABLE, MIRROR_HOLD_MS_DEFAULT, MirrorRole, MirrorRow, is_mirrored,
    is_reserved_name,
};
pub use takeovers::{CopiedPeriod, Takeovers, WriteFloor};
pub use transition::{MirrorFacts, no_mirror};
