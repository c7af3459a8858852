//! The OpenAPI document, made from the table of routes and from the descriptors with their comments.

use std::collections::BTreeSet;
use std::sync::LazyLock;

use prost_reflect::{FieldDescriptor, FileDescriptor, Kind, MessageDescriptor};
use serde_json::{Map, Value, json};

use super::methods::{self, POOL, UnaryMethod};
use super::parameters::{DIALECT, ParameterType};
use super::routes::{ROUTES, Route, RouteAction};
use super::verdicts;
use crate::service::protections::takes_key;

const JSON: &str = "application/json";
const RAW: &str = "application/octet-stream";

/// Headers, each with its description.
type Headers = &'static [(&'static str, &'static str)];

const OF_CALLS: Headers = &[
    ("Trivet-Timeout", "The deadline, such as `500ms`."),
    ("Trivet-Class", "How important the call is: `bulk`, `normal` or `critical`."),
    ("Trivet-User", "The end user, percent-encoded."),
    ("Trivet-Seen", "The newest version that the caller has seen. A write gets a later one."),
    ("traceparent", "The W3C trace context."),
];
const OF_ROWS: Headers = &[("ETag", "The version of the row, in quotes.")];
const OF_READS: Headers = &[
    ("Cache-Control", "How long caches may keep the response."),
    ("Age", "The proven age in seconds, for a read with `max_age`."),
    ("X-Accel-Expires", "The seconds for which nginx may keep the response of a public table."),
    ("Trivet-As-Of", "The version that the replica had reached."),
    ("Trivet-Degraded", "`true` if the state is older than the read level allows."),
    ("Trivet-Expires-Ms", "When the row expires, in milliseconds since 1970."),
    ("Trivet-Source-Age-Us", "The source age in microseconds."),
];
const OF_FAILURES: Headers = &[
    ("Retry-After", "With 429 and 503: the seconds to wait before a repeat."),
    ("WWW-Authenticate", "With 401: `Bearer`."),
];

/// The document as JSON. Version 3.0 has the widest support among code generators.
pub(super) fn document() -> &'static str {
    static DOCUMENT: LazyLock<String> = LazyLock::new(|| build().to_string());
    &DOCUMENT
}

fn build() -> Value {
    let mut paths = json!({});
    for route in ROUTES {
        paths[route.path][route.verb.to_ascii_lowercase()] = route_operation(route);
    }

    let mut in_requests = BTreeSet::new();
    for method in methods::all() {
        collect_types(&method.descriptor.input(), &mut in_requests);
        paths[&method.path]["post"] = method_operation(method);
    }

    let mut schemas = row_schemas();
    for message in POOL.all_messages() {
        schemas[message.full_name()] = message_schema(&message, in_requests.contains(message.full_name()));
    }
    for kind in POOL.all_enums() {
        let names: Vec<String> = kind.values().map(|value| value.name().to_owned()).collect();
        let about = comment(&kind.parent_file(), kind.path());
        schemas[kind.full_name()] = json!({ "type": "string", "enum": names, "description": about });
    }

    json!({
        "openapi": "3.0.3",
        "info": {
            "title": "Trivet",
            "version": env!("CARGO_PKG_VERSION"),
            "description": "Rows with raw values, and every unary gRPC method with ProtoJSON.",
        },
        "security": [{}, { "token": [] }],
        "paths": paths,
        "components": { "securitySchemes": { "token": { "type": "http", "scheme": "bearer" } }, "schemas": schemas },
    })
}

fn reference(name: &str) -> Value {
    json!({ "$ref": format!("#/components/schemas/{name}") })
}

fn content(about: &str, kind: &str, schema: Value) -> Value {
    json!({ "description": about, "content": { kind: { "schema": schema } } })
}

fn body(kind: &str, schema: Value) -> Value {
    json!({ "required": true, "content": { kind: { "schema": schema } } })
}

fn header(name: &str, about: &str) -> Value {
    json!({ "name": name, "in": "header", "description": about, "schema": { "type": "string" } })
}

fn key_header() -> Value {
    header("Idempotency-Key", "Names one write. A repeat with the same key has no second effect.")
}

fn failure() -> Value {
    let mut response = content("The request has failed.", JSON, reference("Error"));
    declare(&mut response, OF_FAILURES);
    response
}

fn call_headers() -> impl Iterator<Item = Value> {
    OF_CALLS.iter().map(|(name, about)| header(name, about))
}

/// Adds headers to a response.
fn declare(response: &mut Value, headers: Headers) {
    for (name, about) in headers {
        response["headers"][name] = json!({ "description": about, "schema": { "type": "string" } });
    }
}

/// Adds a message and all messages within it.
fn collect_types(message: &MessageDescriptor, names: &mut BTreeSet<String>) {
    if names.insert(message.full_name().to_owned()) {
        for field in message.fields() {
            if let Kind::Message(inner) = field.kind() {
                collect_types(&inner, names);
            }
        }
    }
}

