"""The gRPC methods that the client calls, and whether it may repeat them."""

from dataclasses import dataclass, replace
from typing import Generic, Literal, TypeVar

from google.protobuf.message import Message
from google.protobuf.wrappers_pb2 import Int32Value

from trivet._proto import admin, kv, orders, queue

R = TypeVar("R", bound=Message)


@dataclass(frozen=True, eq=False)
class Method(Generic[R]):
    """A unary method."""

    path: str
    response: type[R]
    effect: Literal["none", "repeatable", "once"] = "none"
    """`repeatable`: a repeat has no second effect. `once`: the client repeats only attempts that had no effect."""
    pipelined: tuple[str, str] | None = None
    """The method's fields in `Call` and `Answer`."""
    attempt: float = 1.0
    """Timeout of the first attempts. A healthy node responds much faster."""
    urgent: bool = False
    """The call never waits behind a burst of other calls, because a lease or a switch depends on it."""
    critical: bool = False
    """The default class of the call is `critical`."""
    needs: tuple[int, str] | None = None
    """A feature level, and the part of the request that a node may ignore below it."""

    def needing(self, level: int, feature: str) -> "Method[R]":
        """The same method, which the client refuses below a feature level. `feature` is a plural."""
        return replace(self, needs=(level, feature))


# The fields of a method that travels as a `ServiceCall`, and the feature level from which nodes take that.
SERVICE = ("service", "service")
SERVICE_LEVEL = 6
# The feature level from which all nodes know returns, rejections, times of changes, and what an erasure keeps.
BOOKS_LEVEL = 6

_V1, _ORDERS = "/trivet.v1.", "/trivet.orders.v1.Orders/"
_QUEUE, _LEASES = "/trivet.queue.v1.Queue/", "/trivet.queue.v1.Leases/"
# For methods that make several calls themselves, or whose lost answer leaves jobs leased.
_SLOW = 3.0
# For methods that scan tables.
_SCANNING = 10.0
# Least timeout of a change of tables and views, which waits for elections.
DEFINE_TIMEOUT = 30.0

# `Int32Value` has the encoding of `HealthCheckResponse`, which saves a dependency.
HEALTH = Method("/grpc.health.v1.Health/Check", Int32Value)
TOPOLOGY = Method(_V1 + "Cluster/Topology", admin.TopologyResponse)
LIST_RULES = Method(_V1 + "Rule/List", kv.RuleSet, urgent=True)
# A repeat after a lost answer may count twice, which never allows too much.
CHECK = Method(_V1 + "Rule/Check", admin.CheckResponse, attempt=_SLOW)
PIPELINE = _V1 + "Kv/Pipeline"

GET = Method(_V1 + "Kv/Get", kv.GetResponse, pipelined=("get", "get"))
BATCH_GET = Method(_V1 + "Kv/BatchGet", kv.BatchGetResponse, pipelined=("batch_get", "batch_get"))
SCAN = Method(_V1 + "Kv/ScanPage", kv.ScanResponse, pipelined=("scan_page", "scan_page"))
LOOKUP = Method(_V1 + "Kv/Lookup", kv.LookupResponse, pipelined=("lookup", "lookup"))
FILTERED_SCAN = Method(_V1 + "Kv/FilteredScan", kv.ScanResponse, pipelined=("filtered_scan", "scan_page"))
FILTERED_LOOKUP = Method(_V1 + "Kv/FilteredLookup", kv.LookupResponse, pipelined=("filtered_lookup", "lookup"))
HISTORY = Method(_V1 + "Kv/History", kv.ScanResponse, pipelined=("history", "scan_page"))
CHANGES = Method(_V1 + "Kv/ChangesPage", kv.ChangesResponse)
SNAPSHOT = Method(_V1 + "Kv/Snapshot", kv.SnapshotResponse, attempt=_SLOW)
BATCH = Method(_V1 + "Kv/Batch", kv.WriteResponse, "repeatable", ("write", "write"))
TRANSACT = Method(_V1 + "Kv/Transact", kv.WriteResponse, "repeatable", ("transact", "write"))
VALIDATE = Method(_V1 + "Kv/Transact", kv.WriteResponse, pipelined=("transact", "write"))

