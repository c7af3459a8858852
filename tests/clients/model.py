"""Seeded random calls under faults, compared with a naive model.

Each driver has keys of its own and makes one call at a time, with a deadline that outlasts every fault. So each call must
succeed, and a dictionary predicts its result. A write that is lost or applied twice shows in a later answer, or in the
changes of the tables, which every driver reads at the end.
"""

import asyncio
import random
from collections import defaultdict
from typing import Any

from driver import Driver, together
from secured_cluster import Cluster

TABLES = ("model_hash", "model_range")
KEYS = 5
# Calls that each driver makes during a fault, and after it.
CALLS_PER_PHASE = 15
MUTED_SECONDS = 0.2
# Leaves processor time to the nodes.
PAUSE_SECONDS = 0.01

Place = tuple[str, str]
"""A table and a key."""


class Model:
    """The keys of one driver. All values are integers, so that any key can be incremented."""

    def __init__(self, driver: Driver, seed: int) -> None:
        self.driver, self.calls = driver, 0
        self.values: dict[Place, int] = {}
        self.history: dict[Place, list[str | None]] = defaultdict(list)
        # The current version of a key, if the driver has reported it.
        self._versions: dict[Place, str] = {}
        self._random = random.Random(f"{seed} {driver.name}")

    async def step(self) -> None:
        """Makes one call, and checks its result."""
        calls = [self._get, self._scan, self._put, self._delete, self._increment, self._batch, self._transact]
        await self._random.choice(calls)()
        self.calls += 1

    def _key(self, number: int) -> str:
        return f"{{{self.driver.name}}}:{number}"

    def _places(self, count: int, tables: tuple[str, ...] = TABLES) -> list[Place]:
        return self._random.sample([(table, self._key(number)) for table in tables for number in range(KEYS)], count)

    def _row(self, place: Place) -> dict[str, str] | None:
        version = {"version": self._versions[place]} if place in self._versions else {}
        return {"key": place[1], "value": str(self.values[place]), **version} if place in self.values else None

    def _set(self, place: Place, value: int | None) -> None:
        self._versions.pop(place, None)
        if value is not None:
            self.values[place] = value
            self.history[place].append(str(value))
        elif self.values.pop(place, None) is not None:
            self.history[place].append(None)

    async def _call(self, op: str, place: Place, fields: dict[str, Any], pattern: Any) -> Any:
        return await self.driver.expect({"op": op, "table": place[0], "key": place[1], **fields}, pattern)

    async def _get(self) -> None:
        [place] = self._places(1)
        if row := await self._call("get", place, {}, self._row(place)):
            self._versions[place] = row["version"]

    async def _scan(self) -> None:
        table, reverse, limit = self._random.choice(TABLES), self._random.random() < 0.5, self._random.randint(1, KEYS)
        bounds = {"tag": self.driver.name} if table == TABLES[0] else {"prefix": f"{{{self.driver.name}}}"}
        rows = [self._row(place) for place in sorted(self.values, reverse=reverse) if place[0] == table]
        request = {"op": "scan", "table": table, "reverse": reverse, "limit": limit, **bounds}
        await self.driver.expect(request, rows[:limit])

    async def _put(self) -> None:
        [place], value = self._places(1), self._random.randrange(10)
        conditions: list[tuple[dict[str, Any], bool]] = [({}, True), ({"if_absent": True}, place not in self.values)]
        conditions.append(({"if_version": self._versions.get(place, "1")}, place in self._versions))
        condition, holds = self._random.choice(conditions)
        result = await self._call("put", place, {"value": str(value), **condition}, {"applied": holds})
        if holds:
            self._set(place, value)
            self._versions[place] = result["version"]

    async def _delete(self) -> None:
        [place] = self._places(1)
        await self._call("delete", place, {}, {"applied": True})
        self._set(place, None)

    async def _increment(self) -> None:
        [place], by = self._places(1), self._random.choice([-7, -2, 1, 3])
        total, bounded = self.values.get(place, 0) + by, self._random.random() < 0.5
        holds = total >= 0 or not bounded
        fields = {"by": by, "at_least": 0} if bounded else {"by": by}
        await self._call("increment", place, fields, {"applied": True, "sum": str(total)} if holds else {"applied": False})
        if holds:
            self._set(place, total)

    async def _batch(self) -> None:
        await self._write_several({"op": "batch", "table": TABLES[0]}, self._places(3, TABLES[:1]))

    async def _transact(self) -> None:
        await self._write_several({"op": "transact"}, self._places(3))

    async def _write_several(self, request: dict[str, Any], places: list[Place]) -> None:
        tested, put, incremented = places
        value, guess = self._random.randrange(10), self._random.choice([self.values.get(tested), 1, None])
        test = {"if_absent": True} if guess is None else {"if_value": str(guess)}
        request["conditions"] = [{"table": tested[0], "key": tested[1], **test}]
        request["operations"] = [
            {"table": put[0], "key": put[1], "put": str(value)},
            {"table": incremented[0], "key": incremented[1], "increment": 1},
        ]
        holds = guess == self.values.get(tested)
        await self.driver.expect(request, {"applied": holds})
        if holds:
            self._set(put, value)
            self._set(incremented, self.values.get(incremented, 0) + 1)


