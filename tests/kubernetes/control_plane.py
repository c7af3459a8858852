"""A control plane of Kubernetes on loopback, with a simulated kubelet that starts no containers."""

import json
import os
import secrets
import socket
import ssl
import subprocess
import tempfile
import threading
import time
import urllib.error
import urllib.request
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path
from typing import Any

Object = dict[str, Any]

DEADLINE_SECONDS = 60
POLL_SECONDS = 0.2
LOG_LINES_SHOWN = 10
HOST = "127.0.0.1"
CONTROLLERS = (
    "statefulset,job,disruption,garbagecollector,nodelifecycle,serviceaccount,persistentvolume-binder,pvc-protection"
)


def eventually(what: str, condition: Callable[[], object]) -> None:
    deadline = time.monotonic() + DEADLINE_SECONDS
    while not condition():
        if time.monotonic() > deadline:
            raise AssertionError(f"not within {DEADLINE_SECONDS} s: {what}")
        time.sleep(POLL_SECONDS)


def free_ports(count: int) -> list[int]:
    with ExitStack() as stack:
        return [stack.enter_context(socket.create_server((HOST, 0))).getsockname()[1] for _ in range(count)]


def condition(pod: Object, kind: str) -> str | None:
    return next((each["status"] for each in pod["status"].get("conditions", []) if each["type"] == kind), None)


class ControlPlane:
    """etcd, the API server, the scheduler and the controller manager. They end with `stack`."""

    def __init__(self, stack: ExitStack) -> None:
        self.stack = stack
        self.directory = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="trivet-kubernetes-")))
        self.token = secrets.token_hex()
        self.processes: dict[str, subprocess.Popen[bytes]] = {}
        # No other variable is inherited, so that no program finds the user's own cluster or a proxy.
        self.environment = {
            "PATH": os.environ["PATH"],
            "HOME": str(self.directory),
            "KUBECONFIG": str(self.directory / "kubeconfig"),
        }
        store_port, peer_port, port = free_ports(3)
        self.url = f"https://{HOST}:{port}"
        self.write_credentials()
        trust = ssl.create_default_context(cafile=self.directory / "tls.crt")
        self.opener = urllib.request.build_opener(
            urllib.request.ProxyHandler({}), urllib.request.HTTPSHandler(context=trust)
        )

        store = f"http://{HOST}:{store_port}"
        self.start(
            "etcd",
            f"--data-dir=etcd --listen-client-urls={store} --advertise-client-urls={store}",
            f"--listen-peer-urls=http://{HOST}:{peer_port} --unsafe-no-fsync",
        )
        self.start(
            "kube-apiserver",
            f"--etcd-servers={store} --bind-address={HOST} --secure-port={port} --advertise-address={HOST}",
            "--tls-cert-file=tls.crt --tls-private-key-file=tls.key --token-auth-file=tokens --anonymous-auth=false",
            "--service-account-key-file=tls.key --service-account-signing-key-file=tls.key",
            f"--service-account-issuer={self.url} --service-cluster-ip-range=10.0.0.0/24",
            # The reconciler refuses a loopback address.
            "--endpoint-reconciler-type=none",
        )
        eventually("the API server is ready", self.is_ready)

        common = "--kubeconfig=kubeconfig --leader-elect=false --secure-port=0"
        self.start("kube-scheduler", common)
        self.start(
            "kube-controller-manager",
            f"{common} --controllers={CONTROLLERS} --pvclaimbinder-sync-period=1s",
            # The simulated machines send no heartbeats.
            "--node-monitor-grace-period=24h",
        )

    def write_credentials(self) -> None:
        certificate = (
            "openssl req -x509 -newkey rsa:2048 -nodes -days 1 -keyout tls.key -out tls.crt -subj /CN=test "
            f"-addext subjectAltName=IP:{HOST}"
        )
        subprocess.run(certificate.split(), cwd=self.directory, capture_output=True, check=True, timeout=DEADLINE_SECONDS)
        (self.directory / "tokens").write_text(f"{self.token},test,test,system:masters\n")
        configuration = {
            "apiVersion": "v1",
            "kind": "Config",
            "clusters": [{"name": "test", "cluster": {"server": self.url, "certificate-authority": "tls.crt"}}],
            "users": [{"name": "test", "user": {"token": self.token}}],
            "contexts": [{"name": "test", "context": {"cluster": "test", "user": "test"}}],
            "current-context": "test",
        }
        (self.directory / "kubeconfig").write_text(json.dumps(configuration))

    def start(self, program: str, *options: str) -> None:
        command = [program, *" ".join(options).split()]
        with (self.directory / f"{program}.log").open("w") as log:
            process = subprocess.Popen(command, cwd=self.directory, env=self.environment, stdout=log, stderr=log)
        self.processes[program] = process
        self.stack.callback(process.wait, DEADLINE_SECONDS)
        self.stack.callback(process.kill)

    def assert_running(self) -> None:
        for program, process in self.processes.items():
            if process.poll() is not None:
                lines = (self.directory / f"{program}.log").read_text().splitlines()[-LOG_LINES_SHOWN:]
                raise AssertionError("\n".join([f"{program} has ended:", *lines]))

    def is_ready(self) -> bool:
        self.assert_running()
        with suppress(OSError):
            return self.send("GET", "/readyz") == b"ok"
        return False

    def send(self, method: str, path: str, body: Object | None = None) -> bytes:
        kind = "application/merge-patch+json" if method == "PATCH" else "application/json"
        headers = {"Authorization": f"Bearer {self.token}", "Content-Type": kind}
        data = None if body is None else json.dumps(body).encode()
        request = urllib.request.Request(self.url + path, data, headers, method=method)
        with self.opener.open(request, timeout=DEADLINE_SECONDS) as response:
            return bytes(response.read())

    def items(self, path: str) -> dict[str, Object]:
        return {item["metadata"]["name"]: item for item in json.loads(self.send("GET", path))["items"]}

    def add_machine(self, name: str) -> None:
        size = {"cpu": "4", "memory": "16Gi", "pods": "20"}
        labels = {"kubernetes.io/hostname": name, "topology.kubernetes.io/zone": "east"}
        status = {"capacity": size, "allocatable": size, "conditions": [{"type": "Ready", "status": "True"}]}
        self.send("POST", "/api/v1/nodes", {"metadata": {"name": name, "labels": labels}, "status": status})
        eventually(f"{name} accepts pods", lambda: not self.is_tainted(name))

    def is_tainted(self, machine: str) -> bool:
        return bool(self.items("/api/v1/nodes")[machine]["spec"].get("taints"))

    def add_volume(self) -> None:
        """Adds a volume that can move between machines."""
        spec = {
            "capacity": {"storage": "100Gi"},
            "accessModes": ["ReadWriteOnce"],
            "csi": {"driver": "test", "volumeHandle": secrets.token_hex()},
        }
        self.send("POST", "/api/v1/persistentvolumes", {"metadata": {"generateName": "volume-"}, "spec": spec})

    def add_kind(self, group: str, kind: str) -> None:
        """Makes the API server accept any object of this kind."""
        schema = {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}
        plural = f"{kind.lower()}s"
        spec = {
            "group": group,
            "scope": "Namespaced",
            "names": {"kind": kind, "plural": plural},
            "versions": [{"name": "v1", "served": True, "storage": True, "schema": schema}],
        }
        path = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
        name = f"{plural}.{group}"
        self.send("POST", path, {"metadata": {"name": name}, "spec": spec})
        eventually(f"{kind} is served", lambda: condition(self.items(path)[name], "Established") == "True")


