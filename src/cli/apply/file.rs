//! Reads the file of `trivet apply`, and makes all checks that need no cluster.
//!
//! Views, rules, links and roles are checked by the same code as on the nodes. Each name keeps its place in the text, so
//! that later errors can name their line too.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Display;

use serde::Deserialize;
use serde_json::{Map, Value};
use toml::Spanned;
use toml::de::{DeTable, DeValue};
use trivet_base::access::{Grant, Policy, PolicyChange, Right};
use trivet_base::catalog::change::{LocalityChange, REPLICATION_DEFAULT, REPLICATION_MAX, SYSTEM_TABLE};
use trivet_base::types::{Error, Limits, Link, Result, Rule, check_table_name};
use trivet_projection::{Definition, OwnerPath};
use trivet_wire::admin::{HISTORY_MS_DEFAULT, NewTable};
use trivet_wire::proto::v1;

use super::exact::ExactJson;
use crate::common::time::{parse_duration, parse_time_ms};
use crate::edit::parse_ttl;
use crate::link::explain_toml;

/// Maximum number of rows. Each is a step of its own.
const ROWS_MAX: usize = 100;

/// The name of an object, with its place in the file.
pub type Name = Spanned<String>;

/// The checked content of a file.
#[derive(Default)]
pub struct ApplyFile {
    text: String,
    /// The values as text, by dotted key.
    pub settings: BTreeMap<Name, String>,
    pub tables: BTreeMap<Name, DeclaredTable>,
    pub views: BTreeMap<Name, DeclaredView>,
    pub roles: BTreeMap<Name, Vec<Grant>>,
    pub links: BTreeMap<Name, Link>,
    pub rules: BTreeMap<Name, DeclaredRule>,
    pub rows: Vec<DeclaredRow>,
}

pub struct DeclaredTable {
    pub new: NewTable,
    pub ttl_ms: Option<u64>,
    /// A field that the file omits stays as it is, so a file from before owners removes none.
    pub locality: LocalityChange,
}

#[derive(Clone)]
pub struct DeclaredView {
    pub definition: Definition,
    pub replication: u32,
    pub history_ms: u64,
}

pub struct DeclaredRule {
    pub rule: Rule,
    /// Whether the file states the share.
    pub has_share: bool,
    /// The text of `until`, if it is a duration.
    pub lasts: Option<String>,
}

#[derive(Clone)]
pub struct DeclaredRow {
    pub table: Name,
    pub key: String,
    value: ExactJson,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields, expecting = "a section [[rows]]")]
struct RowFields {
    table: Name,
    key: String,
    /// Only required here. Its numbers are rounded, so a row takes its value from the syntax tree.
    #[serde(rename = "value")]
    _rounded: toml::Value,
}

#[derive(Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
struct Sections {
    settings: BTreeMap<Name, toml::Value>,
    tables: BTreeMap<Name, TableFields>,
    views: BTreeMap<Name, toml::Table>,
    roles: BTreeMap<Name, RoleFields>,
    links: BTreeMap<Name, Link>,
    rules: BTreeMap<Name, toml::Table>,
    rows: Vec<RowFields>,
}

#[derive(Default, Deserialize)]
#[serde(default, deny_unknown_fields, expecting = "a section such as [tables.orders]")]
struct TableFields {
    partitioning: Partitioning,
    group_delimiter: Option<String>,
    shards: Option<u32>,
    split: Vec<String>,
    replication: Option<i64>,
    history: Option<String>,
    ttl: Option<String>,
    read_replicas: u32,
    read_replica_zone: Option<String>,
    beside: Option<String>,
    owner: Option<String>,
}

#[derive(Default, Deserialize)]
#[serde(rename_all = "lowercase")]
enum Partitioning {
    #[default]
    Hash,
    Range,
}

/// A role, in the form that the file and the canonical definition share.
#[derive(Deserialize)]
#[serde(deny_unknown_fields, expecting = "a section such as [roles.shop]")]
pub struct RoleFields {
    grants: Vec<GrantFields>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields, expecting = "a grant such as { tables = \"orders\", allow = [\"read\"] }")]
struct GrantFields {
    tables: String,
    #[serde(default)]
    prefix: String,
    allow: BTreeSet<Right>,
}

impl RoleFields {
    pub fn grants(self) -> Vec<Grant> {
        self.grants.into_iter().map(|GrantFields { tables, prefix, allow }| Grant { tables, prefix, allow }).collect()
    }
}

impl DeclaredRow {
    /// The value to store: a string as it is, and anything else as JSON.
    pub fn text(&self) -> String {
        self.value.as_str().map_or_else(|| self.value.to_json(), str::to_owned)
    }

    /// Whether a stored value equals this one. The spacing of JSON and the order of its fields do not matter.
    pub fn equals(&self, stored: &[u8]) -> bool {
        let is_json = self.value.as_str().is_none();
        self.text().as_bytes() == stored || (is_json && ExactJson::parse(stored).is_some_and(|it| it == self.value))
    }
}

