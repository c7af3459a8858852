//! The writes of a link's runner: it claims all shards of its table, and then feeds their ranges.

use std::collections::BTreeMap;

use bytes::Bytes;
use futures::{StreamExt, TryStreamExt, stream};
use trivet_base::keyspace::Layout;
use trivet_base::types::{
    Claim, ClaimedShard, Error, Fed, FedRange, Feed, LinkId, Reason, Request, Response, Result, TableId,
};

use crate::routing::map::Anchor;
use crate::{Client, ReadFrom, Table};

/// Maximum number of shards that are claimed at the same time.
const CLAIMS_MAX: usize = 64;

/// A table that a runner has claimed.
#[derive(Clone, Debug)]
pub struct Claimed {
    /// Encodes the keys of the table.
    pub layout: Layout,
    /// The ranges with their positions, in order. They cover the table.
    pub ranges: Vec<FedRange>,
    /// The longest key that the nodes accept, in bytes.
    pub key_bytes_max: usize,
    /// The longest value that the nodes accept, in bytes.
    pub value_bytes_max: usize,
}

impl Client {
    /// Like [`Client::table`], but waits until the client's map of the cluster has this id under the name.
    ///
    /// Errors: `UNKNOWN_TABLE` if the table was renamed or dropped.
    pub async fn table_with_id(&self, name: &str, id: TableId) -> Result<Table> {
        let table = self.table(name);
        table.await_id(id).await?;
        Ok(table)
    }
}

impl Table {
    /// Makes the runner with this token the only writer of a table that `link` feeds, and returns the link's positions.
    /// The call can be repeated. The timeout applies to each shard. Needs the right `schema`.
    ///
    /// Errors: `PRECONDITION_FAILED` if a greater token has claimed a shard, or if the link does not feed the table.
    pub async fn claim(&self, link: LinkId, token: u64) -> Result<Claimed> {
        // The first claim also brings the table into the client's map.
        let first = self.claim_shard(Claim { link, token, start: Bytes::new() }).await?;
        let entry = self.core.topologies.current().as_ref().and_then(|map| map.table(&self.name).cloned());
        let entry =
            entry.ok_or_else(|| Error::new(Reason::UnknownTable, format!("table '{}' was dropped", self.name)))?;
        let layout = entry.layout.clone();
        let (_, end) = layout.table_range();

        // The map may be outdated, so these parallel claims only save time. The loop below ensures that no range is
        // left out.
        let starts: Vec<Bytes> =
            entry.shards.iter().skip(1).map(|shard| Bytes::copy_from_slice(&shard.start)).collect();
        let claims = stream::iter(starts).map(|start: Bytes| async move {
            self.claim_shard(Claim { link, token, start: start.clone() }).await.map(|shard| (start, shard))
        });
        let mut claimed: BTreeMap<Bytes, ClaimedShard> = claims.buffer_unordered(CLAIMS_MAX).try_collect().await?;

        let ClaimedShard { mut ranges, mut key_bytes_max, mut value_bytes_max } = first;
        // Each answer names the start of the next shard, so splits and merges meanwhile leave no gap.
        while let Some(start) = ranges.last().map(|last| last.end.clone()).filter(|start| *start < end) {
            let next = match claimed.remove(&start) {
                Some(next) => next,
                None => self.claim_shard(Claim { link, token, start }).await?,
            };
            ranges.extend(next.ranges);
            key_bytes_max = key_bytes_max.min(next.key_bytes_max);
            value_bytes_max = value_bytes_max.min(next.value_bytes_max);
        }

        Ok(Claimed { layout, ranges, key_bytes_max, value_bytes_max })
    }

    async fn claim_shard(&self, claim: Claim) -> Result<ClaimedShard> {
        let start = claim.start.clone();
        match self.send_to_range(&start, &Request::Claim(claim)).await? {
            Response::Claimed(answer) if answer.body.ranges.last().is_some_and(|last| last.end > start) => {
                Ok(answer.body)
            }
            _ => Err(Error::internal("unexpected response: not the ranges of a claimed shard")),
        }
    }

    /// Writes rows of a claimed range together with their position. Needs the right `write` for the whole table.
    ///
    /// After an error or a refusal, [`Table::claim`] shows the position: an earlier attempt may have applied the feed.
    ///
    /// Errors: those of [`Table::batch`]; `WRONG_EPOCH` if the range no longer lies within one shard;
    /// `PRECONDITION_FAILED` if the link does not feed the table.
    pub async fn feed(&self, feed: Feed) -> Result<Fed> {
        let request = Request::Feed(Box::new(feed));
        let Request::Feed(feed) = &request else { unreachable!("it was built above") };

        self.core.starting_consumers.settled(&self.name).await;
        let result = self.send_to_range(&feed.start, &request).await;

        if let (Some(near), Some(id)) = (&self.core.near, self.core.table_id(&self.name)) {
            for (key, _) in &feed.rows {
                near.forget(&(id, key.clone()));
            }
        }

        match result? {
            Response::Fed(answer) => Ok(answer.body),
            _ => Err(Error::internal("unexpected response: not the outcome of a feed")),
        }
    }

    async fn send_to_range(&self, start: &[u8], request: &Request) -> Result<Response> {
        let deadline = self.core.clock.now() + self.timeout;
        self.core.execute(&self.name, request, Anchor::Encoded(start), ReadFrom::Leader, &self.origin, deadline).await
    }
}
