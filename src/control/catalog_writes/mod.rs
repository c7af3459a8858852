//! Changes the catalog as its leader, and decides whether a request may still change it.

pub mod writer;
pub mod conditions;
pub mod objects;
pub mod mirrored;
pub mod issued;
pub mod turns;
pub mod fences;
pub mod revisions;
pub mod approved_step;
