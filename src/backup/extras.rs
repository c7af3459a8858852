//! The parts of a backup besides tables and views: rules and switches, roles, users and tokens, settings, and links.
//!
//! Each part is one JSON file, with a checksum and encrypted like the rows. `restore/extras` restores them.

use std::collections::BTreeMap;

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use trivet_base::access::{Need, Policy, Role, Token, User};
use trivet_base::types::{ConnectionKind, Error, Link, LinkReport, Reason, Rule};
use trivet_client::Client;

use crate::error::{BackupError, Cause, Result};
use crate::manifest::Backup;
use crate::rows::BackupReader;
use crate::take::BackupOptions;

/// The kind of the file with [`Rules`].
pub const RULES: &str = "rules";
/// The kind of the file with [`Access`].
pub const USERS: &str = "users";
/// The kind of the file with [`Settings`].
pub const SETTINGS: &str = "settings";
/// The kind of the file with [`Links`].
pub const LINKS: &str = "links";
/// The kind under which a backup records that its caller could not see all tables.
pub const TABLES: &str = "tables";

/// The values that the cluster stores, by configuration key.
pub type Settings = BTreeMap<String, String>;
/// Links by name.
pub type Links = BTreeMap<String, SavedLink>;

/// A link without its position, which is useless for a restored table.
#[derive(Debug, Serialize, Deserialize)]
pub struct SavedLink {
    /// The definition.
    pub link: Link,
    /// The kind of its connections, if known.
    pub kind: Option<ConnectionKind>,
}

/// Rules and switches by name, in the form that `trivet rule apply` accepts.
pub type Rules = BTreeMap<String, Rule>;

/// Roles, users and the tokens of programs, by name.
#[derive(Debug, Default, PartialEq, Serialize, Deserialize)]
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

/// The parts that a backup has read from its cluster.
#[derive(Default)]
pub struct Collected {
    /// The kind and the content of each file.
    pub files: Vec<(&'static str, Vec<u8>)>,
    /// The kinds that could not be read, each with the cause.
    pub lacks: BTreeMap<String, String>,
}

impl Collected {
    fn add(&mut self, kind: &'static str, part: Result<impl Serialize, Error>) -> Result<()> {
        match part {
            Ok(part) => self.files.push((kind, encode(&part)?.into_bytes())),
            Err(error) => self.lack(kind, error.message),
        }
        Ok(())
    }

    fn lack(&mut self, kind: &str, why: String) {
        self.lacks.insert(kind.to_owned(), why);
    }
}

/// The words for a kind in messages.
pub fn title(kind: &str) -> &str {
    match kind {
        USERS => "the roles, users and tokens",
        SETTINGS => "the settings",
        LINKS => "the links",
        TABLES => "the tables that its caller could not see",
        other => other,
    }
}

/// Reads the parts from the cluster. The rows matter most, so a part that cannot be read is only recorded as lacking.
/// A backup of selected tables has the rules, and on request the users.
pub async fn collect(client: &Client, options: &BackupOptions, is_catalog_silent: bool) -> Result<Collected> {
    let admin = client.admin();
    let mut parts = Collected::default();
    parts.add(RULES, Ok(rules_of(client).await?))?;
    if options.users {
        let access = access_of(client).await.map_err(|error| BackupError::from(error).about("--users"))?;
        parts.add(USERS, Ok(access))?;
    }
    if !options.tables.is_empty() {
        return Ok(parts);
    }

    if let Err(error) = admin.rights().await?.require(Need::See("*")) {
        parts.lack(TABLES, error.message);
    }
    if is_catalog_silent {
        for kind in [USERS, SETTINGS, LINKS].into_iter().filter(|kind| *kind != USERS || !options.users) {
            parts.lack(kind, "the catalog did not answer".to_owned());
        }
        return Ok(parts);
    }

    if !options.users {
        parts.add(USERS, or_empty(access_of(client).await))?;
    }
    parts.add(SETTINGS, or_empty(admin.stored_settings().await))?;

    let saved = |report: LinkReport| (report.name, SavedLink { link: report.row.link, kind: report.row.kind });
    parts.add(LINKS, admin.links().await.map(|reports| reports.into_iter().map(saved).collect::<Links>()))?;
    Ok(parts)
}

/// An empty part if the cluster cannot have it, such as users without TLS.
fn or_empty<T: Default>(part: Result<T, Error>) -> Result<T, Error> {
    part.or_else(|error| if error.reason == Reason::InvalidRequest { Ok(T::default()) } else { Err(error) })
}

async fn access_of(client: &Client) -> Result<Access, Error> {
    let Policy { settings, roles, users, tokens } = client.admin().export_access().await?;
    Ok(Access { roles, users, tokens, audited: settings.audited })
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
