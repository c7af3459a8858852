"""Named locks that end unless their holder renews them."""

import os
import secrets
import socket
from collections.abc import AsyncGenerator
from contextlib import asynccontextmanager, suppress

from trivet._core import decode, inputs, methods
from trivet._core.clock import monotonic
from trivet._core.failures import is_temporary, may_pass
from trivet._core.inputs import Seconds
from trivet._core.tenure import MARGIN
from trivet._io.aio import runtime
from trivet._proto import queue
from trivet.aio._core import LOG
from trivet.aio._handle import Handle
from trivet.aio._queue import LEASE_MAX, LEASE_MIN, WAIT
from trivet.aio._table import Table
from trivet.aio._worker import RENEWALS
from trivet.errors import Conflict, Error, Invalid, LeaseBusy, LeaseLost, NotFound
from trivet.results import Lease

# The name of this table and the form of its rows are part of the stored format (docs/internals/formats.md).
LEASES_TABLE = "trivet.leases"


class HeldLease:
    """A lease that the client renews in the background."""

    def __init__(self, lease: Lease, until: float) -> None:
        self.name, self.holder = lease.name, lease.holder
        self.token = lease.token
        """The fencing token. Let the protected resource refuse tokens below the greatest that it has seen."""
        self._until = until

    @property
    def lost(self) -> bool:
        """Whether the work must stop, because no renewal has succeeded in time."""
        return monotonic() >= self._until

    def check(self) -> None:
        """Raises `LeaseLost` if the work must stop."""
        if self.lost:
            raise LeaseLost(f"the lease {self.name} has ended or was not renewed in time: another process may hold it")


class Leases(Handle):
    """The leases of the cluster."""

    @asynccontextmanager
    async def hold(
        self, name: str, *, ttl: Seconds = 30, wait: Seconds = 0, holder: str | None = None
    ) -> AsyncGenerator[HeldLease, None]:
        """Holds a lease during a `with` block. The arguments are those of `acquire`.

        If no renewal succeeds in time, the block ends with `LeaseLost`. With asyncio it is cancelled for that. A thread
        cannot be interrupted, so it should call `check` between its steps.
        """
        lasts = _ttl_ms(ttl) / 1000
        lease, asked = await self._acquire(name, lasts, wait, holder)
        held, block, ended = HeldLease(lease, asked + lasts * (1 - MARGIN)), runtime.Interruptible(), runtime.Event()

        async def keep() -> None:
            pause = max(0.0, asked + lasts / RENEWALS - monotonic())
            while not await ended.wait(pause) and not held.lost:
                begun = monotonic()
                try:
                    await self.within(max(0.001, held._until - begun)).renew(lease, lasts)
                    # A lease that was lost stays lost, since the work may have stopped.
                    held._until = held._until if held.lost else begun + lasts * (1 - MARGIN)
                    pause = max(0.0, begun + lasts / RENEWALS - monotonic())
                except (Error, RuntimeError) as error:
                    LOG.warning("cannot renew the lease %s: %s", name, error)
                    held._until = held._until if isinstance(error, Error) and may_pass(error) else 0.0
                    pause = max(0.0, min(lasts * MARGIN, held._until - monotonic()))
            block.interrupt()

        keeper = self._cores.current().tasks.spawn(keep)
        try:
            with block:
                yield held
            held.check()
        finally:
            ended.set()
            keeper.cancel()
            held._until = 0.0
            try:
                await self.within(min(lasts, self._origin.timeout)).release(lease)
            except (Error, RuntimeError) as error:
                LOG.warning("cannot release the lease %s, which will expire: %s", name, error)

    async def acquire(self, name: str, *, ttl: Seconds = 30, wait: Seconds = 0, holder: str | None = None) -> Lease:
        """Acquires a lease for the time `ttl`. Raises `LeaseBusy` if another process still holds it after `wait`.

        `holder` describes the caller for people, by default with its host and process id. It gets a random suffix.
        """
        return (await self._acquire(name, _ttl_ms(ttl) / 1000, wait, holder))[0]

    async def get(self, name: str) -> Lease | None:
        """Reads a lease. `None` if it is free."""
        try:
            row = await Table(self._cores, self._origin, LEASES_TABLE).get(inputs.text("the name of the lease", name))
        except NotFound:
            return None
        if row is None:
            return None

        with suppress(ValueError, TypeError, KeyError):
            if row.expires:
                stored = row.json
                # Until the first renewal, the version of the row is the token.
                return Lease(name, stored["holder"], stored.get("token", row.version), row.expires)
        raise Invalid(f"the key {name} of table {LEASES_TABLE} holds no lease: delete it")

    async def renew(self, lease: Lease, ttl: Seconds = 30) -> Lease:
        """Lets a lease last for this time from now. Raises `LeaseLost` if it has ended."""
        request = queue.RenewLeaseRequest(name=_lease(lease).name, token=lease.token, lease_ms=_ttl_ms(ttl))
        try:
            return decode.lease(await self._cores.current().call(methods.RENEW_LEASE, request, self._origin))
        except Conflict as error:
            if is_temporary(error):
                raise
            raise LeaseLost(error.message) from None

    async def release(self, lease: Lease) -> bool:
        """Ends a lease. False if it had already ended."""
        request = queue.ReleaseRequest(name=_lease(lease).name, token=lease.token)
        return (await self._cores.current().call(methods.RELEASE, request, self._origin)).released

    async def _acquire(self, name: str, lasts: float, wait: Seconds, holder: str | None) -> tuple[Lease, float]:
        """Returns the lease, and a time from which it lasts at least for its length."""
        described = f"{socket.gethostname()}:{os.getpid()}" if holder is None else inputs.text("holder", holder)
        # With the suffix, a retry recognises the lease that an attempt without an answer has acquired.
        request = queue.AcquireRequest(
            name=inputs.text("the name of the lease", name),
            holder=f"{described} #{secrets.token_hex(6)}",
            lease_ms=_ttl_ms(lasts),
        )
        until = monotonic() + inputs.seconds("wait", wait)
        while True:
            asked = monotonic()
            left = min(WAIT, max(0.0, until - asked))
            request.wait_ms = round(left * 1000)
            try:
                answer = await self._cores.current().call(methods.ACQUIRE, request, self._origin, wait=2 * left)
                lease = decode.lease(answer.lease)
                if answer.granted and monotonic() - asked < lasts / RENEWALS:
                    return lease, asked
                if lease.holder == request.holder:
                    asked = monotonic()
                    return await self.renew(lease, lasts), asked
            except Error as error:
                if monotonic() >= until or not (is_temporary(error) or isinstance(error, LeaseLost)):
                    raise
                await runtime.sleep(min(WAIT / 10, left))
                continue
            if monotonic() + 0.001 >= until:
                busy = LeaseBusy(f"{lease.holder} holds the lease {name}: wait for it, or try later")
                busy.lease = lease
                raise busy


def _ttl_ms(ttl: object) -> int:
    return inputs.millis("ttl", ttl, LEASE_MIN, LEASE_MAX)


def _lease(lease: Lease) -> Lease:
    if not isinstance(lease, Lease):
        raise inputs.wrong_type("the lease", "a Lease that acquire() has returned", lease)
    return lease
