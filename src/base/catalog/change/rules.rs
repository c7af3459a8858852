//! Changes the rules.

use std::collections::BTreeMap;

use super::{Draft, Write};
use crate::catalog::directory::Directory;
use crate::catalog::rows::{RowKey, encode_row};
use crate::types::{Error, Result, Rule};

/// Maximum number of rules. Nodes compare calls with all rules for their table.
pub const RULES_MAX: usize = 256;

/// Maximum size of all rules together, in bytes. Each change sends them to all clients.
const RULES_BYTES_MAX: usize = 256 << 10;

/// Creates or replaces rules, and drops those without a new content. Returns `None` if nothing changes.
///
/// Errors: `INVALID_REQUEST` for a rule that cannot work, for an unknown rule to drop, or if there are too many.
pub fn set_rules(directory: &Directory, rules: &BTreeMap<String, Option<Rule>>) -> Result<Option<Write>> {
    let mut draft = Draft::new(directory);
    let known: BTreeMap<&str, &Rule> = directory.rules().collect();
    let mut number = known.len();
    for (name, rule) in rules {
        let key = RowKey::Rule(name.clone());
        match (known.get(name.as_str()), rule) {
            (Some(_), None) => {
                number -= 1;
                draft.delete(&key);
            }
            (None, None) => {
                return Err(Error::invalid(format!("there is no rule '{name}'; `trivet rule list` shows them")));
            }
            (known, Some(rule)) => {
                rule.check(name)?;
                number += usize::from(known.is_none());
                if known != Some(&rule) {
                    draft.put(&key, rule);
                }
            }
        }
    }

    if number > RULES_MAX {
        return Err(Error::invalid(format!("there can be at most {RULES_MAX} rules: drop some first")));
    }
    let unchanged = known.iter().filter(|(name, _)| !rules.contains_key(**name)).map(|(_, rule)| *rule);
    let bytes: usize = unchanged.chain(rules.values().flatten()).map(|rule| encode_row(rule).len()).sum();
    if bytes > RULES_BYTES_MAX {
        return Err(Error::invalid(format!("all rules together may have {RULES_BYTES_MAX} bytes: shorten the lists")));
    }

    draft.finish_if_changed()
}
