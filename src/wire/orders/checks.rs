//! The limits of the requests of orders. A node checks each request before it reads or writes anything.

use std::collections::BTreeSet;
use std::fmt::Display;

use trivet_base::document::Number;
use trivet_base::types::{Error, Result};

use super::own_fields::CURRENCY_FIELD;
use super::tables::TIMEOUTS;
use super::{Amount, Checkout, NewOrder, Update, UpdateJob};

/// Maximum length of user ids, product ids and business keys, in bytes.
pub const ID_BYTES_MAX: usize = 256;
/// Maximum length of request ids, order ids and the names in traces, in bytes.
pub const NAME_BYTES_MAX: usize = 128;
/// Maximum length of the note on a step, in bytes.
pub const NOTE_BYTES_MAX: usize = 1_024;
/// Maximum number of items in an order.
pub const ITEMS_MAX: usize = 1_000;
/// Maximum quantity of one item.
pub const QUANTITY_MAX: u32 = 1_000_000;
/// How far in the future `created_ms` may be. Lists are sorted by it, newest first, so an order from the far future
/// would stay on top.
const CREATED_AHEAD_MAX_MS: u64 = 86_400_000;
/// Maximum number of different products in a checkout. Each is one operation of its transaction.
pub const CHECKOUT_PRODUCTS_MAX: usize = 200;
/// Maximum number of jobs of a checkout. With them, an order of the most products still fits into one transaction.
pub const CHECKOUT_JOBS_MAX: usize = 8;
/// Maximum length of the name of a step.
const STEP_NAME_BYTES_MAX: usize = 64;
/// Maximum number of documents in one call of an import.
pub const IMPORT_DOCUMENTS_MAX: usize = 128;
/// Maximum number of levels of lists and objects in an own field. An order wraps it in up to five more, and every reader
/// of documents takes twice as many.
pub const FIELD_DEPTH_MAX: usize = 64;

impl NewOrder {
    /// Rejects a submission with missing or invalid fields.
    pub fn check(&self, now_ms: u64) -> Result<()> {
        check_text("the request id", &self.request_id, NAME_BYTES_MAX)?;
        let submission = &self.submission;
        check_text("the business key", &submission.business_key, ID_BYTES_MAX)?;
        check_text("the user id", &submission.user_id, ID_BYTES_MAX)?;

        if submission.items.len() > ITEMS_MAX {
            let text = format!("the order has {} items; at most {ITEMS_MAX} are allowed", submission.items.len());
            return Err(Error::invalid(text));
        }
        for (item, number) in submission.items.iter().zip(1..) {
            check_text(format_args!("the product id of item {number}"), &item.product_id, ID_BYTES_MAX)?;
            if !(1..=QUANTITY_MAX).contains(&item.quantity) {
                let text =
                    format!("item {number} has a quantity of {}: it must be from 1 to {QUANTITY_MAX}", item.quantity);
                return Err(Error::invalid(text));
            }
        }

        match submission.created_ms {
            Some(0) => Err(Error::invalid("created_ms is 0: omit it, or set the time when the order was placed")),
            Some(at) if at > now_ms.saturating_add(CREATED_AHEAD_MAX_MS) => {
                Err(Error::invalid("created_ms is more than a day in the future: use milliseconds since 1970"))
            }
            _ => Ok(()),
        }
    }
}

impl Checkout {
    /// Rejects a checkout beyond the limits. `delay_max` is the longest delay of a job.
    #[doc(hidden)]
    pub fn check(&self, delay_max: std::time::Duration) -> Result<()> {
        let products: BTreeSet<&str> = self.order.submission.items.iter().map(|item| &*item.product_id).collect();
        let queues: BTreeSet<&str> = self.jobs.iter().map(|job| job.queue.as_str()).collect();

        let wrong = if self.order.submission.items.is_empty() {
            "a checkout needs at least one item".to_owned()
        } else if products.len() > CHECKOUT_PRODUCTS_MAX {
            let count = products.len();
            format!(
                "the checkout has {count} different products; at most {CHECKOUT_PRODUCTS_MAX} are allowed: split it"
            )
        } else if self.debit > self.order.submission.amount {
            "the debit is greater than the amount of the order: lower it".to_owned()
        } else if self.pay_within.is_zero() || self.pay_within > delay_max {
            format!("the time to pay must be more than 0 and at most {} days", delay_max.as_secs() / 86_400)
        } else if self.jobs.len() > CHECKOUT_JOBS_MAX {
            format!("the checkout has {} jobs; at most {CHECKOUT_JOBS_MAX} are allowed", self.jobs.len())
        } else if queues.len() < self.jobs.len() {
            "two jobs name the same queue, but the key of both is the order id: use one job for each queue".to_owned()
        } else if queues.contains(TIMEOUTS) {
            format!("the queue {TIMEOUTS} is reserved for timeouts: use another queue")
        } else {
            return Ok(());
        };
        Err(Error::invalid(wrong))
    }
}

