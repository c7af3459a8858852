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
from trivet._io.aio.link import Link
from trivet._io.diagnose import explain_http_port, may_be_http_port
from trivet._proto import admin
from trivet.errors import Error, Invalid, Unavailable, Unsupported

PROBE_EVERY = 1.0
PROBE_TIMEOUT = 5.0
TOPOLOGY_EVERY = 5.0
PROBER = Origin(PROBE_TIMEOUT)


class Node:
    """An endpoint."""

    def __init__(self, endpoint: str, link: Link) -> None:
        self.endpoint, self.link = endpoint, link
        self.answered = 0.0
        """The time of its latest answer."""
        self.probing = False
        self.failure: Error | None = None
        """Why its latest probe has failed."""


class Nodes:
    """The endpoints that the application has named. The cluster's own addresses may be unreachable from here."""

    def __init__(self, settings: Settings, tasks: runtime.Tasks) -> None:
        self.all = [Node(endpoint, Link(endpoint, settings, tasks)) for endpoint in settings.endpoints]
        self.map = ShardMap()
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
        causes = [node.failure.message if node.failure else f"{node.endpoint} does not answer" for node in self.all]
        if all(isinstance(node.failure, Invalid) for node in self.all):
            raise Invalid("; ".join(causes))
        raise Unavailable(f"no node is reachable: {'; '.join(causes)}", "DEADLINE_EXCEEDED" if probing else "NOT_READY")

    def suspect(self, node: Node) -> None:
        """Avoids a node until it has answered a probe."""
        with self._lock:
            self._up = [other for other in self._up if other is not node]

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
        try:
            if topology:
                answer = await node.link.call(methods.TOPOLOGY, admin.TopologyRequest(), PROBE_TIMEOUT, PROBER)
                self.map.learn(answer)
                self._addresses = {other.id: other.address for other in answer.nodes}
            else:
                await node.link.call(methods.HEALTH, admin.TopologyRequest(), PROBE_TIMEOUT, PROBER)
        except NoAnswer as silence:
            failure = silence.error(node.endpoint, writes=False)
            if may_be_http_port(silence):
                failure = await self._explain(node, failure)
        except Unsupported:
            failure = await self._explain(node, Invalid(_not_grpc(node.endpoint))) if topology else None
        except Error as error:
            # After other errors, such as a wrong token, the calls themselves report what is wrong.
            failure = error if error.reason == "NOT_READY" else None
        with self._lock:
            if failure is None:
                node.answered = monotonic()
                self._up = [other for other in self.all if other is node or other in self._up]
            node.failure, node.probing = failure, False
            probed, self._probed = self._probed, runtime.Event()
        probed.set()

    async def _explain(self, node: Node, failure: Error) -> Error:
        """The failure of a probe, or a better one if the endpoint is the HTTP port of a node."""
        if isinstance(node.failure, Invalid):
            return node.failure
        explained = await runtime.run_blocking(partial(explain_http_port, node.endpoint, self._settings))
        return Invalid(explained) if explained else failure


def _not_grpc(endpoint: str) -> str:
    return f"{endpoint} is not the gRPC port of a node: use that of --listen, such as 7401"
