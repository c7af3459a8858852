//! The people, the keys of their orders, and the views.

use serde_json::{Value, json};
use trivet_base::keyspace::beside;

use super::OwnerPlan;

/// The table with an owner.
pub const ORDERS: &str = "orders";
/// The second table of the family. Only transactions write it.
pub const PAYMENTS: &str = "payments";
/// The field that is usually the owner.
pub const BUYER: &str = "buyer";
/// The other field that names a person.
pub const SELLER: &str = "seller";

/// A buyer or a seller.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Person {
    pub name: &'static str,
    /// The tag of the person's rows in a view.
    pub tag: &'static str,
}

/// Their slots lie in all quarters of a table.
pub const PEOPLE: [Person; 4] = [
    Person { name: "42", tag: "42" },
    Person { name: "Müller", tag: "M%C3%BCller" },
    Person { name: "cleo", tag: "cleo" },
    Person { name: "a}b", tag: "a%7Db" },
];

impl Person {
    /// The person as a document names them. Digits are a number.
    pub fn value(self) -> Value {
        self.name.parse::<u64>().map_or_else(|_| json!(self.name), Value::from)
    }

    /// The keys in the person's slot. The first two share a tag, so a batch can write both.
    pub fn home_keys(self) -> [String; 3] {
        let solved = beside("o-", self.name).expect("the text has no tag");
        [format!("{{{}}}a", self.tag), format!("{{{}}}b", self.tag), solved]
    }
}

/// Keys in nobody's slot. The first two share a tag, which is a name without its encoding.
pub fn foreign_keys() -> [String; 3] {
    ["{Müller}a", "{Müller}b", "imported-1"].map(str::to_owned)
}

/// The keys of all orders.
pub fn all_keys() -> impl Iterator<Item = String> {
    PEOPLE.into_iter().flat_map(Person::home_keys).chain(foreign_keys())
}

/// A view of the orders.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OrderView {
    /// The orders of each buyer.
    ByBuyer,
    /// The number of each buyer's orders, and the sum of their amounts.
    BuyerTotals,
    /// The orders of each seller.
    BySeller,
}

impl OrderView {
    /// All views.
    pub const ALL: [OrderView; 3] = [OrderView::ByBuyer, OrderView::BuyerTotals, OrderView::BySeller];

    /// The name in the catalog.
    pub fn name(self) -> &'static str {
        match self {
            OrderView::ByBuyer => "by_buyer",
            OrderView::BuyerTotals => "buyer_totals",
            OrderView::BySeller => "by_seller",
        }
    }

    /// The field by which the view is partitioned.
    pub fn field(self) -> &'static str {
        if self == OrderView::BySeller { SELLER } else { BUYER }
    }

    /// The definition, as TOML.
    pub fn definition(self, plan: &OwnerPlan) -> String {
        let (kind, rest) = match self {
            OrderView::BuyerTotals => ("aggregate", "[aggregates]\norders = 'count'\namount = 'sum(amount)'"),
            _ => ("rekeyed", "order_by = ['amount']\ninclude = ['id', 'amount']"),
        };
        let policy = if plan.has_stalls { "stop" } else { "skip" };
        format!(
            "name = '{}'\nkind = '{kind}'\nshards = {}\non_bad_document = '{policy}'\n\
             whole_transactions = false\n[[sources]]\ntable = '{ORDERS}'\npartition_by = '{}'\n{rest}\n",
            self.name(),
            plan.shards,
            self.field()
        )
    }
}
