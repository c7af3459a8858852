//! Scans with the index of live keys return the rows of a naive model, and visit few entries.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use bytes::Bytes;
use trivet_base::keyspace::version;
use trivet_base::types::{Epoch, Timestamp};

use super::{dump, encoded, open, table};
use crate::budget::Share;
use crate::mvcc::{
    self, IndexThresholds, IndexedScan, LiveKeys, ScanLimits, ScanPosition, ScanResult, ScanScope, Version,
};
use crate::{Batch, Cursor, Engine, Family, Lookup, Memory, Reader, Result, Tier};

/// The bounds of all keys.
const ALL: (u64, u64) = (0, u64::MAX);

fn key(number: u64) -> Bytes {
    encoded(format!("{number:020}").as_bytes())
}

fn value(at_ms: u64) -> Version {
    Version { timestamp: Timestamp::from_millis(at_ms), value: Some(at_ms.to_string().into()), expires_ms: None }
}

fn deletion(at_ms: u64) -> Version {
    Version { value: None, ..value(at_ms) }
}

fn batch(versions: impl IntoIterator<Item = (u64, Version)>) -> Batch {
    let mut batch = Batch::new();
    for (number, written) in versions {
        batch.put(Family::Data, version::key(&key(number), written.timestamp), written.encode());
    }
    batch
}

fn scan_at(at_ms: u64, reverse: bool, rows_max: usize) -> IndexedScan {
    let position = ScanPosition { scope: ScanScope::default(), at: Timestamp::from_millis(at_ms), now_ms: at_ms };
    IndexedScan { position, reverse, limits: ScanLimits { rows_max, bytes_max: usize::MAX, count_only: false } }
}

/// Reads pages as a shard and its client do, until the scan has all its rows.
fn read(reader: &dyn Reader, mut scan: IndexedScan, (from, to): (u64, u64)) -> ScanResult {
    let mut start = key(from);
    let mut end = key(to);
    let mut all = ScanResult::default();
    loop {
        let page = scan.read_cached(reader, &start, &end).unwrap_or_else(|| scan.read(reader, &start, &end).unwrap());
        scan.limits.rows_max -= page.rows.len();
        all.rows.extend(page.rows);
        all.ran_out_ms = all.ran_out_ms.max(page.ran_out_ms);
        match page.next.filter(|_| scan.limits.rows_max > 0) {
            Some(next) if scan.reverse => end = next,
            Some(next) => start = next,
            None => return all,
        }
    }
}

/// Seeded numbers.
struct Dice(u64);

impl Dice {
    fn below(&mut self, bound: u64) -> u64 {
        self.0 = self.0.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        (self.0 >> 33) % bound
    }
}

/// Reads an engine, and counts the moves of its cursors.
struct Watched {
    engine: Arc<dyn Engine>,
    /// Replaces the index of the engine.
    index: Option<LiveKeys>,
    moves: AtomicU64,
    cursors: AtomicU64,
    /// Runs after the creation of each cursor, with its number.
    after_cursor: Box<dyn Fn(u64) + Send + Sync>,
}

impl Watched {
    fn new(engine: Arc<dyn Engine>) -> Watched {
        Watched { engine, index: None, moves: 0.into(), cursors: 0.into(), after_cursor: Box::new(|_| ()) }
    }

    fn write(&self, versions: impl IntoIterator<Item = (u64, Version)>) {
        self.engine.write(batch(versions)).unwrap();
    }

    fn watch<'a>(&'a self, cursor: Box<dyn Cursor + 'a>) -> Box<dyn Cursor + 'a> {
        (self.after_cursor)(self.cursors.fetch_add(1, Ordering::Relaxed));
        Box::new(CountingCursor { cursor, moves: &self.moves })
    }

    /// Asserts that a scan returns the rows of a snapshot, which has no index, and visits few entries.
    #[track_caller]
    fn assert_cheap(&self, scan: IndexedScan, range: (u64, u64), rows: usize) {
        self.moves.store(0, Ordering::Relaxed);
        let found = read(self, scan, range).rows;
        let moves = self.moves.load(Ordering::Relaxed);

        assert_eq!(found.len(), rows);
        assert_eq!(found, read(&*self.engine.snapshot(), scan, range).rows);
        assert!(moves <= 3 * rows as u64 + 16, "{moves} entries for {rows} rows: {scan:?}");
    }
}

