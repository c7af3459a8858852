//! A backup that succeeds can be restored, whatever has happened to its place.

use std::collections::BTreeMap;
use std::os::unix::fs::{PermissionsExt, symlink};
use std::time::Duration;

use trivet_base::runtime::Clock;
use trivet_base::types::ReadLevel;
use trivet_client::Client;
use trivet_wire::admin::{NewTable, NewView};

use super::super::cipher::parse_public_keys;
use super::super::listing::Backups;
use super::super::manifest::{self, Backup, MANIFEST_BYTES_MAX, Manifest, ManifestFault};
use super::super::place::{Credentials, Place};
use super::super::progress::{BackupProgress, BackupScope};
use super::super::take::{BackupOptions, take_until};
use super::super::{rows, seal};
use super::{Setup, back_up, reader, rows as stored_rows};
use crate::error::{BackupError, Cause};
use crate::meter::Meter;
use crate::tests::take;

/// New public keys.
pub fn keys(count: usize) -> Vec<String> {
    (0..count).map(|_| age::pq::Identity::generate().to_public().to_string()).collect()
}

fn is_full(backup: &Backup) -> bool {
    backup.continued().next().is_none()
}

/// Asserts that the newest backup of a place has the present rows of a table.
pub async fn assert_restorable(client: &Client, place: &Place, table: &str) {
    let backups = Backups::load(place).await.expect("loaded");
    let newest = backups.newest().expect("a backup");
    assert_eq!(backups.damaged_after(newest).next(), None);
    let mut all = Vec::new();
    for (backup, entry) in backups.chain(newest, table).expect("a whole chain") {
        for file in &entry.files {
            all.extend(reader(place).rows(backup, file).await.expect("an undamaged file"));
        }
    }
    all.sort_by_key(|row| row.timestamp);
    let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
    let last: BTreeMap<_, _> = all.iter().map(|row| (text(&row.key), row.value.as_deref().map(text))).collect();
    let found: BTreeMap<_, _> = last.into_iter().filter_map(|(key, value)| Some((key, value?))).collect();
    assert_eq!(found, stored_rows(client, table, ReadLevel::Linearizable).await);
}

