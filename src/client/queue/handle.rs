//! The handle of a queue, and the state that its clones share.

use std::collections::HashSet;
use std::net::IpAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use parking_lot::Mutex;
use trivet_base::types::{Class, Error, Result, TABLE_NAME_BYTES_MAX, check_table_name};

use super::head::Floor;
use super::priority::KnownPriorities;
use super::rows::{LANES, Lane};
use super::table::{OwnTable, PREFIX};
use super::waiting::Timetable;
use crate::Client;

/// A handle to one queue. Keep it or clone it: clones share what they have learned, which saves requests.
#[derive(Clone)]
pub struct Queue {
    pub(super) rows: OwnTable,
    /// The floor of each lane, as last seen.
    floors: Arc<[AtomicU64; LANES]>,
    pub(super) timetable: Arc<Timetable>,
    pub(super) known_priorities: Arc<Mutex<KnownPriorities>>,
    /// Whether a take creates a missing queue.
    pub(super) take_creates: bool,
    /// In the handle of a worker: the key and the token of each job whose result it has not reported yet.
    pub(super) held: Arc<Mutex<HashSet<(String, u64)>>>,
}

impl Client {
    /// Returns a handle to a queue. The first put or take creates its table.
    ///
    /// Errors: `INVALID_REQUEST` for an invalid name.
    pub fn queue(&self, name: &str) -> Result<Queue> {
        let table = table_of_queue(name);
        if check_table_name(name).and(check_table_name(&table)).is_err() {
            let longest = TABLE_NAME_BYTES_MAX - PREFIX.len();
            return Err(Error::invalid(format!(
                "a queue's name is 1 to {longest} letters, digits, '_', '-' or '.', and begins with a letter or a digit"
            )));
        }

        Ok(Queue {
            rows: OwnTable::new(self, &table),
            floors: Arc::default(),
            timetable: Arc::new(Timetable::new()),
            known_priorities: Arc::default(),
            take_creates: true,
            held: Arc::default(),
        })
    }

    /// Returns the sorted names of the queues that this client may see.
    pub async fn queues(&self) -> Result<Vec<String>> {
        let tables = self.admin().tables().await?;
        let names = tables.iter().filter_map(|details| queue_of_table(&details.table.name));
        let mut names: Vec<String> = names.map(str::to_owned).collect();
        names.sort();
        Ok(names)
    }
}

/// The name of the table that stores a queue.
pub fn table_of_queue(name: &str) -> String {
    format!("{PREFIX}{name}")
}

/// The name of the queue that a table stores. `None` for other tables.
pub fn queue_of_table(table: &str) -> Option<&str> {
    table.strip_prefix(PREFIX).filter(|name| check_table_name(name).is_ok())
}

impl Queue {
    /// Returns a handle with this timeout for each table operation. One call may need several operations.
    pub fn within(&self, timeout: Duration) -> Queue {
        Queue { rows: self.rows.within(timeout), ..self.clone() }
    }

    /// Returns a handle whose calls have this class and this end user, where given.
    pub fn called_by(&self, class: Option<Class>, user: Option<&str>) -> Queue {
        Queue { rows: self.rows.called_by(class, user), ..self.clone() }
    }

    /// See [`Client::called_from`].
    #[doc(hidden)]
    pub fn called_from(self, address: Option<IpAddr>) -> Queue {
        Queue { rows: self.rows.called_from(address), ..self }
    }

    /// Returns a handle whose calls have the class, the end user and the address of those of a client.
    #[doc(hidden)]
    pub fn called_like(&self, client: &Client) -> Queue {
        self.called_by(client.origin.class, client.origin.user.as_deref()).called_from(client.origin.address)
    }

    /// Returns a handle whose takes do not create the queue. They find no job until a put has created it.
    pub fn existing(&self) -> Queue {
        Queue { take_creates: false, ..self.clone() }
    }

    pub(super) fn now_ms(&self) -> u64 {
        self.rows.clock().wall_ms()
    }

    pub(super) fn floor(&self, lane: Lane) -> Floor {
        Floor(self.floors[lane.0].load(Ordering::Relaxed))
    }

    pub(super) fn learn_floor(&self, lane: Lane, floor: Floor) {
        self.floors[lane.0].store(floor.0, Ordering::Relaxed);
    }
}