impl Reader for Watched {
    fn get(&self, family: Family, key: &[u8], tier: Tier) -> Result<Lookup<Bytes>> {
        self.engine.get(family, key, tier)
    }

    fn first_version(&self, prefix: &[u8], from: &[u8], tier: Tier) -> Result<Lookup<(Bytes, Bytes)>> {
        self.engine.first_version(prefix, from, tier)
    }

    fn cursor<'a>(&'a self, family: Family, start: &[u8], end: &[u8]) -> Box<dyn Cursor + 'a> {
        self.watch(self.engine.cursor(family, start, end))
    }

    fn cached_cursor<'a>(&'a self, family: Family, start: &[u8], end: &[u8]) -> Option<Box<dyn Cursor + 'a>> {
        Some(self.watch(self.engine.cached_cursor(family, start, end)?))
    }

    fn live_keys(&self) -> Option<&LiveKeys> {
        self.index.as_ref().or(self.engine.live_keys())
    }
}

struct CountingCursor<'a> {
    cursor: Box<dyn Cursor + 'a>,
    moves: &'a AtomicU64,
}

impl CountingCursor<'_> {
    fn moved(&mut self) -> &mut dyn Cursor {
        self.moves.fetch_add(1, Ordering::Relaxed);
        &mut *self.cursor
    }
}

impl Cursor for CountingCursor<'_> {
    fn seek_first(&mut self) {
        self.moved().seek_first();
    }

    fn seek_last(&mut self) {
        self.moved().seek_last();
    }

    fn seek(&mut self, key: &[u8]) {
        self.moved().seek(key);
    }

    fn seek_back(&mut self, key: &[u8]) {
        self.moved().seek_back(key);
    }

    fn next(&mut self) {
        self.moved().next();
    }

    fn previous(&mut self) {
        self.moved().previous();
    }

    fn entry(&self) -> Option<(&[u8], &[u8])> {
        self.cursor.entry()
    }

    fn status(&self) -> Result<()> {
        self.cursor.status()
    }
}

#[test]
fn the_top_ten_stay_cheap_while_their_rows_move_also_at_a_slightly_earlier_version() {
    for reverse in [false, true] {
        let directory = tempfile::tempdir().unwrap();
        let store = Watched::new(open(directory.path()).unwrap());
        let rank = |product: u64, sold: u64| 100 * if reverse { sold } else { 100_000 - sold } + product;
        let mut sold = [0; 30];
        let mut dice = Dice(1);
        store.write((0..30).map(|product| (rank(product, 0), value(1))));

        for now in 2..=6_000 {
            let product = dice.below(30).min(dice.below(30));
            let count = &mut sold[product as usize];
            store.write([(rank(product, *count), deletion(now)), (rank(product, *count + 1), value(now))]);
            *count += 1;

            if now == 500 {
                read(&store, scan_at(now, reverse, 10), ALL);
            } else if now % 3_000 == 0 {
                for at in [now, now - 2] {
                    store.assert_cheap(scan_at(at, reverse, 10), ALL, 10);
                }
            }
        }

        let past = scan_at(700, reverse, 10);
        assert_eq!(read(&store, past, ALL), read(&*store.engine.snapshot(), past, ALL));
        store.assert_cheap(scan_at(6_000, reverse, 10), ALL, 10);
    }
}

#[test]
fn a_work_list_is_cheap_from_the_second_read_after_a_restart_and_while_it_advances() {
    const SHIPPED: u64 = mvcc::SCAN_STEPS_MAX / 2 + 500;
    for reverse in [false, true] {
        let directory = tempfile::tempdir().unwrap();
        let order = |number: u64| if reverse { 100_000 - number } else { number };
        let store = Watched::new(open(directory.path()).unwrap());
        store.write((0..SHIPPED + 500).map(|number| (order(number), value(1))));
        store.write((0..SHIPPED).map(|number| (order(number), deletion(2))));
        drop(store);

        let store = Watched::new(open(directory.path()).unwrap());
        read(&store, scan_at(2, reverse, 20), ALL);
        store.assert_cheap(scan_at(2, reverse, 20), ALL, 20);

        store.moves.store(0, Ordering::Relaxed);
        for step in 0..400 {
            store.write([(order(SHIPPED + step), deletion(3 + step))]);
            assert_eq!(read(&store, scan_at(3 + step, reverse, 20), ALL).rows[0].0, key(order(SHIPPED + step + 1)));
        }
        let mean = store.moves.load(Ordering::Relaxed) / 400;
        assert!(mean <= 3 * 20 + 16, "{mean} entries");
    }
}

