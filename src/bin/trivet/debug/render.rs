//! Formats a plan for recovery from a lost quorum. The losses come first, because the operator must read them before
//! agreeing.

use trivet_base::types::{NodeId, ShardId};
use trivet_cli::common::time::show_time_ms;
use trivet_cli::render::Table;
use trivet_control::recover::{Applied, Fate, Plan, PlannedShard};

/// Lists nodes in words: "node 3", "nodes 3 and 4", "nodes 3, 4 and 5".
fn nodes(ids: impl IntoIterator<Item = u64>) -> String {
    let ids: Vec<String> = ids.into_iter().map(|id| id.to_string()).collect();
    match ids.split_last() {
        None => "no node".to_owned(),
        Some((only, [])) => format!("node {only}"),
        Some((last, rest)) => format!("nodes {} and {last}", rest.join(", ")),
    }
}

fn shards(count: usize) -> String {
    if count == 1 { "1 shard".to_owned() } else { format!("{count} shards") }
}

/// Describes the shards that are gone, recovered and unchanged, and then the next steps.
pub fn recovery_plan(plan: &Plan) -> String {
    let of = |fate: Fate| plan.shards.iter().filter(move |shard| shard.fate == fate).collect::<Vec<_>>();
    let healthy = of(Fate::Healthy);
    let recovered = of(Fate::Recovered);
    let gone = of(Fate::Gone);

    let lost = nodes(plan.recovery.lost.iter().map(|lost| lost.node.0));
    let here = nodes(plan.nodes.iter().map(|node| node.node.0));
    let s = if plan.nodes.len() == 1 { "s" } else { "" };
    let mut text = format!("cluster {}: {here} survive{s}, {lost} lost for good\n\n", plan.cluster);

    if !gone.is_empty() {
        text += &format!(
            "GONE: no replica of {} survives. What {} held cannot be recovered, and that part of the table is not served until\n\
             the table is dropped and created again.\n\n",
            shards(gone.len()),
            if gone.len() == 1 { "it" } else { "they" },
        );
        let mut table = Table::new(&["shard", "table", "was on"]);
        for shard in &gone {
            let was = nodes(shard.lost.iter().map(|node| node.0));
            table.row(vec![shard.shard.0.to_string(), shard.table.clone(), was]);
        }
        text += &table.render();
        text.push('\n');
    }

    text += &format!(
        "{} lost {} majority and would continue from one replica each. Writes acknowledged up to its NEWEST WRITE are there;\n\
         later ones may be lost. UNCERTAIN counts log entries that may not have been committed; they take effect.\n\n",
        shards(recovered.len()),
        if recovered.len() == 1 { "its" } else { "their" },
    );
    let mut table = Table::new(&[
        "shard",
        "table",
        "kept replica",
        "log end",
        "term",
        "uncertain",
        "newest write",
        "others, entries behind",
    ]);
    for shard in &recovered {
        table.row(recovered_row(shard));
    }
    text += &table.render();
    text.push('\n');

    if recovered.iter().any(|shard| shard.shard == ShardId::SYSTEM) {
        text += "Shard 0 is the catalog: tables, splits and moves after its newest write are lost.\n";
    }
    if !plan.unknown.is_empty() {
        let ids = plan.unknown.iter().map(|shard| shard.0.to_string()).collect::<Vec<_>>().join(", ");
        text += &format!("REMOVED: shards {ids}, because the surviving catalog does not contain them.\n");
    }
    for (left, right) in &plan.merges {
        text += &format!(
            "The merge of shards {} and {} is aborted if it is not complete yet. In that case, request it again.\n",
            left.0, right.0
        );
    }
    text += &format!(
        "{} {} a majority and {} not changed.\n",
        shards(healthy.len()),
        if healthy.len() == 1 { "has" } else { "have" },
        if healthy.len() == 1 { "is" } else { "are" },
    );

    text += &format!(
        "\nNothing has been changed. To continue, apply the plan on {here}, then start the surviving nodes.\n"
    );
    text += &format!("Destroy the data of {lost}: it must never be served again.\n");
    text
}

fn recovered_row(shard: &PlannedShard) -> Vec<String> {
    let first = &shard.rests[0];
    let end = first.last.map_or((0, 0), |last| (last.term, last.index));
    let others: Vec<String> = shard.rests[1..]
        .iter()
        .map(|rest| {
            let (term, index) = rest.last.map_or((0, 0), |last| (last.term, last.index));
            // The last index of a log says nothing if the log ends in an older term than the log that the plan keeps.
            // Such a log may contain entries that the kept log lacks. These entries were never acknowledged, otherwise
            // the leader of the newer term would have them.
            let behind = if term < end.0 { "older term".to_owned() } else { (end.1 - index.min(end.1)).to_string() };
            format!("n{}: {behind}", rest.node.0)
        })
        .collect();

    vec![
        shard.shard.0.to_string(),
        shard.table.clone(),
        format!("n{}", first.node.0),
        end.1.to_string(),
        end.0.to_string(),
        first.unapplied.to_string(),
        if first.newest.0 == 0 { "-".to_owned() } else { show_time_ms(first.newest.millis()) },
        if others.is_empty() { "-".to_owned() } else { others.join(", ") },
    ]
}

/// Reports what applying the plan did on one node.
pub fn recovery_applied(node: NodeId, applied: &Applied, dry_run: bool) -> String {
    let Applied::Now(changes) = applied else {
        return format!("the plan was already applied on node {}; nothing changed\n", node.0);
    };

    let mut text = String::new();
    for change in changes {
        let what = if change.heir { "becomes its only replica" } else { "starts empty and will receive all data" };
        text += &format!("  shard {}: {}, formerly {}, {what}\n", change.shard.0, change.to, change.from);
    }

    if dry_run {
        format!("would change on node {}:\n{text}  the recovery is recorded\nnothing has been changed\n", node.0)
    } else {
        format!(
            "changed on node {}:\n{text}  the recovery is recorded\nstart the node after the plan has been applied on all surviving nodes\n",
            node.0
        )
    }
}

#[cfg(test)]
mod tests {
    use trivet_base::types::ReplicaId;
    use trivet_control::recover::ReplicaChange;

    use super::*;

    #[test]
    fn recovery_output_matches_the_golden_file() {
        let mut plan = Plan::from_json(include_str!("../../../control/recover/testdata/plan.json")).expect("a plan");
        plan.merges.push((ShardId(2), ShardId(3)));
        plan.unknown.push(ShardId(12));
        let change = |shard: u64, from: u64, to: u64, keeps_data: bool| ReplicaChange {
            shard: ShardId(shard),
            from: ReplicaId(from),
            to: ReplicaId(to),
            heir: keeps_data,
        };
        let applied = Applied::Now(vec![change(0, 2, 1_032, false), change(3, 8, 1_033, true)]);
        let text = [
            recovery_plan(&plan),
            recovery_applied(NodeId(2), &applied, true),
            recovery_applied(NodeId(2), &applied, false),
            recovery_applied(NodeId(2), &Applied::Before, false),
        ];
        trivet_cli::golden!("src/bin/trivet/golden/recovery.txt", &text.join("----\n"));
    }
}
