"""Runs calls: selects a node for each attempt, and retries until the deadline."""

import _thread
import contextlib
import itertools
import logging
import os
import secrets
import weakref
from collections.abc import Callable, Hashable, Iterable
from typing import TYPE_CHECKING

from google.protobuf.message import Message

from trivet._core import methods
from trivet._core.clock import monotonic, now_ms
from trivet._core.failures import NoAnswer, is_temporary, is_verdict
from trivet._core.methods import Method, R
from trivet._core.near import Name, NearCache
from trivet._core.options import CLASSES, Origin, Settings
from trivet._core.retry import REFUSED_RETRIES_PER_SECOND, RETRY_BURST, Attempts, Backoff, Budget
from trivet._core.routing import Outages, Place
from trivet._core.switches import Switches
from trivet._io.aio import runtime
from trivet._io.aio.link import ROW_CALLS_MAX
from trivet._proto import admin, kv
from trivet.aio._node import CHECK_EVERY, Node
from trivet.aio._nodes import PROBE_TIMEOUT, PROBER, Nodes
from trivet.aio._probes import Probes
from trivet.aio._window import Window
from trivet.errors import Error, Unavailable

if TYPE_CHECKING:
    from trivet.aio._loading import Flight

LOG = logging.getLogger("trivet")
# Longest time that a write waits until a new watch of its table knows its position.
BEGIN_MAX = 1.0
# Calls of one method of queues, orders or another service that a client has in progress.
SERVICE_CALLS_MAX = 64


