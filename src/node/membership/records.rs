//! The records that a node stores about itself, as JSON, each under a name.

use serde::Serialize;
use serde::de::DeserializeOwned;
use trivet_base::types::{Error, Reason, Result};
use trivet_storage::{Batch, Family, Lookup, Reader, Tier, log_keys};

/// Loads a record; `None` if the data directory has none with this name.
pub fn load<T: DeserializeOwned>(reader: &dyn Reader, name: &str) -> Result<Option<T>> {
    match reader.get(Family::Raft, &log_keys::node(name), Tier::Disk)? {
        Lookup::Found(bytes) => serde_json::from_slice(&bytes).map(Some).map_err(|error| {
            Error::new(Reason::Corruption, format!("the record '{name}' of the data directory cannot be read ({error}): start the node with an empty data directory; it rejoins and receives all data"))
        }),
        Lookup::Missing | Lookup::NeedsDisk => Ok(None),
    }
}

/// Adds a record to a batch.
pub fn put<T: Serialize>(batch: &mut Batch, name: &str, record: &T) {
    batch.put(Family::Raft, log_keys::node(name), serde_json::to_vec(record).expect("a record is plain data"));
}
