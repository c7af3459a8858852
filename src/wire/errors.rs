//! Converts errors to and from their form on the wire.
//!
//! A unary call fails with a `google.rpc.Status` that contains an `ErrorInfo {reason, domain: "trivet"}`. If another
//! node should be tried, the metadata entry `leader` holds its id. If waiting helps, a `RetryInfo` says how long. A
//! pipelined call fails with a `Failure` that has the same content. The trailer `trivet-reason` repeats the reason for
//! clients without the `google.rpc` definitions. Programs should act on the reason. The gRPC code is for tools that do
//! not know the reasons:
//!
//! | what the caller does next | reasons | gRPC code |
//! |---|---|---|
//! | correct the request | EMPTY_KEY, KEY_TOO_LARGE, VALUE_TOO_LARGE, BATCH_TOO_LARGE, INVALID_REQUEST, CROSS_SHARD, REQUEST_MISMATCH, INVALID_CURSOR | INVALID_ARGUMENT |
//! | retry here or elsewhere | NOT_LEADER, TOO_STALE, SHARD_NOT_HERE, NO_QUORUM, NOT_READY, VIEW_BEHIND, SOURCE_BEHIND | UNAVAILABLE |
//! | remove the cause | NOT_AN_INTEGER, READ_ONLY_TABLE, PRECONDITION_FAILED, REQUEST_EXPIRED, VIEW_INCOMPLETE | FAILED_PRECONDITION |
//! | remove the cause | TABLE_IN_USE, WRONG_CLUSTER, NOT_ENOUGH_NODES, NOT_A_DOCUMENT, CLOCKS_APART | FAILED_PRECONDITION |
//! | choose a position inside the history window | HISTORY_TRIMMED, CURSOR_TRIMMED | OUT_OF_RANGE |
//! | choose another name | TABLE_EXISTS, NODE_ID_TAKEN, KEY_TAKEN | ALREADY_EXISTS |
//! | create the missing object first | UNKNOWN_TABLE, UNKNOWN_NODE, UNKNOWN_SHARD, UNKNOWN_DOCUMENT | NOT_FOUND |
//! | fetch the topology or read again, then retry | WRONG_EPOCH, CONFLICT, KEY_LOCKED | ABORTED |
//! | slow down, free disk space | OVERLOADED, RATE_LIMITED, DISK_FULL | RESOURCE_EXHAUSTED |
//! | ask the operator | REFUSED_BY_RULE, PERMISSION_DENIED, APPROVAL_REQUIRED | PERMISSION_DENIED |
//! | log in, or renew the token or certificate | UNAUTHENTICATED | UNAUTHENTICATED |
//! | allow more time | DEADLINE_EXCEEDED | DEADLINE_EXCEEDED |
//! | repeat with the same request id | RESULT_UNDETERMINED | UNKNOWN |
//! | check the disk | CORRUPTION | DATA_LOSS |
//! | report the bug | INTERNAL | INTERNAL |
//!
//! A message has at most 800 bytes on the wire. The middle of a longer one is left out.
//!
//! A client decodes the reason. A status without a reason does not come from Trivet. Either a proxy sent it, or a gRPC
//! library created it, for example after a lost connection or an unreadable response. Whatever its code is, the server
//! may have executed the call. So for a write, the client reports RESULT_UNDETERMINED. For a read, the code determines
//! the reason.

use std::borrow::Cow;
use std::collections::HashMap;
use std::time::Duration;

use tonic::metadata::{MetadataMap, MetadataValue};
use tonic::{Code, Status};
use tonic_types::{ErrorDetails, StatusExt};
use trivet_base::types::{Error, Kind, NodeId, Reason};

use super::proto::v1;

/// `ErrorInfo.domain` of all Trivet errors.
pub const DOMAIN: &str = "trivet";
/// The trailer that holds the reason of an error as plain text.
pub const REASON_TRAILER: &str = "trivet-reason";
/// The trailer with [`Error::subject`].
const SUBJECT_TRAILER: &str = "trivet-subject-bin";
/// The key of `ErrorInfo.metadata` that holds the id of the node to try instead.
const LEADER: &str = "leader";
/// Suggested wait before a retry, if the error does not specify one. In about this time, a full queue drains.
const RETRY_AFTER: Duration = Duration::from_millis(50);
/// Maximum number of bytes copied from the message of a status that does not come from Trivet.
const FOREIGN_MESSAGE_BYTES_MAX: usize = 500;
/// Maximum length of a message on the wire. A status has the message in two headers: percent-encoded, which may triple
/// its length, and in base64. All headers together must fit into the 4 KiB that nginx allows by default.
const MESSAGE_BYTES_MAX: usize = 800;
/// Number of bytes kept from the end of a message that is too long. The next step is usually there.
const MESSAGE_END_BYTES: usize = 250;
/// Marks the place where a part of a message is left out.
const GAP: &str = " [...] ";
/// The prefix of the message for an unknown method. It is the same in all releases.
const NO_SUCH_METHOD: &str = "the server has no such method";

