//! Examines the documents of a view's sources without computing rows: how many belong to the view, which are bad and
//! why, and which fields of the definition no document has.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;
use trivet_base::types::{Edition, Result};

use super::contribution::Findings;
use super::definition::{Definition, Kind, PATH_BYTES_MAX};
use super::document::{without_mark, without_piece};
use super::elements::{DocumentFields, counter_document, counter_of, path_inside};
use super::expression::ExpressionPlace;
use super::number_texts::NumberTexts;
use super::projector::Projector;
use super::related::{Fetch, Join, KEY_FIELD, our_fields};
use super::source::{Source, last_step};
use super::source_expressions::SourceExpressions;

/// Number of documents that are examined closely: for numbers in texts, and for names to suggest for misspelt ones.
const EXAMINED_CLOSELY: u64 = 100;
/// Maximum number of field names remembered.
const NAMES_MAX: usize = 256;
/// Maximum nesting depth of the field names remembered.
const DEPTH_MAX: usize = 4;

/// Findings about the documents of one source.
#[derive(Clone, Debug, Default, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct Census {
    /// The number of examined documents, including excluded and bad ones.
    pub documents: u64,
    /// Documents that belong to the view.
    pub belonging: u64,
    /// Bad documents by reason: how many, and the key of one. A reason names fields and contains no values.
    pub unfit: BTreeMap<String, (u64, Vec<u8>)>,
    /// Always 0. Nodes of version 0.6.0 cannot read findings without this field.
    #[serde(default)]
    pub(crate) outdated: u64,
    /// Fields that the definition names and no document has.
    pub lacking: BTreeSet<String>,
    /// Names of fields that documents have.
    pub names: BTreeSet<String>,
    /// The names of those fields that hold a list.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub lists: BTreeSet<String>,
    /// The paths of the fields in the first elements of these lists.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub element_names: BTreeSet<String>,
    /// Warnings about values that count as null, and about the way in which documents write numbers. They contain no
    /// values.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub remarks: BTreeSet<String>,
}

/// Examines the documents of one source.
pub struct Surveyor {
    source: usize,
    projector: Projector,
    is_counter: bool,
    /// Whether the documents come from a join, which marks the bad ones.
    is_joined: bool,
    table: String,
    for_each: Option<String>,
    element_joins: Vec<String>,
    /// The paths that may lead through lists.
    through_lists: BTreeSet<String>,
    /// The fields that each calculation in an aggregate reads.
    operands: BTreeMap<String, BTreeSet<String>>,
    number_texts: NumberTexts,
    census: Census,
}

impl Surveyor {
    /// Starts without findings. The projector must have been compiled from this definition for this edition.
    pub fn compile(definition: &Definition, source: usize, projector: Projector, edition: Edition) -> Result<Surveyor> {
        let definition = &*definition.without_formulas()?;
        let operands = definition.operands_of(source, edition)?;
        let census = Census { lacking: definition.fields_of(source, &operands)?, ..Census::default() };

        let declared = definition.sources.get(source);
        let mut through_lists = census.lacking.clone();
        for path in declared.map(paths_without_lists).unwrap_or_default() {
            through_lists.remove(&path);
        }

        Ok(Surveyor {
            source,
            projector,
            is_counter: declared.is_some_and(|source| source.counter),
            is_joined: declared.is_some_and(|source| !source.joins.is_empty()),
            table: declared.map(|source| source.table.clone()).unwrap_or_default(),
            for_each: declared.and_then(|source| source.for_each.clone()),
            element_joins: declared.map(Source::joins_beside_elements).unwrap_or_default(),
            through_lists,
            operands,
            number_texts: declared.map(|source| NumberTexts::new(definition, source)).unwrap_or_default(),
            census,
        })
    }

