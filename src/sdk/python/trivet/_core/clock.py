"""The machine's clocks.

Tests of applications replace `time.time` and `time.monotonic`, for example with freezegun. Timeouts must still end,
and nodes compare the time of a request id with their own.
"""

import sys
import time
from functools import partial
from types import BuiltinFunctionType

if sys.platform == "win32":
    monotonic = partial(time.monotonic)
    _wall_ns = partial(time.time_ns)
else:
    monotonic = partial(time.clock_gettime, time.CLOCK_MONOTONIC)
    _wall_ns = partial(time.clock_gettime_ns, time.CLOCK_REALTIME)


def now_ms() -> int:
    """The wall time in milliseconds since 1970."""
    return _wall_ns() // 1_000_000


def is_replaced() -> bool:
    """Whether the application has replaced `time.time`, from which gRPC computes its deadlines."""
    return not isinstance(time.time, BuiltinFunctionType)
