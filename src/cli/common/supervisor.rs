//! The supervisor: a process between `trivet` and a command, which makes sure that the command ends with its lease.
//!
//! The supervisor is this binary, started with `--supervise`. It knows the time limit of the lease, so it also acts
//! while `trivet` is suspended. It kills the command when the limit has passed, or when its socket to `trivet` closes.
//!
//! It is a *subreaper*: Linux makes it the parent of every orphan among the command's descendants. So it finds them
//! even outside the command's process group, and it has no children only when all of them have ended. After the
//! command's first process has ended, it waits for the others. Daemons, which have a session of their own, would never
//! end; it stops them when nothing else is left.

use std::collections::HashSet;
use std::ffi::OsString;
use std::io;
use std::os::fd::{FromRawFd, RawFd};
use std::os::unix::process::CommandExt;
use std::process::{Command, ExitCode};
use std::time::Duration;

use futures::FutureExt;
use rustix::io::{Errno, FdFlags, fcntl_setfd};
use rustix::process::{self, Pid, Signal, WaitOptions};
use rustix::time::{ClockId, clock_gettime};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader, Lines};
use tokio::net::UnixStream;
use tokio::net::unix::{OwnedReadHalf, OwnedWriteHalf};
use tokio::signal::unix::{SignalKind, signal};
use trivet_base::runtime::{sleep, timeout};

use super::exit::{Ended, Exit, Stop};
use super::signals::{Signals, is_request_to_end};

/// The first argument of a supervisor. The file descriptor of its socket and the command follow.
pub(super) const ARGUMENT: &str = "--supervise";
/// Time between SIGTERM and SIGKILL for a daemon.
const DAEMON_TIMEOUT: Duration = Duration::from_secs(10);
/// Time between two searches for orphans. Linux does not report that a process was adopted.
const SEARCH_EVERY: Duration = Duration::from_millis(200);
/// Longest sleep. Timers do not count the time for which the machine is suspended.
const SLEEP_MAX: Duration = Duration::from_secs(1);
/// Wait for a signal that the process has already caught. The runtime delivers it only when it polls for events.
const DELIVERY_TIMEOUT: Duration = Duration::from_millis(1);
/// Maximum number of signals that are reported after the command has ended.
const LATE_SIGNALS_MAX: usize = 16;

/// A message from `trivet` to the supervisor.
#[derive(Serialize, Deserialize)]
pub(super) enum SupervisorRequest {
    /// Kill the command at this [`uptime`]. This is the first request.
    Until(Duration),
    /// Send this signal to the command.
    Signal(i32),
    /// Kill the command now.
    Kill,
}

/// A message from the supervisor to `trivet`.
#[derive(Serialize, Deserialize)]
pub(super) enum SupervisorReport {
    /// The command runs, with this process id.
    Started(i32),
    /// The supervisor has received this signal, for example by `kill $PPID` in the command.
    Signal(i32),
    /// Only daemons are left, and the supervisor stops them.
    Daemons,
    /// No process is left. This is the last report.
    Ended(CommandEnd),
}

/// How a supervised command has ended.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub enum CommandEnd {
    /// Its first process has exited with this code, as a shell would report it.
    Exited(i32),
    /// It could not be started, for this reason.
    NotStarted(String),
    /// It was killed, because its lease was not renewed in time.
    Expired,
    /// It was killed on request.
    Killed,
}

/// One end of the connection between `trivet` and a supervisor. Each message is a line of JSON.
pub(super) struct SupervisorSocket {
    lines: Lines<BufReader<OwnedReadHalf>>,
    writer: OwnedWriteHalf,
}

impl SupervisorSocket {
    pub(super) fn new(stream: std::os::unix::net::UnixStream) -> io::Result<SupervisorSocket> {
        stream.set_nonblocking(true)?;
        let (reader, writer) = UnixStream::from_std(stream)?.into_split();
        Ok(SupervisorSocket { lines: BufReader::new(reader).lines(), writer })
    }

    /// Sends a message. A failure means that the other process has ended, which [`SupervisorSocket::receive`] reports.
    pub(super) async fn send(&mut self, message: &impl Serialize) {
        let line = serde_json::to_string(message).expect("numbers and strings can be written as JSON") + "\n";
        let _ = self.writer.write_all(line.as_bytes()).await;
    }

