//! The default methods of the generated server traits serve mocks only. A node implements every method itself.

use std::fs;
use std::path::Path;

use prost::Message;
use prost_types::FileDescriptorSet;
use tonic::codegen::BoxStream;
use tonic::{Code, Request};
use trivet::wire::proto::v1::kv_server::Kv;
use trivet::wire::proto::{ALL_DESCRIPTORS, v1};

struct EmptyMock;

impl Kv for EmptyMock {
    type ScanStream = BoxStream<v1::ScanResponse>;
    type ChangesStream = BoxStream<v1::ChangesResponse>;
    type PipelineStream = BoxStream<v1::PipelineResponse>;
}

#[tokio::test]
async fn a_mock_answers_unimplemented_for_the_methods_that_it_leaves_out() {
    let unary = EmptyMock.transact(Request::new(v1::TransactRequest::default())).await;
    assert_eq!(unary.err().map(|status| status.code()), Some(Code::Unimplemented));

    let streaming = EmptyMock.scan(Request::new(v1::ScanRequest::default())).await;
    assert_eq!(streaming.err().map(|status| status.code()), Some(Code::Unimplemented));
}

/// The source code of the services of a node.
fn service_sources() -> String {
    let src = Path::new(env!("CARGO_MANIFEST_DIR")).join("src");
    let entries = fs::read_dir(src.join("server/service")).expect("the folder of the services");
    let public = entries.map(|entry| entry.expect("an entry").path()).filter(|path| path.is_file());
    let files = public.chain([src.join("node/peer_service.rs")]);
    files.map(|file| fs::read_to_string(file).expect("source code")).collect()
}

/// Counts the methods in the `impl` block of a server trait.
fn implemented_methods(sources: &str, service: &str) -> usize {
    let heads = [format!("_server::{service} for "), format!("impl {service} for ")];
    let is_head = |line: &str| line.starts_with("impl ") && heads.iter().any(|head| line.contains(head));
    let block = sources.lines().skip_while(|line| !is_head(line)).take_while(|line| *line != "}");
    block.filter(|line| line.starts_with("    async fn ") || line.starts_with("    fn ")).count()
}

#[test]
fn the_services_of_a_node_use_no_default_method() {
    let sources = service_sources();
    let descriptors = FileDescriptorSet::decode(ALL_DESCRIPTORS).expect("the build script wrote descriptors");
    for service in descriptors.file.iter().flat_map(|file| &file.service) {
        let name = service.name();
        // `orders_routes` serves lists before they reach the trait.
        let routed = usize::from(name == "Orders");
        let served = implemented_methods(&sources, name) + routed;
        assert_eq!(served, service.method.len(), "implement every method of {name}");
    }
}
