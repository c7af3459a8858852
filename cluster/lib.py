"""Shared by the measuring scripts: a cluster of the shipped binary that leaves the usual ports free.

Imported, never run.
"""

import collections
import contextlib
import json
import os
import pathlib
import re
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
LAST_VERSION_WITHOUT_CARRIERS = (0, 2, 0)
GATHER_SECONDS_MAX = 120
NO_CARRIERS = ("--set", "carriers.gather_after_ms=0")  # arguments of `trivet serve`
FAILURES = collections.Counter()  # failed calls, by reason
FAILURES_VARIABLE = "MEASURE_FAILURES"  # names the file in which a script passes them to cluster/compare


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
        self.binary = binary or find_or_build()
        self.limits, self.commands = [], []
        self.environment = dict(
            os.environ,
            TRIVET_BIN=self.binary,
            CLUSTER_CACHE_MB="auto",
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
        # The data is wiped anyway. An orderly stop takes seconds, and a signal during it would leave nodes running.
        for node in self.nodes:
            with contextlib.suppress(OSError, ValueError):
                if os.path.basename(self.data) in pathlib.Path(f"/proc/{self.pid(node)}/cmdline").read_text():
                    self.kill(node)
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

    def pids(self):
        return [self.pid(node) for node in self.nodes]

    def resident(self, node):
        """Bytes of memory that a node holds."""
        return int(stat(self.pid(node))[21]) * os.sysconf("SC_PAGE_SIZE")

    def shards(self):
        """The shards of all user tables and views; empty if the cluster does not respond."""
        # An unhealthy cluster makes the command fail, but it still prints the status.
        command = [self.binary, "cluster", "status", "-o", "json"]
        output = subprocess.run(command, env=self.environment, capture_output=True, text=True).stdout
        tables = json.loads(output).get("tables", []) if output.strip() else []
        return [shard for table in tables for shard in table["shards"]]

    def wait_for_leaders(self, seconds):
        """Waits until every user shard has a leader. Returns the number of these shards that each node leads."""
        deadline = time.monotonic() + seconds
        while True:
            led = collections.Counter(shard["leader"] for shard in self.shards())
            if led and None not in led:
                return led
            if time.monotonic() > deadline:
                sys.exit(f"some shards have no leader after {seconds} s; shards per leader: {dict(led)}")
            time.sleep(0.2)

    def wait_for_carriers(self):
        """Waits until every user shard that can have a carrier has one. If that fails, prints a note and returns it."""
        if not has_carriers(self.binary):
            return note(f"{version_of(self.binary)} has no carriers, so every shard keeps its own Raft log")
        deadline = time.monotonic() + GATHER_SECONDS_MAX
        while True:
            shards = self.shards()
            waiting = without_carrier(shards)
            if shards and not waiting:
                return None
            if time.monotonic() > deadline:
                return note(f"{len(waiting)} of {len(shards)} shards have no carrier after {GATHER_SECONDS_MAX} s")
            time.sleep(1)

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


def find_or_build():
    """The path in TRIVET_BIN, or that of a new build."""
    line = ". cluster/lib.sh; find_or_build_trivet; echo $TRIVET_BIN"
    return subprocess.run(["bash", "-c", line], cwd=ROOT, check=True, stdout=subprocess.PIPE, text=True).stdout.strip()


def version_of(binary):
    return subprocess.run([binary, "--version"], check=True, stdout=subprocess.PIPE, text=True).stdout.strip()


def version_numbers(text):
    """The first version in a text, as three numbers."""
    return tuple(map(int, re.search(r"(\d+)\.(\d+)\.(\d+)", text).groups()))


def has_carriers(binary):
    return version_numbers(version_of(binary)) > LAST_VERSION_WITHOUT_CARRIERS


def without_carrier(shards):
    """The shards that have yet to gather. A shard gathers only if another shard lives on the same nodes."""
    def place(shard):
        return frozenset(replica["node"] for replica in shard["replicas"])

    sharing = collections.Counter(map(place, shards))
    carriers = {shard.get("carrier") for shard in shards}
    return [shard for shard in shards
            if shard.get("carrier") is None and shard["id"] not in carriers and sharing[place(shard)] > 1]


def stat(pid):
    """The fields of /proc/PID/stat after the name of the command."""
    return pathlib.Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()


def cpu_seconds(pid):
    """Processor time of a process since it started."""
    fields = stat(pid)
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


def note(text):
    print(f"note: {text}", file=sys.stderr)
    return text


def report_of(load, seconds=120):
    """Waits for a load to end, at most `seconds`; returns its report and the number of failed calls."""
    output, _ = load.communicate(timeout=seconds)
    report = json.loads(output)
    return report, count_failures(report["errors"])


def count_failures(errors):
    """Prints and keeps the reasons in the `errors` of a report. Returns the number of failed calls."""
    if failed := sum(errors.values()):
        note(f"failed calls: {reasons_of(errors)}")
        FAILURES.update(errors)
        keep(os.environ.get(FAILURES_VARIABLE), errors)
    return failed


def reasons_of(errors):
    return ", ".join(f"{calls:,} {reason}" for reason, calls in collections.Counter(errors).most_common())


def keep(path, row):
    """Appends a row to a file of JSON lines, if a path is given."""
    if path:
        with open(path, "a") as file:
            file.write(json.dumps(row) + "\n")


def quantile(values, part):
    return sorted(values)[min(len(values) - 1, int(part * len(values)))]
