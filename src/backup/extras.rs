//! The parts of a backup besides tables and views: rules and switches, and on request roles, users and tokens.
//!
//! Each part is one JSON file, with a checksum and encrypted like the rows. `restore/extras` restores them.

use std::collections::BTreeMap;

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use trivet_base::access::{Policy, Role, Token, User};
use trivet_base::types::{Reason, Rule};
use trivet_client::Client;

use crate::error::{BackupError, Cause, Result};
use crate::manifest::Backup;
use crate::rows::BackupReader;

/// The kind of the file with [`Rules`].
pub const RULES: &str = "rules";
/// The kind of the file with [`Access`].
pub const USERS: &str = "users";

/// Rules and switches by name, in the form that `trivet rule apply` accepts.
pub type Rules = BTreeMap<String, Rule>;

/// Roles, users and the tokens of programs, by name.
#[derive(Debug, Serialize, Deserialize)]
pub struct Access {
    /// The roles, without the built-in ones.
    pub roles: BTreeMap<String, Role>,
    /// The users, as the cluster exports them.
    pub users: BTreeMap<String, User>,
    /// The tokens of programs.
    pub tokens: BTreeMap<String, Token>,
    /// Patterns of the tables whose writes the audit log records.
    pub audited: Vec<String>,
}

/// Reads the rules from the cluster, and with `users` also [`Access`]. Returns the kind and the content of each file.
pub async fn collect(client: &Client, users: bool) -> Result<Vec<(&'static str, Vec<u8>)>> {
    let mut files = vec![(RULES, encode(&rules_of(client).await?)?.into_bytes())];
    if users {
        let exported =
            client.admin().export_access().await.map_err(|error| BackupError::from(error).about("--users"))?;
        let Policy { settings, roles, users, tokens } = exported;
        files.push((USERS, encode(&Access { roles, users, tokens, audited: settings.audited })?.into_bytes()));
    }
    Ok(files)
}

/// The rules of a cluster.
pub async fn rules_of(client: &Client) -> Result<Rules> {
    match client.admin().rules().await {
        Ok(set) => Ok(set.rules),
        // The cluster's release has no rules.
        Err(error) if error.reason == Reason::InvalidRequest => Ok(Rules::new()),
        Err(error) => Err(BackupError::from(error).about("the rules")),
    }
}

/// A part as JSON.
pub fn encode(part: &impl Serialize) -> Result<String> {
    serde_json::to_string(part).map_err(BackupError::internal)
}

/// Reads a part of a backup. `None` if the backup lacks it.
pub async fn read<T: DeserializeOwned>(reader: &BackupReader, backup: &Backup, kind: &str) -> Result<Option<T>> {
    let Some(file) = backup.manifest.extras.get(kind) else { return Ok(None) };
    serde_json::from_slice(&reader.bytes(backup, file).await?).map(Some).map_err(|error| {
        let name = &backup.name;
        let release = &backup.manifest.trivet;
        let message = format!("the {kind} of the backup {name} cannot be read ({error}): use release {release}");
        BackupError::new(Cause::Damaged, message)
    })
}
