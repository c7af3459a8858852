//! The response to a list of orders, with orders that are already encoded.
//!
//! The generated message owns about ten strings and lists for each order. This form has one buffer, and gives the same
//! bytes.

use bytes::{BufMut, Bytes};
use prost::Message;
use prost::encoding::WireType;
use tonic::Status;
use tonic::codec::{BufferSettings, Codec, EncodeBuf, Encoder};
use tonic_prost::ProstDecoder;
use trivet_base::types::Answer;

use crate::answers::encode_header;
use crate::proto::orders::v1::{ListUserOrdersRequest, ListUserOrdersResponse};

/// Memory reserved for the header and the page token of a response, in bytes.
const AROUND_ORDERS_BYTES_USUAL: usize = 256;

/// Writes the fields of a protobuf message. Like prost, it omits empty strings and zeros.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct FieldWriter(Vec<u8>);

impl FieldWriter {
    /// Reserves memory for this many further bytes.
    pub fn reserve(&mut self, bytes: usize) {
        self.0.reserve(bytes);
    }

    /// Writes a `string` that consists of these parts.
    #[inline]
    pub fn string<const N: usize>(&mut self, field: u32, parts: [&str; N]) {
        let length: usize = parts.iter().map(|part| part.len()).sum();
        if length == 0 {
            return;
        }

        self.push_key(field, WireType::LengthDelimited);
        self.push_varint(length as u64);
        for part in parts {
            self.0.extend_from_slice(part.as_bytes());
        }
    }

    /// Writes an unsigned integer, or the number of an enum value.
    #[inline]
    pub fn varint(&mut self, field: u32, value: u64) {
        if value != 0 {
            self.push_key(field, WireType::Varint);
            self.push_varint(value);
        }
    }

    /// Writes a `fixed64`.
    #[inline]
    pub fn fixed64(&mut self, field: u32, value: u64) {
        if value != 0 {
            self.push_key(field, WireType::SixtyFourBit);
            self.0.put_u64_le(value);
        }
    }

    /// Writes a generated message.
    pub fn message(&mut self, field: u32, message: &impl Message) {
        prost::encoding::message::encode(field, message, &mut self.0);
    }

    /// Writes a message with the fields that `write` adds. If that returns `None`, nothing is written.
    pub fn nested<T>(&mut self, field: u32, write: impl FnOnce(&mut FieldWriter) -> Option<T>) -> Option<T> {
        let start = self.0.len();
        self.push_key(field, WireType::LengthDelimited);
        let mut length_at = self.0.len();
        self.0.push(0);

        let Some(result) = write(self) else {
            self.0.truncate(start);
            return None;
        };

        // Most lengths fit into the reserved byte. A longer varint moves the message.
        let mut length = self.0.len() - length_at - 1;
        while length >= 0x80 {
            self.0[length_at] = (length as u8) | 0x80;
            length >>= 7;
            length_at += 1;
            self.0.insert(length_at, 0);
        }
        self.0[length_at] = length as u8;
        Some(result)
    }

    #[inline(always)]
    fn push_key(&mut self, field: u32, wire_type: WireType) {
        self.push_varint((u64::from(field) << 3) | (wire_type as u64));
    }

    /// Nearly all keys and lengths take one byte. prost's function is not inlined, and would cost a call for each.
    #[inline(always)]
    fn push_varint(&mut self, mut value: u64) {
        while value >= 0x80 {
            self.0.push((value as u8) | 0x80);
            value >>= 7;
        }
        self.0.push(value as u8);
    }
}

/// A [`ListUserOrdersResponse`] without its header.
#[derive(Debug, Default)]
#[non_exhaustive]
pub struct EncodedOrderPage {
    /// All entries of the field `orders`.
    pub orders: FieldWriter,
    /// The token for the next page; `None` at the end of the list.
    pub page_token: Option<Bytes>,
}

/// The server's codec of the method `ListUserOrders`.
#[derive(Debug, Default)]
#[non_exhaustive]
pub struct OrderPageCodec {}

impl Codec for OrderPageCodec {
    type Encode = Answer<EncodedOrderPage>;
    type Decode = ListUserOrdersRequest;
    type Encoder = OrderPageCodec;
    type Decoder = ProstDecoder<ListUserOrdersRequest>;

    fn encoder(&mut self) -> Self::Encoder {
        OrderPageCodec {}
    }

    fn decoder(&mut self) -> Self::Decoder {
        ProstDecoder::new(BufferSettings::default())
    }
}

impl Encoder for OrderPageCodec {
    type Item = Answer<EncodedOrderPage>;
    type Error = Status;

    fn encode(&mut self, answer: Self::Item, buffer: &mut EncodeBuf<'_>) -> Result<(), Status> {
        write_page(answer, buffer);
        Ok(())
    }
}

/// The bytes of the response.
pub fn encode_page(answer: Answer<EncodedOrderPage>) -> Vec<u8> {
    let mut response = Vec::with_capacity(answer.body.orders.0.len() + AROUND_ORDERS_BYTES_USUAL);
    write_page(answer, &mut response);
    response
}

/// Writes the response. A protobuf message is a sequence of fields, so its three parts can be encoded separately.
fn write_page(answer: Answer<EncodedOrderPage>, buffer: &mut impl BufMut) {
    let EncodedOrderPage { orders, page_token } = answer.body;
    let before = ListUserOrdersResponse { header: Some(encode_header(answer.header)), ..Default::default() };
    let after = ListUserOrdersResponse { page_token, ..Default::default() };

    before.encode_raw(buffer);
    buffer.put_slice(&orders.0);
    after.encode_raw(buffer);
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::decode_header;
    use crate::proto::orders::v1::{ListedOrder, Order};
    use crate::proto::v1::{Header, Role};

    #[test]
    fn an_encoded_page_has_the_bytes_of_the_generated_message() {
        let header = Some(Header { node: 2, role: Role::Leader.into(), ..Header::default() });
        let page_token = Some(Bytes::from_static(b"next"));
        let mut expected =
            ListUserOrdersResponse { header, orders: Vec::new(), page_token: page_token.clone(), unreadable: 0 };
        let mut body = EncodedOrderPage { orders: FieldWriter::default(), page_token };

        // The lengths cross the limits of varints with one and two bytes.
        for length in (0_u64..140).chain(16_350..16_390) {
            let order = Order { order_id: "x".repeat(length as usize), created_ms: length, ..Order::default() };
            let written = body.orders.nested(2, |listed| {
                listed.nested(1, |fields| {
                    fields.string(1, [order.order_id.as_str()]);
                    fields.varint(7, length);
                    Some(())
                })?;
                listed.fixed64(2, length);
                Some(())
            });
            assert_eq!(written, Some(()));
            expected.orders.push(ListedOrder { order: Some(order), version: length });
        }

        let encoded = encode_page(Answer { header: decode_header(header).expect("a header"), body });
        assert!(encoded == expected.encode_to_vec());
    }
}
