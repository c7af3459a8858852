"""Measures links from and to MariaDB and PostgreSQL.

    cluster/benchmark sources [--only copy,age,age-cuts,memory,write-behind,schema] [--engine mariadb|postgres]

Each figure gets a new database server, three new nodes and a new runner. Rows have 256 bytes as JSON.

  copy          Rows a second from `link create` to the end of `link wait`, and those of `trivet import` for the same rows.
  age           The source age of linearizable reads of a table and of its view, while transactions of ten rows change
                --rate rows a second. An unknown age and a failed read count as infinite.
  age-cuts      The same with a view that shows whole transactions.
  memory        The peak memory of the runner after one transaction of --transaction-mib, in rows of 16 KiB.
  write-behind  Rows a second from `link create` to the end of `link wait`; then the same from `link resume`, for one change
                of each row.
  schema        One link with 20 tables: the rate of the copy of five times --rows, the processor time while the database is
                idle, and the peak memory of the runner after half of --transaction-mib in large rows is inserted and updated.

The times include the start of the link, which the copy of an empty table shows. Each figure ends with `link verify`. Stops
and wipes what it has started. Exits with 1 after a difference or a dead letter.
TRIVET_BIN=/path/to/trivet uses that binary and builds nothing.
"""

import argparse
import concurrent.futures
import contextlib
import hashlib
import itertools
import math
import pathlib
import random
import signal
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator, Sequence
from typing import Any

import databases

from measure import counters, linked, options, stores, tables

BASE = 10640  # port numbers start here
# The servers of the tests have too little memory for a measurement.
ENGINES = {"mariadb": ["innodb_buffer_pool_size=256M", "innodb_log_file_size=256M"],
           "postgres": ["shared_buffers=256MB", "max_wal_size=1GB"]}
FIRST_ID, FIRST_USER, USERS = 10_000_000, 10_000, 10_000
NOTE_BYTES = stores.VALUE_BYTES - len(f'{{"id":{FIRST_ID},"user_id":{FIRST_USER},"n":0,"note":""}}')
# The same note in Python and in SQL: hashes, so that rows do not compress to nothing.
HASHES = range(7)
NOTE = "LEFT(CONCAT({}), {})".format(", ".join(f"MD5(CONCAT(seq, {part}))" for part in HASHES), NOTE_BYTES)
LARGE_ROW_BYTES = 16 << 10
LARGE_NOTE = f"REPEAT(MD5(CONCAT(seq)), {LARGE_ROW_BYTES // 32})"
CHANGED_ROWS_MAX = 50_000
TRANSACTION_ROWS = 10
READ_PAUSE_MAX = 0.04
POSITIONS = ("CREATE TABLE trivet_links (target VARCHAR(200) PRIMARY KEY, link TEXT NOT NULL, link_id TEXT NOT NULL, "
             "token TEXT NOT NULL, progress TEXT NOT NULL)")
SCHEMA_TABLES = [f"part{number}" for number in range(20)]
IDLE_SECONDS = 5
LINK_TIMEOUT = ("--timeout", "10m")


