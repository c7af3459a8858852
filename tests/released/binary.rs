//! The binaries of releases, compiled from the git history, and their command lines.

use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::Duration;

use crate::harness::{Cluster, DEADLINE, Finished, finish, run, wait};
use crate::record::{name, newest, older_releases, recording, records};

/// Time limit for building the release. On two cores this takes minutes, and most of an hour if RocksDB must be
/// compiled too.
const BUILT_WITHIN: Duration = Duration::from_secs(90 * 60);
/// Exit code of `tests/released/build` if git is missing, or its history lacks the release.
const NO_HISTORY: i32 = 3;

/// The [`released_binary`] of the previous release, which has the newest record.
pub fn previous_binary() -> Option<PathBuf> {
    released_binary(&name(&newest()))
}

/// The [`released_binary`] of the release before the previous one, from which no cluster can roll.
pub fn older_binary() -> Option<PathBuf> {
    released_binary(&name(&older_releases().pop().expect("an older release")))
}

/// Builds the binary of a release unless it is cached. `None` while a release is being recorded, and if the
/// git history lacks the release. With `CI=true`, a lack of history fails the test.
fn released_binary(commit: &str) -> Option<PathBuf> {
    if recording().is_some() {
        return None;
    }
    let mut build = Command::new(records().join("build"));
    build.arg(commit).stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped());
    // The variable names the binary of the previous release.
    if commit != name(&newest()) {
        build.env_remove("TRIVET_RELEASED");
    }
    let built = wait(build.spawn().expect("the script starts"), BUILT_WITHIN);
    if built.code == NO_HISTORY && !std::env::var("CI").is_ok_and(|value| value == "true") {
        println!("  skipped: tests with the binary of release {commit}: the git history lacks its commit");
        return None;
    }
    Some(PathBuf::from(built.ok().trim()))
}

/// Output of a command, run with the binary of either build. The command must succeed.
#[track_caller]
pub fn say(cluster: &Cluster, program: &Path, arguments: &[&str]) -> String {
    attempt(&cluster.endpoints(), program, arguments).ok()
}

/// Runs a command with the binary of either build, and with a long deadline.
pub fn attempt(endpoints: &[String], program: &Path, arguments: &[&str]) -> Finished {
    let deadline = format!("--deadline={}s", DEADLINE.as_secs());
    finish(run(program).arg(deadline).args(arguments).env("TRIVET_ENDPOINTS", endpoints.join(",")))
}
