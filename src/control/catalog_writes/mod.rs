//! Changes the catalog as its leader, and decides whether a request may still change it.

pub mod approved_step;
pub mod conditions;
pub mod fences;
pub mod issued;
pub mod mirrored;
pub mod objects;
pub mod revisions;
pub mod turns;
pub mod writer;
