//! Lookups: translates conditions on values into a range of keys, and decodes the keys that the range contains.
//!
//! The keys of a partition sort like the values of their `order_by` fields (`key`, `order`). So equal values for the
//! first fields are a prefix of the key, and bounds on the next field are a range under this prefix.

use std::borrow::Cow;

use bytes::Bytes;
use serde_json::value::RawValue;
use trivet_base::document::{JsonTypes, Number, UnorderedText, pass_all};
use trivet_base::types::{Comparison, Edition, Error, FieldTest, Lookup, Reason, Result, ViewKey, percent_decoded};

use super::definition::{Definition, Kind};
use super::document::{Scalar, scalar_of};
use super::excerpt::shortened;
use super::key::{VIEW_KEY_BYTES_MAX, text_in_tag};
use super::order::{matching_text, ordering, sort_value, sort_value_in, write_json};
use super::source::OrderBy;
use super::spelling::{SPELLING_START, Spelling};
use super::validation::check_edition;

/// Sorts after every byte that can follow a tag or an encoded value in a visible key.
const PAST: &str = "~";
/// Bytes reserved for the `order_by` values of one row.
const VALUES_BYTES_USUAL: usize = 48;
/// The name under which a value from a key is tested.
const PROBED_FIELD: &str = "value";

/// The parts of a definition that determine the keys of a view.
#[derive(Debug)]
pub struct KeyFormat {
    kind: Kind,
    edition: Edition,
    /// The names of the partition's values.
    labels: Vec<String>,
    sources: Vec<SourceFormat>,
    /// The number of leading `order_by` fields that all sources have, in the same direction.
    common: usize,
    /// Whether the totals and members of groups lie before the rows of a partition.
    has_hidden_groups: bool,
}

#[derive(Debug)]
struct SourceFormat {
    order_by: Vec<OrderBy>,
    /// Each path of `order_by` as the name of a JSON field, with its colon.
    names: Vec<String>,
    has_elements: bool,
}

/// The ranges of keys that show whether a condition of a lookup has the type of its field. They lie in the rows that the
/// conditions on the earlier fields select.
#[derive(Debug)]
#[non_exhaustive]
pub struct TypeProbe {
    /// The field, as the condition names it.
    pub path: String,
    /// The place of the field in `order_by`.
    pub place: usize,
    /// The type of the operand, which is not null.
    pub operand_type: JsonTypes,
    /// The keys in which the field has this type.
    pub of_operand_type: (Bytes, Bytes),
    /// The keys in which the field is not null.
    pub with_value: (Bytes, Bytes),
    /// For an operand that is a number: the keys in which the field can be a decimal text that meets the conditions.
    pub decimal_texts: Option<(Bytes, Bytes)>,
    /// The conditions on the field, under the name [`PROBED_FIELD`].
    conditions: Vec<FieldTest>,
}

impl TypeProbe {
    /// Why the lookup cannot work, if its field holds values of this type.
    pub fn refusal(&self, held: JsonTypes) -> Option<Error> {
        let path = shortened(&self.path);
        if (held, self.operand_type) != (JsonTypes::TEXT, JsonTypes::NUMBER) {
            return held.mismatch(self.operand_type, &path, "this partition").map(Error::invalid);
        }
        Some(Error::invalid(format!(
            "{path} holds texts in this partition, but is compared with a number: {}, or give a text in double quotes",
            order_as_numbers(&path)
        )))
    }
}

