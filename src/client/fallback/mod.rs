//! Reads that prefer an older state or a default value to an error.
//!
//! A read first tries to get what its level asks for, for half of its time. Then it accepts an older state from any
//! replica, then from the near cache, and finally a default value. Such answers are marked as `degraded`. Once a read has
//! found that a shard fails (`outage`), further reads fall back at once, until a `probe` in the background succeeds. They
//! also do so while the client can connect to no node.

pub mod outage;
mod probe;

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use trivet_base::runtime::Instant;
use trivet_base::types::{
    Answer, Error, Header, NodeId, Read, ReadLevel, Reason, Request, Response, Result, Role, Timestamp, Versioned,
};

use crate::Table;
use crate::fallback::outage::{Freshness, ProbeRead, shows_outage};
use crate::fallback::probe::Probe;
use crate::origin::CallOrigin;
use crate::routing::map::Anchor;

/// What the reads of a handle accept if the cluster cannot answer as requested.
#[derive(Clone, Debug, Default)]
pub(super) struct Fallback {
    older: Option<Duration>,
    value: Option<Bytes>,
    /// Whether the caller replaces the error of an outage itself, as a cache does with its loader.
    has_own_default: bool,
}

impl Fallback {
    /// Whether a read of keys has an answer that needs no node.
    fn has_default(&self) -> bool {
        self.value.is_some() || self.has_own_default
    }
}

impl Table {
    /// Returns a handle whose reads accept a state of at most this age, if the cluster cannot answer at their level
    /// within half of their time. `Duration::MAX` accepts any age.
    ///
    /// The header of such an answer says `degraded`; for scans, see [`Scan::next_page`](crate::Scan::next_page). A
    /// replica can prove an age only if it was read within that time, for example by reads with the level `max_age`.
    /// Reads in a session, and reads of a certain version, accept no older state.
    pub fn or_older(&self, age: Duration) -> Table {
        self.with_fallback(Fallback { older: Some(age), ..self.fallback.clone() })
    }

    /// Returns a handle whose [`Table::get`] and [`Table::batch_get`] return this value if no replica answers. The
    /// header then says `degraded`, and the version is 0.
    pub fn or_value(&self, value: impl Into<Bytes>) -> Table {
        self.with_fallback(Fallback { value: Some(value.into()), ..self.fallback.clone() })
    }

    /// Returns a handle whose reads return no default value, but fail at once during a known outage.
    pub(super) fn without_default(&self) -> Table {
        self.with_fallback(Fallback { value: None, has_own_default: true, ..self.fallback.clone() })
    }

    /// Returns a handle whose reads accept nothing but what they ask for.
    pub(super) fn exactly(&self) -> Table {
        self.with_fallback(Fallback::default())
    }

    /// Executes a request. A read may get an older state, if the handle allows that.
    pub(super) async fn execute(&self, request: &Request, anchor: Anchor<'_>) -> Result<Response> {
        let now = self.core.clock.now();
        let response = match request.level() {
            Some(level) if self.fallback.older.is_some() || self.fallback.has_default() => {
                Box::pin(self.execute_with_fallback(request, level, anchor, now)).await
            }
            _ => self.execute_until(request, anchor, now + self.timeout).await,
        };

        match self.max_source_age {
            Some(max) if request.level().is_some() => response?.within_source_age(&self.name, Some(max)),
            _ => response,
        }
    }

    async fn execute_with_fallback(
        &self,
        request: &Request,
        level: ReadLevel,
        anchor: Anchor<'_>,
        now: Instant,
    ) -> Result<Response> {
        let deadline = now + self.timeout;
        let older = self.fallback.older.and_then(|age| request.older(age));
        let has_default = self.fallback.has_default() && matches!(request, Request::Read(_));
        let copies = || self.copies_for(older.as_ref()?, self.fallback.older?);
        let prefers_older = older.is_some() && self.core.rule_effects(&self.name, request, &self.origin).fallback;
        let mut last = None;

        // First choice: the requested level. A failing shard is skipped only if the read has something to fall back on.
        if !prefers_older && (self.may_try(request, level, anchor) || (older.is_none() && !has_default)) {
            let until = if older.is_some() { now + self.timeout / 2 } else { deadline };
            match self.attempt(request, level, anchor, until).await {
                Err(error) if error.is_outage() => last = Some(error),
                done => return done,
            }
        }

        // Second choice: an older state from any replica.
        if let Some(older) = &older
            && let Some(accepted) = older.level()
            && (self.may_try(older, accepted, anchor) || (!has_default && copies().is_none()))
        {
            match self.attempt(older, accepted, anchor, deadline).await {
                Err(error) if error.is_outage() => last = Some(error),
                done => return done.map(|response| response.degraded(level)),
            }
        }

        // Third choice: the near cache. The caller turns the error below into the default value, if the handle has one.
        if let Some(copies) = copies() {
            return Ok(Response::Values(copies).degraded(level));
        }
        Err(last.unwrap_or_else(|| {
            Error::new(Reason::NoQuorum, "the shard or its nodes have just failed to answer; try again in a second")
        }))
    }

