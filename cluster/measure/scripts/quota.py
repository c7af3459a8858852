"""Prints how a default table scales on nodes with processor quotas.

    cluster/benchmark quota [--nodes 3 9] [--cores 0.15] [--mix read] [--shards N] [--seconds 20] [--timeout 180]

For each number of nodes, starts a cluster, puts each node into a cgroup of its own, and saturates one table. Measures
the time until every node leads a shard of the table, and the throughput before the table spreads and after balancing
has ended. With --shards, the table begins with that many shards in carriers. Needs root. Stops and wipes what it has
started, and removes its cgroups. Exits with 1 if a node stays unused.
TRIVET_BIN=/path/to/trivet uses that binary and builds nothing.
"""

import argparse
import contextlib
import dataclasses
import json
import os
import pathlib
import signal
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from typing import Any

from measure.stores import helpers

ROOT = helpers.ROOT
CGROUPS = pathlib.Path("/sys/fs/cgroup")
BASE = 9800  # port numbers start here
PERIOD_US = 20_000
KEYS = 20_000
CALLERS = 1024  # enough to saturate every node, although throttling delays each call
FIRST_SECONDS = 5  # the first measurement ends before any shard is split
CALM_SECONDS = 15  # balancing has ended if nothing is split or moved for this long
COMMAND_SECONDS_MAX = 300
TABLE = "busy"


@dataclasses.dataclass
class Result:
    """The measurements of one cluster."""

    nodes: int
    first_rate: float
    all_used_after: float | None
    balanced_after: float | None
    shards: int
    rate: float
    failed: int


class Cluster:
    """The commands for one running cluster."""

    def __init__(self, binary: str, data: str, nodes: int) -> None:
        self.binary, self.data, self.nodes = binary, data, nodes
        self.environment = dict(
            os.environ,
            TRIVET_BIN=binary,
            CLUSTER_CACHE_MB="auto",
            CLUSTER_GRPC_BASE=str(BASE),
            CLUSTER_HTTP_BASE=str(BASE + 100),
            TRIVET_ENDPOINTS=",".join(f"127.0.0.1:{BASE + node}" for node in range(1, nodes + 1)),
        )

    def script(self, name: str, *arguments: str) -> None:
        command = [str(ROOT / "cluster" / name), "--data", self.data, *arguments]
        subprocess.run(command, check=True, env=self.environment, stderr=subprocess.DEVNULL)

    def trivet(self, *arguments: str) -> Any:
        """The JSON output of a command; None if it has none, as when a saturated node does not answer in time."""
        command = [self.binary, *arguments, "-o", "json"]
        done = subprocess.run(command, check=False, env=self.environment, capture_output=True, text=True,
                              timeout=COMMAND_SECONDS_MAX)
        return json.loads(done.stdout) if done.stdout.strip() else None

    def shards(self) -> list[dict[str, Any]]:
        tables = (self.trivet("cluster", "status") or {}).get("tables", [])
        return [shard for table in tables if table["name"] == TABLE for shard in table["shards"]]

    def measure(self, mix: str, seconds: int, *more: str) -> tuple[float, int]:
        """The answered calls per second, and the number of failed calls."""
        report = self.trivet(*bench(mix, seconds), *more)
        if report is None:
            sys.exit("trivet bench printed no report")
        return report["all"]["ops_per_s"], helpers.count_failures(report["errors"])

    @contextlib.contextmanager
    def saturated(self, mix: str, seconds: int) -> Iterator[None]:
        command = [self.binary, *bench(mix, seconds)]
        with subprocess.Popen(command, env=self.environment, stdout=subprocess.DEVNULL) as load:
            try:
                yield
            finally:
                load.kill()


def bench(mix: str, seconds: int) -> list[str]:
    return ["bench", "--table", TABLE, "--keys", str(KEYS), "--mix", mix, "--concurrency", str(CALLERS),
            "--warm-up", "1s", "--time", f"{seconds}s"]