impl KeyFormat {
    /// Takes the format from a definition, for a view of the newest edition.
    pub fn of(definition: &Definition) -> KeyFormat {
        if let Some(sorted) = definition.sorted_groups() {
            return KeyFormat { has_hidden_groups: definition.groups_in_one_step(), ..KeyFormat::of(&sorted) };
        }

        let name = |order: &OrderBy| format!("{}:", serde_json::Value::from(order.path.as_str()));
        let sources = definition.sources.iter().map(|source| SourceFormat {
            order_by: source.order_by.clone(),
            names: source.order_by.iter().map(name).collect(),
            has_elements: source.has_row_per_element(),
        });
        let sources: Vec<SourceFormat> = sources.collect();

        let first = sources.first().map_or(&[][..], |source| &source.order_by);
        let is_common = |(place, order): &(usize, &OrderBy)| {
            let is_alike = |other: &OrderBy| other.descending == order.descending;
            sources.iter().all(|source| source.order_by.get(*place).is_some_and(is_alike))
        };
        let common = first.iter().enumerate().take_while(is_common).count();
        let labels = definition.labels().into_iter().map(str::to_owned).collect();
        KeyFormat {
            kind: definition.kind,
            edition: Edition::Current,
            labels,
            sources,
            common,
            has_hidden_groups: false,
        }
    }

    /// The format for a view of this edition.
    pub fn in_edition(self, edition: Edition) -> KeyFormat {
        KeyFormat { edition, ..self }
    }

    /// Whether all rows lie in one partition, and so have one order.
    pub fn has_one_partition(&self) -> bool {
        self.labels.is_empty()
    }

    /// The keys `[start, end)` of the rows that a lookup in the view `name` selects.
    ///
    /// Errors: `INVALID_REQUEST` if the keys of the view cannot answer the lookup.
    pub fn range(&self, name: &str, lookup: &Lookup) -> Result<(Bytes, Bytes)> {
        check_edition(self.edition)?;
        if self.labels.is_empty() && !lookup.partition.is_empty() {
            return Err(Error::invalid(format!("{name} has only one partition: look it up without a value")));
        }
        if lookup.partition.len() != self.labels.len() || lookup.partition.iter().any(String::is_empty) {
            let labels = self.labels.join(", ");
            return Err(Error::invalid(format!(
                "{name} is partitioned by {labels}: give one value for each of them, and no empty one"
            )));
        }

        let mut placed = Vec::with_capacity(lookup.conditions.len());
        for test in &lookup.conditions {
            placed.push((self.place_of(&test.path).ok_or_else(|| self.not_ordered_by(name, &test.path))?, test));
        }
        placed.sort_by_key(|(place, _)| *place);

        // Each field with one value extends the prefix. Only the field after these may have bounds.
        let mut prefix = format!("{{{}}}", lookup.tag());
        let mut range = None;
        let mut equal = 0;
        for tests in placed.chunk_by(|one, other| one.0 == other.0) {
            let (place, test) = tests[0];
            if place != equal {
                return Err(Error::invalid(format!(
                    "{name} is ordered by {}: a condition on {} needs one value for {}, as in {2} = VALUE",
                    self.fields(),
                    test.path,
                    self.sources[0].order_by[equal].path,
                )));
            }

            let order = &self.sources[0].order_by[place];
            prefix.push(':');
            if tests.len() == 1 && test.comparison == Comparison::Equal {
                prefix.push_str(&encoded_operand(test, order, self.edition)?);
                equal += 1;
            } else {
                range = Some(ends(tests, order, self.edition)?);
            }
        }

        if self.has_hidden_groups && placed.is_empty() {
            prefix.push(':');
        }

        // The hidden rows of a partition's only group follow its visible row.
        let all = || (String::new(), if self.kind == Kind::Rekeyed { PAST } else { "\0" }.to_owned());
        let (start, end) = range.unwrap_or_else(all);
        if prefix.len() + start.len().max(end.len()) > VIEW_KEY_BYTES_MAX {
            let text = format!("the values are too long: a key of a view has at most {VIEW_KEY_BYTES_MAX} bytes");
            return Err(Error::invalid(text));
        }
        Ok(([&*prefix, &*start].concat().into(), (prefix + &end).into()))
    }

    /// The partition with each number in its shortest form, such as `42` for `42.0`. `None` if that is the same
    /// partition, or if the view keeps numbers as they are written.
    pub fn shortest_partition(&self, lookup: &Lookup) -> Option<Vec<String>> {
        let shortest = |value: &String| {
            let number = Number::parse(value.as_bytes()).map(|_| Scalar::Number(value));
            number.and_then(|number| text_in_tag(number, self.edition)).map_or_else(|| value.clone(), Cow::into_owned)
        };
        let partition: Vec<String> = lookup.partition.iter().map(shortest).collect();
        (partition != lookup.partition).then_some(partition)
    }

