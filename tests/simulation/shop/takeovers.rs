//! The operator's work on a pair of clusters, as the manual describes it.

use std::collections::BTreeSet;
use std::time::Duration;

use serde_json::Value;
use trivet_base::runtime::{Clock, sleep, timeout};
use trivet_base::types::{Error, MirrorChange, MirrorReport, MirrorRole, Result as Answered, no_mirror};
use trivet_client::Client;
use trivet_link::mirror::takeover;

use super::auditor::number;
use super::journal::Region;
use super::operator::ShopOperator;
use super::stage::{Shop, now_ms};
use super::{SALES, runners};
use crate::network::links_between;

const RESUME_EVERY: Duration = Duration::from_millis(700);

impl ShopOperator {
    /// Does [`Chore::Switch`](super::Chore::Switch).
    pub async fn switch(&mut self) {
        let shop = self.shop.clone();
        let (term, primary) = settle(&shop).await;
        let switched = self.command("mirror switch", &shop.addresses[1 - primary], takeover::switch).await;
        if switched.is_none() && self.random.per_mille(500) {
            let region = *self.random.pick(&[0, 1]);
            self.command("mirror switch --cancel", &shop.addresses[region], takeover::cancel_switch).await;
        }

        if settle(&shop).await.0 > term {
            shop.report.count("switches");
        } else if switched.is_some() {
            shop.report.violation("a switch has succeeded, but the roles have not changed".to_owned());
        }
    }

    /// Does [`Chore::Promote`](super::Chore::Promote): after a partition, after a fence, during a switch, or for no reason.
    pub async fn promote(&mut self) {
        let shop = self.shop.clone();
        let (term, old) = settle(&shop).await;
        let new = 1 - old;
        shop.journal.lock().may_have_two_primaries = true;

        let mut links = Vec::new();
        match self.random.below(5) {
            0 | 1 => {
                shop.report.event(format_args!("a partition separates the regions"));
                links = [old, new].map(|it| links_between(&runners::HOSTS[it], &shop.hosts[1 - it])).concat();
                links.iter().for_each(|&(from, to)| shop.network.cut(from, to));
                self.pause().await;
            }
            2 => {
                let fenced = self.command("mirror fence", &shop.addresses[old], takeover::fence).await;
                if fenced.is_some() {
                    shop.journal.lock().fenced_ms.insert(term, now_ms());
                }
            }
            3 => {
                let limit = self.random.span(Duration::ZERO, Duration::from_secs(2));
                let switched = timeout(limit, takeover::switch(&shop.clients[new])).await;
                shop.report.event(format_args!("a switch before the promotion has got {switched:?}"));
            }
            _ => {}
        }

        self.complete("mirror promote", &shop.addresses[new], async |client| {
            takeover::promote(client, &Clock::system()).await
        })
        .await;
        shop.report.count("promotions");
        self.pause().await;
        links.iter().for_each(|&(from, to)| shop.network.heal(from, to));

        self.rejoin(term, old).await;
        shop.journal.lock().may_have_two_primaries = false;
    }

    /// Lets the primary of a past term rejoin, and records the purchases in its file.
    async fn rejoin(&mut self, term: u64, region: Region) {
        let shop = self.shop.clone();
        let path = self.files.path().join(format!("lost-{term}.jsonl"));
        let peer = shop.clients[1 - region].clone();
        self.complete("mirror rejoin", &shop.addresses[region], async |client| {
            takeover::rejoin(client, Some(&peer), &path).await
        })
        .await;

        // There is no file if a switch was faster than the promotion.
        for line in std::fs::read_to_string(&path).unwrap_or_default().lines() {
            let line: Value = serde_json::from_str(line).expect("a rejoin writes lines of JSON");
            if let Some(key) = line["key"].as_str().filter(|_| line["table"] == SALES) {
                shop.journal.lock().saved.entry(term).or_default().insert(number(key.as_bytes()));
            }
        }
    }
}

/// Waits until one cluster is the primary, and the other one its mirror with a cut. Returns the term and the primary.
pub async fn settle(shop: &Shop) -> (u64, Region) {
    let check = async || {
        let reports = [read_report(&shop.clients[0]).await?, read_report(&shop.clients[1]).await?];
        let primary = usize::from(reports[1].row.is_primary());
        let (row, mirror) = (&reports[primary].row, &reports[1 - primary]);
        shop.journal.lock().note_role(primary, row);

        let follows = (mirror.row.role, mirror.row.term) == (MirrorRole::Mirror, row.term) && mirror.cut.is_some();
        if row.is_primary() && follows && mirror.row.switch_requested_ms.is_none() {
            return Ok(());
        }
        let states = reports.map(|it| (it.row.role, it.row.term, it.status.error));
        Err(Error::invalid(format!("the pair has not settled: {states:?}")))
    };
    if shop.plan.has_mirror() {
        shop.insist(check).await;
    }
    shop.journal.lock().primary()
}

/// Lets the mirror drop its copy of each table that the primary has dropped. No other stop has a cause here.
pub async fn keep_resuming(shop: Shop) {
    loop {
        sleep(RESUME_EVERY).await;
        let (_, primary) = shop.journal.lock().primary();
        if resume(&shop.clients[1 - primary]).await == Ok(true) {
            shop.report.count("mirrors resumed after a drop");
        }
    }
}

async fn resume(client: &Client) -> Answered<bool> {
    let MirrorReport { row, status, .. } = read_report(client).await?;
    let mut drops = BTreeSet::new();
    for name in &status.dropped {
        drops.insert(client.admin().table(name).await?.table.id);
    }
    if drops.is_subset(&row.drops) {
        return Ok(false);
    }
    client.admin().change_mirror(&row, MirrorChange::Resume { number: row.resumes + 1, drops }).await.map(|_| true)
}

async fn read_report(client: &Client) -> Answered<MirrorReport> {
    client.admin().mirror().await?.ok_or_else(no_mirror)
}
