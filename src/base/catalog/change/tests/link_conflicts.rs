//! Links with databases and topics, compared with a graph of the places that they connect.

use proptest::test_runner::{Config, RngAlgorithm, TestRng, TestRunner};
use serde_json::json;

use super::links::{apply, catalog, new_table};
use super::*;
use crate::types::{ConnectionKind, LinkAction, LinkId};

const OUTSIDE: [&str; 5] = ["db0/s.t0", "db0/s.t1", "db1/s.t0", "bus/x", "bus/y"];

/// Builds the link from one place to another. A place outside the cluster is `CONNECTION/NAME`.
fn connect(directory: &Directory, name: &str, from: &str, to: &str) -> Result<Option<Write>> {
    let kind = if [from, to].concat().contains("bus/") { ConnectionKind::Kafka } else { ConnectionKind::Mysql };
    let from = match from.split_once('/') {
        None => json!({"table": from}),
        Some(("bus", topic)) => json!({"connections": ["bus"], "topic": topic}),
        Some((server, table)) => json!({"connections": ["spare", server], "tables": format!("{table}{{_old,}}")}),
    };
    let to = match to.split_once('/') {
        None => json!({"table": to, "key": "{id}"}),
        Some(("bus", topic)) => json!({"connection": "bus", "topic": topic}),
        Some((server, table)) => json!({"connection": server, "table": table, "key": "{id}"}),
    };
    let link = serde_json::from_value(json!({"from": from, "to": to})).expect("a link");
    create_link(directory, name, &link, kind, LinkId(directory.revision().0), 0)
}

fn reaches(edges: &[(String, &str, &str)], from: &str, to: &str) -> bool {
    from == to || edges.iter().any(|edge| edge.1 == from && reaches(edges, edge.2, to))
}

#[test]
fn exactly_the_links_that_share_a_table_or_close_a_cycle_are_refused() {
    let config = Config { cases: 64, failure_persistence: None, ..Config::default() };
    let mut runner = TestRunner::new_with_rng(config, TestRng::deterministic_rng(RngAlgorithm::ChaCha));
    let checked = runner.run(&vec((0..3usize, 0..2usize, 0..OUTSIDE.len()), 1..40), |steps| {
        let mut model = catalog();
        let mut edges = Vec::<(String, &str, &str)>::new();
        let mut directory = model.directory();
        for (number, (kind, own, other)) in steps.into_iter().enumerate() {
            let name = format!("l{number}");
            let table = ["a", "b"][own];
            let (from, to) = if kind == 0 { (OUTSIDE[other], table) } else { (table, OUTSIDE[other]) };
            let built = if kind == 2 && other < edges.len() {
                change_link(&directory, &edges.remove(other).0, LinkAction::Drop)
            } else {
                let is_taken = !to.starts_with("bus/") && edges.iter().any(|edge| edge.2 == to);
                let built = connect(&directory, &name, from, to);
                prop_assert_eq!(built.is_err(), is_taken || reaches(&edges, to, from));
                edges.extend(built.is_ok().then_some((name, from, to)));
                built
            };
            directory = directory.apply(built.ok().flatten().and_then(|it| model.write(&it)).unwrap_or_default())?;
            for entry in directory.tables() {
                let expected = edges.iter().find(|edge| edge.2 == entry.descriptor.name).map(|edge| edge.0.as_str());
                prop_assert_eq!(directory.feeding_link(entry.descriptor.id).map(|(name, _)| name), expected);
            }
        }
        Ok(())
    });
    checked.expect("the catalog agrees with the graph");
}

#[test]
fn concurrent_links_cannot_close_a_cycle_and_the_error_names_it() {
    let mut model = catalog();
    let late = connect(&model.directory(), "l4", "db0/s.t0", "a").expect("valid").expect("new");
    for (name, from, to) in [("l2", "bus/x", "b"), ("l3", "b", "db0/s.t0")] {
        apply(&mut model, |directory| connect(directory, name, from, to)).expect("a link");
    }
    assert!(model.write(&late).is_none(), "a link of another table defeats it");
    apply(&mut model, |directory| connect(directory, "l1", "a", "bus/x")).expect("a link");
    let error = connect(&model.directory(), "l4", "db0/s.t0", "a").expect_err("a cycle");
    assert!(error.message.contains("l4 → l1 → l2 → l3 → l4"), "{error}");
}

#[test]
fn a_fed_table_is_no_queue_and_gets_no_time_to_live_in_any_order() {
    let feed = |directory: &Directory| connect(directory, "in", "bus/x", "a");
    let expire = |directory: &Directory| {
        let alteration = Alteration { default_ttl_ms: Some(60_000), ..Alteration::default() };
        alter_table(directory, "a", &alteration).map(|(_, write)| write)
    };
    for ([first, second], words) in [([feed, expire], "cannot expire"), ([expire, feed], "--ttl never")] {
        let mut model = catalog();
        let late = second(&model.directory()).expect("valid").expect("a change");
        assert_eq!(apply(&mut model, first), Ok(true));
        assert!(model.write(&late).is_none());
        assert!(apply(&mut model, second).expect_err(words).message.contains(words));
    }
    let mut model = catalog();
    apply(&mut model, |directory| new_table(directory, table("queue.q", 1, 1))).expect("a table");
    assert!(connect(&model.directory(), "in", "bus/x", "queue.q").expect_err("refused").message.contains("a queue"));
}

#[test]
fn only_running_links_with_a_database_verify_and_links_from_topics_do_not_retry() {
    use LinkAction::{Pause, Retry, Verify};
    for (from, to, verifies, retries) in [
        ("db0/s.t0", "a", true, true),
        ("a", "db0/s.t0", true, true),
        ("bus/x", "a", false, false),
        ("a", "bus/x", false, true),
    ] {
        let mut model = catalog();
        apply(&mut model, |directory| connect(directory, "l", from, to)).expect("a link");
        let accepted = [Verify, Retry, Pause, Verify]
            .map(|action| apply(&mut model, |directory| change_link(directory, "l", action)).is_ok());
        assert_eq!(accepted, [verifies, retries, true, false], "{from} to {to}");
        assert_eq!(model.directory().link("l").expect("a link").requests.verifies, u64::from(verifies));
    }
}
