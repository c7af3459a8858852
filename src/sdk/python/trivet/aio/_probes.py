"""Repeats failed reads in the background, so that callers with a fallback need not wait for an outage to end."""

from collections.abc import Awaitable, Callable
from functools import partial

from trivet._core.clock import monotonic
from trivet._core.options import Level
from trivet._core.routing import SHARD_FAILURES, SLOW_FAILURES, TRY_EVERY, Need, Outages, Place, need_of
from trivet._io.aio import runtime
from trivet.aio._nodes import Nodes
from trivet.errors import Error

# Number of shards and levels that are probed at a time. For further ones, a caller tries once a second.
PROBES_MAX = 16
# A probe ends if no read has relied on it for this long. The next read then tries the cluster itself.
UNUSED_MAX = 60.0

Read = Callable[[], Awaitable[object]]


class Probes:
    """The probes of one client."""

    def __init__(self, nodes: Nodes, outages: Outages, tasks: runtime.Tasks) -> None:
        self._nodes, self._outages, self._tasks = nodes, outages, tasks
        self._running: dict[Need, list[Read]] = {}
        """Each list holds one read: the one that the probe sends next."""
        self._used = 0.0

    def is_down(self, place: Place, level: Level) -> bool:
        """Whether a probe is waiting for this shard and level, or for any node to answer."""
        if not self._running or not (self._nodes.are_silent or need_of(place, level) in self._running):
            return False
        self._used = monotonic()
        return True

    def begin(self, place: Place, level: Level, read: Read) -> None:
        """Repeats a read until the cluster answers it."""
        # A version that the shard lacks says nothing about other reads.
        if level.at_least is not None or level.as_of is not None or self._nodes.is_closed():
            return

        reads = [read]
        if len(self._running) < PROBES_MAX and self._running.setdefault(need_of(place, level), reads) is reads:
            self._used = monotonic()
            self._tasks.spawn(partial(self._repeat, place, level, reads))

    def offer(self, place: Place, level: Level, read: Read) -> None:
        """Lets a running probe continue with this read. The failed one may have been too slow for a healthy shard."""
        if reads := self._running.get(need_of(place, level)):
            reads[0] = read

    async def _repeat(self, place: Place, level: Level, reads: list[Read]) -> None:
        try:
            while await _fails(reads[0]) and monotonic() < self._used + UNUSED_MAX:
                if not await self._tasks.pause(TRY_EVERY):
                    break
        finally:
            self._outages.forget(place, level)
            del self._running[need_of(place, level)]


async def _fails(read: Read) -> bool:
    try:
        await read()
    except Error as error:
        return error.reason in (*SHARD_FAILURES, *SLOW_FAILURES)
    except RuntimeError:
        # The client is closed.
        return False
    return False
