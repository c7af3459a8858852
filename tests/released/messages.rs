//! Released messages, fields, enum values and methods still exist, both public ones and those between nodes.

use std::collections::BTreeSet;

use prost::Message;
use prost_types::field_descriptor_proto::{Label, Type};
use prost_types::{DescriptorProto, EnumDescriptorProto, FieldDescriptorProto, FileDescriptorSet};

use crate::record::still_offered;

/// Descriptors of all files in proto/trivet, written by the build script.
const DESCRIPTORS: &[u8] = trivet::wire::proto::ALL_DESCRIPTORS;

#[test]
fn protobuf_messages_fields_and_methods_of_earlier_releases_still_exist() {
    let set = FileDescriptorSet::decode(DESCRIPTORS).expect("the build script wrote descriptors");
    let mut offered = BTreeSet::new();
    for file in set.file.iter().filter(|file| file.package().starts_with("trivet.")) {
        let package = file.package();
        file.message_type.iter().for_each(|message| fields(package, message, &mut offered));
        file.enum_type.iter().for_each(|values| names(package, values, &mut offered));
        for service in &file.service {
            for method in &service.method {
                let stream = |streaming: bool| if streaming { "stream " } else { "" };
                offered.insert(format!(
                    "{package}.{}/{}({}{}) returns ({}{})",
                    service.name(),
                    method.name(),
                    stream(method.client_streaming()),
                    method.input_type().trim_start_matches('.'),
                    stream(method.server_streaming()),
                    method.output_type().trim_start_matches('.'),
                ));
            }
        }
    }
    still_offered("messages.txt", &offered);
}

/// Adds to `offered` the fields of a message and of its nested messages, as `message.field = number type`.
fn fields(scope: &str, message: &DescriptorProto, offered: &mut BTreeSet<String>) {
    let scope = format!("{scope}.{}", message.name());
    for field in &message.field {
        offered.insert(format!("{scope}.{} = {} {}", field.name(), field.number(), kind(message, field)));
    }
    message.nested_type.iter().for_each(|inner| fields(&scope, inner, offered));
    message.enum_type.iter().for_each(|values| names(&scope, values, offered));
}

fn names(scope: &str, values: &EnumDescriptorProto, offered: &mut BTreeSet<String>) {
    let scope = format!("{scope}.{}", values.name());
    offered.extend(values.value.iter().map(|value| format!("{scope}.{} = {}", value.name(), value.number())));
}

/// Type of a field, with `repeated`, `optional` or the name of its oneof.
fn kind(message: &DescriptorProto, field: &FieldDescriptorProto) -> String {
    let kind = match field.r#type() {
        Type::Message | Type::Enum => field.type_name().trim_start_matches('.').to_owned(),
        scalar => scalar.as_str_name().trim_start_matches("TYPE_").to_lowercase(),
    };
    if field.label() == Label::Repeated {
        return format!("repeated {kind}");
    }
    match field.oneof_index.and_then(|index| message.oneof_decl.get(usize::try_from(index).ok()?)) {
        _ if field.proto3_optional() => format!("optional {kind}"),
        Some(choice) => format!("{kind} of {}", choice.name()),
        None => kind,
    }
}
