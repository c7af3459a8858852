//! Resolves host names, and connects to one of their addresses.
//!
//! A lookup may take longer than a connection attempt: glibc waits five seconds for a dead name server. So a lookup
//! outlives the attempt that started it, and later attempts use its result. Each attempt still asks for a new lookup,
//! because a restarted container has a new address.

use std::collections::HashMap;
use std::io;
use std::net::{SocketAddr, ToSocketAddrs};
use std::sync::{Arc, LazyLock};
use std::time::Duration;

use futures::StreamExt;
use futures::stream::FuturesUnordered;
use parking_lot::Mutex;
use tokio::net::TcpStream;
use tokio::sync::watch;
use trivet_base::runtime::{Clock, spawn_blocking, timeout};

/// How long an attempt waits for a lookup before it uses the last addresses of the name.
const LOOKUP_WAIT: Duration = Duration::from_millis(200);
/// Maximum number of remembered names.
const NAMES_MAX: usize = 1_024;
/// If a name resolves to more addresses than this, the rest is ignored.
const ADDRESSES_MAX: usize = 64;
/// How long an address may be silent before the next one is tried beside it.
const NEXT_ADDRESS_AFTER: Duration = Duration::from_millis(250);

static RESOLVER: LazyLock<Resolver> = LazyLock::new(|| Resolver::new(|name| Ok(name.to_socket_addrs()?.collect())));

/// A name has no address.
#[derive(Debug, thiserror::Error)]
#[error("the name cannot be resolved: {0}")]
pub(crate) struct Unresolved(String);

type LookUp = dyn Fn(&str) -> io::Result<Vec<SocketAddr>> + Send + Sync;

/// The results of lookups. At most one lookup runs for each name.
struct Resolver {
    look_up: Arc<LookUp>,
    known: Mutex<HashMap<String, Arc<Mutex<ResolvedName>>>>,
}

#[derive(Default)]
struct ResolvedName {
    /// The result of the last successful lookup.
    addresses: Vec<SocketAddr>,
    /// Why the last lookup failed.
    failure: Option<String>,
    /// Whether the last lookup took longer than [`LOOKUP_WAIT`].
    is_slow: bool,
    /// The last lookup. The channel closes when the lookup ends, or when its runtime discards it.
    lookup: Option<watch::Receiver<()>>,
}

impl ResolvedName {
    fn running(&self) -> Option<watch::Receiver<()>> {
        self.lookup.clone().filter(|lookup| lookup.has_changed().is_ok())
    }
}

impl Resolver {
    fn new(look_up: impl Fn(&str) -> io::Result<Vec<SocketAddr>> + Send + Sync + 'static) -> Resolver {
        Resolver { look_up: Arc::new(look_up), known: Mutex::default() }
    }

    fn entry(&self, name: &str) -> Arc<Mutex<ResolvedName>> {
        let mut known = self.known.lock();
        if known.len() >= NAMES_MAX && !known.contains_key(name) {
            known.clear();
        }
        known.entry(name.to_owned()).or_default().clone()
    }

    fn start(&self, name: &str, entry: Arc<Mutex<ResolvedName>>) -> watch::Receiver<()> {
        let (running, lookup) = watch::channel(());
        let look_up = self.look_up.clone();
        let name = name.to_owned();

        spawn_blocking(move || {
            let clock = Clock::system();
            let began = clock.now();
            let found = look_up(&name);

            let mut entry = entry.lock();
            entry.is_slow = clock.now() - began > LOOKUP_WAIT;
            entry.failure = found.as_ref().err().map(ToString::to_string);
            if let Ok(addresses) = found {
                entry.addresses = addresses.into_iter().take(ADDRESSES_MAX).collect();
            }
            drop(running);
        });
        lookup
    }

    async fn resolve(&self, name: &str) -> io::Result<Vec<SocketAddr>> {
        let entry = self.entry(name);
        let (mut lookup, is_known, is_slow) = {
            let mut locked = entry.lock();
            let lookup = locked.running().unwrap_or_else(|| self.start(name, entry.clone()));
            locked.lookup = Some(lookup.clone());
            (lookup, !locked.addresses.is_empty(), locked.is_slow)
        };

        // Only a name without addresses must wait for its lookup. Others wait briefly, unless the name server is slow.
        if !is_known {
            let _ = lookup.changed().await;
        } else if !is_slow {
            timeout(LOOKUP_WAIT, lookup.changed()).await;
        }

        let locked = entry.lock();
        if locked.addresses.is_empty() {
            let why = locked.failure.clone().unwrap_or_else(|| "it has no address".into());
            return Err(io::Error::other(Unresolved(why)));
        }
        Ok(locked.addresses.clone())
    }

