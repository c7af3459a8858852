//! The fields that the rows of a view can have, as far as its definition shows, and the filters that they rule out.
//!
//! The shape errs on the side of a field: it rules one out only if no row can have it. The scan finds the other cases
//! in the rows that it examines.

use trivet_base::document::{JsonTypes, Predicate};
use trivet_base::types::{Comparison, Template};

use super::definition::{Definition, Kind};
use super::related::{Fetch, Join};
use super::source::Source;

/// Maximum number of fields that a refusal lists.
const LISTED_FIELDS_MAX: usize = 24;

/// The fields of a view's rows.
#[derive(Debug)]
pub struct RowShape {
    fields: Vec<ShapeField>,
}

/// A field that rows can have.
#[derive(Debug)]
struct ShapeField {
    /// The names that lead to it, without indexes. Empty for the row itself.
    steps: Vec<String>,
    content: ShapeContent,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum ShapeContent {
    /// Any value, with any fields.
    Any,
    /// A value of these types, or null.
    Typed(JsonTypes),
    /// Any value, at a place where a row may have it although the definition does not name it.
    Implied,
    /// The match of a join or a fetch, or null. Its fields have entries of their own.
    Match,
    /// The list of a join's matches, which can be empty. Their fields have entries of their own.
    Matches,
}

impl RowShape {
    /// The shape of the rows of a view with this definition.
    pub fn of(definition: &Definition) -> RowShape {
        let mut shape = RowShape { fields: Vec::new() };
        if definition.kind == Kind::Aggregate {
            shape.add_totals(definition);
        }
        for source in &definition.sources {
            match definition.kind {
                Kind::Aggregate => shape.add_fetches(&[], &source.fetches),
                Kind::Rekeyed | Kind::Merged => shape.add_documents(source),
            }
        }
        shape
    }

    /// Why a test cannot work in the view `name`, if the definition shows that.
    pub fn refusal(&self, name: &str, test: &Predicate<'_>) -> Option<String> {
        let path = &test.written.path;
        let steps = &test.steps;
        if !self.fields.iter().any(|field| field.allows(steps)) {
            let fields = self.listed_fields();
            return Some(format!(
                "the rows of {name} have no field {path}, only {fields}: name one of these, or add the field to the view"
            ));
        }

        if !test.tests_presence() {
            let mut exact = self.fields.iter().filter(|field| field.steps == *steps);
            let held = exact.try_fold(JsonTypes::default(), |held, field| match field.content {
                ShapeContent::Typed(types) => Some(held | types),
                _ => None,
            });
            return held
                .and_then(|held| held.mismatch(test.operands_unlike(held), path, &format!("the rows of {name}")));
        }

        let is_absent = test.written.comparison == Comparison::Absent;
        self.has_at(steps, ShapeContent::Matches).then(|| {
            let word = if is_absent { "absent" } else { "present" };
            format!(
                "{path} is an empty list in the rows of {name} without a match, which counts as present: write \
                 `{path}.0 {word}`"
            )
        })
    }

    fn has_at(&self, steps: &[String], content: ShapeContent) -> bool {
        self.fields.iter().any(|field| field.content == content && field.is_at(steps))
    }

    /// The paths that the definition names, each once.
    fn listed_fields(&self) -> String {
        let is_listed = |field: &&ShapeField| matches!(field.content, ShapeContent::Any | ShapeContent::Typed(_));
        let mut paths: Vec<String> = Vec::new();
        for field in self.fields.iter().filter(is_listed) {
            let path = field.steps.iter().map(|step| step.replace('.', r"\.")).collect::<Vec<_>>().join(".");
            if !paths.contains(&path) {
                paths.push(path);
            }
        }

        let others = paths.len().saturating_sub(LISTED_FIELDS_MAX);
        paths.truncate(LISTED_FIELDS_MAX);
        paths.extend((others > 0).then(|| format!("and {others} more")));
        paths.join(", ")
    }

    fn add(&mut self, steps: Vec<String>, content: ShapeContent) {
        self.fields.push(ShapeField { steps, content });
    }

    fn add_totals(&mut self, definition: &Definition) {
        for label in definition.labels() {
            self.add(vec![label.to_owned()], ShapeContent::Typed(JsonTypes::TEXT));
        }
        for label in definition.group_labels() {
            self.add(vec![label.to_owned()], ShapeContent::Any);
        }
        for (name, function) in &definition.aggregates {
            let is_number = function.as_str().is_some_and(gives_number);
            let content = if is_number { ShapeContent::Typed(JsonTypes::NUMBER) } else { ShapeContent::Any };
            self.add(vec![name.clone()], content);
        }
    }