fn method_operation(method: &UnaryMethod) -> Value {
    let descriptor = &method.descriptor;
    let service = method.descriptor.parent_service();
    let flags = DIALECT.iter().map(
        |flag| json!({ "name": flag.name, "in": "query", "description": flag.about, "schema": { "type": "boolean" } }),
    );

    let output = descriptor.output();
    let mut responses =
        json!({ "200": content("The response.", JSON, reference(output.full_name())), "default": failure() });
    for verdict in verdicts::of(output.full_name()) {
        let about = format!("{} A body with `reason` is an error with another cause.", verdict.about);
        let either = json!({ "anyOf": [reference(output.full_name()), reference("Error")] });
        responses[verdict.status.as_str()] = content(&about, JSON, either);
    }

    json!({
        "operationId": format!("{}_{}", service.name(), descriptor.name()),
        "tags": [service.full_name()],
        "description": comment(&descriptor.parent_file(), descriptor.path()),
        "parameters": Vec::from_iter(takes_key(&method.path).then(key_header).into_iter().chain(call_headers()).chain(flags)),
        "requestBody": body(JSON, reference(descriptor.input().full_name())),
        "responses": responses,
    })
}

fn route_operation(route: &Route) -> Value {
    let (about, request, mut responses) = action_bodies(route);
    responses["default"] = failure();

    let groups: &[Headers] = match route.action {
        RouteAction::Describe | RouteAction::Follow => &[],
        RouteAction::Read => &[OF_ROWS, OF_READS],
        RouteAction::Put | RouteAction::Delete | RouteAction::Increment => &[OF_ROWS],
    };
    for response in responses.as_object_mut().into_iter().flat_map(Map::values_mut) {
        groups.iter().for_each(|headers| declare(response, headers));
    }

    let mut operation = json!({
        "operationId": route.name,
        "tags": ["rows"],
        "description": about,
        "parameters": route_parameters(route),
        "responses": responses,
    });
    if let Some(request) = request {
        operation["requestBody"] = request;
    }
    operation
}

/// The parameters of a route in its path, its query and its headers.
fn route_parameters(route: &Route) -> Vec<Value> {
    let text = json!({ "type": "string" });
    let in_path = ["table", "key"].into_iter().filter(|name| route.path.contains(&format!("{{{name}}}")));
    let mut parameters: Vec<Value> =
        in_path.map(|name| json!({ "name": name, "in": "path", "required": true, "schema": text })).collect();
    for parameter in route.parameters.iter().copied().flatten() {
        let schema = match parameter.form {
            ParameterType::Text => text.clone(),
            ParameterType::Texts => json!({ "type": "array", "items": text }),
            ParameterType::Duration => {
                json!({ "type": "string", "pattern": "^([0-9]+(ms|s|m|h|d))+$", "example": "5s" })
            }
            ParameterType::Number => json!({ "type": "string", "pattern": "^[0-9]+$" }),
            ParameterType::Flag => json!({ "type": "boolean" }),
        };
        let name = parameter.name;
        let about = parameter.about;
        let required = name == "key" && route.action != RouteAction::Read;
        parameters
            .push(json!({ "name": name, "in": "query", "required": required, "description": about, "schema": schema }));
    }

    let if_match = header("If-Match", "The ETags of which the row must have one, or `*` if it must exist.");
    match route.action {
        RouteAction::Describe => {}
        RouteAction::Follow => parameters.push(header("Last-Event-ID", "Continue after the event with this id.")),
        RouteAction::Read => parameters.extend([if_match, header("If-None-Match", "The ETag that the caller has.")]),
        RouteAction::Put | RouteAction::Delete | RouteAction::Increment => {
            parameters.extend([if_match, header("If-None-Match", "`*` if the row must not exist."), key_header()]);
        }
    }
    if route.action != RouteAction::Describe {
        parameters.extend(call_headers());
    }
    parameters
}

/// The description of a route, the body of its request, and its successful responses.
fn action_bodies(route: &Route) -> (&'static str, Option<Value>, Value) {
    let text = json!({ "type": "string" });
    let raw = json!({ "type": "string", "format": "binary" });
    let written = json!({ "204": { "description": "Written. The header `ETag` has the new version." } });

    match route.action {
        RouteAction::Describe => {
            ("Returns this document.", None, json!({ "200": content("OpenAPI.", JSON, json!({ "type": "object" })) }))
        }
        RouteAction::Read => {
            let mut found = content("The value of the row. The header `ETag` has its version.", RAW, raw);
            if !route.path.ends_with("{key}") {
                found["description"] = "A page of rows, or with `key` the value of that row.".into();
                found["content"][JSON] = json!({ "schema": reference("Page") });
            }
            ("Reads rows.", None, json!({ "200": found, "304": { "description": "The row has not changed." } }))
        }
        RouteAction::Put => ("Sets one row.", Some(body(RAW, raw)), written),
        RouteAction::Delete => ("Deletes one row.", None, written),
        RouteAction::Increment => (
            "Adds to a decimal integer. A sum outside the bounds gives 409.",
            Some(body(JSON, reference("Increment"))),
            json!({ "200": content("The sum.", JSON, reference("Sum")) }),
        ),
        RouteAction::Follow => (
            "Sends changes as they happen.",
            None,
            json!({ "200": content("Server-sent events. Each has a `Row` as its data.", "text/event-stream", text) }),
        ),
    }
}

