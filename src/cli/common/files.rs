//! Reads and writes secrets.

use std::fs::Permissions;
use std::io::{self, IsTerminal, Write};
use std::os::unix::fs::PermissionsExt;
use std::path::Path;

use super::exit::{Ended, Stop};

/// The mode of a file that only its owner may read.
pub const PRIVATE: u32 = 0o600;
/// The mode of a file that all users may read.
pub const PUBLIC: u32 = 0o644;

/// Reads a file, or the standard input for `-`, without a byte order mark and the last line break.
pub fn read(path: &Path) -> Ended<String> {
    let text = if path.as_os_str() == "-" { io::read_to_string(io::stdin()) } else { std::fs::read_to_string(path) };
    let text = text.map_err(|error| Stop::error(format!("cannot read {}: {error}", path.display())))?;
    Ok(text.trim_start_matches('\u{feff}').trim_end_matches(['\r', '\n']).to_owned())
}

/// Replaces a file in one step, so that no reader sees a part of it. Creates its directory.
pub fn write(path: &Path, text: &str, mode: u32) -> Ended<()> {
    let replace = || {
        let directory = path.parent().unwrap_or(Path::new("."));
        std::fs::create_dir_all(directory)?;
        let mut file = tempfile::Builder::new().permissions(Permissions::from_mode(mode)).tempfile_in(directory)?;
        file.write_all(text.as_bytes())?;
        file.as_file().sync_all()?;
        file.persist(path).map(drop).map_err(io::Error::from)
    };
    replace().map_err(|error| Stop::error(format!("cannot write {}: {error}", path.display())))
}

/// Reads a password from a file, or asks for it.
pub fn password(file: Option<&Path>, prompt: &str) -> Ended<String> {
    match file {
        Some(file) => read(file),
        None if io::stdin().is_terminal() => Ok(rpassword::prompt_password(prompt)?),
        None => Err(Stop::usage("there is no terminal to ask for the password: give --password-file FILE")),
    }
}

/// Reads a new password from a file, or asks for it twice.
pub fn new_password(file: Option<&Path>) -> Ended<String> {
    let first = password(file, "New password: ")?;
    if file.is_none() && password(None, "Again: ")? != first {
        return Err(Stop::usage("the two passwords differ: run the command again"));
    }
    Ok(first)
}
