//! The order of backups and their retention, on made-up histories of a place.

use std::collections::BTreeSet;
use std::time::Duration;

use trivet_base::types::{Partitioning, Timestamp};

use super::super::keep::{is_chain_too_old, obsolete};
use super::super::listing::{Backups, DamagedBackup};
use super::super::manifest::{Backup, Manifest, TableEntry, TableSettings, folder_name, folder_time_ms};
use super::super::rows::encode_file;
use crate::time::show_time_ms;

const DAY_MS: u64 = 86_400_000;
/// A time in 2026.
const START_MS: u64 = 20_500 * DAY_MS;

fn table(name: &str, id: u32, continues: Option<&Backup>, has_rows: bool) -> TableEntry {
    let settings = TableSettings {
        partitioning: Partitioning::Hash,
        shards: 1,
        split_points: Vec::new(),
        replication: 3,
        read_replicas: 0,
        read_replica_zone: None,
        history_ms: 0,
        default_ttl_ms: None,
        locality: Default::default(),
        set: None,
    };
    let files = Vec::from_iter(has_rows.then(|| encode_file("f".to_owned(), Vec::new(), 1, &[]).expect("a file").1));
    TableEntry { name: name.to_owned(), id, settings, continues: continues.map(|backup| backup.name.clone()), files }
}

/// A backup as 0.3.0 takes it. `number` distinguishes the folders of one version.
fn unnumbered(version_ms: u64, number: &str, tables: Vec<TableEntry>) -> Backup {
    let manifest = Manifest { time: show_time_ms(version_ms), tables, ..Manifest::default() };
    Backup { name: folder_name(version_ms) + number, version: Timestamp::from_millis(version_ms), manifest }
}

/// The next backup in a place.
fn numbered(place: &Backups, version_ms: u64, now_ms: u64, tables: Vec<TableEntry>) -> Backup {
    let version = Timestamp::from_millis(version_ms);
    let time_ms = place.next_time_ms(version, now_ms);
    let sequence = place.next_sequence();
    let follows = place.unnumbered();
    let manifest = Manifest { time: show_time_ms(time_ms), sequence, follows, tables, ..Manifest::default() };
    Backup { name: folder_name(time_ms), version, manifest }
}

/// Loads backups in the order of their names. `written_ms` gives the time of a manifest from its position in `taken`.
fn loaded(taken: &[Backup], written_ms: impl Fn(u64) -> u64) -> Backups {
    let mut all: Vec<_> = taken.iter().cloned().zip((0..).map(written_ms)).collect();
    all.sort_by(|(one, _), (other, _)| one.name.cmp(&other.name));
    Backups::new(all, Vec::new(), Vec::new())
}

fn names<'a>(backups: impl IntoIterator<Item = &'a Backup>) -> Vec<&'a str> {
    backups.into_iter().map(|backup| backup.name.as_str()).collect()
}

fn original(at: u64) -> u64 {
    START_MS + 1_000 * (at + 10)
}

/// A later copy, which has written the files in reverse.
fn copied(at: u64) -> u64 {
    START_MS + DAY_MS - 1_000 * at
}

#[test]
fn the_backup_of_a_lagging_mirror_comes_before_newer_data_and_each_cluster_keeps_its_order() {
    // The cluster, the time of the data, and whether it was a mirror. The second backup of east has emptied a table.
    let history = [("west", 10, true), ("east", 20, false), ("east", 5, false), ("west", 10, true), ("west", 12, true)];
    let mut taken: Vec<Backup> = Vec::new();
    let mut take = |(cluster, second, of_mirror): (&str, u64, bool)| {
        let data_ms = START_MS + 1_000 * second;
        let now_ms = START_MS + 1_000 * (30 + taken.len() as u64);
        let mut backup = numbered(&loaded(&taken, original), data_ms, now_ms, Vec::new());
        backup.manifest.cluster = cluster.to_owned();
        backup.manifest.of_mirror = of_mirror;
        if of_mirror {
            backup.manifest.time = show_time_ms(data_ms);
        }
        taken.push(backup);
        Vec::from_iter(loaded(&taken, original).iter().map(|backup| backup.manifest.sequence))
    };

    assert_eq!(history.map(&mut take)[4], [1, 4, 5, 2, 3]);
    assert_eq!(take(("west", 34, true)), [1, 4, 5, 2, 3, 6], "the mirror has caught up");
    assert_eq!(take(("west", 12, false)).last(), Some(&7), "a promoted mirror is the primary");
}

#[test]
fn backups_without_numbers_are_ordered_by_what_is_known() {
    let first = unnumbered(START_MS, "", vec![table("t", 1, None, true)]);
    let truncated = unnumbered(0, "", vec![table("t", 2, None, false)]);
    let quiet = unnumbered(0, "-2", vec![table("t", 2, Some(&truncated), false)]);
    let written = unnumbered(START_MS + 5, "", vec![table("t", 2, Some(&quiet), true)]);
    let again = unnumbered(0, "-3", vec![table("t", 3, None, false)]);
    let taken = [first.clone(), truncated, quiet, written, again];
    let copied_at_once = |at| START_MS + 9_000 - at;
    for written_ms in [original, copied, copied_at_once, |_| 0] as [fn(u64) -> u64; 4] {
        assert_eq!(names(loaded(&taken, written_ms).iter()), names(&taken));
    }

    // After an exchange of names, only the times of the files show the order. The next backup records it.
    let mut taken = vec![first, unnumbered(START_MS - 5, "", vec![table("t", 7, None, true)])];
    let place = loaded(&taken, original);
    assert_eq!(names(place.iter()), names(&taken));
    taken.push(numbered(&place, 0, START_MS, Vec::new()));
    // The cluster rolls back to 0.3.0, and is upgraded again.
    taken.push(unnumbered(START_MS - 9, "", vec![table("t", 8, None, true)]));
    assert_eq!(names(loaded(&taken, copied).iter()), names(&taken));
    taken.push(numbered(&loaded(&taken, copied), 0, START_MS, Vec::new()));
    assert_eq!(names(loaded(&taken, copied).iter()), names(&taken));
}