class Kubelet:
    """Reports the scheduled pods of one namespace as running, and completes their deletions."""

    def __init__(self, plane: ControlPlane, namespace: str) -> None:
        self.plane = plane
        self.pods = f"/api/v1/namespaces/{namespace}/pods"
        # These pods start, but do not become ready.
        self.unready: set[str] = set()
        # "ready NAME" and "stop NAME", in their order.
        self.events: list[str] = []

    @contextmanager
    def running(self) -> Iterator[None]:
        stopped = threading.Event()

        def work() -> None:
            while not stopped.wait(POLL_SECONDS):
                for name, pod in self.plane.items(self.pods).items():
                    try:
                        self.advance(name, pod)
                    except urllib.error.HTTPError as error:
                        # The pod has changed since the list, and the next round sees it again.
                        if error.code not in (404, 409):
                            raise

        thread = threading.Thread(target=work)
        thread.start()
        try:
            yield
        finally:
            stopped.set()
            thread.join(DEADLINE_SECONDS)

    def advance(self, name: str, pod: Object) -> None:
        metadata = pod["metadata"]
        if "nodeName" not in pod["spec"]:
            return
        if "deletionTimestamp" in metadata:
            self.events.append(f"stop {name}")
            options = {"gracePeriodSeconds": 0, "preconditions": {"uid": metadata["uid"]}}
            self.plane.send("DELETE", f"{self.pods}/{name}", options)
            return

        container = pod["spec"]["containers"][0]
        arguments = container.get("args", [])
        passes_probe = "readinessProbe" not in container or "trivet serve" in " ".join(arguments)
        ready = str(passes_probe and name not in self.unready)
        if condition(pod, "Ready") == ready:
            return
        phase = "Succeeded" if arguments[:1] == ["backup"] else "Running"
        status = {"phase": phase, "conditions": [{"type": "Ready", "status": ready}]}
        change = {"metadata": {"resourceVersion": metadata["resourceVersion"]}, "status": status}
        self.plane.send("PATCH", f"{self.pods}/{name}/status", change)
        if ready == "True":
            self.events.append(f"ready {name}")
