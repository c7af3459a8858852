"""`get_or_load`. Callers of one client share a flight, and clients share a load by a claim in the row.

The result is stored only if the row still has the claim's version. So a slow loader never undoes an invalidation.
"""

from asyncio import CancelledError
from collections.abc import Callable
from contextvars import ContextVar
from functools import partial
from typing import TYPE_CHECKING

from trivet._core import inputs, methods
from trivet._core.cache_entry import Entry, Policy
from trivet._core.clock import monotonic, now_ms
from trivet._core.failures import is_temporary, is_unready
from trivet._core.options import LINEARIZABLE, Level
from trivet._core.quotas import exceeded_quota
from trivet._core.retry import Backoff
from trivet._io.aio import runtime
from trivet._proto import admin, kv
from trivet.aio._core import LOG, Core
from trivet.errors import Conflict, Error
from trivet.results import Loaded

if TYPE_CHECKING:
    from trivet.aio._table import Table

CLAIMS_MAX = 8
TOO_LARGE = ("VALUE_TOO_LARGE", "BATCH_TOO_LARGE")

# The task of a loader, and the flights that wait for it.
_LOADING: ContextVar[tuple[object, tuple["Flight", ...]]] = ContextVar("trivet_loading", default=(None, ()))


async def get_or_load(table: "Table", key: bytes, loader: Callable[[], object], policy: Policy) -> Loaded:
    """See `Table.get_or_load`."""
    core, joined = table._cores.current(), 0
    while True:
        entry = await _read(table, key, table._level)
        if entry and entry.left(now_ms()):
            return Loaded(entry.value, "cache")
        own = Flight(core, table, key, policy)
        flight = core.flights.setdefault((table.name, key), own)
        if flight is own:
            try:
                core.tasks.detach(partial(own.run, entry, loader))
            except BaseException:
                own.leave()
                raise
            await own.ended.wait()
        elif flight in own.dependents:
            raise RuntimeError(f"the loader of the key {key!r} asks for its own key: let it read the other system")
        elif not await flight.ended.wait(2 * flight.policy.load_timeout / 1000 + 3 * table._origin.timeout):
            flight.leave()
            if entry and entry.left(now_ms(), policy.stale_if_error):
                return Loaded(entry.value, "stale")
            raise TimeoutError("the loader of another caller has not returned within load_timeout")
        # A second flight has begun after this call, so its value was not loaded before an earlier invalidation.
        joined += 1
        if flight.result is not None and (flight is own or flight.shareable or joined >= 2):
            if isinstance(flight.result, Exception):
                raise flight.result
            # Each caller may change the `json` of its result.
            return Loaded(flight.result.value, flight.result.source)


async def _read(table: "Table", key: bytes, level: Level) -> Entry | None:
    """The entry of a key. `None` during an outage."""
    try:
        return Entry.of(await table._get(table.name, key, level, None, expiring=True))
    except Error as error:
        if not is_temporary(error):
            raise
        return None


