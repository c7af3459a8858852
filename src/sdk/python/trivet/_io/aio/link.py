"""The connection to one node. Reads and writes of keys share a pipelined stream; other calls are unary."""

import asyncio
from collections.abc import Callable
from typing import Any, Generic, cast

import grpc
import grpc.aio
from google.protobuf.message import Message

from trivet._core.failures import NoAnswer, of_status
from trivet._core.methods import PIPELINE, Method, R
from trivet._core.options import Origin, Settings
from trivet._io.aio.pipeline import MESSAGE_BYTES, Pipeline
from trivet._io.aio.runtime import Tasks
from trivet._proto import kv


class Link:
    """A channel that opens at its first use."""

    def __init__(self, endpoint: str, settings: Settings, tasks: Tasks) -> None:
        self._endpoint, self._settings, self._metadata = endpoint, settings, settings.metadata()
        self._tasks = tasks
        self._channel: grpc.aio.Channel | None = None
        self._stubs: dict[object, Callable[..., Any]] = {}
        self._pipeline: Pipeline | None = None
        self._closed = False

    def _open(self) -> grpc.aio.Channel:
        if self._closed:
            raise NoAnswer("the client is closed", sent=False)
        if self._channel is None:
            credentials, options = self._settings.credentials(), self._settings.channel_options()
            if credentials:
                self._channel = grpc.aio.secure_channel(f"dns:///{self._endpoint}", credentials, options)
            else:
                self._channel = grpc.aio.insecure_channel(f"dns:///{self._endpoint}", options)
        return self._channel

    async def call(self, method: Method[R], request: Message, timeout: float, origin: Origin, seen: int = 0) -> R:
        """Makes one attempt. Raises `Error` or `NoAnswer`."""
        # A message beyond the node's limit would end the stream for all callers.
        if method.pipelined and (size := request.ByteSize()) <= MESSAGE_BYTES:
            if self._pipeline is None or self._pipeline.ended:
                self._pipeline = Pipeline(self.stream(PIPELINE, kv.PipelineResponse, Origin(0)), self._tasks)
            return cast(R, await self._pipeline.call(method.pipelined, request, size, timeout, origin, seen))
        channel, stub = self._open(), self._stubs.get(method)
        if stub is None:
            stub = channel.unary_unary(method.path, type(request).SerializeToString, method.response.FromString)
            self._stubs[method] = stub
        metadata = self._metadata + origin.metadata + ((("trivet-seen", str(seen)),) if seen else ())
        try:
            return cast(R, await stub(request, timeout=timeout, metadata=metadata))
        except grpc.aio.AioRpcError as error:
            failure = _failure(error)
        raise failure

    def stream(self, path: str, response: type[R], origin: Origin) -> "Stream[R]":
        """Opens a stream in both directions."""
        stub: Any = self._open().stream_stream(path, lambda sent: sent.SerializeToString(), response.FromString)
        return Stream(stub(metadata=self._metadata + origin.metadata))

    def abandon(self) -> None:
        """Closes the link, from any thread. The channel closes when its last call has ended."""
        self._closed, self._channel, self._stubs, self._pipeline = True, None, {}, None

    async def close(self) -> None:
        """Closes the link."""
        channel = self._channel
        self.abandon()
        if channel is not None:
            await channel.close()


class Stream(Generic[R]):
    """A stream in both directions."""

    def __init__(self, call: Any) -> None:
        self._call = call
        self._sending = asyncio.Lock()
        self._cancelled = False

    async def send(self, request: Message | None) -> None:
        """Sends a request. `None` ends the requests. `receive` reports a failure."""
        async with self._sending:
            try:
                await (self._call.done_writing() if request is None else self._call.write(request))
            except (grpc.aio.AioRpcError, asyncio.InvalidStateError):
                pass

    async def receive(self) -> R | None:
        """The next response, or `None` at the end. Raises `Error` or `NoAnswer`."""
        try:
            response = await self._call.read()
            return None if response is getattr(grpc.aio, "EOF") else cast(R, response)  # noqa: B009
        except grpc.aio.AioRpcError as error:
            failure = _failure(error)
        except asyncio.CancelledError:
            # gRPC reports the cancellation of a call as if the task had been cancelled.
            if not self._cancelled:
                raise
            failure = NoAnswer("the stream was cancelled")
        raise failure

    def cancel(self) -> None:
        """Ends the stream."""
        self._cancelled = True
        self._call.cancel()


def _failure(error: Any) -> Exception:
    return of_status(error.code(), error.details(), error.trailing_metadata())