impl Update {
    #[doc(hidden)]
    pub fn check(&self) -> Result<()> {
        check_request(&self.request_id, &self.who, &self.note)?;
        check_order_id(&self.order_id)?;
        self.to.as_deref().map_or(Ok(()), check_step_name)?;
        self.user_id.iter().try_for_each(|user_id| check_text("the user id", user_id, ID_BYTES_MAX))?;
        self.check_jobs()?;
        self.check_returns()?;

        if self.fields.get(CURRENCY_FIELD).is_some() {
            return Err(Error::invalid("the currency of an order cannot change: leave it out"));
        }
        self.fields.check(0)?;

        if self.refund == Some(Amount::default()) {
            return Err(Error::invalid("the refund is 0: name an amount, or leave the refund out"));
        }
        if self.to.is_none() && self.only_moves() {
            let text =
                "the update changes nothing: give a status or step, a refund, items, own fields, a user or a job";
            return Err(Error::invalid(text));
        }
        Ok(())
    }

    fn check_returns(&self) -> Result<()> {
        let products: BTreeSet<&str> = self.returns.iter().map(|item| &*item.product_id).collect();
        products.iter().try_for_each(|id| check_text("the product id of a returned item", id, ID_BYTES_MAX))?;

        let wrong = if self.returns.len() > CHECKOUT_PRODUCTS_MAX {
            format!("the update returns {} products; at most {CHECKOUT_PRODUCTS_MAX} are allowed", self.returns.len())
        } else if products.len() < self.returns.len() {
            "the update returns a product twice: add up its pieces".to_owned()
        } else if self.returns.iter().any(|item| item.quantity == 0) {
            "the update returns 0 pieces of a product: leave it out".to_owned()
        } else {
            return Ok(());
        };
        Err(Error::invalid(wrong))
    }

    fn check_jobs(&self) -> Result<()> {
        for name in self.jobs.iter().filter_map(|job| job.name.as_deref()) {
            check_text("the name of a job", name, NAME_BYTES_MAX)?;
        }

        let labels: BTreeSet<String> = self.jobs.iter().map(UpdateJob::label).collect();
        let wrong = if self.jobs.len() > CHECKOUT_JOBS_MAX {
            format!("the update has {} jobs; at most {CHECKOUT_JOBS_MAX} are allowed", self.jobs.len())
        } else if labels.len() < self.jobs.len() {
            "two jobs have the same queue and the same key: give them different names".to_owned()
        } else if self.jobs.iter().any(|job| job.queue == TIMEOUTS) {
            format!("the queue {TIMEOUTS} is reserved for timeouts: use another queue")
        } else {
            return Ok(());
        };
        Err(Error::invalid(wrong))
    }

    /// Whether the request changes at most the status or the step.
    #[doc(hidden)]
    pub fn only_moves(&self) -> bool {
        let concerns_refund = self.refund.is_some() || !self.returns.is_empty() || self.rejects_refund;
        !concerns_refund && self.fields.is_empty() && self.user_id.is_none() && self.jobs.is_empty()
    }
}

/// Checks the texts that an order records about a request.
fn check_request(request_id: &str, who: &str, note: &str) -> Result<()> {
    check_text("the request id", request_id, NAME_BYTES_MAX)?;
    check_text("the name in `who`", who, NAME_BYTES_MAX)?;
    check_length("the note", note, NOTE_BYTES_MAX)
}

/// Rejects a text that cannot name a step or a status.
pub fn check_step_name(name: &str) -> Result<()> {
    check_text("the name of a step", name, STEP_NAME_BYTES_MAX)?;
    if !name.bytes().all(|byte| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'_' | b'-')) {
        return Err(Error::invalid(format!("{name:?} cannot name a step: use only a to z, digits, `_` and `-`")));
    }
    Ok(())
}

/// Rejects a text that cannot be an order id.
pub fn check_order_id(id: &str) -> Result<()> {
    check_text("the order id", id, NAME_BYTES_MAX)?;
    if id.bytes().any(|byte| matches!(byte, b'{' | b'}' | b'/') || !byte.is_ascii_graphic()) {
        return Err(Error::invalid("an order id consists of visible ASCII characters without braces and slashes"));
    }
    Ok(())
}

