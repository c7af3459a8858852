//! Finds a loader that asks for its own key, directly or through other loaders. It would wait for itself.

use std::sync::Arc;

use bytes::Bytes;
use futures::FutureExt;
use trivet_base::types::{ClusterId, Error, Result};

use super::load::Loader;
use crate::Table;

/// A cluster, a table and a key.
type LoadingKey = (Option<ClusterId>, Arc<str>, Bytes);

tokio::task_local! {
    /// The keys whose loads wait for the running loader.
    static LOADING: Vec<LoadingKey>;
}

/// Returns a loader whose nested calls know that it loads this key. Fails if the caller is such a nested call.
pub(super) fn guard(table: &Table, key: &Bytes, loader: Loader) -> Result<Loader> {
    let cluster = table.core.topologies.current().as_ref().map(|map| map.cluster);
    let subject = (cluster, table.name.clone(), key.clone());
    let mut loading = LOADING.try_with(Vec::clone).unwrap_or_default();
    if loading.contains(&subject) {
        return Err(Error::invalid("a loader asks for its own key and would wait for itself: read the origin instead"));
    }

    loading.push(subject);
    Ok(LOADING.scope(loading, loader).boxed())
}