    fn add_documents(&mut self, source: &Source) {
        let part: Vec<String> = source.part.iter().cloned().collect();
        self.add_included(&part, source.include.as_deref());

        let first = self.fields.len();
        self.add_joins(&part, &source.joins);
        self.add_fetches(&part, &source.fetches);
        let Some(list) = source.for_each.as_deref().map(|list| extended(&part, list)) else { return };

        // One element can take the place of the list.
        self.imply_since(first, |field| field.content == ShapeContent::Matches && field.steps == list);

        // With `distinct`, the computed fields and the matches of an element lie in that element.
        if source.distinct && source.include.is_some() {
            let first = self.fields.len();
            source.fields.keys().for_each(|name| self.add(extended(&list, name), ShapeContent::Any));
            self.add_joins(&list, &source.joins);
            self.imply_since(first, |field| field.content == ShapeContent::Any);
        }
    }

    /// Makes some of the fields from the place `first` on [`ShapeContent::Implied`].
    fn imply_since(&mut self, first: usize, is_implied: impl Fn(&ShapeField) -> bool) {
        for field in self.fields[first..].iter_mut().filter(|field| is_implied(field)) {
            field.content = ShapeContent::Implied;
        }
    }

    fn add_included(&mut self, outer: &[String], include: Option<&[String]>) {
        match include {
            None => self.add(outer.to_vec(), ShapeContent::Any),
            Some(paths) => paths.iter().for_each(|path| self.add(extended(outer, path), ShapeContent::Any)),
        }
    }

    fn add_joins(&mut self, outer: &[String], joins: &[(String, Join)]) {
        for (name, join) in joins {
            let steps = extended(outer, name);
            self.add(steps.clone(), if join.many { ShapeContent::Matches } else { ShapeContent::Match });
            self.add_included(&steps, join.include.as_deref());
            self.add_joins(&steps, &join.joins);
            self.add_fetches(&steps, &join.fetches);
        }
    }

    fn add_fetches(&mut self, outer: &[String], fetches: &[(String, Fetch)]) {
        for (name, fetch) in fetches {
            self.add_fetch(extended(outer, name), fetch);

            // If a path of the key leads into a list, the elements of that list get the field.
            let first = self.fields.len();
            let template = fetch.template().ok().filter(|_| !name.contains('.'));
            for path in template.iter().flat_map(Template::fields) {
                for (dot, _) in path.match_indices('.') {
                    self.add_fetch(extended(&extended(outer, &path[..dot]), name), fetch);
                }
            }
            self.imply_since(first, |field| field.content == ShapeContent::Any);
        }
    }

    fn add_fetch(&mut self, steps: Vec<String>, fetch: &Fetch) {
        self.add(steps.clone(), ShapeContent::Match);
        self.add_included(&steps, Some(&fetch.include));
        self.add_fetches(&steps, &fetch.fetches);
    }
}

impl ShapeField {
    /// Whether the path of a filter leads to this field, through it, or to an object around it.
    fn allows(&self, steps: &[String]) -> bool {
        let is_open = !matches!(self.content, ShapeContent::Match | ShapeContent::Matches);
        self.follow(steps).is_some_and(|(_, beyond)| is_open || beyond.iter().all(|step| is_index(step)))
    }

    fn is_at(&self, steps: &[String]) -> bool {
        self.follow(steps).is_some_and(|(missing, beyond)| missing.is_empty() && beyond.is_empty())
    }

    /// Follows the field's path and that of a filter until one ends, and returns the rests of both. `None` if they part.
    fn follow<'s>(&self, mut steps: &'s [String]) -> Option<(&[String], &'s [String])> {
        let mut own = &self.steps[..];
        while let (Some(name), Some(step)) = (own.first(), steps.first()) {
            if name == step {
                own = &own[1..];
            } else if !is_index(step) || own.len() == self.steps.len() {
                return None;
            }
            steps = &steps[1..];
        }
        Some((own, steps))
    }
}

fn is_index(step: &str) -> bool {
    step.bytes().all(|byte| byte.is_ascii_digit())
}

/// The steps of a definition's path inside a field.
fn extended(outer: &[String], path: &str) -> Vec<String> {
    outer.iter().cloned().chain(path.split('.').map(str::to_owned)).collect()
}

/// Whether an aggregate is one count, sum or average. A formula around these can have any type.
fn gives_number(function: &str) -> bool {
    let Some((name, argument)) = function.trim().strip_suffix(')').and_then(|call| call.split_once('(')) else {
        return function.trim() == "count";
    };
    matches!(name.trim(), "count" | "count_distinct" | "sum" | "avg") && !argument.contains(')')
}

