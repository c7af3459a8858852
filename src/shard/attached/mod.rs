//! Writes the rows of a local view with the write of its source, in the same log entry.
//!
//! The leader derives the effects of a write before it proposes the write, and *attaches* them to the command. It has to
//! assume which versions the write replaces. Every replica takes the effects only if:
//! - the write succeeds, and replaces these versions;
//! - the view is *in step*: its delivery mark has reached the last write of the source, and no lock will write;
//! - the shard of the view is a guest of the same carrier, and has a position in the source.
//!
//! The position of that shard and the mark then move to the write. So the view has exactly the changes up to its mark, as
//! after an update by its worker, and an outdated worker finds another position than it expects.
//!
//! In any other case the write takes effect alone, and the worker delivers it. So a view can neither stop a write nor change
//! its outcome. Replicas evaluate no definition, so the log does not depend on how a build projects documents.
//!
//! | file | job |
//! |---|---|
//! | `effects` | what a command carries, and its log format |
//! | `deriving` | on the leader: which views get effects, and these effects |
//! | `applying` | on every replica: checks the assumptions, and writes the rows |
//! | `reading` | on a replica that serves a read: whether the view has the changes up to a version |

mod applying;
mod deriving;
mod effects;
mod reading;
#[cfg(test)]
mod tests;

pub(crate) use self::deriving::AttachedViews;
pub use self::deriving::{AttachedView, Attachment, attach_effects};
pub use self::effects::AttachedEffects;
