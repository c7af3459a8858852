//! Random files, manual changes, restarts and killed runs, against a naive model.
//!
//! The model is a map from objects to one number each. Applying a file inserts its entries, and pruning first removes all
//! but tables and rows. The test reads the cluster with the ordinary calls, which `apply` does not use.

use std::collections::BTreeMap;
use std::io::{BufRead, BufReader};

use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};
use trivet_base::types::Result;
use trivet_client::Client;

use super::{apply, client, run, view, write};
use crate::harness::{Cluster, eventually};

/// Numbers by kind and name. A row is named by its table.
type State = BTreeMap<(&'static str, String), u64>;

const HOUR_MS: u64 = 3_600_000;

/// Views derive from `source`. So `a` and `b` can always be renamed and truncated.
fn random_file(random: &mut StdRng) -> State {
    let mut file = State::from([(("table", "source".into()), 1)]);
    for (kind, names) in
        [("table", "a b"), ("row", "a b"), ("view", "v w"), ("rule", "r s"), ("setting", "log.slow_ms")]
    {
        for name in names.split(' ') {
            if random.random_bool(0.7) && (kind != "row" || file.contains_key(&("table", name.into()))) {
                file.insert((kind, name.into()), random.random_range(1..=2));
            }
        }
    }
    file
}

fn text(file: &State) -> String {
    let section = |((kind, name), number): (&(&str, String), &u64)| match *kind {
        "table" => format!("[tables.{name}]\nshards = 1\nhistory = '{}m'\n", number * 60),
        "row" => format!("[[rows]]\ntable = '{name}'\nkey = 'k'\nvalue = {number}\n"),
        "view" => view(name, "source", &format!("field{number}")),
        "rule" => format!("[rules.{name}]\nshare = '{number}%'\nuntil = '1d'\n"),
        _ => format!("[settings]\n{name} = {number}00\n"),
    };
    file.iter().map(section).collect()
}

async fn observe(client: &Client) -> Result<State> {
    let (admin, mut state) = (client.admin(), State::new());
    let mut views = admin.views().await?;
    // A replacement comes after its view, and counts in its place.
    views.sort_by_key(|view| view.table.table.id);
    for view in views {
        let name = view.table.table.name.trim_end_matches(".next").to_owned();
        state.insert(("view", name), if view.definition.contains("field1") { 1 } else { 2 });
    }
    for table in admin.tables().await?.into_iter().map(|it| it.table) {
        if table.view.is_none() && !table.name.starts_with("trivet.") {
            let row = client.table(&*table.name).get("k").await?.body;
            state.extend(row.map(|row| (("row", table.name.clone()), u64::from(row.value[0] - b'0'))));
            state.insert(("table", table.name), table.history_ms / HOUR_MS);
        }
    }
    for (name, rule) in admin.rules().await?.rules {
        state.insert(("rule", name), u64::from(rule.share_per_mille) / 10);
    }
    for (key, value) in admin.stored_settings().await? {
        state.insert(("setting", key), value.parse::<u64>().expect("a number") / 100);
    }
    Ok(state)
}

/// Makes a change without `apply`, in the cluster and in the model.
fn drift(cluster: &Cluster, model: &mut State, choice: u32, round: u32) {
    let key = |kind, name: &str| (kind, name.to_owned());
    let table = ["a", "b"].into_iter().find(|name| model.contains_key(&key("table", name)));
    let line = match (choice, table) {
        (0, Some(table)) => {
            for kind in ["table", "row"] {
                let moved = model.remove(&key(kind, table));
                model.extend(moved.map(|number| ((kind, format!("old{round}")), number)));
            }
            format!("table rename {table} old{round} --yes")
        }
        (1, Some(table)) => {
            model.remove(&key("row", table));
            format!("table truncate {table} --yes")
        }
        (2, Some(table)) => {
            model.insert(key("table", table), 3);
            format!("table alter {table} --history 3h")
        }
        (3, Some(table)) => {
            model.insert(key("row", table), 3);
            format!("put {table} k 3")
        }
        _ => {
            model.insert(key("rule", "r"), 3);
            "rule on r --share 3% --for 1d".to_owned()
        }
    };
    run(cluster, &line).ok();
}

pub async fn run_seed(seed: u64, nodes: u64, rounds: u32) {
    let (mut cluster, mut random, mut model) = (Cluster::of(nodes).await, StdRng::seed_from_u64(seed), State::new());
    for round in 0..rounds {
        let (file, prune) = (random_file(&mut random), random.random_bool(0.5));
        let (text, flags) = (text(&file), if prune { "--prune --switches --yes" } else { "--yes" });
        let context = format!("seed {seed}, round {round}, {flags}:\n{text}");
        let applied = |model: &State| {
            let kept = model.clone().into_iter().filter(|((kind, _), _)| !prune || ["table", "row"].contains(kind));
            kept.chain(file.clone()).collect::<State>()
        };
        let check = |cluster: &Cluster, model: &State| {
            let checked = apply(cluster, &text, &format!("{flags} --check"));
            assert_eq!(checked.code, if applied(model) == *model { 0 } else { 6 }, "{context}{checked:?}");
        };
        check(&cluster, &model);
        if round % 2 == 0 {
            let path = write(&cluster, &text);
            let mut child = cluster.spawn(&["apply", &path].into_iter().chain(flags.split(' ')).collect::<Vec<_>>());
            BufReader::new(child.stdout.as_mut().expect("a pipe")).lines().nth(random.random_range(0..8));
            if round % 4 == 2 {
                cluster.crash(random.random_range(1..=nodes));
            } else {
                child.kill().expect("killed");
            }
            child.wait().expect("ended");
            cluster.healthy().await;
        }
        // A step is stale if the replacement of a view becomes ready meanwhile, or if a killed run's request arrives.
        let mut runs = (0..4).map(|_| apply(&cluster, &text, flags));
        assert!(
            runs.find(|ended| ended.code != 3)
                .inspect(|ended| println!("{ended:?}"))
                .is_some_and(|ended| ended.code == 0),
            "{context}"
        );
        model = applied(&model);
        let client = client(&cluster).await;
        eventually(&context, || async {
            let seen = observe(&client).await;
            if seen.as_ref() == Ok(&model) { Ok(()) } else { Err(format!("{seen:?} instead of {model:?}")) }
        })
        .await;
        assert_eq!(apply(&cluster, &text, &format!("{flags} --json")).json()["done"], 0, "{context}");
        drift(&cluster, &mut model, (round + seed as u32) % 5, round);
        check(&cluster, &model);
        apply(&cluster, &run(&cluster, "apply --export").ok(), "--check --prune --switches").ok();
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn the_cluster_follows_random_files_despite_drift_restarts_and_killed_runs() {
    run_seed(0, 1, 6).await;
}
