//! Tests that back up a cluster of one node to a directory.

mod bucket;
mod chains;
mod habits;
mod history;

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use age::pq::Identity;
use age::secrecy::ExposeSecret;
use tempfile::TempDir;
use trivet_base::types::{ReadLevel, ScanBounds, Timestamp};
use trivet_client::Client;
use trivet_server::testing::Cluster;
use trivet_wire::admin::{NewTable, NewView};

use crate::cipher::{PrivateKeys, parse_public_keys};
use crate::error::{Cause, Result};
use crate::listing::Backups;
use crate::manifest::Backup;
use crate::meter::Meter;
use crate::place::{Credentials, Place};
use crate::restore::{Restore, RestoreRequest};
use crate::rows::BackupReader;
use crate::take::BackupOptions;

/// A cluster, and an empty directory for its backups.
struct Setup {
    cluster: Cluster,
    client: Client,
    directory: TempDir,
    place: Place,
}

impl Setup {
    async fn new() -> Setup {
        let cluster = Cluster::start().await.expect("a cluster");
        let client = patient_client(&cluster).await;
        let directory = TempDir::new().expect("a directory");
        let place = Place::open(directory.path().to_str().expect("text"), Credentials::Env).expect("a directory");
        Setup { cluster, client, directory, place }
    }
}

/// Connects a client whose deadlines are long enough for a busy machine.
pub(super) async fn patient_client(cluster: &Cluster) -> Client {
    let deadline = std::time::Duration::from_secs(60);
    let options = trivet_client::Options { deadline, admin_deadline: deadline, ..Default::default() };
    Client::connect(&[cluster.endpoint()], options).await.expect("connected")
}

/// Takes a backup without reports.
pub(super) async fn take(client: &Client, place: &Place, options: &BackupOptions) -> Result<Backup> {
    crate::take::take(client, place, options, &Meter::silent()).await
}

/// The moment that `--as-of` makes of the listed time of a backup.
pub(super) fn listed_moment(backup: &Backup) -> Timestamp {
    Timestamp::from_millis(backup.time_ms()).end_of_millisecond()
}

fn reader(place: &Place) -> BackupReader {
    BackupReader { place: place.clone(), keys: PrivateKeys::default() }
}

async fn rows(client: &Client, table: &str, level: ReadLevel) -> BTreeMap<String, String> {
    let rows = client.table(table).at(level).scan(ScanBounds::All).collect().await.expect("scanned");
    let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
    rows.iter().map(|row| (text(&row.key), text(row.value.as_deref().unwrap_or_default()))).collect()
}

async fn restore(client: &Client, place: &Place, request: RestoreRequest) {
    Restore { client, reader: &reader(place), meter: &Meter::silent() }.run(&request).await.expect("restored");
}

/// Restores one table under a new name, and returns its rows.
async fn restored(
    client: &Client,
    place: &Place,
    table: &str,
    name: &str,
    as_of: Option<Timestamp>,
) -> BTreeMap<String, String> {
    let tables = vec![(table.to_owned(), name.to_owned())];
    restore(client, place, RestoreRequest { tables, as_of, ..RestoreRequest::default() }).await;
    rows(client, name, ReadLevel::Linearizable).await
}

