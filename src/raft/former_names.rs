//! Names of release 0.3.0 that have changed since. Programs that use them keep compiling.

use crate::error::GroupError;
use crate::group::Group;

impl Group {
    /// The former name of [`Group::campaign`].
    #[deprecated(note = "use `campaign`")]
    pub async fn stand(&self) -> Result<(), GroupError> {
        self.campaign().await
    }
}
