//! `--wait` and `--timeout`, which have the same forms in all commands that wait.
//!
//! A command flattens [`WaitArgs`] into its arguments, and says with [`describe_wait`] what it waits for.

use std::time::Duration;

use clap::Arg;

use super::time;

/// The time limit of `--wait` without a value.
pub const BARE_WAIT: &str = "1d";

/// How long a command waits.
#[derive(Clone, Copy, Debug, clap::Args)]
pub struct WaitArgs {
    #[arg(long, value_name = "DURATION", num_args = 0..=1, default_missing_value = BARE_WAIT,
        value_parser = time::parse_duration)]
    wait: Option<Duration>,
    /// The same as --wait DURATION; overrides it
    #[arg(long, value_name = "DURATION", value_parser = time::parse_duration)]
    timeout: Option<Duration>,
}

impl WaitArgs {
    /// The time limit; `None` if neither an option nor a default gives one.
    pub fn limit(self) -> Option<Duration> {
        self.timeout.or(self.wait)
    }

    /// The time limit, for a command that has a default or makes one attempt in any case.
    pub fn limit_or_zero(self) -> Duration {
        self.limit().unwrap_or_default()
    }
}

/// Gives `--wait` the help of one command, for clap's `mut_arg`. `default` is the limit without either option.
pub fn describe_wait(help: &'static str, default: Option<&'static str>) -> impl FnOnce(Arg) -> Arg {
    move |wait| {
        let wait = wait.help(format!("{help}; --wait alone means {BARE_WAIT}"));
        match default {
            Some(default) => wait.default_value(default),
            None => wait,
        }
    }
}
