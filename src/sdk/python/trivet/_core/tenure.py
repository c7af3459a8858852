"""How long a caller may rely on a lease, by the local clock."""

from trivet._core.clock import monotonic

# Work stops this share of a lease before its end. The margin allows for the clocks of other machines.
MARGIN = 0.1


class Tenure:
    """The time for which a caller holds a job."""

    def __init__(self, asked: float, lasts: float) -> None:
        self.until = asked + lasts * (1 - MARGIN)
        self.noticed = False
        """Whether the application has learned of the end, and so may have left its work unfinished."""

    def has_ended(self) -> bool:
        """Whether another process may hold the lease."""
        return self.noticed or monotonic() >= self.until

    def notice(self) -> bool:
        """Like `has_ended`, for the application. After a true result, no renewal has an effect."""
        if self.has_ended():
            self.noticed = True
        return self.noticed

    def extend(self, asked: float, lasts: float) -> None:
        """Records a successful renewal that was sent at `asked`."""
        self.until = asked + lasts * (1 - MARGIN)

    def end(self) -> None:
        """Records that the lease has ended."""
        self.noticed = True
