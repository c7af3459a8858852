//! Files of rows: protobuf messages, each after its length, compressed with zstd and perhaps encrypted.

use std::io::{Read, Write};

use bytes::Bytes;
use prost::Message;
use trivet_base::runtime::spawn_blocking;
use trivet_base::text;
use trivet_base::types::{Row, Timestamp};
use trivet_wire::proto::v1;

use crate::cipher::{self, PrivateKeys, PublicKey};
use crate::error::{BackupError, Cause, Result};
use crate::manifest::{Backup, FileEntry};
use crate::place::Place;
use crate::seal::checksum;

/// Bytes of rows in a file before it is compressed. A file is kept in memory until it is written.
const FILE_BYTES: usize = 32 << 20;
/// Maximum length of a file, compressed or not. A file ends with the page that fills it, and no page is nearly as long.
const FILE_BYTES_MAX: u64 = 128 << 20;
/// Maximum number of rows in a file. A row takes at least 11 bytes, so a full file has fewer.
const FILE_ROWS_MAX: u64 = 4 << 20;
/// Compression level of zstd. Higher levels take much longer and save little.
const LEVEL: i32 = 3;

/// Rows that will become a file.
pub struct RowFileWriter {
    out: zstd::Encoder<'static, Vec<u8>>,
    buffer: Vec<u8>,
    bytes: usize,
    rows: u64,
}

impl RowFileWriter {
    /// A file without rows.
    pub fn new() -> std::io::Result<RowFileWriter> {
        Ok(RowFileWriter { out: zstd::Encoder::new(Vec::new(), LEVEL)?, buffer: Vec::new(), bytes: 0, rows: 0 })
    }

    /// Appends a row, or a deletion if it has no value.
    pub fn add(&mut self, row: Row) -> std::io::Result<()> {
        let Row { key, timestamp, value, expires_ms } = row;
        self.buffer.clear();
        v1::Row { key, version: timestamp.0, value, expires_ms }.encode_length_delimited(&mut self.buffer)?;
        self.bytes += self.buffer.len();
        self.rows += 1;
        self.out.write_all(&self.buffer)
    }

    /// Whether the file has no rows.
    pub fn is_empty(&self) -> bool {
        self.rows == 0
    }

    /// Whether the file is large enough.
    pub fn is_full(&self) -> bool {
        self.bytes >= FILE_BYTES
    }

    /// Returns the content, encrypted if there are keys, and its entry in the manifest.
    pub fn finish(self, name: String, keys: &[PublicKey]) -> Result<(Vec<u8>, FileEntry)> {
        if self.bytes as u64 > FILE_BYTES_MAX || self.rows > FILE_ROWS_MAX {
            return Err(BackupError::new(
                Cause::Refused,
                "a page of rows is too long for a backup: lower limits.page_bytes_max on the nodes",
            ));
        }
        encode_file(name, self.out.finish()?, self.rows, keys)
    }
}

/// Turns a zstd stream into the content of a file, encrypted if there are keys, and its entry in the manifest.
pub fn encode_file(name: String, compressed: Vec<u8>, rows: u64, keys: &[PublicKey]) -> Result<(Vec<u8>, FileEntry)> {
    let encrypted = !keys.is_empty();
    let content = if encrypted { cipher::encrypt(keys, &compressed)? } else { compressed };
    let bytes = content.len() as u64;
    let sha256 = checksum(&content);
    Ok((content, FileEntry { name, bytes, rows, sha256, encrypted }))
}

/// Reads a file in the folder of a backup, and compares its checksum.
pub async fn read_checked(place: &Place, folder: &str, file: &FileEntry) -> Result<Bytes> {
    let remedy = "restore this file from another copy";
    let stored = match place.read(&format!("{folder}/{}", file.name), file.bytes.min(FILE_BYTES_MAX)).await {
        Err(error) if error.cause == Cause::Damaged => Err(error.advise(format!("; {remedy}"))),
        stored => stored,
    };
    let content = stored?.ok_or_else(|| damaged(place, folder, file, &format!("is missing: {remedy}")))?.content;

    let hashed = content.clone();
    let found = spawn_blocking(move || checksum(&hashed)).await.map_err(BackupError::internal)?;
    if found != file.sha256 {
        return Err(damaged(place, folder, file, &format!("is damaged (its SHA-256 differs): {remedy}")));
    }
    Ok(content)
}

