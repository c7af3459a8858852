//! The sink for directories and buckets.
//!
//! ```text
//! records/FIRST-RANDOM.jsonl    one record a line; counts only if a manifest names it
//! manifests/FIRST.json          written afterwards, and only if absent; `next` names the following manifest
//! ```
//!
//! All runners that continue at the same record compete for the name of one manifest, and the losers continue at the
//! winner's position. So the chain of manifests has each record once. Consumers may delete old files, but must keep the
//! newest manifest, because the runner may not have saved its position yet. Without that manifest, the target may
//! have lost data, so the sink continues only with a sweep.

use bytes::Bytes;
use futures::future::BoxFuture;
use object_store::{PutMode, PutPayload};
use ring::digest;
use trivet_base::runtime::{Instant, random_u64, sleep, yield_now};
use trivet_base::types::{LinkCause, hex_bytes};

use super::interface::{Context, Failure, Sent, Sink};
use super::manifest::{FORMAT, Manifest};
use super::store::Store;
use super::transport;
use crate::position::Position;
use crate::record::Record;

/// A file closes after the call with which it reaches this size.
const FILE_BYTES_MAX: u64 = 64 << 20;
/// The sink lets other tasks run whenever it has encoded this many bytes.
const CHUNK_BYTES: usize = 256 << 10;
/// Maximum number of manifests that one listing examines.
const LISTED_MAX: usize = 1_000;

/// Writes the records of a link to files.
pub struct FileSink<S> {
    store: S,
    context: Context,
    /// The number of the first record that no manifest covers.
    first: u64,
    /// The manifest that the next one continues. `None` if the next one begins a sweep.
    last: Option<u64>,
    /// Whether the sink has found that manifest since it was resumed.
    is_checked: bool,
    open: Option<OpenFile>,
    /// The size at which a file closes.
    pub(super) bytes_max: u64,
}

/// A file in memory. It has at least one record.
struct OpenFile {
    chunks: Vec<Bytes>,
    records: u64,
    bytes: u64,
    checksum: digest::Context,
    closes: Instant,
}

impl<S: Store> FileSink<S> {
    /// The sink of a link to this store.
    pub fn new(store: S, context: Context) -> FileSink<S> {
        FileSink { store, context, first: 0, last: None, is_checked: false, open: None, bytes_max: FILE_BYTES_MAX }
    }

    async fn append(&mut self, records: &[Record]) {
        let Context { link, clock, .. } = &self.context;
        let mut chunk = Vec::new();
        for (index, record) in records.iter().enumerate() {
            let file = self.open.get_or_insert_with(|| {
                let checksum = digest::Context::new(&digest::SHA256);
                let closes = clock.now() + link.interval();
                OpenFile { chunks: Vec::new(), records: 0, bytes: 0, checksum, closes }
            });

            record.write_json(&link.from.table, &mut chunk);
            chunk.push(b'\n');
            file.records += 1;
            if chunk.len() >= CHUNK_BYTES || index + 1 == records.len() {
                file.bytes += chunk.len() as u64;
                file.checksum.update(&chunk);
                file.chunks.push(Bytes::copy_from_slice(&chunk));
                chunk.clear();
                yield_now().await;
            }
        }
    }

    /// Fails if the target has lost the end of the chain.
    async fn check_last(&mut self) -> Result<(), Failure> {
        self.store.expect_folder(self.last.is_some());
        if let Some(last) = self.last
            && self.retry(|| self.store.manifest(last)).await.is_none()
        {
            let text = format!(
                "the target has lost {}: put it back, or run `trivet link sweep {}` to send all rows again",
                Manifest::name(last),
                self.context.name
            );
            return Err(Failure::restart(text).because(LinkCause::PositionLost));
        }
        self.is_checked = true;
        Ok(())
    }

