"""Holds a burst of calls back in the client. If all were sent at once, all would time out, with unknown outcomes."""

import heapq
import itertools
import threading

from trivet._core.clock import monotonic
from trivet._core.options import CLASSES, Class
from trivet._io.aio import runtime

WAITING_MAX = 262_144
# A waiting call gives up when this share of its timeout is left, or this many seconds if that is less.
RESERVE_SHARE, RESERVE_MAX = 0.25, 1.0


class Window:
    """Limits the attempts in progress. The others wait in the order of their class, and then of their call's start."""

    def __init__(self, places: int) -> None:
        self._free = [True] * places
        """One entry for each free place. Its steps are atomic, so calls need no lock while none waits."""
        self._order: list[tuple[int, float, int]] = []
        """A heap of tickets. It also has those of callers that have given up."""
        self._waiting: dict[int, runtime.Event] = {}
        self._tickets = itertools.count()
        self._lock = threading.Lock()

    def try_enter(self) -> bool:
        """Takes a place if one is free."""
        try:
            return not self._waiting and self._free.pop()
        except IndexError:
            return False

    async def enter(self, call_class: Class, begun: float, deadline: float) -> bool:
        """Waits for a place. False if too many calls wait, or if too little time is left for an answer."""
        until = deadline - min(RESERVE_MAX, (deadline - begun) * RESERVE_SHARE)
        ticket, admitted = next(self._tickets), runtime.Event()
        with self._lock:
            if len(self._waiting) >= WAITING_MAX:
                return False
            if len(self._order) > 2 * len(self._waiting):
                self._order = sorted(entry for entry in self._order if entry[2] in self._waiting)
            self._waiting[ticket] = admitted
            heapq.heappush(self._order, (-CLASSES.index(call_class), begun, ticket))

        entered = False
        try:
            self._admit()
            entered = await admitted.wait(max(0.0, until - monotonic())) and monotonic() < until
        finally:
            with self._lock:
                has_place = self._waiting.pop(ticket, None) is None
            if has_place and not entered:
                self.leave()
        return entered

    def leave(self) -> None:
        """Passes a place on."""
        self._free.append(True)
        if self._waiting:
            self._admit()

    def _admit(self) -> None:
        with self._lock:
            while self._waiting and self._free:
                try:
                    self._free.pop()
                except IndexError:
                    return
                while (ticket := heapq.heappop(self._order)[2]) not in self._waiting:
                    pass
                self._waiting.pop(ticket).set()
