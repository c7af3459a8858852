"""Runs the Kubernetes commands of docs/operate/deploy.md as a user does. Each test has a namespace of its own."""

import os
import re
import shutil
import signal
import subprocess
import sys
import unittest
from contextlib import ExitStack, suppress
from pathlib import Path

from control_plane import (
    DEADLINE_SECONDS,
    ControlPlane,
    Kubelet,
    Object,
    condition,
    eventually,
)

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[1]
MANIFESTS = "cluster/kubernetes"
RELEASE = "0bad6d4"
# A block of the manual may wait for several pods.
BLOCK_SECONDS = 2 * DEADLINE_SECONDS
VOLUMES_PER_TEST = 6
NEW_TAG = "next"


def blocks(heading: str, language: str = "sh") -> list[str]:
    """The code blocks of the manual between this heading and the next one."""
    page = (ROOT / "docs/operate/deploy.md").read_text()
    sections = {section.partition("\n")[0]: section for section in re.split(r"^##+ ", page, flags=re.MULTILINE)}
    return re.findall(rf"^```{language}\n(.*?)^```", sections[heading], flags=re.MULTILINE | re.DOTALL)


def git(*arguments: str) -> str:
    return subprocess.check_output(["git", *arguments], cwd=ROOT, text=True, timeout=DEADLINE_SECONDS)


def container(pod: Object) -> Object:
    return dict(pod["spec"]["containers"][0])


def volume_at(pod: Object, path: str) -> Object:
    """The volume that the pod has mounted there for writing; empty if there is none."""
    mounts = container(pod)["volumeMounts"]
    names = [mount["name"] for mount in mounts if mount["mountPath"] == path and not mount.get("readOnly")]
    return next((volume for volume in pod["spec"]["volumes"] if volume["name"] in names), {})


