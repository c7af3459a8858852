"""Forked processes, several event loops, and the end of a program. Each test runs a program of its own."""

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


@pytest.mark.parametrize("program", ["FORK", "FORK_ASYNCIO", "NEVER_CLOSED", "DROPPED"])
def test_program(program, endpoint, name):
    command = [sys.executable, "-c", START + globals()[program], endpoint, name]
    ended = subprocess.run(command, capture_output=True, text=True, timeout=90, check=False)
    assert ended.returncode == 0 and "Traceback" not in ended.stderr, ended.stderr
