//! Snapshot transfers. The sender splits the snapshot into files and chunks, adds checksums and limits the rate. The
//! receiver checks the chunks and writes the files into a staging directory.

use std::io::{Read, Write};
use std::path::Path;
use std::time::Duration;

use bytes::Bytes;
use tokio::sync::mpsc;
use tokio_stream::wrappers::ReceiverStream;
use tonic::{Status, Streaming};
use trivet_base::runtime::{Live, random_u64, sleep, spawn, spawn_blocking, timeout};
use trivet_base::types::ShardId;
use trivet_raft::{Cut, Staged, TransportError};
use trivet_wire::proto::internal::snapshot_chunk::Part;
use trivet_wire::proto::internal::{SnapshotChunk, SnapshotData, SnapshotHeader, Vote};
use trivet_wire::{Channel, Credentials};

use super::connections::{endpoint, peer_client};
use super::metrics;

const CHUNK_BYTES: usize = 256 << 10;
/// Maximum number of chunks that are read from disk before the network has taken them.
const CHUNKS_AHEAD_MAX: usize = 4;
/// Default rate limit of one transfer in bytes per second, which leaves bandwidth for everything else.
pub const SNAPSHOT_BYTES_PER_SECOND: u64 = 64 << 20;
/// A transfer is aborted after this long without progress.
const PROGRESS_TIMEOUT: Duration = Duration::from_secs(20);
/// Timeout of the installation, which follows the last chunk and may take longer than one chunk.
const INSTALL_TIMEOUT: Duration = Duration::from_secs(120);
/// Maximum number of files in one snapshot. It only rejects invalid data: at the sender's file size it allows 16 TB.
const FILES_MAX: u32 = 1_000_000;

/// Sends a snapshot with at most `rate` bytes per second; returns the receiver's vote.
pub async fn send(
    credentials: &Credentials,
    address: &str,
    header: SnapshotHeader,
    snapshot: Box<dyn Cut>,
    rate: Live<u64>,
) -> Result<Vote, TransportError> {
    let unreachable = |error: &dyn std::fmt::Display| TransportError::Unreachable(error.to_string());
    let endpoint = endpoint(address).map_err(|error| unreachable(&error.message))?;
    let channel = Channel::connect_as(credentials, address, &endpoint).await.map_err(|error| unreachable(&error))?;

    let (chunks, outgoing) = mpsc::channel(CHUNKS_AHEAD_MAX);
    let sending = spawn(send_chunks(header, snapshot, rate, chunks));
    let _abandon = AbortOnDrop(sending.abort_handle());

    let mut client = peer_client(channel);
    let call = client.snapshot(ReceiverStream::new(outgoing));
    let answered = async {
        tokio::pin!(call);
        // The call ends when the receiver has installed the snapshot or refuses it. If the transfer stalls, `send_chunks` ends
        // with an error.
        tokio::select! {
            answer = &mut call => answer,
            fed = sending => match fed {
                Ok(Ok(())) => timeout(INSTALL_TIMEOUT, call).await
                    .unwrap_or_else(|| Err(Status::deadline_exceeded("the receiver did not finish in time"))),
                Ok(Err(why)) => Err(Status::aborted(why)),
                Err(_) => Err(Status::aborted("the snapshot transfer was aborted")),
            },
        }
    };

    match answered.await {
        Ok(done) => done
            .into_inner()
            .vote
            .ok_or_else(|| TransportError::Refused("the receiver's response contains no vote".to_owned())),
        Err(status) if status.code() == tonic::Code::FailedPrecondition => {
            Err(TransportError::Refused(status.message().to_owned()))
        }
        Err(status) => Err(TransportError::Unreachable(status.message().to_owned())),
    }
}

/// Aborts a task when the value is dropped.
struct AbortOnDrop(tokio::task::AbortHandle);

impl Drop for AbortOnDrop {
    fn drop(&mut self) {
        self.0.abort();
    }
}

/// Sends the header, the files and the end mark. Only one file at a time takes disk space.
async fn send_chunks(
    header: SnapshotHeader,
    snapshot: Box<dyn Cut>,
    rate: Live<u64>,
    chunks: mpsc::Sender<SnapshotChunk>,
) -> Result<(), String> {
    push(&chunks, Part::Header(header)).await?;

    let mut snapshot = Some(snapshot);
    let mut file = 0;
    loop {
        let mut taken = snapshot.take().expect("the cut is put back after each file");
        let (next, back) = spawn_blocking(move || (taken.next_file(), taken))
            .await
            .map_err(|_| "cutting a file was cancelled".to_owned())?;
        snapshot = Some(back);
        let Some(path) = next.map_err(|error| error.to_string())? else { break };

        // Remove the file even if its transfer has failed.
        let sent = send_file(&path, file, &rate, &chunks).await;
        let gone = path.clone();
        let removed = on_disk(move || std::fs::remove_file(gone)).await;
        sent?;
        removed.map_err(|error| format!("cannot remove {}: {error}", path.display()))?;
        file += 1;
    }

    push(&chunks, Part::End(file)).await
}

