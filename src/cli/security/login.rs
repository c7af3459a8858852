//! `trivet login` and `trivet logout`.

use std::path::PathBuf;

use trivet_client::{self as client, Client, Options};
use trivet_wire::access::LoginRequest;

use super::report;
use crate::common::exit::{Ended, Stop};
use crate::common::global::Global;
use crate::common::{files, time};

/// Asks for a password, and stores a token that the next commands use for twelve hours.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "Example:\n  export TRIVET_CA=tls/ca.crt\n  trivet login ana")]
pub struct Login {
    /// Name of the user
    user: String,
    /// Read the password from this file; '-' reads the standard input
    #[arg(long, value_name = "FILE")]
    password_file: Option<PathBuf>,
    /// Also change the password: ask for the new one, or read it from this file
    #[arg(long, value_name = "FILE", require_equals = true)]
    new_password: Option<Option<PathBuf>>,
}

/// Revokes and removes the token of the last login.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "Example:\n  trivet logout")]
pub struct Logout {}

/// Runs `trivet login`.
pub async fn login(Login { user, password_file, new_password }: Login, global: &Global) -> Ended {
    let tls = global.identity.tls()?.ok_or_else(|| Stop::usage("a login needs TLS: give --ca FILE"))?;
    let file = global.identity.login_file()?;
    let password = files::password(password_file.as_deref(), "Password: ")?;
    let new_password = new_password.map(|file| files::new_password(file.as_deref())).transpose()?;

    let request = LoginRequest { user: user.clone(), password, new_password };
    let issued = client::login(&global.endpoints, tls, request, global.deadline).await?;
    files::write(&file, &issued.token, files::PRIVATE)?;

    if global.identity.token()? != global.identity.last_login()? {
        eprintln!("trivet: commands use this login only without TRIVET_TOKEN, TRIVET_CERT, --token-file and --cert");
    }
    report(global, &format!("{user} is logged in until {}", time::show_time_ms(issued.expires_ms.unwrap_or_default())))
}

/// Runs `trivet logout`.
pub async fn logout(global: &Global) -> Ended {
    let file = global.identity.login_file()?;
    let token = global.identity.last_login()?;
    if token.is_none() {
        return report(global, "no user is logged in");
    }

    // Remove the token first, so that it leaves this machine even if the cluster is unavailable.
    std::fs::remove_file(file)?;
    let options = Options { tls: global.identity.tls()?, token, deadline: global.deadline, ..Options::default() };
    let revoked = async { Client::connect(&global.endpoints, options).await?.admin().logout().await };
    revoked.await.map_err(|error| Stop::from(error).about("the token was only removed from this machine"))?;
    report(global, "logged out")
}
