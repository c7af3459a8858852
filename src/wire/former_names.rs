//! Names of release 0.3.0 that have changed since. Programs that use them keep compiling.

pub use crate::pipeline::encode_timeout as encode_patience;
