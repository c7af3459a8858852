//! Changes the tables and views of a cluster that is not the primary of its pair.
//!
//! Such a cluster refuses the ordinary calls. These name the link id of its mirror row, which is new with each role. So
//! a runner that has missed a promotion changes nothing.

use trivet_base::types::{Edition, LinkId, Result, SetMember};
use trivet_wire::admin::{NewTable, NewView, Renaming, TableChange, TableDetails};
use trivet_wire::proto::v1::{self, step::Request};

use crate::admin::{Admin, Presence};

/// The tables and views of a mirror, as its runner changes them.
///
/// Each call fails with `PRECONDITION_FAILED` if the cluster has taken another role. A call whose answer is lost is
/// repeated, so it may report that its own table exists or is gone.
#[derive(Clone)]
pub struct MirroredSchema {
    admin: Admin,
    link: LinkId,
}

impl Admin {
    /// Returns a handle that changes mirrored tables and views while the mirror row has this link id.
    pub fn mirrored(&self, link: LinkId) -> MirroredSchema {
        MirroredSchema { admin: self.clone(), link }
    }
}

impl MirroredSchema {
    /// Like [`Admin::create_table_with_ttl`].
    pub async fn create_table(&self, table: NewTable, default_ttl_ms: Option<u64>) -> Result<TableDetails> {
        let name = table.name.clone();
        self.run(Request::CreateTable(v1::CreateTableRequest { default_ttl_ms, ..table.encode() })).await?;
        self.admin.wait_for_map(&name, Presence::Present).await;
        self.admin.table(&name).await
    }

    /// Like [`Admin::alter_table_with_ttl`].
    pub async fn alter_table(&self, change: TableChange, default_ttl_ms: Option<u64>) -> Result<()> {
        let default_ttl_ms = Some(default_ttl_ms.unwrap_or(0));
        self.run(Request::AlterTable(v1::AlterTableRequest { default_ttl_ms, ..change.into() })).await
    }

    /// Copies a family or an owner. `None` keeps a setting, and an empty text removes it.
    pub async fn copy_locality(&self, table: &str, beside: Option<String>, owner: Option<String>) -> Result<()> {
        let name = table.to_owned();
        self.run(Request::AlterTable(v1::AlterTableRequest {
            name,
            beside,
            owner,
            copies_locality: true,
            ..Default::default()
        }))
        .await
    }

    /// Like [`Admin::rename_tables`].
    pub async fn rename_tables(&self, tables: Vec<Renaming>) -> Result<()> {
        let tables = tables.into_iter().map(Into::into).collect();
        self.run(Request::RenameTables(v1::RenameTablesRequest { tables })).await
    }

    /// Copies the marks of tables and views. `None` removes a mark.
    pub async fn copy_marks(&self, marks: Vec<(String, Option<SetMember>)>) -> Result<()> {
        self.run(Request::MarkSets(marks.into_iter().collect())).await
    }

    /// Like [`Admin::drop_table`].
    pub async fn drop_table(&self, name: &str) -> Result<()> {
        self.run(Request::DropTable(v1::DropTableRequest { name: name.to_owned(), ..Default::default() })).await?;
        self.admin.wait_for_map(name, Presence::Absent).await;
        Ok(())
    }

    /// Like [`Admin::create_view`], for a copy of a view that has this edition on the primary.
    pub async fn copy_view(&self, view: NewView, edition: Option<Edition>) -> Result<()> {
        let step = self.step(Request::CreateView(view.encode()));
        self.admin.send_step(&v1::RunStepRequest { view_edition: edition.map(u32::from), ..step }).await
    }

    async fn run(&self, request: Request) -> Result<()> {
        self.admin.send_step(&self.step(request)).await
    }

    fn step(&self, request: Request) -> v1::RunStepRequest {
        let step = Some(v1::Step { expected: Vec::new(), request: Some(request) });
        v1::RunStepRequest { step, mirror: Some(self.link.0), view_edition: None }
    }
}
