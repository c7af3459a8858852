//! Turns a definition into steps: one for each join, one for all distinct counts, one for the sources as they are
//! declared, and one that sorts groups.
//!
//! The stored rows of a view follow from its plan. So a build that plans differently needs a new edition.

use std::sync::Arc;

use bytes::Bytes;
use trivet_base::types::{Edition, Result, RowPair};

use super::needs::NeededPaths;
use crate::definition::Definition;
use crate::effect::{Effect, RowChange, coalesce};
use crate::fetch::Fetcher;
use crate::filter::{ExpressionUsage, Filter};
use crate::join_side::JoinSide;
use crate::key::{CUT_KEY, step_prefix};
use crate::projector::{Projected, Projector};
use crate::related::Join;

/// Where a step gets documents.
#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub enum StepInput {
    /// The table at this position of [`Definition::source_tables`].
    Table(usize),
    /// The earlier step with this number.
    Step(usize),
}

/// What the rows of a step are.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum StepKind {
    /// Both sides of a join. The first input has the documents, and the second their matches.
    Join {
        /// The field that gets the matches.
        name: String,
        /// Whether the field is a list.
        many: bool,
    },
    /// The values that `count_distinct` counts, each with its group.
    DistinctValues,
    /// The groups of `group_by`, before they are sorted.
    Groups {
        /// The names of the values of `partition_by`, and then of `group_by`.
        labels: Vec<String>,
        /// How many of them belong to `partition_by`.
        partition_values: usize,
    },
    /// The rows that readers see.
    Visible,
}

/// A projector with its inputs. Its rows are hidden, unless it is the last step.
#[derive(Clone)]
pub struct ViewStep {
    /// What the rows of the step are.
    pub kind: StepKind,
    /// The input of each source of the projector.
    pub inputs: Vec<StepInput>,
    /// Derives the step's rows from the documents of its inputs.
    pub projector: Projector,
}

/// The steps of a view, each after those that it reads.
pub struct ViewPlan {
    /// The steps. The last one has the visible rows.
    pub steps: Vec<ViewStep>,
    /// The number of the step whose first inputs are the declared sources, with their joins.
    pub main: usize,
    tables: Vec<String>,
    edition: Edition,
}

impl ViewPlan {
    /// Plans and compiles a definition. `INVALID_REQUEST` says what is wrong with it.
    pub fn compile(definition: &Definition, edition: Edition) -> Result<ViewPlan> {
        let tables = definition.source_tables().into_iter().map(str::to_owned).collect();
        let mut plan = ViewPlan { steps: Vec::new(), main: 0, tables, edition };

        let mut inputs = Vec::new();
        for source in &definition.sources {
            let needs = NeededPaths::of_source(definition, source, edition)?;
            needs.check_unfetched(&source.fetches, source.include.as_deref().unwrap_or_default())?;
            inputs.push(plan.add_joins(&source.table, &source.joins, &needs)?);
        }

        // Fetches need no step. They are compiled only to refuse invalid ones.
        Fetcher::compile(definition)?;

        let sorted = definition.sorted_groups();
        plan.main = plan.steps.len() + usize::from(definition.counts_distinct());
        let prefix = if sorted.is_some() { step_prefix(plan.main) } else { String::new() };
        let main = Projector::of_sources(definition, edition, prefix)?;
        if definition.counts_distinct() {
            let values = main.of_distinct_values(step_prefix(plan.steps.len()));
            inputs.push(plan.add(StepKind::DistinctValues, inputs.clone(), values));
        }

        let Some(sorted) = sorted else {
            plan.add(StepKind::Visible, inputs, main);
            return Ok(plan);
        };
        let labels = definition.labels().into_iter().chain(definition.group_labels()).map(str::to_owned).collect();
        let groups = plan.add(StepKind::Groups { labels, partition_values: definition.labels().len() }, inputs, main);
        plan.add(StepKind::Visible, vec![groups], Projector::of_sources(&sorted, edition, String::new())?);
        Ok(plan)
    }

    /// Adds the steps that join a table with others, and returns the input that has the result.
    fn add_joins(&mut self, table: &str, joins: &[(String, Join)], needs: &NeededPaths) -> Result<StepInput> {
        let place = self.tables.iter().position(|known| known == table);
        let mut ours = StepInput::Table(place.expect("the list has all tables of the definition"));

        for (name, join) in joins {
            let their_needs = needs.inside(name);
            let theirs = self.add_joins(&join.table, &join.joins, &their_needs.clone().with_join(name, join)?)?;

            let side = |input: StepInput, needs: &NeededPaths| JoinSide {
                name: name.clone(),
                join: join.clone(),
                is_theirs: false,
                is_joined: matches!(input, StepInput::Step(_)),
                tag_prefix: step_prefix(self.steps.len()),
                kept: needs.outermost(),
                filter: None,
                edition: self.edition,
            };
            let compile =
                |text: &str| Filter::compile_for(text, ExpressionUsage::default(), self.edition, Arc::default());
            let filter = join.filter.as_deref().map(compile).transpose()?;
            let sides = [side(ours, needs), JoinSide { is_theirs: true, filter, ..side(theirs, &their_needs) }];

            let kind = StepKind::Join { name: name.clone(), many: join.many };
            ours = self.add(kind, vec![ours, theirs], Projector::of_join(sides));
        }
        Ok(ours)
    }

    fn add(&mut self, kind: StepKind, inputs: Vec<StepInput>, projector: Projector) -> StepInput {
        self.steps.push(ViewStep { kind, inputs, projector });
        StepInput::Step(self.steps.len() - 1)
    }

    /// The inputs in the order in which a round reads them. Those of one wave can be read at the same time. The first
    /// wave has all tables, also those that are only fetched.
    pub fn waves(&self) -> Vec<Vec<StepInput>> {
        let mut waves = vec![(0..self.tables.len()).map(StepInput::Table).collect::<Vec<_>>()];
        for (number, step) in self.steps.iter().enumerate().filter(|(_, step)| step.kind != StepKind::Visible) {
            let last = waves.iter().rposition(|wave| step.inputs.iter().any(|input| wave.contains(input)));
            let wave = last.expect("a step reads tables or earlier steps") + 1;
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
        if !definition.whole_transactions {
            return Projector::of_sources(definition, edition, String::new());
        }
        let mut plan = ViewPlan::compile(definition, edition)?;
        Ok(plan.steps.swap_remove(plan.main).projector)
    }
}
