"""Carries many calls on one `Kv.Pipeline` stream.

The calls of one turn of the event loop leave in one message. Only as many calls are in progress as the node's window
allows. The others wait here, and the most important ones leave first.
"""

import asyncio
import heapq
from collections.abc import Callable
from dataclasses import dataclass

from google.protobuf.message import Message

from trivet._core.failures import NoAnswer, error_of, of_failure
from trivet._core.options import Class, Origin
from trivet._io.aio.runtime import Tasks
from trivet._io.aio.stream import Stream
from trivet._proto import kv
from trivet.errors import Denied, Error, Invalid, Overloaded

# The size at which a message is complete, and the largest call.
MESSAGE_BYTES = 1 << 20
WINDOW_FIRST = 256
WAITING_MAX = 65_536
DEADLINE_MS_MAX = 60_000
# Longer scans are bulk work.
SHORT_SCAN_ROWS = 100


@dataclass(slots=True)
class _Call:
    fields: tuple[str, str]
    request: Message
    size: int
    deadline: float
    origin: Origin
    seen: int
    future: asyncio.Future[Message | bytes]
    sent: bool = False


class Pipeline:
    """One stream. `on_end` is called when it has ended, and the link then opens another."""

    def __init__(self, stream: Stream[kv.PipelineResponse], tasks: Tasks, on_end: Callable[[], None]) -> None:
        self._ended, self._on_end = False, on_end
        self._stream, self._loop = stream, asyncio.get_running_loop()
        self._waiting: list[tuple[int, int, _Call]] = []
        self._sent: dict[int, _Call] = {}
        self._count, self._window = 0, WINDOW_FIRST
        self._will_write = False
        tasks.spawn(self._read)

    async def call(
        self,
        fields: tuple[str, str],
        request: Message,
        size: int,
        timeout: float,
        origin: Origin,
        default: Class,
        seen: int,
    ) -> Message | bytes:
        """Makes one attempt, in the class `default` unless the origin has one. Raises `Error` or `NoAnswer`."""
        if len(self._waiting) >= WAITING_MAX:
            self._waiting = [entry for entry in self._waiting if not entry[2].future.done()]
            heapq.heapify(self._waiting)
            if len(self._waiting) >= WAITING_MAX // 2:
                raise Overloaded("too many calls of this client wait for the node: make fewer at a time")
        call = _Call(fields, request, size, self._loop.time() + timeout, origin, seen, self._loop.create_future())
        self._count = number = self._count + 1
        heapq.heappush(self._waiting, (-origin.rank(default, number), number, call))
        self._write_soon()
        timer = self._loop.call_at(call.deadline, self._expire, call)
        try:
            return await call.future
        finally:
            timer.cancel()
            if self._sent.pop(number, None) and self._waiting:
                self._write_soon()

    def _expire(self, call: _Call) -> None:
        if not call.future.done():
            call.future.set_exception(NoAnswer("the attempt has timed out", timed_out=True, sent=call.sent))

    def _write_soon(self) -> None:
        if not self._will_write:
            self._will_write = True
            self._loop.call_soon(self._write)

    def _write(self) -> None:
        self._will_write = False
        while self._waiting and len(self._sent) < self._window and not self._ended:
            message, size, now = kv.PipelineRequest(), 0, self._loop.time()
            while self._waiting and len(self._sent) < self._window and size < MESSAGE_BYTES:
                rank, number, call = heapq.heappop(self._waiting)
                left_ms = int((call.deadline - now) * 1000)
                if call.future.done() or left_ms < 1:
                    continue
                entry = message.calls.add(id=number, deadline_ms=min(left_ms, DEADLINE_MS_MAX), rank=-rank)
                getattr(entry, call.fields[0]).CopyFrom(call.request)
                if call.seen:
                    entry.seen = call.seen
                if call.origin.metadata:
                    entry.user, entry.traceparent = call.origin.user or "", call.origin.traceparent or ""
                call.sent, self._sent[number] = True, call
                size += call.size
            if size:
                self._stream.send(message)

    async def _read(self) -> None:
        why, refusal, accepted = "the stream has ended", None, False
        opened = True
        try:
            while (response := await self._stream.receive()) is not None:
                accepted = True
                self._window = response.window or self._window
                for answer in response.answers:
                    call = self._sent.pop(answer.id, None)
                    if call is None or call.future.done():
                        continue
                    if answer.HasField(call.fields[1]):
                        call.future.set_result(getattr(answer, call.fields[1]))
                    else:
                        call.future.set_exception(of_failure(answer.failure))
                if self._waiting:
                    self._write_soon()
        except (Error, NoAnswer) as error:
            why = str(error)
            opened = not isinstance(error, NoAnswer) or error.sent
            # A node that refuses the stream itself has read none of its calls.
            refusal = error if isinstance(error, (Denied, Invalid)) and not accepted else None
        finally:
            self._ended = True
            self._on_end()
            self._stream.cancel()
            for call in [*self._sent.values(), *(entry[2] for entry in self._waiting)]:
                if not call.future.done():
                    sent = opened and call.sent
                    failure = error_of(refusal.reason, refusal.message) if refusal else NoAnswer(why, sent=sent)
                    call.future.set_exception(failure)


def class_of(request: Message) -> Class:
    """The default class of a call that is not critical."""
    if isinstance(request, kv.FilteredScanRequest):
        return class_of(request.scan)
    if isinstance(request, kv.FilteredLookupRequest):
        return class_of(request.lookup)
    if isinstance(request, (kv.ScanRequest, kv.LookupRequest)):
        return "bulk" if request.count_only or not 1 <= request.limit <= SHORT_SCAN_ROWS else "normal"
    return "normal"
