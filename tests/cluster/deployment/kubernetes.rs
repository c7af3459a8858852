//! The Kubernetes manifests. The test does the work of the kubelet, and openssl that of cert-manager.

use std::fs::{self, Permissions};
use std::os::unix::fs::{PermissionsExt, symlink};
use std::path::Path;
use std::process::Command;

use serde_json::Value;

use super::machine::{Container, Machine};
use super::{command, documents, list, prints, text, texts, tools, write_secured_row};
use crate::harness::finish;

const NAMESPACE: &str = "shop";

/// All objects that the kustomization lists.
struct Objects(Vec<Value>);

impl Objects {
    fn read(python: &Path) -> Objects {
        let kustomization = &documents(python, "kubernetes/kustomization.yaml")[0];
        assert_eq!(kustomization["images"][0]["newTag"], env!("CARGO_PKG_VERSION"));
        let files = texts(&kustomization["resources"]);
        Objects(files.iter().flat_map(|name| documents(python, &format!("kubernetes/{name}"))).collect())
    }

    fn spec(&self, kind: &str, name: &str) -> &Value {
        let found = self.0.iter().find(|object| object["kind"] == kind && object["metadata"]["name"] == name);
        &found.unwrap_or_else(|| panic!("no {kind} {name}"))["spec"]
    }

    /// Writes the secret of a certificate.
    fn issue(&self, machine: &Machine, name: &str) {
        let spec = self.spec("Certificate", name);
        let secret = machine.volume(&text(&spec["secretName"]));
        let issuer = self.spec("Issuer", &text(&spec["issuerRef"]["name"]));
        let authority = issuer["ca"]["secretName"].as_str().map_or(secret.clone(), |name| machine.volume(name));
        let mut openssl = Command::new("openssl");
        openssl.args("req -x509 -config /dev/null -nodes -days 90 -keyout tls.key -out tls.crt -newkey ec".split(' '));
        openssl.args(["-pkeyopt", &format!("ec_paramgen_curve:P-{}", spec["privateKey"]["size"])]);
        openssl.args(["-subj", &format!("/CN={}", text(&spec["commonName"]))]);
        openssl.args(["-addext", &format!("basicConstraints=critical,CA:{}", spec["isCA"] == true)]);
        if authority != secret {
            let usages = texts(&spec["usages"]);
            let sides: Vec<&str> = usages.iter().filter_map(|usage| usage.strip_suffix(" auth")).collect();
            openssl.args(["-addext", &format!("extendedKeyUsage={}Auth", sides.join("Auth,"))]);
            openssl.args(["-addext", &format!("subjectAltName=DNS:{}", texts(&spec["dnsNames"]).join(",DNS:"))]);
            openssl.arg("-CA").arg(authority.join("tls.crt")).arg("-CAkey").arg(authority.join("tls.key"));
        }
        finish(openssl.current_dir(&secret)).ok();
        fs::copy(authority.join("tls.crt"), secret.join("ca.crt")).expect("copied");
    }
}

fn named<'a>(items: &'a Value, name: &Value) -> &'a Value {
    list(items).iter().find(|item| item["name"] == *name).unwrap_or(&Value::Null)
}

/// Fills a volume with links to the files of a secret, as the kubelet does.
fn project(machine: &Machine, secret: &Value, volume: &str) {
    let Some(name) = secret["secretName"].as_str() else { return };
    let mode = secret["defaultMode"].as_u64().map_or(0o644, |mode| mode as u32);
    for file in fs::read_dir(machine.volume(name)).expect("a secret").flatten() {
        let key = file.file_name().to_string_lossy().into_owned();
        if secret["items"].is_null() || list(&secret["items"]).iter().any(|item| item["key"] == key) {
            fs::set_permissions(file.path(), Permissions::from_mode(mode)).expect("a mode");
            symlink(file.path(), machine.volume(volume).join(key)).expect("a link");
        }
    }
}

/// The container of the pod with this template and index.
fn pod(machine: &Machine, template: &Value, number: u8) -> Container {
    let spec = &template["spec"]["containers"][0];
    let mut pod = Container { number, ..Container::default() };
    let expand = |pod: &Container, text: String| {
        pod.environment.iter().fold(text, |text, (name, value)| text.replace(&format!("$({name})"), value))
    };
    for variable in list(&spec["env"]) {
        let value = match variable["valueFrom"]["fieldRef"]["fieldPath"].as_str() {
            Some("metadata.namespace") => NAMESPACE.to_owned(),
            Some("metadata.labels['apps.kubernetes.io/pod-index']") => number.to_string(),
            _ => expand(&pod, text(&variable["value"])),
        };
        pod.environment.push((text(&variable["name"]), value));
    }
    pod.command = command(&spec["command"], &spec["args"]).into_iter().map(|word| expand(&pod, word)).collect();
    for mount in list(&spec["volumeMounts"]) {
        let volume = format!("{}-{number}", text(&mount["name"]));
        project(machine, &named(&template["spec"]["volumes"], &mount["name"])["secret"], &volume);
        pod.mounts.insert(text(&mount["mountPath"]), volume);
    }
    pod
}

