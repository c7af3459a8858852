//! Reads the fields of one connection. Unlike those of serde, the errors repeat no value.

use std::path::{Path, PathBuf};

use reqwest::Url;
use toml::Value;
use trivet_base::types::check_table_name;

use super::secrets::SecretFiles;

/// Maximum number of tables of a connection.
const TABLES_MAX: usize = 1_000;
/// Maximum length of a text, in bytes.
const TEXT_BYTES_MAX: usize = 4_096;
/// An error repeats the name of an unknown field only up to this length.
const NAME_SHOWN_MAX: usize = 24;

/// One section of the connections file, before its fields are checked.
pub struct ConnectionFields<'a> {
    /// The fields, by name.
    pub table: toml::Table,
    /// The folder of the connections file.
    pub folder: &'a Path,
}

impl ConnectionFields<'_> {
    /// Refuses all fields except the known ones of this kind of connection.
    pub fn only(&self, kind: &str, known: &[&str]) -> Result<(), String> {
        let Some(name) = self.table.keys().find(|name| !known.contains(&name.as_str())) else { return Ok(()) };
        let is_word = name.len() <= NAME_SHOWN_MAX && name.chars().all(|c| matches!(c, 'a'..='z' | '_' | '-'));
        let shown = if is_word { format!(" `{name}`") } else { String::new() };
        Err(format!("unknown field{shown} for {kind}: use only `{}`", known.join("`, `")))
    }

    /// Reads a text that is not empty. `None` if the field is absent.
    pub fn text(&self, name: &str) -> Result<Option<&str>, String> {
        match self.table.get(name) {
            None => Ok(None),
            Some(Value::String(text)) if (1..=TEXT_BYTES_MAX).contains(&text.len()) => Ok(Some(text)),
            Some(_) => Err(format!("`{name}` must be a text in quotes, of 1 to {TEXT_BYTES_MAX} bytes")),
        }
    }

    /// Reads a path. A relative one counts from the folder of the connections file.
    pub fn path(&self, name: &str) -> Result<Option<PathBuf>, String> {
        Ok(self.text(name)?.map(|path| self.folder.join(path)))
    }

    /// The paths in all fields that name a secret. Opens no file.
    pub fn secret_files(&self) -> Result<SecretFiles, String> {
        Ok(SecretFiles {
            secret: self.path("secret_file")?,
            second_secret: self.path("second_secret_file")?,
            token: self.path("token_file")?,
            password: self.path("password_file")?,
            ca: self.path("ca_file")?,
        })
    }

    /// An optional `true` or `false`.
    pub fn flag(&self, name: &str) -> Result<Option<bool>, String> {
        let flag = |value: &Value| value.as_bool().ok_or(format!("`{name}` must be true or false, without quotes"));
        self.table.get(name).map(flag).transpose()
    }

    /// The flag `tls`, which is true by default.
    pub fn uses_tls(&self) -> Result<bool, String> {
        let uses_tls = self.flag("tls")?.unwrap_or(true);
        if !uses_tls && self.table.contains_key("ca_file") {
            return Err("`ca_file` has no effect with `tls = false`: remove one of them".into());
        }
        Ok(uses_tls)
    }

    /// An optional URL. It has no password, has a user only for a login, and uses plain HTTP only with `allow_http`.
    pub fn url(&self, name: &str) -> Result<Option<Url>, String> {
        let allows_http = self.flag("allow_http")?.unwrap_or(false);
        let Some(text) = self.text(name)? else { return Ok(None) };
        // The parser would drop line breaks, and read `file:out` as `/out`.
        let url = Url::parse(text).ok().filter(|_| text.contains("://") && !text.contains(char::is_control));
        let url = url.ok_or_else(|| format!("`{name}` is not a URL: write it like https://example.org"))?;

        let has_login = matches!(url.scheme(), "mysql" | "mariadb" | "postgres" | "postgresql" | "kafka");
        if has_login && url.password().is_some() {
            return Err(format!("`{name}` contains a password: move it to a file, and name that in `password_file`"));
        }
        if !has_login && (!url.username().is_empty() || url.password().is_some()) {
            return Err(format!("`{name}` contains a user or a password: remove them, and keep secrets in files"));
        }
        if url.scheme() == "http" && !allows_http {
            return Err(format!("`{name}` would send rows unencrypted: use https://, or add `allow_http = true`"));
        }
        Ok(Some(url))
    }

    /// Whether `tables` is absent or an empty list.
    pub fn lacks_tables(&self) -> bool {
        self.table.get("tables").is_none_or(|tables| tables.as_array().is_some_and(Vec::is_empty))
    }

    /// The tables that may use the connection.
    pub fn tables(&self) -> Result<Vec<String>, String> {
        let wrong = || format!("`tables` must list 1 to {TABLES_MAX} tables that may use it, such as [\"orders\"]");
        let list = self.table.get("tables").and_then(Value::as_array);
        let list = list.filter(|list| (1..=TABLES_MAX).contains(&list.len())).ok_or_else(wrong)?;

        let name = |value: &Value| {
            let name = value.as_str().ok_or_else(wrong)?;
            check_table_name(name).map(|()| name.to_owned()).map_err(|error| format!("`tables`: {}", error.message))
        };
        list.iter().map(name).collect()
    }
}
