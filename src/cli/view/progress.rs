//! Shows the progress of long commands on a terminal.

use std::io::IsTerminal;
use std::time::Duration;

use indicatif::{ProgressBar, ProgressDrawTarget, ProgressStyle};

/// Time between two frames of a spinner.
const SPIN_STEP: Duration = Duration::from_millis(120);

/// A spinner; hidden if the standard error is not a terminal.
pub fn spinner() -> ProgressBar {
    if !std::io::stderr().is_terminal() {
        return ProgressBar::hidden();
    }
    let spinner = ProgressBar::with_draw_target(None, ProgressDrawTarget::stderr());
    let style = ProgressStyle::with_template("{spinner} {msg}  {elapsed}").expect("the template is valid");
    spinner.enable_steady_tick(SPIN_STEP);
    spinner.with_style(style)
}

/// A progress bar that counts shards; hidden if the standard error is not a terminal.
pub fn bar() -> ProgressBar {
    if !std::io::stderr().is_terminal() {
        return ProgressBar::hidden();
    }
    let bar = ProgressBar::with_draw_target(Some(1), ProgressDrawTarget::stderr());
    let style = ProgressStyle::with_template("{bar:40} {pos} of {len} shards  {msg}  {elapsed}");
    bar.enable_steady_tick(SPIN_STEP);
    bar.with_style(style.expect("the template is valid"))
}
