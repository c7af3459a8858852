"""The exceptions of the client. Bad arguments raise `TypeError` or `ValueError` instead, before anything is sent."""

from typing import Literal

from trivet.results import Lease, Order, Row

Kind = Literal[
    "redirect", "refresh", "back off", "unavailable", "invalid", "not found", "undetermined", "corrupt", "internal"
]


class Error(Exception):
    """A call has failed after its retries. Except for `Undetermined` and `Internal`, it had no effect."""

    reason: str = "INTERNAL"
    """The stable name of the cause, such as `UNKNOWN_TABLE`."""
    kind: Kind = "internal"
    """The class of the reason, which says what to do next."""
    retry_after: float | None = None
    """Seconds to wait before another call, if waiting helps."""

    def __init__(self, message: str, reason: str | None = None) -> None:
        super().__init__(message)
        self.message = message
        if reason is not None:
            self.reason = reason

    def __str__(self) -> str:
        return f"{self.reason}: {self.message}"


class Invalid(Error):
    """The cluster refuses the request as it is. A repeat does not help."""

    reason = "INVALID_REQUEST"
    kind: Kind = "invalid"


class Unsupported(Invalid):
    """The node runs a release that lacks this call."""


class CursorTrimmed(Invalid):
    """The table no longer has the changes after a cursor. Read the data again, and watch from then on."""

    reason = "CURSOR_TRIMMED"


class NotFound(Error):
    """The table, view, order, product or job does not exist."""

    reason = "UNKNOWN_DOCUMENT"
    kind: Kind = "not found"


class Conflict(Error):
    """The data is not in the state that the call requires. Nothing was written, except the record of a late payment."""

    reason = "PRECONDITION_FAILED"
    kind: Kind = "invalid"
    current: Row | None = None
    """After a failed condition or operation: the row that it found. `None` if the key is absent."""
    condition: int | None = None
    """The index of the condition that failed."""
    operation: int | None = None
    """The index of the operation that failed. Jobs count after all other operations."""
    order: Order | None = None
    """If an order has refused a change: that order as it is now. `None` if the client could not read it."""
    _subject: bytes | None = None
    """The encoded order, if the node says that one has refused the change. Empty if it is too large for a trailer."""


class OutOfBounds(Conflict):
    """The sum of an increment would lie outside its bounds."""


class AlreadyExists(Conflict):
    """The name of a table, a business key or the key of a job is taken."""

    reason = "KEY_TAKEN"


class OutOfStock(Conflict):
    """A checkout wants more pieces of a product than are left."""

    product: str = ""
    wanted: int = 0
    available: int = 0


class LowBalance(Conflict):
    """The user's balance is less than the debit of a checkout."""

    balance: int = 0
    """The balance in hundredths."""


class LeaseBusy(Conflict):
    """Another process holds the lease."""

    lease: Lease


class LeaseLost(Conflict):
    """The lease has ended, or could not be renewed in time. Another process may hold it."""


class Unavailable(Error):
    """The cluster could not serve the call before its deadline."""

    reason = "NOT_READY"
    kind: Kind = "unavailable"


class Overloaded(Unavailable):
    """The cluster serves more important calls first."""

    reason = "OVERLOADED"
    kind: Kind = "back off"


class RateLimited(Error):
    """A rule limits these calls, and does not allow this one before its deadline."""

    reason = "RATE_LIMITED"
    kind: Kind = "back off"


class Denied(Error):
    """The caller's roles or a rule do not allow the call."""

    reason = "PERMISSION_DENIED"
    kind: Kind = "invalid"


class Unauthenticated(Denied):
    """TLS, a certificate or a token is missing or invalid."""

    reason = "UNAUTHENTICATED"


class Undetermined(Error):
    """The write may or may not have taken effect. Read the data before you repeat it."""

    reason = "RESULT_UNDETERMINED"
    kind: Kind = "undetermined"


class Corrupt(Error):
    """Stored bytes are damaged, and no other replica has answered."""

    reason = "CORRUPTION"
    kind: Kind = "corrupt"


class Internal(Error):
    """A node or its machine has failed. A write may have taken effect."""
