//! Checks a new link or mirror against the connections that the runners offer.

use std::time::Duration;

use trivet_base::catalog::change::no_runner;
use trivet_base::runtime::Attempts;
use trivet_base::types::{
    ConnectionKind, Error, LINKS_TABLE, Level, Link, RUNNERS_TAG, Result, RunnerOffer, ScanBounds,
};
use trivet_node::Node;

use super::table;

/// How long a new link waits for a runner that has just started, or whose connections file has just changed.
const OFFER_TIMEOUT: Duration = Duration::from_secs(3);
/// Interval between checks.
const POLL_INTERVAL: Duration = Duration::from_millis(100);
/// Maximum number of pages of offers.
const PAGES_MAX: usize = 8;

/// Waits until a runner permits the link. Returns the kind of its connections.
pub async fn wait_for_permission(node: &Node, link: &Link) -> Result<ConnectionKind> {
    wait_for(node, |offers| permission(offers, link)).await
}

/// Waits until a runner has a connection of this name to a Trivet cluster.
pub async fn wait_for_cluster_connection(node: &Node, name: &str) -> Result<()> {
    let check = |offers: &[RunnerOffer]| match offers {
        [] => Err(no_runner()),
        _ if offers.iter().any(|offer| offer.clusters.contains_key(name)) => Ok(()),
        _ => Err(Error::invalid(format!(
            "there is no connection '{name}' to a Trivet cluster: add it to the connections file"
        ))),
    };
    wait_for(node, check).await
}

/// Fails while a runner that can copy a mirror does not know this level. It would leave the mirror's views with their
/// former results, and find no difference.
pub async fn check_mirror_runners(node: &Node, level: Level) -> Result<()> {
    let check = |offers: &[RunnerOffer]| {
        if offers.iter().all(|offer| offer.clusters.is_empty() || offer.level >= Some(level)) {
            return Ok(());
        }
        Err(Error::invalid(format!(
            "a runner of the mirror does not know {level}: restart it with a newer build first"
        )))
    };
    wait_for(node, check).await
}

async fn wait_for<T>(node: &Node, check: impl Fn(&[RunnerOffer]) -> Result<T>) -> Result<T> {
    let attempt = || async { check(&offers(node).await?) };
    Attempts::within(node.clock(), OFFER_TIMEOUT, POLL_INTERVAL).poll(attempt, Result::is_ok).await
}

/// The readable offers. Those of runners that have ended expire.
async fn offers(node: &Node) -> Result<Vec<RunnerOffer>> {
    let mut offers = Vec::new();
    let mut cursor = None;
    if !node.directory().name_is_taken(LINKS_TABLE) {
        return Ok(offers);
    }

    for _ in 0..PAGES_MAX {
        let page = table::page(node, ScanBounds::Tag(RUNNERS_TAG.into()), cursor).await?;
        offers.extend(page.rows.into_iter().filter_map(|row| serde_json::from_slice::<RunnerOffer>(&row.value?).ok()));
        cursor = page.cursor;
        if cursor.is_none() {
            break;
        }
    }
    Ok(offers)
}

/// The answer of the runner that comes closest to permitting the link.
fn permission(offers: &[RunnerOffer], link: &Link) -> Result<ConnectionKind> {
    let closeness = |offer: &&RunnerOffer| {
        let known = link.connections().iter().filter(|name| offer.connections.contains_key(*name));
        let allowing = known.clone().filter(|name| offer.kind_for(name, link.table()).is_ok());
        (known.count(), allowing.count(), offer.permits(link).is_ok())
    };

    let closest = offers.iter().max_by_key(closeness).ok_or_else(no_runner)?;
    closest.permits(link)?;
    closest.kind_for(&link.connections()[0], link.table())
}

#[cfg(test)]
mod tests {
    use trivet_base::types::ConnectionOffer;

    use super::*;

    #[test]
    fn the_runner_that_comes_closest_to_a_link_decides() {
        let link = r#"{"from": {"table": "t"}, "to": {"connection": "lake", "path": "x"}}"#;
        let link: Link = serde_json::from_str(link).expect("a link");
        let mut offers = Vec::new();
        for (refusal_so_far, name, table, kind) in [
            ("`trivet link run", "other", "t", ConnectionKind::Files),
            ("there is no connection 'lake'", "lake", "other", ConnectionKind::Files),
            ("does not allow the table 't'", "lake", "t", ConnectionKind::Webhook),
            ("is a webhook", "lake", "t", ConnectionKind::S3),
        ] {
            let error = permission(&offers, &link).expect_err(refusal_so_far);
            assert!(error.message.contains(refusal_so_far), "{error}");
            let connections = [(name.into(), ConnectionOffer { kind, tables: vec![table.into()] })].into();
            offers.insert(offers.len() / 2, RunnerOffer { connections, ..RunnerOffer::default() });
        }
        assert_eq!(permission(&offers, &link), Ok(ConnectionKind::S3));
    }
}
