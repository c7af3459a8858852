//! Opens the connection, keeps one pipelined stream on it, and reopens it after a break.
//!
//! Each connection has two tasks. The first task connects, opens the stream and delivers answers until the stream ends.
//! Then it pauses and starts again. The second task fails overdue calls. If the stream breaks, new calls wait for the
//! first attempt to reconnect. If that attempt fails, calls fail at once until the node is connected again.

use std::sync::Arc;
use std::time::Duration;

use tokio::sync::watch;
use tokio_util::sync::CancellationToken;
use tonic::Streaming;
use tonic::transport::Endpoint;
use trivet_base::runtime::{self, Backoff, Clock, Instant};
use trivet_base::types::{Error, Reason, Result};
use trivet_wire::channel::{Meant, awaits_name_server, distrust, why_not};
use trivet_wire::proto::v1;
use trivet_wire::proto::v1::kv_client::KvClient;
use trivet_wire::{Channel, Credentials, RESPONSE_BYTES_MAX, error_of_status};

use super::SWEEP;
use super::flight::CallsInFlight;
use crate::metrics;
use crate::routing::known_rules::KnownRules;

/// Longest wait for a connection and its stream. If a node takes longer, the client tries another one.
const CONNECT_MAX: Duration = Duration::from_secs(1);
/// Interval of the HTTP/2 keepalive pings.
const KEEPALIVE_INTERVAL: Duration = Duration::from_secs(1);
/// A connection is closed if a keepalive ping gets no response for this long. It is long enough for a node that is only
/// short of CPU time. Calls to a hung node do not wait for this: they have their own, shorter timeouts.
const KEEPALIVE_TIMEOUT: Duration = Duration::from_secs(2);
/// Flow-control window of a stream: how many bytes the node may send before the client has read them. This is enough
/// for a few pages of a scan.
const STREAM_WINDOW: u32 = 4 << 20;
/// Flow-control window of the whole connection.
const CONNECTION_WINDOW: u32 = 8 << 20;
/// First and longest pause between attempts to connect. A restarted node is reached again within the longest pause.
const PAUSE_FIRST: Duration = Duration::from_millis(20);
const PAUSE_LONGEST: Duration = Duration::from_millis(1_000);
/// After a stream that lasted at least this long, the pauses start again with the shortest.
const GOOD_STREAM: Duration = Duration::from_secs(1);

/// The state that a connection shares with its tasks.
pub(super) struct Transport {
    pub(super) address: Arc<str>,
    pub(super) clock: Clock,
    pub(super) flight: Arc<CallsInFlight>,
    meant: Meant,
    credentials: Credentials,
    /// Receives the rules that the node sends.
    pub(super) rules: Arc<KnownRules>,
    /// The state of the connection. Unary calls use its channel.
    state: watch::Sender<TransportState>,
    closed: CancellationToken,
}

#[derive(Clone)]
enum TransportState {
    Connecting,
    Up(Channel),
    /// The error for calls, and why the last attempt to connect failed.
    Down(Error, ConnectFailure),
}

/// A failed attempt to connect.
#[derive(Clone)]
pub(super) struct ConnectFailure {
    /// Continues a sentence that begins with the node's address, such as "refuses connections …".
    pub(super) why: String,
    pub(super) cause: ConnectCause,
}

#[derive(Clone)]
pub(super) enum ConnectCause {
    /// The node cannot serve now.
    Unreachable,
    /// The node's certificate is invalid. Other nodes may have valid ones.
    Distrusted,
    /// The node refuses the client's identity, as all other nodes will.
    Refused(Error),
}

impl ConnectFailure {
    fn unreachable(why: String) -> ConnectFailure {
        ConnectFailure { why, cause: ConnectCause::Unreachable }
    }

    /// The attempt has timed out.
    fn silent(address: &str) -> ConnectFailure {
        let slow_name = "has a name that cannot be resolved yet: the name server is slow or down";
        ConnectFailure::unreachable(if awaits_name_server(address) { slow_name } else { "does not answer" }.to_owned())
    }
}

