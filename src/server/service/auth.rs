//! `trivet.v1.Auth`: logins, and the administration of roles, users and tokens. `guard` has checked the caller.

use std::sync::Arc;

use tonic::{Extensions, Request, Response, Status};
use trivet_base::access::Policy;
use trivet_base::types::{Error, Result};
use trivet_node::security::Permit;
use trivet_wire::proto::v1::{self, auth_server};
use trivet_wire::to_status;

use super::deadline::Effect;
use super::edge::Edge;
use super::parts::Caller;

type Answered<A> = Result<Response<A>, Status>;

/// Serves logins and changes of access, both of which need TLS.
pub struct Auth(pub Edge);

fn permit(extensions: &Extensions) -> Result<Arc<Permit>> {
    Caller::permit(extensions).ok_or_else(|| {
        Error::invalid("users, roles and tokens need TLS: start the nodes with --tls DIR (`trivet cert` makes one)")
    })
}

#[tonic::async_trait]
impl auth_server::Auth for Auth {
    async fn login(&self, request: Request<v1::LoginRequest>) -> Answered<v1::IssuedToken> {
        let (metadata, extensions, login) = request.into_parts();
        self.0
            .administer(&metadata, Effect::Change, async |control| control.login(&*permit(&extensions)?, login).await)
            .await
    }

    async fn logout(&self, request: Request<v1::LogoutRequest>) -> Answered<v1::LogoutResponse> {
        self.0
            .administer(request.metadata(), Effect::Change, async |control| {
                control.logout(&*permit(request.extensions())?).await.map(|()| v1::LogoutResponse {})
            })
            .await
    }

    async fn who_am_i(&self, request: Request<v1::WhoAmIRequest>) -> Answered<v1::WhoAmIResponse> {
        let address = Caller::address(request.extensions()).map(|address| address.to_string()).unwrap_or_default();
        let Some(permit) = Caller::permit(request.extensions()) else {
            return Ok(Response::new(v1::WhoAmIResponse { name: "anonymous".into(), address, ..Default::default() }));
        };

        let enforced = permit.keeper().enforces();
        let node = self.0.entry_point().node();
        let roles = node.map(|(node, _)| node.directory().policy().roles.clone()).unwrap_or_default();
        let mut role_grants = v1::AccessList::from(&Policy { roles, ..Policy::default() }).roles;

        let answer = permit.check(|caller| {
            role_grants.retain(|role| caller.roles.contains(&role.name));
            Ok(v1::WhoAmIResponse {
                name: caller.name.into(),
                roles: caller.roles.into(),
                enforced,
                role_grants,
                address,
            })
        });
        answer.map(Response::new).map_err(|error| to_status(&error))
    }

    async fn list(&self, request: Request<v1::ListAccessRequest>) -> Answered<v1::AccessList> {
        self.0
            .administer(request.metadata(), Effect::None, async |control| {
                permit(request.extensions())?;
                control.access().await
            })
            .await
    }

    async fn change(&self, request: Request<v1::AccessChange>) -> Answered<v1::IssuedToken> {
        let (metadata, extensions, message) = request.into_parts();
        self.0
            .administer(&metadata, Effect::Change, async |control| {
                let change = message.change.ok_or_else(|| Error::invalid("the request names no change"))?;
                control.change_access(&*permit(&extensions)?, change).await
            })
            .await
    }

    async fn callers(&self, request: Request<v1::CallersRequest>) -> Answered<v1::CallersResponse> {
        self.0.administer(request.metadata(), Effect::None, async |control| Ok(control.callers().await)).await
    }
}
