//! A plan under construction: its steps, and the objects as these steps would leave them.
//!
//! Each new step expects the results of the earlier ones. So the step of a view can depend on a table that the same plan
//! creates, and two steps can change one object.

use std::collections::BTreeMap;
use std::fmt::Display;

use bytes::Bytes;
use serde::de::DeserializeOwned;
use serde_json::Value;
use trivet_backup::is_leftover;
use trivet_base::types::{Level, Versioned};
use trivet_wire::proto::v1::step::Request;
use trivet_wire::proto::v1::{self, CatalogObject, ExpectedObject, ObjectKind};

use super::file::{ApplyFile, DeclaredRow, Name, is_internal};
use crate::common::exit::{Ended, Stop};

/// What a step sends to the cluster.
pub enum StepAction {
    /// A change of the catalog.
    Catalog(Box<v1::Step>),
    /// A put, if the row still has the version of `old`.
    Row { table: String, key: String, old: Option<Versioned>, value: Bytes },
    /// A read of a row that the plan could not read, and a put if it differs.
    UnreadRow(DeclaredRow),
}

pub struct ApplyStep {
    pub action: StepAction,
    /// The work or the loss that the step causes.
    pub costs: Vec<String>,
    /// Whether the step removes something, and so needs `--yes`.
    pub destroys: bool,
    /// The old and the new fields, if the step changes some that the definition of its object lacks.
    pub shown: Option<[Value; 2]>,
}

impl ApplyStep {
    /// Notes work that the step causes.
    pub fn causes(&mut self, cost: impl Into<String>) {
        self.costs.push(cost.into());
    }

    /// Notes a loss that the operator must confirm.
    pub fn loses(&mut self, loss: &str) {
        self.destroys = true;
        self.causes(loss);
    }

    /// The change of the catalog, unless the step writes a row.
    pub fn catalog_change(&self) -> Option<&v1::Step> {
        match &self.action {
            StepAction::Catalog(step) => Some(step),
            StepAction::Row { .. } | StepAction::UnreadRow(_) => None,
        }
    }

    /// The request of a change of the catalog.
    pub fn request(&self) -> Option<&Request> {
        self.catalog_change()?.request.as_ref()
    }

    /// Whether the step changes rules or roles, and so can end a refusal.
    pub fn changes_access(&self) -> bool {
        matches!(self.request(), Some(Request::ApplyRules(_) | Request::ChangeAccess(_)))
    }
}

/// The inputs of a plan besides the file and the objects.
#[derive(Clone, Copy)]
pub struct ApplyOptions {
    pub prune: bool,
    pub switches: bool,
    /// Whether the run waits for the copies of links before it creates their views.
    pub waits: bool,
    pub level: Level,
    pub now_ms: u64,
}

pub struct ApplyPlan<'a> {
    pub file: &'a ApplyFile,
    pub options: ApplyOptions,
    pub steps: Vec<ApplyStep>,
    pub warnings: Vec<String>,
    /// The differences that no step can remove. A plan with any of them does not run.
    pub obstacles: Vec<String>,
    /// The views that need no step, but do not serve by the definition in the file.
    pub pending: Vec<String>,
    objects: BTreeMap<(ObjectKind, String), CatalogObject>,
}

