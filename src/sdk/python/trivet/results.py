"""The results of calls. Durations are seconds, and times are `datetime` objects in UTC."""

from collections.abc import Callable
from dataclasses import dataclass, field
from datetime import datetime, timedelta
from decimal import Decimal
from typing import Any, Generic, Literal, TypeVar

from trivet._core import documents
from trivet._core.tenure import Tenure

T = TypeVar("T")

OrderStatus = Literal["awaiting_payment", "paid", "shipped", "completed", "cancelled", "refunding", "refunded"]


class _Document:
    """Keeps the parsed forms of a value. They are no fields, so copies and comparisons ignore them."""

    __slots__ = ("_exact_json", "_json")

    def _parsed(self, slot: str, parse: Callable[[bytes], Any], value: bytes | None) -> Any:
        if value is None:
            return None
        if hasattr(self, slot):
            document = getattr(self, slot)
            documents.REREAD.set((document, value))
        else:
            document = parse(value)
            object.__setattr__(self, slot, document)
        return document


@dataclass(frozen=True, slots=True)
class Row(_Document):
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
        """The value, parsed as JSON. Each use gives the same object, with your changes."""
        return self._parsed("_json", documents.parse, self.value)

    @property
    def exact_json(self) -> Any:
        """Like `json`, with a `Decimal` in place of each `float`."""
        return self._parsed("_exact_json", documents.parse_decimals, self.value)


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


class _OptionalValue(_Document):
    __slots__ = ()
    value: bytes | None

    @property
    def text(self) -> str | None:
        """The value, decoded from UTF-8. `None` without a value."""
        return None if self.value is None else self.value.decode()

    @property
    def json(self) -> Any:
        """The value, parsed as JSON. `None` without a value."""
        return self._parsed("_json", documents.parse, self.value)

    @property
    def exact_json(self) -> Any:
        """Like `json`, with a `Decimal` in place of each `float`."""
        return self._parsed("_exact_json", documents.parse_decimals, self.value)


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
    group_delimiter: str | None = None
    read_replicas: int = 0
    owner: str | None = None
    family: tuple[str, ...] = ()


@dataclass(frozen=True, slots=True)
class UnfitDocument:
    """A bad document, which a view cannot use."""

    table: str
    key: bytes
    why: str


@dataclass(frozen=True, slots=True)
class UnfitDocuments:
    """The bad documents of one source with the same reason."""

    table: str
    why: str
    documents: int
    key: bytes
    """The key of one of them."""


@dataclass(frozen=True, slots=True)
class LackingField:
    """A field that a definition names, and that no document of a source has."""

    table: str
    field: str
    nearest: str
    """What was probably meant. Empty without a guess."""


@dataclass(frozen=True, slots=True)
class ViewLag:
    """A source that a view lags behind."""

    table: str
    building: bool
    """The view still applies the content that the source had at its creation."""
    stopped_at: list[UnfitDocument]
    """Some of the bad documents at which the view has stopped."""


@dataclass(frozen=True, slots=True)
class ViewOmissions:
    """The exact numbers of documents that a view cannot use, in whole or in part."""

    documents: int
    """How many documents the view leaves out."""
    values: int
    """How many documents are in the view, although one of their values is unusable and counts as null."""


@dataclass(frozen=True, slots=True)
class ViewDocuments:
    """How the documents of a view's sources match its definition."""

    documents: int
    """The number of examined documents."""
    complete: bool
    """These are all documents."""
    belonging: int
    """How many of them belong to the view."""
    unfit: list[UnfitDocuments]
    """The bad documents, largest group first."""
    unfit_until_rebuilt: int
    """How many of the bad documents a rebuild would accept."""
    lacking: list[LackingField]
    left_out: list[str]
    """The sources of which `where` excludes every document."""
    changed_by_rebuild: int
    """How many other documents a rebuild would add, remove or sort differently."""
    omissions: ViewOmissions | None = None
    """What the whole view leaves out. `None` if the node could not count it, as when a shard is silent."""


