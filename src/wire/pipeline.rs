//! Calls and answers on a pipelined stream.
//!
//! A stream carries the calls of many callers. Each answer has the id of its call. An invalid call gets an error as its
//! answer and does not affect the other calls on the stream.

use std::time::Duration;

use trivet_base::types::{Error, Limits, Rank, Request, Response, Result, TableId, TableRef, TraceParent};

use super::errors::{error_of_failure, to_failure};
use super::feed::{encode_claim, encode_feed};
use super::proto::v1::{self, answer, call};
use super::questions::{Question, accepted_age, encode_changes, encode_level, encode_scan, max_source_age};
use super::writes::{encode_transaction, encode_write};

/// A call as decoded by the server.
#[derive(Debug)]
pub struct IncomingCall {
    /// The id that the caller chose. The answer carries the same id.
    pub id: u64,
    /// The table and the request, or the reason why the call is refused.
    pub question: Result<(String, Request)>,
    /// Whether the call is a `get` of one key. Its answer has a different type than that of a `BatchGet`.
    pub single: bool,
    /// For a `get`: the version whose value the caller has, and does not want again.
    pub unless_version: Option<u64>,
    /// Whether a long answer may contain only its first part. The caller then requests the rest.
    pub partial: bool,
    /// How long the caller waits for the answer. None if the call does not say.
    pub patience: Option<Duration>,
    /// Whether another node forwarded the call. If so, this node must answer or refuse the call and not forward it
    /// again.
    pub forwarded: bool,
    /// Whether a read wants the stored rows, whatever the role of the cluster.
    pub beyond_cut: bool,
    /// Whether a write asks to change a protected table.
    pub overrides_protection: bool,
    /// The table's id, if the caller knows it.
    pub table: Option<TableId>,
    /// How important the call is, if the caller says so.
    pub rank: Option<Rank>,
    /// The end user on whose behalf the call is made; empty if the caller names none.
    pub user: String,
    /// The age that a read accepts during an outage, if the caller says so.
    pub older: Option<Duration>,
    /// The greatest source age that a read allows, if the caller says so.
    pub max_source_age: Option<Duration>,
    /// The trace context, if the caller sent a valid one.
    pub trace: Option<TraceParent>,
}

/// Whether a call waits until there are changes, so that it may take long without any work.
pub fn waits_for_changes(call: &v1::Call) -> bool {
    matches!(call.call, Some(call::Call::Changes(_)))
}

/// Decodes and checks a call. An invalid call keeps its id, so that the error reaches the caller.
pub fn call(call: v1::Call, limits: &Limits) -> IncomingCall {
    // `decode` consumes the message, so first take the options that a `Request` has no place for.
    let single = matches!(call.call, Some(call::Call::Get(_)));
    let unless_version = match &call.call {
        Some(call::Call::Get(question)) => question.unless_version,
        _ => None,
    };
    let partial = match &call.call {
        Some(call::Call::BatchGet(question)) => question.partial,
        Some(call::Call::History(question)) => question.partial,
        _ => false,
    };
    let freshness = match &call.call {
        Some(call::Call::Get(question)) => question.freshness(),
        Some(call::Call::ScanPage(question)) => question.freshness(),
        Some(call::Call::Lookup(question)) => question.freshness(),
        Some(call::Call::FilteredScan(question)) => question.freshness(),
        Some(call::Call::FilteredLookup(question)) => question.freshness(),
        Some(call::Call::BatchGet(question)) => question.freshness(),
        _ => None,
    };

    let question = match call.call {
        Some(call::Call::Get(question)) => question.decode(limits),
        Some(call::Call::Write(question)) => question.decode(limits),
        Some(call::Call::Transact(question)) => question.decode(limits),
        Some(call::Call::Claim(question)) => question.decode(limits),
        Some(call::Call::Feed(question)) => (*question).decode(limits),
        Some(call::Call::ScanPage(question)) => question.decode(limits),
        Some(call::Call::Lookup(question)) => question.decode(limits),
        Some(call::Call::FilteredScan(question)) => (*question).decode(limits),
        Some(call::Call::FilteredLookup(question)) => (*question).decode(limits),
        Some(call::Call::History(question)) => question.decode(limits),
        Some(call::Call::BatchGet(question)) => question.decode(limits),
        Some(call::Call::Changes(question)) => question.decode(limits),
        Some(call::Call::Service(_)) => Err(Error::invalid("the call of a service is no request for rows")),
        None => Err(Error::invalid("the call has no request, or one this server does not know")),
    };

    IncomingCall {
        id: call.id,
        question: Limits::check_user(&call.user).and(question),
        single,
        unless_version,
        partial,
        patience: (call.deadline_ms != 0).then(|| Duration::from_millis(call.deadline_ms.into())),
        forwarded: call.forwarded,
        beyond_cut: call.beyond_cut,
        overrides_protection: call.overrides_protection,
        table: Some(TableId(call.table_id)).filter(|id| id.0 != 0),
        // Only nodes make calls that are never refused.
        rank: Rank::from_number(call.rank).filter(|rank| call.forwarded || *rank != Rank::TOP),
        user: call.user,
        trace: TraceParent::parse(&call.traceparent),
        older: accepted_age(freshness),
        max_source_age: max_source_age(freshness),
    }
}

