//! Finds the fields that a view reads from each of its tables. A link must copy these columns, and must not lose them.

use std::collections::{BTreeMap, BTreeSet};

use trivet_base::types::{Edition, Result};

use super::needs::NeededPaths;
use crate::definition::{Definition, Kind};
use crate::elements::path_inside;
use crate::expression::is_calculation;
use crate::related::{Fetch, Join, KEY_FIELD};
use crate::source_expressions::SourceExpressions;

/// What a view reads from the documents of one table.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct TableFields {
    /// The table's name in the definition.
    pub table: String,
    /// The outermost fields that the definition names.
    pub named: BTreeSet<String>,
    /// Whether the view also shows or reads all other fields.
    pub is_whole: bool,
}

/// A table at one place of a definition, with the fields that the view adds to its documents there.
struct TableUse<'a> {
    table: &'a str,
    computed: &'a BTreeMap<String, String>,
    joins: &'a [(String, Join)],
    fetches: &'a [(String, Fetch)],
}

/// The fields so far, for each table of a definition.
struct FieldCollector {
    tables: Vec<TableFields>,
    edition: Edition,
}

impl Definition {
    /// What the view reads from each of [`Definition::source_tables`], in their order.
    pub fn table_fields(&self, edition: Edition) -> Result<Vec<TableFields>> {
        // A retired view needs these fields once it is rebuilt.
        let edition = edition.max(Edition::Previous);
        let empty = |table: &str| TableFields { table: table.to_owned(), ..TableFields::default() };
        let mut collector = FieldCollector { tables: self.source_tables().into_iter().map(empty).collect(), edition };

        let definition = &*self.without_formulas()?;
        for source in &definition.sources {
            let needs =
                NeededPaths::of_source(definition, source, &SourceExpressions::compile(definition, source, edition)?);

            // An aggregate fetches by the values of its rows, not by fields of the documents.
            let fetches = if self.kind == Kind::Aggregate { &[] } else { &source.fetches[..] };
            let used = TableUse { table: &source.table, computed: &source.fields, joins: &source.joins, fetches };
            collector.add(&used, &needs)?;
            collector.add_fetched(&source.fetches)?;
        }
        Ok(collector.tables)
    }
}

impl FieldCollector {
    fn add(&mut self, used: &TableUse<'_>, needs: &NeededPaths) -> Result<()> {
        self.fields_of(used.table).is_whole |= needs.outermost().is_none();
        self.add_paths(used, needs.named())?;

        for (name, join) in used.joins {
            let computed = &BTreeMap::new();
            let joined = TableUse { table: &join.table, computed, joins: &join.joins, fetches: &join.fetches };
            self.add(&joined, &needs.inside(name).with_join(name, join, self.edition)?)?;
            self.add_fetched(&join.fetches)?;
        }
        Ok(())
    }

    fn add_fetched(&mut self, fetches: &[(String, Fetch)]) -> Result<()> {
        for (_, fetch) in fetches {
            let computed = &BTreeMap::new();
            let fetched = TableUse { table: &fetch.table, computed, joins: &[], fetches: &fetch.fetches };
            self.add_paths(&fetched, fetch.include.iter().map(String::as_str))?;
            self.add_fetched(&fetch.fetches)?;
        }
        Ok(())
    }

    /// Adds the stored ones of these paths, and those by which joins and fetches find their rows.
    fn add_paths<'a>(&mut self, used: &TableUse<'_>, paths: impl Iterator<Item = &'a str>) -> Result<()> {
        let is_in_fetch = |path: &str| used.fetches.iter().any(|(name, _)| path_inside(name, path).is_some());
        let mut stored: Vec<String> =
            paths.filter(|path| !is_in_fetch(path) && !used.is_in_join(path, "")).map(str::to_owned).collect();

        // A join or a fetch may replace the stored field by which it finds its rows.
        for (name, join) in used.joins {
            stored.extend(join.on.iter().map(|(_, ours)| ours).filter(|ours| !used.is_in_join(ours, name)).cloned());
        }
        for (_, fetch) in used.fetches {
            stored.extend(fetch.template()?.fields().filter(|path| !used.is_in_join(path, "")).map(str::to_owned));
        }

        stored.retain(|path| path != KEY_FIELD && !used.computed.contains_key(path) && !is_calculation(path));
        let outermost = stored.iter().filter_map(|path| path.split('.').next()).filter(|name| !name.is_empty());
        self.fields_of(used.table).named.extend(outermost.map(str::to_owned));
        Ok(())
    }

    fn fields_of(&mut self, table: &str) -> &mut TableFields {
        self.tables.iter_mut().find(|it| it.table == table).expect("the list has all tables of the definition")
    }
}

impl TableUse<'_> {
    /// Whether a path leads into the matches of a join other than `except`.
    fn is_in_join(&self, path: &str, except: &str) -> bool {
        self.joins.iter().any(|(name, _)| name != except && path_inside(name, path).is_some())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn fields(definition: &str) -> Vec<String> {
        let tables = Definition::parse(definition).unwrap().table_fields(Edition::Current).unwrap();
        let shown = |TableFields { table, named, is_whole }| {
            format!("{table}: {}{}", Vec::from_iter(named).join(" "), if is_whole { " *" } else { "" })
        };
        tables.into_iter().map(shown).collect()
    }

    #[test]
    fn each_table_gets_the_fields_that_the_view_reads_there() {
        let view = r#"
            name = "mine"
            kind = "rekeyed"
            [[sources]]
            table = "orders"
            where = "doc.status != 'cart'"
            fields.year = "doc.placed.year"
            partition_by = "user_id"
            order_by = ["-id"]
            include = ["total", "year", "lines"]
            fetch.customer = { table = "users", key = "{user_id}", include = ["name"] }
            [sources.join.lines]
            table = "lines"
            on = { order_id = "id" }
            many = true
            include = ["product_id", "quantity"]
            fetch.product = { table = "products", key = "{product_id}", include = ["title"] }
        "#;
        let mut found = fields(view);
        found.sort();
        let expected = [
            "lines: order_id product_id quantity",
            "orders: id placed status total user_id",
            "products: title",
            "users: name",
        ];
        assert_eq!(found, expected);
    }

    #[test]
    fn a_row_without_include_has_all_fields_and_an_aggregate_only_its_operands() {
        let joined = "join.lines = { table = 'lines', on = { order_id = 'id' }, many = true }";
        let source = format!("[[sources]]\ntable = 'orders'\npartition_by = 'user_id'\n{joined}");
        let rows = format!("name = 'v'\nkind = 'rekeyed'\n{source}");
        assert_eq!(fields(&rows), ["orders: id user_id *", "lines: order_id *"]);

        let sums = "aggregates = { spent = 'sum(lines.price * lines.quantity)' }";
        let totals = format!("name = 'v'\nkind = 'aggregate'\n{sums}\n{source}\nfor_each = 'lines'");
        assert_eq!(fields(&totals), ["orders: id user_id", "lines: order_id price quantity"]);
    }
}
