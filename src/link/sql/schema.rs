//! Reads the columns of a table, and finds what makes it unsuitable for write-behind.
//!
//! Changes of different keys arrive in any order, so no constraint may relate two rows. Keys that differ in Trivet must
//! differ in the table.

use trivet_base::types::SourceTable;

use super::fault::SqlFault;
use super::kind::ColumnKind;
use super::numbers::Rounding;
use super::session::{Dialect, SqlSession};

// The queries for columns return name, type, a detail of the type, flags, and the exact type. The flags are `k` in the
// primary key, `n` nullable, `g` generated, `f` fixed, `d` has a default, `i` compared inexactly.
const MYSQL_COLUMNS: &str = "SELECT column_name, data_type,
        concat_ws(',', numeric_precision, numeric_scale, datetime_precision), concat(
        if(column_key = 'PRI', 'k', ''), if(is_nullable = 'YES', 'n', ''), if(generation_expression <> '', 'g', ''),
        if(column_default IS NOT NULL OR extra LIKE '%auto_increment%', 'd', ''),
        if(collation_name NOT LIKE '%nopad_bin' AND collation_name <> 'utf8mb4_0900_bin', 'i', '')),
        concat_ws(' ', column_type, collation_name)
    FROM information_schema.columns WHERE table_schema = ? AND table_name = ? ORDER BY ordinal_position";
const POSTGRES_TABLE: &str = "WITH RECURSIVE target AS (SELECT c.oid FROM pg_class c
    JOIN pg_namespace n ON n.oid = relnamespace WHERE nspname = $1 AND relname = $2)";
/// Follows domains and arrays down to the type of the elements.
const POSTGRES_COLUMNS: &str = ", types(number, type, is_array) AS (
        SELECT attnum, atttypid, false FROM pg_attribute, target WHERE attrelid = target.oid AND attnum > 0 AND NOT attisdropped
        UNION ALL SELECT number, CASE typtype WHEN 'd' THEN typbasetype ELSE typelem END, is_array OR typtype <> 'd'
        FROM types JOIN pg_type t ON t.oid = type WHERE typtype = 'd' OR typcategory = 'A')
    SELECT attname, typname, CASE WHEN is_array THEN '[]' END, concat(
        (SELECT 'k' FROM pg_constraint WHERE conrelid = attrelid AND contype = 'p' AND attnum = ANY(conkey)),
        CASE WHEN NOT attnotnull AND NOT EXISTS (SELECT FROM types d JOIN pg_type dt ON dt.oid = d.type
            WHERE d.number = attnum AND NOT d.is_array AND dt.typnotnull) THEN 'n' END,
        (SELECT 'd' FROM pg_type dt WHERE dt.oid = atttypid AND dt.typdefault IS NOT NULL),
        CASE WHEN attgenerated <> '' THEN 'g' END,
        CASE WHEN attidentity = 'a' THEN 'f' END, CASE WHEN atthasdef OR attidentity <> '' THEN 'd' END,
        (SELECT 'i' FROM pg_collation c WHERE c.oid = attcollation AND NOT collisdeterministic)),
        concat_ws(' ', atttypid, atttypmod, attcollation)
    FROM target JOIN pg_attribute ON attrelid = target.oid JOIN types ON number = attnum JOIN pg_type t ON t.oid = type
    WHERE typtype <> 'd' AND typcategory <> 'A' ORDER BY attnum";