/// Runs file operations on a thread that may block.
async fn on_disk<T: Send + 'static>(work: impl FnOnce() -> std::io::Result<T> + Send + 'static) -> std::io::Result<T> {
    spawn_blocking(work).await.map_err(std::io::Error::other)?
}

async fn push(chunks: &mpsc::Sender<SnapshotChunk>, part: Part) -> Result<(), String> {
    match timeout(PROGRESS_TIMEOUT, chunks.send(SnapshotChunk { part: Some(part) })).await {
        Some(Ok(())) => Ok(()),
        Some(Err(_)) => Err("the receiver ended the snapshot transfer".to_owned()),
        None => Err("the snapshot transfer made no progress".to_owned()),
    }
}

async fn send_file(
    path: &Path,
    file: u32,
    rate: &Live<u64>,
    chunks: &mpsc::Sender<SnapshotChunk>,
) -> Result<(), String> {
    let failed = |error: std::io::Error| format!("cannot read {}: {error}", path.display());
    let opened = path.to_owned();
    let mut reader = on_disk(move || std::fs::File::open(opened)).await.map_err(failed)?;

    loop {
        let (bytes, back) = on_disk(move || {
            let mut chunk = Vec::with_capacity(CHUNK_BYTES);
            (&mut reader).take(CHUNK_BYTES as u64).read_to_end(&mut chunk)?;
            Ok((Bytes::from(chunk), reader))
        })
        .await
        .map_err(failed)?;
        reader = back;
        let filled = bytes.len();
        if filled == 0 {
            return Ok(());
        }

        let checksum = crc32fast::hash(&bytes);
        push(chunks, Part::Data(SnapshotData { file, bytes, checksum })).await?;
        ::metrics::counter!(metrics::SNAPSHOT_BYTES_SENT).increment(filled as u64);
        sleep(Duration::from_secs_f64(filled as f64 / rate.get().max(1) as f64)).await;
    }
}

/// Receives the next chunk, or returns why there is none.
async fn next(chunks: &mut Streaming<SnapshotChunk>) -> Result<Part, Status> {
    let message = timeout(PROGRESS_TIMEOUT, chunks.message())
        .await
        .ok_or_else(|| Status::deadline_exceeded("the snapshot transfer made no progress"))??;
    message
        .and_then(|chunk| chunk.part)
        .ok_or_else(|| Status::aborted("the snapshot transfer ended before it was complete"))
}

/// Receives the header, which must be the first message of a transfer.
pub async fn receive_header(chunks: &mut Streaming<SnapshotChunk>) -> Result<SnapshotHeader, Status> {
    match next(chunks).await? {
        Part::Header(header) => Ok(header),
        Part::Data(_) | Part::End(_) => {
            Err(Status::invalid_argument("the snapshot transfer does not begin with a header"))
        }
    }
}

/// Writes the received files into a new staging directory.
pub async fn stage(staging: &Path, shard: ShardId, mut chunks: Streaming<SnapshotChunk>) -> Result<Staged, Status> {
    let failed = |error: std::io::Error| Status::internal(format!("cannot stage a snapshot: {error}"));
    let directory = staging.join(format!("in-{shard}-{:016x}", random_u64()));
    let mut staged = on_disk(move || Staged::create(directory)).await.map_err(failed)?;

    let mut open: Option<std::fs::File> = None;
    loop {
        match next(&mut chunks).await? {
            Part::Header(_) => return Err(Status::invalid_argument("the snapshot transfer contains a second header")),
            Part::Data(data) => {
                if crc32fast::hash(&data.bytes) != data.checksum {
                    return Err(Status::data_loss("a chunk of the snapshot does not match its checksum"));
                }

                // A chunk either begins the next file or continues the current one.
                if data.file as usize == staged.files().len() && data.file < FILES_MAX {
                    close(open.take()).await.map_err(failed)?;
                    let path = staged.directory().join(format!("{:06}.sst", data.file));
                    staged.push(path.clone());
                    open = Some(on_disk(move || std::fs::File::create(path)).await.map_err(failed)?);
                } else if data.file as usize + 1 != staged.files().len() {
                    return Err(Status::invalid_argument("the files of the snapshot are out of order"));
                }

                if let Some(mut file) = open.take() {
                    let written = on_disk(move || file.write_all(&data.bytes).map(|()| file)).await;
                    open = Some(written.map_err(failed)?);
                }
            }
            Part::End(count) => {
                close(open.take()).await.map_err(failed)?;
                if count as usize != staged.files().len() {
                    return Err(Status::data_loss("files of the snapshot are missing"));
                }
                return Ok(staged);
            }
        }
    }
}

async fn close(file: Option<std::fs::File>) -> std::io::Result<()> {
    match file {
        Some(file) => on_disk(move || file.sync_all()).await,
        None => Ok(()),
    }
}