impl Transport {
    pub(super) fn new(
        address: Arc<str>,
        clock: Clock,
        meant: Meant,
        credentials: Credentials,
        rules: Arc<KnownRules>,
    ) -> Transport {
        let flight = Arc::new(CallsInFlight::new(address.clone(), &clock));
        let (state, _) = watch::channel(TransportState::Connecting);
        Transport { address, clock, flight, meant, credentials, rules, state, closed: CancellationToken::new() }
    }

    /// Makes unary calls use a channel that needs no tasks.
    pub(super) fn use_channel(&self, channel: Channel) {
        self.state.send_replace(TransportState::Up(channel));
    }

    /// Stops the tasks, and ends the pipelined stream, which would keep the socket open.
    pub(super) fn close(&self) {
        self.closed.cancel();
        self.flight.fail_sent_calls("was closed");
    }

    /// Returns the channel for unary calls. While the connection is being opened, waits at most until `deadline`. Fails
    /// at once if the last attempt to connect failed.
    pub(super) async fn channel(&self, deadline: Instant) -> Result<Channel> {
        let mut state = self.state.subscribe();
        let settled = state.wait_for(|state| !matches!(state, TransportState::Connecting));
        match runtime::timeout_at(deadline, settled).await {
            Some(Ok(state)) => match &*state {
                TransportState::Up(channel) => Ok(channel.clone()),
                TransportState::Down(error, _) => Err(error.clone()),
                TransportState::Connecting => Err(Error::internal("a connection that was ready is being opened again")),
            },
            Some(Err(_)) => Err(Error::internal("the connection was closed while a call waited for it")),
            None => Err(Error::new(
                Reason::DeadlineExceeded,
                format!("could not connect to {} before the deadline", self.address),
            )),
        }
    }

    /// Whether the node is connected now.
    pub(super) fn is_open(&self) -> bool {
        matches!(&*self.state.borrow(), TransportState::Up(_))
    }

    /// Whether the last attempt to connect failed.
    pub(super) fn is_down(&self) -> bool {
        matches!(&*self.state.borrow(), TransportState::Down(..))
    }

    /// The last attempt to connect, if it failed.
    pub(super) fn failure(&self) -> Option<ConnectFailure> {
        match &*self.state.borrow() {
            TransportState::Down(_, failed) => Some(failed.clone()),
            TransportState::Connecting | TransportState::Up(_) => None,
        }
    }

    /// Opens one connection and its stream.
    async fn connect(&self) -> Result<(Channel, Streaming<v1::PipelineResponse>), ConnectFailure> {
        let opened = runtime::timeout(CONNECT_MAX, async {
            let channel = open(&self.address, &self.credentials).await?.meant_for(self.meant.clone());
            let calls = self.flight.open();
            let mut kv = with_response_limit(KvClient::new(channel.clone()));
            match kv.pipeline(calls).await {
                Ok(answers) => Ok((channel, answers.into_inner())),
                Err(status) => Err(match error_of_status(&status, false) {
                    // If a node is refused, its own callers can still use another node.
                    error if error.reason == Reason::Unauthenticated && !self.credentials.is_node() => ConnectFailure {
                        why: format!("refuses this client ({})", error.message),
                        cause: ConnectCause::Refused(error),
                    },
                    error if matches!(error.reason, Reason::NotReady | Reason::WrongCluster) => {
                        ConnectFailure::unreachable(format!("does not serve this client ({})", error.message))
                    }
                    _ => ConnectFailure::unreachable(format!("does not open a stream ({status})")),
                }),
            }
        });

        opened.await.unwrap_or_else(|| Err(ConnectFailure::silent(&self.address)))
    }

    /// Delivers answers until the stream ends, and returns why it ended.
    async fn deliver_answers(&self, mut answers: Streaming<v1::PipelineResponse>) -> String {
        loop {
            match answers.message().await {
                Ok(Some(mut message)) => {
                    if let Some(rules) = message.rules.take() {
                        self.rules.learn(rules.into());
                    }
                    self.rules.learn_evacuated(&message.evacuated);
                    self.flight.deliver(message);
                }
                Ok(None) => return "ended the stream".to_owned(),
                Err(status) => return format!("is no longer connected ({})", status.message()),
            }
        }
    }

