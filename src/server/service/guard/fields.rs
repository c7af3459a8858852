//! Prints a stored request for the user who approves it.
//!
//! The lines come from the descriptor of the message, so no field that is set can be missing. Text is escaped, and each
//! further line of a text has a margin. So a proposer can neither hide a line nor imitate one.

use std::sync::LazyLock;

use prost_reflect::{DescriptorPool, DynamicMessage, FieldDescriptor, Value};
use trivet_base::access::PlanStep;
use trivet_base::types::{Error, Result};
use trivet_wire::proto::DESCRIPTORS;

static POOL: LazyLock<DescriptorPool> =
    LazyLock::new(|| DescriptorPool::decode(DESCRIPTORS).expect("the embedded descriptors are valid"));

/// The fields of a step's request, as lines.
pub fn lines_of(step: &PlanStep) -> Result<Vec<String>> {
    let (service, name) = step.method.trim_start_matches('/').split_once('/').unwrap_or_default();
    let method = POOL.get_service_by_name(service).and_then(|service| service.methods().find(|one| one.name() == name));
    let request = method.and_then(|method| DynamicMessage::decode(method.input(), &step.request[..]).ok());

    let mut lines = Vec::new();
    print_message(&request.ok_or_else(unreadable)?, "", &mut lines)?;
    Ok(lines)
}

/// Escapes control characters, and those that are invisible or change the direction of text.
pub fn escaped(text: &str) -> String {
    text.chars().map(|c| if "\"'\\".contains(c) { c.to_string() } else { c.escape_debug().to_string() }).collect()
}

fn unreadable() -> Error {
    Error::invalid("a newer release has stored this plan: upgrade this node, or use another one")
}

fn print_message(message: &DynamicMessage, indent: &str, lines: &mut Vec<String>) -> Result<()> {
    if message.unknown_fields().next().is_some() {
        return Err(unreadable());
    }
    message.fields().try_for_each(|(field, value)| print_field(&field, value, indent, lines))
}

fn print_field(field: &FieldDescriptor, value: &Value, indent: &str, lines: &mut Vec<String>) -> Result<()> {
    let label = format!("{indent}{}:", field.name());
    let text = match value {
        Value::List(items) => return items.iter().try_for_each(|item| print_field(field, item, indent, lines)),
        Value::Message(inner) => {
            lines.push(label);
            return print_message(inner, &format!("{indent}  "), lines);
        }
        Value::String(text) if text.contains('\n') => {
            lines.push(label);
            lines.extend(text.lines().map(|line| format!("{indent}  | {}", escaped(line))));
            return Ok(());
        }
        Value::String(text) => escaped(text),
        Value::Bytes(bytes) => bytes.escape_ascii().to_string(),
        Value::EnumNumber(number) => {
            let known = field.kind().as_enum().and_then(|all| all.get_value(*number));
            known.map_or_else(|| number.to_string(), |known| known.name().to_owned())
        }
        Value::Bool(yes) => yes.to_string(),
        Value::U32(number) => number.to_string(),
        Value::U64(number) => number.to_string(),
        other => format!("{other:?}"),
    };

    lines.push(format!("{label} {text}"));
    Ok(())
}

#[cfg(test)]
mod tests {
    use prost::Message;
    use trivet_wire::proto::v1;

    use super::*;

    #[test]
    fn an_approver_sees_all_fields_and_no_control_characters() {
        let request = v1::ApplyRulesRequest {
            definitions: "[a]\ndrop: \"b\"\r\u{1b}[2K\u{202e}".into(),
            switches: vec![v1::RuleSwitch { name: "c".into(), lasts_ms: Some(0), ..Default::default() }],
            ..Default::default()
        };
        let mut step = PlanStep {
            method: "/trivet.v1.Rule/Apply".into(),
            request: request.encode_to_vec(),
            objects: vec![],
            reads: vec![],
        };
        let text = r#"  | drop: "b"\r\u{1b}[2K\u{202e}"#;
        let expected = ["definitions:", "  | [a]", text, "switches:", "  name: c", "  lasts_ms: 0"];
        assert_eq!(lines_of(&step).expect("readable"), expected);
        step.request.extend(b"\xf8\x07\x01");
        assert!(lines_of(&step).is_err(), "a field of a newer release must not stay hidden");
    }
}
