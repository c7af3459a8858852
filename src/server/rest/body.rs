//! Reads the body of a request, within limits of length, memory and time.

use std::time::Duration;

use axum::body::{Body, HttpBody};
use axum::http::{HeaderMap, StatusCode, header};
use bytes::Bytes;
use http_body_util::BodyExt;
use trivet_base::runtime::timeout;
use trivet_base::types::{Error, Limits, Reason};

use super::caller::Caller;
use super::refusal::Refusal;
use crate::service::inbound::Reservation;

/// A longer body is read only from a caller that the node admits.
const OPEN_BYTES_MAX: u64 = 4 << 10;
/// How long a caller may take to send a body.
const BODY_TIMEOUT: Duration = Duration::from_secs(30);
/// How long the node discards a body that it has no memory for. Many clients read the response only after their last byte.
const DISCARD_TIMEOUT: Duration = Duration::from_secs(2);
/// Bytes that JSON may need besides the keys and values of a batch.
const JSON_OVERHEAD_BYTES: usize = 1 << 20;

/// JSON without the byte order mark that some editors and shells write before it.
pub(super) fn without_bom(json: &[u8]) -> &[u8] {
    json.strip_prefix("\u{feff}".as_bytes()).unwrap_or(json)
}

/// The greatest length of a body, and the reason for refusing a longer one.
#[derive(Clone, Copy)]
pub(super) struct BodyLimit(usize, Reason);

impl BodyLimit {
    /// The limit of a JSON object with a few numbers.
    pub(super) const SMALL: BodyLimit = BodyLimit(OPEN_BYTES_MAX as usize, Reason::InvalidRequest);

    /// The limit of a raw value.
    pub(super) fn of_value(limits: &Limits) -> BodyLimit {
        BodyLimit(limits.value_bytes_max, Reason::ValueTooLarge)
    }

    /// The limit of ProtoJSON. It holds the largest batch in base64.
    pub(super) fn of_message(limits: &Limits) -> BodyLimit {
        BodyLimit(2 * limits.batch_bytes_max + JSON_OVERHEAD_BYTES, Reason::BatchTooLarge)
    }

    /// Reads a body. One that announces too many bytes is refused before it is read. `name` names the request in the
    /// audit log. The caller keeps the reservation until it passes the bytes to a service, which makes its own.
    pub(super) async fn read(
        self,
        caller: &Caller,
        name: &'static str,
        headers: &HeaderMap,
        body: Body,
    ) -> Result<(Bytes, Reservation), Refusal> {
        // Otherwise a compressed or partial body would be stored as the value.
        if headers.get(header::CONTENT_ENCODING).is_some_and(|encoding| encoding != "identity")
            || headers.contains_key(header::CONTENT_RANGE)
        {
            let error = Error::invalid("the body is compressed or partial: send it whole, without Content-Encoding");
            return Err(Refusal::with_status(StatusCode::UNSUPPORTED_MEDIA_TYPE, error));
        }
        if headers
            .get_all(header::TRANSFER_ENCODING)
            .iter()
            .any(|coding| !coding.as_bytes().eq_ignore_ascii_case(b"chunked"))
        {
            let error = Error::invalid("the only known Transfer-Encoding is `chunked`: send the body uncompressed");
            return Err(Refusal::with_status(StatusCode::NOT_IMPLEMENTED, error));
        }

        let announced = body.size_hint();
        if announced.lower() > self.0 as u64 {
            return Err(self.too_long());
        }
        if announced.upper().is_none_or(|bytes| bytes > OPEN_BYTES_MAX) {
            caller.admit(name).await?;
        }

        let mut memory = caller.gateway.services.reservation();
        if let Err(error) = memory.grow(announced.lower() as usize) {
            // With this header, the client sends its body only if the node reads it.
            if !headers.contains_key(header::EXPECT) {
                discard(body).await;
            }
            return Err(error.into());
        }

        timeout(BODY_TIMEOUT, self.collect(body, memory)).await.unwrap_or_else(|| {
            let text = format!("the body did not arrive within {} s: send it again", BODY_TIMEOUT.as_secs());
            Err(Refusal::with_status(StatusCode::REQUEST_TIMEOUT, Error::new(Reason::DeadlineExceeded, text)))
        })
    }

    /// Reads a body into reserved memory. The reservation grows if the body has not announced its length.
    async fn collect(self, mut body: Body, mut memory: Reservation) -> Result<(Bytes, Reservation), Refusal> {
        let mut whole = Vec::with_capacity(memory.bytes());
        while let Some(frame) = body.frame().await {
            let frame =
                frame.map_err(|error| Error::invalid(format!("the body is incomplete ({error}): send it again")))?;
            let Ok(data) = frame.into_data() else { continue };

            let length = whole.len() + data.len();
            if length > self.0 {
                return Err(self.too_long());
            }
            if let Err(error) = memory.grow(length.saturating_sub(memory.bytes())) {
                drop((whole, memory));
                discard(body).await;
                return Err(error.into());
            }
            whole.extend_from_slice(&data);
        }
        Ok((whole.into(), memory))
    }

    fn too_long(self) -> Refusal {
        let BodyLimit(bytes_max, reason) = self;
        let error = Error::new(reason, format!("the body is longer than {bytes_max} bytes: send less at once"));
        Refusal::with_status(StatusCode::PAYLOAD_TOO_LARGE, error)
    }
}

async fn discard(mut body: Body) {
    timeout(DISCARD_TIMEOUT, async { while let Some(Ok(_)) = body.frame().await {} }).await;
}
