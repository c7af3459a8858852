"""Atomic writes of several keys: batches, and transactions that read."""

import copy
from collections.abc import Awaitable, Callable
from typing import TypeVar

from typing_extensions import Self

from trivet._core import decode, inputs, methods, writes
from trivet._core.buffer import Buffer, TableWrites, Writes, row_after
from trivet._core.clock import monotonic
from trivet._core.failures import is_verdict
from trivet._core.inputs import OMITTED, Key
from trivet._core.options import Origin
from trivet._core.retry import Backoff
from trivet._io.aio import runtime
from trivet._proto import kv, queue
from trivet.aio._core import LOG, Core, Cores
from trivet.errors import Conflict, Error, Invalid
from trivet.results import Row, Written

T = TypeVar("T")

READS_MAX = 256


async def write(
    core: Core,
    origin: Origin,
    table: str,
    tests: list[kv.Condition],
    operations: list[kv.Operation],
    deadline: float | None = None,
) -> Written:
    """Applies operations to one shard. Raises `Conflict` if they were not applied."""
    request = kv.WriteRequest(table=table, request=core.request_id(), conditions=tests, operations=operations)
    keys = [(table, operation.key) for operation in operations] + [(table, test.key) for test in tests]
    answer = await core.write(methods.BATCH, request, origin, keys, deadline)
    return writes.outcome(answer, tests, operations)


async def commit(core: Core, origin: Origin, buffer: Buffer, deadline: float | None = None) -> Written:
    """Applies operations to any tables. Raises `Conflict` if they were not applied."""
    if buffer.jobs and not buffer.operations and not buffer.conditions:
        raise ValueError("the transaction has only jobs: add a write or a condition, or use Queue.put")
    transaction = kv.TransactRequest(
        request=core.request_id(),
        conditions=[kv.TableCondition(table=table, condition=test) for table, test in buffer.conditions],
        operations=[kv.TableOperation(table=table, operation=operation) for table, operation in buffer.operations],
    )
    keys = [(table, op.key) for table, op in buffer.operations] + [(table, c.key) for table, c in buffer.conditions]
    if buffer.jobs:
        request = queue.PutInTransactionRequest(transaction=transaction, jobs=buffer.jobs)
        answer = await core.write(methods.TRANSACT_WITH_JOBS, request, origin, keys, deadline)
    else:
        method = methods.TRANSACT if buffer.operations else methods.VALIDATE
        answer = await core.write(method, transaction, origin, keys, deadline)
    del answer.integers[len(buffer.operations) :]
    tests = [test for _, test in buffer.conditions]
    return writes.outcome(answer, tests, [op for _, op in buffer.operations])


async def pause_after_conflict(pauses: Backoff, deadline: float, origin: Origin) -> None:
    """Waits before the next run. No run begins in the last tenth of the timeout: it would probably end undetermined."""
    pause = pauses.next()
    if monotonic() + pause + origin.timeout / 10 >= deadline:
        conflict = Conflict(
            "other clients changed the keys after each read: retry, or use increments and patches, which need no read",
            "CONFLICT",
        )
        conflict.kind = "back off"
        raise conflict
    await runtime.sleep(pause)


B = TypeVar("B", bound="_Committing")


class _Committing:
    """Commits at the end of a `with` block, unless the block raises an exception."""

    _buffer: Buffer

    async def commit(self) -> Written:
        """Applies all writes or none. Raises `Conflict` if a condition or a bound does not hold."""
        self._buffer.check_open()
        self._buffer.ended = True
        if not (self._buffer.conditions or self._buffer.operations or self._buffer.jobs):
            return Written(0, [])
        try:
            return await self._send()
        except Conflict as conflict:
            self._buffer.renumber(conflict)
            raise

    def __del__(self) -> None:
        if not self._buffer.ended and (self._buffer.operations or self._buffer.jobs):
            LOG.warning("a batch was never committed, so its writes had no effect: use `with`, or call commit()")

    async def _send(self) -> Written:
        raise NotImplementedError

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, kind: type[BaseException] | None, *rest: object) -> None:
        if kind is None and not self._buffer.ended:
            await self.commit()
        self._buffer.ended = True


