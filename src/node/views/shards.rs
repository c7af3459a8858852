//! Reads the watermarks of a view's shards, and sends view maintenance commands to these shards.

use std::sync::Arc;

use bytes::{Buf, BufMut, Bytes, BytesMut};
use trivet_base::catalog::TableEntry;
use trivet_base::keyspace::{Watermark, Watermarks};
use trivet_base::runtime::Instant;
use trivet_base::types::{Error, Result, ShardId, Timestamp};
use trivet_shard::ViewCommand;

use crate::membership::Member;
use crate::peers::ask::{Question, ShardAsk};
use crate::replicas::Fitness;

/// The kind of request that applies a view maintenance command. The body is binary: a shard's id and a
/// [`ViewCommand`]. The answer is whether the command took effect.
pub const VIEW_COMMAND: &str = "upkeep";

/// Requests the watermarks of a shard of a view from its leader.
#[derive(Clone, Copy, Debug, serde::Serialize, serde::Deserialize)]
pub struct WatermarksAsk(ShardAsk);

impl Question for WatermarksAsk {
    const KIND: &'static str = "view_standing";
    type Answer = WatermarksAnswer;
}

/// The watermarks of one shard of a view.
#[derive(Clone, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct WatermarksAnswer {
    /// First encoded key of the shard.
    pub start: Vec<u8>,
    /// First encoded key after the shard.
    pub end: Vec<u8>,
    /// The version of the shard at which the watermarks were read.
    pub at: Timestamp,
    /// The encoded watermarks.
    pub watermarks: Vec<u8>,
}

impl WatermarksAnswer {
    /// The watermarks within `[start, end)`: one for each range of the view that has its own positions in the sources.
    pub fn sections(&self, start: &Bytes, end: &Bytes) -> Result<Vec<Watermark>> {
        let marks = Watermarks::decode(Bytes::copy_from_slice(&self.watermarks));
        let marks = marks.ok_or_else(|| {
            Error::internal(
                "the watermarks of another node cannot be decoded; check that all nodes run compatible versions",
            )
        })?;
        Ok(marks.sections(start, end))
    }
}

/// Sends requests to the shards of views, and answers such requests for the shards that this node hosts.
pub struct ViewShards {
    member: Arc<Member>,
    fitness: Arc<Fitness>,
}

impl ViewShards {
    /// Creates a `ViewShards` that refuses commands while this node is not fit to lead.
    pub fn new(member: Arc<Member>, fitness: Arc<Fitness>) -> ViewShards {
        ViewShards { member, fitness }
    }

    /// Answers a request of the kind [`VIEW_COMMAND`].
    pub async fn apply(&self, mut body: Bytes, deadline: Instant) -> Result<bool> {
        let shard = body.try_get_u64().map_err(|_| Error::invalid("a view maintenance request names no shard"))?;
        let shard = self.member.hosted(ShardId(shard))?;
        self.fitness.refuse_view_update(&shard)?;
        let epoch = shard.state().epoch;
        Ok(shard.apply_to_view(epoch, ViewCommand::decode(body)?, deadline).await?.applied)
    }

    /// Answers a [`WatermarksAsk`].
    pub async fn watermarks_here(
        &self,
        WatermarksAsk(question): WatermarksAsk,
        deadline: Instant,
    ) -> Result<WatermarksAnswer> {
        let shard = self.member.hosted(question.shard)?;
        shard.confirm(deadline).await?;
        let state = shard.state();
        Ok(WatermarksAnswer {
            start: state.start.to_vec(),
            end: state.end.to_vec(),
            at: state.last_timestamp,
            watermarks: state.watermarks.encode().to_vec(),
        })
    }

    /// Sends a view maintenance command to the shard of the view that owns the encoded key `anchor`. Returns whether it
    /// took effect.
    pub async fn send(&self, entry: &TableEntry, anchor: &[u8], command: &ViewCommand) -> Result<bool> {
        let shard = entry.shards.locate(anchor);
        let encoded = command.encode();
        let mut body = BytesMut::with_capacity(8 + encoded.len());
        body.put_u64(shard.id.0);
        body.put_slice(&encoded);
        self.member.ask_shard_leader_encoded(shard, VIEW_COMMAND, body.freeze()).await
    }

    /// Requests the watermarks of the shard of a view that owns the encoded key `anchor`.
    pub async fn watermarks(&self, entry: &TableEntry, anchor: &[u8]) -> Result<WatermarksAnswer> {
        let shard = entry.shards.locate(anchor);
        self.member.ask_shard_leader(shard, &WatermarksAsk(shard.id.into())).await
    }
}
