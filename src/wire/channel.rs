//! A client connection to a server: HTTP/2 over TCP or TLS or, in a simulation, the simulated network.
//!
//! Every gRPC client in Trivet connects through this module. So a simulation can run the same clients and servers over
//! its own network.

use std::cell::RefCell;
use std::future::Future;
use std::io;
use std::net::SocketAddr;
use std::pin::Pin;
use std::rc::Rc;
use std::sync::{Arc, OnceLock};
use std::task::{Context, Poll};

use futures::future::BoxFuture;
use hyper_util::rt::TokioIo;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio_util::either::Either;
use tonic::body::Body;
use tonic::codegen::{Service, StdError, http};
use tonic::transport::Endpoint;
use tower::util::BoxCloneSyncService;
use trivet_base::types::ClusterId;

use super::names::{self, Unresolved};
use super::tls::{AccessToken, Credentials, Distrust, Tls};
use super::version;

pub use super::names::awaits_name_server;

/// A response in flight.
type ResponseFuture = Pin<Box<dyn Future<Output = Result<http::Response<Body>, StdError>> + Send>>;

/// A connection in a simulation.
pub type Simulated = BoxCloneSyncService<http::Request<Body>, http::Response<Body>, StdError>;

/// Opens a connection in a simulation. Like a real connection attempt, it can fail at once or after a timeout.
pub type Dial = dyn Fn(&str) -> Pin<Box<dyn Future<Output = Result<Simulated, StdError>> + Send>>;

thread_local! {
    static DIAL: RefCell<Option<Rc<Dial>>> = const { RefCell::new(None) };
}

/// Makes this thread open all further connections with `dial`. None restores the real network.
pub fn dial_with(dial: Option<Rc<Dial>>) {
    DIAL.with(|cell| *cell.borrow_mut() = dial);
}

/// A connection for [`dial_with`] that speaks HTTP/2 over a stream in memory. It does not reconnect if the stream ends.
#[doc(hidden)]
pub async fn over_stream<S>(endpoint: Endpoint, stream: S) -> Result<Simulated, StdError>
where
    S: AsyncRead + AsyncWrite + Unpin + Send + 'static,
{
    let mut unused = Some(TokioIo::new(stream));
    let connector = tower::service_fn(move |_: http::Uri| {
        std::future::ready(unused.take().ok_or(io::Error::from(io::ErrorKind::ConnectionRefused)))
    });

    let channel = endpoint.connect_with_connector(connector).await?;
    Ok(Simulated::new(tower::ServiceExt::map_err(channel, StdError::from)))
}

/// The header with the id of the cluster that a call is intended for.
pub const CLUSTER_HEADER: &str = "trivet-cluster";
/// The header that marks a connection on which a node forwards calls. It gives no rights.
pub const FORWARDING_HEADER: &str = "trivet-forwarding";

/// The cluster that a caller's requests are intended for. Not set until the caller knows the cluster's id.
pub type Meant = Arc<OnceLock<ClusterId>>;

/// A connection to a server. Clones share it.
#[derive(Clone)]
pub struct Channel {
    transport: Transport,
    meant: Meant,
    token: Option<AccessToken>,
    is_forwarding: bool,
}

#[derive(Clone)]
enum Transport {
    /// Over TCP.
    Tcp(tonic::transport::Channel),
    /// In a simulation, or within a node.
    Simulated(Simulated),
}

/// Resolves `host:port`. If the host name stands for several machines, returns one `ip:port` for each address.
/// Otherwise returns `host:port` unchanged.
pub async fn resolve(address: &str) -> io::Result<Vec<String>> {
    let simulated = DIAL.with(|dial| dial.borrow().is_some());
    if simulated || address.parse::<SocketAddr>().is_ok() {
        return Ok(vec![address.to_owned()]);
    }
    Ok(choose_addresses(address, names::resolve(address).await?))
}

