//! The metrics of all modules.

use trivet_client as client;
use trivet_node::{membership, monitor, peers, replicas, router, rules, security, views};
use trivet_raft as raft;
use trivet_shard as shard;
use trivet_storage as storage;

use crate::{ops, service};

/// Registers the metrics of every module, with their descriptions. /metrics then shows all of them, even if they have
/// no samples yet.
pub fn declare() {
    ops::declare(describe);
}

/// Describes the metrics of every module, lowest first.
fn describe() {
    storage::metrics::describe();
    client::metrics::describe();
    raft::metrics::describe();
    shard::metrics::describe();
    peers::metrics::describe();
    membership::metrics::describe();
    monitor::metrics::describe();
    replicas::metrics::describe();
    rules::metrics::describe();
    security::metrics::describe();
    router::metrics::describe();
    trivet_node::transactions::metrics::describe();
    trivet_node::canaries::metrics::describe();
    views::metrics::describe();
    trivet_node::owners::metrics::describe();
    trivet_node::checks::metrics::describe();
    ops::metrics::describe();
    service::metrics::describe();
    super::capacity::describe();
    super::memory_budget::describe();
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;
    use std::fmt::Write;
    use std::path::Path;

    use metrics::{
        Counter, Gauge, Histogram, Key, KeyName, Metadata, Recorder, SharedString, Unit, with_local_recorder,
    };
    use metrics_exporter_prometheus::PrometheusBuilder;
    use parking_lot::Mutex;

    /// Collects the described metrics.
    #[derive(Default)]
    struct Declared {
        names: Mutex<BTreeMap<String, (&'static str, String)>>,
        twice: Mutex<Vec<String>>,
    }

    impl Declared {
        fn note(&self, kind: &'static str, name: KeyName, description: SharedString) {
            let name = name.as_str().to_owned();
            if self.names.lock().insert(name.clone(), (kind, description.into_owned())).is_some() {
                self.twice.lock().push(name);
            }
        }
    }

    impl Recorder for Declared {
        fn describe_counter(&self, name: KeyName, _: Option<Unit>, description: SharedString) {
            self.note("counter", name, description);
        }

        fn describe_gauge(&self, name: KeyName, _: Option<Unit>, description: SharedString) {
            self.note("gauge", name, description);
        }

        fn describe_histogram(&self, name: KeyName, _: Option<Unit>, description: SharedString) {
            self.note("histogram", name, description);
        }

        fn register_counter(&self, _: &Key, _: &Metadata<'_>) -> Counter {
            Counter::noop()
        }

        fn register_gauge(&self, _: &Key, _: &Metadata<'_>) -> Gauge {
            Gauge::noop()
        }

        fn register_histogram(&self, _: &Key, _: &Metadata<'_>) -> Histogram {
            Histogram::noop()
        }
    }

    /// Dashboards and alerts use these names, so a change here affects operators. To accept a change, run the test with
    /// UPDATE_GOLDENFILES=1.
    #[test]
    fn metric_names_match_the_golden_file() {
        let declared = Declared::default();
        with_local_recorder(&declared, super::describe);
        assert_eq!(*declared.twice.lock(), [] as [String; 0], "described twice");
        let mut text = String::new();
        for (name, (kind, description)) in &*declared.names.lock() {
            let suffix = name.ends_with("_total") || *kind != "counter";
            assert!(suffix, "the counter {name} should end in _total");
            assert!(name.starts_with("trivet_") || name.starts_with("process_"), "{name}");
            assert!(!description.is_empty(), "{name} has no description");
            writeln!(text, "{kind:<9} {name}").expect("a string takes text");
        }
        let path = concat!(env!("CARGO_MANIFEST_DIR"), "/testdata/metrics");
        if std::env::var_os("UPDATE_GOLDENFILES").is_some() {
            std::fs::create_dir_all(std::path::Path::new(path).parent().expect("a directory")).expect("it can be made");
            std::fs::write(path, &text).expect("it can be written");
        }
        let golden = std::fs::read_to_string(path).expect("the golden file is there");
        assert_eq!(text, golden, "metric names have changed; to accept them, run this test with UPDATE_GOLDENFILES=1");
    }

    /// Collects the code of every module, without tests.
    fn sources(directory: &Path, texts: &mut Vec<String>) {
        for entry in std::fs::read_dir(directory).expect("a directory of sources") {
            let path = entry.expect("an entry").path();
            if path.is_dir() {
                if !path.ends_with("tests") {
                    sources(&path, texts);
                }
            } else if path.extension().is_some_and(|extension| extension == "rs") && !path.ends_with("tests.rs") {
                let text = std::fs::read_to_string(&path).expect("a source is text");
                texts.push(text.split("#[cfg(test)]\nmod tests {").next().unwrap_or_default().to_owned());
            }
        }
    }

    #[test]
    fn every_metric_in_the_code_is_registered_at_startup() {
        let recorder = PrometheusBuilder::new().build_recorder();
        let handle = recorder.handle();
        with_local_recorder(&recorder, super::declare);
        let page = handle.render();

        let mut texts = Vec::new();
        sources(Path::new(concat!(env!("CARGO_MANIFEST_DIR"), "/..")), &mut texts);
        let mut names = 0;
        for text in &texts {
            for used in ["counter!(", "gauge!(", "histogram!("] {
                let literal = format!("{used}\"");
                assert!(!text.contains(&literal), "name this metric by a constant instead of a literal: {literal}");
            }
            for line in text.lines().filter(|line| line.trim_start().starts_with("pub const")) {
                let Some((constant, rest)) = line.split_once(": &str = \"") else { continue };
                let name = rest.trim_end_matches("\";");
                let is_field_of_document = constant.ends_with("_FIELD");
                if is_field_of_document || (!name.starts_with("trivet_") && !name.starts_with("process_")) {
                    continue;
                }
                names += 1;
                assert!(page.contains(&format!("# HELP {name} ")), "{name} is not described");
                let is_sample = |line: &str| {
                    let rest = line.strip_prefix(name);
                    rest.is_some_and(|rest| rest.starts_with([' ', '{']) || rest.starts_with("_count"))
                };
                assert!(page.lines().any(is_sample), "{name} is not shown before its first event");
            }
        }
        assert!(names > 70, "only {names} names were found in the code");
    }

    #[test]
    fn metrics_are_exported_with_initial_values_before_the_first_event() {
        let recorder = PrometheusBuilder::new().build_recorder();
        let handle = recorder.handle();
        with_local_recorder(&recorder, super::declare);
        let page = handle.render();
        for line in ["trivet_node_disk_room 2", "trivet_storage_free_bytes NaN", "trivet_node_disk_stalled 0"] {
            assert!(page.lines().any(|found| found == line), "{line} is missing in\n{page}");
        }
        for line in [
            "trivet_call_failures_total{reason=\"DISK_FULL\"} 0",
            "trivet_connections_turned_away_total{spoke=\"tls\"} 0",
            "trivet_door_requests_total{kind=\"write\"} 0",
            "trivet_calls_total{method=\"get\"} 0",
        ] {
            assert!(page.lines().any(|found| found == line), "{line} is missing in\n{page}");
        }
    }
}
