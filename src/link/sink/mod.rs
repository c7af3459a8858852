//! Sinks: they write the records of a link to another system.
//!
//! | file | job |
//! |---|---|
//! | `interface` | what the runner needs from a sink |
//! | `twins` | sends two keys of one SQL row together |
//! | `webhook` | lanes, batches, retries and refused rows |
//! | `batch_size` | learns how large a request to a webhook may be |
//! | `receiver` | one request to a webhook |
//! | `signer` | the signatures of that request |
//! | `files` | collects records in files, and chains their manifests |
//! | `manifest` | the format of a manifest |
//! | `store` | one request to a directory or a bucket |
//! | `trial` | tests a directory or a bucket for `link check` |
//! | `transport` | the HTTP client, and the pauses between retries |
//! | `cause` | describes errors without addresses and secrets |

mod batch_size;
pub mod cause;
mod files;
mod interface;
mod manifest;
mod receiver;
mod signer;
mod store;
#[cfg(test)]
mod tests;
mod transport;
mod trial;
mod twins;
mod webhook;

pub use self::files::FileSink;
pub use self::interface::*;
pub use self::receiver::WebhookReceiver;
pub use self::store::Folder;
pub use self::trial::run as try_folder;
pub use self::twins::add_twins;
pub use self::webhook::WebhookSink;
