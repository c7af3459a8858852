//! Reads the fields of one rule as people write them. The nodes and `trivet apply` use the same reader.

use serde_json::{Map, Value};

use super::quota::parse_size;
use super::{Matches, Rule, Source};
use crate::types::{Error, Result, check_table_name, parse_duration};

/// The fields of a rule.
const FIELDS: [&str; 15] = [
    "match",
    "except",
    "on",
    "share_per_mille",
    "refuse",
    "limit",
    "quota_bytes",
    "wait_ms",
    "class",
    "fallback",
    "observe",
    "off_until_ms",
    "until_ms",
    "plan",
    "auto_off",
];
/// The fields that the cluster writes. Only JSON has them, as the form of lists and backups.
const STATE_FIELDS: [&str; 5] = ["planned", "tripped", "overruled", "afterwards", "used_bytes"];
/// `auto_off` rejects any field that is not listed here.
const AUTO_OFF_FIELDS: [&str; 6] = ["table", "errors_per_mille", "latency_ms", "min_calls", "after_ms", "pause_ms"];
/// The fields of `match` and `except`.
const LISTS: [&str; 6] = ["table", "verb", "user", "class", "address", "action"];

impl Rule {
    /// Reads and checks a rule. `is_json` says whether the fields come from JSON, which may contain the stored state.
    /// `until` converts the text of that field to milliseconds since 1970.
    ///
    /// Errors: `INVALID_REQUEST` with the name of the rule and the reason.
    pub fn from_written(
        name: &str,
        fields: Value,
        is_json: bool,
        until: &dyn Fn(&str) -> Result<u64, String>,
    ) -> Result<Rule> {
        let rule = rule(fields, is_json, until).map_err(|why| Error::invalid(format!("rule {name}: {why}")))?;
        // JSON is also the form of lists and backups, and stored rules may have any text as the name of a table.
        if !is_json {
            check_tables(name, &rule)?;
        }
        rule.check(name).map(|()| rule)
    }
}

fn rule(value: Value, is_json: bool, until: &dyn Fn(&str) -> Result<u64, String>) -> Result<Rule, String> {
    let Value::Object(mut fields) = value else {
        return Err("write a table for each rule, such as [crawlers]".to_owned());
    };

    convert(&mut fields, "share", "share_per_mille", per_mille)?;
    convert(&mut fields, "quota", "quota_bytes", parse_size)?;
    read_history_quota(&mut fields)?;
    convert(&mut fields, "wait", "wait_ms", millis)?;
    convert(&mut fields, "until", "until_ms", until)?;

    check_names(fields.keys().filter(|field| !(is_json && STATE_FIELDS.contains(&field.as_str()))), &FIELDS)?;
    read_plan(&mut fields, is_json).map_err(|error| format!("plan: {error}"))?;
    read_auto_off(&mut fields).map_err(|error| format!("auto_off: {error}"))?;
    for list in ["match", "except"] {
        if let Some(Value::Object(lists)) = fields.get(list) {
            check_names(lists.keys(), &LISTS)
                .and_then(|()| check_addresses(lists))
                .map_err(|error| format!("{list}: {error}"))?;
        }
    }

    // The stored form cannot distinguish an empty list, which describes no call, from a missing one.
    if let Some(list) = empty_list(&fields, "match") {
        return Err(format!("match: the list `{list}` is empty, so no call matches: drop the rule, or add a value"));
    }
    let excepts_nothing = empty_list(&fields, "except").is_some();

    let rule: Rule = serde_json::from_value(Value::Object(fields)).map_err(|error| error.to_string())?;
    Ok(if excepts_nothing { Rule { except: Matches::default(), ..rule } } else { rule })
}

/// Replaces `history_quota` by its stored form.
fn read_history_quota(fields: &mut Map<String, Value>) -> Result<(), String> {
    if !fields.contains_key("history_quota") {
        return Ok(());
    }

    let has_verb = match fields.get_mut("match") {
        Some(Value::Object(lists)) => lists.insert("verb".to_owned(), "history".into()).is_some(),
        _ => false,
    };
    if has_verb || fields.contains_key("quota_bytes") {
        return Err("`history_quota` concerns only tables: move `quota` and verbs into another rule".to_owned());
    }
    convert(fields, "history_quota", "quota_bytes", parse_size)
}

