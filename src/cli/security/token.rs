//! The subcommands of `trivet token`: create, list, revoke.

use std::time::Duration;

use clap::Subcommand;
use trivet_wire::access::{AccessChange, NewToken};

use super::{all, change, list};
use crate::common::exit::{Ended, Exit, Stop};
use crate::common::global::Global;
use crate::common::time::{parse_duration, show_time_ms};

/// Manages the tokens of programs.
#[derive(Clone, Debug, Subcommand)]
pub enum Verb {
    /// Creates a token and prints it. The cluster stores only its hash, so it cannot be shown again.
    #[command(after_help = "Example:\n  trivet token create checkout --role shop --expires 90d >checkout.token")]
    Create {
        /// Name of the token
        name: String,
        /// Roles of the token
        #[arg(long, required = true, value_name = "ROLE", value_delimiter = ',')]
        role: Vec<String>,
        /// Lifetime [default: until it is revoked]
        #[arg(long, value_name = "DURATION", value_parser = parse_duration)]
        expires: Option<Duration>,
    },
    /// Lists the tokens of programs and of logins.
    #[command(after_help = "Example:\n  trivet token list")]
    List,
    /// Revokes a token. It stops working at once, also on open connections.
    #[command(after_help = "Example:\n  trivet token revoke checkout")]
    Revoke {
        /// Name of the token
        name: String,
    },
}

/// Runs a `token` subcommand.
pub async fn run(verb: Verb, global: &Global) -> Ended {
    match verb {
        Verb::Create { name, role, expires } => {
            let lasts_ms = expires.map(|lasts| u64::try_from(lasts.as_millis()).unwrap_or(u64::MAX));
            let request = AccessChange::CreateToken(NewToken { name: name.clone(), roles: role, lasts_ms });
            let issued = global.connect().await?.admin().change_access(request).await?;
            let issued = issued.ok_or_else(|| Stop::error("the node has sent no token: revoke it and try again"))?;

            if global.json() {
                let expires = issued.expires_ms.map(show_time_ms);
                say!("{}", serde_json::json!({ "name": name, "token": issued.token, "expires": expires }));
            } else {
                say!("{}", issued.token);
            }
            Ok(Exit::Ok)
        }
        Verb::Revoke { name } => {
            change(global, AccessChange::RevokeToken(name.clone()), &format!("revoked token {name}")).await
        }
        Verb::List => {
            let rows = all(global).await?.tokens.into_iter().map(|token| {
                let created = show_time_ms(token.created_ms);
                let expires = token.expires_ms.map(show_time_ms);
                [token.name.into(), token.roles.into(), token.user.into(), created.into(), expires.into()]
            });
            list(global, ["name", "roles", "user", "created", "expires"], rows)
        }
    }
}
