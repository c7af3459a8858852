"""The interface of a store that runs the order job, and the totals that it must have afterwards."""

import abc
import dataclasses
import sys

from .workloads import Sample

LIST_ORDERS = 20
ITEMS = {"create": 2, "job": 2, "checkout": 1}  # of an order, by the call that creates it


@dataclasses.dataclass
class Totals:
    orders: int = 0  # as the totals of the users count them
    cents: int = 0
    stock: int = 0  # each round of checkouts adds as many pieces as it sells

    def add(self, call: str, numbers: range) -> None:
        """Counts the orders that these calls create. The prices are those of job.sql."""
        if call in ITEMS:
            self.orders += len(numbers)
            self.cents += ITEMS[call] * sum(100 + number * 53 % 9900 for number in numbers)


class Shop(abc.ABC):
    """A store with the tables of orders."""

    def __init__(self, name: str, users: int) -> None:
        self.name = name
        self.users = users
        self.expected = Totals()

    @abc.abstractmethod
    def measure(self, call: str, numbers: range, callers: int, library: bool) -> dict[int, Sample]:
        """Makes one call for each order number. Returns a sample for each count of callers that the store has tried.

        With `library`, Trivet is called through its Rust library instead of with unary gRPC calls.
        """

    @abc.abstractmethod
    def totals(self) -> Totals:
        """Reads the sums over all users, and the stock."""

    @abc.abstractmethod
    def disk_bytes(self) -> tuple[float, float]:
        """The size of one copy of the data, without logs: as it is, and after a compaction."""

    def check_totals(self) -> None:
        if (found := self.totals()) != self.expected:
            sys.exit(f"{self.name} has {found}, but the calls add up to {self.expected}")
