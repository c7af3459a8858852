//! Tests of the conditions and the stored form of rules.

use std::net::{IpAddr, Ipv4Addr};

use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};

use super::*;

fn call<'a>(table: &'a str, verb: Verb, user: Option<&'a str>) -> Facts<'a> {
    Facts { table, verb, user, class: Class::Normal, address: None }
}

fn rule(json: &str) -> Rule {
    serde_json::from_str(json).expect("a rule")
}

#[test]
fn a_rule_concerns_the_calls_that_match_all_of_its_lists() {
    let crawlers = rule(r#"{"match": {"table": ["products", "stock"], "verb": "scan"}, "except": {"user": "ops"}}"#);
    let concerns = |table, verb, user| crawlers.concerns("crawlers", &call(table, verb, user), 0);
    assert!(concerns("products", Verb::Scan, None) && concerns("stock", Verb::Scan, Some("u")));
    assert!(!concerns("products", Verb::Read, None) && !concerns("orders", Verb::Scan, None));
    assert!(!concerns("products", Verb::Scan, Some("ops")));
    assert!(Rule::default().concerns("all", &call("t", Verb::Write, None), 0));
    let here = rule(r#"{"match": {"address": "10.0.0.7"}}"#);
    let from = |address: &str| Facts { address: address.parse().ok(), ..call("t", Verb::Read, None) };
    assert!(here.concerns("here", &from("10.0.0.7"), 0));
    assert!(!here.concerns("here", &from("10.0.0.8"), 0) && !here.concerns("here", &from(""), 0));
}

#[test]
fn a_rule_ends_and_can_be_switched_off() {
    let passing = Rule { until_ms: Some(100), ..Rule::default() };
    assert!(passing.is_on_for("r", None, 99) && !passing.is_on_for("r", None, 100));
    assert!(!Rule { on: false, ..Rule::default() }.is_on_for("r", None, 0));
    let paused = Rule { off_until_ms: Some(100), ..Rule::default() };
    assert!(!paused.is_on_for("r", None, 99) && paused.is_on_for("r", None, 100));
}

#[test]
fn a_rule_for_a_share_always_concerns_the_same_users() {
    let tenth = Rule { share_per_mille: 100, ..Rule::default() };
    let chosen = |name: &str| -> Vec<u32> {
        (0..10_000).filter(|user| tenth.is_on_for(name, Some(&format!("user-{user}")), 0)).collect()
    };
    assert!((900..1_100).contains(&chosen("new-cart").len()), "{}", chosen("new-cart").len());
    assert_eq!(chosen("new-cart")[..3], [12, 26, 32], "all builds must choose the same users");
    assert_ne!(chosen("new-cart"), chosen("new-search"));
    assert!(!tenth.is_on_for("new-cart", None, 0));
}

#[test]
fn limits_are_read_and_printed_in_the_same_form() {
    for text in ["20/s per user", "1000/s", "1/min per address", "90/min", "5/h per user", "9/day per key"] {
        assert_eq!(text.parse::<RateLimit>().expect(text).to_string(), text);
    }
    for text in ["", "20", "0/s", "-1/s", "20/week", "x/s", "20/s per cow", "20 per user"] {
        assert!(text.parse::<RateLimit>().is_err(), "{text}");
    }
}

#[test]
fn rules_that_cannot_work_are_refused() {
    assert!(Rule::default().check("recommendations").is_ok());
    for name in ["", "a b", "a/b", &"x".repeat(65)] {
        assert!(Rule::default().check(name).is_err(), "{name}");
    }
    for json in [
        r#"{"refuse": true}"#,
        r#"{"share_per_mille": 0}"#,
        r#"{"share_per_mille": 1001}"#,
        r#"{"wait_ms": 50}"#,
        r#"{"limit": "5/day", "wait_ms": 50}"#,
        r#"{"fallback": true, "match": {"address": "10.0.0.0/8"}}"#,
        r#"{"match": {"verb": "check"}, "limit": "1/s"}"#,
        r#"{"match": {"action": "login"}}"#,
        r#"{"match": {"action": "log in"}, "limit": "1/s"}"#,
        r#"{"match": {"action": "login", "table": "t"}, "limit": "1/s"}"#,
        r#"{"match": {"action": "login", "verb": "read"}, "limit": "1/s"}"#,
        r#"{"except": {"action": "login"}, "limit": "1/s"}"#,
        r#"{"plan": {}}"#,
        r#"{"plan": {"on": "a", "off": "a"}}"#,
        r#"{"plan": {"on": "a"}, "limit": "1/s"}"#,
        r#"{"plan": {"on": "a"}, "share_per_mille": 5}"#,
        r#"{"auto_off": {"table": "t"}}"#,
        r#"{"auto_off": {"table": "t*", "latency_ms": 5}}"#,
        r#"{"auto_off": {"table": "t", "errors_per_mille": 1000}}"#,
        r#"{"auto_off": {"table": "t", "latency_ms": 5, "pause_ms": 0}}"#,
        r#"{"auto_off": {"table": "t", "latency_ms": 5}, "limit": "1/s"}"#,
        r#"{"overruled": true}"#,
        r#"{"limit": "5/s", "wait_ms": 501}"#,
        r#"{"fallback": true, "except": {"address": "::1"}}"#,
    ] {
        assert!(rule(json).check("r").is_err(), "{json}");
    }
    let crowd = Matches { user: (0..1_025).map(|user| user.to_string()).collect(), ..Matches::default() };
    assert!(Rule { matches: crowd, ..Rule::default() }.check("r").is_err());
}

#[test]
fn a_stored_rule_contains_only_what_differs_from_the_default() {
    let text = serde_json::to_string(&Rule { on: false, ..Rule::default() }).expect("JSON");
    assert_eq!(text, r#"{"on":false}"#);
    assert_eq!(rule(&text), Rule { on: false, ..Rule::default() });
    assert_eq!(rule(r#"{"of_a_newer_build": 1}"#), Rule::default());
    let limited = r#"{"match":{"verb":["scan"]},"limit":"20/s per user","wait_ms":50}"#;
    assert_eq!(serde_json::to_string(&rule(limited)).expect("JSON"), limited);
}

#[test]
fn patterns_of_tables_cover_the_same_names_as_in_grants() {
    for (pattern, expected) in [
        ("order*", [true, true, true, false]),
        ("orders", [false, true, false, false]),
        ("orders*", [false, true, true, false]),
        ("*", [true; 4]),
    ] {
        let lists = format!(r#"{{"table": ["zoo", "{pattern}", "a"]}}"#);
        let concerned = |field: &str| {
            let rule = rule(&format!(r#"{{"{field}": {lists}}}"#));
            ["order", "orders", "orders_old", "border"]
                .map(|table| rule.concerns("r", &call(table, Verb::Read, None), 0))
        };
        assert_eq!(concerned("match"), expected, "{pattern}");
        assert_eq!(concerned("except"), expected.map(|covered| !covered), "{pattern}");
    }
}

/// docs/build/rules.md lists these numbers.
#[test]
fn the_numbers_of_users_are_the_documented_ones() {
    let users = [("new-cart", "user-12"), ("new-cart", "user-42"), ("new-search", "user-42"), ("new-cart", "müller")];
    assert_eq!(users.map(|(rule, user)| lot(rule, user)), [26, 158, 662, 696]);
}

#[test]
fn ranges_cover_the_same_addresses_as_a_comparison_of_their_bits() {
    for seed in 0..50 {
        let mut random = StdRng::seed_from_u64(seed);
        let mut range = |_| {
            let free_bits = random.random_range(0..7_u32);
            ((0x0a00_0000 + random.random_range(0..256_u32)) >> free_bits << free_bits, free_bits)
        };
        let ranges: Vec<(u32, u32)> = (0..6).map(&mut range).collect();
        let texts = ranges.iter().map(|(first, free_bits)| format!("{}/{}", Ipv4Addr::from(*first), 32 - free_bits));
        let listed: Vec<String> = texts.chain(["fd00::/8".to_owned()]).collect();
        let near = rule(&serde_json::json!({"match": {"address": listed}}).to_string());
        for number in 0x09ff_fff0..0x0a00_0110_u32 {
            let expected = ranges.iter().any(|(first, free_bits)| number >> free_bits == first >> free_bits);
            for address in [IpAddr::V4(number.into()), Ipv4Addr::from(number).to_ipv6_mapped().into()] {
                let call = Facts { address: Some(address), ..call("t", Verb::Read, None) };
                assert_eq!(near.concerns("near", &call, 0), expected, "{address} and {listed:?}");
            }
        }
        assert!(near.concerns("near", &Facts { address: "fd12::1".parse().ok(), ..call("t", Verb::Read, None) }, 0));
        assert!(!near.concerns("near", &call("t", Verb::Read, None), 0));
    }
}

#[test]
fn rules_for_actions_and_rules_for_tables_never_concern_the_same_call() {
    let logins = rule(r#"{"match": {"action": "login"}, "limit": "1/s"}"#);
    let all = rule(r#"{"limit": "1/s"}"#);
    assert_eq!(logins.check("logins"), Ok(()));
    let concerned = |name, verb| [&logins, &all].map(|rule| rule.concerns("r", &call(name, verb, None), 0));
    assert_eq!(concerned("login", Verb::Check), [true, false]);
    assert_eq!(concerned("login", Verb::Read), [false, true]);
    assert_eq!(concerned("pay", Verb::Check), [false, false]);
}

#[test]
fn conditions_keep_their_stored_form() {
    for (written, stored) in [
        (r#"{"match":{"action":"login"}}"#, r#"{"match":{"verb":["check"],"action":["login"]}}"#),
        (r#"{"match":{"address":["10.0.0.0/8","::1"]}}"#, r#"{"match":{"address":["::1","10.0.0.0/8"]}}"#),
        (r#"{"except":{"address":"10.0.0.1/32"}}"#, r#"{"except":{"address":["10.0.0.1/32"]}}"#),
        (r#"{"limit":"5/day"}"#, r#"{"limit":"5/day"}"#),
        (r#"{"limit":"5/s per key"}"#, r#"{"limit":"5/s per key"}"#),
    ] {
        assert_eq!(serde_json::to_string(&rule(written)).expect("JSON"), stored);
        assert_eq!(rule(stored), rule(written));
    }
}

#[test]
fn a_new_definition_keeps_what_auto_off_and_operators_have_decided() {
    let defined = rule(r#"{"auto_off": {"table": "t", "latency_ms": 5}}"#);
    let tripped = Some(Tripped { reason: "t was slow".to_owned(), since_ms: 1, pause_ms: 2_000 });
    let mut off = Rule { on: false, tripped, ..defined.clone() };
    assert_eq!(off.reason().as_deref(), Some("t was slow; it is on again when t has been healthy for 2s"));
    assert_eq!(defined.clone().replacing(&off), off);
    assert_eq!(Rule::default().replacing(&off), Rule::default());
    off.overrule(true);
    assert_eq!(defined.clone().replacing(&off), Rule { overruled: true, ..defined });
}
