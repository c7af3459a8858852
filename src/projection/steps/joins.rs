//! Plans the steps of the joins of one table.
//!
//! | join | steps |
//! |---|---|
//! | of the document | one stores both sides |
//! | whose matches are only added up | one adds them up, and one joins the sums to the documents |
//! | for each element of a list | one joins the elements, and one joins their results back to the documents |

use std::sync::Arc;

use trivet_base::types::{Edition, Result};

use super::matches::JoinForm;
use super::needs::NeededPaths;
use super::step::{StepInput, StepKind, ViewStep};
use crate::definition::{Definition, Kind};
use crate::elements::path_inside;
use crate::join_order::ElementJoin;
use crate::join_side::{JoinSide, SideRole};
use crate::join_totals::JoinTotals;
use crate::join_values::JoinValueReader;
use crate::key::step_prefix;
use crate::projector::Projector;
use crate::related::{Join, our_fields};
use crate::source::Source;
use crate::source_expressions::SourceExpressions;
use crate::time_zone::TimeZones;

/// Collects the steps of a view.
pub struct JoinPlanner<'a> {
    pub steps: Vec<ViewStep>,
    /// The [`Definition::source_tables`].
    pub tables: &'a [String],
    pub edition: Edition,
    pub zones: &'a Arc<TimeZones>,
    /// Whether each join with `many` gets a list, and all joins keep their order. A sample needs that.
    pub keeps_lists: bool,
    /// Whether the view records gaps, for which the joins must carry bad documents to the step of the source.
    pub keeps_bad: bool,
}

/// A table with its joins. Only a source has more than these.
#[derive(Default)]
struct JoiningTable<'a> {
    table: &'a str,
    joins: &'a [(String, Join)],
    is_counter: bool,
    for_each: Option<&'a str>,
    /// The joins that have a match for each element of `for_each`.
    beside: Vec<String>,
    expressions: SourceExpressions,
    /// The join whose matches only `for_each` reads.
    unlimited: Option<&'a str>,
}