/// The gRPC code of a reason, as listed in the table above.
pub fn code(reason: Reason) -> Code {
    match reason {
        Reason::EmptyKey
        | Reason::KeyTooLarge
        | Reason::ValueTooLarge
        | Reason::BatchTooLarge
        | Reason::InvalidRequest
        | Reason::CrossShard
        | Reason::RequestMismatch
        | Reason::InvalidCursor => Code::InvalidArgument,
        Reason::NotAnInteger
        | Reason::NotADocument
        | Reason::ClocksApart
        | Reason::ViewIncomplete
        | Reason::ReadOnlyTable
        | Reason::PreconditionFailed
        | Reason::RequestExpired
        | Reason::TableInUse
        | Reason::WrongCluster
        | Reason::NotEnoughNodes => Code::FailedPrecondition,
        Reason::HistoryTrimmed | Reason::CursorTrimmed => Code::OutOfRange,
        Reason::NotLeader
        | Reason::TooStale
        | Reason::ShardNotHere
        | Reason::NoQuorum
        | Reason::NotReady
        | Reason::SourceBehind
        | Reason::ViewBehind => Code::Unavailable,
        Reason::TableExists | Reason::NodeIdTaken | Reason::KeyTaken => Code::AlreadyExists,
        Reason::UnknownTable | Reason::UnknownNode | Reason::UnknownShard | Reason::UnknownDocument => Code::NotFound,
        Reason::WrongEpoch | Reason::Conflict | Reason::KeyLocked => Code::Aborted,
        Reason::Overloaded | Reason::RateLimited | Reason::DiskFull => Code::ResourceExhausted,
        Reason::RefusedByRule | Reason::PermissionDenied | Reason::ApprovalRequired => Code::PermissionDenied,
        Reason::Unauthenticated => Code::Unauthenticated,
        Reason::DeadlineExceeded => Code::DeadlineExceeded,
        Reason::ResultUndetermined => Code::Unknown,
        Reason::Corruption => Code::DataLoss,
        Reason::Internal => Code::Internal,
    }
}

/// How long to wait before a retry, for errors where waiting helps.
fn advised_wait(error: &Error) -> Option<Duration> {
    error.retry_after.or(match error.kind() {
        Kind::BackOff | Kind::Unavailable => Some(RETRY_AFTER),
        Kind::Redirect if error.leader.is_none() => Some(RETRY_AFTER),
        _ => None,
    })
}

/// Converts an error to a gRPC status.
pub fn to_status(error: &Error) -> Status {
    to_status_with(error, HashMap::new())
}

/// Like [`to_status`], with further entries for `ErrorInfo.metadata`. They must be short, because they travel in a
/// header.
pub fn to_status_with(error: &Error, metadata: HashMap<String, String>) -> Status {
    status_with_code(code(error.reason), error, metadata)
}

fn status_with_code(code: Code, error: &Error, mut metadata: HashMap<String, String>) -> Status {
    if let Some(leader) = error.leader {
        metadata.insert(LEADER.to_owned(), leader.0.to_string());
    }
    let mut details = ErrorDetails::with_error_info(error.reason.as_str(), DOMAIN, metadata);
    if let Some(wait) = advised_wait(error) {
        details.set_retry_info(Some(wait));
    }

    let mut trailers = MetadataMap::new();
    trailers.insert(REASON_TRAILER, MetadataValue::from_static(error.reason.as_str()));
    if let Some(subject) = &error.subject {
        trailers.insert_bin(SUBJECT_TRAILER, MetadataValue::from_bytes(subject));
    }
    Status::with_error_details_and_metadata(code, bounded(&error.message), details, trailers)
}

/// Shortens a message to [`MESSAGE_BYTES_MAX`] by leaving out its middle.
fn bounded(message: &str) -> Cow<'_, str> {
    if message.len() <= MESSAGE_BYTES_MAX {
        return Cow::Borrowed(message);
    }

    let start = prefix(message, MESSAGE_BYTES_MAX - MESSAGE_END_BYTES - GAP.len());
    let end = (message.len() - MESSAGE_END_BYTES..).find_map(|at| message.get(at..)).unwrap_or_default();
    Cow::Owned([start, GAP, end].concat())
}

