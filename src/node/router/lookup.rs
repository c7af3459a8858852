//! Serves one page of a lookup: translates its values into a range of keys, scans this range, and decodes the keys.
//!
//! Only the node that the client has contacted translates. It forwards an ordinary scan, with the same filter.
//!
//! A condition of another type than its field selects no key. So a lookup with conditions that finds nothing reads the
//! first row of its partition, and further rows only if that one has another type. It is refused if the field has values,
//! but none of the condition's type.
//!
//! Decimal texts sort apart from numbers. So a lookup with a number also reads the range of these texts, which is usually
//! empty. It is refused if it would leave out one that meets its conditions.
//!
//! A value of a partition has no type, so `42.0` can be a text, or a number whose rows are under `42`. If only the latter
//! has rows, the lookup is refused. Answering with them could give one user the rows of another.

use std::sync::Arc;

use bytes::Bytes;
use trivet_base::catalog::TableEntry;
use trivet_base::document::JsonTypes;
use trivet_base::types::{Answer, Error, Header, Lookup, Page, ReadLevel, Result, ScanBounds, ScanRequest};
use trivet_projection::{KeyFormat, TypeProbe};

use super::entry_point::Router;
use super::routing::Context;

/// Maximum number of rows that a lookup with a number reads from the range of decimal texts.
const PROBED_TEXTS_MAX: usize = 256;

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

        if !is_first {
            return Ok(page);
        }

        let probe = ScanRequest { rows_max: 1, level, any_replica, ..ScanRequest::default() };
        let fields = format.keys.type_probes(&lookup)?;
        if fields.iter().any(|field| field.decimal_texts.is_some()) {
            let probe = ScanRequest { level: self.level_after(entry, level, &page.header), ..probe.clone() };
            Box::pin(self.check_decimal_texts(entry, &format.keys, &fields, &probe, context)).await?;
        }
        if page.body.count > 0 || page.body.cursor.is_some() {
            return Ok(page);
        }

        if let Some(shortest) = format.keys.shortest_partition(&lookup) {
            Box::pin(self.check_form_of_numbers(entry, &format.keys, [&lookup.partition, &shortest], &probe, context))
                .await?;
        }
        if !fields.is_empty() {
            Box::pin(self.check_types(entry, &format.keys, &lookup, &fields, &probe, context)).await?;
        }
        Ok(page)
    }

    /// The cheapest level at which a further read of a partition sees all that a page at `level` has seen.
    fn level_after(&self, view: &TableEntry, level: ReadLevel, page: &Header) -> ReadLevel {
        match level {
            ReadLevel::AsOf(_) => level,
            _ if view.descriptor.has_cuts() => ReadLevel::AsOf(page.as_of),
            _ if self.member.identity().is_some_and(|identity| identity.node == page.node) => ReadLevel::Any,
            _ => level,
        }
    }

    /// Fails if a condition with a number leaves out a decimal text that meets it.
    async fn check_decimal_texts(
        &self,
        view: &Arc<TableEntry>,
        format: &KeyFormat,
        fields: &[TypeProbe],
        probe: &ScanRequest,
        context: Context,
    ) -> Result<()> {
        for field in fields {
            let Some((start, end)) = field.decimal_texts.clone() else { continue };
            let bounds = ScanBounds::Range(Some(start), Some(end));
            let scan = ScanRequest { bounds, rows_max: PROBED_TEXTS_MAX, ..probe.clone() };
            let texts = self.scan(view, scan, context).await?.body;

            if format.misses_decimal_text(field, texts.rows.iter().map(|row| &row.key), texts.cursor.is_some()) {
                return field.refusal(JsonTypes::TEXT).map_or(Ok(()), Err);
            }
        }
        Ok(())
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

    /// Fails if the field of a condition has values, but none of the operand's type. `probe` reads one row.
    async fn check_types(
        &self,
        view: &Arc<TableEntry>,
        format: &KeyFormat,
        lookup: &Lookup,
        fields: &[TypeProbe],
        probe: &ScanRequest,
        context: Context,
    ) -> Result<()> {
        let first_key = |keys| self.first_key(view, keys, probe, context);
        let partition = format.range(&view.descriptor.name, &Lookup::of(&lookup.partition))?;
        let Some(sample) = first_key(partition).await? else { return Ok(()) };

        for field in fields {
            let fits = |key: &Bytes| format.type_in_key(key, field.place) == Some(field.operand_type);
            if fits(&sample) || first_key(field.of_operand_type.clone()).await?.is_some() {
                continue;
            }

            let other = first_key(field.with_value.clone()).await?;
            let held = other.and_then(|key| format.type_in_key(&key, field.place));
            if let Some(refusal) = held.and_then(|held| field.refusal(held)) {
                return Err(refusal);
            }
        }
        Ok(())
    }
}
