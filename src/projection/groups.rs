//! Groups within a partition: the checks of `group_by`, and the definition that sorts the rows of the groups.
//!
//! A view with cuts adds up each group under a hidden tag, and sorts the groups in a second step. A view without cuts
//! keeps them under the tag of their partition, and writes the same visible rows at once (`group_keys`).

use trivet_base::types::{Error, Result};

use super::definition::{Definition, Function, Kind};
use super::excerpt::shortened;
use super::paths::{OrderBy, check_order_by, check_path};
use super::source::{PartitionValue, Source, last_step};

/// Maximum number of fields in `group_by`.
pub(crate) const GROUP_FIELDS_MAX: usize = 8;

impl Definition {
    /// The names of the values of `group_by` in the rows, taken from the first source.
    pub fn group_labels(&self) -> Vec<&str> {
        self.sources.iter().take(1).flat_map(|source| &source.group_by).map(|path| last_step(path)).collect()
    }

    /// Whether the view has `group_by`, but needs neither steps nor cuts. No release before feature level 6 has stored
    /// such a definition, because these set `whole_transactions` for each one with `group_by`.
    pub fn groups_in_one_step(&self) -> bool {
        !self.group_labels().is_empty() && !self.has_steps()
    }

    /// The names of all values in the row of a group.
    pub(crate) fn row_names(&self) -> Vec<&str> {
        let aggregates = self.aggregates.keys().map(String::as_str);
        self.labels().into_iter().chain(self.group_labels()).chain(aggregates).collect()
    }

    pub(crate) fn check_groups(&self) -> Result<()> {
        let fields = self.group_labels().len();
        if self.sources.iter().any(|source| source.group_by.len() != fields) {
            return Err(Error::invalid("all sources need the same number of fields in group_by"));
        }
        if fields == 0 && !self.order_by.is_empty() {
            return Err(Error::invalid(
                "order_by at the top sorts the groups of an aggregate: add group_by to its source; in a view of kind = \
                 \"rekeyed\", move order_by into the source",
            ));
        }
        if fields == 0 {
            return Ok(());
        }

        if self.kind != Kind::Aggregate {
            return Err(Error::invalid("group_by belongs to a view of kind = \"aggregate\""));
        }
        if fields > GROUP_FIELDS_MAX {
            return Err(Error::invalid(format!("group_by names at most {GROUP_FIELDS_MAX} fields, not {fields}")));
        }
        self.sources.iter().flat_map(|source| &source.group_by).try_for_each(|path| check_path("group_by", path))?;

        // The step that sorts the groups reads these names as paths, in which a dot would mean a nested field.
        let names = self.row_names();
        for (place, name) in names.iter().enumerate() {
            if name.contains('.') {
                return Err(Error::invalid(format!("with group_by, the name {name} cannot contain a dot")));
            }
            if names[..place].contains(name) {
                let text = format!("the rows would hold two values as {name}: give one another name with fields");
                return Err(Error::invalid(text));
            }
        }

        if let Some(order) = self.order_by.iter().find(|order| !names.contains(&order.path.as_str())) {
            let text = format!("order_by names {}, but the rows hold {}", shortened(&order.path), names.join(", "));
            return Err(Error::invalid(text));
        }
        check_order_by(&self.order_by)
    }

    /// With `group_by`: the re-keyed view whose documents are the rows of the groups. Its rows are the visible
    /// ones, also where one step computes them.
    pub(crate) fn sorted_groups(&self) -> Option<Definition> {
        let first = self.sources.first().filter(|source| !source.group_by.is_empty())?;

        let mut order_by = self.order_by.clone();
        let functions = self.functions().unwrap_or_default();
        for order in &mut order_by {
            let aggregate = functions.iter().find(|aggregate| aggregate.name == order.path);
            order.is_extreme = aggregate.is_some_and(|it| matches!(it.function, Function::Min(_) | Function::Max(_)));
        }

        // The values of the groups decide ties.
        for label in self.group_labels() {
            if order_by.iter().all(|order| order.path != label) {
                order_by.push(OrderBy { path: label.to_owned(), descending: false, is_extreme: false });
            }
        }

        let source = Source {
            table: first.table.clone(),
            partition_by: self.label().to_owned(),
            partition_values: self.labels().into_iter().map(|label| PartitionValue::Field(label.to_owned())).collect(),
            order_by,
            ..Source::default()
        };
        Some(Definition {
            kind: Kind::Rekeyed,
            sources: vec![source],
            aggregates: serde_json::Map::new(),
            order_by: Vec::new(),
            whole_transactions: None,
            ..self.clone()
        })
    }
}
