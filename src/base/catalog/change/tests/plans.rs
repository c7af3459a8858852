//! Plans in the catalog, compared with a naive model.

use proptest::test_runner::{Config, RngAlgorithm, TestRng, TestRunner};

use super::*;
use crate::access::{PlanStep, PolicyChange, Proposer, Role, User};

const USERS: [&str; 2] = ["ana", "bob"];

impl Model {
    fn plans(&mut self, change: PlanChange, now_ms: u64) -> Result<PlanOutcome> {
        let (outcome, write) = change_plans(&self.directory(), &change, now_ms)?;
        assert!(write.is_none_or(|write| self.write(&write).is_some()));
        Ok(outcome)
    }

    fn access(&mut self, change: PolicyChange) {
        let write = change_access(&self.directory(), change, 0).expect("valid").expect("a change");
        self.write(&write).expect("applied");
    }

    fn put_row(&mut self, key: &RowKey, row: &impl serde::Serialize) {
        self.last += 1;
        self.rows.insert(key.encode(), (Timestamp(self.last), encode_row(row)));
    }
}

fn user(name: &str, role: &str, has_password: bool) -> PolicyChange {
    PolicyChange::CreateUser(
        name.into(),
        User { roles: vec![role.into()], password_hash: has_password.then(String::new) },
    )
}

fn with_approvals() -> Model {
    let mut model = founded(1);
    for change in [user("ana", "admin", true), user("bob", "admin", true), PolicyChange::Enforce(true)] {
        model.access(change);
    }
    model.plans(PlanChange::Require(true), 0).expect("two can approve");
    model
}

/// Callers 0 and 1 are users. The others are programs.
fn caller(number: usize) -> Proposer {
    USERS.get(number).map_or(Proposer::Program(format!("token:{number}")), |&name| Proposer::User(name.into()))
}

/// Even requests change one role, and odd requests another one.
fn step(request: usize) -> PlanStep {
    let objects = vec![format!("access/role/r{}", request % 2)];
    PlanStep { method: "m".into(), request: request.to_be_bytes().into(), objects, reads: Vec::new() }
}

fn proposal(id: usize, who: usize, requests: &[usize]) -> PlanChange {
    let steps = requests.iter().copied().map(step).collect();
    PlanChange::Propose { id: id.to_string(), proposer: caller(who), hash: String::new(), steps }
}

#[derive(Default)]
struct Naive {
    id: String,
    proposer: usize,
    expires_ms: u64,
    approvers: BTreeSet<usize>,
    /// The requests that have not run.
    rest: Vec<usize>,
    has_begun: bool,
}

impl Naive {
    fn allows(&self, who: usize, request: usize) -> bool {
        let people = self.approvers.len() + usize::from(self.proposer < USERS.len());
        self.proposer == who && people >= 2 && self.rest.iter().find(|next| *next % 2 == request % 2) == Some(&request)
    }
}

