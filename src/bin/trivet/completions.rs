//! `trivet completions`: prints a script that completes commands in a shell. `trivet man` writes the manual pages of the
//! package.

use std::path::PathBuf;

use clap::Command;
use clap_complete::Shell;
use trivet_cli::common::exit::{Ended, Exit, Stop};

/// Prints a script that completes commands and options in a shell.
///
/// The Debian package installs these scripts.
#[derive(Clone, Debug, clap::Args)]
#[command(
    after_help = "Examples:\n  source <(trivet completions bash)\n  trivet completions fish > ~/.config/fish/completions/trivet.fish"
)]
pub struct Completions {
    /// bash, zsh, fish, elvish or powershell
    #[arg(value_enum, hide_possible_values = true)]
    shell: Shell,
}

/// Writes a manual page for each command.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "Example:\n  trivet man /usr/share/man/man1")]
pub struct Man {
    /// Directory for the pages; it is created if it is missing
    directory: PathBuf,
}

/// Runs `completions`.
pub fn print(args: &Completions, mut command: Command) -> Ended {
    let mut script = Vec::new();
    clap_complete::generate(args.shell, &mut command, "trivet", &mut script);
    say_text!("{}", String::from_utf8_lossy(&script));
    Ok(Exit::Ok)
}

/// Runs `man`.
pub fn write_manual(args: &Man, command: Command) -> Ended {
    std::fs::create_dir_all(&args.directory)
        .and_then(|()| clap_mangen::generate_to(command, &args.directory))
        .map_err(|error| Stop::error(format!("cannot write to {}: {error}", args.directory.display())))?;
    Ok(Exit::Ok)
}