/// Encodes the answer to call `id`. `single` is the field of its [`IncomingCall`].
pub fn answer(id: u64, single: bool, result: Result<Response>) -> v1::Answer {
    let encoded = result.and_then(|response| match &response {
        Response::Values(_) if single => response.try_into().map(answer::Answer::Get),
        Response::Values(_) => response.try_into().map(answer::Answer::BatchGet),
        Response::Written(_) => response.try_into().map(answer::Answer::Write),
        Response::Page(page) if page.body.view_keys.is_some() => response.try_into().map(answer::Answer::Lookup),
        Response::Page(_) => response.try_into().map(answer::Answer::ScanPage),
        Response::Changes(_) => response.try_into().map(answer::Answer::Changes),
        Response::Claimed(_) => response.try_into().map(answer::Answer::Claim),
        Response::Fed(_) => response.try_into().map(answer::Answer::Feed),
    });
    let answer = encoded.unwrap_or_else(|error| answer::Answer::Failure(to_failure(&error)));
    v1::Answer { id, answer: Some(answer) }
}

/// Encodes `request` for `table` as a call without a rank or a user. A read of one key becomes a `get`.
///
/// Calls for histories accept partial answers. Reads of several keys accept them only if the call is not `forwarded`,
/// because a node that combines the reads of several shards needs complete answers.
pub fn encode_call<'a>(
    id: u64,
    table: impl Into<TableRef<'a>>,
    request: &Request,
    timeout: Duration,
    forwarded: bool,
) -> v1::Call {
    let TableRef { name: table, id: table_id } = table.into();
    let call = match request {
        Request::Read(read) => match read.keys.as_slice() {
            [key] => call::Call::Get(v1::GetRequest {
                table: table.to_owned(),
                key: key.clone(),
                level: encode_level(read.level, read.any_replica),
                unless_version: None,
            }),
            keys => call::Call::BatchGet(v1::BatchGetRequest {
                table: table.to_owned(),
                keys: keys.to_vec(),
                level: encode_level(read.level, read.any_replica),
                partial: !forwarded,
            }),
        },
        Request::Write(write) => call::Call::Write(encode_write(table, write)),
        Request::Transact(transaction) => call::Call::Transact(encode_transaction(transaction)),
        Request::Claim(claim) => call::Call::Claim(encode_claim(table, claim)),
        Request::Feed(feed) => call::Call::Feed(Box::new(encode_feed(table, feed))),
        Request::Scan(scan) => encode_scan(table, scan),
        Request::Changes(changes) => call::Call::Changes(encode_changes(table, changes)),
        Request::History { key, before, rows_max } => call::Call::History(v1::HistoryRequest {
            table: table.to_owned(),
            key: key.clone(),
            limit: *rows_max as u64,
            before: before.map(|version| version.0),
            partial: true,
        }),
    };

    let table_id = table_id.map_or(0, |id| id.0);
    let deadline_ms = encode_timeout(timeout);
    v1::Call { id, call: Some(call), deadline_ms, forwarded, table_id, ..v1::Call::default() }
}

/// Encodes how long a caller waits. The time is rounded up to at least one millisecond, because 0 means no deadline.
pub fn encode_timeout(timeout: Duration) -> u32 {
    u32::try_from(timeout.as_micros().div_ceil(1_000)).unwrap_or(u32::MAX).max(1)
}

