"""One endpoint, and the replacement of its connection.

Behind a load balancer, only a new connection can reach another node. A new connection also resolves the name again.
The client changes to it only if its node is ready, because an unready node can still answer reads of older states.
"""

import contextlib
import threading
from collections.abc import Callable, Iterator
from functools import partial

from google.protobuf.empty_pb2 import Empty
from google.protobuf.message import Message

from trivet._core import methods
from trivet._core.clock import monotonic
from trivet._core.failures import NoAnswer, is_unready
from trivet._core.methods import Method, R
from trivet._core.options import Origin, Settings
from trivet._io.aio import runtime
from trivet._io.aio.link import Link, Stream
from trivet._proto import admin
from trivet.errors import Error, Invalid

# Shortest pause after a new connection that has found no ready node, and after one that has.
SEARCH_EVERY, STAY_MIN = 1.0, 5.0
# This many late or stale answers suggest that the node is cut off.
DELAYS_MAX = 2
DELAY_REASONS = ("DEADLINE_EXCEEDED", "RESULT_UNDETERMINED", "TOO_STALE")
# Shortest time between two health checks for quiet streams.
CHECK_EVERY = 5.0
HEALTH_TIMEOUT = 3.0
# Shortest time between two questions whether the feature level has risen.
LEVEL_EVERY = 30.0
# How often a replaced connection is examined for calls in progress.
DRAIN_EVERY = 0.1
# `HealthCheckResponse.SERVING`.
SERVING = 1


class Node:
    """An endpoint. `on_change` is called when it has got a new connection."""

    def __init__(
        self, endpoint: str, settings: Settings, tasks: runtime.Tasks, on_change: Callable[["Node"], object]
    ) -> None:
        self._new_link, self._tasks, self._on_change = partial(Link, endpoint, settings, tasks), tasks, on_change
        self.endpoint, self.link = endpoint, self._new_link()
        self.answered = 0.0
        """The time of its latest answer."""
        self.probing = False
        self.failure: Error | None = None
        """Why its latest probe has failed."""
        self.refusal: Error | None = None
        """The latest `NOT_READY` with which it has answered a probe, until a probe succeeds."""

        self._links = {self.link}
        self._uses: dict[object, Link] = {}
        """The calls and streams in progress, with their connections."""
        self._leavers: set[Callable[[], object]] = set()
        self._searching = threading.Lock()
        self._next_search = self._next_check = self._next_level = 0.0
        self._delays = 0

    async def call(self, method: Method[R], request: Message, timeout: float, origin: Origin, seen: int = 0) -> R:
        """Makes one attempt. Raises `Error` or `NoAnswer`."""
        use = object()
        link = self._uses[use] = self.link
        if method.pipelined is methods.SERVICE and link.level < methods.SERVICE_LEVEL:
            self._renew_level()

        try:
            if method.needs:
                timeout = await _require_level(link, *method.needs, timeout, origin)
            response = await link.call(method, request, timeout, origin, seen)
        except (Error, NoAnswer) as failure:
            if link is self.link:
                self.note(failure)
            raise
        finally:
            del self._uses[use]

        if isinstance(response, admin.TopologyResponse):
            link.level = response.level
        return response

    @contextlib.contextmanager
    def stream(
        self, path: str, response: type[R], origin: Origin, leave: Callable[[Stream[R]], object]
    ) -> Iterator[Stream[R]]:
        """Opens a stream for a block. `leave` is called when the owner should end it and open another."""
        link = self.link
        stream = link.stream(path, response, origin)
        leaver = partial(leave, stream)
        self._uses[leaver] = link
        self._leavers.add(leaver)
        try:
            if link is not self.link:
                leaver()
            yield stream
        finally:
            stream.cancel()
            self._leavers.discard(leaver)
            del self._uses[leaver]

    def note(self, failure: Error | NoAnswer) -> None:
        """Looks for another node if a failure suggests that this one is cut off or not ready."""
        if isinstance(failure, NoAnswer):
            is_delay, is_refusal = failure.timed_out and failure.sent, False
        else:
            is_delay, is_refusal = failure.reason in DELAY_REASONS, is_unready(failure)

        self._delays += is_delay
        if is_refusal or (is_delay and self._delays >= DELAYS_MAX):
            self.search()

    def check(self) -> None:
        """Asks in the background whether the node is ready. The streams of a cut-off node report no error."""
        now = monotonic()
        if now >= self._next_check and not self.link.is_closed():
            self._next_check = now + CHECK_EVERY
            self._tasks.spawn(self._check)

    def search(self) -> None:
        """Tries a new connection in the background, unless the latest try is too recent."""
        if self._claim_search():
            self._tasks.spawn(self._search)

    def close(self) -> None:
        """Closes all connections."""
        self.link.close()
        for link in self._links.copy():
            link.close()

    def _renew_level(self) -> None:
        now = monotonic()
        if now >= self._next_level:
            self._next_level = now + LEVEL_EVERY
            self._tasks.spawn(self._ask_level)

    async def _ask_level(self) -> None:
        # Unary calls work at every level, so a failure costs only speed.
        with contextlib.suppress(Error, NoAnswer, RuntimeError):
            await self.call(methods.TOPOLOGY, admin.TopologyRequest(), HEALTH_TIMEOUT, Origin(HEALTH_TIMEOUT))

    def _claim_search(self) -> bool:
        is_due = monotonic() >= self._next_search and not self.link.is_closed()
        return is_due and self._searching.acquire(blocking=False)

    async def _check(self) -> None:
        link = self.link
        if await _is_ready(link):
            return

        if link is self.link and self._claim_search():
            await self._search()
        # If this endpoint leads to no ready node, another may.
        if link is self.link:
            self._end_streams()

    async def _search(self) -> None:
        spare, is_ready = self._new_link(), None
        self._links.add(spare)
        try:
            if not self.link.is_closed():
                is_ready = await _is_ready(spare)
            # An unready node is better than none.
            if is_ready or (is_ready is not None and self.failure and self.failure is not self.refusal):
                spare, self.link = self.link, spare
                self._end_streams()
                self._on_change(self)
        finally:
            self._delays, self._next_search = 0, monotonic() + (STAY_MIN if is_ready else SEARCH_EVERY)
            self._searching.release()

        while spare in self._uses.copy().values() and await self._tasks.pause(DRAIN_EVERY):
            pass
        spare.close()
        self._links.discard(spare)

    def _end_streams(self) -> None:
        for leave in self._leavers.copy():
            leave()


async def _require_level(link: Link, level: int, feature: str, timeout: float, origin: Origin) -> float:
    """Raises `Invalid` if the cluster is below a feature level. Returns the rest of the timeout."""
    until = monotonic() + timeout
    if link.level < level:
        link.level = (await link.call(methods.TOPOLOGY, admin.TopologyRequest(), timeout, origin)).level
    if link.level < level:
        raise Invalid(
            f"{feature} need feature level {level}, but the cluster is at feature level {link.level}: "
            "run `trivet cluster upgrade` first"
        )
    return until - monotonic()


async def _is_ready(link: Link) -> bool | None:
    """Whether the node passes its health check. `None` if it does not answer."""
    try:
        return (await link.call(methods.HEALTH, Empty(), HEALTH_TIMEOUT, Origin(HEALTH_TIMEOUT))).value == SERVING
    except NoAnswer:
        return None
    except Error:
        return False
