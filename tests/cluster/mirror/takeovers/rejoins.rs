//! The file of a rejoin, and rejoins that are interrupted or lack the history.

use std::os::unix::fs::PermissionsExt;

use trivet_base::types::MirrorChange;
use trivet_client::queue::{NewJob, Take};

use super::{change, copy_all, promote, rejoin, report, run_all, saved};
use crate::harness::HEALTHY_WITHIN;
use crate::mirror::pair::Pair;

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice mirror"]
async fn a_rejoin_destroys_nothing_before_it_has_a_new_private_file() {
    let Pair { mut east, mut west } = Pair::mirrored(1).await;
    east.stop_runner();
    run_all(&east, &["put t a 1", "put t b 1"]);
    let (queue, take) =
        (east.client.queue("q").expect("a name"), Take { limit: 1, lease: HEALTHY_WITHIN, wait: HEALTHY_WITHIN });
    queue.put(NewJob::new("job", "")).await.expect("put");
    let job = queue.take(&take).await.expect("taken").remove(0);
    let table = format!("{}q", trivet_base::types::QUEUE_TABLE_PREFIX);
    east.client.table(table.as_str()).put("head/{f}", "{}").await.expect("written");
    copy_all(&east, &mut west).await;
    assert!(rejoin(&east, &west, "lost").await.expect_err("too early").message.contains("not promoted"));
    run_all(&east, &["put t a 2", "put t a 3", "del t b", "table create u --hash --shards 1", "put u c 4"]);

    promote(&west).await;
    for (region, has_head) in [(&east, true), (&west, false)] {
        assert_eq!(region.rows(&table).await.keys().any(|key| key.starts_with("head/")), has_head);
    }
    let queue = west.client.queue("q").expect("a name");
    queue.ack(&job.receipt()).await.expect("the job keeps its token");
    queue.put(NewJob::new("next", "")).await.expect("put");
    assert_eq!(queue.take(&take).await.expect("taken").len(), 1);

    east.write("taken", "mine");
    for (file, words) in [("taken", "exists already"), ("missing/lost", "cannot write")] {
        assert!(rejoin(&east, &west, file).await.expect_err(file).message.contains(words));
    }
    assert_eq!((east.read("taken").as_str(), report(&east).await.row.rejoining), ("mine", false));
    for rejoined in <[_; 2]>::from(tokio::join!(rejoin(&east, &west, "lost"), rejoin(&east, &west, "lost"))) {
        assert_eq!(rejoined.expect("rejoined").saved.expect("a file").rows, 4);
    }
    assert_eq!(saved(&east, "lost"), ["created u", "delete t b", "put t a 2", "put t a 3", "put u c 4"]);
    assert_eq!(east.cluster.root().join("lost").metadata().expect("a file").permissions().mode() & 0o777, 0o600);
    assert_eq!(east.rows("t").await, west.rows("t").await);
    east.client.admin().table("u").await.expect_err("dropped");

    // The command has ended after it recorded its file.
    west.run("put t a 5").ok();
    promote(&east).await;
    change(&west, MirrorChange::Supersede(Box::new(report(&east).await.row))).await;
    change(&west, MirrorChange::BeginRejoin).await;
    let rejoined = rejoin(&west, &east, "second").await.expect("rejoined");
    assert!(rejoined.saved.is_none() && rejoined.warnings[0].contains("earlier rejoin"), "{rejoined:?}");
    assert_eq!(west.rows("t").await["a"], "1");
}

mod long {
    use std::time::Duration;

    use trivet_base::types::{MirrorRole, Reason, Timestamp};

    use super::*;
    use crate::harness::eventually;
    use crate::mirror::pair::Region;

    /// Writes the key `busy` until the history of the table begins after this version.
    async fn trim(region: &Region, table: &str, version: Timestamp) {
        eventually("the history is trimmed", || async {
            let table = region.client.table(table);
            let now = table.put("busy", "1").await.expect("written").body.timestamp;
            let reason = table.changes_between(version, now).next_page().await.err().map(|error| error.reason);
            if reason == Some(Reason::CursorTrimmed) { Ok(()) } else { Err(reason) }
        })
        .await;
    }

    #[tokio::test(flavor = "multi_thread")]
    #[ignore = "slice mirror"]
    async fn without_history_the_file_has_the_last_state_of_each_lost_key() {
        let Pair { mut east, mut west } = Pair::of(1).await;
        run_all(&east, &["table create t --hash --shards 1 --history 2s", "put t a 1", "put t b 1", "put t c 1"]);
        west.client.admin().create_mirror("east", 0).await.expect("created");
        east.stop_runner();
        copy_all(&east, &mut west).await;
        let promoted = promote(&west).await;
        run_all(&east, &["put t a 2", "del t b", "table create u --hash --shards 1 --history 2s", "put u a 3"]);
        run_all(&west, &["put t a 2", "put t c 4", "put t d 5"]);
        let now = east.client.snapshot(&[]).await.expect("a snapshot");
        tokio::join!(trim(&east, "t", now), trim(&east, "u", now), trim(&west, "t", promoted.local));
        assert!(!rejoin(&east, &west, "lost").await.expect("rejoined").has_cut);
        let mut lines = saved(&east, "lost");
        lines.retain(|line| !line.contains("busy") && line != "compared u");
        assert_eq!(lines, ["absent t d", "compared t", "created u", "delete t b", "put t a 2", "put u a 3"]);
        copy_all(&west, &mut east).await;
    }

    /// Kills a command a little later each time, until the cluster has the role.
    async fn kill_until(region: &Region, line: &str, role: MirrorRole) {
        for millis in (0..2_000).step_by(3) {
            let mut command = region.spawn(line);
            tokio::time::sleep(Duration::from_millis(millis)).await;
            command.kill().and_then(|()| command.wait()).expect("killed");
            if report(region).await.row.role == role {
                return;
            }
        }
        region.run(line).ok();
    }

    #[tokio::test(flavor = "multi_thread")]
    #[ignore = "slice mirror"]
    async fn commands_that_are_killed_again_and_again_lose_nothing() {
        let Pair { mut east, mut west } = Pair::mirrored(1).await;
        east.stop_runner();
        east.run("put t a 1").ok();
        copy_all(&east, &mut west).await;
        run_all(&east, &["put t a 2", "table rename t u", "table create t --hash", "put t b 3"]);
        kill_until(&west, "mirror promote --accept-loss", MirrorRole::Primary).await;
        kill_until(&east, "mirror rejoin --save lost --connections connections.toml", MirrorRole::Mirror).await;
        assert_eq!(saved(&east, "lost"), ["created t", "put t b 3", "put u a 2", "renamed u"]);
        assert_eq!(east.rows("t").await, west.rows("t").await);
        copy_all(&west, &mut east).await;
    }
}
