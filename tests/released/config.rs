//! Every released configuration key still takes effect, whether a file, an environment variable or a flag sets it. The
//! tests use values other than the defaults.

use std::collections::BTreeMap;
use std::process::Command;

use toml::{Table, Value};

use crate::harness::{binary, finish};
use crate::record::{read, recording, releases};

/// File in the record of a release, with a value for every configuration key. When you record a release, add its new
/// keys by hand.
const FILE: &str = "config.toml";

#[tokio::test(flavor = "multi_thread")]
async fn configuration_keys_of_earlier_releases_still_take_effect() {
    // The check reads the directory in `tls.dir`, whose certificate must have the name in `tls.name`.
    let directory = tempfile::tempdir().expect("a temporary directory");
    for arguments in ["cert ca --out ca", "cert node --ca ca --out certificates --host node.example"] {
        finish(binary().args(arguments.split(' ')).current_dir(&directory)).ok();
    }
    // It also reads the files in `links`.
    for (file, text) in [("connections.toml", ""), ("runner.token", "a-token")] {
        std::fs::write(directory.path().join(file), text).expect("written");
    }
    let printed = |command: &mut Command| leaves(&finish(command.arg("--check-config").current_dir(&directory)).ok());
    for release in releases().iter().filter(|_| recording().is_none()) {
        let file = release.join(FILE);
        let file = file.to_str().expect("a path of text");
        let wanted = leaves(&read(release, FILE));

        let by_file = printed(binary().args(["serve", "--config", file]));
        expect(&wanted, &by_file, "the file");

        let variables =
            wanted.iter().map(|(key, value)| (format!("TRIVET_{}", key.replace('.', "_").to_uppercase()), text(value)));
        let by_variable = printed(binary().arg("serve").envs(variables));
        expect(&wanted, &by_variable, "variables");

        let settings = wanted.iter().flat_map(|(key, value)| ["--set".to_owned(), format!("{key}={}", text(value))]);
        let by_flag = printed(binary().arg("serve").args(settings));
        expect(&wanted, &by_flag, "--set");
    }
}

/// A record that lacks a key would not protect it. Only the tree that is being recorded must have no further keys.
#[tokio::test(flavor = "multi_thread")]
async fn a_new_record_has_every_configuration_key() {
    let Some(release) = recording() else { return };
    let recorded = leaves(&read(&release, FILE));
    let known = leaves(&finish(binary().args(["serve", "--check-config", "--id", "1", "--data", "d"])).ok());
    let lacking: Vec<&String> = known.keys().filter(|key| !recorded.contains_key(*key)).collect();
    assert!(lacking.is_empty(), "add these keys to {}: {lacking:?}", release.join(FILE).display());
}

/// The setting `found` (the initial members) has a second name, `peers`, in configuration files and as a flag.
#[tokio::test(flavor = "multi_thread")]
async fn the_configuration_accepts_peers_as_a_name_for_the_initial_members() {
    let directory = tempfile::tempdir().expect("a temporary directory");
    let file = directory.path().join("trivet.toml");
    std::fs::write(&file, "id = 1\ndata = \"d\"\npeers = [\"1=127.0.0.1:7401\"]\n").expect("written");
    let by_file = finish(binary().args(["serve", "--check-config", "--config"]).arg(file)).ok();
    let flags = ["serve", "--check-config", "--id", "1", "--data", "d", "--peers", "1=127.0.0.1:7401"];
    let by_flag = finish(binary().args(flags)).ok();
    for printed in [by_file, by_flag] {
        assert_eq!(leaves(&printed)["found"], Value::Array(vec!["1=127.0.0.1:7401".into()]), "{printed}");
    }
}

#[track_caller]
fn expect(wanted: &BTreeMap<String, Value>, printed: &BTreeMap<String, Value>, by: &str) {
    for (key, value) in wanted {
        assert_eq!(printed.get(key), Some(value), "{key}, set by {by}, has no effect");
    }
}

/// Text of a value as an environment variable holds it.
fn text(value: &Value) -> String {
    match value {
        Value::String(text) => text.clone(),
        Value::Array(items) => items.iter().map(text).collect::<Vec<_>>().join(","),
        other => other.to_string(),
    }
}

/// All values of a configuration by dotted key.
fn leaves(configuration: &str) -> BTreeMap<String, Value> {
    let table: Table = toml::from_str(configuration).unwrap_or_else(|error| panic!("{error}: {configuration}"));
    let mut found = BTreeMap::new();
    for (name, value) in table {
        match value {
            Value::Table(section) => {
                found.extend(section.into_iter().map(|(key, value)| (format!("{name}.{key}"), value)));
            }
            value => _ = found.insert(name, value),
        }
    }
    found
}
