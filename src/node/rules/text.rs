//! Reads rules as people write them, in TOML or JSON.
//!
//! The stored form of a rule has numbers where people write `share = "10%"`, `wait = "50ms"` and `until = "2h"`. Both
//! forms are accepted, so that the output of `trivet rule list -o json` can be applied again.

use std::collections::BTreeMap;

use chrono::DateTime;
use serde_json::{Map, Value};
use trivet_base::types::{Error, Result, Rule, parse_duration};

/// Longest text, in bytes.
const TEXT_BYTES_MAX: usize = 256 << 10;
/// The fields of a rule.
const FIELDS: [&str; 12] = [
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
];
/// The fields of `match` and `except`.
const LISTS: [&str; 5] = ["table", "verb", "user", "class", "address"];

/// Reads rules, each from the table with its name. `now_ms` is the time at which `until = "2h"` begins.
///
/// Errors: `INVALID_REQUEST` with the name of the rule and the reason.
pub fn parse(text: &str, now_ms: u64) -> Result<BTreeMap<String, Rule>> {
    if text.len() > TEXT_BYTES_MAX {
        let text = format!("the rules have {} bytes; at most {TEXT_BYTES_MAX} are allowed", text.len());
        return Err(Error::invalid(text));
    }
    let refused = |error: String| Error::invalid(format!("the rules cannot be read: {}", error.trim()));
    let rules: BTreeMap<String, Value> = if text.trim_start().starts_with('{') {
        serde_json::from_str(text).map_err(|error| refused(error.to_string()))?
    } else {
        toml::from_str(text).map_err(|error| refused(error.to_string()))?
    };
    let read = |(name, value): (String, Value)| {
        let rule = rule(value, now_ms).map_err(|why| Error::invalid(format!("rule {name}: {why}")))?;
        rule.check(&name)?;
        Ok((name, rule))
    };
    rules.into_iter().map(read).collect()
}

fn rule(value: Value, now_ms: u64) -> Result<Rule, String> {
    let Value::Object(mut fields) = value else {
        return Err("write a table for each rule, such as [crawlers]".to_owned());
    };
    convert(&mut fields, "share", "share_per_mille", per_mille)?;
    convert(&mut fields, "wait", "wait_ms", |text| Ok(parse_duration(text)?.as_millis() as u64))?;
    convert(&mut fields, "until", "until_ms", |text| until(text, now_ms))?;
    check_names(&fields, &FIELDS)?;
    for list in ["match", "except"] {
        if let Some(Value::Object(lists)) = fields.get(list) {
            check_names(lists, &LISTS).map_err(|error| format!("{list}: {error}"))?;
        }
    }
    serde_json::from_value(Value::Object(fields)).map_err(|error| error.to_string())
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

fn check_names(fields: &Map<String, Value>, known: &[&str]) -> Result<(), String> {
    match fields.keys().find(|field| !known.contains(&field.as_str())) {
        Some(unknown) => Err(format!("there is no field `{unknown}`; the fields are {}", known.join(", "))),
        None => Ok(()),
    }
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
        "#;
        let rules = parse(text, 1_000).expect("valid rules");
        assert_eq!(rules["vip"].class, Some(Class::Critical));
        let crawlers = &rules["crawlers"];
        assert_eq!((&crawlers.matches.verb[..], crawlers.wait_ms), (&[Verb::Scan][..], 50));
        assert_eq!((crawlers.share_per_mille, crawlers.until_ms), (125, Some(7_201_000)));
        assert_eq!(rules["recommendations"].until_ms, Some(7_000));
        let stored = serde_json::to_string(&rules).expect("JSON");
        assert_eq!(parse(&stored, 5), Ok(rules));
    }

    #[test]
    fn mistakes_in_rules_are_explained() {
        for (text, why) in [
            ("[a", "cannot be read"),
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
        let lists = r#"{"table":"t","verb":"read","user":"u","class":"bulk","address":"::1"}"#;
        let json = format!(
            r#"{{"match":{lists},"except":{lists},"on":false,"share_per_mille":5,"refuse":true,"limit":"5/s","wait_ms":5,"class":"bulk","fallback":true,"observe":true,"off_until_ms":5,"until_ms":5}}"#
        );
        let stored = serde_json::to_value(serde_json::from_str::<Rule>(&json).expect("a rule")).expect("JSON");
        let fields = stored.as_object().expect("a rule is an object");
        assert!(fields.keys().eq(FIELDS), "{fields:?}");
        assert!(fields["match"].as_object().expect("an object").keys().eq(LISTS));
    }
}
