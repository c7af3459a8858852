//! Compares the parser with `prost_reflect`, and counts the memory that the worst requests take.

use std::alloc::{GlobalAlloc, Layout, System};
use std::cell::Cell;

use rand::rngs::SmallRng;
use rand::seq::{IndexedRandom, SliceRandom};
use rand::{RngExt, SeedableRng};
use serde_json::{Value, json};
use trivet_base::types::Reason;
use trivet_wire::proto::v1;

use super::*;
use crate::rest::methods;
use crate::service::inbound::MessageShape;

thread_local! {
    /// The bytes that this thread holds, and their maximum.
    static HEAP: Cell<(isize, isize)> = const { Cell::new((0, 0)) };
}

struct MeasuredHeap;

#[global_allocator]
static ALLOCATOR: MeasuredHeap = MeasuredHeap;

fn note(change: isize) {
    let (held, peak) = HEAP.get();
    HEAP.set((held + change, peak.max(held + change)));
}

// SAFETY: each method passes its arguments unchanged to the system's allocator. Counting does not allocate.
unsafe impl GlobalAlloc for MeasuredHeap {
    unsafe fn alloc(&self, layout: Layout) -> *mut u8 {
        note(layout.size() as isize);
        unsafe { System.alloc(layout) }
    }

    unsafe fn realloc(&self, pointer: *mut u8, layout: Layout, size: usize) -> *mut u8 {
        note(size as isize - layout.size() as isize);
        unsafe { System.realloc(pointer, layout, size) }
    }

    unsafe fn dealloc(&self, pointer: *mut u8, layout: Layout) {
        note(-(layout.size() as isize));
        unsafe { System.dealloc(pointer, layout) }
    }
}

/// The result of some work, and the most bytes that it has held.
fn with_peak<T>(work: impl FnOnce() -> T) -> (T, usize) {
    HEAP.set((0, 0));
    let result = work();
    (result, HEAP.get().1 as usize)
}

fn input_of(method: &str) -> MessageDescriptor {
    methods::find(method).expect("a method").descriptor.input()
}

/// A value of this kind. A few values have another type.
fn draw(kind: Kind, random: &mut SmallRng) -> Value {
    let choices = match kind {
        _ if random.random_ratio(1, 30) => json!([null, null, "?", 1.5, [], {}, [null]]),
        Kind::Message(message) => {
            let mut fields = Vec::from_iter(message.fields().filter(|_| random.random()));
            fields.shuffle(random);
            let entries = fields.into_iter().map(|field| {
                let name = if random.random() { field.name() } else { field.json_name() };
                let value: Value = match field.is_list() {
                    true => (0..random.random_range(0..3)).map(|_| draw(field.kind(), random)).collect(),
                    false => draw(field.kind(), random),
                };
                (name.to_owned(), value)
            });
            return Value::Object(entries.collect());
        }
        Kind::Enum(variants) => json!([variants.default_value().name(), 1]),
        Kind::Bool => json!([true, false]),
        Kind::String => json!(["", "ä\n"]),
        Kind::Bytes => json!(["", "aw==", "_-8"]),
        _ => json!([0, 7, "300", 2.0]),
    };
    choices.as_array().and_then(|choices| choices.choose(random)).expect("a choice").clone()
}

#[test]
fn drawn_requests_of_all_methods_are_converted_as_the_library_does() {
    let mut random = SmallRng::seed_from_u64(1);
    for method in methods::all().flat_map(|method| [method; 60]) {
        let input = method.descriptor.input();
        let json = draw(Kind::Message(input.clone()), &mut random).to_string();
        let expected = DynamicMessage::deserialize(input.clone(), &mut serde_json::Deserializer::from_str(&json));
        let mut found = to_protobuf(&input, json.as_bytes(), Dialect::Proto, &Limits::default()).ok();

        if let Some(encoded) = &mut found {
            MessageShape::of_method(&method.path).weigh(encoded, &Limits::default()).expect("within the limits");
            // The library packs a list of numbers more tightly. No request with an idempotency key has such a list.
            if !crate::service::protections::takes_key(&method.path) {
                *encoded = DynamicMessage::decode(input, &encoded[..]).expect("valid").encode_to_vec();
            }
        }
        assert_eq!(found, expected.ok().map(|message| message.encode_to_vec()), "{} {json}", method.path);
    }
}

