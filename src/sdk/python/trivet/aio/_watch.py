"""Follows the changes of a table. The cursor is the only state, so any node can answer the next request."""

import math
from collections import deque
from collections.abc import AsyncIterator
from datetime import datetime
from functools import partial

from trivet._core import decode, inputs, methods
from trivet._core.clock import monotonic
from trivet._core.failures import is_temporary
from trivet._core.inputs import Seconds
from trivet._core.options import Origin
from trivet._core.retry import Backoff
from trivet._io.aio import runtime
from trivet._proto import kv
from trivet.aio._core import LOG, Core, Cores
from trivet.errors import Error
from trivet.results import Change, ChangePage

# How long a request waits at the node for a change.
WAIT = 1.0
# An empty page of this age, or of none, suggests that its node is cut off from the others.
AGE_SUSPECT = 3.0
# Marks a cursor that is a version. The cluster's cursors never have a dot.
AFTER = "after."


class Watch:
    """An endless iterator of changes, for one consumer. It returns each version once, and those of a key in order.

    It waits for the end of an outage. It raises only errors that no retry can cure, such as `CursorTrimmed`.
    """

    def __init__(
        self, cores: Cores, origin: Origin, request: kv.ChangesRequest, cursor: str | None, after: int | datetime | None
    ) -> None:
        if cursor is not None and after is not None:
            raise ValueError("give only one of cursor and after")
        self._cores, self._origin, self._request = cores, origin, request
        self._position = cursor if after is None else f"{AFTER}{inputs.version('after', after)}"
        """The cursor of the next request."""
        self._page_request(0)
        self._cursor = self._position
        self._changes: deque[Change] = deque()
        self._last: ChangePage | None = None
        self._closed = False
        self._begun: runtime.Event | None = None
        if self._position is None and runtime.is_running():
            core, self._begun = cores.current(), runtime.Event()
            core.beginnings[self._begun] = request.table
            core.tasks.spawn(partial(self._begin, core))

    @property
    def cursor(self) -> str | None:
        """The position after the returned changes. Store it also while nothing changes, or it gets too old."""
        return self._cursor

    def close(self) -> None:
        """Ends the iteration within about a second. Any thread or task may call this, or close the client."""
        self._closed = True

    async def __aenter__(self) -> "Watch":  # noqa: PYI034 (Python 3.10 lacks Self)
        """Fixes the start, so that the watch returns the later writes of all clients."""
        if self._begun:
            await self._begun.wait()
        if self._position is None:
            await self._fetch(0)
        return self

    async def __aexit__(self, *exception: object) -> None:
        self.close()

    def __aiter__(self) -> "Watch":
        return self

    async def __anext__(self) -> Change:
        change = await self.next()
        if change is None:
            raise StopAsyncIteration
        return change

    async def next(self, timeout: Seconds | None = None) -> Change | None:
        """Returns the next change, or `None` after the timeout or `close`."""
        until = math.inf if timeout is None else monotonic() + inputs.seconds("timeout", timeout)
        while not self._changes and await self._advance(until) and monotonic() < until:
            pass
        if self._is_closed() or not self._changes:
            return None
        change = self._changes.popleft()
        self._cursor = change.cursor
        return change

    async def pages(self) -> AsyncIterator[ChangePage]:
        """Iterates over pages, whose cursors are exact. Without changes, an empty page comes about once a second."""
        while not self._is_closed() and (self._changes or await self._advance(math.inf)):
            assert self._last is not None
            changes, self._cursor = list(self._changes), self._last.cursor
            self._changes.clear()
            yield ChangePage(changes, self._last.cursor, self._last.age, self._last.complete_until)

    def _is_closed(self) -> bool:
        return self._closed or self._cores.closed

    async def _begin(self, core: Core) -> None:
        try:
            await self._fetch(0)
        except (Error, RuntimeError) as error:
            LOG.debug("a watch cannot fix its start, and will retry: %s", error)
        finally:
            if self._begun:
                del core.beginnings[self._begun]
                self._begun.set()

    async def _advance(self, until: float) -> bool:
        """Gets a page. False if the watch was closed, or if an outage has lasted until this time."""
        if self._begun and not self._is_closed():
            await self._begun.wait()
            self._begun = None
            if self._changes:
                return True
        pauses = Backoff(0.02, 1.0)
        while not self._is_closed():
            try:
                await self._fetch(min(WAIT, max(0.0, until - monotonic())), until)
                return True
            except (Error, RuntimeError) as error:
                if self._is_closed():
                    break
                if not isinstance(error, Error) or not is_temporary(error):
                    raise
                if monotonic() >= until:
                    break
                LOG.warning("the watch of table %s waits for the cluster: %s", self._request.table, error)
                await runtime.sleep(max(0.0, min(max(pauses.next(), error.retry_after or 0), until - monotonic())))
        return False

    def _page_request(self, wait: float) -> kv.ChangesRequest:
        request = kv.ChangesRequest(wait_ms=math.ceil(wait * 1000))
        request.MergeFrom(self._request)
        if self._position is not None:
            version = inputs.text("the cursor", self._position).removeprefix(AFTER)
            if version != self._position and version.isdecimal():
                request.after = inputs.integer("the cursor", int(version))
            else:
                request.cursor = inputs.cursor_bytes(self._position)
        return request

    async def _fetch(self, wait: float, until: float = math.inf) -> None:
        deadline = min(monotonic() + self._origin.timeout + 2 * wait, until + WAIT)
        core, request = self._cores.current(), self._page_request(wait)
        page = await core.call(methods.CHANGES, request, self._origin, deadline=deadline, wait=wait)
        end = inputs.cursor_text(page.cursor)
        if page.changes:
            start = self._position or f"{AFTER}{min(change.version for change in page.changes) - 1}"
            self._changes.extend(decode.change(change, start) for change in page.changes[:-1])
            self._changes.append(decode.change(page.changes[-1], end))
            self._cursor = start
        else:
            self._cursor = end
            if (age := decode.age_of(page.header)) is None or age > AGE_SUSPECT:
                core.nodes.check()
        self._position, self._last = end, ChangePage([], end, decode.age_of(page.header), page.complete_until)
