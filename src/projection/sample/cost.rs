//! Describes the steps of a view, and estimates the versions that a changed row makes each replica write.
//!
//! The estimates are for one row and group per document, and leave out the members of `min` and `max`.

use trivet_base::text::count;
use trivet_base::types::{Edition, Result};

use crate::definition::{Definition, Kind};
use crate::steps::{JoinForm, StepInput, StepKind, ViewPlan, ViewStep};

/// The work of maintaining a view.
#[derive(Debug, serde::Serialize)]
#[non_exhaustive]
pub struct ViewCost {
    /// What each step does, in a few words.
    pub steps: Vec<String>,
    /// One entry for each table.
    pub changes: Vec<ChangeCost>,
}

/// The versions that a changed row of one table causes.
#[derive(Debug, Default, serde::Serialize)]
#[non_exhaustive]
pub struct ChangeCost {
    /// The name of a source, or of a joined or fetched table.
    pub table: String,
    /// The versions for the row itself.
    pub versions: u64,
    /// The further versions for each document that joins the row.
    pub versions_per_match: u64,
}

impl ViewCost {
    /// Estimates the cost from the view's steps alone, without reading a document.
    pub fn of(definition: &Definition, edition: Edition) -> Result<ViewCost> {
        let plan = ViewPlan::compile(definition, edition)?;
        let describe = |step: &ViewStep| match &step.kind {
            StepKind::Join { name, form: JoinForm::Elements { .. }, .. } => format!("add {name} to the elements"),
            StepKind::Join { name, .. } => format!("join {name}"),
            StepKind::Totals { name } => format!("add up the matches of {name}"),
            StepKind::DistinctValues => "collect distinct values".to_owned(),
            StepKind::Groups { .. } => "add up groups".to_owned(),
            StepKind::Visible => "store the rows".to_owned(),
        };

        let mut changes = Vec::new();
        for (place, table) in definition.source_tables().into_iter().enumerate() {
            let mut cost = ChangeCost { table: table.to_owned(), ..ChangeCost::default() };
            cost.add_readers(&plan, StepInput::Table(place), false);
            changes.push(cost);
        }
        Ok(ViewCost { steps: plan.steps.iter().map(describe).collect(), changes })
    }
}

impl ChangeCost {
    /// Adds the versions of all steps that a changed document of this input reaches.
    fn add_readers(&mut self, plan: &ViewPlan, input: StepInput, is_per_match: bool) {
        for (number, step) in plan.steps.iter().enumerate() {
            for (side, _) in step.inputs.iter().enumerate().filter(|(_, read)| **read == input) {
                // A group has a hidden row too, and a sorted group leaves its former place.
                let versions = if step.projector.kind() != Kind::Rekeyed || number > plan.main { 2 } else { 1 };
                let sum = if is_per_match { &mut self.versions_per_match } else { &mut self.versions };
                *sum += versions;

                let is_match = side == 1 && matches!(step.kind, StepKind::Join { .. });
                self.add_readers(plan, StepInput::Step(number), is_per_match || is_match);
            }
        }
    }

    /// The estimate as a sentence.
    pub fn summary(&self) -> String {
        let own = count(self.versions, "version");
        let written = match (self.versions, self.versions_per_match) {
            (0, _) => "no row of the view".to_owned(),
            (_, 0) => format!("about {own}"),
            (_, further) => format!("about {own}, and {further} for each document that joins it"),
        };
        format!("a changed row of {} writes {written}", self.table)
    }
}
