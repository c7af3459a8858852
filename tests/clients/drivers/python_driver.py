"""Turns JSON lines into calls of a Python client. Both clients have the same API, so they share this file.

The driver itself always runs in an event loop. It calls the synchronous client in threads.
"""

import asyncio
import inspect
import json
import logging
import math
import sys
import threading
import time
from collections.abc import Callable, Coroutine
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import trivet

Request = dict[str, Any]

THREADS = 256
NEAR_CACHE_BYTES = 1 << 20
SHOWN_BYTES_MAX = 10_000
CONDITIONAL = ("put", "delete", "increment", "batch", "transact")


class LoaderFailed(Exception):
    """The failure that a scenario asks of a loader."""


class Warnings(logging.Handler):
    """Collects the warnings of the library during a `with` block."""

    def __enter__(self) -> list[str]:
        self._texts: list[str] = []
        logging.getLogger("trivet").addHandler(self)
        return self._texts

    def __exit__(self, *exception: object) -> None:
        logging.getLogger("trivet").removeHandler(self)

    def emit(self, record: logging.LogRecord) -> None:
        self._texts.append(record.getMessage())


class Worker:
    """A worker in the background. The body of a job says how its first attempt ends."""

    running: asyncio.Task[None]

    def __init__(self) -> None:
        self.events: list[str] = []
        self.stop = threading.Event()

    def handle_in_thread(self, job: trivet.Job) -> None:
        if (job.attempts, job.text) == (1, "hang"):
            self.events.append(f"started {job.key}")
            while not job.lost:
                time.sleep(0.01)
            self.events.append(f"lost {job.key}")
            raise RuntimeError("the job is lost")
        if (job.attempts, job.text) == (1, "cancelled"):
            raise asyncio.CancelledError
        self.events.append(f"done {job.key}")

    async def handle_in_task(self, job: trivet.Job) -> None:
        if (job.attempts, job.text) == (1, "hang"):
            self.events.append(f"started {job.key}")
            try:
                await asyncio.Event().wait()
            finally:
                self.events.append(f"lost {job.key}")
        if (job.attempts, job.text) == (1, "cancelled"):
            subtask = asyncio.create_task(asyncio.Event().wait())
            subtask.cancel()
            await subtask
        self.events.append(f"done {job.key}")


def decoded(given: Any) -> Any:
    """Bytes, a text or an object from its form in a request."""
    if isinstance(given, dict):
        if "repeat" in given:
            return "x" * given["repeat"]
        return bytes.fromhex(given["hex"]) if "hex" in given else given["json"]
    return given


def encoded(value: bytes | None) -> object:
    """Bytes in their form in an answer."""
    if value and len(value) > SHOWN_BYTES_MAX:
        return {"bytes": len(value)}
    try:
        return None if value is None else value.decode()
    except UnicodeDecodeError:
        return {"hex": (value or b"").hex()}


def row_of(row: trivet.Row | trivet.Change | None) -> Request | None:
    """A row in its form in an answer."""
    return None if row is None else {"key": encoded(row.key), "value": encoded(row.value), "version": str(row.version)}


def found_row_of(row: trivet.Row | None) -> object:
    """A row in the answer to a get."""
    return row and {**(row_of(row) or {}), "degraded": row.degraded, "expires": row.expires is not None}


