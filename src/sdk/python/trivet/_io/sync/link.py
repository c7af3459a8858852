"""The connection to one node, with unary calls."""

from google.protobuf.message import Message

from trivet._core.methods import Method, R
from trivet._core.options import Origin, Settings
from trivet._io.channel import BlockingStream, Channel
from trivet._io.sync.runtime import Tasks

Stream = BlockingStream


class Link:
    """A connection that opens at its first use."""

    def __init__(self, endpoint: str, settings: Settings, tasks: Tasks) -> None:
        self._channel = Channel(endpoint, settings)
        self.stream, self.close = self._channel.stream, self._channel.close

    def call(self, method: Method[R], request: Message, timeout: float, origin: Origin, seen: int = 0) -> R:
        """Makes one attempt. Raises `Error` or `NoAnswer`."""
        response: R = self._channel.unary(method, request, timeout, origin, seen, block=True)
        return response
