//! Changes the catalog as its leader, and decides whether a request may still change it.
//!
//! Every write passes `writer`. It checks the `conditions` of the request, the revision at which it was `issued`, its
//! `approved_step`, and the role of a `mirrored` cluster. A table that loses its name gets `fences` first. `turns`
//! rejects delayed copies of requests, and `revisions` waits until the nodes know a change.

pub mod approved_step;
pub mod conditions;
pub mod fences;
pub mod issued;
pub mod mirrored;
pub mod objects;
pub mod revisions;
pub mod turns;
pub mod writer;
