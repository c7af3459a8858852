//! Checks the limits of requests, all in one place.
//!
//! The gRPC service checks every request that it receives, including those that another node forwards. A request that
//! exceeds a limit is refused with an error that states the limit. There are two exceptions: a page size or a wait for
//! changes that exceeds its limit is reduced to the limit. The client notices no difference, because any page may end
//! early.

use std::borrow::Cow;
use std::time::Duration;

use bytes::Bytes;
use trivet_base::document;
use trivet_base::keyspace::CHANGES_CURSOR_BYTES_MAX;
use trivet_base::types::{
    Action, Condition, Error, Limits, Operation, Reason, Request, RequestId, Result, ScanBounds, TRANSACTION_BYTES_MAX,
    TRANSACTION_OPERATIONS_MAX, Test, Transaction, Write,
};

/// Limits on the length of a scan cursor. A cursor contains an encoded key and a few fixed fields, and an encoded key
/// is at most about twice as long as the key.
const CURSOR_BYTES_MAX_PER_KEY_BYTE: usize = 4;
const CURSOR_BYTES_MAX_FIXED: usize = 256;

/// Longest time that a request may wait for new changes. Longer waits are reduced to this.
const WAIT_MAX: Duration = Duration::from_secs(60);

/// Refuses a request that exceeds `limits`. Reduces the page size and the wait for changes to their limits. A page size
/// of 0 becomes the maximum.
pub fn check(request: &mut Request, limits: &Limits) -> Result<()> {
    match request {
        Request::Scan(scan) => scan.rows_max = clamp_rows(scan.rows_max, limits),
        Request::Changes(changes) => {
            changes.changes_max = clamp_rows(changes.changes_max, limits);
            changes.wait = changes.wait.min(WAIT_MAX);
        }
        Request::History { rows_max, .. } => *rows_max = clamp_rows(*rows_max, limits),
        _ => {}
    }
    check_sizes(request, limits)
}

/// Like [`check`], for a borrowed request. It copies only one that asks for a page.
pub fn checked<'a>(request: &'a Request, limits: &Limits) -> Result<Cow<'a, Request>> {
    if !matches!(request, Request::Scan(_) | Request::Changes(_) | Request::History { .. }) {
        return check_sizes(request, limits).map(|()| Cow::Borrowed(request));
    }
    let mut paged = request.clone();
    check(&mut paged, limits).map(|()| Cow::Owned(paged))
}

fn check_sizes(request: &Request, limits: &Limits) -> Result<()> {
    match request {
        Request::Read(read) => {
            let total = read.keys.iter().map(Bytes::len).sum();
            check_batch(read.keys.len(), limits.batch_get_keys_max, "keys", total, limits)?;
            read.keys.iter().try_for_each(|key| check_key(key, limits))
        }
        Request::Write(write) => check_write(write, limits),
        Request::Transact(transaction) => check_transaction(transaction, limits),
        Request::Claim(_) => Ok(()),
        Request::Feed(feed) => super::feed::check_feed(feed, limits),
        Request::Scan(scan) => {
            if let Some(cursor) = &scan.cursor {
                let bytes_max = limits.key_bytes_max * CURSOR_BYTES_MAX_PER_KEY_BYTE + CURSOR_BYTES_MAX_FIXED;
                check_cursor(cursor, bytes_max)?;
            }
            check_bounds(&scan.bounds, limits)
        }
        Request::Changes(changes) => {
            if let Some(cursor) = &changes.cursor {
                check_cursor(cursor, CHANGES_CURSOR_BYTES_MAX)?;
            }
            if changes.cursor.is_some() && changes.after.is_some() {
                return Err(Error::invalid("`cursor` and `after` exclude each other: leave one of them out"));
            }
            check_bounds(&changes.bounds, limits)
        }
        Request::History { key, .. } => check_key(key, limits),
    }
}

fn check_cursor(cursor: &Bytes, bytes_max: usize) -> Result<()> {
    if cursor.len() > bytes_max {
        let text = "the cursor is too long to be valid: pass the cursor of the last page unchanged";
        return Err(Error::new(Reason::InvalidCursor, text));
    }
    Ok(())
}

