//! Decides whether a clause of `ALTER TABLE` can change the stored documents through one column.
//!
//! The link compares the definitions before and after a migration, but that misses a change that a second statement has
//! undone. So a clause counts as harmless only if it cannot lose a value, or if the link does not copy its column.

use crate::mysql::table::MysqlTable;
use crate::mysql::tokens::{SqlToken, tokens};
use crate::source::LinkPart;

/// The types that keep each value when their length or their labels change. In a strict session, the statement fails
/// otherwise.
const RESIZABLE: [&str; 8] = ["varchar", "enum", "set", "tinyint", "smallint", "mediumint", "int", "bigint"];
/// The words with which a column gets values from the server.
const COMPUTING: [&str; 6] = ["as", "generated", "auto_increment", "serial", "primary", "timestamp"];

/// A column that a clause drops, renames or defines again.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ColumnChange {
    name: String,
    /// The new type, if the column keeps its name and gets no values from the server.
    new_type: Option<ColumnType>,
    /// The character sets that the clause names. A name in single quotes is empty here, because tokens omit such texts.
    charsets: Vec<String>,
}

/// The name of a type, and the numbers in its parentheses.
#[derive(Clone, Debug, PartialEq, Eq)]
struct ColumnType(String, Vec<String>);

impl ColumnChange {
    /// The columns of `DROP`, `MODIFY`, `CHANGE` or `RENAME COLUMN`. `None` if the clause has another form.
    pub fn of_clause(clause: &[SqlToken]) -> Option<Vec<ColumnChange>> {
        let (verb, rest) = clause.split_first()?;
        let keywords = rest.iter().take_while(|token| matches!(token.word(), "column" | "if" | "exists")).count();
        let (name, rest) = rest[keywords..].split_first()?;
        let change = |name: &SqlToken, new_type| {
            Some(ColumnChange { name: name.name()?.to_owned(), new_type, charsets: named_charsets(rest) })
        };

        match (verb.word(), rest) {
            ("drop", []) => Some(vec![change(name, None)?]),
            ("modify", definition) => Some(vec![change(name, ColumnType::of(definition))?]),
            ("change", [new, definition @ ..]) if new == name => Some(vec![change(name, ColumnType::of(definition))?]),
            ("change", [new, ..]) | ("rename", [_, new]) => Some(vec![change(name, None)?, change(new, None)?]),
            _ => None,
        }
    }

    /// Notes that the session may cut values off without an error.
    pub fn allow_losses(&mut self) {
        self.new_type = None;
    }

    /// Whether the documents of a table keep their values.
    pub fn is_harmless(&self, table: &MysqlTable, part: &LinkPart) -> bool {
        let column = table.column(&self.name);
        if let Some((column, ColumnType(name, numbers))) = column.zip(self.new_type.as_ref())
            && let Some(ColumnType(former, sizes)) = ColumnType::of(&Vec::from_iter(tokens(&column.declared, 0)))
            && former == *name
            && (RESIZABLE.contains(&name.as_str()) || sizes == *numbers)
            // A detour through `binary` gives the bytes another meaning, although each statement says `VARCHAR`.
            && self.charsets.iter().all(|charset| *charset == charset_of(&column.collation))
        {
            return !column.is_generated;
        }

        let is_unlisted = !part.lists(&self.name);
        let may_feed_others = table.columns.iter().any(|column| column.is_needed && column.is_generated);
        is_unlisted && !may_feed_others && column.is_none_or(|column| !column.is_needed)
    }
}

impl ColumnType {
    fn of(definition: &[SqlToken]) -> Option<ColumnType> {
        if definition.iter().any(|token| COMPUTING.contains(&token.word())) {
            return None;
        }

        let (name, rest) = definition.split_first()?;
        let name = match name.word() {
            "integer" => "int",
            "bool" | "boolean" => "tinyint",
            "numeric" => "decimal",
            name => name,
        };
        let inside = rest.strip_prefix(&[SqlToken::Sign('(')]).unwrap_or_default();
        let numbers = inside.iter().take_while(|token| **token != SqlToken::Sign(')')).filter_map(SqlToken::name);
        Some(ColumnType(name.to_owned(), numbers.map(String::from).collect()))
    }
}

/// The character sets that the definition of a column names, also through a collation.
fn named_charsets(definition: &[SqlToken]) -> Vec<String> {
    let named = |pair: &[SqlToken]| match [pair[0].word(), pair[1].word()] {
        [_, short_form @ ("ascii" | "unicode" | "byte")] => Some(short_form.to_owned()),
        // `SET` is also a type, and a part of `ON DELETE SET NULL`.
        ["set", _] if pair[1] == SqlToken::Sign('(') => None,
        ["set", "null" | "default"] => None,
        ["set" | "charset" | "collate", _] => Some(charset_of(pair[1].name().unwrap_or_default())),
        _ => None,
    };
    definition.windows(2).filter_map(named).collect()
}

/// The character set of a collation, such as `utf8mb4` for `utf8mb4_bin`.
fn charset_of(collation: &str) -> String {
    collation.split('_').next().unwrap_or_default().to_lowercase()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_way_to_name_a_character_set_is_found() {
        for (definition, expected) in [
            ("VARCHAR(9) NOT NULL DEFAULT 'charset binary'", &[][..]),
            ("SET('a') REFERENCES t (a) ON DELETE SET NULL", &[]),
            ("VARCHAR(9) CHARACTER SET latin1 COLLATE `Latin1_bin`", &["latin1", "latin1"]),
            ("VARCHAR(9) CHARSET binary", &["binary"]),
            ("VARCHAR(9) CHAR SET 'binary'", &[""]),
            ("CHAR(9) BYTE", &["byte"]),
        ] {
            assert_eq!(named_charsets(&Vec::from_iter(tokens(definition, 0))), expected, "{definition}");
        }
    }
}
