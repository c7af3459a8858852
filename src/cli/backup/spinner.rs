//! Shows the progress of a long command on the standard error: as a spinner on a terminal, and otherwise as lines.

use std::io::IsTerminal;
use std::time::Duration;

use indicatif::ProgressBar;
use trivet_backup::{Event, Meter};
use trivet_base::runtime::{Task, sleep, spawn};

use crate::common::output::escaped;

/// How often the spinner moves.
const TICK: Duration = Duration::from_millis(200);
/// Pause before the first line. A command that ends earlier prints no progress.
const PAUSE_FIRST: Duration = Duration::from_secs(5);
/// The pauses between lines double up to this length, so that a run of hours does not fill a log.
const PAUSE_MAX: Duration = Duration::from_secs(30);

/// A meter that shows its events until it is dropped.
pub fn meter() -> Meter {
    let spinner = Spinner::start();
    Meter::new(move |event| spinner.show(event))
}

/// Shows what a command is doing, until it is dropped.
struct Spinner {
    /// Holds the message. It is hidden if there is no terminal.
    bar: ProgressBar,
    /// Prints the message if there is no terminal.
    lines: Option<Task<()>>,
}

impl Spinner {
    /// Starts a spinner without a message.
    fn start() -> Spinner {
        if std::io::stderr().is_terminal() {
            let bar = ProgressBar::new_spinner();
            bar.enable_steady_tick(TICK);
            return Spinner { bar, lines: None };
        }
        let bar = ProgressBar::hidden();
        Spinner { lines: Some(spawn(print_lines(bar.clone()))), bar }
    }

    fn show(&self, event: Event<'_>) {
        match event {
            Event::Working(text) => self.bar.set_message(escaped(&text.replace(char::is_control, " ")).into_owned()),
            Event::Note(text) => self.bar.suspend(|| eprintln!("note: {text}")),
            Event::Milestone(text) => self.bar.suspend(|| eprintln!("{text}")),
        }
    }
}

impl Drop for Spinner {
    fn drop(&mut self) {
        if let Some(lines) = &self.lines {
            lines.abort();
        }
        self.bar.finish_and_clear();
    }
}

async fn print_lines(bar: ProgressBar) {
    let mut pause = PAUSE_FIRST;
    loop {
        sleep(pause).await;
        let message = bar.message();
        if !message.is_empty() {
            eprintln!("{message} ({} s)", bar.elapsed().as_secs());
        }
        pause = (pause * 2).min(PAUSE_MAX);
    }
}
