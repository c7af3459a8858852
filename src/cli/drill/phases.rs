//! Runs the three phases of a drill.
//!
//! Each phase probes all Raft groups at least once, and ends with a check of the nodes. The probes run while the
//! evacuation begins and ends, because clients notice these moments most. Whatever stops the drill, the command
//! then ends its evacuation.

use std::cell::Cell;
use std::convert::Infallible;
use std::time::Duration;

use tokio::sync::Mutex;
use trivet_base::runtime::{Clock, Instant, sleep};
use trivet_base::types::{NodeId, ProblemCode, Severity, ShardId, Site, ZoneChange, ZoneReport};
use trivet_client::Admin;

use super::tally::{CallTally, DrillLimits, DrillMeter};
use crate::common::exit::{Ended, Exit, Stop};
use crate::common::signals::Signals;

/// Pause between two pages of probes.
const PROBE_PAUSE: Duration = Duration::from_millis(100);
/// Pause between two checks of the evacuation and the nodes.
const WATCH_PAUSE: Duration = Duration::from_millis(500);
/// How long the target may need to transfer its leaderships.
const HANDOVER_MAX: Duration = Duration::from_secs(60);
/// The command renews the evacuation this many times per expiry.
const RENEWALS: u32 = 4;
/// Problems that transfers and moves cause for a moment. The probes show whether they matter.
const TRANSIENT: [ProblemCode; 3] = [ProblemCode::NoLeader, ProblemCode::ReplicaJoining, ProblemCode::ReplicaLags];

/// The target, the durations and the limits of a drill.
pub struct DrillPlan {
    /// Marks the evacuation as this drill's.
    pub id: u64,
    pub site: Site,
    pub duration: Duration,
    pub observe: Duration,
    pub expiry: Duration,
    pub limits: DrillLimits,
}

impl DrillPlan {
    /// The change that begins or renews the evacuation.
    pub fn evacuation(&self) -> ZoneChange {
        let for_ms = Some(self.expiry.as_millis() as u64);
        ZoneChange::Evacuate { site: self.site.clone(), for_ms, drill: Some(self.id) }
    }
}

/// The result of a drill.
pub struct DrillOutcome {
    /// The phases that have begun, by name.
    pub phases: Vec<(&'static str, CallTally)>,
    /// Time until the target was seen to lead nothing.
    pub handover: Option<Duration>,
    /// Why the drill has stopped early.
    pub stopped: Option<Stop>,
}

/// A refusal or a stop that the state of the cluster causes.
pub fn unhealthy(message: String) -> Stop {
    Stop { exit: Exit::Unhealthy, message }
}

/// A drill in progress.
pub struct Drill<'a> {
    admin: &'a Admin,
    plan: &'a DrillPlan,
    target: Vec<NodeId>,
    clock: Clock,
    /// When the current phase may end. `None` while the evacuation begins or ends.
    until: Cell<Option<Instant>>,
    handover: Cell<Option<Duration>>,
    interrupted: Cell<bool>,
    /// Held during a renewal. An abandoned renewal could arrive late and evacuate the target again.
    renewing: Mutex<()>,
}

