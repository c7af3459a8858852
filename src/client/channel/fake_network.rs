//! The network between clients and fake nodes: HTTP/2 over streams in memory, so that tests can use simulated time.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::io;
use std::rc::Rc;

use tokio::io::{DuplexStream, copy_bidirectional, duplex};
use tokio::sync::mpsc;
use tokio_stream::wrappers::UnboundedReceiverStream;
use tonic::codegen::StdError;
use trivet_base::runtime::simulation::{self, Scope, Settings};
use trivet_wire::channel::{Simulated, dial_with, over_stream};

use super::transport::endpoint;

const SETTINGS: Settings = Settings { seed: 1, wall_ms: 1_800_000_000_000, put_off_per_mille: 0 };
/// Bytes that a connection buffers in each direction.
const BUFFER_BYTES: usize = 1 << 20;

#[derive(Clone)]
struct Listener {
    process: Scope,
    accepted: mpsc::UnboundedSender<io::Result<DuplexStream>>,
}

thread_local! {
    static LISTENERS: RefCell<BTreeMap<String, Listener>> = RefCell::default();
}

/// Starts a simulated process. The first call starts a simulation, which ends with the thread of the test.
pub(super) fn start_process() -> Scope {
    if !simulation::active() {
        std::mem::forget(simulation::enter(SETTINGS));
        dial_with(Some(Rc::new(|address: &str| Box::pin(dial(address.to_owned())))));
    }
    Scope::start()
}

/// An address at which no process has listened yet.
pub(super) fn free_address() -> String {
    format!("127.0.0.1:{}", LISTENERS.with_borrow(BTreeMap::len) + 1)
}

/// The connections to an address. They stall while the process is paused, and break when it ends.
pub(super) fn listen(address: &str, process: Scope) -> UnboundedReceiverStream<io::Result<DuplexStream>> {
    let (accepted, connections) = mpsc::unbounded_channel();
    LISTENERS.with_borrow_mut(|listeners| listeners.insert(address.to_owned(), Listener { process, accepted }));
    UnboundedReceiverStream::new(connections)
}

/// Sends the new connections to `address` to the listener at `target`, like a load balancer.
pub(crate) fn forward(address: &str, target: &str) {
    LISTENERS.with_borrow_mut(|listeners| listeners.insert(address.to_owned(), listeners[target].clone()));
}

async fn dial(address: String) -> Result<Simulated, StdError> {
    let refused = || io::Error::from(io::ErrorKind::ConnectionRefused);
    let listener = LISTENERS.with_borrow(|listeners| listeners.get(&address).cloned()).ok_or_else(refused)?;

    // The tasks of the gRPC library belong to no process. So a task of the process relays all bytes.
    let (client, mut from_client) = duplex(BUFFER_BYTES);
    let (server, mut to_server) = duplex(BUFFER_BYTES);
    listener.accepted.send(Ok(server)).map_err(|_| refused())?;
    listener.process.spawn(async move { copy_bidirectional(&mut from_client, &mut to_server).await });

    over_stream(endpoint(&address).map_err(|_| refused())?, client).await
}