// The queries for facts return the kind of a fact and a name. The columns of the primary key come in its order.
const MYSQL_FACTS: [&str; 3] = [
    "SELECT CASE WHEN index_name <> 'PRIMARY' THEN 'unique' WHEN sub_part IS NULL THEN 'key' ELSE 'prefix' END,
        if(index_name = 'PRIMARY', column_name, index_name)
     FROM information_schema.statistics WHERE table_schema = ? AND table_name = ? AND non_unique = 0
     ORDER BY index_name, seq_in_index",
    "SELECT 'engine', t.engine FROM information_schema.tables t JOIN information_schema.engines e ON e.engine = t.engine
     WHERE table_schema = ? AND table_name = ? AND (e.transactions <> 'YES' OR e.savepoints <> 'YES')",
    "SELECT 'trigger', trigger_name FROM information_schema.triggers WHERE event_object_schema = ? AND event_object_table = ?
     AND action_timing = 'BEFORE' AND event_manipulation <> 'DELETE' ORDER BY trigger_name",
];
const POSTGRES_FACTS: [&str; 3] = [
    "SELECT 'key', attname FROM target JOIN pg_constraint ON conrelid = target.oid AND contype = 'p'
     JOIN pg_attribute ON attrelid = conrelid AND attnum = ANY(conkey) ORDER BY array_position(conkey, attnum)",
    ", parts AS (SELECT oid FROM target UNION SELECT relid::oid FROM target, pg_partition_tree(target.oid))
     SELECT CASE WHEN indisprimary THEN 'deferred' ELSE 'unique' END, relname
     FROM parts JOIN pg_index ON indrelid = parts.oid JOIN pg_class c ON c.oid = indexrelid
     WHERE (indisunique OR indisexclusion) AND NOT (indisprimary AND indimmediate)
     UNION SELECT 'rule', rulename FROM target JOIN pg_rewrite ON ev_class = target.oid
     WHERE ev_type IN ('2', '3') AND ev_enabled IN ('O', 'A')
     UNION SELECT 'unlogged', relname FROM parts JOIN pg_class USING (oid) WHERE relpersistence <> 'p' ORDER BY 1, 2",
    // The bits of the type are 1 for each row, 2 before, 4 insert, and 16 update.
    "SELECT 'trigger', tgname FROM target JOIN pg_trigger ON tgrelid = target.oid
     WHERE tgtype & 3 = 3 AND tgtype & 20 <> 0 AND tgenabled IN ('O', 'A') ORDER BY 2",
];
const MYSQL_FOREIGN_KEYS: &str = "SELECT DISTINCT table_schema, table_name, constraint_name
    FROM information_schema.key_column_usage WHERE referenced_table_name IS NOT NULL
    AND (?, ?) IN ((table_schema, table_name), (referenced_table_schema, referenced_table_name))";
const POSTGRES_FOREIGN_KEYS: &str = "SELECT nspname, relname, conname FROM target, pg_constraint
    JOIN pg_class c ON c.oid = conrelid JOIN pg_namespace n ON n.oid = relnamespace
    WHERE contype = 'f' AND target.oid IN (conrelid, confrelid)";

/// MySQL's types of geometry, which it takes and returns as bytes.
const MYSQL_SHAPES: [&str; 9] = [
    "geometry",
    "point",
    "linestring",
    "polygon",
    "multipoint",
    "multilinestring",
    "multipolygon",
    "geometrycollection",
    "geomcollection",
];

/// A column of the target, with all that the sink needs to write and compare its values.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TargetColumn {
    /// The name, without quotes.
    pub name: String,
    /// How its values are converted.
    pub kind: ColumnKind,
    /// Its exact type. The text only shows that the type has changed.
    pub declared: String,
    /// How the database changes the numbers that it stores.
    pub rounding: Rounding,
    /// The expression that reads it from the table `t`.
    pub read: String,
    /// The type to which a parameter must be cast for an exact comparison.
    pub cast: Option<String>,
    /// For a time: the number of digits to which the database pads its fraction.
    pub decimals: usize,
    /// Whether it may be NULL.
    pub is_nullable: bool,
    /// Whether the database computes it.
    pub is_generated: bool,
    /// Whether it keeps the value of the row's insertion: an identity that is `GENERATED ALWAYS`.
    pub is_fixed: bool,
    /// Whether it has a default.
    pub has_default: bool,
}