/// Turns a complete backup into one that was interrupted just before its manifest.
pub async fn interrupt(place: &Place, backup: &Backup) {
    let progress = BackupProgress::new(BackupScope::default(), backup.manifest.clone(), Vec::new());
    progress.save(place, &backup.name, 0).await.expect("saved");
    place.remove(&format!("{}/manifest.json", backup.name)).await.expect("removed");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_backup_takes_all_rows_if_any_part_of_its_chain_is_damaged() {
    let Setup { cluster, client, directory, place } = Setup::new().await;
    // The names of the backup's own files are valid names of tables.
    for name in ["t", "T", "manifest.json", "progress.json"] {
        client.admin().create_table(NewTable::hash(name, 1)).await.expect("created");
        client.table(name).put("k", name).await.expect("written");
    }
    // Only root can enter a real `lost+found`. A link to itself causes a read error for root too.
    std::fs::create_dir(directory.path().join("lost+found")).expect("created");
    symlink("manifest.json", directory.path().join("lost+found/manifest.json")).expect("created");
    assert!(place.read("lost+found/manifest.json", MANIFEST_BYTES_MAX).await.is_err());
    for damage in 0..7 {
        let first = back_up(&client, &place, true).await;
        client.table("t").put(format!("k{damage}"), "v").await.expect("written");
        let second = back_up(&client, &place, false).await;
        assert!(second.manifest.tables.iter().all(|table| table.continues.as_ref() == Some(&first.name)));

        let folder = directory.path().join(&first.name);
        assert_eq!(folder.metadata().expect("a folder").permissions().mode() & 0o777, 0o700);
        let file = folder.join(&first.table("t").expect("t").files[0].name);
        let manifest = folder.join("manifest.json");
        let flipped = |path| {
            let mut content = std::fs::read(path).expect("a file");
            content[20] ^= 1;
            std::fs::write(path, content)
        };
        match damage {
            0 => std::fs::remove_dir_all(&folder),
            1 => std::fs::remove_file(&file),
            2 => flipped(&file),
            3 => std::fs::remove_file(&manifest),
            4 => flipped(&manifest),
            5 => std::fs::write(&manifest, ""),
            _ => std::fs::File::create(&manifest).and_then(|file| file.set_len(MANIFEST_BYTES_MAX + 1)),
        }
        .expect("damaged");
        let third = back_up(&client, &place, false).await;
        assert_eq!(third.table("t").expect("t").continues, None, "damage {damage}");
        for table in &third.manifest.tables {
            assert_restorable(&client, &place, &table.name).await;
        }
    }
    let backups = Backups::load(&place).await.expect("loaded");
    assert_eq!((backups.damaged().len(), backups.unfinished().len()), (3, 1));
    assert!(
        backups.damaged().iter().all(|it| it.error().cause == Cause::Damaged && it.message.contains("another copy"))
    );
    let too_large = format!("bytes, not at most {MANIFEST_BYTES_MAX}");
    assert!(backups.damaged().iter().any(|it| it.message.contains(&too_large)), "{:?}", backups.damaged());
    assert_eq!(backups.notes().len(), 3 + 1 + 5, "damaged, without a manifest, and gaps");
    drop(client);
    cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_backup_is_continued_only_with_the_same_options_keys_and_files() {
    let Setup { cluster, client, directory, place } = Setup::new().await;
    client.admin().create_table(NewTable::hash("t", 1)).await.expect("created");
    let texts = keys(2);
    let encrypted = |texts| BackupOptions { keys: parse_public_keys(texts).expect("keys"), ..BackupOptions::default() };
    let mut count = 0;
    let mut interrupted = async || {
        count += 1;
        client.table("t").put(format!("k{count}"), "v").await.expect("written");
        let backup = back_up(&client, &place, false).await;
        interrupt(&place, &backup).await;
        backup
    };

    let begun = interrupted().await;
    let continued = back_up(&client, &place, false).await;
    assert_eq!((continued.name, continued.manifest.tables), (begun.name, begun.manifest.tables));
    let begun = interrupted().await;
    std::fs::write(directory.path().join(&begun.name).join(&begun.manifest.tables[0].files[0].name), "").expect("cut");
    assert_ne!(back_up(&client, &place, false).await.name, begun.name);
    assert_restorable(&client, &place, "t").await;

    // After a long time, a backup of the present follows the continued one.
    let begun = interrupted().await;
    client.table("t").put("later", "v").await.expect("written");
    let (tomorrow, _) = Clock::manual(begun.time_ms() + 86_400_000);
    let later = take_until(
        &client,
        &place,
        &BackupOptions::default(),
        &Meter::silent(),
        tomorrow,
        Box::pin(std::future::pending()),
    )
    .await;
    assert_eq!(later.expect("backed up").continued().next(), Some(begun.name.as_str()));
    assert_restorable(&client, &place, "t").await;

    // An unfinished backup does not bind its place.
    let named = BackupOptions { tables: vec!["t".to_owned()], ..BackupOptions::default() };
    for options in [named, BackupOptions { full: true, ..BackupOptions::default() }, encrypted(&texts)] {
        let place = Place::in_memory();
        let begun = back_up(&client, &place, false).await;
        interrupt(&place, &begun).await;
        let backup = take(&client, &place, &options).await.expect("backed up");
        assert_eq!(place.top().await.expect("listed").folders, std::slice::from_ref(&backup.name), "{options:?}");
        assert_ne!(backup.name, begun.name);
        assert!(backup.files().all(|file| file.encrypted != options.keys.is_empty()));
    }

    let stopped = Box::pin(async { BackupError::new(Cause::Interrupted, "stopped") });
    assert!(
        take_until(&client, &place, &BackupOptions::default(), &Meter::silent(), Clock::system(), stopped)
            .await
            .is_err()
    );
    drop(client);
    cluster.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn retention_starts_new_chains_and_replacements_of_views_are_left_out() {
    let Setup { cluster, client, directory, .. } = Setup::new().await;
    let path = directory.path().join("new/place");
    let place = Place::create(&format!("{}/", path.display()), Credentials::Env).expect("created");
    assert_eq!(path.metadata().expect("a directory").permissions().mode() & 0o777, 0o700);
    assert_eq!(place.canonical(), path.canonicalize().expect("a path").display().to_string());

    client.admin().create_table(NewTable::hash("t", 1)).await.expect("created");
    client.table("t").put("k", r#"{"user":1}"#).await.expect("written");
    let view = |field: &str| {
        let source = format!(r#"{{"table":"t","partition_by":"{field}"}}"#);
        NewView::of(&format!(
            r#"{{"name":"v","kind":"rekeyed","shards":1,"on_bad_document":"stop","sources":[{source}]}}"#
        ))
    };
    client.admin().create_view(view("user")).await.expect("created");
    // The document lacks this field, so the replacement stops and never takes over.
    client.admin().create_view(NewView { replace: true, ..view("buyer") }).await.expect("created");

    let keep = |keep| BackupOptions { keep: Some(keep), ..BackupOptions::default() };
    let month = keep(Duration::from_secs(30 * 86_400));
    let nothing = keep(Duration::ZERO);
    let first = take(&client, &place, &month).await.expect("backed up");
    assert_eq!(first.summary()["views"], serde_json::json!(["v"]));
    assert!(!is_full(&take(&client, &place, &month).await.expect("backed up")));
    let last = take(&client, &place, &nothing).await.expect("backed up");
    assert!(is_full(&last));
    let top = place.top().await.expect("listed");
    assert_eq!((top.folders, top.files.len()), (vec![last.name], 0));
    assert_restorable(&client, &place, "t").await;
    drop(client);
    cluster.stop().await;
}

#[test]
fn every_flipped_bit_of_a_manifest_is_found() {
    let (_, file) = rows::encode_file("f".to_owned(), Vec::new(), 0, &[]).expect("a file");
    let manifest = Manifest {
        format: 1,
        version: "0".to_owned(),
        time: "1970-01-01T00:00:00.000Z".to_owned(),
        sequence: 1,
        extras: BTreeMap::from([("kind".to_owned(), file)]),
        ..Manifest::default()
    };
    let content = seal::encode(&manifest).expect("encoded");
    assert_eq!(manifest::decode("b", &content).expect("undamaged").manifest, manifest);
    for bit in 0..content.len() * 8 {
        let mut flipped = content.clone();
        flipped[bit / 8] ^= 1 << (bit % 8);
        assert!(matches!(manifest::decode("b", &flipped), Err(ManifestFault::Damaged(_))), "bit {bit}");
    }
    let newer = seal::encode(&Manifest { format: 2, ..manifest }).expect("encoded");
    assert!(matches!(manifest::decode("b", &newer), Err(ManifestFault::Newer(2))));

    let old = |version: u64| {
        let manifest = serde_json::json!({
            "format": 1, "trivet": "0.3.0", "cluster": "c", "version": version.to_string(),
            "time": "1970-01-01T00:00:00.001Z", "tables": [], "views": [],
        });
        manifest::decode("b", manifest.to_string().as_bytes())
    };
    assert!(old(1 << 16).is_ok() && old(3 << 16).is_err(), "without a checksum, the time confirms the version");
}
