//! Checks that the settings of a parsed definition fit together. `preparation` checks its expressions.

use trivet_base::types::{Edition, Error, Result, SHARDS_MAX, check_table_name};

use super::aggregates::Measure;
use super::definition::{AGGREGATES_MAX, BadDocuments, Definition, Kind, SOURCES_MAX};
use super::elements::path_inside;
use super::excerpt::shortened;
use super::paths::{PATH_BYTES_MAX, check_include, check_name, check_order_by, check_path};
use super::related::{RELATED_MAX, check_our_fields, check_path_in_joins, check_related};
use super::source::{PartitionValue, Source};

/// Maximum number of computed fields of a source.
const COMPUTED_FIELDS_MAX: usize = 32;

impl Definition {
    /// Refuses the first setting that is out of range or contradicts another one.
    pub(crate) fn check(&self) -> Result<()> {
        check_table_name(&self.name)?;
        if self.shards == 0 || self.shards > SHARDS_MAX {
            return Err(Error::invalid(format!("a view begins with 1 to {SHARDS_MAX} shards, not {}", self.shards)));
        }
        if self.sources.is_empty() || self.sources.len() > SOURCES_MAX {
            return Err(Error::invalid(format!("a view has 1 to {SOURCES_MAX} sources, not {}", self.sources.len())));
        }

        let functions = self.measures()?;
        match self.kind {
            Kind::Aggregate if functions.is_empty() || functions.len() > AGGREGATES_MAX => {
                let text = format!("an aggregate view needs 1 to {AGGREGATES_MAX} aggregates, under [aggregates]");
                return Err(Error::invalid(text));
            }
            Kind::Rekeyed | Kind::Merged if !functions.is_empty() => {
                return Err(Error::invalid("[aggregates] belong to a view of kind = \"aggregate\""));
            }
            _ => {}
        }

        // The values of the tag and the aggregates share one row, so their names must differ.
        let labels = self.labels();
        let repeated = labels.iter().enumerate().find(|&(place, label)| labels[..place].contains(label));
        if let (Kind::Aggregate, Some((_, label))) = (self.kind, repeated) {
            return Err(Error::invalid(format!(
                "the rows would hold two values of partition_by as {}: name one of them, as in \
                 {{ shop = \"doc.shop.id\" }}",
                shortened(label)
            )));
        }
        for (name, _) in &functions {
            if name.is_empty() || name.len() > PATH_BYTES_MAX {
                return Err(Error::invalid(format!("the name of an aggregate must have 1 to {PATH_BYTES_MAX} bytes")));
            }
            if labels.contains(&name.as_str()) {
                let text =
                    format!("the rows hold the value of partition_by as {name}: give the aggregate another name");
                return Err(Error::invalid(text));
            }
        }

        for (number, source) in self.sources.iter().enumerate() {
            if self.sources[..number].iter().any(|other| other.table == source.table) {
                return Err(Error::invalid(format!("{} is named twice among the sources", source.table)));
            }
            self.check_source(number, source)?;
        }
        self.check_groups()?;
        if functions.iter().any(|(_, measure)| matches!(measure, Measure::Formula)) {
            self.check_formulas()?;
        }
        self.check_cuts()
    }

    pub(crate) fn check_cuts(&self) -> Result<()> {
        if self.demands_cuts() && self.on_bad_document == BadDocuments::Stop {
            return Err(Error::invalid(
                "this view shows whole transactions, so the correction of a bad document would wait behind it: remove \
                 on_bad_document = \"stop\"",
            ));
        }
        let related = self.related();
        if related.joins.len().max(related.fetches.len()) > RELATED_MAX {
            return Err(Error::invalid(format!("a view has at most {RELATED_MAX} joins and {RELATED_MAX} fetches")));
        }

        for source in &self.sources {
            check_related(&source.joins, &source.fetches)?;
            let has_bare_rows = self.kind != Kind::Aggregate && source.include.is_none();
            if source.counter && source.joins.is_empty() && has_bare_rows && !source.fetches.is_empty() {
                return Err(Error::invalid("a counter has no fields to fetch by: remove fetch or counter"));
            }

            check_our_fields(&source.joins, source.for_each.as_deref())?;
            // A calculation such as `sales.size()` can use the list itself.
            let aggregated = self.aggregated_paths().into_iter().filter(|path| !path.contains('('));
            let mut paths = source.paths().into_iter().chain(aggregated).chain(source.for_each.clone());
            paths.try_for_each(|path| check_path_in_joins(&path, &source.joins, source.for_each.as_deref()))?;
        }
        Ok(())
    }

    fn check_partition(&self, source: &Source) -> Result<()> {
        let values = source.partition();
        for value in values.iter() {
            match value {
                PartitionValue::Field(path) => check_path("partition_by", path)?,
                PartitionValue::Computed { name, .. } if name.is_empty() || name.len() > PATH_BYTES_MAX => {
                    let text =
                        format!("the name of an expression in partition_by must have 1 to {PATH_BYTES_MAX} bytes");
                    return Err(Error::invalid(text));
                }
                PartitionValue::Computed { .. } => {}
            }
        }

        if values.len() != self.labels().len() {
            return Err(Error::invalid(format!(
                "partition_by has another number of values for {} than for the first source: all sources need the same",
                source.table
            )));
        }
        Ok(())
    }

