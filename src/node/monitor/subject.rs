//! The table, key and sender of a call. They are copied only if the call enters the slow log.

use std::fmt::Write;
use std::net::IpAddr;

use trivet_wire::admin::SlowDetails;

/// Number of bytes of a key, or of the name of an end user, that the slow log keeps.
const SHOWN_BYTES_MAX: usize = 128;

/// What a call is about, and who sent it.
#[derive(Clone, Debug, Default)]
pub struct Subject<'a> {
    /// The table that the call names.
    pub table: &'a str,
    /// The first key that the call names in this table, or where its scan begins.
    pub key: Option<&'a [u8]>,
    /// The number of keys that the call names.
    pub keys: usize,
    /// The name of the caller, if it has an identity.
    pub caller: Option<String>,
    /// The address of the caller.
    pub address: Option<IpAddr>,
    /// The end user.
    pub user: Option<&'a str>,
}

/// Describes a call on demand.
pub trait HasSubject: Sync {
    /// The subject of the call. It is requested only for a call that is slow or traced.
    fn subject(&self) -> Subject<'_>;

    /// The table that the call counts for. `None` if it consists of other calls, which count themselves.
    fn counted_table(&self) -> Option<&str> {
        None
    }
}

impl From<Subject<'_>> for SlowDetails {
    fn from(subject: Subject<'_>) -> SlowDetails {
        let mut details = SlowDetails::default();
        details.caller = subject.caller;
        details.address = subject.address.map(|address| address.to_canonical().to_string());
        details.user = subject.user.filter(|user| !user.is_empty()).map(|user| shown(user.as_bytes()));
        details.key = subject.key.map(shown);
        details.keys = u32::try_from(subject.keys).unwrap_or(u32::MAX);
        details
    }
}

/// The beginning of `bytes`, as text or as hex digits.
fn shown(bytes: &[u8]) -> String {
    let (mut shown, kept) = match std::str::from_utf8(bytes) {
        Ok(text) => {
            let end = (0..=SHOWN_BYTES_MAX.min(text.len())).rfind(|end| text.is_char_boundary(*end)).unwrap_or(0);
            (text[..end].to_owned(), end)
        }
        Err(_) => {
            let mut hex = "0x".to_owned();
            let end = bytes.len().min(SHOWN_BYTES_MAX / 2);
            for byte in &bytes[..end] {
                let _ = write!(hex, "{byte:02x}");
            }
            (hex, end)
        }
    };
    shown.extend((kept < bytes.len()).then_some('…'));
    shown
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn long_keys_are_cut_between_characters() {
        assert_eq!(shown(b"o-17"), "o-17");
        assert_eq!(shown(&[b'k'; 128]), "k".repeat(128));
        assert_eq!(shown("€".repeat(100).as_bytes()), "€".repeat(42) + "…");
        assert_eq!(shown(&[0xff, 1]), "0xff01");
        assert_eq!(shown(&[0xff; 4_096]), format!("0x{}…", "ff".repeat(64)));
    }
}
