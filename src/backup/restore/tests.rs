//! Tests that restore backups into a cluster of one node.

mod moments;
mod obstacles;

use std::collections::BTreeMap;
use std::time::Duration;

use tempfile::TempDir;
use trivet_base::text;
use trivet_base::types::{Limits, ScanBounds, Timestamp};
use trivet_client::Client;
use trivet_client::queue::LEASES_TABLE;
use trivet_server::testing::Cluster;
use trivet_wire::admin::{NewTable, NewView, RulesChange};

use super::plan::new_table;
use super::{Restore, RestoreRequest, Restored};
use crate::cipher::{PrivateKeys, parse_public_keys};
use crate::error::{Cause, Result};
use crate::extras::rules_of;
use crate::listing::Backups;
use crate::manifest::{self, Backup, TableSettings};
use crate::meter::Meter;
use crate::place::{Credentials, Place};
use crate::rows::BackupReader;
use crate::take::BackupOptions;
use crate::tests::{listed_moment, take};

const HOUR: Duration = Duration::from_secs(3_600);

/// A cluster, and a directory for its backups.
struct Setup {
    cluster: Cluster,
    client: Client,
    directory: TempDir,
    reader: BackupReader,
    meter: Meter,
}

impl Setup {
    async fn new(limits: Limits) -> Setup {
        Setup::with(TempDir::new().expect("a directory"), limits).await
    }

    async fn with(directory: TempDir, limits: Limits) -> Setup {
        let cluster = Cluster::start_with_limits(limits).await.expect("a cluster");
        let options = trivet_client::Options { deadline: Duration::from_secs(60), ..Default::default() };
        let client = Client::connect(&[cluster.endpoint()], options).await.expect("connected");
        let place = Place::open(directory.path().to_str().expect("text"), Credentials::Env).expect("a directory");
        let reader = BackupReader { place, keys: PrivateKeys::default() };
        Setup { cluster, client, directory, reader, meter: Meter::silent() }
    }

    /// Stops the cluster, and returns the backups.
    async fn stop(self) -> TempDir {
        drop(self.client);
        self.cluster.stop().await;
        self.directory
    }

    fn job(&self) -> Restore<'_> {
        Restore { client: &self.client, reader: &self.reader, meter: &self.meter }
    }

    async fn create(&self, table: &str, rows: &[(&str, &str)]) {
        self.client.admin().create_table(NewTable::hash(table, 1)).await.expect("created");
        for (key, value) in rows {
            self.put(table, key, value).await;
        }
    }

    async fn put(&self, table: &str, key: &str, value: &str) -> Timestamp {
        self.client.table(table).put(key.to_owned(), value.to_owned()).await.expect("written").body.timestamp
    }

    async fn back_up(&self) -> Backup {
        take(&self.client, &self.reader.place, &BackupOptions::default()).await.expect("backed up")
    }

    async fn backups(&self) -> Backups {
        Backups::load(&self.reader.place).await.expect("loaded")
    }

    /// Restores, and returns the result and the notes.
    async fn restore(&self, request: &RestoreRequest) -> Result<(Restored, String)> {
        let restored = self.job().run(request).await?;
        let notes = restored.notes.join("\n");
        Ok((restored, notes))
    }

    /// Asserts that a restore fails with these words, and changes no table.
    async fn refuses(&self, request: &RestoreRequest, words: &str) -> Cause {
        let before = self.names().await;
        let error = self.restore(request).await.expect_err(words);
        assert!(error.to_string().contains(words), "{error}");
        assert_eq!(self.names().await, before);
        error.cause
    }

    async fn names(&self) -> Vec<String> {
        let tables = self.client.admin().tables().await.expect("listed");
        let mut names: Vec<String> = tables.into_iter().map(|details| details.table.name).collect();
        names.sort();
        names
    }

    /// The rows of a table as `key=value`, in the order of the keys.
    async fn rows(&self, table: &str) -> String {
        let rows = self.client.table(table).scan(ScanBounds::All).collect().await.expect("scanned");
        let show = |row: &trivet_base::types::Row| {
            format!("{}={}", text::show(&row.key), text::show(row.value.as_deref().unwrap_or_default()))
        };
        let mut rows: Vec<String> = rows.iter().map(show).collect();
        rows.sort();
        rows.join(" ")
    }

    async fn apply_rules(&self, definitions: &str) {
        let change = RulesChange { definitions: definitions.to_owned(), ..RulesChange::default() };
        self.client.admin().apply_rules(change).await.expect("applied");
    }
}

