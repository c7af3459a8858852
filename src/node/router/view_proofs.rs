//! Proofs of the age of a view's replicas: the newest versions of the sources at one moment, and whether a replica
//! has reached them.

use std::borrow::Cow;
use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;
use std::sync::atomic::AtomicBool;

use bytes::Bytes;
use parking_lot::Mutex;
use trivet_base::keyspace::{KeyRange, Watermark};
use trivet_base::runtime::Instant;
use trivet_base::types::{Position, Timestamp};
use trivet_shard::{Shard, State};

use super::newest::HomeAnswer;
use super::source_age::SourceAge;
use crate::membership::feed_times::densest;
use crate::membership::quiet_spans::QuietSpans;

/// Maximum number of proofs kept for one view. The older ones show the age of replicas that lag.
const PROOFS_MAX: usize = 32;

/// The quiet spans of a view, by the first key of their range of a source.
pub(super) type SpansBySource = BTreeMap<Bytes, Arc<QuietSpans>>;

/// Why a proof is requested.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum ProofPurpose {
    /// A reader waits until the view has applied its versions, so view maintenance sends them at once.
    WaitingReader,
    /// The proof only shows how old the view is.
    Measurement,
}

/// The newest versions of a view's sources at one moment.
#[derive(Debug)]
pub struct Proof {
    /// When the versions were requested. They cover every write acknowledged before.
    pub(super) requested_at: Instant,
    /// Ranges of encoded keys of the sources, each with its newest version.
    pub(super) newest: Vec<(KeyRange, Timestamp)>,
    /// The ranges with later versions than the cut of their link. Only a read with a token waits for these versions,
    /// because its client may have seen them.
    pub(super) beyond_cuts: Vec<(KeyRange, Timestamp)>,
    /// The greatest source age of the fed shards at these versions.
    source_age: SourceAge,
    /// For a proof over one shard with local views: its notices.
    pub(super) home: Option<ProvenHome>,
    spans: Mutex<OfferedSpans>,
    /// For a view with cuts: whether a reader has asked the driver for these versions.
    pub(super) has_woken_driver: AtomicBool,
}

/// What the home of some owners has said in a proof.
#[derive(Debug)]
pub(super) struct ProvenHome {
    pub answer: HomeAnswer,
    /// When this node first saw these local views, and the last removal of notices.
    pub known_since: Instant,
}

/// The quiet spans of a proof. Spans never expire, so either set can show that a replica has reached the proof.
#[derive(Debug, Default)]
struct OfferedSpans {
    first: Arc<SpansBySource>,
    later: Option<Arc<SpansBySource>>,
}

impl Proof {
    /// Creates a proof without quiet spans.
    pub(super) fn new(requested_at: Instant, newest: Vec<(KeyRange, Timestamp)>, source_age: SourceAge) -> Proof {
        Proof {
            requested_at,
            newest,
            source_age,
            beyond_cuts: Vec::new(),
            home: None,
            spans: Mutex::default(),
            has_woken_driver: AtomicBool::new(false),
        }
    }

    /// The first keys of the source ranges whose spans are missing or end too early, with the versions of the proof.
    pub(super) fn without_spans(&self) -> impl Iterator<Item = (&Bytes, Timestamp)> {
        let spans = self.spans.lock().first.clone();
        let versions = self.newest.iter().map(|(source, at)| (&source.start, *at));
        versions.filter(move |(start, at)| spans.get(*start).map_or(Timestamp::ZERO, |spans| spans.upto) < *at)
    }

    /// Replaces the proof's spans if they are incomplete, and returns whether the proof now has all its spans.
    /// The proof keeps complete spans: newer spans may begin after the position of a lagging replica.
    pub(super) fn offer_spans(&self, spans: Arc<SpansBySource>) -> bool {
        if self.without_spans().next().is_none() {
            return true;
        }
        self.spans.lock().first = spans;
        self.without_spans().next().is_none()
    }

    /// Adds spans that were published after the complete ones, perhaps by another worker.
    pub(super) fn offer_later_spans(&self, spans: Arc<SpansBySource>) {
        self.spans.lock().later = Some(spans);
    }

