//! Checks the expressions of a new view, and adds to its definition what the catalog must store with it.

use std::collections::BTreeSet;

use trivet_base::runtime::planted::{self, Bug};
use trivet_base::types::{self, Edition, Error};

use super::definition::{DEFINITION_BYTES_MAX, Definition};
use super::excerpt::shortened;
use super::expression::{Expression, ExpressionNames, is_calculation};
use super::source::Source;
use super::source_expressions::{SourceExpressions, compile_calculation};
use super::time_zone::{TimeZones, ZoneOffsets};

/// Maximum number of time zones in a definition. The offsets of one take up to 6 KiB.
const TIME_ZONES_MAX: usize = 8;

impl Definition {
    /// The definition that the catalog stores for a new view of this edition.
    #[doc(hidden)]
    pub fn for_edition(mut self, edition: Edition) -> types::Result<Definition> {
        // Parsing takes some formulas for the names of fields (see `Measure`), and then misses their steps.
        if self.has_formulas() {
            self.whole_transactions = Some(true);
        }
        self.on_bad_document = self.on_bad_document.in_edition(edition);
        self.check_cuts()?;
        self.with_time_zones(edition)
    }

    /// Adds the offsets of the named time zones that the definition lacks, from this build, and removes unused ones.
    pub fn with_time_zones(mut self, edition: Edition) -> types::Result<Definition> {
        let zones = self.zone_offsets(edition)?;
        self.time_zones = zones.into_iter().map(|(name, offsets)| (name, offsets.to_string())).collect();

        if self.to_json().len() > DEFINITION_BYTES_MAX {
            return Err(Error::invalid(format!(
                "as JSON with the offsets of its time zones, the definition has more than {DEFINITION_BYTES_MAX} \
                 bytes: shorten it"
            )));
        }
        Ok(self)
    }

    /// The time zones that the expressions name. The definition of an existing view contains all of them.
    pub(crate) fn zone_offsets(&self, edition: Edition) -> types::Result<TimeZones> {
        let names = self.zone_names(edition)?;
        if names.len() > TIME_ZONES_MAX {
            return Err(Error::invalid(format!(
                "a view names at most {TIME_ZONES_MAX} time zones, not {}",
                names.len()
            )));
        }

        let mut zones = TimeZones::new();
        for name in names {
            let shown = shortened(&name);
            let offsets = match self.time_zones.get(&name).filter(|_| !planted::is(Bug::ZoneFromBuild)) {
                Some(stored) => ZoneOffsets::parse(stored).ok_or_else(|| {
                    format!("the offsets of {shown} are invalid: remove time_zones from the definition")
                }),
                None => ZoneOffsets::of_this_build(&name).ok_or_else(|| {
                    format!("there is no time zone '{shown}': give date a name like 'Europe/Berlin', or an offset")
                }),
            };
            zones.insert(name, offsets.map_err(Error::invalid)?);
        }
        Ok(zones)
    }

    fn zone_names(&self, edition: Edition) -> types::Result<BTreeSet<String>> {
        let expressions = self.all_expressions(edition)?;
        Ok(expressions.iter().flat_map(Expression::zone_names).map(str::to_owned).collect())
    }

    /// Compiles the expressions of all sources and joins.
    pub(crate) fn compile_expressions(&self, edition: Edition) -> types::Result<Vec<Expression>> {
        let of_sources = self.sources.iter().map(|source| SourceExpressions::compile(self, source, edition));
        let conditions = self.related().joins.into_iter().filter_map(|join| join.filter.as_deref());

        let mut all = Vec::new();
        for expressions in of_sources.chain(conditions.map(|text| SourceExpressions::of_condition(text, edition))) {
            all.extend(expressions?.iter().cloned());
        }
        Ok(all)
    }

    /// Like [`Self::compile_expressions`], with the formulas and the calculations inside them.
    pub(crate) fn all_expressions(&self, edition: Edition) -> types::Result<Vec<Expression>> {
        let mut all = self.without_formulas()?.compile_expressions(edition)?;
        if let Some(visible) = self.after_groups()? {
            all.extend(visible.compile_expressions(edition)?);
        }
        Ok(all)
    }

    /// Refuses the first part of an expression that fails for every document, such as an unknown function or an
    /// invalid pattern.
    pub fn check_expressions(&self, edition: Edition) -> types::Result<()> {
        if let Some(mistake) = self.all_expressions(edition)?.into_iter().find_map(|expression| expression.mistake) {
            return Err(mistake);
        }

        // Other invalid calculations can be the names of fields, such as `weight(kg)`, and get a warning.
        let grouped = self.without_formulas()?;
        let calculations = grouped.aggregated_paths().into_iter().filter(|argument| is_surely_calculation(argument));
        calculations.filter_map(|argument| grouped.mistake_in_calculation(&argument)).next().map_or(Ok(()), Err)
    }

    /// Why the argument of an aggregate is no valid calculation.
    pub(crate) fn mistake_in_calculation(&self, argument: &str) -> Option<Error> {
        let mistake_in = |source: &Source| {
            let computed: Vec<String> = source.fields.keys().cloned().collect();
            let names = ExpressionNames { computed: &computed, ..ExpressionNames::default() };
            compile_calculation(source, argument, names).err()
        };
        self.sources.iter().find_map(mistake_in)
    }
}

/// Whether the argument of an aggregate calls a function with several arguments, or is SQL's `CASE`.
fn is_surely_calculation(argument: &str) -> bool {
    let has_call = argument.split('(').rev().skip(1).any(|before| before.ends_with(char::is_alphanumeric));
    let is_case = argument.split_whitespace().take(2).map(str::to_ascii_lowercase).eq(["case", "when"]);
    is_case || (is_calculation(argument) && has_call && argument.contains(','))
}
