//! Serves one page of a lookup: translates its values into a range of keys, scans this range, and decodes the keys.
//!
//! Only the node that the client has contacted translates. It forwards an ordinary scan, with the same filter.
//!
//! A condition of another type than its field selects no key. So a lookup with conditions that finds nothing reads the
//! first row of its partition, and further rows only if that one has another type.
//!
//! A value of a partition has no type, so `42.0` can be a text, or a number whose rows are under `42`. If only the latter
//! has rows, the lookup is refused. Answering with them could give one user the rows of another.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use trivet_base::catalog::TableEntry;
use trivet_base::document::JsonTypes;
use trivet_base::runtime::timeout_at;
use trivet_base::types::{Answer, Error, Lookup, Page, Result, ScanBounds, ScanRequest};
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

        if !is_first || page.body.count > 0 || page.body.cursor.is_some() {
            return Ok(page);
        }

        let probe = ScanRequest { rows_max: 1, level, any_replica, ..ScanRequest::default() };
        if let Some(shortest) = format.keys.shortest_partition(&lookup) {
            Box::pin(self.check_form_of_numbers(entry, &format.keys, [&lookup.partition, &shortest], &probe, context))
                .await?;
        }
        if !lookup.conditions.is_empty() {
            let now = self.member.clock().now();
            let deadline = now + TYPE_CHECK_WAIT_MAX.min(context.deadline.saturating_duration_since(now) / 2);
            let check = self.type_warning(entry, &format.keys, &lookup, &probe, Context { deadline, ..context });
            // The answer is valid without the check.
            if let Some(Ok(warning)) = timeout_at(deadline, Box::pin(check)).await {
                page.body.warnings.extend(warning);
            }
        }
        Ok(page)
    }

    /// Fails if the partition has no row as it is `written`, but has one in its `shortest` form. `probe` reads one row.
    async fn check_form_of_numbers(
        &self,
        view: &Arc<TableEntry>,
        format: &KeyFormat,
        [written, shortest]: [&[String]; 2],
        probe: &ScanRequest,
        context: Context,
    ) -> Result<()> {
        let name = &view.descriptor.name;
        let written_keys = format.range(name, &Lookup::of(written))?;
        let shortest_keys = format.range(name, &Lookup::of(shortest))?;
        if self.first_key(view, written_keys, probe, context).await?.is_some()
            || self.first_key(view, shortest_keys, probe, context).await?.is_none()
        {
            return Ok(());
        }

        let (written, shortest) = (written.join(", "), shortest.join(", "));
        Err(Error::invalid(format!(
            "a number has its shortest form in {name}: look up {shortest} instead of {written}"
        )))
    }

    async fn first_key(
        &self,
        view: &Arc<TableEntry>,
        (start, end): (Bytes, Bytes),
        probe: &ScanRequest,
        context: Context,
    ) -> Result<Option<Bytes>> {
        let scan = ScanRequest { bounds: ScanBounds::Range(Some(start), Some(end)), ..probe.clone() };
        Ok(self.scan(view, scan, context).await?.body.rows.pop().map(|row| row.key))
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
        let first_key = |keys| self.first_key(view, keys, probe, context);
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
