//! Applies the rules of operators to a call, before the node executes it.

use std::net::IpAddr;
use std::time::Duration;

use trivet_base::runtime;
use trivet_base::runtime::Instant;
use trivet_base::types::{Facts, Rank, Result, Verb};

use super::edge::Edge;

/// The caller of a call, as far as rules need it.
#[derive(Clone, Copy, Debug)]
pub struct Asker<'a> {
    /// The end user, if the caller names one.
    pub user: Option<&'a str>,
    /// The address that the call comes from, if it is known.
    pub address: Option<IpAddr>,
}

/// How to execute a call.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Steered {
    /// How important the call is.
    pub rank: Rank,
    /// Whether a read that accepts an older state should get it at once.
    pub fallback: bool,
    /// How long to delay the call, because a rule spreads calls evenly.
    pub wait: Duration,
}

impl Steered {
    /// A call that no rule concerns.
    pub const fn unchanged(rank: Rank) -> Self {
        Self { rank, fallback: false, wait: Duration::ZERO }
    }
}

impl Edge {
    /// Applies the rules to a call: refuses it, or determines how to execute it.
    ///
    /// Errors: `REFUSED_BY_RULE`, `RATE_LIMITED`.
    pub fn steer(&self, table: &str, verb: Verb, asker: Asker<'_>, rank: Rank, deadline: Instant) -> Result<Steered> {
        let Some(rules) = self.rules() else { return Ok(Steered::unchanged(rank)) };
        let call = Facts { table, verb, user: asker.user, class: rank.class(), address: asker.address };
        let verdict = rules.judge(&call, deadline).inspect_err(|error| self.meters().failed(error))?;
        let rank = match verdict.class.filter(|class| *class != rank.class()) {
            Some(class) => self.rank_of(class, asker.user),
            None => rank,
        };
        Ok(Steered { rank, fallback: verdict.fallback, wait: verdict.wait })
    }

    /// Like [`Edge::steer`], and then delays the call if a rule requires that.
    pub async fn steer_and_wait(
        &self,
        table: &str,
        verb: Verb,
        asker: Asker<'_>,
        rank: Rank,
        deadline: Instant,
    ) -> Result<Steered> {
        let steered = self.steer(table, verb, asker, rank, deadline)?;
        if !steered.wait.is_zero() {
            Box::pin(runtime::sleep(steered.wait)).await;
        }
        Ok(steered)
    }
}
