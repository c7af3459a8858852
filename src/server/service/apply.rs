//! `trivet.v1.Apply`: lists the objects of the catalog, and runs the requests of other services under conditions. `guard`
//! has checked the caller.

use tonic::{Request, Response, Status};
use trivet_base::types::{Edition, Error, Kind, LinkId};
use trivet_control::{Conditions, Control};
use trivet_wire::access::AccessChange::{CreateRole, DropRole, Grant, Revoke};
use trivet_wire::admin::NewView;
use trivet_wire::proto::v1::auth_server::Auth as _;
use trivet_wire::proto::v1::backup_server::Backup as _;
use trivet_wire::proto::v1::link_server::Link as _;
use trivet_wire::proto::v1::rule_server::Rule as _;
use trivet_wire::proto::v1::settings_server::Settings as _;
use trivet_wire::proto::v1::step::Request as Change;
use trivet_wire::proto::v1::table_server::{self, Table as _};
use trivet_wire::proto::v1::view_server::View as _;
use trivet_wire::proto::v1::{self, ObjectKind, apply_server};
use trivet_wire::{error_of_status, to_status};

use super::admin::{Table, View};
use super::auth::Auth;
use super::backup::Backup;
use super::deadline::Effect;
use super::edge::Edge;
use super::guard::visible::Visible;
use super::link::Links;
use super::parts::{Caller, SizeLimit, first_items};
use super::rule::Rule;
use super::settings::Settings;

type Answered<A> = Result<Response<A>, Status>;

/// Runs a step by calling the service of its request directly, so the guard sees only `RunStep`.
pub struct Apply(pub Edge);

#[tonic::async_trait]
impl apply_server::Apply for Apply {
    async fn list_objects(&self, request: Request<v1::ListObjectsRequest>) -> Answered<v1::ListObjectsResponse> {
        let (metadata, extensions, message) = request.into_parts();
        let visible = Visible::to(&extensions);
        let size_limit = SizeLimit::for_call(&extensions, true, self.0.limits());

        let list = async |control: &Control| {
            let mut objects = control.objects().await?;
            objects.retain(|it| (it.kind, &it.name) > (message.after_kind, &message.after_name) && visible.object(it));
            let (objects, more) = first_items(objects, size_limit, "")?;

            let kinds = [ObjectKind::Setting, ObjectKind::Table, ObjectKind::View, ObjectKind::Role, ObjectKind::Link];
            let hidden = kinds.into_iter().filter(|&kind| !visible.all_objects(kind)).map(Into::into).collect();
            Ok(v1::ListObjectsResponse { objects, more, hidden, tls: Caller::permit(&extensions).is_some() })
        };
        self.0.administer(&metadata, Effect::None, list).await
    }

    async fn run_step(&self, request: Request<v1::RunStepRequest>) -> Answered<v1::RunStepResponse> {
        let (metadata, extensions, message) = request.into_parts();
        let v1::Step { expected, request: change } = message.step.unwrap_or_default();
        let conditions = Conditions::of(&expected).map_err(|error| to_status(&error))?;
        let conditions = conditions.for_mirror(message.mirror.map(LinkId));
        let edition = message.view_edition.filter(|_| message.mirror.is_some()).map(Edition::from);

        let call = Request::from_parts(metadata.clone(), extensions, ());
        if let Err(refusal) = conditions.guard(self.pass_on(call, change, edition)).await {
            // The request may be a repetition, which fails because its first copy has succeeded.
            let is_outage = matches!(error_of_status(&refusal, true).kind(), Kind::Unavailable | Kind::Undetermined);
            let is_done = async |control: &Control| control.step_is_done(&expected).await;
            if is_outage || !self.0.administer::<bool, _>(&metadata, Effect::None, is_done).await?.into_inner() {
                return Err(refusal);
            }
        }
        Ok(Response::new(v1::RunStepResponse {}))
    }
}

impl Apply {
    /// Passes the request of a step to its service. `edition` is that of a mirrored view.
    async fn pass_on(&self, call: Request<()>, change: Option<Change>, edition: Option<Edition>) -> Result<(), Status> {
        let edge = self.0.clone();
        let invalid = |text: &str| to_status(&Error::invalid(text));
        match change.ok_or_else(|| invalid("the step has no request that this node knows"))? {
            Change::CreateTable(it) => Table::new(edge).create(call.map(|()| it)).await.map(drop),
            Change::AlterTable(it) => Table::new(edge).alter(call.map(|()| it)).await.map(drop),
            Change::DropTable(it) => table_server::Table::drop(&Table::new(edge), call.map(|()| it)).await.map(drop),
            Change::RenameTables(it) => Backup(edge).rename(call.map(|()| it)).await.map(drop),
            Change::MarkSets(it) => Table::new(edge).mark(call.map(|()| it)).await.map(drop),
            Change::CreateView(it) => match edition {
                None => View::new(edge).create(call.map(|()| it)).await.map(drop),
                Some(edition) => {
                    let copy =
                        async |control: &Control| control.copy_view(NewView::decode(it)?, edition).await.map(drop);
                    edge.administer::<(), _>(call.metadata(), Effect::Change, copy).await.map(drop)
                }
            },
            Change::ApplyRules(it) => Rule::new(edge).apply(call.map(|()| it)).await.map(drop),
            Change::CreateLink(it) => Links(edge).create_link(call.map(|()| it)).await.map(drop),
            Change::ChangeLink(it) => Links(edge).change_link(call.map(|()| it)).await.map(drop),
            Change::ChangeSettings(it) => Settings(edge).change_settings(call.map(|()| it)).await.map(drop),
            Change::ChangeAccess(it)
                if matches!(it.change, Some(CreateRole(_) | Grant(_) | Revoke(_) | DropRole(_))) =>
            {
                Auth(edge).change(call.map(|()| it)).await.map(drop)
            }
            Change::ChangeAccess(_) => Err(invalid("a step changes no user or token: call trivet.v1.Auth/Change")),
        }
    }
}