#[cfg(test)]
mod tests {
    use trivet_base::document::RowFilter;

    use super::*;

    const ORDERS: &str = r#"kind = "rekeyed"
        [[sources]]
        table = "orders"
        partition_by = "user"
        order_by = ["status"]
        include = ["id", "user", "to.city", "items", "payment", "lines"]
        join.payment = { table = "payments", on = { order = "id" } }
        fetch.customer = { table = "users", key = "{user}", include = ["name"] }
        [sources.join.lines]
        table = "lines"
        on = { order = "id" }
        many = true
        include = ["sku"]
        fetch.product = { table = "products", key = "{sku}", include = ["title"] }"#;
    const TOTALS: &str = r#"kind = "aggregate"
        aggregates = { orders = "count", spent = "sum(total)", last = "max(at)" }
        sources = [{ table = "orders", partition_by = "user.id", group_by = ["day"] }]"#;
    const PARTS: &str = r#"kind = "merged"
        sources = [{ table = "a", partition_by = "id", as = "base" }, { table = "b", partition_by = "id", as = "stock", include = ["n"] }]"#;

    fn shape(definition: &str) -> RowShape {
        RowShape::of(&Definition::parse(&format!("name = 'v'\n{definition}")).expect("a definition"))
    }

    fn refusal(shape: &RowShape, test: &str) -> Option<String> {
        let tests = [test.parse().expect("a test")];
        shape.refusal("v", &RowFilter::new(&tests, |_| None).expect("a filter").tests()[0])
    }

    #[test]
    fn a_filter_that_the_definition_rules_out_is_refused() {
        for (definition, test, expected) in [
            (ORDERS, "status != paid", "the rows of v have no field status, only id, user, to.city, items,"),
            (ORDERS, "to.zip absent", "no field to.zip"),
            (ORDERS, "customer.mail = a", "no field customer.mail"),
            (ORDERS, "0 present", "no field 0"),
            (ORDERS, "lines absent", "write `lines.0 absent`"),
            (TOTALS, "total > 1", "no field total, only id, day, orders, spent, last:"),
            (TOTALS, "orders = many", "orders holds numbers in the rows of v, but is compared with a text"),
            (TOTALS, "spent in 1,a", "spent holds numbers"),
            (TOTALS, "id = true", "id holds texts"),
            (PARTS, "n > 0", "no field n, only base, stock.n:"),
            (PARTS, "stock.m > 0", "no field stock.m"),
        ] {
            let cause = refusal(&shape(definition), test);
            assert!(cause.as_ref().is_some_and(|cause| cause.contains(expected)), "{test}: {cause:?}");
        }
    }

    #[test]
    fn a_filter_that_a_row_could_answer_is_accepted() {
        let whole = r#"kind = "rekeyed"
            sources = [{ table = "orders", partition_by = "user" }]"#;
        let elements = r#"kind = "rekeyed"
            [[sources]]
            table = "orders"
            for_each = "items"
            distinct = true
            partition_by = "items.shop"
            fields.net = "item.price - 1"
            include = ["items.sku", "net", "product"]
            join.product = { table = "products", on = { id = "sku" } }"#;
        let titles = r#"kind = "rekeyed"
            [[sources]]
            table = "orders"
            partition_by = "user"
            include = ["items.sku"]
            fetch.product = { table = "products", key = "{items.sku}", include = ["title"] }"#;
        for (definition, tests) in [
            (titles, &["items.product.title = a", "items.product absent"][..]),
            (ORDERS, &["to present", "to.city.x = 1", "to.0.city = a", "items.0.id = 1", "payment.any > 1"][..]),
            (ORDERS, &["lines.0 absent", "lines.product.title = a", "customer.name = a", "customer absent"]),
            (TOTALS, &["orders = \"1\"", "id = 42"]),
            (TOTALS, &["orders > 1", "spent = null", "last > a", "last > 1", "day = 1", "id = a", "id absent"]),
            (PARTS, &["base.any = 1", "stock absent", "stock.n > 1"]),
            (elements, &["items.net > 1", "items.0.product.title = a", "product absent"]),
            (whole, &["any.thing = 1"]),
        ] {
            let shape = shape(definition);
            tests.iter().for_each(|test| assert_eq!(refusal(&shape, test), None, "{test}"));
        }
        assert!(!gives_number("sum(a) > 1 ? 'many' : max(b)") && !gives_number("count > 1"));
    }
}
