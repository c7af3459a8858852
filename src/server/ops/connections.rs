//! Limits the connections of the HTTP port, and closes the idle ones.
//!
//! At the limit, a new connection replaces the one that has been idle longest. Requests for data may keep only a part of
//! the connections busy. So pools, event streams and machines that have vanished cannot block the probes.

use std::collections::HashMap;
use std::io;
use std::net::{Shutdown, TcpStream};
use std::os::fd::AsFd;
use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::atomic::{AtomicU64, AtomicUsize};
use std::time::Duration;

use axum::body::{Body, HttpBody};
use http_body_util::BodyExt;
use parking_lot::Mutex;
use trivet_base::runtime::{Clock, Guard, Instant};
use trivet_base::types::{Error, Reason, Result};

use crate::service::descriptors;

/// A connection is closed after this long without a request, and a stream after this long without progress. Proxies
/// usually close their idle connections after a minute, so they do not send a request into a closing one.
const IDLE_MAX: Duration = Duration::from_secs(75);

/// The open connections of the HTTP port.
pub(super) struct HttpConnections {
    max: usize,
    clock: Clock,
    opened: Instant,
    next_id: AtomicU64,
    /// Number of requests in progress, with their streams.
    busy: AtomicUsize,
    /// The activity of each connection, and a second handle of its socket. A shutdown through this handle ends the
    /// connection in every state: in the handshake, in a read, and in a blocked write.
    sockets: Mutex<HashMap<u64, (Arc<Activity>, TcpStream)>>,
}

/// The use of one connection.
pub(super) struct Activity {
    all: Arc<HttpConnections>,
    /// The time of the last use, in nanoseconds since the port was opened.
    used: AtomicU64,
    /// Number of requests in progress, and how many of them are sending a stream.
    requests: AtomicUsize,
    streams: AtomicUsize,
}

/// The entry of a connection in [`HttpConnections`]. Dropping it removes the entry.
pub(super) struct ConnectionSlot {
    id: u64,
    activity: Arc<Activity>,
}

/// A request in progress.
pub(super) struct ActiveRequest {
    activity: Arc<Activity>,
    is_stream: bool,
    /// Number of requests that were in progress when this one began.
    others: usize,
}

impl HttpConnections {
    pub(super) fn new(max: usize, clock: Clock) -> Arc<HttpConnections> {
        let opened = clock.now();
        let sockets = Mutex::default();
        Arc::new(HttpConnections { max, clock, opened, next_id: 0.into(), busy: 0.into(), sockets })
    }

    fn now(&self) -> u64 {
        self.clock.now().saturating_duration_since(self.opened).as_nanos() as u64
    }

    pub(super) fn new_activity(self: &Arc<Self>) -> Arc<Activity> {
        Arc::new(Activity { all: self.clone(), used: self.now().into(), requests: 0.into(), streams: 0.into() })
    }

    /// Adds a connection. At the limit, closes another one.
    pub(super) fn enter(self: &Arc<Self>, stream: &impl AsFd) -> io::Result<ConnectionSlot> {
        let socket = stream.as_fd().try_clone_to_owned()?.into();
        let mut sockets = self.sockets.lock();

        // A connection with a request in progress is closed only if all of them have one.
        let importance = |activity: &Activity| (activity.requests.load(Relaxed) > 0, activity.used.load(Relaxed));
        if sockets.len() >= self.max
            && let Some(idlest) = sockets.iter().min_by_key(|(id, (one, _))| (importance(one), **id)).map(|(id, _)| *id)
            && let Some((_, socket)) = sockets.remove(&idlest)
        {
            close(&socket);
        }

        let id = self.next_id.fetch_add(1, Relaxed);
        let activity = self.new_activity();
        sockets.insert(id, (activity.clone(), socket));
        Ok(ConnectionSlot { id, activity })
    }

    /// Closes the connections that are idle, and those whose reader has stalled. A call has its own deadline.
    pub(super) fn close_idle(&self) {
        self.close_unused_since(self.now().saturating_sub(IDLE_MAX.as_nanos() as u64));
    }

    /// Closes every connection, whatever it is doing.
    pub(super) fn close_all(&self) {
        self.sockets.lock().values().for_each(|(_, socket)| close(socket));
    }

    fn close_unused_since(&self, time: u64) {
        for (activity, socket) in self.sockets.lock().values() {
            let has_call = activity.requests.load(Relaxed) > activity.streams.load(Relaxed);
            if !has_call && activity.used.load(Relaxed) < time {
                close(socket);
            }
        }
    }
}