def with_fallbacks(table: Any, request: Request) -> Any:
    """A handle with the fallbacks that a request names."""
    table = table.or_older(request["or_older_ms"] / 1000) if "or_older_ms" in request else table
    return table.or_value(decoded(request["or_value"])) if "or_value" in request else table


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
    """The clients, watches and workers of a run."""

    def __init__(self, synchronous: bool) -> None:
        self.synchronous = synchronous
        self.clients: dict[str, Any] = {}
        self.watches: dict[str, Any] = {}
        self.workers: dict[str, Worker] = {}

    async def call(self, function: Callable[..., Any], *arguments: object, **named: object) -> Any:
        """Calls a method of the library."""
        if self.synchronous:
            return await asyncio.to_thread(function, *arguments, **named)
        result = function(*arguments, **named)
        return await result if inspect.isawaitable(result) else result

    def callback(self, function: Callable[..., Coroutine[Any, Any, object]]) -> Callable[..., object]:
        """A function that the library can call."""
        if not self.synchronous:
            return function
        loop = asyncio.get_running_loop()
        return lambda *arguments: asyncio.run_coroutine_threadsafe(function(*arguments), loop).result()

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
            handle = db.table(request["table"]) if "table" in request and op != "edit" else db
            return await getattr(self, f"op_{op}")(handle, request)
        except trivet.Conflict as conflict:
            if op not in CONDITIONAL or conflict.reason != "PRECONDITION_FAILED":
                raise
            return {"applied": False}

    async def op_burst(self, _: Any, request: Request) -> object:
        call = request["call"]
        numbered = ({**call, "key": call["key"].replace("#", str(number))} for number in range(request["count"]))
        outcomes = await asyncio.gather(*map(self.execute, numbered), return_exceptions=True)
        reasons = [reason_of(outcome) for outcome in outcomes if isinstance(outcome, BaseException)]
        return {"ok": len(outcomes) - len(reasons), "errors": sorted(set(reasons))}

    async def op_abandon(self, _: Any, request: Request) -> None:
        call = asyncio.create_task(self.execute(request["call"]))
        await asyncio.sleep(request["after_ms"] / 1000)
        call.cancel()
        await asyncio.gather(call, return_exceptions=True)

    async def op_create_table(self, db: Any, request: Request) -> object:
        with Warnings() as warnings:
            await self.call(db.create_table, **options(request, "name", "partitioning", "default_ttl_ms", "exist_ok"))
        return {"warnings": warnings}

    async def op_create_view(self, db: Any, request: Request) -> object:
        with Warnings() as warnings:
            await self.call(db.create_view, request["definition"], **options(request, "exist_ok"))
        return {"warnings": warnings}

    async def op_get(self, table: Any, request: Request) -> object:
        named = options(request, "key", "max_age_ms")
        return found_row_of(await self.call(with_fallbacks(table, request).get, **named))

    async def op_get_many(self, table: Any, request: Request) -> object:
        keys, named = map(decoded, request["keys"]), options(request, "max_age_ms")
        return [found_row_of(row) for row in await self.call(with_fallbacks(table, request).get_many, keys, **named)]

    async def op_exact(self, table: Any, request: Request) -> object:
        return str((await self.call(table.get, decoded(request["key"]))).exact_json[request["field"]])

    async def op_update(self, table: Any, request: Request) -> object:
        named = {**options(request, "key", "ttl_ms"), "default": request.get("default")}
        row = await self.call(table.update, change=lambda old: {**old, **request["set"]}, **named)
        return {"expires": row.expires is not None}

    async def op_edit(self, db: Any, request: Request) -> None:
        place = options(request, "table", "key")

        async def edit(transaction: Any) -> None:
            row = await self.call(transaction.get, **place)
            document = row.json
            document.update(request["set"])
            transaction.put(**place, value=document)

        await self.call(db.transact, self.callback(edit))

    async def op_put(self, table: Any, request: Request) -> object:
        named = options(request, "key", "value", "ttl_ms", "if_version", "if_absent")
        if request.get("forever"):
            named["ttl"] = math.inf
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
        queue, named = db.queue(request["queue"]), options(request, "key", "body", "delay_ms")
        await self.call(queue.replace if request.get("replace") else queue.put, **named)

    async def op_queue_put_many(self, db: Any, request: Request) -> object:
        jobs = [trivet.NewJob(**options(job, "key", "body")) for job in request["jobs"]]
        return await self.call(db.queue(request["queue"]).put_many, jobs)

    async def op_queue_cancel(self, db: Any, request: Request) -> None:
        await self.call(db.queue(request["queue"]).cancel, request["key"])

    async def op_queue_get(self, db: Any, request: Request) -> object:
        job = await self.call(db.queue(request["queue"]).get, request["key"])
        return job and {"state": job.state, "body": encoded(job.body), "attempts": job.attempts}

    async def op_queue_counts(self, db: Any, request: Request) -> object:
        return {"ready": (await self.call(db.queue(request["queue"]).counts)).ready}

    async def op_worker_start(self, db: Any, request: Request) -> None:
        self.workers[request["name"]] = worker = Worker()
        handler = worker.handle_in_thread if self.synchronous else worker.handle_in_task
        named = {**options(request, "lease_ms"), "retry_after": 0.01, "stop": worker.stop}
        worker.running = asyncio.create_task(self.call(db.queue(request["queue"]).work, handler, **named))

    async def op_worker_events(self, _: Any, request: Request) -> object:
        return self.workers[request["name"]].events

    async def op_worker_stop(self, _: Any, request: Request) -> None:
        worker = self.workers[request["name"]]
        worker.stop.set()
        await worker.running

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

    async def op_is_on(self, db: Any, request: Request) -> object:
        return await self.call(db.is_on, **options(request, "name", "default"))

    async def op_get_or_load(self, table: Any, request: Request) -> object:
        script, loads = request["loader"], 0
        named = options(request, "key", "ttl_ms", "absent_ttl_ms", "stale_if_error_ms", "load_timeout_ms", "spread")
        table = table.at(**options(request, "max_age_ms"))

        async def load() -> object:
            nonlocal loads
            loads += 1
            if script.get("own_key"):
                try:
                    return (await self.call(table.get_or_load, loader=lambda: "inner", **named)).value
                except RuntimeError:
                    return "refused"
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

        with Warnings() as warnings:
            results = await asyncio.gather(*(caller() for _ in range(request.get("callers", 1))))
        return {"loads": loads, "results": results, "warnings": warnings}


async def serve(driver: Driver, read_line: Callable[[], bytes]) -> None:
    """Answers the requests until the input ends."""
    asyncio.get_running_loop().set_default_executor(ThreadPoolExecutor(THREADS))
    while line := await asyncio.to_thread(read_line):
        try:
            answer = {"ok": await driver.execute(json.loads(line))}
        except Exception as error:  # noqa: BLE001 (the runner judges it)
            answer = {"error": reason_of(error), "message": repr(error)}
        print(json.dumps(answer), flush=True)
    for client in driver.clients.values():
        await driver.call(client.close)


def main(synchronous: bool, read_line: Callable[[], bytes] = sys.stdin.buffer.readline) -> None:
    """Runs a driver."""
    asyncio.run(serve(Driver(synchronous), read_line))