    /// One probe for each field that a valid lookup compares with a value, in the order of `order_by`.
    pub fn type_probes(&self, lookup: &Lookup) -> Result<Vec<TypeProbe>> {
        let mut prefix = format!("{{{}}}", lookup.tag());
        let mut probes = Vec::new();
        for place in 0..self.common {
            let tests = lookup.conditions.iter().filter(|test| self.place_of(&test.path) == Some(place));
            let Some(test) = tests.clone().next() else { break };
            let order = &self.sources[0].order_by[place];
            let operand = encoded_operand(test, order, self.edition)?;
            prefix.push(':');

            let operand_type = JsonTypes::of(&test.operand);
            if operand_type != JsonTypes::NULL {
                let keys =
                    |start: &str, end: &str| (format!("{prefix}{start}").into(), format!("{prefix}{end}").into());
                let null = ordering(&Scalar::Nothing, order.descending).unwrap_or_default();
                let kind = &operand[..1];
                let texts = decimal_text_ends(test, order, self.edition);
                probes.push(TypeProbe {
                    path: test.path.clone(),
                    place,
                    operand_type,
                    of_operand_type: keys(kind, &format!("{kind}{PAST}")),
                    with_value: if order.descending { keys("", &null) } else { keys(&(null + PAST), PAST) },
                    decimal_texts: texts.map(|(start, end)| keys(&start, &end)),
                    conditions: tests.map(|test| FieldTest { path: PROBED_FIELD.to_owned(), ..test.clone() }).collect(),
                });
            }
            prefix.push_str(&operand);
        }
        Ok(probes)
    }

    /// The type of the `order_by` value at a place in the key of a visible row.
    pub fn type_in_key(&self, key: &[u8], place: usize) -> Option<JsonTypes> {
        self.value_in_key(key, place).map(|json| JsonTypes::of(&json))
    }

