"""The connection to one node. Reads and writes of keys share a pipelined stream; other calls are unary."""

import asyncio
from typing import cast

from google.protobuf.message import Message

from trivet._core.methods import PIPELINE, Method, R
from trivet._core.options import Origin, Settings
from trivet._io.aio.pipeline import MESSAGE_BYTES, Pipeline
from trivet._io.aio.runtime import Event, Tasks
from trivet._io.aio.stream import Stream, notify
from trivet._io.channel import Channel, result_of
from trivet._proto import kv

__all__ = ["ROW_CALLS_MAX", "Link", "Stream"]

# Calls of one method on rows that a client has in progress. They share messages, so they are cheap.
ROW_CALLS_MAX = 1_024


class Link:
    """A connection that opens at its first use."""

    def __init__(self, endpoint: str, settings: Settings, tasks: Tasks) -> None:
        self._channel, self._tasks = Channel(endpoint, settings), tasks
        self._pipeline: Pipeline | None = None
        self.close, self.is_closed = self._channel.close, self._channel.is_closed

    async def call(self, method: Method[R], request: Message, timeout: float, origin: Origin, seen: int = 0) -> R:
        """Makes one attempt. Raises `Error` or `NoAnswer`."""
        # A message beyond the node's limit would end the stream for all callers.
        if method.pipelined and (size := request.ByteSize()) <= MESSAGE_BYTES:
            if self._pipeline is None or self._pipeline.ended:
                self._pipeline = Pipeline(self.stream(PIPELINE, kv.PipelineResponse, Origin(0)), self._tasks)
            return cast(R, await self._pipeline.call(method.pipelined, request, size, timeout, origin, seen))
        call = self._channel.unary(method, request, timeout, origin, seen, block=False)
        loop, ended = asyncio.get_running_loop(), Event()
        call.add_done_callback(lambda _: notify(loop, ended.set))
        try:
            await ended.wait(timeout)
        finally:
            call.cancel()
        return cast(R, result_of(call))

    def stream(self, path: str, response: type[R], origin: Origin) -> Stream[R]:
        """Opens a stream in both directions."""
        return Stream(self._channel.stream(path, response, origin))
