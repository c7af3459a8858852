//! Compares admission with a plain list of transactions, and tests its bounds.

use futures::FutureExt;
use futures::future::{LocalBoxFuture, MaybeDone, maybe_done};
use proptest::prelude::*;
use trivet_base::types::{Action, Condition, Operation, Test};

use super::*;
use crate::transactions::key_queues::ENTRIES_MAX;

const SECOND: Duration = Duration::from_secs(1);

/// The keys of a transaction, as sets of bits.
#[derive(Clone, Copy, Debug)]
struct KeyBits {
    changed: u8,
    tested: u8,
    own: u8,
}

const HOT: KeyBits = KeyBits { changed: 1, tested: 0, own: 0 };

impl KeyBits {
    fn conflicts_with(self, other: KeyBits) -> bool {
        let common = (self.changed | self.tested) & (other.changed | other.tested);
        common & (self.changed | other.changed) & !(self.own & other.own) != 0
    }

    fn write(self, sequence: u64) -> Write {
        let keys = |bits: u8| (0..8).filter(move |bit| (bits >> bit) & 1 == 1).map(|bit: u8| Bytes::from(vec![bit]));
        Write {
            request: Some(RequestId { client: 1, sequence, issued_ms: 0 }),
            conditions: keys(self.tested).map(|key| Condition { key, test: Test::Present }).collect(),
            operations: keys(self.changed).map(|key| Operation { key, action: Action::Delete }).collect(),
        }
    }
}

/// A call of `admit`, which keeps its claim.
struct AdmitCall(MaybeDone<LocalBoxFuture<'static, Result<KeyClaim>>>);

impl AdmitCall {
    fn begin(admission: &Arc<KeyAdmission>, keys: KeyBits, sequence: u64, timeout: Duration) -> AdmitCall {
        let admission = admission.clone();
        let admit = async move {
            let clock = Clock::system();
            let is_own = |key: &Bytes| (keys.own >> key[0]) & 1 == 1;
            admission.admit(&keys.write(sequence), is_own, &clock, clock.now() + timeout).await
        };

        let mut call = AdmitCall(maybe_done(admit.boxed_local()));
        call.is_admitted();
        call
    }

    fn is_admitted(&mut self) -> bool {
        (&mut self.0).now_or_never();
        matches!(self.0, MaybeDone::Done(Ok(_)))
    }

    async fn refusal(mut self) -> Error {
        (&mut self.0).await;
        let MaybeDone::Done(Err(error)) = self.0 else { panic!("the transaction was admitted") };
        error
    }
}

proptest! {
    #[test]
    fn a_transaction_is_admitted_exactly_if_no_earlier_one_conflicts(
        steps in prop::collection::vec((0..16u8, 0..16u8, 0..16u8, 0..8usize), 1..60),
    ) {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_time().start_paused(true).build()?;
        let _entered = runtime.enter();
        let admission = Arc::default();
        let mut model: Vec<KeyBits> = Vec::new();
        let mut calls = Vec::new();

        for ((changed, tested, own, leaving), sequence) in steps.into_iter().zip(0..) {
            if leaving < model.len() {
                model.remove(leaving);
                calls.remove(leaving);
            } else {
                let keys = KeyBits { changed, tested, own };
                model.push(keys);
                calls.push(AdmitCall::begin(&admission, keys, sequence, SECOND));
            }

            for (index, call) in calls.iter_mut().enumerate().rev() {
                let is_free = !model[..index].iter().any(|earlier| earlier.conflicts_with(model[index]));
                prop_assert_eq!(call.is_admitted(), is_free, "{} of {:?}", index, model);
            }
        }

        calls.clear();
        prop_assert!(admission.0.lock().queues.is_empty());
    }
}

#[tokio::test(start_paused = true)]
async fn a_repeat_keeps_its_place_if_it_has_time_for_an_attempt() {
    for (timeout, keeps_place) in [(SECOND, true), (ATTEMPT_RESERVE / 2, false)] {
        let admission = Arc::default();
        let running = AdmitCall::begin(&admission, HOT, 1, SECOND);
        let refusal = AdmitCall::begin(&admission, HOT, 2, SECOND).refusal().await;
        assert_eq!(refusal.reason, Reason::KeyLocked);

        let mut later = AdmitCall::begin(&admission, HOT, 3, SECOND);
        let mut repeat = AdmitCall::begin(&admission, HOT, 2, timeout);
        assert!(!repeat.is_admitted());

        drop(running);
        assert_eq!((later.is_admitted(), repeat.is_admitted()), (!keeps_place, keeps_place));
    }
}

#[tokio::test(start_paused = true)]
async fn a_refusal_ends_the_call_unless_it_was_forwarded_with_a_part_of_its_time() {
    let admission = Arc::default();
    let _running = AdmitCall::begin(&admission, HOT, 1, SECOND);

    let clock = Clock::system();
    let deadline = clock.now() + SECOND;
    let refusal = AdmitCall::begin(&admission, HOT, 2, SECOND).refusal().await;

    assert!(KeyAdmission::ends_call(&refusal, clock.now(), deadline));
    assert!(!KeyAdmission::ends_call(&refusal, clock.now(), deadline + SECOND));
}

#[tokio::test(start_paused = true)]
async fn full_queues_refuse_only_transactions_that_would_wait() {
    let admission = Arc::default();
    let two_keys = KeyBits { changed: 0b11, ..HOT };
    let begin = |keys, sequence: usize| AdmitCall::begin(&admission, keys, sequence as u64, SECOND);
    let _waiting: Vec<AdmitCall> = (0..ENTRIES_MAX / 2).map(|sequence| begin(two_keys, sequence)).collect();

    assert_eq!(begin(HOT, ENTRIES_MAX).refusal().await.reason, Reason::Overloaded);
    assert!(begin(KeyBits { changed: 0b100, ..HOT }, ENTRIES_MAX + 1).is_admitted());
    assert_eq!(admission.0.lock().ranks.len(), REMEMBERED_MAX);
}