fn close(socket: &TcpStream) {
    // An error means that the connection has just ended.
    let _ = socket.shutdown(Shutdown::Both);
}

impl Activity {
    /// Marks the connection as busy until the result is dropped.
    pub(super) fn begin(self: &Arc<Self>) -> ActiveRequest {
        self.requests.fetch_add(1, Relaxed);
        ActiveRequest { activity: self.clone(), is_stream: false, others: self.all.busy.fetch_add(1, Relaxed) }
    }

    fn touch(&self) {
        self.used.store(self.all.now(), Relaxed);
    }
}

impl ActiveRequest {
    /// Refuses a data request if only the connections reserved for probes are free.
    pub(super) fn check_limit(&self) -> Result<()> {
        let limit = descriptors::for_clients(self.activity.all.max);
        if self.others < limit {
            return Ok(());
        }
        let text = format!("{limit} HTTP requests and streams are open on this node: retry later, or use another node");
        Err(Error::new(Reason::Overloaded, text))
    }

    /// Keeps the connection busy while it sends a body of unknown length.
    pub(super) fn until_end_of(mut self, body: Body) -> Body {
        if body.size_hint().exact().is_some() {
            return body;
        }

        self.is_stream = true;
        self.note_progress();
        self.activity.streams.fetch_add(1, Relaxed);
        Body::new(body.map_frame(move |frame| {
            self.note_progress();
            frame
        }))
    }

    fn note_progress(&self) {
        self.activity.touch();
    }
}

impl Drop for ActiveRequest {
    fn drop(&mut self) {
        self.note_progress();
        self.activity.streams.fetch_sub(self.is_stream.into(), Relaxed);
        self.activity.requests.fetch_sub(1, Relaxed);
        self.activity.all.busy.fetch_sub(1, Relaxed);
    }
}

impl ConnectionSlot {
    pub(super) fn activity(&self) -> Arc<Activity> {
        self.activity.clone()
    }
}

impl Guard for ConnectionSlot {}

impl Drop for ConnectionSlot {
    fn drop(&mut self) {
        self.activity.all.sockets.lock().remove(&self.id);
    }
}

#[cfg(test)]
mod tests {
    use std::convert::Infallible;
    use std::io::Write;
    use std::net::TcpListener;

    use super::*;

    /// Opens a connection, and returns its place and its socket.
    fn connect(all: &Arc<HttpConnections>, listener: &TcpListener) -> (ConnectionSlot, TcpStream) {
        let socket = TcpStream::connect(listener.local_addr().expect("bound")).expect("it listens");
        (all.enter(&socket).expect("a descriptor"), socket)
    }

    fn is_open((_, socket): &(ConnectionSlot, TcpStream)) -> bool {
        { socket }.write_all(b"x").is_ok()
    }

    #[tokio::test(start_paused = true)]
    async fn idle_connections_and_stalled_streams_are_closed_but_calls_are_not() {
        let all = HttpConnections::new(9, Clock::system());
        let listener = TcpListener::bind("127.0.0.1:0").expect("a port");
        let [idle, calling, stalled] = [(); 3].map(|()| connect(&all, &listener));
        let _call = calling.0.activity.begin();
        let endless = Body::from_stream(futures::stream::pending::<Result<String, Infallible>>());
        let _stream = stalled.0.activity.begin().until_end_of(endless);
        all.close_idle();
        assert_eq!([&idle, &calling, &stalled].map(is_open), [true; 3]);
        all.close_unused_since(u64::MAX);
        assert_eq!([&idle, &calling, &stalled].map(is_open), [false, true, false]);
    }

    #[tokio::test(start_paused = true)]
    async fn a_new_connection_replaces_an_idle_one_and_data_leave_a_reserve() {
        let all = HttpConnections::new(3, Clock::system());
        let listener = TcpListener::bind("127.0.0.1:0").expect("a port");
        let [first, second, idle] = [(); 3].map(|()| connect(&all, &listener));
        let calls = [&first, &second].map(|(place, _)| place.activity.begin());
        assert!(calls.iter().all(|call| call.check_limit().is_ok()));
        assert!(idle.0.activity.begin().check_limit().is_err());
        let probe = connect(&all, &listener);
        assert_eq!([&first, &second, &idle, &probe].map(is_open), [true, true, false, true]);
    }
}