async fn back_up(client: &Client, place: &Place, full: bool) -> Backup {
    take(client, place, &BackupOptions { full, ..BackupOptions::default() }).await.expect("backed up")
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn any_moment_between_two_backups_can_be_restored() {
    let Setup { cluster, client, .. } = Setup::new().await;
    let place = Place::in_memory();
    client.admin().create_table(NewTable::hash("t", 3)).await.expect("created");
    let table = client.table("t");
    for n in 0..300 {
        table.put(format!("k{n}"), format!("first {n}")).await.expect("written");
    }
    table.put_ttl("short", "x", Duration::from_secs(3_600)).await.expect("written");

    let first = back_up(&client, &place, false).await;
    assert_eq!((first.rows(), &first.manifest.tables[0].continues), (301, &None));
    let at_first = rows(&client, "t", ReadLevel::Linearizable).await;

    for n in 0..20 {
        table.put(format!("k{n}"), "second").await.expect("written");
    }
    table.delete("k20").await.expect("deleted");
    let moment = client.snapshot(&["t"]).await.expect("a snapshot");
    let at_moment = rows(&client, "t", ReadLevel::AsOf(moment)).await;
    assert_eq!(at_moment.len(), 300);
    table.put("k0", "third").await.expect("written");
    table.put("k20", "again").await.expect("written");
    table.put("new", "n").await.expect("written");

    let second = back_up(&client, &place, false).await;
    assert_eq!(second.manifest.tables[0].continues.as_ref(), Some(&first.name));
    assert_eq!(second.rows(), 24, "only the changes");
    let at_second = rows(&client, "t", ReadLevel::Linearizable).await;

    assert_eq!(restored(&client, &place, "t", "newest", None).await, at_second);
    assert_eq!(restored(&client, &place, "t", "between", Some(moment)).await, at_moment);
    assert_eq!(restored(&client, &place, "t", "oldest", Some(first.version)).await, at_first);
    // The time that `backup list` shows for a backup means this backup.
    let listed = listed_moment(&second);
    assert!(listed >= second.version);
    assert_eq!(restored(&client, &place, "t", "listed", Some(listed)).await, at_second);
    let kept = client.table("newest").get("short").await.expect("read").body.expect("a value");
    let original = table.get("short").await.expect("read").body.expect("a value");
    let ends = |value: Option<u64>| value.expect("a time to live") / 10_000;
    assert!(ends(kept.expires_ms).abs_diff(ends(original.expires_ms)) <= 1, "rows keep their expiry times");

    assert_eq!(back_up(&client, &place, true).await.manifest.tables[0].continues, None, "--full");
    drop((client, table));
    cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_later_backup_never_changes_a_complete_one() {
    let Setup { cluster, client, directory, place } = Setup::new().await;
    client.admin().create_table(NewTable::hash("t", 2)).await.expect("created");
    client.table("t").put("k", "v").await.expect("written");

    let first = back_up(&client, &place, false).await;
    // The file remains if the process ends just before it removes it.
    let progress = directory.path().join(&first.name).join("progress.json");
    std::fs::write(&progress, "{}").expect("written");
    let second = back_up(&client, &place, false).await;
    let third = back_up(&client, &place, false).await;
    assert!(!progress.exists());
    assert!(first.time_ms() < second.time_ms() && second.time_ms() < third.time_ms(), "although nothing was written");
    assert_eq!(second.manifest.tables[0].continues.as_ref(), Some(&first.name));
    assert_eq!(third.manifest.tables[0].continues.as_ref(), Some(&second.name));
    let backups = Backups::load(&place).await.expect("loaded");
    assert_eq!(backups.iter().cloned().collect::<Vec<_>>(), [first, second, third]);
    assert_eq!(restored(&client, &place, "t", "again", None).await, rows(&client, "t", ReadLevel::Linearizable).await);
    drop(client);
    cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn settings_and_views_are_restored_into_another_cluster() {
    let Setup { cluster, client, directory: _kept, place } = Setup::new().await;
    let orders = NewTable { history_ms: 7_200_000, ..NewTable::range("orders", vec!["g".into(), "p".into()]) };
    client.admin().create_table(orders).await.expect("created");
    for (key, user) in [("a", 1), ("h", 2), ("z", 1)] {
        client.table("orders").put(key, format!("{{\"user\":{user}}}")).await.expect("written");
    }
    let view = r#"{"name":"by_user","kind":"rekeyed","sources":[{"table":"orders","partition_by":"user"}]}"#;
    client.admin().create_view(NewView::of(view)).await.expect("created");
    back_up(&client, &place, false).await;
    drop(client);
    cluster.stop().await;

    let cluster = Cluster::start().await.expect("another cluster");
    let client = patient_client(&cluster).await;
    restore(&client, &place, RestoreRequest::default()).await;
    let details = client.admin().table("orders").await.expect("described");
    assert_eq!((details.shards.len(), details.table.history_ms), (3, 7_200_000));
    let of_user = client.table("by_user").scan(ScanBounds::Tag("1".into())).collect().await.expect("scanned");
    assert_eq!(of_user.len(), 2);
    drop(client);
    cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_restore_names_a_view_that_may_have_had_other_rows() {
    let Setup { cluster, client, directory, place } = Setup::new().await;
    client.admin().create_table(NewTable::hash("orders", 1)).await.expect("created");
    let view = r#"{"name":"by_user","kind":"rekeyed","sources":[{"table":"orders","partition_by":"user"}]}"#;
    client.admin().create_view(NewView::of(view)).await.expect("created");
    let mut backup = back_up(&client, &place, false).await;
    client.admin().drop_table("by_user", false).await.expect("dropped");

    let request = RestoreRequest { replace: true, ..RestoreRequest::default() };
    let job = Restore { client: &client, reader: &reader(&place), meter: &Meter::silent() };
    let is_noted = async || {
        let backups = Backups::load(&place).await.expect("loaded");
        job.prepare(&backups, &request)
            .await
            .expect("a plan")
            .notes
            .iter()
            .any(|note| note.contains("the results of this release"))
    };
    assert!(!is_noted().await);

    backup.manifest.views[0].edition = None;
    let manifest = directory.path().join(&backup.name).join(crate::manifest::MANIFEST);
    std::fs::write(manifest, crate::seal::encode(&backup.manifest).expect("encoded")).expect("written");
    assert!(is_noted().await);
    cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_damaged_or_missing_file_is_reported_and_not_restored() {
    let Setup { cluster, client, directory, place } = Setup::new().await;
    client.admin().create_table(NewTable::hash("t", 1)).await.expect("created");
    client.table("t").put("k", "v").await.expect("written");
    let backup = back_up(&client, &place, false).await;

    let file = directory.path().join(&backup.name).join(&backup.manifest.tables[0].files[0].name);
    let whole = std::fs::read(&file).expect("a file");
    let mut damaged = whole.clone();
    damaged[whole.len() / 2] ^= 1;
    std::fs::write(&file, damaged).expect("written");
    let reader = reader(&place);
    let read = || reader.rows(&backup, &backup.manifest.tables[0].files[0]);
    assert!(read().await.is_err_and(|error| error.to_string().contains("SHA-256")));
    std::fs::remove_file(&file).expect("removed");
    assert!(read().await.is_err_and(|error| error.to_string().contains("is missing")));
    std::fs::write(&file, whole).expect("written");
    assert_eq!(read().await.expect("undamaged").len(), 1);
    drop(client);
    cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_encrypted_backup_can_be_read_only_with_its_key() {
    let Setup { cluster, client, directory, place } = Setup::new().await;
    client.admin().create_table(NewTable::hash("t", 1)).await.expect("created");
    client.table("t").put("k", "a secret value").await.expect("written");
    let private = [Identity::generate(), Identity::generate()];
    let public = private[0].to_public().to_string();
    let classic = "age1lh2f4nwaw6fxunfals5jgrtt6dfqfp06nyfqu23nnu68w7lazq4qxksvs7";
    let parse = |texts: &[&str]| parse_public_keys(&texts.iter().map(|&text| text.to_owned()).collect::<Vec<_>>());
    assert!(parse(&[classic]).is_ok() && parse(&["age1"]).is_err());
    assert!(parse(&[classic, &public]).is_err_and(|error| error.to_string().contains("keys of one kind")));
    let secret = private[0].to_string();
    let refused = parse(&[secret.expose_secret()]).expect_err("a private key").to_string();
    assert!(refused.contains("a private key") && !refused.contains("AGE-SECRET"), "{refused}");
    let keys = private.map(|key| {
        let secret = key.to_string();
        // The file must not lie among the backups.
        let file = tempfile::NamedTempFile::new().expect("a file");
        std::fs::write(file.path(), secret.expose_secret()).expect("written");
        PrivateKeys::read(&[file.path().to_owned()]).expect("a key")
    });
    let backup =
        take(&client, &place, &BackupOptions { keys: parse(&[&public]).expect("a key"), ..BackupOptions::default() })
            .await;
    let backup = backup.expect("backed up");
    let file = &backup.manifest.tables[0].files[0];
    let stored = std::fs::read(directory.path().join(&backup.name).join(&file.name)).expect("a file");
    assert!(stored.starts_with(b"age-encryption.org/v1"));

    assert!(reader(&place).rows(&backup, file).await.is_err_and(|error| error.to_string().contains("--key")));
    let [own, other] = keys.map(|keys| BackupReader { place: place.clone(), keys });
    assert_eq!(own.rows(&backup, file).await.expect("decrypted")[0].value.as_deref(), Some(&b"a secret value"[..]));
    let refused = other.rows(&backup, file).await.expect_err("another key");
    assert!(refused.cause == Cause::InvalidOptions && refused.to_string().contains("another key"), "{refused:?}");
    drop(client);
    cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_backup_has_every_table_that_exists_at_its_version() {
    let Setup { cluster, client, .. } = Setup::new().await;
    let place = Place::in_memory();
    client.admin().create_table(NewTable::hash("t", 1)).await.expect("created");

    // In each run, another report of the backup is the moment at which a table appears.
    for step in 0..8_usize {
        let reports = AtomicUsize::new(0);
        let writer = client.clone();
        let meter = Meter::new(move |_| {
            let create = async {
                writer.admin().create_table(NewTable::hash("late", 1)).await.expect("created");
                writer.table("late").put("k", "v").await.expect("written");
            };
            if reports.fetch_add(1, Ordering::Relaxed) == step {
                tokio::task::block_in_place(|| tokio::runtime::Handle::current().block_on(create));
            }
        });

        let backup = crate::take::take(&client, &place, &BackupOptions::default(), &meter).await.expect("backed up");
        let written = client.table("late").get("k").await.expect("read").body.expect("a row").timestamp;
        assert!(written > backup.version || backup.table("late").is_some(), "step {step}");
        client.admin().drop_table("late", false).await.expect("dropped");
    }
    drop(client);
    cluster.stop().await;
}
