//! The limits that a parser checks while it reads the lists of a request. An element takes two bytes in a message, but
//! hundreds in memory. `wire` checks all other limits after the parser.

use trivet_base::document::CHANGES_MAX;
use trivet_base::types::{Error, FEED_ROWS_MAX, Limits, Reason, Result, TRANSACTION_OPERATIONS_MAX};

/// Memory that a decoded element needs besides its bytes in the message.
const ELEMENT_BYTES: usize = 256;
/// Maximum number of elements in all lists of a request, unless the limits of batches are higher. It allows a full batch of
/// full patches.
const ELEMENTS_MAX: usize = 1 << 18;

fn elements_max(limits: &Limits) -> usize {
    ELEMENTS_MAX.max(limits.batch_get_keys_max).max(limits.batch_operations_max)
}

/// The most memory that the lists of one request can need.
pub(super) fn list_bytes_max(limits: &Limits) -> usize {
    elements_max(limits) * ELEMENT_BYTES
}

/// A type of message whose lists have a common limit.
#[derive(Clone, Copy)]
pub enum ListLimit {
    Batch,
    Transaction,
    BatchGet,
    Feed,
    Patch,
}

impl ListLimit {
    /// The limit of the message with this full name.
    pub fn for_message(message: &str) -> Option<ListLimit> {
        match message {
            "trivet.v1.WriteRequest" => Some(ListLimit::Batch),
            "trivet.v1.TransactRequest" => Some(ListLimit::Transaction),
            "trivet.v1.BatchGetRequest" => Some(ListLimit::BatchGet),
            "trivet.v1.FeedRequest" => Some(ListLimit::Feed),
            "trivet.v1.Patch" => Some(ListLimit::Patch),
            _ => None,
        }
    }

    fn check(self, count: usize, limits: &Limits) -> Result<()> {
        const PARTS: &str = "operations and conditions";
        let (whole, parts, count_max) = match self {
            ListLimit::Batch => ("batch", PARTS, limits.batch_operations_max),
            ListLimit::Transaction => {
                ("transaction", PARTS, limits.batch_operations_max.min(TRANSACTION_OPERATIONS_MAX))
            }
            ListLimit::BatchGet => ("batch", "keys", limits.batch_get_keys_max),
            ListLimit::Feed => ("feed", "rows", FEED_ROWS_MAX),
            ListLimit::Patch => ("patch", "changes", CHANGES_MAX),
        };
        if count <= count_max {
            return Ok(());
        }

        let reason = if matches!(self, ListLimit::Patch) { Reason::InvalidRequest } else { Reason::BatchTooLarge };
        Err(Error::new(reason, format!("the {whole} has too many {parts}, at most {count_max} are allowed: split it")))
    }
}

/// Counts the elements of all lists of one request.
pub struct ElementCount<'a> {
    limits: &'a Limits,
    total: usize,
}

impl<'a> ElementCount<'a> {
    /// Begins to count one request.
    pub fn new(limits: &'a Limits) -> ElementCount<'a> {
        ElementCount { limits, total: 0 }
    }

    /// Counts an element. `in_message` is the number of elements in all lists of its message, including this one.
    ///
    /// Errors: `BATCH_TOO_LARGE`; `INVALID_REQUEST` for a patch.
    pub fn add(&mut self, limit: Option<ListLimit>, in_message: usize) -> Result<()> {
        limit.map_or(Ok(()), |limit| limit.check(in_message, self.limits))?;

        let total_max = elements_max(self.limits);
        self.total += 1;
        if self.total > total_max {
            let text = format!("the lists of the request have more than {total_max} elements: send less at once");
            return Err(Error::new(Reason::BatchTooLarge, text));
        }
        Ok(())
    }

    /// The memory that the counted elements need once they are decoded.
    pub fn bytes(&self) -> usize {
        self.total * ELEMENT_BYTES
    }
}
