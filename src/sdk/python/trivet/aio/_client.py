"""The client, and the definitions of tables and views."""

import contextlib
import json
from collections.abc import Awaitable, Callable, Iterable, Mapping
from typing import Literal, TypeVar

from google.protobuf.message import Message

from trivet._core import decode, inputs, methods, options
from trivet._core.clock import monotonic, now_ms
from trivet._core.definitions import check_settings
from trivet._core.documents import to_json
from trivet._core.failures import is_temporary
from trivet._core.inputs import Key, Seconds
from trivet._core.options import File, Origin
from trivet._core.retry import Backoff
from trivet._io.aio import runtime
from trivet._proto import admin, kv, queue
from trivet.aio._batch import Batch, Transaction, transact
from trivet.aio._core import LOG, Cores
from trivet.aio._handle import Handle
from trivet.aio._leases import Leases
from trivet.aio._orders import Orders
from trivet.aio._pages import Pages
from trivet.aio._queue import Queue
from trivet.aio._table import Table
from trivet.errors import AlreadyExists, Error, NotFound, Unavailable, Undetermined
from trivet.results import Decision, QueueInfo, TableInfo, ViewInfo

T = TypeVar("T")

# Attempts to create a table or view that may exist. Concurrent creations can interrupt each other.
CREATIONS_MAX = 3
QUEUES_PER_PAGE = 100


def connect(
    endpoints: str | Iterable[str] | None = None,
    *,
    timeout: Seconds = 5,
    ca: File | None = None,
    cert: File | None = None,
    token: str | None = None,
    server_name: str = "node.trivet",
    near_cache_bytes: int = 0,
    row_json: Literal["shared"] | None = None,
) -> "Client":
    """Returns a client, which connects at its first call.

    `endpoints` are the gRPC ports of the nodes, as in `"10.0.0.1:7401,10.0.0.2:7401"`. Without them, the client uses
    `TRIVET_ENDPOINTS`, `TRIVET_CA`, `TRIVET_CERT` and `TRIVET_TOKEN`. `timeout` limits each call with its retries.

    `ca`, the certificate of the cluster's authority, turns on TLS. `token` or `cert`, a directory that `trivet cert
    client` has written, proves the identity. `server_name` is the name in the certificates of the endpoints.

    `near_cache_bytes` is the memory for recent answers, which serve reads with `max_age`.

    `row_json` and `TRIVET_ROW_JSON` change nothing. A value other than `"shared"` raises `ValueError`.
    """
    origin = Origin(inputs.seconds("timeout", timeout, 0.001, options.TIMEOUT_MAX))
    options.check_row_json(row_json)
    settings = options.settings(endpoints, ca, cert, token, server_name, near_cache_bytes)
    if settings.ca is None and server_name != "node.trivet":
        raise ValueError("server_name needs TLS, or the client would connect without it: also pass ca")
    return Client(Cores(settings), origin)


