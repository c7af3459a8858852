"""Shared by the measuring scripts: a cluster of the shipped binary that leaves the usual ports free.

Imported, never run.
"""

import json
import os
import pathlib
import select
import signal
import subprocess
import sys
import tempfile
import time
import urllib.request

ROOT = pathlib.Path(__file__).resolve().parent.parent
CGROUPS = pathlib.Path("/sys/fs/cgroup")
PERIOD_US = 10_000


class Limit:
    """A cgroup whose processes share `cores` processor cores."""

    def __init__(self, name, cores):
        quota = int(cores * PERIOD_US)
        if (CGROUPS / "cgroup.controllers").exists():
            self.path, settings = CGROUPS / name, {"cpu.max": f"{quota} {PERIOD_US}"}
        else:
            self.path = CGROUPS / "cpu" / name
            settings = {"cpu.cfs_period_us": PERIOD_US, "cpu.cfs_quota_us": quota}
        self.path.mkdir()
        for file, value in settings.items():
            (self.path / file).write_text(str(value))

    def add(self, pid):
        (self.path / "cgroup.procs").write_text(str(pid))

    def remove(self):
        """Removes the cgroup once its processes have ended."""
        for _ in range(100):
            try:
                return self.path.rmdir()
            except OSError:
                time.sleep(0.1)


class Cluster:
    """Nodes 1 to `nodes` with fresh data. The end of the `with` block stops and wipes them."""

    def __init__(self, name, base, nodes, serve=(), binary=None):
        self.nodes = range(1, nodes + 1)
        self.data = tempfile.mkdtemp(prefix=f"trivet-{name}-")
        self.http_base = base + 100
        line = ". cluster/lib.sh; find_or_build_trivet; echo $TRIVET_BIN"
        found = subprocess.run(["bash", "-c", line], cwd=ROOT, check=True, stdout=subprocess.PIPE, text=True)
        self.binary = binary or found.stdout.strip()
        self.limits, self.commands = [], []
        self.environment = dict(
            os.environ,
            TRIVET_BIN=self.binary,
            CLUSTER_GRPC_BASE=str(base),
            CLUSTER_HTTP_BASE=str(self.http_base),
            CLUSTER_SERVE_ARGUMENTS=" ".join(serve),
            TRIVET_ENDPOINTS=",".join(f"127.0.0.1:{base + node}" for node in self.nodes),
        )

    def __enter__(self):
        return self

    def __exit__(self, *_):
        for command in self.commands:
            command.kill()
        self.script("down", "--wipe")
        for limit in self.limits:
            limit.remove()

    def limit(self, cores):
        """Gives each node this many processor cores. Needs root."""
        for node in self.nodes:
            self.limits.append(Limit(f"trivet-{self.pid(node)}", cores))
            self.limits[-1].add(self.pid(node))

    def kill(self, node):
        """Kills a node, and waits until its process has ended."""
        process = os.pidfd_open(self.pid(node))
        signal.pidfd_send_signal(process, signal.SIGKILL)
        select.select([process], [], [], 60)
        os.close(process)

    def script(self, name, *arguments):
        command = [str(ROOT / "cluster" / name), "--data", self.data, *arguments]
        subprocess.run(command, check=True, env=self.environment, stderr=subprocess.DEVNULL)

    def up(self):
        """Starts the nodes that do not run and waits until all are healthy."""
        self.script("up", "--no-demo", "--nodes", str(len(self.nodes)))

    def up_secured(self, table):
        """Like `up`, with TLS. Further commands use a token whose role covers this table."""
        self.script("up", "--secure", "--no-demo", "--nodes", str(len(self.nodes)))
        node = ("--cert", f"{self.data}/tls")
        self.trivet(*node, "role", "create", "load", "--table", table, "--allow", "read,write,schema")
        token = self.trivet(*node, "token", "create", "load", "--role", "load,viewer")["token"]
        self.environment.update(TRIVET_CA=f"{self.data}/ca", TRIVET_TOKEN=token)

    def pid(self, node):
        return int((pathlib.Path(self.data) / f"node{node}" / "pid").read_text())

    def resident(self, node):
        """Bytes of memory that a node holds."""
        fields = pathlib.Path(f"/proc/{self.pid(node)}/stat").read_text().rpartition(")")[2].split()
        return int(fields[21]) * os.sysconf("SC_PAGE_SIZE")

    def trivet(self, *arguments):
        """Runs a command and returns its JSON output, if any."""
        command = [self.binary, *arguments, "-o", "json"]
        done = subprocess.run(command, env=self.environment, stdout=subprocess.PIPE, text=True)
        if done.returncode:
            sys.exit(f"trivet {' '.join(arguments)} failed with {done.returncode}: {done.stdout}")
        return json.loads(done.stdout) if done.stdout.strip() else None

    def begin(self, *arguments):
        """Starts a command that prints JSON."""
        command = [self.binary, *arguments, "-o", "json"]
        self.commands.append(subprocess.Popen(command, env=self.environment, stdout=subprocess.PIPE, text=True))
        return self.commands[-1]

    def begin_bench(self, *arguments):
        """Starts a load; pass the result to `report_of`."""
        return self.begin("bench", *arguments)

    def metrics(self, node):
        """Every metric of a node, with its labels and summed over them; empty if the node does not respond."""
        found = {}
        try:
            with urllib.request.urlopen(f"http://127.0.0.1:{self.http_base + node}/metrics", timeout=10) as answer:
                lines = answer.read().decode().splitlines()
        except OSError:
            return found
        for line in lines:
            if line and not line.startswith("#"):
                name, value = line.rsplit(" ", 1)
                for key in {name, name.partition("{")[0]}:
                    found[key] = found.get(key, 0) + float(value)
        return found


def report_of(load, seconds=120):
    """Waits for a load to end, at most `seconds`; returns its report and the number of failed calls."""
    output, _ = load.communicate(timeout=seconds)
    report = json.loads(output)
    return report, sum(report["errors"].values())


def keep(path, row):
    """Appends a row to a file of JSON lines, if a path is given."""
    if path:
        with open(path, "a") as file:
            file.write(json.dumps(row) + "\n")


def quantile(values, part):
    return sorted(values)[min(len(values) - 1, int(part * len(values)))]