class Core:
    """The state that the handles of a client share within one process, or within one event loop."""

    def __init__(self, settings: Settings) -> None:
        now = monotonic()
        self.tasks = runtime.Tasks()
        self.nodes = Nodes(settings, self.tasks)
        self.map = self.nodes.map
        self.outages = Outages()
        self.probes = Probes(self.nodes, self.outages, self.tasks)
        self.near = NearCache(settings.near_cache_bytes) if settings.near_cache_bytes else None
        self.reading: dict[Name, runtime.Event] = {}
        """The keys that callers are reading for the near cache."""
        self.renewing: set[Name] = set()
        self.flights: dict[Name, Flight] = {}
        self.beginnings: dict[runtime.Event, str] = {}
        """The watches that do not know their position yet, with their tables."""
        self._explained: set[str] = set()
        """The views for which the client has explained the form of the keys."""
        self.over_quota: set[str] = set()
        """The cache tables whose full quota the client has reported."""
        self.closed = False
        self._windows: dict[str, Window] = {}
        """Each method has its own, so that a burst of jobs delays no checkout."""
        self._seen = 0
        self._client, self._sequence = secrets.randbits(64), itertools.count(1)
        self._budget = Budget(RETRY_BURST, now)
        # Refused bulk work must not use up the retries of critical calls.
        self._refused = {name: Budget(REFUSED_RETRIES_PER_SECOND, now) for name in CLASSES}
        self._switches, self._switches_fetched, self._followers = Switches(), runtime.Event(), itertools.count()
        self._switches_denied: Error | None = None

    def request_id(self) -> kv.RequestId:
        """The identity of a write, which all its attempts share."""
        return kv.RequestId(client=self._client, sequence=next(self._sequence), issued_ms=now_ms())

    async def call(
        self,
        method: Method[R],
        request: Message,
        origin: Origin,
        place: Place | None = None,
        *,
        deadline: float | None = None,
        wait: float = 0.0,
    ) -> R:
        """Sends a request until it succeeds or fails for good.

        The call prefers the leader of `place`. `wait` is the time for which the node may hold back its answer.
        """
        begun = now = monotonic()
        deadline = now + origin.timeout + wait if deadline is None else deadline
        refused = self._refused[origin.call_class or "normal"]
        self._budget.earn()
        refused.earn()
        writes = method.effect != "none"
        attempts: Attempts | None = None
        node: Node | None = None
        window = None if wait or method.urgent else self._windows.get(method.path) or self._new_window(method)
        while True:
            if window and not window.try_enter():
                if not await window.enter(origin.call_class or "normal", begun, deadline):
                    raise _held_back(attempts)
                now = monotonic()
            if self.closed:
                if window:
                    window.leave()
                if attempts:
                    attempts.check_settled("the client is closed")
                raise RuntimeError("the client is closed")

            span = method.attempt * (attempts.stretch() if attempts else 1) + wait
            link, answered = None, False
            try:
                leader = None if place is None else self.map.leaders.get(place)
                node = self.nodes.pick(leader, node, now)
                if node is None:
                    node = await self.nodes.first_up(min(deadline, now + span))
                    now = monotonic()
                timeout = deadline - now if method.effect == "once" else min(deadline - now, span)
                if timeout <= 0:
                    raise NoAnswer("the deadline has passed", timed_out=True, sent=False)
                link = node.link
                response = await node.call(method, request, timeout, origin, self._seen if writes else 0)
            except NoAnswer as silence:
                assert node is not None
                # A node that answers other calls is only busy. A replaced connection says nothing about the new one.
                if link is node.link and (not silence.timed_out or (silence.sent and node.answered < now)):
                    self.nodes.suspect(node)
                error = silence.error(node.endpoint, writes=writes)
            except Error as refusal:
                if node and refusal.reason != "NOT_READY":
                    node.answered = monotonic()
                elif node and link is node.link:
                    self.nodes.suspect(node)
                error, answered = refusal, node is not None
            else:
                node.answered = monotonic()
                if attempts and attempts.refused:
                    refused.earn(1)
                if header := getattr(response, "header", None):
                    self._seen = max(self._seen, header.as_of)
                    if place is not None:
                        self.map.note(place, header)
                return response
            finally:
                if window:
                    window.leave()

            attempts = attempts or Attempts(method.effect, len(self.nodes.all), begun, deadline)
            await runtime.sleep(attempts.judge(error, monotonic(), answered=answered))
            budget = refused if attempts.refused else self._budget
            while (now := monotonic()) < attempts.last_call and not budget.spend(now):
                await runtime.sleep(min(attempts.throttled(), attempts.last_call - now))
            if now >= attempts.last_call:
                raise attempts.give_up(error)

    def _new_window(self, method: Method[R]) -> Window:
        is_on_rows = method.pipelined not in (None, methods.SERVICE)
        return self._windows.setdefault(method.path, Window(ROW_CALLS_MAX if is_on_rows else SERVICE_CALLS_MAX))

    async def write(
        self,
        method: Method[kv.WriteResponse],
        request: Message,
        origin: Origin,
        keys: list[Name],
        deadline: float | None = None,
    ) -> kv.WriteResponse:
        """Sends a write of these keys. The client's new watches see it, and the near cache forgets the keys."""
        if self.beginnings:
            tables = {table for table, _ in keys}
            for begun, table in self.beginnings.copy().items():
                if table in tables:
                    await begun.wait(min(BEGIN_MAX, origin.timeout))
        place = self.map.locate(*keys[0]) if keys else None
        changed = True
        try:
            return await self.call(method, request, origin, place, deadline=deadline)
        except Error as error:
            changed = error.kind in ("undetermined", "internal") or is_verdict(error)
            raise
        finally:
            if changed:
                self.forget(keys)

    def explain_miss(self, table: str, key: bytes) -> None:
        """Warns once if the table is a view, and no view can have this key."""
        if self.map.is_view(table) and not key.startswith(b"{") and table not in self._explained:
            self._explained.add(table)
            LOG.warning("the keys of the view %s begin with a tag in braces: read '{TAG}', or use lookup()", table)

    def forget(self, keys: Iterable[Name]) -> None:
        """Removes keys from the near cache."""
        if self.near:
            for name in keys:
                self.near.forget(name, monotonic(), being_read=name in self.reading or name in self.renewing)

    async def replace_table(self, method: Method[R], request: Message, origin: Origin, table: str) -> R:
        """Makes a call after which the name may no longer have its rows. The near cache forgets them."""
        try:
            return await self.call(method, request, origin)
        finally:
            if self.near:
                self.near.forget_table(table, monotonic())

    async def switches(self, timeout: float) -> Switches:
        """The switches. The first call begins to follow them, and callers wait for them only once."""
        if not self._switches_fetched.is_set():
            if next(self._followers) == 0:
                self.tasks.spawn(self._follow_switches)
            await self._switches_fetched.wait(timeout)
            self._switches_fetched.set()
        if self._switches_denied:
            raise self._switches_denied.with_traceback(None)

        # A cut-off node sends no new rules, and only other calls would reveal that.
        self.nodes.check(quiet_for=CHECK_EVERY)
        return self._switches

    async def _follow_switches(self) -> None:
        pauses = Backoff(0.05, 1.0)
        node: Node | None = None
        while not self.closed:
            try:
                self._switches.learn(await self.call(methods.LIST_RULES, admin.ListRulesRequest(), PROBER))
                self._switches_denied = None
                self._switches_fetched.set()
                node = self.nodes.pick(None, node, monotonic()) or await self.nodes.first_up(
                    monotonic() + PROBE_TIMEOUT
                )
                # The node sends the rules on each pipelined stream, also on one without calls.
                with node.stream(methods.PIPELINE, kv.PipelineResponse, PROBER, lambda old: old.cancel()) as stream:
                    while (response := await stream.receive()) is not None:
                        if response.HasField("rules"):
                            self._switches.learn(response.rules)
                            pauses = Backoff(0.05, 1.0)
            except (Error, NoAnswer, RuntimeError) as error:
                LOG.debug("cannot follow the switches, and will retry: %s", error)
                if isinstance(error, Error) and not is_temporary(error) and self._switches.revision < 0:
                    self._switches_denied = error
                self._switches_fetched.set()
            await self.tasks.pause(pauses.next())

    def close(self) -> None:
        """Ends the background work and the connections. Any thread may call this."""
        self.closed = True
        self.tasks.cancel()
        for node in self.nodes.all:
            node.close()


