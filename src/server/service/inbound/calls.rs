//! Reads a pipelined stream call by call, instead of message by message.
//!
//! So a call that exceeds a limit or the budget fails alone, and the calls behind it do not wait for memory. A message with
//! a million calls is decoded only as fast as they are answered.

use std::sync::Arc;

use futures::stream::{self, BoxStream, StreamExt};
use parking_lot::Mutex;
use prost::Message;
use prost::encoding::WireType;
use tonic::Status;
use trivet_base::types::{Error, Result};
use trivet_wire::proto::v1::{Answer, Call};
use trivet_wire::{self as wire, to_status};

use super::budget::{Reservation, request_bytes_max};
use super::reader::{BodyReader, PREFIX_BYTES, incomplete};
use super::shape::{MessageShape, unreadable};

/// The path of the method.
pub(super) const PIPELINE: &str = "/trivet.v1.Kv/Pipeline";
/// The numbers of the fields `PipelineRequest.calls` and `Call.id`.
const CALLS_FIELD: u32 = 1;
const ID_FIELD: u32 = 1;
/// The reader hands over the calls of a message when it has this many, or when they need this much memory.
const ARRIVALS_MAX: usize = 1_024;
const ARRIVALS_BYTES_MAX: usize = 1 << 20;

/// Calls that have arrived together.
pub struct Arrivals {
    /// The calls, each with its part of `memory`.
    pub calls: Vec<(Call, usize)>,
    /// The answers to the calls that were refused before they were decoded.
    pub refused: Vec<Answer>,
    /// The memory of the calls.
    pub memory: Reservation,
}

/// Carries the body of a pipelined stream past tonic, as an extension of its request.
#[derive(Clone)]
pub struct PipelineBody(Arc<Mutex<Option<BodyReader>>>);

impl PipelineBody {
    /// Wraps an unread body.
    pub fn new(reader: BodyReader) -> PipelineBody {
        PipelineBody(Arc::new(Mutex::new(Some(reader))))
    }

    /// The calls of the stream. Only a malformed, too long or stalled message ends it with an error.
    pub fn arrivals(self) -> BoxStream<'static, Result<Arrivals, Status>> {
        let body = self.0.lock().take().expect("only one handler reads a body");
        let reader =
            Box::new(CallReader { body, shape: MessageShape::of_method(PIPELINE).of_field(CALLS_FIELD), left: 0 });
        let arrivals = stream::try_unfold(reader, |mut reader| async move {
            let arrivals = reader.read().await.map_err(|error| to_status(&error))?;
            Ok(arrivals.map(|arrivals| (arrivals, reader)))
        });
        arrivals.boxed()
    }
}

struct CallReader {
    body: BodyReader,
    /// The shape of a call.
    shape: &'static MessageShape,
    /// The unread bytes of the current message.
    left: usize,
}

/// The part of a field after its number.
enum FieldValue {
    Number(u64),
    /// This many bytes, which are still unread.
    Bytes(usize),
}

/// A call without its request.
#[derive(Message)]
struct CallId {
    #[prost(uint64, tag = "1")]
    id: u64,
}

impl CallReader {
    async fn read(&mut self) -> Result<Option<Arrivals>> {
        // The node itself may have paused since the last calls.
        self.body.restart_timeout();
        if self.left == 0 {
            let bytes_max = request_bytes_max(self.body.edge.limits());
            let Some(length) = self.body.peek_length(bytes_max).await? else { return Ok(None) };
            if self.body.take(PREFIX_BYTES).await?[0] != 0 {
                return Err(unreadable("it is compressed"));
            }
            self.left = length;
        }

        let mut arrivals =
            Arrivals { calls: Vec::new(), refused: Vec::new(), memory: self.body.edge.budget().reservation() };
        let mut memory = self.body.edge.budget().reservation();
        while self.left > 0
            && arrivals.calls.len() + arrivals.refused.len() < ARRIVALS_MAX
            && arrivals.memory.bytes() < ARRIVALS_BYTES_MAX
        {
            match field(&mut self.body, &mut self.left).await? {
                (CALLS_FIELD, FieldValue::Bytes(length)) => self.read_call(length, &mut memory, &mut arrivals).await?,
                (CALLS_FIELD, FieldValue::Number(_)) => return Err(unreadable("a call is no message")),
                (_, FieldValue::Bytes(length)) => self.body.consume(length, |_| ()).await?,
                (_, FieldValue::Number(_)) => {}
            }
        }
        Ok(Some(arrivals))
    }

    /// Adds a call or its refusal to `arrivals`. `memory` is empty before and after that.
    async fn read_call(&mut self, length: usize, memory: &mut Reservation, arrivals: &mut Arrivals) -> Result<()> {
        if let Err(error) = memory.grow(length) {
            let id = self.skip_call(length).await?;
            arrivals.refused.push(self.refusal(id, error));
            return Ok(());
        }

        let encoded = self.body.take(length).await?;
        match self.shape.weigh(&encoded, self.body.edge.limits()).and_then(|lists| memory.grow(lists)) {
            Ok(()) => {
                arrivals.calls.push((Call::decode(encoded).map_err(unreadable)?, memory.bytes()));
                arrivals.memory.absorb(memory);
            }
            Err(error) => {
                arrivals.refused.push(self.refusal(CallId::decode(encoded).map_err(unreadable)?.id, error));
                memory.shrink_to(0);
            }
        }
        Ok(())
    }