    /// Adds a row of the source to the findings.
    pub fn add(&mut self, key: &[u8], value: &[u8]) {
        let census = &mut self.census;
        census.documents += 1;

        let mut findings = Findings::default();
        let parts = self.projector.examine(self.source, key, value, &mut findings);
        census.remarks.extend(findings.into_remark(&self.table));

        match parts {
            Ok(parts) => {
                census.belonging += u64::from(!parts.is_empty());
                if !parts.is_empty() && census.belonging <= EXAMINED_CLOSELY {
                    self.number_texts.examine(value, &mut census.remarks);
                }
            }
            Err(why) => census.unfit.entry(why).or_insert_with(|| (0, key.to_vec())).0 += 1,
        }

        // Look for fields in the document that paths read: without the mark of a join, and a counter as an object.
        let value = if self.is_joined { without_mark(without_piece(value).1).1 } else { value };
        let counter = if self.is_counter { counter_of(value).map(counter_document) } else { None };
        let value = counter.as_ref().map_or(value, |counter| counter.as_bytes());
        let list = self.for_each.as_deref();

        if !census.lacking.is_empty()
            && let Ok(mut fields) = DocumentFields::parse(value, list)
        {
            fields.element_joins = &self.element_joins;
            let elements = fields.elements().unwrap_or_default();
            let is_in_list = |path: &str| {
                let has_values = |path| elements.iter().any(|element| fields.values(path, element).next().is_some());
                self.through_lists.get(path).is_some_and(|path| has_values(path))
            };
            census.lacking.retain(|path| !fields.has(path, &elements) && !is_in_list(path));
            // A document with the field `km/h` needs neither `km` nor `h`.
            for (_, operands) in self.operands.iter().filter(|(name, _)| fields.has(name, &elements)) {
                census.lacking.retain(|path| !operands.contains(path));
            }
        }
        census.remember_names(value, list);
    }

    /// Ends the survey, and returns the findings about all added documents.
    pub fn census(self) -> Census {
        self.census
    }
}

/// Remembers the paths of fields, also in the first element of the list in `for_each`.
fn remember(
    census: &mut Census,
    before: &str,
    fields: &serde_json::Map<String, Value>,
    list: Option<&str>,
    depth: usize,
) {
    for (name, value) in fields {
        if census.names.len() >= NAMES_MAX {
            return;
        }
        // No definition can name a longer field, or one with a dot in its name.
        if before.len() + name.len() > PATH_BYTES_MAX || name.contains('.') {
            continue;
        }

        let path = format!("{before}{name}");
        if value.is_array() {
            census.lists.insert(path.clone());
            let names = value.get(0).and_then(Value::as_object).into_iter().flat_map(serde_json::Map::keys);
            census.add_element_names(names.map(|name| format!("{path}.{name}")));
        }
        let value = if list == Some(path.as_str()) { value.get(0).unwrap_or(value) } else { value };
        if let Value::Object(inside) = value
            && depth > 1
        {
            remember(census, &format!("{path}."), inside, list, depth - 1);
        }
        census.names.insert(path);
    }
}

impl Census {
    /// Remembers the names of a document's fields, if it is among the first ones. `list` is the path in `for_each`.
    pub(crate) fn remember_names(&mut self, document: &[u8], list: Option<&str>) {
        if self.documents <= EXAMINED_CLOSELY
            && let Ok(Value::Object(fields)) = serde_json::from_slice(document)
        {
            remember(self, "", &fields, list, DEPTH_MAX);
        }
    }

    /// Adds the findings about other documents of the same source.
    pub fn add(&mut self, other: Census) {
        if other.documents == 0 {
            return;
        }
        if self.documents == 0 {
            *self = other;
            return;
        }

        self.documents += other.documents;
        self.belonging += other.belonging;
        self.remarks.extend(other.remarks);
        for (why, (documents, key)) in other.unfit {
            self.unfit.entry(why).or_insert((0, key)).0 += documents;
        }

        // A field is lacking only if both sets of documents lack it.
        self.lacking.retain(|path| other.lacking.contains(path));
        let names = other.names.into_iter().filter(|name| name.len() <= PATH_BYTES_MAX);
        self.names.extend(names.take(NAMES_MAX.saturating_sub(self.names.len())));
        self.lists.extend(other.lists.into_iter().filter(|list| self.names.contains(list)));
        self.add_element_names(other.element_names.into_iter());
    }

