"""Measures clusters of several sizes whose nodes have equal processor quotas."""

import collections
import dataclasses
import os
import sys
import time
from collections.abc import Collection
from typing import Any

from . import memory, orders, stores, views
from .rounds import Rounds, Series, prepare
from .tables import progress
from .workloads import Calls, Workload

BASE = 10400  # port numbers start here
WORKLOADS = ("put", "get", "order")
CORES, SECONDS, TIMEOUT, KEYS = 0.15, 10, 180, 20_000
# The callers are given for three nodes, and grow with the cluster. Otherwise more nodes would get smaller batches.
CALLERS = 1024  # enough to saturate every node, although throttling delays each call
ORDER_CALLERS = 256  # more would overload the nodes, and calls would wait for many seconds
STATUS_ATTEMPTS = 5  # a saturated node may not answer in time
SHARDS_PER_NODE = 2
CALM_SECONDS = 25  # a shard that has left a carrier joins the next one after 20 s
MACHINE_SHARE_MAX = 0.75  # for all quotas together; the client needs the rest


@dataclasses.dataclass
class Scaled:
    """The result of one workload on one cluster."""

    series: Series
    shards: int
    leading: int  # the fewest nodes that led a shard before or after any round
    calm: bool  # the placement had stopped changing before the timeout
    transfers: int  # leaderships that the script gave to nodes without one
    quota_used: float
    memory: list[memory.Memory]


def shards_of(series: Series) -> list[Any]:
    # `shard list` does not name the present leader of every shard in a large cluster.
    for _ in range(STATUS_ATTEMPTS):
        if shards := series.store.cluster.shards():
            return [shard for shard in shards if shard["table"] in series.workload.tables()]
    raise TimeoutError(f"the cluster of {series.store.name} does not report its status")


def leading_nodes(shards: list[Any]) -> int:
    return len({shard["leader"] for shard in shards} - {None})


def use_all_nodes(series: Series) -> int:
    """Transfers a leadership to each node that balancing has left without one. Returns the number of transfers."""
    cluster, transfers = series.store.cluster, 0
    for _ in range(2 * len(cluster.nodes)):
        time.sleep(1)  # the catalog learns of a new leader with a delay
        shards = shards_of(series)
        led = collections.Counter(shard["leader"] for shard in shards)
        choices = [(led[shard["leader"]], shard["id"], replica["node"]) for shard in shards for replica in shard["replicas"]
                   if replica["voter"] and not led[replica["node"]] and led[shard["leader"]] > 1]
        if not choices:
            break
        _, chosen, node = max(choices)
        # A shard that is still changing may refuse; the next pass tries again.
        transfer = cluster.begin("shard", "transfer", str(chosen), "--to", str(node), *stores.DEADLINE)
        transfer.communicate()
        transfers += transfer.returncode == 0
    return transfers


def lift_quotas(store: stores.Store) -> None:
    for limit in store.cluster.limits:
        for file, unlimited in (("cpu.max", "max"), ("cpu.cfs_quota_us", "-1")):
            if (limit.path / file).exists():
                (limit.path / file).write_text(unlimited)


@dataclasses.dataclass(frozen=True)
class Scaling:
    binary: str
    rounds: Rounds
    cores: float = CORES
    timeout: float = TIMEOUT
    keys: int = KEYS
    carriers: bool = True

    def check_machine(self, nodes: int) -> None:
        if os.geteuid() != 0:
            sys.exit("creating cgroups needs root")
        available = MACHINE_SHARE_MAX * len(os.sched_getaffinity(0))
        if nodes * self.cores > available:
            sys.exit(f"{nodes} nodes need {nodes * self.cores:g} cores, but the client leaves {available:g}; "
                     "choose a lower --cores")

    def workloads(self, nodes: int) -> dict[str, Workload]:
        shards = SHARDS_PER_NODE * nodes
        callers = CALLERS * nodes // 3
        return {
            "put": Calls("put", self.keys, "write", callers=callers, shards=shards, slow_calls=True),
            "get": Calls("get", self.keys, "read", callers=callers, shards=shards, slow_calls=True),
            "order": orders.Orders("new order, four rekeyed views", orders.NEW_KEYS, views.FOUR_REKEYED, nodes,
                                   table="rekeyed", callers=ORDER_CALLERS * nodes // 3, shards=shards),
        }

    def spread(self, series: Series) -> bool:
        """Saturates the cluster until all nodes lead and no shard changes, then pauses balancing. False on a timeout."""
        cluster = series.store.cluster
        cluster.trivet("cluster", "resume", *stores.DEADLINE)
        began = changed_at = time.monotonic()
        placement, calm = None, False
        while not calm and time.monotonic() - began < self.timeout:
            series.workload.run(series.store, min(SECONDS, self.timeout))
            shards = shards_of(series)
            now = {shard["id"]: (shard["leader"], shard["carrier"], {one["node"] for one in shard["replicas"]})
                   for shard in shards}
            if now != placement:
                placement, changed_at = now, time.monotonic()
            leading = leading_nodes(shards)
            calm = leading == len(cluster.nodes) and time.monotonic() - changed_at >= CALM_SECONDS
            progress(f"{series.workload.name}, {series.store.name}: {leading} lead {len(shards)} shards")
        cluster.trivet("cluster", "pause", *stores.DEADLINE)
        return calm

    def measure_placed(self, series: Series, calm: bool, transfers: int) -> Scaled:
        store = series.store
        if not series.workload.writes:
            # Only the present leaders need the rows in their caches.
            Calls("get", self.keys, "read", warm=True).fill(store)
        seen = [shards_of(series)]
        for _ in range(self.rounds.count):
            series.samples.append(self.rounds.sample(series, traced=True, rest=False))
            seen.append(shards_of(series))
        used = sum(one.counts["cpu_us"] for one in series.samples) / 1e6 / sum(one.seconds for one in series.samples)
        return Scaled(series, len(seen[-1]), min(map(leading_nodes, seen)), calm, transfers,
                      used / self.cores / len(store.pids), memory.of_nodes(store))

    def measure(self, nodes: int, only: Collection[str]) -> list[Scaled]:
        serve = () if self.carriers else stores.helpers.NO_CARRIERS
        with stores.trivet(f"{nodes} node{'s' * (nodes != 1)}", self.binary, BASE, nodes, serve) as store:
            series = [Series(workload, store) for name, workload in self.workloads(nodes).items() if name in only]
            prepare(series)
            store.cluster.limit(self.cores)
            results, calm, transfers = [], False, 0
            for one in series:
                if store.first_time("spread", one.workload.table):
                    calm = self.spread(one)
                    transfers = use_all_nodes(one)
                results.append(self.measure_placed(one, calm, transfers))
            lift_quotas(store)
            for one in series:
                views.verify(store, one.workload.tables()[1:])
            return results
