//! The administrative operations on the families and owners of tables.

use trivet_base::types::{DeclaredLocalities, DeclaredLocality, Error, Result};
use trivet_wire::proto::v1::{self, Locality};

use crate::admin::Admin;

impl Admin {
    /// Sets the path of the field that names the owner of a document, or with `None` removes the owner. The views
    /// become local shortly afterwards; [`Locality::settled`] shows when.
    ///
    /// Errors: `UNKNOWN_TABLE`; `INVALID_REQUEST` for a bad path, for one that neither a view nor a sample of the
    /// documents has, and for anything but a hash table; `RESULT_UNDETERMINED`, after which the call can be repeated.
    pub async fn set_owner(&self, table: &str, path: Option<&str>) -> Result<()> {
        let owner = Some(set_or_remove(path, "the path of the owner")?);
        self.alter_table_from(&v1::AlterTableRequest { name: table.to_owned(), owner, ..Default::default() })
            .await
            .map(drop)
    }

    /// Puts a table into the family of the table `beside`, or with `None` takes it out of its family. The shards move
    /// afterwards. Needs the right `schema` on both tables.
    ///
    /// Errors: `UNKNOWN_TABLE`; `INVALID_REQUEST` unless both are hash tables with the same replication, or if the
    /// family is full; `RESULT_UNDETERMINED`, after which the call can be repeated.
    pub async fn set_family(&self, table: &str, beside: Option<&str>) -> Result<()> {
        let beside = Some(set_or_remove(beside, "the name of the other table")?);
        self.alter_table_from(&v1::AlterTableRequest { name: table.to_owned(), beside, ..Default::default() })
            .await
            .map(drop)
    }

    /// Returns the family, the owner and the local views of a table. For a view, it says whether that view is local.
    /// While a shard is down, [`Locality::shards_answered`] is false.
    pub async fn locality(&self, table: &str) -> Result<Locality> {
        self.read(v1::DescribeLocalityRequest { name: table.to_owned() }).await
    }

    /// Returns the families and owners of all tables, without asking their shards.
    pub async fn declared_localities(&self) -> Result<DeclaredLocalities> {
        let tables = self.read(v1::ListTablesRequest::default()).await?.tables;
        let all = tables.into_iter().map(|table| (table.name, DeclaredLocality::new(table.owner, table.family)));
        Ok(all.filter(|(_, locality)| !locality.is_empty()).collect())
    }
}

/// A setting as a request states it. An empty text would remove the setting, which its sender hardly means.
fn set_or_remove(text: Option<&str>, what: &str) -> Result<String> {
    match text {
        Some("") => Err(Error::invalid(format!("{what} is empty: pass `None` to remove the setting"))),
        text => Ok(text.unwrap_or_default().to_owned()),
    }
}