    /// Writes a file, and then its manifest.
    async fn publish(&mut self, file: OpenFile, after: &Position) -> Result<(), Failure> {
        let first = self.first;
        let next = after.records;
        if next.checked_sub(first) != Some(file.records) {
            return Err(Failure::restart(format!("{} records do not lead from {first} to {next}", file.records)));
        }

        self.check_last().await?;
        let own = Manifest {
            format: FORMAT,
            link: self.context.name.clone(),
            link_id: self.context.id.to_string(),
            table: self.context.link.from.table.clone(),
            file: format!("records/{first:020}-{:016x}.jsonl", random_u64()),
            first,
            next,
            bytes: file.bytes,
            sha256: hex_bytes::encode(file.checksum.finish().as_ref()),
            position: Position { manifest: None, ..after.clone() },
        };

        // The file comes first, so that no manifest names a missing file.
        let content = PutPayload::from_iter(file.chunks);
        self.retry(|| self.store.put(&own.file, content.clone(), PutMode::Overwrite)).await;
        self.store.expect_folder(true);

        // Creating the manifest commits the file. If another runner was faster, its manifest counts.
        let stored = Manifest::parse(first, &self.retry(|| self.create(&own)).await).map_err(Failure::stop)?;
        if stored.file != own.file {
            // One attempt is enough, because a file without a manifest only takes space.
            let _ = self.store.remove(&own.file).await;
            self.position_of(stored)?;
            return Err(Failure::restart(format!("another runner has written {}", Manifest::name(first))));
        }

        self.first = next;
        self.last = Some(first);
        Ok(())
    }

    /// Writes a manifest if its name is free, and returns the content that the name has now.
    async fn create(&self, manifest: &Manifest) -> Result<Vec<u8>, String> {
        let name = Manifest::name(manifest.first);
        let mut content = serde_json::to_vec(manifest).expect("a manifest is JSON");
        content.push(b'\n');
        if self.store.put(&name, content.clone().into(), PutMode::Create).await? {
            return Ok(content);
        }
        // S3 also reports a conflict with an upload that has not finished, and that may still fail.
        self.store.manifest(manifest.first).await?.ok_or_else(|| format!("another upload blocks {name}"))
    }

    /// The manifest that begins at this record, with its number. If a consumer has deleted it, a later one.
    async fn following(&self, first: u64) -> Result<Option<(u64, Vec<u8>)>, String> {
        if let Some(content) = self.store.manifest(first).await? {
            return Ok(Some((first, content)));
        }
        let Some(later) = self.store.newest(first, LISTED_MAX).await? else { return Ok(None) };
        let content = self.store.manifest(later).await?;
        Ok(Some((later, content.ok_or_else(|| format!("{} is listed, but missing", Manifest::name(later)))?)))
    }

    /// The position in a manifest, which must belong to this link.
    fn position_of(&self, manifest: Manifest) -> Result<Position, Failure> {
        if manifest.link_id != self.context.id.to_string() {
            return Err(Failure::stop(manifest.foreign()));
        }
        Ok(manifest.position)
    }

    /// Repeats a request until it succeeds.
    async fn retry<T, F: Future<Output = Result<T, String>>>(&self, request: impl Fn() -> F) -> T {
        let mut pauses = transport::pauses();
        loop {
            match request().await {
                Ok(answer) => return answer,
                Err(why) => self.context.error.set(why),
            }
            sleep(pauses.next()).await;
        }
    }
}

impl<S: Store> Sink for FileSink<S> {
    fn resume(&mut self, mut position: Position) -> BoxFuture<'_, Result<Position, Failure>> {
        Box::pin(async move {
            self.last = position.manifest;
            loop {
                self.first = position.records;
                let Some((first, content)) = self.retry(|| self.following(self.first)).await else {
                    return Ok(position);
                };
                position = self.position_of(Manifest::parse(first, &content).map_err(Failure::stop)?)?;
                self.last = Some(first);
            }
        })
    }

    fn send<'a>(&'a mut self, records: &'a [Record], after: &'a Position) -> BoxFuture<'a, Result<Sent, Failure>> {
        Box::pin(async move {
            if matches!(records, [Record::SweepBegin(_)]) {
                self.last = None;
            }
            if !self.is_checked {
                self.check_last().await?;
            }

            self.append(records).await;
            let ends_sweep = matches!(records.last(), Some(Record::SweepEnd(_)));
            let now = self.context.clock.now();
            if let Some(file) = self.open.take_if(|it| ends_sweep || it.bytes >= self.bytes_max || now >= it.closes) {
                self.publish(file, after).await?;
            }
            Ok(if self.open.is_some() { Sent::Buffered } else { Sent::Delivered(Vec::new()) })
        })
    }

    fn manifest(&self) -> Option<u64> {
        self.last
    }
}
