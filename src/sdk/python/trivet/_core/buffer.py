"""Collects the writes of batches and transactions until their commit."""

import re
from collections.abc import Iterable, Mapping

from trivet._core import inputs, writes
from trivet._core.inputs import OMITTED, Key, Omitted, Seconds, Where
from trivet._core.writes import Number
from trivet._proto import kv, queue
from trivet.errors import Conflict, Invalid, OutOfBounds
from trivet.results import Row


class Buffer:
    """Conditions, operations and jobs, in their order."""

    def __init__(self) -> None:
        self.conditions: list[tuple[str, kv.Condition]] = []
        self.operations: list[tuple[str, kv.Operation]] = []
        self.jobs: list[queue.PutRequest] = []
        self.ended = False
        self._implied: list[int] = []
        """The indexes of the operations that the caller does not count."""

    def check_open(self) -> None:
        """Refuses writes that would be lost."""
        if self.ended:
            raise RuntimeError("the batch or transaction has ended: begin a new one")

    def require(self, table: str, tests: list[kv.Condition]) -> None:
        """Adds the conditions of one key."""
        self.check_open()
        if not tests:
            raise ValueError("name a condition: version, value, absent, present or where")
        self.conditions += [(inputs.text("the name of the table", table), test) for test in tests]

    def add(self, table: str, *operations: kv.Operation) -> None:
        """Adds the operations of one write."""
        self.check_open()
        inputs.text("the name of the table", table)
        first = len(self.operations)
        self.operations += [(table, operation) for operation in operations]
        self._implied += range(first + 1, len(self.operations))

    def renumber(self, conflict: Conflict) -> None:
        """Gives a failed operation the index that it has among the caller's writes."""
        if (failed := conflict.operation) is not None:
            conflict.operation = failed - sum(index <= failed for index in self._implied)

    def own_operations(self, table: str, key: bytes) -> tuple[list[kv.Operation], bool]:
        """The operations that determine the state of a key, and whether its stored value matters too."""
        own = [operation for of, operation in self.operations if of == table and operation.key == key]
        for at in reversed(range(len(own))):
            if own[at].WhichOneof("action") in ("put", "delete"):
                return own[at:], False
        return own, True


def row_after(row: Row | None, operation: kv.Operation) -> Row | None:
    """The row that a shard would store after an operation. It has no version yet."""
    key, action = operation.key, operation.WhichOneof("action")
    if action == "delete":
        return None
    if action == "put":
        return Row(key, operation.put.value, 0)
    if action == "patch":
        raise ValueError(f"the transaction has patched the key {key!r}: read it before the patch, or put it whole")
    if action == "expire":
        if row is None:
            raise Conflict(f"the key {key!r} is absent, so it cannot get a time to live")
        return Row(key, row.value, 0)
    add, before = operation.add, row.value if row else b"0"
    total = int(before) + operation.increment + add.delta if re.fullmatch(rb"[+-]?\d{1,64}", before) else None
    if total is None or not -inputs.INT64_MAX - 1 <= total <= inputs.INT64_MAX:
        raise Invalid(f"the key {key!r} holds no decimal 64-bit integer, or the sum overflows", "NOT_AN_INTEGER")
    if (add.HasField("min") and total < add.min) or (add.HasField("max") and total > add.max):
        raise OutOfBounds(f"the key {key!r} would get a sum beyond its bounds")
    return Row(key, b"%d" % total, 0)


class TableWrites:
    """Writes to keys of one table. The arguments are those of the methods of `Table`."""

    def __init__(self, table: str) -> None:
        self._name, self._buffer = table, Buffer()

    def require(
        self,
        key: Key,
        *,
        version: int | Omitted = OMITTED,
        value: object = OMITTED,
        absent: bool = False,
        present: bool = False,
        where: Where = (),
    ) -> None:
        """Applies the writes only if the key passes these tests before the first of them."""
        self._buffer.require(self._name, writes.conditions(key, version, absent, value, present, where))

    def put(self, key: Key, value: object, *, ttl: Seconds | None = None) -> None:
        """Sets a key."""
        self._buffer.add(self._name, *writes.put(key, value, ttl))

    def delete(self, key: Key) -> None:
        """Removes a key."""
        self._buffer.add(self._name, writes.delete(key))

    def increment(
        self,
        key: Key,
        by: int = 1,
        *,
        at_least: int | None = None,
        at_most: int | None = None,
        ttl: Seconds | None = None,
    ) -> None:
        """Adds to an integer. Nothing is applied if the sum lies outside the bounds."""
        self._buffer.add(self._name, writes.increment(key, by, at_least, at_most, ttl))

    def patch(
        self,
        key: Key,
        *,
        set: Mapping[str, object] | None = None,
        add: Mapping[str, Number] | None = None,
        remove: Iterable[str] = (),
    ) -> None:
        """Changes fields of a JSON object."""
        self._buffer.add(self._name, writes.patch(key, set, add, remove))

    def expire(self, key: Key, ttl: Seconds | None) -> None:
        """Changes the time to live of a key. Nothing is applied if the key is absent."""
        self._buffer.add(self._name, writes.expire(key, ttl))


class Writes:
    """Writes to any tables, and jobs. After the table's name, the arguments are those of the methods of `Table`."""

    def __init__(self) -> None:
        self._buffer = Buffer()

    def require(
        self,
        table: str,
        key: Key,
        *,
        version: int | Omitted = OMITTED,
        value: object = OMITTED,
        absent: bool = False,
        present: bool = False,
        where: Where = (),
    ) -> None:
        """Applies the writes only if the key passes these tests before the first of them."""
        self._buffer.require(table, writes.conditions(key, version, absent, value, present, where))

    def put(self, table: str, key: Key, value: object, *, ttl: Seconds | None = None) -> None:
        """Sets a key."""
        self._buffer.add(table, *writes.put(key, value, ttl))

    def delete(self, table: str, key: Key) -> None:
        """Removes a key."""
        self._buffer.add(table, writes.delete(key))

    def increment(
        self,
        table: str,
        key: Key,
        by: int = 1,
        *,
        at_least: int | None = None,
        at_most: int | None = None,
        ttl: Seconds | None = None,
    ) -> None:
        """Adds to an integer. Nothing is applied if the sum lies outside the bounds."""
        self._buffer.add(table, writes.increment(key, by, at_least, at_most, ttl))

    def patch(
        self,
        table: str,
        key: Key,
        *,
        set: Mapping[str, object] | None = None,
        add: Mapping[str, Number] | None = None,
        remove: Iterable[str] = (),
    ) -> None:
        """Changes fields of a JSON object."""
        self._buffer.add(table, writes.patch(key, set, add, remove))

    def expire(self, table: str, key: Key, ttl: Seconds | None) -> None:
        """Changes the time to live of a key. Nothing is applied if the key is absent."""
        self._buffer.add(table, writes.expire(key, ttl))

    def put_job(
        self, queue: str, key: str, body: object = b"", *, delay: Seconds = 0, attempts: int = 16, priority: int = 0
    ) -> None:
        """Adds a job, as `Queue.put` does. Nothing is applied if the queue already knows its key."""
        self._buffer.check_open()
        self._buffer.jobs.append(writes.job(queue, key, body, delay, attempts, priority))