def _held_back(attempts: Attempts | None) -> Error:
    error = Unavailable(
        "too many other calls of this client were in progress: make fewer at a time, or allow a longer timeout",
        "DEADLINE_EXCEEDED",
    )
    return attempts.give_up(error) if attempts else error


class Cores:
    """Gives each process and each event loop a `Core` of its own.

    A forked process must not use the client id of its parent: their writes would get each other's outcomes.
    """

    def __init__(self, settings: Settings) -> None:
        self._settings = settings
        self.new_core: Callable[[Settings], Core] = Core
        """The fixtures for pytest replace it."""
        self._cores: dict[Hashable, tuple[int, Core]] = {}
        self.closed = False
        # The garbage collector may interrupt a thread that holds one of gRPC's locks.
        weakref.finalize(self, _close_later, self._cores).atexit = False

    def current(self) -> Core:
        """The core of the caller."""
        context = runtime.context()
        found = self._cores.get(context)
        if found is None:
            if self.closed:
                raise RuntimeError("the client is closed")
            _close(self._cores, filter(runtime.has_ended, list(self._cores)))
            found = self._cores.setdefault(context, (os.getpid(), self.new_core(self._settings)))
        return found[1]

    def close(self) -> None:
        """Closes all cores."""
        self.closed = True
        _close(self._cores, list(self._cores))


def _close(cores: dict[Hashable, tuple[int, Core]], contexts: Iterable[Hashable]) -> None:
    for context in contexts:
        # The channels of a parent were closed before the fork, and its event loop is not for this process.
        if (found := cores.pop(context, None)) and found[0] == os.getpid():
            found[1].close()
        elif found:
            found[1].closed = True


def _close_later(cores: dict[Hashable, tuple[int, Core]]) -> None:
    if cores:
        with contextlib.suppress(RuntimeError):
            _thread.start_new_thread(_close, (cores, list(cores)))
