//! The waits of `apply --wait`: for the copies of links, and for views.
//!
//! A link copies each table in the order of its keys. A view without cuts would show that half-done copy, so a run
//! creates a view only when the links of its tables have caught up.

use std::time::Duration;

use trivet_base::runtime::{Clock, Instant};
use trivet_base::types::Link;
use trivet_client::Client;
use trivet_wire::proto::v1::step::Request;

use super::file::ApplyFile;
use super::pending;
use super::plan::ApplyStep;
use crate::common::exit::{Ended, Exit, Stop};
use crate::common::global::Global;
use crate::link::wait_for_copy;

/// Longest wait: a week.
const WAIT_MAX: Duration = Duration::from_secs(7 * 86_400);

/// Waits for the objects of a file. All waits of a run share one deadline.
pub struct Waiting<'a> {
    file: &'a ApplyFile,
    clock: Clock,
    deadline: Instant,
    /// The links that have caught up. The steps of links precede all waits.
    caught_up: Vec<&'a str>,
}

impl<'a> Waiting<'a> {
    /// Begins the time limit.
    pub fn new(file: &'a ApplyFile, limit: Duration) -> Waiting<'a> {
        let clock = Clock::system();
        let deadline = clock.now() + limit.min(WAIT_MAX);
        Waiting { file, clock, deadline, caught_up: Vec::new() }
    }

    /// If a step creates a view, waits for the file's links that feed its tables.
    pub async fn before(&mut self, step: &ApplyStep, global: &Global) -> Ended<()> {
        let tables = tables_of_new_view(step);
        self.for_links(|link| link.table_names().any(|table| tables.contains(&table)), global).await
    }

    /// Waits until all links of the file have filled their tables, and all its views serve.
    pub async fn finish(&mut self, client: &Client, global: &Global) -> Ended<()> {
        self.for_links(|_| true, global).await?;

        let admin = client.admin();
        let troubles = pending::wait_until(self.file, &admin.objects().await?.objects, &admin, self.deadline).await;
        if troubles.is_empty() {
            return Ok(());
        }
        let exit = if self.clock.now() < self.deadline { Exit::Error } else { Exit::Unavailable };
        Err(Stop { exit, message: troubles.join("\n") })
    }

    async fn for_links(&mut self, is_needed: impl Fn(&Link) -> bool, global: &Global) -> Ended<()> {
        for (name, link) in &self.file.links {
            let name = name.get_ref().as_str();
            if link.is_source() && is_needed(link) && !self.caught_up.contains(&name) {
                wait_for_copy(name, self.deadline.saturating_duration_since(self.clock.now()), global).await?;
                self.caught_up.push(name);
            }
        }
        Ok(())
    }
}

/// The tables that a step expects, if it creates a view.
fn tables_of_new_view(step: &ApplyStep) -> Vec<&str> {
    let change = step.catalog_change().filter(|change| matches!(change.request, Some(Request::CreateView(_))));
    change.iter().flat_map(|change| change.expected.iter().skip(1)).map(|table| table.name.as_str()).collect()
}
