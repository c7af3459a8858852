"""Compares the gets per second of this library with those of docs/python/reflect.py.

    pip install . -r ../../../docs/python/requirements.txt
    trivet dev -- python -P benchmark.py [--seconds 10] [--callers 64]

All clients read random keys of the table `python_benchmark` linearizably. reflect.py blocks, so its callers are
threads; its rate is the better one of one thread and of all.
"""

import argparse
import asyncio
import os
import random
import runpy
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import trivet

TABLE = "python_benchmark"
KEYS = [b"key-%d" % number for number in range(1_000)]
REFLECT = Path(__file__).resolve().parents[3] / "docs/python/reflect.py"


def with_threads(get: Callable[[bytes], object], callers: int, seconds: float) -> float:
    """The gets per second of blocking callers."""
    get(KEYS[0])
    begun = time.monotonic()

    def caller(_: int) -> int:
        gets = 0
        while time.monotonic() < begun + seconds:
            get(random.choice(KEYS))
            gets += 1
        return gets

    with ThreadPoolExecutor(callers) as pool:
        return sum(pool.map(caller, range(callers))) / (time.monotonic() - begun)


async def with_tasks(callers: int, seconds: float) -> float:
    """The gets per second of asyncio tasks."""
    async with trivet.aio.connect() as db:
        table = db.table(TABLE)
        await table.get(KEYS[0])
        begun = time.monotonic()

        async def caller() -> int:
            gets = 0
            while time.monotonic() < begun + seconds:
                gets += await table.get(random.choice(KEYS)) is not None
            return gets

        return sum(await asyncio.gather(*(caller() for _ in range(callers)))) / (time.monotonic() - begun)


async def fill() -> None:
    """Writes the keys."""
    async with trivet.aio.connect() as db:
        table = await db.create_table(TABLE, exist_ok=True)
        await asyncio.gather(*(table.put(key, bytes(100)) for key in KEYS))


def main() -> None:
    """Prints the rates."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--seconds", type=float, default=10, help="duration of each of the six measurements")
    parser.add_argument("--callers", type=int, default=64)
    arguments = parser.parse_args()
    asyncio.run(fill())
    kv = runpy.run_path(str(REFLECT))["Kv"](os.environ["TRIVET_ENDPOINTS"].split(",")[0])
    best = rate = 0.0
    with trivet.connect() as db:
        print("callers  reflect.py  trivet  trivet.aio")
        for callers in (1, arguments.callers):
            plain = with_threads(lambda key: kv.call("Get", table=TABLE, key=key), callers, arguments.seconds)
            blocking = with_threads(db.table(TABLE).get, callers, arguments.seconds)
            best, rate = max(best, plain), asyncio.run(with_tasks(callers, arguments.seconds))
            print(f"{callers:7}  {plain:10.0f}  {blocking:6.0f}  {rate:10.0f}")
    print(f"trivet.aio makes {rate / best:.1f} times as many gets as reflect.py")


if __name__ == "__main__":
    main()
