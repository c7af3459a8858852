//! Rights, grants, and the roles that every cluster has.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::str::FromStr;
use std::sync::LazyLock;

use crate::types::{Error, IDEMPOTENCY_TABLE, LINKS_TABLE, QUOTAS_TABLE, Result, check_table_name};

/// Maximum length of a key prefix in a grant.
const PREFIX_BYTES_MAX: usize = 256;

/// The tables in which the cluster keeps its own state. Leases are data of applications, so their table is not among them.
pub(super) const OWN_TABLES: [&str; 3] = [IDEMPOTENCY_TABLE, LINKS_TABLE, QUOTAS_TABLE];
/// The name of each table in [`OWN_TABLES`] begins with this text.
pub(super) const OWN_PREFIX: &str = "trivet.";

/// The built-in role for the runner of a mirror. A cluster that does not use it can define its own role of this name.
pub(super) const MIRROR_ROLE: &str = "mirror";

/// Something that a role may allow.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, serde::Serialize, serde::Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Right {
    /// Read rows, their history and their changes.
    Read,
    /// Write and delete rows.
    Write,
    /// Create, change and drop tables and views.
    Schema,
    /// See the state of the cluster: status, metrics and console.
    Monitor,
    /// Change the cluster: shards, nodes, rules and the feature level.
    Cluster,
    /// Keep history for backups, and read the stored settings.
    Backup,
    /// Change users, roles and tokens. This right can give itself all others.
    Users,
}

impl Right {
    /// Each right once, in the order of declaration.
    pub const ALL: [Right; 7] =
        [Right::Read, Right::Write, Right::Schema, Right::Monitor, Right::Cluster, Right::Backup, Right::Users];

    /// The name in commands and messages.
    pub fn as_str(self) -> &'static str {
        match self {
            Right::Read => "read",
            Right::Write => "write",
            Right::Schema => "schema",
            Right::Monitor => "monitor",
            Right::Cluster => "cluster",
            Right::Backup => "backup",
            Right::Users => "users",
        }
    }

    /// Whether the right applies to tables. The others apply to the whole cluster.
    pub fn is_for_tables(self) -> bool {
        matches!(self, Right::Read | Right::Write | Right::Schema)
    }
}

impl fmt::Display for Right {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.as_str())
    }
}

impl FromStr for Right {
    type Err = Error;

    fn from_str(text: &str) -> Result<Right> {
        Right::ALL
            .into_iter()
            .find(|right| right.as_str() == text)
            .ok_or_else(|| Error::invalid(format!("a right is one of {}", Right::ALL.map(Right::as_str).join(", "))))
    }
}

/// Rights on some keys of some tables.
#[derive(Clone, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct Grant {
    /// The name of a table, or the beginning of names followed by `*`.
    pub tables: String,
    /// The beginning of the keys; empty for all keys.
    pub prefix: String,
    /// The rights on these keys. A valid grant has at least one.
    pub allow: BTreeSet<Right>,
}

impl Grant {
    /// Refuses a grant that would allow more or less than it seems to.
    pub(super) fn check(&self) -> Result<()> {
        check_pattern(&self.tables)?;
        if self.allow.is_empty() {
            return Err(Error::invalid("a grant needs at least one right"));
        }
        if self.prefix.len() > PREFIX_BYTES_MAX || self.prefix.chars().any(char::is_control) {
            return Err(Error::invalid(format!("a prefix is at most {PREFIX_BYTES_MAX} bytes of printable text")));
        }

        for right in &self.allow {
            if !self.prefix.is_empty() && !matches!(right, Right::Read | Right::Write) {
                return Err(Error::invalid(format!("'{right}' cannot be limited to a prefix: grant it separately")));
            }
            if self.tables != "*" && !right.is_for_tables() {
                return Err(Error::invalid(format!("'{right}' cannot be limited to tables: grant it separately")));
            }
        }
        Ok(())
    }
}

/// Whether a pattern covers the name of a table.
pub fn matches(pattern: &str, table: &str) -> bool {
    pattern.strip_suffix('*').map_or(pattern == table, |beginning| table.starts_with(beginning))
}

pub(super) fn check_pattern(pattern: &str) -> Result<()> {
    if pattern == "*" || check_table_name(pattern.strip_suffix('*').unwrap_or(pattern)).is_ok() {
        return Ok(());
    }
    Err(Error::invalid("a table pattern is the name of a table, the beginning of a name followed by '*', or '*'"))
}

/// The built-in role of backup jobs. Besides its rights, it may export roles, users and tokens.
pub(super) const BACKUP_ROLE: &str = "backup";

/// The roles that every cluster has, each with its only grant.
pub fn built_in_roles() -> &'static BTreeMap<&'static str, Grant> {
    static ROLES: LazyLock<BTreeMap<&str, Grant>> = LazyLock::new(|| {
        let grant = |allow: &[Right]| Grant {
            tables: "*".into(),
            prefix: String::new(),
            allow: allow.iter().copied().collect(),
        };
        BTreeMap::from([
            ("admin", grant(&Right::ALL)),
            ("operator", grant(&[Right::Monitor, Right::Cluster])),
            ("viewer", grant(&[Right::Monitor])),
            (BACKUP_ROLE, grant(&[Right::Read, Right::Backup])),
            (MIRROR_ROLE, grant(&[Right::Read, Right::Write, Right::Schema, Right::Monitor, Right::Backup])),
        ])
    });
    &ROLES
}