/// The schemas of the JSON that is not ProtoJSON.
fn row_schemas() -> Value {
    let text = json!({ "type": "string" });
    let binary = json!({ "type": "string", "format": "byte" });
    let integer = json!({ "type": "integer", "format": "int64" });
    let object = |required: &[&str], properties: Value| json!({ "type": "object", "required": required, "properties": properties });
    let mut increment = object(&["by"], json!({ "by": integer, "at_least": integer, "at_most": integer }));
    increment["additionalProperties"] = false.into();

    json!({
        "Error": object(&["reason", "kind", "message"], json!({ "reason": text, "kind": text, "message": text })),
        "Increment": increment,
        "Sum": object(&["value", "version"], json!({ "value": text, "version": text })),
        "Page": object(&["rows"], json!({ "rows": { "type": "array", "items": reference("Row") }, "cursor": text })),
        "Row": object(&["version"], json!({
            "key": text,
            "key_base64": binary,
            "value": text,
            "value_base64": binary,
            "deleted": { "type": "boolean" },
            "version": text,
            "expires_ms": integer,
            "previous": reference("Row"),
        })),
    })
}

fn message_schema(message: &MessageDescriptor, is_in_requests: bool) -> Value {
    let properties: Map<String, Value> =
        message.fields().map(|field| (field.json_name().to_owned(), field_schema(&field))).collect();
    let mut about = comment(&message.parent_file(), message.path());
    for group in message.oneofs().filter(|group| group.fields().len() > 1) {
        let names: Vec<String> = group.fields().map(|field| format!("`{}`", field.json_name())).collect();
        about += &format!(" At most one of {} may be set.", names.join(", "));
    }
    let mut schema = json!({ "type": "object", "description": about.trim(), "properties": properties });

    // A request may leave out any field. A response always has the fields without explicit presence.
    let always = message.fields().filter(|field| !is_in_requests && !field.supports_presence());
    let required: Vec<String> = always.map(|field| field.json_name().to_owned()).collect();
    if !required.is_empty() {
        schema["required"] = required.into();
    }
    schema
}

fn field_schema(field: &FieldDescriptor) -> Value {
    let mut schema = match field.kind() {
        Kind::Message(entry) if field.is_map() => {
            json!({ "type": "object", "additionalProperties": kind_schema(entry.map_entry_value_field().kind()) })
        }
        kind if field.is_list() => json!({ "type": "array", "items": kind_schema(kind) }),
        // A reference can have no description beside it.
        kind @ (Kind::Message(_) | Kind::Enum(_)) => json!({ "allOf": [kind_schema(kind)] }),
        kind => kind_schema(kind),
    };
    schema["description"] = comment(&field.parent_file(), field.path()).into();
    schema
}

fn kind_schema(kind: Kind) -> Value {
    match kind {
        Kind::Double | Kind::Float => json!({ "type": "number" }),
        Kind::Int32 | Kind::Sint32 | Kind::Sfixed32 => json!({ "type": "integer", "format": "int32" }),
        Kind::Uint32 | Kind::Fixed32 => {
            json!({ "type": "integer", "format": "int64", "minimum": 0, "maximum": u32::MAX })
        }
        Kind::Int64 | Kind::Sint64 | Kind::Sfixed64 => json!({ "type": "string", "pattern": "^-?[0-9]+$" }),
        Kind::Uint64 | Kind::Fixed64 => json!({ "type": "string", "pattern": "^[0-9]+$" }),
        Kind::Bool => json!({ "type": "boolean" }),
        Kind::String => json!({ "type": "string" }),
        Kind::Bytes => json!({ "type": "string", "format": "byte" }),
        Kind::Message(message) => reference(message.full_name()),
        Kind::Enum(kind) => reference(kind.full_name()),
    }
}

/// The comment above the definition at `path` of a protobuf file, as one line.
fn comment(file: &FileDescriptor, path: &[i32]) -> String {
    let mut locations = file.file_descriptor_proto().source_code_info.iter().flat_map(|info| &info.location);
    let text = locations.find(|location| location.path == path).map(|location| location.leading_comments());
    text.unwrap_or_default().split_whitespace().collect::<Vec<_>>().join(" ")
}
