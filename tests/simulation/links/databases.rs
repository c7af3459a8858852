//! A naive model of two database servers. It keeps every state of every row, so it also serves as the oracle.
//!
//! A commit reaches the log at once, and becomes visible later. Commits become visible in any order, unless they change
//! the same row. Times are microseconds of the run.

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::Arc;

use parking_lot::Mutex;
use trivet_link::source::Cursor;

/// The ids of the rows that stay in their table, [`Place::home`].
pub const SETTLED: Range<u64> = 0..16;
/// The ids of the rows that move, and that can be in several tables at once.
pub const MOVING: Range<u64> = 16..20;
/// The ids of the rows that change without the log at the end of a run.
pub const UNLOGGED: [u64; 3] = [20, 21, 22];
/// All ids.
pub const IDS: Range<u64> = 0..23;
/// Number of users.
pub const USERS: u64 = 3;
/// The tables. Each server lacks one of the three names, and both have the second.
pub const PLACES: [Place; 4] = [Place::new(0, 0), Place::new(0, 1), Place::new(1, 1), Place::new(1, 2)];

/// A table of a server.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Place {
    pub server: usize,
    pub table: usize,
}

impl Place {
    pub const fn new(server: usize, table: usize) -> Place {
        Place { server, table }
    }

    /// The table of a row that does not move.
    pub fn home(id: u64) -> Place {
        PLACES[id as usize % PLACES.len()]
    }

    /// The value of `_from`.
    pub fn origin(self) -> String {
        format!("db{}/shop.orders_{}", self.server, self.table)
    }
}

/// Why a row is a dead letter.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Defect {
    Undecodable,
    NullInKey,
}

/// A row of a server.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Order {
    pub place: Place,
    pub id: u64,
    pub user: u64,
    /// The number of the write, so no two rows are equal.
    pub w: u64,
    pub defect: Option<Defect>,
}

/// The key of a row in Trivet.
pub fn key_of(id: u64) -> String {
    format!("eu-{id}")
}

/// A part of a transaction.
#[derive(Clone, Copy, Debug)]
pub enum Change {
    /// A row before and after the change.
    Row(Option<Order>, Option<Order>),
    Truncate(Place),
    /// The deletion of a user, which deletes its rows in one table.
    Cascade(Place, u64),
}

/// A transaction in a log. Its index is its number.
pub struct Commit {
    pub changes: Vec<Change>,
    pub visible_at: u64,
    /// When a reader of the log can receive it.
    pub sent_at: u64,
    /// The write of each good, settled row of the server after this commit, by id.
    pub settled: BTreeMap<u64, u64>,
}

/// One server, without its rows.
#[derive(Default)]
pub struct Server {
    pub log: Vec<Commit>,
    /// The part of the log that runners have confirmed, and cannot read again.
    pub purged: Cursor,
    /// The end of the last outage. Connections from before this time are broken.
    pub down_until: u64,
    /// The log delivers nothing before this time.
    pub stalled_until: u64,
}

/// A state of a row.
struct State {
    visible_at: u64,
    row: Option<Order>,
}

/// Both servers.
#[derive(Default)]
pub struct Databases {
    pub servers: [Server; 2],
    /// The greatest token of a runner that has opened a log. That runner has claimed the table.
    pub token: u64,
    states: BTreeMap<(Place, u64), Vec<State>>,
}

/// The servers, which all parts of the workload share.
pub type Shared = Arc<Mutex<Databases>>;

impl Databases {
    fn states(&self, place: Place, id: u64) -> &[State] {
        self.states.get(&(place, id)).map_or(&[], Vec::as_slice)
    }

    /// The row after all commits.
    pub fn newest(&self, place: Place, id: u64) -> Option<Order> {
        self.states(place, id).last()?.row
    }

    /// The row that a query sees at this time.
    pub fn visible(&self, place: Place, id: u64, at: u64) -> Option<Order> {
        self.states(place, id).iter().rfind(|state| state.visible_at <= at)?.row
    }

    /// The state that was visible at this time, and all later ones. A bad row counts as absent.
    pub fn since(&self, place: Place, id: u64, at: u64) -> Vec<Option<Order>> {
        let later = self.states(place, id).iter().filter(|state| state.visible_at > at).map(|state| state.row);
        let all = [self.visible(place, id, at)].into_iter().chain(later);
        all.map(|row| row.filter(|row| row.defect.is_none())).collect()
    }

    /// When all commits so far are visible.
    pub fn all_visible_at(&self) -> u64 {
        self.states.values().flatten().map(|state| state.visible_at).max().unwrap_or(0)
    }

    /// Changes rows without the log. Returns when the changes are visible, which is not before `earliest`.
    pub fn apply(&mut self, changes: &[Change], earliest: u64) -> u64 {
        let mut rows = Vec::new();
        for change in changes {
            match *change {
                Change::Truncate(place) => rows.extend(IDS.map(|id| (place, id, None))),
                Change::Cascade(place, user) => {
                    let is_child = |&id: &u64| self.newest(place, id).is_some_and(|row| row.user == user);
                    rows.extend(IDS.filter(is_child).map(|id| (place, id, None)));
                }
                Change::Row(old, new) => {
                    let removed = old.filter(|old| new.is_none_or(|new| new.id != old.id));
                    rows.extend(removed.map(|old| (old.place, old.id, None)));
                    rows.extend(new.map(|row| (row.place, row.id, new)));
                }
            }
        }
        let before = rows.iter().filter_map(|&(place, id, _)| self.states(place, id).last());
        let visible_at = before.map(|state| state.visible_at).fold(earliest, u64::max);
        for (place, id, row) in rows {
            self.states.entry((place, id)).or_default().push(State { visible_at, row });
        }
        visible_at
    }
}