fn damaged(place: &Place, folder: &str, file: &FileEntry, why: &str) -> BackupError {
    BackupError::new(Cause::Damaged, format!("{folder}/{} in {} {why}", file.name, place.shown()))
}

/// Reads the files of backups.
pub struct BackupReader {
    /// Where the backups are.
    pub place: Place,
    /// The keys for encrypted files.
    pub keys: PrivateKeys,
}

impl BackupReader {
    /// Reads a file of rows, and checks it.
    pub async fn rows(&self, backup: &Backup, file: &FileEntry) -> Result<Vec<Row>> {
        let plain = self.bytes(backup, file).await?;
        decode_rows(plain, file, backup.version)
            .map_err(|why| damaged(&self.place, &backup.name, file, &unreadable(why)))
    }

    /// Reads a file and checks it. Returns its content decrypted and decompressed.
    pub async fn bytes(&self, backup: &Backup, file: &FileEntry) -> Result<Bytes> {
        let damaged = |why: String| damaged(&self.place, &backup.name, file, &why);
        let mut content = read_checked(&self.place, &backup.name, file).await?;
        if file.encrypted {
            let subject = format!("{}/{} in {} ", backup.name, file.name, self.place.shown());
            content = self.keys.decrypt(&content).map_err(|error| error.after(subject))?.into();
        }
        decompressed(&content, FILE_BYTES_MAX).map_err(|why| damaged(unreadable(why)))
    }

    /// Checks a file of a backup without reading its rows.
    pub async fn check(&self, backup: &Backup, file: &FileEntry) -> Result<()> {
        read_checked(&self.place, &backup.name, file).await.map(|_| ())
    }
}

fn unreadable(why: String) -> String {
    format!("cannot be read, although its SHA-256 is correct ({why}): restore its folder from another copy")
}

fn decompressed(content: &[u8], bytes_max: u64) -> Result<Bytes, String> {
    let mut plain = Vec::new();
    let read =
        zstd::Decoder::with_buffer(content).and_then(|stream| stream.take(bytes_max + 1).read_to_end(&mut plain));
    if read.map_err(|error| error.to_string())? as u64 > bytes_max {
        return Err(format!("it has more than {bytes_max} bytes when decompressed"));
    }
    Ok(plain.into())
}

/// Decodes the rows of a file. `newest` is the version of its backup.
fn decode_rows(mut rest: Bytes, file: &FileEntry, newest: Timestamp) -> Result<Vec<Row>, String> {
    let mut rows = Vec::new();
    while !rest.is_empty() && (rows.len() as u64) < file.rows.min(FILE_ROWS_MAX) {
        let row = v1::Row::decode_length_delimited(&mut rest).map_err(|error| error.to_string())?;
        let v1::Row { key, version, value, expires_ms } = row;
        // A restore would skip such a row. This also finds damage in a manifest without a checksum.
        if version > newest.0 {
            return Err("it has a row that is newer than the version in the manifest".to_owned());
        }
        rows.push(Row { key, timestamp: Timestamp(version), value, expires_ms });
    }

    if !rest.is_empty() || rows.len() as u64 != file.rows {
        return Err(format!("it does not have exactly {}", text::count(file.rows, "row")));
    }
    Ok(rows)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn decompression_stops_at_its_limit() {
        let compressed = zstd::encode_all(&[0u8; 10_000][..], LEVEL).expect("compressed");
        assert_eq!(decompressed(&compressed, 10_000).map(|plain| plain.len()), Ok(10_000));
        assert!(decompressed(&compressed, 9_999).is_err_and(|why| why.contains("more than 9999 bytes")));
    }

    #[test]
    fn a_file_must_have_the_rows_that_its_manifest_states() {
        let mut writer = RowFileWriter::new().expect("a writer");
        for key in ["a", "b"] {
            writer.add(Row { key: key.into(), timestamp: Timestamp(7), value: None, expires_ms: None }).expect("added");
        }
        let (content, file) = writer.finish("f".to_owned(), &[]).expect("finished");
        let plain = decompressed(&content, FILE_BYTES_MAX).expect("decompressed");
        let read = |rows, version| decode_rows(plain.clone(), &FileEntry { rows, ..file.clone() }, Timestamp(version));
        assert_eq!(read(2, 7).map(|rows| rows.len()), Ok(2));
        assert!(read(1, 7).is_err() && read(3, 7).is_err() && read(2, 6).is_err());
    }
}
