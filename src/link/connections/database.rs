//! The settings of a connection to MySQL, MariaDB or PostgreSQL.

use percent_encoding::percent_decode_str;
use reqwest::Url;

use super::fields::ConnectionFields;
use super::secrets::SecretFiles;

/// The settings of a database server.
#[derive(Clone, PartialEq, Eq)]
pub struct Database {
    /// The name or the address of the host, without brackets.
    pub host: String,
    /// The port in the URL, or else the default port of the database system.
    pub port: u16,
    /// The name for the login, percent-decoded.
    pub user: String,
    /// The database in the URL.
    pub name: Option<String>,
    /// Whether the connection requires TLS. Otherwise it uses none.
    pub uses_tls: bool,
    /// The field `verify_name`. See [`Database::trust`] for its default.
    pub verifies_name: Option<bool>,
    /// The password, and the trusted authorities.
    pub files: SecretFiles,
}

impl Database {
    pub(super) fn parse(url: &Url, port_default: u16, fields: &ConnectionFields<'_>) -> Result<Database, String> {
        fields.only("a database", &["url", "tables", "password_file", "ca_file", "tls", "verify_name"])?;

        let wrong =
            || format!("write `url` like {}://USER@HOST:{port_default}/DATABASE, without options", url.scheme());
        let decoded = |text| percent_decode_str(text).decode_utf8().map(String::from).map_err(|_| wrong());
        let host = url.host_str().unwrap_or_default().trim_matches(['[', ']']).to_owned();
        let user = decoded(url.username())?;
        let name = decoded(url.path().trim_start_matches('/'))?;
        if host.is_empty() || user.is_empty() || url.query().is_some() || url.fragment().is_some() {
            return Err(wrong());
        }

        let uses_tls = fields.uses_tls()?;
        let files = fields.secret_files()?;
        let verifies_name = fields.flag("verify_name")?;
        if verifies_name.is_some() && files.ca.is_none() {
            return Err("`verify_name` is only for a private authority: set `ca_file`, or remove it".into());
        }

        let port = url.port().unwrap_or(port_default);
        let name = Some(name).filter(|name| !name.is_empty());
        Ok(Database { host, port, user, name, uses_tls, verifies_name, files })
    }
}