    /// Whether the lookup leaves out a row whose decimal text meets its conditions. `keys` are the first ones of
    /// [`TypeProbe::decimal_texts`]. If `more_follow`, any decimal text among them counts.
    pub fn misses_decimal_text<'a>(
        &self,
        probe: &TypeProbe,
        keys: impl Iterator<Item = &'a Bytes>,
        more_follow: bool,
    ) -> bool {
        let is_decimal = |json: &Vec<u8>| json.get(1..json.len().saturating_sub(1)).and_then(Number::in_text).is_some();
        let texts = keys.filter_map(|key| self.value_in_key(key, probe.place)).filter(is_decimal);
        let document = |json: Vec<u8>| format!("{{\"{PROBED_FIELD}\":{}}}", String::from_utf8_lossy(&json)).into();
        let documents: Vec<Bytes> = texts.map(document).collect();
        !documents.is_empty() && (more_follow || pass_all(&probe.conditions, &documents, |_| None).contains(&true))
    }

    /// The JSON of the `order_by` value at a place in the key of a visible row.
    fn value_in_key(&self, key: &[u8], place: usize) -> Option<Vec<u8>> {
        let after_tag = key.iter().position(|&byte| byte == b'}')? + 1;
        let values = key[after_tag..].split(|&byte| byte == b'/' || byte == SPELLING_START).next()?;
        let value = values.split(|&byte| byte == b':').nth(place + 1)?;

        let mut json = Vec::new();
        write_json(value, self.sources.first()?.order_by.get(place)?.descending, None, &mut json)?;
        Some(json)
    }

    /// The place of a field in `order_by`. Sources may have different names for the field at one place.
    fn place_of(&self, path: &str) -> Option<usize> {
        (0..self.common).find(|&place| self.sources.iter().any(|source| source.order_by[place].path == path))
    }

    fn fields(&self) -> String {
        let paths: Vec<&str> = self.sources[0].order_by[..self.common].iter().map(|order| &*order.path).collect();
        paths.join(", ")
    }

    fn not_ordered_by(&self, name: &str, path: &str) -> Error {
        let is_named = self.sources.iter().flat_map(|source| &source.order_by).any(|order| order.path == path);
        let path = shortened(path);
        Error::invalid(match (self.kind, self.common) {
            (Kind::Rekeyed, _) if is_named => format!(
                "the sources of {name} do not order their rows alike up to {path}: give all of them the same number \
                 of order_by fields, in the same directions"
            ),
            (Kind::Rekeyed, 0) => {
                format!("no field orders the rows of {name}: to select by {path}, create a view with it in order_by")
            }
            (Kind::Rekeyed, _) => format!(
                "{name} is ordered by {}, not by {path}: use these fields, or create a view with {path} in order_by",
                self.fields()
            ),
            _ => format!("{name} has one row for each partition: leave out the condition on {path}"),
        })
    }

    /// Decodes the keys of visible rows.
    ///
    /// Errors: `CORRUPTION` if the definition cannot have produced a key.
    pub fn decode<'a>(&self, keys: impl ExactSizeIterator<Item = &'a Bytes>) -> Result<Vec<ViewKey>> {
        // All rows of a page share one buffer for their values.
        let mut values = Vec::with_capacity(keys.len() * VALUES_BYTES_USUAL);
        let mut decoded = Vec::with_capacity(keys.len());
        let mut ends = Vec::with_capacity(keys.len());
        for key in keys {
            decoded.push(self.decode_one(key, &mut values).ok_or_else(|| {
                let text = "a key of the view does not fit its definition: run `trivet view verify --repair`";
                Error::new(Reason::Corruption, text)
            })?);
            ends.push(values.len());
        }

        let values = Bytes::from(values);
        let mut start = 0;
        for (key, end) in decoded.iter_mut().zip(ends) {
            key.order_by = values.slice(start..end);
            start = end;
        }
        Ok(decoded)
    }

    /// Decodes a key, except for its `order_by` values, which it appends to `values`.
    fn decode_one(&self, key: &Bytes, values: &mut Vec<u8>) -> Option<ViewKey> {
        if self.kind != Kind::Rekeyed {
            values.extend_from_slice(b"{}");
            return Some(ViewKey::default());
        }

        let number = |digits: &[u8]| std::str::from_utf8(digits).ok()?.parse::<u32>().ok();
        let after_tag = key.iter().position(|&byte| byte == b'}')? + 1;
        let mut parts = key[after_tag..].split(|&byte| byte == b'/');
        let mut ordered = parts.next()?.split(|&byte| byte == SPELLING_START);
        let mut order = ordered.next()?.split(|&byte| byte == b':').skip(1);
        let spellings: Vec<Spelling> = ordered.map(Spelling::decode).collect::<Option<_>>()?;

        // The values come first in the key, but only the source after them gives their names and directions.
        let source = if self.sources.len() > 1 { number(parts.next()?)? } else { 0 };
        let format = self.sources.get(source as usize)?;

        values.push(b'{');
        for (place, (name, field)) in format.names.iter().zip(&format.order_by).enumerate() {
            if place > 0 {
                values.push(b',');
            }
            values.extend_from_slice(name.as_bytes());
            let spelling = spellings.iter().find(|spelling| spelling.place == place);
            write_json(order.next()?, field.descending, spelling, values)?;
        }
        values.push(b'}');

        let stored = parts.next()?;
        let source_key = if stored.contains(&b'%') { percent_decoded(stored)?.into() } else { key.slice_ref(stored) };
        let element = if format.has_elements { Some(number(parts.next()?)?) } else { None };
        Some(ViewKey { order_by: Bytes::new(), source, source_key, element })
    }
}

