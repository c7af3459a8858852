//! Compares the shards of a table with a model that stores everything for each single key.

use std::collections::BTreeSet;
use std::ops::Range;

use bytes::Bytes;
use trivet_base::types::{Feed, LinkId, Reason, Timestamp};

use super::shards::{Shards, key};
use super::{claim, feeding, put};
use crate::feeds::apply::fed;

const KEYS: usize = 8;

/// The link in a revision of the catalog. Each exists for 60 revisions, and the next one comes 20 later.
fn link_at(revision: u64) -> Option<LinkId> {
    (revision % 80 >= 20).then_some(LinkId(100 - revision / 80))
}

#[derive(Clone, Default)]
struct Key {
    revision: u64,
    token: u64,
    position: Bytes,
    mark: Timestamp,
    versions: Vec<(Timestamp, Option<Bytes>)>,
}

impl Key {
    /// Follows a later claim or write. Another link, or none, begins without a position.
    fn follow(&mut self, revision: u64, token: u64) {
        if link_at(revision) != link_at(self.revision) {
            *self = Key { versions: std::mem::take(&mut self.versions), ..Key::default() };
        }
        (self.revision, self.token) = (self.revision.max(revision), self.token.max(token));
    }
}

struct Run {
    random: u64,
    shards: Shards,
    keys: Vec<Key>,
    sent: Vec<(Range<usize>, Feed)>,
}

impl Run {
    fn below(&mut self, end: usize) -> usize {
        self.random = self.random.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
        (self.random >> 33) as usize % end
    }

