//! Simulated time, processes and connections for tests that are plain functions.
//!
//! Each test has its own thread, and therefore its own world. The nodes run only while the test calls [`pass`] or
//! [`Process::block_on`].

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::future::poll_fn;
use std::io;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use tokio::runtime::{Builder, Runtime};
use tower::{BoxError, ServiceExt};
use trivet_base::runtime::simulation::{self, DiskPace, Scope, Settings};
use trivet_base::runtime::{Clock, Instant, sleep};
use trivet_node::{Node, PeerService};
use trivet_wire::channel::{Simulated, dial_with};

const SETTINGS: Settings = Settings { seed: 1, wall_ms: 1_800_000_000_000, put_off_per_mille: 50 };
/// Minimum duration of a call. Without it, a loop that repeats a call would stop the time.
const LATENCY: Duration = Duration::from_millis(1);
/// Latencies of the disks. They let a crash fall between a write and its sync.
const DISK_PACE: DiskPace = DiskPace { write: Duration::ZERO, sync: LATENCY, work: Duration::ZERO };

thread_local! {
    static RUNTIME: &'static Runtime = {
        let runtime = Builder::new_current_thread().enable_time().start_paused(true).build();
        Box::leak(Box::new(runtime.expect("a runtime")))
    };
    static SERVERS: RefCell<BTreeMap<String, Simulated>> = RefCell::default();
    static LAST_PORT: Cell<u16> = const { Cell::new(7_400) };
}

/// Starts the simulation of this thread, unless it runs already. It ends with the thread.
pub(super) fn enter() {
    if simulation::active() {
        return;
    }

    // The thread stays in the context of the runtime, so that the test also reads simulated time between its calls.
    std::mem::forget(RUNTIME.with(|&runtime| runtime.enter()));
    std::mem::forget(simulation::enter(SETTINGS));
    dial_with(Some(Rc::new(|address: &str| Box::pin(dial(address.to_owned())))));
}

/// The simulated time.
pub(super) fn now() -> Instant {
    Clock::system().now()
}

/// Lets the nodes run for this long.
pub(super) fn pass(duration: Duration) {
    RUNTIME.with(|runtime| runtime.block_on(sleep(duration)));
}

/// An address that no other node of this test has.
pub(super) fn free_address() -> String {
    LAST_PORT.set(LAST_PORT.get() + 1);
    format!("127.0.0.1:{}", LAST_PORT.get())
}

async fn dial(address: String) -> Result<Simulated, BoxError> {
    sleep(LATENCY).await;
    let server = SERVERS.with_borrow(|servers| servers.get(&address).cloned());
    server.ok_or_else(|| io::Error::from(io::ErrorKind::ConnectionRefused).into())
}

/// The process of a node.
pub(super) struct Process {
    scope: Scope,
    address: String,
}

impl Process {
    pub(super) fn start(address: String) -> Process {
        let scope = Scope::start();
        scope.set_pace(DISK_PACE);
        Process { scope, address }
    }

    /// Runs a future as a part of this process.
    pub(super) fn block_on<T>(&self, future: impl Future<Output = T>) -> T {
        pass(LATENCY);

        let mut future = Box::pin(future);
        let scoped = poll_fn(|context| self.scope.within(|| future.as_mut().poll(context)));
        RUNTIME.with(|runtime| runtime.block_on(scoped))
    }

    /// Serves the requests of a node's peers until the process ends.
    pub(super) fn serve(&self, node: Arc<Node>) {
        let scope = self.scope;
        let service = PeerService::server(node);
        let connection = Simulated::new(tower::service_fn(move |request| {
            let call = service.clone().oneshot(request);
            async move {
                sleep(LATENCY).await;
                let response = scope.spawn(call).await.map_err(|_| io::Error::from(io::ErrorKind::ConnectionReset))?;
                response.map_err(BoxError::from)
            }
        }));

        SERVERS.with_borrow_mut(|servers| servers.insert(self.address.clone(), connection));
    }

    /// Ends the process as `kill -9` does.
    pub(super) fn kill(self) {
        SERVERS.with_borrow_mut(|servers| servers.remove(&self.address));
        self.scope.end();
        // The runtime drops an aborted task only when it runs.
        pass(LATENCY);
    }
}