impl JoinPlanner<'_> {
    /// Adds a step, and returns it as an input of later ones.
    pub fn add(&mut self, kind: StepKind, inputs: Vec<StepInput>, projector: Projector) -> StepInput {
        let number = self.steps.len();
        self.steps.push(ViewStep { kind, inputs, projector: projector.for_step(number) });
        StepInput::Step(number)
    }

    /// Adds the steps that join a source with other tables, and returns the input that has the result.
    pub fn add_source(&mut self, definition: &Definition, source: &Source) -> Result<StepInput> {
        let expressions = SourceExpressions::compile(definition, source, self.edition)?;
        let needs = NeededPaths::of_source(definition, source, &expressions);
        needs.check_unfetched(&source.fetches, source.include.as_deref().unwrap_or_default())?;

        let is_unlimited = !self.keeps_lists && only_feeds_for_each(definition, source, &expressions);
        let table = JoiningTable {
            table: &source.table,
            joins: &source.joins,
            is_counter: source.counter,
            for_each: source.for_each.as_deref(),
            beside: source.joins_beside_elements(),
            unlimited: source.for_each.as_deref().filter(|_| is_unlimited),
            expressions,
        };
        self.add_joins(&table, &needs)
    }

    fn add_joins(&mut self, table: &JoiningTable<'_>, needs: &NeededPaths) -> Result<StepInput> {
        let place = self.tables.iter().position(|known| known == table.table);
        let mut ours = StepInput::Table(place.expect("the list has all tables of the definition"));

        // Only the step of the source can read the pieces of an unlimited join.
        let mut joins = Vec::from_iter(table.joins);
        joins.sort_by_key(|(name, _)| table.unlimited == Some(name));
        for (name, join) in joins {
            ours = self.add_join(table, name, join, ours, needs)?;
        }
        Ok(ours)
    }

    fn add_join(
        &mut self,
        table: &JoiningTable<'_>,
        name: &str,
        join: &Join,
        ours: StepInput,
        needs: &NeededPaths,
    ) -> Result<StepInput> {
        let their_needs = needs.inside(name);
        let joined_table = JoiningTable { table: &join.table, joins: &join.joins, ..JoiningTable::default() };
        let mut theirs = self.add_joins(&joined_table, &their_needs.clone().with_join(name, join, self.edition)?)?;

        let target = ElementJoin::of(name, &table.beside, table.for_each);
        let their_values = JoinValueReader {
            name: name.to_owned(),
            on: join.on.clone(),
            is_theirs: true,
            zones: self.zones.clone(),
            ..JoinValueReader::default()
        };
        let our_values = JoinValueReader {
            is_theirs: false,
            list: target.as_ref().map(|target| target.list.clone()),
            element_joins: table.beside.iter().take_while(|earlier| *earlier != name).cloned().collect(),
            computed: table.expressions.only(join.on.iter().map(|(_, ours)| ours)),
            ..their_values.clone()
        };

        let (edition, keeps_bad) = (self.edition, self.keeps_bad);
        let side = |role: SideRole, input: StepInput, step: usize| {
            let is_theirs = matches!(role, SideRole::Matches | SideRole::ElementResults | SideRole::Totals);
            JoinSide {
                join: join.clone(),
                role,
                values: if is_theirs { their_values.clone() } else { our_values.clone() },
                is_joined: matches!(input, StepInput::Step(_)),
                reads_counters: is_theirs || table.is_counter,
                tag_prefix: step_prefix(step),
                kept: if is_theirs { their_needs.outermost() } else { needs.outermost() },
                condition: None,
                keeps_bad,
                edition,
            }
        };
        let condition =
            join.filter.as_deref().map(|text| SourceExpressions::of_condition(text, edition)).transpose()?;
        let mut their_side = JoinSide { condition, ..side(SideRole::Matches, theirs, self.steps.len()) };
        let mut form = match join.many {
            true if table.unlimited == Some(name) => JoinForm::Unlimited,
            true => JoinForm::Many,
            false => JoinForm::One,
        };

        if let Some(summands) = table.expressions.summands_of(name).filter(|_| !self.keeps_lists) {
            let totals = Projector::of_totals(JoinTotals { side: their_side, summands: summands.to_vec() });
            theirs = self.add(StepKind::Totals { name: name.to_owned() }, vec![theirs], totals);
            their_side = side(SideRole::Totals, theirs, self.steps.len());
            form = JoinForm::One;
        }

        let mut our_role = SideRole::Documents;
        if let Some(target) = target {
            let sides = [side(SideRole::Elements, ours, self.steps.len()), their_side];
            let kind = StepKind::Join { name: name.to_owned(), form, keeps_bad };
            theirs = self.add(kind, vec![ours, theirs], Projector::of_join(sides));
            their_side = side(SideRole::ElementResults, theirs, self.steps.len());
            our_role = SideRole::ListOwners;
            form = JoinForm::Elements { target, many: join.many };
        }

        let sides = [side(our_role, ours, self.steps.len()), their_side];
        let kind = StepKind::Join { name: name.to_owned(), form, keeps_bad };
        Ok(self.add(kind, vec![ours, theirs], Projector::of_join(sides)))
    }
}

/// Whether `for_each` names a join whose list nothing needs as a whole.
pub fn only_feeds_for_each(definition: &Definition, source: &Source, expressions: &SourceExpressions) -> bool {
    let Some(list) = source.for_each.as_deref() else { return false };
    let is_join = source.joins.iter().any(|(name, join)| name == list && join.many && !name.contains('.'));
    let shows_all = definition.kind != Kind::Aggregate && source.include.is_none();

    let is_read = expressions.iter().flat_map(|it| it.document_fields()).any(|name| name == list || name.is_empty());
    let joins_elements = our_fields(&source.joins).any(|path| path_inside(list, path).is_some())
        || !source.joins_beside_elements().is_empty();
    is_join && !(source.distinct || shows_all || is_read || joins_elements)
}