fn check_bounds(bounds: &ScanBounds, limits: &Limits) -> Result<()> {
    let bounds = match bounds {
        ScanBounds::All | ScanBounds::Stored => [None, None],
        ScanBounds::Lookup(lookup) => return super::lookup::check_lookup(lookup),
        ScanBounds::Filtered(_) => {
            super::filter::check_filter(bounds.tests())?;
            return check_bounds(bounds.unfiltered(), limits);
        }
        ScanBounds::Tag(key) | ScanBounds::Prefix(key) => [Some(key), None],
        ScanBounds::Range(from, to) => [from.as_ref(), to.as_ref()],
    };
    bounds.into_iter().flatten().try_for_each(|bound| check_length(bound, limits))
}

fn clamp_rows(rows: usize, limits: &Limits) -> usize {
    if rows == 0 { limits.page_rows_max } else { rows.min(limits.page_rows_max) }
}

fn check_write(write: &Write, limits: &Limits) -> Result<()> {
    if write.operations.is_empty() {
        return Err(Error::new(Reason::BatchTooLarge, "a batch needs at least one operation"));
    }
    let total = check_parts(write.request, write.conditions.iter(), write.operations.iter(), limits)?;
    let count = write.operations.len() + write.conditions.len();
    check_batch(count, limits.batch_operations_max, "operations and conditions", total, limits)
}

/// A transaction may become a batch of one shard, so the limits of batches hold for it too.
fn check_transaction(transaction: &Transaction, limits: &Limits) -> Result<()> {
    transaction.require_anchor()?;
    let too_large = |what: String| {
        Err(Error::new(Reason::BatchTooLarge, format!("the transaction has {what}: split it into smaller ones")))
    };

    let count = transaction.operations.len() + transaction.conditions.len();
    let count_max = TRANSACTION_OPERATIONS_MAX.min(limits.batch_operations_max);
    if count > count_max {
        return too_large(format!("{count} operations and conditions, but at most {count_max} are allowed"));
    }
    if transaction.keys().any(|(table, _)| table.is_empty()) {
        return Err(Error::invalid("the table name is missing in an operation or condition of the transaction"));
    }

    let conditions = transaction.conditions.iter().map(|(_, condition)| condition);
    let operations = transaction.operations.iter().map(|(_, operation)| operation);
    let bytes = check_parts(transaction.request, conditions, operations, limits)?;
    let bytes_max = TRANSACTION_BYTES_MAX.min(limits.batch_bytes_max);
    if bytes > bytes_max {
        return too_large(format!("{bytes} bytes of keys and values, but at most {bytes_max} are allowed"));
    }
    Ok(())
}

/// Checks each part of a batch or transaction, and returns the number of bytes of their keys and values.
fn check_parts<'a>(
    request: Option<RequestId>,
    conditions: impl Iterator<Item = &'a Condition>,
    operations: impl Iterator<Item = &'a Operation>,
    limits: &Limits,
) -> Result<usize> {
    if request.is_some_and(|id| id.issued_ms == 0) {
        return Err(Error::invalid("request.issued_ms is missing: set the time of the first attempt"));
    }

    let mut total = 0;
    for Condition { key, test } in conditions {
        check_key(key, limits)?;
        check_value(test.bytes(), limits)?;
        total += key.len() + test.bytes();
        if let Test::Field(test) = test {
            document::check_test(test)?;
        }
    }
    for Operation { key, action } in operations {
        check_key(key, limits)?;
        check_value(action.bytes(), limits)?;
        total += key.len() + action.bytes();
        check_action(action)?;
    }
    Ok(total)
}

fn check_action(action: &Action) -> Result<()> {
    match action {
        Action::Put { ttl_ms: Some(0), .. }
        | Action::Add { ttl_ms: Some(0), .. }
        | Action::Expire { ttl_ms: Some(0) } => {
            Err(Error::invalid("ttl_ms of 0 would expire at once: leave it out, or delete the key"))
        }
        Action::Add { min: Some(min), max: Some(max), .. } if min > max => Err(Error::invalid(format!(
            "min {min} is greater than max {max}, so no sum is allowed: correct the bounds"
        ))),
        Action::Patch { changes } => document::check_changes(changes),
        _ => Ok(()),
    }
}

fn check_batch(count: usize, count_max: usize, what: &str, bytes: usize, limits: &Limits) -> Result<()> {
    let refusal = if count == 0 {
        "it is empty".to_owned()
    } else if count > count_max {
        format!("{count} {what}, at most {count_max} are allowed")
    } else if bytes > limits.batch_bytes_max {
        format!("{bytes} bytes of keys and values, at most {} are allowed", limits.batch_bytes_max)
    } else {
        return Ok(());
    };
    Err(Error::new(Reason::BatchTooLarge, format!("the batch is refused: {refusal}")))
}