    /// Discards a call as it arrives, and returns its id.
    async fn skip_call(&mut self, mut left: usize) -> Result<u64> {
        let mut id = 0;
        while left > 0 {
            match field(&mut self.body, &mut left).await? {
                (ID_FIELD, FieldValue::Number(number)) => id = number,
                (_, FieldValue::Number(_)) => {}
                (_, FieldValue::Bytes(length)) => self.body.consume(length, |_| ()).await?,
            }
        }
        Ok(id)
    }

    fn refusal(&self, id: u64, error: Error) -> Answer {
        self.body.edge.meters().failed(&error);
        wire::answer(id, false, Err(error))
    }
}

/// Reads the beginning of a field, and subtracts the whole field from the bytes that are `left` of its message.
async fn field(body: &mut BodyReader, left: &mut usize) -> Result<(u32, FieldValue)> {
    let key = u32::try_from(varint(body, left).await?).map_err(unreadable)?;
    let number = key >> 3;

    let length = match WireType::try_from(u64::from(key & 7)).map_err(unreadable)? {
        WireType::Varint => return Ok((number, FieldValue::Number(varint(body, left).await?))),
        WireType::LengthDelimited => usize::try_from(varint(body, left).await?).map_err(unreadable)?,
        WireType::ThirtyTwoBit => 4,
        WireType::SixtyFourBit => 8,
        WireType::StartGroup | WireType::EndGroup => return Err(unreadable("it has a group")),
    };
    *left = left.checked_sub(length).ok_or_else(incomplete)?;
    Ok((number, FieldValue::Bytes(length)))
}

async fn varint(body: &mut BodyReader, left: &mut usize) -> Result<u64> {
    let mut number = 0;
    for shift in (0..u64::BITS).step_by(7) {
        *left = left.checked_sub(1).ok_or_else(incomplete)?;
        let mut byte = 0;
        body.consume(1, |part| byte = part[0]).await?;

        number |= u64::from(byte & 0x7f) << shift;
        if byte < 0x80 {
            return Ok(number);
        }
    }
    Err(unreadable("a number is too long"))
}

#[cfg(test)]
mod tests {
    use futures::TryStreamExt;
    use trivet_base::runtime::Clock;
    use trivet_base::types::{Limits, Reason};
    use trivet_wire::proto::v1::{self, answer, call};

    use super::*;
    use crate::service::edge::Edge;
    use crate::service::testing;

    fn batch_get(id: u64, keys: usize, key_bytes: usize) -> Call {
        let request = v1::BatchGetRequest { keys: vec![vec![b'k'; key_bytes].into(); keys], ..Default::default() };
        Call { id, call: Some(call::Call::BatchGet(request)), deadline_ms: 300, ..Call::default() }
    }

    fn framed(calls: &[Call]) -> Vec<u8> {
        let message = v1::PipelineRequest { calls: calls.to_vec() }.encode_to_vec();
        [&[0], &(message.len() as u32).to_be_bytes()[..], &message].concat()
    }

    async fn read(edge: &Edge, chunks: BoxStream<'static, Vec<u8>>) -> Result<Vec<Arrivals>, Status> {
        let body = tonic::body::Body::new(axum::body::Body::from_stream(chunks.map(Ok::<_, Status>)));
        PipelineBody::new(BodyReader::new(edge.clone(), body)).arrivals().try_collect().await
    }

    #[tokio::test(start_paused = true)]
    async fn a_call_beyond_a_limit_or_the_budget_fails_alone_wherever_the_frames_end() {
        let edge = Edge::new(testing::echo_node(), Limits::default(), Clock::system());
        let mut others = edge.budget().reservation();
        others.grow(128 << 20).expect("the budget is unused");
        let small: Vec<Call> = (0..1_100).map(|id| batch_get(id, 2, id as usize % 90)).collect();
        let mixed = [batch_get(u64::MAX, 1, 70_000), small[0].clone(), batch_get(5_000, 1_025, 0)];
        let bytes = [framed(&mixed), framed(&[]), framed(&small[1..])].concat();

        for size in [3, 7, 200, bytes.len()] {
            let chunks = Vec::from_iter(bytes.chunks(size).map(Vec::from));
            let all = read(&edge, stream::iter(chunks).boxed()).await.expect("valid");
            assert!(all.iter().all(|arrivals| arrivals.calls.len() <= ARRIVALS_MAX));
            assert!(all.iter().flat_map(|arrivals| &arrivals.calls).map(|(call, _)| call).eq(&small));

            let refused = all.iter().flat_map(|arrivals| &arrivals.refused).map(|one| match &one.answer {
                Some(answer::Answer::Failure(failure)) => (one.id, failure.reason.as_str()),
                other => panic!("{other:?}"),
            });
            assert_eq!(Vec::from_iter(refused), [(u64::MAX, "OVERLOADED"), (5_000, "BATCH_TOO_LARGE")]);
        }
    }

    #[tokio::test(start_paused = true)]
    async fn a_broken_or_stalled_message_ends_the_stream_and_returns_its_memory() {
        let edge = Edge::new(testing::echo_node(), Limits::default(), Clock::system());
        let bytes = framed(&[batch_get(1, 1, 3), batch_get(2, 1, 3)]);
        let reason =
            async |chunks| wire::error_of_status(&read(&edge, chunks).await.err().expect("a failure"), false).reason;

        for end in PREFIX_BYTES..bytes.len() {
            let part = || stream::iter([bytes[..end].to_vec()]);
            assert_eq!(reason(part().boxed()).await, Reason::InvalidRequest);
            assert_eq!(reason(part().chain(stream::pending()).boxed()).await, Reason::DeadlineExceeded);
        }
        edge.budget().reservation().grow(128 << 20).expect("the budget is unused");
    }
}
