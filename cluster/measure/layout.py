"""Reads which Raft groups hold the tables of orders, and places these tables by hand."""

import concurrent.futures
import dataclasses
import json
import subprocess
import sys
import tempfile
import time
from collections.abc import Collection
from typing import Any

from .linked import wait_until
from .order_service import wait_for_views
from .orders import SHIPPED_TABLE, SHIPPED_VIEWS
from .stores import DEADLINE, Store
from .tables import progress

KEYS_TABLE, UNRELATED_NAME = "order_keys", "unplaced_keys"
# The service refuses calls without its archive.
ARCHIVE = ("orders_archive", "orders_archive_by_user", "orders_archive_stats")
JOB_TABLES = (SHIPPED_TABLE, KEYS_TABLE, *SHIPPED_VIEWS, *ARCHIVE)
CHECKOUT_TABLES = (*JOB_TABLES, "product_stock", "user_balances", "queue.order_timeouts")
SLOTS, COPIES = 65_536, 3
MOVES_AT_ONCE = 12
PLACING_SECONDS_MAX, POLL_SECONDS = 120, 0.2


@dataclasses.dataclass(frozen=True)
class RaftGroup:
    """A carrier, or a shard without one."""

    id: int
    leader: int | None
    nodes: tuple[int, ...]
    shards: frozenset[int]
    order_slots: int  # how many slots of `orders` it holds

    def __str__(self) -> str:
        nodes = " ".join(f"{node}{'*' * (node == self.leader)}" for node in self.nodes)
        return f"{self.order_slots / SLOTS:.0%} on {nodes} ({len(self.shards)} shards)"


@dataclasses.dataclass(frozen=True)
class Layout:
    """The Raft groups of the tables that a job uses."""

    groups: tuple[RaftGroup, ...]

    @classmethod
    def of(cls, store: Store) -> "Layout":
        members: dict[int, list[Any]] = {}
        for shard in shards_of(store, JOB_TABLES):
            members.setdefault(shard["carrier"] or shard["id"], []).append(shard)

        def group(number: int, shards: list[Any]) -> RaftGroup:
            slots = sum(len(slots_of(shard)) for shard in shards if shard["table"] == SHIPPED_TABLE)
            return RaftGroup(number, shards[0]["leader"], tuple(sorted(nodes_of(shards[0]))),
                             frozenset(shard["id"] for shard in shards), slots)

        return cls(tuple(group(*pair) for pair in members.items()))

    @property
    def order_groups(self) -> int:
        return sum(group.order_slots > 0 for group in self.groups)

    @property
    def is_gathered(self) -> bool:
        """Whether every shard shares a carrier with some orders."""
        return all(group.leader and group.order_slots and group.id not in group.shards for group in self.groups)

    def __str__(self) -> str:
        apart = sum(len(group.shards) for group in self.groups if not group.order_slots)
        return "; ".join(str(group) for group in self.groups if group.order_slots) + (f"; {apart} shards apart" if apart else "")


def shards_of(store: Store, tables: Collection[str]) -> list[Any]:
    """The shards of these tables. A saturated cluster may need several attempts to report them."""
    return [shard for shard in wait_until("the status of the cluster", store.cluster.shards) if shard["table"] in tables]


def nodes_of(shard: Any) -> set[int]:
    return {replica["node"] for replica in shard["replicas"]}


def slots_of(shard: Any) -> range:
    # A bound is four bytes for the table and two for the slot. The table's own bounds have no slot.
    start, end = (int(shard[bound][8:12] or "0", 16) for bound in ("start_hex", "end_hex"))
    return range(start, end or SLOTS)


