//! Recovers a cluster that has lost a majority of the replicas of some shards for good, including those of the catalog.

use std::collections::BTreeSet;
use std::time::Duration;

use trivet_wire::proto::v1::ShardInfo;

use crate::harness::{Cluster, Finished, binary, eventually, finish, get, put};
use crate::load::connect;
use crate::rejoining::fill;

/// Number of rows written before the nodes are lost.
const ROWS: u32 = 400;

/// Chooses three of five nodes to lose. Without them, some shards have one replica left and some have two of three, but
/// every shard has at least one.
fn victims(shards: &[ShardInfo]) -> BTreeSet<u64> {
    let mut triples = Vec::new();
    for first in 1..=3 {
        for second in first + 1..=4 {
            triples.extend((second + 1..=5).map(|third| BTreeSet::from([first, second, third])));
        }
    }
    let left = |shard: &ShardInfo, lost: &BTreeSet<u64>| {
        shard.replicas.iter().filter(|replica| !lost.contains(&replica.node)).count()
    };
    let fits = |lost: &BTreeSet<u64>| {
        let left: BTreeSet<usize> = shards.iter().map(|shard| left(shard, lost)).collect();
        left.contains(&1) && left.contains(&2) && !left.contains(&0)
    };
    triples.into_iter().find(fits).expect("eight shards do not cover all ten triples")
}

