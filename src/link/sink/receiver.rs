//! One request to the receiver of a webhook.

use std::time::{Duration, UNIX_EPOCH};

use bytes::Bytes;
use reqwest::header::{AUTHORIZATION, CONTENT_TYPE, HeaderMap, HeaderValue, RETRY_AFTER};
use reqwest::{Client, Url};
use trivet_base::runtime::Clock;

use super::signer::Signer;
use super::{cause, transport};
use crate::connections::{ReloadingClient, Secrets, Webhook};
use crate::record::Record;

/// A response is read up to this size, only so that the next request can use the same connection.
const RESPONSE_BYTES_MAX: usize = 64 << 10;
/// The longest pause that a receiver can request.
const RETRY_AFTER_MAX: Duration = Duration::from_secs(300);
/// The end of every body.
const BODY_END: &[u8] = b"]}";

/// The receiver of one link.
pub struct WebhookReceiver {
    url: Url,
    client: ReloadingClient<(Client, Signer)>,
    body_start: String,
    clock: Clock,
}

/// The outcome of a request.
pub enum Answer {
    /// The receiver has the records.
    Accepted,
    /// The receiver refuses the content, for this reason.
    Refused(String),
    /// The receiver refuses the size, for this reason.
    TooLarge(String),
    /// The request may succeed later.
    Failed(TransientFailure),
}

/// Why a request may succeed later.
pub struct TransientFailure {
    /// The cause and the next step.
    pub why: String,
    /// The receiver requests at least this pause.
    pub pause: Duration,
    /// Whether a smaller request might have succeeded.
    pub may_be_overload: bool,
}

impl WebhookReceiver {
    /// The receiver of the link with this name.
    pub fn new(webhook: &Webhook, name: &str, clock: Clock) -> WebhookReceiver {
        let settings = webhook.clone();
        let client = ReloadingClient::new(webhook.files.clone(), move |secrets| client(&settings, secrets));
        let body_start = format!(r#"{{"link":{},"records":["#, serde_json::Value::from(name));
        WebhookReceiver { url: webhook.url.clone(), client, body_start, clock }
    }

    /// A body with as many of the first records as fit, and their number. The first record always fits.
    pub fn body<'a>(&self, table: &str, records: impl Iterator<Item = &'a Record>, bytes_max: usize) -> (Bytes, usize) {
        let mut body = self.body_start.clone().into_bytes();
        let mut count = 0;
        for record in records {
            let before = body.len();
            body.extend((count > 0).then_some(b','));
            record.write_json(table, &mut body);
            if count > 0 && body.len() + BODY_END.len() > bytes_max {
                body.truncate(before);
                break;
            }
            count += 1;
        }
        body.extend(BODY_END);
        (body.into(), count)
    }

    /// Posts an empty list, which a working receiver accepts.
    pub async fn post_empty(&self) -> Answer {
        match self.post([self.body_start.as_bytes(), BODY_END].concat().into()).await {
            Answer::Refused(why) | Answer::TooLarge(why) => Answer::Refused(format!(
                "{why} to an empty list of records: make it accept one, and check that it has the secret of \
                 `secret_file`"
            )),
            answer => answer,
        }
    }

    /// Checks that the receiver works.
    pub async fn check(&self) -> Result<(), String> {
        match self.post_empty().await {
            Answer::Accepted => Ok(()),
            Answer::Refused(why) | Answer::TooLarge(why) | Answer::Failed(TransientFailure { why, .. }) => Err(why),
        }
    }

    /// Signs a body and posts it once.
    pub async fn post(&self, body: Bytes) -> Answer {
        let mut response = match self.request(body).await {
            Ok(response) => response,
            Err(setback) => return Answer::Failed(setback),
        };

        let mut read = 0;
        while read <= RESPONSE_BYTES_MAX
            && let Ok(Some(chunk)) = response.chunk().await
        {
            read += chunk.len();
        }

        let answered = format!("the receiver answered {}", cause::status(response.status()));
        let advice = match response.status().as_u16() {
            200..300 => return Answer::Accepted,
            400 | 422 => return Answer::Refused(answered),
            413 => return Answer::TooLarge(answered),
            300..400 => "links follow no redirect, so write the final address into `url`",
            401 | 403 => "check `secret_file`, `token_file` and the clocks",
            404 | 405 => "check the path in `url`",
            _ => "check its log",
        };

        let header = response.headers().get(RETRY_AFTER).and_then(|value| value.to_str().ok());
        let pause = header.and_then(|text| retry_after(text, self.clock.wall_ms()));
        let may_be_overload = pause.is_none() && matches!(response.status().as_u16(), 408 | 500..);
        Answer::Failed(TransientFailure {
            why: format!("{answered}: {advice}"),
            pause: pause.unwrap_or_default(),
            may_be_overload,
        })
    }

    async fn request(&self, body: Bytes) -> Result<reqwest::Response, TransientFailure> {
        let setback = |why, may_be_overload| TransientFailure { why, pause: Duration::ZERO, may_be_overload };
        let (client, signer) = &*self.client.get().await.map_err(|why| setback(why, false))?;

        let mut request = client.post(self.url.clone());
        for (name, value) in signer.headers(&body, self.clock.wall_ms() / 1_000) {
            request = request.header(name, value);
        }

        request.body(body).send().await.map_err(|error| {
            let has_connected = !error.is_connect();
            setback(
                format!("cannot reach the receiver: {}", cause::describe_connection_error(&error.without_url())),
                has_connected,
            )
        })
    }
}

fn client(webhook: &Webhook, secrets: &Secrets) -> Result<(Client, Signer), String> {
    let mut headers = HeaderMap::from_iter([(CONTENT_TYPE, HeaderValue::from_static("application/json"))]);
    if let Some(token) = &secrets.token {
        let mut value = HeaderValue::from_bytes(&[b"Bearer ", token.as_slice()].concat())
            .map_err(|_| "the token of `token_file` contains a line break or a control character: remove it")?;
        value.set_sensitive(true);
        headers.insert(AUTHORIZATION, value);
    }
    let builder = Client::builder().default_headers(headers).timeout(webhook.timeout);
    Ok((transport::client(builder, webhook.url.scheme() == "https", secrets)?, Signer::new(secrets)?))
}

/// The pause that the header `Retry-After` requests, as seconds or as a date.
fn retry_after(text: &str, now_ms: u64) -> Option<Duration> {
    let now = UNIX_EPOCH + Duration::from_millis(now_ms);
    let until_date = || httpdate::parse_http_date(text).ok()?.duration_since(now).ok();
    Some(text.parse().ok().map(Duration::from_secs).or_else(until_date)?.min(RETRY_AFTER_MAX))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_requested_pause_is_a_number_or_a_date_and_is_bounded() {
        for (text, seconds) in [
            ("7", Some(7)),
            ("18446744073709551615", Some(300)),
            ("Thu, 01 Jan 1970 00:01:00 GMT", Some(50)),
            ("Thu, 01 Jan 1970 00:00:01 GMT", None),
            ("-1", None),
        ] {
            assert_eq!(retry_after(text, 10_000), seconds.map(Duration::from_secs), "{text}");
        }
    }
}
