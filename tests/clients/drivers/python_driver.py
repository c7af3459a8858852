"""Turns JSON lines into calls of a Python client. Both clients have the same API, so they share this file.

The driver itself always runs in an event loop. It calls the synchronous client in threads.
"""

import asyncio
import inspect
import json
import sys
import threading
from collections.abc import Callable, Coroutine
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import trivet

Request = dict[str, Any]

THREADS = 256
NEAR_CACHE_BYTES = 1 << 20
CONDITIONAL = ("put", "delete", "increment", "batch", "transact")


class LoaderFailed(Exception):
    """The failure that a scenario asks of a loader."""


def decoded(given: Any) -> Any:
    """Bytes, a text or an object from its form in a request."""
    if isinstance(given, dict):
        return bytes.fromhex(given["hex"]) if "hex" in given else given["json"]
    return given


def encoded(value: bytes | None) -> object:
    """Bytes in their form in an answer."""
    try:
        return None if value is None else value.decode()
    except UnicodeDecodeError:
        return {"hex": (value or b"").hex()}


def row_of(row: trivet.Row | trivet.Change | None) -> object:
    """A row in its form in an answer."""
    return row and {"key": encoded(row.key), "value": encoded(row.value), "version": str(row.version)}


def options(request: Request, *names: str) -> dict[str, Any]:
    """The keyword arguments for those of these fields that the request has."""
    found = {}
    for name in filter(request.__contains__, names):
        if name.endswith("_ms"):
            found[name.removesuffix("_ms")] = request[name] / 1000
        else:
            found[name] = int(request[name]) if name in ("if_version", "after") else decoded(request[name])
    return found


def reason_of(error: BaseException) -> str:
    """The name of an error in an answer."""
    if isinstance(error, trivet.Error):
        return error.reason
    if isinstance(error, (LoaderFailed, TimeoutError, asyncio.TimeoutError)):
        return "LOADER"
    return "INVALID_REQUEST" if isinstance(error, (TypeError, ValueError)) else "DRIVER"