    fn add_element_names(&mut self, paths: impl Iterator<Item = String>) {
        let paths = paths.filter(|path| path.len() <= PATH_BYTES_MAX);
        self.element_names.extend(paths.take(NAMES_MAX.saturating_sub(self.element_names.len())));
    }

    /// Whether the `where` of this source has excluded every document.
    pub fn is_all_filtered_by(&self, source: &Source) -> bool {
        source.filter.is_some() && self.documents > 0 && self.belonging == 0 && self.unfit.is_empty()
    }

    /// Suggests a field for a name that no document has: the existing field that is spelt most like it.
    pub fn nearest(&self, path: &str) -> Option<&str> {
        nearest_among(&self.names, path)
    }
}

fn nearest_among<'a>(names: &'a BTreeSet<String>, path: &str) -> Option<&'a str> {
    let plain = |text: &str| -> Vec<char> {
        text.chars().filter(|sign| !matches!(sign, '_' | '-' | ' ')).flat_map(char::to_lowercase).collect()
    };
    let wanted = plain(path);
    // Up to one letter in three may differ, so that `id` is not suggested for `at`.
    let far = wanted.len() / 3;

    let names = names.iter().filter(|name| name.len() <= PATH_BYTES_MAX);
    let distances = names.map(|name| (distance(&wanted, &plain(name)), name));
    distances.filter(|(distance, _)| *distance <= far).min().map(|(_, name)| name.as_str())
}

/// Edit distance: how many letters must be added, removed, replaced or swapped with the next one.
fn distance(one: &[char], other: &[char]) -> usize {
    let mut rows: [Vec<usize>; 2] = [Vec::new(), (0..=other.len()).collect()];
    for (at, letter) in one.iter().enumerate() {
        let mut row = vec![at + 1];
        for (place, facing) in other.iter().enumerate() {
            let replaced = rows[1][place] + usize::from(letter != facing);
            let swapped = match (at.checked_sub(1), place.checked_sub(1)) {
                (Some(before), Some(facing_before)) if one[before] == *facing && other[facing_before] == *letter => {
                    rows[0][facing_before] + 1
                }
                _ => usize::MAX,
            };
            row.push(replaced.min(swapped).min(row[place] + 1).min(rows[1][place + 1] + 1));
        }
        rows = [std::mem::take(&mut rows[1]), row];
    }
    rows[1][other.len()]
}

impl Definition {
    /// Fields that the definition names but no document of the source has. Returns for each the source's index in the
    /// definition, the field, and what was probably meant: another field, or `for_each = "LIST"` if the path leads into
    /// a list. `found` holds the findings about each source.
    pub fn lacking(&self, found: &[&Census]) -> Result<Vec<(usize, String, Option<String>)>> {
        let mut lacking = Vec::new();
        for (source, census) in found.iter().enumerate() {
            let own = self.own_fields_of(source)?;
            let has_for_each = self.sources.get(source).is_some_and(|declared| declared.for_each.is_some());
            for field in &census.lacking {
                // An aggregated field is not reported if another source has it.
                let is_elsewhere = found.iter().any(|other| other.documents > 0 && !other.lacking.contains(field));
                if census.documents > 0 && (own.contains(field) || !is_elsewhere) {
                    let meant = match census.lists.iter().find(|list| path_inside(list, field).is_some()) {
                        Some(list) if !has_for_each => {
                            let misspelt = nearest_among(&census.element_names, field).filter(|name| name != field);
                            Some(misspelt.map_or_else(|| format!("for_each = \"{list}\""), str::to_owned))
                        }
                        _ => census.nearest(field).map(str::to_owned),
                    };
                    lacking.push((source, field.clone(), meant));
                }
            }
        }
        Ok(lacking)
    }

    /// The fields that the definition names for a source, except those that `where` tests with `has`.
    fn fields_of(&self, source: usize, operands: &BTreeMap<String, BTreeSet<String>>) -> Result<BTreeSet<String>> {
        let mut fields = self.own_fields_of(source)?;
        let Some(declared) = self.sources.get(source) else { return Ok(fields) };

        let is_stored = |path: &String| !operands.contains_key(path) && !declared.fields.contains_key(path);
        fields.extend(self.aggregated_paths().into_iter().filter(is_stored));
        fields.extend(operands.values().flatten().cloned());
        // The order service writes its own fields only where an order needs them.
        fields.retain(|path| !last_step(path).starts_with("trivet_"));
        Ok(fields)
    }

