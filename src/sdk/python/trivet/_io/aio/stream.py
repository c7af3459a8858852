"""Passes the responses of a stream from a thread to the event loop."""

import asyncio
import contextlib
import threading
from collections.abc import Callable
from typing import Generic

from trivet._core.failures import NoAnswer
from trivet._core.methods import R
from trivet._io.channel import BlockingStream
from trivet.errors import Error


def notify(loop: asyncio.AbstractEventLoop, callback: Callable[..., object], *arguments: object) -> None:
    """Lets the loop run a callback, unless the loop has ended."""
    with contextlib.suppress(RuntimeError):
        loop.call_soon_threadsafe(callback, *arguments)


class Stream(Generic[R]):
    """A stream in both directions. The caller's window or credit bounds the responses that wait here."""

    def __init__(self, stream: BlockingStream[R]) -> None:
        self.send, self.cancel = stream.send, stream.cancel
        self._responses: asyncio.Queue[R | Exception | None] = asyncio.Queue()
        threading.Thread(
            target=self._pass_on, args=(stream, asyncio.get_running_loop()), name="trivet", daemon=True
        ).start()

    async def receive(self) -> R | None:
        """The next response, or `None` at the end. Raises `Error` or `NoAnswer`."""
        response = await self._responses.get()
        if isinstance(response, Exception):
            raise response
        return response

    def _pass_on(self, stream: BlockingStream[R], loop: asyncio.AbstractEventLoop) -> None:
        end = None
        try:
            while (response := stream.receive()) is not None:
                notify(loop, self._responses.put_nowait, response)
        except (Error, NoAnswer) as error:
            end = error
        finally:
            notify(loop, self._responses.put_nowait, end)
