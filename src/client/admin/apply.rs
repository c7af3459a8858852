//! The administrative operations behind `trivet apply`.

use std::collections::BTreeMap;

use trivet_base::types::{Edition, Error, Kind, Reason, Result};
use trivet_wire::proto::v1::{ListObjectsRequest, ListObjectsResponse, RunStepRequest, Step};

use crate::admin::Admin;
use crate::channel::unary::CallKind;

impl Admin {
    /// Returns the settings, tables, views, roles, links and rules that this client may see, with every change that was
    /// acknowledged before the call.
    pub async fn objects(&self) -> Result<ListObjectsResponse> {
        let mut all = ListObjectsResponse { more: true, ..ListObjectsResponse::default() };
        while all.more {
            let (after_kind, after_name) =
                all.objects.last().map(|last| (last.kind, last.name.clone())).unwrap_or_default();
            let mut part = self.read(ListObjectsRequest { after_kind, after_name }).await?;

            all.objects.append(&mut part.objects);
            all = ListObjectsResponse { objects: all.objects, ..part };
        }
        Ok(all)
    }

    /// Runs the request of a step if its objects are as expected. Repeats the step if the answer is lost.
    ///
    /// Errors: `PRECONDITION_FAILED` if an object has changed; `RESULT_UNDETERMINED` if the cluster stays unavailable;
    /// those of the request.
    pub async fn run_step(&self, step: &Step) -> Result<()> {
        self.send_step(&RunStepRequest { step: Some(step.clone()), ..RunStepRequest::default() }).await
    }

    /// Returns the edition of each view, by name.
    pub async fn view_editions(&self) -> Result<BTreeMap<String, Edition>> {
        let objects = self.objects().await?.objects;
        Ok(objects.into_iter().filter_map(|object| Some((object.name, Edition::from(object.edition?)))).collect())
    }

    /// A step can be repeated, so an undetermined attempt counts as an outage, after which another node gets it.
    pub(crate) async fn send_step(&self, step: &RunStepRequest) -> Result<()> {
        let relabel =
            |error: Error, kind, reason| if error.kind() == kind { Error::new(reason, error.message) } else { error };
        let repeated = self.ask(None, |node, until| async move {
            let response = node.send(step.clone(), CallKind::Read, until).await;
            response.map(drop).map_err(|error| relabel(error, Kind::Undetermined, Reason::NoQuorum))
        });

        // Any of the failed attempts may have had its effect.
        repeated.await.map_err(|error| relabel(error, Kind::Unavailable, Reason::ResultUndetermined))
    }
}
