"""Lists that arrive page by page."""

from collections.abc import AsyncIterator, Awaitable, Callable
from typing import Generic, TypeVar

from trivet._core import inputs
from trivet.errors import Internal
from trivet.results import Page

T = TypeVar("T")


class Pages(Generic[T]):
    """A list whose pages are fetched when they are needed. Each use begins at the start of the list."""

    def __init__(
        self,
        fetch: Callable[[bytes, int], Awaitable[tuple[list[T], bytes | None]]],
        limit: int | None,
        cursor: str | None = None,
    ) -> None:
        """`fetch` gets a cursor and the maximum of items, which is 0 for as many as fit."""
        self._fetch = fetch
        self._limit = None if limit is None else inputs.integer("limit", limit)
        self._start = b"" if cursor is None else inputs.cursor_bytes(cursor)

    async def __aiter__(self) -> AsyncIterator[T]:
        async for page in self.pages():
            for item in page.items:
                yield item

    async def all(self) -> list[T]:
        """Collects all items in memory."""
        return (await self.page()).items

    async def page(self) -> Page[T]:
        """Returns `limit` items, or all if there are fewer, and the cursor at which the list continues."""
        items: list[T] = []
        cursor = inputs.cursor_text(self._start) or None
        async for page in self.pages():
            items += page.items
            cursor = page.cursor
        return Page(items, cursor)

    async def pages(self) -> AsyncIterator[Page[T]]:
        """Iterates over the pages as the cluster sends them. A page can be empty without being the last."""
        cursor: bytes | None = self._start
        left = self._limit
        while cursor is not None and (left is None or left > 0):
            items, following = await self._fetch(cursor, left or 0)
            if following == cursor and not items:
                raise Internal("the list does not advance: its cursor came back unchanged")
            cursor, left = following, None if left is None else left - len(items)
            yield Page(items, None if cursor is None else inputs.cursor_text(cursor))
