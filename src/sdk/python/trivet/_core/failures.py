"""Converts gRPC statuses and pipelined failures to exceptions."""

from collections.abc import Iterable, Iterator

from grpc import StatusCode

from trivet import errors
from trivet._proto import kv
from trivet.errors import Error, Kind

_KNOWN: tuple[tuple[type[Error], Kind, str], ...] = (
    (
        errors.Invalid,
        "invalid",
        (
            "EMPTY_KEY KEY_TOO_LARGE VALUE_TOO_LARGE BATCH_TOO_LARGE INVALID_REQUEST CROSS_SHARD NOT_AN_INTEGER "
            "NOT_A_DOCUMENT READ_ONLY_TABLE HISTORY_TRIMMED REQUEST_EXPIRED REQUEST_MISMATCH INVALID_CURSOR "
            "TABLE_IN_USE CLOCKS_APART WRONG_CLUSTER NODE_ID_TAKEN NOT_ENOUGH_NODES VIEW_INCOMPLETE"
        ),
    ),
    (errors.CursorTrimmed, "invalid", "CURSOR_TRIMMED"),
    (errors.NotFound, "not found", "UNKNOWN_TABLE UNKNOWN_DOCUMENT UNKNOWN_NODE UNKNOWN_SHARD"),
    (errors.Conflict, "invalid", "PRECONDITION_FAILED"),
    (errors.Conflict, "back off", "CONFLICT"),
    (errors.AlreadyExists, "invalid", "TABLE_EXISTS KEY_TAKEN"),
    (errors.Unavailable, "redirect", "NOT_LEADER TOO_STALE"),
    (errors.Unavailable, "refresh", "WRONG_EPOCH SHARD_NOT_HERE"),
    (errors.Unavailable, "unavailable", "NO_QUORUM NOT_READY DEADLINE_EXCEEDED DISK_FULL VIEW_BEHIND SOURCE_BEHIND"),
    (errors.Unavailable, "back off", "KEY_LOCKED"),
    (errors.Overloaded, "back off", "OVERLOADED"),
    (errors.RateLimited, "back off", "RATE_LIMITED"),
    (errors.Denied, "invalid", "PERMISSION_DENIED REFUSED_BY_RULE APPROVAL_REQUIRED"),
    (errors.Unauthenticated, "invalid", "UNAUTHENTICATED"),
    (errors.Undetermined, "undetermined", "RESULT_UNDETERMINED"),
    (errors.Corrupt, "corrupt", "CORRUPTION"),
    (errors.Internal, "internal", "INTERNAL"),
)
_BY_REASON = {reason: (exception, kind) for exception, kind, reasons in _KNOWN for reason in reasons.split()}
# A reason of a later release counts as the known reason that usually has its code.
_BY_CODE = {
    StatusCode.INVALID_ARGUMENT: "INVALID_REQUEST",
    StatusCode.FAILED_PRECONDITION: "INVALID_REQUEST",
    StatusCode.OUT_OF_RANGE: "INVALID_REQUEST",
    StatusCode.NOT_FOUND: "UNKNOWN_DOCUMENT",
    StatusCode.ALREADY_EXISTS: "KEY_TAKEN",
    StatusCode.PERMISSION_DENIED: "PERMISSION_DENIED",
    StatusCode.UNAUTHENTICATED: "UNAUTHENTICATED",
    StatusCode.RESOURCE_EXHAUSTED: "OVERLOADED",
    StatusCode.UNAVAILABLE: "NO_QUORUM",
    StatusCode.ABORTED: "KEY_LOCKED",
    StatusCode.UNKNOWN: "RESULT_UNDETERMINED",
}
_CODES = {code.value[0]: code for code in StatusCode}
_VERDICTS = frozenset(("NOT_AN_INTEGER", "NOT_A_DOCUMENT", "REQUEST_MISMATCH", "HISTORY_TRIMMED"))


class NoAnswer(Exception):
    """An attempt has ended without an answer of the node. If it was sent, it may have taken effect."""

    def __init__(self, why: str, *, timed_out: bool = False, sent: bool = True) -> None:
        super().__init__(why)
        self.timed_out, self.sent = timed_out, sent

    def error(self, endpoint: str, *, writes: bool) -> Error:
        """The error of the attempt."""
        if writes and self.sent:
            return errors.Undetermined(f"the write may or may not have taken effect: {endpoint} did not answer: {self}")
        reason = "DEADLINE_EXCEEDED" if self.timed_out else "NOT_READY"
        return errors.Unavailable(f"{endpoint} did not answer: {self}", reason)


def error_of(reason: str, message: str, code: StatusCode | None = None, retry_after: float | None = None) -> Error:
    """The exception for a reason."""
    exception, kind = _BY_REASON.get(reason) or _BY_REASON[_BY_CODE.get(code or StatusCode.INTERNAL, "INTERNAL")]
    error = exception(message, reason)
    error.kind, error.retry_after = kind, retry_after
    return error


def out_of_stock(product: str, wanted: int, available: int) -> errors.OutOfStock:
    """The exception for a checkout that wants too many pieces."""
    error = errors.OutOfStock(f"{product} is short: {wanted} wanted, {available} in stock")
    error.product, error.wanted, error.available = product, wanted, available
    return error