class Manifests(unittest.TestCase):
    plane: ControlPlane
    namespaces = 0

    @classmethod
    def setUpClass(cls) -> None:
        cls.plane = ControlPlane(STACK)
        for kind in ("Issuer", "Certificate"):
            cls.plane.add_kind("cert-manager.io", kind)

    def setUp(self) -> None:
        self.plane.assert_running()
        Manifests.namespaces += 1
        self.namespace = f"shop-{self.namespaces}"
        self.api = f"/api/v1/namespaces/{self.namespace}"
        # The manual has the checkout beside the directory of the kustomization.
        self.directory = self.plane.directory / self.namespace / "shop"
        self.directory.mkdir(parents=True)
        self.manifests = self.directory.parent / "trivet" / MANIFESTS
        self.use_present_manifests()
        self.kustomization = self.directory / "kustomization.yaml"
        self.kustomization.write_text(self.in_namespace(blocks("Kubernetes", "yaml")[0]))

        self.kubelet = Kubelet(self.plane, self.namespace)
        stack = ExitStack()
        self.addCleanup(stack.close)
        stack.callback(self.plane.send, "DELETE", "/api/v1/nodes")
        stack.callback(self.plane.send, "DELETE", f"{self.api}/pods", {"gracePeriodSeconds": 0})
        stack.callback(self.plane.send, "DELETE", f"/apis/apps/v1/namespaces/{self.namespace}/statefulsets")
        stack.enter_context(self.kubelet.running())

    def in_namespace(self, text: str) -> str:
        return re.sub(r"(-n|namespace:?) trivet\b", rf"\1 {self.namespace}", text)

    def attempt(self, script: str) -> tuple[int, str]:
        """Runs commands beside the kustomization. Returns their exit code and their output."""
        environment = self.plane.environment | {
            "PATH": f"{HERE}:{os.environ['PATH']}",
            "REAL_KUBECTL": str(shutil.which("kubectl")),
        }
        with subprocess.Popen(
            ["bash", "-e", "-o", "pipefail", "-c", self.in_namespace(script)],
            cwd=self.directory,
            env=environment,
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            start_new_session=True,
        ) as shell:
            try:
                output, _ = shell.communicate(timeout=BLOCK_SECONDS)
            finally:
                if shell.returncode is None:
                    with suppress(ProcessLookupError):
                        os.killpg(shell.pid, signal.SIGKILL)
        return shell.returncode, output

    def shell(self, script: str) -> str:
        code, output = self.attempt(script)
        self.assertEqual(code, 0, f"\n{script}\n{output}")
        return output

    def assert_fails(self, script: str, message: str) -> None:
        code, output = self.attempt(script)
        self.assertNotEqual(code, 0, output)
        self.assertIn(message, output)

    def use_present_manifests(self) -> None:
        shutil.copytree(ROOT / MANIFESTS, self.manifests, dirs_exist_ok=True)

    def use_released_manifests(self) -> None:
        try:
            paths = git("ls-tree", "--name-only", RELEASE, f"{MANIFESTS}/").split()
        except subprocess.CalledProcessError:
            print(f"\nskipped: the git history lacks release {RELEASE}", flush=True)
            self.skipTest("no release")
        for path in paths:
            (self.manifests / Path(path).name).write_text(git("show", f"{RELEASE}:{path}"))

    def edit(self, pattern: str, replacement: str) -> None:
        self.kustomization.write_text(re.sub(pattern, replacement, self.kustomization.read_text()))

    def add(self, text: str) -> None:
        self.kustomization.write_text(self.kustomization.read_text() + text)

    def pods(self, name: str = "trivet") -> dict[str, Object]:
        return self.plane.items(f"{self.api}/pods?labelSelector=app.kubernetes.io/name={name}")

    def machines(self) -> dict[str, str | None]:
        return {name: pod["spec"].get("nodeName") for name, pod in self.pods().items()}

    def await_ready(self, count: int) -> None:
        def is_reached() -> bool:
            pods = self.pods().values()
            ready = [condition(pod, "Ready") == "True" and "deletionTimestamp" not in pod["metadata"] for pod in pods]
            return ready == [True] * count

        eventually(f"exactly {count} pods are ready", is_reached)

    def await_budget(self, healthy: int) -> None:
        def is_reached() -> bool:
            budgets = self.plane.items(f"/apis/policy/v1/namespaces/{self.namespace}/poddisruptionbudgets")
            return bool(budgets["trivet"]["status"]["currentHealthy"] == healthy)

        eventually(f"the disruption budget counts {healthy} pods", is_reached)

    def create_namespace(self) -> str:
        """Runs the first command of the installation, and sets the pod policy. Returns the other commands."""
        create, rest = blocks("Kubernetes")[0].split("\n", 1)
        self.shell(create)
        self.shell("kubectl label namespace trivet pod-security.kubernetes.io/{enforce,warn}=restricted")
        return rest

    def install(self, machines: int) -> None:
        for number in range(1, machines + 1):
            self.plane.add_machine(f"machine-{number}")
        for _ in range(VOLUMES_PER_TEST):
            self.plane.add_volume()
        self.shell(self.create_namespace())

    def scale(self, count: int) -> None:
        self.edit(r"count: \d+", f"count: {count}")
        self.shell("kubectl apply -k .")
        self.await_ready(count)

    def begin_upgrade(self) -> str:
        """Changes to the present manifests and a new image. Returns the commands of the upgrade."""
        self.use_present_manifests()
        self.edit(r"(    newName: .*\n)", rf"\1    newTag: {NEW_TAG}\n")
        self.kubelet.events.clear()
        return blocks("Stop and upgrade")[0]

    def assert_upgraded(self, count: int) -> None:
        """Each pod was replaced once, after a check of the health, and while all others were ready."""
        names = [f"trivet-{number}" for number in range(count, 0, -1)]
        self.assertEqual(self.kubelet.events, [f"{event} {name}" for name in names for event in ("stop", "ready")])
        images = {name: container(pod)["image"] for name, pod in self.pods().items()}
        self.assertEqual(images, dict.fromkeys(names, f"registry.example/trivet:{NEW_TAG}"))
        checked = re.findall(r"(\S+) -- trivet cluster status --wait", (self.directory / "calls").read_text())
        self.assertEqual(checked[:count], names)

    def assert_refused(self, upgrade: str, message: str) -> None:
        version = "kubectl -n trivet get statefulset trivet -o 'jsonpath={.metadata.generation}'"
        before = self.shell(version)
        self.assert_fails(upgrade, message)
        self.assertEqual((self.shell(version), self.kubelet.events), (before, []))

    def drain(self, pod: str) -> str:
        """Drains the machine of a pod, and waits for the scheduler's decision on its successor. Returns the machine."""
        machine = str(self.machines()[pod])
        self.await_budget(3)
        # The scheduler treats the machine differently once it has its taint, as it has after a real pod's stop.
        self.shell(f"kubectl cordon {machine}")
        eventually("the machine has its taint", lambda: self.plane.is_tainted(machine))
        self.shell(f"kubectl drain {machine}")

        def is_decided() -> bool:
            successor = self.pods().get(pod)
            return successor is not None and bool(successor["status"].get("conditions"))

        eventually("the scheduler has seen the successor", is_decided)
        return machine

    def test_the_manifests_pass_strict_validation_and_the_restricted_policy(self) -> None:
        self.create_namespace()
        self.shell("kubectl apply -k . --dry-run=server --validate=strict --warnings-as-errors")

    def test_a_node_requests_all_its_memory(self) -> None:
        self.install(machines=3)
        resources = container(self.pods()["trivet-1"])["resources"]
        self.assertEqual(resources["requests"]["memory"], resources["limits"]["memory"])

    def test_a_drained_node_waits_for_its_machine(self) -> None:
        self.install(machines=3)
        before = self.machines()
        machine = self.drain("trivet-1")
        self.assertEqual(self.machines(), before | {"trivet-1": None})
        self.shell(f"kubectl uncordon {machine}")
        self.await_ready(3)
        self.assertEqual(self.machines(), before)

    def test_the_budget_allows_the_next_eviction_only_when_the_moved_node_is_ready(self) -> None:
        self.install(machines=4)
        self.kubelet.unready.add("trivet-1")
        self.shell("kubectl -n trivet delete pod trivet-1")
        self.await_budget(2)
        eviction = '{"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": "trivet-2"}}'
        self.assert_fails(
            f"echo '{eviction}' | kubectl create --raw {self.api}/pods/trivet-2/eviction -f -", "disruption budget"
        )

        self.kubelet.unready.clear()
        self.drain("trivet-2")
        self.await_ready(3)
        self.assertEqual(len(set(self.machines().values())), 3)

    def test_a_trial_runs_and_upgrades_on_one_machine(self) -> None:
        self.add(blocks("Drain a machine", "yaml")[0])
        self.install(machines=1)
        self.shell(self.begin_upgrade())
        self.assert_upgraded(3)

    def test_an_upgrade_keeps_and_replaces_five_nodes(self) -> None:
        self.install(machines=5)
        self.scale(5)
        self.shell(self.begin_upgrade())
        self.assert_upgraded(5)

    def test_an_upgrade_stops_at_an_unhealthy_cluster_and_at_an_unready_pod(self) -> None:
        self.install(machines=3)
        upgrade = self.begin_upgrade()
        (self.directory / "failing").touch()
        self.assert_fails(upgrade, "no healthy cluster")
        self.assertEqual(self.kubelet.events, [])

        (self.directory / "failing").unlink()
        self.kubelet.unready.add("trivet-3")
        self.assert_fails(f"WAIT_SECONDS=2 {upgrade}", "trivet-3 is not ready")
        self.assertNotIn("stop trivet-2", self.kubelet.events)

    def test_the_released_manifests_upgrade_with_an_unchanged_kustomization(self) -> None:
        self.use_released_manifests()
        self.install(machines=3)
        self.shell(self.begin_upgrade())
        self.assert_upgraded(3)
        self.assertTrue(all("affinity" in pod["spec"] for pod in self.pods().values()))

    def test_an_upgrade_ends_no_node_that_kubectl_has_added(self) -> None:
        self.edit(r"replicas:\n(  .*\n)+", "")
        self.install(machines=5)
        self.shell("kubectl -n trivet scale statefulset/trivet --replicas 5")
        self.await_ready(5)
        upgrade = self.begin_upgrade()
        remedy = "replicas: [{name: trivet, count: 5}]"
        self.assert_refused(upgrade, remedy)

        self.add(remedy)
        self.shell(upgrade)
        self.assert_upgraded(5)

    def test_an_upgrade_that_adds_the_affinity_stops_no_node_that_lacks_a_machine(self) -> None:
        nodes = self.manifests / "nodes.yaml"
        nodes.write_text(re.sub(r"      affinity:\n(        .*\n)+", "", nodes.read_text()))
        self.install(machines=2)
        self.assert_refused(self.begin_upgrade(), "several nodes share a machine")

        machines = self.machines()
        crowded = next(pod for pod, machine in machines.items() if list(machines.values()).count(machine) > 1)
        self.plane.add_machine("machine-3")
        self.shell(f"kubectl -n trivet delete pod {crowded}")
        self.await_ready(3)
        self.kubelet.events.clear()
        self.shell(blocks("Stop and upgrade")[0])
        self.assert_upgraded(3)

    def test_a_removed_node_stays_removed(self) -> None:
        self.install(machines=4)
        self.scale(4)
        decommission, remove = blocks("Scale")
        self.shell(decommission)
        self.edit("count: 4", "count: 3")
        self.shell(remove)
        self.await_ready(3)
        self.assertNotIn("data-trivet-4", self.plane.items(f"{self.api}/persistentvolumeclaims"))

    def test_the_pod_for_restores_has_the_backups_and_a_temporary_directory(self) -> None:
        self.add(blocks("Back up", "yaml")[0])
        self.install(machines=3)
        self.shell(blocks("Back up")[0])
        (backup,) = self.pods("trivet-backup").values()
        self.assertIn("--encrypt-to", " ".join(container(backup)["args"]))

        use, delete = blocks("Restore")[0].rstrip().rsplit("\n", 1)
        self.shell(use)
        (restore,) = self.pods("trivet-restore").values()
        self.assertIn(container(backup)["args"][1], use)
        self.assertEqual(container(restore)["image"], container(backup)["image"])
        self.assertEqual(volume_at(restore, "/var/backups/trivet"), volume_at(backup, "/var/backups/trivet"))
        self.assertIn("emptyDir", volume_at(restore, "/tmp"))
        self.shell(delete)
        eventually("the pod is gone", lambda: not self.pods("trivet-restore"))

    def test_a_recovery_stops_the_nodes_and_replaces_only_the_lost_volumes(self) -> None:
        def volumes() -> dict[str, str]:
            claims = self.plane.items(f"{self.api}/persistentvolumeclaims")
            return {name: claim["spec"].get("volumeName") for name, claim in claims.items()}

        self.install(machines=3)
        serving = container(self.pods()["trivet-1"])
        before = volumes()
        stop, plan, start = blocks("Recover a lost quorum")
        self.shell(stop)
        eventually("the pods run", lambda: [pod["status"]["phase"] for pod in self.pods().values()] == ["Running"] * 3)
        for pod in self.pods().values():
            self.assertNotIn("trivet serve", container(pod)["args"][0])
            self.assertNotIn("livenessProbe", container(pod))

        self.shell(plan)
        self.shell(start)
        self.await_ready(3)
        recovered = container(self.pods()["trivet-1"])
        for field in ("args", "livenessProbe"):
            self.assertEqual(recovered[field], serving[field])
        self.assertIn({"name": "RECOVERED", "value": "yes"}, recovered["env"])
        replaced = [name for name, volume in volumes().items() if name.startswith("data-") and volume != before[name]]
        self.assertEqual(replaced, ["data-trivet-2", "data-trivet-3"])


STACK = ExitStack()

if __name__ == "__main__":
    # Unlike SystemExit, this exception also ends unittest, and then the control plane.
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    with STACK:
        sys.exit(not unittest.main(exit=False).result.wasSuccessful())
