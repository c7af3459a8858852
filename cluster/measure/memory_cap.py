"""Limits the memory of a server, including the files that the kernel caches for it. Needs root."""

import contextlib
import dataclasses
import os
import pathlib
import sys
import time
from collections.abc import Iterator

CGROUPS = pathlib.Path("/sys/fs/cgroup")
IS_VERSION_2 = (CGROUPS / "cgroup.controllers").exists()
ROOT = CGROUPS if IS_VERSION_2 else CGROUPS / "memory"
REMOVAL_ATTEMPTS, REMOVAL_PAUSE_SECONDS = 100, 0.1


def own_cgroup() -> pathlib.Path:
    """The cgroup that counts the memory of this process."""
    memberships = (line.split(":", 2) for line in pathlib.Path("/proc/self/cgroup").read_text().splitlines())
    own = next(path for _, controllers, path in memberships if controllers == ("" if IS_VERSION_2 else "memory"))
    return ROOT / own.lstrip("/")


def parent_of_servers() -> pathlib.Path:
    """Where new cgroups go, so that the servers stay within the memory limits of this process."""
    own = own_cgroup()
    if not (own / "cgroup.procs").exists():
        sys.exit(f"the cgroup {own} of this process is not visible: run this outside the container")
    if not IS_VERSION_2:
        return own

    # In version 2, only the root can have both processes and children with limits.
    for cgroup in (own, *own.parents):
        limit = cgroup / "memory.max"
        if limit.exists() and limit.read_text().strip() != "max":
            sys.exit(f"the servers would escape the limit in {limit}: run this in a shell without a memory limit")
    return ROOT


@dataclasses.dataclass(frozen=True)
class MemoryCap:
    """The cgroup of one server. It has no limit until `apply`."""

    path: pathlib.Path

    @contextlib.contextmanager
    def starting(self) -> Iterator[None]:
        """The processes that the block starts belong to the cgroup. Moving them later would leave their memory uncounted."""
        own = own_cgroup()
        (self.path / "cgroup.procs").write_text(str(os.getpid()))
        try:
            yield
        finally:
            (own / "cgroup.procs").write_text(str(os.getpid()))

    def apply(self, mib: int) -> None:
        """The kernel drops cached files until the server fits. If that is not enough, it ends the server or refuses."""
        (self.path / ("memory.max" if IS_VERSION_2 else "memory.limit_in_bytes")).write_text(str(mib << 20))

        # Swap would give the server more memory. A kernel without swap lacks the file.
        swap = self.path / ("memory.swap.max" if IS_VERSION_2 else "memory.swappiness")
        if swap.exists():
            swap.write_text("0")


@contextlib.contextmanager
def create(name: str) -> Iterator[MemoryCap]:
    """A new cgroup. Its processes must have ended when the block ends."""
    if os.geteuid() != 0:
        sys.exit("creating cgroups needs root")

    path = parent_of_servers() / f"trivet-{os.getpid()}-{name}"
    path.mkdir()
    try:
        yield MemoryCap(path)
    finally:
        for _ in range(REMOVAL_ATTEMPTS):
            if not (path / "cgroup.procs").read_text():
                break
            time.sleep(REMOVAL_PAUSE_SECONDS)
        path.rmdir()