/// The description of a target table. A difference between two of them shows that the table was altered.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct TargetSchema {
    /// Its columns. Empty if the user sees no such table.
    pub columns: Vec<TargetColumn>,
    /// The columns of the primary key, in its order.
    pub key: Vec<String>,
    /// The triggers that can change a row before it is stored, as far as the user sees them.
    pub triggers: Vec<String>,
    /// Why its transactions are not atomic or not durable, with the next step.
    pub storage_problem: Option<String>,
    /// Why its keys and indexes do not suit a link, each with the next step.
    pub problems: Vec<String>,
}

/// Reads the columns, the primary key and the triggers of a table, and lists its problems.
pub async fn describe(session: &mut SqlSession, table: &SourceTable) -> Result<TargetSchema, SqlFault> {
    let mut schema = TargetSchema::default();
    add_columns(session, table, &mut schema).await?;
    add_facts(session, table, &mut schema).await?;
    schema.problems.dedup();
    Ok(schema)
}

/// Adds the columns, and the problems of the key columns among them.
async fn add_columns(session: &mut SqlSession, table: &SourceTable, schema: &mut TargetSchema) -> Result<(), SqlFault> {
    let dialect = session.dialect();
    for [name, mut type_name, detail, flags, declared] in
        query_catalog(session, table, MYSQL_COLUMNS, POSTGRES_COLUMNS).await?
    {
        let rounding = rounding(dialect, &type_name, &detail);
        if dialect == Dialect::Mysql && type_name == "longtext" && has_json_check(session, table, &name).await? {
            type_name = "json".to_owned();
        }
        let (kind, read) = conversion(dialect, &type_name, &detail, &format!("t.{}", dialect.quoted(&name)));
        if flags.contains('k') {
            let problem = key_problem(dialect, &kind, &type_name, &flags);
            schema.problems.extend(problem.map(|problem| format!("the key column '{name}' of {table} {problem}")));
        }

        let cast = (dialect == Dialect::Mysql && kind == ColumnKind::Decimal).then(|| format!("DECIMAL({detail})"));
        let [is_nullable, is_generated, is_fixed, has_default] = ['n', 'g', 'f', 'd'].map(|flag| flags.contains(flag));
        let is_time = matches!(kind, ColumnKind::Local | ColumnKind::Instant);
        let decimals = detail.parse().ok().filter(|_| is_time).unwrap_or(0);
        schema.columns.push(TargetColumn {
            name,
            kind,
            declared,
            rounding,
            read,
            cast,
            decimals,
            is_nullable,
            is_generated,
            is_fixed,
            has_default,
        });
    }

    Ok(())
}

/// Adds the primary key and the triggers, and the problems of indexes, rules and storage.
async fn add_facts(session: &mut SqlSession, table: &SourceTable, schema: &mut TargetSchema) -> Result<(), SqlFault> {
    let alter = format!("\nALTER TABLE {}", session.dialect().table(table));
    for (mysql, postgres) in MYSQL_FACTS.into_iter().zip(POSTGRES_FACTS) {
        for [fact, name] in query_catalog(session, table, mysql, postgres).await? {
            schema.key.extend(matches!(&*fact, "key" | "prefix").then(|| name.clone()));
            schema.triggers.extend((fact == "trigger").then(|| name.clone()));
            let problem = match &*fact {
                "key" | "trigger" => continue,
                "prefix" => format!("the primary key of {table} has only a prefix of '{name}': use the whole column"),
                "deferred" => format!("the primary key of {table} is deferrable: create it without DEFERRABLE"),
                "rule" => format!("{table} has the rule '{name}' for INSERT or UPDATE: replace it by a trigger"),
                "engine" => format!("the engine {name} of {table} has no transactions; run:{alter} ENGINE = InnoDB;"),
                "unlogged" => format!("{table} is unlogged, so a crash empties it; run:{alter} SET LOGGED;"),
                _ => format!(
                    "{table} has the unique index '{name}', but changes of different keys arrive in any order: replace \
                     it by an index that is not unique"
                ),
            };
            match &*fact {
                "engine" | "unlogged" => schema.storage_problem = Some(problem),
                _ => schema.problems.push(problem),
            }
        }
    }
    Ok(())
}

