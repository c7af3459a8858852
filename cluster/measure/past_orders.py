"""Fills a cluster with paid orders of the users of `trivet bench job`, much faster than jobs would."""

import functools
import itertools
import random
import time
import zlib
from collections.abc import Iterator

from . import views
from .order_service import OrderService
from .orders import SHIPPED_VIEWS
from .tables import progress

ID_DIGITS = "0123456789abcdefghjkmnpqrstvwxyz"
FIRST_MS = 1_700_000_000_000
BATCH_ORDERS = 50_000  # the views catch up after each batch, so that they never lag by a whole history


def slot_of(text: str) -> int:
    return zlib.crc32(text.encode()) >> 16


@functools.cache
def endings() -> dict[int, str]:
    """Four digits for each set of bits that they flip in a slot, compared with `0000`. CRC-32 is linear."""
    zeros = slot_of("0000")
    return {slot_of(ending) ^ zeros: ending for ending in map("".join, itertools.product(ID_DIGITS, repeat=4))}


def order_lines(orders: int, users: int) -> Iterator[str]:
    """The rows that the jobs with these numbers would leave in the table of orders.

    They come in the order of their slots. Compactions then have little to merge, and a user's totals change once.
    """
    chance = random.Random(1)
    for slot, first in sorted((slot_of(f"bench-{user}"), user) for user in range(users)):
        user = f"bench-{first}"
        for number in range(first, orders, users):
            stem = f"o-{number:07x}{chance.getrandbits(20):05x}"
            order_id = stem + endings()[slot_of(f"{stem}0000") ^ slot]
            cents = 100 + number * 53 % 9900
            piece = f'"quantity":1,"price":{cents / 100:.2f}'
            at = FIRST_MS + number * 1009
            yield (f'{{"order_id":"{order_id}","business_key":"bench-{number}","user_id":"{user}","status":"paid",'
                   f'"amount":{cents / 50:.2f},"items":[{{"product_id":"p-{number * 17 % 10007}",{piece}}},'
                   f'{{"product_id":"p-{number * 101 % 10007}",{piece}}}],"created_ms":{at},"updated_ms":{at},"trace":['
                   f'{{"from":null,"to":"awaiting_payment","at_ms":{at},"who":"{user}",'
                   f'"request_id":"{chance.getrandbits(128):032x}"}},'
                   f'{{"from":"awaiting_payment","to":"paid","at_ms":{at},"who":"bench",'
                   f'"request_id":"{chance.getrandbits(128):032x}"}}]}}\n')


def load(service: OrderService, orders: int) -> None:
    store = service.store
    lines = order_lines(orders, service.users)
    began = time.monotonic()
    for first in range(0, orders, BATCH_ORDERS):
        store.import_orders(itertools.islice(lines, BATCH_ORDERS))
        views.catch_up(store, views.shard_counts(store, SHIPPED_VIEWS))
        progress(f"loaded {min(orders, first + BATCH_ORDERS):,} of {orders:,} orders in {time.monotonic() - began:.0f} s")
    service.expected.add("job", range(orders))
