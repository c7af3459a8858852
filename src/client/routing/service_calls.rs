//! Sends the calls of a service that the nodes run. Each call can be repeated: it changes nothing, or has its own request id.

use prost::Message;
use trivet_base::runtime::{Instant, Stopwatch};
use trivet_base::types::{Class, Error, Header, Level, Rank, ReadLevel, Reason, Result};
use trivet_wire::proto::v1;

use super::core::AttemptTarget;
use super::map::Anchor;
use super::replicas::Requirements;
use super::retry::RetryState;
use crate::channel::unary::CallKind;
use crate::{Client, ReadFrom};

/// A method of a service.
#[derive(Clone, Copy)]
pub(crate) struct ServiceMethod {
    pub(crate) path: &'static str,
    pub(crate) kind: CallKind,
    /// Whether the pipelined stream takes it. Such a call is quick, so a silent node is given up early.
    pub(crate) is_pipelined: bool,
}

/// The key whose leader serves a call with the fewest round trips.
#[derive(Clone, Copy)]
pub(crate) struct ServicePlace<'a> {
    pub(crate) table: &'a str,
    pub(crate) key: &'a [u8],
    pub(crate) level: ReadLevel,
}

impl Client {
    /// Calls a method until it succeeds or fails for good. `header` finds the replica that has answered in a response.
    pub(crate) async fn call_service<Q, A>(
        &self,
        method: ServiceMethod,
        place: Option<ServicePlace<'_>>,
        request: Q,
        header: impl Fn(&A) -> Option<Header>,
    ) -> Result<A>
    where
        Q: Message + Clone + 'static,
        A: Message + Default + 'static,
    {
        let core = &self.core;
        let mut now = core.clock.now();
        let deadline = now + self.deadline();
        let mut retries = RetryState::new(true, now, deadline);

        let is_critical = method.is_pipelined && method.kind == CallKind::Write;
        let class = self.origin.class.unwrap_or(if is_critical { Class::Critical } else { Class::Normal });
        let refused = &core.refused[class as usize];
        core.budget.lock().earn(now);
        refused.lock().earn(now);

        loop {
            let target = self.service_target(place, &retries)?;
            let until = if method.is_pipelined { retries.attempt_until(now, deadline) } else { deadline };
            let result = if method.is_pipelined && self.level() >= Level::SERVICE_CALLS {
                self.send_on_stream(&target, method, &request, class, until).await
            } else {
                let ServiceMethod { path, kind, .. } = method;
                Box::pin(target.connection.call_unary_service(&self.origin, path, request.clone(), kind, until)).await
            };
            if retries.was_refused() && result.as_ref().err().is_none_or(|error| error.reason.is_verdict()) {
                refused.lock().refund();
            }

            match result {
                Ok(response) => {
                    self.learn_from(header(&response), place, &target);
                    return Ok(response);
                }
                // The node has looked for the table in the newest catalog.
                Err(error) if error.reason == Reason::UnknownTable => {
                    return Err(retries.last_word(error));
                }
                Err(error) => {
                    now = Box::pin(core.prepare_retry(error, &target, until, &mut retries, refused, deadline)).await?;
                }
            }
        }
    }

    /// Fetches a newer map, and returns whether it has a higher feature level than this one.
    pub(crate) async fn finds_level_above(&self, level: Level) -> bool {
        let topologies = &self.core.topologies;
        topologies.newer(topologies.ended(), self.clock().now() + self.deadline()).await;
        self.level() > level
    }

    /// The map lacks a table that is new, or that this client may not see. Any node can serve the call then.
    fn service_target(&self, place: Option<ServicePlace<'_>>, retries: &RetryState) -> Result<AttemptTarget> {
        let at_place = place.map(|ServicePlace { table, key, level }| {
            let requirements = Requirements { level, read_from: ReadFrom::Leader };
            self.core.target(table, Anchor::Key(key), requirements, retries)
        });
        Ok(at_place.transpose()?.flatten().unwrap_or_else(|| AttemptTarget::anywhere(&self.core.topologies)))
    }

    async fn send_on_stream<A: Message + Default>(
        &self,
        target: &AttemptTarget,
        method: ServiceMethod,
        request: &impl Message,
        class: Class,
        until: Instant,
    ) -> Result<A> {
        let rank = match &self.origin.user {
            Some(user) => Rank::of_user(class, user, self.clock().wall_ms()),
            None => Rank::drawn(class, &self.core.drawn),
        };
        let service = v1::ServiceCall { method: method.path.to_owned(), request: request.encode_to_vec().into() };
        let call = v1::Call {
            call: Some(v1::call::Call::Service(service)),
            rank: rank.number().into(),
            user: self.origin.user.as_deref().unwrap_or_default().to_owned(),
            traceparent: self
                .origin
                .trace
                .or_else(Stopwatch::current_trace)
                .map(|it| it.to_string())
                .unwrap_or_default(),
            ..v1::Call::default()
        };

        let response =
            target.connection.call_pipelined_service(call, rank, method.kind == CallKind::Write, until).await?;
        A::decode(response).map_err(|error| Error::internal(format!("the response cannot be read: {error}")))
    }

    fn learn_from(&self, header: Option<Header>, place: Option<ServicePlace<'_>>, target: &AttemptTarget) {
        let Some(header) = header else { return };
        self.core.topologies.clock.observe(header.as_of);

        // The answer can come from a shard of another table, which says nothing about the map.
        let map = self.core.topologies.current();
        match place {
            Some(place) if target.is_for(header.shard) => self.core.learn(place.table, &header, target),
            Some(_) if map.as_ref().is_some_and(|map| !map.has_shard(header.shard)) => {
                self.core.topologies.request_refresh_rarely();
            }
            _ => {}
        }
    }
}
