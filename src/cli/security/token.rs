//! The subcommands of `trivet token`: create, renew, list, revoke.

use std::time::Duration;

use clap::Subcommand;
use trivet_base::types::show_duration_ms;
use trivet_wire::access::{AccessChange, NewToken, TokenRenewal};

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
    /// Gives a token a new secret and prints it. The old secret works for a while, so you can deploy the new one.
    #[command(after_help = "Example:\n  trivet token renew checkout --overlap 2h >checkout.token")]
    Renew {
        /// Name of the token
        name: String,
        /// How long the old secrets stay valid at most; 0s ends them at once
        #[arg(long, value_name = "DURATION", default_value = "1d", value_parser = parse_duration)]
        overlap: Duration,
        /// Lifetime of the new secret [default: that of the old one]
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
            let token = NewToken { name: name.clone(), roles: role, lasts_ms: expires.map(millis) };
            issue(global, &name, AccessChange::CreateToken(token)).await
        }
        Verb::Renew { name, overlap, expires } => {
            let overlap_ms = Some(millis(overlap));
            let renewal = TokenRenewal { name: name.clone(), lasts_ms: expires.map(millis), overlap_ms };
            let exit = issue(global, &name, AccessChange::RenewToken(renewal)).await?;
            if !overlap.is_zero() {
                let overlap = show_duration_ms(millis(overlap));
                eprintln!("note: the old secret of {name} ends within {overlap}; `trivet token list` shows when");
            }
            Ok(exit)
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

/// Makes a change that issues a secret, and prints the secret.
async fn issue(global: &Global, name: &str, request: AccessChange) -> Ended {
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

fn millis(duration: Duration) -> u64 {
    u64::try_from(duration.as_millis()).unwrap_or(u64::MAX)
}
