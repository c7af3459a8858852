//! One line of the file of a batch or a transaction: a condition, an operation or a job.

use std::fmt;

use bytes::Bytes;
use serde::de::{MapAccess, Visitor};
use serde::{Deserialize, Deserializer};
use serde_json::value::RawValue;
use trivet_base::types::{
    Action, Comparison, Condition, FieldChange, FieldEdit, FieldTest, Operation, Test, Timestamp,
};
use trivet_client::queue::{ATTEMPTS_DEFAULT, NewJob};

use crate::common::{text, time};

/// JSON as it is written, so that numbers keep their digits.
type Json = Box<RawValue>;

/// The parsed content of a line.
pub enum LineContent {
    /// A line with `if`.
    Condition(Condition),
    /// A change of a key.
    Operation(Operation),
    /// A line with `job`.
    Job(NewJob),
}

/// The fields of a line. Parsing takes those that it uses; any that remain are an error.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Line {
    table: Option<String>,
    r#if: Option<String>,
    version: Option<Version>,
    absent: Option<bool>,
    present: Option<bool>,
    field: Option<String>,
    #[serde(rename = "=", default, deserialize_with = "also_null")]
    equal: Option<Json>,
    #[serde(rename = "!=", default, deserialize_with = "also_null")]
    not_equal: Option<Json>,
    #[serde(rename = "<")]
    less: Option<Json>,
    #[serde(rename = "<=")]
    less_or_equal: Option<Json>,
    #[serde(rename = ">")]
    greater: Option<Json>,
    #[serde(rename = ">=")]
    greater_or_equal: Option<Json>,
    put: Option<String>,
    value: Option<Json>,
    ttl: Option<String>,
    delete: Option<String>,
    increment: Option<String>,
    by: Option<i64>,
    min: Option<i64>,
    max: Option<i64>,
    rollback: Option<String>,
    to: Option<Version>,
    patch: Option<String>,
    set: Option<OrderedFields>,
    remove: Option<Vec<String>>,
    add: Option<OrderedFields>,
    expire: Option<String>,
    queue: Option<String>,
    job: Option<String>,
    body: Option<Json>,
    after: Option<String>,
    attempts: Option<u32>,
    priority: Option<u32>,
}

fn also_null<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<Json>, D::Error> {
    Json::deserialize(deserializer).map(Some)
}

/// A version may be a number, or a string as in the JSON output of other commands.
#[derive(Deserialize)]
#[serde(untagged)]
enum Version {
    Number(u64),
    Text(String),
}

impl Version {
    fn timestamp(self) -> Result<Timestamp, String> {
        match self {
            Version::Number(number) => Ok(Timestamp(number)),
            Version::Text(text) => time::parse_version(&text),
        }
    }
}

/// The members of a JSON object, in their order.
#[derive(Default)]
struct OrderedFields(Vec<(String, Json)>);

impl<'de> Deserialize<'de> for OrderedFields {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<OrderedFields, D::Error> {
        deserializer.deserialize_map(OrderedFields::default())
    }
}

impl<'de> Visitor<'de> for OrderedFields {
    type Value = OrderedFields;

    fn expecting(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("an object with a value for each field")
    }

    fn visit_map<A: MapAccess<'de>>(mut self, mut map: A) -> Result<OrderedFields, A::Error> {
        while let Some(member) = map.next_entry()? {
            self.0.push(member);
        }
        Ok(self)
    }
}

impl Line {
    /// Returns the table or queue that the line names, and what the line says.
    pub fn parse(mut self, as_hex: bool) -> Result<(Option<String>, LineContent), String> {
        let verbs = [
            &self.r#if,
            &self.put,
            &self.delete,
            &self.increment,
            &self.rollback,
            &self.patch,
            &self.expire,
            &self.job,
        ];
        let given: Vec<&String> = verbs.into_iter().flatten().collect();
        let [key] = given[..] else {
            return Err("expected exactly one of if, put, delete, increment, patch, expire, rollback, job".to_owned());
        };

        let key = key.clone();
        let (name, part) = if self.job.is_some() {
            (self.queue.take(), LineContent::Job(self.new_job(key, as_hex)?))
        } else if self.r#if.is_some() {
            let condition = Condition { key: text::argument(&key, as_hex)?, test: self.test(as_hex)? };
            (self.table.take(), LineContent::Condition(condition))
        } else {
            let operation = Operation { key: text::argument(&key, as_hex)?, action: self.action(as_hex)? };
            (self.table.take(), LineContent::Operation(operation))
        };

