"""The options that all handles have."""

import copy
import dataclasses
import re
from typing import Any, TypeVar

from typing_extensions import Self

from trivet._core import inputs
from trivet._core.inputs import Seconds
from trivet._core.options import CLASSES, TIMEOUT_MAX, Class, Origin
from trivet.aio._core import Cores

H = TypeVar("H", bound="Handle")


class Handle:
    """A handle is cheap and never changes. These methods return a copy, whose handles inherit its options."""

    def __init__(self, cores: Cores, origin: Origin) -> None:
        self._cores, self._origin = cores, origin

    def within(self, timeout: Seconds) -> Self:
        """Gives each call this timeout, including its retries. Each page of a list is a call."""
        return self._with_origin(timeout=inputs.seconds("timeout", timeout, 0.001, TIMEOUT_MAX))

    def with_class(self, call_class: Class) -> Self:
        """Gives the calls a class. An overloaded cluster refuses `bulk` first, then `normal`, then `critical`."""
        if call_class not in CLASSES:
            raise ValueError(f"unknown class {call_class!r}: use critical, normal or bulk")
        return self._with_origin(call_class=call_class)

    def on_behalf_of(self, user: str) -> Self:
        """Names the end user, for rules and switches. An overloaded cluster serves some users completely."""
        return self._with_origin(user=inputs.text("the user", user))

    def traced(self, traceparent: str) -> Self:
        """Makes the calls part of a distributed trace. The argument is the W3C header `traceparent`."""
        if not re.fullmatch(
            r"[0-9a-f]{2}-[0-9a-f]{32}-[0-9a-f]{16}-[0-9a-f]{2}", inputs.text("traceparent", traceparent)
        ):
            raise ValueError("traceparent must have the form 00-TRACE_ID-SPAN_ID-FLAGS")
        return self._with_origin(traceparent=traceparent)

    def _with_origin(self, **changes: Any) -> Self:
        return self._with(_origin=dataclasses.replace(self._origin, **changes))

    def _with(self, **attributes: object) -> Self:
        other = copy.copy(self)
        vars(other).update(attributes)
        return other
