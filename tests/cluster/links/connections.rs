//! Rows go only where the connections file allows, and its secrets stay in the runner.

use rustix::process::Signal;

use super::receiver::{PATH, Receiver, Reply, SECRET, TOKEN};
use super::site::{FILES, HOOK, Site};

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn a_link_sends_only_while_a_connection_allows_its_table() {
    let mut site = Site::small().await;
    site.run("put t a 1").ok();
    site.create(&format!("{HOOK}{FILES}")).ok();
    site.wait("hook").ok();

    site.write("connections.toml", &site.connections("another"));
    site.offers("first", "another").await;
    site.described("hook", "the runner ends the link", |found| found["state"] == "not_running").await;
    let connections = site.receiver.state().connections;
    site.run("put t b 2").ok();
    // The other link is not affected.
    site.assert_delivered("files").await;
    site.fails("link wait hook --timeout 1s", 4, "hook");
    assert_eq!(site.shown("hook"), "a=1");

    site.run("link drop files --yes").ok();
    site.end_runner("first", Signal::TERM);
    site.write("connections.toml", "");
    site.start_runner("second").await;
    site.has_problems(&["LINK_NOT_RUNNING"]).await;
    assert_eq!(site.describe("hook")["state"], "not_running");
    assert_eq!(site.receiver.state().connections, connections);

    site.write("connections.toml", &site.connections("t"));
    site.assert_delivered("hook").await;
    site.has_problems(&[]).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn a_failing_webhook_is_reported_without_secrets_and_no_redirect_is_followed() {
    const CHECK: &str = "link check links.toml --connections connections.toml";
    let (site, elsewhere) = (Site::small().await, Receiver::start().await);
    let redirect = |status| Reply::Redirect(status, elsewhere.address);
    site.create(&format!("{HOOK}max_lag = '5s'")).ok();
    site.run(CHECK).ok();
    site.wait("hook").ok();

    for reply in [Reply::Close, Reply::Status(401), redirect(302), redirect(307)] {
        site.receiver.state().forced = Some(reply);
        site.run("put t a 1").ok();
        site.received("the runner tries again", |state| state.replies.contains_key(&reply)).await;
        site.fails(CHECK, 1, "hook");
    }
    site.described("hook", "the status names the cause", |found| found["error"].to_string().contains("307")).await;
    site.has_problems(&["LINK_LAGS"]).await;
    assert_eq!(elsewhere.state().connections, 0);

    let good = site.connections("t");
    for mistaken in [
        good.replace("http://", &format!("http://shop:{SECRET}@")),
        good.replace("allow_http = true", ""),
        good.replace("allow_http = true", &format!("secret = '{SECRET}'")),
        good.replace("allow_http = true", &format!("allow_http = '{SECRET}'")),
        good.replace(&format!("{PATH}'"), PATH),
    ] {
        site.write("mistaken.toml", &mistaken);
        let refused = site.run("link check links.toml --connections mistaken.toml");
        assert!(refused.code > 0 && refused.err.contains("mistaken.toml"), "{mistaken}: {refused:?}");
    }
    site.assert_hidden(&[SECRET, TOKEN, PATH]);

    // A pause also ends the retries.
    site.run("link pause hook").ok();
    site.receiver.state().forced = None;
    site.run("link resume hook").ok();
    site.assert_delivered("hook").await;
    assert!(site.describe("hook")["error"].is_null());
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice cluster"]
async fn a_runner_gives_up_a_link_that_only_it_cannot_serve() {
    let mut site = Site::small().await;
    let working = site.connections("t");
    site.create(HOOK).ok();
    site.wait("hook").ok();

    let broken = Receiver::start().await;
    broken.state().forced = Some(Reply::Close);
    site.write("connections.toml", &working.replace(&site.receiver.address.to_string(), &broken.address.to_string()));
    site.described("hook", "the first runner fails", |found| {
        site.run("put t a 1").ok();
        found["error"].is_string()
    })
    .await;

    site.write("working.toml", &working);
    site.start_runner_with("second", "working.toml").await;
    site.described("hook", "the second runner has the link", |found| found["runner"] == "second").await;
    site.assert_delivered("hook").await;
}
