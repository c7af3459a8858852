//! The log: one line per event on standard error, as text for people or as JSON for programs.
//!
//! Log lines contain ids (node, shard, replica, request) and never keys or values of users. Libraries log only warnings
//! and errors unless the configured level says otherwise: they would report a stray connection or an unreachable peer
//! hundreds of times. Debug and trace events are compiled out of release builds.
//!
//! `trivet serve` queues its lines, so a reader that stops blocks no call. The audit log does not use this queue.

use std::io;
use std::sync::OnceLock;

use serde::{Deserialize, Serialize};
use tracing_subscriber::filter::LevelFilter;
use tracing_subscriber::fmt::MakeWriter;
use tracing_subscriber::layer::SubscriberExt;
use tracing_subscriber::{EnvFilter, Layer, Registry, reload};
use trivet_base::runtime::error_log;

use super::log_targets::{PublicPaths, translate};

/// The format of a log line.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Format {
    /// Time, level, module, message and fields as text.
    Text,
    /// One JSON object per event.
    Json,
}

/// Levels for libraries whose events are noise at `info`:
/// - While a node is down, openraft warns once per election and peer.
/// - `openraft::raft` reports errors that are expected: a message to a replica that was stopped on purpose, a request
///   that can no longer be answered, a membership change that a change of leader interrupted.
/// - The heartbeat workers of openraft report each response that arrives after a replica was stopped on purpose.
///
/// Trivet's modules `raft` and `node` log these events themselves.
const QUIET: &str = "h2=warn,hyper=warn,tonic=warn,tower=warn,openraft=error,openraft::raft=off,\
                     openraft::core::heartbeat::worker=off";

/// Lines that did not fit into the queue of the log.
pub(super) const LINES_DROPPED: &str = "trivet_log_lines_dropped_total";

/// The level that the log was started with, and the handle that replaces its filter.
static INSTALLED: OnceLock<(String, reload::Handle<EnvFilter, Registry>)> = OnceLock::new();

/// Checks a log level or filter. Returns what is wrong with it.
pub fn check(level: &str) -> Result<(), String> {
    filter(level).map(|_| ())
}

/// Checks that each part of a filter is `LEVEL` or `MODULE=LEVEL`. So a mistyped level cannot silence all nodes, and no
/// node has to compile a pattern.
pub(crate) fn check_strictly(level: &str) -> Result<(), String> {
    let is_level = |word: &str| !word.is_empty() && word.parse::<LevelFilter>().is_ok();
    let is_module = |word: &str| word.chars().all(|c| c.is_ascii_alphanumeric() || "_:".contains(c));
    let is_valid =
        |part: &str| part.split_once('=').map_or(is_level(part), |(name, to)| is_module(name) && is_level(to));

    match level.split(',').find(|part| !is_valid(part)) {
        Some(part) => Err(format!("`{part}` is not a log level: write error, warn or info, or MODULE=LEVEL")),
        None => Ok(()),
    }
}

/// The level with which [`install`] has started the log.
pub(crate) fn first_level() -> Option<String> {
    INSTALLED.get().map(|(level, _)| level.clone())
}

/// Changes the level of the log to a checked one. Has no effect unless [`install`] has started the log.
pub(crate) fn set_level(level: &str) {
    if let (Some((_, handle)), Ok(filter)) = (INSTALLED.get(), filter(level))
        && let Err(error) = handle.reload(filter)
    {
        tracing::warn!(%error, "the log level cannot be changed: restart the node");
    }
}

/// Starts to send the log of this process to standard error. Only the first call has an effect, so several nodes in one
/// test process share one log.
pub fn install(level: &str, format: Format) -> Result<(), String> {
    let (filter, handle) = reload::Layer::new(filter(level)?);
    // After the first call, tracing rejects the new subscriber and keeps the first one, as intended.
    if tracing::subscriber::set_global_default(subscriber(filter, format, || LineWriter)).is_ok() {
        INSTALLED.get_or_init(|| (level.to_owned(), handle));
    }

    if let Some(word) = level.split(',').find(|part| is_mistyped(part)) {
        tracing::warn!("`{word}` is not a log level, so the level is info: write error, warn or info, or MODULE=LEVEL");
    }
    Ok(())
}