    async fn keep_connected(&self) {
        let mut pauses = Backoff::new(PAUSE_FIRST, PAUSE_LONGEST);
        loop {
            match self.connect().await {
                Ok((channel, answers)) => {
                    ::metrics::counter!(metrics::CONNECTED).increment(1);
                    tracing::debug!(address = %self.address, "connected");

                    let since = self.clock.now();
                    self.flight.accept();
                    self.state.send_replace(TransportState::Up(channel));

                    let why = self.deliver_answers(answers).await;
                    ::metrics::counter!(metrics::BROKEN).increment(1);
                    tracing::debug!(address = %self.address, why, "connection lost");
                    self.state.send_replace(TransportState::Connecting);
                    self.flight.fail_sent_calls(&why);

                    if self.clock.now().saturating_duration_since(since) >= GOOD_STREAM {
                        pauses.reset();
                    }
                }
                Err(failed) => {
                    let why = failed.why.clone();
                    ::metrics::counter!(metrics::BROKEN).increment(1);
                    tracing::debug!(address = %self.address, why, "connecting failed");

                    let error = match &failed.cause {
                        ConnectCause::Refused(error) => error.clone(),
                        ConnectCause::Unreachable | ConnectCause::Distrusted => self.flight.unavailable(&why),
                    };
                    self.state.send_replace(TransportState::Down(error.clone(), failed));
                    // The stream may have taken calls before it failed to open.
                    self.flight.fail_sent_calls(&why);
                    self.flight.refuse(error);
                }
            }

            runtime::sleep(pauses.next()).await;
        }
    }

    async fn sweep(&self) {
        loop {
            self.flight.busy.notified().await;
            loop {
                runtime::sleep(SWEEP).await;
                if !self.flight.sweep(self.clock.now()) {
                    break;
                }
            }
        }
    }
}

/// The settings of a connection to this address.
pub(super) fn endpoint(address: &str) -> Result<Endpoint, ConnectFailure> {
    let endpoint = Endpoint::from_shared(format!("http://{address}"))
        .map_err(|error| ConnectFailure::unreachable(format!("has an invalid address: {error}")))?
        .connect_timeout(CONNECT_MAX)
        .tcp_nodelay(true)
        .http2_keep_alive_interval(KEEPALIVE_INTERVAL)
        .keep_alive_timeout(KEEPALIVE_TIMEOUT)
        .keep_alive_while_idle(true)
        .initial_stream_window_size(STREAM_WINDOW)
        .initial_connection_window_size(CONNECTION_WINDOW);
    Ok(endpoint)
}

/// Opens a connection without a stream.
pub(super) async fn open(address: &str, credentials: &Credentials) -> Result<Channel, ConnectFailure> {
    let endpoint = endpoint(address)?;
    Channel::connect_as(credentials, address, &endpoint).await.map_err(|error| match distrust(&*error) {
        Some(_) => ConnectFailure { why: why_not(&*error), cause: ConnectCause::Distrusted },
        None if awaits_name_server(address) => ConnectFailure::silent(address),
        None => ConnectFailure::unreachable(why_not(&*error)),
    })
}

/// Starts the tasks of a connection. They stop when the connection is closed.
pub(super) fn start(transport: &Arc<Transport>) {
    let connecting = transport.clone();
    runtime::spawn(async move {
        connecting.closed.run_until_cancelled(connecting.keep_connected()).await;
    });

    let sweeping = transport.clone();
    runtime::spawn(async move {
        sweeping.closed.run_until_cancelled(sweeping.sweep()).await;
    });
}

/// Allows the client to receive messages up to the size of the largest response.
pub(super) fn with_response_limit(client: KvClient<Channel>) -> KvClient<Channel> {
    client.max_decoding_message_size(RESPONSE_BYTES_MAX)
}
