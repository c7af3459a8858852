//! Names of release 0.3.0 that have changed since. Programs that use them keep compiling.

use bytes::Bytes;

use super::watermarks::Watermarks;
use crate::types::Position;

impl Watermarks {
    /// The former name of [`Watermarks::is_at`].
    #[deprecated(note = "use `is_at`")]
    pub fn stands(&self, view: (&Bytes, &Bytes), source: (&Bytes, &Bytes), at: &Position) -> bool {
        self.is_at(view, source, at)
    }
}