/// Adds a reason to a status that the gRPC library created because it refused a message. Trivet has not received such a
/// message, so the call had no effect. Returns `None` if the status already has a reason, or if its code can have
/// another cause.
pub fn explain(status: &Status) -> Option<Status> {
    if status.get_details_error_info().is_some() {
        return None;
    }

    match status.code() {
        Code::OutOfRange | Code::ResourceExhausted => {
            let text = format!("the message is too long: {}", clip(status.message()));
            Some(to_status(&Error::new(Reason::BatchTooLarge, text)))
        }
        Code::Internal | Code::InvalidArgument => {
            Some(to_status(&Error::invalid(format!("the message cannot be read: {}", clip(status.message())))))
        }
        // Keep this code: clients in all languages use it to recognize a server that is too old for a method.
        Code::Unimplemented => {
            let text = match status.message() {
                "" => {
                    format!("{NO_SUCH_METHOD}: upgrade it if it is older than the client, or check the method's name")
                }
                text => clip(text).to_owned(),
            };
            Some(status_with_code(Code::Unimplemented, &Error::invalid(text), HashMap::new()))
        }
        _ => None,
    }
}

/// Converts a gRPC status to an error. Set `write` if the call changes something and may have reached a server. Then a
/// status without a Trivet reason becomes `RESULT_UNDETERMINED`, whatever its code is.
pub fn error_of_status(status: &Status, write: bool) -> Error {
    let info = status.get_details_error_info().filter(|info| info.domain == DOMAIN);
    let retry_after = status.get_details_retry_info().and_then(|retry| retry.retry_delay);

    match info {
        // This client calls only methods that its own release has.
        Some(_) if status.code() == Code::Unimplemented && status.message().starts_with(NO_SUCH_METHOD) => {
            Error::invalid("the node runs an older release that lacks this call: upgrade all nodes first")
        }
        Some(info) => Error {
            reason: Reason::parse(&info.reason).unwrap_or_else(|| reason_of_code(status.code(), write)),
            message: status.message().to_owned(),
            leader: info.metadata.get(LEADER).and_then(|id| id.parse().ok()).map(NodeId),
            retry_after,
            subject: status.metadata().get_bin(SUBJECT_TRAILER).and_then(|value| value.to_bytes().ok()).map(Box::new),
            retry_reason: None,
        },
        None if write => Error {
            reason: Reason::ResultUndetermined,
            message: format!(
                "the write may or may not have taken effect: the response is not from Trivet ({:?}: {})",
                status.code(),
                clip(status.message())
            ),
            leader: None,
            retry_after,
            subject: None,
            retry_reason: None,
        },
        None => Error {
            reason: reason_of_code(bare_code(status), false),
            message: format!("{:?}: {}", status.code(), clip(status.message())),
            leader: None,
            retry_after,
            subject: None,
            retry_reason: None,
        },
    }
}

/// The code of a status without a reason, corrected for connection errors. The gRPC library reports some of these as
/// `Unknown` or `Internal`, but they are `Unavailable`. They can be recognized by their source, which a received status
/// does not have.
fn bare_code(status: &Status) -> Code {
    match status.code() {
        Code::Unknown | Code::Internal if std::error::Error::source(status).is_some() => Code::Unavailable,
        code => code,
    }
}

/// Converts an error to the failure in a pipelined answer.
pub fn to_failure(error: &Error) -> v1::Failure {
    v1::Failure {
        code: code(error.reason) as i32,
        reason: error.reason.as_str().to_owned(),
        message: bounded(&error.message).into_owned(),
        leader: error.leader.map(|node| node.0),
        retry_after_ms: advised_wait(error).map(|wait| u64::try_from(wait.as_millis()).unwrap_or(u64::MAX)),
        subject: error.subject.as_deref().cloned(),
    }
}

/// Converts a failure to an error. `write` has the same meaning as in [`error_of_status`].
pub fn error_of_failure(failure: v1::Failure, write: bool) -> Error {
    Error {
        reason: Reason::parse(&failure.reason).unwrap_or_else(|| reason_of_code(Code::from_i32(failure.code), write)),
        message: failure.message,
        leader: failure.leader.map(NodeId),
        retry_after: failure.retry_after_ms.map(Duration::from_millis),
        subject: failure.subject.map(Box::new),
        retry_reason: None,
    }
}