    /// Waits for a message. `None` if the other process has closed the socket. Dropping the future loses nothing.
    pub(super) async fn receive<T: DeserializeOwned>(&mut self) -> Option<T> {
        serde_json::from_str(&self.lines.next_line().await.ok()??).ok()
    }
}

/// The time since the machine has started, including suspensions. It is the same in all processes.
pub(super) fn uptime() -> Duration {
    Duration::try_from(clock_gettime(ClockId::Boottime)).expect("the uptime is not negative")
}

/// Runs this process as a supervisor if it was started as one, and returns its exit code then.
pub fn run_if_requested() -> Option<ExitCode> {
    let mut arguments = std::env::args_os().skip(1);
    arguments.next().filter(|first| first == ARGUMENT)?;

    let descriptor = arguments.next()?.to_str()?.parse::<RawFd>().ok().filter(|descriptor| *descriptor >= 0)?;
    std::fs::read_link(format!("/proc/self/fd/{descriptor}")).ok()?;
    // SAFETY: the descriptor is open, and this process has inherited it for no other use.
    let stream = unsafe { std::os::unix::net::UnixStream::from_raw_fd(descriptor) };
    let line: Vec<OsString> = arguments.collect();

    let run = || -> io::Result<()> {
        fcntl_setfd(&stream, FdFlags::CLOEXEC)?;
        tokio::runtime::Builder::new_current_thread().enable_all().build()?.block_on(async {
            let mut socket = SupervisorSocket::new(stream)?;
            let end = supervise(&line, &mut socket).await.unwrap_or_else(|stop| CommandEnd::NotStarted(stop.message));
            socket.send(&SupervisorReport::Ended(end)).await;
            Ok(())
        })
    };
    Some(run().map_or(Exit::Error, |()| Exit::Ok).into())
}

/// Runs the command until none of its processes is left. Fails only if it cannot start the command.
async fn supervise(line: &[OsString], socket: &mut SupervisorSocket) -> Ended<CommandEnd> {
    let mut signals = Signals::catch_also(&Signals::OTHERS)?;
    let mut child_ended = signal(SignalKind::child())?;
    let Some(SupervisorRequest::Until(mut until)) = socket.receive::<SupervisorRequest>().await else {
        return Ok(CommandEnd::Killed);
    };
    if uptime() >= until {
        return Ok(CommandEnd::Expired);
    }

    let mut tree = ProcessTree::start(line)?;
    socket.send(&SupervisorReport::Started(tree.first.as_raw_pid())).await;

    let mut killed: Option<CommandEnd> = None;
    while tree.reap() {
        if uptime() >= until {
            killed.get_or_insert(CommandEnd::Expired);
        }

        let mut pause = until.saturating_sub(uptime()).min(SLEEP_MAX);
        if killed.is_some() {
            tree.signal(Signal::KILL);
            pause = SEARCH_EVERY;
        } else if tree.code.is_some() {
            if tree.end_orphans() {
                // These reports must not wait for a suspended `trivet`.
                socket.send(&SupervisorReport::Daemons).now_or_never();
            }
            pause = pause.min(SEARCH_EVERY);
        }

        // Requests come first, so that a waiting renewal counts before the next check of the limit.
        tokio::select! {
            biased;
            request = socket.receive::<SupervisorRequest>(), if killed.is_none() => match request {
                Some(SupervisorRequest::Until(later)) => until = later,
                Some(SupervisorRequest::Signal(number)) => tree.signal(Signal::from_named_raw(number).unwrap_or(Signal::TERM)),
                Some(SupervisorRequest::Kill) | None => killed = Some(CommandEnd::Killed),
            },
            _ = child_ended.recv() => {}
            signal = signals.next() => {
                socket.send(&SupervisorReport::Signal(signal.as_raw())).now_or_never();
            }
            () = sleep(pause) => {}
        }
    }

    // The command may have sent a signal just before it ended.
    for _ in 0..LATE_SIGNALS_MAX {
        let Some(signal) = timeout(DELIVERY_TIMEOUT, signals.next()).await else { break };
        socket.send(&SupervisorReport::Signal(signal.as_raw())).await;
    }
    Ok(killed.or(tree.code.map(CommandEnd::Exited)).unwrap_or(CommandEnd::Killed))
}

