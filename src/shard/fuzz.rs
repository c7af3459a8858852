//! Properties that must hold for any bytes decoded as a shard's own records. `tests/fuzz` checks them.
//!
//! No input causes a panic. If the bytes can be decoded, the value does not change when it is encoded and decoded
//! again, and neither does its encoding.

use bytes::Bytes;
use trivet_base::types::Reason;

use crate::applying::outcomes::OutcomeRecord;
use crate::proposing::proposal::Proposal;
use crate::state::State;

/// Decodes the bytes as each kind of record and checks the properties.
pub fn check(bytes: &[u8]) {
    let bytes = Bytes::copy_from_slice(bytes);
    if let Ok(proposal) = Proposal::decode(bytes.clone()) {
        let written = proposal.encode();
        let again = Proposal::decode(written.clone()).expect("it was just encoded");
        assert_eq!(again, proposal);
        assert_eq!(again.encode(), written);
        for (one, two) in proposal.commands.iter().zip(&again.commands) {
            assert_eq!(one.fingerprint(), two.fingerprint());
            let mut other = two.clone();
            other.write.request = None;
            assert_eq!(one.fingerprint(), other.fingerprint(), "the fingerprint does not depend on the request id");
        }
    }

    if let Ok(record) = OutcomeRecord::decode(bytes.clone()) {
        let written = record.encode();
        let again = OutcomeRecord::decode(written.clone()).expect("it was just encoded");
        assert_eq!(again, record);
        assert_eq!(again.encode(), written);
        assert_eq!(record.answer(record.fingerprint), record.verdict);
        let other = record.answer(!record.fingerprint).expect_err("another payload");
        assert_eq!(other.reason, Reason::RequestMismatch);
    }

    if let Ok(state) = State::decode(bytes) {
        let written = state.encode();
        let again = State::decode(written.clone()).expect("it was just encoded");
        assert_eq!(again, state);
        assert_eq!(again.encode(), written);
        assert!(!state.owns(&state.end), "a shard does not own the end of its range");
    }
}
