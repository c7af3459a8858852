//! JSON files that contain their own checksum.
//!
//! The last field of the object is `checksum`: the SHA-256 of all bytes before the comma that precedes this field. So the
//! file stays plain JSON, and a reader can check fields that it does not know.

use serde::Serialize;
use sha2::{Digest, Sha256};
use trivet_base::text;

use crate::error::{BackupError, Result};

/// The text between the checked bytes and the checksum.
const BEFORE: &[u8] = b",\n  \"checksum\": \"";
/// The text after the checksum.
const AFTER: &[u8] = b"\"\n}";
/// Length of a checksum in hex.
const DIGITS: usize = 64;

/// The state of a file's checksum.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Seal {
    /// The checksum matches the content.
    Correct,
    /// The checksum differs from that of the content.
    Wrong,
    /// The file does not end with a checksum.
    Absent,
}

/// The SHA-256 of these bytes, in hex.
pub fn checksum(content: &[u8]) -> String {
    text::hex(&Sha256::digest(content))
}

/// Encodes a struct as JSON with a checksum.
pub fn encode(object: &impl Serialize) -> Result<Vec<u8>> {
    let json = serde_json::to_vec_pretty(object).map_err(BackupError::internal)?;
    let fields = json.strip_suffix(b"\n}").expect("a struct with fields is encoded as an object of several lines");
    Ok([fields, BEFORE, checksum(fields).as_bytes(), AFTER].concat())
}

/// Checks the checksum of a file.
pub fn check(content: &[u8]) -> Seal {
    let parts = content.trim_ascii_end().strip_suffix(AFTER).and_then(|rest| {
        let (rest, stated) = rest.split_last_chunk::<DIGITS>()?;
        Some((rest.strip_suffix(BEFORE)?, stated))
    });
    match parts {
        None => Seal::Absent,
        Some((fields, stated)) if checksum(fields).as_bytes() == stated => Seal::Correct,
        Some(_) => Seal::Wrong,
    }
}
