//! Takes, checks and restores consistent backups of tables, in a directory or an S3 bucket.
//!
//! Promises:
//! - A backup contains the state of all its tables at one version, with every write that was acknowledged before the
//!   backup started (`Client::snapshot`).
//! - Later backups in the same place store only what has changed. Each version of a row since the first backup is there,
//!   so tables can be restored as of any moment within a chain. A restore refuses other moments, and those at which
//!   the cluster was a mirror.
//! - A backup exists completely or not at all: its manifest is written last. An interrupted run is continued by the next
//!   one, at the same version.
//! - A backup that succeeds can be restored: it checks the backups that it continues, and otherwise takes all rows.
//! - All backups in a place have the same selection of tables and the same keys.
//! - Every file has a checksum. A damaged backup affects only those that continue it.
//! - A restore checks everything before it changes anything. It never writes to an existing table, and asks
//!   before it leaves out a part of the cluster.
//!
//! This crate is a client: it reads and writes the data itself. So nodes need no access to the backups, and
//! clusters of any release can be backed up. It prints nothing, and takes time, randomness and tasks from `runtime`. So
//! it also runs in a simulation, with [`Place::in_memory`].
//!
//! | file | job |
//! |---|---|
//! | `error` | the causes of failures |
//! | `time` | times and versions as a manifest stores them |
//! | `place` | reads and writes files in a directory or a bucket |
//! | `seal` | JSON files with a checksum |
//! | `manifest` | the contents of a backup, and which earlier backups it continues |
//! | `order` | the order in which backups were taken |
//! | `listing` | all backups of a place, and their chains |
//! | `rows` | files of rows |
//! | `cipher` | encrypts them |
//! | `meter` | reports progress to the caller |
//! | `claim` | lets one process at a time write to a place |
//! | `hold` | asks the cluster to keep the history that a backup needs |
//! | `check` | checks the files on which a new backup relies |
//! | `origin` | the version and the time of a backup, also on a mirror |
//! | `sets` | adds the other members of a set to a selection |
//! | `habits` | the selection, the keys and the hold that a place remembers |
//! | `take` | decides what a backup contains |
//! | `copy` | copies the rows and changes |
//! | `extras` | rules, users, settings and links in a backup |
//! | `progress` | what an unfinished backup contains |
//! | `keep` | removes old backups |
//! | `outage` | names the cause when the cluster cannot serve a backup |
//! | `damage` | which backups survive damage, and which folders can go |
//! | `restore` | creates tables, views and these other parts from backups |
//! | `verify` | checks the files of all backups |
//!
//! Not included: the configuration of the nodes. Rows get new versions when they are restored.

mod check;
mod cipher;
mod claim;
mod copy;
mod damage;
mod error;
mod extras;
mod habits;
mod hold;
mod keep;
mod listing;
mod manifest;
mod meter;
mod order;
mod origin;
mod outage;
mod place;
mod progress;
mod restore;
mod rows;
mod seal;
mod sets;
mod take;
#[cfg(test)]
mod tests;
mod time;
mod verify;

pub use cipher::{PrivateKeys, PublicKey, parse_public_keys};
pub use error::{BackupError, Cause};
pub use listing::Backups;
pub use manifest::{Backup, Manifest};
pub use meter::{Event, Meter};
pub use place::{Credentials, Place};
pub use restore::{Names, Restore, RestorePlan, RestoreRequest, Restored};
pub use rows::BackupReader;
pub use take::{BackupOptions, take, take_until};
pub use trivet_client::leftovers::is_leftover;
pub use verify::{Verification, verify};
