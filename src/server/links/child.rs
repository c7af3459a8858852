//! One process of the link runner: its command line, its log and its end.

use std::io;
use std::path::{Path, PathBuf};
use std::process::{ExitStatus, Stdio};
use std::time::Duration;

use tokio::io::{AsyncBufRead, AsyncBufReadExt, AsyncReadExt, BufReader};
use tokio::process::Command;
use tracing::Level;
use trivet_base::runtime::timeout;
use trivet_wire::pem::CA_FILE;

use crate::config::Config;

/// The binary of this process, even if an upgrade has replaced or removed its file.
const OWN_BINARY: &str = "/proc/self/exe";
/// With this score, the kernel kills the runner first when memory runs out.
const OOM_SCORE: &str = "1000";
/// How long the runner may take to save its positions and release its leases. Then the node kills it.
const STOP_TIMEOUT: Duration = Duration::from_secs(5);
/// The node truncates a line of the runner after this many bytes.
const LINE_BYTES_MAX: u64 = 2_048;

/// The command that runs the links of the node at `endpoint`.
pub(super) fn command(config: &Config, endpoint: &str) -> Command {
    let own = PathBuf::from(OWN_BINARY);
    let mut command = Command::new(if own.exists() { own } else { std::env::current_exe().unwrap_or(own) });
    // A relative path must not look like an option.
    let file = |path: &Path| Path::new(".").join(path);
    command.arg0("trivet").args(["link", "run", "--connections"]).arg(file(&config.links.connections));
    command.args(["--name", &format!("node-{}", config.id.0), "--until-stdin-closes", "--endpoints", endpoint]);

    // The runner must not inherit an operator's credentials from the node's environment.
    for (name, _) in std::env::vars_os().filter(|(name, _)| name.as_encoded_bytes().starts_with(b"TRIVET_")) {
        command.env_remove(name);
    }
    // A command uses the stored login only if it has an authority and no token.
    if config.links.has_token() {
        command.arg("--token-file").arg(file(&config.links.token_file));
        command.arg("--ca").arg(file(&config.tls.dir.join(CA_FILE))).env("TRIVET_TLS_NAME", &config.tls.name);
    }

    command.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::piped());
    // Ctrl-C reaches only the node, which then stops the runner.
    command.process_group(0).kill_on_drop(true);
    command
}

/// Runs the command until `stop` completes. Returns the status of the process if it has ended before that.
pub(super) async fn run(command: &mut Command, stop: impl Future<Output = ()>) -> io::Result<Option<ExitStatus>> {
    let mut child = command.spawn()?;
    // The runner ends when this input closes. The kernel closes it too if the node is killed.
    let input = child.stdin.take();
    let errors = child.stderr.take();

    if let Some(pid) = child.id() {
        if let Err(error) = tokio::fs::write(format!("/proc/{pid}/oom_score_adj"), OOM_SCORE).await {
            tracing::warn!(%error, "the link runner keeps the node's OOM score, so a lack of memory may end either");
        }
        tracing::info!(pid, "started the link runner");
    }

    let log = async {
        let Some(mut errors) = errors.map(BufReader::new) else { return };
        while let Some(line) = next_line(&mut errors).await {
            match split_level(&line) {
                (Level::INFO, text) => tracing::info!("link runner: {text}"),
                (_, text) => tracing::warn!("link runner: {text}"),
            }
        }
    };

    let wait = async {
        tokio::select! {
            status = child.wait() => return status.map(Some),
            () = stop => drop(input),
        }
        if timeout(STOP_TIMEOUT, child.wait()).await.is_none() {
            tracing::warn!("the link runner did not stop within {STOP_TIMEOUT:?} and is killed");
            child.kill().await?;
        }
        Ok(None)
    };

    tokio::join!(wait, log).0
}

/// Reads a line, and returns its beginning without control characters. `None` at the end of the stream.
async fn next_line(stream: &mut (impl AsyncBufRead + Unpin)) -> Option<String> {
    let mut beginning = None;
    loop {
        let mut part = Vec::new();
        if !matches!((&mut *stream).take(LINE_BYTES_MAX).read_until(b'\n', &mut part).await, Ok(1..)) {
            return beginning;
        }

        beginning.get_or_insert_with(|| String::from_utf8_lossy(&part).trim_end().replace(char::is_control, " "));
        if part.ends_with(b"\n") {
            return beginning;
        }
    }
}

/// Removes time and level from a log line. Any other line, such as that of a panic, counts as a warning.
fn split_level(line: &str) -> (Level, &str) {
    let parts = line.split_once("Z ").and_then(|(_, rest)| rest.trim_start().split_once(' '));
    parts.and_then(|(level, text)| Some((level.parse().ok()?, text))).unwrap_or((Level::WARN, line))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn lines_of_the_runner_are_bounded_and_printable() {
        let bytes = [&[b'x'; 10_000][..], b"\na\x1b\xffb\r\nlast"].concat();
        let mut stream = bytes.as_slice();
        for line in [Some(&*"x".repeat(2_048)), Some("a \u{fffd}b"), Some("last"), None] {
            assert_eq!(next_line(&mut stream).await.as_deref(), line);
        }
    }

    #[test]
    fn a_line_keeps_its_level() {
        assert_eq!(split_level("2026-01-01T00:00:00.1Z  INFO it runs"), (Level::INFO, "it runs"));
        assert_eq!(split_level("2026-01-01T00:00:00.1Z  WARN it fails"), (Level::WARN, "it fails"));
        assert_eq!(split_level("trivet: XYZ is wrong"), (Level::WARN, "trivet: XYZ is wrong"));
    }

    #[tokio::test(start_paused = true)]
    async fn a_runner_that_ignores_its_closed_input_is_killed() {
        let mut command = Command::new("sleep");
        command.arg("60").stdin(Stdio::piped()).stderr(Stdio::piped());
        let clock = trivet_base::runtime::Clock::system();
        let begun_ms = clock.machine_ms();
        assert_eq!(run(&mut command, async {}).await.expect("started"), None);
        assert!(clock.machine_ms() < begun_ms + 60_000, "the process has ended by itself");
    }
}
