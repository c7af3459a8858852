//! Shows what a definition makes of a sample of documents, before the view exists.

use bytes::Bytes;
use trivet_base::keyspace::Layout;
use trivet_base::types::{Edition, Error, Partitioning, Result, TableId};

use super::census::{Census, Surveyor};
use super::definition::{Definition, Kind};
use super::key::hides;
use super::projector::Projector;
use super::window::Window;

/// Approximate size of the first rows that are kept, in bytes.
const KEPT_BYTES: usize = 32 << 20;
/// The order of a view's rows does not depend on its id.
const LAYOUT: Layout = Layout { table: TableId(1), partitioning: Partitioning::Hash };

/// Computes the first rows of a view and counts its bad documents, in bounded memory.
pub struct Preview {
    projector: Projector,
    surveyors: Vec<Surveyor>,
    window: Window,
}

impl Preview {
    /// Starts without documents. Refuses a view with several steps or with fetches.
    pub fn compile(definition: &Definition, edition: Edition) -> Result<Preview> {
        if definition.needs_view_sample() {
            return Err(Error::invalid("this view has several steps or fetches: use `trivet view create --dry-run`"));
        }

        let projector = Projector::compile(definition, edition)?;
        let surveyor = |source| Surveyor::compile(definition, source, projector.clone(), edition);
        let surveyors = (0..definition.sources.len()).map(surveyor).collect::<Result<_>>()?;
        let window = Window::new(projector.clone(), LAYOUT, Bytes::new(), definition.kind != Kind::Rekeyed, KEPT_BYTES);
        Ok(Preview { projector, surveyors, window })
    }

    /// Adds a row of source number `source`.
    pub fn add(&mut self, source: usize, key: &[u8], value: &[u8]) {
        if let Some(surveyor) = self.surveyors.get_mut(source) {
            surveyor.add(key, value);
        }
        for part in self.projector.contributions(source, key, value).unwrap_or_default() {
            self.window.add(&part, None);
        }
    }

    /// Removes and returns the key and the value of the next visible row, in the order of a scan of the view. Call this
    /// only after all documents were added.
    pub fn next_row(&mut self) -> Result<Option<(Bytes, Bytes)>> {
        let (_, end) = LAYOUT.table_range();
        while let Some((encoded, value)) = self.window.take_before(&end)? {
            let key = LAYOUT.decode(&encoded)?;
            if !hides(&key) {
                return Ok(Some((key, value)));
            }
        }
        Ok(None)
    }

    /// The findings about the documents of each source.
    pub fn censuses(self) -> Vec<Census> {
        self.surveyors.into_iter().map(Surveyor::census).collect()
    }
}
