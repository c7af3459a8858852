//! Finds the fields that a view reads from the documents of a join. The steps store no others, so a change of another
//! field has no fan-out.

use std::collections::BTreeSet;

use trivet_base::types::{Edition, Error, Result};

use crate::definition::{Definition, Kind};
use crate::elements::path_inside;
use crate::expression::is_calculation;
use crate::related::{Fetch, Join};
use crate::source::Source;
use crate::source_expressions::SourceExpressions;

/// The paths that are read from a document. The empty path means all of it. A path that ends with `..` needs only the
/// presence of its field.
#[derive(Clone, Default)]
pub struct NeededPaths(BTreeSet<String>);

impl NeededPaths {
    /// What a source reads from its joined documents.
    pub fn of_source(definition: &Definition, source: &Source, expressions: &SourceExpressions) -> NeededPaths {
        let named = source.paths().into_iter().chain(definition.aggregated_paths());
        let mut paths: BTreeSet<String> = named.filter(|path| !source.fields.contains_key(path)).collect();
        paths.extend(join_paths(&source.joins));
        paths.extend(source.for_each.iter().map(|list| format!("{list}..")));
        paths.extend(read_paths(expressions, source.for_each.as_deref(), &source.joins));

        if definition.kind != Kind::Aggregate && source.include.is_none() {
            paths.insert(String::new());
        }
        NeededPaths(paths)
    }

    /// What is read from the field with this name.
    pub fn inside(&self, name: &str) -> NeededPaths {
        let covers = |path: &str| path.is_empty() || path_inside(path, name).is_some();
        let inner = self.0.iter().filter_map(|path| if covers(path) { Some("") } else { path_inside(name, path) });
        NeededPaths(inner.map(str::to_owned).collect())
    }

    /// Takes what is read from the matches of a join, and adds what the join itself reads from them.
    pub fn with_join(mut self, name: &str, join: &Join, edition: Edition) -> Result<NeededPaths> {
        if let Some(include) = &join.include {
            self.check_unfetched(&join.fetches, &[])?;
            let overlaps =
                |path: &str| include.iter().any(|kept| path_inside(kept, path).or(path_inside(path, kept)).is_some());
            let mut fields = self.0.iter().map(|path| path.trim_end_matches('.')).filter(|path| !path.is_empty());
            if let Some(path) = fields.find(|path| !overlaps(path) && !is_calculation(path)) {
                return Err(Error::invalid(format!(
                    "the view uses {name}.{path}: add {path} to include of join.{name}"
                )));
            }
            self.0 = include.iter().cloned().collect();
        }

        self.0.extend(join.paths().cloned().chain(join_paths(&join.joins)));
        if let Some(text) = &join.filter {
            self.0.extend(read_paths(&SourceExpressions::of_condition(text, edition)?, None, &join.joins));
        }
        self.check_unfetched(&join.fetches, join.include.as_deref().unwrap_or_default())?;
        Ok(self)
    }

    /// Refuses the use of a fetched field. A fetch may replace a field of its key, and `include` may name it.
    pub fn check_unfetched(&self, fetches: &[(String, Fetch)], include: &[String]) -> Result<()> {
        for (name, fetch) in fetches {
            let template = fetch.template()?;
            let is_stored = |path: &str| template.fields().any(|field| path_inside(path, field).is_some());
            let paths = self.0.iter().filter(|path| *path != name || !include.contains(name));
            let mut paths = paths.map(|path| path.trim_end_matches('.'));

            if let Some(path) = paths.find(|path| path_inside(name, path).is_some() && !is_stored(path)) {
                let text = format!("the view uses {path}, but fetched fields exist only in answers: use join.{name}");
                return Err(Error::invalid(text));
            }
        }
        Ok(())
    }

    /// The paths, without the empty one.
    pub fn named(&self) -> impl Iterator<Item = &str> {
        self.0.iter().map(String::as_str).filter(|path| !path.is_empty())
    }

    /// The outermost fields; `None` means all.
    pub fn outermost(&self) -> Option<BTreeSet<String>> {
        let first_name = |path: &String| path.split('.').next().unwrap_or_default().to_owned();
        (!self.0.contains("")).then(|| self.0.iter().map(first_name).collect())
    }
}

/// The paths that expressions read from a document with these joins.
fn read_paths(expressions: &SourceExpressions, for_each: Option<&str>, joins: &[(String, Join)]) -> BTreeSet<String> {
    let lists = lists_in(joins);
    expressions.iter().flat_map(|expression| expression.read_paths(for_each, &lists)).collect()
}

/// The paths that these joins show to be lists.
fn lists_in(joins: &[(String, Join)]) -> Vec<String> {
    let mut lists = Vec::new();
    for (name, join) in joins {
        lists.extend(join.many.then(|| name.clone()));
        lists.extend(name.rsplit_once('.').map(|(list, _)| list.to_owned()));
        lists.extend(lists_in(&join.joins).into_iter().map(|inner| format!("{name}.{inner}")));
    }
    lists
}

/// The fields by which joins find their matches. A join that replaces such a field needs nothing of its matches for that.
fn join_paths(joins: &[(String, Join)]) -> impl Iterator<Item = String> {
    joins.iter().flat_map(|(name, join)| {
        let path =
            move |ours: &String| if path_inside(name, ours).is_some() { format!("{name}..") } else { ours.clone() };
        join.on.iter().map(move |(_, ours)| path(ours))
    })
}