/// The start and the end, after their common prefix, of the keys within the bounds on one field.
fn ends(tests: &[(usize, &FieldTest)], order: &OrderBy, edition: Edition) -> Result<(String, String)> {
    let mut start = None;
    let mut end = None;
    // The first hex digit of an encoded value says its type.
    let mut kind: Option<String> = None;
    for (_, test) in tests {
        let refuse = |why: &str| Err(Error::invalid(format!("the conditions on {} {why}", test.path)));
        let (is_lower, is_included) = match test.comparison {
            Comparison::Greater => (true, false),
            Comparison::GreaterOrEqual => (true, true),
            Comparison::Less => (false, false),
            Comparison::LessOrEqual => (false, true),
            Comparison::Equal => return refuse("give a value and more: give one value, or bounds"),
            Comparison::NotEqual | Comparison::Present | Comparison::Absent => {
                return refuse("cannot be looked up: use =, <, <=, > or >=, and = null for a missing field");
            }
        };

        let mut bound = encoded_operand(test, order, edition)?;
        if test.operand.trim_ascii() == b"null" {
            return refuse("have null as a bound: use a text, a number, true or false");
        }
        if let Some(cause) = text_in(&test.operand).and_then(UnorderedText::refusal_of_bound) {
            return Err(Error::invalid(cause));
        }
        if edition.gives_sql_results() && is_amount_in_text(&test.operand) && !order.is_extreme {
            let remedy = order_as_numbers(&test.path);
            return refuse(&format!(
                "have an amount in a text as a bound, but texts sort by their characters: give a number, and {remedy}"
            ));
        }
        if *kind.get_or_insert_with(|| bound[..1].to_owned()) != bound[..1] {
            return refuse("have bounds of different types: use two texts or two numbers");
        }

        // A descending order exchanges the bounds. An excluded start and an included end lie past their value.
        let is_start = is_lower != order.descending;
        if is_start != is_included {
            bound.push_str(PAST);
        }
        let side = if is_start { &mut start } else { &mut end };
        if side.replace(bound).is_some() {
            return refuse("have two bounds on the same side: leave one out");
        }
    }

    // A missing bound is the first or last value of the other bound's type.
    let kind = kind.unwrap_or_default();
    Ok((start.unwrap_or_else(|| kind.clone()), end.unwrap_or_else(|| kind + PAST)))
}

/// Whether an operand is a decimal text with a fraction, which filters and expressions compare as a number.
fn is_amount_in_text(operand: &[u8]) -> bool {
    text_in(operand).is_some_and(|text| text.contains(&b'.') && Number::in_text(text).is_some())
}

/// The bytes between the quotes of an operand that is a text.
fn text_in(operand: &[u8]) -> Option<&[u8]> {
    operand.trim_ascii().strip_prefix(b"\"")?.strip_suffix(b"\"")
}

/// The remedy for a field that holds decimal texts.
fn order_as_numbers(path: &str) -> String {
    format!("for texts such as \"9.50\", order the view by a computed field such as decimal(doc.{path})")
}

/// Like [`ends`], for the texts that can meet a condition with a number. `None` for any other condition, and if the keys
/// have decimal texts as numbers.
fn decimal_text_ends(test: &FieldTest, order: &OrderBy, edition: Edition) -> Option<(String, String)> {
    if order.is_extreme || JsonTypes::of(&test.operand) != JsonTypes::NUMBER {
        return None;
    }

    // A decimal text begins with a minus or a digit. One that equals a number is its shortest form with further zeros.
    let (first, past) = if test.comparison == Comparison::Equal {
        let number = matching_text(Scalar::Number(std::str::from_utf8(test.operand.trim_ascii()).ok()?))?;
        (number.to_string(), format!("{number}{}", if number.contains('.') { "1" } else { ".1" }))
    } else {
        ("-".to_owned(), ":".to_owned())
    };
    let encoded = |text: String| ordering(&sort_value(&Scalar::Text(text.into()), edition), order.descending);
    let (first, past) = (encoded(first)?, encoded(past)?);
    Some(if order.descending { (past + PAST, first + PAST) } else { (first, past) })
}

