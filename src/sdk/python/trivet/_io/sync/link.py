"""The connection to one node, with unary calls."""

import threading
from functools import partial
from typing import cast

from google.protobuf.message import Message

from trivet._core import clock
from trivet._core.methods import Method, R
from trivet._core.options import Origin, Settings
from trivet._io import green
from trivet._io.channel import BlockingStream, Channel, result_of
from trivet._io.sync.runtime import Tasks

Stream = BlockingStream

# Calls of one method on rows that a client has in progress. Each is a unary call.
ROW_CALLS_MAX = 256


class Link:
    """A connection that opens at its first use."""

    def __init__(self, endpoint: str, settings: Settings, tasks: Tasks) -> None:
        self._channel = Channel(endpoint, settings)
        self.stream, self._new_channel = self._channel.stream, partial(Channel, endpoint, settings)
        self.is_closed = self._channel.is_closed
        self.level = 0
        """The feature level that the node has reported on this connection, or 0."""
        self._spares: list[Channel] = []
        """Idle channels for native threads under gevent: at most one for each thread that has called at one time."""
        self._closed = False

    def close(self) -> None:
        """Closes the connections."""
        self._closed = True
        for channel in [self._channel, *self._spares]:
            channel.close()

    def call(self, method: Method[R], request: Message, timeout: float, origin: Origin, seen: int = 0) -> R:
        """Makes one attempt. Raises `Error` or `NoAnswer`."""
        is_green = green.is_patched()
        if is_green and not green.is_cooperative():
            return self._call_alone(method, request, timeout, origin, seen)

        # Under gevent, each blocking call would occupy a thread of a small pool.
        if not is_green and not clock.is_replaced():
            response: R = self._channel.unary(method, request, timeout, origin, seen, block=True)
            return response

        call, ended = self._channel.unary(method, request, timeout, origin, seen, block=False), threading.Event()
        try:
            call.add_done_callback(lambda _: ended.set())
            ended.wait(timeout)
        finally:
            call.cancel()
        return cast(R, result_of(call))

    def _call_alone(self, method: Method[R], request: Message, timeout: float, origin: Origin, seen: int) -> R:
        """Uses a channel that no other thread uses. Its locks are gevent's, which can fail to wake a native thread."""
        try:
            channel = self._spares.pop()
        except IndexError:
            channel = self._new_channel()

        try:
            return cast(R, channel.unary(method, request, timeout, origin, seen, block=True))
        finally:
            self._spares.append(channel)
            if self._closed:
                channel.close()
