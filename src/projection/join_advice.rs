//! Finds the joins that a view does not need: those that nothing uses, and those that a fetch can replace.

use std::collections::BTreeSet;

use trivet_base::types::Edition;

use super::definition::{Definition, Kind};
use super::elements::path_inside;
use super::related::{Join, KEY_FIELD, our_fields};
use super::source::Source;
use super::source_expressions::SourceExpressions;

/// How a source uses the fields of its joins.
pub struct JoinUses<'a> {
    source: &'a Source,
    is_aggregate: bool,
    /// The paths whose values decide on the rows, other than by being shown.
    deciding: BTreeSet<String>,
    /// The paths that expressions test for null.
    tested: BTreeSet<String>,
    /// The other paths that expressions read.
    read: Vec<String>,
}

impl<'a> JoinUses<'a> {
    /// Examines one of the sources of a definition that has no formulas.
    pub fn of(definition: &Definition, source: &'a Source, expressions: &SourceExpressions) -> JoinUses<'a> {
        let unshown = Source { include: None, ..source.clone() };
        let mut deciding = expressions.stored_paths(definition, &unshown);
        let read = expressions.iter().flat_map(|expression| expression.read_paths(source.for_each.as_deref(), &[]));
        let read: Vec<String> = read.collect();
        let tested = read.iter().filter_map(|path| path.strip_suffix("..")).map(str::to_owned).collect();
        deciding.extend(read.iter().map(|path| path.trim_end_matches('.').to_owned()));
        add_join_paths(&source.joins, "", &mut deciding);
        JoinUses { source, is_aggregate: definition.kind == Kind::Aggregate, deciding, tested, read }
    }

    fn decides(&self, join: &str) -> bool {
        let repeats = self.source.for_each.as_ref().is_some_and(|list| path_inside(join, list).is_some());
        repeats || self.deciding.iter().any(|path| path.is_empty() || overlap(path, join))
    }

    fn shows(&self, join: &str) -> bool {
        let include = self.source.include.as_ref();
        !self.is_aggregate && include.is_none_or(|paths| paths.iter().any(|path| overlap(path, join)))
    }

    /// Warns of each join of the source that has no effect on the rows, of a list that is tested for null, and of a
    /// search among elements that the join has removed.
    pub fn warnings(&self) -> impl Iterator<Item = String> {
        let unused = self.source.joins.iter().filter(|(name, _)| !self.decides(name) && !self.shows(name));
        let remedy = if self.is_aggregate { "test it with has in where" } else { "add it to include" };
        let unused = unused
            .map(move |(name, _)| format!("join.{name} of {} is unused: {remedy}, or remove it", self.source.table));

        let is_tested = |name: &String| self.tested.contains(name) && self.source.for_each.as_ref() != Some(name);
        let tested = self.source.joins.iter().filter(move |(name, join)| join.many && is_tested(name));
        let tested = tested.map(|(name, _)| {
            format!("join.{name} gives a list, which is never null: to test for a match, write size(doc.{name}) > 0")
        });

        let sides = self.source.joins.iter().flat_map(|(name, join)| join.on.iter().map(move |(path, _)| (name, path)));
        let searched = sides.filter(|(name, path)| path.contains('.') && self.read.contains(&format!("{name}.{path}")));
        let searched = searched.map(|(name, path)| {
            format!(
                "join.{name} keeps only the matching elements of a list, so an expression finds no other {path}: to \
                 test all elements, make the joined table the source"
            )
        });
        unused.chain(tested).chain(searched)
    }

    /// Begins the advice for the join at this path, if rows only show its one match.
    pub fn fetch_advice(&self, path: &str, join: &Join) -> Option<FetchAdvice> {
        let [(_, ours)] = &join.on[..] else { return None };
        let is_plain = !join.many && join.filter.is_none() && join.joins.is_empty() && ours != KEY_FIELD;
        (is_plain && self.shows(path) && !self.decides(path)).then(|| FetchAdvice {
            table: join.table.clone(),
            ours: ours.clone(),
            key_prefix: None,
            has_other_keys: false,
        })
    }
}

fn overlap(one: &str, other: &str) -> bool {
    path_inside(one, other).or(path_inside(other, one)).is_some()
}

/// Adds the paths by which these joins, whose fields lie below `outer`, select and sort their matches.
fn add_join_paths(joins: &[(String, Join)], outer: &str, paths: &mut BTreeSet<String>) {
    let is_replaced = |path: &&String| joins.iter().any(|(name, _)| name == *path);
    paths.extend(our_fields(joins).filter(|path| !is_replaced(path)).map(|path| format!("{outer}{path}")));

    for (name, join) in joins {
        let outer = format!("{outer}{name}.");
        let condition =
            join.filter.as_deref().and_then(|text| SourceExpressions::of_condition(text, Edition::Previous).ok());
        let read = condition.iter().flat_map(SourceExpressions::iter).flat_map(|it| it.read_paths(None, &[]));

        // Only the paths into inner joins matter. A join does not use its own field.
        let is_inner = |path: &String| join.joins.iter().any(|(inner, _)| overlap(path, inner));
        let inner = join.paths().cloned().chain(read).filter(is_inner);
        paths.extend(inner.map(|path| format!("{outer}{}", path.trim_end_matches('.'))));
        add_join_paths(&join.joins, &outer, paths);
    }
}

/// Checks whether the keys of a joined table consist of its join value, so that a fetch could find its rows.
pub struct FetchAdvice {
    table: String,
    ours: String,
    /// What the keys have before the value.
    key_prefix: Option<String>,
    has_other_keys: bool,
}

impl FetchAdvice {
    /// Examines a row of the joined table.
    pub fn examine(&mut self, key: &[u8], value: &str) {
        let prefix = std::str::from_utf8(key).ok().and_then(|key| key.strip_suffix(value));
        let prefix = prefix.filter(|prefix| !prefix.ends_with(char::is_alphanumeric) && !prefix.contains(['{', '}']));
        self.has_other_keys |=
            prefix.is_none_or(|prefix| self.key_prefix.get_or_insert_with(|| prefix.into()) != prefix);
    }

    /// The advice, if all examined rows allow it.
    pub fn warning(self) -> Option<String> {
        let FetchAdvice { table, ours, .. } = &self;
        let prefix = self.key_prefix.as_ref().filter(|_| !self.has_other_keys)?;
        Some(format!(
            "its fields are only shown, but each changed row of {table} delays the view until all rows that join it \
             are rewritten; use a fetch with key = \"{prefix}{{{ours}}}\" instead"
        ))
    }
}
