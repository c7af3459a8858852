//! Delivers pages of changes, and returns only when the checkpoint may pass them.

use std::io::{self, Stdout};
use std::process::Stdio;
use std::time::Duration;

use rustix::fs::FileType;
use tokio::io::unix::AsyncFd;
use tokio::io::{AsyncWriteExt, Interest};
use tokio::process::Command;
use trivet_base::runtime::{Backoff, timeout};

use crate::common::exit::{Ended, Stop};
use crate::common::{child, output};

/// First and longest pause between two checks of a pipe. Linux does not report that a pipe has become empty.
const PAUSE_FIRST: Duration = Duration::from_millis(1);
const PAUSE_LONGEST: Duration = Duration::from_millis(100);

/// The receiver of the changes.
pub enum Consumer {
    /// The standard output. A page is delivered when it is written.
    Output,
    /// The standard output, which is a pipe. A page is delivered when the reader has read it.
    Pipe(AsyncFd<Stdout>),
    /// A program with its arguments. A page is delivered when the program has exited with 0.
    Command(String, Vec<String>),
}

impl Consumer {
    /// Chooses the consumer. Only a watch with a checkpoint waits for the reader of a pipe.
    pub fn new(command: &[String], has_checkpoint: bool) -> Ended<Consumer> {
        let is_pipe = rustix::fs::fstat(io::stdout()).is_ok_and(|stat| FileType::from_raw_mode(stat.st_mode).is_fifo());
        Ok(match command.split_first() {
            Some((program, arguments)) => Consumer::Command(program.clone(), arguments.to_vec()),
            None if has_checkpoint && is_pipe => {
                // SAFETY: this process never closes or replaces its standard output.
                let pipe = unsafe { AsyncFd::register_with_interest(io::stdout(), Interest::ERROR) };
                Consumer::Pipe(pipe.map_err(io::Error::from)?)
            }
            None => Consumer::Output,
        })
    }

    /// Delivers whole lines.
    pub async fn deliver(&self, lines: &str) -> Ended<()> {
        let Some(unfinished) = lines.strip_suffix('\n') else { return Ok(()) };
        match self {
            Consumer::Output => output::stream(lines)?,
            // A reader with a buffer empties the pipe long before it has handled the lines. It returns for the last
            // line break only after it has handled all earlier lines.
            Consumer::Pipe(pipe) => {
                for part in [unfinished, "\n"] {
                    output::stream(part)?;
                    emptied(pipe).await?;
                }
            }
            Consumer::Command(program, arguments) => run(program, arguments, lines).await?,
        }
        Ok(())
    }
}

/// Waits until a pipe is empty. Fails if its reader ends first.
async fn emptied(pipe: &AsyncFd<Stdout>) -> io::Result<()> {
    let mut pauses = Backoff::new(PAUSE_FIRST, PAUSE_LONGEST);
    let mut is_closed = false;
    while rustix::io::ioctl_fionread(pipe.get_ref())? > 0 {
        if is_closed {
            return Err(io::ErrorKind::BrokenPipe.into());
        }
        is_closed = timeout(pauses.next(), pipe.ready(Interest::ERROR)).await.is_some();
    }
    Ok(())
}

async fn run(program: &str, arguments: &[String], lines: &str) -> Ended<()> {
    let started = Command::new(program).args(arguments).stdin(Stdio::piped()).spawn();
    let mut command = started.map_err(|error| Stop::error(format!("cannot run {program}: {error}")))?;
    if let Some(mut input) = command.stdin.take() {
        // A command need not read its input.
        let _ = input.write_all(lines.as_bytes()).await;
    }

    match child::code(command.wait().await?) {
        0 => Ok(()),
        code => Err(Stop::error(format!("{program} has exited with {code}; the watch stops before these changes"))),
    }
}
