//! The task behind the connection to one peer: it sends frames in batches, matches their responses, and reconnects.

use std::collections::HashMap;
use std::sync::atomic::Ordering;
use std::sync::{Arc, Weak};
use std::time::Duration;

use bytes::Bytes;
use parking_lot::Mutex;
use tokio::sync::{mpsc, oneshot};
use tokio_stream::wrappers::ReceiverStream;
use trivet_base::runtime::{Backoff, Clock, Instant, sleep, timeout, yield_now};
use trivet_base::types::{Level, NodeId, Timestamp};
use trivet_raft::TransportError;
use trivet_wire::proto::internal::{Frame, FrameBatch};
use trivet_wire::{Channel, version};

use super::connections::{CONNECT_TIMEOUT, Peers, Sign, endpoint, peer_client, root_cause};
use super::metrics;

/// Maximum number of frames that wait for one peer. If more are sent, the peer is reported to Raft as unreachable, and
/// Raft backs off.
pub(super) const QUEUE_FRAMES_MAX: usize = 16_384;
/// Maximum number of frames in one flush.
const FLUSH_FRAMES_MAX: usize = 1_024;
/// A flush is full at this many bytes of payload.
const FLUSH_BYTES_MAX: usize = 2 << 20;
/// Maximum number of flushes that HTTP/2 has not taken yet. Two keep the connection busy, while further frames collect
/// for the next flush.
const FLUSHES_IN_FLIGHT_MAX: usize = 2;
/// First and largest step of the backoff between attempts to reach a peer that does not respond.
const RECONNECT_WAIT_FIRST: Duration = Duration::from_millis(50);
const RECONNECT_WAIT_MAX: Duration = Duration::from_millis(500);

/// The callers that wait for responses, by the correlation numbers of their frames.
type PendingAnswers = HashMap<u64, oneshot::Sender<Result<Bytes, TransportError>>>;

/// A request frame, with the channel for its response.
pub(super) type QueuedFrame = (Frame, oneshot::Sender<Result<Bytes, TransportError>>);

/// When something was last received from a peer.
pub(super) type LastReceived = Mutex<Option<Instant>>;

/// Maintains one connection: connects when there is a frame to send, and reconnects with increasing waits.
pub(super) async fn maintain_connection(
    peers: Weak<Peers>,
    to: NodeId,
    last_received: Arc<LastReceived>,
    mut queue: mpsc::Receiver<QueuedFrame>,
) {
    let mut backoff = Backoff::new(RECONNECT_WAIT_FIRST, RECONNECT_WAIT_MAX);
    while let Some(first) = queue.recv().await {
        let Some(peers) = peers.upgrade() else { return };
        let why = match connect(&peers, to).await {
            Ok(stream) => {
                backoff.reset();
                exchange_frames(&peers, to, &last_received, stream, first, &mut queue).await;
                ::metrics::counter!(metrics::LINKS_BROKEN).increment(1);
                peers.report_sign(Sign::LinkBroke(to));
                "the connection broke".to_owned()
            }
            Err(why) => {
                fail_unsent(first, &why);
                why
            }
        };
        drop(peers);

        // All requests made while there is no connection fail at once. Raft has its own timing for retries.
        let pause = sleep(backoff.next());
        tokio::pin!(pause);
        loop {
            tokio::select! {
                () = &mut pause => break,
                queued_frame = queue.recv() => match queued_frame {
                    Some(queued_frame) => fail_unsent(queued_frame, &why),
                    None => return,
                },
            }
        }
    }
}

/// Tells the sender of a frame that the peer has not received it.
fn fail_unsent((_, answer): QueuedFrame, why: &str) {
    let _ = answer.send(Err(TransportError::Unreachable(why.to_owned())));
}

/// The two directions of an open connection.
struct FrameStream {
    flushes: mpsc::Sender<FrameBatch>,
    answers: tonic::Streaming<FrameBatch>,
    /// The newest feature level that the peer's build knows.
    known: Level,
}

/// Connects to a peer. After a failure, the next attempt uses the peer's other address, if it has one.
async fn connect(peers: &Peers, to: NodeId) -> Result<FrameStream, String> {
    let address = peers.address(to).ok_or_else(|| format!("{to} has no known address"))?;
    open_stream(peers, to, &address).await.inspect_err(|_| peers.miss(to, &address))
}