/// Rejects a text that is empty or too long.
pub fn check_text(what: impl Display, text: &str, bytes_max: usize) -> Result<()> {
    if text.is_empty() {
        return Err(Error::invalid(format!("{what} is missing")));
    }
    check_length(what, text, bytes_max)
}

/// Rejects a text that is too long.
pub fn check_length(what: impl Display, text: &str, bytes_max: usize) -> Result<()> {
    if text.len() > bytes_max {
        return Err(Error::invalid(format!("{what} has {} bytes; at most {bytes_max} are allowed", text.len())));
    }
    Ok(())
}

/// Rejects an import or a replay of too many orders at once.
pub fn check_document_count(documents: usize) -> Result<()> {
    if documents > IMPORT_DOCUMENTS_MAX {
        return Err(Error::invalid(format!("one call imports at most {IMPORT_DOCUMENTS_MAX} orders")));
    }
    Ok(())
}

/// Refuses a valid JSON text that some reader of orders could not use. The error continues a sentence about the text.
pub fn check_readable(json: &str) -> Result<(), String> {
    check_nested(json, FIELD_DEPTH_MAX)
}

/// Like [`check_readable`], for a whole document. An update records its fields three levels deep.
pub fn check_readable_document(json: &str) -> Result<(), String> {
    check_nested(json, FIELD_DEPTH_MAX + 4)
}

fn check_nested(json: &str, depth_max: usize) -> Result<(), String> {
    let mut depth = 0_usize;
    let mut rest = json;
    while let Some(&first) = rest.as_bytes().first() {
        let length = match first {
            b'"' => text_length(rest)?,
            b'-' | b'0'..=b'9' => number_length(rest)?,
            _ => 1,
        };
        rest = rest.get(length..).unwrap_or_default();

        depth = (depth + usize::from(b"[{".contains(&first))).saturating_sub(usize::from(b"]}".contains(&first)));
        if depth > depth_max {
            return Err(format!("has more than {FIELD_DEPTH_MAX} levels: flatten it, or store it as a text"));
        }
    }
    Ok(())
}

/// The length of the quoted text with which `json` begins.
fn text_length(json: &str) -> Result<usize, String> {
    let mut texts = serde_json::Deserializer::from_str(json).into_iter::<String>();
    match texts.next() {
        Some(Ok(_)) => Ok(texts.byte_offset()),
        _ => Err("has half of a character, such as \\ud83c of an emoji: cut texts between whole characters".to_owned()),
    }
}

/// The length of the number with which `json` begins.
fn number_length(json: &str) -> Result<usize, String> {
    let length = json.bytes().take_while(|byte| byte.is_ascii_digit() || b"+-.eE".contains(byte)).count();
    let number = &json[..length];
    let is_zero = || number.bytes().take_while(|byte| !b"eE".contains(byte)).all(|byte| b"-0.".contains(&byte));

    let fits_double = number.parse::<f64>().is_ok_and(|double| double.is_finite() && (double != 0.0 || is_zero()));
    match fits_double && Number::parse(number.as_bytes()).is_some_and(Number::is_comparable) {
        true => Ok(length),
        false => Err("has a number that is too large or too small for most programs: store it as a text".to_owned()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn invalid_and_too_long_ids_are_rejected() {
        for wrong in ["", "a b", "{a}", "a/b", "ä", "a\n"] {
            assert!(check_order_id(wrong).is_err(), "{wrong:?}");
        }
        assert!(check_text("it", &"x".repeat(256), ID_BYTES_MAX).is_ok());
        let long = check_text("it", &"x".repeat(257), ID_BYTES_MAX).expect_err("too long");
        assert_eq!(long.message, "it has 257 bytes; at most 256 are allowed");
        assert_eq!(check_text("it", "", 5).expect_err("empty").message, "it is missing");
    }

    #[test]
    fn json_is_refused_if_any_reader_would_fail_on_it() {
        let nested = |levels: usize| format!("{}{}", "[".repeat(levels), "]".repeat(levels));
        for json in [r#"{"a[":"\ud83c\udf89 é [[ \" 1e999","b":[1e308,-0.0e-9,12.50,true]}"#, &nested(FIELD_DEPTH_MAX)]
        {
            assert_eq!(check_readable(json), Ok(()), "{json}");
        }
        for json in [r#""a \ud83c""#, r#"{"\udf89":1}"#, "[1e309]", "1e-999", &nested(FIELD_DEPTH_MAX + 1)] {
            assert!(check_readable(json).is_err(), "{json}");
        }
    }
}
