//! The configuration of a node's link runner.

use std::path::PathBuf;

use serde::{Deserialize, Serialize};

/// The link runner that `trivet serve` starts as a child process.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Links {
    /// The file with the connections that links may use; if empty, the node starts no runner.
    pub connections: PathBuf,
    /// The file with the token of the runner. Required with TLS. The node restarts the runner when the file changes.
    pub token_file: PathBuf,
}

impl Links {
    /// Whether the node starts a runner.
    pub(crate) fn is_on(&self) -> bool {
        !self.connections.as_os_str().is_empty()
    }

    pub(super) fn has_token(&self) -> bool {
        !self.token_file.as_os_str().is_empty()
    }

    /// Checks that a runner has a token exactly if its node has TLS.
    pub(crate) fn check_token(&self, has_tls: bool) -> Result<(), &'static str> {
        match (self.is_on(), has_tls, self.has_token()) {
            (true, true, false) => Err("is required with TLS, because the link runner does not use the node's \
                                        certificate: name a file for the output of `trivet token create`"),
            (true, false, true) => Err("needs TLS: set tls.dir too, or remove this setting"),
            _ => Ok(()),
        }
    }

    /// Checks that the files of the runner exist. The node must serve without them, because only a running cluster can
    /// issue the token.
    pub(crate) fn check_files(&self) -> Result<(), String> {
        for (key, path) in [("links.connections", &self.connections), ("links.token_file", &self.token_file)] {
            if self.is_on()
                && !path.as_os_str().is_empty()
                && let Err(error) = path.metadata()
            {
                return Err(format!(
                    "{key}: cannot read {}: {error}: create the file, or correct the setting",
                    path.display()
                ));
            }
        }
        Ok(())
    }
}
