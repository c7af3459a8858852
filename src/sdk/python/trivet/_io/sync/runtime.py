"""Waiting and background work, with threads."""

import inspect
import math
import os
import queue
import threading
import time
from collections.abc import Callable, Hashable
from typing import TypeVar

from trivet._core import clock, inputs
from trivet._core.failures import CoroutineRefused
from trivet._io import green

T = TypeVar("T")

# How often a native thread under gevent looks at an event.
POLL_SECONDS = 0.002

Fifo = queue.SimpleQueue


class Event(threading.Event):
    """An event that also works in gevent's pool of threads, which gevent's own locks cannot wake."""

    def wait(self, timeout: float | None = None) -> bool:
        """Waits until the event is set, and returns whether it is."""
        if not green.is_native_thread():
            return super().wait(timeout)

        until = math.inf if timeout is None else clock.monotonic() + timeout
        while not self.is_set() and clock.monotonic() < until:
            time.sleep(POLL_SECONDS)
        return self.is_set()


def fifo() -> "Fifo[T]":
    """A new queue for a worker. gevent may replace its class after the import of this module."""
    if green.is_native_thread():
        raise RuntimeError("gevent cannot pass jobs to a thread of its pool: run `work` with gevent.spawn")
    return queue.SimpleQueue()


def sleep(seconds: float) -> None:
    """Pauses the thread. gevent may replace `time.sleep` after the import of this module."""
    time.sleep(seconds)


def context() -> Hashable:
    """Identifies the callers that can share connections: the threads of one process."""
    return os.getpid()


def current_task() -> object:
    """Distinguishes work that has inherited its context variables. A new thread inherits none."""
    return None


def has_ended(other: Hashable) -> bool:
    """Whether no caller can have this context any more."""
    return other != os.getpid()


def is_running() -> bool:
    """Whether background work can start now."""
    return True


def run_blocking(function: Callable[[], T]) -> T:
    """Calls a function that blocks."""
    return function()


def run_copies(work: Callable[[], object], count: int) -> None:
    """Runs work several times side by side, and waits for the end of all."""
    if green.is_native_thread():
        # The calls of a native thread block its greenlets.
        count = 1
    others = [threading.Thread(target=work, name="trivet", daemon=True) for _ in range(count - 1)]
    for thread in others:
        thread.start()
    work()
    for thread in others:
        thread.join()


def check_callback(name: str, function: object) -> None:
    """Checks a function of the application before `call_back` gets it."""
    inputs.function(name, function)
    if inspect.iscoroutinefunction(function) or inspect.iscoroutinefunction(type(function).__call__):
        raise _refusal(function)


def _refusal(function: object) -> CoroutineRefused:
    error = CoroutineRefused("the function is a coroutine: use trivet.aio, or a function without async")
    error.function = function
    return error


def call_back(function: Callable[..., object], *arguments: object, timeout: float | None = None) -> object:
    """Calls a function of the application. A thread cannot be interrupted, so the timeout has no effect."""
    result = function(*arguments)
    if inspect.iscoroutine(result):
        result.close()
        raise _refusal(function)
    return result


class Interruptible:
    """A block that other work may want to end. A thread cannot be interrupted, so the block runs on."""

    def __enter__(self) -> None:
        pass

    def __exit__(self, kind: type[BaseException] | None, *rest: object) -> None:
        pass

    def interrupt(self) -> bool:
        """Has no effect, and returns false."""
        return False


class Task:
    """Work in a thread."""

    def __init__(self, work: Callable[[], object]) -> None:
        if green.is_native_thread():
            green.spawn_in_main_thread(work)
        else:
            threading.Thread(target=work, name="trivet", daemon=True).start()

    def cancel(self) -> None:
        """Lets the work run on, since a thread cannot be interrupted."""


class Tasks:
    """The background work of a client. It ends by itself when the client is closed."""

    def __init__(self) -> None:
        self._cancelled = Event()

    def spawn(self, work: Callable[[], object]) -> Task:
        """Starts work in the background."""
        return Task(work)

    def detach(self, work: Callable[[], object]) -> None:
        """Runs work for several callers. It uses the caller's thread, whose local state it may need."""
        work()

    def pause(self, seconds: float) -> bool:
        """Pauses background work. Returns false as soon as the work should end."""
        return not self._cancelled.wait(seconds)

    def cancel(self) -> None:
        """Ends all pauses. Other work runs on, since a thread cannot be interrupted."""
        self._cancelled.set()
