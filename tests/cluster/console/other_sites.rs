//! A page of another origin can neither read nor act through the browser of an operator.

use serde_json::{Value, json};
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};
use tokio::net::TcpListener;

use super::browser::Browser;
use super::open;
use crate::harness::Cluster;

const APPLY: &str = "/api/v1/call/trivet.v1.Rule/Apply";

/// Sends JSON from the current page, and returns the status.
pub async fn post(browser: &Browser, url: &str, body: &str) -> Value {
    let options = json!({ "method": "POST", "headers": { "content-type": "application/json" }, "body": body });
    browser.value(&format!("fetch({url:?}, {options}).then((got) => got.status, (error) => error.name)")).await
}

/// Answers every request with this page.
async fn serve(listener: TcpListener, page: String) {
    while let Ok((stream, _)) = listener.accept().await {
        let answer = format!("HTTP/1.1 200 OK\r\ncontent-type: text/html\r\nconnection: close\r\n\r\n{page}");
        tokio::spawn(async move {
            let mut lines = BufReader::new(stream).lines();
            while lines.next_line().await?.is_some_and(|line| !line.is_empty()) {}
            lines.get_mut().write_all(answer.as_bytes()).await
        });
    }
}

/// The node has no login, and the other page differs only in its port. So no cookie rule protects the node.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice tools"]
async fn a_page_of_another_origin_cannot_turn_a_switch() {
    let Some(browser) = Browser::start().await else { return };
    let cluster = Cluster::of(1).await;
    let url = format!("http://127.0.0.1:{}{APPLY}", cluster.node(1).http);
    let turn = r#"{"switches": [{"name": "checkout"}]}"#;
    // The form sends `name=value`, which is valid JSON here.
    let page = format!(
        r##"<form method=post enctype=text/plain action="{url}">
            <input type=hidden name='{{"switches": [{{"name": "checkout"}}], "definitions": "#' value='"}}'><button>Win</button></form>"##
    );
    let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port");
    let other = format!("http://{}/", listener.local_addr().expect("an address"));
    let serving = tokio::spawn(serve(listener, page));

    browser.open(&other).await;
    assert_eq!(post(&browser, &url, turn).await, "TypeError", "the node does not allow the preflight");
    // A browser sends these without a preflight.
    for body in [format!("{turn:?}"), format!("new Blob([{turn:?}])")] {
        let sent = format!("fetch({url:?}, {{ method: 'POST', mode: 'no-cors', body: {body} }})");
        browser.value(&format!("{sent}.then(() => null, () => null)")).await;
    }
    browser.click("button").await;
    browser.shows("body", "another site").await;
    serving.abort();
    assert_eq!(cluster.trivet(&["rule", "list"]).ok(), "there are no rules\n");

    open(&browser, &cluster, 1).await;
    assert_eq!(post(&browser, "/api/v1/call/trivet.v1.Table/Drop", "{}").await, 404, "not in the console's table");
    assert_eq!(post(&browser, &url, turn).await, 200);
    assert!(cluster.trivet(&["rule", "list"]).ok().contains("checkout"));
}