def low_balance(balance: int) -> errors.LowBalance:
    """The exception for a checkout whose debit exceeds the balance."""
    error = errors.LowBalance(f"the balance of {balance} hundredths is less than the debit")
    error.balance = balance
    return error


def of_failure(failure: kv.Failure) -> Error:
    """The exception for the failure of a pipelined call."""
    pause = failure.retry_after_ms / 1000 if failure.HasField("retry_after_ms") else None
    error = error_of(failure.reason, failure.message, _CODES.get(failure.code), pause)
    if isinstance(error, errors.Conflict) and failure.HasField("subject"):
        error._subject = failure.subject
    return error


def of_status(code: StatusCode, message: str | None, trailers: Iterable[tuple[str, str | bytes]] | None) -> Exception:
    """The exception for a status: an `Error` if a node has sent it, else `NoAnswer`."""
    found = dict(iter(trailers or ()))
    details, reason = found.get("grpc-status-details-bin"), found.get("trivet-reason")
    if code == StatusCode.UNIMPLEMENTED:
        return errors.Unsupported(f"the node lacks this call; upgrade the cluster: {message}")
    if isinstance(reason, str) and reason:
        status = details if isinstance(details, bytes) else b""
        subject = found.get("trivet-subject-bin")
        refusal = _refusal(status, message or "", subject) if reason == "PRECONDITION_FAILED" else None
        return refusal or error_of(reason, message or "", code, _pause(status))
    # gRPC has no code for a call that found no connection. With any other text, the call counts as sent.
    unsent = code == StatusCode.UNAVAILABLE and (message or "").startswith("failed to connect to all addresses")
    return NoAnswer(message or code.name, timed_out=code == StatusCode.DEADLINE_EXCEEDED, sent=not unsent)


def is_verdict(error: Error) -> bool:
    """Whether the shard or the order itself refused a write. It would have returned an earlier attempt's outcome."""
    if isinstance(error, errors.Conflict) and error._subject is not None:
        return True
    return error.reason in _VERDICTS or isinstance(error, errors.OutOfStock | errors.LowBalance)


def is_temporary(error: Error) -> bool:
    """Whether the same call may succeed later."""
    return error.kind not in ("invalid", "not found", "internal")


def may_pass(error: Error) -> bool:
    """Whether the holder of a job or a lease should repeat a call. Rules end, and failed machines are replaced."""
    return is_temporary(error) or error.reason in ("REFUSED_BY_RULE", "INTERNAL")


def is_outage(error: Error) -> bool:
    """Whether the cluster cannot answer a valid read now, so that the caller may prefer an older answer."""
    return is_temporary(error) and error.reason != "RATE_LIMITED"


def is_unready(error: Error) -> bool:
    """Whether a node's answer says that it is starting, stopping or cut off, so that another node may do better."""
    return error.reason in ("NO_QUORUM", "NOT_READY")


def _refusal(status: bytes, message: str, subject: str | bytes | None) -> Error | None:
    """The exception for the `ErrorInfo` of a refused checkout, or of a change that an order has refused."""
    try:
        entries = [dict(_fields(entry)) for number, entry in _fields(_detail(status, b"ErrorInfo")) if number == 3]
        found = {entry.get(1): entry.get(2, b"") for entry in entries}
        if subject or b"status" in found:
            conflict = errors.Conflict(message, "PRECONDITION_FAILED")
            conflict._subject = subject if isinstance(subject, bytes) else b""
            return conflict
        if isinstance(product := found.get(b"product_id"), bytes):
            return out_of_stock(product.decode(), int(found[b"wanted"]), int(found[b"available"]))
        return low_balance(int(found[b"balance"])) if b"balance" in found else None
    except (LookupError, TypeError, ValueError):
        return None


def _pause(status: bytes) -> float | None:
    """The pause that a `google.rpc.Status` asks for."""
    try:
        retry = dict(_fields(_detail(status, b"RetryInfo")))
        delay = dict(_fields(retry.get(1, b"")))
        return int(delay.get(1, 0)) + int(delay.get(2, 0)) / 1e9 if retry else None
    except (IndexError, TypeError, ValueError):
        return None


def _detail(status: bytes, name: bytes) -> int | bytes:
    """A detail of a `google.rpc.Status`, or an empty message. Reading these few fields directly saves a dependency."""
    for number, packed in _fields(status):
        detail = dict(_fields(packed)) if number == 3 else {}
        if detail.get(1) == b"type.googleapis.com/google.rpc." + name:
            return detail.get(2, b"")
    return b""


def _fields(message: int | bytes) -> Iterator[tuple[int, int | bytes]]:
    if not isinstance(message, bytes):
        raise TypeError("a number is in the place of a message")
    at = 0
    while at < len(message):
        tag, at = _varint(message, at)
        number, at = _varint(message, at)
        if tag & 7 == 0:
            yield tag >> 3, number
        elif tag & 7 == 2:
            yield tag >> 3, message[at : at + number]
            at += number
        else:
            raise ValueError("these messages have only integers and texts")


def _varint(message: bytes, at: int) -> tuple[int, int]:
    number = 0
    for shift in range(0, 70, 7):
        number |= (message[at] & 127) << shift
        at += 1
        if message[at - 1] < 128:
            return number, at
    raise ValueError("an integer is too long")


class CoroutineRefused(TypeError):
    """The synchronous client has got a function whose result it would have to await."""

    function: object = None