    /// The fields of a source that each calculation in an aggregate reads.
    fn operands_of(&self, source: usize, edition: Edition) -> Result<BTreeMap<String, BTreeSet<String>>> {
        let mut operands = BTreeMap::new();
        let Some(declared) = self.sources.get(source) else { return Ok(operands) };
        for expression in SourceExpressions::compile(self, declared, edition)?.iter() {
            if let ExpressionPlace::Aggregate(calculation) = &expression.place {
                operands.insert(calculation.clone(), expression.expected_fields(declared.for_each.as_deref()));
            }
        }
        Ok(operands)
    }

    /// The fields that the definition names for this source alone.
    fn own_fields_of(&self, source: usize) -> Result<BTreeSet<String>> {
        let mut fields = BTreeSet::new();
        let Some(declared) = self.sources.get(source) else { return Ok(fields) };
        fields.extend(declared.for_each.clone());
        fields.extend(declared.paths().into_iter().filter(|path| !declared.fields.contains_key(path)));
        for expression in SourceExpressions::compile(self, declared, Edition::Previous)?.iter() {
            if !matches!(expression.place, ExpressionPlace::Aggregate(_)) {
                fields.extend(expression.expected_fields(declared.for_each.as_deref()));
            }
        }

        fields.retain(|path| !is_fetched(path, &declared.joins, &declared.fetches));
        let is_stored = |path: &&String| *path != KEY_FIELD && !declared.fields.contains_key(*path);
        fields.extend(our_fields(&declared.joins).filter(is_stored).cloned());
        // An aggregate fetches by the values of its rows, which the definition has checked.
        for (_, fetch) in declared.fetches.iter().filter(|_| self.kind != Kind::Aggregate) {
            let template = fetch.template()?;
            fields.extend(template.fields().filter(|path| !declared.fields.contains_key(*path)).map(str::to_owned));
        }
        Ok(fields)
    }
}

/// The paths of a source that find no value inside a list, other than that of `for_each`.
fn paths_without_lists(source: &Source) -> Vec<String> {
    let include = source.include.clone().filter(|_| source.distinct);
    Source { include, ..source.clone() }.paths()
}

/// Whether a path names a fetched field, which no document needs to have.
fn is_fetched(path: &str, joins: &[(String, Join)], fetches: &[(String, Fetch)]) -> bool {
    let is_in_join = |(name, join): &(String, Join)| {
        path_inside(name, path).is_some_and(|rest| is_fetched(rest, &join.joins, &join.fetches))
    };
    fetches.iter().any(|(name, _)| name == path) || joins.iter().any(is_in_join)
}

#[cfg(test)]
mod tests {
    use super::*;

    const TOTALS: &str = r#"
name = "totals"
kind = "aggregate"
[[sources]]
table = "sales"
partition_by = "user.id"
where = "!has(doc.gone) && doc.state != 'test' && doc.lines.all(line, line.n > 0)"
[aggregates]
sum = "sum(amount)"
"#;

    fn surveyor(text: &str) -> Surveyor {
        let definition = Definition::parse(text).expect("one");
        let projector = Projector::compile(&definition, Edition::Current).expect("one");
        Surveyor::compile(&definition, 0, projector, Edition::Current).expect("one")
    }