class Client(Handle):
    """A client of a cluster. One is enough for a program: all threads or tasks, and forked processes, can use it."""

    async def close(self) -> None:
        """Closes the connections of this client and of all its handles. The end of a `with` block does the same."""
        self._cores.close()
        await runtime.sleep(0)

    async def __aenter__(self) -> "Client":  # noqa: PYI034 (Python 3.10 lacks Self)
        return self

    async def __aexit__(self, *exception: object) -> None:
        await self.close()

    def table(self, name: str) -> Table:
        """Returns a handle to a table or view, without a request."""
        return Table(self._cores, self._origin, name)

    def queue(self, name: str) -> Queue:
        """Returns a handle to a queue, without a request."""
        return Queue(self._cores, self._origin, name)

    def queues(self, *, limit: int | None = None, cursor: str | None = None) -> Pages[QueueInfo]:
        """Lists the queues that the caller may read, by name and with their counts."""

        async def fetch(cursor: bytes, limit: int) -> tuple[list[QueueInfo], bytes | None]:
            request = queue.ListRequest(after=cursor.decode() or None, limit=min(limit, QUEUES_PER_PAGE))
            page = await self._cores.current().call(methods.LIST_QUEUES, request, self._origin)
            return [decode.queue_info(found) for found in page.queues], page.next.encode() or None

        return Pages(fetch, limit, cursor)

    @property
    def orders(self) -> Orders:
        """The orders service."""
        return Orders(self._cores, self._origin)

    @property
    def leases(self) -> Leases:
        """The leases."""
        return Leases(self._cores, self._origin)

    def batch(self) -> Batch:
        """Begins a transaction without reads, over any keys of any tables."""
        return Batch(self._cores, self._origin)

    async def transact(self, run: Callable[[Transaction], Awaitable[T]]) -> T:
        """Runs a function as one strictly serializable transaction, and returns its result.

        If another client changes a key that the function has read, it runs again. So it should have no effects except
        through its argument. An exception writes nothing. Raises `Conflict` if the conflicts last until the timeout.
        """
        inputs.function("run", run)
        return await transact(self._cores.current(), self._origin, run)

    async def snapshot(self, *tables: str) -> int:
        """Returns a version at which these tables, by default all, can be read together with `as_of`."""
        request = kv.SnapshotRequest(tables=[inputs.text("the name of a table", table) for table in tables])
        return (await self._cores.current().call(methods.SNAPSHOT, request, self._origin)).version

    async def switch(self, name: str) -> bool | None:
        """Whether a switch is on for the handle's user. `None` if there is no such rule, or no node was ever reached.

        Only the first call waits for the cluster. From then on, a node sends each change.
        """
        inputs.text("the name of the switch", name)
        switches = await self._cores.current().switches(self._origin.timeout)
        return switches.state(name, self._origin.user, now_ms())

    async def is_on(self, name: str, default: bool = True) -> bool:
        """Like `switch`. The default applies if there is no such rule, or no node was ever reached."""
        state = await self.switch(name)
        return default if state is None else state

    async def check(
        self,
        action: str,
        *,
        user: str | None = None,
        key: str | None = None,
        address: str | None = None,
        cost: int = 1,
        dry_run: bool = False,
    ) -> Decision:
        """Asks the rules whether a user, by default the handle's, may do an action now, and counts it as `cost` calls.

        `key` and `address` are for limits per key and per address. A refusal is a false result, not an exception.
        """
        request = admin.CheckRequest(
            action=inputs.text("the action", action),
            user=None if user is None else inputs.text("the user", user),
            key=None if key is None else inputs.text("the key", key),
            address=None if address is None else inputs.text("the address", address),
            cost=inputs.integer("cost", cost, 1, inputs.UINT32_MAX),
            dry_run=dry_run,
        )
        return decode.decision(await self._cores.current().call(methods.CHECK, request, self._origin))

    async def create_table(
        self,
        name: str,
        partitioning: Literal["hash", "range"] = "hash",
        *,
        exist_ok: bool = False,
        shards: int | None = None,
        split_points: Iterable[Key] = (),
        group_delimiter: str | None = None,
        replication: int | None = None,
        read_replicas: int = 0,
        history: Seconds | None = None,
        default_ttl: Seconds | None = None,
        beside: str | None = None,
        owner: str | None = None,
    ) -> Table:
        """Creates a table, and returns a handle to it.

        `default_ttl` is the time to live of puts that name none. `exist_ok` accepts an existing table, but still raises
        `AlreadyExists` if it differs in its partitioning, its `default_ttl`, or another setting that the call names.

        The table joins the family of the table `beside`. `owner` is the path of the field that names the owner of a
        document.
        """
        table = self.table(name)
        if partitioning not in ("hash", "range"):
            raise ValueError(f"partitioning must be 'hash' or 'range', not {partitioning!r}")
        request = admin.CreateTableRequest(
            name=name,
            partitioning=partitioning.upper(),
            shards=_count("shards", shards),
            split_points=[inputs.key(key, "a split point") for key in inputs.many("split_points", split_points)],
            group_delimiter=None if group_delimiter is None else inputs.text("group_delimiter", group_delimiter),
            replication=_count("replication", replication),
            read_replicas=inputs.integer("read_replicas", read_replicas, 0, inputs.UINT32_MAX),
            history_ms=None if history is None else inputs.millis("history", history),
            default_ttl_ms=None if default_ttl is None else inputs.millis("default_ttl", default_ttl, 0.001),
            beside=None if beside is None else inputs.text("beside", beside),
            owner=None if owner is None else inputs.text("owner", owner),
        )
        try:
            await self._create(methods.CREATE_TABLE, request, repeatable=exist_ok)
        except AlreadyExists:
            if not exist_ok:
                raise
            await self._compare_table(request)
        return table

    async def _compare_table(self, wanted: admin.CreateTableRequest) -> None:
        request = admin.DescribeTableRequest(name=wanted.name)
        found = await self._cores.current().call(methods.DESCRIBE_TABLE, request, self._origin)
        check_settings(wanted, found)

    async def alter_table(
        self,
        name: str,
        *,
        new_name: str | None = None,
        replication: int | None = None,
        read_replicas: int | None = None,
        history: Seconds | None = None,
        default_ttl: Seconds | None = None,
        beside: str | None = None,
        owner: str | None = None,
    ) -> TableInfo:
        """Changes the given settings of a table or view.

        A `default_ttl` of 0 removes it. An empty `beside` leaves the family, and an empty `owner` removes the owner.
        """
        replicas = (
            None if read_replicas is None else inputs.integer("read_replicas", read_replicas, 0, inputs.UINT32_MAX)
        )
        request = admin.AlterTableRequest(
            name=self.table(name).name,
            new_name=None if new_name is None else inputs.text("new_name", new_name),
            replication=_count("replication", replication),
            read_replicas=replicas,
            history_ms=None if history is None else inputs.millis("history", history),
            default_ttl_ms=None if default_ttl is None else inputs.millis("default_ttl", default_ttl),
            beside=None if beside is None else inputs.text("beside", beside, empty=True),
            owner=None if owner is None else inputs.text("owner", owner, empty=True),
        )
        return decode.table(await self._cores.current().call(methods.ALTER_TABLE, request, self._defining()))

    async def truncate_table(self, name: str) -> None:
        """Removes all rows of a table, with their history."""
        request = admin.TruncateTableRequest(name=self.table(name).name)
        await self._cores.current().replace_table(methods.TRUNCATE_TABLE, request, self._defining(), name)

    async def drop_table(self, name: str, *, missing_ok: bool = False, accept_loss: bool = False) -> None:
        """Drops a table or view with all its data.

        With `accept_loss`, it does so even if a shard has no majority. The last transactions of the table may then be
        lost in other tables.
        """
        request = admin.DropTableRequest(name=self.table(name).name, accept_loss=accept_loss)
        try:
            await self._cores.current().replace_table(methods.DROP_TABLE, request, self._defining(), name)
        except NotFound:
            if not missing_ok:
                raise

    async def describe_table(self, name: str) -> TableInfo:
        """Returns the settings of a table or view."""
        request = admin.DescribeTableRequest(name=self.table(name).name)
        return decode.table(await self._cores.current().call(methods.DESCRIBE_TABLE, request, self._origin))

    async def tables(self) -> list[TableInfo]:
        """Lists the tables and views that the caller may see."""
        found: list[TableInfo] = []
        while True:
            request = admin.ListTablesRequest(partial=True, after=found[-1].id if found else 0)
            answer = await self._cores.current().call(methods.LIST_TABLES, request, self._origin)
            found += map(decode.table, answer.tables)
            if not answer.more or not answer.tables:
                return found

    async def create_view(
        self,
        definition: str | Mapping[str, object],
        *,
        exist_ok: bool = False,
        replace: bool = False,
        wait: Seconds | None = 60,
        replication: int | None = None,
        history: Seconds | None = None,
    ) -> Table:
        """Creates a view from a dictionary, TOML or JSON, and returns a handle to it. Logs the warnings of the node.

        `exist_ok` accepts an existing view, but still raises `AlreadyExists` if it differs in its definition or in a
        setting that the call names. With `replace`, the new view takes its place once it is ready.
        Raises `Unavailable` if the view is still being built after `wait`; `None` does not wait.
        """
        text = to_json(definition) if isinstance(definition, Mapping) else inputs.text("definition", definition)
        until = None if wait is None else monotonic() + inputs.seconds("wait", wait)
        request = admin.CreateViewRequest(
            definition=text,
            replace=replace,
            replication=_count("replication", replication),
            history_ms=None if history is None else inputs.millis("history", history),
        )

        made = None
        try:
            made = await self._create(methods.CREATE_VIEW, request, repeatable=exist_ok and not replace)
            name = json.loads(made.definition)["name"].removesuffix(".next" if replace else "")
        except AlreadyExists:
            if not exist_ok:
                raise
            name = inputs.name_of_view(text)
            await self._compare_view(name, request)

        self._cores.current().map.add_view(name)
        warned = _warn_of_view(name, made)
        if until is not None:
            view, is_ready = await self._wait_for_view(name, made.table.id if made else None, until)
            if not warned:
                _warn_of_view(name, view)
            if not is_ready:
                raise Unavailable(f"the view {name} exists, but is not ready: see describe_view()", "VIEW_BEHIND")
        return self.table(name)

    async def describe_view(self, name: str) -> ViewInfo:
        """Returns the definition and the state of a view, with its lags, bad documents and warnings."""
        return decode.view(await self._describe_view(name))

    async def views(self) -> list[ViewInfo]:
        """Lists the views that the caller may see."""
        found: list[admin.ViewInfo] = []
        while True:
            request = admin.ListViewsRequest(partial=True, after=found[-1].table.id if found else 0)
            answer = await self._cores.current().call(methods.LIST_VIEWS, request, self._origin)
            found += answer.views
            if not answer.more or not answer.views:
                return [decode.view(view) for view in found]

    async def _describe_view(self, name: str, compare_with: str = "") -> admin.ViewInfo:
        request = admin.DescribeViewRequest(name=self.table(name).name, compare_with=compare_with)
        return await self._cores.current().call(methods.DESCRIBE_VIEW, request, self._origin)

    async def _compare_view(self, name: str, wanted: admin.CreateViewRequest) -> None:
        found = await self._describe_view(name, wanted.definition)
        if found.difference:
            raise AlreadyExists(found.difference, "TABLE_EXISTS")
        check_settings(wanted, found.table)

    async def _wait_for_view(self, name: str, table_id: int | None, until: float) -> tuple[admin.ViewInfo | None, bool]:
        """Returns the newest description of the view with this id, and whether the view is ready."""
        newest, pauses = None, Backoff(0.02, 0.5)
        while True:
            try:
                view = await self._describe_view(name)
                newest = view if table_id in (None, view.table.id) else newest
            except Error as error:
                if not is_temporary(error):
                    raise
            is_ready = newest is not None and newest.state == admin.VIEW_STATE_READY
            if is_ready or monotonic() >= until:
                return newest, is_ready
            await runtime.sleep(pauses.next())

    async def _create(self, method: methods.Method[methods.R], request: Message, *, repeatable: bool) -> methods.R:
        for _ in range(CREATIONS_MAX - 1 if repeatable else 0):
            with contextlib.suppress(Undetermined):
                return await self._cores.current().call(method, request, self._defining())
        return await self._cores.current().call(method, request, self._defining())

    def _defining(self) -> Origin:
        return self.within(max(self._origin.timeout, methods.DEFINE_TIMEOUT))._origin


def _warn_of_view(name: str, view: admin.ViewInfo | None) -> bool:
    """Logs the warnings about a view. True if there are any."""
    warnings = list(view.warnings) if view else []
    for warning in warnings:
        LOG.warning("view %s: %s", name, warning)
    return bool(warnings)


def _count(name: str, given: int | None) -> int:
    return 0 if given is None else inputs.integer(name, given, 1, inputs.UINT32_MAX)