CREATE_TABLE = Method(_V1 + "Table/Create", admin.TableInfo, "once")
DROP_TABLE = Method(_V1 + "Table/Drop", admin.DropTableResponse, "once")
ALTER_TABLE = Method(_V1 + "Table/Alter", admin.TableInfo, "once")
TRUNCATE_TABLE = Method(_V1 + "Table/Truncate", admin.TableInfo, "once")
DESCRIBE_TABLE = Method(_V1 + "Table/Describe", admin.TableInfo, attempt=_SLOW)
LIST_TABLES = Method(_V1 + "Table/List", admin.ListTablesResponse, attempt=_SLOW)
CREATE_VIEW = Method(_V1 + "View/Create", admin.ViewInfo, "once")
LIST_VIEWS = Method(_V1 + "View/List", admin.ListViewsResponse, attempt=10.0)
DESCRIBE_VIEW = Method(_V1 + "View/Describe", admin.ViewInfo, attempt=10.0)

SET_UP_ORDERS = Method(_ORDERS + "SetUp", orders.SetUpResponse, "repeatable", attempt=DEFINE_TIMEOUT)
CREATE_ORDER = Method(_ORDERS + "CreateOrder", orders.CreateOrderResponse, "repeatable", SERVICE, critical=True)
CHECKOUT = Method(_ORDERS + "Checkout", orders.CheckoutResponse, "repeatable", SERVICE, critical=True)
TRANSITION = Method(_ORDERS + "Transition", orders.TransitionResponse, "repeatable", SERVICE, critical=True)
UPDATE_ORDER = Method(_ORDERS + "UpdateOrder", orders.UpdateOrderResponse, "repeatable", SERVICE, critical=True)
GET_STEPS = Method(_ORDERS + "GetSteps", orders.StepsResponse)
SET_STEPS = Method(_ORDERS + "SetSteps", orders.StepsResponse, "repeatable")
GET_ORDER = Method(_ORDERS + "GetOrder", orders.GetOrderResponse, pipelined=SERVICE)
LIST_USER_ORDERS = Method(_ORDERS + "ListUserOrders", orders.ListUserOrdersResponse, pipelined=SERVICE)
LIST_ORDERS = Method(_ORDERS + "ListOrders", orders.ListOrdersResponse, attempt=_SCANNING)
COUNT_ORDERS = Method(_ORDERS + "CountOrders", orders.CountOrdersResponse, attempt=_SCANNING)
EXPORT_ORDERS = Method(_ORDERS + "ExportOrders", orders.ExportOrdersResponse, attempt=_SCANNING)
ERASE_USER = Method(_ORDERS + "EraseUser", orders.EraseUserResponse, "repeatable", attempt=_SCANNING)
PLAN_ERASURE = Method(_ORDERS + "EraseUser", orders.EraseUserResponse, attempt=_SCANNING)
USER_STATS = Method(_ORDERS + "UserStats", orders.UserStatsResponse, pipelined=SERVICE)
GET_PRODUCT = Method(_ORDERS + "GetProduct", orders.GetProductResponse)

PUT_JOB = Method(_QUEUE + "Put", queue.PutResponse, "repeatable")
REPLACE_JOB = Method(_QUEUE + "Replace", queue.Job, "once")
TRANSACT_WITH_JOBS = Method(_QUEUE + "PutInTransaction", kv.WriteResponse, "repeatable")
TAKE = Method(_QUEUE + "Take", queue.TakeResponse, attempt=_SLOW)
ACK = Method(_QUEUE + "Ack", queue.Job, "repeatable", urgent=True)
FAIL = Method(_QUEUE + "Fail", queue.Job, "repeatable", urgent=True)
RENEW_JOB = Method(_QUEUE + "Renew", queue.Job, "repeatable", urgent=True)
GET_JOB = Method(_QUEUE + "Get", queue.Job)
CANCEL = Method(_QUEUE + "Cancel", queue.Job, "repeatable")
REVIVE = Method(_QUEUE + "Revive", queue.Job, "repeatable")
RESCHEDULE = Method(_QUEUE + "Reschedule", queue.Job, "repeatable")
RECEIVE = _QUEUE + "Receive"
LIST_QUEUES = Method(_QUEUE + "List", queue.ListResponse, attempt=_SLOW)
COUNT_JOBS = Method(_QUEUE + "Count", queue.CountResponse, attempt=_SLOW)
LIST_DEAD = Method(_QUEUE + "ListDead", queue.ListDeadResponse, attempt=_SLOW)

ACQUIRE = Method(_LEASES + "Acquire", queue.AcquireResponse, "repeatable")
RENEW_LEASE = Method(_LEASES + "Renew", queue.Lease, "repeatable", urgent=True)
RELEASE = Method(_LEASES + "Release", queue.ReleaseResponse, "repeatable", urgent=True)
