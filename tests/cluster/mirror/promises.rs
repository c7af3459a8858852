//! Promises that rest on more than rows, across a switch and a promotion.

use std::time::Duration;

use trivet_base::types::{Action, ReadLevel, Reason, RequestId, Transaction};
use trivet_client::queue::{Acquired, NewJob, Receipt, Take};

use super::cuts::{Cut, content};
use super::pair::{Pair, Region};
use super::reads::by_hand::fails;
use crate::harness::{eventually, now_ms};

const HOUR: Duration = Duration::from_secs(3_600);

#[derive(Clone, Copy)]
enum Takeover {
    Switch,
    Promotion,
}

impl Takeover {
    /// Moves the writes without a loss.
    async fn run(self, old: &Region, new: &Region) {
        match self {
            Takeover::Switch => new.switch().await,
            Takeover::Promotion => {
                old.run("mirror fence --yes").ok();
                new.catch_up();
                Cut::promote(new);
            }
        }
    }
}

/// Increments a counter under a request id with this date.
fn add(sequence: u64, issued_ms: u64) -> Transaction {
    let request = Some(RequestId { client: 7, sequence, issued_ms });
    let action = Action::Add { delta: 1, min: None, max: None, ttl_ms: None };
    Transaction { request, ..Transaction::default() }.then("t", "count", action)
}

