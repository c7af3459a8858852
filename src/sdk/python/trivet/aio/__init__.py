"""The client for asyncio. Exceptions and results are those of `trivet`.

    db = trivet.aio.connect("10.0.0.1:7401,10.0.0.2:7401")
    await db.table("carts").put("42", {"items": 3})

The modules of this package are also the source of the synchronous client: the build removes `async` and `await`. So
they use only `trivet._io.aio` for I/O and waiting, and their shared state must be safe for threads.
"""

from trivet.aio._batch import Batch, TableBatch, Transaction
from trivet.aio._client import Client, connect
from trivet.aio._leases import HeldLease, Leases
from trivet.aio._orders import Orders
from trivet.aio._pages import Pages
from trivet.aio._queue import Queue
from trivet.aio._table import Table
from trivet.aio._watch import Watch

__all__ = [
    "Batch",
    "Client",
    "HeldLease",
    "Leases",
    "Orders",
    "Pages",
    "Queue",
    "Table",
    "TableBatch",
    "Transaction",
    "Watch",
    "connect",
]