/// MariaDB's JSON is a text with this constraint.
async fn has_json_check(session: &mut SqlSession, table: &SourceTable, column: &str) -> Result<bool, SqlFault> {
    let constraint = format!("CHECK (json_valid({}))", Dialect::Mysql.quoted(column));
    let found = session.texts(&format!("SHOW CREATE TABLE {}", Dialect::Mysql.table(table)), &[]).await?;
    Ok(found.iter().any(|[_, definition]| definition.contains(&constraint)))
}

/// Reports the foreign keys from and to a table as problems. MariaDB opens all tables for this.
pub async fn foreign_keys(session: &mut SqlSession, table: &SourceTable) -> Result<Vec<String>, SqlFault> {
    let dialect = session.dialect();
    let problem = |[schema, name, constraint]: [String; 3]| {
        format!(
            "a foreign key involves {table}, but changes of different keys arrive in any order; run:\n\
             ALTER TABLE {} DROP CONSTRAINT {};",
            dialect.table(&SourceTable { schema, name }),
            dialect.quoted(&constraint)
        )
    };
    Ok(query_catalog(session, table, MYSQL_FOREIGN_KEYS, POSTGRES_FOREIGN_KEYS)
        .await?
        .into_iter()
        .map(problem)
        .collect())
}

/// Reports which of these rights the user lacks on a table with this column. `EXPLAIN` checks rights and changes nothing.
pub async fn rights(
    session: &mut SqlSession,
    table: &SourceTable,
    column: &str,
    needed: &[&str],
    user: &str,
) -> Result<Option<String>, SqlFault> {
    let dialect = session.dialect();
    let name = dialect.table(table);
    let column = dialect.quoted(column);
    let mut missing = Vec::new();
    let user = dialect.quoted(user);

    // Row security fails each of the statements below, whatever the rights.
    let secured = format!("{POSTGRES_TABLE} SELECT '' FROM target WHERE row_security_active(oid)");
    if dialect == Dialect::Postgres && !session.texts::<0>(&secured, &[&table.schema, &table.name]).await?.is_empty() {
        return Ok(Some(format!(
            "{table} has row security, which can hide rows from the link; disable it, or run:\n\
             ALTER ROLE {user} BYPASSRLS;"
        )));
    }

    for &right in needed {
        let statement = match (right, dialect) {
            ("SELECT", _) => format!("SELECT {column} FROM {name}"),
            ("INSERT", Dialect::Mysql) => format!("INSERT INTO {name} ({column}) VALUES (NULL)"),
            ("INSERT", Dialect::Postgres) => format!("INSERT INTO {name} DEFAULT VALUES"),
            ("UPDATE", _) => format!("UPDATE {name} SET {column} = DEFAULT WHERE false"),
            _ => format!("DELETE FROM {name} WHERE false"),
        };
        match session.run(&format!("EXPLAIN {statement}")).await {
            Ok(()) | Err(SqlFault::Rejected(_)) => {}
            Err(SqlFault::Denied(_)) => missing.push(right),
            Err(fault) => return Err(fault),
        }
    }

    let mut text = format!("the user lacks rights on {table}; run:\nGRANT {} ON {name} TO {user};", missing.join(", "));
    if dialect == Dialect::Postgres && missing == needed {
        text += &format!("\nGRANT USAGE ON SCHEMA {} TO {user};", dialect.quoted(&table.schema));
    }
    Ok((!missing.is_empty()).then_some(text))
}