impl<'a> ApplyPlan<'a> {
    /// A plan without steps.
    pub fn new(file: &'a ApplyFile, objects: Vec<CatalogObject>, options: ApplyOptions) -> ApplyPlan<'a> {
        let objects = objects.into_iter().map(|object| ((object.kind(), object.name.clone()), object)).collect();
        ApplyPlan {
            file,
            options,
            steps: Vec::new(),
            warnings: Vec::new(),
            obstacles: Vec::new(),
            pending: Vec::new(),
            objects,
        }
    }

    /// An object after the steps so far.
    pub fn object(&self, kind: ObjectKind, name: &str) -> Option<&CatalogObject> {
        self.objects.get(&(kind, name.to_owned()))
    }

    /// Whether a step so far creates this table. Such a table has no id yet.
    pub fn creates_table(&self, name: &str) -> bool {
        self.object(ObjectKind::Table, name).is_some_and(|table| table.id == 0)
    }

    /// The definition of an object after the steps so far.
    pub fn read<T: DeserializeOwned>(&self, kind: ObjectKind, name: &str) -> Ended<Option<T>> {
        let read = self.object(kind, name).map(|object| serde_json::from_str(&object.definition)).transpose();
        read.map_err(|error| {
            Stop::error(format!("cannot read the {} {name} ({error}): use the nodes' release of trivet", kind.noun()))
        })
    }

    /// The names of all objects of a kind.
    pub fn names(&self, kind: ObjectKind) -> impl Iterator<Item = &String> {
        self.objects.range((kind, String::new())..).map_while(move |((own, name), _)| (*own == kind).then_some(name))
    }

    /// The objects of a kind that the plan must drop.
    pub fn pruned<T>(&self, kind: ObjectKind, declared: &BTreeMap<Name, T>) -> Vec<String> {
        let names =
            self.names(kind).filter(|name| kind != ObjectKind::View || !(is_internal(name) || is_leftover(name)));
        names.filter(|name| self.options.prune && !declared.contains_key(name.as_str())).cloned().collect()
    }

    /// The condition that an object stays as it is.
    pub fn keep(&self, kind: ObjectKind, name: &str) -> ExpectedObject {
        let CatalogObject { id, definition, .. } = self.object(kind, name).cloned().unwrap_or_default();
        ExpectedObject { kind: kind.into(), name: name.to_owned(), id, before: definition.clone(), after: definition }
    }

    /// The condition of a step that gives an object this definition, or drops it.
    pub fn change(&self, kind: ObjectKind, name: &str, after: Option<&Value>) -> ExpectedObject {
        ExpectedObject { after: after.map(Value::to_string).unwrap_or_default(), ..self.keep(kind, name) }
    }

    /// Adds a step that changes the catalog.
    pub fn add(&mut self, expected: Vec<ExpectedObject>, request: Request) -> &mut ApplyStep {
        for change in &expected {
            let key = (change.kind(), change.name.clone());
            if change.after.is_empty() {
                self.objects.remove(&key);
                continue;
            }

            let object = self.objects.entry(key).or_default();
            object.definition.clone_from(&change.after);
            if matches!(request, Request::DropTable(_)) {
                // The step drops the replacement of a view, and the list does not have the id of the view itself.
                object.id = 0;
            }
        }

        self.push(StepAction::Catalog(Box::new(v1::Step { expected, request: Some(request) })))
    }

    /// Adds a step without recording its effect on the objects.
    pub fn push(&mut self, action: StepAction) -> &mut ApplyStep {
        let index = self.steps.len();
        self.steps.push(ApplyStep { action, costs: Vec::new(), destroys: false, shown: None });
        &mut self.steps[index]
    }

    /// Notes a difference that no step can remove.
    pub fn refuse(&mut self, name: &Name, why: impl Display) {
        self.obstacles.push(self.file.at(name, why));
    }

    pub fn warn(&mut self, name: &Name, why: impl Display) {
        self.warnings.push(self.file.at(name, why));
    }

    /// The condition on a table that the object `name` needs. Notes an obstacle if there is no such table.
    pub fn need_table(&mut self, name: &Name, table: &str) -> ExpectedObject {
        if self.object(ObjectKind::View, table).is_some() || self.file.views.contains_key(table) || is_internal(table) {
            self.refuse(name, format!("{table} is a view or a table of the cluster itself: name an ordinary table"));
        } else if self.object(ObjectKind::Table, table).is_none() {
            self.refuse(name, format!("there is no table {table}: add it to the file, or correct the name"));
        }
        self.keep(ObjectKind::Table, table)
    }
}
