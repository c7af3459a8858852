//! Counts what an order import has done, and prints its rejections and warnings.

use std::io::IsTerminal;

use indicatif::ProgressBar;
use trivet_client::orders::{ImportOutcome, Imported, Order};

use crate::common::exit::{Ended, Exit, Stop};
use crate::common::text;

/// Maximum number of rejected orders, and of different ones, that are shown without `--all-errors`.
const SHOWN_MAX: u64 = 20;

/// Numbers of orders, by what the import has done with them.
pub struct ImportReport {
    /// Written orders; in a dry run, valid ones.
    pub written: u64,
    /// Orders that existed.
    pub present: u64,
    /// Orders that existed with other content.
    pub different: u64,
    /// Orders that are invalid, or whose id or business key is taken.
    pub rejected: u64,
    shown_max: u64,
    progress: ProgressBar,
}

impl ImportReport {
    /// `shows_all` removes the limit on the number of orders that are shown.
    pub fn new(shows_all: bool) -> ImportReport {
        let progress = if std::io::stderr().is_terminal() { ProgressBar::new_spinner() } else { ProgressBar::hidden() };
        let shown_max = if shows_all { u64::MAX } else { SHOWN_MAX };
        ImportReport { written: 0, present: 0, different: 0, rejected: 0, shown_max, progress }
    }

    /// Counts an order that was sent to the cluster.
    pub fn add(&mut self, line: u64, order: &Order, outcome: ImportOutcome) {
        match outcome.imported {
            Imported::Written => self.written += 1,
            Imported::Present => self.present += 1,
            Imported::Rejected(why) => self.reject(&format!("line {line}: {why}")),
        }

        if !outcome.differences.is_empty() {
            self.different += 1;
            let fields = text::show(outcome.differences.join(", ").as_bytes()).to_string();
            self.show(
                self.different,
                &format!("line {line}: order {} exists, and differs in {fields}", order.order_id),
            );
        }
    }

    /// Counts a rejected order.
    pub fn reject(&mut self, why: &str) {
        self.rejected += 1;
        self.show(self.rejected, why);
    }

    fn show(&self, number: u64, text: &str) {
        if number <= self.shown_max {
            self.progress.suspend(|| eprintln!("{text}"));
        }
    }

    /// Updates the progress on a terminal.
    pub fn show_progress(&self) {
        self.progress.set_message(text::count(self.written + self.present, "order"));
    }

    /// Prints the notes and warnings about the whole file.
    pub fn finish(&self, notes: &[String]) {
        self.progress.finish_and_clear();
        if self.rejected.max(self.different) > self.shown_max {
            eprintln!("note: only the first {SHOWN_MAX} orders are shown; --all-errors shows all");
        }
        notes.iter().for_each(|note| eprintln!("note: {note}"));
    }

    /// Fails unless the cluster has all that the file says.
    pub fn exit(&self) -> Ended {
        let mut failures = Vec::new();
        if self.rejected > 0 {
            let rejected = text::count(self.rejected, "order");
            failures.push(format!("rejected {rejected}: correct the file or the options, and run the command again"));
        }
        if self.different > 0 {
            let orders = text::count(self.different, "existing order");
            failures.push(format!(
                "the file has other content for {orders}, and an import changes none: use `trivet order update` or \
                 `trivet order transition`, or --replay after a promotion"
            ));
        }
        if failures.is_empty() { Ok(Exit::Ok) } else { Err(Stop::error(failures.join("\n"))) }
    }
}