class Run:
    """The calls of all drivers, and the faults beside them."""

    def __init__(self, cluster: Cluster, drivers: list[Driver], seed: int) -> None:
        self.cluster, self.drivers = cluster, drivers
        self.models = [Model(driver, seed) for driver in drivers]
        self._random = random.Random(seed)
        self._ended = False

    async def run(self) -> None:
        """Makes calls until every fault has happened, then checks the changes."""
        await together(
            [
                self.cluster.command("table", "create", TABLES[0], "--hash", "--shards", "2"),
                self.cluster.command("table", "create", TABLES[1], "--range"),
            ]
        )
        marker = {"op": "put", "table": "rows", "key": "start of the model", "value": ""}
        start = (await self.drivers[0].expect(marker, {"applied": True}))["version"]
        await together([self._faults(), *(self._calls(model) for model in self.models)])
        await together(self._check_changes(driver, start) for driver in self.drivers)

    async def _calls(self, model: Model) -> None:
        try:
            while not self._ended:
                await model.step()
                await asyncio.sleep(PAUSE_SECONDS)
        finally:
            self._ended = True

    async def _faults(self) -> None:
        faults = [self._lose_answers] * 3 + [self._kill, self._freeze, self._split]
        self._random.shuffle(faults)
        try:
            for fault in faults:
                await self._progress()
                if not self._ended:
                    await fault()
            await self._progress()
        finally:
            self._ended = True

    async def _progress(self) -> None:
        """Waits until every driver has made some more calls."""
        goals = [(model, model.calls + CALLS_PER_PHASE) for model in self.models]
        while not self._ended and any(model.calls < goal for model, goal in goals):
            await asyncio.sleep(PAUSE_SECONDS)

    async def _lose_answers(self) -> None:
        self.cluster.mute()
        await asyncio.sleep(MUTED_SECONDS)
        self.cluster.cut()

    async def _kill(self) -> None:
        self.cluster.kill(await self.cluster.leader(self._random.choice(TABLES)))
        await self._progress()
        await self.cluster.heal()

    async def _freeze(self) -> None:
        self.cluster.freeze(await self.cluster.leader(self._random.choice(TABLES)))
        await self._progress()
        await self.cluster.heal()

    async def _split(self) -> None:
        await self.cluster.split(TABLES[1], f"{{{self._random.choice(self.drivers).name}}}:{KEYS // 2}")

    async def _check_changes(self, driver: Driver, start: str) -> None:
        """The driver must find the writes of all drivers, each once, and those of a key in their order."""
        for table in TABLES:
            expected = {key: values for model in self.models for (of, key), values in model.history.items() if of == table}
            await driver.expect({"op": "watch", "name": "model", "table": table, "after": start}, None)
            request = {"op": "changes", "name": "model", "count": sum(map(len, expected.values()))}
            found: dict[str, list[str | None]] = defaultdict(list)
            for change in (await driver.expect(request, {}))["changes"]:
                found[change["key"]].append(change["value"])
            await driver.expect({"op": "unwatch", "name": "model"}, None)
            for key, values in expected.items():
                if found[key] != values:
                    raise driver.mismatch(f"the changes of {key} in {table}", values, found[key])
