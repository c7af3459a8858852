//! Reads the fields of one connection. Unlike those of serde, the errors repeat no value.

use std::path::{Path, PathBuf};

use reqwest::Url;
use toml::Value;
use trivet_base::types::check_table_name;

/// Maximum number of tables of a connection.
const TABLES_MAX: usize = 1_000;
/// Maximum length of a text, in bytes.
const TEXT_BYTES_MAX: usize = 4_096;
/// An error repeats the name of an unknown field only up to this length.
const NAME_SHOWN_MAX: usize = 24;

/// The fields of one connection.
pub struct Fields<'a> {
    /// The fields, by name.
    pub table: toml::Table,
    /// The folder of the connections file.
    pub folder: &'a Path,
}

impl Fields<'_> {
    /// Refuses all fields except the known ones of this kind of connection.
    pub fn only(&self, kind: &str, known: &[&str]) -> Result<(), String> {
        let Some(name) = self.table.keys().find(|name| !known.contains(&name.as_str())) else { return Ok(()) };
        let is_word = name.len() <= NAME_SHOWN_MAX && name.chars().all(|c| matches!(c, 'a'..='z' | '_' | '-'));
        let shown = if is_word { format!(" `{name}`") } else { String::new() };
        Err(format!("unknown field{shown} for {kind}: use only `{}`", known.join("`, `")))
    }

    /// An optional text.
    pub fn text(&self, name: &str) -> Result<Option<&str>, String> {
        match self.table.get(name) {
            None => Ok(None),
            Some(Value::String(text)) if (1..=TEXT_BYTES_MAX).contains(&text.len()) => Ok(Some(text)),
            Some(_) => Err(format!("`{name}` must be a text in quotes, of 1 to {TEXT_BYTES_MAX} bytes")),
        }
    }

    /// An optional path.
    pub fn path(&self, name: &str) -> Result<Option<PathBuf>, String> {
        Ok(self.text(name)?.map(|path| self.folder.join(path)))
    }

    /// An optional URL. It has no user and no password, and uses plain HTTP only with `allow_http`.
    pub fn url(&self, name: &str) -> Result<Option<Url>, String> {
        let allows_http = self.table.get("allow_http").map_or(Some(false), Value::as_bool);
        let allows_http = allows_http.ok_or("`allow_http` must be true or false, without quotes")?;
        let Some(text) = self.text(name)? else { return Ok(None) };
        // The parser would drop line breaks, and read `file:out` as `/out`.
        let url = Url::parse(text).ok().filter(|_| text.contains("://") && !text.contains(char::is_control));
        let url = url.ok_or_else(|| format!("`{name}` is not a URL: write it like https://example.org"))?;
        if !url.username().is_empty() || url.password().is_some() {
            return Err(format!("`{name}` contains a user or a password: remove them, and keep secrets in files"));
        }
        if url.scheme() == "http" && !allows_http {
            return Err(format!("`{name}` would send rows unencrypted: use https://, or add `allow_http = true`"));
        }
        Ok(Some(url))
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
