//! Reads the objects that `trivet apply` manages, and checks whether one of its steps has taken effect.

use futures::future::BoxFuture;
use trivet_base::types::Result;
use trivet_wire::proto::v1::{CatalogObject, ExpectedObject};

use crate::catalog_writes::revisions::{wait_for_newest, wait_until_known};
use crate::catalog_writes::{conditions, objects};
use crate::handle::Control;

impl Control {
    /// The settings, tables, views, roles, links and rules of the newest catalog, by kind and name.
    pub fn objects(&self) -> BoxFuture<'_, Result<Vec<CatalogObject>>> {
        Box::pin(async {
            wait_for_newest(&self.node).await?;
            Ok(objects::all(&self.node.directory()))
        })
    }

    /// Whether the newest catalog shows the result of a step. If so, the nodes that respond know it too.
    pub fn step_is_done<'a>(&'a self, expected: &'a [ExpectedObject]) -> BoxFuture<'a, Result<bool>> {
        Box::pin(async {
            wait_for_newest(&self.node).await?;
            let directory = self.node.directory();
            let is_done = conditions::is_done(&directory, expected);
            if is_done {
                wait_until_known(&self.node, directory.revision()).await;
            }
            Ok(is_done)
        })
    }
}