/// Decodes the response or the error of an answer. `write` says whether the call could have had an effect.
pub fn decode_answer(answer: v1::Answer, write: bool) -> Result<Response> {
    match answer.answer {
        Some(answer::Answer::Get(body)) => body.try_into(),
        Some(answer::Answer::BatchGet(body)) => body.try_into(),
        Some(answer::Answer::Write(body)) => body.try_into(),
        Some(answer::Answer::ScanPage(body)) => body.try_into(),
        Some(answer::Answer::Lookup(body)) => body.try_into(),
        Some(answer::Answer::Changes(body)) => body.try_into(),
        Some(answer::Answer::Claim(body)) => body.try_into(),
        Some(answer::Answer::Feed(body)) => body.try_into(),
        Some(answer::Answer::Failure(failure)) => Err(error_of_failure(failure, write)),
        Some(answer::Answer::NeededBytes(_)) => {
            Err(Error::internal("the node asks for memory, but the call set no limit"))
        }
        Some(answer::Answer::Service(_)) | None => {
            Err(Error::internal("the response is empty, or one this client does not know"))
        }
    }
}

#[cfg(test)]
mod tests {
    use bytes::Bytes;
    use proptest::prelude::*;
    use prost::Message;
    use trivet_base::types::*;

    use super::*;

    fn bytes() -> impl Strategy<Value = Bytes> {
        prop::collection::vec(any::<u8>(), 1..20).prop_map(Bytes::from)
    }

    fn timestamp() -> impl Strategy<Value = Timestamp> {
        any::<u64>().prop_map(Timestamp)
    }

    fn level() -> impl Strategy<Value = ReadLevel> {
        prop_oneof![
            Just(ReadLevel::Linearizable),
            Just(ReadLevel::Any),
            timestamp().prop_map(|timestamp| ReadLevel::AtLeast(Token { timestamp })),
            timestamp().prop_map(ReadLevel::AsOf),
            (0..u64::from(u32::MAX)).prop_map(|millis| ReadLevel::MaxAge(Duration::from_millis(millis))),
        ]
    }

    fn test() -> impl Strategy<Value = Test> {
        prop_oneof![
            timestamp().prop_map(Test::Version),
            Just(Test::Absent),
            Just(Test::Present),
            bytes().prop_map(Test::Value),
            field_test().prop_map(|test| Test::Field(Box::new(test))),
        ]
    }

    fn field_test() -> impl Strategy<Value = FieldTest> {
        use Comparison::*;
        let all = vec![Equal, NotEqual, Less, LessOrEqual, Greater, GreaterOrEqual, Present, Absent];
        ("[a-z]{1,4}", prop::sample::select(all), any::<i32>()).prop_map(|(path, comparison, number)| {
            let operand = if matches!(comparison, Present | Absent) { String::new() } else { number.to_string() };
            FieldTest { path, comparison, operand: operand.into() }
        })
    }

    fn field_change() -> impl Strategy<Value = FieldChange> {
        let edit = prop_oneof![
            "[a-zé]{0,4}".prop_map(|text| FieldEdit::Set(format!("\"{text}\"").into())),
            Just(FieldEdit::Remove),
            any::<i32>().prop_map(|number| FieldEdit::Add(format!("{number}.50"))),
        ];
        ("[a-z]{1,4}", edit).prop_map(|(path, edit)| FieldChange { path, edit })
    }

    fn action() -> impl Strategy<Value = Action> {
        prop_oneof![
            (bytes(), prop::option::of(1..u64::MAX)).prop_map(|(value, ttl_ms)| Action::Put { value, ttl_ms }),
            Just(Action::Delete),
            any::<i64>().prop_map(|delta| Action::Increment { delta }),
            timestamp().prop_map(|to| Action::Rollback { to }),
            (any::<i64>(), prop::option::of(i64::MIN..0), prop::option::of(0..i64::MAX), prop::option::of(1..u64::MAX))
                .prop_map(|(delta, min, max, ttl_ms)| Action::Add { delta, min, max, ttl_ms }),
            prop::collection::vec(field_change(), 1..4).prop_map(|changes| Action::Patch { changes }),
            prop::option::of(1..u64::MAX).prop_map(|ttl_ms| Action::Expire { ttl_ms }),
        ]
    }

