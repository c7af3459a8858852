//! Sends a whole call of a service from one node to the leader of a key.

use std::pin::pin;
use std::sync::atomic::Ordering;
use std::time::Duration;

use futures::future::{Either, select};
use trivet_base::runtime::{Instant, sleep};
use trivet_base::types::{Answer, Error, ReadLevel, Reason, Result};
use trivet_wire::Channel;

use crate::channel::unary::UnaryReply;
use crate::routing::core::AttemptTarget;
use crate::routing::map::Anchor;
use crate::routing::replicas::Requirements;
use crate::routing::retry::RetryState;
use crate::{Client, ReadFrom};

/// A leader that answers no call for this long is probed.
const SILENCE_MAX: Duration = Duration::from_millis(500);
/// A leader that does not answer the probe within this time counts as hung.
const PROBE_TIMEOUT: Duration = Duration::from_secs(1);

impl Client {
    /// Makes one attempt of a unary call that changes something, on the connection to the leader of a key. `None` if
    /// nothing was sent: the leader is unknown, not connected or this client's own node, or too many calls wait.
    ///
    /// Errors: those of the call; `RESULT_UNDETERMINED` if the leader dies or hangs.
    #[doc(hidden)]
    pub async fn call_leader<A, F: Future<Output = UnaryReply<Result<Answer<A>>>>>(
        &self,
        table: &str,
        key: &[u8],
        deadline: Instant,
        call: impl FnOnce(Channel) -> F,
    ) -> Option<Result<A>> {
        let target = self.remote_leader(table, key, deadline)?;
        let _place = self.core.window.try_enter()?;

        // Boxed, because most calls have returned above, and their futures would have space for this one.
        let sending = Box::pin(async {
            let answer = pin!(target.connection.call_service(deadline, call));
            match select(answer, pin!(self.until_hung(&target))).await {
                Either::Left((answer, _)) => answer?,
                Either::Right((error, _)) => Err(error),
            }
        });
        let result = sending.await;

        match &result {
            Ok(Answer { header, .. }) => {
                self.core.clock.observe(header.as_of);
                self.core.learn(table, header, &target);
            }
            Err(error) if matches!(error.reason, Reason::NotReady | Reason::ResultUndetermined) => {
                target.state.forget_leader(target.node);
            }
            Err(_) => {}
        }
        Some(result.map(|answer| answer.body))
    }

    fn remote_leader(&self, table: &str, key: &[u8], deadline: Instant) -> Option<AttemptTarget> {
        let own = self.core.own_node.get().map(|own| own.id);
        let leader = self.core.leader_of(table, key).filter(|&leader| Some(leader) != own)?;

        let requirements = Requirements { level: ReadLevel::Linearizable, read_from: ReadFrom::Leader };
        let retries = RetryState::new(true, self.core.clock.now(), deadline);
        let target = self.core.target(table, Anchor::Key(key), requirements, &retries).ok()??;
        (target.node == leader && target.connection.is_open()).then_some(target)
    }

    /// Ends once the node answers nothing. A slow call alone is no reason to give up: a rule may delay it.
    async fn until_hung(&self, target: &AttemptTarget) -> Error {
        let responses = || target.state.responses.load(Ordering::Relaxed);
        loop {
            let before = responses();
            sleep(SILENCE_MAX).await;
            if target.state.leader() == Some(target.node) && responses() != before {
                continue;
            }

            // Further calls must not wait for the probe too. The next answer names the leader again.
            target.state.forget_leader(target.node);
            if target.connection.topology(self.core.clock.now() + PROBE_TIMEOUT).await.is_err() {
                let text = format!("{} has stopped answering: repeat the call with the same request id", target.node);
                return Error::new(Reason::ResultUndetermined, text);
            }
        }
    }
}