/// Waits until a pod passes both probes.
async fn probed(machine: &Machine, template: &Value, pod: &Container) {
    let spec = &template["spec"]["containers"][0];
    for probe in ["livenessProbe", "readinessProbe"] {
        let get = &spec[probe]["httpGet"];
        let (port, path) = (&named(&spec["ports"], &get["port"])["containerPort"], text(&get["path"]));
        prints(machine, pod, &format!("curl --fail --noproxy * http://localhost:{port}{path}"), "ok").await;
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice tools"]
async fn the_manifests_match_the_schemas_and_select_only_the_nodes() {
    let Some(python) = tools() else { return };
    let objects = Objects::read(&python);
    let script = "import json, sys, kubernetes_validate.utils as k\n\
                  for text in sys.argv[1:]: k.validate(json.loads(text), '1.28', strict=True)";
    let built_in = objects.0.iter().filter(|object| object["apiVersion"] != "cert-manager.io/v1");
    finish(Command::new(python).args(["-c", script]).args(built_in.map(Value::to_string))).ok();

    let set = objects.spec("StatefulSet", "trivet");
    let labels = &set["template"]["metadata"]["labels"];
    assert_eq!(&set["selector"]["matchLabels"], labels);
    assert_eq!(&objects.spec("PodDisruptionBudget", "trivet")["selector"]["matchLabels"], labels);
    assert_eq!(&objects.spec("Service", "trivet")["selector"], labels);
    assert_eq!(&objects.spec("Service", &text(&set["serviceName"]))["selector"], labels);
    assert_eq!(set["updateStrategy"]["type"], "OnDelete");
    let manual = fs::read_to_string(crate::harness::root().join("docs/operate/deploy.md")).expect("the manual");
    let dialled: Vec<&str> = manual.split('`').filter_map(|code| code.strip_suffix(".svc:7401")).collect();
    let names = texts(&objects.spec("Certificate", "trivet-node")["dnsNames"]);
    assert!(!dialled.is_empty() && dialled.iter().all(|name| names.contains(&format!("{name}.svc"))), "{dialled:?}");
    let job = &objects.spec("CronJob", "trivet-backup")["jobTemplate"]["spec"];
    assert_ne!(&job["template"]["metadata"]["labels"], labels);

    let arguments = |owner: &Value| texts(&owner["template"]["spec"]["containers"][0]["args"]).join(" ");
    let (backup, serve) = (arguments(job), arguments(set));
    assert!(backup.contains(" --keep "), "the backups would fill their volume: {backup}");
    for flag in [r#"--listen "[::]:7401""#, r#"--http "[::]:7501""#] {
        assert!(serve.contains(flag), "a pod may have only an IPv6 address: {serve}");
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slice tools"]
async fn the_pods_form_a_secured_cluster_that_restarts_grows_and_is_backed_up() {
    let Some(python) = tools() else { return };
    let objects = Objects::read(&python);
    let set = objects.spec("StatefulSet", "trivet");
    let first = set["ordinals"]["start"].as_u64().unwrap_or(0) as u8;
    let numbers = first..=first + set["replicas"].as_u64().expect("a number") as u8;
    let host = |number| (format!("trivet-{number}.{}.{NAMESPACE}.svc", text(&set["serviceName"])), number);
    let mut machine = Machine::new(numbers.clone().map(host).chain([("trivet".to_owned(), first)]));
    objects.issue(&machine, "trivet-ca");
    objects.issue(&machine, "trivet-node");
    let mut pods: Vec<Container> = numbers.map(|number| pod(&machine, &set["template"], number)).collect();
    let added = pods.pop().expect("one more pod than the set has");

    pods.iter().for_each(|pod| machine.start(pod));
    write_secured_row(&machine, &pods[0]).await;
    for pod in pods.iter().rev() {
        machine.stop(pod);
        machine.start(pod);
        probed(&machine, &set["template"], pod).await;
    }
    prints(&machine, &pods[0], "trivet cluster status", "3 of 3 nodes alive").await;

    let token = machine.exec(&pods[0], "trivet token create nightly --role backup --expires 365d").ok();
    fs::write(machine.volume("trivet-backup").join("token"), token).expect("written");
    let job = pod(&machine, &objects.spec("CronJob", "trivet-backup")["jobTemplate"]["spec"]["template"], 9);
    machine.exec(&job, "test ! -e /etc/trivet/tls/tls.key").ok();
    let said = machine.run(&job, &job.command).ok();
    assert!(said.contains("backed up 1 table") && said.contains("1 row"), "{said}");

    machine.start(&added);
    probed(&machine, &set["template"], &added).await;
    prints(&machine, &added, "trivet cluster status", "4 of 4 nodes alive").await;
}
