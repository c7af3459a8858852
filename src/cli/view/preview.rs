//! The preview of `view create --dry-run`: reads a sample of each source with ordinary scans, and computes the first
//! rows of the view in this process. So it needs only the right to read the sources.

use bytes::Bytes;
use serde_json::{Map, Value, json};
use trivet_base::types::{Edition, Result, ScanBounds};
use trivet_client::Client;
use trivet_projection::{Census, Definition, Kind, Preview};
use trivet_wire::admin::{BadDocumentGroup, LackingField, ViewDocuments};

use crate::common::text;
use crate::render::{self, Table};

/// Number of rows that a preview shows.
const ROWS_SHOWN: usize = 10;
/// Characters of a value that the text shows.
const VALUE_CHARS_MAX: usize = 200;

/// What a definition makes of a sample of documents.
pub struct Sample {
    kind: Kind,
    /// The first visible rows: keys and values.
    rows: Vec<(Bytes, Bytes)>,
    documents: ViewDocuments,
}

impl Sample {
    /// Reads the first `rows_max` rows of each source, and applies the rules that a new view gets.
    pub async fn read(client: &Client, definition: &str, rows_max: u64) -> Result<Sample> {
        let edition = Edition::of_level(client.level());
        let definition = Definition::parse_without_expressions(definition)?;
        definition.check_functions(edition).and_then(|()| definition.check_literals(edition))?;
        let mut preview = Preview::compile(&definition, edition)?;
        let has_expiring_rows = edition.has_expiring_rows();
        let mut complete = true;
        for (number, source) in definition.source_tables().into_iter().enumerate() {
            // One more row shows whether the sample is the whole table.
            let mut scan = client.table(source).scan(ScanBounds::All).limit(rows_max.saturating_add(1));
            let mut read = 0;
            while let Some(page) = scan.next_page().await? {
                for row in page.body.rows {
                    read += 1;
                    if let Some(value) =
                        row.value.filter(|_| read <= rows_max && (has_expiring_rows || row.expires_ms.is_none()))
                    {
                        preview.add(number, &row.key, &value);
                    }
                }
            }
            complete &= read <= rows_max;
        }
        let mut rows = Vec::new();
        while rows.len() < ROWS_SHOWN
            && let Some(row) = preview.next_row()?
        {
            rows.push(row);
        }
        let censuses = preview.censuses();
        let remarks = definition.remarks(&censuses.iter().collect::<Vec<_>>(), edition);
        let documents = ViewDocuments { complete, remarks, ..findings(&definition, &censuses)? };
        Ok(Sample { kind: definition.kind, rows, documents })
    }

    /// The findings that [`Self::text`] omits.
    pub fn remarks(&self) -> &[String] {
        &self.documents.remarks
    }

    /// The sample as text.
    pub fn text(&self) -> String {
        let mut said = render::sampled_documents(&self.documents);
        if self.rows.is_empty() {
            return said + "these documents give no rows\n";
        }
        said.push_str(match (self.documents.complete, self.kind) {
            (true, _) => "\nthe first rows of the view:\n",
            (false, Kind::Rekeyed) => "\nthe first rows from this sample (--sample reads more):\n",
            (false, _) => "\nthe first rows from this sample; other documents can change them (--sample reads more):\n",
        });
        let mut table = Table::new(&["key", "value"]);
        for (key, value) in &self.rows {
            table.row(vec![text::show(key), text::show_within(value, Some(VALUE_CHARS_MAX))]);
        }
        said + &table.render()
    }

    /// The sample as JSON.
    pub fn json(&self) -> Value {
        let rows = self.rows.iter().map(|(key, value)| {
            let mut row = Map::new();
            text::insert(&mut row, "key", key);
            text::insert(&mut row, "value", value);
            Value::from(row)
        });
        json!({"rows": rows.collect::<Vec<_>>(), "documents": render::documents_json(&self.documents)})
    }
}

/// Adds up the findings about the sources.
fn findings(definition: &Definition, censuses: &[Census]) -> Result<ViewDocuments> {
    let mut found = ViewDocuments::default();
    for (source, census) in definition.sources.iter().zip(censuses) {
        found.documents += census.documents;
        found.belonging += census.belonging;
        found.unfit.extend(census.unfit.iter().map(|(why, (documents, key))| BadDocumentGroup {
            table: source.table.clone(),
            why: why.clone(),
            documents: *documents,
            key: key.clone().into(),
        }));
        if census.is_all_filtered_by(source) {
            found.left_out.push(source.table.clone());
        }
    }
    found.unfit.sort_by_key(|bad| std::cmp::Reverse(bad.documents));
    for (source, field, nearest) in definition.lacking(&censuses.iter().collect::<Vec<_>>())? {
        found.lacking.push(LackingField { table: definition.sources[source].table.clone(), field, nearest });
    }
    Ok(found)
}
