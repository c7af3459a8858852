"""Waiting and background work, with asyncio."""

import asyncio
import contextlib
import inspect
import os
from collections.abc import Callable, Coroutine, Hashable

from trivet._core import inputs

check_callback = inputs.function
current_task = asyncio.current_task
Fifo = asyncio.Queue
fifo = asyncio.Queue
run_blocking = asyncio.to_thread
sleep = asyncio.sleep
Task = asyncio.Task[object]


def context() -> Hashable:
    """Identifies the callers that can share connections: the tasks of one event loop."""
    return os.getpid(), asyncio.get_running_loop()


def has_ended(other: Hashable) -> bool:
    """Whether no caller can have this context any more."""
    return not isinstance(other, tuple) or other[0] != os.getpid() or bool(other[1].is_closed())


def is_running() -> bool:
    """Whether background work can start now."""
    try:
        asyncio.get_running_loop()
    except RuntimeError:
        return False
    return True


async def call_back(function: Callable[..., object], *arguments: object, timeout: float | None = None) -> object:
    """Calls a function of the application, and awaits its result if it is awaitable."""
    result = function(*arguments)
    if not inspect.isawaitable(result):
        return result
    return await (result if timeout is None else asyncio.wait_for(result, timeout))


async def run_copies(work: Callable[[], Coroutine[object, None, object]], count: int) -> None:
    """Runs work several times side by side, and waits for the end of all."""
    await asyncio.gather(*(work() for _ in range(count)))


class Event:
    """An event with the methods of `threading.Event`."""

    def __init__(self) -> None:
        self._is_set = False
        self._waiters: set[asyncio.Future[None]] = set()

    def is_set(self) -> bool:
        """Whether the event is set."""
        return self._is_set

    def set(self) -> None:
        """Wakes all waiters."""
        self._is_set = True
        for waiter in self._waiters:
            _wake(waiter)

    def clear(self) -> None:
        """Lets later callers wait again."""
        self._is_set = False

    async def wait(self, timeout: float | None = None) -> bool:
        """Waits until the event is set. Returns false after the timeout."""
        if not self._is_set:
            loop = asyncio.get_running_loop()
            waiter: asyncio.Future[None] = loop.create_future()
            self._waiters.add(waiter)
            timer = None if timeout is None else loop.call_later(timeout, _wake, waiter)
            try:
                await waiter
            finally:
                self._waiters.discard(waiter)
                if timer:
                    timer.cancel()
        return self._is_set


def _wake(waiter: asyncio.Future[None]) -> None:
    if not waiter.done():
        waiter.set_result(None)


class Interruptible:
    """A block that another task can end. The block's task then continues after the block."""

    _task: Task | None = None
    _interrupted = False

    def __enter__(self) -> None:
        self._task = asyncio.current_task()

    def __exit__(self, kind: type[BaseException] | None, *rest: object) -> bool:
        task, self._task = self._task, None
        if not self._interrupted:
            return False
        # From Python 3.11 on, a task counts its cancellations. One that came from elsewhere must take effect.
        others = getattr(task, "uncancel", lambda: 0)()
        return kind is asyncio.CancelledError and not others

    def interrupt(self) -> bool:
        """Cancels the block, if it runs. True if it has been cancelled."""
        if self._task and not self._interrupted:
            self._interrupted = True
            self._task.cancel()
        return self._interrupted


class Tasks:
    """The background work of a client. The event loop itself keeps only weak references to tasks."""

    def __init__(self) -> None:
        self._loop = asyncio.get_running_loop()
        self._running: set[Task] = set()

    def spawn(self, work: Callable[[], Coroutine[object, None, object]]) -> Task:
        """Starts work in the background."""
        task = self._loop.create_task(work(), name="trivet")
        self._running.add(task)
        task.add_done_callback(self._running.discard)
        return task

    def detach(self, work: Callable[[], Coroutine[object, None, object]]) -> None:
        """Runs work for several callers. It continues if the caller is cancelled."""
        self.spawn(work)

    async def pause(self, seconds: float) -> bool:
        """Pauses background work, and returns true. `cancel` ends the task instead."""
        await asyncio.sleep(seconds)
        return True

    def cancel(self) -> None:
        """Cancels all work. Any thread may call this, also after the end of the loop."""
        with contextlib.suppress(RuntimeError):
            for task in list(self._running):
                self._loop.call_soon_threadsafe(task.cancel)