    fn check_source(&self, number: usize, source: &Source) -> Result<()> {
        let of = &source.table;
        check_table_name(of)?;
        self.check_partition(source)?;
        check_for_each(source)?;
        check_computed_names(source)?;

        // Only workers and the verification know the version of a document.
        let is_plain = self.whole_transactions == Some(false) && self.on_bad_document == BadDocuments::Skip;
        if source.with_changed_ms && (!is_plain || source.counter) {
            return Err(Error::invalid(
                "with_changed_ms needs documents, whole_transactions = false and on_bad_document = \"skip\"",
            ));
        }

        if !source.order_by.is_empty() && self.kind != Kind::Rekeyed {
            return Err(Error::invalid(
                "order_by belongs to a view of kind = \"rekeyed\": to sort groups, use group_by and an order_by at the top",
            ));
        }
        check_order_by(&source.order_by)?;
        if let Some(include) = &source.include {
            if self.kind == Kind::Aggregate {
                return Err(Error::invalid(
                    "include does not belong to an aggregate view, whose rows hold the aggregates",
                ));
            }
            check_include(include)?;
        }

        match (&source.part, self.kind) {
            (None, Kind::Merged) => {
                Err(Error::invalid(format!("the source {of} of a merged view needs a name for its part: as = \"…\"")))
            }
            (Some(_), Kind::Rekeyed | Kind::Aggregate) => {
                Err(Error::invalid("`as` belongs to the sources of a view of kind = \"merged\""))
            }
            (Some(part), Kind::Merged) if part.is_empty() || part.len() > PATH_BYTES_MAX => {
                Err(Error::invalid(format!("the source {of}: `as` must have 1 to {PATH_BYTES_MAX} bytes")))
            }
            (Some(part), Kind::Merged)
                if self.sources[..number].iter().any(|other| other.part.as_ref() == Some(part)) =>
            {
                Err(Error::invalid(format!("two sources have the part name {part}")))
            }
            _ => Ok(()),
        }
    }
}

/// Refuses the rules of a view that this build cannot compute.
pub(crate) fn check_edition(edition: Edition) -> Result<()> {
    if edition.is_retired() {
        return Err(Error::invalid(
            "the view was built by a release whose rules this one lacks: rebuild it with `trivet view rebuild`",
        ));
    }
    Ok(())
}

/// Checks the uses of a field that differs between the elements which `distinct` puts into one row.
pub(crate) fn check_field_of_elements(source: &Source, name: &str) -> Result<()> {
    if source.order_by.iter().any(|order| order.path == name) {
        return Err(Error::invalid(format!(
            "with distinct, a row holds several elements, so order_by cannot name {name}: use a field without `item`"
        )));
    }

    let in_list = format!("{}.{name}", source.for_each.as_deref().unwrap_or_default());
    let included = source.include.as_deref().unwrap_or_default();
    let overlaps = |path: &String| path_inside(path, &in_list).or(path_inside(&in_list, path)).is_some();
    if included.iter().any(|path| path == name) && included.iter().any(overlaps) {
        return Err(Error::invalid(format!(
            "with distinct, rows hold {name} as {}, which include covers already: name single fields of the elements",
            shortened(&in_list)
        )));
    }
    Ok(())
}

fn check_for_each(source: &Source) -> Result<()> {
    let Some(list) = &source.for_each else {
        if source.distinct {
            return Err(Error::invalid(
                "distinct belongs to a source with for_each: other documents count once anyway",
            ));
        }
        return Ok(());
    };
    check_path("for_each", list)?;
    if source.counter {
        return Err(Error::invalid("a counter has no list: remove for_each or counter"));
    }

    match source.order_by.iter().find(|order| source.distinct && path_inside(list, &order.path).is_some()) {
        Some(order) => Err(Error::invalid(format!(
            "with distinct, a row holds several elements, so order_by cannot name {}: use a field outside {}",
            shortened(&order.path),
            shortened(list)
        ))),
        None => Ok(()),
    }
}

fn check_computed_names(source: &Source) -> Result<()> {
    if source.fields.len() > COMPUTED_FIELDS_MAX {
        let text = format!("a source has at most {COMPUTED_FIELDS_MAX} fields, not {}", source.fields.len());
        return Err(Error::invalid(text));
    }

    for name in source.fields.keys() {
        match source.group_expression(name) {
            Some(value) => check_name("group_by", value.name())?,
            None => check_name("fields", name)?,
        }
        if source.for_each.as_ref().is_some_and(|list| path_inside(name, list).is_some()) {
            return Err(Error::invalid(format!("fields.{name} would hide the list of for_each: give it another name")));
        }
    }
    Ok(())
}
