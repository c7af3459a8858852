"""The switches of the cluster, as this client knows them."""

import json
import math
import threading
import zlib
from typing import Any

from trivet._proto import kv


class Switches:
    """The newest rules that any node has sent."""

    def __init__(self) -> None:
        self.revision = -1
        self._rules: dict[str, dict[str, Any]] = {}
        self._lock = threading.Lock()

    def learn(self, rules: kv.RuleSet) -> None:
        """Stores rules, unless the client knows newer ones."""
        with self._lock:
            if rules.revision >= self.revision:
                self._rules = {rule.name: json.loads(rule.definition) for rule in rules.rules}
                self.revision = rules.revision

    def state(self, name: str, user: str | None, now_ms: int) -> bool | None:
        """Whether a rule is on for a user. `None` if there is no such rule, or if it has ended for good."""
        rule = self._rules.get(name)
        if rule is None:
            return None
        # The cluster applies `afterwards` a moment after the end, and not at all during an outage.
        current = rule if now_ms < rule.get("until_ms", math.inf) else rule.get("afterwards")
        if current is None:
            return None

        for part in (rule, current):
            if not part.get("on", True) or now_ms < part.get("off_until_ms", 0):
                return False
        share = int(current.get("share_per_mille", 1000))
        return share >= 1000 or (user is not None and (zlib.crc32(f"{name}\0{user}".encode()) >> 8) % 1000 < share)
