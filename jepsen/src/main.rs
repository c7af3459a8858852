//! The command line of the fault tests. `jepsen/run` builds the binaries and starts this program.

use std::process::ExitCode;

use clap::{Parser, Subcommand};
use jepsen::run::{self, Arguments, Measurement, Treatment};

/// Runs workloads against a cluster of the shipped binary, injects faults, and checks what the clients saw.
#[derive(Parser)]
#[command(name = "jepsen/run", args_conflicts_with_subcommands = true)]
struct Line {
    #[command(flatten)]
    arguments: Arguments,
    #[command(subcommand)]
    inner: Option<Inner>,
}

/// Commands other than a run.
#[derive(Subcommand)]
enum Inner {
    /// Checks the stored histories of a run again
    Check {
        /// The directory with the histories
        directory: std::path::PathBuf,
    },
    /// Measures the lag of a mirror over a round trip of 80 ms, the write pause of a switch, and a promotion
    MeasureMirror(Measurement),
    /// Delays, drops and reorders the packets of the network namespace in which it is started
    #[command(hide = true)]
    Packets(Treatment),
}

/// Exit codes: 0 if all runs passed; 1 if a run found a problem or tested too little; 2 if a run could not be made.
fn main() -> ExitCode {
    let line = Line::parse();
    let done = match line.inner {
        Some(Inner::Packets(treatment)) => run::treat_packets(treatment).map(|()| true),
        Some(Inner::Check { directory }) => jepsen::report::check_again(&directory),
        Some(Inner::MeasureMirror(options)) => run::measure_mirror(&options).map(|()| true),
        None => run::start(&line.arguments),
    };
    match done {
        Ok(true) => ExitCode::SUCCESS,
        Ok(false) => ExitCode::FAILURE,
        Err(error) => {
            eprintln!("error: {error:#}");
            ExitCode::from(2)
        }
    }
}