#[test]
fn expired_rows_are_skipped_and_reported_until_the_shard_has_no_use_for_them() {
    let directory = tempfile::tempdir().unwrap();
    let store = Watched::new(open(directory.path()).unwrap());
    let lease = |number: u64| Version { expires_ms: (number % 100 != 99).then_some(10 + number), ..value(1) };
    store.write((0..1_000).map(|number| (number, lease(number))));

    let mut unlogged = scan_at(1, false, 20);
    unlogged.position.now_ms = 5_000;
    let mut kept = scan_at(5_000, false, 20);
    kept.position.scope.keeps_expired_after = Some(Timestamp::from_millis(5));

    for scan in [unlogged, scan_at(5_000, true, 20), kept] {
        read(&store, scan, ALL);
        store.assert_cheap(scan, ALL, 10);
        if !scan.reverse {
            let reported = read(&store, scan, (0, 500)).ran_out_ms;
            assert!((Some(508)..=Some(1_008)).contains(&reported), "{reported:?}");
        }
    }
}

#[test]
fn rows_that_expire_after_the_last_write_are_skipped_although_the_index_cannot_list_them() {
    static SHARE: Share = Share::new("test", 16 << 10);
    let index = Some(LiveKeys::within(&SHARE, IndexThresholds::USUAL));
    let store = Watched { index, ..Watched::new(Memory::new().unwrap()) };
    store.write((0..2_000).map(|number| (number, Version { expires_ms: Some(10 + number), ..value(1) })));

    let mut scan = scan_at(1, false, 5);
    scan.position.now_ms = 5_000;
    read(&store, scan, ALL);
    store.assert_cheap(scan, ALL, 0);
    assert_eq!(read(&store, scan, (0, 100)).ran_out_ms.map(|reported| reported >= 109), Some(true));

    // A reader with an earlier clock still gets the rows.
    scan.position.now_ms = 1_000;
    assert_eq!(read(&store, scan, ALL).rows[0].0, key(991));
}

#[test]
fn many_short_lists_fit_into_the_index_once_their_deletions_are_old() {
    const LISTS: u64 = 40;
    static SHARE: Share = Share::new("test", 64 << 10);
    let index = Some(LiveKeys::within(&SHARE, IndexThresholds::USUAL));
    let store = Watched { index, ..Watched::new(Memory::new().unwrap()) };
    store.write((0..100 * LISTS).map(|number| (number, deletion(number))));

    let scan = scan_at(60_000, false, 5);
    let lists = (0..LISTS).map(|list| (100 * list, 100 * list + 90));
    for list in lists.clone() {
        read(&store, scan, list);
    }
    for list in lists {
        store.assert_cheap(scan, list, 0);
    }
}

#[test]
fn a_quiet_child_of_a_split_stays_cheap_beside_a_busy_one() {
    let store = Watched::new(Memory::new().unwrap());
    store.write((0..200).map(|number| (number, deletion(1))));
    read(&store, scan_at(1, false, 1), ALL);
    store.write((100..150).map(|number| (number, deletion(number))));

    let mut quiet = scan_at(1, false, 1);
    quiet.position.scope.epoch = Epoch(1);
    read(&store, quiet, (0, 100));
    store.assert_cheap(quiet, (0, 100), 0);
}

#[test]
fn a_row_that_arrives_while_its_range_is_being_indexed_is_found() {
    for (cursor, is_installed) in [(0, false), (1, false), (0, true), (1, true)] {
        let engine: Arc<dyn Engine> = Memory::new().unwrap();
        let mut store = Watched::new(engine.clone());
        store.write((0..50).map(|number| (number, deletion(1))));
        store.after_cursor = Box::new(move |number| {
            if number == cursor && is_installed {
                let entry = (version::key(&key(25), value(2).timestamp), value(2).encode());
                engine.install("row", &Vec::new(), &[table(&*engine, "row", &[entry])]).unwrap();
            } else if number == cursor {
                engine.write(batch([(25, value(2))])).unwrap();
            }
        });

        assert_eq!(read(&store, scan_at(1, false, 5), ALL).rows, []);
        assert_eq!(read(&store, scan_at(2, false, 5), ALL).rows, [(key(25), value(2))]);
    }
}

