//! `trivet serve`: runs a node.

use trivet::replicas::DECOMMISSIONED;
use trivet_cli::common::exit::{Ended, Exit, Stop};

/// Runs a node until it receives a signal to stop.
pub fn run(flags: &trivet::server::Flags) -> Ended {
    // A panic ends the whole process, not only the task that panicked. The other nodes replace a node that is down.
    // They would not replace a node that still runs after a part of it has failed.
    let print_panic = std::panic::take_hook();
    std::panic::set_hook(Box::new(move |panic| {
        print_panic(panic);
        std::process::abort();
    }));
    trivet::server::serve(flags).map_err(|error| {
        let exit = if error.exit_code() == Exit::Usage as u8 { Exit::Usage } else { Exit::Error };
        match error {
            // The operator has asked for this end, so an error code would only confuse.
            trivet::server::Error::Node(end) if end.message == DECOMMISSIONED => Stop { exit, message: end.message },
            error => Stop { exit, message: error.to_string() },
        }
    })?;
    Ok(Exit::Ok)
}
