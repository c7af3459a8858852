"""The connection to one node. Calls on rows and the frequent calls of orders share a pipelined stream."""

import asyncio
from typing import cast

from google.protobuf.message import DecodeError, Message

from trivet._core.failures import NoAnswer
from trivet._core.methods import PIPELINE, SERVICE, SERVICE_LEVEL, Method, R
from trivet._core.options import Origin, Settings
from trivet._io.aio.pipeline import MESSAGE_BYTES, Pipeline, class_of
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
        self.level = 0
        """The feature level that the node has reported on this connection, or 0."""
        self.close, self.is_closed = self._channel.close, self._channel.is_closed

    async def call(self, method: Method[R], request: Message, timeout: float, origin: Origin, seen: int = 0) -> R:
        """Makes one attempt. Raises `Error` or `NoAnswer`."""
        is_service = method.pipelined is SERVICE
        fields = None if is_service and self.level < SERVICE_LEVEL else method.pipelined
        # A message beyond the node's limit would end the stream for all callers.
        if fields is None or (size := request.ByteSize()) > MESSAGE_BYTES:
            return await self._unary(method, request, timeout, origin, seen)

        if self._pipeline is None:
            self._pipeline = Pipeline(self.stream(PIPELINE, kv.PipelineResponse, Origin(0)), self._tasks, self._forget)
        if is_service:
            request = kv.ServiceCall(method=method.path, request=request.SerializeToString())
        default = "critical" if method.critical else class_of(request)
        answer = await self._pipeline.call(fields, request, size, timeout, origin, default, seen)
        try:
            return method.response.FromString(answer) if isinstance(answer, bytes) else cast(R, answer)
        except DecodeError as error:
            raise NoAnswer(f"its response is malformed: {error}") from None

    def stream(self, path: str, response: type[R], origin: Origin) -> Stream[R]:
        """Opens a stream in both directions."""
        return Stream(self._channel.stream(path, response, origin))

    def _forget(self) -> None:
        """The pipelined stream has ended. The next one may reach another cluster, such as a promoted mirror."""
        self._pipeline, self.level = None, 0

    async def _unary(self, method: Method[R], request: Message, timeout: float, origin: Origin, seen: int) -> R:
        call = self._channel.unary(method, request, timeout, origin, seen, block=False)
        loop, ended = asyncio.get_running_loop(), Event()
        call.add_done_callback(lambda _: notify(loop, ended.set))
        try:
            await ended.wait(timeout)
        finally:
            call.cancel()
        return cast(R, result_of(call))
