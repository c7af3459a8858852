"""Restarts of a node. They change nothing that the cluster stores."""

from dataclasses import dataclass
from random import Random

from day import Day, Step


@dataclass(frozen=True)
class Restart(Step):
    """Ends a node with a signal, starts it again, and compares everything."""

    node: int = 1
    signal: str = "KILL"
    weight = 0.7

    @classmethod
    def draw(cls, day: Day, random: Random) -> Step:
        return cls(random.randint(1, day.cluster.size), random.choice(("TERM", "KILL")))

    def run(self, day: Day) -> bool:
        day.cluster.restart(min(self.node, day.cluster.size), self.signal)
        day.check()
        return True
