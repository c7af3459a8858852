//! Adds fetched fields to the rows of a view. The caller reads the fetched tables, one batch of keys for each fetch.

mod keys;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::Arc;

use bytes::Bytes;
use smallvec::SmallVec;
use trivet_base::types::{Edition, Error, Reason, Result};

use self::keys::{FetchKey, WantedRow};
use super::definition::{Definition, Kind};
use super::document::{Document, elements_of, object_of, scalar_of};
use super::elements::{path_inside, read_counter};
use super::order::{key_text, without_zero_fraction};
use super::related::{Fetch, Join};
use super::source::{Source, last_step};
use super::validation::check_edition;

/// A page takes no further row once it has this many fetched keys.
const PAGE_KEYS_MAX: usize = 1_000;
/// Maximum size of the rows of a page with their fetched fields, in bytes. Clients accept messages of 4 MiB.
const PAGE_BYTES_MAX: usize = 3 << 20;

/// The compiled fetches of a view.
pub struct Fetcher {
    /// Each fetch comes before those inside it.
    fetches: Vec<CompiledFetch>,
    /// The shape of the rows: one for each source of a re-keyed view, and otherwise one.
    shapes: Vec<FetchShape>,
    tables: Vec<String>,
}

struct CompiledFetch {
    /// The name of the field that it adds.
    name: String,
    /// If the fetch has a name like `items.product`: the field whose elements get the fetched one.
    inside: Option<String>,
    table: usize,
    key: FetchKey,
    include: Vec<String>,
    inner: FetchShape,
}

/// Where an object gets fetched fields.
#[derive(Default)]
struct FetchShape {
    /// The numbers of its own fetches.
    fetches: Vec<usize>,
    /// Its fields with objects, or lists of objects, that get some.
    fields: Vec<(String, FetchShape)>,
}

impl Fetcher {
    /// Compiles the fetches of a definition. Refuses a key with a field that the rows lack.
    pub fn compile(definition: &Definition, edition: Edition) -> Result<Fetcher> {
        check_edition(edition)?;
        let tables = definition.source_tables().into_iter().map(str::to_owned).collect();
        let mut fetcher = Fetcher { fetches: Vec::new(), shapes: Vec::new(), tables };

        let mut shapes = Vec::new();
        for source in &definition.sources {
            // A fetch runs when a row is read, so its key can use only fields that the row shows. `""` means all
            // fields.
            let shown = match (definition.kind, &source.include) {
                (Kind::Aggregate, _) => definition.row_names(),
                (_, Some(include)) => include.iter().map(String::as_str).collect(),
                (_, None) => vec![""],
            };

            let is_stored = |path: &str| shown != [""] || !source.fields.contains_key(path);
            let is_shown = |path: &str| is_stored(path) && (shown == [""] || includes(&shown, path));
            let mut fetches = source.fetches.clone();
            if definition.kind == Kind::Aggregate {
                fetches.iter_mut().for_each(|(_, fetch)| use_row_names(fetch, source, &shown));
            }
            let mut shape = fetcher.shape(&source.joins, &fetches, &is_shown)?;

            // With `distinct` and `include`, a row shows the match of an element inside that element.
            if let Some(list) = source.for_each.as_ref().filter(|_| source.distinct && source.include.is_some()) {
                let beside = source.joins_beside_elements();
                let fields = shape.fields.extract_if(.., |(name, _)| beside.contains(name)).collect();
                shape.add_field(list, FetchShape { fetches: Vec::new(), fields });
            }
            shapes.push(shape);
        }

        let parts = definition.sources.iter().filter_map(|source| source.part.clone());
        fetcher.shapes = match definition.kind {
            Kind::Rekeyed => shapes,
            Kind::Merged => vec![FetchShape { fetches: Vec::new(), fields: parts.zip(shapes).collect() }],
            Kind::Aggregate if shapes[1..].iter().all(FetchShape::is_empty) => vec![shapes.swap_remove(0)],
            Kind::Aggregate => {
                return Err(Error::invalid("the sources of an aggregate share its rows: move fetch to the first one"));
            }
        };
        Ok(fetcher)
    }

