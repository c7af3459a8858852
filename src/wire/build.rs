//! Compiles the protobuf files with protox, so that no protoc is needed.

use std::{env, error::Error, path::PathBuf};

use prost::Message;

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
    let builder = tonic_prost_build::configure().bytes(".").build_transport(true);
    // prost derives these traits only without repeated messages, which a patch has. Programs rely on them.
    let traits = "#[derive(Eq, Hash)]";
    let builder = builder.type_attribute(".trivet.v1.Patch", traits).type_attribute(".trivet.v1.Operation", traits);
    // Few commands belong to view maintenance, transactions or links. The boxes keep all others small.
    let builder = builder.boxed(".trivet.internal.Command.feed").boxed(".trivet.v1.Call.call.feed");
    builder.boxed(".trivet.internal.Command.upkeep").boxed(".trivet.internal.Command.step").compile_fds(set)?;
    Ok(())
}