/// West takes over by a switch, and then east by a promotion.
fn there_and_back(Pair { east, west }: &Pair) -> [(Takeover, &Region, &Region); 2] {
    [(Takeover::Switch, east, west), (Takeover::Promotion, west, east)]
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice mirror"]
async fn leases_and_jobs_keep_their_holders_and_only_the_primary_grants_them() {
    let pair = Pair::mirrored(1).await;
    for (takeover, old, new) in there_and_back(&pair) {
        let acquire =
            async |region: &Region, name| region.client.leases().acquire(name, "test", HOUR, Duration::ZERO).await;
        let Ok(Acquired::Granted(lease)) = acquire(old, "billing").await else { panic!("the lease is free") };
        fails(acquire(new, "other").await, Reason::ReadOnlyTable, "is a mirror");

        let queue = old.client.queue("payouts").expect("a name");
        queue.put(NewJob::new(old.name, "").attempts(1)).await.expect("put");
        let job =
            queue.take(&Take { lease: HOUR, wait: Duration::from_secs(30), limit: 1 }).await.expect("taken").remove(0);

        takeover.run(old, new).await;
        fails(acquire(old, "other").await, Reason::ReadOnlyTable, "accepts no writes");
        assert_eq!(acquire(new, "billing").await, Ok(Acquired::Busy(lease.clone())));
        assert_eq!(new.client.leases().release("billing", lease.token).await, Ok(true));
        new.client
            .queue("payouts")
            .expect("a name")
            .ack(&Receipt::new(job.key, job.token))
            .await
            .expect("acknowledged");
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice mirror"]
async fn daily_counts_continue_after_a_takeover() {
    let pair = Pair::mirrored(1).await;
    for region in [&pair.east, &pair.west] {
        region.write("rules.toml", "[coupon]\nmatch.action = 'redeem'\nlimit = '2/day per user'\n");
        region.run("rule apply rules.toml").ok();
    }

    let today = || now_ms() / 86_400_000;
    for (takeover, old, new) in there_and_back(&pair) {
        let redeem = format!("rule check redeem --on-behalf-of {}", old.name);
        let day = today();
        old.run(&redeem).ok();
        takeover.run(old, new).await;
        new.run(&redeem).ok();
        assert!(new.run(&redeem).code != 0 || today() != day, "{} allows a third call", new.name);
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice mirror"]
async fn a_takeover_refuses_the_repeats_of_a_client_whose_clock_is_ahead_and_no_new_request() {
    let pair = Pair::mirrored(1).await;
    for (first, (takeover, old, new)) in [1, 4].into_iter().zip(there_and_back(&pair)) {
        let ahead_ms = now_ms() + 300_000;
        old.client.commit(add(first, ahead_ms)).await.expect("applied");
        takeover.run(old, new).await;
        fails(new.client.commit(add(first, ahead_ms)).await, Reason::RequestExpired, "former primary");
        new.client.commit(add(first + 1, ahead_ms)).await.expect("a new request of that client");
        new.client.commit(add(first + 2, now_ms())).await.expect("a request with the right time");
    }
    assert_eq!(pair.east.rows("t").await["count"], "6");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice mirror"]
async fn a_moment_before_a_takeover_is_refused_unless_it_is_exact() {
    let pair = Pair::mirrored(1).await;
    for (takeover, old, new) in there_and_back(&pair) {
        let paid =
            old.client.table("t").put("sale", "paid").await.expect("written").body.timestamp.end_of_millisecond();
        takeover.run(old, new).await;
        let table = new.client.table("t");
        let copied = table.get("sale").await.expect("read");
        table.put("sale", "mistake").await.expect("written");

        let words = "was a mirror";
        let transaction = Transaction::default().then("t", "sale", Action::Rollback { to: paid });
        fails(table.rollback("sale", paid).await, Reason::HistoryTrimmed, words);
        fails(new.client.commit(transaction).await, Reason::HistoryTrimmed, words);
        fails(table.at(ReadLevel::AsOf(paid)).get("sale").await, Reason::HistoryTrimmed, words);

        let cut = Cut::of(&new.status()["took_over"]).expect("a cut");
        for exact in [cut.local, copied.header.as_of] {
            assert_eq!(content(new, "t", Some(exact)).await["sale"].0, "paid");
        }
        table.rollback("sale", copied.body.expect("a row").timestamp).await.expect("a version of the key");
        assert_eq!(new.rows("t").await["sale"], "paid");
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice mirror"]
async fn a_rollback_reaches_every_snapshot_from_before_two_takeovers() {
    let pair = Pair::mirrored(1).await;
    let mut snapshots = Vec::new();
    for (takeover, old, new) in there_and_back(&pair) {
        old.client.table("t").put("sale", old.name).await.expect("written");
        new.catch_up();
        snapshots.push((pair.east.client.snapshot(&["t"]).await.expect("a snapshot"), old.name));

        old.client.table("t").put("sale", "mistake").await.expect("written");
        takeover.run(old, new).await;
    }

    // East has taken the first snapshot as the primary, and the second as the mirror.
    for (snapshot, value) in snapshots {
        pair.east.client.table("t").rollback("sale", snapshot).await.expect("an exact moment");
        assert_eq!(pair.east.rows("t").await["sale"], value);
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice mirror"]
async fn a_promotion_refuses_the_repeats_of_a_client_that_is_ahead_even_when_their_date_has_come() {
    let Pair { mut east, west } = Pair::mirrored(1).await;
    let far_ms = now_ms() + 600_000;
    east.client.commit(add(2, far_ms)).await.expect("applied");

    // The restarted node finds the first request only on its disk.
    east.cluster.kill(1);
    east.cluster.start(1);
    let of_other_client = |issued_ms| {
        let request = Some(RequestId { client: 8, sequence: 1, issued_ms });
        Transaction { request, ..add(0, 0) }
    };
    let near_ms = now_ms() + 8_000;
    east.client.commit(of_other_client(near_ms)).await.expect("applied");
    west.catch_up();

    Cut::promote(&west);
    west.client.commit(add(3, now_ms())).await.expect("a request with the right time");
    fails(west.client.commit(add(2, far_ms)).await, Reason::RequestExpired, "former primary");
    loop {
        let has_come = now_ms() > near_ms;
        fails(west.client.commit(of_other_client(near_ms)).await, Reason::RequestExpired, "former primary");
        if has_come {
            break;
        }
        tokio::time::sleep(Duration::from_millis(200)).await;
    }
    assert_eq!(west.rows("t").await["count"], "3");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice mirror"]
async fn a_promotion_that_cannot_list_the_clients_that_are_ahead_refuses_all_their_dates() {
    let Pair { east, west } = &Pair::mirrored(1).await;
    let ahead_ms = now_ms() + 600_000;
    let of_client = |client, issued_ms| {
        let request = Some(RequestId { client, sequence: 1, issued_ms });
        Transaction { request, ..add(0, 0) }
    };
    for client in 1..=1_100 {
        east.client.commit(of_client(client, ahead_ms + client)).await.expect("applied");
    }
    west.catch_up();

    west.fails("mirror switch", 1, "cannot list the clients");
    west.fails("mirror promote --accept-loss", 0, "could not list the clients");
    for (client, issued_ms) in [(1, ahead_ms + 1), (1_100, ahead_ms + 1_100), (1_101, now_ms())] {
        fails(west.client.commit(of_client(client, issued_ms)).await, Reason::RequestExpired, "former primary");
    }
    assert_eq!(west.rows("t").await["count"], "1100");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice mirror"]
async fn no_table_is_omitted_silently_and_the_drop_of_an_empty_one_stops_nothing() {
    let pair = Pair::of(1).await;
    let Pair { east, west } = &pair;
    east.run("table create trivet.carts --hash --shards 1").ok();
    pair.mirror();
    west.fails("mirror verify", 6, "missing: table trivet.carts");
    west.fails("mirror switch --dry-run", 1, "lacks trivet.carts");

    east.run("table rename trivet.carts carts").ok();
    for line in ["table create trivet.more --hash", "table rename carts trivet.carts"] {
        east.fails(line, 1, "the mirror would not copy");
    }
    west.run("mirror verify").ok();

    east.run("table drop carts --yes").ok();
    west.catch_up();
    west.run("mirror resume --drop carts").ok();
    assert_eq!(west.run("table describe carts").code, 3);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice mirror"]
async fn the_first_cuts_of_a_fenced_primary_bring_its_leases() {
    let Pair { east, mut west } = Pair::mirrored(1).await;
    west.stop_runner();
    let acquired = east.client.leases().acquire("billing", "east", HOUR, Duration::ZERO).await;
    let Ok(Acquired::Granted(lease)) = acquired else { panic!("the lease is free") };
    east.run("mirror fence --yes").ok();

    west.start_runner().await;
    west.catch_up();
    west.kill_runner();
    west.run("mirror promote --accept-loss").ok();
    let second = west.client.leases().acquire("billing", "west", HOUR, Duration::ZERO).await;
    assert_eq!(second, Ok(Acquired::Busy(lease)));
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice mirror"]
async fn the_reset_of_a_daily_count_reaches_the_mirror_although_a_call_follows_at_once() {
    let Pair { east, west } = Pair::mirrored(1).await;
    for region in [&east, &west] {
        region.write("rules.toml", "[coupon]\nmatch.action = 'redeem'\nlimit = '3/day per user'\n");
        region.run("rule apply rules.toml").ok();
    }

    let counts = east.client.table("trivet.quotas");
    for count in ["3", "2", "1"] {
        counts.delete("ana").await.expect("reset");
        counts.put("ana", count).await.expect("counted");
        eventually("the mirror has the count", || async {
            let found = west.run("get trivet.quotas ana");
            if found.out.trim() == count { Ok(()) } else { Err(found) }
        })
        .await;
    }
}
