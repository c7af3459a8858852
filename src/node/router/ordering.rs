//! Refuses a descending scan of keys that have no order.
//!
//! A hash table is sorted only within a tag. Across tags, "the last three" would be any three rows.

use bytes::Bytes;
use trivet_base::catalog::TableEntry;
use trivet_base::types::{Error, Level, Partitioning, Result, ScanRequest};

use super::entry_point::Router;

impl Router {
    /// Fails if a scan of these encoded `ranges` asks for an order that its table lacks.
    pub(super) fn check_order(&self, entry: &TableEntry, scan: &ScanRequest, ranges: &[(Bytes, Bytes)]) -> Result<()> {
        // From a cursor, the opposite direction leads to the previous page, in any table.
        let begins_at_end = scan.reverse && scan.cursor.is_none() && !scan.count_only;
        let layout = &entry.layout;
        if !begins_at_end || layout.partitioning != Partitioning::Hash || ranges != [layout.table_range()] {
            return Ok(());
        }

        let name = &entry.descriptor.name;
        match entry.descriptor.view {
            Some(_) if self.view_format(entry)?.keys.has_one_partition() => Ok(()),
            Some(_) => Err(Error::invalid(format!(
                "the view {name} is sorted only within a partition, so it has no last rows: look up one partition, or \
                 create a view with partition_by = []"
            ))),
            // Nodes of the previous release send such scans, and sort the rows themselves.
            None if self.member.directory().level().level < Level::ORDERED_SCANS => Ok(()),
            None => Err(Error::invalid(format!(
                "the hash table {name} is sorted only within a tag, so it has no last rows: name a tag, or use a range \
                 table or a view with order_by"
            ))),
        }
    }
}
