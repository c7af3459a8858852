//! Names of release 0.3.0 that have changed since. Programs that use them keep compiling.

pub use super::archive::ArchiveParams as ArchiveWish;
pub use super::read::{ListParams as ListWish, ReadParams as ReadWish};
pub use super::transition::TransitionParams as TransitionWish;