fn debug(arguments: &[&str]) -> Finished {
    finish(binary().args(["debug", "recover"]).args(arguments))
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn a_cluster_without_quorum_recovers_from_the_surviving_replicas() {
    // Shards that join carriers would change their replicas after the victims are chosen. carriers.rs recovers such shards.
    let mut cluster = Cluster::of_nodes(5, |node| node.settings.push("carriers.gather_after_ms=0".into()));
    cluster.ids().into_iter().for_each(|id| cluster.start(id));
    cluster.healthy().await;
    cluster.create_hash_table("t", 8).await;
    fill(&cluster, "t", ROWS).await;
    let shards = cluster.shards("t").await;
    let lost = victims(&shards);
    let survivors: Vec<u64> = cluster.ids().into_iter().filter(|id| !lost.contains(id)).collect();
    let path = |name: &str| cluster.root().join(name).to_str().expect("a path of text").to_owned();
    let directory = |id: u64| cluster.node(id).directory.to_str().expect("a path of text").to_owned();
    let (plan_file, directories) = (path("plan.json"), survivors.iter().map(|&id| directory(id)).collect::<Vec<_>>());
    let files: Vec<String> = survivors.iter().map(|id| path(&format!("survivor-{id}.json"))).collect();
    // All replicas have the same data, so the one that survives has everything.
    cluster.checksums_equal("t").await;
    let busy = debug(&["collect", "--data", &directories[0]]);
    assert!(busy.code != 0 && busy.err.contains("in use"), "{}", busy.said());
    for id in cluster.ids() {
        cluster.kill(id);
    }

    for (directory, file) in directories.iter().zip(&files) {
        let collected = debug(&["collect", "--data", directory]).ok();
        std::fs::write(file, collected).expect("written");
    }
    let ids = lost.iter().map(ToString::to_string).collect::<Vec<_>>().join(",");
    let incomplete = debug(&["plan", &files[0], "--lost", &ids]);
    assert!(incomplete.code != 0 && incomplete.err.contains("nothing is given for node"), "{}", incomplete.said());
    let report = debug(&["plan", &files[0], &files[1], "--lost", &ids, "--save", &plan_file]).ok();
    println!("{report}");
    let majority_lost =
        |shard: &&ShardInfo| shard.replicas.iter().filter(|replica| lost.contains(&replica.node)).count() >= 2;
    let expected = shards.iter().filter(majority_lost).count() + 1;
    assert!(report.contains(&format!("{expected} shards lost their majority")), "{report}");

    let unconfirmed = debug(&["apply", &plan_file, "--data", &directories[0]]);
    assert_eq!(unconfirmed.code, 2, "{}", unconfirmed.said());
    let accept = "--yes-i-accept-that-data-may-be-lost";
    for directory in &directories {
        let dry = debug(&["apply", &plan_file, "--data", directory, "--dry-run"]).ok();
        assert!(dry.contains("nothing has been changed"), "{dry}");
        let done = debug(&["apply", &plan_file, "--data", directory, accept]).ok();
        println!("{done}");
        let again = debug(&["apply", &plan_file, "--data", directory, accept]).ok();
        assert!(again.contains("already applied"), "{again}");
    }

    for &id in &survivors {
        cluster.start(id);
    }
    // Everything is served again without the lost nodes, before any new node joins.
    for number in 0..ROWS {
        let key = if number < 200 { format!("row-{number:06}") } else { format!("{{tag-200}}row-{number:06}") };
        let kv = cluster.kv(survivors[number as usize % 2]);
        let answer =
            eventually("a row that survived is served", || async { kv.clone().get(get("t", &key)).await }).await;
        assert_eq!(answer.into_inner().found.expect("the row is there").value.len(), 1_024, "{key}");
    }
    let kv = cluster.kv(survivors[0]);
    eventually("a new row is written", || async { kv.clone().put(put("t", "new", "after")).await }).await;

    // A lost node that returns with its old data is refused before its replicas take part in their old groups.
    let ghost = *lost.iter().next().expect("three are lost");
    let refused = cluster.node(ghost).start_refused();
    assert!(refused.code != 0 && refused.said().contains("given up"), "{}", refused.said());

    cluster.newcomer(6).start();
    cluster.healthy().await;
    let members: BTreeSet<u64> = survivors.iter().copied().chain([6]).collect();
    for shard in cluster.shards("t").await {
        let nodes: BTreeSet<u64> = shard.replicas.iter().map(|replica| replica.node).collect();
        assert_eq!(nodes, members, "shard {} must have a replica on every node", shard.id);
    }
    cluster.checksums_equal("t").await;
    let after = cluster.trivet(&["get", "t", "new"]).ok();
    assert_eq!(after.trim(), "after");
    let status = cluster.trivet(&["cluster", "status"]).ok();
    println!("{status}");
    assert!(status.contains("recovered from a lost quorum"), "{status}");
    let nodes = cluster.trivet(&["node", "list", "-o", "json"]).json();
    assert_eq!(nodes.as_array().map(Vec::len), Some(3), "the lost nodes must have left: {nodes}");
    // The catalog accepts changes again.
    cluster.create_hash_table("later", 4).await;
    cluster.trivet(&["put", "later", "k", "v"]).ok();
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn a_lone_survivor_names_the_next_step_before_and_after_its_recovery_and_creates_tables() {
    let mut cluster = Cluster::with_table(3).await;
    cluster.gathered("t").await;
    let root = cluster.root().to_owned();
    let path = |name: &str| root.join(name).to_str().expect("a path of text").to_owned();
    cluster.trivet(&["put", "t", "k", "v"]).ok();
    cluster.trivet(&["backup", &path("place")]).ok();
    cluster.checksums_equal("t").await;
    let refusal = |cluster: &Cluster, node: &str| cluster.trivet(&["node", "decommission", node]).err;
    let said = refusal(&cluster, "3");
    assert!(said.contains("no other node can take its replicas: add a node"), "{said}");

    let client = connect(&cluster).await;
    cluster.kill(2);
    cluster.kill(3);
    let outage = "the catalog has no majority: it has 3 copies, and nodes 2 and 3 are down";
    eventually("a change names the nodes that are down", || async {
        let changed = client.admin().within(Duration::from_secs(1)).set_balancing(false).await;
        if changed.as_ref().is_err_and(|error| error.message.contains(outage)) {
            Ok(())
        } else {
            Err(format!("{changed:?}"))
        }
    })
    .await;
    let said = cluster.trivet(&["queue", "put", "q", "k", "--deadline", "2s"]).err;
    assert!(said.contains(outage), "{said}");
    cluster.kill(1);

    let (data, survivor, plan) = (path("node1"), path("survivor.json"), path("plan.json"));
    std::fs::write(&survivor, debug(&["collect", "--data", &data]).ok()).expect("written");
    debug(&["plan", &survivor, "--lost", "2,3", "--save", &plan]).ok();
    let saved = std::fs::read_to_string(&plan).expect("saved").split_whitespace().collect::<String>();
    assert!(saved.contains(r#""next_ids":{"table":2,"#), "{saved}");
    debug(&["apply", &plan, "--data", &data, "--yes-i-accept-that-data-may-be-lost"]).ok();
    cluster.start(1);
    let status = eventually("the status asks for new nodes, and for nothing else", || async {
        let status = cluster.trivet(&["cluster", "status"]).out;
        let is_recovered = status.contains("node 2 was given up") && !status.contains("leader");
        if is_recovered && !status.contains("no majority") { Ok(status) } else { Err(status) }
    })
    .await;
    assert!(status.contains("Add new nodes with `trivet serve --join`") && status.contains("add 2 nodes"), "{status}");
    assert!(["decommission", "receiving", "Start the"].iter().all(|wrong| !status.contains(wrong)), "{status}");
    let said = refusal(&cluster, "2");
    assert!(said.contains("given up") && said.contains("--join"), "{said}");

    // New tables begin with one copy, as in a cluster of one node, and get the others when nodes join.
    cluster.trivet(&["queue", "put", "q", "k", "--deadline", "60s"]).ok();
    cluster.trivet(&["restore", &path("place"), "--table", "t=back"]).ok();
    assert_eq!(cluster.trivet(&["get", "back", "k"]).ok().trim(), "v");
    for id in [4, 5] {
        cluster.newcomer(id).start();
    }
    eventually("the new nodes replace the lost ones", || async {
        let status = cluster.trivet(&["cluster", "status"]);
        let is_whole = status.code == 0 && status.out.contains("3 of 3 nodes") && !status.out.contains("are missing");
        if is_whole { Ok(()) } else { Err(status.out) }
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn views_equal_their_tables_after_one_side_has_lost_writes_in_a_recovery() {
    const LOSING: [u64; 3] = [1, 2, 3];
    const KEEPING: [u64; 3] = [3, 4, 5];
    let mut cluster = Cluster::of(5).await;
    let root = cluster.root().to_owned();
    let path = |name: &str| root.join(name).to_str().expect("a path of text").to_owned();
    cluster.trivet(&["cluster", "pause"]).ok();

    for table in ["lost", "kept"] {
        cluster.create_hash_table(table, 1).await;
        cluster.trivet(&["put", table, "k", r#"{"n":1}"#]).ok();
    }
    let views = [("plain", "lost", false, 1), ("ahead", "lost", true, 1), ("behind", "kept", true, 10)];
    for (view, table, has_cuts, _) in views {
        let definition = format!(
            "name = '{view}'\nkind = 'aggregate'\nshards = 1\nwhole_transactions = {has_cuts}\naggregates.n = 'sum(n)'\n\
             [[sources]]\ntable = '{table}'\npartition_by = []"
        );
        std::fs::write(path(view), definition).expect("written");
        cluster.trivet(&["view", "create", &path(view), "--wait"]).ok();
    }
    for (table, wanted) in
        [("lost", LOSING), ("plain", KEEPING), ("ahead", KEEPING), ("kept", KEEPING), ("behind", LOSING)]
    {
        let shard = cluster.shards(table).await.remove(0);
        let hosts: BTreeSet<u64> = shard.replicas.iter().map(|replica| replica.node).collect();
        let wanted = BTreeSet::from(wanted);
        for (from, to) in hosts.difference(&wanted).zip(wanted.difference(&hosts)) {
            let line = format!("shard move {} --from {from} --to {to} --wait 60s", shard.id);
            cluster.trivet(&line.split(' ').collect::<Vec<_>>()).ok();
        }
        cluster.checksums_equal(table).await;
    }

    cluster.kill(1);
    let kv = cluster.kv(4);
    for table in ["lost", "kept"] {
        eventually("the row is written", || async { kv.clone().put(put(table, "k", r#"{"n":10}"#)).await }).await;
    }
    for (view, ..) in views {
        shows_total(&cluster, view, 10).await;
    }
    (2..=5).for_each(|id| cluster.kill(id));

    recover(&mut cluster, &[1, 4, 5], "2,3");

    for (view, _, _, total) in views {
        shows_total(&cluster, view, total).await;
    }
}

/// Recovers a stopped cluster without the `lost` nodes, and starts the survivors.
pub fn recover(cluster: &mut Cluster, survivors: &[u64], lost: &str) {
    let path = |name: &str| cluster.root().join(name).to_string_lossy().into_owned();
    let directory = |id: u64| cluster.node(id).directory.to_string_lossy().into_owned();
    let files: Vec<String> = survivors.iter().map(|id| path(&format!("{id}.json"))).collect();
    let plan = path("plan");

    let mut planning = vec!["plan", "--save", &plan];
    for (&id, file) in survivors.iter().zip(&files) {
        std::fs::write(file, debug(&["collect", "--data", &directory(id)]).ok()).expect("written");
        planning.push(file);
    }
    planning.extend(["--lost", lost]);
    debug(&planning).ok();

    for &id in survivors {
        debug(&["apply", &plan, "--data", &directory(id), "--yes-i-accept-that-data-may-be-lost"]).ok();
    }
    survivors.iter().for_each(|&id| cluster.start(id));
}

async fn shows_total(cluster: &Cluster, view: &str, total: u32) {
    eventually(&format!("{view} shows {total}"), || async {
        let said = cluster.trivet(&["get", view, "{all}"]);
        if said.out.is_empty() {
            return Err(said.said());
        }

        // A view may refuse reads for a while, but its first answer must be right.
        assert_eq!(said.out.trim(), format!("{{\"n\":{total}}}"), "{view}");
        Ok(())
    })
    .await;
}
