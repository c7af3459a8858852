//! Decides from one document alone whether it can affect a view.
//!
//! It evaluates only those conditions of `where` that read nothing but the key and the stored fields of the document.
//! So a doubt keeps the document.

use trivet_base::types::{Edition, Error, Result};

use super::definition::Definition;
use super::document::Document;
use super::elements::{WHOLE_DOCUMENT, read_counter};
use super::expression::{Evaluator, Expression};
use super::related::{Join, Related};
use super::source_expressions::SourceExpressions;
use super::time_zone::TimeZones;

/// The conditions by which a view excludes documents of one of its tables.
pub struct Relevance {
    readers: Vec<TableReader>,
    zones: TimeZones,
}

/// A source, a join or a fetch of the table.
#[derive(Default)]
struct TableReader {
    reads_counters: bool,
    /// Conditions that each of its documents meets.
    tests: Vec<Expression>,
}

impl Relevance {
    /// Compiles the conditions on the table at this position of [`Definition::source_tables`]. That is its position
    /// among the sources of the view's descriptor too, whatever the table is called by now.
    ///
    /// Errors: `INVALID_REQUEST` if the view has no such table, or cannot be compiled in this edition.
    pub fn compile(definition: &Definition, table: usize, edition: Edition) -> Result<Relevance> {
        let zones = definition.zone_offsets(edition)?;
        let definition = &*definition.without_formulas()?;
        let tables = definition.source_tables();
        let name = *tables.get(table).ok_or_else(|| {
            Error::invalid(format!("{} reads {} tables, and none at position {table}", definition.name, tables.len()))
        })?;

        let mut readers = Vec::new();
        for source in definition.sources.iter().filter(|source| source.table == name) {
            let expressions = SourceExpressions::compile(definition, source, edition)?;
            let tests = certain_tests(&expressions, &names_of(&source.joins));
            readers.push(TableReader { reads_counters: source.counter, tests });
        }

        let Related { joins, fetches } = definition.related();
        for join in joins.into_iter().filter(|join| join.table == name) {
            let condition = join.filter.as_deref().map(|text| SourceExpressions::of_condition(text, edition));
            // If `on` leads through a list, the condition sees only the elements that match.
            let mut changed = names_of(&join.joins);
            changed.extend(join.on.iter().map(|(theirs, _)| theirs.as_str()));
            let tests = certain_tests(&condition.transpose()?.unwrap_or_default(), &changed);
            readers.push(TableReader { reads_counters: true, tests });
        }

        readers.extend(fetches.iter().filter(|fetch| fetch.table == name).map(|_| TableReader::default()));
        Ok(Relevance { readers, zones })
    }

    /// False only if each source and each join of the table surely excludes this row by its `where`.
    pub fn may_affect(&self, key: &[u8], value: &[u8]) -> bool {
        self.readers.iter().any(|reader| !reader.excludes(key, value, &self.zones))
    }
}

impl TableReader {
    fn excludes(&self, key: &[u8], value: &[u8], zones: &TimeZones) -> bool {
        if self.tests.is_empty() {
            return false;
        }

        let value = read_counter(value, self.reads_counters);
        let Ok(document) = Document::parse(&value) else { return false };
        self.tests.iter().any(|test| {
            let outcome = Evaluator::new(test, key, &document, &[], zones).test(&WHOLE_DOCUMENT);
            outcome.result != Some(true) && outcome.failure.is_none()
        })
    }
}

fn names_of(joins: &[(String, Join)]) -> Vec<&str> {
    joins.iter().map(|(name, _)| name.as_str()).collect()
}

/// The conditions that `&&` joins in `where`, except those that read an element, a computed field, or a field that
/// contains one of the `changed` paths.
fn certain_tests(expressions: &SourceExpressions, changed: &[&str]) -> Vec<Expression> {
    let is_changed = |field: &str| changed.iter().any(|path| field.is_empty() || path.split('.').next() == Some(field));
    let is_certain = |test: &Expression| {
        !test.reads_element()
            && test.computed_fields().is_empty()
            && !test.document_fields().into_iter().any(is_changed)
    };
    expressions.conditions().into_iter().filter(is_certain).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    const OPEN: &str = r#"{"status":"open","user":"ana","n":1,"items":[{"n":1}]}"#;
    const JOIN: &str = "join.user = { table = 'users', on = { id = 'user' } }";

    fn relevance(source: &str, table: usize) -> Result<Relevance> {
        let text = format!("name = 'v'\nkind = 'rekeyed'\n[[sources]]\ntable = 'orders'\npartition_by = 'n'\n{source}");
        Relevance::compile(&Definition::parse(&text).expect(source), table, Edition::Current)
    }

    #[test]
    fn a_document_is_irrelevant_only_if_a_certain_condition_excludes_it() {
        for (condition, rest, document, is_relevant) in [
            ("true", "", OPEN, true),
            ("doc.status == 'open'", "", OPEN, true),
            ("doc.status == 'paid'", "", OPEN, false),
            ("doc.missing > 1", "", OPEN, false),
            ("key != 'k'", "", OPEN, false),
            ("doc.status == 'paid'", "", "no JSON", true),
            ("doc.status * 2 > 1", "", OPEN, true),
            ("doc.value > 5", "counter = true", "4", false),
            ("doc.value > 5", "counter = true", "6", true),
            ("doc.status == 'paid'", "fields.status = \"'paid'\"", OPEN, true),
            ("item.n > 0", "for_each = 'items'", OPEN, true),
            ("item.n > 0 && doc.n > 1", "for_each = 'items'", OPEN, false),
            ("doc.user != 'ana'", JOIN, OPEN, true),
            ("doc.user.vip || doc.n > 1", JOIN, OPEN, true),
            ("doc.user.vip && doc.n > 1", JOIN, OPEN, false),
        ] {
            let relevance = relevance(&format!("where = \"{condition}\"\n{rest}"), 0).expect(condition);
            assert_eq!(relevance.may_affect(b"k", document.as_bytes()), is_relevant, "{condition}, {rest}, {document}");
        }
    }

    #[test]
    fn each_reader_of_a_table_must_exclude_the_document() {
        let join = |table: &str, rest: &str| format!("join.other = {{ table = '{table}', on = {{ id = 'n' }}{rest} }}");
        let fetch = "fetch.other = { table = 'orders', key = '{n}', include = ['n'] }".to_owned();
        let nested = ", where = 'doc.inner != null', join.inner = { table = 'users', on = { id = 'n' } }";
        for (related, table, is_relevant) in [
            (join("orders", ""), 0, true),
            (join("orders", ", where = 'doc.n == 1'"), 0, true),
            (join("orders", ", where = 'doc.n == 2'"), 0, false),
            (join("orders", nested), 0, true),
            (join("users", ""), 0, false),
            (join("users", ""), 1, true),
            (join("users", ", where = 'doc.n == 2'"), 1, false),
            (fetch, 0, true),
        ] {
            let relevance = relevance(&format!("where = 'doc.n > 1'\n{related}"), table).expect(&related);
            assert_eq!(relevance.may_affect(b"k", OPEN.as_bytes()), is_relevant, "{related}, {table}");
        }
        assert!(relevance("", 1).is_err());
    }
}
