//! Reads that accept an older state if the cluster cannot answer as requested.

use std::time::Duration;

use super::{Header, ReadLevel, Request, Response};

impl Request {
    /// How fresh the response must be. `None` if the request is no read of the current state.
    pub fn level(&self) -> Option<ReadLevel> {
        match self {
            Request::Read(read) => Some(read.level),
            Request::Scan(scan) => Some(scan.level),
            Request::Write(_)
            | Request::Transact(_)
            | Request::History { .. }
            | Request::Changes(_)
            | Request::Claim(_)
            | Request::Feed(_) => None,
        }
    }

    /// The same read, for a state that is at most this old. The longest duration accepts any age. `None` if the request
    /// is not a read, if it asks for a certain version, or if it belongs to a session, which must not go back in time.
    pub fn older(&self, age: Duration) -> Option<Request> {
        if matches!(self.level()?, ReadLevel::AsOf(_) | ReadLevel::AtLeast(_)) {
            return None;
        }

        let older = if age == Duration::MAX { ReadLevel::Any } else { ReadLevel::MaxAge(age) };
        let mut request = self.clone();
        match &mut request {
            Request::Read(read) => read.level = older,
            Request::Scan(scan) => scan.level = older,
            Request::Write(_)
            | Request::Transact(_)
            | Request::History { .. }
            | Request::Changes(_)
            | Request::Claim(_)
            | Request::Feed(_) => return None,
        }
        Some(request)
    }
}

impl Response {
    /// Marks the response as degraded, unless it proves to be as fresh as `requested`.
    pub fn degraded(mut self, requested: ReadLevel) -> Response {
        let mark = |header: &mut Header| {
            let is_fresh = matches!(requested, ReadLevel::MaxAge(max) if header.age.is_some_and(|age| age <= max));
            header.degraded = !is_fresh;
        };
        match &mut self {
            Response::Values(values) => values.iter_mut().for_each(|answer| mark(&mut answer.header)),
            Response::Page(page) => mark(&mut page.header),
            Response::Written(_) | Response::Changes(_) | Response::Claimed(_) | Response::Fed(_) => {}
        }
        self
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::types::{Answer, ClusterId, Epoch, NodeId, Page, Read, Role, ScanRequest, ShardId, Timestamp, Token};

    #[test]
    fn only_reads_of_the_current_state_accept_an_older_one() {
        let read = |level| Request::Read(Read { keys: vec!["k".into()], level, any_replica: false });
        let age = Duration::from_secs(60);
        assert_eq!(read(ReadLevel::Linearizable).older(age), Some(read(ReadLevel::MaxAge(age))));
        assert_eq!(read(ReadLevel::Linearizable).older(Duration::MAX), Some(read(ReadLevel::Any)));
        assert_eq!(read(ReadLevel::AsOf(Timestamp(7))).older(age), None);
        assert_eq!(read(ReadLevel::AtLeast(Token { timestamp: Timestamp(7) })).older(age), None);
        assert!(Request::Scan(ScanRequest::default()).older(age).is_some());
        assert_eq!(Request::Write(Default::default()).older(age), None);
    }

    #[test]
    fn a_response_is_degraded_unless_it_is_as_fresh_as_requested() {
        let header = |age| Header {
            cluster: ClusterId(1),
            node: NodeId(1),
            shard: ShardId(1),
            epoch: Epoch(1),
            role: Role::Follower,
            as_of: Timestamp(9),
            age,
            degraded: false,
            source_age: None,
        };
        let is_degraded = |age: Option<u64>, requested| {
            let header = header(age.map(Duration::from_secs));
            match Response::Page(Answer { header, body: Page::default() }).degraded(requested) {
                Response::Page(page) => page.header.degraded,
                _ => unreachable!("the response stays a page"),
            }
        };
        let minute = ReadLevel::MaxAge(Duration::from_secs(60));
        assert!(
            is_degraded(None, minute) && is_degraded(Some(61), minute) && is_degraded(Some(0), ReadLevel::Linearizable)
        );
        assert!(!is_degraded(Some(5), minute));
    }
}