    fn shape(
        &mut self,
        joins: &[(String, Join)],
        fetches: &[(String, Fetch)],
        is_shown: &dyn Fn(&str) -> bool,
    ) -> Result<FetchShape> {
        let mut shape = FetchShape::default();
        for (name, fetch) in fetches {
            let key = fetch.template()?;
            if let Some(field) = key.fields().find(|field| !is_shown(field)) {
                return Err(Error::invalid(format!(
                    "the key of fetch.{name} needs {field} in the rows of the view: add it to include, or in an \
                     aggregate, fetch by a value of partition_by or group_by"
                )));
            }

            let is_fetched = |field: &&str| {
                fetches.iter().any(|(other, _)| other != name && field.starts_with(&format!("{other}.")))
            };
            if let Some(field) = key.fields().find(is_fetched) {
                let text =
                    format!("the key of fetch.{name} uses {field}: move this fetch into the one that has the field");
                return Err(Error::invalid(text));
            }

            // A fetch gets its number before those inside it, because their keys come from its rows.
            let number = self.fetches.len();
            let table = self.tables.iter().position(|known| *known == fetch.table).expect("the list has all tables");
            let include = fetch.include.clone();
            let inside = name.rsplit_once('.').map(|(list, _)| list.to_owned());
            let name = last_step(name).to_owned();
            let key = FetchKey::new(key, &fetch.key);
            self.fetches.push(CompiledFetch { name, inside, table, key, include, inner: FetchShape::default() });
            self.fetches[number].inner = self.shape(&[], &fetch.fetches, &|path| includes(&fetch.include, path))?;
            shape.fetches.push(number);
        }

        for (name, join) in joins {
            let is_included = |path: &str| join.include.as_ref().is_none_or(|include| includes(include, path));
            let is_shown = |path: &str| is_included(path) && is_shown(&format!("{name}.{path}"));
            let inner = self.shape(&join.joins, &join.fetches, &is_shown)?;
            shape.add_field(name, inner);
        }
        Ok(shape)
    }

    /// Whether the view has no fetch.
    pub fn is_empty(&self) -> bool {
        self.fetches.is_empty()
    }

    /// Begins a page with the first of these visible rows, given as keys and values.
    pub fn begin(&self, rows: &[(Bytes, Bytes)]) -> FetchPage<'_> {
        let wanted = self.fetches.iter().map(|_| WantedRows::default()).collect();
        let mut page = FetchPage { fetcher: self, rows: Vec::new(), wanted, fetched: Vec::new(), begun: 0, bytes: 0 };
        for (key, value) in rows {
            let row = page.with_gaps(value.clone(), self.shape_of(key));
            page.rows.push(row);
            if page.fetched.len() >= PAGE_KEYS_MAX {
                break;
            }
        }
        page
    }

    fn shape_of(&self, key: &[u8]) -> &FetchShape {
        // With several sources, the first slash of a key comes before the digit of the source.
        let digit = key.iter().skip_while(|&&byte| byte != b'/').nth(1);
        digit.and_then(|digit| self.shapes.get(usize::from(digit.wrapping_sub(b'0')))).unwrap_or(&self.shapes[0])
    }
}

impl FetchShape {
    fn is_empty(&self) -> bool {
        self.fetches.is_empty() && self.fields.is_empty()
    }

    /// Notes that the objects at a path get fetched fields, unless they get none.
    fn add_field(&mut self, path: &str, inner: FetchShape) {
        match path.split_once('.') {
            _ if inner.is_empty() => {}
            None => self.fields.push((path.to_owned(), inner)),
            Some((name, rest)) => {
                let mut outer = FetchShape::default();
                outer.add_field(rest, inner);
                self.fields.push((name.to_owned(), outer));
            }
        }
    }
}

/// Lets the key of an aggregate's fetch name a value as `group_by` does: a row holds `order.user_id` as `user_id`.
fn use_row_names(fetch: &mut Fetch, source: &Source, row_names: &[&str]) {
    for path in source.paths().iter().filter(|path| row_names.contains(&last_step(path))) {
        fetch.key = fetch.key.replace(&format!("{{{path}}}"), &format!("{{{}}}", last_step(path)));
    }
}

fn includes(include: &[impl AsRef<str>], path: &str) -> bool {
    include.iter().any(|outer| path_inside(outer.as_ref(), path).is_some())
}

/// A JSON text that lacks its fetched fields.
struct UnfilledJson {
    text: Bytes,
    /// In the order of the text.
    gaps: Vec<FetchGap>,
}

/// The place of one fetched field.
struct FetchGap {
    /// The value that it replaces. If the range is empty, the field is new, and needs its name.
    place: Range<usize>,
    fetch: usize,
    rows: GapRows,
}

/// The positions in [`FetchPage::fetched`] of a key as written, and of the key with `42` for `42.0` if that differs. The
/// first row that exists counts.
type FetchedRow = [Option<usize>; 2];

/// What fills a gap.
enum GapRows {
    One(FetchedRow),
    /// A row for each value in a list of ids.
    List(Vec<FetchedRow>),
}

/// The rows that one fetch looks for.
#[derive(Default)]
struct WantedRows {
    /// For each key to read: the rows that may have it, with their positions in [`FetchPage::fetched`].
    by_key: BTreeMap<Bytes, SmallVec<(Arc<WantedRow>, usize), 1>>,
    count: usize,
}

