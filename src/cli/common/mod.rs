//! What all commands share: the common options and the connection that they describe (`global`, `identity`), exit codes
//! (`exit`), commands under a lease (`child`, `supervisor`, `signals`), small files (`files`), the checks of dry runs
//! (`limits`), the standard output and error (`output`), and the parsing and formatting of text and times (`text`,
//! `time`, `levels`). `pair` asks for the cluster's role, `replicas` whether it lacks nodes, and `rights` for the
//! caller's rights. `wait` has the options of the commands that wait, and `losses` the check behind `--yes`.
//!
//! This module uses no command, so `backup`, `bench` and the commands of the binary can all use it.

#[macro_use]
pub mod output;

pub mod child;
pub mod exit;
pub mod files;
pub mod global;
#[doc(hidden)]
pub mod golden;
pub mod identity;
pub mod levels;
pub mod limits;
pub mod losses;
pub mod pair;
pub mod replicas;
pub mod rights;
pub mod signals;
pub mod supervisor;
pub mod text;
pub mod time;
pub mod wait;
