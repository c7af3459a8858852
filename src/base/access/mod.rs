//! Roles, users and tokens, and the decisions that follow from them.
//!
//! A [`Grant`] allows some [`Right`]s on the tables that match a pattern, for the keys that begin with a prefix. A role
//! is a list of grants. Users and tokens have roles. The [`Policy`] holds all of them. It turns a [`Credential`] into a
//! [`Principal`], which meets a [`Need`] or explains why not. Rights only add up: no grant takes a right away.
//!
//! Everything here is pure. `security` checks certificates and hashes secrets, the catalog stores the policy, and
//! `service` says what each call needs.

mod change;
mod grant;
mod plan;
mod policy;
mod principal;
mod renewal;
#[cfg(test)]
mod tests;

pub use change::{PolicyChange, check_name};
pub use grant::{Grant, Right, built_in_roles, matches};
pub use plan::{Approvals, Plan, PlanProgress, PlanStep, Proposer};
pub use policy::{Credential, Policy, Role, Settings, Token, User};
pub use principal::{Keys, Need, Principal};
pub use renewal::Renewal;
