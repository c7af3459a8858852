//! Hints for commands and options that people know from other tools.
//!
//! clap suggests a command with a similar spelling, such as `cert` for `set`. These hints go by the meaning instead.

use std::ffi::OsString;

use clap::error::{ContextKind, ContextValue, ErrorKind};
use clap::{Command, Error};

/// The commands of other tools, their purpose, and the command that does the same here.
pub(super) const FOREIGN_COMMANDS: &[(&[&str], &str, &str)] = &[
    (&["set", "insert"], "set the value of a key", "trivet put TABLE KEY VALUE"),
    (&["ping", "status", "health", "info"], "see whether the cluster is healthy", "trivet cluster status"),
    (&["keys", "select"], "list the keys of a table", "trivet scan TABLE"),
    (&["ttl"], "see when a key expires", "trivet get TABLE KEY -o json"),
    (&["count", "dbsize"], "count the rows of a table", "trivet scan TABLE --count"),
];

/// Replaces the suggestions in an error if the arguments follow the habit of another tool.
pub(super) fn add_hint(mut error: Error, root: Command, arguments: &[OsString]) -> Error {
    let hint = match (error.kind(), error.get(ContextKind::InvalidArg)) {
        (ErrorKind::InvalidSubcommand, _) => hint_for_command(root, arguments),
        (ErrorKind::UnknownArgument, Some(ContextValue::String(option))) if option == "--json" => {
            Some("to print JSON, use '-o json'".to_owned())
        }
        _ => None,
    };

    if let Some(hint) = hint {
        error.remove(ContextKind::SuggestedSubcommand);
        error.remove(ContextKind::SuggestedArg);
        error.insert(ContextKind::Suggested, ContextValue::StyledStrs(vec![hint.into()]));
    }
    error
}

fn hint_for_command(root: Command, arguments: &[OsString]) -> Option<String> {
    // The error does not say at which level the unknown word stands, and `trivet user set` must get no hint.
    let matches = root.allow_external_subcommands(true).try_get_matches_from(arguments).ok()?;
    // Redis and SQL are often typed in capitals.
    let typed = matches.subcommand_name()?.to_lowercase();

    let (_, purpose, command) = FOREIGN_COMMANDS.iter().find(|(names, ..)| names.contains(&typed.as_str()))?;
    Some(format!("to {purpose}, use '{command}'"))
}
