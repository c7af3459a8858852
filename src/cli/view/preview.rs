//! The preview of `view create --dry-run`: reads a sample of each source with ordinary scans, and computes the first
//! rows of the view in this process. So it needs only the right to read its tables.

use bytes::Bytes;
use serde_json::{Map, Value, json};
use trivet_base::types::{Edition, Result, ScanBounds};
use trivet_client::Client;
use trivet_projection::{Census, Definition, Kind, MatchFindings, Preview, ViewCost, ViewSample};
use trivet_wire::admin::{BadDocumentGroup, LackingField, ViewDocuments};

use super::sampling;
use crate::common::text;
use crate::render::{self, Table};

/// Number of rows that a preview shows.
const ROWS_SHOWN: usize = 10;
/// Characters of a value that the text shows.
const VALUE_CHARS_MAX: usize = 200;

/// What a definition makes of a sample of documents.
pub struct PreviewSample {
    kind: Kind,
    /// The first visible rows: keys and values.
    rows: Vec<(Bytes, Bytes)>,
    documents: ViewDocuments,
    /// What each join and fetch has found.
    matches: Vec<MatchFindings>,
    /// Only for a view with several steps or with fetches.
    cost: Option<ViewCost>,
}

impl PreviewSample {
    /// Reads the first `rows_max` rows of each source, and applies the rules that a new view gets.
    pub async fn read(client: &Client, definition: &str, rows_max: u64) -> Result<PreviewSample> {
        let edition = Edition::of_level(client.level());
        let definition = Definition::parse_without_expressions(definition)?;
        definition.check_expressions(edition)?;
        if definition.needs_view_sample() {
            return PreviewSample::read_joined(client, &definition, edition, rows_max).await;
        }

        let mut preview = Preview::compile(&definition, edition)?;
        let mut complete = true;
        for (number, source) in definition.source_tables().into_iter().enumerate() {
            // One more row shows whether the sample is the whole table.
            let mut scan = client.table(source).scan(ScanBounds::All).limit(rows_max.saturating_add(1));
            let mut read = 0;
            while let Some(page) = scan.next_page().await? {
                for row in page.body.rows {
                    read += 1;
                    if let Some(value) = row.value.filter(|_| read <= rows_max) {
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
        let lacking = definition.lacking(&Vec::from_iter(&censuses))?;
        let documents = ViewDocuments { complete, ..findings(&definition, edition, &censuses, lacking) };
        Ok(PreviewSample { kind: definition.kind, rows, documents, matches: Vec::new(), cost: None })
    }

    /// Also reads the matches of the sampled rows, and the fetched rows.
    async fn read_joined(
        client: &Client,
        definition: &Definition,
        edition: Edition,
        rows_max: u64,
    ) -> Result<PreviewSample> {
        let sample = ViewSample::compile(definition, edition, sampling::limits(rows_max))?;
        let sample = sampling::fill(client, sample).await?;

        let mut documents = findings(definition, edition, &sample.censuses(), sample.lacking(&[])?);
        documents.complete = sample.is_complete();
        documents.remarks.extend(sample.warnings());
        Ok(PreviewSample {
            kind: definition.kind,
            rows: sample.rows().into_iter().take(ROWS_SHOWN).collect(),
            documents,
            matches: sample.matches().cloned().collect(),
            cost: Some(ViewCost::of(definition, edition)?),
        })
    }

    /// The findings that [`Self::text`] omits.
    pub fn remarks(&self) -> &[String] {
        &self.documents.remarks
    }

    /// The sample as text.
    pub fn text(&self) -> String {
        let mut output = String::new();
        if let Some(ViewCost { steps, changes, .. }) = &self.cost {
            output += &format!("{}: {}\n", text::count(steps.len(), "step"), steps.join(", "));
            output.extend(changes.iter().map(|change| format!("  {}\n", change.summary())));
            output.push('\n');
        }

        output += &render::sampled_documents(&self.documents);
        output.extend(self.matches.iter().map(|found| format!("{}\n", found.summary())));
        if self.matches.iter().any(|found| found.unknown > 0) {
            output += "documents with unread matches are left out (--sample reads more)\n";
            if self.rows.is_empty() {
                return output;
            }
        }
        if self.rows.is_empty() {
            return output + "these documents give no rows\n";
        }

        output.push_str(match (self.documents.complete, self.kind) {
            (true, _) => "\nthe first rows of the view:\n",
            (false, Kind::Rekeyed) => "\nthe first rows from this sample (--sample reads more):\n",
            (false, _) => "\nthe first rows from this sample; other documents can change them (--sample reads more):\n",
        });
        let mut table = Table::new(&["key", "value"]);
        for (key, value) in &self.rows {
            table.row(vec![text::show(key), text::show_within(value, Some(VALUE_CHARS_MAX))]);
        }
        output + &table.render()
    }

    /// The sample as JSON.
    pub fn json(&self) -> Value {
        let rows = self.rows.iter().map(|(key, value)| {
            let mut row = Map::new();
            text::insert(&mut row, "key", key);
            text::insert(&mut row, "value", value);
            Value::from(row)
        });

        let mut output =
            json!({"rows": rows.collect::<Vec<_>>(), "documents": render::documents_json(&self.documents)});
        if let Some(cost) = &self.cost {
            output["cost"] = json!(cost);
            output["matches"] = json!(self.matches);
        }
        output
    }
}

/// Adds up the findings about the sources.
fn findings(
    definition: &Definition,
    edition: Edition,
    censuses: &[Census],
    lacking: Vec<(usize, String, Option<String>)>,
) -> ViewDocuments {
    let remarks = definition.remarks(&Vec::from_iter(censuses), edition);
    let mut found = ViewDocuments { remarks, ..ViewDocuments::default() };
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
    for (source, field, nearest) in lacking {
        found.lacking.push(LackingField { table: definition.sources[source].table.clone(), field, nearest });
    }
    found
}
