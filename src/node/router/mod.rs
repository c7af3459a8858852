//! Routes requests for data.
//!
//! A request sent to any node reaches a replica that can answer it.
//!
//! - `entry_point`: `(table, Request) -> Response`. It answers a request from a local replica, or forwards it
//!   to a node that can answer.
//! - `routing`: makes the attempts for one request; `route_failures`: chooses the error if all of them fail.
//! - `writing`: batches and transactions; `feeding`: the claims and feeds of links; `catalog`: confirms that the
//!   catalog cache is current.
//! - `names`: keeps a request away from a table that has lost its name; `beginning` and `copied_history`: refuse
//!   moments for which a table has no valid history.
//! - `cached`: gets that a local leader answers together, from memory.
//! - `budget`: limits the memory of reads of many keys.
//! - `paging`: scans, page by page; `changes`: the changes of a table, page by page.
//! - `snapshots`: one version for all pages of a scan; `scan_history`: keeps that version readable.
//! - `lookup`: scans of a view that select rows by their values; `selection`: which rows a page shows;
//!   `ordering`: its direction; `filtering`: its filter, with the refusals; `view_formats`: the keys and fields of each view.
//! - `freshness`: the age of a replica of a view, and the wait until it is fresh enough for a read; `newest`: the
//!   newest versions of the view's sources; `view_proofs`: whether a replica has reached them; `view_spans`: which of
//!   them need no update of the replica; `view_recovery`: whether it may show writes that the sources have lost.
//! - `local_views`: the few shards that prove a read of one owner; `view_state`: the proofs that reads share;
//!   `view_lags`: the errors of a view that lags.
//! - `view_cuts`: reads of a view with cuts; `fetch`: their fetched fields; `cut_scans`: one cut for all pages of a
//!   scan.
//! - `gaps`: fails the reads of a partition that lacks a document or a value.
//! - `source_versions`: the versions that a view's next cut needs; `source_cuts`: how far links and mirrors let that
//!   cut advance; `link_cuts`: the rules for links; `anchor`: the shard whose leader drives the rounds.
//! - `source_age`: how far an answer can be behind the sources of links.
//! - `roles`: reads in a pair of clusters; `at_cut`: reads of a mirror; `cuts`: the cuts that a node knows;
//!   `confirming`: how the node reads them; `survey`: what a shard of the primary reports to the mirror.
//!
//! Out of scope: the connections of clients (`service`), and the order of writes (`shard`).

mod anchor;
mod at_cut;
mod beginning;
mod budget;
mod cached;
mod catalog;
mod changes;
mod confirming;
mod copied_history;
mod cut_scans;
mod cuts;
mod entry_point;
mod feeding;
mod fetch;
mod filtering;
mod first_copies;
mod freshness;
mod gaps;
mod link_cuts;
mod local_views;
mod lookup;
pub mod metrics;
mod names;
mod newest;
mod ordering;
mod paging;
mod pins;
mod roles;
mod route_failures;
mod routing;
mod scan_history;
mod selection;
mod snapshots;
mod source_age;
mod source_cuts;
mod source_versions;
mod survey;
mod view_cuts;
mod view_formats;
mod view_lags;
mod view_proofs;
mod view_recovery;
mod view_spans;
mod view_state;
mod writing;

pub(crate) use anchor::{WakeDriverAsk, WantedCut, anchor_of, wake_driver};
pub use budget::ANSWER_BYTES_MAX;
pub use cached::CachedGet;
pub(crate) use confirming::CUT_RENEWAL_INTERVAL;
pub use entry_point::{Router, mismatched};
pub(crate) use fetch::FetchAsk;
pub use freshness::Freshness;
pub(crate) use local_views::owner_in_force;
pub use local_views::owner_path_of;
pub(crate) use names::AtFence;
pub use newest::{NewestAsk, NewestOfOneAsk, answer_one, answer_several, newest_of_shards};
pub(crate) use pins::{PIN_INTERVAL, PinAsk};
pub(crate) use routing::RoutePolicy;
pub use routing::{Context, Routed, Routing};
pub(crate) use source_cuts::MirrorCutAsk;
pub(crate) use source_versions::SourceVersions;
pub use survey::{SurveyAnswer, SurveyAsk};
pub(crate) use view_cuts::CutAtAsk;
pub use view_lags::SourceLag;
pub(crate) use view_spans::{has_quiet_spans, lagging_sources};
