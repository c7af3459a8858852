//! Checks writes against the limits of the nodes, for dry runs.

use trivet_base::types::{Limits, Request, Write};

use super::exit::Ended;
use super::global::Global;

/// The limits that a dry run checks. It connects to the cluster only when a write exceeds the default limits.
pub struct DryRun<'a> {
    global: &'a Global,
    /// The limits of the cluster, once a write has needed them.
    fetched: Option<Limits>,
}

impl<'a> DryRun<'a> {
    /// A dry run against the cluster of these options.
    pub fn new(global: &'a Global) -> DryRun<'a> {
        DryRun { global, fetched: None }
    }

    /// Fails with the error with which a node would refuse this write.
    pub async fn check(&mut self, write: Write) -> Ended<()> {
        let mut request = Request::Write(write);
        if self.fetched.is_none() && trivet_wire::check(&mut request, &Limits::default()).is_err() {
            self.fetched = Some(self.fetch().await.unwrap_or_default());
        }
        Ok(trivet_wire::check(&mut request, &self.fetched.unwrap_or_default())?)
    }

    /// `None` if no node reports its limits.
    async fn fetch(&self) -> Option<Limits> {
        self.global.connect().await.ok()?.admin().limits().await.ok()
    }
}