    fn write() -> impl Strategy<Value = Write> {
        let id = (any::<u64>(), any::<u64>(), 1..u64::MAX).prop_map(|(client, sequence, issued_ms)| RequestId {
            client,
            sequence,
            issued_ms,
        });
        let condition = (bytes(), test()).prop_map(|(key, test)| Condition { key, test });
        let operation = (bytes(), action()).prop_map(|(key, action)| Operation { key, action });
        (prop::option::of(id), prop::collection::vec(condition, 0..4), prop::collection::vec(operation, 1..4))
            .prop_map(|(request, conditions, operations)| Write { request, conditions, operations })
    }

    /// A transaction whose anchor lies in the table `orders`.
    fn transaction() -> impl Strategy<Value = Transaction> {
        write().prop_map(|Write { request, conditions, operations }| {
            let tables = || ["orders", "stock"].into_iter().map(str::to_owned).cycle();
            let conditions = tables().skip(1).zip(conditions).collect();
            Transaction { request, conditions, operations: tables().zip(operations).collect() }
        })
    }

    fn bounds() -> impl Strategy<Value = ScanBounds> {
        prop_oneof![
            Just(ScanBounds::All),
            bytes().prop_map(ScanBounds::Tag),
            bytes().prop_map(ScanBounds::Prefix),
            (prop::option::of(bytes()), prop::option::of(bytes())).prop_map(|(from, to)| ScanBounds::Range(from, to)),
        ]
    }

    fn request() -> impl Strategy<Value = Request> {
        let scan = (
            bounds(),
            any::<bool>(),
            1..4_000usize,
            prop::option::of(bytes()),
            any::<bool>(),
            (level(), any::<bool>()),
        );
        prop_oneof![
            (prop::collection::vec(bytes(), 1..5), level(), any::<bool>())
                .prop_map(|(keys, level, any_replica)| Request::Read(Read { keys, level, any_replica })),
            write().prop_map(Request::Write),
            transaction().prop_map(Request::Transact),
            scan.prop_map(|(bounds, reverse, rows_max, cursor, count_only, (level, any_replica))| {
                Request::Scan(ScanRequest { bounds, reverse, rows_max, cursor, count_only, level, any_replica })
            }),
            (bytes(), prop::option::of(timestamp()), 1..4_000usize)
                .prop_map(|(key, before, rows_max)| Request::History { key, before, rows_max }),
            changes().prop_map(Request::Changes),
        ]
    }

    fn changes() -> impl Strategy<Value = ChangesRequest> {
        let only = prop_oneof![Just(None), Just(Some(ChangeKind::Put)), Just(Some(ChangeKind::Delete))];
        let begin = prop_oneof![
            Just((None, None)),
            bytes().prop_map(|cursor| (Some(cursor), None)),
            timestamp().prop_map(|after| (None, Some(after))),
        ];
        (bounds(), begin, any::<bool>(), only, 1..4_000usize, 0..60_000u64).prop_map(
            |(bounds, (cursor, after), with_previous, only, changes_max, millis)| ChangesRequest {
                bounds,
                cursor,
                after,
                with_previous,
                only,
                changes_max,
                wait: Duration::from_millis(millis),
                until: (millis % 2 == 0).then_some(Timestamp(millis)),
            },
        )
    }

    fn change() -> impl Strategy<Value = Change> {
        let what = (prop::option::of(bytes()), prop::option::of(any::<u64>()), prop::option::of(versioned()));
        (bytes(), timestamp(), what).prop_map(|(key, timestamp, (value, expires_ms, previous))| Change {
            key,
            timestamp,
            value,
            expires_ms,
            previous,
        })
    }

    fn header() -> impl Strategy<Value = Header> {
        let role = prop_oneof![Just(Role::Leader), Just(Role::Follower), Just(Role::Learner)];
        (any::<u64>(), any::<u64>(), role, timestamp(), prop::option::of(any::<u32>()), any::<bool>()).prop_map(
            |(shard, node, role, as_of, age, degraded)| Header {
                cluster: ClusterId(shard ^ node),
                node: NodeId(node),
                shard: ShardId(shard),
                epoch: Epoch(shard >> 3),
                role,
                as_of,
                age: age.map(|micros| Duration::from_micros(micros.into())),
                degraded,
                source_age: age.filter(|micros| micros % 2 == 0).map(|micros| Duration::from_millis(micros.into())),
            },
        )
    }

    fn versioned() -> impl Strategy<Value = Versioned> {
        (timestamp(), bytes(), prop::option::of(any::<u64>())).prop_map(|(timestamp, value, expires_ms)| Versioned {
            timestamp,
            value,
            expires_ms,
        })
    }

