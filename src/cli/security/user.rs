//! The subcommands of `trivet user`: create, alter, list, drop.

use std::path::PathBuf;

use clap::{ArgGroup, Subcommand};
use trivet_wire::access::{AccessChange, UserChange};

use super::{all, change, list};
use crate::common::exit::Ended;
use crate::common::files::new_password;
use crate::common::global::Global;

/// Manages people with passwords, and programs with client certificates.
#[derive(Clone, Debug, Subcommand)]
pub enum Verb {
    /// Creates a user, and asks for the password.
    #[command(
        after_help = "Examples:\n  trivet user create ana --role operator\n  trivet user create checkout --role shop --no-password"
    )]
    Create {
        /// Name of the user
        name: String,
        /// Roles of the user
        #[arg(long, required = true, value_name = "ROLE", value_delimiter = ',')]
        role: Vec<String>,
        /// Read the password from this file; '-' reads the standard input
        #[arg(long, value_name = "FILE")]
        password_file: Option<PathBuf>,
        /// The user has only a client certificate (`trivet cert client`)
        #[arg(long, conflicts_with = "password_file")]
        no_password: bool,
    },
    /// Replaces the roles or the password of a user. A new password ends the user's logins.
    #[command(
        after_help = "Examples:\n  trivet user alter ana --role operator,shop\n  trivet user alter ana --password"
    )]
    #[command(group = ArgGroup::new("change").required(true).multiple(true))]
    Alter {
        /// Name of the user
        name: String,
        /// All roles of the user from now on
        #[arg(long, group = "change", value_name = "ROLE", value_delimiter = ',')]
        role: Vec<String>,
        /// Ask for a new password
        #[arg(long, group = "change")]
        password: bool,
        /// Read a new password from this file; '-' reads the standard input
        #[arg(long, group = "change", value_name = "FILE")]
        password_file: Option<PathBuf>,
    },
    /// Lists the users.
    #[command(after_help = "Example:\n  trivet user list")]
    List,
    /// Drops a user. Its logins and certificates stop working at once.
    #[command(after_help = "Example:\n  trivet user drop ana")]
    Drop {
        /// Name of the user
        name: String,
    },
}

/// Runs a `user` subcommand.
pub async fn run(verb: Verb, global: &Global) -> Ended {
    let user = |name: &str, roles, asks: bool, file: Option<PathBuf>| {
        let password = (asks || file.is_some()).then(|| new_password(file.as_deref())).transpose();
        password.map(|password| UserChange { name: name.into(), roles, password })
    };

    let (request, done, name) = match verb {
        Verb::Create { name, role, password_file, no_password } => {
            (AccessChange::CreateUser(user(&name, role, !no_password, password_file)?), "created", name)
        }
        Verb::Alter { name, role, password, password_file } => {
            (AccessChange::AlterUser(user(&name, role, password, password_file)?), "changed", name)
        }
        Verb::Drop { name } => (AccessChange::DropUser(name.clone()), "dropped", name),
        Verb::List => {
            let users = all(global).await?.users.into_iter();
            let rows = users.map(|user| [user.name.into(), user.roles.into(), user.has_password.into()]);
            return list(global, ["name", "roles", "password"], rows);
        }
    };
    change(global, request, &format!("{done} user {name}")).await
}
