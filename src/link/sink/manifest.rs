//! The manifest that publishes one file of records.

use serde::{Deserialize, Serialize};

use crate::position::Position;

/// The folder of the manifests.
pub const MANIFESTS: &str = "manifests";
/// The format that this release reads and writes.
pub const FORMAT: u32 = 1;
/// Maximum size of a manifest. Most of it is the cursor.
pub const MANIFEST_BYTES_MAX: usize = 16 << 20;

/// Publishes one file of records, and names the manifest that follows.
#[derive(Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Manifest {
    /// The version of this format: [`FORMAT`].
    pub format: u32,
    /// The name of the link.
    pub link: String,
    /// The id of the link. A later link with the same name has another one.
    pub link_id: String,
    /// The table from which the records come.
    pub table: String,
    /// The file of records, relative to the link's folder.
    pub file: String,
    /// The number of the file's first record.
    pub first: u64,
    /// The number of the first record of the next file.
    pub next: u64,
    /// The size of the file.
    pub bytes: u64,
    /// The checksum of the file, in hexadecimal.
    pub sha256: String,
    /// The position after its last record.
    pub position: Position,
}

impl Manifest {
    /// The name of the manifest whose file begins with this record.
    pub fn name(first: u64) -> String {
        format!("{MANIFESTS}/{first:020}.json")
    }

    /// The inverse of [`Manifest::name`]. `None` for other files.
    pub fn number(name: &str) -> Option<u64> {
        let digits = name.rsplit_once('/')?.1.strip_suffix(".json")?;
        digits.parse().ok().filter(|first| Manifest::name(*first) == name)
    }

    /// Reads the manifest with this number.
    pub fn parse(first: u64, content: &[u8]) -> Result<Manifest, String> {
        let is_sound = |it: &Manifest| {
            it.format == FORMAT && it.first == first && it.next > first && it.next == it.position.records
        };
        serde_json::from_slice(content).ok().filter(is_sound).ok_or_else(|| {
            format!(
                "{} is damaged or comes from a newer release: repair it and resume the link, or create the link with \
                 another `to.path`",
                Manifest::name(first)
            )
        })
    }

    /// The error for a link that finds this manifest of another link.
    pub fn foreign(&self) -> String {
        format!(
            "{} belongs to another link, perhaps a dropped one: move the folder away and resume the link, or drop the \
             link and create it with another `to.path`",
            Manifest::name(self.first)
        )
    }
}
