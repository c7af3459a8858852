//! The definition of a link. One of its ends is a table of Trivet: a *source link* feeds it, and a *sink* sends its rows.
//! A link from a database can feed several tables. Each is a *part*, which has the form of a link with one table.

use std::collections::BTreeMap;
use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::SourceTable;
use crate::types::{Result, parse_duration};

/// The default of `to.interval`.
const INTERVAL_DEFAULT: Duration = Duration::from_secs(60);
/// The default of `max_lag`.
const LAG_DEFAULT: Duration = Duration::from_secs(300);
/// The default of `from.sweep_every`.
const SWEEP_EVERY_DEFAULT: Duration = Duration::from_secs(86_400);

/// The definition of a link, as an operator writes it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Link {
    /// Where the rows come from.
    pub from: LinkSource,
    /// Where the rows go, unless the link has `tables`.
    #[serde(default, skip_serializing_if = "LinkTarget::is_empty")]
    pub to: LinkTarget,
    /// For a link from a database that feeds several tables: the source of each one, by its name in Trivet.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub tables: BTreeMap<String, LinkedTable>,
    /// What the link does with a row that it cannot copy.
    #[serde(default)]
    pub on_bad_row: OnBadRow,
    /// The lag above which the cluster reports a problem, such as "5m".
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub max_lag: Option<String>,
}

/// One of the tables that a link feeds from a database.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, expecting = "a table such as { from = \"shop.orders\", key = \"{id}\" }")]
#[non_exhaustive]
pub struct LinkedTable {
    /// The tables of the database, as in [`LinkSource::tables`].
    pub from: String,
    /// As [`LinkTarget::key`].
    pub key: String,
    /// As [`LinkTarget::exclude`].
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub exclude: Vec<String>,
    /// The only columns that the documents have, besides those of the key. Empty: all that are not excluded.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub include: Vec<String>,
}

impl LinkedTable {
    /// A table with all columns of its source.
    pub fn new(from: impl Into<String>, key: impl Into<String>) -> LinkedTable {
        LinkedTable { from: from.into(), key: key.into(), exclude: Vec::new(), include: Vec::new() }
    }
}

/// Where a link reads: the section `[from]` of its file.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, expecting = "a table such as { table = \"orders\" }")]
pub struct LinkSource {
    /// For a sink: the name of Trivet's table. Otherwise empty.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub table: String,
    /// For a source link: the names of connections of the runners.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub connections: Vec<String>,
    /// For databases: the tables, such as `shop.orders_{0..63}`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub tables: Option<String>,
    /// For Kafka: the topic.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub topic: Option<String>,
    /// For Kafka: the format of the records. `None`: JSON.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub format: Option<TopicFormat>,
    /// For Kafka records without a schema: the types of columns, such as `decimal(2)`.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub types: BTreeMap<String, String>,
    /// For MySQL. It has no effect, because every link applies the cascades of foreign keys.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cascades: Option<Cascades>,
    /// For PostgreSQL: the publication that contains the tables.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub publication: Option<String>,
    /// For databases: the time between repairing sweeps, such as "24h".
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sweep_every: Option<String>,
}

/// The format of the records of a topic.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum TopicFormat {
    /// The value is the document, and null deletes it.
    #[default]
    Json,
    /// The value is a change event of Debezium.
    Debezium,
}

/// How a link finds the rows that a cascading foreign key has changed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Cascades {
    /// The next sweep repairs them.
    Sweep,
}

/// Where a link writes: the section `[to]` of its file.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, expecting = "a table such as { connection = \"search\" }")]
pub struct LinkTarget {
    /// For a sink: the name of a connection of the runners. Otherwise empty.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub connection: String,
    /// For files and S3: the folder below the connection's directory. `None`: the name of the link.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub path: Option<String>,
    /// For files and S3: how long a file collects records, such as "60s".
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub interval: Option<String>,
    /// For a source link: the name of Trivet's table. For a sink into a database: `schema.name`. Otherwise empty.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub table: String,
    /// The template that relates Trivet's keys to columns, such as `{order_id}`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub key: Option<String>,
    /// The columns or fields that the link does not copy.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub exclude: Vec<String>,
    /// For a sink into Kafka: the topic.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub topic: Option<String>,
    /// For a webhook or a database as the target: the most rows in one request or transaction.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub batch_rows: Option<u32>,
}

impl LinkTarget {
    fn is_empty(&self) -> bool {
        *self == LinkTarget::default()
    }
}