/// Runs the actions on the catalog and on a list of open plans. Returns the number of steps that have run.
fn compare(actions: Vec<(u8, usize, usize, Vec<usize>)>) -> usize {
    let mut model = with_approvals();
    let mut open = Vec::<Naive>::new();
    let mut now_ms = 0;
    let mut ran = 0;
    let mut proposed = vec![("unknown".to_owned(), 0, vec![0])];
    for (number, (action, who, pick, requests)) in actions.into_iter().enumerate() {
        now_ms += if action == 0 { PLAN_LASTS_MS / 2 } else { 1 };
        open.retain(|plan| plan.expires_ms > now_ms && !plan.rest.is_empty());
        let (id, proposer, planned) = proposed[proposed.len().saturating_sub(1 + pick)].clone();
        // The role that changes, and the plan that changes it.
        let mut effect = None;
        let mut finish = None;
        match action {
            0 => {}
            1 => {
                model.plans(PlanChange::Withdraw(id.clone()), now_ms).expect("withdrawn");
                open.retain(|plan| plan.id != id);
            }
            2 => effect = Some((who % 2, String::new())),
            3..=5 => {
                let equal = open.iter().find(|plan| plan.proposer == who && plan.rest == requests && !plan.has_begun);
                let id = equal.map_or(number.to_string(), |plan| plan.id.clone());
                assert_eq!(model.plans(proposal(number, who, &requests), now_ms), Ok(PlanOutcome::Stored(id.clone())));
                if equal.is_none() {
                    proposed.push((id.clone(), who, requests.clone()));
                    open.push(Naive {
                        id,
                        proposer: who,
                        expires_ms: now_ms + PLAN_LASTS_MS,
                        rest: requests,
                        ..Naive::default()
                    });
                }
            }
            6..=12 => {
                let plan = open.iter_mut().find(|plan| plan.id == id && plan.proposer != who % 2);
                let approved = model.plans(PlanChange::Approve { id, user: USERS[who % 2].into() }, now_ms);
                assert_eq!(approved.is_ok(), plan.map(|plan| plan.approvers.insert(who % 2)).is_some());
            }
            _ => {
                let (who, request) =
                    if action < 16 { (who, requests[0]) } else { (proposer, planned[who % planned.len()]) };
                let start = PlanChange::Start(caller(who), step(request));
                let started = model.plans(start.clone(), now_ms);
                assert_eq!(model.plans(start, now_ms), started, "a retry before the effect");
                match (started, open.iter_mut().find(|plan| plan.allows(who, request))) {
                    (Ok(PlanOutcome::Started(id, at)), Some(plan)) if id == plan.id => {
                        // The call fails, succeeds, or takes effect on a node that then fails.
                        let succeeded = action % 3 != 0;
                        if succeeded {
                            let next = plan.rest.iter().position(|next| *next == request).expect("allowed");
                            plan.rest.remove(next);
                            plan.has_begun = true;
                            effect = Some((request % 2, id.clone()));
                            ran += 1;
                        }
                        // Any later change of the plans also notes the effect.
                        let other = PlanChange::Require(true);
                        finish = Some(if action % 3 == 2 { other } else { PlanChange::Finish { id, at, succeeded } });
                    }
                    (Ok(PlanOutcome::Unplanned(_)) | Err(Error { reason: Reason::ApprovalRequired, .. }), None) => {}
                    (started, plan) => panic!("{started:?}, but the model has {:?}", plan.map(|plan| &plan.id)),
                }
            }
        }
        if let Some((role, by)) = effect {
            model.put_row(&RowKey::Access(format!("role/r{role}")), &Role::default());
            open.retain(|plan| plan.id == by || plan.rest.iter().all(|request| request % 2 != role));
        }
        if let Some(finish) = finish {
            model.plans(finish, now_ms).expect("finished");
        }
    }
    ran
}

#[test]
fn only_unused_steps_of_approved_plans_run_as_in_a_naive_model() {
    let config = Config { cases: 100, failure_persistence: None, ..Config::default() };
    let mut runner = TestRunner::new_with_rng(config, TestRng::deterministic_rng(RngAlgorithm::ChaCha));
    let actions = vec((0..24_u8, 0..3_usize, 0..2_usize, vec(0..4_usize, 1..4)), 60);
    let ran = std::cell::Cell::new(0);
    let compared = runner.run(&actions, |actions| {
        ran.set(ran.get() + compare(actions));
        Ok(())
    });
    compared.expect("the catalog agrees with the model");
    assert!(ran.get() > 50, "only {} steps have run", ran.get());
}

#[test]
fn approvals_need_enforcement_and_two_users_who_can_approve() {
    let refusal = |model: &mut Model| model.plans(PlanChange::Require(true), 0).expect_err("refused").message;
    let mut model = founded(1);
    assert!(refusal(&mut model).contains("auth enforce"));
    for change in
        [PolicyChange::Enforce(true), user("a", "admin", true), user("b", "admin", false), user("c", "operator", true)]
    {
        model.access(change);
        assert!(refusal(&mut model).contains("two users"));
    }
    assert_eq!(
        reason(change_access(&with_approvals().directory(), PolicyChange::Enforce(false), 0)),
        Reason::InvalidRequest
    );
}

#[test]
fn a_step_cannot_start_after_a_concurrent_withdrawal_or_drop_of_its_approver() {
    let mut model = with_approvals();
    model.plans(proposal(1, 0, &[0]), 0).expect("stored");
    model.plans(PlanChange::Approve { id: "1".into(), user: "bob".into() }, 0).expect("approved");
    let start = PlanChange::Start(caller(0), step(0));
    let late = change_plans(&model.directory(), &start, 0).expect("allowed").1.expect("a write");
    let mut withdrawn = model.clone();
    withdrawn.plans(PlanChange::Withdraw("1".into()), 0).expect("withdrawn");
    model.access(PolicyChange::DropUser("bob".into()));
    assert!(withdrawn.write(&late).is_none() && model.write(&late).is_none());
    assert_eq!(reason(model.plans(start, 0)), Reason::ApprovalRequired);
}