@dataclass(frozen=True, slots=True)
class ViewInfo:
    """The definition and the state of a view."""

    name: str
    state: str
    """`building`, `ready`, `rebuilding` or `paused`."""
    definition: Any
    sources: list[str]
    warnings: list[str] = field(default_factory=list)
    """Sentences about all that may be unintended, such as bad documents and unknown fields."""
    lags: list[ViewLag] | None = None
    """The sources that the view lags behind. `None` if the node could not determine them."""
    documents: ViewDocuments | None = None
    """`None` if the node has not examined the documents."""


class _Leased(_Document):
    """Knows how long this process holds a job."""

    __slots__ = ("_held",)

    def _tenure(self) -> Tenure | None:
        return getattr(self, "_held", None)

    def _hold(self, tenure: Tenure) -> None:
        object.__setattr__(self, "_held", tenure)


@dataclass(frozen=True, slots=True)
class Job(_Leased):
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
        return self._parsed("_json", documents.parse, self.body)

    @property
    def exact_json(self) -> Any:
        """Like `json`, with a `Decimal` in place of each `float`."""
        return self._parsed("_exact_json", documents.parse_decimals, self.body)

    @property
    def lost(self) -> bool:
        """Whether the lease of a job from `work` or `take` may have ended, so that the work on it must stop."""
        tenure = self._tenure()
        return tenure is not None and tenure.notice()


@dataclass(frozen=True, slots=True)
class NewJob:
    """A job for `Queue.put_many`. The fields are the arguments of `Queue.put`."""

    key: str
    body: object = b""
    delay: float | timedelta = 0
    attempts: int = 16
    priority: int = 0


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
    fields: dict[str, Any] = field(default_factory=dict, hash=False)
    """Fields of your own, such as a merchant."""
    no_stock: bool = False
    """The item has no stock, such as shipping or a download, so a checkout takes none."""
    returned: int = 0
    """How many of the pieces refunds have named. Ship only the others. A new order ignores it."""


@dataclass(frozen=True, slots=True)
class Step:
    """A change of an order's status."""

    previous: str | None
    status: str
    at: datetime
    who: str
    note: str


@dataclass(frozen=True, slots=True)
class StepRule:
    """A named step of the shop, or a restriction of the ways into a status."""

    after: list[str]
    """The steps and statuses that it can follow. A status stands for its orders without a named step."""
    status: str | None = None
    """The status that the step lies within. `None` in the rule of a status."""
    ends_timeout: bool = False
    """For a step within `awaiting_payment`: the order no longer expires, and keeps its stock."""
    returns_stock: bool = False
    """The order returns the pieces that its checkout has taken, unless it has done so."""


@dataclass(frozen=True, slots=True)
class OrderChange:
    """An update, as the order records it."""

    at: datetime
    who: str
    note: str
    to: str | None
    """The status or named step that the order moved to."""
    refund: Decimal | None
    fields: dict[str, Any]
    """The own fields that were set."""
    user: str | None = None
    """The user that the order moved to."""
    former_user: str | None = None
    """The user that the order had before that move."""
    jobs: list[str] = field(default_factory=list)
    """The jobs that were put, each as `QUEUE` or `QUEUE/NAME`."""
    returns: dict[str, int] = field(default_factory=dict)
    """The pieces that left the order, by product."""
    rejects_refund: bool = False
    """The change has rejected a refund."""
    late_payment: Decimal | None = None
    """The amount of a payment that arrived after the cancellation. `None` for any other change."""


