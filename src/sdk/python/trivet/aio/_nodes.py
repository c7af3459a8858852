"""The nodes of a client, and which of them respond.

Calls go only to nodes that have answered a probe, and have not failed since. So a frozen node delays only the calls
that it has already received, and a write to a cluster that is down fails with a definite error.
"""

import itertools
import threading
from functools import partial

from trivet._core import methods
from trivet._core.clock import monotonic
from trivet._core.failures import NoAnswer
from trivet._core.options import Origin, Settings
from trivet._core.routing import ShardMap
from trivet._io.aio import runtime
from trivet._io.diagnose import explain_http_port, may_be_http_port
from trivet._proto import admin
from trivet.aio._node import Node
from trivet.errors import Error, Invalid, Unavailable, Unsupported

PROBE_EVERY = 1.0
PROBE_TIMEOUT = 5.0
TOPOLOGY_EVERY = 5.0
PROBER = Origin(PROBE_TIMEOUT)


class Nodes:
    """The endpoints that the application has named. The cluster's own addresses may be unreachable from here."""

    def __init__(self, settings: Settings, tasks: runtime.Tasks) -> None:
        self.all = [Node(endpoint, settings, tasks, self._probe_anew) for endpoint in settings.endpoints]
        self.map = ShardMap()
        self.are_silent = False
        """Whether a call has found no node, and none has answered since."""
        self._settings, self._tasks = settings, tasks
        self._up: list[Node] = []
        self._addresses: dict[int, str] = {}
        self._turns = itertools.count()
        self._next_probe = self._next_topology = 0.0
        self._probed = runtime.Event()
        self._lock = threading.Lock()

    def pick(self, leader: int | None, avoid: Node | None, now: float) -> Node | None:
        """The node for an attempt: the leader, or else each in turn. `None` if none is known to respond."""
        up = self._up
        if not up:
            return None
        if len(up) < len(self.all) and now >= self._next_probe:
            self._probe_all(now)
        if self.map.outdated and now >= self._next_topology:
            self._next_topology = now + TOPOLOGY_EVERY
            self._tasks.spawn(partial(self._probe, up[0], topology=True))
        if len(up) == 1:
            return up[0]
        address = self._addresses.get(leader or 0)
        others = [node for node in up if node is not avoid]
        for node in others:
            if node.endpoint == address:
                return node
        return others[next(self._turns) % len(others)]

    async def first_up(self, until: float) -> Node:
        """Probes all nodes, and returns the first that answers."""
        self._probe_all(monotonic())
        while True:
            probed = self._probed
            probing = any(node.probing for node in self.all)
            if up := self._up:
                return up[0]
            if not probing or not await probed.wait(max(0.0, until - monotonic())):
                break

        with self._lock:
            self.are_silent = not self._up
        causes = [_cause(node) for node in self.all]
        if all(isinstance(node.failure, Invalid) for node in self.all):
            raise Invalid("; ".join(causes))
        raise Unavailable(f"no node is reachable: {'; '.join(causes)}", "DEADLINE_EXCEEDED" if probing else "NOT_READY")

    def suspect(self, node: Node) -> None:
        """Avoids a node until it has answered a probe."""
        with self._lock:
            self._up = [other for other in self._up if other is not node]

    def is_closed(self) -> bool:
        """Whether the connections refuse all further calls."""
        return self.all[0].link.is_closed()

    def check(self, *, quiet_for: float = 0.0) -> None:
        """Asks in the background whether the nodes are ready, except those that have answered within this time."""
        for node in self._up:
            if monotonic() - node.answered >= quiet_for:
                node.check()

    def _probe_anew(self, node: Node) -> None:
        """Probes a new connection. A probe of the old one may wait until its timeout."""
        if node not in self._up:
            self._tasks.spawn(partial(self._probe, node, topology=not self._addresses))

    def _probe_all(self, now: float) -> None:
        with self._lock:
            self._next_probe = now + PROBE_EVERY
            due = [node for node in self.all if node not in self._up and not node.probing]
            for node in due:
                node.probing = True
        for node in due:
            self._tasks.spawn(partial(self._probe, node, topology=not self._addresses or not node.answered))

    async def _probe(self, node: Node, *, topology: bool) -> None:
        failure: Error | None = None
        link = node.link
        try:
            if topology:
                answer = await node.call(methods.TOPOLOGY, admin.TopologyRequest(), PROBE_TIMEOUT, PROBER)
                self.map.learn(answer)
                self._addresses = {other.id: other.address for other in answer.nodes}
            else:
                await node.call(methods.HEALTH, admin.TopologyRequest(), PROBE_TIMEOUT, PROBER)
        except NoAnswer as silence:
            failure = silence.error(node.endpoint, writes=False)
            if may_be_http_port(silence):
                failure = await self._explain(node, failure)
        except Unsupported:
            failure = await self._explain(node, Invalid(_not_grpc(node.endpoint))) if topology else None
        except Error as error:
            # After other errors, such as a wrong token, the calls themselves report what is wrong.
            failure = error if error.reason == "NOT_READY" else None
            node.refusal = failure

        with self._lock:
            if failure is None:
                node.answered, node.refusal, self.are_silent = monotonic(), None, False
                self._up = [other for other in self.all if other is node or other in self._up]
            if failure is None or link is node.link:
                node.failure = failure
            node.probing = False
            probed, self._probed = self._probed, runtime.Event()
        probed.set()

        if failure and link is node.link:
            node.search()

    async def _explain(self, node: Node, failure: Error) -> Error:
        """The failure of a probe, or a better one if the endpoint is the HTTP port of a node."""
        if isinstance(node.failure, Invalid):
            return node.failure
        explained = await runtime.run_blocking(partial(explain_http_port, node.endpoint, self._settings))
        return Invalid(explained) if explained else failure


def _cause(node: Node) -> str:
    """Why a node gets no calls."""
    cause = node.failure.message if node.failure else f"{node.endpoint} does not answer"
    return cause if node.refusal in (None, node.failure) else f"{cause} (its last answer was {node.refusal})"


def _not_grpc(endpoint: str) -> str:
    return f"{endpoint} is not the gRPC port of a node: use that of --listen, such as 7401"