async fn open_stream(peers: &Peers, to: NodeId, address: &str) -> Result<FrameStream, String> {
    let endpoint = endpoint(address).map_err(|error| error.message)?;
    let attempt = async {
        let channel =
            Channel::connect_as(&peers.credentials, address, &endpoint).await.map_err(|error| root_cause(&*error))?;
        let (flushes, outgoing) = mpsc::channel(FLUSHES_IN_FLIGHT_MAX);

        // The first flush identifies this node, so that the peer can respond to the call at once.
        let hello = FrameBatch {
            cluster: peers.cluster.load(Ordering::Relaxed),
            from_node: peers.me.0,
            to_node: to.0,
            ..FrameBatch::default()
        };
        let _ = flushes.try_send(hello);

        let response = peer_client(channel)
            .frames(ReceiverStream::new(outgoing))
            .await
            .map_err(|status| status.message().to_owned())?;

        let known = version::stated(response.metadata().as_ref()).map_err(|error| error.message)?.level();
        if known < peers.mark() {
            return Err(format!("{to} does not know {}: restart it with a newer build", peers.mark()));
        }
        Ok(FrameStream { flushes, answers: response.into_inner(), known })
    };

    timeout(2 * CONNECT_TIMEOUT, attempt).await.unwrap_or_else(|| Err(format!("{address} did not answer in time")))
}

/// Exchanges frames over an open connection until it breaks.
async fn exchange_frames(
    peers: &Peers,
    to: NodeId,
    last_received: &LastReceived,
    stream: FrameStream,
    first: QueuedFrame,
    queue: &mut mpsc::Receiver<QueuedFrame>,
) {
    let FrameStream { flushes, mut answers, known } = stream;
    let mut pending: PendingAnswers = HashMap::new();
    let mut next_correlation = 1u64;
    let mut unsent = vec![first];
    let mut last_flush_frames = 0;
    *last_received.lock() = Some(peers.clock.now());

    let frames_sent = ::metrics::counter!(metrics::FRAMES_SENT);
    let flush_frames = ::metrics::histogram!(metrics::FLUSH_FRAMES);
    loop {
        if !unsent.is_empty() {
            // Other groups may be about to send frames that could join this flush, so wait for one turn of the
            // scheduler. That wakes another thread, which is the greater cost on a connection with one sender.
            if last_flush_frames > 1 || !pending.is_empty() {
                yield_now().await;
            }
            let permit = tokio::select! {
                permit = flushes.reserve() => permit,
                answered = answers.message() => {
                    if !take_answers(answered, &mut pending, last_received, &peers.clock) { break }
                    continue;
                }
            };
            let Ok(permit) = permit else { break };

            // The mark is read after the frames, so it is at least as high as it was when they were made.
            fill_flush(&mut unsent, queue);
            let mark = peers.mark();
            if known < mark {
                break;
            }

            let mut frames = Vec::with_capacity(unsent.len());
            for (mut frame, answer) in unsent.drain(..) {
                frame.correlation = next_correlation;
                pending.insert(next_correlation, answer);
                next_correlation += 1;
                frames.push(frame);
            }

            last_flush_frames = frames.len();
            frames_sent.increment(frames.len() as u64);
            flush_frames.record(frames.len() as f64);
            permit.send(FrameBatch {
                cluster: peers.cluster.load(Ordering::Relaxed),
                from_node: peers.me.0,
                to_node: to.0,
                frames,
                seen: peers.clock.newest_seen().0,
                mark: mark.0,
            });
        }

        tokio::select! {
            answered = answers.message() => {
                if !take_answers(answered, &mut pending, last_received, &peers.clock) { break }
            }
            queued_frame = queue.recv() => match queued_frame {
                Some(queued_frame) => unsent.push(queued_frame),
                None => break,
            },
        }
    }

    // Frames that were not sent had no effect. The peer may have received the pending ones.
    for queued_frame in unsent {
        fail_unsent(queued_frame, "the connection broke");
    }
    for (_, answer) in pending {
        let _ = answer.send(Err(TransportError::Closed));
    }
}

/// Adds waiting frames to `unsent` until they fill a flush.
fn fill_flush(unsent: &mut Vec<QueuedFrame>, queue: &mut mpsc::Receiver<QueuedFrame>) {
    let mut bytes: usize = unsent.iter().map(|(frame, _)| frame.payload.len()).sum();
    while unsent.len() < FLUSH_FRAMES_MAX && bytes < FLUSH_BYTES_MAX {
        let Ok(queued_frame) = queue.try_recv() else { break };
        bytes += queued_frame.0.payload.len();
        unsent.push(queued_frame);
    }
}

/// Passes responses to the callers; returns false if the connection is broken.
fn take_answers(
    answered: Result<Option<FrameBatch>, tonic::Status>,
    pending: &mut PendingAnswers,
    last_received: &LastReceived,
    clock: &Clock,
) -> bool {
    let Ok(Some(batch)) = answered else { return false };
    *last_received.lock() = Some(clock.now());
    clock.observe(Timestamp(batch.seen));

    for frame in batch.frames {
        let Some(answer) = pending.remove(&frame.correlation) else { continue };
        let _ = answer.send(match frame.refused {
            Some(why) => Err(TransportError::Refused(why)),
            None => Ok(frame.payload),
        });
    }

    // Callers that gave up leave their entries behind. Remove them occasionally so that they do not accumulate.
    if pending.len() > QUEUE_FRAMES_MAX {
        pending.retain(|_, answer| !answer.is_closed());
    }
    true
}
