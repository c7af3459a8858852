//! Plain forms of administrative data, such as tables, shards, nodes, rules, views and links. Each file has one topic.
//!
//! A new message needs no plain form: use the generated type, as `settings.rs` does for its responses.
//!
//! Servers fill these types from the catalog and from their replicas. Clients use them for routing and for reports. On
//! the wire, a shard lists its members, but not their incarnations (the ids of their data directories). So the
//! descriptor from [`ShardDetails::descriptor`] is only valid for routing: its incarnations are zero, and it has no
//! initial members.

mod backup;
mod balance;
mod checksums;
mod cluster;
mod documents;
mod levels;
mod links;
mod mirror;
mod monitoring;
mod probes;
mod rules;
mod sets;
mod settings;
mod slow;
mod splits;
mod steps;
mod table_requests;
mod tables;
mod views;
mod zones;

pub use backup::{AccessEntry, Renaming};
pub use balance::{BalanceReport, NodeShare};
pub use checksums::{ChecksumReport, Content, ReplicaChecksum};
pub use cluster::{ClusterStatus, NodeDetails, Topology};
pub use documents::{BadDocumentGroup, LackingField, ViewDocuments, ViewOmissions};
pub use levels::{HistoryHold, LevelReport};
pub use monitoring::{SlowCall, SlowCalls, TableLoad, TableLoads};
pub use probes::{NodeProbes, Probe, ProbeReport};
pub use rules::{RuleForecast, RuleSwitch, RulesChange, RulesPreview, RulesReport};
pub use settings::{ChangedSetting, NodeSetting, Setting, SettingsChange, SettingsOutcome, SettingsReport};
pub use slow::{SlowDetails, SlowEntry, SlowFilter, SlowGroup, SlowReport};
pub use splits::{SplitPoint, SplitReport};
pub use steps::{role_definition, rule_definition, table_definition, view_definition};
pub use table_requests::{GROUP_DELIMITER_BYTES_MAX, HISTORY_MS_DEFAULT, NewTable, TableChange};
pub use tables::{ReplicaDetails, ShardDetails, ShardLoad, TableDetails};
pub use views::{
    BadDocumentDetails, DEFINITION_BYTES_MAX, NewView, RowDifference, ViewDetails, ViewLag, ViewRebuild, ViewState,
    ViewVerification,
};

pub use trivet_base::types::SHARDS_MAX;
