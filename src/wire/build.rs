//! Compiles the protobuf files with protox, so that no protoc is needed.

use std::env;
use std::error::Error;
use std::path::PathBuf;

use prost::Message;
use tonic_prost_build::FileDescriptorSet;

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
    std::fs::write(out.join("trivet_all.bin"), set.encode_to_vec())?;
    let mut served = set.clone();
    served.file.retain(|file| file.package() != "trivet.internal");
    std::fs::write(out.join("trivet_v1.bin"), served.encode_to_vec())?;
    std::fs::write(out.join("admin_requests.rs"), admin_requests(&served))?;

    let builder = tonic_prost_build::configure().bytes(".").build_transport(true);
    // Each method of a server trait answers UNIMPLEMENTED by default, so a mock compiles when its service grows.
    let builder = builder.generate_default_stubs(true);
    // Few commands belong to view maintenance, transactions, links or filters. The boxes keep all others small.
    let builder = builder.boxed(".trivet.internal.Command.feed").boxed(".trivet.v1.Call.call.feed");
    let builder = builder.boxed(".trivet.v1.Call.call.filtered_scan").boxed(".trivet.v1.Call.call.filtered_lookup");
    let builder = builder.boxed(".trivet.internal.Command.round");
    let builder = builder.boxed(".trivet.internal.Command.owner").boxed(".trivet.internal.Command.delivered");
    builder.boxed(".trivet.internal.Command.upkeep").boxed(".trivet.internal.Command.step").compile_fds(set)?;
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
