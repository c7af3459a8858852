//! The operator, who gives the commands of `trivet link` and waits for their results.

use std::convert::Infallible;
use std::time::Duration;

use trivet_base::runtime::sleep;
use trivet_base::types::{LinkAction, LinkReport, LinkState, Result, Verification};
use trivet_client::Client;

use super::databases::Shared;
use super::{ECHO, FED, LINK, LinkPlan, definition, judge};
use crate::entropy::Random;
use crate::run::Report;

/// Pause between two attempts.
const AGAIN: Duration = Duration::from_millis(300);
/// Maximum pause between two commands.
const BETWEEN_MAX: Duration = Duration::from_secs(3);

/// Gives commands. All of them wait without a limit.
#[derive(Clone)]
pub struct Operator {
    pub client: Client,
    pub report: Report,
    /// Whether the second table exists.
    pub has_echo: bool,
}

impl Operator {
    /// Repeats a call until it succeeds.
    pub async fn insist<T, F: Future<Output = Result<T>>>(&self, call: impl Fn() -> F) -> T {
        loop {
            match call().await {
                Ok(answer) => return answer,
                Err(error) => self.report.event(format_args!("the operator repeats a call: {error}")),
            }
            sleep(AGAIN).await;
        }
    }

    /// Waits until the link meets a condition. No fault of a run may stop the link.
    pub async fn until(&self, condition: impl Fn(&LinkReport) -> bool) -> LinkReport {
        let admin = self.client.admin();
        loop {
            if let Some(link) = self.insist(|| admin.links()).await.pop() {
                self.report.event(format_args!("the link has {:?}", link.status));
                if link.status.state == LinkState::Stopped {
                    self.report.violation(format!("the link has stopped: {:?}", link.status.error));
                }
                if condition(&link) {
                    return link;
                }
            }
            sleep(AGAIN).await;
        }
    }

    /// Requests an action, and returns the link with that request.
    pub async fn request(&self, action: LinkAction) -> LinkReport {
        self.report.event(format_args!("the operator requests {action:?}"));
        let admin = self.client.admin();
        self.insist(|| admin.change_link(LINK, action)).await;
        self.until(|_| true).await
    }

    /// The tables that the link feeds at the end of the run.
    pub fn tables(&self) -> &'static [&'static str] {
        if self.has_echo { &[FED, ECHO] } else { &[FED] }
    }

    /// Adds the second table to the link, or removes it.
    pub async fn alter(&self, with_echo: bool) {
        self.report.event(format_args!("the operator alters the link: with the second table: {with_echo}"));
        let admin = self.client.admin();
        let link = definition(with_echo);
        if self.insist(|| admin.alter_link(LINK, &link)).await {
            self.report.count("links altered");
        }
    }

    /// Waits until the link has applied all earlier commits.
    pub async fn wait(&self) {
        let snapshot = self.insist(|| self.client.snapshot(self.tables())).await;
        self.until(|link| link.status.state == LinkState::Following && link.status.keep_from >= snapshot).await;
    }

    /// Compares the table with the servers.
    pub async fn verify(&self) -> Verification {
        let request = self.request(LinkAction::Verify).await.row.requests.verifies;
        let result = |link: &LinkReport| link.status.verification.clone().filter(|found| found.request >= request);
        result(&self.until(|link| result(link).is_some()).await).expect("the condition holds")
    }

    /// Corrects the rows that differ.
    pub async fn repair(&self) {
        let request = self.request(LinkAction::Retry).await.row.requests.retries;
        self.until(|link| link.status.handled.retries >= request).await;
    }

    /// Gives random commands until the future is dropped.
    pub async fn run(&self, plan: &LinkPlan, databases: &Shared, mut random: Random) -> Infallible {
        loop {
            sleep(random.span(Duration::ZERO, BETWEEN_MAX)).await;
            if self.has_echo && !plan.is_whole && random.per_mille(400) {
                self.alter(false).await;
                sleep(random.span(Duration::ZERO, BETWEEN_MAX)).await;
                self.alter(true).await;
            }
            match *random.pick(&plan.actions) {
                LinkAction::Verify => {
                    let (at, found) = (self.report.micros(), self.verify().await);
                    match judge::verification(&databases.lock(), &found, at) {
                        Ok(()) => self.report.count("verifications during faults"),
                        Err(violation) => self.report.violation(violation),
                    }
                }
                LinkAction::Pause => {
                    self.request(LinkAction::Pause).await;
                    sleep(random.span(Duration::ZERO, BETWEEN_MAX)).await;
                    self.request(LinkAction::Resume).await;
                }
                action => drop(self.request(action).await),
            }
        }
    }
}
