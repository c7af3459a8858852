"""Reads with a level, the read ladder, and the near cache."""

import math
from collections.abc import Callable
from datetime import datetime
from functools import partial
from typing import TypeVar

from google.protobuf.message import Message
from typing_extensions import Self

from trivet._core import decode, inputs, methods
from trivet._core.clock import monotonic
from trivet._core.failures import is_outage
from trivet._core.inputs import Seconds
from trivet._core.methods import Method, R
from trivet._core.near import AGE_MIN, NearCache
from trivet._core.options import LINEARIZABLE, Level, Origin
from trivet._core.routing import WAITED_MIN, Place
from trivet._io.aio import runtime
from trivet._proto import kv
from trivet.aio._core import LOG, Core
from trivet.aio._handle import Handle
from trivet.errors import Error, Unavailable
from trivet.results import Row

H = TypeVar("H", bound="Reader")

# Longest wait for another caller's read of the same key.
SHARED_MAX = 1.0
# Number of entries of the near cache that are read again at a time.
RENEWALS_MAX = 16


class Reader(Handle):
    """A handle whose reads have a level, and may accept an older answer."""

    _level = LINEARIZABLE
    _older: float | None = None
    _source_age: float | None = None

    def at(
        self, *, max_age: Seconds | None = None, at_least: int | None = None, as_of: int | datetime | None = None
    ) -> Self:
        """Sets the level of the reads. Without an argument, they are linearizable, which is the default.

        `max_age` accepts an answer of this age from any replica; `math.inf` accepts any age. `at_least` accepts any
        state that contains this version. `as_of` reads the state at a version or time.
        """
        return self._with(_level=LINEARIZABLE.replaced(max_age, at_least, as_of))

    def or_older(self, age: Seconds = math.inf) -> Self:
        """Accepts an answer of this age if the cluster cannot answer at the level within half of the timeout.

        Such rows say `degraded`. Reads with `at_least` or `as_of` accept no older answer.
        """
        return self._with(_older=inputs.age("age", age))

    def max_source_age(self, age: Seconds) -> Self:
        """Raises `Unavailable` with `SOURCE_BEHIND` unless the answer has a `source_age` of at most this.

        Only a table that a link feeds and its views have one. A read does not wait for the link.
        """
        return self._with(_source_age=inputs.seconds("age", age))

    def _older_than(self, level: Level) -> Level | None:
        if self._older is None or level.at_least is not None or level.as_of is not None:
            return None
        return Level(max_age=max(self._older, level.max_age or 0))

    async def _read(
        self,
        core: Core,
        method: Method[R],
        build: Callable[..., Message],
        level: Level,
        place: Place | None = None,
        *,
        has_answer: bool = False,
        deadline: float | None = None,
    ) -> R:
        """Reads at the level, or else an older state. `has_answer`: the caller can do without the cluster."""
        older = self._older_than(level)
        if older is None and not has_answer and self._source_age is None:
            target = place if level.max_age is None else None
            return await core.call(method, build(level=level.message), self._origin, target, deadline=deadline)
        begun = monotonic()
        deadline = begun + self._origin.timeout if deadline is None else deadline
        steps = [(level, deadline)] if older is None else [(level, (begun + deadline) / 2), (older, deadline)]
        failure: Error = Unavailable("the shard has just failed to answer other reads", "NO_QUORUM")
        for step, until in steps:
            wanted = kv.ReadLevel()
            if step.message:
                wanted.CopyFrom(step.message)
            if self._source_age is not None:
                wanted.max_source_age_ms = int(self._source_age * 1000)

            # A probe accepts no older state, because it would take that for the end of the outage.
            request, target = build(level=wanted), place if step.max_age is None else None
            probe = partial(core.call, method, request, self._origin, target)
            if older and step is level:
                # Lets the node obey rules with `fallback`.
                wanted.or_older_ms = int(min((older.max_age or 0) * 1000, inputs.UINT64_MAX))
                request = build(level=wanted)

            now, reason, is_ruled = monotonic(), None, False
            is_last_hope = step is steps[-1][0] and not has_answer
            if place is not None and not is_last_hope:
                if core.probes.is_down(place, step):
                    core.probes.offer(place, step, probe)
                    continue
                if not core.outages.may_try(place, step, now):
                    continue

            try:
                response = await core.call(method, request, self._origin, target, deadline=until)
                if step is not level:
                    for header in _headers(response):
                        age = decode.age_of(header)
                        header.degraded = age is None or level.max_age is None or age > level.max_age
                elif any(header.degraded for header in _headers(response)):
                    # Under a rule with `fallback`, the node answers at once. Probes would bring back the load.
                    reason, is_ruled = "TOO_STALE", monotonic() - now < WAITED_MIN
                return response
            except Error as error:
                failure, reason = error, error.reason
                if not is_outage(error) or reason == "SOURCE_BEHIND":
                    raise
            finally:
                has_failed = place is not None and core.outages.note(place, step, reason, now, monotonic())
                if place is not None and has_failed and not is_last_hope and not is_ruled:
                    core.probes.begin(place, step, probe)
        raise failure

    async def _get(
        self, table: str, key: bytes, level: Level, default: bytes | None, expiring: bool = False
    ) -> Row | None:
        """Reads one key: from the near cache, the cluster, an older copy, or else returns the default value.

        `expiring` marks a read of `get_or_load`, whose loader is its fallback.
        """
        core, name = self._cores.current(), (table, key)
        near, older, bound = core.near, self._older_than(level), self._source_age
        default = default if level.as_of is None else None
        deadline, ended, place = None, None, core.map.locate(table, key)
        if near and level.max_age is not None and level.max_age >= AGE_MIN:
            now = monotonic()
            copy = near.find(name, level.max_age, now, bound, expiring)
            if copy is None and not near.bypasses(name, now):
                ended, deadline = runtime.Event(), now + self._origin.timeout
                if (other := core.reading.setdefault(name, ended)) is not ended:
                    ended = None
                    if not ((older or expiring or default is not None) and core.probes.is_down(place, level)):
                        await other.wait(min(SHARED_MAX, self._origin.timeout / 4))
                    copy = near.find(name, level.max_age, now := monotonic(), bound, expiring)
            if copy is not None:
                if len(core.renewing) < RENEWALS_MAX and near.claim_renewal(copy, level.max_age, now):
                    core.renewing.add(name)
                    core.tasks.spawn(partial(_renew, core, near, name, level.max_age, self._origin.timeout, expiring))
                return copy.aged(now)
        accepted = older.max_age if older and near else None
        asked = monotonic()
        try:
            has_copy = bool(near and accepted and near.find(name, accepted, asked, bound, expiring))
            has_answer = has_copy or expiring or default is not None
            build = partial(kv.GetRequest, table=table, key=key)
            answer = await self._read(core, methods.GET, build, level, place, has_answer=has_answer, deadline=deadline)
            if near and ended:
                near.store(name, answer, asked, monotonic(), expiring)
            row = decode.found_row(key, answer)
            if row is None:
                core.explain_miss(table, key)
            return row
        except Error as error:
            if not is_outage(error):
                raise
            if near and accepted and (copy := near.find(name, accepted, now := monotonic(), bound, expiring)):
                return copy.aged(now, degraded=True)
            if default is None:
                raise
            return Row(key, default, 0, degraded=True)
        finally:
            if ended:
                del core.reading[name]
                ended.set()


async def _renew(
    core: Core, near: NearCache, name: tuple[str, bytes], max_age: float, timeout: float, expiring: bool
) -> None:
    asked = monotonic()
    request = kv.GetRequest(table=name[0], key=name[1], level=Level(max_age=max_age / 4).message)
    try:
        near.store(name, await core.call(methods.GET, request, Origin(timeout)), asked, monotonic(), expiring)
    except (Error, RuntimeError) as error:
        LOG.debug("cannot renew an entry of the near cache: %s", error)
    finally:
        core.renewing.discard(name)


def _headers(response: Message) -> list[kv.Header]:
    if isinstance(response, kv.BatchGetResponse):
        return [answer.header for answer in response.answers]
    return [getattr(response, "header")]  # noqa: B009
