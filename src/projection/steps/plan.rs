//! Turns a definition into steps: those of the `joins`, one for all distinct counts, one for the sources as they are
//! declared, and one that sorts groups and computes formulas.
//!
//! The stored rows of a view follow from its plan. So a build that plans differently must rebuild the views.

use std::sync::Arc;

use bytes::Bytes;
use trivet_base::types::{Edition, Result, RowPair};

use super::joins::JoinPlanner;
use super::step::{StepInput, StepKind, ViewStep};
use crate::definition::Definition;
use crate::effect::{Effect, RowChange, coalesce};
use crate::fetch::Fetcher;
use crate::key::{CUT_KEY, step_prefix};
use crate::projector::{Projected, Projector};

/// The steps of a view, each after those that it reads.
pub struct ViewPlan {
    /// The steps. The last one has the visible rows.
    pub steps: Vec<ViewStep>,
    /// The number of the step whose first inputs are the declared sources, with their joins.
    pub main: usize,
    table_count: usize,
}

impl ViewPlan {
    /// Plans and compiles a definition. `INVALID_REQUEST` says what is wrong with it.
    pub fn compile(definition: &Definition, edition: Edition) -> Result<ViewPlan> {
        ViewPlan::with_lists(definition, edition, false)
    }

    /// Like [`Self::compile`]. With `keeps_lists`, each join with `many` gets a list, and the joins keep their order.
    pub(crate) fn with_lists(definition: &Definition, edition: Edition, keeps_lists: bool) -> Result<ViewPlan> {
        let tables: Vec<String> = definition.source_tables().into_iter().map(str::to_owned).collect();
        let zones = &Arc::new(definition.zone_offsets(edition)?);
        let grouped = definition.without_formulas()?;
        let visible = definition.after_groups()?;

        let mut planner = JoinPlanner {
            steps: Vec::new(),
            tables: &tables,
            edition,
            zones,
            keeps_lists,
            keeps_bad: definition.records_gaps(edition),
        };
        let inputs = grouped.sources.iter().map(|source| planner.add_source(&grouped, source));
        let mut inputs = inputs.collect::<Result<Vec<_>>>()?;

        // Fetches need no step. They are compiled only to refuse invalid ones.
        Fetcher::compile(definition, edition)?;

        let main = planner.steps.len() + usize::from(grouped.counts_distinct());
        let prefix = if visible.is_some() { step_prefix(main) } else { String::new() };
        let projector = Projector::of_sources(&grouped, edition, zones, prefix)?;
        if grouped.counts_distinct() {
            let values = projector.of_distinct_values(step_prefix(planner.steps.len()));
            inputs.push(planner.add(StepKind::DistinctValues, inputs.clone(), values));
        }

        if let Some(visible) = visible {
            let labels = definition.labels().into_iter().chain(definition.group_labels()).map(str::to_owned).collect();
            let partition_values = definition.labels().len();
            let kind = StepKind::Groups { labels, partition_values, counts_numbers: edition.gives_sql_results() };
            let groups = planner.add(kind, inputs, projector);
            planner.add(
                StepKind::Visible,
                vec![groups],
                Projector::of_sources(&visible, edition, zones, String::new())?.after_groups(),
            );
        } else {
            planner.add(StepKind::Visible, inputs, projector);
        }
        Ok(ViewPlan { steps: planner.steps, main, table_count: tables.len() })
    }

    /// The inputs in the order in which a round reads them. Those of one wave can be read at the same time. The first
    /// wave has all tables, also those that are only fetched.
    pub fn waves(&self) -> Vec<Vec<StepInput>> {
        let mut waves = vec![(0..self.table_count).map(StepInput::Table).collect::<Vec<_>>()];
        for (number, step) in self.steps.iter().enumerate().filter(|(_, step)| step.kind != StepKind::Visible) {
            let last = waves.iter().rposition(|wave| step.inputs.iter().any(|input| wave.contains(input)));
            let wave = last.unwrap_or_default() + 1;
            if wave == waves.len() {
                waves.push(Vec::new());
            }
            waves[wave].push(StepInput::Step(number));
        }
        waves
    }

    /// Whether a step reads this input.
    pub fn reads(&self, input: StepInput) -> bool {
        self.steps.iter().any(|step| step.inputs.contains(&input))
    }

    /// The effects of a changed document on all steps that read its input.
    pub fn effects(&self, input: StepInput, document: &RowPair) -> Projected {
        let mut all = Projected::default();
        for step in &self.steps {
            for (source, _) in step.inputs.iter().enumerate().filter(|(_, read)| **read == input) {
                let one =
                    step.projector.effects(source, &document.key, document.old.as_deref(), document.new.as_deref());
                all.effects.extend(one.effects);
                all.bad = all.bad.or(one.bad);
            }
        }
        all
    }

    /// The effect that deletes a stored row. `None` for the row of the cuts, which must stay.
    pub fn deletion_of(key: &Bytes) -> Option<Effect> {
        let close = key.iter().position(|&byte| byte == b'}').filter(|&close| close > 1 && key != CUT_KEY)?;
        Some(Effect { tag: key.slice(1..close), change: RowChange::Delete { rest: key.slice(close + 1..) } })
    }

    /// Folds the effects of one round. A document whose join value changes gives a deletion and a put of the same row,
    /// in any order, and the put must win.
    pub fn fold(mut effects: Vec<Effect>) -> Vec<Effect> {
        effects.sort_by_key(|effect| !matches!(effect.change, RowChange::Delete { .. }));
        coalesce(effects)
    }
}

impl Projector {
    /// Compiles a definition. If it has joins, the projector takes the joined documents.
    pub fn compile(definition: &Definition, edition: Edition) -> Result<Projector> {
        if !definition.demands_cuts() && !definition.has_formulas() {
            let zones = Arc::new(definition.zone_offsets(edition)?);
            return Ok(Projector::of_sources(definition, edition, &zones, String::new())?.for_step(0));
        }
        let mut plan = ViewPlan::compile(definition, edition)?;
        Ok(plan.steps.swap_remove(plan.main).projector)
    }
}
