//! The Compose file and the Kubernetes manifests: their commands, variables, volumes and probes, without containers.

mod kubernetes;
mod machine;
mod proxies;

use std::path::{Path, PathBuf};
use std::process::Command;

use serde_json::Value;

use crate::harness::{eventually, finish, python_environment};
use machine::{Container, Machine};

fn file(name: &str) -> PathBuf {
    crate::harness::root().join("cluster").join(name)
}

/// A Python that reads YAML and knows the schemas of Kubernetes; `None` if it or another tool is missing.
fn tools() -> Option<PathBuf> {
    let present = ["curl", "openssl"].iter().all(|program| Command::new(program).arg("--help").output().is_ok());
    if !present {
        println!("skipped: the deployment files (they need curl and openssl)");
        return None;
    }
    python_environment("kubernetes")
}

/// The documents of a YAML file.
fn documents(python: &Path, name: &str) -> Vec<Value> {
    let script = "import json, sys, yaml; print(json.dumps(list(yaml.safe_load_all(open(sys.argv[1])))))";
    list(&finish(Command::new(python).args(["-c", script]).arg(file(name))).json()).to_vec()
}

fn list(value: &Value) -> &[Value] {
    value.as_array().map_or(&[], Vec::as_slice)
}

#[track_caller]
fn text(value: &Value) -> String {
    value.as_str().expect("a string").to_owned()
}

fn texts(value: &Value) -> Vec<String> {
    list(value).iter().map(text).collect()
}

/// The command of a container. Without an entry point of its own, it has that of the image.
fn command(entry_point: &Value, arguments: &Value) -> Vec<String> {
    let image = std::fs::read_to_string(file("container/Dockerfile")).expect("the Dockerfile");
    let default = image.lines().find_map(|line| line.strip_prefix("ENTRYPOINT ")).expect("an entry point");
    let default = serde_json::from_str(default).expect("a list, so that no shell catches the signals");
    [texts(if entry_point.is_null() { &default } else { entry_point }), texts(arguments)].concat()
}

/// Waits until a command succeeds in a container and prints this text.
async fn prints(machine: &Machine, container: &Container, line: &str, expected: &str) {
    eventually(line, || async {
        let finished = machine.exec(container, line);
        if finished.code == 0 && finished.out.contains(expected) { Ok(()) } else { Err(finished) }
    })
    .await;
}

/// Writes a row as the admin in a node's container, and checks that a caller without an identity cannot read it.
async fn write_secured_row(machine: &Machine, node: &Container) {
    prints(machine, node, "trivet cluster status", "3 of 3 nodes alive").await;
    machine.exec(node, "trivet table create orders --hash").ok();
    machine.exec(node, "trivet put orders o-1 paid").ok();
    let refused = machine.exec(node, "env -u TRIVET_CERT trivet --ca /etc/trivet/tls/ca.crt get orders o-1");
    assert!(refused.code != 0 && refused.err.contains("UNAUTHENTICATED"), "{refused:?}");
}

fn service(service: &Value, number: u8) -> Container {
    assert_eq!(service["image"], concat!("trivet:", env!("CARGO_PKG_VERSION")));
    let variables = service["environment"].as_object().into_iter().flatten();
    let mount = |mount: String| {
        let parts: Vec<&str> = mount.split(':').collect();
        (parts[1].to_owned(), parts[0].to_owned())
    };
    Container {
        number,
        command: command(&service["entrypoint"], &service["command"]),
        environment: variables.map(|(name, value)| (name.clone(), text(value))).collect(),
        mounts: texts(&service["volumes"]).into_iter().map(mount).collect(),
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice tools"]
async fn the_compose_file_starts_a_secured_cluster_and_renews_its_certificate() {
    let Some(python) = tools() else { return };
    let services = &documents(&python, "container/compose.yaml")[0]["services"];
    let names = [1, 2, 3].map(|number| (format!("node{number}"), number));
    let nodes = names.each_ref().map(|(name, number)| service(&services[name], *number));
    let certificates = service(&services["certificates"], 9);
    let health_check = texts(&services["node1"]["healthcheck"]["test"])[1..].join(" ");
    let mut machine = Machine::new(names);

    machine.run(&certificates, &certificates.command).ok();
    nodes.iter().for_each(|node| machine.start(node));
    for node in &nodes {
        prints(&machine, node, &health_check, "ok").await;
    }
    write_secured_row(&machine, &nodes[0]).await;

    let tls = machine.volume("tls");
    let read = || ["ca.crt", "tls.crt"].map(|name| std::fs::read(tls.join(name)).expect("a certificate"));
    let [authority, certificate] = read();
    machine.run(&certificates, &certificates.command).ok();
    assert!(read()[0] == authority && read()[1] != certificate, "a second run renews only the certificate");
    nodes.iter().for_each(|node| machine.stop(node));
    nodes.iter().for_each(|node| machine.start(node));
    prints(&machine, &nodes[2], "trivet get orders o-1", "paid").await;
}

#[cfg(target_arch = "x86_64")]
#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice tools"]
async fn a_node_names_the_instruction_that_its_processor_lacks() {
    if !trivet_storage::NEEDS_CHECKSUM_INSTRUCTIONS || Command::new("qemu-x86_64").arg("--version").output().is_err() {
        return println!("skipped: an old processor (it needs qemu-x86_64, and a build with cluster/rocksdb)");
    }
    let mut emulator = crate::harness::run("qemu-x86_64".as_ref());
    let ended = finish(emulator.args(["-cpu", "Nehalem"]).arg(crate::harness::binary_path()).args(["dev", "true"]));
    assert!(ended.code == 1 && ended.err.contains("this processor lacks PCLMULQDQ"), "{ended:?}");
}