/// Lets a thread of its own write the log from now on. Call [`error_log::flush`] before the process ends.
pub(crate) fn start_queue() {
    error_log::start(|lines| {
        tracing::error!(lines, "log lines were dropped, because the log was not read: check the program that reads it");
    });
}

/// Receives each event as one whole line.
struct LineWriter;

impl io::Write for LineWriter {
    fn write(&mut self, line: &[u8]) -> io::Result<usize> {
        if !error_log::write(line) {
            ::metrics::counter!(LINES_DROPPED).increment(1);
        }
        Ok(line.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

/// Whether a part of a filter is a word that names neither a level nor a module. The parser would take it for a module,
/// and turn all other logging off.
fn is_mistyped(part: &str) -> bool {
    let word = part.trim();
    let is_module = word.starts_with("trivet") || QUIET.split([',', '=']).any(|known| known == word);
    word.chars().all(char::is_alphanumeric) && word.parse::<LevelFilter>().is_err() && !is_module
}

/// A mistyped level counts as `info`. It is no error, because a node that started with it must still start after an
/// upgrade.
fn filter(level: &str) -> Result<EnvFilter, String> {
    let parts: Vec<&str> = level.split(',').map(|part| if is_mistyped(part) { "info" } else { part }).collect();
    // A later directive overrides an earlier one, so the configured level comes last.
    let parsed = EnvFilter::builder().parse(format!("{QUIET},{}", translate(&parts.join(","))));
    parsed.map_err(|error| format!("`{level}` is not a log level or filter: {error}"))
}

fn subscriber<F, W>(filter: F, format: Format, writer: W) -> Box<dyn tracing::Subscriber + Send + Sync>
where
    F: Layer<Registry> + Send + Sync,
    W: for<'a> MakeWriter<'a> + Send + Sync + 'static,
{
    let filtered = Registry::default().with(filter);
    let lines = tracing_subscriber::fmt::layer().with_writer(writer).with_ansi(false);
    // The report of a failed write would go to the same closed pipe, and panic.
    let lines = lines.log_internal_errors(false);

    match format {
        Format::Text => Box::new(filtered.with(lines.map_event_format(PublicPaths))),
        Format::Json => {
            let lines = lines.json().flatten_event(true).with_current_span(false).with_span_list(false);
            Box::new(filtered.with(lines.map_event_format(PublicPaths)))
        }
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use parking_lot::Mutex;

    use super::*;

    #[derive(Clone, Default)]
    struct Sink(Arc<Mutex<Vec<u8>>>);

    impl io::Write for Sink {
        fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
            self.0.lock().extend_from_slice(bytes);
            Ok(bytes.len())
        }

        fn flush(&mut self) -> io::Result<()> {
            Ok(())
        }
    }

    impl<'a> MakeWriter<'a> for Sink {
        type Writer = Sink;

        fn make_writer(&'a self) -> Sink {
            self.clone()
        }
    }

    fn logged(level: &str, format: Format) -> String {
        let sink = Sink::default();
        tracing::subscriber::with_default(subscriber(filter(level).expect("a level"), format, sink.clone()), || {
            tracing::info!(node = 3, "it is up");
            tracing::warn!("it is slow");
            tracing::info!(target: "h2::server", "chatter");
            tracing::error!(target: "openraft::raft", "stopped on purpose");
            tracing::error!(target: "openraft::core::raft_core", "broken");
        });
        let bytes = sink.0.lock().clone();
        String::from_utf8(bytes).expect("a log is text")
    }

    #[test]
    fn log_levels_are_applied_and_libraries_log_only_warnings_and_errors_by_default() {
        let text = logged("info", Format::Text);
        assert!(text.contains("it is up node=3") && text.contains("it is slow"), "{text}");
        assert!(!text.contains("chatter") && !text.contains('\x1b'), "{text}");
        assert!(text.contains("broken") && !text.contains("on purpose"), "{text}");
        assert!(!logged("warn", Format::Text).contains("it is up"));
        assert!(logged("info,h2=info", Format::Text).contains("chatter"));
        assert_eq!(
            ["bogus", " warning", "WARN", "openraft", "trivet::raft"].map(is_mistyped),
            [true, true, false, false, false]
        );
        assert!(logged("bogus", Format::Text).contains("it is up"));
    }

    #[test]
    fn filters_name_modules_by_their_public_paths() {
        let shown = |level: &str| {
            let sink = Sink::default();
            let filter = filter(level).expect("a filter");
            tracing::subscriber::with_default(subscriber(filter, Format::Text, sink.clone()), || {
                tracing::info!(target: "trivet_raft::initial_state", "<raft>");
                tracing::info!(target: "trivet_node::formation", "<node>");
                tracing::info!(target: "trivet_node::views::worker", "<worker>");
                tracing::info!(target: "trivet_node::views::scrub", "<scrub>");
            });
            let text = String::from_utf8(sink.0.lock().clone()).expect("a log is text");
            assert!(!text.contains("trivet_") && text.lines().all(|line| line.contains(" trivet::")), "{text}");
            text.lines().filter_map(|line| line.split(['<', '>']).nth(1)).collect::<Vec<_>>().join(" ")
        };
        for (level, expected) in [
            ("info,trivet::raft=warn", "node worker scrub"),
            ("warn,trivet=info", "raft node worker scrub"),
            ("warn,trivet::views=info", "worker scrub"),
            ("warn,trivet::views::worker=info", "worker"),
            ("warn,trivet::node=info", "node"),
            ("trivet::node", "node"),
            ("info,trivet::node=off", "raft worker scrub"),
            ("error,trivet=info,trivet::node=warn,trivet::views::scrub=warn", "raft worker"),
            ("warn,trivet::r=info", "raft"),
            ("warn,trivet::raft::birth=info", "raft"),
            ("warn,trivet_node::views::scrub=info", "scrub"),
        ] {
            assert_eq!(shown(level), expected, "{level}");
        }
    }

    #[test]
    fn log_lines_and_filters_leave_out_the_folders_that_group_modules() {
        for level in
            ["warn,trivet::control::sizes=info", "warn,trivet_control::sizes=info", "info,trivet::control::balance=off"]
        {
            let sink = Sink::default();
            let filter = filter(level).expect("a valid filter");
            tracing::subscriber::with_default(subscriber(filter, Format::Text, sink.clone()), || {
                tracing::info!(target: "trivet_control::balancing::sizes", "shown");
                tracing::info!(target: "trivet_control::balancing::balance", "hidden");
            });

            let text = String::from_utf8(sink.0.lock().clone()).expect("a log is text");
            assert!(text.contains(" trivet::control::sizes: shown") && !text.contains("hidden"), "{level}: {text}");
        }
    }

    #[test]
    fn each_json_log_line_is_an_object() {
        let text = logged("info", Format::Json);
        let line: serde_json::Value = serde_json::from_str(text.lines().next().expect("a line")).expect("JSON");
        assert_eq!((line["level"].as_str(), line["message"].as_str()), (Some("INFO"), Some("it is up")));
        assert_eq!(line["node"], 3);
        assert_eq!(line["target"], "trivet::ops::logs::tests");
        assert!(line["timestamp"].is_string());
    }

    #[test]
    fn invalid_log_levels_are_rejected() {
        assert!(check("info").is_ok() && check("warn,trivet::raft=error").is_ok());
        assert!(check("trivet=loud").expect_err("no such level").starts_with("`trivet=loud` is not a log level"));
    }
}
