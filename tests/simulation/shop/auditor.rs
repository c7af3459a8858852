//! Reads all tables of a primary at its snapshots, and those of a mirror at its cuts.

use std::time::Duration;

use futures::future::try_join_all;
use trivet_base::runtime::sleep;
use trivet_base::types::{
    Error, MirrorRole, ReadLevel, Result as Answered, Row, ScanRequest, TableDescriptor, Timestamp,
};
use trivet_client::Client;

use super::SALES;
use super::journal::{Audit, Moment, PurchaseId, Region, Rows};
use super::stage::{Shop, now_ms};

/// The pause between two audits of a mirror, which is shorter than a round, and between those of a primary.
const CUT_PAUSE: Duration = Duration::from_millis(300);
const SNAPSHOT_PAUSE: Duration = Duration::from_millis(1_500);
/// Maximum number of versions read per key. No run creates that many.
const VERSIONS_MAX: usize = 100;

/// Audits a region until the shop closes.
pub async fn run(shop: Shop, region: Region) {
    while !shop.closed.is_cancelled() {
        // Faults and changes of names make audits fail. The last audit of a run must succeed.
        let _ = audit(&shop, region).await;
        let (_, primary) = shop.journal.lock().primary();
        sleep(if region == primary { SNAPSHOT_PAUSE } else { CUT_PAUSE }).await;
    }
}

/// Records the newest state of a region, and returns its moment.
pub async fn audit(shop: &Shop, region: Region) -> Answered<Moment> {
    let client = &shop.clients[region];
    let before = client.admin().mirror_schema(None).await?;
    let mut tables: Vec<_> = before.tables.iter().flatten().map(|it| (it.table.name.clone(), &it.table)).collect();
    let term = before.row.as_ref().map_or(1, |row| row.term);
    before.row.iter().for_each(|row| shop.journal.lock().note_role(region, row));

    let (kind, complete_ms, local, version) = if before.row.as_ref().map_or(region == 0, |row| row.is_primary()) {
        let began_ms = now_ms();
        let version = client.snapshot(&[]).await?;
        ("snapshots", began_ms, version, version)
    } else {
        let report =
            client.admin().mirror().await?.filter(|it| (it.row.role, it.row.term) == (MirrorRole::Mirror, term));
        let cut = report.and_then(|report| report.cut).ok_or_else(|| Error::invalid("the cluster has no cut"))?;
        if shop.journal.lock().cuts.insert((term, cut.local), cut.clone()).is_none() {
            shop.report.event(format_args!("region {region} has {cut:?} in term {term}"));
        }
        // The names of a mirror change just before the cut that contains the change.
        tables = tables.into_iter().filter_map(|(_, it)| Some((cut.schema.names.get(&it.id)?.clone(), it))).collect();
        ("cuts", cut.requested_ms - shop.skew_ms, cut.local, cut.source)
    };
    let rows = try_join_all(tables.iter().map(|(_, table)| read(client, table, ReadLevel::AsOf(local)))).await?;

    let after = client.admin().mirror_schema(Some(before.fingerprint)).await?;
    if (after.fingerprint, after.row.map(|row| row.link))
        != (before.fingerprint, before.row.as_ref().map(|row| row.link))
    {
        return Err(Error::invalid("the tables or the role have changed during the audit"));
    }
    let moment = Moment { term, version };
    let tables = tables.into_iter().map(|(name, _)| name).zip(rows).collect();
    shop.journal.lock().audits.push(Audit { kind, moment, complete_ms, tables });
    Ok(moment)
}

/// Reads all rows of a table.
pub async fn read(client: &Client, table: &TableDescriptor, level: ReadLevel) -> Answered<Rows> {
    let table = client.table_with_id(&table.name, table.id).await?;
    let rows = table.scan_with(ScanRequest { level, rows_max: 1_000, ..ScanRequest::default() }).collect().await?;
    let entry = |row: Row| (String::from_utf8_lossy(&row.key).into_owned(), number(&row.value.unwrap_or_default()));
    Ok(rows.into_iter().map(entry).collect())
}

/// The version at which a purchase took effect, even if a rejoin has undone it.
pub async fn version_of(client: &Client, id: PurchaseId) -> Answered<Option<Timestamp>> {
    let history = client.beyond_cut().table(SALES).history(id.to_string(), None, VERSIONS_MAX).await?;
    Ok(history.body.rows.last().map(|row| row.timestamp))
}

/// Parses a value of the shop.
pub fn number(value: &[u8]) -> usize {
    String::from_utf8_lossy(value).parse().expect("the shop writes only numbers")
}
