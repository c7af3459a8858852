//! Reads rules as people write them, in TOML or JSON.
//!
//! The stored form of a rule has numbers where people write `share = "10%"`, `wait = "50ms"` and `until = "2h"`. Both
//! forms are accepted, so that the output of `trivet rule list -o json` can be applied again.

use std::collections::BTreeMap;

use chrono::DateTime;
use serde_json::{Map, Value};
use trivet_base::types::{Error, Matches, Result, Rule, Source, check_table_name, parse_duration};

/// Longest text, in bytes.
const TEXT_BYTES_MAX: usize = 256 << 10;
/// Number of characters that an error quotes on each side of a syntax error.
const EXCERPT_CHARS: usize = 30;
/// Maximum number of characters in the text of an error, which may quote a name or a value.
const MESSAGE_CHARS_MAX: usize = 400;
/// The fields of a rule.
const FIELDS: [&str; 14] = [
    "match",
    "except",
    "on",
    "share_per_mille",
    "refuse",
    "limit",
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
const STATE_FIELDS: [&str; 3] = ["planned", "tripped", "overruled"];
/// The fields of `auto_off`.
const AUTO_OFF_FIELDS: [&str; 6] = ["table", "errors_per_mille", "latency_ms", "min_calls", "after_ms", "pause_ms"];
/// The fields of `match` and `except`.
const LISTS: [&str; 6] = ["table", "verb", "user", "class", "address", "action"];

/// Reads rules, each from the table with its name. `now_ms` is the time at which `until = "2h"` begins.
///
/// Errors: `INVALID_REQUEST` with the name of the rule and the reason.
pub fn parse(text: &str, now_ms: u64) -> Result<BTreeMap<String, Rule>> {
    if text.len() > TEXT_BYTES_MAX {
        let text = format!("the rules have {} bytes; at most {TEXT_BYTES_MAX} are allowed", text.len());
        return Err(Error::invalid(text));
    }
    let text = text.trim_start_matches('\u{feff}');
    let read = |(name, value): (String, Value)| {
        let rule = rule(value, is_json(text), now_ms).map_err(|why| Error::invalid(format!("rule {name}: {why}")))?;
        // JSON is also the form of lists and backups, and stored rules may have any text as the name of a table.
        if !is_json(text) {
            check_tables(&name, &rule)?;
        }
        rule.check(&name)?;
        Ok((name, rule))
    };
    let rules: Result<BTreeMap<String, Rule>> = tables(text).and_then(|tables| tables.into_iter().map(read).collect());
    rules.map_err(|error| Error::invalid(shortened(&error.message)))
}

fn is_json(text: &str) -> bool {
    text.trim_start().starts_with('{')
}

/// Reads the table of each rule.
fn tables(text: &str) -> Result<BTreeMap<String, Value>> {
    if !is_json(text) {
        let at = |error: &toml::de::Error| error.span().map_or(text.len(), |span| span.start);
        return toml::from_str(text).map_err(|error| syntax_error(text, at(&error), error.message()));
    }
    serde_json::from_str(text).map_err(|error| {
        let line_start: usize = text.split_inclusive('\n').take(error.line().saturating_sub(1)).map(str::len).sum();
        let why = error.to_string();
        let why = why.rsplit_once(" at line ").map_or(&*why, |(why, _)| why);
        syntax_error(text, line_start + error.column().saturating_sub(1), why)
    })
}

/// The error for a mistake at the byte `at`, with its line, its column, and the text around it.
fn syntax_error(text: &str, at: usize, why: &str) -> Error {
    let (before, after) = (0..=at).rev().find_map(|at| text.split_at_checked(at)).unwrap_or(("", text));
    let (line, head) = (before.matches('\n').count() + 1, before.rsplit('\n').next().unwrap_or_default());
    let column = head.chars().count() + 1;
    let head = head.chars().skip((column - 1).saturating_sub(EXCERPT_CHARS));
    let excerpt: String = head.chain(after.lines().next().unwrap_or_default().chars().take(EXCERPT_CHARS)).collect();
    let near = if excerpt.trim().is_empty() { String::new() } else { format!(", near `{}`", excerpt.trim()) };
    Error::invalid(format!("the rules cannot be read: line {line}, column {column}{near}: {}", why.trim()))
}

/// Removes the middle of a long message. Its end says what to do.
fn shortened(message: &str) -> String {
    let chars: Vec<char> = message.chars().collect();
    if chars.len() <= MESSAGE_CHARS_MAX {
        return message.to_owned();
    }
    let half = MESSAGE_CHARS_MAX / 2;
    chars[..half].iter().chain(&['…']).chain(&chars[chars.len() - half..]).collect()
}

fn rule(value: Value, is_json: bool, now_ms: u64) -> Result<Rule, String> {
    let Value::Object(mut fields) = value else {
        return Err("write a table for each rule, such as [crawlers]".to_owned());
    };
    convert(&mut fields, "share", "share_per_mille", per_mille)?;
    convert(&mut fields, "wait", "wait_ms", millis)?;
    convert(&mut fields, "until", "until_ms", |text| until(text, now_ms))?;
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

fn until(text: &str, now_ms: u64) -> Result<u64, String> {
    if let Ok(lasts) = parse_duration(text) {
        return Ok(now_ms.saturating_add(lasts.as_millis() as u64));
    }
    let time = DateTime::parse_from_rfc3339(text).ok().and_then(|time| u64::try_from(time.timestamp_millis()).ok());
    time.ok_or_else(|| {
        format!("'{text}' is not an end: write a duration such as 2h, or a time such as 2026-11-27T00:00:00Z")
    })
}

#[cfg(test)]
mod tests {
    use trivet_base::types::{Class, Verb};

    use super::*;

    #[test]
    fn rules_can_be_written_in_toml_and_their_stored_form_can_be_applied_again() {
        let text = r#"
            [vip]
            match = { user = ["user-7", "user-9"] }
            class = "critical"

            [crawlers]
            match = { table = "products", verb = "scan" }
            except = { address = "10.0.0.7" }
            limit = "20/s per user"
            wait = "50ms"
            share = "12.5%"
            until = "2h"

            [recommendations]
            on = false
            until = "1970-01-01T00:00:07Z"
            auto_off = { table = "recs", errors = "5%", latency = "200ms", pause = "2m" }

            [busy]
            plan = { off = "recommendations" }
        "#;
        let rules = parse(text, 1_000).expect("valid rules");
        assert_eq!(rules["vip"].class, Some(Class::Critical));
        let crawlers = &rules["crawlers"];
        assert_eq!((&crawlers.matches.verb[..], crawlers.wait_ms), (&[Verb::Scan][..], 50));
        assert_eq!((crawlers.share_per_mille, crawlers.until_ms), (125, Some(7_201_000)));
        assert_eq!(rules["recommendations"].until_ms, Some(7_000));
        let auto = rules["recommendations"].auto_off.as_ref().expect("set");
        assert_eq!((auto.errors_per_mille, auto.latency_ms, auto.pause_ms), (Some(50), Some(200), 120_000));
        assert!(!rules["busy"].on, "a definition does not turn a plan on");
        let stored = serde_json::to_string(&rules).expect("JSON");
        assert_eq!(parse(&stored, 5), Ok(rules));
    }

    #[test]
    fn mistakes_in_rules_are_explained() {
        for (text, why) in [
            ("[a", "cannot be read"),
            ("[a]\non = yes", "line 2, column 6, near `on = yes`"),
            ("{\n \"ä\": nothing}", "line 2, column 8, near `\"ä\": nothing}`"),
            ("[a]\nmatch = { table = 't', user = [] }\nrefuse = true", "the list `user` is empty"),
            ("[a]\nmatch = { verb = [] }\nlimit = '1/h'", "the list `verb` is empty"),
            ("[a]\nmatch = { table = ['t', '*s'] }", "rule a: '*s' cannot name a table"),
            ("[a]\nexcept = { address = '10.0.0.7/24' }", "write 10.0.0.0/24 or 10.0.0.7"),
            ("[a]\nexcept = { address = '10.0.0.*' }", "or a range such as 10.0.0.0/24"),
            ("[a]\nexcept = { address = '::ffff:10.0.0.0/120' }", "a range of IPv4 addresses"),
            ("[a]\nplan = { of = 'b' }", "plan: there is no field `of`"),
            ("[a]\nplan = ['b']", "plan: write for example"),
            ("[a]\nplan = { off = 'b' }\non = true", "`trivet rule on` and `trivet rule off` turn a plan"),
            ("[a]\nauto_off = { table = 't', error = '5%' }", "auto_off: there is no field `error`"),
            ("[a]\nauto_off = { table = 't', latency = 200 }", "`latency` needs quotation marks"),
            ("[a]\nauto_off = { errors = '5%' }", "`table` must be the name of one table"),
            ("[a]\noverruled = true", "no field `overruled`"),
            ("[a]\nmatch = { address = 'shop:80' }", "'shop:80' is not an IP address"),
            ("a = 5", "rule a: write a table"),
            ("[a]\nlimits = '5/s'", "no field `limits`; the fields are match, except, on"),
            ("[a]\nmatch = { tables = 'x' }", "match: there is no field `tables`"),
            ("[a]\nmatch = { verb = 'dance' }", "unknown variant `dance`, expected one of `read`"),
            ("[a]\nlimit = '5'", "rule a: '5' is not a limit"),
            ("[a]\nshare = '10'", "'10' is not a share"),
            ("[a]\nshare = 10", "`share` needs quotation marks"),
            ("[a]\nuntil = 'soon'", "'soon' is not an end"),
            ("[a]\nrefuse = true", "rule a: it would refuse every call"),
            ("['a b']\non = true", "'a b' cannot name a rule"),
        ] {
            let error = parse(text, 0).expect_err(text);
            assert!(error.message.contains(why), "{text}: {error}");
        }
    }

    #[test]
    fn every_stored_field_of_a_rule_is_known() {
        let lists = r#"{"table":"t","verb":"read","user":"u","class":"bulk","address":"::1","action":"a"}"#;
        let json = format!(
            r#"{{"match":{lists},"except":{lists},"on":false,"share_per_mille":5,"refuse":true,"limit":"5/s","wait_ms":5,"class":"bulk","fallback":true,"observe":true,"off_until_ms":5,"until_ms":5,"plan":{{}},"auto_off":{{"errors_per_mille":1,"latency_ms":1}}}}"#
        );
        let stored = serde_json::to_value(serde_json::from_str::<Rule>(&json).expect("a rule")).expect("JSON");
        let fields = stored.as_object().expect("a rule is an object");
        assert!(fields.keys().eq(FIELDS), "{fields:?}");
        assert!(fields["match"].as_object().expect("an object").keys().eq(LISTS));
        assert!(fields["auto_off"].as_object().expect("an object").keys().eq(AUTO_OFF_FIELDS));
    }

    #[test]
    fn an_empty_list_excepts_no_call() {
        let rules = parse("[a]\nmatch = { table = 't*' }\nexcept = { table = 't', user = [] }\nrefuse = true", 0);
        assert!(rules.expect("a valid rule")["a"].except.is_empty());
    }

    #[test]
    fn a_byte_order_mark_is_ignored() {
        for text in ["[a]\non = false", r#"{"a": {"on": false}}"#] {
            assert!(!parse(&format!("\u{feff}{text}"), 0).expect(text)["a"].on);
        }
    }

    #[test]
    fn errors_stay_short_however_long_the_input_is() {
        let (users, long) = ("\"käufer\", ".repeat(5_000), "ü".repeat(50_000));
        for (text, why) in [
            (format!("[a]\nmatch = {{ user = [{users}\"last] }}\n"), "line 2, column 500"),
            (format!(r#"{{"a": {{"match": {{"user": [{users}last]}}}}}}"#), "line 1, column 500"),
            (format!("[a]\nlimit = '{long}'"), "write for example"),
            (format!("['{long}']"), "cannot name a rule"),
        ] {
            let message = parse(&text, 0).expect_err(why).message;
            assert!(message.contains(why) && message.chars().count() <= MESSAGE_CHARS_MAX + 1, "{message}");
        }
    }
}
