//! Commands that `trivet` runs under a lease. Each has a [supervisor], which this module controls.

use std::os::fd::AsRawFd;
use std::os::unix::process::ExitStatusExt;
use std::process::ExitStatus;
use std::time::Duration;

use rustix::io::{FdFlags, fcntl_setfd};
use rustix::process::{Pid, Signal, kill_process_group};
use tokio::process::{Child, ChildStdin, Command};
use trivet_base::runtime::Clock;
use trivet_client::queue::Expiry;

pub use super::signals::Signals;
use super::supervisor::{self, CommandEnd, SupervisorReport, SupervisorRequest, SupervisorSocket};

/// A command with all the processes that it starts. They are killed when the lease expires, when this value is
/// dropped, and when this process ends in any way.
pub struct Supervised {
    supervisor: Child,
    socket: SupervisorSocket,
    expiry: Expiry,
    /// The process group of the command, once it runs.
    group: Option<Pid>,
}

/// An event of a supervised command.
pub enum CommandEvent {
    /// The command's parent process has received this signal.
    Signal(Signal),
    /// The command and all its processes have ended.
    Ended(CommandEnd),
}

impl Supervised {
    /// Starts a program with its arguments. `prepare` sets its environment and input.
    pub async fn start(
        line: &[String],
        mut expiry: Expiry,
        prepare: impl FnOnce(&mut Command) -> &mut Command,
    ) -> Result<Supervised, String> {
        // A slow answer of the cluster may have used up the lease before the first renewal.
        while expiry.at() <= Clock::system().now() {
            expiry.renewed().await;
        }

        let spawn = || {
            let (ours, theirs) = std::os::unix::net::UnixStream::pair()?;
            // This path also works after an upgrade has replaced the binary.
            let mut command = Command::new("/proc/self/exe");
            command.arg0("trivet").arg(supervisor::ARGUMENT).arg(theirs.as_raw_fd().to_string()).args(line);
            // SAFETY: the closure makes one system call, and neither allocates nor locks.
            unsafe { command.pre_exec(move || Ok(fcntl_setfd(&theirs, FdFlags::empty())?)) };
            // In its own process group, the supervisor is not stopped by Ctrl-Z.
            Ok::<_, std::io::Error>((SupervisorSocket::new(ours)?, prepare(&mut command).process_group(0).spawn()?))
        };
        let (socket, supervisor) = spawn().map_err(|error| format!("cannot start a process: {error}"))?;

        let mut supervised = Supervised { supervisor, socket, expiry, group: None };
        supervised.send_expiry().await;
        Ok(supervised)
    }

    /// The standard input of the command, if it is a pipe.
    pub fn input(&mut self) -> Option<ChildStdin> {
        self.supervisor.stdin.take()
    }

    /// Sends a signal to the command's processes.
    pub async fn signal(&mut self, signal: Signal) {
        self.socket.send(&SupervisorRequest::Signal(signal.as_raw())).await;
    }

    /// Kills all processes of the command. [`Supervised::next`] reports when they have ended.
    pub async fn kill(&mut self) {
        self.socket.send(&SupervisorRequest::Kill).await;
    }

    /// Waits for the next event, and meanwhile passes the renewals of the lease on to the supervisor.
    pub async fn next(&mut self) -> CommandEvent {
        loop {
            tokio::select! {
                () = self.expiry.renewed() => self.send_expiry().await,
                report = self.socket.receive::<SupervisorReport>() => match report {
                    Some(SupervisorReport::Started(pid)) => self.group = Pid::from_raw(pid),
                    Some(SupervisorReport::Signal(number)) => {
                        return CommandEvent::Signal(Signal::from_named_raw(number).unwrap_or(Signal::TERM));
                    }
                    Some(SupervisorReport::Daemons) => {
                        eprintln!("trivet: stopping the daemons that the command has left, because its lease ends");
                    }
                    Some(SupervisorReport::Ended(end)) => return CommandEvent::Ended(end),
                    None => return CommandEvent::Ended(self.without_supervisor()),
                },
            }
        }
    }

    /// Ends a command whose supervisor was killed.
    fn without_supervisor(&mut self) -> CommandEnd {
        let Some(group) = self.group.take() else {
            return CommandEnd::NotStarted(
                "the supervisor of the command has ended before it could start it".to_owned(),
            );
        };
        // An error means that the group is empty.
        let _ = kill_process_group(group, Signal::KILL);
        CommandEnd::Exited(128 + Signal::KILL.as_raw())
    }

    async fn send_expiry(&mut self) {
        // In this order, a suspension between the two readings can only make the limit earlier.
        let uptime = supervisor::uptime();
        let left: Duration = self.expiry.at().saturating_duration_since(Clock::system().now());
        self.socket.send(&SupervisorRequest::Until(uptime + left)).await;
    }
}

/// The exit code that a shell gives for this status.
pub fn code(status: ExitStatus) -> i32 {
    status.code().unwrap_or_else(|| 128 + status.signal().unwrap_or_default())
}
