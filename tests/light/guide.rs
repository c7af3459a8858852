//! Runs the programs of docs/build/rust.md, which `build.rs` takes from that page.
//!
//! Without an argument, it runs each program on an empty cluster of its own, which `$TRIVET_BINARY dev` starts. It
//! leaves out blocks that are marked `no_run`. With an argument such as `docs/build/rust.md:18`, it runs the block that
//! opens on this line, on the cluster of `TRIVET_ENDPOINTS`.

use std::env;
use std::error::Error;
use std::process::{Command, Output};

/// The time after which a program has failed. Some programs wait for a job or a change without a deadline.
const TIMEOUT: &str = "120s";

type Program = fn() -> Result<(), Box<dyn Error>>;

/// One Rust block of the page.
struct Example {
    /// The page and the line on which the block opens.
    place: &'static str,
    /// False if `trivet dev` cannot serve the program.
    runs: bool,
    program: Program,
}

include!(concat!(env!("OUT_DIR"), "/guide.rs"));

fn main() -> Result<(), Box<dyn Error>> {
    let Some(place) = env::args().nth(1) else { return run_all() };
    match EXAMPLES.iter().find(|example| example.place == place) {
        Some(example) => (example.program)(),
        None => Err(format!("no Rust block opens at {place}: give docs/build/rust.md:LINE").into()),
    }
}

fn run_all() -> Result<(), Box<dyn Error>> {
    let binary: String = env::var("TRIVET_BINARY").map_err(|_| "TRIVET_BINARY is not set: give the path of trivet")?;

    let mut failed: usize = 0;
    for Example { place, .. } in EXAMPLES.iter().filter(|example| example.runs) {
        let mut command = Command::new(&binary);
        command.args(["dev", "--", "timeout", "--verbose", TIMEOUT]).arg(env::current_exe()?).arg(place);
        let Output { status, stdout, stderr } = command.output()?;
        if status.success() {
            println!("{place} passed");
        } else {
            failed += 1;
            println!("{place} FAILED ({status})\n{}", String::from_utf8_lossy(&[stdout, stderr].concat()));
        }
    }

    match failed {
        0 => Ok(()),
        _ => Err(format!("{failed} of the programs failed: see their output above").into()),
    }
}
