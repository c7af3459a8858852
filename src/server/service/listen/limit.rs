//! Limits the connections of the gRPC port, and keeps a reserve for other nodes.
//!
//! Only its first call shows whether a connection belongs to a node or to a client. So every connection is accepted,
//! and is *unused* until that call admits it. A node is always admitted, and a client only while the reserve stays
//! free. If the port is full, a new connection replaces the oldest unused one.

use std::collections::BTreeMap;
use std::future::poll_fn;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Weak};
use std::task::{Context, Poll};
use std::time::Duration;

use futures::task::AtomicWaker;
use parking_lot::Mutex;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use trivet_base::runtime;
use trivet_base::types::{Error, Reason, Result};

use crate::service::descriptors;

/// How long a new connection waits for an aborted one to end, before it aborts another one.
const ABORT_TIMEOUT: Duration = Duration::from_millis(50);

/// The limit of one port.
pub struct ConnectionLimit {
    /// A client is admitted only while fewer connections than this are, including those of nodes.
    admitted_max: usize,
    free: Arc<Semaphore>,
    state: Mutex<State>,
}

#[derive(Default)]
struct State {
    next_id: u64,
    admitted: usize,
    /// The connections that are neither admitted nor replaced, oldest first.
    unused: BTreeMap<u64, Weak<ConnectionSlot>>,
}

/// The right of one connection to be open. Dropping it frees the slot for another connection.
pub struct ConnectionSlot {
    id: u64,
    limit: Arc<ConnectionLimit>,
    /// Changes only under the lock of the limit's state.
    is_admitted: AtomicBool,
    is_aborted: AtomicBool,
    reader: AtomicWaker,
    _permit: OwnedSemaphorePermit,
}

impl ConnectionLimit {
    /// A limit of `connections_max` open connections.
    pub fn new(connections_max: usize) -> Arc<ConnectionLimit> {
        Arc::new(ConnectionLimit {
            admitted_max: descriptors::for_clients(connections_max),
            free: Arc::new(Semaphore::new(connections_max)),
            state: Mutex::default(),
        })
    }

    /// A slot for a new connection, if one is free.
    pub fn try_acquire(self: &Arc<Self>) -> Option<Arc<ConnectionSlot>> {
        let permit = self.free.clone().try_acquire_owned().ok()?;
        Some(self.new_slot(permit))
    }

    /// A slot for a new connection. If none is free, aborts the oldest unused connection and waits for its end.
    pub async fn acquire(self: &Arc<Self>) -> Arc<ConnectionSlot> {
        loop {
            if let Some(slot) = self.try_acquire() {
                return slot;
            }

            // The lock is released first, because the last reference to a slot takes it when it is dropped.
            let oldest = self.state.lock().unused.pop_first();
            if let Some(slot) = oldest.and_then(|(_, slot)| slot.upgrade()) {
                slot.abort();
            }

            if let Some(permit) = runtime::timeout(ABORT_TIMEOUT, self.free.clone().acquire_owned()).await {
                return self.new_slot(permit.expect("the semaphore is never closed"));
            }
        }
    }

    fn new_slot(self: &Arc<Self>, permit: OwnedSemaphorePermit) -> Arc<ConnectionSlot> {
        let mut state = self.state.lock();
        let id = state.next_id;
        state.next_id += 1;

        let slot = Arc::new(ConnectionSlot {
            id,
            limit: self.clone(),
            is_admitted: false.into(),
            is_aborted: false.into(),
            reader: AtomicWaker::new(),
            _permit: permit,
        });
        state.unused.insert(id, Arc::downgrade(&slot));
        slot
    }
}

impl ConnectionSlot {
    /// Admits the connection for a call of a node or of a client. An admitted connection is never replaced.
    ///
    /// Errors: `NOT_READY`, so that the caller tries another node.
    pub fn admit(&self, is_of_node: bool) -> Result<()> {
        if self.is_admitted.load(Ordering::Relaxed) {
            return Ok(());
        }

        let mut state = self.limit.state.lock();
        // Another call on this connection may have been faster.
        if self.is_admitted.load(Ordering::Relaxed) {
            return Ok(());
        }

        let is_within_limit = is_of_node || state.admitted < self.limit.admitted_max;
        let is_replaced = !state.unused.contains_key(&self.id);
        if !is_within_limit || is_replaced {
            let text = format!(
                "this node has reached its limit of {} connections: close idle clients, or use another node",
                self.limit.admitted_max
            );
            return Err(Error::new(Reason::NotReady, text));
        }

        state.unused.remove(&self.id);
        state.admitted += 1;
        self.is_admitted.store(true, Ordering::Relaxed);
        Ok(())
    }

