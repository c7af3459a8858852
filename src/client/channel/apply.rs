//! The calls of the service `trivet.v1.Apply`.

use trivet_base::runtime::Instant;
use trivet_base::types::Result;
use trivet_wire::proto::v1::{self, apply_client::ApplyClient};

use super::Connection;
use super::unary::{of_newer_build, timed};

impl Connection {
    /// Returns one part of the list of objects.
    pub(crate) async fn list_objects(
        &self,
        request: v1::ListObjectsRequest,
        deadline: Instant,
    ) -> Result<v1::ListObjectsResponse> {
        let (channel, timeout) = self.channel(deadline).await?;
        of_newer_build(ApplyClient::new(channel).list_objects(timed(request, timeout)).await)
    }

    /// Runs a step. It can be repeated, so a broken connection counts as it does for a read.
    pub(crate) async fn run_step(&self, step: v1::RunStepRequest, deadline: Instant) -> Result<()> {
        let (channel, timeout) = self.channel(deadline).await?;
        of_newer_build(ApplyClient::new(channel).run_step(timed(step, timeout)).await).map(drop)
    }
}
