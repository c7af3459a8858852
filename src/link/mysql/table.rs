//! Reads the definition of one table, and decides whether it can be linked.

use mysql_async::Conn;
use mysql_async::prelude::Queryable;
use trivet_base::types::{SourceTable, Template};

use super::charset::{Charset, Charsets};
use super::connect::{code, quoted};
use super::gtid::Flavor;
use super::session::texts;
use super::tokens::{SqlToken, tokens};
use super::value::MysqlType;
use crate::context::Failure;
use crate::source::{DocumentLayout, FieldForm, Schema, Scope, Shape};

const KIND_QUERY: &str =
    "SELECT TABLE_TYPE, ENGINE FROM information_schema.TABLES WHERE TABLE_SCHEMA = ? AND TABLE_NAME = ?";

/// A column of a table.
#[derive(Debug)]
pub struct MysqlColumn {
    /// The name, without quotes.
    pub name: String,
    /// Its type as the server prints it, such as `int unsigned`.
    pub declared: String,
    /// Its collation, if it has texts.
    pub collation: String,
    /// The type, as far as JSON and the order of keys depend on it.
    pub kind: MysqlType,
    /// Whether documents, keys or the order of the copy need it.
    pub is_needed: bool,
    /// Whether the key in Trivet has it.
    pub is_key: bool,
    /// Whether the server computes it at each read.
    pub is_virtual: bool,
    /// Whether the server computes it from other columns.
    pub is_generated: bool,
}

/// The definition of a table.
#[derive(Debug, Default)]
pub struct MysqlTable {
    /// Its quoted name, with its database.
    pub quoted: String,
    /// All columns that a query can name.
    pub columns: Vec<MysqlColumn>,
    /// The indexes of the columns of the primary key, each with whether it descends.
    pub primary: Vec<(usize, bool)>,
    /// Why the link cannot use the table now, with the next steps.
    pub problems: Vec<String>,
    /// The names of the columns of its foreign keys.
    referring: Vec<String>,
    kind: String,
    engine: String,
}

impl MysqlTable {
    /// Reads a definition. It waits for DDL, but not for `LOCK TABLES`.
    pub async fn load(
        conn: &mut Conn,
        flavor: Flavor,
        charsets: &Charsets,
        scope: &Scope,
        index: usize,
    ) -> mysql_async::Result<MysqlTable> {
        let name = &scope.tables[index];
        let quoted = quoted_table(name);
        // Preparing a query checks the user's rights, and takes no lock on the rows.
        let statement = conn.prep(format!("SELECT * FROM {quoted}")).await?;
        conn.close(statement).await?;

        let found = conn.exec_first(KIND_QUERY, (&name.schema, &name.name)).await?;
        let [kind, engine] = found.as_ref().map(texts).unwrap_or_default();
        let mut table = MysqlTable { quoted: quoted.clone(), kind, engine, ..MysqlTable::default() };
        if table.kind != "BASE TABLE" {
            return Ok(table);
        }

        // MariaDB's `information_schema` hides constraints from a user who may only read.
        let found = conn.query_first(format!("SHOW CREATE TABLE {quoted}")).await?;
        let [_, definition] = found.as_ref().map(texts).unwrap_or_default();
        let definition: Vec<SqlToken> = tokens(&definition, 0).collect();
        table.referring = referring_columns(&definition);

        let key = key_fields(scope, index);
        let columns = conn.query(format!("SHOW FULL COLUMNS FROM {quoted}")).await?;
        let columns: Vec<[String; 7]> = columns.iter().map(texts).collect();
        for [name, declared, collation, _, _, _, extra] in columns {
            let is_key = key.contains(&name);
            let is_needed = is_key || !scope.part(index).omits(&name);
            let charset =
                if is_needed && !collation.is_empty() { Some(charsets.load(conn, &collation).await?) } else { None };
            let kind = match kind_of(&declared, charset).unwrap_or(MysqlType::Other) {
                MysqlType::Text(charset) if flavor == Flavor::Mariadb && is_json(&definition, &name) => {
                    MysqlType::JsonText(charset)
                }
                // A look-up needs the stored value.
                MysqlType::Rounded(_) if is_key => MysqlType::Double,
                other => other,
            };
            let is_virtual = extra.contains("VIRTUAL");
            let is_generated = is_virtual || extra.contains("STORED");
            table.columns.push(MysqlColumn {
                name,
                declared,
                collation,
                kind,
                is_needed,
                is_key,
                is_virtual,
                is_generated,
            });
        }

        for [_, _, key, _, name, order] in conn.query(format!("SHOW KEYS FROM {quoted}")).await?.iter().map(texts) {
            if let Some(index) = table.columns.iter().position(|column| key == "PRIMARY" && column.name == name) {
                table.columns[index].is_needed = true;
                table.primary.push((index, order == "D"));
            }
        }
        Ok(table)
    }

