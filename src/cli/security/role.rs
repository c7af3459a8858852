//! The subcommands of `trivet role`: create, grant, revoke, list, drop.

use clap::Subcommand;
use trivet_base::access::Right;
use trivet_wire::access::{AccessChange, GrantInfo, RoleInfo};

use super::{all, change, list};
use crate::common::exit::{Ended, Stop};
use crate::common::global::Global;

/// Defines what users and tokens may do.
#[derive(Clone, Debug, Subcommand)]
pub enum Verb {
    /// Creates a role. The roles admin, operator, viewer, backup and mirror are built in.
    #[command(after_help = "Example:\n  trivet role create shop --table 'orders*' --prefix eu/ --allow read,write")]
    Create(Grants),
    /// Adds rights to a role.
    #[command(after_help = "Example:\n  trivet role grant shop --table products --allow read")]
    Grant(Grants),
    /// Removes rights from a role. Tables and prefix must be those of an existing grant.
    #[command(after_help = "Example:\n  trivet role revoke shop --table 'orders*' --prefix eu/ --allow write")]
    Revoke(Grants),
    /// Lists the roles with their grants.
    #[command(after_help = "Example:\n  trivet role list")]
    List,
    /// Drops a role that no user or token has.
    #[command(after_help = "Example:\n  trivet role drop shop")]
    Drop {
        /// Name of the role
        name: String,
    },
}

#[derive(Clone, Debug, clap::Args)]
pub struct Grants {
    /// Name of the role
    name: String,
    /// Tables and views: names, beginnings of names followed by '*', or '*'
    #[arg(long, value_name = "PATTERN", value_delimiter = ',')]
    table: Vec<String>,
    /// Only the keys that begin with this
    #[arg(long, value_name = "TEXT", requires = "table", value_parser = clap::builder::NonEmptyStringValueParser::new())]
    prefix: Option<String>,
    /// Rights on the tables: read, write, schema. Rights on the cluster: monitor, cluster, backup, users
    #[arg(long, required = true, value_name = "RIGHT", value_delimiter = ',')]
    allow: Vec<Right>,
}

impl Grants {
    fn message(&self) -> Ended<RoleInfo> {
        if let Some(right) = self.allow.iter().find(|right| right.is_for_tables() && self.table.is_empty()) {
            return Err(Stop::usage(format!("the right '{right}' needs --table; '*' means all tables")));
        }

        let grant = |tables| GrantInfo {
            tables,
            prefix: self.prefix.clone().unwrap_or_default(),
            allow: self.allow.iter().map(Right::to_string).collect(),
        };
        let tables = if self.table.is_empty() { vec!["*".into()] } else { self.table.clone() };
        Ok(RoleInfo { name: self.name.clone(), grants: tables.into_iter().map(grant).collect() })
    }
}

/// Runs a `role` subcommand.
pub async fn run(verb: Verb, global: &Global) -> Ended {
    let (request, done, name) = match verb {
        Verb::Create(role) => (AccessChange::CreateRole(role.message()?), "created", role.name),
        Verb::Grant(role) => (AccessChange::Grant(role.message()?), "changed", role.name),
        Verb::Revoke(role) => (AccessChange::Revoke(role.message()?), "changed", role.name),
        Verb::Drop { name } => (AccessChange::DropRole(name.clone()), "dropped", name),
        Verb::List => {
            let rows = all(global).await?.roles.into_iter().flat_map(|RoleInfo { name, mut grants }| {
                // A role without grants gets a row too.
                grants.resize(grants.len().max(1), GrantInfo::default());
                let row = move |grant: GrantInfo| {
                    [(*name).into(), grant.tables.into(), grant.prefix.into(), grant.allow.into()]
                };
                grants.into_iter().map(row)
            });
            return list(global, ["role", "tables", "prefix", "allow"], rows);
        }
    };
    change(global, request, &format!("{done} role {name}")).await
}
