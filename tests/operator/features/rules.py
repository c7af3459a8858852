"""Rules: apply, switch and drop them, and probe their effect with reads on behalf of a user. Plans and checks.

Every rule names its users, so that no rule concerns the commands of other features.
"""

import json
from collections import Counter
from dataclasses import dataclass, replace
from random import Random
from typing import Any

import clock
from catalog import Catalog
from clock import HOUR, SECOND, Window
from day import Day, Part, Reason, Skip, State, Step, judge, may, must, option, pick
from shell import Fault

from features.rows import USERS, is_absent_key
from features.tables import Table, draw_table, existing

NAMES = ("shed", "blacklist", "throttle")
LIMITS = ("1/h per user", "2/h per user", "1000/s per user")
SHORT_MS = 300
# Other nodes learn of a change a moment after the command has ended.
SPREAD_MS = 5 * SECOND
PROBES = 3
PLAN = "peak"
ALLOWED = 4
DENIED = 7


@dataclass(frozen=True)
class Rule:
    """A rule. Without a table, it is a switch. Without a limit, it refuses."""

    table: str = ""
    users: tuple[str, ...] = ()
    limit: str = ""
    wait: bool = False
    percent: int = 100
    on: bool = True
    off_until: Window | None = None
    until: Window | None = None
    # For a switch that is on for a time: its state afterwards.
    earlier: "Rule | None" = None

    def returned(self) -> "Rule":
        """The switch after its time."""
        if not self.earlier:
            return self
        pauses = [pause for pause in (self.off_until, self.earlier.off_until) if pause]
        off_until = max(pauses, key=lambda pause: pause.start, default=None)
        return replace(self.earlier, on=self.on and self.earlier.on, off_until=off_until)

    def has_ended(self) -> bool:
        """Whether its `until` can have passed."""
        return bool(self.until and self.until.start <= clock.now())

    def concerns(self, table: str, user: str) -> bool:
        """Whether it is on and matches a call, apart from its share. Its short timers must have ended."""
        is_off = not self.on or bool(self.off_until and self.off_until.start > clock.now())
        return not is_off and not self.has_ended() and self.table == table and user in self.users

    def difference(self, listed: Any) -> str | None:
        """The first field in which an entry of `rule list` differs."""

        def agrees(timer: Window | None, milliseconds: int | None) -> bool:
            if milliseconds is None:
                return not timer or timer.start <= clock.now()
            return bool(timer and milliseconds in timer)

        if self.earlier and self.has_ended() and "until_ms" not in listed:
            return self.returned().difference(listed)

        match = listed.get("match", {})
        fields = {
            "match": (match.get("table", [""]), tuple(match.get("user", ()))) == ([self.table], self.users),
            "effect": (listed.get("limit", ""), "wait_ms" in listed) == (self.limit, self.wait),
            "share": listed.get("share_per_mille", 1_000) == self.percent * 10,
            "until": agrees(self.until, listed.get("until_ms")),
            "state": listed.get("on", True) == self.on and agrees(self.off_until, listed.get("off_until_ms")),
        }
        return next((field for field, is_equal in fields.items() if not is_equal), None)