/// A request with these values of `--table`.
fn tables(names: &str) -> RestoreRequest {
    let pairs = names.split(' ').map(|name| name.split_once('=').unwrap_or((name, name)));
    RestoreRequest {
        tables: pairs.map(|(name, new)| (name.to_owned(), new.to_owned())).collect(),
        ..RestoreRequest::default()
    }
}

fn without(names: &str) -> RestoreRequest {
    RestoreRequest { without: names.split(' ').map(str::to_owned).collect(), ..RestoreRequest::default() }
}

fn view(name: &str, field: &str, on_bad_document: &str) -> NewView {
    let sources = [serde_json::json!({"table": "sales", "partition_by": field})];
    let definition = serde_json::json!({
        "name": name, "kind": "rekeyed", "shards": 1, "on_bad_document": on_bad_document, "sources": sources,
    });
    NewView::of(&definition.to_string())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn every_version_between_backups_restores_to_the_rows_of_a_model() {
    let setup = Setup::new(Limits::default()).await;
    setup.create("t", &[]).await;
    let first = setup.back_up().await;
    let mut model = BTreeMap::new();
    let mut states = vec![(first.version, String::new())];
    let mut random: u64 = 35;
    for step in 1..=45 {
        random = random.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        let key = format!("k{}", (random >> 40) % 6);
        let version = if (random >> 60) < 5 && model.remove(&key).is_some() {
            setup.client.table("t").delete(key).await.expect("deleted").body.timestamp
        } else {
            model.insert(key.clone(), format!("{key}={step}"));
            setup.put("t", &key, &step.to_string()).await
        };
        states.push((version, model.values().cloned().collect::<Vec<_>>().join(" ")));
        if step % 15 == 0 {
            let listed = listed_moment(&setup.back_up().await);
            states.push((listed, states[states.len() - 1].1.clone()));
        }
    }
    let backups = setup.backups().await;
    for (version, expected) in &states {
        let request = RestoreRequest { as_of: Some(*version), ..tables("t=copy") };
        let job = setup.job();
        let mut found = Vec::new();
        let plan = job.prepare(&backups, &request).await.expect("planned");
        let mut rows = super::rows::ChainReader::read_changes(&job, &plan.tables[0]).await.expect("read");
        while let Some(file) = rows.next_file("reading").await.expect("read") {
            let value = |row: &trivet_base::types::Row| text::show(row.value.as_deref().expect("a value"));
            found.extend(file.iter().map(|row| format!("{}={}", text::show(&row.key), value(row))));
        }
        found.sort();
        assert_eq!((&found.join(" "), plan.rows()), (expected, found.len() as u64), "as of {version}");
    }
    setup.restore(&RestoreRequest { as_of: Some(states[22].0), ..tables("t=copy") }).await.expect("restored");
    assert_eq!(setup.rows("copy").await, states[22].1);
    setup
        .refuses(&RestoreRequest { as_of: Some(Timestamp(1)), ..tables("t=x") }, "restore that time or a later one")
        .await;
    setup.refuses(&RestoreRequest { as_of: Some(Timestamp::MAX), ..tables("t=x") }, "take a backup now").await;
    setup.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_restore_that_cannot_succeed_changes_nothing() {
    let setup = Setup::new(Limits { value_bytes_max: 2 << 20, ..Limits::default() }).await;
    setup.create("a", &[("k", "v")]).await;
    setup.create("large", &[("k", &"v".repeat(1_500_000))]).await;
    setup.create(LEASES_TABLE, &[("report", "{}")]).await;
    setup.create("trivet.idempotency", &[]).await;
    setup.create("z", &[("k", "v")]).await;
    let backup = setup.back_up().await;

    let setup = Setup::with(setup.stop().await, Limits::default()).await;
    setup.refuses(&RestoreRequest::default(), "the row k of large is too large: it needs limits.value_bytes_max").await;
    assert_eq!(setup.refuses(&tables("a=x a=y"), "as x and as y").await, Cause::InvalidOptions);
    assert_eq!(setup.refuses(&tables("a=x z=x"), "the same name x").await, Cause::InvalidOptions);
    assert_eq!(setup.refuses(&without("larg"), "no table or view 'larg'").await, Cause::NotFound);
    let file = setup.directory.path().join(&backup.name).join(&backup.table("z").expect("a table").files[0].name);
    let whole = std::fs::read(&file).expect("a file");
    std::fs::write(&file, &whole[1..]).expect("written");
    assert_eq!(setup.refuses(&without("large"), "damaged").await, Cause::Damaged);
    std::fs::write(&file, whole).expect("written");

    setup.create(LEASES_TABLE, &[]).await;
    setup.create("trivet.idempotency", &[]).await;
    let (_, notes) = setup.restore(&without("large")).await.expect("restored");
    assert!(notes.contains("trivet.leases is left out"), "{notes}");
    assert_eq!(setup.names().await, ["a", "trivet.idempotency", LEASES_TABLE, "z"]);
    setup.refuses(&tables("a=z"), "z already exists: choose another name with --table a=NEW_NAME").await;

    let newest = setup.back_up().await;
    std::fs::write(setup.directory.path().join(&newest.name).join("manifest.json"), "").expect("written");
    assert_eq!(setup.refuses(&tables("a=x"), "add --as-of").await, Cause::Damaged);

    for name in [&backup.name, &newest.name] {
        setup.reader.place.remove_folder(name).await.expect("removed");
    }
    let keys = parse_public_keys(&["age1lh2f4nwaw6fxunfals5jgrtt6dfqfp06nyfqu23nnu68w7lazq4qxksvs7".to_owned()])
        .expect("a key");
    let encrypted = BackupOptions { keys, ..BackupOptions::default() };
    take(&setup.client, &setup.reader.place, &encrypted).await.expect("backed up");
    assert_eq!(setup.refuses(&tables("a=x"), "--key").await, Cause::InvalidOptions);
    setup.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_interrupted_restore_shows_no_table_and_continues_after_its_last_complete_file() {
    let setup = Setup::new(Limits::default()).await;
    setup.create("t", &[("a", "1"), ("b", "1"), ("c", "1")]).await;
    setup.back_up().await;
    for key in ["c", "d", "e"] {
        setup.put("t", key, "2").await;
    }
    let last = setup.back_up().await;
    let backups = setup.backups().await;
    let request = tables("t=copy");
    let plan = setup.job().prepare(&backups, &request).await.expect("planned");
    let staging = plan.tables[0].names.staging.clone();
    setup.job().fill(&plan, &mut Restored::default()).await.expect("filled");
    // Without the row that is written last, the second file is incomplete.
    let second = setup.reader.rows(&last, &last.manifest.tables[0].files[0]).await.expect("read");
    for row in &second[1..] {
        setup.client.table(staging.as_str()).delete(row.key.clone()).await.expect("deleted");
    }
    assert_eq!(setup.names().await, [staging.as_str(), "t"]);
    let version = async |table: &str| setup.client.table(table).get("a").await.expect("read").body.expect("a row");
    let written = version(&staging).await;

    let (_, notes) = setup.restore(&tables("t=third")).await.expect("restored");
    assert!(notes.contains(&format!("another restore has not finished {staging}")), "{notes}");
    let (restored, _) = setup.restore(&request).await.expect("continued");
    assert_eq!((restored.rows, setup.rows("copy").await), (5, setup.rows("t").await));
    assert_eq!(version("copy").await, written, "the first file is not written again");
    assert_eq!(setup.names().await, ["copy", "t", "third"]);
    setup.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_drill_counts_and_compares_rows_with_a_time_to_live_and_restores_rules() {
    let setup = Setup::new(Limits::default()).await;
    setup.create("t", &[("plain", "1")]).await;
    setup.client.table("t").put_ttl("session", "2", HOUR).await.expect("written");
    setup.apply_rules("[closed]\nmatch = { table = 't', verb = 'write' }\nrefuse = true\n[beta]\non = false").await;
    let rules = rules_of(&setup.client).await.expect("listed");
    setup.back_up().await;

    let setup = Setup::with(setup.stop().await, Limits::default()).await;
    let backups = setup.backups().await;
    assert_eq!(setup.job().drill(&backups).await.expect("equal").rows, 2);
    assert_eq!(rules_of(&setup.client).await.expect("listed"), rules);

    setup.apply_rules("[beta]\non = true").await;
    let (_, notes) = setup.restore(&RestoreRequest { rules: true, ..tables("t=u") }).await.expect("restored");
    assert!(notes.contains("stay as they are: beta"), "{notes}");
    assert!(rules_of(&setup.client).await.expect("listed")["beta"].on);
    let request = RestoreRequest { rules: true, replace: true, ..tables("t=u") };
    setup.restore(&request).await.expect("replaced");
    assert_eq!(rules_of(&setup.client).await.expect("listed"), rules);

    let plan = setup.job().prepare(&backups, &request).await.expect("planned");
    let difference = async || setup.job().compare(&plan.tables[0], "u").await.err().map(|error| error.to_string());
    let differs = async |words: &str| assert!(difference().await.is_some_and(|said| said.contains(words)), "{words}");
    let table = setup.client.table("u");
    assert_eq!(difference().await, None);
    setup.put("u", "more", "3").await;
    differs("1 row that the backup lacks").await;
    table.put_ttl("session", "2", 2 * HOUR).await.expect("written");
    differs("session has another expiry time").await;
    table.put_ttl("session", "x", HOUR).await.expect("written");
    differs("session has another value").await;
    table.delete("session").await.expect("deleted");
    differs("session is missing").await;
    drop(table);
    setup.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_stopped_view_is_named_and_an_unfinished_replacement_is_left_out() {
    let setup = Setup::new(Limits::default()).await;
    setup.create("sales", &[("s-1", r#"{"user":1}"#), ("s-2", "{}")]).await;
    for (name, on_bad_document) in [("strict", "stop"), ("tolerant", "skip")] {
        setup.client.admin().create_view(view(name, "user", on_bad_document)).await.expect("created");
    }
    let mut backup = setup.back_up().await;
    // Older releases back up the replacement of a view, and accept definitions that this one refuses.
    let mut next = backup.manifest.views[1].clone();
    let mut invalid = backup.manifest.views[1].clone();
    next.name = "tolerant.next".to_owned();
    (invalid.name, invalid.definition["kind"]) = ("invalid".to_owned(), "unknown".into());
    backup.manifest.views.extend([next, invalid]);
    backup.manifest.extras.clear();
    manifest::complete(&setup.reader.place, &backup.name, &backup.manifest).await.expect("written");

    let setup = Setup::with(setup.stop().await, Limits::default()).await;
    setup.refuses(&tables("strict"), "needs the table sales").await;
    let request = RestoreRequest { accepts_gaps: true, ..RestoreRequest::default() };
    let (restored, notes) = setup.restore(&request).await.expect("restored");
    assert_eq!(setup.names().await, ["sales", "strict", "tolerant"]);
    let [invalid, stopped] = &restored.failed_views[..] else { panic!("{restored:?}") };
    assert!(invalid.starts_with("the view invalid is left out"), "{invalid}");
    assert!(stopped.starts_with("the view strict has stopped at the document s-2 of sales "), "{stopped}");
    assert!(notes.contains("tolerant.next is left out") && notes.contains("no rules"), "{notes}");
    assert_eq!(setup.client.table("tolerant").count(ScanBounds::All).await, Ok(1));
    setup.stop().await;
}

#[test]
fn a_table_with_too_many_shards_begins_with_fewer_that_are_evenly_spread() {
    let settings = |partitioning: serde_json::Value, shards: u32| -> TableSettings {
        let points: Vec<String> = (1..shards).map(|at| format!("{at:04x}")).collect();
        let settings = serde_json::json!({
            "partitioning": partitioning, "shards": shards, "split_points": points, "replication": 3,
            "read_replicas": 0, "read_replica_zone": "east", "history_ms": 1,
        });
        serde_json::from_value(settings).expect("settings")
    };
    let range = |shards| settings(serde_json::json!({"range": {"group_delimiter": null}}), shards);
    for (had, asked, gets) in [(1, None, 1), (512, None, 512), (513, None, 512), (5_000, None, 512), (3, Some(9), 3)] {
        let table = NewTable { name: "t".into(), ..new_table(&range(had), asked).expect("a request") };
        assert!(table.shards == gets && table.split_points.is_sorted_by(|one, next| one < next), "{had}");
        assert_eq!(NewTable::decode(table.clone().encode(), &Limits::default()), Ok(table));
    }
    assert_eq!(new_table(&range(8), Some(4)).expect("a request").split_points, ["\0\x02", "\0\x04", "\0\x06"]);
    assert_eq!(new_table(&settings("hash".into(), 513), None).expect("a request").shards, 512);
}
