//! The calls of one connection that wait until they are sent.
//!
//! The node says how many calls it wants to have in progress ([`Window`]). Only critical calls may exceed this window. If the
//! node cannot keep up, the calls wait here, and three rules keep the client useful:
//!
//! - Important calls are sent first.
//! - If the oldest call of a class has used half of its time, the newest one is sent first. Otherwise the node would work
//!   only for callers that give up before they get an answer.
//! - If calls keep waiting too long, the least important ones are refused ([`Admission`]).

use std::collections::VecDeque;
use std::time::Duration;

use trivet_base::limits::{Admission, Window};
use trivet_base::runtime::Instant;
use trivet_base::types::{Class, Rank};
use trivet_wire::proto::v1;

/// Longest time that calls may wait here before some are refused. Clients abandon an attempt after a second.
const WAIT_MAX: Duration = Duration::from_millis(300);
/// The window of each class, as a multiple of the node's window. The most important class comes first.
const SHARES: [(Class, usize); 3] = [(Class::Critical, 8), (Class::Normal, 1), (Class::Bulk, 1)];
/// Maximum number of calls that a node works on for one connection. More would wait on the network.
const SENT_MAX: usize = 1_024;

/// A call that waits until it is sent.
pub(super) struct QueuedCall {
    pub(super) call: v1::Call,
    /// Estimated size in bytes.
    pub(super) weight: usize,
    pub(super) rank: Rank,
    pub(super) since: Instant,
    pub(super) deadline: Instant,
}

/// The waiting calls, by class.
pub(super) struct SendQueue {
    classes: [VecDeque<QueuedCall>; 3],
    bytes: usize,
    /// How many calls the node wants to have in progress.
    window: usize,
    /// When the current stream was opened. Calls do not wait for the node before that.
    opened: Instant,
    admission: Admission,
}

impl SendQueue {
    pub(super) fn new(now: Instant) -> SendQueue {
        SendQueue {
            classes: Default::default(),
            bytes: 0,
            window: Window::FIRST,
            opened: now,
            admission: Admission::new(WAIT_MAX, now),
        }
    }

    /// Whether a call of this rank may wait. If not, the node is overloaded.
    pub(super) fn admits(&self, rank: Rank, now: Instant) -> bool {
        self.admission.admits(rank, || now)
    }

    pub(super) fn push(&mut self, queued: QueuedCall) {
        self.bytes += queued.weight;
        self.classes[queued.rank.class() as usize].push_back(queued);
    }

    pub(super) fn len(&self) -> usize {
        self.classes.iter().map(VecDeque::len).sum()
    }

    pub(super) fn bytes(&self) -> usize {
        self.bytes
    }

    /// Stores the window that the node has sent, and counts its answers. A window of 0 sets no limit of its own.
    pub(super) fn note_answers(&mut self, window: u32, answers: usize) {
        self.window = if window == 0 { SENT_MAX } else { window as usize };
        self.admission.complete(u32::try_from(answers).unwrap_or(u32::MAX));
    }

    /// Begins a new stream.
    pub(super) fn reset(&mut self, now: Instant) {
        self.window = Window::FIRST;
        self.opened = now;
    }

    /// Removes the oldest calls while `waits` says that their callers have left.
    pub(super) fn drop_abandoned(&mut self, waits: impl Fn(u64) -> bool) {
        for queue in &mut self.classes {
            while queue.front().is_some_and(|oldest| !waits(oldest.call.id)) {
                self.bytes -= queue.pop_front().map_or(0, |abandoned| abandoned.weight);
            }
        }
    }

    /// Whether a waiting call may be sent while the node works on `sent` calls.
    pub(super) fn has_next(&self, sent: usize) -> bool {
        self.next_class(sent).is_some()
    }

    /// The size of the next call, if one may be sent.
    pub(super) fn next_weight(&self, sent: usize, now: Instant) -> Option<usize> {
        let queue = &self.classes[self.next_class(sent)? as usize];
        if is_late(queue, now) { queue.back() } else { queue.front() }.map(|queued| queued.weight)
    }

    /// Takes the next call, if one may be sent.
    pub(super) fn pop(&mut self, sent: usize, now: Instant) -> Option<QueuedCall> {
        let queue = &mut self.classes[self.next_class(sent)? as usize];
        let next = if is_late(queue, now) { queue.pop_back() } else { queue.pop_front() }?;
        self.bytes -= next.weight;
        Some(next)
    }

    /// Whether a call that was taken may still be sent, or is refused because calls wait too long.
    pub(super) fn still_admits(&self, rank: Rank) -> bool {
        self.admission.still_admits(rank)
    }

