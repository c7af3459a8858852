"""A TCP proxy in front of one node, which can lose the node's answers."""

import asyncio
import contextlib
from dataclasses import dataclass

CHUNK_BYTES = 65_536


@dataclass(eq=False)
class Link:
    """One connection through the proxy."""

    to_caller: asyncio.StreamWriter
    to_node: asyncio.StreamWriter
    spared: bool = False
    muted: bool = False

    def cut(self) -> None:
        """Closes both sides without sending what is buffered."""
        self.to_caller.transport.abort()
        self.to_node.transport.abort()


class Proxy:
    """Forwards bytes without reading them, so it also works with TLS.

    The node advertises the proxy's address, so the other nodes connect through it too. Their connections last, and a
    scenario opens new ones. So faults concern only the connections that were opened after the last call of `spare`.
    """

    def __init__(self, host: str, port: int, node_port: int) -> None:
        self.host, self.port, self.node_port = host, port, node_port
        self._links: set[Link] = set()
        self._server: asyncio.Server | None = None

    async def open(self) -> None:
        """Accepts connections."""
        self._server = await asyncio.start_server(self._serve, self.host, self.port)

    def close(self) -> None:
        """Refuses connections, and cuts the open ones."""
        if self._server:
            self._server.close()
        for link in self._links:
            link.cut()

    def spare(self) -> None:
        """Exempts the open connections from `mute` and `cut`."""
        for link in self._links:
            link.spared = True

    def mute(self) -> None:
        """From now on, the open connections still deliver requests, but no answers."""
        for link in self._links:
            link.muted = not link.spared

    def cut(self) -> None:
        """Cuts the open connections."""
        for link in self._links:
            if not link.spared:
                link.cut()

    async def _serve(self, from_caller: asyncio.StreamReader, to_caller: asyncio.StreamWriter) -> None:
        try:
            from_node, to_node = await asyncio.open_connection(self.host, self.node_port)
        except OSError:
            to_caller.transport.abort()
            return
        link = Link(to_caller, to_node)
        self._links.add(link)
        try:
            # The end of the run cancels this task, and asyncio would log that as an error.
            with contextlib.suppress(asyncio.CancelledError):
                await asyncio.gather(self._copy(link, from_caller, to_node), self._copy(link, from_node, to_caller))
        finally:
            self._links.discard(link)
            link.cut()

    async def _copy(self, link: Link, source: asyncio.StreamReader, sink: asyncio.StreamWriter) -> None:
        with contextlib.suppress(OSError):
            while (chunk := await source.read(CHUNK_BYTES)) and not sink.is_closing():
                if not (link.muted and sink is link.to_caller):
                    sink.write(chunk)
                    await sink.drain()
        sink.close()