/// Decides which addresses to use for `name`, which resolves to `found`. If these seem to belong to one machine,
/// returns only the name.
fn choose_addresses(name: &str, mut found: Vec<SocketAddr>) -> Vec<String> {
    found.sort_unstable();
    found.dedup();

    // One IPv4 and one IPv6 address usually belong to the same machine. Its name is kept, because it stays valid when
    // the addresses change.
    let per_family = |v4: bool| found.iter().filter(|found| found.is_ipv4() == v4).count();
    if per_family(true) <= 1 && per_family(false) <= 1 {
        return vec![name.to_owned()];
    }
    found.into_iter().map(|found| found.to_string()).collect()
}

/// The cause of a failed connection attempt, if it is the node's certificate.
pub fn distrust<'a>(error: &'a (dyn std::error::Error + 'static)) -> Option<&'a Distrust> {
    cause(error)
}

/// Whether a connection attempt has failed because the host name has no address.
pub fn is_unresolved(error: &(dyn std::error::Error + 'static)) -> bool {
    cause::<Unresolved>(error).is_some()
}

/// The content of an I/O error in a chain of errors, if it has this type.
fn cause<'a, E: std::error::Error + 'static>(error: &'a (dyn std::error::Error + 'static)) -> Option<&'a E> {
    std::iter::successors(Some(error), |error| error.source())
        .find_map(|error| error.downcast_ref::<io::Error>()?.get_ref()?.downcast_ref())
}

/// Explains why a connection attempt failed. The text is worded to follow the node's address.
pub fn why_not(error: &(dyn std::error::Error + 'static)) -> String {
    let chain = || std::iter::successors(Some(error), |error| error.source());
    if let Some(distrust) = distrust(error) {
        return distrust.to_string();
    }
    if is_unresolved(error) {
        return "has a name that cannot be resolved".to_owned();
    }

    let kind = chain().find_map(|error| error.downcast_ref::<io::Error>()).map(io::Error::kind);
    match kind {
        Some(io::ErrorKind::ConnectionRefused) => "refuses connections: no node listens there".to_owned(),
        Some(io::ErrorKind::TimedOut) => "does not answer".to_owned(),
        Some(io::ErrorKind::HostUnreachable | io::ErrorKind::NetworkUnreachable) => {
            "is unreachable over the network".to_owned()
        }
        _ => {
            let cause = chain().last().map(ToString::to_string).unwrap_or_default();
            format!("cannot be reached: {cause}")
        }
    }
}

impl Channel {
    /// Connects to `address` (`host:port`) with the settings of `endpoint`, which must be for the same address.
    pub async fn connect(address: &str, endpoint: &Endpoint) -> Result<Channel, StdError> {
        Channel::connect_as(&Credentials::default(), address, endpoint).await
    }

    /// Like [`Channel::connect`], with TLS and a token.
    pub async fn connect_as(
        credentials: &Credentials,
        address: &str,
        endpoint: &Endpoint,
    ) -> Result<Channel, StdError> {
        let dialling = DIAL.with(|dial| dial.borrow().as_ref().map(|dial| dial(address)));
        let transport = match (dialling, credentials.tls.clone()) {
            (Some(dialling), _) => Transport::Simulated(dialling.await?),
            (None, None) if address.parse::<SocketAddr>().is_ok() => Transport::Tcp(endpoint.connect().await?),
            (None, tls) => Transport::Tcp(over_tcp(tls, address.into(), endpoint.clone()).await?),
        };

        let token = credentials.token.clone();
        Ok(Channel { transport, meant: Meant::default(), token, is_forwarding: credentials.is_forwarding })
    }

    /// Returns the same connection for calls to the cluster in `meant`. Nodes of other clusters refuse these calls.
    pub fn meant_for(self, meant: Meant) -> Channel {
        Channel { meant, ..self }
    }
}

fn over_tcp(
    tls: Option<Tls>,
    address: Arc<str>,
    endpoint: Endpoint,
) -> BoxFuture<'static, Result<tonic::transport::Channel, tonic::transport::Error>> {
    let connector = tower::service_fn(move |_: http::Uri| {
        let tls = tls.clone();
        let address = address.clone();
        async move {
            let stream = match tls {
                Some(tls) => tls.connect(&address).await,
                None => names::dial(&address).await.map(Either::Right),
            };
            stream.map(TokioIo::new)
        }
    });
    Box::pin(async move { endpoint.connect_with_connector(connector).await })
}

