"""`get_many`. Each key has the fallbacks of `get`: the near cache, an older copy, and the default value."""

import copy
from functools import partial
from typing import TYPE_CHECKING

from trivet._core import decode, methods
from trivet._core.clock import monotonic
from trivet._core.failures import is_outage
from trivet._core.near import AGE_MIN
from trivet._core.options import Level
from trivet._core.routing import Place
from trivet._io.aio import runtime
from trivet._proto import kv
from trivet.aio._parallel import call_each
from trivet.errors import Error, Internal
from trivet.results import Row

if TYPE_CHECKING:
    from trivet.aio._table import Table

KEYS_PER_CALL = 256


class ManyKeys:
    """One read of many keys."""

    def __init__(self, table: "Table", level: Level) -> None:
        self._table, self._level, self._core = table, level, table._cores.current()
        self._default = table._default if level.as_of is None else None
        older = table._older_than(level)
        self._older_age = older.max_age if older and self._core.near else None
        self._rows: dict[bytes, Row | None] = {}
        self._claimed: set[bytes] = set()
        """The keys that this call reads for the near cache."""

    async def read(self, keys: list[bytes]) -> list[Row | None]:
        """The rows in the order of the keys. A repeated key gets a row of its own."""
        distinct, ended = list(dict.fromkeys(keys)), runtime.Event()
        try:
            missing = self._use_near_cache(distinct, ended)
            for start in range(0, len(missing), KEYS_PER_CALL):
                await self._read_part(missing[start : start + KEYS_PER_CALL])
        finally:
            for key in self._claimed:
                del self._core.reading[self._table.name, key]
            ended.set()

        rows = [self._rows[key] for key in keys]
        return rows if len(distinct) == len(keys) else [copy.copy(row) for row in rows]

    def _use_near_cache(self, keys: list[bytes], ended: runtime.Event) -> list[bytes]:
        """Returns the keys that the near cache cannot answer."""
        near, max_age, now = self._core.near, self._level.max_age, monotonic()
        if near is None or max_age is None or max_age < AGE_MIN:
            return keys
        for key in keys:
            name = (self._table.name, key)
            if found := near.find(name, max_age, now, self._table._source_age):
                self._rows[key] = found.aged(now)
            elif not near.bypasses(name, now) and self._core.reading.setdefault(name, ended) is ended:
                self._claimed.add(key)
        return [key for key in keys if key not in self._rows]

    async def _read_part(self, keys: list[bytes]) -> None:
        name, timeout = self._table.name, self._table._origin.timeout
        whole = self._core.map.locate(name, None)
        if not self._fallbacks(keys):
            await self._fetch(keys, whole, None, has_answer=False)
            return

        deadline = monotonic() + timeout
        by_shard: dict[Place, list[bytes]] = {}
        for key in keys:
            by_shard.setdefault(self._core.map.locate(name, key), []).append(key)
        if len(by_shard) > 1:
            try:
                await self._fetch(keys, whole, deadline - timeout / 2, has_answer=True)
                return
            except Error as error:
                if not is_outage(error):
                    raise

        # One shard that is down must not degrade the keys of the others.
        for outcome in await call_each(partial(self._read_shard, deadline), list(by_shard.items())):
            if outcome is not None:
                raise outcome

    async def _read_shard(self, deadline: float, shard: tuple[Place, list[bytes]]) -> None:
        place, keys = shard
        try:
            await self._fetch(keys, place, deadline, has_answer=len(self._fallbacks(keys)) == len(keys))
        except Error as error:
            missing = [key for key in keys if key not in self._rows]
            fallbacks = self._fallbacks(missing)
            if not is_outage(error) or len(fallbacks) < len(missing):
                raise
            self._rows.update(fallbacks)

    async def _fetch(self, keys: list[bytes], place: Place, deadline: float | None, *, has_answer: bool) -> None:
        table, near = self._table, self._core.near
        while keys:
            asked, build = monotonic(), partial(kv.BatchGetRequest, table=table.name, keys=keys, partial=True)
            response = await table._read(
                self._core, methods.BATCH_GET, build, self._level, place, has_answer=has_answer, deadline=deadline
            )
            if not response.answers:
                raise Internal("the node has answered none of the keys")

            for key, answer in zip(keys, response.answers, strict=False):
                self._rows[key] = decode.found_row(key, answer)
                if near and key in self._claimed:
                    near.store((table.name, key), answer, asked, monotonic())
            keys = keys[len(response.answers) :]

    def _fallbacks(self, keys: list[bytes]) -> dict[bytes, Row | None]:
        """The answers during an outage, for those keys that have one."""
        found: dict[bytes, Row | None] = {}
        if self._default is not None:
            found = {key: Row(key, self._default, 0, degraded=True) for key in keys}
        if (near := self._core.near) and self._older_age:
            now = monotonic()
            for key in keys:
                if older := near.find((self._table.name, key), self._older_age, now, self._table._source_age):
                    found[key] = older.aged(now, degraded=True)
        return found
