//! The question whether a user may do an action of the application now, and its answer.

use std::net::IpAddr;
use std::time::Duration;

use super::{RateLimit, check_name};
use crate::types::{Error, Result};

/// Maximum length of the key of a check, in bytes.
const KEY_BYTES_MAX: usize = 1_024;

/// An action that a user wants to do. A plain name converts to it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Check {
    /// The action, as rules name it in `match = { action = "login" }`.
    pub action: String,
    /// The address of the end user. `None`: that of the caller.
    pub address: Option<IpAddr>,
    /// What the action concerns, such as a coupon, for limits `per key`.
    pub key: String,
    /// As how many calls the action counts. 0 means 1.
    pub cost: u32,
    /// Answer, but count nothing.
    pub dry_run: bool,
}

impl From<&str> for Check {
    fn from(action: &str) -> Check {
        Check { action: action.to_owned(), ..Check::default() }
    }
}

impl Check {
    /// Checks the name of the action and the length of the key.
    ///
    /// Errors: `INVALID_REQUEST`.
    pub fn validate(&self) -> Result<()> {
        if self.key.len().max(self.action.len()) > KEY_BYTES_MAX {
            return Err(Error::invalid(format!(
                "the key or the action is longer than {KEY_BYTES_MAX} bytes: shorten it"
            )));
        }
        check_name(&self.action, "an action")
    }
}

/// Whether an action is allowed.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Allowance {
    /// Whether the action is allowed.
    pub allowed: bool,
    /// How many more calls the tightest limit allows now. `None` if no limit concerns the action.
    pub remaining: Option<u32>,
    /// If a limit refuses the action: when to ask again. `None` if waiting does not help.
    pub retry_after: Option<Duration>,
    /// The rule that refuses the action, or else the one with the tightest limit.
    pub rule: Option<String>,
    /// The limit of this rule.
    pub limit: Option<RateLimit>,
    /// Whether any rule names the action, even one that is off. If none does, the action is allowed.
    pub known: bool,
}
