//! Converts jobs, counts and leases into the protobuf messages of their services.

use trivet_wire::proto::queue::v1;

use super::inspect::Counts;
use super::job::{Job, State};
use super::lease::Lease;

impl From<Job> for v1::Job {
    fn from(job: Job) -> v1::Job {
        let Job { key, body, state, due_ms, attempts, attempts_max, error, token, priority, .. } = job;
        let state = match state {
            State::Waiting => v1::JobState::Waiting,
            State::Leased => v1::JobState::Leased,
            State::Dead => v1::JobState::Dead,
            State::Done => v1::JobState::Done,
            State::Cancelled => v1::JobState::Cancelled,
        };
        v1::Job { key, body, state: state.into(), due_ms, attempts, attempts_max, error, token, priority }
    }
}

impl From<Counts> for v1::CountResponse {
    fn from(Counts { ready, leased, delayed, dead, oldest, partial }: Counts) -> v1::CountResponse {
        v1::CountResponse { ready, leased, delayed, dead, oldest_ms: oldest.as_millis() as u64, partial }
    }
}

impl From<Lease> for v1::Lease {
    fn from(Lease { name, holder, token, expires_ms }: Lease) -> v1::Lease {
        v1::Lease { name, holder, token, expires_ms }
    }
}
