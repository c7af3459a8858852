"""The ways in which a step can end early, and the wait for a condition."""

import time
from collections.abc import Callable

POLL_SECONDS = 0.05
SERVER_SECONDS_MAX = 120


class Fault(Exception):
    """Trivet has broken a promise. `kind` has no names or values, so equal faults of different seeds have one kind."""

    def __init__(self, kind: str, detail: str = "") -> None:
        super().__init__(kind, detail)
        self.kind, self.detail = kind, detail


class Skip(Exception):
    """The step does not fit this day, and has changed nothing."""


def wait_until(what: str, condition: Callable[[], object]) -> None:
    """Waits for something that the test itself has set up. A timeout is no fault of Trivet."""
    deadline = time.monotonic() + SERVER_SECONDS_MAX
    while not condition():
        if time.monotonic() > deadline:
            raise TimeoutError(f"waited {SERVER_SECONDS_MAX} s until {what}")
        time.sleep(POLL_SECONDS)
