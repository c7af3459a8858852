//! Finds out how the values of a type become JSON.

use std::collections::{BTreeSet, HashMap};
use std::sync::Arc;

use serde::Deserialize;
use trivet_base::fingerprint::FingerprintText;

use super::charset::Charset;
use super::errors::Error;
use super::session::PostgresSession;
use super::values::Kind;

/// How many domains and arrays may enclose a type.
const NESTING_MAX: usize = 16;
/// The fixed ids of `text` and `varchar`.
const TEXT: u32 = 25;
const VARCHAR: u32 = 1043;

/// The requested types, and all types inside them.
const QUERY: &str = "
    WITH RECURSIVE used(oid) AS (
        SELECT json_array_elements_text($1)::oid
        UNION SELECT inside.oid FROM used, LATERAL (
            SELECT greatest(typbasetype, typelem) FROM pg_type t WHERE t.oid = used.oid
            UNION ALL SELECT atttypid FROM pg_attribute
            WHERE attrelid = (SELECT typrelid FROM pg_type t WHERE t.oid = used.oid) AND attnum > 0
            UNION ALL SELECT rngsubtype FROM pg_range WHERE rngtypid = used.oid OR rngmultitypid = used.oid) inside(oid))
    SELECT coalesce(json_object_agg(t.oid, json_build_object(
        'oid', t.oid::int8, 'name', format('%s.%I', typnamespace::regnamespace, typname), 'is_domain', typtype = 'd',
        'inner', greatest(typbasetype, typelem)::int8, 'input', (SELECT proname FROM pg_proc WHERE oid = typinput),
        'has_commas', typdelim = ',',
        'members', ARRAY(
            SELECT atttypid::int8 FROM pg_attribute WHERE attrelid = typrelid AND attnum > 0 ORDER BY attnum
        ) || ARRAY(SELECT rngsubtype::int8 FROM pg_range WHERE rngtypid = t.oid OR rngmultitypid = t.oid),
        'labels', ARRAY(SELECT enumlabel || ' ' || xmin FROM pg_enum WHERE enumtypid = t.oid ORDER BY oid)::text)), '{}')
    FROM pg_type t WHERE t.oid = ANY(ARRAY(SELECT oid FROM used))";

#[derive(Deserialize)]
struct Type {
    oid: u32,
    /// The quoted name with its schema.
    name: String,
    is_domain: bool,
    /// The base of a domain, or the element of an array.
    inner: u32,
    /// The function that parses a value. It also identifies the types of extensions, which have no fixed id.
    input: String,
    /// Whether commas separate its values in an array.
    has_commas: bool,
    /// The types of the attributes of a composite type, with zero for a dropped one, or of the bounds of a range.
    members: Vec<u32>,
    labels: String,
}

/// Some types of a database.
#[derive(Default)]
pub struct Types {
    by_oid: HashMap<u32, Type>,
    money_scale: u8,
    /// The conversion of the texts of all types.
    pub charset: Arc<Charset>,
}

impl Types {
    /// Reads the types with these ids, as far as they exist.
    pub async fn load(session: &mut PostgresSession, oids: &BTreeSet<u32>) -> Result<Types, Error> {
        let by_oid = session.query(QUERY, &[&serde_json::json!(oids).to_string()]).await?;
        Ok(Types { by_oid, money_scale: session.money_scale, charset: session.charset.clone() })
    }

    /// A type and the types inside it, without the domains.
    fn layers(&self, oid: u32) -> impl Iterator<Item = &Type> {
        let all = std::iter::successors(self.by_oid.get(&oid), |outer| self.by_oid.get(&outer.inner));
        all.take(NESTING_MAX).filter(|layer| !layer.is_domain)
    }

    /// The conversion of a type. A type that links do not know keeps the server's text.
    pub fn kind(&self, oid: u32) -> Kind {
        let element = self.layers(oid).enumerate().find(|(_, layer)| layer.input != "array_in");
        let Some((arrays, element)) = element.filter(|(_, element)| element.has_commas) else { return Kind::Text };
        let kind = match element.input.strip_suffix("in").unwrap_or_default().trim_end_matches('_') {
            "bool" => Kind::Bool,
            "int2" | "int4" | "int8" | "oid" | "numeric" | "float4" | "float8" => Kind::Number,
            "cash" => Kind::Money(self.money_scale),
            "bytea" => Kind::Bytes,
            "json" | "jsonb" => Kind::Json,
            "timestamp" | "timestamptz" => Kind::Timestamp,
            _ => Kind::Text,
        };
        (0..arrays).fold(kind, |inner, _| Kind::Array(Box::new(inner)))
    }

    /// Whether a type ignores case or trailing spaces, as `citext` and `char(n)` do.
    pub fn is_loose(&self, oid: u32) -> bool {
        self.layers(oid).next().is_some_and(|base| matches!(base.input.as_str(), "citextin" | "bpcharin"))
    }

    /// A number that is equal for types that print the same bytes alike. Zero for a missing type.
    pub fn format(&self, oid: u32) -> u32 {
        self.layers(oid).next().map_or(0, |base| if base.oid == VARCHAR { TEXT } else { base.oid })
    }

    /// A text that changes with the labels and the attributes of all types inside a type.
    pub fn definition(&self, oid: u32) -> String {
        let mut open = vec![oid];
        let mut seen = BTreeSet::new();
        let mut text = String::new();
        while let Some(oid) = open.pop() {
            let Some(found) = self.by_oid.get(&oid).filter(|_| seen.insert(oid)) else { continue };
            if found.input == "enum_in" || !found.members.is_empty() {
                text += &format!("{} {}", found.labels, found.members.fingerprint_text());
            }
            open.push(found.inner);
            open.extend(&found.members);
        }
        text
    }

    /// Like [`Types::definition`], but a further label of an enum only makes the text longer.
    pub fn growing_definition(&self, oid: u32) -> String {
        match self.layers(oid).last() {
            Some(inner) if inner.input == "enum_in" => inner.labels.trim_end_matches('}').to_owned(),
            _ => self.definition(oid) + ";",
        }
    }

    /// Returns the quoted name of the base type, or an empty text for a missing type. A cast to the base type checks
    /// no domain constraint and truncates no value.
    pub fn base_name(&self, oid: u32) -> &str {
        self.layers(oid).next().map_or("", |layer| &layer.name)
    }

    /// The labels of the enum inside a type, as release 0.4.0 has put them into fingerprints.
    pub fn labels(&self, oid: u32) -> &str {
        self.layers(oid).last().map_or("", |layer| &layer.labels)
    }
}
