//! The options with which every command secures its connections and proves its identity.

use std::env;
use std::path::PathBuf;
use std::sync::OnceLock;

use sha2::{Digest, Sha256};
use trivet_wire::pem::{CA_FILE, certificates};
use trivet_wire::tls::NODE_NAME;
use trivet_wire::{AccessToken, Credentials, Tls};

use super::exit::{Ended, Stop};
use super::files;
use super::text::hex;

#[allow(missing_docs, reason = "clap would print the comment as the description of every command")]
#[derive(Clone, Debug, clap::Args)]
pub struct Identity {
    /// Certificate of the cluster's authority, or its directory; turns on TLS
    #[arg(long, global = true, env = "TRIVET_CA", hide_env_values = true, value_name = "FILE")]
    ca: Option<PathBuf>,
    /// Directory with a client or node certificate (ca.crt, tls.crt, tls.key); turns on TLS
    #[arg(
        long,
        global = true,
        env = "TRIVET_CERT",
        hide_env_values = true,
        value_name = "DIRECTORY",
        hide_short_help = true
    )]
    cert: Option<PathBuf>,
    /// File with a token [default: the variable TRIVET_TOKEN, else the certificate, else the last login]
    #[arg(long, global = true, value_name = "FILE", hide_short_help = true)]
    token_file: Option<PathBuf>,
    /// The content of that file, which may be a pipe that can be read only once.
    #[arg(skip)]
    read: OnceLock<AccessToken>,
}

impl Identity {
    /// The environment variables that hold the credentials for a cluster.
    pub const VARIABLES: [&str; 3] = ["TRIVET_CA", "TRIVET_CERT", "TRIVET_TOKEN"];

    /// The DNS name of node certificates. The variable is that of the nodes' setting `tls.name`.
    pub(crate) fn node_name() -> String {
        env::var("TRIVET_TLS_NAME").unwrap_or_else(|_| NODE_NAME.into())
    }

    /// The file with the trusted authorities.
    pub(crate) fn ca_file(&self) -> Option<PathBuf> {
        let given = self.ca.as_ref().map(|ca| if ca.is_dir() { ca.join(CA_FILE) } else { ca.clone() });
        given.or_else(|| Some(self.cert.as_ref()?.join(CA_FILE)))
    }

    /// The TLS settings of the connections; `None` without `--ca` and `--cert`.
    pub fn tls(&self) -> Ended<Option<Tls>> {
        let tls = self.ca_file().map(|ca| Tls::new(&ca, self.cert.as_deref(), &Identity::node_name()));
        tls.transpose().map_err(|error| Stop::usage(error.message))
    }

    /// The token that the calls carry: from `--token-file`, else from `TRIVET_TOKEN`, else from the last login. A
    /// certificate takes precedence over a login.
    pub fn token(&self) -> Ended<Option<AccessToken>> {
        if let Some(file) = self.token_file.as_ref().filter(|_| self.read.get().is_none()) {
            let _ = self.read.set(AccessToken::new(&files::read(file)?)?);
        }

        match (self.read.get(), env::var("TRIVET_TOKEN").unwrap_or_default()) {
            (Some(token), _) => Ok(Some(token.clone())),
            (None, text) if !text.is_empty() => Ok(Some(AccessToken::new(&text)?)),
            _ if self.cert.is_some() => Ok(None),
            _ => self.last_login(),
        }
    }

    /// TLS and token together.
    pub fn credentials(&self) -> Ended<Credentials> {
        Ok(Credentials::new(self.tls()?, self.token()?)?)
    }

    pub(crate) fn last_login(&self) -> Ended<Option<AccessToken>> {
        let Some(file) = self.login_file().ok().filter(|file| file.exists()) else { return Ok(None) };
        Ok(Some(AccessToken::new(&files::read(&file)?)?))
    }

    /// The file with the token of the last login. Its name depends on the trusted authorities, so the token is never
    /// sent to the nodes of another authority.
    pub(crate) fn login_file(&self) -> Ended<PathBuf> {
        let ca = self.ca_file().ok_or_else(|| Stop::usage("a login needs TLS: give --ca FILE"))?;
        let name = certificates(&ca)?.iter().fold(Sha256::new(), Sha256::chain_update).finalize();

        let directory = |variable| env::var_os(variable).map(PathBuf::from).filter(|path| path.is_absolute());
        let home = directory("XDG_CONFIG_HOME").or_else(|| Some(directory("HOME")?.join(".config")));
        let home = home.ok_or_else(|| Stop::error("there is no place for the token: set HOME"))?;
        Ok(home.join("trivet/logins").join(hex(&name[..16])))
    }
}