/// Checks the fields of a plan. A definition never turns a plan on, unless it is the stored form of one that is on.
fn read_plan(fields: &mut Map<String, Value>, is_json: bool) -> Result<(), String> {
    let Some(plan) = fields.get("plan") else { return Ok(()) };
    let plan = plan.as_object().ok_or("write for example plan = { off = [\"reviews\"], on = [\"queue-page\"] }")?;
    let is_on = is_json && plan.contains_key("since_ms");
    check_names(plan.keys().filter(|field| !(is_on && *field == "since_ms")), &["on", "off"])?;
    if is_on {
        return Ok(());
    }

    let turns = fields.insert("on".to_owned(), false.into()).is_some_and(|on| on != false || !is_json);
    if turns || fields.contains_key("until_ms") {
        return Err("remove `on` and `until` beside it: `trivet rule on` and `trivet rule off` turn a plan".to_owned());
    }
    Ok(())
}

fn read_auto_off(fields: &mut Map<String, Value>) -> Result<(), String> {
    let Some(auto) = fields.get_mut("auto_off") else { return Ok(()) };
    let auto = auto.as_object_mut().ok_or("write for example auto_off = { table = \"reviews\", errors = \"5%\" }")?;
    convert(auto, "errors", "errors_per_mille", per_mille)?;
    for field in ["latency", "after", "pause"] {
        convert(auto, field, &format!("{field}_ms"), millis)?;
    }
    check_names(auto.keys(), &AUTO_OFF_FIELDS)
}

/// The name of an empty list in `match` or `except`.
fn empty_list<'a>(fields: &'a Map<String, Value>, field: &str) -> Option<&'a String> {
    let mut lists = fields.get(field)?.as_object()?.iter();
    lists.find(|(_, values)| values.as_array().is_some_and(Vec::is_empty)).map(|(name, _)| name)
}

/// Refuses names and patterns that cover no possible table.
fn check_tables(name: &str, rule: &Rule) -> Result<()> {
    let is_valid = |text: &str| text == "*" || check_table_name(text.strip_suffix('*').unwrap_or(text)).is_ok();
    match rule.matches.table.iter().chain(&rule.except.table).find(|table| !is_valid(table)) {
        Some(table) => Err(Error::invalid(format!(
            "rule {name}: '{table}' cannot name a table: write a name, or the beginning of names followed by '*'"
        ))),
        None => Ok(()),
    }
}

/// Explains a text that is not an address.
fn check_addresses(lists: &Map<String, Value>) -> Result<(), String> {
    let Some(values) = lists.get("address") else { return Ok(()) };
    let values = values.as_array().map_or(std::slice::from_ref(values), Vec::as_slice);
    values.iter().filter_map(Value::as_str).try_for_each(|address| address.parse::<Source>().map(drop))
}

/// Replaces a field that contains text by the stored one, which is a number.
fn convert(
    fields: &mut Map<String, Value>,
    written: &str,
    stored: &str,
    read: impl Fn(&str) -> Result<u64, String>,
) -> Result<(), String> {
    match fields.remove(written) {
        None => Ok(()),
        Some(Value::String(text)) => {
            fields.insert(stored.to_owned(), read(&text)?.into());
            Ok(())
        }
        Some(_) => Err(format!("`{written}` needs quotation marks")),
    }
}

fn check_names<'a>(mut fields: impl Iterator<Item = &'a String>, known: &[&str]) -> Result<(), String> {
    match fields.find(|field| !known.contains(&field.as_str())) {
        Some(unknown) => Err(format!("there is no field `{unknown}`; the fields are {}", known.join(", "))),
        None => Ok(()),
    }
}

fn millis(text: &str) -> Result<u64, String> {
    Ok(parse_duration(text)?.as_millis() as u64)
}

fn per_mille(text: &str) -> Result<u64, String> {
    let percent = text.strip_suffix('%').and_then(|number| number.trim().parse::<f64>().ok());
    let percent = percent.filter(|percent| (0.0..=100.0).contains(percent));
    percent.map(|percent| (percent * 10.0).round() as u64).ok_or_else(|| format!("'{text}' is not a share: write 10%"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_stored_field_of_a_rule_is_known() {
        let lists = r#"{"table":"t","verb":"read","user":"u","class":"bulk","address":"::1","action":"a"}"#;
        let json = format!(
            r#"{{"match":{lists},"except":{lists},"on":false,"share_per_mille":5,"refuse":true,"limit":"5/s","quota_bytes":5,"wait_ms":5,"class":"bulk","fallback":true,"observe":true,"off_until_ms":5,"until_ms":5,"plan":{{}},"auto_off":{{"errors_per_mille":1,"latency_ms":1}}}}"#
        );
        let stored = serde_json::to_value(serde_json::from_str::<Rule>(&json).expect("a rule")).expect("JSON");
        let fields = stored.as_object().expect("a rule is an object");
        assert!(fields.keys().eq(FIELDS), "{fields:?}");
        assert!(fields["match"].as_object().expect("an object").keys().eq(LISTS));
        assert!(fields["auto_off"].as_object().expect("an object").keys().eq(AUTO_OFF_FIELDS));
    }
}