@dataclasses.dataclass(frozen=True)
class HandPlacement:
    """Gives each of `groups` carriers an equal range of slots of all `tables`, on neighbouring nodes."""

    store: Store
    groups: int
    tables: Collection[str] = JOB_TABLES

    def set_up(self) -> None:
        """Creates the tables and places them. Balancing stays paused."""
        self.run("cluster", "pause")
        self.run("cluster", "settings", "set", "carriers.gather_after_ms=1")
        self.create_tables()

        if self.run("table", "describe", SHIPPED_TABLE).get("owner"):
            self.place()
        else:
            # Shards join carriers only while balancing runs. A release without owners would then bring the tables of
            # orders back together, which it recognises by the name of this table.
            self.run("table", "rename", KEYS_TABLE, UNRELATED_NAME)
            self.place()
            self.run("table", "rename", UNRELATED_NAME, KEYS_TABLE)

        wait_until("the leaders of the carriers", self.transfer_leaders)
        wait_for_views(self.store)

    def run(self, *arguments: object) -> Any:
        return self.store.cluster.trivet(*map(str, arguments), *DEADLINE)

    def attempt(self, *arguments: object) -> None:
        """Runs a command that a changing shard may refuse. The caller checks the effect, and tries again."""
        cluster = self.store.cluster
        subprocess.run([cluster.binary, *map(str, arguments)], env=cluster.environment, stdout=subprocess.DEVNULL, check=False)

    def create_tables(self) -> None:
        """Leaves only `tables`, with one shard for each group. Further shards would make the balancer move these."""
        setup = ["order", "setup", "--shards", self.groups, *(["--checkout"] if "product_stock" in self.tables else [])]
        unused = [one for one in self.run(*setup, "--dry-run") if one["name"] not in self.tables]
        # The set-up leaves existing tables unchanged, which saves it many shards.
        for table in (one["name"] for one in unused if one["kind"] == "table"):
            self.run("table", "create", table, "--hash", "--shards", 1)

        self.run(*setup)
        for one in reversed(unused):
            self.run(one["kind"], "drop", one["name"], *(["--yes"] if one["kind"] == "table" else []))

        for view in SHIPPED_VIEWS:
            if len(self.run("shard", "list", view)) != self.groups:
                definition = self.run("view", "describe", view)["definition"]
                self.run("view", "drop", view)
                with tempfile.NamedTemporaryFile("w", prefix="trivet-view-", suffix=".json") as file:
                    json.dump({**definition, "shards": self.groups}, file)
                    file.flush()
                    self.run("view", "create", file.name)

    def shards(self) -> list[Any]:
        return shards_of(self.store, {*self.tables, UNRELATED_NAME})

    def home_of(self, shard: Any) -> list[int]:
        """The nodes that the shard belongs on, beginning with its leader."""
        slots = slots_of(shard)
        group = slots[len(slots) // 2] * self.groups // SLOTS
        nodes = len(self.store.cluster.nodes)
        return [(group * nodes // self.groups + copy) % nodes + 1 for copy in range(COPIES)]

    def move_home(self, shard: Any) -> None:
        present = nodes_of(shard)
        home = set(self.home_of(shard))
        for source, target in zip(present - home, home - present, strict=False):
            self.attempt("shard", "move", shard["id"], "--from", source, "--to", target, "--wait=20s")

    def place(self) -> None:
        deadline = time.monotonic() + PLACING_SECONDS_MAX
        is_paused = True
        while time.monotonic() < deadline:
            shards = self.shards()
            astray = [shard for shard in shards if nodes_of(shard) != set(self.home_of(shard))]
            carriers = {shard["carrier"] for shard in shards}
            needs_balancer = not astray and (None in carriers or len(carriers) != self.groups)

            if needs_balancer == is_paused:
                self.run("cluster", "resume" if is_paused else "pause")
                is_paused = not is_paused
            elif astray:
                progress(f"{self.store.name}: moving {len(astray)} shards")
                with concurrent.futures.ThreadPoolExecutor(MOVES_AT_ONCE) as pool:
                    list(pool.map(self.move_home, astray))
            elif is_paused:
                return
            time.sleep(POLL_SECONDS)
        sys.exit(f"the shards of {self.store.name} are not in place after {PLACING_SECONDS_MAX} s: {Layout.of(self.store)}")

    def transfer_leaders(self) -> bool:
        """Returns true if no transfer was needed."""
        wrong = {shard["carrier"]: leader for shard in self.shards() if shard["leader"] != (leader := self.home_of(shard)[0])}
        for carrier, leader in wrong.items():
            self.attempt("shard", "transfer", carrier, "--to", leader)
        return not wrong