    fn order(user: &str, state: &str, amount: &str) -> String {
        format!(r#"{{"user":{{"id":{user}}},"state":"{state}","lines":[{{"n":1}}],"amount":{amount}}}"#)
    }

    #[test]
    fn documents_are_counted_as_used_excluded_or_unusable_by_a_view() {
        let mut survey = surveyor(TOTALS);
        for (key, value) in [
            ("a", order("1", "paid", "5")),
            ("b", order("null", "paid", "5")),
            ("c", order("2", "test", "5")),
            ("d", order("2", "paid", "0.0033333333333333335")),
            ("e", order("\"\"", "paid", "5")),
            ("f", "[]".to_owned()),
        ] {
            survey.add(key.as_bytes(), value.as_bytes());
        }
        let census = survey.census();
        assert_eq!((census.documents, census.belonging), (6, 2));
        assert_eq!(census.unfit.values().map(|(documents, _)| documents).sum::<u64>(), 3);
        assert_eq!(census.unfit["the field user.id is missing or empty"], (2, b"b".to_vec()));
        assert_eq!(census.lacking, BTreeSet::new());
        assert!(census.names.contains("user.id") && census.names.contains("amount"), "{:?}", census.names);
    }

    #[test]
    fn names_that_no_definition_can_have_are_not_remembered() {
        let mut survey = surveyor(TOTALS);
        survey.add(b"c", format!(r#"{{"a":1,"a.b":1,"{}":1}}"#, "x".repeat(PATH_BYTES_MAX + 1)).as_bytes());
        assert_eq!(survey.census().names, BTreeSet::from(["a".to_owned()]));
    }

    #[test]
    fn findings_have_the_field_that_the_previous_release_requires() {
        assert_eq!(serde_json::to_value(Census::default()).expect("plain data")["outdated"], 0);
    }

    #[test]
    fn view_fields_missing_from_all_documents_are_reported_with_a_similar_name() {
        let text =
            TOTALS.replace("user.id", "usr.id").replace("sum(amount)", "sum(ammount)").replace("state", "Stat_e");
        let mut all = Census::default();
        for key in ["a", "b"] {
            let mut survey = surveyor(&text);
            survey.add(key.as_bytes(), order("1", "paid", "5").as_bytes());
            all.add(survey.census());
            all.add(surveyor(&text).census());
        }
        assert_eq!(all.documents, 2);
        let reported: Vec<_> = all.lacking.iter().map(|path| (path.as_str(), all.nearest(path))).collect();
        assert_eq!(reported, [("Stat_e", Some("state")), ("ammount", Some("amount")), ("usr.id", Some("user.id"))]);
        assert_eq!((all.nearest("at"), all.nearest("colour")), (None, None));
        // A field that some documents have is not reported.
        let mut survey = surveyor(&text);
        survey.add(b"c", br#"{"usr":{"id":3},"Stat_e":"x","lines":[]}"#);
        all.add(survey.census());
        assert_eq!(all.lacking, BTreeSet::from(["ammount".to_owned()]));
    }

    #[test]
    fn an_aggregated_field_need_not_exist_in_every_source() {
        let text = format!(
            "{}\n[[sources]]\ntable = \"returns\"\npartition_by = \"usr\"",
            TOTALS.replace("[aggregates]\nsum = \"sum(amount)\"", "")
        );
        let definition = Definition::parse(&format!("{text}\n[aggregates]\nsum = \"sum(amount)\"")).expect("one");
        let census = |source, document: &str| {
            let projector = Projector::compile(&definition, Edition::Current).expect("one");
            let mut survey = Surveyor::compile(&definition, source, projector, Edition::Current).expect("one");
            survey.add(b"a", document.as_bytes());
            survey.census()
        };
        let sales = census(0, &order("1", "paid", "5"));
        let returns = census(1, r#"{"user":1}"#);
        let meant = Some("user".to_owned());
        assert_eq!(definition.lacking(&[&sales, &returns]), Ok(vec![(1, "usr".to_owned(), meant.clone())]));
        // A source without examined documents has no findings.
        let nothing = Census { documents: 0, ..sales };
        let reported = definition.lacking(&[&nothing, &returns]);
        assert_eq!(reported, Ok(vec![(1, "amount".to_owned(), None), (1, "usr".to_owned(), meant)]));
    }

    #[test]
    fn the_edit_distance_counts_inserted_deleted_replaced_and_swapped_letters() {
        for (one, other, expected) in
            [("", "", 0), ("", "ab", 2), ("ab", "ba", 1), ("user", "usr", 1), ("abc", "xbz", 2)]
        {
            let letters = |text: &str| text.chars().collect::<Vec<_>>();
            assert_eq!(distance(&letters(one), &letters(other)), expected, "{one} {other}");
            assert_eq!(distance(&letters(other), &letters(one)), expected, "{other} {one}");
        }
    }
}
