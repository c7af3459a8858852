//! Counts the selected orders in the cheapest way that counts each of them once.
//!
//! | the orders are in | the count |
//! |---|---|
//! | one list of each partition | adds up the lengths of the lists |
//! | several lists, between which they can move | collects their positions, if they are few |
//! | no view, or too many for that | reads the tables at a snapshot (`export`) |

use bytes::Bytes;
use trivet_base::types::{Answer, ReadLevel, Result, ScanRequest};
use trivet_wire::orders::{Counted, ScanParams};

use super::export::{Reading, Tally};
use super::positions::{OrderList, Search, leaves_the_scan};
use super::query::{Query, fixed_params};
use super::scans::{ScanProgress, TableScan};
use crate::Shop;
use crate::merchant::index_lists;

/// Maximum number of positions that a count collects.
const POSITIONS_MAX: usize = 4_096;

impl Shop {
    /// Does a limited part of a count.
    pub async fn count(&self, params: &ScanParams) -> Result<Answer<Counted>> {
        let query = &self.query(&params.selection, true).await?;
        let fixed_params = fixed_params("count", &params.selection);
        let progress = params.page_token.as_ref().map(|token| ScanProgress::<Tally>::decode(&fixed_params, token));

        let progress = match progress.transpose()? {
            Some(progress) if progress.state.snapshot.is_some() => progress,
            in_views => match self.count_in_views(query, &fixed_params, in_views).await {
                Ok(Some(counted)) => return Ok(counted),
                Err(error) if !leaves_the_scan(&error) => return Err(error),
                Ok(None) | Err(_) => self.begin_at_snapshot(query).await?,
            },
        };

        let mut reading = Reading::counting(query, fixed_params, progress);
        let token = self.read_on(&mut reading).await?;
        Ok(counted(token, &reading.progress))
    }

    /// `None` if the views cannot give the count.
    async fn count_in_views(
        &self,
        query: &Query,
        fixed_params: &str,
        progress: Option<ScanProgress<Tally>>,
    ) -> Result<Option<Answer<Counted>>> {
        let range = index_lists::range_of(query);
        let Some((reader, groups)) = self.lists(query, &range)?.filter(|_| !query.needs_documents()) else {
            return Ok(None);
        };

        if groups.iter().any(|lists| lists.len() > 1) {
            let search =
                Search { query, range, descends: true, limit: POSITIONS_MAX + 1, level: ReadLevel::Linearizable };
            let Some(mut nearest) = self.nearest_in_views(&search).await? else { return Ok(None) };
            let count = Some(nearest.take_positions(&search).len()).filter(|count| *count <= POSITIONS_MAX);
            return Ok(count
                .zip(nearest.header)
                .map(|(count, header)| Answer { header, body: Counted::Complete(count as u64) }));
        }

        let scan = |OrderList { view, bounds }| TableScan {
            table: view,
            request: ScanRequest { bounds, count_only: true, ..Default::default() },
        };
        let scans: Vec<TableScan> = groups.into_iter().flatten().map(scan).collect();
        let mut progress = progress.unwrap_or_else(|| ScanProgress::new(Tally::default()));
        while let Some((_, page)) = progress.next_page(&reader, &scans).await? {
            progress.state.count += page.count;
        }
        Ok(Some(counted(progress.finish(fixed_params, &scans)?, &progress)))
    }
}

fn counted(Answer { header, body: token }: Answer<Option<Bytes>>, progress: &ScanProgress<Tally>) -> Answer<Counted> {
    Answer { header, body: token.map_or(Counted::Complete(progress.state.count), Counted::Unfinished) }
}
