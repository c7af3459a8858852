"""Makes several calls at a time for one caller."""

from collections.abc import Awaitable, Callable
from typing import TypeVar

from trivet._io.aio import runtime

T = TypeVar("T")
U = TypeVar("U")

CALLS_AT_ONCE = 32


async def call_each(call: Callable[[T], Awaitable[U]], items: list[T]) -> list[U | Exception]:
    """Returns the outcomes in the order of the items. After a failure, no further call begins."""
    numbers = iter(range(len(items)))
    outcomes: dict[int, U | Exception] = {}
    stopped = False

    async def work() -> None:
        nonlocal stopped
        while not stopped and (number := next(numbers, None)) is not None:
            try:
                outcomes[number] = await call(items[number])
            except Exception as error:  # noqa: BLE001 (the caller gets it)
                outcomes[number], stopped = error, True

    try:
        await runtime.run_copies(work, min(len(items), CALLS_AT_ONCE))
    finally:
        stopped = True
    return [outcomes[number] for number in range(len(outcomes))]