    /// Measures how long the oldest call has waited for the node. Called when calls are sent.
    pub(super) fn note_wait(&self, now: Instant) {
        let oldest = self.classes.iter().filter_map(VecDeque::front).map(|queued| queued.since).min();
        let wait = oldest.map_or(Duration::ZERO, |since| now.saturating_duration_since(since.max(self.opened)));
        let _ = self.admission.note_wait(wait, now);
    }

    /// Keeps only the calls that satisfy `keep`.
    pub(super) fn retain(&mut self, keep: impl Fn(&v1::Call) -> bool) {
        for queue in &mut self.classes {
            queue.retain(|queued| keep(&queued.call));
        }
        self.bytes = self.classes.iter().flatten().map(|queued| queued.weight).sum();
    }

    /// Removes all calls and returns their ids.
    pub(super) fn clear(&mut self) -> Vec<u64> {
        self.bytes = 0;
        self.classes.iter_mut().flat_map(|queue| queue.drain(..)).map(|queued| queued.call.id).collect()
    }

    fn next_class(&self, sent: usize) -> Option<Class> {
        let may_send = |share: usize| sent < (self.window * share).clamp(1, SENT_MAX);
        let next = SHARES.iter().find(|(class, share)| !self.classes[*class as usize].is_empty() && may_send(*share));
        next.map(|(class, _)| *class)
    }
}

fn is_late(queue: &VecDeque<QueuedCall>, now: Instant) -> bool {
    queue.front().is_some_and(|oldest| {
        let timeout = oldest.deadline.saturating_duration_since(oldest.since);
        oldest.deadline.saturating_duration_since(now) < timeout / 2
    })
}

#[cfg(test)]
mod tests {
    use trivet_base::runtime::Clock;

    use super::*;

    fn queued(id: u64, class: Class, since: Instant) -> QueuedCall {
        let call = v1::Call { id, ..v1::Call::default() };
        QueuedCall { call, weight: 10, rank: Rank::new(class, id), since, deadline: since + Duration::from_secs(1) }
    }

    fn ids(queue: &mut SendQueue, sent: usize, now: Instant) -> Vec<u64> {
        (sent..).map_while(|sent| queue.pop(sent, now)).map(|queued| queued.call.id).collect()
    }

    #[test]
    fn important_calls_are_sent_first_and_have_a_larger_window() {
        let now = Clock::system().now();
        let mut queue = SendQueue::new(now);
        queue.note_answers(4, 0);
        for id in 0..40 {
            queue.push(queued(id, Class::Bulk, now));
            queue.push(queued(100 + id, Class::Normal, now));
        }
        assert_eq!(ids(&mut queue, 0, now), [100, 101, 102, 103]);
        (0..40).for_each(|id| queue.push(queued(200 + id, Class::Critical, now)));
        assert_eq!(ids(&mut queue, 4, now).len(), 8 * 4 - 4);
        assert!(!queue.has_next(32) && queue.has_next(31) && queue.has_next(0));
        queue.retain(|call| call.id < 100);
        assert_eq!(ids(&mut queue, 0, now), [0, 1, 2, 3]);
        assert_eq!((queue.len(), queue.bytes()), (36, 360));
    }

    #[test]
    fn the_newest_call_is_sent_first_while_the_oldest_has_used_half_of_its_time() {
        let start = Clock::system().now();
        let mut queue = SendQueue::new(start);
        let at = |millis| start + Duration::from_millis(millis);
        (0..6).for_each(|id| queue.push(queued(id, Class::Normal, at(100 * id))));
        assert_eq!(queue.pop(0, at(490)).map(|next| next.call.id), Some(0));
        assert_eq!(queue.pop(0, at(610)).map(|next| next.call.id), Some(5));
        assert_eq!(queue.pop(0, at(610)).map(|next| next.call.id), Some(4));
        queue.drop_abandoned(|id| id != 1);
        assert_eq!(
            queue.pop(0, at(610)).map(|next| next.call.id),
            Some(2),
            "the oldest caller that still waits has time"
        );
    }

    #[test]
    fn bulk_work_is_refused_while_calls_wait_too_long() {
        let mut now = Clock::system().now();
        let mut queue = SendQueue::new(now);
        let refused =
            |queue: &SendQueue, class, now| (0..100).filter(|lot| !queue.admits(Rank::new(class, *lot), now)).count();
        assert_eq!(refused(&queue, Class::Bulk, now), 0);
        queue.push(queued(1, Class::Bulk, now));
        for _ in 0..10 {
            now += Duration::from_millis(100);
            refused(&queue, Class::Bulk, now);
            refused(&queue, Class::Normal, now);
            queue.note_answers(4, 180);
            queue.note_wait(now);
        }
        assert!(refused(&queue, Class::Bulk, now) > 50);
        assert_eq!(refused(&queue, Class::Normal, now), 0);
    }
}
