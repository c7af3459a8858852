"""Reads and writes the rows of one table."""

import contextlib
import math
from collections.abc import Callable, Iterable, Mapping
from datetime import date, datetime
from enum import Enum
from functools import partial
from typing import Any, Literal
from uuid import UUID

from google.protobuf.message import Message

from trivet._core import decode, inputs, methods, writes
from trivet._core.cache_entry import Policy
from trivet._core.clock import monotonic
from trivet._core.documents import as_read, parse_decimals, parse_verbatim, simplified, to_json
from trivet._core.inputs import OMITTED, Key, Omitted, Seconds, Where
from trivet._core.options import Origin
from trivet._core.retry import Backoff
from trivet._core.scan_warnings import ScanWarnings
from trivet._core.writes import Number
from trivet._io.aio import runtime
from trivet._proto import kv
from trivet.aio._batch import TableBatch, pause_after_conflict, write
from trivet.aio._core import Cores
from trivet.aio._loading import get_or_load
from trivet.aio._many import ManyKeys
from trivet.aio._pages import Pages
from trivet.aio._reading import Reader
from trivet.aio._watch import Watch
from trivet.errors import Conflict, Error
from trivet.results import Loaded, Row, Version, ViewRow, Written

HISTORY_PAGE = 1_024


class Table(Reader):
    """A table or a view.

    A key is a text or bytes. A value is stored as it is if it is bytes, as UTF-8 if it is a text, and else as JSON.

    A write raises `Conflict` unless the key passes all its conditions: `if_version`, `if_absent`, `if_present`,
    `if_value` and `where`. `where` lists tests of JSON fields such as `("status", "==", "paid")`, with `==`, `!=`, `<`,
    `<=`, `>`, `>=` or `exists`.
    """

    _default: bytes | None = None

    def __init__(self, cores: Cores, origin: Origin, name: str) -> None:
        super().__init__(cores, origin)
        self.name = inputs.text("the name of the table", name)

    def __repr__(self) -> str:
        return f"<trivet table {self.name}>"

    def or_value(self, value: object) -> "Table":
        """Lets `get` and `get_many` return this value if no replica answers, as a `degraded` row with version 0."""
        return self._with(_default=inputs.value(value))

    async def get(
        self,
        key: Key,
        *,
        max_age: Seconds | None = None,
        at_least: int | None = None,
        as_of: int | datetime | None = None,
    ) -> Row | None:
        """Reads a key, or returns `None` if it is absent. The options replace the handle's level; see `at`."""
        level = self._level.replaced(max_age, at_least, as_of)
        return await self._get(self.name, inputs.key(key), level, self._default)

    async def get_many(
        self,
        keys: Iterable[Key],
        *,
        max_age: Seconds | None = None,
        at_least: int | None = None,
        as_of: int | datetime | None = None,
    ) -> list[Row | None]:
        """Reads keys of any shards as `get` does, in their order. They are one snapshot only at the level `as_of`."""
        wanted = [inputs.key(key) for key in inputs.many("keys", keys)]
        rows = await ManyKeys(self, self._level.replaced(max_age, at_least, as_of)).read(wanted)
        if rows and rows[0] is None:
            self._cores.current().explain_miss(self.name, wanted[0])
        return rows

    async def get_unless(self, key: Key, version: int) -> Row | Literal["unchanged"] | None:
        """Reads a key at the handle's level, but returns `"unchanged"` if the key still has this version.

        The node then sends no value. The read always goes to the cluster, and accepts no older answer or default value.
        """
        stored, known = inputs.key(key), inputs.integer("version", version)
        core, strict = self._cores.current(), self._with(_older=None)
        build = partial(kv.GetRequest, table=self.name, key=stored, unless_version=known)
        answer = await strict._read(core, methods.GET, build, self._level, core.map.locate(self.name, stored))
        row = decode.found_row(stored, answer)
        return "unchanged" if row and row.version == known else row

    async def put(
        self,
        key: Key,
        value: object,
        *,
        ttl: Seconds | None = None,
        if_version: int | Omitted = OMITTED,
        if_absent: bool = False,
        if_present: bool = False,
        if_value: object = OMITTED,
        where: Where = (),
    ) -> int:
        """Sets a key, and returns its new version.

        Without `ttl`, the key gets the default time to live of the table, if any. With `math.inf`, it never expires.
        """
        if if_value is value:
            if_value = as_read(value)
        tests = writes.conditions(key, if_version, if_absent, if_value, if_present, where)
        return (await self._write(tests, writes.put(key, value, ttl))).version

    async def delete(
        self,
        key: Key,
        *,
        if_version: int | Omitted = OMITTED,
        if_absent: bool = False,
        if_present: bool = False,
        if_value: object = OMITTED,
        where: Where = (),
    ) -> int:
        """Removes a key if it exists, and returns the version."""
        tests = writes.conditions(key, if_version, if_absent, if_value, if_present, where)
        return (await self._write(tests, [writes.delete(key)])).version

    async def increment(
        self,
        key: Key,
        by: int = 1,
        *,
        at_least: int | None = None,
        at_most: int | None = None,
        ttl: Seconds | None = None,
        if_version: int | Omitted = OMITTED,
        if_absent: bool = False,
        if_present: bool = False,
        if_value: object = OMITTED,
        where: Where = (),
    ) -> int:
        """Adds to an integer, and returns the sum. Raises `OutOfBounds` if the sum would lie outside the bounds.

        An absent key counts as 0, and gets the time to live. An existing key keeps its expiry.
        """
        operation = writes.increment(key, by, at_least, at_most, ttl)
        tests = writes.conditions(key, if_version, if_absent, if_value, if_present, where)
        return (await self._write(tests, [operation])).sums[0]

    async def patch(
        self,
        key: Key,
        *,
        set: Mapping[str, object] | None = None,
        add: Mapping[str, Number] | None = None,
        remove: Iterable[str] = (),
        if_version: int | Omitted = OMITTED,
        if_absent: bool = False,
        if_present: bool = False,
        if_value: object = OMITTED,
        where: Where = (),
    ) -> int:
        """Changes fields of a JSON object without a read, and returns the new version.

        Fields are paths such as `address.city`.
        """
        tests = writes.conditions(key, if_version, if_absent, if_value, if_present, where)
        return (await self._write(tests, [writes.patch(key, set, add, remove)])).version

    async def expire(
        self,
        key: Key,
        ttl: Seconds | None,
        *,
        if_version: int | Omitted = OMITTED,
        if_absent: bool = False,
        if_present: bool = False,
        if_value: object = OMITTED,
        where: Where = (),
    ) -> bool:
        """Gives a key a time to live from now, or with `None` removes its expiry. False if the key is absent."""
        tests = writes.conditions(key, if_version, if_absent, if_value, if_present, where)
        try:
            await self._write(tests, [writes.expire(key, ttl)])
        except Conflict as conflict:
            if conflict.operation is None:
                raise
            return False
        return True

    async def rollback(
        self,
        key: Key,
        to: int | datetime,
        *,
        if_version: int | Omitted = OMITTED,
        if_absent: bool = False,
        if_present: bool = False,
        if_value: object = OMITTED,
        where: Where = (),
    ) -> int:
        """Restores the state that a key had at a version or time, and returns the new version."""
        tests = writes.conditions(key, if_version, if_absent, if_value, if_present, where)
        operation = kv.Operation(key=inputs.key(key), rollback_to=inputs.version("to", to))
        return (await self._write(tests, [operation])).version

    async def update(
        self,
        key: Key,
        change: Callable[[Any], object],
        *,
        default: object = None,
        ttl: Seconds | None = None,
        exact: bool = False,
    ) -> Row:
        """Replaces a JSON value by `change(value)`, and returns the new row.

        An absent key has the value `default`. If another client writes the key meanwhile, `change` runs again. Numbers
        that it leaves alone keep their digits. With `exact`, it gets a `Decimal` in place of each `float`. Without
        `ttl`, the key keeps its expiry; `math.inf` removes it.
        Raises `Conflict` if the conflicts last until the timeout.
        """
        stored, absent = inputs.key(key), to_json(default).encode()
        runtime.check_callback("change", change)
        if ttl != math.inf:
            inputs.ttl(ttl)
        parse = parse_decimals if exact else parse_verbatim

        deadline, pauses = monotonic() + self._origin.timeout, Backoff(0.001, 0.1)
        while True:
            row = await self._get_directly(stored, None, deadline)
            new = await runtime.call_back(change, parse(row.value if row else absent))
            if new is None:
                raise TypeError("the function of update() has returned None: return the new value")
            value = to_json(new).encode()
            try:
                if row and ttl is None:
                    return await self._keep_expiry(row, value, deadline)
                return await self._overwrite(stored, row, value, ttl, deadline)
            except Conflict:
                await pause_after_conflict(pauses, deadline, self._origin)

    async def _get_directly(self, key: bytes, level: kv.ReadLevel | None, deadline: float) -> Row | None:
        core, request = self._cores.current(), kv.GetRequest(table=self.name, key=key, level=level)
        place = core.map.locate(self.name, key)
        return decode.found_row(key, await core.call(methods.GET, request, self._origin, place, deadline=deadline))

    async def _overwrite(self, key: bytes, old: Row | None, value: bytes, ttl: Seconds | None, deadline: float) -> Row:
        """Puts a value if its key is still in the state `old`."""
        tests = writes.conditions(key, old.version if old else OMITTED, old is None)
        operations = writes.put(key, value, ttl)
        version = (await self._write(tests, operations, deadline)).version

        expires = _expiry(operations[0], version)
        if ttl is None:
            # Only the shard knows whether a default time to live applies. The write has succeeded in any case.
            with contextlib.suppress(Error):
                stored = await self._get_directly(key, kv.ReadLevel(as_of=version), deadline)
                expires = stored.expires if stored else None
        return Row(key, value, version, expires)

    async def _keep_expiry(self, old: Row, value: bytes, deadline: float) -> Row:
        """Changes only the value of a key that is still in the state `old`."""
        tests = writes.conditions(old.key, old.version, False)
        written = await self._write(tests, [kv.Operation(key=old.key, replace=value)], deadline)
        return Row(old.key, value, written.version, old.expires)

    def batch(self) -> TableBatch:
        """Begins an atomic batch. Its keys must have the same tag, as `{42}:cart` and `{42}:total` do."""
        return TableBatch(self._cores, self._origin, self.name)

    async def get_or_load(
        self,
        key: Key,
        loader: Callable[[], object],
        *,
        ttl: Seconds,
        absent_ttl: Seconds | None = None,
        stale_if_error: Seconds | None = None,
        load_timeout: Seconds = 10,
        spread: float = 0.1,
    ) -> Loaded:
        """Returns a cached value, or else loads and stores it (cache-aside). `delete` invalidates it.

        All callers in all processes share one load. The loader returns a value, or `None` if there is none. A value is
        fresh for `ttl`, and an absence for `absent_ttl` (by default at most 30 s); both are shortened at random by up
        to the share `spread`. If the loader fails, the old value answers for another `stale_if_error` (by default
        `ttl`). During an outage of the cluster, the loader answers. A value that is too large for a row is returned
        unstored, with a warning.
        """
        runtime.check_callback("loader", loader)
        stored, policy = inputs.key(key), Policy.of(ttl, absent_ttl, stale_if_error, load_timeout, spread)
        return await get_or_load(self, stored, loader, policy)

    def scan(
        self,
        *,
        tag: Key | Omitted = OMITTED,
        prefix: Key | Omitted = OMITTED,
        start: Key | None = None,
        end: Key | None = None,
        filter: Where = (),
        reverse: bool = False,
        limit: int | None = None,
        cursor: str | None = None,
    ) -> Pages[Row]:
        """Lists the rows with a tag, with a prefix, or from `start` to before `end`; by default all.

        A range table is sorted by key, and a hash table only within a tag.
        `filter` leaves only the documents that pass all its tests, such as `("total", ">", 100)` or
        `("status", "in", ["paid", "shipped"])`. A test that cannot work raises `Invalid`.
        A `cursor` is a position between two rows, so it also works with the opposite `reverse`.
        """
        request = kv.ScanRequest(table=self.name, reverse=reverse)
        inputs.set_bounds(request, tag, prefix, start, end)
        tests = inputs.field_tests(filter, "filter")
        method = methods.FILTERED_SCAN if tests else methods.SCAN
        warnings = ScanWarnings(self.name)

        async def fetch(cursor: bytes, limit: int) -> tuple[list[Row], bytes | None]:
            page = await self._page(method, request, tests, cursor, limit)
            warnings.log(page, limit)
            freshness = decode.age_of(page.header), page.header.degraded, decode.source_age_of(page.header)
            rows = [decode.row(row.key, row, *freshness) for row in page.rows]
            return rows, page.cursor or None

        return Pages(fetch, limit, cursor)

    async def count(
        self,
        *partition: str | Number | date | UUID | Enum,
        where: Where = (),
        tag: Key | Omitted = OMITTED,
        prefix: Key | Omitted = OMITTED,
        start: Key | None = None,
        end: Key | None = None,
        filter: Where = (),
    ) -> int:
        """Counts the rows that `scan` would list. With a partition or `where`, it counts those of `lookup`."""
        scan = kv.ScanRequest(table=self.name, count_only=True)
        inputs.set_bounds(scan, tag, prefix, start, end)
        lookup = kv.LookupRequest(
            table=self.name, partition=_partition(partition), conditions=inputs.field_tests(where), count_only=True
        )
        is_lookup = bool(lookup.partition or lookup.conditions)
        if is_lookup and (tag, prefix, start, end) != (OMITTED, OMITTED, None, None):
            raise ValueError("give either a partition and where, or the bounds of a scan")

        tests = inputs.field_tests(filter, "filter")
        scanning = methods.FILTERED_SCAN if tests else methods.SCAN
        looking_up = methods.FILTERED_LOOKUP if tests else methods.LOOKUP
        warnings = ScanWarnings(self.name)

        async def fetch(cursor: bytes, limit: int) -> tuple[list[int], bytes | None]:
            page: kv.ScanResponse | kv.LookupResponse
            if is_lookup:
                page = await self._page(looking_up, lookup, tests, cursor, limit)
            else:
                page = await self._page(scanning, scan, tests, cursor, limit)
            warnings.log(page, limit)
            return [page.count] if page.count else [], page.cursor or None

        return sum(await Pages(fetch, None).all())

    def lookup(
        self,
        *partition: str | Number | date | UUID | Enum,
        where: Where = (),
        filter: Where = (),
        reverse: bool = False,
        limit: int | None = None,
        cursor: str | None = None,
    ) -> Pages[ViewRow]:
        """Lists the rows of a view that have these values in the fields of `partition_by`.

        `where` tests the fields of `order_by`: `==` for each of the first, then at most two bounds for the next.
        `filter` and `cursor` work as in `scan`. A view with `partition_by = []` takes no values.
        """
        request = kv.LookupRequest(
            table=self.name, partition=_partition(partition), conditions=inputs.field_tests(where), reverse=reverse
        )
        tests = inputs.field_tests(filter, "filter")
        method = methods.FILTERED_LOOKUP if tests else methods.LOOKUP
        warnings = ScanWarnings(self.name)

        async def fetch(cursor: bytes, limit: int) -> tuple[list[ViewRow], bytes | None]:
            page = await self._page(method, request, tests, cursor, limit)
            warnings.log(page, limit)
            rows = [decode.view_row(row, page.header) for row in page.rows]
            return rows, page.cursor or None

        return Pages(fetch, limit, cursor)

    def history(
        self, key: Key, *, before: int | datetime | None = None, limit: int | None = None, cursor: str | None = None
    ) -> Pages[Version]:
        """Lists the versions of a key within the table's history window, newest first."""
        stored, first = inputs.key(key), None if before is None else inputs.version("before", before)
        if cursor is not None and not inputs.cursor_bytes(cursor).isdigit():
            raise ValueError("the cursor is not that of a history: pass it exactly as the client has returned it")

        async def fetch(cursor: bytes, limit: int) -> tuple[list[Version], bytes | None]:
            core, limit = self._cores.current(), min(limit or HISTORY_PAGE, HISTORY_PAGE)
            older = int(cursor) if cursor else first
            request = kv.HistoryRequest(table=self.name, key=stored, limit=limit, before=older, partial=True)
            page = await core.call(methods.HISTORY, request, self._origin, core.map.locate(self.name, stored))
            more = page.rows and (page.HasField("cursor") or len(page.rows) == limit)
            rows = [decode.version(row) for row in page.rows]
            return rows, b"%d" % page.rows[-1].version if more else None

        return Pages(fetch, limit, cursor)

    def watch(
        self,
        *,
        cursor: str | None = None,
        after: int | datetime | None = None,
        tag: Key | Omitted = OMITTED,
        prefix: Key | Omitted = OMITTED,
        start: Key | None = None,
        end: Key | None = None,
        previous: bool = False,
        only: Literal["put", "delete"] | None = None,
    ) -> Watch:
        """Follows the changes from a cursor, after a version or time, or from now on.

        The bounds are those of `scan`. With `previous`, each change has the row that it replaced.
        """
        kinds = {None: None, "put": kv.CHANGE_KIND_PUT, "delete": kv.CHANGE_KIND_DELETE}
        if only not in kinds:
            raise ValueError(f"only must be 'put' or 'delete', not {only!r}")
        request = kv.ChangesRequest(table=self.name, with_previous=previous, only=kinds[only])
        inputs.set_bounds(request, tag, prefix, start, end)
        return Watch(self._cores, self._origin, request, cursor, after)

    async def _write(
        self, tests: list[kv.Condition], operations: list[kv.Operation], deadline: float | None = None
    ) -> Written:
        return await write(self._cores.current(), self._origin, self.name, tests, operations, deadline)

    async def _page(
        self,
        method: methods.Method[methods.R],
        request: kv.ScanRequest | kv.LookupRequest,
        tests: list[kv.FieldTest],
        cursor: bytes,
        limit: int,
    ) -> methods.R:
        def build(level: kv.ReadLevel | None) -> Message:
            page: Any = type(request)(cursor=cursor, limit=limit, level=level)
            page.MergeFrom(request)
            if not tests:
                return page  # type: ignore[no-any-return]
            if isinstance(request, kv.ScanRequest):
                return kv.FilteredScanRequest(scan=page, filter=tests)
            return kv.FilteredLookupRequest(lookup=page, filter=tests)

        core = self._cores.current()
        return await self._read(core, method, build, self._level, core.map.locate(self.name, None))


def _partition(given: Iterable[object]) -> list[str]:
    """The values of a partition, in their form on the wire."""
    parts = list(map(simplified, given))
    for part in parts:
        if not isinstance(part, str | Number):
            raise inputs.wrong_type("a value of the partition", "a str, number, date or UUID", part)
    return [inputs.text("the value", part, empty=True) if isinstance(part, str) else to_json(part) for part in parts]


def _expiry(operation: kv.Operation, version: int) -> datetime | None:
    """The end of the time to live that a put names."""
    life_ms = operation.put.ttl_ms
    return decode.moment((version >> 16) + life_ms) if life_ms else None