    /// Takes one step, and returns the name of its case.
    fn step(&mut self, now: u64) -> &'static str {
        let at = self.below(KEYS);
        match self.below(40) {
            0..10 => {
                let revision = now.saturating_sub(self.below(30) as u64);
                match link_at(revision) {
                    Some(link) => self.claim(at, link, revision),
                    None => self.write(at, revision),
                }
            }
            10..16 if !self.sent.is_empty() => {
                let back = self.below(self.sent.len().min(6));
                self.deliver(self.sent.len() - 1 - back)
            }
            16..18 if self.shards.range(at).start < at => {
                self.shards.split(at);
                "split"
            }
            18..22 if self.shards.range(at).start > 0 => self.merge(self.shards.range(at).start),
            22 => {
                let before = self.shards.checksum(at);
                self.shards.move_by_snapshots();
                assert_eq!(self.shards.checksum(at), before);
                "snapshot"
            }
            _ => self.feed(at, now),
        }
    }

    fn claim(&mut self, at: usize, link: LinkId, revision: u64) -> &'static str {
        let token = revision % 80 / 10;
        let known = &self.keys[at];
        let (wins, case) = match link_at(known.revision) == Some(link) {
            true if token < known.token => (false, "old token"),
            false if revision < known.revision => (false, "dropped link"),
            _ => (true, "claim"),
        };
        let refusal = self.shards.run(at, claim(link, token, revision)).err();
        assert_eq!(refusal, (!wins).then_some(Reason::PreconditionFailed));
        if wins {
            self.keys[self.shards.range(at)].iter_mut().for_each(|key| key.follow(revision, token));
        }
        case
    }

    fn write(&mut self, at: usize, revision: u64) -> &'static str {
        let known = self.keys[at].revision;
        let written = self.shards.run(at, put(at, Some(revision)));
        if link_at(known).is_some() && revision < known {
            assert_eq!(written, Err(Reason::WrongEpoch));
            return "outdated write";
        }
        self.keys[at].versions.push((written.unwrap().timestamp, Some("put".into())));
        if link_at(known).is_none() {
            return "write";
        }
        self.keys[self.shards.range(at)].iter_mut().for_each(|key| key.follow(revision, 0));
        "release"
    }

    fn merge(&mut self, at: usize) -> &'static str {
        self.shards.merge(at);
        let is_mixed = link_at(self.keys[at - 1].revision) != link_at(self.keys[at].revision);
        let keys = &mut self.keys[self.shards.range(at)];
        let revision = keys.iter().map(|key| key.revision).max().unwrap();
        let token = keys.iter().filter(|key| link_at(key.revision) == link_at(revision)).map(|key| key.token).max();
        keys.iter_mut().for_each(|key| key.follow(revision, token.unwrap()));
        if is_mixed { "merge of different claims" } else { "merge" }
    }

    fn feed(&mut self, at: usize, now: u64) -> &'static str {
        let range = if self.below(2) == 0 { self.shards.range(at) } else { at..KEYS.min(at + 1 + self.below(3)) };
        let known = self.keys[at].clone();
        let earlier = Timestamp(self.shards.state(at).last_timestamp.0.saturating_sub(self.below(10) as u64));
        let row = |at| {
            [None, Some(None), Some(Some(now.to_string().into()))][self.below(3)].clone().map(|value| (key(at), value))
        };
        let rows = range.clone().filter_map(row).collect();
        let feed = Feed {
            link: link_at(known.revision).unwrap_or_default(),
            token: known.token,
            start: key(range.start),
            end: key(range.end),
            from: known.position,
            to: (now / 8).to_string().into(),
            mark: [None, Some(earlier), Some(earlier), Some(Timestamp::ZERO)][self.below(4)],
            seen: (self.below(3) == 0).then_some(earlier),
            rows,
            ..Feed::default()
        };
        self.sent.push((range, feed));
        self.deliver(self.sent.len() - 1)
    }

    fn deliver(&mut self, number: usize) -> &'static str {
        let (range, feed) = self.sent[number].clone();
        let before = self.shards.state(range.start).last_timestamp;
        let outcome = self.shards.run(range.start, feeding(feed.clone()));
        if range.end > self.shards.range(range.start).end {
            assert_eq!(outcome, Err(Reason::WrongEpoch));
            return "feed of two shards";
        }
        let found = fed(&outcome.unwrap());
        let keys = &mut self.keys[range.clone()];
        let is_owner = link_at(keys[0].revision) == Some(feed.link) && keys[0].token == feed.token;
        let is_at = keys.iter().all(|key| key.position == feed.from);
        assert_eq!(found.applied, is_owner && is_at && feed.mark <= Some(before));
        if !found.applied {
            return if is_owner { "feed from another position" } else { "feed of another runner" };
        }
        assert!(found.version > before);
        let mut skipped = 0;
        for (at, known) in range.zip(keys) {
            (known.position, known.mark) = (feed.to.clone(), feed.mark.unwrap_or(known.mark));
            let Some((_, value)) = feed.rows.iter().find(|(of, _)| *of == key(at)) else { continue };
            if known.versions.iter().any(|(version, _)| feed.seen.is_some_and(|seen| *version > seen)) {
                skipped += 1;
            } else {
                known.versions.push((found.version, value.clone()));
            }
        }
        assert_eq!(found.skipped, skipped);
        if skipped > 0 { "outdated repair" } else { "feed" }
    }

    fn compare(&self) {
        for (at, known) in self.keys.iter().enumerate() {
            let feeds = self.shards.state(at).feeds;
            let link = link_at(known.revision);
            let position = feeds.ranges(&key(at), &key(at + 1)).pop().map(|range| range.position);
            assert_eq!((feeds.link(), position), (link, link.map(|_| known.position.clone())));
            assert_eq!(self.shards.versions(at), known.versions);
            let shard = &self.keys[self.shards.range(at)];
            assert_eq!(feeds.mark().unwrap_or_default(), shard.iter().map(|key| key.mark).min().unwrap());
            let parts = shard.chunk_by(|one, next| (&one.position, one.mark) == (&next.position, next.mark));
            assert_eq!(feeds.parts.len(), link.map_or(0, |_| parts.count()));
        }
    }
}

#[test]
fn feeds_apply_once_through_repeats_new_runners_new_links_splits_merges_and_snapshots() {
    let mut cases = BTreeSet::new();
    for seed in 0..20 {
        println!("seed {seed}");
        let mut run =
            Run { random: seed, shards: Shards::new(KEYS), keys: vec![Key::default(); KEYS], sent: Vec::new() };
        for now in 20..260 {
            cases.insert(run.step(now));
            run.compare();
        }
    }
    assert_eq!(cases.len(), 15, "only these cases have occurred: {cases:?}");
}