/// The operand of a condition, as keys contain it.
fn encoded_operand(test: &FieldTest, order: &OrderBy, edition: Edition) -> Result<String> {
    let refuse = |why: &str| Error::invalid(format!("the value for {} {why}", test.path));
    let raw = serde_json::from_slice::<&RawValue>(&test.operand).ok();
    let scalar: Scalar<'_> = raw
        .and_then(|raw| scalar_of(raw.get()))
        .ok_or_else(|| refuse("must be JSON: a text in double quotes, a number, true, false or null"))?;
    ordering(&sort_value_in(order, &scalar, edition), order.descending).ok_or_else(|| refuse("has too many digits"))
}

#[cfg(test)]
mod tests {
    use std::cmp::Ordering;

    use proptest::collection::vec;
    use proptest::prelude::*;
    use proptest::sample::select;
    use serde_json::{Value, json};

    use super::*;
    use crate::key::under;
    use crate::{Projector, RowChange};

    const FIELDS: [&str; 3] = ["a", "b", "c"];

    fn definition(kind: &str, sources: &[Value]) -> Definition {
        Definition::parse(&json!({"name": "v", "kind": kind, "sources": sources}).to_string()).expect("a definition")
    }

    fn ordered_by(table: &str, order_by: &[&str]) -> Value {
        json!({"table": table, "partition_by": "user", "order_by": order_by})
    }

    /// The keys of the rows that a document adds to a view.
    fn keys_of(projector: &Projector, source: usize, key: &[u8], document: &Value) -> Vec<Bytes> {
        let effects = projector.effects(source, key, None, Some(document.to_string().as_bytes())).effects;
        let keys = effects.into_iter().filter_map(|effect| match effect.change {
            RowChange::Put { rest, .. } => Some(under(&effect.tag, &rest)),
            _ => None,
        });
        keys.collect()
    }

    fn scalar() -> impl Strategy<Value = Value> {
        let numbers = vec![json!(-20), json!(-0.5), json!(0), json!(0.025), json!(2), json!(2.5), json!(200)];
        let others = vec![json!(null), json!(false), json!(true), json!(""), json!("a"), json!("a\0"), json!("a\"ü")];
        prop_oneof![select(numbers), select(others)]
    }

    /// The order of two values of the same type.
    fn compare(one: &Value, other: &Value) -> Option<Ordering> {
        match (one, other) {
            (Value::Null, Value::Null) => Some(Ordering::Equal),
            (Value::Bool(one), Value::Bool(other)) => Some(one.cmp(other)),
            (Value::String(one), Value::String(other)) => Some(one.cmp(other)),
            _ => one.as_f64()?.partial_cmp(&other.as_f64()?),
        }
    }

    fn sort_order(one: &Value, other: &Value) -> Ordering {
        let rank = |value: &Value| [value.is_string(), value.is_number(), value.is_boolean()];
        compare(one, other).unwrap_or_else(|| rank(one).cmp(&rank(other)))
    }

    fn holds(test: &FieldTest, document: &Value) -> bool {
        let operand: Value = serde_json::from_slice(&test.operand).expect("JSON");
        compare(&document[&test.path], &operand).is_some_and(|order| match test.comparison {
            Comparison::Less => order.is_lt(),
            Comparison::LessOrEqual => order.is_le(),
            Comparison::Greater => order.is_gt(),
            Comparison::GreaterOrEqual => order.is_ge(),
            _ => order.is_eq(),
        })
    }

