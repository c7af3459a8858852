//! Tests of definitions, offers and reports.

use std::time::Duration;

use super::*;
use crate::types::{TableId, Timestamp};

fn link() -> Link {
    let to = LinkTarget { connection: "search".into(), ..LinkTarget::default() };
    Link { from: LinkSource { table: "orders".into() }, to, ..Link::default() }
}

#[test]
fn a_path_stays_below_the_directory_of_the_connection() {
    let check = |path: &str| Link { to: LinkTarget { path: Some(path.into()), ..link().to }, ..link() }.check("out");
    assert_eq!(check("shop/orders.v2"), Ok(()));
    for path in ["", "/etc", "..", "a/../b", "a//b", "a/", ".", "a\\b", "%2e%2e", "a\n", &"a/".repeat(200)] {
        assert!(check(path).unwrap_err().message.contains("`to.path`"), "{path:?}");
    }
    assert!(link().check("..").is_err(), "the name is the default path");
}

#[test]
fn an_error_does_not_repeat_a_url_in_place_of_a_connection() {
    let mut link = link();
    link.to.connection = "https://shop:hunter2@example.org".into();
    assert!(!link.check("out").unwrap_err().message.contains("hunter2"));
}

#[test]
fn durations_have_bounds_and_the_default_lag_allows_for_the_interval() {
    let mut link = link();
    assert_eq!(link.max_lag(), Duration::from_secs(300));
    link.to.interval = Some("1h".into());
    assert_eq!((link.check("out"), link.max_lag()), (Ok(()), Duration::from_secs(7_200)));
    for interval in ["0s", "2h", "5", ""] {
        link.to.interval = Some(interval.into());
        assert!(link.check("out").unwrap_err().message.contains("`to.interval`"), "{interval}");
    }
}

#[test]
fn a_runner_permits_only_the_listed_tables_on_its_own_connections() {
    let offer = |name: &str, table: &str| {
        let connection = ConnectionOffer { kind: ConnectionKind::Webhook, tables: vec![table.into()] };
        RunnerOffer { connections: [(name.into(), connection)].into() }
    };
    assert_eq!(offer("search", "orders").permits(&link()), Ok(()));
    assert!(offer("search", "orders2").permits(&link()).is_err());
    assert!(offer("other", "orders").permits(&link()).is_err());
    let with_path = Link { to: LinkTarget { path: Some("admin".into()), ..link().to }, ..link() };
    assert!(offer("search", "orders").permits(&with_path).is_err());
}

#[test]
fn a_key_names_its_link() {
    assert_eq!(LinkId(171).status_key(), "{00000000000000ab}/status");
    assert_eq!(LinkId::of_key(&LinkId(u64::MAX).key("bad/1")), Some(LinkId(u64::MAX)));
    assert_eq!(LinkId::of_key(b"{runners}/ab"), None);
    assert_eq!(LinkId::of_key(b"lease.00000000000000ab"), None);
}

#[test]
fn an_old_status_adds_to_the_lag_and_means_that_no_runner_works() {
    let (id, table, requests, keep_from) = (LinkId(1), TableId(1), LinkRequests::default(), Timestamp::ZERO);
    let row = LinkRow { id, link: link(), table, created_ms: 0, paused: false, requests, keep_from };
    let status = LinkStatus { state: LinkState::Following, lag_ms: 500, ..LinkStatus::default() };
    let mut report = LinkReport { name: "out".into(), row, status, status_age_ms: 1_500 };
    assert_eq!((report.state(), report.lag()), (LinkState::Following, Duration::from_secs(2)));
    report.status_age_ms = 11_000;
    assert_eq!(report.state(), LinkState::NotRunning);
    report.row.paused = true;
    assert_eq!(report.state(), LinkState::Paused);
}
