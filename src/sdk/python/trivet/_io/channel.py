"""The gRPC channel to one node.

The asyncio client uses it too. `grpc.aio` has one thread for all event loops, which a forked process lacks, so all its
calls would hang there.
"""

import os
import queue
import threading
import weakref
from collections.abc import Callable, Iterator
from typing import Any, Generic, cast

import grpc
from google.protobuf.message import Message

from trivet._core.failures import NoAnswer, of_status
from trivet._core.methods import Method, R
from trivet._core.options import Origin, Settings


class Channel:
    """A channel that opens at its first use. Its methods raise `Error` or `NoAnswer`."""

    def __init__(self, endpoint: str, settings: Settings) -> None:
        self._endpoint, self._settings, self._metadata = endpoint, settings, settings.metadata()
        self._channel: grpc.Channel | None = None
        self._stubs: dict[object, Any] = {}
        self._closed = False

    def _open(self) -> grpc.Channel:
        if self._closed:
            raise NoAnswer("the client is closed", sent=False)
        if self._channel is None:
            credentials, options = self._settings.credentials(), self._settings.channel_options()
            if credentials:
                self._channel = grpc.secure_channel(f"dns:///{self._endpoint}", credentials, options)
            else:
                self._channel = grpc.insecure_channel(f"dns:///{self._endpoint}", options)
            _OPEN.add(self)
        return self._channel

    def unary(
        self, method: Method[R], request: Message, timeout: float, origin: Origin, seen: int, *, block: bool
    ) -> Any:
        """Begins a unary call. Returns its response if `block` is true, and otherwise a `grpc.Future`."""
        stub = self._stubs.get(method)
        if stub is None:
            with _OPENING:
                stub = self._open().unary_unary(method.path, _serialize, method.response.FromString)
                self._stubs[method] = stub
        metadata = self._metadata + origin.metadata + ((("trivet-seen", str(seen)),) if seen else ())
        try:
            return (stub if block else stub.future)(request, timeout=timeout, metadata=metadata)
        except grpc.RpcError as error:
            failure = failure_of(error)
        except ValueError:
            failure = NoAnswer("the channel was closed")
        raise failure

    def stream(self, path: str, response: type[R], origin: Origin) -> "BlockingStream[R]":
        """Opens a stream in both directions."""
        with _OPENING:
            stub: Any = self._open().stream_stream(path, _serialize, response.FromString)
            return BlockingStream(lambda requests: stub(requests, metadata=self._metadata + origin.metadata))

    def disconnect(self) -> None:
        """Ends all calls. The next call connects again."""
        with _OPENING:
            channel, self._channel, self._stubs = self._channel, None, {}
            if channel is not None:
                channel.close()

    def close(self) -> None:
        """Ends all calls, and refuses later ones."""
        self._closed = True
        self.disconnect()


class BlockingStream(Generic[R]):
    """A stream in both directions."""

    def __init__(self, begin: Callable[[Iterator[Message | None]], Any]) -> None:
        self._requests: queue.SimpleQueue[Message | None] = queue.SimpleQueue()
        self._call = begin(iter(self._requests.get, None))

    def send(self, request: Message | None) -> None:
        """Sends a request without waiting. `None` ends the requests."""
        self._requests.put(request)

    def receive(self) -> R | None:
        """The next response, or `None` at the end. Raises `Error` or `NoAnswer`."""
        try:
            return cast(R | None, next(self._call, None))
        except grpc.RpcError as error:
            failure = failure_of(error)
        raise failure

    def cancel(self) -> None:
        """Ends the stream."""
        self._requests.put(None)
        self._call.cancel()


def _serialize(request: Message) -> bytes:
    return request.SerializeToString()


def failure_of(error: Any) -> Exception:
    """The exception for a `grpc.RpcError`."""
    return of_status(error.code(), error.details(), error.trailing_metadata())


_OPEN: "weakref.WeakSet[Channel]" = weakref.WeakSet()
_OPENING = threading.RLock()


def _before_fork() -> None:
    """gRPC fails in a child that inherits active channels. The parent connects again, and repeats its calls."""
    _OPENING.acquire()
    for channel in list(_OPEN):
        channel.disconnect()


if hasattr(os, "register_at_fork"):
    os.register_at_fork(before=_before_fork, after_in_parent=_OPENING.release, after_in_child=_OPENING.release)
