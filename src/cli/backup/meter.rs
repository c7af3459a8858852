//! Shows the progress of a long command on the standard error: as a spinner on a terminal, and otherwise as lines.

use std::io::IsTerminal;
use std::time::Duration;

use indicatif::ProgressBar;
use trivet_base::runtime::{Task, sleep, spawn};

/// How often the spinner moves.
const TICK: Duration = Duration::from_millis(200);
/// Pause before the first line. A command that ends earlier prints no progress.
const PAUSE_FIRST: Duration = Duration::from_secs(5);
/// The pauses between lines double up to this length, so that a run of hours does not fill a log.
const PAUSE_MAX: Duration = Duration::from_secs(30);

/// Shows what a command is doing, until it is dropped.
pub struct Meter {
    /// Holds the message. It is hidden if there is no terminal.
    bar: ProgressBar,
    /// Prints the message if there is no terminal.
    lines: Option<Task<()>>,
}

impl Meter {
    /// Starts a meter without a message.
    pub fn start() -> Meter {
        if std::io::stderr().is_terminal() {
            let bar = ProgressBar::new_spinner();
            bar.enable_steady_tick(TICK);
            return Meter { bar, lines: None };
        }
        let bar = ProgressBar::hidden();
        Meter { lines: Some(spawn(print_lines(bar.clone()))), bar }
    }

    /// Replaces the message.
    pub fn set(&self, message: String) {
        self.bar.set_message(message.replace(char::is_control, " "));
    }

    /// Prints a line that stays, after the word `note:`.
    pub fn note(&self, text: &str) {
        self.line(&format!("note: {text}"));
    }

    /// Prints a line that stays.
    pub fn line(&self, text: &str) {
        self.bar.suspend(|| eprintln!("{text}"));
    }
}

impl Drop for Meter {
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