/// The processes of a command.
struct ProcessTree {
    /// The first process. Its id is also that of the command's process group.
    first: Pid,
    /// The exit code of the first process, once it has ended.
    code: Option<i32>,
    /// The latest signal that asked the command to end. Processes that become orphans later get it too.
    ending: Option<Signal>,
    /// The processes and groups that have received the latest signal.
    signalled: HashSet<Pid>,
    /// The uptime at which the daemons are killed.
    daemons_until: Option<Duration>,
}

impl ProcessTree {
    fn start(line: &[OsString]) -> Ended<ProcessTree> {
        let (program, arguments) = line.split_first().ok_or_else(|| Stop::usage("a command is missing"))?;
        process::set_child_subreaper(Some(process::getpid())).map_err(io::Error::from)?;

        let mut command = Command::new(program);
        command.args(arguments).process_group(0);
        // If `trivet` and the supervisor are killed together, Linux still kills the first process.
        // SAFETY: the closure makes one system call, and neither allocates nor locks.
        unsafe { command.pre_exec(|| Ok(process::set_parent_process_death_signal(Some(Signal::KILL))?)) };

        let first = command.spawn().map(|child| Pid::from_child(&child));
        let first = first.map_err(|error| Stop::error(format!("cannot run {}: {error}", program.display())))?;
        Ok(ProcessTree { first, code: None, ending: None, signalled: HashSet::new(), daemons_until: None })
    }

    /// Collects the processes that have ended. Returns whether any process is left.
    fn reap(&mut self) -> bool {
        loop {
            match process::wait(WaitOptions::NOHANG) {
                Ok(Some((pid, status))) if pid == self.first && self.code.is_none() => {
                    self.code = status.exit_status().or(status.terminating_signal().map(|number| 128 + number));
                }
                Ok(Some(_)) => {}
                Err(Errno::CHILD) => return false,
                Ok(None) | Err(_) => return true,
            }
        }
    }

    /// Sends a signal to the command's process group, and to the orphans with their groups.
    fn signal(&mut self, signal: Signal) {
        if is_request_to_end(signal) {
            self.ending = Some(signal);
        }
        self.signalled.clear();
        self.signal_once(&children(), signal);
    }

    fn signal_once(&mut self, children: &[Child], signal: Signal) {
        for child in children {
            let is_whole_group = child.group == self.first || child.group == child.pid;
            let target = if is_whole_group { child.group } else { child.pid };
            if self.signalled.insert(target) {
                // This fails for a process of another user. The supervisor then waits for its end.
                let _ = match is_whole_group {
                    true => process::kill_process_group(target, signal),
                    false => process::kill_process(target, signal),
                };
            }
        }
    }

    /// Handles the processes that outlive the first one. Returns true when it begins to stop daemons.
    fn end_orphans(&mut self) -> bool {
        let children = children();
        let session = process::getsid(None).ok();
        let only_daemons = !children.is_empty() && children.iter().all(|child| child.session != session);

        match self.daemons_until {
            None if only_daemons => {
                self.daemons_until = Some(uptime() + DAEMON_TIMEOUT);
                self.signal(Signal::TERM);
                return true;
            }
            Some(until) if uptime() >= until => self.signal(Signal::KILL),
            _ => {
                if let Some(signal) = self.ending {
                    self.signal_once(&children, signal);
                }
            }
        }
        false
    }
}

/// A child of the supervisor. No other process can get its id until the supervisor has reaped it.
struct Child {
    pid: Pid,
    group: Pid,
    /// `None` if the leader of the session is outside this container.
    session: Option<Pid>,
}

/// The children of this process.
fn children() -> Vec<Child> {
    let own = process::getpid();
    let child = |entry: std::fs::DirEntry| {
        let pid = Pid::from_raw(entry.file_name().to_str()?.parse().ok()?)?;
        let stat = std::fs::read(entry.path().join("stat")).ok()?;
        let stat = String::from_utf8_lossy(&stat);
        // The name of the program is in parentheses. The state, the parent, the group and the session follow.
        let fields = stat.rsplit_once(')')?.1.split_whitespace().skip(1);
        let mut ids = fields.map(|field| field.parse().ok().filter(|id: &i32| *id > 0).and_then(Pid::from_raw));
        let parent = ids.next()??;
        let group = ids.next()??;
        let session = ids.next()?;
        (parent == own).then_some(Child { pid, group, session })
    };
    std::fs::read_dir("/proc").into_iter().flatten().flatten().filter_map(child).collect()
}