impl<'a> Drill<'a> {
    pub fn new(admin: &'a Admin, plan: &'a DrillPlan, target: Vec<NodeId>) -> Drill<'a> {
        Drill {
            admin,
            plan,
            target,
            clock: Clock::system(),
            until: Cell::new(None),
            handover: Cell::new(None),
            interrupted: Cell::new(false),
            renewing: Mutex::new(()),
        }
    }

    /// Runs the drill, and calls `show` at the end of each phase.
    pub async fn run(&self, signals: &mut Signals, show: impl Fn(&str, &CallTally)) -> DrillOutcome {
        let mut meter = DrillMeter::new(self.target.clone());
        let mut phases = Vec::new();
        let mut finish = |phase: &'static str, meter: &mut DrillMeter| {
            let tally = meter.finish();
            show(phase, &tally);
            phases.push((phase, tally));
        };
        let site = &self.plan.site;

        self.end_phase_in(self.plan.observe);
        let before = self.measure(&mut meter, signals).await;
        finish("before", &mut meter);
        if let Err(mut stop) = before {
            stop.message += &format!("; {site} was not taken out of service");
            return DrillOutcome { phases, handover: None, stopped: Some(stop) };
        }

        // The phase ends only between two renewals, because its end cancels `hold`.
        self.until.set(None);
        let measured = async {
            let result = self.measure(&mut meter, signals).await;
            drop(self.renewing.lock().await);
            result
        };
        let during = tokio::select! {
            result = measured => result,
            Err(stop) = self.hold() => Err(stop),
        };
        finish("during", &mut meter);

        // End the evacuation even if the last phase has failed.
        self.until.set(None);
        let after = async {
            if self.interrupted.get() {
                return Ok(());
            }
            let result = self.measure(&mut meter, signals).await;
            finish("after", &mut meter);
            result
        };
        let (released, after) = tokio::join!(self.release(), after);

        let state = match &released {
            Ok(zones) if zones.nodes_of(site).any(|node| node.evacuated) => "stays out: see `trivet zone list`",
            Ok(_) => "is back in service",
            Err(_) => "returns by itself within the --expiry",
        };
        let released = released.and_then(|zones| self.require_alone(&zones));
        let mut stopped = during.and(released).and(after).err();
        if let Some(stop) = &mut stopped {
            stop.message += &format!("; {site} {state}");
        }
        DrillOutcome { phases, handover: self.handover.get(), stopped }
    }

    fn end_phase_in(&self, duration: Duration) {
        self.until.set(Some(self.clock.now() + duration));
    }

    /// Probes until the phase is over, a limit is exceeded or a signal arrives.
    async fn measure(&self, meter: &mut DrillMeter, signals: &mut Signals) -> Ended<()> {
        tokio::select! {
            result = self.probe(meter) => result,
            _ = signals.next() => {
                self.interrupted.set(true);
                Err(Stop::error("the command was interrupted"))
            }
        }
    }

    async fn probe(&self, meter: &mut DrillMeter) -> Ended<()> {
        let began = self.clock.now();
        let mut first = ShardId::SYSTEM;
        let mut has_covered_all = false;

        loop {
            let report = self.admin.probe(first).await?;
            let recent = meter.add(self.clock.now() - began, &report.nodes);
            if let Some(node) = report.missing.first() {
                return Err(unhealthy(format!("node {} does not respond", node.0)));
            }
            if let Some(excess) = self.plan.limits.exceeded_by(&recent) {
                return Err(unhealthy(excess));
            }

            has_covered_all |= report.next.is_none();
            if has_covered_all && self.until.get().is_some_and(|until| self.clock.now() >= until) {
                return self.require_no_errors().await;
            }
            first = report.next.unwrap_or(ShardId::SYSTEM);
            sleep(PROBE_PAUSE).await;
        }
    }

    /// Evacuates the target and keeps it so. Returns only with a reason to stop.
    async fn hold(&self) -> Ended<Infallible> {
        self.require_alone(&self.admin.zones().await?)?;
        let began = self.clock.now();
        let since_ms = self.renew().await?;
        let mut renewed = began;

        loop {
            let zones = self.admin.zones().await?;
            self.require_alone(&zones)?;

            // Never renew an evacuation that has ended, because the renewal would begin a new one.
            let mut found = self.evacuated_since(&zones);
            let now = self.clock.now();
            if found == since_ms && now - renewed >= self.plan.expiry / RENEWALS {
                found = self.renew().await?;
                renewed = now;
            }
            if found.is_none() || found != since_ms {
                return Err(unhealthy("an operator has ended the evacuation, or it has expired".to_owned()));
            }

            if self.handover.get().is_none() {
                if zones.nodes_of(&self.plan.site).all(|node| node.alive && node.leaders == 0) {
                    self.handover.set(Some(now - began));
                    self.end_phase_in(self.plan.duration);
                } else if now - began > HANDOVER_MAX {
                    return Err(unhealthy("the target has not transferred its leaderships within 60 s".to_owned()));
                }
            }

            self.require_no_errors().await?;
            sleep(WATCH_PAUSE).await;
        }
    }

    /// Probes can succeed although a node has an error, such as a full disk.
    async fn require_no_errors(&self) -> Ended<()> {
        for problem in self.admin.status().await?.findings {
            if problem.severity == Severity::Error && TRANSIENT.iter().all(|code| code.as_str() != problem.code) {
                return Err(unhealthy(problem.sentence));
            }
        }
        Ok(())
    }

    /// Begins or renews the evacuation, and returns the time of its beginning.
    async fn renew(&self) -> Ended<Option<u64>> {
        let _renewing = self.renewing.lock().await;
        Ok(self.evacuated_since(&self.change(&self.plan.evacuation()).await?))
    }

    /// Ends the evacuation, if it is still this drill's.
    async fn release(&self) -> Ended<ZoneReport> {
        let zones = self.change(&ZoneChange::Serve { site: self.plan.site.clone(), drill: Some(self.plan.id) }).await;
        self.end_phase_in(self.plan.observe);
        zones
    }

    /// The leader of the catalog may change during a request. A repeat is safe, and finds the new one.
    async fn change(&self, change: &ZoneChange) -> Ended<ZoneReport> {
        match self.admin.change_zones(change, false).await {
            Err(error) if error.kind().leaves_open() => Ok(self.admin.change_zones(change, false).await?),
            answer => Ok(answer?),
        }
    }

    fn evacuated_since(&self, zones: &ZoneReport) -> Option<u64> {
        zones.evacuations.iter().find(|own| own.drill == Some(self.plan.id)).map(|own| own.since_ms)
    }

    /// A drill gives way to every other evacuation.
    fn require_alone(&self, zones: &ZoneReport) -> Ended<()> {
        let Some(other) = zones.evacuations.iter().find(|other| other.drill != Some(self.plan.id)) else {
            return Ok(());
        };
        let owner = if other.drill.is_some() { "another drill" } else { "an operator" };
        Err(unhealthy(format!("{owner} has evacuated {}", other.site)))
    }
}