    proptest! {
        #[test]
        fn a_lookup_finds_what_filtering_and_sorting_the_documents_finds(
            descending in any::<[bool; 3]>(),
            edition in select(vec![Edition::Previous, Edition::Current]),
            rows in vec((select(vec!["u", "u v"]), [scalar(), scalar(), scalar()]), 1..60),
            equal in 0..3_usize,
            lower in prop::option::of((scalar(), any::<bool>())),
            upper in prop::option::of((scalar(), any::<bool>())),
        ) {
            let order_by = [0, 1, 2].map(|at| format!("{}{}", if descending[at] { "-" } else { "" }, FIELDS[at]));
            let definition = definition("rekeyed", &[ordered_by("t", &order_by.each_ref().map(String::as_str))]);
            let (projector, format) = (Projector::compile(&definition, edition)?, KeyFormat::of(&definition).in_edition(edition));
            let documents = rows.iter().enumerate().map(|(number, (user, values))| {
                // Half of the documents share the values that the lookup asks for.
                let value = |at: usize| if at < equal && number % 2 == 0 { &rows[0].1[at] } else { &values[at] };
                (format!("k/{number:02}"), json!({"user": user, "a": value(0), "b": value(1), "c": value(2)}))
            });
            let documents: Vec<(String, Value)> = documents.collect();

            let mut lookup = Lookup::of([rows[0].0]);
            let lower = lower.filter(|(value, _)| !value.is_null());
            let fits = |value: &Value| lower.as_ref().is_none_or(|(other, _)| compare(value, other).is_some());
            lookup = match upper.filter(|(value, _)| !value.is_null() && fits(value)) {
                Some((value, true)) => lookup.at_most(FIELDS[equal], value),
                Some((value, false)) => lookup.below(FIELDS[equal], value),
                None => lookup,
            };
            lookup = match lower {
                Some((value, true)) => lookup.at_least(FIELDS[equal], value),
                Some((value, false)) => lookup.above(FIELDS[equal], value),
                None => lookup,
            };
            for (field, value) in FIELDS.into_iter().zip(&rows[0].1).take(equal) {
                lookup = lookup.equal(field, value.clone());
            }

            let mut expected: Vec<&(String, Value)> = documents.iter().collect();
            expected.retain(|(_, document)| {
                document["user"] == rows[0].0 && lookup.conditions.iter().all(|test| holds(test, document))
            });
            expected.sort_by(|(_, one), (_, other)| {
                let orders = FIELDS.into_iter().zip(descending).map(|(field, descending)| {
                    let order = sort_order(&one[field], &other[field]);
                    if descending { order.reverse() } else { order }
                });
                orders.fold(Ordering::Equal, Ordering::then)
            });
            let expected = expected.into_iter().map(|(key, document)| ViewKey {
                order_by: json!({"a": document["a"], "b": document["b"], "c": document["c"]}).to_string().into(),
                source_key: key.clone().into(),
                ..ViewKey::default()
            });

            let (start, end) = format.range("v", &lookup)?;
            let keys = documents.iter().flat_map(|(key, document)| keys_of(&projector, 0, key.as_bytes(), document));
            let mut keys: Vec<Bytes> = keys.filter(|key| start <= *key && *key < end).collect();
            keys.sort();
            prop_assert_eq!(format.decode(keys.iter())?, expected.collect::<Vec<_>>());
        }
    }

    #[test]
    fn type_probes_select_the_rows_with_the_type_of_the_operand_and_those_with_any_value() {
        for order_by in [["a", "b"], ["-a", "-b"]] {
            let definition = definition("rekeyed", &[ordered_by("t", &order_by)]);
            let projector = Projector::compile(&definition, Edition::Current).expect("a definition");
            let format = KeyFormat::of(&definition);
            let probes = format.type_probes(&Lookup::of(["u"]).above("b", 9).equal("a", Value::Null)).expect("probes");
            let [probe] = &probes[..] else { panic!("null has no type to probe: {probes:?}") };

            for value in [json!(null), json!(true), json!(-1), json!("x"), json!("2030-01-01T12:00:00+02:00")] {
                let key = &keys_of(&projector, 0, b"k:1", &json!({"user": "u", "b": value}))[0];
                let is_in = |(start, end): &(Bytes, Bytes)| start <= key && key < end;
                assert_eq!(is_in(&probe.of_operand_type), value.is_number(), "{value}");
                assert_eq!(is_in(&probe.with_value), !value.is_null(), "{value}");
                assert_eq!(format.type_in_key(key, probe.place), Some(JsonTypes::of(value.to_string().as_bytes())));
            }
        }
    }