pub(super) fn check_key(key: &Bytes, limits: &Limits) -> Result<()> {
    if key.is_empty() {
        return Err(Error::new(Reason::EmptyKey, "a key needs at least one byte"));
    }
    check_length(key, limits)
}

fn check_length(key: &Bytes, limits: &Limits) -> Result<()> {
    if key.len() > limits.key_bytes_max {
        let text = format!("a key of {} bytes; at most {} are allowed", key.len(), limits.key_bytes_max);
        return Err(Error::new(Reason::KeyTooLarge, text));
    }
    Ok(())
}

pub(super) fn check_value(bytes: usize, limits: &Limits) -> Result<()> {
    if bytes > limits.value_bytes_max {
        let text = format!("a value of {bytes} bytes; at most {} are allowed", limits.value_bytes_max);
        return Err(Error::new(Reason::ValueTooLarge, text));
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use trivet_base::types::{FieldChange, FieldEdit, Read, ReadLevel, ScanRequest};

    use super::*;

    fn small() -> Limits {
        Limits {
            key_bytes_max: 8,
            value_bytes_max: 16,
            batch_operations_max: 3,
            batch_bytes_max: 40,
            page_rows_max: 10,
            page_bytes_max: 100,
            batch_get_keys_max: 2,
        }
    }

    fn put(key: &'static str, bytes: usize) -> Operation {
        let value = Bytes::from(vec![b'v'; bytes]);
        Operation { key: Bytes::from_static(key.as_bytes()), action: Action::Put { value, ttl_ms: None } }
    }

    fn write(operations: Vec<Operation>) -> Request {
        Request::Write(Write { operations, ..Write::default() })
    }

    fn read(keys: &[&'static str]) -> Request {
        Request::Read(Read {
            keys: keys.iter().map(|&key| key.into()).collect(),
            level: ReadLevel::Any,
            any_replica: false,
        })
    }

    fn refusal(mut request: Request) -> Option<Reason> {
        check(&mut request, &small()).err().map(|error| error.reason)
    }

    #[test]
    fn requests_exactly_at_a_limit_are_accepted_and_larger_ones_refused_with_a_reason() {
        assert_eq!(refusal(write(vec![put("k", 16)])), None);
        assert_eq!(refusal(write(vec![put("k", 17)])), Some(Reason::ValueTooLarge));
        assert_eq!(refusal(write(vec![put("12345678", 1)])), None);
        assert_eq!(refusal(write(vec![put("123456789", 1)])), Some(Reason::KeyTooLarge));
        assert_eq!(refusal(write(vec![put("", 1)])), Some(Reason::EmptyKey));
        assert_eq!(refusal(write(vec![])), Some(Reason::BatchTooLarge));
        assert_eq!(refusal(write(vec![put("a", 1), put("b", 1), put("c", 1)])), None);
        assert_eq!(
            refusal(write(vec![put("a", 1), put("b", 1), put("c", 1), put("d", 1)])),
            Some(Reason::BatchTooLarge)
        );
        assert_eq!(refusal(write(vec![put("1234", 16), put("1234", 16)])), None);
        assert_eq!(refusal(write(vec![put("1234", 16), put("12345", 16)])), Some(Reason::BatchTooLarge));
        assert_eq!(refusal(read(&["a", "b"])), None);
        assert_eq!(refusal(read(&["a", "b", "c"])), Some(Reason::BatchTooLarge));
        assert_eq!(refusal(read(&[])), Some(Reason::BatchTooLarge));
        assert_eq!(refusal(read(&["a", ""])), Some(Reason::EmptyKey));
    }

    #[test]
    fn a_transaction_has_at_most_256_parts_and_4_mib() {
        let checked = |count: usize, bytes: usize| {
            let operations = vec![("t".to_owned(), put("k", bytes)); count];
            let mut request = Request::Transact(Transaction { operations, ..Transaction::default() });
            let limits = Limits { batch_bytes_max: 12 << 20, ..Limits::default() };
            check(&mut request, &limits).map_err(|error| error.reason)
        };
        assert_eq!((checked(256, 1), checked(4, (1 << 20) - 1)), (Ok(()), Ok(())));
        for (count, bytes) in [(0, 1), (257, 1), (4, 1 << 20)] {
            assert_eq!(checked(count, bytes), Err(Reason::BatchTooLarge), "{count} values of {bytes} bytes");
        }
        assert_eq!(checked(1, (1 << 20) + 1), Err(Reason::ValueTooLarge));
        let only_tests = Transaction::default().when("t", "k", Test::Absent);
        assert_eq!(refusal(Request::Transact(only_tests.clone())), None);
        assert_eq!(refusal(Request::Transact(only_tests.when("", "k", Test::Absent))), Some(Reason::InvalidRequest));
    }

    #[test]
    fn operations_that_contradict_themselves_are_refused() {
        let of = |action| refusal(write(vec![Operation { key: "k".into(), action }]));
        let add = |min, ttl_ms| Action::Add { delta: 1, min: Some(min), max: Some(5), ttl_ms };
        let set = |json: &'static str| Action::Patch {
            changes: vec![FieldChange { path: "a".into(), edit: FieldEdit::Set(json.into()) }],
        };
        for good in [add(5, Some(1)), set("[1]"), Action::Expire { ttl_ms: None }] {
            assert_eq!(of(good), None);
        }
        for bad in [add(6, None), add(0, Some(0)), set("[1"), set(""), Action::Expire { ttl_ms: Some(0) }] {
            assert_eq!(of(bad), Some(Reason::InvalidRequest));
        }
        assert_eq!(of(set("1234567890123456")), Some(Reason::ValueTooLarge));
    }

    #[test]
    fn conditions_count_towards_the_batch_limit() {
        let condition = |test| Condition { key: "k".into(), test };
        let conditions = |conditions: Vec<Condition>| {
            Request::Write(Write { request: None, conditions, operations: vec![put("k", 1)] })
        };
        assert_eq!(refusal(conditions(vec![condition(Test::Absent), condition(Test::Present)])), None);
        assert_eq!(refusal(conditions(vec![condition(Test::Absent); 3])), Some(Reason::BatchTooLarge));
        assert_eq!(refusal(conditions(vec![condition(Test::Value(vec![0; 17].into()))])), Some(Reason::ValueTooLarge));
        let two_values = vec![condition(Test::Value(vec![0; 16].into())), condition(Test::Value(vec![0; 16].into()))];
        assert_eq!(refusal(conditions(two_values)), None);
    }

    #[test]
    fn a_zero_ttl_and_a_request_id_without_a_time_are_refused() {
        let ttl = |ttl_ms| {
            let action = Action::Put { value: "v".into(), ttl_ms };
            write(vec![Operation { key: "k".into(), action }])
        };
        assert_eq!(refusal(ttl(Some(0))), Some(Reason::InvalidRequest));
        assert_eq!(refusal(ttl(Some(1))), None);
        let dated = |issued_ms| {
            let request = Some(RequestId { client: 1, sequence: 1, issued_ms });
            Request::Write(Write { request, conditions: vec![], operations: vec![put("k", 1)] })
        };
        assert_eq!(refusal(dated(0)), Some(Reason::InvalidRequest));
        assert_eq!(refusal(dated(1)), None);
    }

    #[test]
    fn page_sizes_above_the_limit_are_reduced_not_refused() {
        for (asked, given) in [(0, 10), (1, 1), (10, 10), (11, 10), (usize::MAX, 10)] {
            let mut scan = Request::Scan(ScanRequest { rows_max: asked, ..ScanRequest::default() });
            check(&mut scan, &small()).expect("allowed");
            assert!(matches!(scan, Request::Scan(scan) if scan.rows_max == given));
            let mut history = Request::History { key: "k".into(), before: None, rows_max: asked };
            check(&mut history, &small()).expect("allowed");
            assert!(matches!(history, Request::History { rows_max, .. } if rows_max == given));
        }
    }

    #[test]
    fn scan_bounds_and_cursors_have_length_limits() {
        let scan = |bounds, cursor| Request::Scan(ScanRequest { bounds, cursor, ..ScanRequest::default() });
        let long = Bytes::from_static(b"123456789");
        assert_eq!(refusal(scan(ScanBounds::Tag(long.clone()), None)), Some(Reason::KeyTooLarge));
        assert_eq!(refusal(scan(ScanBounds::Prefix(long.clone()), None)), Some(Reason::KeyTooLarge));
        assert_eq!(refusal(scan(ScanBounds::Range(None, Some(long.clone())), None)), Some(Reason::KeyTooLarge));
        assert_eq!(refusal(scan(ScanBounds::Range(Some(long), None), None)), Some(Reason::KeyTooLarge));
        assert_eq!(refusal(scan(ScanBounds::All, Some(vec![0; 288].into()))), None);
        assert_eq!(refusal(scan(ScanBounds::All, Some(vec![0; 289].into()))), Some(Reason::InvalidCursor));
    }
}