class Site:
    """A server and a cluster. A link and its two tables have the same name."""

    def __init__(self, server: databases.Server, store: stores.Store, directory: pathlib.Path, wanted: argparse.Namespace) -> None:
        self.server, self.store, self.directory, self.wanted = server, store, directory, wanted
        (directory / "connections.toml").write_text(
            server.connection("source", ["blank", "copied", "aged", "bulky", *SCHEMA_TABLES])
            + server.connection("target", ["behind"], "writer"))

    def trivet(self, *arguments: str) -> Any:
        return self.store.cluster.trivet(*arguments, *stores.DEADLINE)

    def show(self, figure: str, value: float) -> None:
        tables.print_row([self.server.engine, figure, tables.number(value)])

    def file(self, name: str, text: str) -> str:
        (self.directory / name).write_text(text)
        return str(self.directory / name)

    def create_tables(self, names: Sequence[str]) -> None:
        for name in names:
            self.trivet("table", "create", name, "--hash", "--shards", "3")
        self.store.wait_for_carriers()

    @contextlib.contextmanager
    def verified(self, name: str, rows: int, parts: Sequence[str] = ()) -> Iterator[int]:
        """Creates the tables on both sides, and yields the pid of a new runner. In the end, the link must have this many equal rows."""
        for table in parts or [name]:
            self.server.sql(f"CREATE TABLE {table} (id BIGINT PRIMARY KEY, user_id INT, n INT, note TEXT)")
        # Version 0.4 needs this identity, and has no link with several tables.
        if self.server.engine == "postgres" and name != "behind" and not parts:
            self.server.sql(f"ALTER TABLE {name} REPLICA IDENTITY FULL")
        runner = linked.start_runner(self.store.cluster, self.directory, name)
        self.create_tables(parts or [name])
        yield runner.pid
        link = self.trivet("link", "verify", name)
        if link["bad_rows"] or link["verification"]["rows"] != rows:
            sys.exit(f"the link {name} must have {rows:,} rows and no dead letters: {link}")
        self.trivet("link", "drop", name, "--yes")
        runner.terminate()
        runner.wait()

    def insert(self, name: str, rows: int, note: str = NOTE, first_id: int = FIRST_ID) -> None:
        """Lets the server generate rows, in one transaction."""
        numbers = f"generate_series(0, {rows - 1}) AS seq" if self.server.engine == "postgres" else f"seq_0_to_{rows - 1}"
        self.server.sql(f"INSERT INTO {name} SELECT {first_id} + CAST(seq AS INTEGER), {FIRST_USER} + seq % {USERS}, 0, {note} FROM {numbers}")

    def import_rows(self, name: str, changes: int = 0) -> float:
        """Imports the rows that `insert` generates, with this value of `n`. Returns the seconds of the command."""
        def line(seq: int) -> str:
            note = "".join(hashlib.md5(f"{seq}{part}".encode(), usedforsecurity=False).hexdigest() for part in HASHES)
            return f'{{"id":{FIRST_ID + seq},"user_id":{FIRST_USER + seq % USERS},"n":{changes},"note":"{note[:NOTE_BYTES]}"}}\n'

        file = self.file("rows.jsonl", "".join(map(line, range(self.wanted.rows))))
        began = time.monotonic()
        self.trivet("import", name, file, "--key", "{id}")
        return time.monotonic() - began

    def until_applied(self, name: str, *command: str) -> float:
        """Runs a subcommand of `link`, and returns the seconds until the link has caught up."""
        began = time.monotonic()
        self.trivet("link", *command)
        self.trivet("link", "wait", name, *LINK_TIMEOUT)
        return time.monotonic() - began

    def link_source(self, name: str) -> float:
        ends = f'from = {{ connections = ["source"], tables = "shop.{name}" }}\nto = {{ table = "{name}", key = "{{id}}" }}'
        return self.until_applied(name, "create", self.file("link.toml", f"[links.{name}]\n{ends}"))

    def copy(self) -> None:
        rows = self.wanted.rows
        with self.verified("blank", 0):
            self.show("copy of an empty table, s", self.link_source("blank"))
        self.create_tables(["imported"])
        imported = self.import_rows("imported")
        with self.verified("copied", rows):
            self.insert("copied", rows)
            copied = self.link_source("copied")
        self.show("import, rows/s", rows / imported)
        self.show("copy, rows/s", rows / copied)
        self.show("copy ÷ import", imported / copied)

    def change_rows(self, rows: int) -> float:
        """Sends transactions through one client at the wanted rate. Returns the changes a second that it has reached."""
        count, began = math.ceil(self.wanted.rate * self.wanted.seconds / TRANSACTION_ROWS), time.monotonic()
        with subprocess.Popen(self.server.client(), stdin=subprocess.PIPE, stdout=subprocess.DEVNULL, text=True, cwd="/") as client:
            for number in range(count):
                first = FIRST_ID + number % (rows // TRANSACTION_ROWS) * TRANSACTION_ROWS
                print(f"UPDATE aged SET n = n + 1 WHERE id >= {first} AND id < {first + TRANSACTION_ROWS};", file=client.stdin, flush=True)
                time.sleep(max(0, began + (number + 1) * TRANSACTION_ROWS / self.wanted.rate - time.monotonic()))
        seconds, changes = time.monotonic() - began, int(self.server.sql("SELECT SUM(n) FROM aged"))
        if changes != count * TRANSACTION_ROWS:
            raise databases.Failed(f"the server has made {changes:,} of {count * TRANSACTION_ROWS:,} changes")
        return changes / seconds

    def source_age_ms(self, table: str, query: str) -> float:
        cluster = self.store.cluster
        reply = linked.read(cluster.http_base + random.choice(cluster.nodes), table, query)
        return math.inf if reply.source_age_ms is None else reply.source_age_ms

    def age_with_cuts(self) -> None:
        self.age("whole_transactions = true\n")

    def age(self, view_options: str = "whole_transactions = false\n") -> None:
        rows = max(TRANSACTION_ROWS, min(self.wanted.rows, CHANGED_ROWS_MAX))
        view = 'name = "by_user"\nkind = "rekeyed"\nshards = 3\n[[sources]]\ntable = "aged"\npartition_by = "user_id"\n'
        ages: dict[str, list[float]] = {"table": [], "view": []}
        with self.verified("aged", rows), concurrent.futures.ThreadPoolExecutor() as pool:
            self.trivet("view", "create", self.file("view.toml", view_options + view))
            self.insert("aged", rows)
            self.link_source("aged")
            self.store.wait_for_carriers()
            linked.wait_until("the view", lambda: self.source_age_ms("by_user", "limit=1") < math.inf)
            load = pool.submit(self.change_rows, rows)
            while not load.done():
                seq = random.randrange(rows)
                ages["table"].append(self.source_age_ms("aged", f"key={FIRST_ID + seq}"))
                ages["view"].append(self.source_age_ms("by_user", f"tag={FIRST_USER + seq % USERS}"))
                time.sleep(random.uniform(0, READ_PAUSE_MAX))
        self.show("changes/s", load.result())
        for name, values in ages.items():
            for percent in (50, 99):
                self.show(f"p{percent} source age of the {name} in {len(values)} reads, ms", stores.helpers.quantile(values, percent / 100))

    def write_behind(self) -> None:
        rows = self.wanted.rows
        link = '[links.behind]\nfrom = { table = "behind" }\nto = { connection = "target", table = "shop.behind", key = "{id}" }'
        self.server.sql(POSITIONS)
        with self.verified("behind", rows):
            self.import_rows("behind")
            inserted = self.until_applied("behind", "create", self.file("link.toml", link))
            self.trivet("link", "pause", "behind")
            self.import_rows("behind", changes=1)
            updated = self.until_applied("behind", "resume", "behind")
        self.show("write-behind of new rows, rows/s", rows / inserted)
        self.show("write-behind of changes, rows/s", rows / updated)

    def memory(self) -> None:
        rows = (self.wanted.transaction_mib << 20) // LARGE_ROW_BYTES
        with self.verified("bulky", rows) as runner:
            self.link_source("bulky")
            self.insert("bulky", rows, LARGE_NOTE)
            self.trivet("link", "wait", "bulky", *LINK_TIMEOUT)
            peak = counters.process_field(runner, "status", "VmHWM") / 1024
        self.show(f"peak memory of the runner for a transaction of {self.wanted.transaction_mib:,} MiB, MiB", peak)

    def idle_percent(self, pids: Sequence[int]) -> float:
        """The share of one core that these processes use together."""
        before = counters.cpu_seconds(pids)
        time.sleep(IDLE_SECONDS)
        return 100 * (counters.cpu_seconds(pids) - before) / IDLE_SECONDS

    def change_large_rows(self, rows: int) -> None:
        """Gives each table of the schema large rows, and then updates a small column of them while the link is paused."""
        for table in SCHEMA_TABLES:
            if self.server.engine == "postgres":
                # The log of an update then omits the note, and the runner takes it from the stored document.
                self.server.sql(f"ALTER TABLE {table} ALTER note SET STORAGE EXTERNAL")
            self.insert(table, rows, LARGE_NOTE, first_id=-rows)
        self.trivet("link", "wait", "schema", *LINK_TIMEOUT)

        self.trivet("link", "pause", "schema")
        self.server.sql("".join(f"UPDATE {table} SET n = 1 WHERE id < 0;" for table in SCHEMA_TABLES))
        self.until_applied("schema", "resume", "schema")

    def schema(self) -> None:
        count = len(SCHEMA_TABLES)
        rows = math.ceil(5 * self.wanted.rows / count)
        large_rows = math.ceil((self.wanted.transaction_mib << 19) / LARGE_ROW_BYTES / count)
        parts = "".join(f'tables.{table} = {{ from = "shop.{table}", key = "{{id}}" }}\n' for table in SCHEMA_TABLES)
        link = self.file("link.toml", f'[links.schema]\nfrom.connections = ["source"]\n{parts}')

        with self.verified("schema", count * (rows + large_rows), SCHEMA_TABLES) as runner:
            for table in SCHEMA_TABLES:
                self.insert(table, rows)
            self.show(f"copy of {count} tables, rows/s", count * rows / self.until_applied("schema", "create", link))
            self.show("their idle runner, % of a core", self.idle_percent([runner]))
            self.show("their idle nodes, % of a core", self.idle_percent(self.store.pids))

            self.change_large_rows(large_rows)
            peak = counters.process_field(runner, "status", "VmHWM") / 1024
        self.show(f"peak memory of the runner for {count} tables, MiB", peak)


# The large transactions come last, because their compactions would disturb the other figures.
FIGURES = {"copy": Site.copy, "age": Site.age, "age-cuts": Site.age_with_cuts, "write-behind": Site.write_behind,
           "schema": Site.schema, "memory": Site.memory}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--only", type=options.some_of(list(FIGURES)), default=",".join(FIGURES), help="figures (default: all)")
    parser.add_argument("--engine", type=options.some_of(list(ENGINES)), default=",".join(ENGINES), help="engines (default: both)")
    parser.add_argument("--rows", type=options.whole, default=200_000, help="rows to copy and to write behind")
    parser.add_argument("--rate", type=options.whole, default=5_000, help="changes a second while the age is measured")
    parser.add_argument("--seconds", type=options.whole, default=15, help="length of the measurement of the age")
    parser.add_argument("--transaction-mib", type=options.whole, default=1_024, help="size of the large transaction")
    wanted = parser.parse_args()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    for engine in wanted.engine:
        databases.find(engine)
    binary = stores.helpers.find_or_build()
    tables.print_head(["engine", "figure", "value"])
    for engine, figure in itertools.product(wanted.engine, wanted.only):
        with (tempfile.TemporaryDirectory() as directory,
              databases.Server(engine, directory, settings=ENGINES[engine]) as server,
              stores.trivet("sources", binary, BASE) as store):
            FIGURES[figure](Site(server, store, pathlib.Path(directory), wanted))


if __name__ == "__main__":
    try:
        main()
    except databases.Failed as error:
        sys.exit(f"error: {error}")
