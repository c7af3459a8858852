//! What a call of `get_or_load` returns.

use std::fmt;
use std::sync::Arc;

use bytes::Bytes;
use trivet_base::types::Error;

/// The result of [`Table::get_or_load`](crate::Table::get_or_load).
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Loaded {
    /// `None` if the loader has found no value.
    pub value: Option<Bytes>,
    /// Where the value comes from.
    pub source: Source,
}

/// Where a [`Loaded`] value comes from.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Source {
    /// The table had a fresh value, perhaps after a wait for another client's loader.
    Cache,
    /// A loader of this client has returned it.
    Loader,
    /// The loader has failed, and this is the expired value.
    Stale,
}

/// Why [`Table::get_or_load`](crate::Table::get_or_load) has failed.
#[derive(Clone, Debug)]
pub enum LoadError {
    /// The loader has returned this error, panicked or timed out. All callers of one load share the error.
    Loader(Arc<dyn std::error::Error + Send + Sync>),
    /// The client or the cluster has refused the call.
    Trivet(Error),
}

impl From<Error> for LoadError {
    fn from(error: Error) -> LoadError {
        LoadError::Trivet(error)
    }
}

impl fmt::Display for LoadError {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            LoadError::Loader(error) => write!(formatter, "the loader has failed: {error}"),
            LoadError::Trivet(error) => write!(formatter, "{error}"),
        }
    }
}

impl std::error::Error for LoadError {}
