//! Reads the files that commands need whole, and writes secrets and users' data.

use std::fs::{File, OpenOptions, Permissions};
use std::io::{self, IsTerminal, Read};
use std::os::unix::fs::{MetadataExt, OpenOptionsExt, PermissionsExt};
use std::path::Path;

use rustix::fs::Mode;
use rustix::process::umask;
use trivet_base::runtime::files::{Survives, replace_file_through};

use super::exit::{Ended, Stop};

/// The mode of a file that only its owner may read.
pub const PRIVATE: u32 = 0o600;
/// The mode of a file that all users may read.
pub const PUBLIC: u32 = 0o644;
/// The bit of a mode that lets the group read.
const GROUP_READS: u32 = 0o040;
/// The bits of a mode that concern other users than the owner.
const OTHERS_USE: u32 = 0o077;
/// Longest file with a password, a token, a key or certificates.
const SECRET_BYTES_MAX: usize = 1 << 20;

/// Reads a file, or the standard input for `-`. Refuses more than `bytes_max` bytes without reading the rest.
pub fn read_bytes(path: &Path, bytes_max: usize) -> Ended<Vec<u8>> {
    let mut bytes = Vec::new();
    let limit = (bytes_max as u64).saturating_add(1);
    let read = if path.as_os_str() == "-" {
        io::stdin().lock().take(limit).read_to_end(&mut bytes)
    } else {
        File::open(path).and_then(|file| file.take(limit).read_to_end(&mut bytes))
    };
    read.map_err(|error| Stop::error(format!("cannot read {}: {error}", name(path))))?;

    if bytes.len() > bytes_max {
        return Err(Stop::error(format!("{} is too long: this command reads at most {bytes_max} bytes", name(path))));
    }
    Ok(bytes)
}

/// Like [`read_bytes`], for text. The text is UTF-8, unless a byte-order mark says UTF-16. The mark is removed.
pub fn read_text(path: &Path, bytes_max: usize) -> Ended<String> {
    let bytes = read_bytes(path, bytes_max)?;
    let (encoding, mark) = encoding_rs::Encoding::for_bom(&bytes).unwrap_or((encoding_rs::UTF_8, 0));
    let text = encoding.decode_without_bom_handling_and_without_replacement(&bytes[mark..]);
    let not_text = || Stop::error(format!("{} is not valid {}: save it as UTF-8", name(path), encoding.name()));
    Ok(text.ok_or_else(not_text)?.into_owned())
}

/// Reads a secret with [`read_text`], without the last line break.
pub fn read(path: &Path) -> Ended<String> {
    Ok(read_text(path, SECRET_BYTES_MAX)?.trim_end_matches(['\r', '\n']).to_owned())
}

fn name(path: &Path) -> String {
    if path.as_os_str() == "-" { "the standard input".to_owned() } else { path.display().to_string() }
}

/// Replaces a file in one step, so that no reader sees a part of it. Creates its directory. A replaced file keeps
/// its owner, its group, and the right of the group to read it.
pub fn write(path: &Path, text: &str, mode: u32) -> Ended<()> {
    let replace = || {
        let directory = path.parent().unwrap_or(Path::new("."));
        std::fs::create_dir_all(directory)?;
        let file = tempfile::Builder::new().permissions(Permissions::from_mode(mode)).tempfile_in(directory)?;

        // Only root may give a file away. It does so when it renews the key of a node.
        if let Ok(old) = std::fs::metadata(path)
            && std::os::unix::fs::fchown(file.as_file(), Some(old.uid()), Some(old.gid())).is_ok()
        {
            file.as_file().set_permissions(Permissions::from_mode(mode | (old.mode() & GROUP_READS)))?;
        }

        replace_file_through(file.as_file(), file.path(), path, text.as_bytes(), Survives::PowerLoss)
    };
    replace().map_err(|error| Stop::error(format!("cannot write {}: {error}", path.display())))
}

/// Opens a file for users' data. Only its owner may read it, also if it existed. Devices and pipes keep their mode.
pub fn open_private(path: &Path, options: &mut OpenOptions) -> io::Result<File> {
    let file = options.mode(PRIVATE).open(path)?;
    let metadata = file.metadata()?;
    if metadata.is_file() && metadata.mode() & OTHERS_USE != 0 {
        let refused =
            |error| io::Error::other(format!("its mode cannot be made private ({error}): choose another path"));
        file.set_permissions(Permissions::from_mode(PRIVATE)).map_err(refused)?;
    }
    Ok(file)
}

/// Makes the files and folders that this process creates private. A mask that already excludes other users stays, so an
/// operator can still let the group read.
pub fn create_private_from_now_on() {
    let old = umask(Mode::RWXG | Mode::RWXO);
    if old.contains(Mode::RWXO) {
        umask(old);
    }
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn files_are_read_up_to_a_limit_and_text_loses_its_byte_order_mark() {
        let file = tempfile::NamedTempFile::new().expect("a file");
        let text_of = |bytes: &[u8]| {
            std::fs::write(file.path(), bytes).expect("written");
            read_text(file.path(), 6).map_err(|stop| stop.message)
        };
        for bytes in [&b"{}"[..], b"\xef\xbb\xbf{}", b"\xff\xfe{\0}\0", b"\xfe\xff\0{\0}"] {
            assert_eq!(text_of(bytes).as_deref(), Ok("{}"));
        }
        assert!(text_of(b"\xe4").is_err_and(|error| error.contains("not valid UTF-8")));
        assert!(text_of(b"1234567").is_err_and(|error| error.contains("at most 6 bytes")));
        assert!(read_bytes(Path::new("/dev/zero"), 6).is_err(), "an endless file");
    }
}