    /// Whether these sections of a view have applied the versions of the proof, or at least everything up to `upto`.
    pub(super) fn is_reached_by(&self, sections: &[Watermark], upto: Timestamp) -> bool {
        let mut newest = self.newest.iter().chain(self.beyond_cuts.iter().filter(|_| upto != Timestamp::MAX));
        newest.all(|(source, at)| sections.iter().all(|section| self.shows(section, source, (*at).min(upto))))
    }

    /// The ranges of the sources that some of these sections lag behind, each with the oldest lagging position.
    pub(super) fn lags(&self, sections: &[Watermark]) -> Vec<(&KeyRange, Timestamp)> {
        let lags = self.newest.iter().filter_map(|(source, at)| {
            let behind = sections.iter().filter(|section| !self.shows(section, source, *at));
            Some((source, behind.filter_map(|section| self.oldest_position(section, source)).min()?))
        });
        lags.collect()
    }

    fn oldest_position(&self, section: &Watermark, source: &KeyRange) -> Option<Timestamp> {
        if let Some(position) = section.version_in(&source.start, &source.end) {
            return Some(self.end_of_span(section, source, position));
        }
        section.within(&source.start, &source.end).into_iter().map(|part| part.position.unwrap_or_default().after).min()
    }

    /// The oldest position of the sections that have not reached the proof. `None` if all have.
    pub fn oldest_lagging(&self, sections: &[Watermark]) -> Option<Timestamp> {
        self.lags(sections).into_iter().map(|(_, position)| position).min()
    }

    /// The sections of a replica, with each position moved along its quiet span towards the version of the proof.
    pub(crate) fn advanced_sections(&self, state: &State) -> Vec<Watermark> {
        let mut advanced = state.watermarks.clone();
        for section in sections(state).iter() {
            for (source, at) in &self.newest {
                let Some(position) = section.version_in(&source.start, &source.end) else { continue };
                let reached = self.end_of_span(section, source, position).min(*at);
                if position < reached {
                    let view = (&section.start, &section.end);
                    let source = (&source.start, &source.end);
                    advanced.advance(view, source, &Position::after(position), &Position::after(reached));
                }
            }
        }
        advanced.sections(&state.start, &state.end)
    }

    /// Whether a section has the effects of all changes in a range of a source up to a version.
    pub(super) fn shows(&self, section: &Watermark, source: &KeyRange, version: Timestamp) -> bool {
        match section.version_in(&source.start, &source.end) {
            Some(position) => position >= version || self.end_of_span(section, source, position) >= version,
            // No span begins while the range copies or searches the source, or after a merge of the source.
            None => has_reached(section, source, version),
        }
    }

    /// The version up to which the changes after a section's `position` are known to have no effect on it.
    fn end_of_span(&self, section: &Watermark, source: &KeyRange, position: Timestamp) -> Timestamp {
        let offered = self.spans.lock();
        let of_source = offered.later.iter().chain([&offered.first]).filter_map(|spans| spans.get(&source.start));
        let leading_on = of_source.filter(|spans| {
            source.end <= spans.source.end && spans.continue_from(&section.start, &section.end, position)
        });
        leading_on.fold(position, |reached, spans| reached.max(spans.upto))
    }
}

/// Whether the stored position of a section in a range of a source has reached a version.
pub(super) fn has_reached(section: &Watermark, source: &KeyRange, at: Timestamp) -> bool {
    let mut parts = section.within(&source.start, &source.end).into_iter();
    parts.all(|part| part.position.is_some_and(|position| position.covers(at)))
}

/// The sections of a replica of a view.
pub(super) fn sections(state: &State) -> Cow<'_, [Watermark]> {
    state.watermarks.borrowed_sections(&state.start, &state.end)
}

/// The recent proofs of one view.
#[derive(Default)]
pub(super) struct KeptProofs {
    proofs: Mutex<VecDeque<Arc<Proof>>>,
    /// When the newest proof was requested that found a fed shard without a mark.
    unmarked: Mutex<Option<Instant>>,
}

impl KeptProofs {
    /// The proof that was added last.
    pub fn newest(&self) -> Option<Arc<Proof>> {
        self.proofs.lock().back().cloned()
    }