#[test]
fn the_order_and_the_times_of_backups_do_not_depend_on_versions_or_clocks() {
    let mut taken: Vec<Backup> = Vec::new();
    for (version_ms, now_ms) in [(0, START_MS), (START_MS + 9, 0), (START_MS + 9, START_MS), (5, START_MS - 500)] {
        taken.push(numbered(&loaded(&taken, copied), version_ms, now_ms, Vec::new()));
    }
    let place = loaded(&taken, copied);
    assert_eq!(names(place.iter()), names(&taken));
    let times: Vec<u64> = place.iter().map(|backup| backup.time_ms() - START_MS).collect();
    assert_eq!(times, [0, 9, 10, 11]);
    assert!(place.iter().all(|backup| folder_time_ms(&backup.name) == Some(backup.time_ms())));
    for foreign in ["lost+found", "2026", "20261226T134554.722Z.old", "20261226T134554.722Z-x", ".."] {
        assert_eq!(folder_time_ms(foreign), None, "{foreign}");
    }
}

fn damaged(backup: &Backup) -> DamagedBackup {
    DamagedBackup { name: backup.name.clone(), time_ms: backup.time_ms(), message: String::new(), is_newer: false }
}

#[test]
fn a_damaged_backup_counts_as_newer_unless_it_is_known_to_be_older() {
    let [of_1970, older, own, newer] =
        [0, START_MS, START_MS + 1, START_MS + 2].map(|ms| unnumbered(ms, "", Vec::new()));
    let place = Backups::new(vec![(own.clone(), 0)], [&of_1970, &older, &newer].map(damaged).into(), Vec::new());
    assert_eq!(place.damaged_after(&own).cloned().collect::<Vec<_>>(), [&of_1970, &newer].map(damaged));
    assert_eq!(place.damaged_after(&numbered(&place, START_MS, START_MS, Vec::new())).next(), None);
}

#[test]
fn retention_keeps_every_young_backup_restorable_and_bounds_the_place() {
    const KEEP_DAYS: u64 = 10;
    let keep = Duration::from_millis(KEEP_DAYS * DAY_MS);
    let tables = ["a".to_owned(), "b".to_owned()];
    for seed in 1..=30u64 {
        let mut state = seed.wrapping_mul(0x9e37_79b9_7f4a_7c15);
        let mut one_in = |count: u64| {
            state = state.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
            (state >> 33).is_multiple_of(count)
        };
        let mut taken: Vec<Backup> = Vec::new();
        for day in 0..60 {
            // Some nights have no backup, and in some a table has lost its history.
            if one_in(5) {
                continue;
            }
            let now_ms = START_MS + day * DAY_MS;
            let place = loaded(&taken, copied);
            let base = place.newest().filter(|&newest| !is_chain_too_old(&place, [newest], keep, now_ms));
            let entries = tables.iter().map(|name| table(name, 1, base.filter(|_| !one_in(4)), true)).collect();
            taken.push(numbered(&place, now_ms, now_ms, entries));

            let place = loaded(&taken, copied);
            // Each step of the removal must leave a place that is whole.
            for name in obsolete(&place, &tables, keep, now_ms) {
                assert!(
                    place.named(name).is_some_and(|old| now_ms - old.time_ms() > KEEP_DAYS * DAY_MS),
                    "seed {seed}"
                );
                taken.retain(|backup| backup.name != name);
                let left: BTreeSet<&str> = names(&taken).into_iter().collect();
                assert!(taken.iter().flat_map(Backup::continued).all(|name| left.contains(name)), "seed {seed}");
            }
            let oldest_ms = taken[0].time_ms();
            assert!(now_ms - oldest_ms <= KEEP_DAYS * DAY_MS * 3 / 2, "seed {seed}, day {day}");
        }
    }
}

#[test]
fn retention_spares_what_it_cannot_judge() {
    let at = |day: u64, tables| numbered(&Backups::default(), START_MS + day * DAY_MS, 0, tables);
    let keep = Duration::from_millis(DAY_MS);
    let now_ms = START_MS + 9 * DAY_MS;
    let [other, first, middle] =
        [(0, "other"), (1, "t"), (2, "t")].map(|(day, name)| at(day, vec![table(name, 1, None, true)]));
    let removed = |readable: &[&Backup], broken: &[&Backup], tables: &[String]| {
        let readable = readable.iter().map(|&backup| (backup.clone(), now_ms)).collect();
        let place = Backups::new(readable, broken.iter().map(|backup| damaged(backup)).collect(), Vec::new());
        obsolete(&place, tables, keep, now_ms).into_iter().map(str::to_owned).collect::<Vec<_>>()
    };
    let full = at(9, vec![table("t", 1, None, true)]);
    assert_eq!(removed(&[&other, &first, &full], &[&middle], &[]), names([&first, &other, &middle]));
    assert_eq!(removed(&[&other, &first, &full], &[], &["other".to_owned()]), names([&first]), "its table exists");
    let changes = at(9, vec![table("t", 1, Some(&middle), true)]);
    assert!(removed(&[&first, &changes], &[&middle], &[]).is_empty(), "a repair of the damaged one may need it");
    let renamed = Backup { name: "before-the-move".to_owned(), ..first };
    let of_1970 = unnumbered(0, "", Vec::new());
    assert!(removed(&[&renamed, &of_1970, &full], &[], &[]).is_empty(), "renamed, and taken today");
}
