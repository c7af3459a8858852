//! The invariants of the model.

use trivet_base::types::{Outcome, Timestamp};

use super::drivers::{AttemptStep, Message, RequestPart, Scenario, World};
use super::shards::{Shards, StoredShard};

/// Checks one step of one shard: locked keys do not change, and followers of changes miss nothing.
pub fn check_step(before: &StoredShard, after: &StoredShard) -> Result<(), String> {
    let resolved = before.state.resolved();
    if after.state.resolved() < resolved {
        return Err(format!("the resolved timestamp moves back from {resolved:?}"));
    }

    let added = after.versions.strip_prefix(&before.versions[..]).ok_or("a version is not the newest of its key")?;
    if added.iter().any(|(version, _)| *version <= resolved) {
        return Err(format!("{added:?} appears at or before the resolved timestamp {resolved:?}"));
    }

    let newest = after.versions.last().map_or(Timestamp::ZERO, |(version, _)| *version);
    for (_, lock) in after.state.pending.locks() {
        if newest >= lock.prepared || (lock.writes() && after.state.resolved() >= lock.prepared) {
            return Err(format!("version {newest:?} or the resolved timestamp has passed {lock:?}"));
        }
    }
    Ok(())
}

/// Checks a state of the model. If all drivers crash now, the shards alone must end all transactions. The result must
/// be that of the answered requests, each applied once and in the order of their versions.
pub fn check(world: &World, scenario: &Scenario, shards: &mut Shards) -> Result<(), String> {
    let world = recovered(*world, scenario, shards)?;
    let stored = world.shards.map(|shard| &shards.states[shard]);
    if stored.iter().any(|stored| !stored.state.pending.is_empty()) {
        return Err("a lock or a commit record outlives the recovery".to_owned());
    }

    let answered = world.answers.iter().enumerate();
    let answered = answered.filter_map(|(request, answer)| Some((request, shards.answers[(*answer)?].as_ref().ok()?)));
    let mut answered: Vec<(usize, &Outcome)> = answered.collect();
    answered.sort_by_key(|(_, outcome)| outcome.timestamp);

    let mut expected: [Vec<(Timestamp, i64)>; 2] = Default::default();
    for (request, outcome) in answered {
        let parts = scenario.parts(request);
        // A version at the timestamp of a condition would make the order of the two ambiguous, so it counts as earlier.
        let is_absent = |shard: usize| stored[shard].versions.iter().all(|(version, _)| *version > outcome.timestamp);
        let holds = parts.iter().all(|&(shard, part)| part != RequestPart::IfAbsent || is_absent(shard));

        let mut sums = Vec::new();
        for (shard, part) in parts.into_iter().filter(|_| holds) {
            let RequestPart::Add(delta) = part else { continue };
            let sum = expected[shard].last().map_or(0, |(_, value)| *value) + delta;
            expected[shard].push((outcome.timestamp, sum));
            sums.push(Some(sum));
        }
        if (outcome.applied, &outcome.integers) != (holds, &sums) {
            return Err(format!("request {request} got {outcome:?}, but in serial order it gives {sums:?}"));
        }
    }

    let found = stored.map(|stored| stored.versions.clone());
    if found == expected { Ok(()) } else { Err(format!("the shards have {found:?} instead of {expected:?}")) }
}

/// Resolves and finishes every attempt that holds a lock, and then removes the commit records.
fn recovered(mut world: World, scenario: &Scenario, shards: &mut Shards) -> Result<World, String> {
    for shard in 0..2 {
        let pending = shards.states[world.shards[shard]].state.pending.clone();
        for attempt in pending.locks().map(|(_, lock)| lock.attempt.nonce as usize) {
            let answer = world.apply(Message::Step(attempt, AttemptStep::Resolve), scenario, None, shards)?;
            let resolved = shards.answers[answer].as_ref().map_err(|error| format!("`Resolve` fails: {error}"))?;
            let finish = AttemptStep::Finish(resolved.applied.then_some(resolved.timestamp));
            world.apply(Message::Step(attempt, finish), scenario, None, shards)?;
        }
    }

    for shard in 0..2 {
        let pending = shards.states[world.shards[shard]].state.pending.clone();
        for attempt in pending.decisions().map(|decision| decision.attempt.nonce as usize) {
            world.apply(Message::Step(attempt, AttemptStep::Forget), scenario, None, shards)?;
        }
    }
    Ok(world)
}