class Rules(Part):
    """The rules by name, and what the probes have used up of the limits."""

    def __init__(self) -> None:
        self.named: dict[str, Rule] = {}
        self.changed_ms = 0
        # A limit can have counted at most `calls` of a user. It must have counted those that `passed` it.
        self.calls: Counter[str] = Counter()
        self.passed: Counter[tuple[str, str]] = Counter()

    def change(self, day: Day, name: str, rule: Rule | None) -> None:
        """Sets or removes a rule."""
        self.named.pop(name, None)
        if rule:
            self.named[name] = rule
        self.changed_ms = clock.now()
        with day.shell.quietly():
            self.check(day)

    def protects(self, table: str) -> bool:
        return any(rule.table == table for rule in self.named.values())

    def check(self, day: Day) -> None:
        # Counts need not survive a change or a restart, and both end with this check.
        self.passed.clear()
        listed = day.demand("rule", "list").json()
        for name in sorted(listed.keys() | self.named.keys()):
            rule = self.named.get(name)
            if not rule or (name not in listed and not rule.has_ended()):
                raise Fault("`rule list` shows wrong names", f"expected {sorted(self.named)}, found {sorted(listed)}")
            if name in listed and (field := rule.difference(listed[name])):
                raise Fault(f"a rule has a wrong {field}", f"expected {rule}, found {listed[name]}")

    def after_restore(self, day: Day, saved: list[State], *, whole: bool, replace: bool) -> None:
        with day.shell.quietly():
            listed = day.demand("rule", "list").json()
        for name in NAMES:
            old = [rule for state in saved if (rule := state[Rules].named.get(name))]
            if name in listed and (replace or name not in self.named or self.named[name].has_ended()):
                if restored := next((rule for rule in old if not rule.difference(listed[name])), None):
                    self.named[name] = restored
            elif name not in listed and whole and len(old) == len(saved) and not any(rule.has_ended() for rule in old):
                day.harmless.append(Fault("`restore` loses a rule", name))
        self.changed_ms = clock.now()
        with day.shell.quietly():
            self.check(day)

    def refusals(self, table: str, user: str) -> list[Reason]:
        """The reasons to refuse the next call of a user. The model does not know which users are in a share."""
        reasons = []
        for name, rule in self.named.items():
            if not rule.concerns(table, user):
                continue
            if not rule.limit:
                reasons += (must if rule.percent == 100 else may)(True, "a rule refuses the call", "REFUSED_BY_RULE")
            elif "/h" in rule.limit:
                # With `wait`, calls keep equal intervals, so the second one would wait for too long.
                allowed = 1 if rule.wait else int(rule.limit.split("/")[0])
                used_up = rule.percent == 100 and not rule.wait and self.passed[name, user] >= allowed
                reasons += must(used_up, "a limit is used up", "RATE_LIMITED")
                reasons += may(self.calls[user] >= allowed, "a limit can be used up", "RATE_LIMITED")
        return reasons


def timer(window: Window, milliseconds: int) -> Window | None:
    """The end of an optional duration."""
    return window.later(milliseconds) if milliseconds else None


def settled(day: Day) -> Rules:
    """The rules, once their short timers have ended."""
    rules = day.stored[Rules]
    day.shell.wait_for([end for rule in rules.named.values() for end in (rule.until, rule.off_until)])
    return rules


def draw_rule(day: Day, random: Random) -> str:
    """Mostly the name of a rule."""
    return pick(random, NAMES if random.random() < 0.15 else day.stored[Rules].named)


@dataclass(frozen=True)
class ApplyRule(Step):
    """Creates or replaces a rule."""

    name: str
    table: str
    users: list[str]
    limit: str = ""
    wait: bool = False
    percent: int = 100
    until_ms: int = 0
    weight = 3

    @classmethod
    def draw(cls, day: Day, random: Random) -> Step:
        name, old = random.choice(NAMES), day.stored[Rules].named
        table = old[name].table if name in old and old[name].table else draw_table(day, random)
        users = sorted(random.sample(USERS, random.choice((0, 1, 2, 3, 3))))
        limit = random.choice(LIMITS) if name == "throttle" or random.random() < 0.2 else ""
        percent, until_ms = random.choice((100, 100, 50)), random.choice((0, 0, 0, SHORT_MS, 2 * HOUR))
        return cls(name, table, users, limit, bool(limit) and random.random() < 0.4, percent, until_ms)

    def run(self, day: Day) -> bool:
        wait = self.wait and bool(self.limit)
        fields: dict[str, object] = {"match": {"table": self.table, "user": self.users}}
        fields |= {"limit": self.limit} if self.limit else {"refuse": True}
        fields |= {"wait": "50ms"} if wait else {}
        fields |= {"share": f"{self.percent}%"} if self.percent != 100 else {}
        fields |= {"until": clock.duration(self.until_ms)} if self.until_ms else {}
        file = day.shell.write("rule.json", json.dumps({self.name: fields}))
        answer = day.attempt(["rule", "apply", file], may(not self.users, "the list is empty", "INVALID_REQUEST"))
        if not answer:
            return False
        until = timer(answer.window, self.until_ms)
        rule = Rule(self.table, tuple(self.users), self.limit, wait, self.percent, until=until)
        day.stored[Rules].change(day, self.name, rule)
        if not self.users and self.table in day.stored[Catalog].all(Table):
            # A rule that matches too much would disturb all later steps, so it must be found now.
            ProbeRules(self.table, USERS[0]).run(day)
        return True


