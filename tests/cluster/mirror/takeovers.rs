//! Takeovers whose process ends after each step, or meets a second one.
//!
//! The tests stop the runners and take the first steps themselves. A runner or a command must then do the rest.

mod promotions;
mod races;
mod recoveries;
mod rejoins;
mod switches;

use serde_json::Value;
use trivet_base::runtime::Clock;
use trivet_base::types::{MirrorChange, MirrorReport, MirrorRole, MirrorRow};
use trivet_link::mirror::takeover::{self, Promoted, Rejoined};

use super::pair::Region;
use crate::harness::eventually;

async fn report(region: &Region) -> MirrorReport {
    region.client.admin().mirror().await.expect("a report").expect("a row")
}

async fn change(region: &Region, change: MirrorChange) -> MirrorRow {
    region.client.admin().change_mirror(&report(region).await.row, change).await.expect("changed")
}

async fn wait_for_row(region: &Region, what: &str, condition: impl Fn(&MirrorRow) -> bool) -> MirrorRow {
    eventually(what, || async {
        let row = report(region).await.row;
        if condition(&row) { Ok(row) } else { Err(row) }
    })
    .await
}

#[track_caller]
fn run_all(region: &Region, lines: &[&str]) {
    for line in lines {
        region.run(line).ok();
    }
}

/// Lets the mirror copy all writes, checks its table `t`, and stops its runner.
async fn copy_all(primary: &Region, mirror: &mut Region) {
    mirror.start().await;
    mirror.catch_up();
    mirror.stop_runner();
    assert_eq!(mirror.rows("t").await, primary.rows("t").await);
}

async fn request_switch(mirror: &Region) -> MirrorRow {
    change(mirror, MirrorChange::RequestSwitch(report(mirror).await.row.switches + 1)).await
}

async fn hand_over(primary: &Region, mirror: &Region) -> MirrorRow {
    change(primary, MirrorChange::HandOver(Box::new(request_switch(mirror).await))).await
}

/// Takes all steps of a switch but the last. The mirror must have all writes.
async fn decide_switch(primary: &Region, mirror: &Region) {
    let row = hand_over(primary, mirror).await;
    primary.client.table("t").claim(row.link, 1).await.expect("claimed");
    change(primary, MirrorChange::Yield(report(mirror).await.cut.expect("a cut"))).await;
}

async fn promote(mirror: &Region) -> Promoted {
    Box::pin(takeover::promote(&mirror.client, &Clock::system())).await.expect("promoted")
}

async fn rejoin(old: &Region, new: &Region, file: &str) -> trivet_base::types::Result<Rejoined> {
    let rejoined = takeover::rejoin(&old.client, Some(&new.client), &old.cluster.root().join(file)).await?;
    assert_eq!(report(old).await.row.role, MirrorRole::Mirror);
    Ok(rejoined)
}

/// The type, table, key and value of the changes in the file of a rejoin, sorted.
fn saved(region: &Region, file: &str) -> Vec<String> {
    let describe = |line: &str| {
        let line: Value = serde_json::from_str(line).expect("JSON");
        ["type", "table", "key", "value"].iter().filter_map(|name| line[name].as_str()).collect::<Vec<_>>().join(" ")
    };
    let mut lines: Vec<String> = region.read(file).lines().map(describe).collect();
    assert_eq!((lines.remove(0).as_str(), lines.pop().as_deref()), ("begin", Some("end")));
    lines.sort();
    lines
}
