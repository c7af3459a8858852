"""Lets the client of a test set up orders when a call first misses their tables.

Tests without orders keep an empty cluster, may use its table names for their own data, and wait for no set-up.
"""

import re
import threading
from functools import partial

from google.protobuf.message import Message

from trivet._core import methods
from trivet._core.clock import monotonic
from trivet._core.methods import Method, R
from trivet._core.options import Origin, Settings
from trivet._core.routing import Place
from trivet._sync._client import Client
from trivet._sync._core import Core
from trivet.errors import NotFound

# The tables of orders that a shop fills itself, often before its first order.
_CHECKOUT_TABLE = re.compile(r"table '(product_stock|user_balances)'")
_PRODUCT_TABLE = re.compile(r"table '(product_base|product_spec|product_price)'")


class _SettingUpCore(Core):
    def __init__(self, db: Client, settings: Settings) -> None:
        super().__init__(settings)
        self._db = db
        self._setting_up = threading.Lock()
        self._is_set_up = self._has_products = False

    def call(
        self,
        method: Method[R],
        request: Message,
        origin: Origin,
        place: Place | None = None,
        *,
        deadline: float | None = None,
        wait: float = 0.0,
    ) -> R:
        try:
            return super().call(method, request, origin, place, deadline=deadline, wait=wait)
        except NotFound as missing:
            begun = monotonic()
            if not _needs_orders(method, missing):
                raise
            products = method is methods.GET_PRODUCT or _PRODUCT_TABLE.search(missing.message) is not None

        self._set_up(products)
        later = None if deadline is None else deadline + monotonic() - begun
        return super().call(method, request, origin, place, deadline=later, wait=wait)

    def _set_up(self, products: bool) -> None:
        with self._setting_up:
            if not (self._has_products if products else self._is_set_up):
                self._db.orders.set_up(checkout=True, archived_stats=True, products=products, shards=1)
                self._is_set_up, self._has_products = True, products


def _needs_orders(method: Method[R], missing: NotFound) -> bool:
    if missing.reason != "UNKNOWN_TABLE" or method.path == methods.SET_UP_ORDERS.path:
        return False
    if method.path.startswith("/trivet.orders."):
        return True

    # A test that describes or drops such a table manages it itself.
    uses_rows = method.path.startswith("/trivet.v1.Kv/") or method is methods.TRANSACT_WITH_JOBS
    return uses_rows and any(table.search(missing.message) for table in (_CHECKOUT_TABLE, _PRODUCT_TABLE))


def set_up_on_demand(db: Client) -> None:
    """Changes a client that has made no call yet."""
    db._cores.new_core = partial(_SettingUpCore, db)
