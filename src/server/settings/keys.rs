//! Which keys the cluster can store, and which values they can have.
//!
//! A value passes the parser and the checks of the configuration file. No range of a live key depends on another key. So
//! a value that one node accepts is valid on every node, and every key can be reset by itself.

use std::collections::BTreeMap;

use crate::config::Config;
use crate::layers::{texts, with_value};
use crate::ops::logs;

/// The keys that take effect without a restart, and the sections that have only such keys. `tests/reference` reads this
/// list.
const LIVE: &[&str] = &[
    "balance",
    "carriers",
    "checks",
    "log.level",
    "log.slow_ms",
    "overload",
    "split",
    "timers.drain_ms",
    "timers.replace_lost_ms",
    "timers.stop_delay_ms",
    "trace.sample_one_in",
    "views",
];
/// The keys and sections that describe one node or its machine.
const OF_ONE_NODE: &[&str] =
    &["advertise", "audit", "data", "found", "http", "id", "join", "join_as", "links", "listen", "tls", "zone"];

fn is_among(names: &[&str], key: &str) -> bool {
    names.contains(&key) || key.split_once('.').is_some_and(|(section, _)| names.contains(&section))
}

/// The values of all live keys, in normal form.
pub fn live_values(config: &Config) -> BTreeMap<String, String> {
    texts(config).into_iter().filter(|(key, _)| is_among(LIVE, key)).collect()
}

/// Checks that the cluster can store a key.
pub fn check_key(key: &str) -> Result<(), String> {
    let why = if !texts(&Config::default()).contains_key(key) {
        "there is no such setting; `trivet cluster settings` lists them"
    } else if is_among(LIVE, key) {
        return Ok(());
    } else if is_among(OF_ONE_NODE, key) {
        "belongs to one node; set it in the configuration of that node, and restart the node"
    } else {
        "needs a restart; set it in the configuration of each node, and restart one node at a time"
    };
    Err(format!("{key}: {why}"))
}

/// Returns the configuration with a setting of the cluster in the place of its own value.
pub fn overridden(config: &Config, key: &str, value: &str) -> Result<Config, String> {
    check_key(key)?;
    if key == "log.level" {
        logs::check_strictly(value.trim()).map_err(|why| format!("{key}: {why}"))?;
    }
    with_value(config, key, value.trim()).map_err(|error| error.to_string())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn normal(key: &str, value: &str) -> Result<String, String> {
        overridden(&Config::default(), key, value).map(|config| live_values(&config)[key].clone())
    }

    #[test]
    fn values_get_a_normal_form_that_is_valid_again() {
        assert_eq!(normal("split.mb", " +0512 ").as_deref(), Ok("512"));
        assert_eq!(normal("log.level", "warn,trivet::raft=info ").as_deref(), Ok("warn,trivet::raft=info"));
        for (key, value) in live_values(&Config::default()) {
            assert_eq!(normal(&key, &value), Ok(value));
        }
    }

    #[test]
    fn refusals_name_the_key_and_the_cause() {
        for (key, value, cause) in [
            ("split.mb", "0", "is 0, must be from 1 to"),
            ("split.mb", "-1", "invalid value"),
            ("split.mb", "1GB", "`1GB` is not a whole number"),
            ("split.gb", "1", "there is no such setting"),
            ("split", "1", "there is no such setting"),
            ("tls.dir", "x", "belongs to one node"),
            ("limits.key_bytes_max", "16", "needs a restart"),
            ("log.level", "warning", "`warning` is not a log level"),
            ("log.level", "", "`` is not a log level"),
            ("log.level", "info,[{a=b}]=warn", "`[{a=b}]=warn` is not a log level"),
        ] {
            let why = normal(key, value).expect_err(value);
            assert!(why.starts_with(&format!("{key}: {cause}")), "{why}");
        }
    }

    #[test]
    fn the_lists_name_existing_keys() {
        let all = texts(&Config::default());
        for name in LIVE.iter().chain(OF_ONE_NODE) {
            assert!(all.keys().any(|key| is_among(&[name], key)), "{name}");
        }
    }

    #[test]
    fn no_accepted_value_makes_another_key_invalid() {
        let defaults = Config::default();
        for key in live_values(&defaults).keys() {
            let values = (0..63).step_by(4).map(|bits| ((1_u64 << bits) - 1).to_string());
            for changed in values.filter_map(|value| overridden(&defaults, key, &value).ok()) {
                assert_eq!(changed.problems(), defaults.problems(), "{key}");
            }
        }
    }
}
