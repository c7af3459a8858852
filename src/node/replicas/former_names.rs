//! Names of release 0.3.0 that have changed since. Programs that use them keep compiling.

pub use super::disk_space::FreeSpaceAsk as RoomAsk;
pub use super::exchanges::ExchangeEvent as ExchangeNews;
pub use super::merges::MergeEvent as MergeNews;
pub use super::splits::SplitEvent as SplitNews;
