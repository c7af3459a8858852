//! Creates, changes, describes and drops tables and views.

pub mod alter;
mod declared;
mod default_cuts;
pub mod documents;
pub mod holds;
pub mod locality;
pub mod migration;
pub mod owner_samples;
pub mod sets;
pub mod tables;
pub mod view_details;
pub mod view_samples;
pub mod view_verification;
pub mod views;
