"""The results of calls. Durations are seconds, and times are `datetime` objects in UTC."""

from dataclasses import dataclass
from datetime import datetime
from decimal import Decimal
from typing import Any, Generic, Literal, TypeVar

from trivet._core import documents

T = TypeVar("T")

OrderStatus = Literal["awaiting_payment", "paid", "shipped", "completed", "cancelled", "refunding", "refunded"]


@dataclass(frozen=True, slots=True)
class Row:
    """A key with its value."""

    key: bytes
    value: bytes
    version: int
    """The version of the write that set the value. 0 for a default value, and for a write that is not committed."""
    expires: datetime | None = None
    age: float | None = None
    """The answer contains every write that was acknowledged at least this long ago. `None`: there is no proof."""
    degraded: bool = False
    """The answer is older than requested, or a default value. Do not cache it."""
    source_age: float | None = None
    """The answer contains every change that the sources of links had committed this long ago. `None`: no proof."""

    @property
    def text(self) -> str:
        """The value, decoded from UTF-8."""
        return self.value.decode()

    @property
    def json(self) -> Any:
        """The value, parsed as JSON. Each use parses it again."""
        return documents.parse(self.value)

    @property
    def exact_json(self) -> Any:
        """Like `json`, with a `Decimal` in place of each `float`."""
        return documents.parse_decimals(self.value)


@dataclass(frozen=True, slots=True)
class ViewRow(Row):
    """A row of a view, with its key decoded."""

    order_by: Any = None
    """The row's `order_by` fields, as a dictionary."""
    source: int = 0
    """The index of the row's source in the definition."""
    source_key: bytes = b""
    element: int | None = None
    """The index of the row's element in the list of `for_each`."""


class _OptionalValue:
    __slots__ = ()
    value: bytes | None

    @property
    def text(self) -> str | None:
        """The value, decoded from UTF-8. `None` without a value."""
        return None if self.value is None else self.value.decode()

    @property
    def json(self) -> Any:
        """The value, parsed as JSON. `None` without a value."""
        return None if self.value is None else documents.parse(self.value)

    @property
    def exact_json(self) -> Any:
        """Like `json`, with a `Decimal` in place of each `float`."""
        return None if self.value is None else documents.parse_decimals(self.value)


@dataclass(frozen=True, slots=True)
class Version(_OptionalValue):
    """An entry in the history of a key."""

    key: bytes
    value: bytes | None
    """`None` for a deletion."""
    version: int
    expires: datetime | None


@dataclass(frozen=True, slots=True)
class Change(Version):
    """A new version of a key."""

    previous: Row | None
    """The row that the change replaced, if the watch asks for it."""
    cursor: str
    """A watch from this cursor misses no later change. It can repeat changes that arrived in one page with this one."""


@dataclass(frozen=True, slots=True)
class ChangePage:
    """Changes that have arrived together. There may be none."""

    changes: list[Change]
    cursor: str
    """A watch from this cursor continues after this page, without gaps and repeats."""
    age: float | None
    """Every change that was acknowledged at least this long ago has been returned."""
    complete_until: int
    """Every change up to this version has been returned. 0: not known yet."""


@dataclass(frozen=True, slots=True)
class Loaded(_OptionalValue):
    """The result of `get_or_load`."""

    value: bytes | None
    """`None` if the loader has found nothing."""
    source: Literal["cache", "loader", "stale"]


@dataclass(frozen=True, slots=True)
class Page(Generic[T]):
    """A part of a list."""

    items: list[T]
    cursor: str | None
    """Continues the list after these items. `None` at the end."""


@dataclass(frozen=True, slots=True)
class Written:
    """The result of a batch."""

    version: int
    sums: list[int]
    """The result of each increment, in their order."""


@dataclass(frozen=True, slots=True)
class TableInfo:
    """The settings of a table or view."""

    name: str
    id: int
    partitioning: Literal["hash", "range"]
    shards: int
    replication: int
    history: float
    default_ttl: float | None
    is_view: bool