    fn is_pending(&self, name: &str) -> bool {
        let entry = self.known.lock().get(name).cloned();
        entry.is_some_and(|entry| {
            let entry = entry.lock();
            entry.addresses.is_empty() && entry.running().is_some()
        })
    }
}

/// The addresses of `host:port`. There is at least one.
pub(crate) async fn resolve(address: &str) -> io::Result<Vec<SocketAddr>> {
    match address.parse() {
        Ok(address) => Ok(vec![address]),
        Err(_) => RESOLVER.resolve(address).await,
    }
}

/// Whether connections to `host:port` wait for a name server, because no lookup has found an address yet.
pub fn awaits_name_server(address: &str) -> bool {
    RESOLVER.is_pending(address)
}

/// Connects to `host:port`.
pub(crate) async fn dial(address: &str) -> io::Result<TcpStream> {
    let stream = first_to_accept(resolve(address).await?).await?;
    stream.set_nodelay(true).map(|()| stream)
}

/// Tries the addresses in their order. A silent one, such as an IPv6 address without a route, only delays the next.
async fn first_to_accept(addresses: Vec<SocketAddr>) -> io::Result<TcpStream> {
    let mut untried = addresses.into_iter();
    let mut attempts = FuturesUnordered::new();
    let mut failure = io::Error::from(io::ErrorKind::AddrNotAvailable);

    loop {
        attempts.extend(untried.next().map(TcpStream::connect));
        match timeout(NEXT_ADDRESS_AFTER, attempts.next()).await {
            Some(Some(Ok(stream))) => return Ok(stream),
            Some(Some(Err(error))) => failure = error,
            Some(None) => return Err(failure),
            None => {}
        }
    }
}

#[cfg(test)]
mod tests {
    use std::sync::mpsc;

    use super::*;

    fn at(port: u16) -> Vec<SocketAddr> {
        vec![([127, 0, 0, 1], port).into()]
    }

    /// Waits until no lookup of the name runs.
    async fn settle(names: &Resolver) {
        let running = names.entry("db:1").lock().running();
        if let Some(mut lookup) = running {
            let _ = lookup.changed().await;
        }
    }

    #[tokio::test]
    async fn a_slow_or_failing_name_server_does_not_prevent_connections() {
        let (answer, answers) = mpsc::channel();
        let answers = Mutex::new(answers);
        let names = Resolver::new(move |_| answers.lock().recv().map_err(io::Error::other)?);
        for _ in 0..3 {
            assert!(timeout(Duration::from_millis(1), names.resolve("db:1")).await.is_none());
        }
        assert!(names.is_pending("db:1"));
        answer.send(Ok(at(1))).expect("open");
        settle(&names).await;
        assert!(!names.is_pending("db:1"), "the attempts have shared one lookup, which has outlived them");

        assert_eq!(names.resolve("db:1").await.expect("known"), at(1), "the next lookup hangs");
        answer.send(Err(io::Error::other("no answer"))).expect("open");
        settle(&names).await;
        assert_eq!(names.resolve("db:1").await.expect("known"), at(1), "the last lookup has failed");
        answer.send(Ok(at(2))).expect("open");
        settle(&names).await;
        assert_eq!(names.resolve("db:1").await.expect("known"), at(2), "the name has a new address");
    }

    #[tokio::test]
    async fn the_next_address_is_tried_if_one_refuses() {
        let closed = tokio::net::TcpSocket::new_v4().expect("a socket");
        closed.bind(at(0)[0]).expect("a port");
        let open = tokio::net::TcpListener::bind(at(0)[0]).await.expect("a port");
        let [refusing, accepting] = [closed.local_addr(), open.local_addr()].map(|address| address.expect("bound"));
        let stream = first_to_accept(vec![refusing, accepting]).await.expect("connected");
        assert_eq!(stream.peer_addr().expect("connected"), accepting);
        let refused = first_to_accept(vec![refusing]).await.expect_err("closed");
        assert_eq!(refused.kind(), io::ErrorKind::ConnectionRefused);
    }
}