    /// Why the table cannot be linked.
    pub fn find_problems(&self, name: &SourceTable) -> Vec<String> {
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
        if self.columns.iter().any(|column| column.declared.ends_with("/* mariadb-5.3 */")) {
            problems.push(format!("{name} stores times in an old format: {}", alter("FORCE")));
        }
        for column in self.columns.iter().filter(|column| column.is_key && column.kind == MysqlType::Other) {
            problems.push(format!(
                "a key cannot contain the column '{}' ({}) of {name}: change its type, or remove it from the key",
                column.name, column.declared
            ));
        }
        problems
    }

    /// Why a running link waits for the table. Dumps and migrations can add the primary key in a later statement.
    pub fn obstacle(&self, name: &SourceTable) -> Option<String> {
        if !self.problems.is_empty() {
            return Some(self.problems.join("\n"));
        }
        (self.kind == "BASE TABLE" && self.primary.is_empty()).then(|| format!("{name} has no primary key: add one"))
    }

    /// A table of which the link knows only why it cannot read it.
    pub fn unreadable(problem: String) -> MysqlTable {
        MysqlTable { problems: vec![problem], ..MysqlTable::default() }
    }

    /// The column with this name, in any case.
    pub fn column(&self, name: &str) -> Option<&MysqlColumn> {
        self.columns.iter().find(|column| column.name.to_lowercase() == name.to_lowercase())
    }

    /// The columns of the primary key.
    pub fn key_columns(&self) -> impl Iterator<Item = &MysqlColumn> {
        self.primary.iter().map(|(index, _)| &self.columns[*index])
    }

    /// The copied columns of its primary and foreign keys in which different texts can be equal.
    pub fn loose_key_columns(&self) -> impl Iterator<Item = &MysqlColumn> {
        let is_in_key = |column: &MysqlColumn| {
            self.referring.contains(&column.name) || self.key_columns().any(|key| key.name == column.name)
        };
        let loose = self.columns.iter().filter(|column| is_loose(&column.declared, &column.collation));
        loose.filter(move |column| column.is_needed && is_in_key(column))
    }

    /// The names of all columns.
    pub fn names(&self) -> Vec<String> {
        self.columns.iter().map(|column| column.name.clone()).collect()
    }

    /// The shape of its rows.
    pub fn shape(&self, scope: &Scope, index: usize) -> Result<Shape, Failure> {
        shape_of(scope, index, self.columns.iter().map(|column| (column.name.clone(), column.kind)).collect())
    }

    /// The definition for the runner.
    pub fn schema(&self, scope: &Scope, index: usize) -> Schema {
        let obstacle = self.obstacle(&scope.tables[index]);
        let primary: Vec<String> = self.key_columns().map(|column| column.name.clone()).collect();
        let needed = self.columns.iter().filter(|column| column.is_needed);

        // The log has each statement that can change values, so the layout needs no versions.
        let fields = needed.clone().map(MysqlColumn::field_form).collect();
        let layout = DocumentLayout { identity: primary.join("\0"), storage: String::new(), fields };
        Schema {
            columns: self.names(),
            primary,
            fingerprint: needed.map(MysqlColumn::fingerprint).collect(),
            earlier: Vec::new(),
            layout,
            obstacle: obstacle.map(|text| format!("connection '{}': {text}", scope.connection)),
        }
    }
}

impl MysqlColumn {
    /// A text that changes with the JSON and the order of the column's values.
    pub fn fingerprint(&self) -> String {
        let form = match self.kind {
            MysqlType::JsonText(_) => " json",
            MysqlType::Rounded(_) => " rounded",
            _ => "",
        };
        let mapping = if self.kind.charset().is_some_and(Charset::differs_from_standard) { " mapped" } else { "" };
        format!("{} {} {}{form}{mapping};", self.name, self.declared, self.collation)
    }

    /// The same without the length of a text or an integer, and with the labels last.
    fn field_form(&self) -> FieldForm {
        let is_mapped = self.kind.charset().is_some_and(Charset::differs_from_standard);
        let form = match self.kind {
            MysqlType::Integer => "integer;".to_owned(),
            MysqlType::Text(_) => format!("text {} {is_mapped};", self.collation),
            MysqlType::Enum(..) | MysqlType::Set(_) => {
                format!("{} {is_mapped} {}", self.collation, self.declared.trim_end_matches(')'))
            }
            _ => self.fingerprint(),
        };
        FieldForm { name: self.name.clone(), form, version: String::new() }
    }
}

