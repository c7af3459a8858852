"""Gives the asyncio client the interface of the synchronous one, so that one test checks both."""

import asyncio
import inspect
import threading
from collections.abc import Callable, Iterator
from typing import Any


class Loop:
    """An event loop in a thread."""

    def __init__(self) -> None:
        self._loop = asyncio.new_event_loop()
        threading.Thread(target=self._loop.run_forever, daemon=True).start()

    def call(self, function: Callable[..., Any], *arguments: Any, **options: Any) -> Any:
        """Calls a function in the loop, and awaits its result."""

        async def run() -> Any:
            result = function(*map(self._argument, arguments), **options)
            return await result if inspect.isawaitable(result) else result

        return self.wrap(asyncio.run_coroutine_threadsafe(run(), self._loop).result())

    def wrap(self, value: Any) -> Any:
        """Makes a handle blocking."""
        is_handle = type(value).__module__.startswith(("trivet.aio", "contextlib")) or inspect.isasyncgen(value)
        return Blocking(self, value) if is_handle else value

    def _argument(self, value: Any) -> Any:
        if not callable(value):
            return value
        return lambda *arguments: asyncio.to_thread(value, *map(self.wrap, arguments))


class Blocking:
    """A handle whose methods run in the loop."""

    def __init__(self, loop: Loop, inner: Any) -> None:
        self._loop, self._inner = loop, inner

    def __getattr__(self, name: str) -> Any:
        value = getattr(self._inner, name)
        if not callable(value):
            return self._loop.wrap(value)
        return lambda *arguments, **options: self._loop.call(value, *arguments, **options)

    def __enter__(self) -> Any:
        return self._loop.call(self._inner.__aenter__)

    def __exit__(self, *exception: object) -> Any:
        return self._loop.call(lambda: self._inner.__aexit__(*exception))

    def __iter__(self) -> Iterator[Any]:
        iterator = aiter(self._inner)
        while (item := self._loop.call(anext, iterator, None)) is not None:
            yield item
