//! Creating, pausing, sweeping and dropping links, and their effect on their table.

use trivet_base::types::{Row, Timestamp};

use super::receiver::{BAD_VALUE, SECRET};
use super::records::Record;
use super::site::{FILES, HOOK, Site, in_parallel};
use super::writers::Writers;
use crate::harness::eventually;

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn a_bad_definition_creates_nothing() {
    let site = Site::small().await;
    site.run("table create private --hash").ok();
    let mistakes = [
        (String::new(), "links."),
        ("[links.hook".to_owned(), "line 1"),
        (format!("{HOOK}colour = 'red'"), "colour"),
        (format!("{HOOK}on_bad_row = 'skip'"), "record"),
        (format!("{HOOK}max_lag = '1ms'"), "max_lag"),
        (HOOK.replace("from = { table = 't' }", ""), "from"),
        (HOOK.replace("links.hook", "links.'a b'"), "a b"),
        (HOOK.replace("'t'", "'missing'"), "missing"),
        (HOOK.replace("'t'", "'private'"), "does not allow"),
        (HOOK.replace("'t'", "'system'"), "system"),
        (HOOK.replace("'t'", "'trivet.links'"), "trivet.links"),
        (HOOK.replace("'web'", "'unknown'"), "no connection 'unknown'"),
        (HOOK.replace("'web'", &format!("'http://shop:{SECRET}@{}'", site.receiver.address)), "connections file"),
        (HOOK.replace("'web'", "'web', path = 'orders'"), "to.path"),
        (FILES.replace("'disk'", "'disk', path = '../beside'"), "to.path"),
        (format!("{HOOK}{}", FILES.replace("200ms", "0s")), "to.interval"),
    ];
    // The cluster waits for a fitting runner before it refuses a connection.
    in_parallel(mistakes.iter().enumerate(), |(number, (definition, words))| {
        site.write(&format!("{number}.toml"), definition);
        let refused = site.run(&format!("link create {number}.toml"));
        assert!(refused.code > 0 && refused.err.contains(words), "{definition}: {refused:?}");
        assert!(!refused.said().contains(SECRET), "{refused:?}");
    });
    assert_eq!(site.run("link list -o json").json().to_string(), "[]");
    assert_eq!(site.receiver.state().connections, 0);
    for verb in ["describe", "pause", "resume", "sweep", "retry", "wait", "bad", "drop --yes"] {
        site.fails(&format!("link {verb} hook"), 3, "hook");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_dropped_link_leaves_no_rows_and_a_new_one_starts_from_the_beginning() {
    let site = Site::small().await;
    site.run("put t a 1").ok();
    site.run(&format!("put t b {BAD_VALUE}")).ok();
    site.create(HOOK).ok();
    let id = site.describe("hook")["id"].as_str().expect("an id").to_owned();
    site.create(HOOK).ok();
    assert_eq!(site.create(&format!("{HOOK}max_lag = '1h'")).code, 1, "another definition has the name");
    assert_eq!(site.describe("hook")["id"], id);
    assert_eq!(site.wait("hook").code, 6);
    for verb in ["drop", "truncate"] {
        site.fails(&format!("table {verb} t --yes"), 1, "TABLE_IN_USE");
    }

    assert!(site.run("scan trivet.links -o json").ok().contains(&format!("{{{id}}}")));
    site.run("link drop hook --yes").ok();
    site.run("table truncate t --yes").ok();
    site.run("put t c 3").ok();
    assert_eq!(site.shown("hook"), "a=1");
    site.create(HOOK).ok();
    site.wait("hook").ok();
    assert_eq!(site.shown("hook"), "c=3");
    let new = site.describe("hook");
    assert!(new["id"] != id && new["rows"] == 1 && new["bad_rows"] == 0, "{new}");
    eventually("the rows of the dropped link are removed", || async {
        let rows = site.run("scan trivet.links -o json").ok();
        if rows.contains(&id) { Err(rows) } else { Ok(()) }
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_paused_link_sends_nothing_and_a_sweep_repairs_the_receiver() {
    let site = Site::small().await;
    let writers = Writers::start(&site.cluster, 100, 0).await;
    site.create(&format!("{HOOK}{FILES}")).ok();
    site.wait("hook").ok();
    for (paused, other) in [("hook", "files"), ("files", "hook")] {
        site.run(&format!("link pause {paused}")).ok();
        let paused_at = Timestamp(site.run("snapshot t").ok().trim().parse().expect("a version"));
        site.fails(&format!("link wait {paused} --timeout 60s"), 1, "paused");
        writers.advance(50).await;
        site.wait(other).ok();
        // A request from before the pause may still arrive.
        let is_later = |record: &Record| matches!(record, Record::Row(row) if row.timestamp > paused_at);
        assert!(site.records(other).iter().any(is_later), "{other}");
        assert!(!site.records(paused).iter().any(is_later), "{paused}");
        site.run(&format!("link resume {paused}")).ok();
    }
    let last = writers.finish().await.pop().expect("a write");
    site.assert_delivered("hook").await;

    // The receiver loses all rows, and gains one.
    let extra = Row { key: "extra".into(), value: Some("1".into()), expires_ms: None, ..last };
    site.receiver.state().records = vec![Record::Row(extra)];
    assert_eq!(site.shown("hook"), "extra=1");
    site.run("link sweep hook").ok();
    site.assert_delivered("hook").await;
}
