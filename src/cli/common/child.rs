//! Commands that `trivet` runs for its user, and the signals that stop them.

use std::os::unix::process::ExitStatusExt;
use std::process::ExitStatus;

use rustix::process::{Pid, Signal, kill_process_group};
use tokio::process::{Child, Command};
use tokio::signal::unix::{self, SignalKind};

use super::exit::{Ended, Stop};

/// A command in its own process group. Dropping it while it runs kills the whole group, so that no part of a script
/// continues after its lease has ended.
pub struct Group(pub Child);

impl Group {
    /// Starts a program with its arguments. `prepare` sets its environment and input.
    pub fn start(line: &[String], prepare: impl FnOnce(&mut Command) -> &mut Command) -> Ended<Group> {
        let (program, arguments) = line.split_first().ok_or_else(|| Stop::usage("a command is missing"))?;
        let started = prepare(Command::new(program).args(arguments).process_group(0)).spawn();
        started.map(Group).map_err(|error| Stop::error(format!("cannot run {program}: {error}")))
    }

    /// Sends a signal to all processes of the group, unless the command has ended.
    pub fn signal(&self, signal: Signal) {
        if let Some(pid) = self.0.id().and_then(|pid| Pid::from_raw(pid.cast_signed())) {
            // An error means that the command has just ended.
            let _ = kill_process_group(pid, signal);
        }
    }
}

impl Drop for Group {
    fn drop(&mut self) {
        self.signal(Signal::KILL);
    }
}

/// Receives Ctrl-C and SIGTERM, which then no longer end this process.
pub struct Signals {
    interrupt: unix::Signal,
    terminate: unix::Signal,
}

impl Signals {
    /// Begins to receive the signals.
    pub fn catch() -> Ended<Signals> {
        Ok(Signals {
            interrupt: unix::signal(SignalKind::interrupt())?,
            terminate: unix::signal(SignalKind::terminate())?,
        })
    }

    /// Waits for the next signal.
    pub async fn next(&mut self) -> Signal {
        tokio::select! {
            _ = self.interrupt.recv() => Signal::INT,
            _ = self.terminate.recv() => Signal::TERM,
        }
    }
}

/// The exit code that a shell gives for this status.
pub fn code(status: ExitStatus) -> i32 {
    status.code().unwrap_or_else(|| 128 + status.signal().unwrap_or_default())
}