class TableBatch(TableWrites, _Committing):
    """Writes to keys with one tag, which take effect together. `commit` or the end of a `with` block sends them."""

    def __init__(self, cores: Cores, origin: Origin, table: str) -> None:
        super().__init__(table)
        self._cores, self._origin = cores, origin

    async def _send(self) -> Written:
        tests, operations = [c for _, c in self._buffer.conditions], [op for _, op in self._buffer.operations]
        return await write(self._cores.current(), self._origin, self._name, tests, operations)


class Batch(Writes, _Committing):
    """Writes to any tables and queues, which take effect together. `commit` or the end of a `with` block sends them."""

    def __init__(self, cores: Cores, origin: Origin) -> None:
        super().__init__()
        self._cores, self._origin = cores, origin

    async def _send(self) -> Written:
        return await commit(self._cores.current(), self._origin, self._buffer)


class Transaction(Writes):
    """One run of the function of `Client.transact`. Its writes take effect when the function has returned."""

    def __init__(self, core: Core, origin: Origin, deadline: float) -> None:
        super().__init__()
        self._core, self._origin, self._deadline = core, origin, deadline
        self._read: dict[tuple[str, bytes], Row | None] = {}

    async def get(self, table: str, key: Key) -> Row | None:
        """Reads a key, with the writes of this run. The transaction commits only if the stored key stays unchanged."""
        self._buffer.check_open()
        name = (inputs.text("the name of the table", table), inputs.key(key))
        if name not in self._read and self._buffer.own_operations(*name)[1]:
            if len(self._read) >= READS_MAX:
                raise Invalid(f"a transaction reads at most {READS_MAX} keys: use a snapshot", "BATCH_TOO_LARGE")
            request, place = kv.GetRequest(table=table, key=name[1]), self._core.map.locate(*name)
            answer = await self._core.call(methods.GET, request, self._origin, place, deadline=self._deadline)
            self._read.setdefault(name, decode.found_row(name[1], answer))
        # The caller may have changed the `json` of an earlier result.
        row = copy.copy(self._read.get(name))
        for operation in self._buffer.own_operations(*name)[0]:
            row = row_after(row, operation)
        return row

    def _validation(self) -> Buffer:
        """Conditions that hold if no key has changed since it was read."""
        buffer = Buffer()
        for (table, key), row in self._read.items():
            buffer.require(table, writes.conditions(key, row.version if row else OMITTED, row is None))
        return buffer

    async def _is_consistent(self) -> bool:
        """Whether all reads were current at one moment."""
        if len(self._read) > 1:
            try:
                await commit(self._core, self._origin, self._validation(), self._deadline)
            except Conflict:
                return False
        return True

    async def _commit(self) -> bool:
        """Applies the writes. False if the function must run again."""
        own, buffer = self._buffer, self._validation()
        if not (own.conditions or own.operations or own.jobs):
            return await self._is_consistent()
        buffer.conditions += own.conditions
        buffer.operations, buffer.jobs = own.operations, own.jobs
        try:
            await commit(self._core, self._origin, buffer, self._deadline)
        except Error as error:
            if isinstance(error, Conflict) and error.condition is not None:
                if error.condition < len(self._read):
                    return False
                error.condition -= len(self._read)
            elif isinstance(error, Conflict):
                own.renumber(error)
            # One shard may refuse a write that the function chose because of outdated reads in another.
            if (isinstance(error, Conflict) or is_verdict(error)) and not await self._is_consistent():
                return False
            raise
        return True


async def transact(core: Core, origin: Origin, run: Callable[[Transaction], Awaitable[T]]) -> T:
    """Runs a function until its reads were current at its commit."""
    deadline, pauses = monotonic() + origin.timeout, Backoff(0.001, 0.1)
    while True:
        transaction = Transaction(core, origin, deadline)
        try:
            result: T = await runtime.call_back(run, transaction)  # type: ignore[assignment]
        except Exception:
            transaction._buffer.ended = True
            # An exception that follows from reads of different moments must not reach the caller.
            if await transaction._is_consistent():
                raise
        else:
            transaction._buffer.ended = True
            if await transaction._commit():
                return result
        await pause_after_conflict(pauses, deadline, origin)
