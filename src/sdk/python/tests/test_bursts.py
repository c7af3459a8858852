"""More calls than a client sends at a time."""

import asyncio
import random

from conftest import TIMEOUT

import trivet
from trivet._core.clock import monotonic
from trivet._core.options import CLASSES
from trivet.aio._core import SERVICE_CALLS_MAX
from trivet.aio._window import Window


def test_only_the_sent_calls_of_a_burst_are_undetermined(proxy, name):
    async def main():
        async with trivet.aio.connect(proxy.endpoint, timeout=TIMEOUT) as db:
            assert all(await asyncio.gather(*(db.queue(name).put(f"early-{n}") for n in range(200))))
            proxy.mode = "freeze"
            puts = (db.within(0.9).queue(name).put(f"<{n}>") for n in range(200))
            return await asyncio.gather(*puts, return_exceptions=True)

    errors = asyncio.run(main())
    unsent = [n for n, error in enumerate(errors) if isinstance(error, trivet.Unavailable)]
    assert len(unsent) >= 200 - SERVICE_CALLS_MAX and not any(b"<%d>" % n in proxy.requests for n in unsent)


def test_the_window_follows_a_model():
    async def main(seeded):
        window, free, waiting = Window(3), 3, {}
        for number in range(300):
            step, admitted = seeded.choice(["enter", "enter", "leave", "cancel", "cancel when admitted"]), None
            if step == "enter":
                rank = seeded.randrange(len(CLASSES))
                waiting[-rank, number] = asyncio.create_task(window.enter(CLASSES[rank], monotonic(), 1e12))
            elif step == "cancel" and waiting:
                waiting.pop(seeded.choice(list(waiting))).cancel()
            elif free < 3:
                window.leave()
                free += 1
                if step == "cancel when admitted" and waiting:
                    waiting.pop(min(waiting)).cancel()
            if free and waiting:
                admitted, free = waiting.pop(min(waiting)), free - 1

            for _ in range(3):
                await asyncio.sleep(0)
            assert (admitted is None or admitted.result()) and not any(task.done() for task in waiting.values())

    for seed in range(20):
        asyncio.run(main(random.Random(seed)))