    /// Adds a proof. If there are too many, drops one so that some proof stays close to the age of any replica.
    pub fn keep(&self, mut proof: Proof) -> Arc<Proof> {
        let mut proofs = self.proofs.lock();

        // A replica that has caught up for the previous proof need not do so again, unless the home has changed.
        if let (Some(home), Some(previous)) = (&mut proof.home, proofs.back().and_then(|last| last.home.as_ref()))
            && home.answer.settled == previous.answer.settled
        {
            home.known_since = previous.known_since;
        }

        if proofs.len() >= PROOFS_MAX
            && let Some(place) = densest(1..proofs.len() - 1, |place| proofs[place].requested_at, proof.requested_at)
        {
            proofs.remove(place);
        }

        if proof.source_age.is_unmarked() {
            *self.unmarked.lock() = Some(proof.requested_at);
        }
        let proof = Arc::new(proof);
        proofs.push_back(proof.clone());
        assert!(proofs.len() <= PROOFS_MAX, "{} proofs of a view are kept, more than {PROOFS_MAX}", proofs.len());
        proof
    }

    /// For a replica that has reached the proof that was requested at this time: the replica contains every change that
    /// the sources of links had committed at the returned time.
    pub fn source_time(&self, proven: Instant) -> Option<Instant> {
        let proofs = self.proofs.lock();
        let unmarked = *self.unmarked.lock();

        // Of several proofs with the same time, the replica may have reached only the first.
        let reached = proofs.iter().take(proofs.partition_point(|proof| proof.requested_at < proven) + 1);
        let mut valid =
            reached.rev().filter(|proof| unmarked < Some(proof.requested_at) && proof.requested_at <= proven);
        valid.find_map(|proof| match proof.source_age {
            SourceAge::Known(age) => proof.requested_at.checked_sub(age),
            SourceAge::Forgotten | SourceAge::Unmarked => None,
        })
    }

    /// Returns the latest known time for which this holds: the replica contains every write to the sources that was
    /// acknowledged before that time.
    pub fn newest_within(&self, shard: &Shard) -> Option<Instant> {
        self.newest_reached(shard, |_| true).map(|proof| proof.requested_at)
    }

    /// The newest proof that `counts` accepts and that the replica has reached.
    pub fn newest_reached(&self, shard: &Shard, counts: impl Fn(&Proof) -> bool) -> Option<Arc<Proof>> {
        let proofs = self.proofs.lock();
        let state = shard.state();
        let sections = sections(&state);
        proofs.iter().rfind(|proof| counts(proof) && proof.is_reached_by(&sections, Timestamp::MAX)).cloned()
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use trivet_base::runtime::Clock;

    use super::*;

    #[test]
    fn a_proven_source_age_survives_a_new_leader_but_not_a_removed_mark() {
        let known = KeptProofs::default();
        let began = Clock::system().now();
        let at = |seconds| began + Duration::from_secs(seconds);
        let keep = |requested_at, source_age| known.keep(Proof::new(at(requested_at), Vec::new(), source_age));
        let second = SourceAge::Known(Duration::from_secs(1));
        keep(10, second);
        keep(20, second);
        keep(30, second.max(SourceAge::Forgotten));
        assert_eq!([10, 20, 30].map(|proven| known.source_time(at(proven))), [9, 19, 19].map(|time| Some(at(time))));
        keep(40, SourceAge::Forgotten.max(SourceAge::Unmarked));
        keep(50, second);
        assert_eq!([20, 40, 50].map(|proven| known.source_time(at(proven))), [None, None, Some(at(49))]);
    }

    #[test]
    fn each_kept_freshness_proof_is_at_most_twice_as_old_as_the_next_newer_one() {
        const EVERY: Duration = Duration::from_millis(100);
        const ROUNDS: u32 = 20_000;
        let known = KeptProofs::default();
        let began = Clock::system().now();
        for round in 0..=ROUNDS {
            known.keep(Proof::new(began + EVERY * round, Vec::new(), SourceAge::Unmarked));
        }
        let now = began + EVERY * ROUNDS;
        let ages: Vec<Duration> = known.proofs.lock().iter().rev().map(|proof| now - proof.requested_at).collect();
        assert!(
            ages.len() <= PROOFS_MAX && ages[0] == Duration::ZERO && ages.last() == Some(&(EVERY * ROUNDS)),
            "{ages:?}"
        );
        // A replica that lags by slightly more than one proof gets the age of the next older one.
        assert!(ages[1..].windows(2).all(|pair| pair[1] <= pair[0] * 2), "{ages:?}");
    }
}