    /// Tells the task that reads the connection to end it.
    pub fn abort(&self) {
        self.is_aborted.store(true, Ordering::Release);
        self.reader.wake();
    }

    /// Ready once the connection is aborted. Only the task that has polled last is woken.
    pub fn poll_aborted(&self, context: &mut Context<'_>) -> Poll<()> {
        self.reader.register(context.waker());
        // Read the flag after registering the waker, so that an abort in between is not missed.
        if self.is_aborted.load(Ordering::Acquire) { Poll::Ready(()) } else { Poll::Pending }
    }

    /// Ends when the connection is aborted.
    pub async fn aborted(&self) {
        poll_fn(|context| self.poll_aborted(context)).await;
    }
}

impl Drop for ConnectionSlot {
    fn drop(&mut self) {
        let mut state = self.limit.state.lock();
        if *self.is_admitted.get_mut() {
            state.admitted -= 1;
        } else {
            state.unused.remove(&self.id);
        }
    }
}

#[cfg(test)]
mod tests {
    use futures::FutureExt;
    use proptest::prelude::*;

    use super::*;

    /// Connections that leave 32 to clients.
    const CONNECTIONS: usize = 34;
    const CLIENTS: usize = 32;

    #[derive(Clone, Copy, Debug)]
    enum Step {
        Connect,
        Call { connection: usize, is_of_node: bool },
        Close { connection: usize },
    }

    fn step() -> impl Strategy<Value = Step> {
        prop_oneof![
            4 => Just(Step::Connect),
            12 => (0..CONNECTIONS, prop::bool::weighted(0.1))
                .prop_map(|(connection, is_of_node)| Step::Call { connection, is_of_node }),
            1 => (0..CONNECTIONS).prop_map(|connection| Step::Close { connection }),
        ]
    }

    /// Compares the limit with a list of the open connections, oldest first, which says whether each is admitted.
    async fn compare_with_a_list(steps: Vec<Step>) {
        let limit = ConnectionLimit::new(CONNECTIONS);
        let mut open: Vec<(Arc<ConnectionSlot>, bool)> = Vec::new();

        for step in steps {
            match step {
                Step::Connect => {
                    let mut acquiring = Box::pin(limit.acquire());
                    if open.len() == CONNECTIONS {
                        assert!((&mut acquiring).now_or_never().is_none(), "the port is full");
                        let Some(oldest_unused) = open.iter().position(|(_, is_admitted)| !is_admitted) else {
                            continue;
                        };
                        let (replaced, _) = open.remove(oldest_unused);
                        assert!(replaced.aborted().now_or_never().is_some());
                        assert!(replaced.admit(true).is_err(), "a call would be cut off");
                    }
                    open.push((acquiring.await, false));
                }
                Step::Call { connection, is_of_node } if connection < open.len() => {
                    let admitted = open.iter().filter(|(_, is_admitted)| *is_admitted).count();
                    let (slot, is_admitted) = &mut open[connection];
                    *is_admitted |= is_of_node || admitted < CLIENTS;
                    assert_eq!(slot.admit(is_of_node).is_ok(), *is_admitted);
                }
                Step::Close { connection } if connection < open.len() => drop(open.remove(connection)),
                Step::Call { .. } | Step::Close { .. } => {}
            }
            assert!(open.iter().all(|(slot, _)| slot.aborted().now_or_never().is_none()));
        }

        drop(open);
        let state = limit.state.lock();
        assert_eq!((state.admitted, state.unused.len(), limit.free.available_permits()), (0, 0, CONNECTIONS));
    }

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(32))]

        #[test]
        fn clients_leave_the_reserve_and_only_unused_connections_are_replaced(
            steps in prop::collection::vec(step(), 1_000),
        ) {
            let runtime = tokio::runtime::Builder::new_current_thread().enable_time().build().unwrap();
            runtime.block_on(compare_with_a_list(steps));
        }
    }
}