/// What a link does with a row that it cannot copy.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum OnBadRow {
    /// Record a dead letter, and continue.
    #[default]
    Record,
    /// Record a dead letter, and stop until an operator resumes the link.
    Stop,
}

impl Link {
    /// Whether the link feeds its table from another system.
    pub fn is_source(&self) -> bool {
        !self.from.connections.is_empty()
    }

    /// The name of Trivet's table, or the first of [`Link::table_names`].
    pub fn table(&self) -> &str {
        let single = if self.is_source() { &self.to.table } else { &self.from.table };
        self.tables.keys().next().unwrap_or(single)
    }

    /// The names of all of Trivet's tables. There is at least one.
    pub fn table_names(&self) -> impl Iterator<Item = &str> + Clone {
        std::iter::once(self.table()).chain(self.tables.keys().skip(1).map(String::as_str))
    }

    /// For each of [`Link::table_names`], the link that has only this table. It lacks [`LinkedTable::include`].
    pub fn parts(&self) -> Vec<Link> {
        let Link { from, to, tables, on_bad_row, max_lag } = self;
        let part = |(name, table): (&String, &LinkedTable)| Link {
            from: LinkSource { tables: Some(table.from.clone()), ..from.clone() },
            to: LinkTarget {
                table: name.clone(),
                key: Some(table.key.clone()),
                exclude: table.exclude.clone(),
                ..to.clone()
            },
            tables: BTreeMap::new(),
            on_bad_row: *on_bad_row,
            max_lag: max_lag.clone(),
        };
        if tables.is_empty() { vec![self.clone()] } else { tables.iter().map(part).collect() }
    }

    /// The names of the connections. There is at least one.
    pub fn connections(&self) -> &[String] {
        if self.is_source() { &self.from.connections } else { std::slice::from_ref(&self.to.connection) }
    }

    /// The tables of the database at the other end, as the definition or its first part names them. `None` for other
    /// systems.
    pub fn sql_tables(&self) -> Option<&str> {
        match self.tables.values().next() {
            Some(first) => Some(&first.from),
            None if self.is_source() => self.from.tables.as_deref(),
            None => Some(&*self.to.table).filter(|it| !it.is_empty()),
        }
    }

    /// The topic at the other end. `None` for other systems.
    pub fn topic(&self) -> Option<&str> {
        self.from.topic.as_deref().or(self.to.topic.as_deref())
    }

    /// The source and the target for people to read, such as `db0,db1/shop.orders_{0..63}` and `orders`.
    pub fn ends(&self) -> [String; 2] {
        if self.tables.len() > 1 {
            return [self.connections().join(","), format!("{} tables", self.tables.len())];
        }

        let object = self.sql_tables().or(self.topic()).map(|name| format!("/{name}")).unwrap_or_default();
        let own = self.table().to_owned();
        let other = self.connections().join(",") + &object;
        if self.is_source() { [other, own] } else { [own, other] }
    }

    /// The tables that `from.tables` stands for, or those of all parts in their order. Empty for other links.
    ///
    /// Errors: `INVALID_REQUEST`.
    pub fn source_tables(&self) -> Result<Vec<SourceTable>> {
        let patterns = self.from.tables.iter().chain(self.tables.values().map(|table| &table.from));
        SourceTable::expand_all(patterns.map(String::as_str), self.connections().len())
    }

    /// Whether `to.exclude` names this column, in any case.
    pub fn excludes(&self, column: &str) -> bool {
        self.to.exclude.iter().any(|excluded| equal_in_any_case(excluded, column))
    }

    /// The time between repairing sweeps.
    pub fn sweep_every(&self) -> Duration {
        duration_of(self.from.sweep_every.as_deref()).unwrap_or(SWEEP_EVERY_DEFAULT)
    }

    /// The folder of the files of the link with this name.
    pub fn path<'a>(&'a self, name: &'a str) -> &'a str {
        self.to.path.as_deref().unwrap_or(name)
    }

    /// How long a file collects records.
    pub fn interval(&self) -> Duration {
        duration_of(self.to.interval.as_deref()).unwrap_or(INTERVAL_DEFAULT)
    }

    /// The lag above which the cluster reports a problem. The default allows for `to.interval`.
    pub fn max_lag(&self) -> Duration {
        duration_of(self.max_lag.as_deref()).unwrap_or_else(|| LAG_DEFAULT.max(2 * self.interval()))
    }
}

fn duration_of(text: Option<&str>) -> Option<Duration> {
    parse_duration(text?).ok()
}

fn equal_in_any_case(one: &str, other: &str) -> bool {
    one.chars().flat_map(char::to_lowercase).eq(other.chars().flat_map(char::to_lowercase))
}
