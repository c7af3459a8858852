//! Applies the rules of operators to a call, before the node executes it.
//!
//! Rules do not apply to the table `trivet.links` or to the requests of a mirror's runner. Otherwise a rule for clients
//! could stop the mirror or block a promotion.

use std::net::IpAddr;
use std::time::Duration;

use futures::future::Either;
use trivet_base::access::{Keys, Need, Right};
use trivet_base::runtime;
use trivet_base::runtime::Instant;
use trivet_base::types::{Facts, LINKS_TABLE, Rank, Request, Result, Transaction, Verb};
use trivet_client::queue::{is_announcement, queue_of_table};
use trivet_node::rules::Verdict;
use trivet_node::security::Permit;

use super::attempts::TransactionAttempt;
use super::edge::Edge;

/// The caller of a call, as far as rules and the protection of tables need it.
#[derive(Clone, Copy, Debug)]
pub struct CallSender<'a> {
    /// The end user, if the caller names one.
    pub user: Option<&'a str>,
    /// The address that the call comes from, if it is known.
    pub address: Option<IpAddr>,
    /// Set if a service of this node makes the call. Only such a call writes protected tables.
    pub service: Option<trivet_client::ServiceWork>,
}

/// How to execute a call.
#[derive(Debug)]
pub struct Steered {
    /// How important the call is.
    pub rank: Rank,
    /// Whether a read that accepts an older state should get it at once.
    pub fallback: bool,
    /// How long to delay the call, because a rule spreads calls evenly.
    pub wait: Duration,
    /// For a transaction that a rule concerns. Pass it with the result to `TransactionAttempts::finish`.
    pub attempt: Option<Box<TransactionAttempt>>,
}

impl Steered {
    /// A call that no rule concerns.
    pub const fn unchanged(rank: Rank) -> Self {
        Self { rank, fallback: false, wait: Duration::ZERO, attempt: None }
    }

    /// Delays the call if a rule requires that. The result requires no further delay.
    pub async fn delayed(mut self) -> Self {
        if !self.wait.is_zero() {
            Box::pin(runtime::sleep(std::mem::take(&mut self.wait))).await;
        }
        self
    }
}

impl Edge {
    /// Whether a request comes from a mirror's runner or from `trivet mirror`. Any client can set `beyond_cut`, so the
    /// caller also needs the right to write `trivet.links`.
    pub fn is_work_of_mirror(&self, request: &Request, beyond_cut: bool, permit: Option<&Permit>) -> bool {
        let is_primary = || self.entry_point().node()?.0.directory().mirror().map(|row| row.is_primary());
        let is_needed = match request {
            // On a primary, the feeds are those of links.
            Request::Feed(_) => is_primary() == Some(false),
            Request::Claim(_) => is_primary().is_some(),
            Request::Write(_) => beyond_cut && is_primary() == Some(false),
            _ => beyond_cut && !request.is_write() && is_primary().is_some(),
        };
        is_needed && permit.is_none_or(|permit| permit.meets(Need::Table(Right::Write, LINKS_TABLE, Keys::ALL)))
    }

    /// Applies the rules to a call: refuses it, or determines how to execute it.
    ///
    /// `request` has the keys of the call, if it names any.
    ///
    /// Errors: `REFUSED_BY_RULE`, `RATE_LIMITED`; `NO_QUORUM` or `OVERLOADED` if a limit per day cannot count the call.
    async fn steer(
        &self,
        table: &str,
        verb: Verb,
        request: Option<&Request>,
        sender: CallSender<'_>,
        rank: Rank,
        deadline: Instant,
    ) -> Result<Steered> {
        let Some(rules) = self.rules().filter(|_| table != LINKS_TABLE) else { return Ok(Steered::unchanged(rank)) };
        let call = Facts { table, verb, user: sender.user, class: rank.class(), address: sender.address };

        // The first job with a priority announces it in every lane. Only the job itself counts for limits.
        if queue_of_table(table).is_some() && request.is_some_and(is_announcement) && !rules.refuses(&call) {
            return Ok(Steered::unchanged(rank));
        }

        let verdict = if rules.counts_exactly(&call) {
            // Boxed, because the future of every call would otherwise have space for this rare one.
            Box::pin(rules.judge_exactly(std::slice::from_ref(&call), request, deadline)).await
        } else {
            rules.judge(&call, deadline)
        };
        self.steered(verdict, sender, rank)
    }

    /// Like `steer`, for a request. The rules of all tables of a transaction apply to it.
    pub fn steer_request<'a>(
        &'a self,
        table: &'a str,
        request: &'a Request,
        sender: CallSender<'a>,
        rank: Rank,
        deadline: Instant,
    ) -> impl Future<Output = Result<Steered>> + 'a {
        match request {
            Request::Transact(transaction) => {
                Either::Right(Box::pin(self.steer_transaction(transaction, request, sender, rank, deadline)))
            }
            _ => Either::Left(self.steer(table, Verb::of(request), Some(request), sender, rank, deadline)),
        }
    }

    async fn steer_transaction(
        &self,
        transaction: &Transaction,
        request: &Request,
        sender: CallSender<'_>,
        rank: Rank,
        deadline: Instant,
    ) -> Result<Steered> {
        let Some(rules) = self.rules() else { return Ok(Steered::unchanged(rank)) };
        let mut parts = Vec::new();
        for (table, verb) in transaction.tables() {
            parts.push(Facts { table, verb, user: sender.user, class: rank.class(), address: sender.address });
        }
        if !parts.iter().any(|part| rules.concern(part)) {
            return Ok(Steered::unchanged(rank));
        }

        // A client may ask several nodes before it creates a missing queue. That must not use up a limit.
        if parts.iter().any(|part| rules.counts_exactly(part) || queue_of_table(part.table).is_some())
            && !parts.iter().any(|part| rules.refuses(part))
            && let Some((node, _)) = self.entry_point().node()
        {
            for part in &parts {
                node.router().table(part.table, deadline).await.inspect_err(|error| self.meters().failed(error))?;
            }
        }

        let attempt = self.attempts().begin(transaction, self.clock().now());
        let counted = attempt.as_ref().map(|attempt| &attempt.counted);
        let verdict = rules.judge_attempt(&parts, Some(request), counted, deadline).await;
        Ok(Steered { attempt, ..self.steered(verdict, sender, rank)? })
    }

    fn steered(&self, verdict: Result<Verdict>, sender: CallSender<'_>, rank: Rank) -> Result<Steered> {
        let verdict = verdict.inspect_err(|error| self.meters().failed(error))?;
        let rank = match verdict.class.filter(|class| *class != rank.class()) {
            Some(class) => self.rank_of(class, sender.user),
            None => rank,
        };
        Ok(Steered { rank, fallback: verdict.fallback, wait: verdict.wait, attempt: None })
    }

    /// Returns a future that ends when the rules change after this call.
    pub fn rules_change(&self) -> impl Future<Output = ()> + Send + use<> {
        let changes = self.rules().map(|rules| rules.changes());
        async move {
            if let Some(mut changes) = changes
                && changes.changed().await.is_ok()
            {
                return;
            }
            std::future::pending::<()>().await;
        }
    }

    /// Like `steer`, and then delays the call if a rule requires that.
    pub async fn steer_and_wait(
        &self,
        table: &str,
        verb: Verb,
        sender: CallSender<'_>,
        rank: Rank,
        deadline: Instant,
    ) -> Result<Steered> {
        Ok(self.steer(table, verb, None, sender, rank, deadline).await?.delayed().await)
    }
}
