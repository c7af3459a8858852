//! `trivet.v1.Backup`: the calls that backups and restores need. `guard` has checked the caller.

use tonic::{Extensions, Request, Response, Status};
use trivet_base::types::{Error, Result};
use trivet_control::Control;
use trivet_wire::proto::v1::{self, backup_server};

use super::deadline::Effect;
use super::edge::Edge;
use super::parts::Caller;

type Answered<A> = Result<Response<A>, Status>;

/// Renames restored tables, and exports and imports access. Rows travel through the service `Kv`.
pub struct Backup(pub Edge);

/// A node without TLS has no guard, so it must neither reveal nor accept hashes.
fn require_guard(extensions: &Extensions) -> Result<()> {
    let text = "users, roles and tokens need TLS: start the nodes with --tls DIR (`trivet cert` makes one)";
    Caller::permit(extensions).map(drop).ok_or_else(|| Error::invalid(text))
}

#[tonic::async_trait]
impl backup_server::Backup for Backup {
    async fn limits(&self, _: Request<v1::LimitsRequest>) -> Answered<v1::LimitsResponse> {
        Ok(Response::new(self.0.limits().into()))
    }

    async fn rename(&self, request: Request<v1::RenameTablesRequest>) -> Answered<v1::RenameTablesResponse> {
        let (metadata, _, request) = request.into_parts();
        let rename = async |control: &Control| {
            control.rename_tables(request.tables.into_iter().map(Into::into).collect()).await?;
            Ok(v1::RenameTablesResponse {})
        };
        self.0.administer(&metadata, Effect::Change, rename).await
    }

    async fn export_access(&self, request: Request<v1::ExportAccessRequest>) -> Answered<v1::AccessExport> {
        let export = async |control: &Control| {
            require_guard(request.extensions())?;
            control.export_access().await.map(v1::AccessExport::from)
        };
        self.0.administer(request.metadata(), Effect::None, export).await
    }

    async fn import_access(&self, request: Request<v1::ImportAccessRequest>) -> Answered<v1::ImportAccessResponse> {
        let (metadata, extensions, request) = request.into_parts();
        let import = async |control: &Control| {
            require_guard(&extensions)?;
            let entry = request.entry.ok_or_else(|| Error::invalid("the request names no user or token"))?;
            control.import_access(entry).await.map(|()| v1::ImportAccessResponse {})
        };
        self.0.administer(&metadata, Effect::Change, import).await
    }
}
