//! The *uniform* spelling of keys, in which each time has `T` for its first space, and each instant ends with `Z`.
//!
//! Sources spell infinities, years BC and zero dates differently, but release 0.4.0 has required `infinityZ`. So such a row
//! has two keys. If the table has both, the uniform one gets the row.

use bytes::Bytes;

use super::kind::ColumnKind;
use super::mapping::TableMapping;
use super::schema::TargetColumn;
use super::session::Value;

impl TableMapping {
    /// The primary key of a key in the uniform spelling.
    pub fn parse_uniform(&self, key: &[u8]) -> Option<Vec<Value>> {
        let parts = self.template.values(str::from_utf8(key).ok().filter(|_| self.has_time_in_key())?)?;
        let value = |column: &TargetColumn| {
            let part = parts[self.template.fields().position(|field| field == column.name)?];
            column.kind.parse(part).ok().filter(|value| spell(column, value) == part)
        };
        self.key_columns().iter().map(value).collect()
    }

    /// The other key of a key's row, if it has two.
    pub fn twin(&self, key: &[u8]) -> Option<Bytes> {
        if !self.has_time_in_key() {
            return None;
        }
        let primary_key = self.primary_key(key).ok()?;
        [self.key(&primary_key)?, self.uniform_key(&primary_key)?].into_iter().find(|other| other != key)
    }

    fn uniform_key(&self, primary_key: &[Value]) -> Option<Bytes> {
        let key = self.template.key(|field| {
            let found = self.columns.iter().zip(primary_key).find(|(column, _)| column.name == field);
            Ok(found.map(|(column, value)| spell(column, value)).unwrap_or_default().into())
        });
        key.ok().filter(|key| self.parse_uniform(key).as_deref() == Some(primary_key))
    }

    fn has_time_in_key(&self) -> bool {
        self.key_columns().iter().any(|column| matches!(column.kind, ColumnKind::Local | ColumnKind::Instant))
    }
}

fn spell(TargetColumn { kind, decimals, .. }: &TargetColumn, value: &Value) -> String {
    let (ColumnKind::Local | ColumnKind::Instant, Value::Text(text)) = (kind, value) else {
        return kind.in_key(value, *decimals).into_owned();
    };
    let (whole, fraction) = text.split_once('.').unwrap_or((text, ""));
    let zone = if *kind == ColumnKind::Instant { "Z" } else { "" };
    format!("{whole}.{fraction:0<decimals$}").trim_end_matches('.').replacen(' ', "T", 1) + zone
}
