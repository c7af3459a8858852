//! Compiles the protobuf files with protox, so that no protoc is needed.

use std::env;
use std::error::Error;
use std::path::{Path, PathBuf};

use prost::Message;
use tonic_prost_build::FileDescriptorSet;

/// Streaming methods whose server traits were released with an associated type: package, service and method.
///
/// Add none. An associated type cannot have a default, so a new one breaks every mock of its trait. Other streaming
/// methods return a `BoxStream`.
const RELEASED_STREAM_TYPES: [(&str, &str, &str); 5] = [
    ("trivet.v1", "Kv", "Scan"),
    ("trivet.v1", "Kv", "Changes"),
    ("trivet.v1", "Kv", "Pipeline"),
    ("trivet.queue.v1", "Queue", "Receive"),
    ("trivet.internal", "Peer", "Frames"),
];

fn main() -> Result<(), Box<dyn Error>> {
    // A link to the folder at the top of the repository, so that `cargo vendor` copies the files with this package.
    let root = PathBuf::from("proto");
    println!("cargo:rerun-if-changed={}", root.display());
    let out = PathBuf::from(env::var("OUT_DIR")?);

    let public = [
        "trivet/v1/kv.proto",
        "trivet/v1/admin.proto",
        "trivet/v1/auth.proto",
        "trivet/v1/approval.proto",
        "trivet/v1/backup.proto",
        "trivet/v1/link.proto",
        "trivet/v1/mirror.proto",
        "trivet/v1/apply.proto",
        "trivet/v1/zone.proto",
        "trivet/v1/settings.proto",
        "trivet/v1/errors.proto",
        "trivet/orders/v1/orders.proto",
        "trivet/queue/v1/queue.proto",
    ];
    let internal = ["trivet/internal/log.proto", "trivet/internal/peer.proto"];
    let set = protox::compile(public.iter().chain(&internal).map(|file| root.join(file)), [&root])?;
    // tests/released compares these with what releases had.
    std::fs::write(out.join("trivet_all.bin"), set.encode_to_vec())?;
    let mut served = set.clone();
    served.file.retain(|file| file.package() != "trivet.internal");
    std::fs::write(out.join("trivet_v1.bin"), served.encode_to_vec())?;
    std::fs::write(out.join("admin_requests.rs"), admin_requests(&served))?;

    let builder = tonic_prost_build::configure().bytes(".").build_transport(true);
    // Each method of a server trait answers UNIMPLEMENTED by default, so a mock compiles when its service grows.
    let builder = builder.generate_default_stubs(true);
    // prost derives these traits only without repeated messages. Released programs rely on them.
    let comparable = [".trivet.v1.Patch", ".trivet.v1.Operation", ".trivet.v1.RoleInfo", ".trivet.v1.WhoAmIResponse"];
    let builder = comparable.into_iter().fold(builder, |builder, it| builder.type_attribute(it, "#[derive(Eq, Hash)]"));
    // Few commands belong to view maintenance, transactions, links or filters. The boxes keep all others small.
    let builder = builder.boxed(".trivet.internal.Command.feed").boxed(".trivet.v1.Call.call.feed");
    let builder = builder.boxed(".trivet.v1.Call.call.filtered_scan").boxed(".trivet.v1.Call.call.filtered_lookup");
    let builder = builder.boxed(".trivet.internal.Command.round");
    let builder = builder.boxed(".trivet.internal.Command.owner").boxed(".trivet.internal.Command.delivered");
    builder.boxed(".trivet.internal.Command.upkeep").boxed(".trivet.internal.Command.step").compile_fds(set)?;

    for (package, service, method) in RELEASED_STREAM_TYPES {
        restore_stream_type(&out.join(format!("{package}.rs")), service, method)?;
    }
    Ok(())
}

/// Implements `AdminRequest` for the request of each administrative method. Two methods cannot share a request.
fn admin_requests(set: &FileDescriptorSet) -> String {
    let rust_path = |type_name: &str| type_name.replace(".trivet.v1.", "v1::");
    let services = set.file.iter().filter(|file| file.package() == "trivet.v1").flat_map(|file| &file.service);

    let mut code = String::new();
    for service in services.filter(|service| service.name() != "Kv") {
        for method in &service.method {
            let request = rust_path(method.input_type());
            let response = rust_path(method.output_type());
            let path = format!("/trivet.v1.{}/{}", service.name(), method.name());
            code += &format!("impl AdminRequest for {request} {{\n");
            code += &format!("    type Response = {response};\n    const PATH: &'static str = {path:?};\n}}\n");
        }
    }
    code
}

/// Gives a streaming method its associated type, which tonic leaves out when it generates default methods.
fn restore_stream_type(file: &Path, service: &str, method: &str) -> Result<(), Box<dyn Error>> {
    let mut code = std::fs::read_to_string(file)?;
    let trait_start = find_from(&code, 0, &format!("pub trait {service}:"))?;

    let signature = find_from(&code, trait_start, &format!("async fn {}(", method.to_lowercase()))?;
    let message = replace_box_stream(&mut code, signature, &format!("Self::{method}Stream"))?;
    let handler = find_from(&code, trait_start, &format!("struct {method}Svc<"))?;
    replace_box_stream(&mut code, handler, &format!("T::{method}Stream"))?;

    let stream = format!("tonic::codegen::tokio_stream::Stream<Item = std::result::Result<{message}, tonic::Status>>");
    let declaration = format!(
        "
        /// Server streaming response type for the {method} method.
        type {method}Stream: {stream} + std::marker::Send + 'static;"
    );
    let trait_body = find_from(&code, trait_start, "{")? + 1;
    code.insert_str(trait_body, &declaration);
    Ok(std::fs::write(file, code)?)
}

/// Replaces the first `BoxStream<Message>` after `from`, and returns the type of the message.
fn replace_box_stream(code: &mut String, from: usize, replacement: &str) -> Result<String, String> {
    const OPENING: &str = "BoxStream<";
    let start = find_from(code, from, OPENING)?;
    let end = find_from(code, start, ">")?;
    let message = code[start + OPENING.len()..end].trim().trim_end_matches(',').to_owned();
    code.replace_range(start..=end, replacement);
    Ok(message)
}

fn find_from(code: &str, from: usize, text: &str) -> Result<usize, String> {
    let offset = code[from..].find(text);
    let offset = offset.ok_or_else(|| format!("tonic generated no `{text}`; adapt build.rs to its output"))?;
    Ok(from + offset)
}