    #[test]
    fn a_probe_finds_the_decimal_texts_that_a_condition_with_a_number_leaves_out() {
        let user = || Lookup::of(["u"]);
        for order_by in ["a", "-a"] {
            let definition = definition("rekeyed", &[ordered_by("t", &[order_by])]);
            let projector = Projector::compile(&definition, Edition::Current).expect("a definition");
            let format = KeyFormat::of(&definition);

            for (lookup, value, is_missed) in [
                (user().above("a", 10), json!("20.00"), true),
                (user().above("a", 10), json!("99"), true),
                (user().below("a", 10), json!("-3"), true),
                (user().above("a", 10), json!("9.50"), false),
                (user().above("a", 10).below("a", 15), json!("20.00"), false),
                (user().above("a", 10), json!("20 euros"), false),
                (user().above("a", 10), json!(200), false),
                (user().equal("a", 42), json!("42"), true),
                (user().equal("a", 42.0), json!("42.00"), true),
                (user().equal("a", 9.5), json!("9.50"), true),
                (user().equal("a", 42), json!("42.01"), false),
            ] {
                let probe = &format.type_probes(&lookup).expect("probes")[0];
                let (start, end) = probe.decimal_texts.as_ref().expect("a number has such texts");
                let keys = keys_of(&projector, 0, b"k", &json!({"user": "u", "a": value}));
                let found = keys.iter().filter(|key| start <= *key && *key < end);
                assert_eq!(format.misses_decimal_text(probe, found, false), is_missed, "{order_by} {lookup:?} {value}");
            }
        }
    }

    #[test]
    fn a_lookup_decodes_the_source_and_the_element_under_a_tag_of_several_values() {
        let source = |table: &str, field: &str| json!({"table": table, "for_each": "items", "partition_by": ["items.shop", "day"], "order_by": [field]});
        let definition = definition("rekeyed", &[source("t", "at"), source("s", "time")]);
        let projector = Projector::compile(&definition, Edition::Current).expect("a definition");
        let document = json!({"day": "mon day", "time": 7, "items": [{"shop": "x"}, {"shop": r"a,\b"}]});
        let format = KeyFormat::of(&definition);
        let (start, end) = format.range("v", &Lookup::of([r"a,\b", "mon day"]).at_least("at", 7)).expect("a range");
        let mut keys = keys_of(&projector, 1, b"o/1\xFF", &document);
        keys.retain(|key| start <= *key && *key < end);
        let source_key = Bytes::from_static(b"o/1\xFF");
        let expected = ViewKey { order_by: r#"{"time":7}"#.into(), source: 1, source_key, element: Some(1) };
        assert_eq!(format.decode(keys.iter()), Ok(vec![expected]));
    }

    #[test]
    fn a_lookup_that_the_keys_cannot_answer_is_refused_with_the_cause() {
        let format = KeyFormat::of(&definition("rekeyed", &[ordered_by("t", &["a", "-b"])]));
        let user = || Lookup::of(["u"]);
        for (lookup, cause) in [
            (user().above("price", 1), "v is ordered by a, b, not by price"),
            (user().above("b", 1), "needs one value for a"),
            (user().above("a", 1).equal("b", 1), "needs one value for a"),
            (user().above("a", 1).at_least("a", 2), "two bounds on the same side"),
            (user().above("a", 1).below("a", "z"), "different types"),
            (user().equal("a", 1).below("a", 2), "give one value, or bounds"),
            (user().above("a", "10.00"), "decimal(doc.a)"),
            (user().above("a", Value::Null), "null as a bound"),
            (user().equal("a", json!([1])), "must be JSON"),
            (user().equal("a", "x".repeat(3_000)), "too long"),
            (Lookup::of(["u", "v"]), "partitioned by user"),
            (Lookup::of([""]), "no empty one"),
        ] {
            let error = format.range("v", &lookup).expect_err(cause);
            assert!(error.message.contains(cause), "{error}");
        }
        let unlike = definition("rekeyed", &[ordered_by("t", &["a"]), ordered_by("s", &["-a"])]);
        let error = KeyFormat::of(&unlike).range("v", &user().equal("a", 1)).expect_err("two directions");
        assert!(error.message.contains("do not order their rows alike"), "{error}");
    }
}