async fn query_catalog<const N: usize>(
    session: &mut SqlSession,
    table: &SourceTable,
    mysql: &str,
    postgres: &str,
) -> Result<Vec<[String; N]>, SqlFault> {
    let query =
        if session.dialect() == Dialect::Mysql { mysql.to_owned() } else { format!("{POSTGRES_TABLE} {postgres}") };
    session.texts(&query, &[&table.schema, &table.name]).await
}

fn key_problem(dialect: Dialect, kind: &ColumnKind, type_name: &str, flags: &str) -> Option<&'static str> {
    if matches!(kind, ColumnKind::Float | ColumnKind::Double | ColumnKind::Json | ColumnKind::Array(_))
        || matches!(type_name, "enum" | "set" | "bit" | "money")
    {
        return Some("has a type that cannot hold keys: use an integer, a decimal, a text, bytes, a UUID or a time");
    }
    (flags.contains('i') || *kind == ColumnKind::Padded || type_name == "citext").then_some(match dialect {
        Dialect::Mysql => {
            "can ignore case or trailing spaces, so two keys could share a row: make it a VARCHAR with COLLATE \
             utf8mb4_0900_bin (MySQL) or utf8mb4_nopad_bin (MariaDB)"
        }
        Dialect::Postgres => {
            "can ignore case or trailing spaces, so two keys could share a row: make it a text with a deterministic \
             collation"
        }
    })
}

fn rounding(dialect: Dialect, type_name: &str, detail: &str) -> Rounding {
    let scale = detail.split_once(',').and_then(|(_, scale)| scale.parse().ok());
    match (dialect, type_name, scale) {
        (Dialect::Mysql, "float" | "double", Some(decimals)) => Rounding::Decimals(decimals),
        (Dialect::Mysql, "json", _) => Rounding::MysqlJson,
        _ => Rounding::None,
    }
}

/// The kind of a column, and the expression that reads it.
fn conversion(dialect: Dialect, type_name: &str, detail: &str, column: &str) -> (ColumnKind, String) {
    let is_mysql = dialect == Dialect::Mysql;
    let kind = match type_name {
        "bit" | "year" if is_mysql => return (ColumnKind::Integer, format!("CAST({column} AS UNSIGNED)")),
        "tinyint" | "smallint" | "mediumint" | "int" | "bigint" | "int2" | "int4" | "int8" => ColumnKind::Integer,
        "decimal" | "numeric" | "money" => ColumnKind::Decimal,
        "float" | "float4" => ColumnKind::Float,
        "double" | "float8" => ColumnKind::Double,
        "bool" => ColumnKind::Boolean,
        "char" | "bpchar" => ColumnKind::Padded,
        "uuid" => ColumnKind::Uuid,
        "binary" | "varbinary" | "tinyblob" | "blob" | "mediumblob" | "longblob" | "bytea" => ColumnKind::Bytes,
        _ if is_mysql && (type_name == "vector" || MYSQL_SHAPES.contains(&type_name)) => ColumnKind::Bytes,
        "json" | "jsonb" => ColumnKind::Json,
        "timestamp" if is_mysql => ColumnKind::Instant,
        "timestamptz" => ColumnKind::Instant,
        "date" | "time" | "datetime" | "timestamp" => ColumnKind::Local,
        _ => ColumnKind::Text,
    };
    let kind = if detail == "[]" { ColumnKind::Array(Box::new(kind)) } else { kind };

    let read = match (dialect, &kind) {
        (Dialect::Mysql, ColumnKind::Local | ColumnKind::Instant) => format!("CAST({column} AS CHAR)"),
        (Dialect::Mysql, _) | (_, ColumnKind::Bytes) => column.to_owned(),
        _ if type_name == "money" => format!("{column}::numeric{detail}::text"),
        // Unlike a cast, `concat` prints every type as the log does.
        _ => format!("CASE WHEN num_nulls({column}) = 0 THEN concat({column}) END"),
    };
    (kind, read)
}
