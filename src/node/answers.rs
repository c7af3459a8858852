//! Answers the requests of other nodes, and those that this node sends to itself.
//!
//! A request that changes the cluster goes to the handler that `control` has registered.

use std::time::Duration;

use bytes::Bytes;
use futures::future::BoxFuture;
use trivet_base::types::{Error, Reason, Result, ShardId};
use trivet_wire::admin::NodeProbes;

use super::node::Node;
use super::report::ReportAsk;
use crate::canaries::{CanaryAsk, ProbeAsk};
use crate::checks::{AgreedAsk, DiffersAsk, PieceAsk};
use crate::membership::feed_times::FeedTimesAsk;
use crate::membership::lineage::{self, StartAsk};
use crate::membership::quiet_spans::QuietSpansAsk;
use crate::membership::{DamageAsk, FenceAsk, RevisionAsk, level};
use crate::monitor::{HealthAsk, LoadAsk, SamplesAsk, SlowAsk};
use crate::owners::{NoticeAsk, OwnershipAsk, RevokeAsk};
use crate::peers::Sign;
use crate::peers::ask::{
    ASK_TIMEOUT, Answers, IdentityAnswer, Introduction, JoinAnswer, JoinAsk, LevelAsk, Question, ShardAsk, decode,
    encode, reply,
};
use crate::replicas::{
    AllSealedAsk, FreeSpaceAsk, MemberAsk, NeededAsk, ReleaseAsk, RemovableAsk, SealAsk, SealedAsk, StoppingAsk,
    StoredAsk, TransferAsk, Vitals,
};
use crate::router::{
    CutAtAsk, FetchAsk, MirrorCutAsk, NewestAsk, NewestOfOneAsk, PinAsk, SurveyAsk, WakeDriverAsk, answer_one,
    answer_several,
};
use crate::rules::{CountAsk, DemandAsk, RowBytesAsk, TrialAsk};
use crate::security::CallersAsk;
use crate::transactions::{CommitRecordAsk, PartnersAsk, TablePair};
use crate::views::{
    AwaitWriteAsk, CensusAsk, DocumentsAsk, OmissionsAsk, ProgressAsk, ROUND_COMMAND, RoundPageAsk, RoundStatusAsk,
    StopsAsk, VIEW_COMMAND, VerifyAsk, WatermarksAsk,
};

/// Tells the leader of a shard to mark a log position, so that every replica can compute its checksum at this position.
#[derive(Clone, Copy, Debug, serde::Serialize, serde::Deserialize)]
pub struct NoteChecksumAsk {
    /// A shard that the receiver leads.
    pub shard: ShardId,
    /// The name of the marked position.
    #[serde(rename = "argument")]
    pub name: u64,
}

impl Question for NoteChecksumAsk {
    const KIND: &'static str = "note_checksum";
    type Answer = ();
}

/// Asks a node for the checksum of its replica of a shard, at a log position that [`NoteChecksumAsk`] has marked.
#[derive(Clone, Copy, Debug, serde::Serialize, serde::Deserialize)]
pub struct ChecksumAsk {
    /// A shard of which the receiver has a replica.
    pub shard: ShardId,
    /// The name of the marked position.
    #[serde(rename = "argument")]
    pub name: u64,
}

impl Question for ChecksumAsk {
    const KIND: &'static str = "checksum";
    type Answer = ChecksumAnswer;
}

/// One replica's checksum.
#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct ChecksumAnswer {
    /// The log index of the marked position.
    pub index: u64,
    /// Equal on all replicas that have the same rows at this position.
    pub checksum: u32,
    /// Number of versions included.
    pub versions: u64,
}

/// Asks the leader of a shard for the encoded key that splits the shard into halves.
#[derive(Clone, Copy, Debug, serde::Serialize, serde::Deserialize)]
pub struct MiddleAsk(ShardAsk);

impl MiddleAsk {
    /// A request about this shard.
    pub fn of(shard: ShardId) -> MiddleAsk {
        MiddleAsk(shard.into())
    }
}

impl Question for MiddleAsk {
    const KIND: &'static str = "middle";
    type Answer = Option<Vec<u8>>;
}

/// Asks the leader of a shard for a sample of the keys that clients use. The response contains the encoded keys in
/// order, each with the number of times it was seen.
#[derive(Clone, Copy, Debug, serde::Serialize, serde::Deserialize)]
pub struct KeysAsk(ShardAsk);

