//! The near cache of the Rust client answers while the cluster does not.

use std::time::Duration;

use tokio::time::sleep;
use trivet_base::types::{Error, ReadLevel};
use trivet_client::{Client, Options};

use crate::harness::{Cluster, DEADLINE, client_options, eventually};

#[tokio::test(flavor = "multi_thread")]
async fn a_near_cache_answers_without_the_cluster_until_its_copies_are_too_old() {
    let mut cluster = Cluster::with_table(1).await;
    let endpoints = cluster.endpoints();
    let options = Options { near_cache_bytes: 1 << 20, ..client_options() };
    let client = eventually("the client connects", || Client::connect(&endpoints, options.clone())).await;
    let other = eventually("the client connects", || Client::connect(&endpoints, client_options())).await;
    let read_within = async |key: &'static str, age_max: Duration, deadline: Duration| {
        let answer = client.table("t").at(ReadLevel::MaxAge(age_max)).within(deadline).get(key).await?;
        let age = answer.header.age.expect("a proven age");
        assert!(age <= age_max && !answer.header.degraded, "{answer:?}");
        Ok::<_, Error>(answer.body.map(|found| found.value))
    };
    let read = |key| read_within(key, Duration::from_secs(600), DEADLINE);

    other.table("t").put("k", "v1").await.expect("written");
    assert_eq!(read("k").await.expect("an answer").as_deref(), Some(&b"v1"[..]));
    assert_eq!(read("absent").await.expect("an answer"), None);
    client.table("t").put("k", "v2").await.expect("written");
    assert_eq!(read("k").await.expect("an answer").as_deref(), Some(&b"v2"[..]), "a client sees its own writes");
    eventually("the cache stores the new value", || async {
        other.table("t").put("k", "v3").await.expect("written");
        let stored = read("k").await.expect("an answer");
        other.table("t").put("k", "v4").await.expect("written");
        if read("k").await.expect("an answer") == stored { Ok(()) } else { Err("the answer is new") }
    })
    .await;

    cluster.kill(1);
    let value = read("k").await.expect("the copy is young enough").expect("a value");
    assert!(["v3", "v4"].iter().any(|written| value == written.as_bytes()), "{value:?}");
    assert_eq!(read("absent").await.expect("the copy is young enough"), None);
    sleep(Duration::from_secs(1)).await;
    read_within("k", Duration::from_secs(1), Duration::from_secs(1))
        .await
        .expect_err("the copy is too old, and no node runs");

    let older = |age| client.table("t").within(Duration::from_millis(200)).or_older(age).or_value("default");
    for (age_s, expected) in [(600, &value[..]), (1, b"default")] {
        let answer = older(Duration::from_secs(age_s)).get("k").await.expect("an answer");
        assert!(answer.header.degraded, "{answer:?}");
        assert_eq!(answer.body.expect("a value").value, expected, "a copy that is young enough comes first");
    }
}
