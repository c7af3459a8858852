//! The mirror: keeps all tables of this cluster equal to those of another one, the primary, at a recent moment.
//!
//! ```text
//!  primary:  snapshot T, changes up to T --feeds--> mirror:  snapshot L, cut (T, L)
//! ```
//!
//! Readers of the mirror see the newest *cut*, so they never see a part of a round. `duty` has the work of each role,
//! `round` leads from one cut to the next, and [`takeover`] changes the roles. Beside the rounds, `own_tables` carries
//! leases and daily counts, and `review` finds what a switch would meet.
//!
//! Invariants
//! - At L, each table of a stored cut has the rows of its source at T.
//! - A runner that was replaced can store neither rows nor a cut.
//! - Only an operator gives up the copy of a table that the primary has dropped, unless it is empty.

mod compare;
mod duty;
mod failure;
mod locality;
mod own_tables;
mod pairing;
mod peer;
mod renames;
mod review;
mod round;
mod rows;
mod schema;
mod sets;
mod status;
mod store;
mod tables;
pub mod takeover;
mod transfer;
mod verify;
mod views;
mod witness;
mod writer;

pub(crate) use self::duty::MirrorDuty;
pub(crate) use self::peer::{PeerConnection, Peers, connection_for};
pub(crate) use self::schema::ClusterSchema;