@dataclass(frozen=True)
class SwitchRule(Step):
    """Turns a rule on or off. Only the fields that the command names may change."""

    name: str
    on: bool
    for_ms: int = 0
    percent: int = 0
    weight = 3

    @classmethod
    def draw(cls, day: Day, random: Random) -> Step:
        on = random.random() < 0.5
        percent = random.choice((0, 0, 50, 100)) if on else 0
        return cls(draw_rule(day, random), on, random.choice((0, 0, SHORT_MS, HOUR)), percent)

    def run(self, day: Day) -> bool:
        rules = settled(day)
        rule = rules.named.get(self.name, Rule(on=False))
        if rule.has_ended():
            raise Skip
        words = ["rule", "on" if self.on else "off", self.name, *option("--share", self.percent and f"{self.percent}%")]
        answer = day.demand(*words, *option("--for", self.for_ms and clock.duration(self.for_ms)))
        if self.name not in rules.named and self.name not in answer.errors:
            raise Fault("a switch is created silently", self.name)
        end = timer(answer.window, self.for_ms)
        if self.on and end and not rule.table:
            is_paused = bool(rule.off_until and rule.off_until.start > clock.now())
            is_change = bool(rule.earlier) or is_paused or self.percent not in (0, rule.percent)
            earlier = rule.earlier or rule
            rule = replace(rule, earlier=replace(earlier, on=earlier.on and rule.on and is_change))
        elif rule.earlier and self.percent:
            rule = replace(rule, earlier=replace(rule.earlier, percent=self.percent))
        if self.on:
            rule = replace(rule, on=True, off_until=None, until=end or rule.until, percent=self.percent or rule.percent)
        else:
            rule = replace(rule, on=bool(end), off_until=end)
        rules.change(day, self.name, rule)
        return True


@dataclass(frozen=True)
class DropRule(Step):
    """Removes a rule."""

    name: str
    weight = 0.7

    @classmethod
    def draw(cls, day: Day, random: Random) -> Step:
        return cls(draw_rule(day, random))

    def run(self, day: Day) -> bool:
        rules = settled(day)
        rule = rules.named.get(self.name)
        reasons = must(not rule, "the rule does not exist", 1, 3) + may(rule and rule.has_ended(), "it has ended", 1, 3)
        if not day.attempt(["rule", "drop", self.name], reasons):
            return False
        rules.change(day, self.name, None)
        return True


def probe(day: Day, table: str, user: str) -> bool:
    """Reads a key on behalf of a user. Returns whether the rules let the call pass."""
    rules = settled(day)
    while True:
        spreading = day.cluster.size > 1 and clock.now() < rules.changed_ms + SPREAD_MS
        answer = day.shell.run("get", table, "absent", "--on-behalf-of", user)
        reasons = rules.refusals(table, user)
        rules.calls[user] += 1
        try:
            passed = judge(replace(answer, exit_code=0) if is_absent_key(answer) else answer, reasons)
        except Fault:
            if not spreading:
                raise
            day.shell.sleep(rules.changed_ms + SPREAD_MS - clock.now())
            rules.passed.clear()
            continue
        if passed:
            rules.passed.update((name, user) for name, rule in rules.named.items() if rule.concerns(table, user))
        return passed


@dataclass(frozen=True)
class ProbeRules(Step):
    """Makes some calls for a user."""

    table: str
    user: str
    weight = 4
    reads_only = True

    @classmethod
    def draw(cls, day: Day, random: Random) -> Step:
        tables = (rule.table for rule in day.stored[Rules].named.values() if rule.table)
        return cls(pick(random, tables), random.choice(USERS))

    def run(self, day: Day) -> bool:
        existing(day, self.table)
        passed = [probe(day, self.table, self.user) for _ in range(PROBES)]
        return all(passed)