    fn response() -> impl Strategy<Value = Response> {
        let value = (header(), prop::option::of(versioned())).prop_map(|(header, body)| Answer { header, body });
        let observed = (any::<u32>(), prop::option::of(versioned()))
            .prop_map(|(condition, current)| Observed { condition, current });
        let outcome = (
            any::<bool>(),
            timestamp(),
            prop::collection::vec(prop::option::of(any::<i64>()), 0..4),
            prop::option::of(observed),
        )
            .prop_map(|(applied, timestamp, integers, observed)| Outcome {
                applied,
                timestamp,
                integers,
                observed,
            });
        let row = (bytes(), timestamp(), prop::option::of(bytes()), prop::option::of(any::<u64>()))
            .prop_map(|(key, timestamp, value, expires_ms)| Row { key, timestamp, value, expires_ms });
        let page = (prop::collection::vec(row, 0..4), any::<u64>(), prop::option::of(bytes()))
            .prop_map(|(rows, count, cursor)| Page { rows, count, cursor, ..Page::default() });
        prop_oneof![
            prop::collection::vec(value, 1..4).prop_map(Response::Values),
            (header(), outcome).prop_map(|(header, body)| Response::Written(Answer { header, body })),
            (header(), page).prop_map(|(header, body)| Response::Page(Answer { header, body })),
            (header(), prop::collection::vec(change(), 0..4), bytes()).prop_map(|(header, changes, cursor)| {
                Response::Changes(Answer { header, body: ChangesPage { changes, cursor } })
            }),
        ]
    }

    proptest! {
        #[test]
        fn pipelined_calls_survive_encoding_and_decoding(request in request(), id: u64, millis in 1..u32::MAX, forwarded: bool) {
            let timeout = Duration::from_millis(millis.into());
            let encoded = encode_call(id, "orders", &request, timeout, forwarded).encode_to_vec();
            let arrived = call(v1::Call::decode(&encoded[..]).unwrap(), &Limits::default());
            prop_assert_eq!((arrived.id, arrived.patience, arrived.forwarded), (id, Some(timeout), forwarded));
            prop_assert_eq!(arrived.question.unwrap(), ("orders".to_owned(), request));
        }

        #[test]
        fn pipelined_answers_survive_encoding_and_decoding(response in response(), id: u64, single: bool) {
            let single = single && matches!(&response, Response::Values(values) if values.len() == 1);
            let encoded = answer(id, single, Ok(response.clone())).encode_to_vec();
            let arrived = v1::Answer::decode(&encoded[..]).unwrap();
            prop_assert_eq!(arrived.id, id);
            prop_assert_eq!(decode_answer(arrived, false).unwrap(), response);
        }
    }

    #[test]
    fn the_error_for_an_invalid_pipelined_call_contains_the_id_of_the_call() {
        let refused = call(v1::Call { id: 9, ..Default::default() }, &Limits::default());
        assert_eq!(refused.id, 9);
        assert_eq!(refused.patience, None);
        let error = refused.question.expect_err("it asks nothing");
        let decoded = decode_answer(answer(9, false, Err(error.clone())), true).expect_err("refused");
        assert_eq!(decoded, error);
    }

    #[test]
    fn timeouts_are_rounded_up_to_at_least_one_millisecond() {
        let request = Request::Read(Read { keys: vec!["k".into()], level: ReadLevel::Any, any_replica: false });
        let sent = |timeout| encode_call(1, "t", &request, timeout, false).deadline_ms;
        assert_eq!(sent(Duration::ZERO), 1);
        assert_eq!(sent(Duration::from_micros(1)), 1);
        assert_eq!(sent(Duration::from_micros(1_001)), 2);
        assert_eq!(sent(Duration::MAX), u32::MAX);
    }

    #[test]
    fn a_malformed_pipelined_answer_is_reported_as_an_error() {
        let two = Response::Values(vec![]);
        assert_eq!(decode_answer(answer(1, true, Ok(two)), false).expect_err("unfit").reason, Reason::Internal);
        let headless = v1::Answer { id: 1, answer: Some(answer::Answer::Get(v1::GetResponse::default())) };
        assert_eq!(decode_answer(headless, false).expect_err("unfit").reason, Reason::Internal);
        let empty = v1::Answer { id: 1, answer: None };
        assert_eq!(decode_answer(empty, true).expect_err("unfit").reason, Reason::Internal);
    }
}
