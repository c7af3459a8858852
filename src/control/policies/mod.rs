//! Stores what operators decide for the whole cluster: rights, approvals, rules and settings.

pub mod access;
pub mod approvals;
pub mod rules;
pub mod switches;
pub mod quotas;
pub mod settings;