@dataclass(frozen=True)
class TurnPlan(Step):
    """Defines a plan, turns it on, perhaps overrules it for one rule, and ends it. Then the rules must be as before."""

    on: list[str]
    off: list[str]
    overruled: str = ""
    dropped_while_on: bool = False

    @classmethod
    def draw(cls, day: Day, random: Random) -> Step:
        names = sorted({draw_rule(day, random) for _ in range(3)})
        on = [name for name in names if random.random() < 0.5]
        return cls(on, [name for name in names if name not in on], random.choice(["", *names]), random.random() < 0.3)

    def run(self, day: Day) -> bool:
        rules, turned = settled(day), dict.fromkeys(self.on, True) | dict.fromkeys(self.off, False)
        if not day.shell.supports("rule", "check") or not turned or any(rule.has_ended() for rule in rules.named.values()):
            raise Skip
        file = day.shell.write("plan.json", json.dumps({PLAN: {"plan": {"on": self.on, "off": self.off}}}))
        missing = must(turned.keys() - rules.named.keys(), "the plan names a missing rule", "INVALID_REQUEST")
        if not day.attempt(["rule", "apply", file], missing):
            return False
        own = dict(rules.named)
        if (shown := set(day.demand("rule", "on", PLAN, "--dry-run").json())) != {PLAN, *turned}:
            raise Fault("a preview names wrong rules", f"expected {sorted(turned)} and the plan, found {sorted(shown)}")
        rules.change(day, PLAN, Rule(on=False))
        day.demand("rule", "on", PLAN)
        rules.named |= {name: replace(own[name], on=on, off_until=None) for name, on in turned.items()}
        rules.change(day, PLAN, Rule())
        day.attempt(["rule", "drop", min(turned)], must(True, "a plan needs the rule", "INVALID_REQUEST"))
        if self.overruled in turned:
            SwitchRule(self.overruled, not turned[self.overruled]).run(day)
            own[self.overruled] = rules.named[self.overruled]
        rules.named = own
        if not self.dropped_while_on:
            day.demand("rule", "off", PLAN)
            rules.change(day, PLAN, Rule(on=False))
        day.demand("rule", "drop", PLAN)
        rules.change(day, PLAN, None)
        return True


@dataclass(frozen=True)
class CheckActions(Step):
    """Limits a new action, and asks about it. Each question has a user or key, a cost, and whether it is a dry run."""

    period: str
    per: str
    questions: list[tuple[str, int, bool]]

    @classmethod
    def draw(cls, day: Day, random: Random) -> Step:
        questions = [(random.choice("ab"), random.choice((1, 1, 2, 5)), random.random() < 0.2) for _ in range(8)]
        return cls(random.choice(("h", "day")), random.choice(("user", "key")), questions)

    def run(self, day: Day) -> bool:
        # The counts begin again at midnight.
        if not day.shell.supports("rule", "check") or -clock.now() % (24 * HOUR) < HOUR // 6:
            raise Skip
        action = f"action-{day.label()}"
        fields = {"match": {"action": action}, "limit": f"{ALLOWED}/{self.period} per {self.per}"}
        day.demand("rule", "apply", day.shell.write("action.json", json.dumps({action: fields})))
        day.eventually(lambda: day.shell.run("rule", "check", action, "--dry-run").exit_code == 0, "a rule is unknown")
        used: Counter[str] = Counter()
        for who, cost, dry_run in self.questions:
            words = ["--key" if self.per == "key" else "--on-behalf-of", who, "--cost", str(cost)]
            answer = day.shell.run("rule", "check", action, *words, *option("--dry-run", dry_run))
            allowed = judge(answer, must(used[who] + cost > ALLOWED, "a limit is used up", DENIED))
            used[who] += cost if allowed and not dry_run else 0
            found = answer.json()
            expected = (allowed, ALLOWED - used[who], allowed or cost > ALLOWED)
            if (found["allowed"], found["remaining"], not found["retry_after_ms"]) != expected:
                raise Fault("`rule check` gives a wrong answer", f"expected {expected}, found {found}")
        day.demand("rule", "drop", action)
        if self.period == "day":
            day.demand("table", "drop", "trivet.quotas", "--yes")
        return True