        // The parsers above have taken the fields that they use. Any other field would be silently ignored.
        if self.has_unused_field() {
            return Err("the line has a field that does not belong to its operation or condition".to_owned());
        }
        Ok((name, part))
    }

    fn has_unused_field(&mut self) -> bool {
        [&self.table, &self.queue, &self.field, &self.ttl, &self.after].iter().any(|text| text.is_some())
            || self.by.or(self.min).or(self.max).is_some()
            || self.absent.or(self.present).is_some()
            || self.version.as_ref().or(self.to.as_ref()).is_some()
            || self.value.as_ref().or(self.body.as_ref()).is_some()
            || self.set.as_ref().or(self.add.as_ref()).is_some()
            || self.remove.is_some()
            || self.attempts.or(self.priority).is_some()
            || !self.comparisons().is_empty()
    }

    fn comparisons(&mut self) -> Vec<(Comparison, Bytes)> {
        let operands = [
            (Comparison::Equal, self.equal.take()),
            (Comparison::NotEqual, self.not_equal.take()),
            (Comparison::Less, self.less.take()),
            (Comparison::LessOrEqual, self.less_or_equal.take()),
            (Comparison::Greater, self.greater.take()),
            (Comparison::GreaterOrEqual, self.greater_or_equal.take()),
        ];
        operands.into_iter().filter_map(|(comparison, operand)| Some((comparison, compact(&operand?)))).collect()
    }

    fn test(&mut self, as_hex: bool) -> Result<Test, String> {
        let absent = self.absent.take();
        let present = self.present.take();
        if let Some(path) = self.field.take() {
            let (comparison, operand) = match (&self.comparisons()[..], absent, present) {
                ([one], None, None) => one.clone(),
                ([], Some(true), None) => (Comparison::Absent, Bytes::new()),
                ([], None, Some(true)) => (Comparison::Present, Bytes::new()),
                _ => {
                    let choices = "=, !=, <, <=, >, >=, absent: true, present: true";
                    return Err(format!("a condition on a field needs exactly one of {choices}"));
                }
            };
            return Ok(Test::Field(Box::new(FieldTest { path, comparison, operand })));
        }

        match (self.version.take(), self.value.take(), absent, present) {
            (Some(version), None, None, None) => Ok(Test::Version(version.timestamp()?)),
            (None, Some(json), None, None) => Ok(Test::Value(value(&json, as_hex)?)),
            (None, None, Some(true), None) => Ok(Test::Absent),
            (None, None, None, Some(true)) => Ok(Test::Present),
            _ => Err("a condition needs exactly one of version, value, field, absent: true, present: true".to_owned()),
        }
    }

    fn action(&mut self, as_hex: bool) -> Result<Action, String> {
        Ok(if self.put.is_some() {
            let value = value(&self.value.take().ok_or("put needs a value")?, as_hex)?;
            Action::Put { value, ttl_ms: self.ttl_ms()? }
        } else if self.increment.is_some() {
            let delta = self.by.take().unwrap_or(1);
            match (self.min.take(), self.max.take(), self.ttl_ms()?) {
                (None, None, None) => Action::Increment { delta },
                (min, max, ttl_ms) => Action::Add { delta, min, max, ttl_ms },
            }
        } else if self.patch.is_some() {
            Action::Patch { changes: self.changes()? }
        } else if self.expire.is_some() {
            if self.ttl.is_none() {
                return Err("expire needs 'ttl', a duration or \"never\"".to_owned());
            }
            self.ttl.take_if(|ttl| ttl == "never");
            Action::Expire { ttl_ms: self.ttl_ms()? }
        } else if self.rollback.is_some() {
            Action::Rollback { to: self.to.take().ok_or("rollback needs 'to', a version")?.timestamp()? }
        } else {
            Action::Delete
        })
    }

    fn ttl_ms(&mut self) -> Result<Option<u64>, String> {
        Ok(self.ttl.take().map(|ttl| time::parse_duration(&ttl)).transpose()?.map(|ttl| ttl.as_millis() as u64))
    }

    /// The changes of a patch: first `remove`, then `set`, then `add`, as in `trivet patch`.
    fn changes(&mut self) -> Result<Vec<FieldChange>, String> {
        let set = self.set.take().unwrap_or_default();
        let add = self.add.take().unwrap_or_default();
        let set = set.0.into_iter().map(|(path, json)| (path, FieldEdit::Set(compact(&json))));
        let remove = self.remove.take().unwrap_or_default().into_iter().map(|path| (path, FieldEdit::Remove));
        let add = add.0.into_iter().map(|(path, number)| (path, FieldEdit::Add(number.get().to_owned())));

        let changes: Vec<_> = remove.chain(set).chain(add).map(|(path, edit)| FieldChange { path, edit }).collect();
        if changes.is_empty() { Err("patch needs a field in set, remove or add".to_owned()) } else { Ok(changes) }
    }

    fn new_job(&mut self, key: String, as_hex: bool) -> Result<NewJob, String> {
        let body = self.body.take().map(|body| value(&body, as_hex)).transpose()?.unwrap_or_default();
        let delay = self.after.take().map(|after| time::parse_duration(&after)).transpose()?.unwrap_or_default();
        let job = NewJob::new(key, body).after(delay).attempts(self.attempts.take().unwrap_or(ATTEMPTS_DEFAULT));
        Ok(job.priority(self.priority.take().unwrap_or(0)))
    }
}

/// A string stands for its content, and any other JSON value for its own text.
fn value(json: &Json, as_hex: bool) -> Result<Bytes, String> {
    if !json.get().starts_with('"') {
        return if as_hex {
            Err("with --hex, a value is a string of hex digits".to_owned())
        } else {
            Ok(compact(json))
        };
    }
    text::argument(&serde_json::from_str::<String>(json.get()).map_err(|error| error.to_string())?, as_hex)
}

fn compact(json: &Json) -> Bytes {
    text::compact_json(json.get()).into()
}
