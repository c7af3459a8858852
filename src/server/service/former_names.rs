//! Names of release 0.3.0 that have changed since. Programs that use them keep compiling.

pub use super::entry_point::EntryPoint as Door;