impl ApplyFile {
    /// Reads a file. `now_ms` is the time at which `until = "2h"` begins.
    pub fn parse(text: &str, now_ms: u64) -> Result<ApplyFile, String> {
        // A string of several lines must not depend on the system that saved the file.
        let text = text.replace("\r\n", "\n");
        let read: Sections = toml::from_str(&text).map_err(|error| explain_toml(&text, &error))?;

        let mut file = ApplyFile { text, ..ApplyFile::default() };
        file.tables = file.each(read.tables, named("table", table))?;
        file.views = file.each(read.views, named("view", view))?;
        file.roles = file.each(read.roles, named("role", role))?;
        file.links = file.each(read.links, |name, link| link.check(name).map(|()| link))?;
        file.rules = file.each(read.rules, |name, fields| rule(name, fields, now_ms))?;
        read.settings.into_iter().try_for_each(|(key, value)| file.add_setting(key, value))?;

        if let Some(name) = file.views.keys().find(|name| file.tables.contains_key(*name)) {
            return Err(file.at(name, format!("{name} is both a table and a view: rename one")));
        }
        file.rows = file.read_rows(read.rows)?;
        Ok(file)
    }

    /// Puts the line of a name in front of a message.
    pub fn at(&self, name: &Name, message: impl Display) -> String {
        let line = 1 + self.text.get(..name.span().start).unwrap_or_default().matches('\n').count();
        format!("line {line}: {message}")
    }

    /// Whether the file declares nothing.
    pub fn is_empty(&self) -> bool {
        let ApplyFile { settings, tables, views, roles, links, rules, rows, .. } = self;
        settings.len() + tables.len() + views.len() + roles.len() + links.len() + rules.len() + rows.len() == 0
    }

    fn each<A, B>(
        &self,
        all: BTreeMap<Name, A>,
        read: impl Fn(&str, A) -> Result<B>,
    ) -> Result<BTreeMap<Name, B>, String> {
        let one = |(name, fields): (Name, A)| match read(name.get_ref(), fields) {
            Ok(object) => Ok((name, object)),
            Err(error) => Err(self.at(&name, error.message)),
        };
        all.into_iter().map(one).collect()
    }

    fn add_setting(&mut self, key: Name, value: toml::Value) -> Result<(), String> {
        let toml::Value::Table(inner) = value else {
            return match self.settings.insert(key.clone(), text_of(&value)) {
                Some(_) => Err(self.at(&key, format!("the setting {key} occurs twice: remove one"))),
                None => Ok(()),
            };
        };
        inner.into_iter().try_for_each(|(part, value)| {
            // Only the first part of a dotted key has a place. The other parts follow it.
            let start = key.span().start;
            let at = start + self.text.get(start..).and_then(|rest| rest.find(&part)).unwrap_or(0);
            self.add_setting(Name::new(at..at, format!("{key}.{part}")), value)
        })
    }

    fn read_rows(&self, written: Vec<RowFields>) -> Result<Vec<DeclaredRow>, String> {
        let tree = DeTable::parse(&self.text).map_err(|error| explain_toml(&self.text, &error))?;
        let tree = DeValue::Table(tree.into_inner());
        let value_of = |index: usize| {
            let row = tree.get("rows")?.get_ref().get(index)?.get_ref();
            // serde also reads a row from a list of its three fields.
            ExactJson::from_toml(row.get("value").or(row.get(2))?.get_ref())
        };

        let mut rows: Vec<DeclaredRow> = Vec::new();
        for (index, RowFields { table, key, .. }) in written.into_iter().enumerate() {
            let why = if index >= ROWS_MAX {
                format!("a file has at most {ROWS_MAX} rows: use `trivet import` for more")
            } else if rows.iter().any(|row| row.table == table && row.key == key) {
                format!("the row {key} of {table} occurs twice: remove one")
            } else if let Some(value) = value_of(index) {
                rows.push(DeclaredRow { table, key, value });
                continue;
            } else {
                "JSON has no `nan` or `inf`: write a number".to_owned()
            };
            return Err(self.at(&table, why));
        }
        Ok(rows)
    }
}

/// Puts the kind and the name of an object in front of its reader's errors. Links and rules name themselves.
fn named<A, B>(noun: &'static str, read: fn(&str, A) -> Result<B>) -> impl Fn(&str, A) -> Result<B> {
    move |name, fields| read(name, fields).map_err(|error| Error::invalid(format!("{noun} {name}: {}", error.message)))
}

/// Whether the cluster creates and manages the table with this name.
pub fn is_internal(table: &str) -> bool {
    table == SYSTEM_TABLE || table.starts_with("trivet.")
}

fn check_name(table: &str) -> Result<()> {
    if is_internal(table) {
        return Err(Error::invalid("the name is reserved for the cluster's own tables: choose another one"));
    }
    check_table_name(table)
}