/// Derives a reason from the gRPC code, if the failure has no reason or one that this build does not know. A write
/// counts as refused only if the code proves it. Otherwise its result is undetermined.
fn reason_of_code(code: Code, write: bool) -> Reason {
    match code {
        Code::InvalidArgument
        | Code::OutOfRange
        | Code::FailedPrecondition
        | Code::AlreadyExists
        | Code::NotFound
        | Code::Unimplemented
        | Code::PermissionDenied
        | Code::Unauthenticated => Reason::InvalidRequest,
        Code::ResourceExhausted => Reason::Overloaded,
        Code::DataLoss => Reason::Corruption,
        _ if write => Reason::ResultUndetermined,
        Code::Unavailable | Code::Aborted => Reason::NotReady,
        Code::DeadlineExceeded | Code::Cancelled => Reason::DeadlineExceeded,
        Code::Ok | Code::Unknown | Code::Internal => Reason::Internal,
    }
}

fn clip(text: &str) -> &str {
    prefix(text, FOREIGN_MESSAGE_BYTES_MAX)
}

/// The longest beginning of a text that has at most `bytes_max` bytes.
fn prefix(text: &str, bytes_max: usize) -> &str {
    let mut end = text.len().min(bytes_max);
    while !text.is_char_boundary(end) {
        end -= 1;
    }
    &text[..end]
}

#[cfg(test)]
mod tests {
    use super::*;

    fn samples() -> impl Iterator<Item = Error> {
        Reason::ALL.iter().flat_map(|&reason| {
            let plain = Error::new(reason, format!("a sentence about {}", reason.as_str()));
            let hinted = plain.clone().with_leader(Some(NodeId(7))).with_retry_after(Duration::from_millis(120));
            [plain, hinted]
        })
    }

    /// Asserts that an error arrives unchanged, except that a missing wait is replaced by the suggested one.
    fn assert_same(sent: &Error, got: &Error) {
        assert_eq!((got.reason, &got.message, got.leader), (sent.reason, &sent.message, sent.leader));
        assert_eq!(got.retry_after, advised_wait(sent));
    }

    #[test]
    fn error_reasons_have_the_same_names_and_numbers_in_rust_and_protobuf() {
        let mut numbers = 0;
        for number in 1..=1_000 {
            let Ok(proto) = v1::Reason::try_from(number) else { continue };
            numbers += 1;
            let reason = Reason::parse(proto.as_str_name()).expect("every name of the protocol is a reason");
            assert_eq!(reason as i32, number, "{}", proto.as_str_name());
        }
        assert_eq!(numbers, Reason::ALL.len());
        for &reason in Reason::ALL {
            let proto = v1::Reason::from_str_name(reason.as_str()).expect("every reason is in the protocol");
            assert_eq!(proto as i32, reason as i32);
        }
    }

    #[test]
    fn errors_survive_encoding_and_decoding_in_unary_and_pipelined_responses() {
        for error in samples() {
            for write in [false, true] {
                assert_same(&error, &error_of_status(&to_status(&error), write));
                assert_same(&error, &error_of_failure(to_failure(&error), write));
            }
        }
    }

    #[test]
    fn a_grpc_status_sent_in_headers_keeps_all_error_details() {
        let error = Error::new(Reason::NotLeader, "ask another").with_leader(Some(NodeId(3)));
        let headers = to_status(&error).into_http::<()>().into_parts().0.headers;
        let status = Status::from_header_map(&headers).expect("a status");
        assert_same(&error, &error_of_status(&status, true));
    }

    #[test]
    fn every_status_names_its_reason_in_a_plain_trailer() {
        let trailer = |status: Status| status.into_http::<()>().headers()[REASON_TRAILER].clone();
        for error in samples() {
            assert_eq!(trailer(to_status(&error)), error.reason.as_str());
        }
        assert_eq!(trailer(explain(&Status::unimplemented("")).expect("it gets a reason")), "INVALID_REQUEST");
    }

    #[test]
    fn grpc_codes_match_the_error_kinds() {
        for &reason in Reason::ALL {
            let code = code(reason);
            match reason.kind() {
                Kind::Invalid => assert!(matches!(
                    code,
                    Code::InvalidArgument
                        | Code::FailedPrecondition
                        | Code::OutOfRange
                        | Code::AlreadyExists
                        | Code::PermissionDenied
                        | Code::Unauthenticated
                )),
                Kind::NotFound => assert_eq!(code, Code::NotFound),
                Kind::Undetermined => assert_eq!(code, Code::Unknown),
                Kind::Corrupt => assert_eq!(code, Code::DataLoss),
                Kind::Internal => assert_eq!(code, Code::Internal),
                Kind::Redirect | Kind::Refresh | Kind::BackOff | Kind::Unavailable => assert!(matches!(
                    code,
                    Code::Unavailable | Code::Aborted | Code::ResourceExhausted | Code::DeadlineExceeded
                )),
            }
        }
    }

