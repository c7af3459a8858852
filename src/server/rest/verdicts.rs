//! The HTTP status of a gRPC response that reports work as not done. Its body stays that response.

use axum::http::StatusCode;
use bytes::Bytes;
use prost::Message;
use trivet_base::types::Result;
use trivet_wire::proto::orders::v1::{CheckoutResponse, CountOrdersResponse, EraseUserResponse};
use trivet_wire::proto::queue::v1::{AcquireResponse, ReleaseResponse};
use trivet_wire::proto::v1::{FeedResponse, WriteResponse};

use super::caller::decoded;

/// One way in which a type of response reports that its call has not done its work.
pub(super) struct Verdict {
    /// The full name of the response's type.
    response: &'static str,
    pub(super) status: StatusCode,
    /// The description in the OpenAPI document.
    pub(super) about: &'static str,
    applies: fn(&Bytes) -> Result<bool>,
}

/// The first verdict that applies to a response decides.
const VERDICTS: &[Verdict] = &[
    Verdict {
        response: "trivet.v1.WriteResponse",
        status: StatusCode::CONFLICT,
        about: "An operation was not possible, and nothing was applied.",
        applies: |message| {
            holds(message, |write: WriteResponse| write.observed.is_some_and(|observed| observed.operation.is_some()))
        },
    },
    Verdict {
        response: "trivet.v1.WriteResponse",
        status: StatusCode::PRECONDITION_FAILED,
        about: "A condition did not hold, and nothing was applied.",
        applies: |message| holds(message, |write: WriteResponse| !write.applied),
    },
    Verdict {
        response: "trivet.v1.FeedResponse",
        status: StatusCode::PRECONDITION_FAILED,
        about: "The range has another token or position, and nothing was applied.",
        applies: |message| holds(message, |feed: FeedResponse| !feed.applied),
    },
    Verdict {
        response: "trivet.orders.v1.CheckoutResponse",
        status: StatusCode::CONFLICT,
        about: "A product is short or the balance is too low, and nothing has changed.",
        applies: |message| holds(message, |checkout: CheckoutResponse| checkout.order.is_none()),
    },
    Verdict {
        response: "trivet.orders.v1.CountOrdersResponse",
        status: StatusCode::CONFLICT,
        about: "The count is unfinished. Repeat the request with `pageToken`.",
        applies: |message| holds(message, |count: CountOrdersResponse| count.count.is_none()),
    },
    Verdict {
        response: "trivet.orders.v1.EraseUserResponse",
        status: StatusCode::CONFLICT,
        about: "The erasure is unfinished. Repeat the request with `pageToken`.",
        applies: |message| holds(message, |erasure: EraseUserResponse| erasure.page_token.is_some()),
    },
    Verdict {
        response: "trivet.queue.v1.AcquireResponse",
        status: StatusCode::CONFLICT,
        about: "Another caller holds the lease.",
        applies: |message| holds(message, |acquisition: AcquireResponse| !acquisition.granted),
    },
    Verdict {
        response: "trivet.queue.v1.ReleaseResponse",
        status: StatusCode::PRECONDITION_FAILED,
        about: "The lease with this token had already ended.",
        applies: |message| holds(message, |release: ReleaseResponse| !release.released),
    },
];

/// The verdicts that a type of response can get.
pub(super) fn of(response: &str) -> impl Iterator<Item = &'static Verdict> {
    VERDICTS.iter().filter(move |verdict| verdict.response == response)
}

/// The status for an encoded response of this type.
pub(super) fn status(response: &str, message: &Bytes) -> Result<StatusCode> {
    for verdict in of(response) {
        if (verdict.applies)(message)? {
            return Ok(verdict.status);
        }
    }
    Ok(StatusCode::OK)
}

fn holds<A: Message + Default>(message: &Bytes, test: impl FnOnce(A) -> bool) -> Result<bool> {
    decoded(message.clone()).map(test)
}

#[cfg(test)]
mod tests {
    use super::super::methods;
    use super::*;

    #[test]
    fn every_response_that_can_be_unapplied_has_a_verdict() {
        let outputs: Vec<_> = methods::all().map(|method| method.descriptor.output()).collect();
        for verdict in VERDICTS {
            assert!(outputs.iter().any(|output| output.full_name() == verdict.response), "{}", verdict.response);
        }

        for output in outputs {
            let applied = output.get_field_by_name("applied");
            let has_flag = applied.is_some_and(|field| field.kind() == prost_reflect::Kind::Bool);
            assert!(!has_flag || of(output.full_name()).next().is_some(), "{}", output.full_name());
        }
    }

    #[test]
    fn only_a_finished_count_or_erasure_gives_200() {
        let of_count = |count, page_token| {
            let message = CountOrdersResponse { header: None, count, page_token }.encode_to_vec();
            status("trivet.orders.v1.CountOrdersResponse", &message.into())
        };
        assert_eq!(of_count(Some(0), None), Ok(StatusCode::OK));
        assert_eq!(of_count(None, Some("token".into())), Ok(StatusCode::CONFLICT));

        let of_erasure = |page_token| {
            let message = EraseUserResponse { page_token, ..Default::default() }.encode_to_vec();
            status("trivet.orders.v1.EraseUserResponse", &message.into())
        };
        assert_eq!(of_erasure(None), Ok(StatusCode::OK));
        assert_eq!(of_erasure(Some("token".into())), Ok(StatusCode::CONFLICT));
    }
}
