//! Restores that damage, a rule or a link prevents.

use std::time::Duration;

use trivet_base::runtime::{Attempts, Clock};
use trivet_base::types::{Class, FedRange, Feed, LINKS_TABLE, Limits, Link, LinkAction, Reason, Timestamp};

use super::super::RestoreRequest;
use super::super::state::time_of;
use super::{Setup, tables};
use crate::error::Cause;
use crate::manifest::Backup;
use crate::meter::Meter;
use crate::take::{BackupOptions, take};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_restore_of_a_damaged_chain_names_the_last_backup_that_can_be_restored() {
    let setup = Setup::new(Limits::default()).await;
    setup.create("t", &[]).await;
    let mut all = Vec::new();
    for value in ["0", "1", "2", "3"] {
        setup.put("t", "k", value).await;
        all.push(setup.back_up().await);
    }
    let folder = |backup: &Backup| setup.directory.path().join(&backup.name);
    let damage = |backup: &Backup| {
        std::fs::write(folder(backup).join(&backup.manifest.tables[0].files[0].name), "").expect("written");
    };
    let refuses = async |words: &str| assert_eq!(setup.refuses(&tables("t=x"), words).await, Cause::Damaged);
    damage(&all[2]);
    refuses(&format!("add --as-of {}", time_of(&all[1]))).await;
    std::fs::write(folder(&all[3]).join("manifest.json"), "").expect("written");
    refuses(&format!("add --as-of {}", time_of(&all[1]))).await;
    std::fs::remove_dir_all(folder(&all[3])).expect("removed");
    std::fs::remove_dir_all(folder(&all[1])).expect("removed");
    refuses(&format!("add --as-of {}", time_of(&all[0]))).await;
    setup.restore(&RestoreRequest { as_of: Some(all[0].version), ..tables("t=copy") }).await.expect("restored");
    assert_eq!(setup.rows("copy").await, "k=0");
    damage(&all[0]);
    refuses("no earlier backup").await;
    setup.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_check_finds_the_rules_that_refuse_the_writes_of_a_restore() {
    let setup = Setup::new(Limits::default()).await;
    setup.create("t", &[("k", "v")]).await;
    setup.back_up().await;
    let backups = setup.backups().await;
    let request =
        RestoreRequest { end_user: Some("ops".to_owned()), call_class: Some(Class::Normal), ..tables("t=copy") };
    for (rule, outcome) in [
        ("match = { verb = 'write' }", "refuses"),
        ("match = { table = 'copy*', user = 'ops', class = 'normal' }", "refuses"),
        ("match = { verb = 'write', address = '127.0.0.1' }", "may refuse"),
        ("match = { verb = 'write' }\nexcept = { address = '127.0.0.1' }", "may refuse"),
        ("match = { verb = 'write' }\nexcept = { user = 'ops' }", ""),
        ("match = { verb = 'write' }\nobserve = true", ""),
        ("match = { verb = 'write' }\non = false", ""),
        ("match = { verb = 'scan' }", ""),
        ("match = { table = 'copy' }", ""),
    ] {
        setup.apply_rules(&format!("[closed]\nrefuse = true\n{rule}")).await;
        let (refusal, said) = match setup.job().prepare(&backups, &request).await {
            Ok(plan) => (None, plan.notes.join("\n")),
            Err(error) => (Some(error.reason()), error.to_string()),
        };
        assert_eq!(refusal, (outcome == "refuses").then_some(Some(Reason::RefusedByRule)), "{rule}: {said}");
        assert_eq!(said.contains(&format!("the rule closed {outcome}")), !outcome.is_empty(), "{rule}: {said}");
    }
    setup.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_restore_replaces_neither_a_linked_table_nor_the_positions_of_links() {
    let setup = Setup::new(Limits::default()).await;
    setup.create("t", &[("k", "v")]).await;
    let offer = r#"{"connections":{"search":{"kind":"webhook","tables":["t"]}}}"#;
    setup.create(LINKS_TABLE, &[("{runners}/one", offer)]).await;
    setup.back_up().await;
    let link: Link = toml::from_str("from.table = 't'\nto.connection = 'search'").expect("a link");
    setup.client.admin().create_link("out", &link).await.expect("created");
    let replace = RestoreRequest { replace: true, ..RestoreRequest::default() };
    setup.refuses(&replace, "the link out needs t").await;
    setup.client.admin().change_link("out", LinkAction::Drop).await.expect("dropped");
    let (_, notes) = setup.restore(&replace).await.expect("restored");
    assert!(!notes.contains(LINKS_TABLE), "the backup lacks it, which needs no note: {notes}");
    setup.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_first_copy_fails_a_backup_and_a_later_one_is_named_in_the_backup_and_the_restore() {
    let setup = Setup::new(Limits::default()).await;
    setup.create("fed", &[]).await;
    setup.create("plain", &[]).await;
    let offer = r#"{"connections":{"db":{"kind":"postgres","tables":["fed"]}}}"#;
    setup.create(LINKS_TABLE, &[("{runners}/one", offer)]).await;
    let link = "from = { connections = ['db'], tables = 'shop.t' }\nto = { table = 'fed', key = '{id}' }";
    setup.client.admin().create_link("in", &toml::from_str(link).expect("a link")).await.expect("created");

    let refused = take(&setup.client, &setup.reader.place, &BackupOptions::default(), &Meter::silent()).await;
    let refusal = refused.expect_err("the table lacks rows").to_string();
    assert!(refusal.contains("`trivet link wait in`"), "{refusal}");

    // A mark ends the first copy, and a sweep removes the mark.
    let table = setup.client.table("fed");
    let link = setup.client.admin().links().await.expect("listed")[0].row.id;
    let feed = async |mark| {
        let mut versions = Vec::new();
        for FedRange { start, end, position } in table.claim(link, 1).await.expect("claimed").ranges {
            let feed = Feed { link, token: 1, start, end, from: position, to: "fed".into(), mark, ..Feed::default() };
            versions.push(table.feed(feed).await.expect("fed").version);
        }
        versions.into_iter().min()
    };
    feed(feed(None).await).await;
    let clock = Clock::system();
    let attempts = Attempts::within(&clock, Duration::from_secs(60), Duration::from_millis(20));
    attempts.poll(|| table.get("any"), Result::is_ok).await.expect("the table answers");
    feed(Some(Timestamp::ZERO)).await;

    assert_eq!(setup.back_up().await.manifest.incomplete, ["fed"]);
    setup.refuses(&tables("fed=copy plain=other"), "copy may lack rows, because its link had not finished").await;
    setup.restore(&tables("plain=other")).await.expect("restored");
    let mut request = tables("fed=copy");
    request.accepts_gaps = true;
    setup.restore(&request).await.expect("restored");
    setup.stop().await;
}
