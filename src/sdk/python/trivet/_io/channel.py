"""The gRPC channel to one node.

The asyncio client uses it too. `grpc.aio` has one thread for all event loops, which a forked process lacks, so all its
calls would hang there.
"""

import atexit
import contextlib
import functools
import os
import queue
import threading
import time
import weakref
from collections.abc import Callable, Iterator
from typing import Any, Generic, cast

import grpc
from google.protobuf.message import Message

from trivet._core import clock
from trivet._core.failures import NoAnswer, of_status
from trivet._core.methods import Method, R
from trivet._core.options import Origin, Settings
from trivet._io import green

# How long a fork or the exit waits for the end of the calls that it has cancelled.
IDLE_WAIT_STEP, IDLE_WAIT_MAX = 0.01, 1.0


class Channel:
    """A channel that opens at its first use. Its methods raise `Error` or `NoAnswer`."""

    def __init__(self, endpoint: str, settings: Settings) -> None:
        self._endpoint, self._settings, self._metadata = endpoint, settings, settings.metadata()
        self._channel: grpc.Channel | None = None
        self._stubs: dict[object, Any] = {}
        self._closed = self._knows_gevent = False

    def _adapt_to_gevent(self) -> None:
        """The patch may come after the first call, and that call may come from another thread."""
        if not self._knows_gevent and green.is_cooperative():
            self._knows_gevent = True
            _lock_out_greenlets()
            green.prepare(len(_OPEN) + 1)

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
        """Begins a unary call. Returns its response if `block` is true, and otherwise a `grpc.Future`.

        The caller cancels the future at the timeout, because gRPC gets none while its clock is replaced.
        """
        if not block:
            self._adapt_to_gevent()
        stub = self._stubs.get(method)
        if stub is None:
            with _opening():
                stub = self._open().unary_unary(method.path, _serialize, method.response.FromString)
                self._stubs[method] = stub
        metadata = self._metadata + origin.metadata + ((("trivet-seen", str(seen)),) if seen else ())
        _BUSY.add(threading.get_ident())
        try:
            if block:
                return stub(request, timeout=timeout, metadata=metadata)
            return stub.future(request, timeout=None if clock.is_replaced() else timeout, metadata=metadata)
        except grpc.RpcError as error:
            failure = failure_of(error)
        except ValueError:
            failure = NoAnswer("the channel was closed", sent=False)
        finally:
            _BUSY.discard(threading.get_ident())
        raise failure

    def stream(self, path: str, response: type[R], origin: Origin) -> "BlockingStream[R]":
        """Opens a stream in both directions."""
        self._adapt_to_gevent()
        with _opening():
            stub: Any = self._open().stream_stream(path, _serialize, response.FromString)
            return BlockingStream(lambda requests: stub(requests, metadata=self._metadata + origin.metadata))

    def disconnect(self) -> None:
        """Ends all calls. The next call connects again."""
        with _opening():
            channel, self._channel, self._stubs = self._channel, None, {}
            if channel is not None:
                channel.close()

    def is_closed(self) -> bool:
        """Whether the channel refuses calls. It also does so at the exit, and in the child of a fork."""
        return self._closed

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
        _BUSY.add(threading.get_ident())
        try:
            return cast(R | None, next(self._call, None))
        except grpc.RpcError as error:
            failure = failure_of(error)
        finally:
            _BUSY.discard(threading.get_ident())
        raise failure

    def cancel(self) -> None:
        """Ends the stream."""
        self._requests.put(None)
        self._call.cancel()


def _serialize(request: Message) -> bytes:
    return request.SerializeToString()


def result_of(call: Any) -> Any:
    """The response of a `grpc.Future` that has ended, or was cancelled at its timeout."""
    if call.cancelled():
        raise NoAnswer("the attempt has timed out", timed_out=True)
    if error := call.exception():
        raise failure_of(error)
    return call.result()


def failure_of(error: Any) -> Exception:
    """The exception for a `grpc.RpcError`."""
    return of_status(error.code(), error.details(), error.trailing_metadata())


_OPEN: "weakref.WeakSet[Channel]" = weakref.WeakSet()
_OPENING = threading.RLock()
# The threads that are in a unary call or read a stream.
_BUSY: set[int] = set()
# Channels that must outlive a fork: gRPC shuts down in the background when its last object is freed.
_PARKED: list[object] = []


@contextlib.contextmanager
def _opening() -> Iterator[None]:
    """Holds `_OPENING`. A lock of gevent can fail to wake a native thread, so the wait starts again and again."""
    lock = _OPENING
    while not lock.acquire(timeout=IDLE_WAIT_STEP):
        pass
    try:
        yield
    finally:
        lock.release()


@functools.cache
def _lock_out_greenlets() -> None:
    """A lock from before gevent's patch belongs to the thread, so it would admit all its greenlets during a fork."""
    global _OPENING
    _OPENING = threading.RLock()


def _before_fork() -> None:
    """gRPC survives a fork only while it is idle. Afterwards the parent connects again, and repeats its calls."""
    _OPENING.acquire()
    _make_idle()


def _make_idle() -> None:
    """Disconnects all channels, and waits until the threads have left gRPC."""
    channels = [channel for channel in _OPEN if channel._channel]
    if channels:
        _PARKED[:] = [channel._channel for channel in channels]
        for channel in channels:
            channel.disconnect()
    until = clock.monotonic() + IDLE_WAIT_MAX
    while (channels or _BUSY) and clock.monotonic() < until:
        time.sleep(IDLE_WAIT_STEP)
        if not _BUSY and not _grpc_has_threads():
            break


@atexit.register
def _at_exit() -> None:
    """The interpreter can hang at its end if a background thread still reads a stream."""
    with _opening():
        for channel in _OPEN:
            channel._closed = True
        _make_idle()


def _grpc_has_threads() -> bool:
    # Python names a thread after its function, and gRPC starts all its threads through this one.
    return any("managed_target" in thread.name for thread in threading.enumerate())


def _in_parent() -> None:
    _OPENING.release()


def _in_child() -> None:
    # Greenlets survive a fork, but must not continue the calls of the parent.
    for channel in _OPEN:
        channel._closed = True
    _BUSY.clear()
    _OPENING.release()


if hasattr(os, "register_at_fork"):
    os.register_at_fork(before=_before_fork, after_in_parent=_in_parent, after_in_child=_in_child)
