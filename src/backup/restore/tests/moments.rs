//! Restores of a moment between two backups that differ in more than their rows.

use trivet_base::runtime::Clock;
use trivet_base::types::Limits;
use trivet_wire::admin::{NewView, TableChange};

use super::super::RestoreRequest;
use super::super::state::time_of;
use super::{HOUR, Setup, tables, view, without};
use crate::error::Cause;
use crate::extras::rules_of;
use crate::meter::Meter;
use crate::take::{BackupOptions, take_until};
use crate::tests::take;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn settings_views_and_rules_come_from_the_earlier_backup_and_each_change_is_named() {
    let setup = Setup::new(Limits::default()).await;
    let admin = setup.client.admin();
    setup.create("sales", &[("s-1", r#"{"user":1,"shop":2}"#)]).await;
    let history_ms = admin.table("sales").await.expect("described").table.history_ms;
    for name in ["same", "other", "dropped"] {
        admin.create_view(view(name, "user", "skip")).await.expect("created");
    }
    setup.apply_rules("[beta]\non = false\n[stable]\non = false").await;
    let rules = rules_of(&setup.client).await.expect("listed");
    setup.back_up().await;
    let as_of = Some(setup.put("sales", "s-2", r#"{"user":3,"shop":4}"#).await);
    let longer = TableChange { table: "sales".into(), history_ms: Some(2 * history_ms), ..TableChange::default() };
    admin.alter_table(longer).await.expect("altered");
    for name in ["other", "dropped"] {
        admin.drop_table(name, false).await.expect("dropped");
    }
    for name in ["other", "later"] {
        admin.create_view(NewView { history_ms: Some(history_ms), ..view(name, "shop", "skip") }).await.expect("done");
    }
    setup.apply_rules("[beta]\non = true\n[gamma]\non = false").await;
    setup.back_up().await;
    drop(admin);

    let setup = Setup::with(setup.stop().await, Limits::default()).await;
    let (_, notes) = setup.restore(&RestoreRequest { as_of, ..RestoreRequest::default() }).await.expect("restored");
    assert_eq!(setup.names().await, ["dropped", "other", "sales", "same"]);
    assert_eq!(setup.client.admin().table("sales").await.expect("described").table.history_ms, history_ms);
    assert!(setup.client.admin().view("other").await.expect("described").definition.contains("user"));
    assert_eq!(rules_of(&setup.client).await.expect("listed"), rules);
    for words in ["of sales (history)", "other changed", "dropped changed", "later is left out", "(beta, gamma)"] {
        assert!(notes.contains(words), "{words}: {notes}");
    }
    assert!(!notes.contains("same"), "{notes}");
    let (_, notes) = setup.restore(&RestoreRequest { as_of, ..tables("later") }).await.expect("restored on request");
    assert_eq!(notes, "");
    setup.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_moment_whose_rows_no_backup_has_is_refused_with_the_times_that_can_be_restored() {
    let setup = Setup::new(Limits::default()).await;
    let admin = setup.client.admin();
    for name in ["kept", "dropped", "renamed", "emptied"] {
        setup.create(name, &[("k", name)]).await;
    }
    let first = time_of(&setup.back_up().await);
    setup.create("early", &[("k", "early")]).await;
    setup.put("emptied", "k", "lost").await;
    let as_of = Some(setup.client.snapshot(&["kept", "emptied", "early"]).await.expect("a snapshot"));
    admin.drop_table("dropped", false).await.expect("dropped");
    let new_name = Some("other".to_owned());
    admin.alter_table(TableChange { table: "renamed".into(), new_name, ..TableChange::default() }).await.expect("done");
    admin.truncate_table("emptied", false).await.expect("truncated");
    setup.create("late", &[("k", "late")]).await;
    setup.put("kept", "k", "later").await;
    let second = time_of(&setup.back_up().await);
    let before_new_chain = Some(setup.put("kept", "k", "last").await);
    // After three hours, `--keep 4h` starts a new chain and keeps the old one.
    let keep = BackupOptions { keep: Some(4 * HOUR), ..BackupOptions::default() };
    let later = Clock::system().wall_ms() + 3 * 3_600_000;
    let (clock, _) = Clock::manual(later);
    let pending = Box::pin(std::future::pending());
    let third = take_until(&setup.client, &setup.reader.place, &keep, &Meter::silent(), clock, pending).await;
    let third = time_of(&third.expect("backed up"));
    drop(admin);

    let setup = Setup::with(setup.stop().await, Limits::default()).await;
    assert_eq!(setup.refuses(&tables("dropped"), &format!("--as-of {first} restores it")).await, Cause::NotFound);
    let both = format!("use --as-of {first} or --as-of {second}");
    for (request, words) in [
        (tables("emptied"), format!("truncated or replaced before the next backup: {both}")),
        (tables("renamed"), format!("called other in the next backup: {both}")),
        (tables("other"), format!("called other in the next backup: {both}")),
        (tables("dropped"), format!("does not contain it: use --as-of {first}, or")),
        (without("emptied renamed dropped"), format!("{both}, or add --without early")),
    ] {
        setup.refuses(&RestoreRequest { as_of, ..request }, &words).await;
    }
    let words = format!("starts a new chain with all its rows: use --as-of {second} or --as-of {third}");
    setup.refuses(&RestoreRequest { as_of: before_new_chain, ..tables("kept") }, &words).await;
    let request = RestoreRequest { as_of, ..without("emptied renamed dropped early") };
    let (_, notes) = setup.restore(&request).await.expect("restored");
    assert_eq!(setup.names().await, ["kept"]);
    assert_eq!(setup.rows("kept").await, "k=kept");
    assert!(notes.contains("late is left out"), "{notes}");

    let as_of = Some(setup.put("kept", "k", "in the second cluster").await);
    take(&setup.client, &setup.reader.place, &BackupOptions::default()).await.expect("backed up");
    setup.refuses(&RestoreRequest { as_of, ..tables("kept=copy") }, "the next backup comes from another cluster").await;
    setup.stop().await;
}
