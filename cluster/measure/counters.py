"""Counts what the servers of a store use during a block of code."""

import contextlib
import os
import pathlib
import shutil
import subprocess
import time
from collections.abc import Iterator, Sequence

from .stores import Store

# The heading of each count, by its name in JSON.
HEADINGS = {"cpu_us": "CPU µs", "allocations": "allocations", "system_calls": "system calls",
            "bytes_written": "bytes written", "log_entries": "log entries", "peer_frames": "peer frames"}
METRICS = {"allocations": "trivet_allocations_total", "log_entries": "trivet_raft_entries_appended_total",
           "peer_frames": "trivet_peer_frames_sent_total", "view_updates": "trivet_view_intakes_total",
           "restarts": "trivet_transaction_conflicts_total", "two_phases": 'trivet_transactions_total{path="phases"}',
           "commands": "trivet_shard_commands_applied_total", "forwarded": "trivet_door_forwarded_total",
           "proof_shards": "trivet_view_proof_shards_total"}
SYSTEM_CALL_EVENT = "raw_syscalls:sys_enter"
SETTLE_SECONDS_MAX, SETTLE_STEP_SECONDS = 300, 0.1
BUSY_CORES = 0.06  # an idle server uses less, even while it compares views with their sources


def cpu_seconds(pids: Sequence[int]) -> float:
    # This is the clock id of clock_getcpuclockid(3). /proc counts in steps of 10 ms, too coarse for short rounds.
    return sum(time.clock_gettime(~pid << 3 | 2) for pid in pids)


def machine_seconds() -> float:
    """A clock that advances with the time in which the machine's cores are not idle."""
    idle, waiting = map(int, pathlib.Path("/proc/stat").read_text().split()[4:6])
    return time.monotonic() * (os.cpu_count() or 1) - (idle + waiting) / os.sysconf("SC_CLK_TCK")


def process_field(pid: int, file: str, name: str) -> int:
    """The number in the line `name: number` of a file in /proc/PID."""
    for line in pathlib.Path(f"/proc/{pid}/{file}").read_text().splitlines():
        if line.startswith(f"{name}:"):
            return int(line.split()[1])
    raise ProcessLookupError(f"process {pid} has ended")


def settle(store: Store, seconds_max: float = SETTLE_SECONDS_MAX) -> None:
    """Waits until the servers have finished their background work, such as a compaction."""
    for _ in range(round(seconds_max / SETTLE_STEP_SECONDS)):
        before = cpu_seconds(store.pids)
        time.sleep(SETTLE_STEP_SECONDS)
        if cpu_seconds(store.pids) - before < BUSY_CORES * len(store.pids) * SETTLE_STEP_SECONDS:
            return
    raise TimeoutError(f"{store.name} is still busy after {seconds_max} s without load")


def from_kernel(store: Store) -> dict[str, float]:
    totals = {"cpu_us": cpu_seconds(store.pids) * 1e6, "machine_us": machine_seconds() * 1e6}
    with contextlib.suppress(FileNotFoundError):  # a kernel without I/O accounting
        totals["bytes_written"] = sum(process_field(pid, "io", "write_bytes") for pid in store.pids)
    return totals


def from_metrics(store: Store) -> dict[str, float]:
    nodes = store.metrics()
    return {name: sum(node[metric] for node in nodes) for name, metric in METRICS.items()
            if nodes and all(metric in node for node in nodes)}


@contextlib.contextmanager
def system_calls(pids: Sequence[int], counts: dict[str, float]) -> Iterator[None]:
    """Adds the system calls of these processes to `counts`, unless perf fails."""
    # perf starts its command when the counters run, and prints them when the command ends.
    command = ["perf", "stat", "-x", ";", "-e", SYSTEM_CALL_EVENT, "-p", ",".join(map(str, pids)),
               "--", "sh", "-c", "echo; exec cat"]
    pipe = subprocess.PIPE
    with subprocess.Popen(command, stdin=pipe, stdout=pipe, stderr=pipe, text=True) as perf:
        assert perf.stdout
        perf.stdout.readline()
        yield
        for line in perf.communicate()[1].splitlines():
            number, *fields = line.split(";")
            if SYSTEM_CALL_EVENT in fields and number.isdecimal():
                counts["system_calls"] = int(number)


@contextlib.contextmanager
def counting(store: Store, traced: bool) -> Iterator[dict[str, float]]:
    """Yields a dictionary that the end of the block fills with the available counts, summed over the servers."""
    counts: dict[str, float] = {}
    before = from_metrics(store)
    with system_calls(store.pids, counts) if traced and shutil.which("perf") else contextlib.nullcontext():
        before |= from_kernel(store)
        started = {pid: cpu_seconds([pid]) for pid in store.pids}
        yield counts
        counts["busiest_us"] = max(cpu_seconds([pid]) - seconds for pid, seconds in started.items()) * 1e6
        after = from_kernel(store)
    after |= from_metrics(store)
    counts.update({name: after[name] - before[name] for name in before})
