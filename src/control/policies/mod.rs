//! Stores what operators decide for the whole cluster: rights, approvals, rules and settings.

pub mod access;
pub mod approvals;
pub mod quotas;
pub mod rules;
pub mod settings;
pub mod switches;