#[test]
fn a_bound_among_the_versions_of_a_key_changes_no_later_scan() {
    let store = Watched::new(Memory::new().unwrap());
    store.write((0..50).map(|number| (number, deletion(3))).chain([(25, value(1))]));

    let scan = scan_at(3, false, 5);
    scan.read(&store, &key(0), &version::key(&key(25), value(2).timestamp)).unwrap();
    assert_eq!(read(&store, scan, ALL).rows, []);
}

#[test]
fn the_index_stays_within_its_share_and_keeps_the_ranges_in_use() {
    static SHARE: Share = Share::new("test", 16 << 10);
    let index = Some(LiveKeys::within(&SHARE, IndexThresholds::USUAL));
    let store = Watched { index, ..Watched::new(Memory::new().unwrap()) };
    store.write((0..2_000).map(|number| (number, deletion(1))));

    let scan = scan_at(1, false, 1);
    for first in (0..2_000).step_by(40) {
        read(&store, scan, (first, first + 30));
        store.assert_cheap(scan, (0, 30), 0);
        assert!((1..=SHARE.limit()).contains(&SHARE.used()), "{} bytes", SHARE.used());
    }
}

#[test]
fn a_range_that_fills_up_again_leaves_the_index() {
    static SHARE: Share = Share::new("test", 1 << 20);
    let index = Some(LiveKeys::within(&SHARE, IndexThresholds::EAGER));
    let store = Watched { index, ..Watched::new(Memory::new().unwrap()) };
    store.write([(0, deletion(1))]);
    read(&store, scan_at(1, false, 1), ALL);
    assert!(SHARE.used() > 0);

    store.live_keys().unwrap().written(&batch((0..100).map(|number| (number, value(2)))));
    assert_eq!(SHARE.used(), 0);
}

#[test]
fn scans_beside_a_writer_find_each_moving_row_once() {
    const ROWS: u64 = 5;
    const SCANS: u64 = 150;
    const MOVES_MAX: u64 = 20_000;
    let directory = tempfile::tempdir().unwrap();
    let store = open(directory.path()).unwrap();
    let place = |step: u64| step * 37 % 211;
    store.write(batch((0..ROWS).map(|step| (place(step), value(step))))).unwrap();
    let written = AtomicU64::new(ROWS - 1);

    let scan = |reverse: bool| {
        for number in 0..SCANS {
            let mut scan = scan_at(written.load(Ordering::Acquire), reverse, 20);
            // Another epoch makes the index learn the range again.
            scan.position.scope.epoch = Epoch(number / 4);
            assert_eq!(read(&*store, scan, ALL).rows.len() as u64, ROWS, "{scan:?}");
        }
    };
    std::thread::scope(|threads| {
        let readers = [false, true].map(|reverse| threads.spawn(move || scan(reverse)));
        for step in (ROWS..MOVES_MAX).take_while(|_| readers.iter().any(|reader| !reader.is_finished())) {
            store.write(batch([(place(step - ROWS), deletion(step)), (place(step), value(step))])).unwrap();
            written.store(step, Ordering::Release);
        }
    });
}

/// Changes an engine in all ways, and keeps the same versions in a map.
struct ModelRun<'a> {
    engine: &'a dyn Engine,
    dice: Dice,
    keys: u64,
    now_ms: u64,
    scope: ScanScope,
    versions: BTreeMap<(u64, Timestamp), Version>,
}

