//! Waits until the status of a link shows a result.

use std::time::Duration;

use trivet_base::runtime::{Attempts, Clock, Instant};
use trivet_base::types::{LinkAction, LinkReport, LinkRequests, LinkState};
use trivet_client::Client;

use super::find;
use crate::common::exit::{Ended, Exit, Stop};
use crate::common::global::Global;
use crate::common::text;

/// How often a waiting command reads the status.
const POLL_EVERY: Duration = Duration::from_millis(100);
/// A waiting command says why it waits after this time, and then at most this often.
const EXPLAIN_EVERY: Duration = Duration::from_secs(3);
/// A runner reports every second. After this many milliseconds without a status, it has probably ended.
const SILENT_MS: u64 = 2_500;
/// Longest timeout: a week.
const TIMEOUT_MAX: Duration = Duration::from_secs(7 * 86_400);

/// Reads the status of one link until a deadline.
pub struct LinkWatch {
    client: Client,
    name: String,
    clock: Clock,
    deadline: Instant,
}

impl LinkWatch {
    /// Connects to the cluster.
    pub async fn new(name: String, timeout: Duration, global: &Global) -> Ended<LinkWatch> {
        let clock = Clock::system();
        let deadline = clock.now() + timeout.min(TIMEOUT_MAX);
        Ok(LinkWatch { client: global.connect().await?, name, clock, deadline })
    }

    /// Reads the link with all requests so far.
    pub async fn read(&self) -> Ended<LinkReport> {
        Ok(find(&self.client, &self.name).await?)
    }

    /// Records an action.
    pub async fn request(&self, action: LinkAction) -> Ended<()> {
        Ok(self.client.admin().change_link(&self.name, action).await?)
    }

    /// Records an action, and waits until the runner has handled it.
    pub async fn perform(&self, action: LinkAction) -> Ended<LinkReport> {
        let goal = "handled the request, which stays in force";
        self.request(action).await?;
        let link = self.until(goal, |link| is_handled(link, action)).await?;
        if link.state() == LinkState::NotRunning { Err(unavailable(&link, goal)) } else { Ok(link) }
    }

    /// Requests that the link forgets its dead letters, and waits until the runner has handled that.
    pub async fn dismiss(&self) -> Ended<LinkReport> {
        self.client.admin().dismiss_dead_letters(&self.name).await?;
        let is_handled = |link: &LinkReport| link.status.handled.dismissals == link.row.requests.dismissals;
        self.until("handled the request, which stays in force", is_handled).await
    }

    /// Waits until the link has reached `goal`, also through an outage. Prints each lasting obstacle.
    pub async fn until(&self, goal: &str, is_reached: impl Fn(&LinkReport) -> bool) -> Ended<LinkReport> {
        let mut attempts = Attempts::until(&self.clock, self.deadline, POLL_EVERY);
        let mut explained = String::new();
        let mut quiet_since = self.clock.now();
        loop {
            let (stop, obstacle) = match self.read().await {
                Ok(link) if is_reached(&link) => return Ok(link),
                Ok(link) => (unavailable(&link, goal), obstacle(&link)),
                Err(stop) => {
                    let obstacle = Some(stop.message.clone());
                    (stop, obstacle)
                }
            };

            let now = self.clock.now();
            if stop.exit != Exit::Unavailable || !attempts.wait_for_next().await {
                return Err(stop);
            }

            // A brief obstacle is not worth a message, and a lasting one is printed once.
            match obstacle {
                None => quiet_since = now,
                Some(why) if why != explained && now >= quiet_since + EXPLAIN_EVERY => {
                    eprintln!("trivet: still waiting for link {}: {why}", self.name);
                    explained = why;
                    quiet_since = now;
                }
                Some(_) => {}
            }
        }
    }

    /// Waits for the end of the dead letters if the link retries all of them. Returns `link` if they outlast the timeout.
    pub async fn until_retried(&self, link: LinkReport) -> LinkReport {
        if link.status.bad_rows == 0 || is_halted(&link) {
            return link;
        }
        let letters = trivet_link::dead_letters(&self.client, link.row.id).await;
        if !letters.is_ok_and(|letters| letters.iter().all(|letter| letter.is_retried)) {
            return link;
        }

        eprintln!("trivet: still waiting for link {0}: it retries the rows in `trivet link bad {0}`", self.name);
        self.until(delivered(&link), |link| link.status.bad_rows == 0 || is_halted(link)).await.unwrap_or(link)
    }