class Flight:
    """One load of a key."""

    def __init__(self, core: Core, table: "Table", key: bytes, policy: Policy) -> None:
        self._core, self._table, self._key, self.policy = core, table, key, policy
        task, flights = _LOADING.get()
        self.dependents = flights if task is runtime.current_task() else ()
        """The flights that wait for this one. A loader need not wait for a task that it has started."""
        self.ended = runtime.Event()
        self.result: Loaded | Exception | None = None
        """`None` if the flight was interrupted."""
        self.shareable = True
        """False if a caller that has joined may have invalidated the result before."""

    def leave(self) -> None:
        """Lets later callers begin another flight."""
        name = (self._table.name, self._key)
        if self._core.flights.get(name) is self:
            self._core.flights.pop(name, None)

    async def run(self, entry: Entry | None, loader: Callable[[], object]) -> None:
        """Determines the result."""
        try:
            self.result = await self._load(entry, loader)
        except Exception as error:  # noqa: BLE001 (the callers raise it)
            self.result = error
        finally:
            self.leave()
            self.ended.set()

    async def _load(self, entry: Entry | None, loader: Callable[[], object]) -> Loaded:
        old, claim = await self._claim(entry)
        if claim is None and old.left(now_ms()):
            self.shareable = False
            return Loaded(old.value, "cache")
        try:
            value = await self._call(loader)
        except BaseException as error:
            self.leave()
            still_valid = await self._release(old, claim)
            if isinstance(error, Exception) and still_valid and old.left(now_ms(), self.policy.stale_if_error):
                LOG.warning("a loader of table %s has failed, so the old value answers: %r", self._table.name, error)
                return Loaded(old.value, "stale")
            raise
        self.leave()
        if claim is not None and not await self._store(old, claim, value):
            LOG.warning(
                "a loader of table %s has returned %d bytes, which is too large to be cached: split or compress them",
                self._table.name,
                len(value or b""),
            )
            self.shareable = await self._release(Entry(), claim)
        return Loaded(value, "loader")

    async def _call(self, loader: Callable[[], object]) -> bytes | None:
        try:
            loaded = await runtime.call_back(self._call_marked, loader, timeout=self.policy.load_timeout / 1000)
        except CancelledError as error:
            if self._core.closed:
                raise
            raise RuntimeError("the loader was cancelled, or has awaited a cancelled task") from error
        return None if loaded is None else inputs.encoded(loaded)

    async def _call_marked(self, loader: Callable[[], object]) -> object:
        outer = _LOADING.set((runtime.current_task(), (*self.dependents, self)))
        try:
            return await runtime.call_back(loader)
        finally:
            _LOADING.reset(outer)

    async def _store(self, old: Entry, claim: int, value: bytes | None) -> bool:
        """Replaces the claim by a loaded value. False if the value is too large."""
        life = max(self.policy.life(value), int(value is not None or self.policy.absent_ttl > 0))
        new = Entry(b"absent" if value is None else b"value", now_ms() + life, 0, value)
        if len(new.encode()) > inputs.MESSAGE_BYTES_MAX:
            return False

        try:
            await self._replace(claim, new, life and life + self.policy.stale_if_error)
        except Conflict:
            self.shareable = False
        except Error as error:
            if error.reason in TOO_LARGE:
                return False
            if await self._is_over_quota(error):
                # A quota accepts only deletions, and a claim that stays would make other clients wait.
                self.shareable = await self._release(Entry(), claim)
            elif not is_temporary(error):
                await self._release(old, claim)
                raise
        return True

    async def _claim(self, entry: Entry | None) -> tuple[Entry, int | None]:
        """Returns the newest entry, and the version of the claim. A fresh entry, an outage or a quota gives none."""
        policy, old, refused = self.policy, entry or Entry(), 0
        until, pauses = monotonic() + policy.load_timeout / 1000, Backoff(0.01, 0.2)
        while entry and refused < CLAIMS_MAX and not self._is_down():
            old, now = entry, now_ms()
            if entry.left(now):
                break
            if entry.loading_until > now and monotonic() < until:
                await runtime.sleep(pauses.next())
                entry = await _read(self._table, self._key, LINEARIZABLE)
                continue
            life = entry.left(now, policy.stale_if_error) + 2 * policy.load_timeout
            claim, version = entry.encode(now + policy.load_timeout), entry.version
            try:
                ttl, wanted = life / 1000, version or inputs.OMITTED
                return old, await self._table.put(self._key, claim, ttl=ttl, if_version=wanted, if_absent=not version)
            except Conflict as conflict:
                entry, refused = Entry.of(conflict.current), refused + 1
            except Error as error:
                if error.reason in TOO_LARGE and old.value:
                    # The old value leaves no space for the claim.
                    entry = Entry(version=version)
                    continue
                if not is_temporary(error) and not await self._is_over_quota(error):
                    raise
                if is_unready(error) or error.reason in ("DEADLINE_EXCEEDED", "RESULT_UNDETERMINED"):
                    self._probe()
                break
        return entry or old, None

    def _is_down(self) -> bool:
        """Whether a claim would only wait for its timeout."""
        place = self._core.map.locate(self._table.name, self._key)
        return any(self._core.probes.is_down(place, level) for level in (LINEARIZABLE, self._table._level))

    def _probe(self) -> None:
        """Spares later claims the wait. Their reads may not notice the outage, if they accept older answers."""
        core, table = self._core, self._table
        place, request = core.map.locate(table.name, self._key), kv.GetRequest(table=table.name, key=self._key)
        core.probes.begin(place, LINEARIZABLE, partial(core.call, methods.GET, request, table._origin, place))

    async def _is_over_quota(self, refusal: Error) -> bool:
        """Whether a quota explains the refusal of a write. Warns once for each table."""
        if refusal.reason != "REFUSED_BY_RULE":
            return False
        try:
            rules = await self._core.call(methods.LIST_RULES, admin.ListRulesRequest(), self._table._origin)
        except Error:
            return False

        name = self._table.name
        quota = exceeded_quota(rules, name, now_ms())
        if quota and name not in self._core.over_quota:
            self._core.over_quota.add(name)
            LOG.warning("table %s is over the quota %s, so each miss loads: delete rows, or raise it", name, quota)
        return quota is not None

    async def _release(self, old: Entry, claim: int | None) -> bool:
        """Puts the old entry back. False if it was invalidated meanwhile."""
        try:
            if claim is not None:
                await self._replace(claim, old, old.left(now_ms(), self.policy.stale_if_error))
        except Conflict:
            return False
        except (Error, RuntimeError) as error:
            LOG.debug("cannot release the claim of a load, which will expire: %s", error)
        return True

    async def _replace(self, claim: int, entry: Entry, life_ms: int) -> None:
        if life_ms:
            await self._table.put(self._key, entry.encode(), ttl=life_ms / 1000, if_version=claim)
        else:
            await self._table.delete(self._key, if_version=claim)