    #[test]
    fn the_result_of_a_write_is_undetermined_if_the_error_has_no_trivet_reason() {
        let no_metadata = HashMap::<String, String>::new;
        for number in 0..=16 {
            let code = Code::from_i32(number);
            let foreign = ErrorDetails::with_error_info("NOT_LEADER", "proxy.example", no_metadata());
            for status in [Status::new(code, "of a library"), Status::with_error_details(code, "of a proxy", foreign)] {
                assert_eq!(error_of_status(&status, true).reason, Reason::ResultUndetermined, "{code:?}");
                assert_ne!(error_of_status(&status, false).kind(), Kind::Undetermined, "{code:?}");
            }
            for &reason in Reason::ALL {
                let ours = ErrorDetails::with_error_info(reason.as_str(), DOMAIN, no_metadata());
                let status = Status::with_error_details(code, "of Trivet", ours);
                assert_eq!(error_of_status(&status, true).reason, reason, "{code:?}");
            }
        }
        let broken = Status::from_error("the connection is gone".into());
        assert_eq!(broken.code(), Code::Unknown);
        assert_eq!(error_of_status(&broken, false).reason, Reason::NotReady);
        assert_eq!(error_of_status(&broken, true).reason, Reason::ResultUndetermined);
        let newer = v1::Failure { reason: "LATER_REASON".into(), code: Code::Unavailable as i32, ..Default::default() };
        assert_eq!(error_of_failure(newer.clone(), true).reason, Reason::ResultUndetermined);
        assert_eq!(error_of_failure(newer, false).reason, Reason::NotReady);
    }

    #[test]
    fn grpc_library_errors_get_a_trivet_reason_if_the_message_was_certainly_refused() {
        for number in 0..=16 {
            let code = Code::from_i32(number);
            let explained = explain(&Status::new(code, "words of the library"));
            let definite = matches!(
                code,
                Code::OutOfRange
                    | Code::ResourceExhausted
                    | Code::Internal
                    | Code::InvalidArgument
                    | Code::Unimplemented
            );
            assert_eq!(explained.is_some(), definite, "{code:?}");
            let Some(explained) = explained else { continue };
            let error = error_of_status(&explained, true);
            assert_eq!(error.kind(), Kind::Invalid, "{code:?}");
            assert!(error.message.ends_with("words of the library"), "{error}");
            assert!(explain(&explained).is_none(), "once is enough");
        }
        for error in samples() {
            assert!(explain(&to_status(&error)).is_none(), "{error}");
        }
    }

    #[test]
    fn the_headers_of_any_error_fit_into_4_kib_and_keep_both_ends_of_the_message() {
        for filler in ["z", " ", "ä", "€", "🦀"] {
            for count in (190..210).chain(780..810).chain([100_000]) {
                let message = format!("the cause {} the next step", filler.repeat(count));
                let error = Error::new(Reason::NotLeader, &message).with_leader(Some(NodeId(u64::MAX)));
                let error = error.with_retry_after(Duration::from_secs(3_600));
                let headers = to_status(&error).into_http::<()>().into_parts().0.headers;
                let bytes: usize = headers.iter().map(|(name, value)| name.as_str().len() + value.len()).sum();
                assert!(bytes < 3_900, "{bytes} bytes for {count} times {filler:?}");
                let got = error_of_status(&Status::from_header_map(&headers).expect("a status"), true);
                assert_eq!(got, error_of_failure(to_failure(&error), true));
                assert_eq!((got.reason, got.message == message), (error.reason, message.len() <= MESSAGE_BYTES_MAX));
                assert!(got.message.starts_with("the cause ") && got.message.ends_with(" the next step"), "{got}");
            }
        }
    }

    #[test]
    fn a_method_that_the_node_lacks_is_reported_as_a_missing_upgrade() {
        let status = explain(&Status::unimplemented("")).expect("it gets a reason");
        let error = error_of_status(&status, true);
        assert_eq!(error.reason, Reason::InvalidRequest);
        assert!(error.message.ends_with("upgrade all nodes first"), "{error}");
    }

    #[test]
    fn long_error_messages_are_cut_without_splitting_a_character() {
        let long = "ä".repeat(400);
        let error = error_of_status(&Status::unavailable(long), false);
        assert!(error.message.len() < 600);
    }
}