    /// Waits until the link has passed a new snapshot, is paused or has stopped. The result depends on no clock.
    pub async fn until_delivered(&self) -> Ended<LinkReport> {
        let link = self.read().await?;
        let version = self.client.snapshot(&link.row.link.table_names().collect::<Vec<_>>()).await?;
        self.until(delivered(&link), |link| {
            let has_passed = link.status.state == LinkState::Following && link.status.keep_from >= version;
            is_halted(link) || (has_passed && has_handled_requests(link))
        })
        .await
    }
}

/// What a link has done when it has caught up.
pub fn delivered(link: &LinkReport) -> &'static str {
    if link.row.link.is_source() { "applied all changes of its source" } else { "delivered all writes" }
}

/// Whether the link does nothing until the next request of an operator.
pub fn is_halted(link: &LinkReport) -> bool {
    link.row.paused || (link.status.state == LinkState::Stopped && has_handled_requests(link))
}

/// Whether the runner has handled all requests that can change rows.
fn has_handled_requests(LinkReport { row, status, .. }: &LinkReport) -> bool {
    row.requests == LinkRequests { verifies: row.requests.verifies, ..status.handled }
}

/// Whether the runner has handled all requests of this kind, or waiting is useless.
fn is_handled(link: &LinkReport, action: LinkAction) -> bool {
    let requested = link.row.requests;
    let handled = link.status.handled;
    match action {
        _ if link.state() == LinkState::NotRunning => true,
        LinkAction::Pause => link.state() == LinkState::Paused,
        _ if link.row.paused => true,
        LinkAction::Sweep => handled.sweeps == requested.sweeps,
        LinkAction::Retry => handled.retries == requested.retries,
        _ => handled.resumes == requested.resumes,
    }
}

/// Why the link makes no progress, if its status shows that.
fn obstacle(report: &LinkReport) -> Option<String> {
    if report.status_age_ms <= SILENT_MS {
        return report.status.error.clone();
    }
    let table = report.row.link.table_names().collect::<Vec<_>>().join(", ");
    Some(match report.row.link.connections() {
        [one] => format!("start a runner whose connection {one} allows the table {table}"),
        several => format!("start a runner whose connections {} allow the table {table}", several.join(", ")),
    })
}

/// The error for a link that has not reached `goal`.
pub fn unavailable(link: &LinkReport, goal: &str) -> Stop {
    let why = obstacle(link).unwrap_or_else(|| match (link.state(), link.row.kind) {
        (LinkState::Following, Some(kind)) if kind.has_folders() => {
            "try a longer --timeout; files count only when they close, after `to.interval` (60s by default)".to_owned()
        }
        (state, _) => format!("it is {}; try a longer --timeout", state.as_str()),
    });
    Stop { exit: Exit::Unavailable, message: format!("link {} has not {goal}: {why}", link.name) }
}

/// Fails if the link is paused or has stopped.
pub fn refuse_stop(LinkReport { name, row, status, .. }: &LinkReport) -> Ended<()> {
    if row.paused {
        return Err(Stop::error(format!("link {name} is paused: run `trivet link resume {name}`")));
    }
    if status.state == LinkState::Stopped {
        return Err(Stop::error(format!("link {name} has stopped: {}", status.error.as_deref().unwrap_or_default())));
    }
    Ok(())
}

/// Fails if the link has dead letters.
pub fn refuse_dead_letters(LinkReport { name, row, status, .. }: &LinkReport) -> Ended<()> {
    if status.bad_rows == 0 {
        return Ok(());
    }
    let letters = text::count(status.bad_rows, "dead letter");
    let more = if row.link.from.topic.is_some() { ", and add --dismiss to forget them" } else { "" };
    let message = format!("link {name} has {letters}: see `trivet link bad {name}`{more}");
    Err(Stop { exit: Exit::Mismatch, message })
}
