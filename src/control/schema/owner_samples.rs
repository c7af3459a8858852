//! Tries the path of an owner on the first rows of a table.

use std::time::Duration;

use futures::FutureExt;
use trivet_base::keyspace::slot;
use trivet_base::runtime::timeout;
use trivet_base::types::Row;
use trivet_node::Node;
use trivet_projection::OwnerPath;

use crate::schema::view_samples::visit_rows;

/// How the sampled rows match a path.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct OwnerSample {
    /// The rows that begin like a JSON object.
    pub documents: usize,
    /// The documents that have an owner at the path.
    pub owned: usize,
    /// The documents whose key lies in the slot of their owner.
    pub at_home: usize,
}

impl OwnerSample {
    /// Examines up to `rows_max` rows. A table that does not answer within `time` gives an empty sample.
    pub async fn take(node: &Node, table: &str, path: &str, rows_max: usize, time: Duration) -> OwnerSample {
        let path = OwnerPath::stored(path);
        let visit = move |sample: &mut OwnerSample, row: &Row| {
            sample.add(&path, &row.key, row.value.as_deref().unwrap_or_default());
            true
        };
        let visited =
            visit_rows(node, table, rows_max, node.clock().now() + time, OwnerSample::default(), visit).boxed();
        timeout(time, visited).await.and_then(Result::ok).map(|(sample, _)| sample).unwrap_or_default()
    }

    fn add(&mut self, path: &OwnerPath, key: &[u8], value: &[u8]) {
        let home = path.slots_of(value).next();
        self.documents += usize::from(value.trim_ascii_start().starts_with(b"{"));
        self.owned += usize::from(home.is_some());
        self.at_home += usize::from(home == Some(slot(key)));
    }
}
