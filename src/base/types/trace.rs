//! The trace context of a call, in the form of the W3C header `traceparent`.

use std::fmt;
use std::str::FromStr;

use super::error::Error;

/// The span of a distributed trace within which a call is made.
///
/// ```
/// # use trivet_base as trivet;
/// let text = "00-000000000000000000000000000000a1-00000000000000b2-01";
/// let parent: trivet::types::TraceParent = text.parse()?;
/// assert!(parent.sampled);
/// # Ok::<(), trivet::types::Error>(())
/// ```
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TraceParent {
    /// The id of the trace; not all zeros.
    pub trace: [u8; 16],
    /// The id of the span; not all zeros.
    pub span: [u8; 8],
    /// Whether the caller records the trace.
    pub sampled: bool,
}

impl TraceParent {
    /// The name of the gRPC metadata.
    pub const HEADER: &str = "traceparent";

    /// Parses the header. `None` if it is empty or malformed.
    pub fn parse(text: &str) -> Option<TraceParent> {
        if text.is_empty() {
            return None;
        }

        let mut fields = text.split('-');
        let mut hex = |digits: usize| {
            let lower = |field: &&str| field.bytes().all(|byte| matches!(byte, b'0'..=b'9' | b'a'..=b'f'));
            u128::from_str_radix(fields.next().filter(|field| field.len() == digits).filter(lower)?, 16).ok()
        };

        let version = hex(2)?;
        let trace = hex(32)?;
        let span = u64::try_from(hex(16)?).ok()?;
        let flags = hex(2)?;

        // Later versions of the standard may append fields.
        let valid = version != 0xff && trace != 0 && span != 0 && (version > 0 || fields.next().is_none());
        valid.then_some(TraceParent { trace: trace.to_be_bytes(), span: span.to_be_bytes(), sampled: flags & 1 == 1 })
    }

    /// The id of the trace as 32 hexadecimal digits.
    pub fn trace_id(&self) -> String {
        format!("{:032x}", u128::from_be_bytes(self.trace))
    }
}

impl FromStr for TraceParent {
    type Err = Error;

    fn from_str(text: &str) -> Result<TraceParent, Error> {
        TraceParent::parse(text).ok_or_else(|| {
            Error::invalid("the traceparent is malformed: use 00-TRACE-SPAN-FLAGS with 32, 16 and 2 hexadecimal digits")
        })
    }
}

impl fmt::Display for TraceParent {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "00-{}-{:016x}-{:02x}", self.trace_id(), u64::from_be_bytes(self.span), u8::from(self.sampled))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_well_formed_trace_parents_are_accepted() {
        let good = "00-000000000000000000000000000000a1-00000000000000b2-01";
        let parent = TraceParent::parse(good).expect("well formed");
        assert_eq!((parent.trace[15], parent.span[7], parent.to_string().as_str()), (0xa1, 0xb2, good));
        assert_eq!(TraceParent::parse(&format!("07{}-more", &good[2..])), Some(parent));
        assert_eq!(TraceParent::parse(&good.replace("-01", "-02")), Some(TraceParent { sampled: false, ..parent }));
        for (from, to) in [
            ("a1", "00"),
            ("b2", "00"),
            ("a1", "A1"),
            ("a1", "é"),
            ("a1", "a"),
            ("00-", "ff-"),
            ("-01", "-+1"),
            ("-01", ""),
            ("-01", "-01-"),
        ] {
            assert_eq!(TraceParent::parse(&good.replacen(from, to, 1)), None, "{from} replaced by {to}");
        }
    }
}
