"""Recognizes a full quota in the cluster's rules. Its refusals have the same reason as those of other rules."""

import json
from typing import Any

from trivet._core.switches import Switches
from trivet._proto import kv


def exceeded_quota(rules: kv.RuleSet, table: str, now_ms: int) -> str | None:
    """The name of a quota that refuses further bytes in a table, if there is one."""
    switches = Switches()
    switches.learn(rules)

    for listed in rules.rules:
        rule = json.loads(listed.definition)
        is_full = "quota_bytes" in rule and rule.get("used_bytes", 0) > rule["quota_bytes"]
        if not is_full or rule.get("observe") or not switches.state(listed.name, None, now_ms):
            continue
        if _names(rule.get("match", {}), table) and not _names(rule.get("except", {}), table):
            return listed.name
    return None


def _names(lists: dict[str, Any], table: str) -> bool:
    patterns = lists.get("table", [])
    return any(
        table.startswith(pattern[:-1]) if pattern.endswith("*") else table == pattern
        for pattern in ([patterns] if isinstance(patterns, str) else patterns)
    )
