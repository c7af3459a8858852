//! The administrative operation that marks the members of sets.

use trivet_base::types::{Result, SetMember};
use trivet_wire::proto::v1;

use crate::admin::Admin;

impl Admin {
    /// Marks tables and views as members of sets, in one change of the catalog. A protected table loses its default time
    /// to live. Needs the right `schema` on each of them, and on the tables that these sets have already. A repeated
    /// call changes nothing.
    ///
    /// Errors: `UNKNOWN_TABLE`; `INVALID_REQUEST`, also below feature level 6; `READ_ONLY_TABLE` on a mirror, or if a
    /// table would lose its protection.
    #[doc(hidden)]
    pub async fn mark_sets(&self, marks: &[(&str, SetMember)]) -> Result<()> {
        let marks = marks.iter().map(|(name, member)| ((*name).to_owned(), Some(member.clone())));
        self.send_repeatable(v1::MarkSetsRequest::from_iter(marks)).await.map(drop)
    }
}
