//! Creates the tables and views that an application needs at its start, unless they exist.

use std::fmt::Display;
use std::time::Duration;

use trivet_base::runtime::{Attempts, Backoff};
use trivet_base::types::{Error, Partitioning, Reason, Result, TableDescriptor};
use trivet_wire::admin::{HISTORY_MS_DEFAULT, NewTable, NewView, ViewDetails, ViewState};

use crate::Admin;
use crate::options::TIMEOUT_MAX;
use crate::table::edits::millis;

/// First and longest pause between two requests for the state of a view.
const PAUSE_FIRST: Duration = Duration::from_millis(20);
const PAUSE_LONGEST: Duration = Duration::from_millis(500);
/// Maximum number of attempts of a creation whose outcome stays unknown.
const CREATIONS_MAX: usize = 3;

impl Admin {
    /// Like [`Admin::create_table_with_ttl`], but accepts an existing table with the same definition. The kind and the
    /// default time to live always count, and the replicas and the history if they are not the defaults.
    ///
    /// Errors: `TABLE_EXISTS` if the existing table differs.
    pub async fn ensure_table(&self, table: NewTable, ttl: Option<Duration>) -> Result<()> {
        match create_until_determined(|| self.create_table_with_ttl(table.clone(), ttl)).await {
            Err(error) if error.reason == Reason::TableExists => {
                let found = self.table(&table.name).await?.table;
                check_kind(&found, &table.partitioning, ttl.map(millis))?;

                let history_ms = Some(table.history_ms).filter(|ms| *ms != HISTORY_MS_DEFAULT);
                let read_replicas = Some(table.read_replicas).filter(|count| *count > 0);
                check_settings(&found, table.replication, history_ms)?;
                check_setting(&found, "read_replicas", found.read_replicas, read_replicas)
            }
            created => created.map(drop),
        }
    }

    /// Like [`Admin::create_view`], but accepts an existing view with the same definition, unless [`NewView::replace`]
    /// is set. Returns and logs the node's warnings about a new view.
    ///
    /// Errors: `TABLE_EXISTS` if the existing view has another definition, or differs in a setting that `view` names.
    pub async fn ensure_view(&self, view: NewView) -> Result<Vec<String>> {
        let create = || self.create_view(view.clone());
        let created = if view.replace { create().await } else { create_until_determined(create).await };

        match created {
            Err(error) if error.reason == Reason::TableExists && !view.replace => {
                let (found, difference) = self.compare_view("", &view.definition).await?;
                if let Some(difference) = difference {
                    return Err(Error::new(Reason::TableExists, difference));
                }
                check_settings(&found.table.table, view.replication, view.history_ms).map(|()| Vec::new())
            }
            created => Ok(logged(created?.warnings())),
        }
    }

    /// Waits until the view with this name is ready. While it is being replaced, waits for the new view.
    ///
    /// Errors: those of [`Admin::view`]; `VIEW_BEHIND` if the view is not ready after `wait`.
    pub async fn wait_for_view(&self, name: &str, wait: Duration) -> Result<ViewDetails> {
        let pauses = Backoff::new(PAUSE_FIRST, PAUSE_LONGEST);
        let mut attempts = Attempts::within(&self.core.clock, wait.min(TIMEOUT_MAX), pauses);
        loop {
            // In the other order, the old view could be returned just after its replacement.
            let is_being_replaced =
                self.views().await?.iter().any(|view| view.table.table.name.strip_suffix(".next") == Some(name));
            let view = self.view(name).await?;
            if view.state == ViewState::Ready && !is_being_replaced {
                return Ok(view);
            }

            if !attempts.wait_for_next().await {
                let text = format!("the view {name} exists, but is not ready: see `trivet view describe {name}`");
                return Err(Error::new(Reason::ViewBehind, text));
            }
        }
    }
}

/// Repeats a creation whose outcome is unknown. If it has taken effect, the repeat fails with `TABLE_EXISTS`.
async fn create_until_determined<T, F: Future<Output = Result<T>>>(create: impl Fn() -> F) -> Result<T> {
    for _ in 1..CREATIONS_MAX {
        match create().await {
            Err(error) if error.reason == Reason::ResultUndetermined => {}
            result => return result,
        }
    }
    create().await
}

fn logged(warnings: Vec<String>) -> Vec<String> {
    for warning in &warnings {
        tracing::warn!("{warning}");
    }
    warnings
}

/// Fails if an existing table has another kind or default time to live than the desired one.
fn check_kind(found: &TableDescriptor, partitioning: &Partitioning, ttl_ms: Option<u64>) -> Result<()> {
    let actual = match found.view {
        Some(_) => "a view".to_owned(),
        None if found.partitioning == *partitioning && found.default_ttl_ms == ttl_ms => return Ok(()),
        None => describe(&found.partitioning, found.default_ttl_ms),
    };
    let desired = describe(partitioning, ttl_ms);
    let text = format!("{} exists as {actual}, not as {desired}: alter or drop it, or use another name", found.name);
    Err(Error::new(Reason::TableExists, text))
}

/// Checks the settings that both tables and views have.
fn check_settings(found: &TableDescriptor, replication: Option<u32>, history_ms: Option<u64>) -> Result<()> {
    check_setting(found, "replication", found.desired_replication.unwrap_or(found.replication), replication)?;
    check_setting(found, "history_ms", found.history_ms, history_ms)
}

/// Fails if the caller names a setting, and an existing table or view has another value.
fn check_setting<T: Display + PartialEq>(
    found: &TableDescriptor,
    name: &str,
    actual: T,
    desired: Option<T>,
) -> Result<()> {
    let Some(desired) = desired.filter(|desired| *desired != actual) else { return Ok(()) };
    let text =
        format!("{} exists, but its {name} is {actual}, not {desired}: alter it, or use another name", found.name);
    Err(Error::new(Reason::TableExists, text))
}

fn describe(partitioning: &Partitioning, ttl_ms: Option<u64>) -> String {
    let kind = match partitioning {
        Partitioning::Hash => "a hash table".to_owned(),
        Partitioning::Range { group_delimiter: None } => "a range table".to_owned(),
        Partitioning::Range { group_delimiter: Some(delimiter) } => format!("a range table grouped by {delimiter:?}"),
    };
    match ttl_ms {
        Some(ttl_ms) => format!("{kind} with a default time to live of {:?}", Duration::from_millis(ttl_ms)),
        None => format!("{kind} without a default time to live"),
    }
}