/// Rows that are getting their fetched fields.
pub struct FetchPage<'a> {
    fetcher: &'a Fetcher,
    rows: Vec<UnfilledJson>,
    /// The rows that each fetch looks for.
    wanted: Vec<WantedRows>,
    fetched: Vec<Option<UnfilledJson>>,
    /// The number of fetches whose keys the caller has received.
    begun: usize,
    bytes: usize,
}

impl FetchPage<'_> {
    /// The keys of the next fetch, and the position of their table in [`Definition::source_tables`].
    pub fn next_keys(&mut self) -> Option<(usize, Vec<Bytes>)> {
        let fetch = self.fetcher.fetches.get(self.begun).filter(|_| !self.is_too_large())?;
        self.begun += 1;
        Some((fetch.table, self.wanted[self.begun - 1].by_key.keys().cloned().collect()))
    }

    /// The number of rows for which the last [keys](Self::next_keys) stand. A row may have several possible keys.
    pub(crate) fn wanted_rows(&self) -> usize {
        self.wanted[self.begun - 1].count
    }

    /// Adds the value of one of the last [keys](Self::next_keys). A value that is no document counts as missing.
    pub fn add(&mut self, key: &[u8], value: Option<&Bytes>) {
        let fetch = &self.fetcher.fetches[self.begun - 1];
        let value = value.map(|value| read_counter(value, true));
        let Some(document) = value.as_deref().and_then(|value| Document::parse(value).ok()) else { return };
        let included = object_of(fetch.include.iter().filter_map(|path| Some((path.as_str(), document.raw(path)?))));
        let included = Bytes::from(included);

        for (row, place) in self.wanted[self.begun - 1].by_key[key].clone() {
            // Keys arrive in any order. A link's key wins, because only it proves that the row has the wanted values.
            let is_settled = key == row.plain_key() && self.fetched[place].is_some();
            if is_settled || !row.is(key, &document) {
                continue;
            }

            self.bytes += included.len();
            if !self.is_too_large() {
                self.fetched[place] = Some(self.with_gaps(included.clone(), &fetch.inner));
            }
        }
    }

    /// Whether the fetched fields exceed the limit of a page, so that the caller must begin again with fewer rows.
    pub fn is_too_large(&self) -> bool {
        self.bytes > PAGE_BYTES_MAX
    }

    /// The values of the first rows, as many as fit into a page. There may be none.
    pub fn finish(self) -> Vec<Bytes> {
        let mut all = Vec::with_capacity(2 * self.rows.iter().map(|row| row.text.len()).sum::<usize>());
        let mut ends = vec![0];
        for row in &self.rows {
            self.fill(row, &mut all);
            if all.len() > PAGE_BYTES_MAX || self.is_too_large() {
                break;
            }
            ends.push(all.len());
        }

        let all = Bytes::from(all);
        ends.windows(2).map(|row| all.slice(row[0]..row[1])).collect()
    }

    fn fill(&self, unfilled: &UnfilledJson, out: &mut Vec<u8>) {
        let mut copied = 0;
        for gap in &unfilled.gaps {
            if out.len() > PAGE_BYTES_MAX {
                return;
            }
            out.extend_from_slice(&unfilled.text[copied..gap.place.start]);
            copied = gap.place.end;

            if gap.place.is_empty() {
                let separator = if out.trim_ascii_end().ends_with(b"{") { "\"" } else { ",\"" };
                for piece in [separator, &self.fetcher.fetches[gap.fetch].name, "\":"] {
                    out.extend_from_slice(piece.as_bytes());
                }
            }
            match &gap.rows {
                GapRows::One(row) => self.fill_row(*row, out),
                GapRows::List(rows) => {
                    out.push(b'[');
                    for (index, row) in rows.iter().enumerate() {
                        out.extend((index > 0).then_some(b','));
                        self.fill_row(*row, out);
                    }
                    out.push(b']');
                }
            }
        }
        out.extend_from_slice(&unfilled.text[copied..]);
    }

    fn fill_row(&self, row: FetchedRow, out: &mut Vec<u8>) {
        match row.into_iter().flatten().find_map(|place| self.fetched[place].as_ref()) {
            Some(fetched) if out.len() <= PAGE_BYTES_MAX => self.fill(fetched, out),
            _ => out.extend_from_slice(b"null"),
        }
    }

    fn with_gaps(&mut self, text: Bytes, shape: &FetchShape) -> UnfilledJson {
        let mut gaps = Vec::new();
        if !shape.is_empty()
            && let Ok(whole) = std::str::from_utf8(&text)
        {
            self.find_gaps(whole, whole.trim_ascii(), shape, &mut gaps);
            gaps.sort_by_key(|gap| gap.place.start);
            // A fetched field can replace a value that has gaps of its own.
            gaps.dedup_by(|inner, outer| inner.place.start < outer.place.end);
        }
        UnfilledJson { text, gaps }
    }

    /// Finds the gaps in `object`, which is a slice of `whole`, and notes their keys.
    fn find_gaps(&mut self, whole: &str, object: &str, shape: &FetchShape, gaps: &mut Vec<FetchGap>) {
        let Ok(document) = serde_json::from_str::<Document<'_>>(object) else { return };
        for &number in &shape.fetches {
            self.add_gaps(whole, (object, &document), number, gaps);
        }

        for (name, inner) in &shape.fields {
            let Some(value) = document.field(name) else { continue };
            match elements_of(value) {
                Some(elements) => elements.into_iter().for_each(|element| self.find_gaps(whole, element, inner, gaps)),
                None => self.find_gaps(whole, value, inner, gaps),
            }
        }
    }

    /// Adds the gap of one fetch in an object. If its key leads into a list, each element gets a gap instead.
    fn add_gaps(
        &mut self,
        whole: &str,
        (object, document): (&str, &Document<'_>),
        number: usize,
        gaps: &mut Vec<FetchGap>,
    ) {
        let fetch = &self.fetcher.fetches[number];
        let gap_in = |object: &str, document: &Document<'_>, rows: GapRows| {
            let place_of = |part: &str| {
                let start = part.as_ptr().addr() - whole.as_ptr().addr();
                start..start + part.len()
            };
            let closing_brace = place_of(object).end - 1;
            let place = document.raw(&fetch.name).map_or(closing_brace..closing_brace, place_of);
            FetchGap { place, fetch: number, rows }
        };

        let list = fetch.inside.as_deref().or_else(|| fetch.list_in_key(document));
        let Some(list) = list else {
            let row = self.note_key(number, |path| document.raw(path));
            return gaps.push(gap_in(object, document, GapRows::One(row)));
        };

        // With `for_each`, a row can have one element in the place of the list.
        let Some(value) = document.raw(list) else { return };
        let is_list_of_ids = fetch.key.template.fields().any(|path| path == list);
        let mut rows = Vec::new();
        for element in elements_of(value).unwrap_or_else(|| vec![value]) {
            let fields = serde_json::from_str::<Document<'_>>(element).ok();
            let row = self.note_key(number, |path| match path_inside(list, path) {
                None => document.raw(path),
                Some("") => Some(element),
                Some(rest) => fields.as_ref()?.raw(rest),
            });
            match &fields {
                Some(fields) if !is_list_of_ids => gaps.push(gap_in(element, fields, GapRows::One(row))),
                _ => rows.push(row),
            }
        }
        gaps.extend(is_list_of_ids.then(|| gap_in(object, document, GapRows::List(rows))));
    }

    /// Builds the key of a fetch from the JSON texts at its paths, and notes that the page needs its row.
    fn note_key<'t>(&mut self, number: usize, raw_at: impl Fn(&str) -> Option<&'t str>) -> FetchedRow {
        let key = &self.fetcher.fetches[number].key;
        let text_at = |path: &str| raw_at(path).and_then(scalar_of).and_then(key_text);

        // A row may write the id `42` as `42.0`, so both keys are fetched.
        let written = key.row(text_at);
        let whole_numbers = written
            .as_ref()
            .filter(|row| row.plain_key().contains(&b'.'))
            .and_then(|_| key.row(|path| text_at(path).map(without_zero_fraction)));
        [written, whole_numbers].map(|row| Some(self.place_of(number, row?)))
    }

    /// The position in `fetched` of a row that this fetch looks for.
    fn place_of(&mut self, number: usize, row: WantedRow) -> usize {
        let wanted = &mut self.wanted[number];
        let known = wanted.by_key.get(row.plain_key()).and_then(|rows| rows.iter().find(|(known, _)| **known == row));
        if let Some(&(_, place)) = known {
            return place;
        }

        let row = Arc::new(row);
        let place = self.fetched.len();
        self.fetched.push(None);
        wanted.count += 1;
        for key in row.keys() {
            wanted.by_key.entry(key.clone()).or_default().push((row.clone(), place));
        }
        place
    }
}

impl CompiledFetch {
    /// The first list of a document into which a path of the key leads.
    fn list_in_key(&self, document: &Document<'_>) -> Option<&str> {
        self.key.template.fields().find_map(|path| document.first_list(path)).map(|(list, _)| list)
    }
}

/// The error for a row that fits into no page.
pub fn row_too_large() -> Error {
    let text = format!(
        "a row of the view has more than {} MiB with its fetched fields: replace the view by one that includes fewer",
        PAGE_BYTES_MAX >> 20
    );
    Error::new(Reason::ValueTooLarge, text)
}
