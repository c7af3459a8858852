"""The calls that work on many orders: lists, counts, exports and erasures."""

from datetime import datetime
from functools import partial

from trivet._core import decode, failures, inputs, methods, order_inputs
from trivet._core.inputs import OMITTED, Omitted, Where
from trivet._core.methods import Method, R
from trivet._core.order_inputs import Statuses
from trivet._proto import orders
from trivet.aio._pages import Pages
from trivet.aio._reading import Reader
from trivet.results import Erasure, Order, OrderPage

# Maximum number of orders in a page of a list.
PAGE_MAX = 500
# The feature level from which all nodes know the step and the filter of a selection.
FILTER_LEVEL = 6


class AllOrders(Reader):
    """A part of `Orders`."""

    async def page(
        self,
        *,
        status: Statuses = (),
        since: datetime | None = None,
        until: datetime | None = None,
        changed_since: datetime | None = None,
        user: str | Omitted = OMITTED,
        step: str | Omitted = OMITTED,
        filter: Where = (),
        with_archived: bool = False,
        oldest_first: bool = False,
        limit: int = 50,
        token: str | None = None,
    ) -> OrderPage:
        """Returns a page of at most `limit` orders, newest first and with their traces. `limit` is at most 500.

        `status` is one status or several. The orders were created at or after `since`, and before `until`. Their
        `changed` is at least `changed_since`. `step` is a named step. `filter` tests the stored documents, as in
        `Table.scan`. `with_archived` adds archived orders.

        `token` is the `next` or `previous` of a page with the same selection and order. Without `user` and without the
        index of `set_up`, each page scans the table.
        """
        answer = await self._list(
            order_inputs.selection(status, since, until, changed_since, user, step, filter, with_archived),
            inputs.flag("oldest_first", oldest_first),
            b"" if token is None else inputs.cursor_bytes(token, "the token"),
            inputs.integer("limit", limit, 1, PAGE_MAX),
        )
        following = inputs.cursor_text(answer.page_token) or None
        previous = inputs.cursor_text(answer.previous_token) or None
        return OrderPage(_orders_of(answer), following, previous)

    def all(
        self,
        *,
        status: Statuses = (),
        since: datetime | None = None,
        until: datetime | None = None,
        changed_since: datetime | None = None,
        user: str | Omitted = OMITTED,
        step: str | Omitted = OMITTED,
        filter: Where = (),
        with_archived: bool = False,
        oldest_first: bool = False,
        limit: int | None = None,
        cursor: str | None = None,
    ) -> Pages[Order]:
        """Lists the orders of `page`, and fetches further pages while you iterate. `limit` bounds the whole list."""
        selection = order_inputs.selection(status, since, until, changed_since, user, step, filter, with_archived)
        inputs.flag("oldest_first", oldest_first)

        async def fetch(cursor: bytes, limit: int) -> tuple[list[Order], bytes | None]:
            answer = await self._list(selection, oldest_first, cursor, min(limit or PAGE_MAX, PAGE_MAX))
            return _orders_of(answer), answer.page_token or None

        return Pages(fetch, limit, cursor)

    async def count(
        self,
        *,
        status: Statuses = (),
        since: datetime | None = None,
        until: datetime | None = None,
        changed_since: datetime | None = None,
        user: str | Omitted = OMITTED,
        step: str | Omitted = OMITTED,
        filter: Where = (),
        live_only: bool = False,
        with_archived: bool | Omitted = OMITTED,
    ) -> int:
        """Counts the orders that `export` would list. Each part of a long count has the whole timeout."""
        live_only = order_inputs.is_live_only(with_archived, live_only)
        selection = order_inputs.selection(status, since, until, changed_since, user, step, filter, not live_only)
        method, request = _selecting(methods.COUNT_ORDERS, selection), orders.CountOrdersRequest(selection=selection)
        self._check_reads_newest("count")

        while True:
            answer = await self._cores.current().call(method, request, self._origin)
            if not answer.page_token:
                return answer.count
            request.page_token = answer.page_token

    def export(
        self,
        *,
        status: Statuses = (),
        since: datetime | None = None,
        until: datetime | None = None,
        changed_since: datetime | None = None,
        user: str | Omitted = OMITTED,
        step: str | Omitted = OMITTED,
        filter: Where = (),
        live_only: bool = False,
        with_archived: bool | Omitted = OMITTED,
        cursor: str | None = None,
    ) -> Pages[Order]:
        """Lists the selected orders as they were at one moment, unsorted and with their traces.

        The arguments select as in `page`, but archived orders are included. `live_only` leaves them out, and so does
        `with_archived=False`. The export must end within the history window of the tables.

        A sync misses nothing if `changed_since` is the greatest `changed` of its last complete export.
        """
        live_only = order_inputs.is_live_only(with_archived, live_only)
        selection = order_inputs.selection(status, since, until, changed_since, user, step, filter, not live_only)
        method = _selecting(methods.EXPORT_ORDERS, selection)
        self._check_reads_newest("export")

        async def fetch(cursor: bytes, _limit: int) -> tuple[list[Order], bytes | None]:
            request = orders.ExportOrdersRequest(selection=selection, page_token=cursor)
            answer = await self._cores.current().call(method, request, self._origin)
            return _orders_of(answer), answer.page_token or None

        return Pages(fetch, None, cursor)

    async def erase(self, user: str, *, dry_run: bool = False) -> Erasure:
        """Removes the notes and own fields of a user's orders, except the fields that `set_up` keeps.

        It replaces the user's id with a random one, and the business keys with digests. Amounts and items stay. Raises
        `Conflict` if an order is open, or would lose a field before `keep` was set once. `dry_run` changes nothing.

        Each part of a long erasure has the whole timeout. After an error, some orders may be erased: call it again, and
        the others get another random id.
        """
        request = orders.EraseUserRequest(
            user_id=inputs.text("the user", user), dry_run=inputs.flag("dry_run", dry_run)
        )
        # An older node would also remove the fields that the books need.
        method = (methods.PLAN_ERASURE if dry_run else methods.ERASE_USER).needing(methods.BOOKS_LEVEL, "erasures")

        order_ids: list[str] = []
        removed: set[str] = set()
        still_open = 0
        while True:
            answer = await self._cores.current().call(method, request, self._origin)
            order_ids += answer.order_ids
            removed.update(answer.removed_fields)
            still_open += answer.open
            if not answer.page_token:
                return Erasure(order_ids, still_open, answer.new_user_id or None, sorted(removed))
            request.page_token = answer.page_token

    async def _list(
        self, selection: orders.OrderSelection, oldest_first: bool, token: bytes, limit: int
    ) -> orders.ListOrdersResponse:
        build = partial(
            orders.ListOrdersRequest, selection=selection, oldest_first=oldest_first, page_token=token, page_size=limit
        )
        return await self._read(self._cores.current(), _selecting(methods.LIST_ORDERS, selection), build, self._level)

    def _check_reads_newest(self, call: str) -> None:
        """The requests of counts and exports have no read level. The newest state satisfies all but these two."""
        if self._level.as_of is not None or self._source_age is not None:
            raise ValueError(f"{call} reads the newest state: use a handle without as_of and max_source_age")


def _selecting(method: Method[R], selection: orders.OrderSelection) -> Method[R]:
    """A node that ignored a part of the selection would return too many orders."""
    if selection.HasField("changed_since_ms"):
        return method.needing(methods.BOOKS_LEVEL, "selections with changed_since")
    return method.needing(FILTER_LEVEL, "step and filter") if selection.step or selection.filter else method


def _orders_of(page: orders.ListOrdersResponse | orders.ExportOrdersResponse) -> list[Order]:
    if page.unreadable:
        raise failures.error_of("PRECONDITION_FAILED", f"{page.unreadable} rows are not valid orders: correct them")
    return [decode.order(stored.order, stored.version, archived=stored.archived) for stored in page.orders]
