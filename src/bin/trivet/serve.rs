//! `trivet serve`: runs a node.

use trivet_cli::common::exit::{Ended, Exit, Stop, abort_on_panic};
use trivet_node::replicas::is_decommissioned;

/// Runs a node until it receives a signal to stop.
pub fn run(flags: &trivet_server::Flags) -> Ended {
    abort_on_panic();
    trivet_server::serve(flags).map_err(|error| {
        let exit = if error.exit_code() == Exit::Usage as u8 { Exit::Usage } else { Exit::Error };
        match error {
            // The operator has asked for this end, so an error code would only confuse.
            trivet_server::Error::Node(end) if is_decommissioned(&end) => Stop { exit, message: end.message },
            error => Stop { exit, message: error.to_string() },
        }
    })?;
    Ok(Exit::Ok)
}