@dataclass(frozen=True, slots=True)
class ViewInfo:
    """The definition and the state of a view."""

    name: str
    state: str
    """`building`, `ready`, `rebuilding` or `paused`."""
    definition: Any
    sources: list[str]


@dataclass(frozen=True, slots=True)
class Job:
    """A job of a queue."""

    key: str
    body: bytes
    state: str
    """`waiting`, `leased`, `dead`, `done` or `cancelled`."""
    due: datetime
    """When a waiting job is due, when a lease ends, or when any other job got its state."""
    attempts: int
    attempts_max: int
    error: str
    """Why the latest failed attempt failed."""
    token: int
    """The fencing token. Each delivery has a greater one."""
    priority: int = 0

    @property
    def text(self) -> str:
        """The body, decoded from UTF-8."""
        return self.body.decode()

    @property
    def json(self) -> Any:
        """The body, parsed as JSON."""
        return documents.parse(self.body)

    @property
    def exact_json(self) -> Any:
        """Like `json`, with a `Decimal` in place of each `float`."""
        return documents.parse_decimals(self.body)


@dataclass(frozen=True, slots=True)
class QueueCounts:
    """The number of jobs in each state."""

    ready: int
    leased: int
    delayed: int
    dead: int
    oldest: float
    """How long the oldest ready job has been due."""
    partial: bool
    """The count has stopped at its limit."""


@dataclass(frozen=True, slots=True)
class QueueInfo:
    """A queue in the list of all queues."""

    name: str
    counts: QueueCounts | None
    """`None` if the node could not count the jobs."""
    error: str
    """Why the counts are missing."""


@dataclass(frozen=True, slots=True)
class Decision:
    """The answer of `check`. It is true if the action is allowed."""

    allowed: bool
    remaining: int | None
    """How many more calls the tightest limit allows now. `None` without a limit."""
    retry_after: float | None
    """When to ask again after a refusal. `None` if waiting does not help."""
    rule: str | None
    """The rule that refuses the action, or else the one with the tightest limit."""
    limit: str | None
    """The limit of this rule, such as `5/min per user`."""
    known: bool
    """Whether any rule names the action. False often means a mistyped name."""

    def __bool__(self) -> bool:
        return self.allowed


@dataclass(frozen=True, slots=True)
class Lease:
    """A named lock with its holder."""

    name: str
    holder: str
    token: int
    """The fencing token. Each holder has a greater one."""
    expires: datetime


@dataclass(frozen=True, slots=True)
class Item:
    """One product of an order."""

    product: str
    quantity: int = 1
    price: Decimal | str | int | None = None
    """The price of one piece. Orders from the cluster have a `Decimal`."""


@dataclass(frozen=True, slots=True)
class Step:
    """A change of an order's status."""

    previous: str | None
    status: str
    at: datetime
    who: str
    note: str


@dataclass(frozen=True, slots=True)
class Order:
    """An order."""

    id: str
    key: str
    """The business key."""
    user: str
    status: str
    """One of `OrderStatus`."""
    amount: Decimal
    items: list[Item]
    fields: dict[str, Any]
    created: datetime
    updated: datetime
    trace: list[Step]
    """All steps, oldest first. Empty in lists."""
    version: int
    """In lists: the version of the view's row, which `transition` does not accept."""
    duplicate: bool = False
    """Another request had already submitted the order with this business key."""
    archived: bool = False


@dataclass(frozen=True, slots=True)
class UserStats:
    """The totals of a user's orders that are neither cancelled nor refunded."""

    orders: int
    spent: Decimal
    first: datetime | None
    last: datetime | None


@dataclass(frozen=True, slots=True)
class Product:
    """The parts of a product, each parsed from JSON. A missing part is `None`."""

    id: str
    base: Any
    spec: Any
    price: Any
    version: int
