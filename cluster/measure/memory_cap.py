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


@dataclasses.dataclass(frozen=True)
class MemoryCap:
    """The cgroup of one server. It has no limit until `apply`."""

    path: pathlib.Path

    @contextlib.contextmanager
    def starting(self) -> Iterator[None]:
        """The processes that the block starts belong to the cgroup. Moving them later would leave their memory uncounted."""
        memberships = (line.split(":", 2) for line in pathlib.Path("/proc/self/cgroup").read_text().splitlines())
        own = next(path for _, controllers, path in memberships if controllers == ("" if IS_VERSION_2 else "memory"))

        (self.path / "cgroup.procs").write_text(str(os.getpid()))
        try:
            yield
        finally:
            (ROOT / own.lstrip("/") / "cgroup.procs").write_text(str(os.getpid()))

    def apply(self, mib: int) -> None:
        """The kernel drops cached files until the server fits, and ends the server if that is not enough."""
        (self.path / ("memory.max" if IS_VERSION_2 else "memory.limit_in_bytes")).write_text(str(mib << 20))


@contextlib.contextmanager
def create(name: str) -> Iterator[MemoryCap]:
    """A new cgroup. Its processes must have ended when the block ends."""
    if os.geteuid() != 0:
        sys.exit("creating cgroups needs root")

    path = ROOT / f"trivet-{os.getpid()}-{name}"
    path.mkdir()
    try:
        yield MemoryCap(path)
    finally:
        for _ in range(REMOVAL_ATTEMPTS):
            if not (path / "cgroup.procs").read_text():
                break
            time.sleep(REMOVAL_PAUSE_SECONDS)
        path.rmdir()