#[test]
fn no_drawn_body_takes_more_than_a_few_times_its_length() {
    let patch = format!(r#"{{"patch":{{"changes":[{}{{}}]}}}},"#, "{},".repeat(127));
    let bodies = [
        (r#"{"operations":["#, "{},", "{}]}"),
        (r#"{"operations":["#, patch.as_str(), "{}]}"),
        (r#"{"conditions":["#, r#"{"ifField":{}},"#, "{}]}"),
        (r#"{"operations":[{"put":{"value":""#, "AAAA", r#""}}]}"#),
        (r#"{"operations":[{"increment":""#, "\x7f", r#""}]}"#),
        (r#"{"operations":""#, "\x7f", r#""}"#),
        (r#"{"request":""#, "\x7f", r#""}"#),
        (r#"{"table":["#, "0,", "0]}"),
        (r#"{"table":"#, "[", ""),
        (r#"{""#, "\\n", r#"":1}"#),
    ];
    let input = input_of("/trivet.v1.Kv/Batch");
    let shape = MessageShape::of_method("/trivet.v1.Kv/Batch");
    let limits = Limits::default();

    let mut random = SmallRng::seed_from_u64(2);
    for (head, part, tail) in bodies {
        for length_max in [3_000_usize, 30_000, 400_000] {
            let json =
                [head, &part.repeat(random.random_range(length_max / 2..length_max) / part.len()), tail].concat();
            let (converted, peak) = with_peak(|| to_protobuf(&input, json.as_bytes(), Dialect::Proto, &limits));
            assert!(peak <= 4 * json.len() + 4_096, "{peak} bytes for {} of {json:.60}", json.len());

            let Ok(encoded) = converted.map(bytes::Bytes::from) else { continue };
            let reserved = encoded.len() + shape.weigh(&encoded, &limits).expect("both parsers have the same limits");
            let (_, peak) = with_peak(|| v1::WriteRequest::decode(encoded).expect("valid"));
            assert!(peak <= reserved, "{peak} bytes instead of {reserved} for {json:.60}");
        }
    }
}

#[test]
fn both_parsers_stop_at_the_first_element_beyond_a_limit() {
    let limits = Limits { batch_operations_max: 300, ..Limits::default() };
    for (method, name, element, count_max) in [
        ("/trivet.v1.Kv/Batch", "conditions", "{}", 300),
        ("/trivet.v1.Kv/Transact", "operations", "{}", 256),
        ("/trivet.v1.Kv/BatchGet", "keys", r#""""#, 1_024),
        ("/trivet.v1.Kv/Feed", "rows", "{}", 8_192),
        ("/trivet.orders.v1.Orders/CreateOrder", "items", "{}", 1 << 18),
    ] {
        let input = input_of(method);
        let list = format!(r#"{{"{name}":[{}"#, vec![element; count_max].join(","));
        let full = to_protobuf(&input, format!("{list}]}}").as_bytes(), Dialect::Proto, &limits).expect("at the limit");
        let shape = MessageShape::of_method(method);
        assert_eq!(with_peak(|| shape.weigh(&full, &limits).is_ok()), (true, 0), "{method}");

        // A parser that went on would report the garbage at the end.
        let of_json =
            to_protobuf(&input, format!("{list},{element},?").as_bytes(), Dialect::Proto, &limits).expect_err(method);
        let of_protobuf = shape.weigh(&[&full[..], &full[..2], b"\xff"].concat(), &limits).expect_err(method);
        assert_eq!(of_json.reason, Reason::BatchTooLarge, "{of_json}");
        assert_eq!(of_json, of_protobuf);
    }
}
