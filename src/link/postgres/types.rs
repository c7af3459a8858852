//! Finds out how the values of a type become JSON.

use std::collections::HashMap;

use serde::Deserialize;

use super::errors::Error;
use super::session::Session;
use super::values::Kind;

/// How many domains and arrays may enclose a type.
const NESTING_MAX: usize = 16;

/// The requested types, and all types inside them.
const QUERY: &str = "
    WITH RECURSIVE used(oid) AS (
        SELECT json_array_elements_text($1)::oid
        UNION SELECT (SELECT greatest(typbasetype, typelem) FROM pg_type t WHERE t.oid = used.oid) FROM used)
    SELECT coalesce(json_object_agg(t.oid, json_build_object(
        'name', format('%s.%I', typnamespace::regnamespace, typname), 'is_domain', typtype = 'd',
        'inner', greatest(typbasetype, typelem)::int8, 'input', (SELECT proname FROM pg_proc WHERE oid = typinput),
        'labels', ARRAY(SELECT enumlabel || ' ' || xmin FROM pg_enum WHERE enumtypid = t.oid ORDER BY oid)::text)), '{}')
    FROM pg_type t WHERE t.oid = ANY(ARRAY(SELECT oid FROM used))";

#[derive(Deserialize)]
struct Type {
    /// The quoted name with its schema.
    name: String,
    is_domain: bool,
    /// The base of a domain, or the element of an array.
    inner: u32,
    /// The function that parses a value. It also identifies the types of extensions, which have no fixed id.
    input: String,
    labels: String,
}

/// Some types of a database.
pub struct Types {
    by_oid: HashMap<u32, Type>,
    money_scale: u8,
}

impl Types {
    /// Reads the types with these ids, as far as they exist.
    pub async fn load(session: &mut Session, oids: &[u32]) -> Result<Types, Error> {
        let by_oid = session.query(QUERY, &[&serde_json::json!(oids).to_string()]).await?;
        Ok(Types { by_oid, money_scale: session.money_scale })
    }

    /// A type and the types inside it, without the domains.
    fn layers(&self, oid: u32) -> impl Iterator<Item = &Type> {
        let all = std::iter::successors(self.by_oid.get(&oid), |outer| self.by_oid.get(&outer.inner));
        all.take(NESTING_MAX).filter(|layer| !layer.is_domain)
    }

    /// The conversion of a type, or `None` if links do not support it.
    pub fn kind(&self, oid: u32) -> Option<Kind> {
        let (arrays, element) = self.layers(oid).enumerate().find(|(_, layer)| layer.input != "array_in")?;
        let kind = match element.input.strip_suffix("in")?.trim_end_matches('_') {
            "bool" => Kind::Bool,
            "int2" | "int4" | "int8" | "oid" | "numeric" | "float4" | "float8" => Kind::Number,
            "cash" => Kind::Money(self.money_scale),
            "bytea" => Kind::Bytes,
            "json" | "jsonb" => Kind::Json,
            "timestamp" | "timestamptz" => Kind::Timestamp,
            "text" | "varchar" | "bpchar" | "char" | "name" | "citext" | "enum" | "uuid" | "xml" | "date" | "time"
            | "timetz" | "interval" | "inet" | "cidr" | "macaddr" | "macaddr8" | "bit" | "varbit" => Kind::Text,
            _ => return None,
        };
        Some((0..arrays).fold(kind, |inner, _| Kind::Array(Box::new(inner))))
    }

    /// Returns the quoted name of the base type, or an empty text for an unknown type. A cast to the base type checks
    /// no domain constraint and truncates no value.
    pub fn base_name(&self, oid: u32) -> &str {
        self.layers(oid).next().map_or("", |layer| &layer.name)
    }

    /// A text that changes with the labels of the enum inside a type.
    pub fn labels(&self, oid: u32) -> &str {
        self.layers(oid).last().map_or("", |layer| &layer.labels)
    }
}
