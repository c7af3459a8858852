//! Switches that are interrupted, cancelled or late.

use trivet_base::types::{MirrorChange, MirrorRow, Reason};
use trivet_link::mirror::takeover;

use super::{change, copy_all, decide_switch, hand_over, report, wait_for_row};
use crate::mirror::pair::Pair;

/// Each switch must end before its request expires.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice timing"]
async fn a_runner_continues_a_switch_after_each_step() {
    let Pair { east: mut primary, west: mut mirror } = Pair::mirrored(1).await;
    for step in ["handed-over", "claimed", "decided", "decided-without-a-runner"] {
        primary.stop_runner();
        mirror.stop_runner();
        primary.run(&format!("put t {step} 1")).ok();
        let rows = primary.rows("t").await;
        if step.starts_with("decided") {
            copy_all(&primary, &mut mirror).await;
            decide_switch(&primary, &mirror).await;
        } else {
            let row = hand_over(&primary, &mirror).await;
            if step == "claimed" {
                primary.client.table("t").claim(row.link, 1).await.expect("claimed");
            }
        }
        let region = if step == "decided-without-a-runner" { &mut primary } else { &mut mirror };
        region.start_runner().await;
        wait_for_row(&mirror, step, MirrorRow::is_primary).await;
        assert_eq!((mirror.rows("t").await, primary.rows("t").await), (rows.clone(), rows), "{step}");
        assert_eq!(primary.client.table("t").put("a", "1").await.expect_err(step).reason, Reason::ReadOnlyTable);
        std::mem::swap(&mut primary, &mut mirror);
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice mirror"]
async fn a_cancellation_on_either_cluster_gives_the_writes_back() {
    let Pair { mut east, mut west } = Pair::mirrored(1).await;
    east.stop_runner();
    west.stop_runner();
    assert_eq!(takeover::cancel_switch(&east.client).await, Ok(false));
    let handing_over = hand_over(&east, &west).await;
    east.client.table("t").claim(handing_over.link, 1).await.expect("claimed");
    assert_eq!(takeover::cancel_switch(&east.client).await, Ok(true));
    east.run("put t a 1").ok();
    let late = MirrorChange::Yield(report(&west).await.cut.expect("a cut"));
    east.client.admin().change_mirror(&handing_over, late).await.expect_err("a frozen runner cannot decide");
    west.start_runner().await;
    let ended = wait_for_row(&west, "the request ends", |row| row.switch_requested_ms.is_none()).await;
    let error = ended.switch_error.as_deref().expect("a cause");
    assert_eq!(error.split(" (requested at ").next(), Some("it was cancelled on the primary"));

    west.stop_runner();
    let number = hand_over(&east, &west).await.switches;
    change(&west, MirrorChange::EndSwitch { number, error: "withdrawn".into() }).await;
    west.start_runner().await;
    assert_eq!(wait_for_row(&east, "the writes return", MirrorRow::is_primary).await.term, 1);
    east.run("put t b 2").ok();
    copy_all(&east, &mut west).await;
}

mod long {
    use super::super::request_switch;
    use super::*;
    use crate::harness::eventually;

    #[tokio::test(flavor = "multi_thread")]
    #[ignore = "slice mirror"]
    async fn an_old_request_expires_and_a_primary_ends_a_handover_without_its_mirror() {
        let Pair { east, mut west } = Pair::mirrored(1).await;
        west.stop_runner();
        let requested_ms = request_switch(&west).await.switch_requested_ms.expect("a request");
        eventually("the request is old", || async {
            let age_ms = report(&west).await.now_ms - requested_ms;
            if age_ms > 10_000 { Ok(()) } else { Err(age_ms) }
        })
        .await;
        west.start_runner().await;
        let ended = wait_for_row(&west, "the request ends", |row| row.switch_requested_ms.is_none()).await;
        assert!(ended.switch_error.is_some_and(|error| error.contains("expired")));
        assert_eq!(report(&east).await.row.switches, 0, "the writes never paused");

        west.stop_runner();
        hand_over(&east, &west).await;
        west.freeze();
        wait_for_row(&east, "the writes return", MirrorRow::is_primary).await;
        east.run("put t a 1").ok();
        west.thaw();
        copy_all(&east, &mut west).await;
    }

    /// The switch must end before its request expires.
    #[tokio::test(flavor = "multi_thread")]
    #[ignore = "slice timing"]
    async fn two_commands_make_one_switch_which_needs_a_runner_on_the_primary() {
        let Pair { mut east, west } = Pair::mirrored(1).await;
        east.stop_runner();
        eventually("the runner is missed", || async { report(&east).await.standby.map_or(Ok(()), Err) }).await;
        west.fails("mirror switch", 1, "the primary has no runner");
        east.start_runner().await;
        let (one, other) = tokio::join!(takeover::switch(&west.client), takeover::switch(&west.client));
        assert_eq!((one.expect("switched").term, other.expect("switched").term), (2, 2));
    }
}
