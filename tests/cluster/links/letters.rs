//! Rows that a webhook refuses become dead letters, and hold up no other row.

use rustix::process::Signal;
use serde_json::Value;

use super::files::hex;
use super::receiver::{BAD_VALUE, PATH, Reply, TOKEN};
use super::site::{HOOK, Site};
use crate::harness::put;

/// Writes a value that the receiver refuses, and returns its version.
async fn put_bad(site: &Site, key: impl AsRef<[u8]>) -> String {
    site.cluster.kv(1).put(put("t", key, BAD_VALUE)).await.expect("written").into_inner().version.to_string()
}

/// Waits for the link, checks the sorted keys of its dead letters, and returns the letters in this order.
#[track_caller]
fn assert_letters(site: &Site, keys: &[&str]) -> Vec<Value> {
    let waited = site.wait("hook");
    assert_eq!(waited.code, if keys.is_empty() { 0 } else { 6 }, "{waited:?}");
    let mut letters = site.run("link bad hook -o json").json().as_array().expect("a list").clone();
    let key = |letter: &Value| letter["key"].as_str().or(letter["key_hex"].as_str()).expect("a key").to_owned();
    letters.sort_by_key(key);
    assert_eq!(letters.iter().map(key).collect::<Vec<_>>(), keys);
    assert_eq!(site.describe("hook")["bad_rows"], keys.len());
    letters
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn a_dead_letter_stays_until_its_key_is_delivered() {
    let mut site = Site::small().await;
    for number in 0..40 {
        site.cluster.kv(1).put(put("t", format!("good-{number}"), "1")).await.expect("written");
    }
    put_bad(&site, "a").await;
    site.create(HOOK).ok();
    assert_letters(&site, &["a"]);
    assert_eq!(site.shown("hook").matches("good-").count(), 40, "the other rows of the batch arrive");

    let binary = hex(b"\xff\0");
    put_bad(&site, "b").await;
    let versions = [put_bad(&site, "a").await, put_bad(&site, "b").await, put_bad(&site, b"\xff\0").await];
    let letters = assert_letters(&site, &["a", "b", &binary]);
    for (letter, version) in letters.iter().zip(versions) {
        assert_eq!(letter["version"], version, "a key has one letter, for its newest version");
        assert!(letter["reason"].to_string().contains("422"), "{letter}");
    }
    site.end_runner("first", Signal::KILL);
    site.start_runner("second").await;
    site.has_problems(&["LINK_BAD_ROWS"]).await;
    site.assert_hidden(&[BAD_VALUE, TOKEN, PATH]);
    site.described("hook", "the next runner continues", |found| found["runner"] == "second").await;
    assert_eq!(assert_letters(&site, &["a", "b", &binary]), letters);

    site.run("put t a corrected").ok();
    site.run("del t b").ok();
    assert_letters(&site, &[&binary]);
    site.fails("link retry hook", 6, "");
    site.receiver.state().is_lenient = true;
    site.run("link retry hook").ok();
    site.assert_delivered("hook").await;

    site.receiver.state().is_lenient = false;
    put_bad(&site, "c").await;
    // An expiry is no change, and the sweep has no record for this key.
    site.run(&format!("put t expired {BAD_VALUE} --ttl 1ms")).ok();
    assert_letters(&site, &["c", "expired"]);
    site.receiver.state().is_lenient = true;
    site.run("link sweep hook").ok();
    site.assert_delivered("hook").await;
    assert_eq!(site.run("link bad hook -o json").json().to_string(), "[]");
    site.has_problems(&[]).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn dismissed_letters_stay_away_and_an_altered_link_keeps_its_position() {
    let mut site = Site::small().await;
    site.run("put t good 1").ok();
    put_bad(&site, "a").await;
    site.create(HOOK).ok();
    assert_letters(&site, &["a"]);
    site.run("link bad hook --dismiss").ok();
    assert_letters(&site, &[]);
    let sent = site.records("hook").len();

    site.run("link pause hook").ok();
    for key in ["b", "c", "d"] {
        site.run(&format!("put t {key} 1")).ok();
    }
    site.write("altered.toml", &(HOOK.replace("'web'", "'web', batch_rows = 1") + "max_lag = '1h'"));
    site.run("link alter altered.toml").ok();
    site.receiver.state().replies.clear();
    site.run("link resume hook").ok();
    assert_letters(&site, &[]);
    assert_eq!(site.records("hook").len(), sent + 3, "no sweep");
    assert_eq!(site.receiver.state().replies[&Reply::Apply], 3, "one row in each request");

    put_bad(&site, "e").await;
    assert_letters(&site, &["e"]);
    site.end_runner("first", Signal::TERM);
    site.start_runner("second").await;
    assert_letters(&site, &["e"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_link_that_stops_at_a_bad_row_continues_only_when_it_is_resumed() {
    let mut site = Site::small().await;
    site.create(&format!("{HOOK}on_bad_row = 'stop'")).ok();
    site.wait("hook").ok();
    put_bad(&site, "a").await;
    site.fails("link wait hook --timeout 60s", 1, "link bad hook");
    site.run("put t b 1").ok();

    site.end_runner("first", Signal::TERM);
    site.start_runner("second").await;
    site.described("hook", "the next runner reports", |found| found["runner"] == "second").await;
    site.has_problems(&["LINK_BAD_ROWS", "LINK_STOPPED"]).await;
    assert_eq!(site.describe("hook")["state"], "stopped");
    assert_eq!(site.describe("hook")["cause"], "bad_row");
    assert_eq!(site.shown("hook"), "");

    site.run("link resume hook").ok();
    assert_letters(&site, &["a"]);
    assert_eq!(site.shown("hook"), "b=1");
}