@dataclass(frozen=True, slots=True)
class Refund:
    """One refund of an order, whole or partial, by status or by amount."""

    at: datetime
    who: str
    """Empty if an imported order does not say, like `note` and `request_id`."""
    note: str
    request_id: str
    amount: Decimal
    """It is 0 if only pieces came back."""
    returns: dict[str, int] = field(default_factory=dict, hash=False)
    """The pieces that the refund has named, by product."""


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
    """Refunds by amount lower it. It is 0 for a credit note."""
    items: list[Item]
    fields: dict[str, Any]
    created: datetime
    updated: datetime
    """When the order got its status."""
    trace: list[Step]
    """All steps, oldest first. Empty in `of_user`."""
    version: int
    """In `of_user`: the version of the view's row, which does not work as `if_version`. Use `revision`."""
    duplicate: bool = False
    """Another request had already submitted the order with this business key."""
    archived: bool = False
    credit: Decimal | None = None
    """The amount of a credit note. `None` for any other order."""
    refunded: Decimal = Decimal("0.00")
    """The part of `total_refunded` that was refunded by amount."""
    step: str | None = None
    """The named step within the status."""
    changes: list[OrderChange] = field(default_factory=list)
    """The updates, oldest first. Empty in `of_user`."""
    repeated: bool = field(default=False, compare=False)
    """From a change of the order: an earlier attempt with this request id had already made the change."""
    revision: int = field(default=0, compare=False)
    """Grows with each change, and is the same in every list. Pass it as `if_revision`."""
    currency: str | None = None
    """The currency of all amounts of the order, such as `EUR`."""
    erased: bool = False
    """The user of the order was erased."""
    ordered: Decimal = Decimal("0.00")
    """The amount over which the order was placed. It never changes."""
    received: Decimal = Decimal("0.00")
    """The money that has arrived: 0 until the payment. It is always `total_refunded` plus `kept`."""
    total_refunded: Decimal = Decimal("0.00")
    """The sum of all refunds, by status or by amount."""
    kept: Decimal = Decimal("0.00")
    """The money that the shop has of this order."""
    refunds: list[Refund] = field(default_factory=list)
    """All refunds, oldest first. Empty in `of_user`."""
    changed: datetime | None = field(default=None, compare=False)
    """When the order was last written in any way. `None` in `of_user`, and from a node that is not upgraded yet."""
    late_payment: Decimal | None = None
    """The amount of a payment that arrived after the cancellation, if any."""


@dataclass(frozen=True, slots=True)
class OrderPage:
    """A page of orders. It can be short or even empty without being the last one."""

    orders: list[Order]
    next: str | None
    """The token of the next page. `None` at the end."""
    previous: str | None
    """The token of the page before. `None` at the start."""


@dataclass(frozen=True, slots=True)
class Erasure:
    """What `Orders.erase` has done, or would do."""

    order_ids: list[str]
    """The orders of the user, live or archived."""
    open: int
    """In a dry run: how many of them are open. An erasure fails until they are closed."""
    new_user: str | None
    """The random id that they have in place of the user's. `None` in a dry run."""
    removed_fields: list[str] = field(default_factory=list, compare=False)
    """The sorted paths of the own fields that the orders have lost, or would lose, such as `items.engraving`."""


@dataclass(frozen=True, slots=True)
class CurrencyTotals:
    """The totals of a user's orders in one currency. The fields are those of `UserStats`."""

    orders: int
    spent: Decimal
    credited: Decimal
    net: Decimal
    total_refunded: Decimal | None = field(default=None, compare=False)
    ordered: Decimal | None = field(default=None, compare=False)


@dataclass(frozen=True, slots=True)
class UserStats:
    """The totals of a user's orders that are neither cancelled nor refunded."""

    orders: int
    spent: Decimal
    """Like `credited` and `net`, it covers only the orders in `currency`."""
    first: datetime | None
    last: datetime | None
    credited: Decimal | None = field(default=None, compare=False)
    """The sum of the credit notes. `None` if the view `user_stats` lacks this field."""
    net: Decimal | None = field(default=None, compare=False)
    """`spent` minus `credited`."""
    currency: str | None = None
    """The currency of the newest of these orders."""
    currencies: dict[str | None, CurrencyTotals] = field(default_factory=dict, hash=False)
    """The totals in each currency, with the key `None` for orders without one. Empty if no order names a currency."""
    total_refunded: Decimal | None = field(default=None, compare=False)
    """The sum of all refunds in `currency`, also of the refunded orders. `None` if the cluster does not know it yet."""
    ordered: Decimal | None = field(default=None, compare=False)
    """`spent` plus `total_refunded`: the amounts before all refunds."""


@dataclass(frozen=True, slots=True)
class Product:
    """The parts of a product, each parsed from JSON. A missing part is `None`."""

    id: str
    base: Any
    spec: Any
    price: Any
    version: int