    /// Whether a read at this level should wait for the shard.
    fn may_try(&self, request: &Request, level: ReadLevel, anchor: Anchor<'_>) -> bool {
        let shard = self.core.shard_at(&self.name, anchor);
        let Some(outage) = shard.and_then(|(_, state)| state.outages.get(Freshness::for_level(level))) else {
            return !self.core.topologies.is_disconnected();
        };

        outage.skipped.lock().get_or_insert_with(|| self.probe_read(request));
        false
    }

    fn probe_read(&self, request: &Request) -> ProbeRead {
        let origin = CallOrigin { trace: None, last_node: None, ..self.origin.clone() };
        ProbeRead { table: self.name.clone(), request: request.clone(), read_from: self.read_from, origin }
    }

    async fn attempt(
        &self,
        request: &Request,
        level: ReadLevel,
        anchor: Anchor<'_>,
        until: Instant,
    ) -> Result<Response> {
        let begun = self.core.clock.now();
        let result = self.execute_until(request, anchor, until).await;
        let waited = self.core.clock.now().saturating_duration_since(begun);

        let Some((descriptor, shard)) = self.core.shard_at(&self.name, anchor) else { return result };
        let need = Freshness::for_level(level);
        match &result {
            Ok(_) => shard.outages.end(need),
            Err(error) if shows_outage(error, waited) => {
                if let Some(outage) = shard.outages.begin(need) {
                    let core = Arc::downgrade(&self.core);
                    let probe =
                        Probe { core, shard, start: descriptor.start.clone(), need, outage: Arc::downgrade(&outage) };
                    probe.start(self.probe_read(request));
                }
            }
            Err(_) => {}
        }
        result
    }

    async fn execute_until(&self, request: &Request, anchor: Anchor<'_>, deadline: Instant) -> Result<Response> {
        // Only pipelined streams tell the client about rules that forbid sharing.
        let shares = self.core.options.share_reads && self.core.options.pipelined && !self.origin.beyond_cut;
        let reader = if shares { self.core.hot.count(request) } else { None };
        if reader.as_ref().is_some_and(|reader| reader.is_hot)
            && let Some(result) = Box::pin(self.read_shared(request, deadline)).await
        {
            return result;
        }

        self.core.execute(&self.name, request, anchor, self.read_from, &self.origin, deadline).await
    }

    /// Sends a read of this key as it is, without a fallback and without sharing it.
    pub(super) async fn read_alone(&self, request: &Request, key: &[u8], deadline: Instant) -> Result<Response> {
        let read = self.core.execute(&self.name, request, Anchor::Key(key), self.read_from, &self.origin, deadline);
        read.await?.within_source_age(&self.name, self.max_source_age)
    }

    /// The answer for one key of a read of several keys that has failed: its copy in the near cache, or the default.
    pub(super) fn substitute_for(
        &self,
        key: &Bytes,
        level: ReadLevel,
        error: &Error,
    ) -> Option<Answer<Option<Versioned>>> {
        let copy = || {
            let age = self.fallback.older.filter(|_| error.is_outage())?;
            let older = Request::Read(Read { keys: vec![key.clone()], level, any_replica: true }).older(age)?;
            let mut copy = self.copies_for(&older, age)?.pop()?;
            copy.header.degraded = true;
            copy.header.is_within_source_age(self.max_source_age).then_some(copy)
        };
        copy().or_else(|| self.default_for(key, level, error))
    }

    /// The default value of the handle, if it has one and this error of a read at this level allows it.
    pub(super) fn default_for(&self, key: &[u8], level: ReadLevel, error: &Error) -> Option<Answer<Option<Versioned>>> {
        let allowed = error.is_outage() && !matches!(level, ReadLevel::AsOf(_));
        let value = self.fallback.value.clone().filter(|_| allowed)?;

        let (shard, epoch) = self.core.shard_of(&self.name, key).unwrap_or_default();
        let header = Header {
            cluster: self.core.topologies.current().as_ref().map(|map| map.cluster).unwrap_or_default(),
            node: NodeId(0),
            shard,
            epoch,
            role: Role::Follower,
            as_of: Timestamp::ZERO,
            age: None,
            degraded: true,
            source_age: None,
        };
        Some(Answer { header, body: Some(Versioned { timestamp: Timestamp::ZERO, value, expires_ms: None }) })
    }
}