/// Whether a column of this type and collation ignores case, accents or trailing spaces. An `ENUM` stores one spelling,
/// and a `CHAR` is read without trailing spaces.
fn is_loose(declared: &str, collation: &str) -> bool {
    let is_varying = declared.starts_with("varchar");
    let ignores_letters = collation.ends_with("_ci") || collation.contains("_ai_");
    let ignores_spaces = !collation.is_empty() && !collation.contains("nopad") && !collation.contains("_0900_");
    is_varying && ignores_spaces || (is_varying || declared.starts_with("char")) && ignores_letters
}

/// The columns of all foreign keys in the result of `SHOW CREATE TABLE`.
fn referring_columns(definition: &[SqlToken]) -> Vec<String> {
    let keys = definition.split(|token| token.word() == "foreign").skip(1);
    let columns = keys.flat_map(|key| key.iter().take_while(|token| **token != SqlToken::Sign(')')));
    columns.filter(|token| matches!(token, SqlToken::Quoted(_))).filter_map(SqlToken::name).map(String::from).collect()
}

/// The name of a table with its database, for SQL.
pub fn quoted_table(name: &SourceTable) -> String {
    format!("{}.{}", quoted(&name.schema), quoted(&name.name))
}

/// Whether an error says that a table or its database does not exist.
pub fn is_missing(error: &mysql_async::Error) -> bool {
    matches!(code(error), Some(1049 | 1146))
}

/// The fields in the key of a linked table.
pub fn key_fields(scope: &Scope, index: usize) -> Vec<String> {
    let key = Template::parse(scope.definition(index).to.key.as_deref().unwrap_or_default());
    key.iter().flat_map(Template::fields).map(String::from).collect()
}

/// The shape of the rows of a linked table that have these columns.
pub fn shape_of(scope: &Scope, index: usize, columns: Vec<(String, MysqlType)>) -> Result<Shape, Failure> {
    let (names, kinds): (Vec<String>, Vec<MysqlType>) = columns.into_iter().unzip();
    let binary = (0..kinds.len()).filter(|&column| kinds[column] == MysqlType::Bytes);
    Ok(Shape::new(scope, index, names)?.with_binary_columns(binary))
}

fn is_json(definition: &[SqlToken], column: &str) -> bool {
    let constraint: Vec<SqlToken> = tokens(&format!("CHECK (json_valid({}))", quoted(column)), 0).collect();
    definition.windows(constraint.len()).any(|part| part == constraint)
}

fn kind_of(declared: &str, charset: Option<Charset>) -> Option<MysqlType> {
    let parts: Vec<SqlToken> = tokens(declared, 0).collect();
    let number = |at: usize| parts.get(at).and_then(|part| part.word().parse().ok()).unwrap_or(0);
    Some(match parts.first()?.word() {
        "tinyint" | "smallint" | "mediumint" | "int" | "bigint" => MysqlType::Integer,
        "year" if number(2) != 2 => MysqlType::Integer,
        "float" => MysqlType::Float,
        "double" if parts.get(1) == Some(&SqlToken::Sign('(')) => MysqlType::Rounded(number(4)),
        "double" => MysqlType::Double,
        "decimal" => MysqlType::Decimal(number(2), number(4)),
        "bit" => MysqlType::Bit,
        "date" => MysqlType::Date,
        "datetime" => MysqlType::Datetime(number(2)),
        "timestamp" => MysqlType::Timestamp(number(2)),
        "time" => MysqlType::Time(number(2)),
        "char" | "varchar" | "tinytext" | "text" | "mediumtext" | "longtext" => MysqlType::Text(charset?),
        "enum" => MysqlType::Enum(charset?, parts.iter().filter(|part| **part == SqlToken::Sign('\'')).count()),
        "set" => MysqlType::Set(charset?),
        "binary" | "varbinary" | "tinyblob" | "blob" | "mediumblob" | "longblob" => MysqlType::Bytes,
        "geometry" | "point" | "linestring" | "polygon" | "multipoint" | "multilinestring" | "multipolygon" => {
            MysqlType::Bytes
        }
        "geometrycollection" | "geomcollection" | "vector" => MysqlType::Bytes,
        "json" => MysqlType::Json,
        "uuid" => MysqlType::Uuid,
        "inet4" | "inet6" => MysqlType::Inet,
        _ => return None,
    })
}