impl std::fmt::Debug for Channel {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Channel").field("meant", &self.meant).finish_non_exhaustive()
    }
}

impl From<Simulated> for Channel {
    /// A channel to services in this process.
    fn from(services: Simulated) -> Channel {
        Channel {
            transport: Transport::Simulated(services),
            meant: Meant::default(),
            token: None,
            is_forwarding: false,
        }
    }
}

impl Service<http::Request<Body>> for Channel {
    type Response = http::Response<Body>;
    type Error = StdError;
    type Future = ResponseFuture;

    fn poll_ready(&mut self, context: &mut Context<'_>) -> Poll<Result<(), StdError>> {
        match &mut self.transport {
            Transport::Tcp(channel) => channel.poll_ready(context).map_err(StdError::from),
            Transport::Simulated(channel) => channel.poll_ready(context),
        }
    }

    fn call(&mut self, mut request: http::Request<Body>) -> ResponseFuture {
        version::state(request.headers_mut());
        let meant = self.meant.get().and_then(|cluster| http::HeaderValue::from_str(&cluster.to_string()).ok());
        if let Some(meant) = meant {
            request.headers_mut().insert(CLUSTER_HEADER, meant);
        }
        if let Some(token) = &self.token {
            request.headers_mut().insert(http::header::AUTHORIZATION, token.0.clone());
        }
        if self.is_forwarding {
            request.headers_mut().insert(FORWARDING_HEADER, http::HeaderValue::from_static("1"));
        }

        match &mut self.transport {
            Transport::Tcp(channel) => {
                let answering = channel.call(request);
                Box::pin(async move { Ok(answering.await?) })
            }
            Transport::Simulated(channel) => channel.call(request),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// DNS cannot encode an empty label, so the resolver rejects this name without a request to a name server.
    const UNRESOLVABLE: &str = "nowhere..invalid:7401";

    #[tokio::test]
    async fn the_error_of_a_failed_connection_names_the_cause() {
        // The socket reserves its port against other tests, but does not listen.
        let socket = tokio::net::TcpSocket::new_v4().expect("a socket");
        socket.bind(([127, 0, 0, 1], 0).into()).expect("a port");
        let free = socket.local_addr().expect("an address");

        for (address, cause) in [(free.to_string(), "refuses"), (UNRESOLVABLE.to_owned(), "resolved")] {
            let endpoint = Endpoint::from_shared(format!("http://{address}")).expect("an address");
            let Err(error) = Channel::connect(&address, &endpoint).await else { panic!("{address} answers") };
            assert!(why_not(&*error).contains(cause), "{address}: {}", why_not(&*error));
        }
    }

    #[tokio::test]
    async fn a_host_name_of_one_machine_is_not_replaced_by_its_address() {
        for address in ["127.0.0.1:7401", "[::1]:7401", "localhost:7401"] {
            assert_eq!(resolve(address).await.expect("resolved"), [address]);
        }
        assert!(resolve(UNRESOLVABLE).await.is_err());
    }

    #[test]
    fn a_host_name_of_several_machines_is_replaced_by_all_their_addresses() {
        let found = |all: &[&str]| all.iter().map(|address| address.parse().expect("an address")).collect();
        let several = found(&["10.0.0.2:1", "10.0.0.1:1", "10.0.0.2:1", "[fd00::1]:1"]);
        assert_eq!(choose_addresses("nodes:1", several), ["10.0.0.1:1", "10.0.0.2:1", "[fd00::1]:1"]);
        assert_eq!(choose_addresses("one:1", found(&["10.0.0.1:1", "[fd00::1]:1"])), ["one:1"]);
    }
}