impl ModelRun<'_> {
    /// A version of a random key. Some are late, and some replace a stored version.
    fn draw_version(&mut self) -> (u64, Version) {
        let at_ms = self.now_ms - if self.dice.below(8) == 0 { self.dice.below(20) } else { 0 };
        let drawn = match self.dice.below(6) {
            0 => value(at_ms),
            1 => Version { expires_ms: Some(at_ms + self.dice.below(30)), ..value(at_ms) },
            _ => deletion(at_ms),
        };
        let number = self.dice.below(self.keys);
        self.versions.insert((number, drawn.timestamp), drawn.clone());
        (number, drawn)
    }

    fn draw_range(&mut self) -> (u64, u64) {
        let from = self.dice.below(self.keys) * self.dice.below(2);
        (from, from + 1 + self.dice.below(self.keys))
    }

    fn visible(&self, number: u64, at: Timestamp) -> Option<&Version> {
        self.versions.range((number, Timestamp::ZERO)..=(number, at)).next_back().map(|(_, found)| found)
    }

    fn change(&mut self) {
        self.now_ms += 1;
        let mut changes = batch((0..self.dice.below(8)).map(|_| self.draw_version()));
        let number = self.dice.below(self.keys);
        let choice = self.dice.below(150);

        match choice {
            0..6 => {
                let at = Timestamp::from_millis(self.now_ms - self.dice.below(3));
                if let Some(timestamp) = self.visible(number, at).map(|found| found.timestamp) {
                    self.versions.remove(&(number, timestamp));
                    changes.delete(Family::Data, version::key(&key(number), timestamp));
                }
            }
            6 => {
                self.versions.retain(|(stored, _), _| !(number..number + 5).contains(stored));
                changes.delete_range(Family::Data, key(number), key(number + 5));
            }
            7 => self.scope.epoch.0 += 1,
            8 => self.scope.keeps_expired_after = Some(Timestamp::from_millis(self.now_ms - 50)),
            9 => self.scope.keeps_expired_after = None,
            _ => {}
        }
        self.engine.write(changes).unwrap();

        if choice == 10 {
            self.install(number);
        }
    }

    /// Installs a snapshot in which a key has a new value.
    fn install(&mut self, number: u64) {
        self.now_ms += 1;
        let added = value(self.now_ms);
        let range = (key(number), key(number + 9));
        let mut entries = dump(self.engine, Family::Data, &range.0, &range.1);
        entries.insert(0, (version::key(&range.0, added.timestamp), added.encode()));

        self.engine.install("model", &vec![range], &[table(self.engine, "model", &entries)]).unwrap();
        self.versions.insert((number, added.timestamp), added);
    }

    fn check_scan(&mut self, seed: u64) {
        let lag_ms = [0, 0, self.dice.below(4), self.dice.below(60)][self.dice.below(4) as usize];
        let mut scan = scan_at(self.now_ms - lag_ms, self.dice.below(2) == 0, 1 + self.dice.below(30) as usize);
        scan.limits.bytes_max = [100, usize::MAX][self.dice.below(2) as usize];
        scan.position.scope = self.scope;
        let kept_ms = self.scope.keeps_expired_after.map_or(u64::MAX, Timestamp::millis);
        let needless_ms = scan.position.now_ms.min(kept_ms);
        scan.position.now_ms =
            [needless_ms - 20, needless_ms, self.now_ms, self.now_ms + 9][self.dice.below(4) as usize];
        let (from, to) = self.draw_range();

        let mut rows = Vec::new();
        let mut ran_out_ms = None;
        for number in (from..to).map(|number| if scan.reverse { to - 1 - (number - from) } else { number }) {
            match self.visible(number, scan.position.at) {
                _ if rows.len() == scan.limits.rows_max => break,
                Some(found) if found.lives_at(scan.position.now_ms) => rows.push((key(number), found.clone())),
                found => ran_out_ms = ran_out_ms.max(found.and_then(|found| found.expires_ms)),
            }
        }

        let found = read(self.engine, scan, (from, to));
        assert_eq!(found.rows, rows, "seed {seed}: {from}..{to}, {scan:?}");
        let needed_ms = ran_out_ms.filter(|expires_ms| *expires_ms > needless_ms);
        let is_reported = (needed_ms..=Some(scan.position.now_ms)).contains(&found.ran_out_ms);
        assert!(is_reported, "seed {seed}: {:?} instead of {needed_ms:?}", found.ran_out_ms);
    }
}

fn run_model(seeds: std::ops::Range<u64>) {
    for seed in seeds {
        let directory = tempfile::tempdir().unwrap();
        let (engine, keys): (Arc<dyn Engine>, u64) = match seed % 8 {
            0 => (open(directory.path()).unwrap(), 250),
            size => (Memory::new().unwrap(), 2 + 2 * size * size),
        };

        let scope = ScanScope::default();
        let mut run =
            ModelRun { engine: &*engine, dice: Dice(seed), keys, now_ms: 100, scope, versions: BTreeMap::new() };
        for _ in 0..400 {
            run.change();
            run.check_scan(seed);
        }
    }
}

#[test]
fn indexed_scans_match_a_naive_model_under_all_kinds_of_changes() {
    run_model(0..8);
}

#[test]
#[ignore = "slice models"]
fn indexed_scans_match_a_naive_model_for_many_seeds() {
    run_model(8..200);
}
