//! Prints the warnings about a view. A command can get the same one from its own sample and from several answers.

use std::collections::BTreeSet;

use trivet_client::Client;
use trivet_wire::admin::ViewDetails;

use super::across_links;
use crate::common::text;

/// The warnings that a command has printed.
#[derive(Default)]
pub struct PrintedWarnings(BTreeSet<String>);

impl PrintedWarnings {
    /// Prints those that are new to the standard error.
    pub fn print(&mut self, warnings: &[String]) {
        for warning in warnings {
            if self.0.insert(warning.clone()) {
                eprintln!("warning: {}", text::show(warning.as_bytes()));
            }
        }
    }

    /// Prints the warning about a definition whose tables come through different links.
    pub async fn print_links(&mut self, client: &Client, definition: &str) {
        self.print(across_links::find(client, definition).await.as_slice());
    }

    /// Prints the node's findings that the text of a view's description omits.
    pub fn print_remarks(&mut self, view: &ViewDetails) {
        if let Some(documents) = &view.documents {
            self.print(&documents.remarks);
        }
    }
}
