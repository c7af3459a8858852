"""The client of Trivet, a distributed key-value store. `trivet.aio` has the same API for asyncio.

db = trivet.connect("10.0.0.1:7401,10.0.0.2:7401")
db.table("carts").put("42", {"items": 3})
db.table("carts").get("42")
"""

from trivet import aio
from trivet._sync._batch import Batch, TableBatch, Transaction
from trivet._sync._client import Client, connect
from trivet._sync._leases import HeldLease, Leases
from trivet._sync._orders import Orders
from trivet._sync._pages import Pages
from trivet._sync._queue import Queue
from trivet._sync._table import Table
from trivet._sync._watch import Watch
from trivet.errors import (
    AlreadyExists,
    Conflict,
    Corrupt,
    CursorTrimmed,
    Denied,
    Error,
    Internal,
    Invalid,
    LeaseBusy,
    LeaseLost,
    LowBalance,
    NotFound,
    OutOfBounds,
    OutOfStock,
    Overloaded,
    RateLimited,
    Unauthenticated,
    Unavailable,
    Undetermined,
    Unsupported,
)
from trivet.results import (
    Change,
    ChangePage,
    Decision,
    Item,
    Job,
    Lease,
    Loaded,
    Order,
    OrderStatus,
    Page,
    Product,
    QueueCounts,
    QueueInfo,
    Row,
    Step,
    TableInfo,
    UserStats,
    Version,
    ViewInfo,
    ViewRow,
    Written,
)

__version__ = "0.5.0"

__all__ = [
    "AlreadyExists",
    "Batch",
    "Change",
    "ChangePage",
    "Client",
    "Conflict",
    "Corrupt",
    "CursorTrimmed",
    "Decision",
    "Denied",
    "Error",
    "HeldLease",
    "Internal",
    "Invalid",
    "Item",
    "Job",
    "Lease",
    "LeaseBusy",
    "LeaseLost",
    "Leases",
    "Loaded",
    "LowBalance",
    "NotFound",
    "Order",
    "OrderStatus",
    "Orders",
    "OutOfBounds",
    "OutOfStock",
    "Overloaded",
    "Page",
    "Pages",
    "Product",
    "Queue",
    "QueueCounts",
    "QueueInfo",
    "RateLimited",
    "Row",
    "Step",
    "Table",
    "TableBatch",
    "TableInfo",
    "Transaction",
    "Unauthenticated",
    "Unavailable",
    "Undetermined",
    "Unsupported",
    "UserStats",
    "Version",
    "ViewInfo",
    "ViewRow",
    "Watch",
    "Written",
    "aio",
    "connect",
]
