//! Errors as HTTP responses.

use axum::Json;
use axum::http::{HeaderValue, StatusCode, header};
use axum::response::{IntoResponse, Response};
use serde::Serialize;
use serde_json::value::RawValue;
use serde_json::{Value, json};
use trivet_base::types::{Error, Kind, Reason};

/// Maximum number of characters of a message. A message can quote the request.
const MESSAGE_CHARS_MAX: usize = 800;

/// An error as a response: a status, `{reason, kind, message}`, and `Retry-After` if waiting helps.
#[derive(Debug)]
pub struct Refusal {
    status: StatusCode,
    error: Error,
    /// The order that has refused a change.
    order: Option<Box<RawValue>>,
}

/// The body of a response that has an order.
#[derive(Serialize)]
struct BodyWithOrder<'a> {
    #[serde(flatten)]
    error: Value,
    order: &'a RawValue,
}

impl Refusal {
    /// An error with another status than that of its reason.
    pub fn with_status(status: StatusCode, error: Error) -> Refusal {
        Refusal { status, error, order: None }
    }

    /// An error with the order that has caused it.
    pub(super) fn with_order(error: Error, order: Option<Box<RawValue>>) -> Refusal {
        Refusal { order, ..error.into() }
    }

    /// The body of the response.
    pub(super) fn json(&self) -> Value {
        let message: String = self.error.message.chars().take(MESSAGE_CHARS_MAX).collect();
        json!({ "reason": self.error.reason.as_str(), "kind": kind_name(self.error.kind()), "message": message })
    }
}

impl From<Error> for Refusal {
    fn from(error: Error) -> Refusal {
        Refusal::with_status(status(error.reason), error)
    }
}

impl IntoResponse for Refusal {
    fn into_response(self) -> Response {
        let mut response = match &self.order {
            Some(order) => (self.status, Json(BodyWithOrder { error: self.json(), order })).into_response(),
            None => (self.status, Json(self.json())).into_response(),
        };
        let headers = response.headers_mut();

        if matches!(self.status, StatusCode::TOO_MANY_REQUESTS | StatusCode::SERVICE_UNAVAILABLE) {
            let seconds = self.error.retry_after.unwrap_or_default().as_millis().div_ceil(1_000).max(1);
            headers.insert(header::RETRY_AFTER, u64::try_from(seconds).unwrap_or(u64::MAX).into());
        }
        if self.status == StatusCode::UNAUTHORIZED {
            headers.insert(header::WWW_AUTHENTICATE, HeaderValue::from_static("Bearer"));
        }

        // A load balancer can send the caller's next connection to another node.
        if matches!(
            self.error.reason,
            Reason::NotReady | Reason::NoQuorum | Reason::NotLeader | Reason::DeadlineExceeded
        ) {
            headers.insert(header::CONNECTION, HeaderValue::from_static("close"));
        }
        response
    }
}

/// The status of a reason. Only 500 and 504 leave open whether a write has taken effect.
fn status(reason: Reason) -> StatusCode {
    use Reason::*;
    match (reason, reason.kind()) {
        (Unauthenticated, _) => StatusCode::UNAUTHORIZED,
        (PermissionDenied | RefusedByRule | ApprovalRequired, _) => StatusCode::FORBIDDEN,
        (TableExists | TableInUse | ReadOnlyTable | KeyTaken | NodeIdTaken, _) => StatusCode::CONFLICT,
        (NotAnInteger | NotADocument | NotEnoughNodes | ClocksApart | ViewIncomplete, _) => StatusCode::CONFLICT,
        (HistoryTrimmed | CursorTrimmed | RequestExpired, _) => StatusCode::GONE,
        (PreconditionFailed, _) => StatusCode::PRECONDITION_FAILED,
        (ValueTooLarge, _) => StatusCode::PAYLOAD_TOO_LARGE,
        (WrongCluster, _) => StatusCode::MISDIRECTED_REQUEST,
        (RequestMismatch, _) => StatusCode::UNPROCESSABLE_ENTITY,
        (_, Kind::Invalid) => StatusCode::BAD_REQUEST,
        (_, Kind::NotFound) => StatusCode::NOT_FOUND,
        (_, Kind::BackOff) => StatusCode::TOO_MANY_REQUESTS,
        (_, Kind::Redirect | Kind::Refresh | Kind::Unavailable) => StatusCode::SERVICE_UNAVAILABLE,
        (_, Kind::Undetermined) => StatusCode::GATEWAY_TIMEOUT,
        (_, Kind::Corrupt | Kind::Internal) => StatusCode::INTERNAL_SERVER_ERROR,
    }
}

fn kind_name(kind: Kind) -> &'static str {
    match kind {
        Kind::Redirect => "redirect",
        Kind::Refresh => "refresh",
        Kind::BackOff => "back_off",
        Kind::Invalid => "invalid",
        Kind::NotFound => "not_found",
        Kind::Unavailable => "unavailable",
        Kind::Undetermined => "undetermined",
        Kind::Corrupt => "corrupt",
        Kind::Internal => "internal",
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    #[test]
    fn only_an_undetermined_write_gives_504() {
        for &reason in Reason::ALL {
            assert_eq!(status(reason) == 504, reason == Reason::ResultUndetermined, "{reason:?}");
            assert!(!reason.kind().leaves_open() || [500, 504].contains(&status(reason).as_u16()), "{reason:?}");
        }
    }

    #[test]
    fn retry_after_is_rounded_up_to_seconds() {
        let header = |error: Error| Refusal::from(error).into_response().headers().get(header::RETRY_AFTER).cloned();
        let limited = Error::new(Reason::RateLimited, "for a test");
        assert_eq!(header(limited.clone().with_retry_after(Duration::from_millis(2_001))), Some(3.into()));
        assert_eq!(header(limited), Some(1.into()));
        assert_eq!(header(Error::invalid("for a test")), None);
    }
}
