//! Changes the feature level of the cluster.

use super::{Draft, Write};
use crate::catalog::directory::Directory;
use crate::catalog::rows::{LevelRow, RowKey};
use crate::types::{Error, Level, Reason, Result};

/// Refuses a node whose build does not know the level of the cluster, or the level to which it is being raised. A node
/// that knows it joins with a write that takes effect only if the level is still the same.
///
/// Errors: `NODE_ID_TAKEN`, because that reason ends the process of the node in all builds.
pub fn check_level(directory: &Directory, known: Level) -> Result<()> {
    let required = directory.level().required();
    if known >= required {
        return Ok(());
    }

    let version = required.since().map(|since| format!(" ({since} or later)")).unwrap_or_default();
    let text = format!(
        "the cluster is at {required}, and the build of this node knows only {known}: start the node with a newer \
         build{version}"
    );
    Err(Error::new(Reason::NodeIdTaken, text))
}

/// Writes the feature level. `None` if nothing changes.
pub fn set_level(directory: &Directory, row: LevelRow) -> Result<Option<Write>> {
    if directory.level() == row {
        return Ok(None);
    }
    let mut draft = Draft::new(directory);
    draft.put(&RowKey::Level, &row);
    draft.finish().map(Some)
}
