//! Files of rows: protobuf messages, each after its length, compressed with zstd and perhaps encrypted.

use std::io::Write;

use bytes::Bytes;
use prost::Message;
use sha2::{Digest, Sha256};
use trivet_base::types::Row;
use trivet_wire::proto::v1;

use super::cipher::{self, PrivateKeys, PublicKey};
use super::manifest::{Backup, File};
use super::place::Place;
use crate::common::exit::{Ended, Exit, Stop};
use crate::common::text;

/// Bytes of rows in a file before it is compressed. A file is kept in memory until it is written.
const FILE_BYTES: usize = 32 << 20;
/// Compression level of zstd. Higher levels take much longer and save little.
const LEVEL: i32 = 3;

/// Rows that will become a file.
pub struct Writer {
    out: zstd::Encoder<'static, Vec<u8>>,
    buffer: Vec<u8>,
    bytes: usize,
    rows: u64,
}

impl Writer {
    /// A file without rows.
    pub fn new() -> std::io::Result<Writer> {
        Ok(Writer { out: zstd::Encoder::new(Vec::new(), LEVEL)?, buffer: Vec::new(), bytes: 0, rows: 0 })
    }

    /// Adds a row.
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
    pub fn finish(self, name: String, keys: &[PublicKey]) -> Ended<(Vec<u8>, File)> {
        let encrypted = !keys.is_empty();
        let plain = self.out.finish()?;
        let content = if encrypted { cipher::encrypt(keys, &plain)? } else { plain };
        let (bytes, sha256) = (content.len() as u64, checksum(&content));
        Ok((content, File { name, bytes, rows: self.rows, sha256, encrypted }))
    }
}

fn checksum(content: &[u8]) -> String {
    text::hex(&Sha256::digest(content))
}

/// Reads the files of backups.
pub struct Reader {
    /// Where the backups are.
    pub place: Place,
    /// The keys for encrypted files.
    pub keys: PrivateKeys,
}

impl Reader {
    /// Reads a file of a backup, and checks it.
    pub async fn rows(&self, backup: &Backup, file: &File) -> Ended<Vec<Row>> {
        let content = self.content(backup, file).await?;
        rows_of(&content, file, &self.keys).map_err(|why| self.damaged(backup, file, &why))
    }

    /// Checks a file of a backup without reading its rows.
    pub async fn check(&self, backup: &Backup, file: &File) -> Ended<()> {
        self.content(backup, file).await.map(|_| ())
    }

    async fn content(&self, backup: &Backup, file: &File) -> Ended<Bytes> {
        let content = self.place.read(&format!("{}/{}", backup.name, file.name)).await?;
        let content = content.ok_or_else(|| self.damaged(backup, file, "is missing"))?;
        if checksum(&content) != file.sha256 {
            let why = "is damaged (its SHA-256 differs): restore this file from another copy";
            return Err(self.damaged(backup, file, why));
        }
        Ok(content)
    }

    fn damaged(&self, backup: &Backup, file: &File, why: &str) -> Stop {
        let message = format!("{}/{} in {} {why}", backup.name, file.name, self.place.shown());
        Stop { exit: Exit::Mismatch, message }
    }
}

fn rows_of(content: &[u8], file: &File, keys: &PrivateKeys) -> Result<Vec<Row>, String> {
    let decrypted = if file.encrypted { Some(keys.decrypt(content)?) } else { None };
    let content = decrypted.as_deref().unwrap_or(content);
    let unreadable = |error: String| format!("cannot be read, although its SHA-256 is correct: {error}");
    let plain = zstd::decode_all(content).map_err(|error| unreadable(error.to_string()))?;
    let mut rest = Bytes::from(plain);
    let mut rows = Vec::new();
    while !rest.is_empty() {
        let row = v1::Row::decode_length_delimited(&mut rest).map_err(|error| unreadable(error.to_string()))?;
        let v1::Row { key, version, value, expires_ms } = row;
        rows.push(Row { key, timestamp: trivet_base::types::Timestamp(version), value, expires_ms });
    }
    if rows.len() as u64 != file.rows {
        return Err(unreadable(format!("it has {}, not {}", text::count(rows.len(), "row"), file.rows)));
    }
    Ok(rows)
}
