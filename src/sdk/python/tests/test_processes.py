"""Forked processes, several event loops, gevent, frozen clocks, and the end of a program. Each test runs a program of its own."""

import subprocess
import sys

import pytest

START = """
import asyncio, grpc, multiprocessing, os, sys, threading, trivet
endpoint, name = sys.argv[1:]
"""

FORK = """
db = trivet.connect(endpoint, timeout=30)
table = db.create_table(name)
stop, own = threading.Event(), [table.increment("n")]
# Older releases of gRPC can crash if a process forks while it uses a connection.
if tuple(map(int, grpc.__version__.split(".")[:2])) < (1, 86):
    stop.set()
else:
    assert db.is_on("unknown")

def count_in_the_parent():
    while not stop.is_set():
        own.append(table.increment("n"))

def count():
    assert db.is_on("unknown")
    for _ in range(25):
        table.increment("n")

busy = threading.Thread(target=count_in_the_parent)
busy.start()
workers = [multiprocessing.get_context("fork").Process(target=count, daemon=True) for _ in range(8)]
for worker in workers:
    worker.start()
for worker in workers:
    worker.join(60)
stop.set()
busy.join()
assert [worker.exitcode for worker in workers] == [0] * 8
assert table.get("n").json == 200 + len(own), table.get("n")
"""

FORK_ASYNCIO = """
db = trivet.aio.connect(endpoint, timeout=30)
asyncio.run(db.create_table(name))

async def count():
    await asyncio.gather(*(db.table(name).increment("n") for _ in range(25)))

asyncio.run(count())
fork = multiprocessing.get_context("fork")
workers = [fork.Process(target=lambda: asyncio.run(count()), daemon=True) for _ in range(8)]
for worker in workers:
    worker.start()
for worker in workers:
    worker.join(60)
assert [worker.exitcode for worker in workers] == [0] * 8
assert asyncio.run(db.table(name).get("n")).json == 225
"""

NEVER_CLOSED = """
db = trivet.connect(endpoint, timeout=30)
watch = db.create_table(name).watch()
assert db.is_on("unknown")

async def main():
    db = trivet.aio.connect(endpoint, timeout=30)
    assert await db.is_on("unknown") and await db.table(name).get("k") is None

asyncio.run(main())
"""

DROPPED = """
import gc, time
trivet.connect(endpoint, timeout=30).create_table(name)
for _ in range(10):
    assert trivet.connect(endpoint, timeout=30).is_on("unknown")
gc.collect()
while any(thread.name == "trivet" for thread in threading.enumerate()):
    time.sleep(0.01)
"""


FROZEN_TIME = """
import freezegun, socket
silent = socket.create_server(("127.0.0.1", 0))
for day in ("2001-01-01", "2101-01-01"):
    with freezegun.freeze_time(day, real_asyncio=True):
        table = trivet.connect(endpoint, timeout=30).create_table(name, exist_ok=True)
        table.put("k", day)
        assert table.get("k").text == day
        assert asyncio.run(trivet.aio.connect(endpoint, timeout=30).queue(name).put(day))
        try:
            trivet.connect(f"127.0.0.1:{silent.getsockname()[1]}", timeout=0.2).table(name).get("k")
        except trivet.Unavailable:
            continue
        raise AssertionError
"""

PATCH = """
import gevent.monkey
gevent.monkey.patch_all()
"""

# As gunicorn with --preload: the parent uses a client, and only its child patches.
PRELOAD = """
trivet.connect(endpoint, timeout=30).tables()
if child := os.fork():
    sys.exit(os.waitstatus_to_exitcode(os.waitpid(child, 0)[1]))
"""

GREENLETS = """
import subprocess
clients = [trivet.connect(endpoint, timeout=30) for _ in range(12)]
assert all(db.is_on("unknown") for db in clients)
table, jobs, stop = clients[0].create_table(name), clients[0].queue(name), threading.Event()
worker = gevent.spawn(jobs.work, lambda job: table.increment("jobs") == 3 and stop.set(), concurrency=2, stop=stop)

gevent.joinall([gevent.spawn(table.increment, "n") for _ in range(300)], raise_error=True)
with table.watch(prefix="none") as watch, gevent.Timeout(0.05, False):
    watch.next()
if tuple(map(int, grpc.__version__.split(".")[:2])) >= (1, 86):
    subprocess.run(["true"], check=True)
assert jobs.put_many(map(trivet.NewJob, "abc")) == [True] * 3
worker.get()
assert table.get("n").json == 300
"""

# As gunicorn's hook post_fork: the process uses a client before it patches.
EARLY_CALL = """
db = trivet.connect(endpoint, timeout=30)
table = db.create_table(name)
"""

POOL_AND_TIMEOUT = """
assert db.is_on("unknown")
starts = [gevent.spawn, gevent.get_hub().threadpool.spawn] * 20
assert sorted(call.get() for call in [start(table.increment, "n") for start in starts]) == list(range(1, 41))

def handle(job):
    if job.attempts == 1:
        with gevent.Timeout(0.01):
            gevent.sleep(60)

import logging
logging.disable()
db.queue(name).put("slow")
db.queue(name).work(handle, until_empty=True, retry_after=0.01)
assert db.queue(name).get("slow").attempts == 2
"""

FIRST_CALL_IN_POOL = """
db = trivet.connect(endpoint, timeout=30)

def in_pool():
    assert db.is_on("unknown")
    table = db.create_table(name)
    with table.watch() as watch:
        table.put("k", "v")
        assert next(iter(watch)).value == b"v"
    try:
        db.queue(name).work(print, until_empty=True)
    except RuntimeError as error:
        return str(error)

assert "gevent.spawn" in gevent.get_hub().threadpool.apply(in_pool)
db.queue(name).put("job")
db.queue(name).work(print, until_empty=True)
"""


def run(program, endpoint, name):
    command = [sys.executable, "-c", program, endpoint, name]
    ended = subprocess.run(command, capture_output=True, text=True, timeout=90, check=False)
    assert ended.returncode == 0 and "Traceback" not in ended.stderr, ended.stderr


@pytest.mark.parametrize("program", ["FORK", "FORK_ASYNCIO", "NEVER_CLOSED", "DROPPED", "FROZEN_TIME"])
def test_program(program, endpoint, name):
    run(START + globals()[program], endpoint, name)


@pytest.mark.parametrize("start", [PATCH + START, START + PRELOAD + PATCH], ids=["patched first", "preloaded"])
def test_program_under_gevent(start, endpoint, name):
    run(start + GREENLETS, endpoint, name)


def test_gevent_with_the_first_call_in_a_native_thread(endpoint, name):
    run(PATCH + START + FIRST_CALL_IN_POOL, endpoint, name)


def test_gevent_with_a_late_patch_native_threads_and_timeouts(endpoint, name):
    run(START + EARLY_CALL + PATCH + POOL_AND_TIMEOUT, endpoint, name)
