"""Reads the peak memory of nodes, and the sizes of their caches."""

import dataclasses
import pathlib
import re
import subprocess
import sys

from .counters import process_field
from .stores import Store

CACHES = ("block_cache", "row_cache")


@dataclasses.dataclass(frozen=True)
class Memory:
    """The memory of one node, in MiB."""

    peak: float  # resident, since the node started
    caches: int  # as configured
    cached: float  # the part of the caches that is in use


def configured_caches(store: Store, pid: int) -> int:
    arguments = pathlib.Path(f"/proc/{pid}/cmdline").read_text().split("\0")[1:-1]
    command = [store.cluster.binary, *arguments, "--check-config"]
    settings = subprocess.check_output(command, env=store.cluster.environment, text=True)
    sizes = re.findall(rf"^(?:{'|'.join(CACHES)})_mb = (\d+)", settings, re.MULTILINE)
    if len(sizes) != len(CACHES):
        sys.exit("`trivet serve --check-config` does not print the sizes of the caches")
    return sum(map(int, sizes))


def of_nodes(store: Store) -> list[Memory]:
    return [Memory(process_field(pid, "status", "VmHWM") / 1024, configured_caches(store, pid),
                   sum(metrics.get(f"trivet_storage_{cache}_bytes", 0) for cache in CACHES) / 2**20)
            for pid, metrics in zip(store.pids, store.metrics(), strict=True)]
