//! Creates, changes, describes and drops tables and views.

pub mod alter;
pub mod documents;
pub mod editions;
pub mod holds;
pub mod tables;
pub mod view_samples;
pub mod views;
