//! Serves one page of a lookup: translates its values into a range of keys, scans this range, and decodes the keys.
//!
//! Only the node that the client has contacted translates. It forwards an ordinary scan, with the same filter.
//!
//! A condition of another type than its field selects no key. So a lookup with conditions that finds nothing reads the
//! first row of its partition, and further rows only if that one has another type.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use trivet_base::catalog::TableEntry;
use trivet_base::document::JsonTypes;
use trivet_base::runtime::timeout_at;
use trivet_base::types::{Answer, Lookup, Page, Result, ScanBounds, ScanRequest};
use trivet_projection::KeyFormat;

use super::entry_point::Router;
use super::routing::Context;

/// How long an empty answer waits for the check of its types. It also waits at most half of its remaining time.
const TYPE_CHECK_WAIT_MAX: Duration = Duration::from_secs(1);

impl Router {
    /// Reads the next page of a scan, whose bounds may be a lookup.
    pub(super) async fn page(
        &self,
        entry: &Arc<TableEntry>,
        mut scan: ScanRequest,
        context: Context,
    ) -> Result<Answer<Page>> {
        let mut translated = None;
        if let ScanBounds::Lookup(lookup) = scan.bounds.unfiltered() {
            let (format, _) = translated.insert((self.view_format(entry)?, lookup.clone()));
            let (start, end) = format.keys.range(&entry.descriptor.name, lookup)?;
            scan.bounds = ScanBounds::Range(Some(start), Some(end)).filter(scan.bounds.tests().to_vec());
        }

        let is_first = scan.cursor.is_none();
        let ScanRequest { level, any_replica, .. } = scan;
        let mut page = self.scan(entry, scan, context).await?;
        let Some((format, lookup)) = translated else { return Ok(page) };
        page.body.view_keys = Some(format.keys.decode(page.body.rows.iter().map(|row| &row.key))?);

        if is_first && page.body.count == 0 && page.body.cursor.is_none() && !lookup.conditions.is_empty() {
            let now = self.member.clock().now();
            let deadline = now + TYPE_CHECK_WAIT_MAX.min(context.deadline.saturating_duration_since(now) / 2);
            let probe = ScanRequest { rows_max: 1, level, any_replica, ..ScanRequest::default() };
            let check = self.type_warning(entry, &format.keys, &lookup, &probe, Context { deadline, ..context });
            // The answer is valid without the check.
            if let Some(Ok(warning)) = timeout_at(deadline, Box::pin(check)).await {
                page.body.warnings.extend(warning);
            }
        }
        Ok(page)
    }

    /// The warning for the first condition whose operand has a type that its field never has. `probe` reads one row.
    async fn type_warning(
        &self,
        view: &Arc<TableEntry>,
        format: &KeyFormat,
        lookup: &Lookup,
        probe: &ScanRequest,
        context: Context,
    ) -> Result<Option<String>> {
        let first_key = |(start, end): (Bytes, Bytes)| async move {
            let scan = ScanRequest { bounds: ScanBounds::Range(Some(start), Some(end)), ..probe.clone() };
            self.scan(view, scan, context).await.map(|mut page| page.body.rows.pop().map(|row| row.key))
        };
        let partition = format.range(&view.descriptor.name, &Lookup::of(&lookup.partition))?;
        let Some(sample) = first_key(partition).await? else { return Ok(None) };

        for field in format.type_probes(lookup)? {
            let mut held = format.type_in_key(&sample, field.place);
            if held == Some(field.operand_type) || first_key(field.of_operand_type).await?.is_some() {
                continue;
            }
            if held == Some(JsonTypes::NULL) {
                held = first_key(field.with_value).await?.and_then(|key| format.type_in_key(&key, field.place));
            }
            if let Some(held) = held {
                return Ok(held.mismatch(field.operand_type, &field.path, "this partition"));
            }
        }
        Ok(None)
    }
}