impl KeysAsk {
    /// A request about this shard.
    pub fn of(shard: ShardId) -> KeysAsk {
        KeysAsk(shard.into())
    }
}

impl Question for KeysAsk {
    const KIND: &'static str = "keys";
    type Answer = Vec<(Vec<u8>, u64)>;
}

impl Answers for Node {
    fn answer<'a>(&'a self, kind: &'a str, body: Bytes) -> BoxFuture<'a, Result<Bytes>> {
        Box::pin(async move {
            let deadline = self.clock().now() + ASK_TIMEOUT;
            let member = self.member();
            let host = self.host();
            let views = self.views();

            match kind {
                // Membership and monitoring.
                Introduction::KIND => reply::<Introduction>(Ok(self.meet(decode(&body).ok()))),
                StartAsk::KIND => reply::<StartAsk>(self.admit(&decode(&body)?)),
                ReportAsk::KIND => reply::<ReportAsk>(Ok(self.report())),
                SlowAsk::KIND => reply::<SlowAsk>(Ok(self.monitor().slow_entries(decode(&body)?))),
                SamplesAsk::KIND => reply::<SamplesAsk>(Ok(self.monitor().samples().of(decode(&body)?))),
                LoadAsk::KIND => reply::<LoadAsk>(Ok(self.monitor().load().await)),
                CanaryAsk::KIND => reply::<CanaryAsk>(self.canaries().answer(decode(&body)?, deadline).await),
                ProbeAsk::KIND => {
                    let ProbeAsk(groups) = decode(&body)?;
                    let probes = self.canaries().probe(&groups).await;
                    reply::<ProbeAsk>(Ok(NodeProbes { node: self.id(), probes, calls: self.monitor().all_calls() }))
                }
                LevelAsk::KIND => reply::<LevelAsk>(level::answer(member, decode(&body)?)),
                CallersAsk::KIND => reply::<CallersAsk>(Ok(self.gatekeeper().map(|keeper| keeper.callers()))),
                RevisionAsk::KIND => reply::<RevisionAsk>(member.confirmed_revision(deadline).await),

                // Checks of the data.
                NoteChecksumAsk::KIND => {
                    let NoteChecksumAsk { shard, name } = decode(&body)?;
                    reply::<NoteChecksumAsk>(member.hosted(shard)?.note_checksum(name, deadline).await)
                }
                ChecksumAsk::KIND => {
                    let ChecksumAsk { shard, name } = decode(&body)?;
                    // The checksum of a large shard takes longer than other requests.
                    let sum = member.hosted(shard)?.checksum(name, deadline + ASK_TIMEOUT).await?;
                    let answer = ChecksumAnswer { index: sum.index, checksum: sum.checksum, versions: sum.versions };
                    reply::<ChecksumAsk>(Ok(answer))
                }
                PieceAsk::KIND => reply::<PieceAsk>(self.checks().answer_piece(decode(&body)?, deadline).await),
                DiffersAsk::KIND => reply::<DiffersAsk>(self.checks().note_difference(decode(&body)?)),
                AgreedAsk::KIND => reply::<AgreedAsk>(self.checks().answer_agreed(decode(&body)?)),
                DamageAsk::KIND => reply::<DamageAsk>(Ok(member.damage_report())),

                // Changes of shards, replicas and leaderships.
                MiddleAsk::KIND => {
                    let MiddleAsk(question) = decode(&body)?;
                    let middle = member.hosted(question.shard)?.middle().await?;
                    reply::<MiddleAsk>(Ok(middle.map(|key| key.to_vec())))
                }
                KeysAsk::KIND => {
                    let KeysAsk(question) = decode(&body)?;
                    let sample = member.hosted(question.shard)?.load().take_sample();
                    reply::<KeysAsk>(Ok(sample.into_iter().map(|(key, count)| (key.to_vec(), count)).collect()))
                }
                SurveyAsk::KIND => reply::<SurveyAsk>(member.survey(decode(&body)?, deadline).await),
                FenceAsk::KIND => reply::<FenceAsk>(member.fence(decode(&body)?, deadline).await),
                SealAsk::KIND => reply::<SealAsk>(host.seal(decode(&body)?, deadline).await),
                ReleaseAsk::KIND => reply::<ReleaseAsk>(host.release(decode(&body)?, deadline).await),
                SealedAsk::KIND => reply::<SealedAsk>(host.sealed(decode(&body)?, deadline).await),
                AllSealedAsk::KIND => {
                    let AllSealedAsk(questions) = decode(&body)?;
                    reply::<AllSealedAsk>(host.all_sealed(&questions, deadline).await)
                }
                StoredAsk::KIND => reply::<StoredAsk>(host.stored(decode(&body)?, deadline).await),
                MemberAsk::KIND => reply::<MemberAsk>(host.member(decode(&body)?, deadline).await),
                TransferAsk::KIND => reply::<TransferAsk>(self.handover().transfer(decode(&body)?).await),
                NeededAsk::KIND => reply::<NeededAsk>(Ok(self.handover().needed(decode(&body)?))),
                StoppingAsk::KIND => reply::<StoppingAsk>(Ok(self.handover().note_leaving(decode(&body)?))),
                FreeSpaceAsk::KIND => reply::<FreeSpaceAsk>(Ok(self.fitness().space().answer(decode(&body)?))),
                Vitals::KIND => reply::<Vitals>(Ok(self.fitness().exchange_vitals(decode(&body)?))),

                // Rules.
                HealthAsk::KIND => reply::<HealthAsk>(Ok(self.monitor().health(&decode(&body)?))),
                DemandAsk::KIND => reply::<DemandAsk>(Ok(self.rules().answer_demand(&decode(&body)?))),
                CountAsk::KIND => reply::<CountAsk>(Ok(self.rules().answer_count(decode(&body)?))),
                RowBytesAsk::KIND => reply::<RowBytesAsk>(Ok(self.rules().answer_row_bytes(decode(&body)?))),
                TrialAsk::KIND => reply::<TrialAsk>(self.rules().observe(&decode(&body)?).await),

                // View maintenance.
                VIEW_COMMAND => Ok(encode(&views.shards.apply(body, deadline).await?)),
                WatermarksAsk::KIND => {
                    reply::<WatermarksAsk>(views.shards.watermarks_here(decode(&body)?, deadline).await)
                }
                StopsAsk::KIND => reply::<StopsAsk>(views.stops.answer(decode(&body)?)),
                CensusAsk::KIND => reply::<CensusAsk>(views.censuses.answer(decode(&body)?).await),
                OmissionsAsk::KIND => {
                    reply::<OmissionsAsk>(decode::<OmissionsAsk>(&body)?.answer(member, deadline).await)
                }
                VerifyAsk::KIND => Ok(encode(&views.comparison.verify_each(decode(&body)?).await?)),
                ProgressAsk::KIND => reply::<ProgressAsk>(Ok(views.comparison.pages(decode(&body)?))),
                PinAsk::KIND => reply::<PinAsk>(decode(&body).map(|pins: PinAsk| pins.answer(member))),
                ROUND_COMMAND => Ok(encode(&views.rounds.apply_command(body, deadline).await?)),
                RoundPageAsk::KIND => {
                    reply::<RoundPageAsk>(Box::pin(views.rounds.apply_page(decode(&body)?, deadline)).await)
                }
                RoundStatusAsk::KIND => {
                    reply::<RoundStatusAsk>(decode::<RoundStatusAsk>(&body)?.answer(member, deadline).await)
                }
                AwaitWriteAsk::KIND => reply::<AwaitWriteAsk>(decode::<AwaitWriteAsk>(&body)?.answer(member).await),
                WakeDriverAsk::KIND => reply::<WakeDriverAsk>(views.rounds.wake(decode(&body)?)),
                DocumentsAsk::KIND => {
                    reply::<DocumentsAsk>(decode::<DocumentsAsk>(&body)?.answer(member, deadline).await)
                }

                // Reads.
                CutAtAsk::KIND => reply::<CutAtAsk>(decode::<CutAtAsk>(&body)?.answer(member, deadline).await),
                FetchAsk::KIND => reply::<FetchAsk>(decode::<FetchAsk>(&body)?.answer(member, deadline).await),
                MirrorCutAsk::KIND => {
                    reply::<MirrorCutAsk>(Box::pin(self.router().answer_mirror_cut(decode(&body)?, deadline)).await)
                }
                NewestAsk::KIND => reply::<NewestAsk>(Ok(answer_several(member, decode(&body)?, deadline).await)),
                NewestOfOneAsk::KIND => reply::<NewestOfOneAsk>(answer_one(member, decode(&body)?, deadline).await),
                NoticeAsk::KIND => reply::<NoticeAsk>(NoticeAsk::answer(decode(&body)?, member, deadline).await),
                OwnershipAsk::KIND => {
                    reply::<OwnershipAsk>(OwnershipAsk::answer(decode(&body)?, member, deadline).await)
                }
                RevokeAsk::KIND => reply::<RevokeAsk>(RevokeAsk::answer(decode(&body)?, member, deadline).await),
                QuietSpansAsk::KIND => reply::<QuietSpansAsk>(member.quiet_spans(&decode(&body)?).await),
                FeedTimesAsk::KIND => reply::<FeedTimesAsk>(Ok(member.feed_ages(decode(&body)?))),

                // Transactions.
                CommitRecordAsk::KIND => {
                    reply::<CommitRecordAsk>(Ok(self.router().transactions().commit_record(decode(&body)?)))
                }
                PartnersAsk::KIND => reply::<PartnersAsk>(Ok(self.exchange_partners(decode(&body)?))),

                RemovableAsk::KIND => reply::<RemovableAsk>(host.removable(decode(&body)?)),
                JoinAsk::KIND if member.identity().is_none() => {
                    reply::<JoinAsk>(Ok(JoinAnswer::Empty { node: self.id() }))
                }
                _ => match self.control() {
                    Some(control) => control.answer(kind, body).await,
                    None => Err(Error::new(Reason::NotReady, "this node has just started; try again in a moment")),
                },
            }
        })
    }
}

