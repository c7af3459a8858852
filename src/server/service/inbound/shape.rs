//! Counts the elements of the lists in a protobuf message, in one pass and without an allocation.

use std::collections::BTreeMap;
use std::fmt::Display;
use std::sync::LazyLock;

use prost::Message;
use prost::encoding::{DecodeContext, WireType, decode_key, decode_varint, skip_field};
use prost_reflect::prost_types::field_descriptor_proto::{Label, Type};
use prost_reflect::prost_types::{DescriptorProto, FileDescriptorSet};
use trivet_base::types::{Error, Limits, Result};
use trivet_wire::proto::DESCRIPTORS;

use super::lists::{ElementCount, ListLimit};

/// The shapes of the requests of all public methods, by path.
static REQUESTS: LazyLock<BTreeMap<String, MessageShape>> = LazyLock::new(|| {
    let files = FileDescriptorSet::decode(DESCRIPTORS).expect("the embedded descriptors are valid").file;
    let mut messages = BTreeMap::new();
    for file in &files {
        messages.extend(file.message_type.iter().map(|one| (format!(".{}.{}", file.package(), one.name()), one)));
    }

    let mut requests = BTreeMap::new();
    for file in &files {
        for service in &file.service {
            for method in &service.method {
                let path = format!("/{}.{}/{}", file.package(), service.name(), method.name());
                let shape = MessageShape {
                    is_streamed: method.client_streaming(),
                    ..MessageShape::new(method.input_type(), &messages)
                };
                requests.insert(path, shape);
            }
        }
    }
    requests
});

static WITHOUT_LISTS: MessageShape = MessageShape { fields: Vec::new(), limit: None, is_streamed: false };

/// Where a type of message has lists. No request contains its own type, so shapes are trees.
#[derive(Default)]
pub struct MessageShape {
    /// The fields that are lists or contain some.
    fields: Vec<FieldShape>,
    limit: Option<ListLimit>,
    /// Whether a call has a stream of these requests.
    is_streamed: bool,
}

struct FieldShape {
    number: u32,
    is_list: bool,
    /// Whether one occurrence of the field can hold many numbers.
    is_packable: bool,
    inner: MessageShape,
}

impl MessageShape {
    /// The shape of the requests of the method with this path.
    pub fn of_method(path: &str) -> &'static MessageShape {
        REQUESTS.get(path).unwrap_or(&WITHOUT_LISTS)
    }

    /// Like [`MessageShape::of_method`], but `None` unless the method exists and takes one message.
    pub(super) fn of_single_request(path: &str) -> Option<&'static MessageShape> {
        REQUESTS.get(path).filter(|shape| !shape.is_streamed)
    }

    /// The shape nested in the field `number`. A field that is not recorded has a shape without lists.
    pub(super) fn of_field(&self, number: u32) -> &MessageShape {
        self.field(number).map_or(&WITHOUT_LISTS, |field| &field.inner)
    }

    fn new(name: &str, messages: &BTreeMap<String, &DescriptorProto>) -> MessageShape {
        let message =
            messages.get(name).unwrap_or_else(|| panic!("{name} is a map or a nested type, which no request may have"));

        let mut fields = Vec::new();
        for field in &message.field {
            let is_list = field.label() == Label::Repeated;
            let is_packable = !matches!(field.r#type(), Type::Message | Type::String | Type::Bytes);
            let inner = if field.r#type() == Type::Message {
                MessageShape::new(field.type_name(), messages)
            } else {
                MessageShape::default()
            };
            if is_list || !inner.fields.is_empty() {
                fields.push(FieldShape { number: field.number() as u32, is_list, is_packable, inner });
            }
        }
        MessageShape { fields, limit: ListLimit::for_message(&name[1..]), is_streamed: false }
    }

    fn field(&self, number: u32) -> Option<&FieldShape> {
        self.fields.iter().find(|field| field.number == number)
    }

    /// The memory that the lists of an encoded message need once they are decoded.
    ///
    /// Errors: those of [`ElementCount::add`], at the first element beyond a limit; `INVALID_REQUEST`.
    pub fn weigh(&self, message: &[u8], limits: &Limits) -> Result<usize> {
        let mut elements = ElementCount::new(limits);
        self.count(message, &mut elements)?;
        Ok(elements.bytes())
    }

    fn count(&self, mut rest: &[u8], elements: &mut ElementCount<'_>) -> Result<()> {
        let mut in_message = 0;
        while !self.fields.is_empty() && !rest.is_empty() {
            let (number, wire_type) = decode_key(&mut rest).map_err(unreadable)?;
            let from_value = rest;
            skip_field(wire_type, number, &mut rest, DecodeContext::default()).map_err(unreadable)?;
            let Some(field) = self.field(number) else { continue };

            let mut value = &from_value[..from_value.len() - rest.len()];
            if wire_type == WireType::LengthDelimited {
                decode_varint(&mut value).map_err(unreadable)?;
            }

            // A number has at least one byte.
            let added = if field.is_packable { value.len() } else { usize::from(field.is_list) };
            for _ in 0..added {
                in_message += 1;
                elements.add(self.limit, in_message)?;
            }
            field.inner.count(value, elements)?;
        }
        Ok(())
    }
}

/// The error for bytes that are no valid message.
pub(super) fn unreadable(cause: impl Display) -> Error {
    Error::invalid(format!("the message cannot be read: {cause}"))
}
