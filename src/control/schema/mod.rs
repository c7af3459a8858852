//! Creates, changes, describes and drops tables and views.

pub mod tables;
pub mod alter;
pub mod views;
pub mod view_samples;
pub mod documents;
pub mod editions;
pub mod holds;
