//! The application, which writes to the modelled servers.

use std::collections::BTreeMap;
use std::convert::Infallible;
use std::time::Duration;

use trivet_base::runtime::sleep;

use super::LinkPlan;
use super::databases::{Change, Commit, Defect, IDS, MOVING, Order, PLACES, Place, SETTLED, Shared, UNLOGGED, USERS};
use crate::entropy::Random;
use crate::run::Report;

/// Maximum number of rows of a transaction.
const ROWS_MAX: u64 = 5;
/// Of a thousand written rows, this many are bad.
const BAD_PER_MILLE: u64 = 100;
/// Of a thousand transactions, this many follow a cascade.
const CASCADE_PER_MILLE: u64 = 200;
/// The mean time between two truncations.
const TRUNCATE_EVERY: Duration = Duration::from_secs(8);

/// Writes random transactions.
pub struct Application {
    pub databases: Shared,
    pub plan: LinkPlan,
    pub random: Random,
    pub report: Report,
    /// Number of rows written so far.
    pub written: u64,
    /// The id that the last move has left in several tables, with the table that keeps it.
    pub moving: Option<(u64, Place)>,
}

impl Application {
    /// Writes until the future is dropped.
    pub async fn run(&mut self) -> Infallible {
        loop {
            let pause = self.random.span(Duration::ZERO, self.plan.think);
            sleep(pause).await;
            if self.plan.truncates && self.random.span(Duration::ZERO, TRUNCATE_EVERY) < pause {
                let place = *self.random.pick(&PLACES);
                self.commit(place.server, vec![Change::Truncate(place)]);
                self.report.count("source tables truncated");
            }
            if self.plan.cascades && self.random.per_mille(CASCADE_PER_MILLE) {
                self.delete_user();
            }
            self.write();
        }
    }

    /// Deletes the rows of a user by a cascade. The dead letter of a bad row would stay until the next repair.
    fn delete_user(&mut self) {
        let place = *self.random.pick(&PLACES);
        let user = self.random.below(USERS);
        let is_bad_child = |row: Order| row.user == user && row.defect.is_some();
        if !IDS.filter_map(|id| self.databases.lock().newest(place, id)).any(is_bad_child) {
            self.commit(place.server, vec![Change::Cascade(place, user)]);
            self.report.count("cascades");
        }
    }

    /// Changes some rows.
    pub fn write(&mut self) {
        self.end_move();
        if self.plan.moves && self.random.per_mille(250) { self.move_row() } else { self.change_rows() }
    }

    fn good_row(&mut self, place: Place, id: u64) -> Order {
        self.written += 1;
        Order { place, id, user: self.random.below(USERS), w: self.written, defect: None }
    }

    fn any_row(&mut self, place: Place, id: u64) -> Order {
        let defect = *self.random.pick(&[Defect::Undecodable, Defect::NullInKey]);
        Order { defect: self.random.per_mille(BAD_PER_MILLE).then_some(defect), ..self.good_row(place, id) }
    }

    /// Inserts, updates and deletes rows of one server, and changes their primary keys, in one transaction.
    fn change_rows(&mut self) {
        let (server, mut changes) = (*self.random.pick(&[0, 1]), Vec::new());
        let ids: Vec<u64> = SETTLED.filter(|&id| Place::home(id).server == server).collect();
        let rows = ids.iter().filter_map(|&id| Some((id, self.databases.lock().newest(Place::home(id), id)?)));
        let mut rows: BTreeMap<u64, Order> = rows.collect();
        for _ in 0..self.random.within(1, ROWS_MAX) {
            let id = *self.random.pick(&ids);
            let place = Place::home(id);
            let free = ids.iter().find(|&id| Place::home(*id) == place && !rows.contains_key(id));
            let old = rows.remove(&id);
            let new = match (self.random.below(6), old, free) {
                (0, Some(_), _) => None,
                (1, Some(_), Some(&free)) => Some(self.any_row(place, free)),
                _ => Some(self.any_row(place, id)),
            };
            rows.extend(new.map(|new| (new.id, new)));
            changes.push(Change::Row(old, new));
        }
        self.commit(server, changes);
    }

    /// Writes a row into any table, and deletes most of its copies in the other tables, in either order.
    fn move_row(&mut self) {
        let (id, to) = (self.random.within(MOVING.start, MOVING.end - 1), *self.random.pick(&PLACES));
        for place in PLACES {
            let old = self.databases.lock().newest(place, id);
            let new = (place == to && self.random.per_mille(800)).then(|| self.good_row(place, id));
            if new.is_some() || old.is_some() && self.random.per_mille(600) {
                self.commit(place.server, vec![Change::Row(old, new)]);
            }
        }
        self.moving = Some((id, to));
    }

    /// Deletes the remaining copies of the moved row, because a key that stays in two tables stops the link's table.
    pub fn end_move(&mut self) {
        let Some((id, to)) = self.moving.take() else { return };
        for place in PLACES.into_iter().filter(|place| *place != to) {
            let old = self.databases.lock().newest(place, id);
            if old.is_some() {
                self.commit(place.server, vec![Change::Row(old, None)]);
                self.report.count("moves ended late");
            }
        }
    }

    /// Inserts the rows that [`Application::bypass_log`] changes and deletes.
    pub fn insert_unlogged_rows(&mut self) {
        for &id in &UNLOGGED[..2] {
            let row = self.good_row(Place::home(id), id);
            self.commit(row.place.server, vec![Change::Row(None, Some(row))]);
        }
    }

    /// Changes one row, deletes one and inserts one, without the log.
    pub fn bypass_log(&mut self) {
        let [changed, deleted, inserted] = UNLOGGED.map(|id| Some(self.good_row(Place::home(id), id)));
        let changes = [Change::Row(None, changed), Change::Row(deleted, None), Change::Row(None, inserted)];
        self.report.event(format_args!("rows change without the log: {changes:?}"));
        self.databases.lock().apply(&changes, self.report.micros());
    }

    fn commit(&mut self, server: usize, changes: Vec<Change>) {
        let delays = [self.plan.invisible, self.plan.lag].map(|most| self.random.span(Duration::ZERO, most));
        // The extra microsecond orders the commit after the queries of this instant.
        let [earliest, sent_at] = delays.map(|delay| self.report.micros() + 1 + delay.as_micros() as u64);
        let mut databases = self.databases.lock();
        let visible_at = databases.apply(&changes, earliest);
        let rows = SETTLED.filter_map(|id| databases.newest(Place::home(id), id));
        let good = rows.filter(|row| row.place.server == server && row.defect.is_none());
        let settled = good.map(|row| (row.id, row.w)).collect();

        let log = &mut databases.servers[server].log;
        self.report.event(format_args!("db{server} commits {}, visible at {visible_at}: {changes:?}", log.len()));
        log.push(Commit { changes, visible_at, sent_at, settled });
    }
}