#[test]
fn stored_plans_are_bounded_and_expired_ones_are_removed() {
    let mut model = with_approvals();
    assert_eq!(reason(model.plans(proposal(0, 0, &[0; PLAN_STEPS_MAX + 1]), 0)), Reason::InvalidRequest);
    let stored = (0..9 * 17).filter(|&id| model.plans(proposal(id, id / 17, &[id]), 0).is_ok());
    assert_eq!(stored.collect::<Vec<_>>(), (0..8 * 17).filter(|id| id % 17 < 16).collect::<Vec<_>>());
    model.put_row(&RowKey::Access("role/r0".into()), &Role::default());
    model.plans(proposal(200, 0, &[0]), 0).expect("a stale plan makes space");
    assert_eq!(model.directory().approvals().plans.len(), 128);
    model.plans(proposal(201, 0, &[0]), PLAN_LASTS_MS).expect("stored");
    assert_eq!(model.directory().approvals().plans.len(), 1);
    model.plans(PlanChange::Require(false), PLAN_LASTS_MS).expect("off");
    assert_eq!(model.directory().approvals(), &crate::access::Approvals::default());
}

#[test]
fn the_replacement_of_a_table_does_not_count_as_the_effect_of_a_started_alter() {
    let mut model = with_approvals();
    let create = |model: &mut Model, empties: bool| {
        let directory = model.directory();
        let request = NewTable { empties, ..table("t", 1, 1) };
        let created = create_table(&directory, &request, around(&directory, 1)).expect("a table");
        model.write(&created.write).expect("applied");
    };
    create(&mut model, false);
    let alter = PlanStep { objects: vec!["table/t".into()], reads: vec!["table-id/t".into()], ..step(0) };
    let drop = PlanStep { objects: vec!["table/t".into(), "table-id/t".into()], ..step(1) };
    let steps = vec![alter.clone(), drop.clone()];
    for change in [
        PlanChange::Propose { id: "1".into(), proposer: caller(0), hash: String::new(), steps },
        PlanChange::Approve { id: "1".into(), user: "bob".into() },
        PlanChange::Start(caller(0), alter),
    ] {
        model.plans(change, 0).expect("accepted");
    }
    create(&mut model, true);
    let stale = Ok(PlanOutcome::Unplanned("plan 1 is stale, because table t has changed".into()));
    assert_eq!(model.plans(PlanChange::Start(caller(0), drop.clone()), 0), stale);
    model.plans(PlanChange::Finish { id: "1".into(), at: 0, succeeded: true }, 0).expect("finished late");
    assert_eq!(model.plans(PlanChange::Start(caller(0), drop), 0), stale);
}

#[test]
fn altering_a_link_makes_its_plans_stale_but_pausing_it_does_not() {
    use super::links::{apply, link, new_link, new_table};
    use crate::types::{LINKS_TABLE, LinkAction};

    let mut model = with_approvals();
    for name in ["orders", LINKS_TABLE] {
        apply(&mut model, |directory| new_table(directory, table(name, 1, 1))).expect("a table");
    }
    let mut definition = link("orders", "x");
    assert_eq!(apply(&mut model, |directory| new_link(directory, "out", &definition)), Ok(true));

    let steps = vec![PlanStep { objects: vec!["link/out".into()], ..step(0) }];
    let propose = PlanChange::Propose { id: "p".into(), proposer: caller(0), hash: String::new(), steps };
    model.plans(propose, 0).expect("proposed");
    let state = |model: &Model| model.directory().plan("p", 0).expect("stored").state().as_str();

    assert_eq!(apply(&mut model, |directory| change_link(directory, "out", LinkAction::Pause)), Ok(true));
    assert_eq!(state(&model), "waiting");

    definition.to.interval = Some("5m".into());
    assert_eq!(apply(&mut model, |directory| alter_link(directory, "out", &definition)), Ok(true));
    assert_eq!(state(&model), "stale");
}
