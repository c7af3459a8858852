"""Decides what happens after a failed attempt.

If the final error says that a call had no effect, that must be true of all its attempts. So after an attempt that may
have taken effect, every error except the shard's own verdict becomes `Undetermined`.
"""

import random
import threading

from trivet._core.failures import error_of, is_unready, is_verdict
from trivet.errors import Error, Undetermined

# Retries without a pause. If a call needs more, the cluster is still changing.
HOPS_MAX = 3
# No attempt starts with less time left, or less than a tenth of the timeout. It would probably end undetermined.
ATTEMPT_MIN = 0.1
PAUSE_ASKED_MAX = 1.0
PAUSE_THROTTLED = 0.5
# The catalog of a node may lag, so the client asks this many other nodes for a table that it does not know.
UNKNOWN_TABLE_MAX = 2
RETRIES_PER_CALL = 0.1
RETRY_BURST = 300.0
# Enough to notice the end of an overload.
REFUSED_RETRIES_PER_SECOND = 5.0


def jitter(span: float) -> float:
    """A random duration between half of `span` and all of it."""
    return random.uniform(span / 2, span)


class Backoff:
    """Pauses that double up to a limit."""

    def __init__(self, first: float, longest: float) -> None:
        self._step, self._longest = first, longest

    def next(self) -> float:
        """The next pause."""
        step, self._step = self._step, min(self._step * 2, self._longest)
        return jitter(step)


class Budget:
    """Limits retries to a share of the calls, so that a failing cluster gets little more load than a healthy one."""

    def __init__(self, per_second: float, now: float) -> None:
        self._per_second, self._at, self._left = per_second, now, RETRY_BURST
        self._lock = threading.Lock()

    def earn(self, retries: float = RETRIES_PER_CALL) -> None:
        """Counts a call."""
        if self._left < RETRY_BURST:
            with self._lock:
                self._left += retries

    def spend(self, now: float) -> bool:
        """Takes a retry, if one is left."""
        with self._lock:
            self._left = min(RETRY_BURST, self._left + max(0.0, now - self._at) * self._per_second)
            self._at = now
            allowed = self._left >= 1
            self._left -= allowed
            return allowed


class Attempts:
    """The failed attempts of one call."""

    def __init__(self, effect: str, nodes: int, begun: float, deadline: float) -> None:
        self._effect, self._nodes = effect, nodes
        self.last_call = deadline - min(ATTEMPT_MIN, (deadline - begun) / 10)
        """No attempt starts after this time."""
        self.refused = False
        """Whether the cluster has refused the latest attempt because of overload or a limit."""
        self._pauses, self._refusals = Backoff(0.02, 0.1), Backoff(0.2, 2.0)
        self._count = self._hops = self._timeouts = self._unknown_table = 0
        self._open = False
        self._outage: Error | None = None
        """The latest answer of an unready node. It explains more than a later failure to connect."""

    def stretch(self) -> int:
        """The factor for the next attempt's timeout. Two quick attempts suffice if only one node hangs."""
        return 1 << min(max(self._timeouts - 1, 0), 8)

    def judge(self, error: Error, now: float, *, answered: bool = True) -> float:
        """Returns the pause before the next attempt, or raises the final error. `answered`: a node has sent it."""
        self._count += 1
        self.refused = error.kind == "back off" and error.reason not in ("KEY_LOCKED", "CONFLICT")
        if answered and is_unready(error):
            self._outage = error
        asked = error.retry_after or 0.0
        if error.reason == "UNKNOWN_TABLE" and self._unknown_table < min(UNKNOWN_TABLE_MAX, self._nodes - 1):
            self._unknown_table += 1
            pause = self._pauses.next()
        elif error.kind in ("invalid", "not found", "internal") or error.reason == "SOURCE_BEHIND":
            if not is_verdict(error):
                self.check_settled(f"the retry failed: {error}")
            raise error
        elif error.kind == "undetermined" and self._effect == "once":
            raise error
        elif error.reason == "RATE_LIMITED":
            pause = max(self._refusals.next(), asked)
        elif self.refused:
            pause = max(self._refusals.next(), jitter(min(asked, PAUSE_ASKED_MAX)))
        else:
            self._open |= error.kind == "undetermined" and self._effect != "none"
            self._timeouts += error.kind == "undetermined" or error.reason == "DEADLINE_EXCEEDED"
            self._hops += 1
            # With these errors, another node would give the same answer.
            waits = error.kind == "back off" or error.reason in ("NO_QUORUM", "DISK_FULL", "VIEW_BEHIND")
            if self._hops <= HOPS_MAX and not waits:
                pause = 0.0
            else:
                pause = max(self._pauses.next(), jitter(min(asked, PAUSE_ASKED_MAX)))
        if now + pause >= self.last_call:
            raise self.give_up(error)
        return pause

    def check_settled(self, why: str) -> None:
        """Raises `Undetermined` if an attempt may have taken effect."""
        if self._open:
            raise Undetermined(f"an earlier attempt may have taken effect, and {why}")

    def throttled(self) -> float:
        """The pause while the budget allows no retry."""
        return self._refusals.next() if self.refused else jitter(PAUSE_THROTTLED)

    def give_up(self, last: Error) -> Error:
        """The final error if the deadline allows no further attempt."""
        reason, message = last.reason, last.message
        if self._outage and self._outage.message not in message:
            message += f"; an earlier attempt failed with {self._outage}"
        if self._open and last.kind != "undetermined":
            reason, message = "RESULT_UNDETERMINED", f"an earlier attempt may have taken effect: {message}"
        elif last.kind == "undetermined" and self._effect == "none":
            reason = "DEADLINE_EXCEEDED"
        if self._count > 1:
            message += f" (gave up after {self._count} attempts)"
        error = error_of(reason, message, retry_after=last.retry_after)
        return error if reason != last.reason else _like(last, error.message)


def _like(error: Error, message: str) -> Error:
    other = type(error)(message, error.reason)
    other.kind, other.retry_after = error.kind, error.retry_after
    return other