class Driver:
    """The clients and watches of a run."""

    def __init__(self, synchronous: bool) -> None:
        self.synchronous = synchronous
        self.clients: dict[str, Any] = {}
        self.watches: dict[str, Any] = {}

    async def call(self, function: Callable[..., Any], *arguments: object, **named: object) -> Any:
        """Calls a method of the library."""
        if self.synchronous:
            return await asyncio.to_thread(function, *arguments, **named)
        result = function(*arguments, **named)
        return await result if inspect.isawaitable(result) else result

    def callback(self, function: Callable[[], Coroutine[Any, Any, object]]) -> Callable[[], object]:
        """A function that the library can call."""
        loop = asyncio.get_running_loop()
        return (lambda: asyncio.run_coroutine_threadsafe(function(), loop).result()) if self.synchronous else function

    async def execute(self, request: Request) -> object:
        """The result of a request."""
        op, name = request["op"], request.get("client", "main")
        if op == "connect":
            if name in self.clients:
                await self.call(self.clients.pop(name).close)
            connect: Callable[..., object] = trivet.connect if self.synchronous else trivet.aio.connect
            cache = NEAR_CACHE_BYTES if request.get("near_cache") else 0
            named = options(request, "ca", "token", "timeout_ms")
            self.clients[name] = connect(request["endpoints"], near_cache_bytes=cache, **named)
            return None
        db = self.clients[name]
        db = db.on_behalf_of(request["user"]) if "user" in request else db
        db = db.within(request["timeout_ms"] / 1000) if "timeout_ms" in request else db
        try:
            return await getattr(self, f"op_{op}")(db.table(request["table"]) if "table" in request else db, request)
        except trivet.Conflict as conflict:
            if op not in CONDITIONAL or conflict.reason != "PRECONDITION_FAILED":
                raise
            return {"applied": False}

    async def op_get(self, table: Any, request: Request) -> object:
        return row_of(await self.call(table.get, decoded(request["key"]), **options(request, "max_age_ms")))

    async def op_get_many(self, table: Any, request: Request) -> object:
        return [row_of(row) for row in await self.call(table.get_many, map(decoded, request["keys"]))]

    async def op_put(self, table: Any, request: Request) -> object:
        named = options(request, "key", "value", "ttl_ms", "if_version", "if_absent")
        return {"applied": True, "version": str(await self.call(table.put, **named))}

    async def op_delete(self, table: Any, request: Request) -> object:
        await self.call(table.delete, **options(request, "key", "if_version"))
        return {"applied": True}

    async def op_increment(self, table: Any, request: Request) -> object:
        return {
            "applied": True,
            "sum": str(await self.call(table.increment, **options(request, "key", "by", "at_least"))),
        }

    async def op_batch(self, handle: Any, request: Request) -> object:
        batch = handle.batch()
        where = ("key",) if "table" in request else ("table", "key")
        for condition in request["conditions"]:
            tests = options(condition, *where, "if_version", "if_absent", "if_value")
            batch.require(**{name.removeprefix("if_"): test for name, test in tests.items()})
        for operation in request["operations"]:
            place = options(operation, *where)
            if "put" in operation:
                batch.put(**place, value=decoded(operation["put"]))
            elif "increment" in operation:
                batch.increment(**place, by=operation["increment"])
            else:
                batch.delete(**place)
        await self.call(batch.commit)
        return {"applied": True}

    op_transact = op_batch

    async def op_scan(self, table: Any, request: Request) -> object:
        scan = table.scan(**options(request, "tag", "prefix", "reverse", "limit"))
        return [row_of(row) for row in await self.call(scan.all)]

    async def op_watch(self, table: Any, request: Request) -> None:
        self.watches[request["name"]] = table.watch(**options(request, "cursor", "after"))

    async def op_changes(self, _: Any, request: Request) -> object:
        changes = [await self.call(self.watches[request["name"]].next) for _ in range(request["count"])]
        return {"changes": [row_of(change) for change in changes], "cursor": changes[-1].cursor}

    async def op_unwatch(self, _: Any, request: Request) -> None:
        self.watches.pop(request["name"]).close()

    async def op_queue_put(self, db: Any, request: Request) -> None:
        await self.call(db.queue(request["queue"]).put, **options(request, "key", "body"))

    async def op_queue_work(self, db: Any, request: Request) -> object:
        bodies, stop = {}, threading.Event()

        def handle(job: trivet.Job) -> None:
            bodies[job.key] = encoded(job.body)
            if len(bodies) == request["count"]:
                stop.set()

        await self.call(db.queue(request["queue"]).work, handle, concurrency=4, stop=stop)
        return list(bodies.values())

    async def op_switch(self, db: Any, request: Request) -> object:
        return await self.call(db.switch, request["name"])

    async def op_get_or_load(self, table: Any, request: Request) -> object:
        script, loads = request["loader"], 0
        named = options(request, "key", "ttl_ms", "absent_ttl_ms", "stale_if_error_ms", "load_timeout_ms", "spread")

        async def load() -> object:
            nonlocal loads
            loads += 1
            for inner in script.get("calls", ()):
                await self.execute(inner)
            await asyncio.sleep(script.get("sleep_ms", 0) / 1000)
            if script.get("fail"):
                raise LoaderFailed
            return decoded(script.get("value"))

        async def caller() -> object:
            try:
                loaded = await self.call(table.get_or_load, loader=self.callback(load), **named)
            except Exception as error:  # noqa: BLE001 (the runner judges it)
                return {"error": reason_of(error)}
            return {"value": encoded(loaded.value), "source": loaded.source}

        results = await asyncio.gather(*(caller() for _ in range(request.get("callers", 1))))
        return {"loads": loads, "results": results}


async def serve(driver: Driver) -> None:
    """Answers the requests until the input ends."""
    asyncio.get_running_loop().set_default_executor(ThreadPoolExecutor(THREADS))
    while line := await asyncio.to_thread(sys.stdin.buffer.readline):
        try:
            answer = {"ok": await driver.execute(json.loads(line))}
        except Exception as error:  # noqa: BLE001 (the runner judges it)
            answer = {"error": reason_of(error), "message": repr(error)}
        print(json.dumps(answer), flush=True)
    for client in driver.clients.values():
        await driver.call(client.close)


def main(synchronous: bool) -> None:
    """Runs a driver."""
    asyncio.run(serve(Driver(synchronous)))
