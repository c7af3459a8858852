//! Registers every metric at startup.
//!
//! A counter that appears only with its first event is useless for an alert: Prometheus sees no increase from a missing
//! series to 1. So every metric that a module describes is registered at startup. Counters and gauges start at 0.
//!
//! If a metric has labels, the module that describes it must also register it for each known label value. Otherwise the
//! metric appears without labels until its first event.

use std::cell::RefCell;
use std::collections::BTreeSet;

use metrics::{
    Counter, Gauge, Histogram, Key, KeyName, Level, Metadata, Recorder, SharedString, Unit, with_local_recorder,
    with_recorder,
};

/// Runs `describe`, and registers every described metric with the current recorder.
pub fn declare(describe: impl FnOnce()) {
    with_recorder(|recorder| {
        let declaring = DeclaringRecorder { recorder, described: RefCell::default(), registered: RefCell::default() };
        with_local_recorder(&declaring, describe);

        // A metric that its module has registered with labels must not also appear without them.
        let registered = declaring.registered.take();
        for (kind, name) in declaring.described.take() {
            if registered.contains(&name) {
                continue;
            }
            let key = Key::from_name(name);
            let metadata = Metadata::new(module_path!(), Level::INFO, None);
            match kind {
                MetricKind::Counter => drop(recorder.register_counter(&key, &metadata)),
                MetricKind::Gauge => drop(recorder.register_gauge(&key, &metadata)),
                MetricKind::Histogram => drop(recorder.register_histogram(&key, &metadata)),
            }
        }
    });
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum MetricKind {
    Counter,
    Gauge,
    Histogram,
}

/// Passes all calls on to the recorder. Collects the names of the metrics that are described or registered.
struct DeclaringRecorder<'a> {
    recorder: &'a dyn Recorder,
    described: RefCell<BTreeSet<(MetricKind, String)>>,
    registered: RefCell<BTreeSet<String>>,
}

impl DeclaringRecorder<'_> {
    fn describe(&self, kind: MetricKind, name: &KeyName) {
        self.described.borrow_mut().insert((kind, name.as_str().to_owned()));
    }

    fn register(&self, key: &Key) {
        self.registered.borrow_mut().insert(key.name().to_owned());
    }
}

impl Recorder for DeclaringRecorder<'_> {
    fn describe_counter(&self, name: KeyName, unit: Option<Unit>, description: SharedString) {
        self.describe(MetricKind::Counter, &name);
        self.recorder.describe_counter(name, unit, description);
    }

    fn describe_gauge(&self, name: KeyName, unit: Option<Unit>, description: SharedString) {
        self.describe(MetricKind::Gauge, &name);
        self.recorder.describe_gauge(name, unit, description);
    }

    fn describe_histogram(&self, name: KeyName, unit: Option<Unit>, description: SharedString) {
        self.describe(MetricKind::Histogram, &name);
        self.recorder.describe_histogram(name, unit, description);
    }

    fn register_counter(&self, key: &Key, metadata: &Metadata<'_>) -> Counter {
        self.register(key);
        self.recorder.register_counter(key, metadata)
    }

    fn register_gauge(&self, key: &Key, metadata: &Metadata<'_>) -> Gauge {
        self.register(key);
        self.recorder.register_gauge(key, metadata)
    }

    fn register_histogram(&self, key: &Key, metadata: &Metadata<'_>) -> Histogram {
        self.register(key);
        self.recorder.register_histogram(key, metadata)
    }
}
