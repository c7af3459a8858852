//! Page tokens: opaque bytes that say where a list continues. A token is valid only for the parameters of the request
//! that returned it.
//!
//! A token contains the cursor of a scan, a fingerprint of the parameters and a checksum. The cursor alone is already
//! tied to its table and tag. The fingerprint ties it to the filter, too.

use bytes::{BufMut, Bytes};
use trivet_base::types::{Error, Reason, Result};

const FORMAT: u8 = 1;
/// Bytes of a token in addition to the cursor: format, fingerprint, checksum.
const ENVELOPE_BYTES: usize = 9;
/// Maximum length of a token. A cursor contains one encoded key and a few more bytes.
const TOKEN_BYTES_MAX: usize = 16 << 10;

/// Makes a token that continues at this cursor. `fixed_params` contains the parameters that must be the same for all pages.
pub fn encode(fixed_params: &str, cursor: &[u8]) -> Bytes {
    let mut token = Vec::with_capacity(ENVELOPE_BYTES + cursor.len());
    token.put_u8(FORMAT);
    token.put_u32(crc32fast::hash(fixed_params.as_bytes()));
    token.put_slice(cursor);
    token.put_u32(crc32fast::hash(&token));
    token.into()
}

/// Checks a token and returns the cursor in it.
pub fn decode(fixed_params: &str, token: &[u8]) -> Result<Bytes> {
    let refuse = |what: &str| {
        Err(Error::new(Reason::InvalidCursor, format!("the page token {what}: start again from the first page")))
    };

    if token.len() > TOKEN_BYTES_MAX {
        return refuse("is too long");
    }
    let Some((body, checksum)) = token.split_last_chunk::<4>() else { return refuse("is too short") };
    if u32::from_be_bytes(*checksum) != crc32fast::hash(body) {
        return refuse("was altered");
    }

    let Some((&FORMAT, body)) = body.split_first() else {
        return refuse("was made by an incompatible version of Trivet");
    };
    let Some((fingerprint, cursor)) = body.split_first_chunk::<4>() else { return refuse("is too short") };
    if u32::from_be_bytes(*fingerprint) != crc32fast::hash(fixed_params.as_bytes()) {
        return refuse("belongs to another request (another user, status, time or age)");
    }
    Ok(Bytes::copy_from_slice(cursor))
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn a_page_token_is_valid_only_for_its_own_request() {
        let token = encode("list 42", b"cursor");
        assert_eq!(decode("list 42", &token).as_deref(), Ok(&b"cursor"[..]));
        for (fixed_params, token) in [("list 43", &token[..]), ("list 42", b""), ("list 42", b"1234567")] {
            assert_eq!(decode(fixed_params, token).expect_err("refused").reason, Reason::InvalidCursor, "{token:?}");
        }
    }

    proptest! {
        #[test]
        fn altered_or_shortened_page_tokens_are_rejected(at in 0_usize..15, bit in 0_u32..8, cut in 0_usize..15) {
            let token = encode("list 42", b"cursor");
            let mut altered = token.to_vec();
            altered[at] ^= 1 << bit;
            prop_assert!(decode("list 42", &altered).is_err());
            prop_assert!(decode("list 42", &token[..cut]).is_err());
        }

        #[test]
        fn random_bytes_are_rejected_as_a_page_token(bytes in proptest::collection::vec(any::<u8>(), 0..40)) {
            prop_assert!(decode("list 42", &bytes).is_err());
        }
    }
}
