//! Reads the definition of one table, and decides whether it can be linked.

use mysql_async::Conn;
use mysql_async::prelude::Queryable;
use trivet_base::types::{SourceTable, Template};

use super::charset::Charset;
use super::connect::{code, quoted};
use super::gtid::Flavor;
use super::session::texts;
use super::tokens::{Token, tokens};
use super::value::Kind;
use crate::source::{Schema, Scope};

const KIND_QUERY: &str =
    "SELECT TABLE_TYPE, ENGINE FROM information_schema.TABLES WHERE TABLE_SCHEMA = ? AND TABLE_NAME = ?";

/// A column of a table.
#[derive(Debug)]
pub struct Column {
    /// Its name.
    pub name: String,
    /// Its type as the server prints it, such as `int unsigned`.
    pub declared: String,
    /// Its collation, if it has texts.
    pub collation: String,
    /// Its type.
    pub kind: Kind,
    /// Whether documents, keys or the order of the copy need it.
    pub is_needed: bool,
}

/// The definition of a table.
#[derive(Debug, Default)]
pub struct Table {
    /// Its quoted name, with its database.
    pub quoted: String,
    /// All columns that a query can name.
    pub columns: Vec<Column>,
    /// The indexes of the columns of the primary key, each with whether it descends.
    pub primary: Vec<(usize, bool)>,
    kind: String,
    engine: String,
    has_cascades: bool,
}

impl Table {
    /// Reads a definition. `None` if the table does not exist. The caller's transaction keeps DDL out meanwhile.
    pub async fn load(
        conn: &mut Conn,
        flavor: Flavor,
        scope: &Scope,
        name: &SourceTable,
    ) -> mysql_async::Result<Option<Table>> {
        let quoted = format!("{}.{}", quoted(&name.schema), quoted(&name.name));
        match conn.query_drop(format!("SELECT * FROM {quoted} LIMIT 0")).await {
            Err(error) if matches!(code(&error), Some(1049 | 1146)) => return Ok(None),
            other => other?,
        }
        let found = conn.exec_first(KIND_QUERY, (&name.schema, &name.name)).await?;
        let [kind, engine] = found.as_ref().map(texts).unwrap_or_default();
        let mut table = Table { quoted: quoted.clone(), kind, engine, ..Table::default() };
        if table.kind != "BASE TABLE" {
            return Ok(Some(table));
        }
        // MariaDB's `information_schema` hides constraints from a user who may only read.
        let found = conn.query_first(format!("SHOW CREATE TABLE {quoted}")).await?;
        let [_, definition] = found.as_ref().map(texts).unwrap_or_default();
        let definition: Vec<Token> = tokens(&definition, 0).collect();
        let words: Vec<&str> = definition.iter().map(Token::word).collect();
        table.has_cascades = words.windows(3).any(|it| matches!(it, ["on", "delete" | "update", "cascade" | "set"]));
        let link = &scope.context.link;
        let key = Template::parse(link.to.key.as_deref().unwrap_or_default()).ok();
        for [name, declared, collation] in
            conn.query(format!("SHOW FULL COLUMNS FROM {quoted}")).await?.iter().map(texts)
        {
            let kind = match kind_of(&declared, &collation).unwrap_or(Kind::Other) {
                Kind::Text(charset) if flavor == Flavor::Mariadb && is_json(&definition, &name) => {
                    Kind::JsonText(charset)
                }
                other => other,
            };
            let is_needed = !link.excludes(&name) || key.iter().flat_map(Template::fields).any(|field| field == name);
            table.columns.push(Column { name, declared, collation, kind, is_needed });
        }
        for [_, _, key, _, name, order] in conn.query(format!("SHOW KEYS FROM {quoted}")).await?.iter().map(texts) {
            if let Some(index) = table.columns.iter().position(|column| key == "PRIMARY" && column.name == name) {
                table.columns[index].is_needed = true;
                table.primary.push((index, order == "D"));
            }
        }
        Ok(Some(table))
    }

