//! Reads rules as people write them, in TOML or JSON.
//!
//! The stored form of a rule has numbers where people write `share = "10%"`, `wait = "50ms"` and `until = "2h"`. Both
//! forms are accepted, so that the output of `trivet rule list -o json` can be applied again.

use std::collections::BTreeMap;

use chrono::DateTime;
use serde_json::Value;
use trivet_base::types::{Error, Result, Rule, parse_duration};

/// Longest text, in bytes.
const TEXT_BYTES_MAX: usize = 256 << 10;
/// Number of characters that an error quotes on each side of a syntax error.
const EXCERPT_CHARS: usize = 30;
/// Maximum number of characters in the text of an error, which may quote a name or a value.
const MESSAGE_CHARS_MAX: usize = 400;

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
        let rule = Rule::from_written(&name, value, is_json(text), &|text| until(text, now_ms))?;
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
    let line = before.matches('\n').count() + 1;
    let head = before.rsplit('\n').next().unwrap_or_default();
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
        let users = "\"käufer\", ".repeat(5_000);
        let long = "ü".repeat(50_000);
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