impl Node {
    /// Answers a [`PartnersAsk`].
    #[doc(hidden)]
    pub fn exchange_partners(&self, question: PartnersAsk) -> Vec<(TablePair, Duration)> {
        self.router().transactions().exchange_partners(question)
    }

    /// The identity of this node, with its address and the times on its clocks.
    pub fn introduction(&self) -> IdentityAnswer {
        let member = self.member();
        IdentityAnswer {
            node: self.id(),
            cluster: member.identity().map(|identity| identity.cluster),
            incarnation: member.incarnation(),
            address: member.options().address.clone(),
            others: Vec::new(),
            machine_ms: Some(self.clock().machine_ms()),
            wall_ms: self.clocks().confirmed_wall_ms(),
        }
    }

    /// Answers an identity request. If the sender is a member of this cluster, stores its address and returns the
    /// addresses of the other nodes.
    fn meet(&self, other: Option<Introduction>) -> IdentityAnswer {
        let mut answer = self.introduction();
        if let Some(other) = other.filter(|other| Some(other.cluster) == answer.cluster) {
            self.member().peers().see(other.node, &other.address);
            answer.others = self.member().peers().addresses();
        }
        answer
    }

    /// Handles the announcement of another node that it has started: stores the start, or refuses the node.
    fn admit(&self, question: &StartAsk) -> Result<()> {
        if self.member().identity().is_none() {
            return Err(Error::new(
                Reason::NotReady,
                "this node is not a member of a cluster yet; try again in a moment",
            ));
        }

        let _one_at_a_time = self.admitting.lock();
        if lineage::admit(&**self.member().engine(), question)? {
            self.handover().note_start(question.node());
            self.member().peers().report_sign(Sign::StartedAgain(question.node()));
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use trivet_base::types::NodeId;

    use super::*;

    fn form<Q: Question>(question: Q) -> (&'static str, String) {
        (Q::KIND, String::from_utf8(encode(&question).to_vec()).expect("JSON is text"))
    }

    #[test]
    fn requests_between_nodes_keep_the_format_of_released_versions() {
        let shard = ShardId(7);
        assert_eq!(form(RevisionAsk), ("revision", "null".to_owned()));
        assert_eq!(form(ReportAsk), ("report", "null".to_owned()));
        assert_eq!(form(MiddleAsk::of(shard)), ("middle", r#"{"shard":7,"argument":0}"#.to_owned()));
        assert_eq!(form(KeysAsk::of(shard)), ("keys", r#"{"shard":7,"argument":0}"#.to_owned()));
        assert_eq!(form(ChecksumAsk { shard, name: 5 }), ("checksum", r#"{"shard":7,"argument":5}"#.to_owned()));
        let note = NoteChecksumAsk { shard, name: 5 };
        assert_eq!(form(note), ("note_checksum", r#"{"shard":7,"argument":5}"#.to_owned()));
        let transfer = TransferAsk { shard, to: NodeId(2) };
        assert_eq!(form(transfer), ("transfer", r#"{"shard":7,"argument":2}"#.to_owned()));
        assert_eq!(form(StoppingAsk::from(NodeId(2))), ("stopping", "2".to_owned()));
    }
}
