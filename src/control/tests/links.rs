//! Links on running nodes. The tests write the rows of a runner themselves.

use bytes::Bytes;
use serde_json::json;
use trivet_base::catalog::change;
use trivet_base::types::{
    Action, ConnectionKind, LINKS_TABLE, Link, LinkAction, LinkId, LinkState, Operation, Reason, ScanBounds, Timestamp,
};
use trivet_wire::admin::TableChange;

use super::elastic::until;
use super::{House, NO_END};
use crate::Control;
use crate::links::{self, LinkAsk, duty, table};

const OFFER: &str = r#"{"connections": {"lake": {"kind": "files", "tables": ["t"]}}}"#;

fn link() -> Link {
    serde_json::from_value(json!({ "from": { "table": "t" }, "to": { "connection": "lake" } })).expect("a link")
}

/// A cluster of node 3 alone, which never has to forward a request.
fn single_node() -> House {
    let mut house = House::new();
    house.machines.retain(|id, _| id.0 == 3);
    house.start(3, NO_END);
    house.settle(3);
    house.create(3, "t", 1);
    house.create(3, LINKS_TABLE, 1);
    house
}

async fn put(control: &Control, keys: impl IntoIterator<Item = Bytes>, value: impl ToString) {
    let action = Action::Put { value: value.to_string().into(), ttl_ms: None };
    let operations = keys.into_iter().map(|key| Operation { key, action: action.clone() }).collect();
    table::write(&control.node, operations).await.expect("written");
}

#[test]
fn a_link_needs_a_runner_and_protects_its_tables_until_it_is_dropped_with_its_rows() {
    let house = single_node();
    let kept = house.ask(3, async |control| {
        put(control, ["{runners}/broken".into()], "[").await;
        let runner = put(control, ["{runners}/one".into()], OFFER);
        assert_eq!(futures::join!(control.create_link("out", link()), runner).0, Ok(true));
        assert_eq!(control.create_link("stays", link()).await, Ok(true));
        put(control, ["{runners}/one".into()], "[").await;
        assert_eq!(control.create_link("out", link()).await, Ok(false));

        for (name, dry_run) in [("t", true), ("t", false), (LINKS_TABLE, true), (LINKS_TABLE, false)] {
            let renaming =
                TableChange { table: name.into(), new_name: Some("u".into()), dry_run, ..Default::default() };
            for error in [
                control.drop_table(name, dry_run).await.expect_err("linked"),
                control.truncate_table(name, dry_run).await.expect_err("linked"),
                control.alter_table(renaming).await.expect_err("linked"),
            ] {
                assert!(error.reason == Reason::TableInUse && error.message.contains("out, stays"), "{error}");
            }
        }

        let reports = control.links().await.expect("links");
        let out = reports[0].row.id;
        let stays = reports[1].row.id;
        put(control, (0..501).map(|number| out.key(&format!("bad/{number}"))), "{}").await;
        let foreign = Bytes::from(format!("{{0{out}}}/status"));
        for key in [stays.status_key(), foreign.clone()] {
            put(control, [key], "{}").await;
        }
        control.change_link("out", LinkAction::Drop).await.expect("dropped");
        let error = control.create_link("out", link()).await.expect_err("no runner");
        assert_eq!(error, change::no_runner());
        [stays.status_key(), foreign, "{runners}/one".into(), "{runners}/broken".into()]
    });
    until(&house, "only the rows of the dropped link are deleted", async |control| {
        let page = table::page(&control.node, ScanBounds::All, None).await.expect("a page");
        page.rows.len() == kept.len() && page.rows.iter().all(|row| kept.contains(&row.key))
    });
}

#[test]
fn the_status_of_a_link_shows_in_that_of_the_cluster_and_releases_history() {
    single_node().ask(3, async |control| {
        let id = LinkId(1);
        let created = control
            .writer
            .write_if_due(|directory| change::create_link(directory, "out", &link(), ConnectionKind::Files, id, 0));
        created.await.expect("a link");
        assert_eq!(control.links().await.expect("links")[0].state(), LinkState::NotRunning);
        let released = async |keep_from: Timestamp| {
            put(control, [id.status_key()], json!({ "bad_rows": 2, "keep_from": keep_from })).await;
            duty::release_history(&control.writer).await.expect("released");
            control.node.directory().link("out").expect("a link").keep_from
        };
        let minute = Timestamp::from_millis(60_000);
        assert_eq!(released(minute).await, minute);
        assert_eq!(released(Timestamp::ZERO).await, minute);
        assert!(released(Timestamp::MAX).await.millis() <= control.node.clock().wall_ms());

        let status = control.status().await;
        let is_shown = status.findings.iter().any(|problem| problem.sentence == "the link out has 2 dead letters");
        assert!(is_shown && status.is_complete(), "{:?}", status.findings);
    });
}

#[test]
fn the_status_of_the_cluster_says_why_that_of_a_link_cannot_be_read() {
    let mut house = House::founded();
    house.create(1, "t", 1);
    house.create(1, LINKS_TABLE, 1);
    let question = LinkAsk::Create { name: "out".into(), link: link().into(), kind: ConnectionKind::Files };
    until(&house, "a link", async |control| links::request(&control.node, question.clone()).await.is_ok());
    house.crash(1);
    house.crash(2);
    let findings = house.ask(3, async |control| control.status().await).findings;
    let problem = findings.iter().find(|problem| problem.code == "LINK_NOT_RUNNING").expect("reported");
    assert!(problem.sentence.starts_with("the link out has no status, because trivet.links is unavailable: "));
}
