//! `trivet apply`: files and their mistakes (`files`), the conditions of steps (`steps`), roles and approvals
//! (`secured`), replacements of `views`, and a seeded model under faults (`model`). `links::declared` covers links.

mod files;
mod long;
mod model;
mod secured;
mod steps;
mod views;

use trivet_client::Client;

use crate::harness::{Cluster, Finished, client_options, eventually};

/// Writes the file, and returns its path.
fn write(cluster: &Cluster, text: &str) -> String {
    let path = cluster.root().join("apply.toml");
    std::fs::write(&path, text).expect("written");
    path.display().to_string()
}

/// Runs a command whose arguments are separated by spaces.
fn run(cluster: &Cluster, line: &str) -> Finished {
    cluster.trivet(&line.split_whitespace().collect::<Vec<_>>())
}

fn apply(cluster: &Cluster, text: &str, flags: &str) -> Finished {
    run(cluster, &format!("apply {} {flags}", write(cluster, text)))
}

#[track_caller]
fn assert_ends(ended: &Finished, code: i32, words: &str) {
    assert!(ended.code == code && ended.said().contains(words), "expected {code} and `{words}`: {ended:?}");
}

/// Waits until all views of the file serve.
async fn serves(cluster: &Cluster, text: &str) {
    eventually("the file serves", || async {
        let checked = apply(cluster, text, "--check");
        if checked.code == 0 { Ok(()) } else { Err(checked.said()) }
    })
    .await;
}

async fn client(cluster: &Cluster) -> Client {
    Client::connect(&cluster.endpoints(), client_options()).await.expect("connected")
}

/// The section of a view with one source.
fn view(name: &str, table: &str, field: &str) -> String {
    format!(
        "[views.{name}]\nkind = 'rekeyed'\nshards = 1\nsources = [{{ table = '{table}', partition_by = '{field}' }}]\n"
    )
}