    /// Why the table cannot be linked.
    pub fn problems(&self, scope: &Scope, name: &SourceTable) -> Vec<String> {
        let alter = |change: &str| format!("run\nALTER TABLE {} {change};", self.quoted);
        match self.kind.as_str() {
            "BASE TABLE" => {}
            "SYSTEM VERSIONED" => {
                return vec![format!(
                    "{name} has system versioning, whose log mixes past and present rows: link a table without it"
                )];
            }
            kind => return vec![format!("{name} is a {}: name a table in `from.tables`", kind.to_lowercase())],
        }
        let mut problems = Vec::new();
        if self.engine != "InnoDB" {
            problems.push(format!("{name} uses {}, and links need InnoDB: {}", self.engine, alter("ENGINE = InnoDB")));
        }
        if self.primary.is_empty() {
            problems.push(format!("{name} has no primary key: add one"));
        }
        if self.has_cascades && scope.context.link.from.cascades.is_none() {
            problems.push(format!(
                "a foreign key of {name} cascades, and the binary log omits such changes: remove its action, or set \
                 `cascades = \"sweep\"` in `from` to accept that only sweeps find them"
            ));
        }
        if self.columns.iter().any(|column| column.declared.ends_with("/* mariadb-5.3 */")) {
            problems.push(format!("{name} stores times in an old format: {}", alter("FORCE")));
        }
        for column in self.columns.iter().filter(|column| column.is_needed && column.kind == Kind::Other) {
            let declared = format!("{} {}", column.declared, column.collation);
            problems.push(format!(
                "links cannot read the column '{}' ({}) of {name}: add it to `to.exclude`, and keep it out of the key",
                column.name,
                declared.trim_end()
            ));
        }
        problems
    }

    /// The columns of the primary key.
    pub fn key_columns(&self) -> impl Iterator<Item = &Column> {
        self.primary.iter().map(|(index, _)| &self.columns[*index])
    }

    /// The names of all columns.
    pub fn names(&self) -> Vec<String> {
        self.columns.iter().map(|column| column.name.clone()).collect()
    }

    /// The definition for the runner.
    pub fn schema(&self) -> Schema {
        let primary = self.key_columns().map(|column| column.name.clone()).collect();
        let needed = self.columns.iter().filter(|column| column.is_needed);
        Schema {
            columns: self.names(),
            primary,
            fingerprint: needed.map(Column::fingerprint).collect(),
            earlier: Vec::new(),
        }
    }
}

impl Column {
    /// A text that changes with the JSON and the order of the column's values.
    pub fn fingerprint(&self) -> String {
        let json = if matches!(self.kind, Kind::JsonText(_)) { " json" } else { "" };
        format!("{} {} {}{json};", self.name, self.declared, self.collation)
    }
}

fn is_json(definition: &[Token], column: &str) -> bool {
    let constraint: Vec<Token> = tokens(&format!("CHECK (json_valid({}))", quoted(column)), 0).collect();
    definition.windows(constraint.len()).any(|part| part == constraint)
}

fn kind_of(declared: &str, collation: &str) -> Option<Kind> {
    let parts: Vec<Token> = tokens(declared, 0).collect();
    let number = |at: usize| parts.get(at).and_then(|part| part.word().parse().ok()).unwrap_or(0);
    Some(match parts.first()?.word() {
        _ if parts.iter().any(|part| part.word() == "compressed") => return None,
        "tinyint" | "smallint" | "mediumint" | "int" | "bigint" => Kind::Integer,
        "year" if number(2) != 2 => Kind::Integer,
        "float" => Kind::Float,
        "double" => Kind::Double,
        "decimal" => Kind::Decimal(number(2), number(4)),
        "bit" => Kind::Bit,
        "date" => Kind::Date,
        "datetime" => Kind::Datetime(number(2)),
        "timestamp" => Kind::Timestamp(number(2)),
        "time" => Kind::Time(number(2)),
        "char" | "varchar" | "tinytext" | "text" | "mediumtext" | "longtext" => Kind::Text(Charset::of(collation)?),
        "enum" => Kind::Enum(Charset::of(collation)?, parts.iter().filter(|part| **part == Token::Sign('\'')).count()),
        "set" => Kind::Set(Charset::of(collation)?),
        "binary" | "varbinary" | "tinyblob" | "blob" | "mediumblob" | "longblob" => Kind::Bytes,
        "json" => Kind::Json,
        "uuid" => Kind::Uuid,
        "inet4" | "inet6" => Kind::Inet,
        _ => return None,
    })
}
