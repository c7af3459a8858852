//! An operator creates rules during the faults, and all clients follow them.
//!
//! The rules are numbered. So each client must see their number grow, never shrink, and after the faults it must know
//! all of them. The operator also turns each rule off and on again, which must keep its share and its end. After the
//! faults, the clients call different nodes under a small limit, which must admit no more than its number of calls.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use trivet_base::runtime::{Task, sleep, timeout};
use trivet_base::types::{ReadLevel, Reason};
use trivet_client::Client;
use trivet_wire::admin::{RuleSwitch, RulesChange};

use super::entropy::Random;
use super::run::{Clients, Report};
use super::workload::TABLE;

/// How often a client looks at the rules.
const LOOK_EVERY: Duration = Duration::from_millis(20);
/// Time limit for all clients to know the last rule, once the cluster has recovered.
const KNOWN_WITHIN: Duration = Duration::from_secs(10);
/// Maximum number of rules in a run.
const RULES_MAX: u64 = 100;
/// How long each rule lasts: longer than any run.
const LASTS: Duration = Duration::from_secs(30 * 86_400);
/// Number of calls that the small limit allows.
const LIMIT: usize = 5;
/// Time after the faults in which the nodes find out that all others respond again.
const PROBED_WITHIN: Duration = Duration::from_secs(2);

/// The plan for rules.
#[derive(Clone, Debug)]
pub struct RulePlan {
    /// Pause between two changes.
    pub pause: Duration,
}

impl RulePlan {
    /// Draws the plan of a run. Most runs have none.
    pub fn draw(random: &mut Random) -> Option<RulePlan> {
        random
            .per_mille(250)
            .then(|| RulePlan { pause: random.span(Duration::from_millis(20), Duration::from_millis(400)) })
    }
}

/// The operator and the clients that follow.
pub struct Ruling {
    operator: Task<u64>,
    followers: Vec<Task<Result<u64, String>>>,
}

fn name(number: u64) -> String {
    format!("rule-{number}")
}

/// The share that the rule with this number is created with.
fn share(number: u64) -> u16 {
    number as u16
}

/// One change that turns the rule before this one off and on again, and creates this one.
fn change(number: u64) -> RulesChange {
    let switch = |number, on| RuleSwitch { name: name(number), on, ..RuleSwitch::default() };
    let mut switches =
        vec![RuleSwitch { share_per_mille: Some(share(number)), lasts: Some(LASTS), ..switch(number, true) }];
    if number > 1 {
        let lasts = number.is_multiple_of(2).then_some(LOOK_EVERY);
        switches.extend([RuleSwitch { lasts, ..switch(number - 1, false) }, switch(number - 1, true)]);
    }
    RulesChange { switches, ..RulesChange::default() }
}

/// Checks that the rules have kept their shares and their ends, and that a small limit is exact.
async fn check_effects(clients: &Clients, created: u64) -> Result<(), String> {
    let definitions = format!("[small]\nmatch = {{ user = 'limited' }}\nlimit = '{LIMIT}/h'");
    let admin = clients[0].1.admin();
    let limited = RulesChange { definitions, ..RulesChange::default() };
    let rules = admin.apply_rules(limited).await.map_err(|error| format!("a limit is not applied: {error}"))?.rules;
    for number in 1..=created {
        let rule = rules.rules.get(&name(number));
        if !rule.is_some_and(|rule| rule.on && rule.share_per_mille == share(number) && rule.until_ms.is_some()) {
            return Err(format!("turning rule {number} off and on has changed it: {rule:?}"));
        }
    }
    sleep(PROBED_WITHIN).await;
    let call = |number: usize| async move {
        let table = clients[number % clients.len()].1.table(TABLE).on_behalf_of("limited");
        table.get_with(format!("limited-{number}"), ReadLevel::Any).await.map(|_| ()).map_err(|error| error.reason)
    };
    let answers = futures::future::join_all((0..4 * LIMIT).map(call)).await;
    // A call that is admitted and then sent to another node counts twice, so fewer calls may succeed.
    if answers.iter().flatten().count() > LIMIT || !answers.contains(&Err(Reason::RateLimited)) {
        return Err(format!("a limit of {LIMIT} calls gave these answers: {answers:?}"));
    }
    Ok(())
}

/// The number of rules that a client knows.
fn known(client: &Client) -> u64 {
    (1..).take_while(|number| client.switch(&name(*number)).is_some()).last().unwrap_or(0)
}

impl Ruling {
    /// Starts the operator, who uses the first client, and a follower for each client.
    pub fn begin(plan: RulePlan, clients: &Clients, stop: &Arc<AtomicBool>, report: &Report) -> Ruling {
        let (scope, client) = &clients[0];
        let (admin, stopped, counted) = (client.admin().within(Duration::from_secs(2)), stop.clone(), report.clone());
        let operator = scope.spawn(async move {
            let mut created = 0;
            while !stopped.load(Ordering::Relaxed) && created < RULES_MAX {
                // After a failure, the same rule is created again.
                if admin.apply_rules(change(created + 1)).await.is_ok() {
                    created += 1;
                    counted.count("rules created");
                }
                sleep(plan.pause).await;
            }
            created
        });
        let follow = |(at, (scope, client)): (usize, &(_, Client))| {
            let scope: &trivet_base::runtime::simulation::Scope = scope;
            let (client, stop) = (client.clone(), stop.clone());
            scope.spawn(async move {
                let mut before = 0;
                while !stop.load(Ordering::Relaxed) {
                    let now = known(&client);
                    if now < before {
                        return Err(format!("client {} has known {before} rules and now knows {now}", at + 1));
                    }
                    before = now;
                    sleep(LOOK_EVERY).await;
                }
                Ok(before)
            })
        };
        let followers = clients.iter().enumerate().map(follow).collect();
        Ruling { operator, followers }
    }

    /// Waits until all clients know all rules. The faults must be over, and the tasks must have been told to stop.
    pub async fn finish(self, clients: &Clients) -> Result<(), String> {
        for follower in self.followers {
            let seen = timeout(KNOWN_WITHIN, follower).await.ok_or("a client that follows the rules does not end")?;
            seen.map_err(|error| error.to_string())??;
        }
        let created =
            timeout(KNOWN_WITHIN, self.operator).await.ok_or("a change of the rules outlives its deadline")?;
        let created = created.map_err(|error| error.to_string())?;
        for (at, (_, client)) in clients.iter().enumerate() {
            let learned = async {
                while known(client) < created {
                    sleep(LOOK_EVERY).await;
                }
            };
            if timeout(KNOWN_WITHIN, learned).await.is_none() {
                return Err(format!("client {} knows {} of {created} rules", at + 1, known(client)));
            }
        }
        check_effects(clients, created).await
    }
}