fn table(name: &str, fields: TableFields) -> Result<DeclaredTable> {
    check_name(name)?;
    if fields.shards == Some(0) {
        return Err(Error::invalid("`shards` is at least 1: omit it to let the cluster decide"));
    }

    let partitioning = match fields.partitioning {
        Partitioning::Hash => v1::Partitioning::Hash,
        Partitioning::Range => v1::Partitioning::Range,
    };
    let request = v1::CreateTableRequest {
        name: name.to_owned(),
        partitioning: partitioning.into(),
        shards: fields.shards.unwrap_or(0),
        split_points: fields.split.into_iter().map(Into::into).collect(),
        group_delimiter: fields.group_delimiter,
        replication: voters(fields.replication)?,
        history_ms: Some(history_ms(fields.history.as_deref())?),
        read_replicas: fields.read_replicas,
        read_replica_zone: fields.read_replica_zone.filter(|zone| !zone.is_empty()),
        ..Default::default()
    };

    let locality = LocalityChange { beside: fields.beside, owner: fields.owner, is_copy: false };
    locality.new_owner().map(OwnerPath::parse).transpose()?;

    let ttl = parse_ttl(fields.ttl.as_deref().unwrap_or("never")).map_err(Error::invalid)?;
    Ok(DeclaredTable {
        new: NewTable::decode(request, &Limits::default())?,
        ttl_ms: ttl.0.map(|ttl| ttl.as_millis() as u64),
        locality,
    })
}

fn view(name: &str, mut fields: toml::Table) -> Result<DeclaredView> {
    check_name(name)?;
    let replication = voters(fields.remove("replication").map(|number| number.as_integer().unwrap_or(0)))?;
    let history_ms = history_ms(fields.remove("history").as_ref().map(text_of).as_deref())?;

    if fields.insert("name".to_owned(), name.into()).is_some_and(|own| own.as_str() != Some(name)) {
        return Err(Error::invalid("`name` differs from the name of the section: remove it"));
    }

    let read = Definition::deserialize(json_of(&fields.into())).map_err(|error| Error::invalid(error.to_string()))?;
    Ok(DeclaredView { definition: Definition::parse_without_expressions(&read.to_json())?, replication, history_ms })
}

fn role(name: &str, fields: RoleFields) -> Result<Vec<Grant>> {
    let policy = Policy::default().changed(PolicyChange::CreateRole(name.to_owned(), fields.grants()), 0)?;
    Ok(policy.roles.into_values().flat_map(|role| role.grants).collect())
}

fn rule(name: &str, mut fields: toml::Table, now_ms: u64) -> Result<DeclaredRule> {
    let later_state = fields.remove("afterwards");
    let has_share = fields.contains_key("share") || fields.contains_key("share_per_mille");
    let lasts = fields.get("until").map(text_of).filter(|text| parse_duration(text).is_ok());

    let until = |text: &str| match parse_duration(text) {
        Ok(lasts) => Ok(now_ms.saturating_add(lasts.as_millis() as u64)),
        Err(_) => parse_time_ms(text).map_err(|why| format!("{why}, or write a duration such as 2h")),
    };
    let mut rule = Rule::from_written(name, json_of(&fields.into()), false, &until)?;

    if let Some(later_state) = later_state {
        let wrong = || {
            Error::invalid(format!(
                "rule {name}: `afterwards` needs a switch whose `until` is a time, and takes `on` and `share`"
            ))
        };
        let later = Rule::from_written(name, json_of(&later_state), false, &until)?;
        let Rule { on, share_per_mille, off_until_ms, .. } = later;
        let is_state = later == Rule { on, share_per_mille, off_until_ms, ..Rule::default() };
        if !is_state || !rule.is_switch() || rule.until_ms.is_none() || lasts.is_some() {
            return Err(wrong());
        }

        let state = serde_json::json!({"on": on, "share_per_mille": share_per_mille, "off_until_ms": off_until_ms});
        rule.afterwards = serde_json::from_value(state).map_err(|_| wrong())?;
    }
    Ok(DeclaredRule { rule: rule.at(now_ms).into_owned(), has_share, lasts })
}

fn voters(written: Option<i64>) -> Result<u32> {
    let voters = written.map_or(Ok(REPLICATION_DEFAULT), u32::try_from).ok();
    let wrong = || Error::invalid(format!("`replication` is a number from 1 to {REPLICATION_MAX}"));
    voters.filter(|voters| (1..=REPLICATION_MAX).contains(voters)).ok_or_else(wrong)
}

/// The value of a field `history`, in milliseconds.
pub fn history_ms(written: Option<&str>) -> Result<u64> {
    let history = written.map(parse_duration).transpose().map_err(Error::invalid)?;
    Ok(history.map_or(HISTORY_MS_DEFAULT, |history| history.as_millis() as u64))
}

/// Converts a value to JSON. A time becomes a string.
fn json_of(value: &toml::Value) -> Value {
    match value {
        toml::Value::Datetime(time) => time.to_string().into(),
        toml::Value::Array(values) => values.iter().map(json_of).collect(),
        toml::Value::Table(fields) => {
            Map::from_iter(fields.iter().map(|(name, it)| (name.clone(), json_of(it)))).into()
        }
        plain => serde_json::json!(plain),
    }
}

fn text_of(value: &toml::Value) -> String {
    match json_of(value) {
        Value::String(text) => text,
        other => other.to_string(),
    }
}
