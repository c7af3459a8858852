//! What the actors have done and seen. Times are microseconds since the run began.

use std::collections::BTreeMap;
use std::time::Duration;

use serde_json::Value;
use trivet_base::types::{Action, ReadLevel, Timestamp};

use super::schema::{OrderView, Person};
use crate::views::Fate;

/// The record of one run.
#[derive(Default)]
pub struct Journal {
    /// The views that have been created.
    pub views: Vec<OrderView>,
    /// The calls for each order, by its key.
    pub orders: BTreeMap<String, OrderCalls>,
    /// The version of the write that was acknowledged last.
    pub token: Option<Timestamp>,
    /// All answers of views.
    pub answers: Vec<PartitionAnswer>,
}

/// The calls for one order.
#[derive(Default)]
pub struct OrderCalls {
    pub writes: Vec<OrderWrite>,
    pub reads: Vec<OrderRead>,
    /// The buyer that the last put or patch has named.
    pub buyer: Option<Person>,
}

/// One operation of a write.
#[derive(Debug)]
pub struct OrderWrite {
    pub sent: u64,
    pub action: Action,
    pub fate: Fate,
}

/// A linearizable read of the table.
#[derive(Debug)]
pub struct OrderRead {
    pub answered: u64,
    /// The version of the order, or that of its shard if the order was absent.
    pub version: Timestamp,
    pub was_absent: bool,
}

/// The rows of one person in a view.
#[derive(Debug)]
pub struct PartitionAnswer {
    pub view: OrderView,
    pub person: Person,
    pub level: ReadLevel,
    pub sent: u64,
    pub answered: u64,
    /// The age that the answer has stated.
    pub age: Option<Duration>,
    pub rows: Vec<Value>,
}
