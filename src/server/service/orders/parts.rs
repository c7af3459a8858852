//! Continues a count or an erasure over several parts, for a caller over HTTP. `rest::verdicts` gives a response that still
//! lacks its result a status of failure.

use trivet_base::runtime::{Clock, Instant};
use trivet_base::types::{Answer, Result};
use trivet_orders::Shop;
use trivet_wire::orders::{Counted, EraseParams, Erased, ScanParams};

/// Runs the parts of a count or an erasure: at least one, and further ones until a time.
pub(super) struct Parts<'a> {
    pub(super) clock: &'a Clock,
    /// No further part begins from this time on.
    pub(super) until: Instant,
}

impl Parts<'_> {
    pub(super) async fn count(&self, shop: &Shop, mut params: ScanParams) -> Result<Answer<Counted>> {
        loop {
            let answer = shop.count(&params).await?;
            match &answer.body {
                Counted::Unfinished(token) if self.has_time() => params.page_token = Some(token.clone()),
                _ => return Ok(answer),
            }
        }
    }

    pub(super) async fn erase(&self, shop: &Shop, mut params: EraseParams) -> Result<Answer<Erased>> {
        let mut all = Erased::default();
        loop {
            let Answer { header, body: part } = shop.erase(&params).await?;
            all.add(part);

            params.page_token.clone_from(&all.page_token);
            if params.page_token.is_none() || !self.has_time() {
                return Ok(Answer { header, body: all });
            }
        }
    }

    fn has_time(&self) -> bool {
        self.clock.now() < self.until
    }
}
