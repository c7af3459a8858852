"""A link from MariaDB: create, change rows in SQL, verify, repair, sweep and drop. Its table equals the SQL table.

Each step waits for the link, so the model knows all versions, and the other features use the table like any other.
"""

import json
import shlex
from dataclasses import dataclass
from random import Random

import databases
from catalog import Catalog
from day import Day, Part, Skip, Step, expect, must, pick

from features.links import await_offer, ensure_runner
from features.rows import KEYS, TIMES, USERS
from features.tables import (
    NAMES,
    SOURCE_LINK,
    CreateTable,
    Table,
    Version,
    existing,
    fed_table,
)

CONNECTION = "mariadb"
ORIGIN = f"{CONNECTION}/shop.items"


class Database(Part):
    """The server, and the documents of its rows by key. It outlives the cluster."""

    def __init__(self) -> None:
        self.server: databases.Server | None = None
        self.documents: dict[str, str] = {}

    def connect(self, day: Day) -> None:
        """Starts the server if necessary, and gives the runner its connection."""
        if not self.server:
            try:
                self.server = day.servers.enter_context(databases.Server("mariadb", day.shell.directory / "db"))
            except databases.Missing:
                raise Skip from None
            day.shell.transcript.append("cluster/databases.py serve mariadb db &")
            self.sql(day, "CREATE TABLE items (id VARCHAR(8) PRIMARY KEY, user TEXT, shop INT, amount INT, at TEXT)")
            for key, user in zip(KEYS, USERS, strict=False):
                self.sql(day, self.change(key, user, 50))
        ensure_runner(day)
        connections = (day.shell.directory / "connections.toml").read_text("utf-8")
        if f"[{CONNECTION}]" not in connections:
            day.shell.write("next.toml", f"{connections}\n{self.server.connection(CONNECTION, NAMES)}")
            day.shell.transcript.append("mv next.toml connections.toml")
            (day.shell.directory / "next.toml").replace(day.shell.directory / "connections.toml")
            await_offer(day, CONNECTION)

    def sql(self, day: Day, statements: str) -> None:
        """Runs statements."""
        assert self.server
        day.shell.transcript.append(f"cluster/databases.py sql db {shlex.quote(statements)}")
        self.server.sql(statements)

    def change(self, key: str, user: str, amount: int) -> str:
        """Changes a row of the model, and returns the statement for that. The amount 0 deletes the row."""
        if not amount:
            self.documents.pop(key, None)
            return f'DELETE FROM items WHERE id = "{key}"'
        row = {"id": key, "user": user, "shop": 1, "amount": amount, "at": TIMES[amount % len(TIMES)]}
        self.documents[key] = json.dumps(row | {"_from": ORIGIN}, separators=(",", ":"))
        values = ", ".join(f"{column} = {json.dumps(value)}" for column, value in row.items())
        return f"INSERT INTO items SET {values} ON DUPLICATE KEY UPDATE {values}"

    def differences(self, table: Table) -> list[Version]:
        """The versions that make a table equal to the database."""
        rows = table.rows()
        wanted = (Version(key, self.documents.get(key)) for key in sorted({*rows, *self.documents}))
        return [version for version in wanted if version != rows.get(version.key)]


def require_link(day: Day) -> str:
    """The name of the fed table. Raises `Skip` if there is none."""
    name = fed_table(day)
    if not name:
        raise Skip
    return name


def catch_up(day: Day, *command: str) -> None:
    """Runs a command that waits for the link. Exactly the rows that differed then have one new version."""
    name = require_link(day)
    day.demand("link", *command, SOURCE_LINK)
    table = existing(day, name)
    table.versions += day.kept[Database].differences(table)
    table.compare(day.demand("scan", name))


def can_feed(day: Day, name: str) -> bool:
    """Whether the table is new, or has only rows of an earlier link, also changed or restored ones."""
    table = day.stored[Catalog].all(Table).get(name)
    rows = table.rows().values() if table else []
    return not fed_table(day) and all(ORIGIN in str(row.value) and not row.is_short_lived() for row in rows)


class AmongLinks:
    """Few days start a database, so its steps count as part of the feature `links`."""

    @classmethod
    def feature(cls) -> str:
        """The name of the feature."""
        return "links"


@dataclass(frozen=True)
class FeedTable(AmongLinks, Step):
    """Creates the link, and its table if necessary."""

    table: str
    weight = 0.8

    @classmethod
    def draw(cls, day: Day, random: Random) -> Step:
        if not day.shell.supports("link verify", "--repair"):
            raise Skip
        names = [name for name in NAMES if can_feed(day, name)]
        return cls(pick(random, [name for name in names if name in day.stored[Catalog].entries] or names))

    def run(self, day: Day) -> bool:
        if not can_feed(day, self.table):
            raise Skip
        day.kept[Database].connect(day)
        if self.table not in day.stored[Catalog].entries:
            CreateTable(self.table, shards=2).run(day)
        table = existing(day, self.table)
        source = f'from = {{ connections = ["{CONNECTION}"], tables = "shop.items" }}'
        text = f'[links.{SOURCE_LINK}]\n{source}\nto = {{ table = "{self.table}", key = "{{id}}" }}'
        reasons = must(table.default_ttl_ms, "the table has a default time to live", 1)
        if not day.attempt(["link", "create", day.shell.write("link.toml", text)], reasons):
            return False
        table.links |= {SOURCE_LINK}
        catch_up(day, "wait")
        return True


@dataclass(frozen=True)
class ChangeSource(AmongLinks, Step):
    """Writes or deletes a row in SQL. If the change bypasses the log, `cure` names the command that corrects the table."""

    key: str
    amount: int = 0
    user: str = USERS[0]
    cure: str = ""
    weight = 8

    @classmethod
    def draw(cls, day: Day, random: Random) -> Step:
        require_link(day)
        amount = random.randint(1, 99) if random.random() < 0.7 else 0
        return cls(random.choice(KEYS), amount, random.choice(USERS), random.choice(("", "", "", "verify", "sweep")))

    def run(self, day: Day) -> bool:
        table, database = existing(day, require_link(day)), day.kept[Database]
        database.sql(day, "SET sql_log_bin = 0; " * bool(self.cure) + database.change(self.key, self.user, self.amount))
        if self.cure == "sweep":
            day.demand("link", "sweep", SOURCE_LINK)
        if self.cure != "verify":
            catch_up(day, "wait")
            return True
        answer, count = day.shell.run("link", "verify", SOURCE_LINK), len(database.differences(table))
        expect(answer.exit_code, 6 if count else 0, "`link verify` has a wrong exit code")
        kind = "extra" if not self.amount else "different" if self.key in table.rows() else "missing"
        expect(answer.json()["verification"]["examples"], [f"{kind}: {self.key}"] * count, "`link verify` names wrong rows")
        catch_up(day, "verify", "--repair")
        return True


@dataclass(frozen=True)
class DropSource(AmongLinks, Step):
    """Drops the link. Its table keeps the rows, and accepts writes again."""

    weight = 2

    @classmethod
    def draw(cls, day: Day, random: Random) -> Step:
        require_link(day)
        return cls()

    def run(self, day: Day) -> bool:
        existing(day, require_link(day)).links -= {SOURCE_LINK}
        day.demand("link", "drop", SOURCE_LINK, "--yes")
        return True
