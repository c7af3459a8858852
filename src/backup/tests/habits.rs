//! A place keeps its selection, its keys and its hold, and a restore asks before it leaves out a part.

use std::time::Duration;

use trivet_client::Client;
use trivet_wire::admin::NewTable;

use super::chains::keys;
use super::{Setup, reader, restore, take};
use crate::cipher::parse_public_keys;
use crate::error::Cause;
use crate::extras::RULES;
use crate::manifest::{self, Backup, Manifest};
use crate::meter::Meter;
use crate::place::Place;
use crate::restore::{Restore, RestoreRequest};
use crate::take::BackupOptions;

fn selecting(tables: &str) -> BackupOptions {
    BackupOptions { tables: tables.split_whitespace().map(str::to_owned).collect(), ..BackupOptions::default() }
}

/// Whether a place accepts a backup. A refusal must leave it unchanged.
async fn accepts(client: &Client, place: &Place, options: &BackupOptions) -> bool {
    let before = place.top().await.expect("listed").folders;
    let Err(error) = take(client, place, options).await else { return true };
    assert_eq!((error.cause, place.top().await.expect("listed").folders), (Cause::Refused, before));
    false
}

/// Adds a backup as 0.6.0 takes it: whatever the place has, without a selection, and with only the rules.
async fn add_unrecorded(client: &Client, place: &Place, options: &BackupOptions, sequence: u64) {
    let scratch = Place::in_memory();
    let backup = take(client, &scratch, options).await.expect("backed up");
    for file in backup.files() {
        let path = format!("{}/{}", backup.name, file.name);
        let stored = scratch.read(&path, file.bytes).await.expect("read").expect("a file");
        place.write(&path, stored.content.to_vec()).await.expect("written");
    }

    let Backup { name, mut manifest, .. } = backup;
    manifest.extras.retain(|kind, _| kind == RULES);
    manifest::complete(place, &name, &Manifest { selection: None, sequence, ..manifest }).await.expect("written");
}

async fn with_tables() -> Setup {
    let setup = Setup::new().await;
    for name in ["a", "b", "c"] {
        setup.client.admin().create_table(NewTable::hash(name, 1)).await.expect("created");
    }
    setup
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_place_refuses_another_selection() {
    let Setup { cluster, client, .. } = with_tables().await;
    for (first, second, is_accepted) in
        [("", "b", false), ("", "a b c", false), ("a", "", false), ("a", "a b", false), ("a b", "b a", true)]
    {
        let place = Place::in_memory();
        assert!(accepts(&client, &place, &selecting(first)).await);
        assert_eq!(accepts(&client, &place, &selecting(second)).await, is_accepted, "{first}, then {second}");
    }

    for (earlier, next, is_accepted) in [
        (vec![""], "", true),
        (vec![""], "b", false),
        (vec!["b"], "b", true),
        (vec!["b"], "", false),
        (vec!["b"], "c", false),
        (vec!["", "b"], "", true),
        (vec!["", "b"], "b", false),
    ] {
        let place = Place::in_memory();
        for (sequence, tables) in (1..).zip(&earlier) {
            add_unrecorded(&client, &place, &selecting(tables), sequence).await;
        }
        assert_eq!(accepts(&client, &place, &selecting(next)).await, is_accepted, "{earlier:?}, then {next}");
    }
    cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_place_refuses_other_keys_and_remembers_its_hold() {
    let Setup { cluster, client, .. } = with_tables().await;
    let texts = keys(2);
    let with =
        |count: usize| BackupOptions { keys: parse_public_keys(&texts[..count]).expect("keys"), ..selecting("a") };
    for (first, second) in [(0, 1), (1, 0), (1, 2), (2, 1), (2, 2)] {
        let place = Place::in_memory();
        assert!(accepts(&client, &place, &with(first)).await);
        assert_eq!(accepts(&client, &place, &with(second)).await, first == second, "{first} keys, then {second}");
    }

    // A plain backup that has slipped into the place does not end its encryption.
    let place = Place::in_memory();
    add_unrecorded(&client, &place, &with(1), 1).await;
    add_unrecorded(&client, &place, &with(0), 2).await;
    assert!(!accepts(&client, &place, &with(0)).await);

    let holding = BackupOptions { hold: Some(Duration::from_secs(7)), ..with(1) };
    assert!(accepts(&client, &place, &holding).await);
    assert_eq!(take(&client, &place, &with(1)).await.expect("backed up").manifest.hold_ms, Some(7_000));
    cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_restore_of_everything_asks_if_the_backup_lacks_a_part() {
    let Setup { cluster, client, .. } = with_tables().await;
    let place = Place::in_memory();
    add_unrecorded(&client, &place, &selecting(""), 1).await;
    add_unrecorded(&client, &place, &selecting("b"), 2).await;
    client.admin().drop_table("b", false).await.expect("dropped");

    let job = Restore { client: &client, reader: &reader(&place), meter: &Meter::silent() };
    let refused = job.run(&RestoreRequest::default()).await.expect_err("a question").to_string();
    for part in ["users and tokens", "the settings", "the links", "a is not in this backup", "--yes"] {
        assert!(refused.contains(part), "{refused}");
    }
    assert!(client.admin().tables().await.expect("listed").iter().all(|details| !details.table.name.starts_with('b')));

    restore(&client, &place, RestoreRequest { accepts_gaps: true, ..RestoreRequest::default() }).await;
    client.admin().table("b").await.expect("restored");
    cluster.stop().await;
}