@contextlib.contextmanager
def cgroup(name: str, cores: float) -> Iterator[pathlib.Path]:
    """A new cgroup with a processor quota. Its processes must have ended when the block ends."""
    quota_us = int(cores * PERIOD_US)
    if (CGROUPS / "cgroup.controllers").exists():
        path, settings = CGROUPS / name, {"cpu.max": f"{quota_us} {PERIOD_US}"}
    else:
        path = CGROUPS / "cpu" / name
        settings = {"cpu.cfs_period_us": f"{PERIOD_US}", "cpu.cfs_quota_us": f"{quota_us}"}
    path.mkdir()
    try:
        for file, value in settings.items():
            (path / file).write_text(value)
        yield path
    finally:
        # The kernel empties the group a moment after its processes have ended.
        deadline = time.monotonic() + 10
        while (path / "cgroup.procs").read_text() and time.monotonic() < deadline:
            time.sleep(0.1)
        path.rmdir()


def run(binary: str, nodes: int, wanted: argparse.Namespace) -> Result:
    with contextlib.ExitStack() as stack:
        groups = [stack.enter_context(cgroup(f"trivet-quota-{os.getpid()}-{n}", wanted.cores)) for n in range(nodes)]
        cluster = Cluster(binary, tempfile.mkdtemp(prefix="trivet-quota-"), nodes)
        stack.callback(cluster.script, "down", "--wipe")
        cluster.script("up", "--no-demo", "--nodes", str(nodes))
        cluster.trivet("table", "create", TABLE, "--hash", *(["--shards", str(wanted.shards)] if wanted.shards else []))
        cluster.measure("read", 1, "--load")
        # The nodes must forget the work of loading, and shards need a moment to join a carrier.
        time.sleep(wanted.rest)
        for node, group in enumerate(groups, 1):
            (group / "cgroup.procs").write_text(pathlib.Path(cluster.data, f"node{node}", "pid").read_text())

        began = time.monotonic()
        first_rate, _ = cluster.measure(wanted.mix, FIRST_SECONDS)
        all_used_after = balanced_after = None
        changed_at, shards = began, 0
        with cluster.saturated(wanted.mix, wanted.timeout):
            while balanced_after is None and time.monotonic() - began < wanted.timeout:
                time.sleep(2)
                leaders = [shard["leader"] for shard in cluster.shards()]
                if all_used_after is None and len(set(leaders) - {None}) == nodes:
                    all_used_after = time.monotonic() - began
                if len(leaders) != shards or not (cluster.trivet("cluster", "balance") or {}).get("settled"):
                    changed_at, shards = time.monotonic(), len(leaders)
                if all_used_after is not None and time.monotonic() - changed_at >= CALM_SECONDS:
                    balanced_after = changed_at - began
        rate, failed = cluster.measure(wanted.mix, wanted.seconds)
        return Result(nodes, first_rate, all_used_after, balanced_after, len(cluster.shards()), rate, failed)


def main() -> int:
    parser = argparse.ArgumentParser(description=(__doc__ or "").splitlines()[0])
    parser.add_argument("--nodes", type=int, nargs="+", default=[3, 9], help="sizes of the clusters")
    parser.add_argument("--cores", type=float, default=0.15, help="processor quota of each node")
    parser.add_argument("--mix", default="read", help="operations, as for `trivet bench`")
    parser.add_argument("--shards", type=int, help="shards of the new table")
    parser.add_argument("--rest", type=int, default=20, help="seconds without load before the measurement")
    parser.add_argument("--seconds", type=int, default=20, help="length of the last measurement")
    parser.add_argument("--timeout", type=int, default=180, help="seconds that the table has to spread")
    wanted = parser.parse_args()
    if os.geteuid() != 0:
        sys.exit("creating cgroups needs root")
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    line = ". cluster/lib.sh; find_or_build_trivet; echo $TRIVET_BIN"
    binary = subprocess.check_output(["bash", "-c", line], cwd=ROOT, text=True).strip()

    def after(seconds: float | None) -> str:
        return f"not in {wanted.timeout}" if seconds is None else f"{seconds:.0f}"

    print(f"| nodes | calls/s at first | all nodes lead after s | balanced after s | shards | calls/s then "
          f"| against {wanted.nodes[0]} nodes | failed calls |\n|---|---|---|---|---|---|---|---|", flush=True)
    results: list[Result] = []
    for nodes in wanted.nodes:
        one = run(binary, nodes, wanted)
        results.append(one)
        times = one.rate / max(results[0].rate, 1)
        print(f"| {nodes} | {one.first_rate:,.0f} | {after(one.all_used_after)} | {after(one.balanced_after)} "
              f"| {one.shards} | {one.rate:,.0f} | {times:.2f} | {one.failed} |", flush=True)
    return int(any(one.all_used_after is None for one in results))


if __name__ == "__main__":
    sys.exit(main())
