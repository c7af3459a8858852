"""One day's database, node and links, and the checks of Trivet's claims.

The rows do not change during a check. So a read whose source age is less than the time since the last change must
have exactly the rows of SELECT, and so must a read after `link wait`. Only the first may lack a new column, which the
link fills in while the table stays fresh.
"""

import json
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from pathlib import Path
from random import Random

import baskets
import databases
import oracle
from columns import SECRET
from database import Database
from fault import Fault, wait_until
from links import Links
from mysql_database import Mysql
from postgres_database import Postgres
from shop import Shop, Table

from node import Node

EXIT_TIMEOUT = 4
READ_PAUSE_SECONDS = 0.1
# While reads fail, the day looks this often for a stopped link.
STATUS_SECONDS = 1
# After a loss of history, the link has this long to make a wrong claim before the operator acts.
OPERATOR_SECONDS = 3


class Day:
    """The state of a day. `cleanup` ends its processes."""

    def __init__(
        self, binary: Path, engine: str, random: Random, directory: Path, cleanup: ExitStack, timeout: int
    ) -> None:
        self.random, self.timeout = random, timeout
        self.began_at = time.monotonic()
        self.node = Node(binary, directory / "trivet")
        cleanup.callback(self.node.close)
        self.database: Database = (Postgres if engine.startswith("postgres") else Mysql)(engine, directory, cleanup)
        self.shop = Shop(self.database, random)
        self.links = Links(self.node, self.shop)
        # Only one link for all tables shows whole transactions.
        self.view: baskets.BasketView | None = None
        # The columns that each table had at the last comparison after `link wait`.
        self.filled: dict[str, set[str]] = {}
        self.is_paused = False
        # What has happened, for the report of a fault.
        self.transcript: list[str] = []
        self.comparisons = 0

    def note(self, text: str) -> None:
        """Adds a detail to the present step."""
        self.record(f"    {text}")

    def record(self, line: str) -> None:
        """Adds a line to the transcript."""
        self.transcript.append(f"{time.monotonic() - self.began_at:7.1f} s  {line}")

    def begin(self) -> None:
        """Creates the shop, and links it."""
        self.shop.create()
        if isinstance(self.database, Postgres):
            self.database.add_hazards(self.random)
        self.connect(self.database.server)
        self.node.start_runner()

        offset = self.database.statement_log().stat().st_size
        self.links.create()
        self.shop.write(*self.shop.changes())
        self.wait()
        assert self.database.tables_read_since(offset), "the statement log must show the first copy"
        if self.links.is_one_link:
            self.view = baskets.BasketView(self.node)
        self.compare_after_wait()

    def end(self) -> None:
        """Makes both checks, and searches all that Trivet has stored or logged for the excluded values."""
        self.shop.place_basket()
        self.check_reads()
        self.check_wait()
        if self.view:
            wait_until("the watch shows a basket", self.view.check_versions)
        self.node.close()
        if files := self.node.files_with(SECRET):
            raise Fault("an excluded value appears", f"in {', '.join(files)}")

    def connect(self, server: databases.Server) -> None:
        """Points the runner to a server."""
        self.node.write("connections.toml", self.database.connection(server, list(self.shop.tables)))

    def steer(self, verb: str) -> None:
        """Runs a command for each link."""
        self.note(f"link {verb}")
        with ThreadPoolExecutor() as pool:
            list(pool.map(self.node.demand, [f"link {verb} {name}" for name in self.links.names()]))

    def resume(self) -> None:
        """Ends a pause. Until then, reads may fail but must not be wrong."""
        if self.is_paused:
            self.read_until(0)
            self.steer("resume")
            self.is_paused = False

    def check(self) -> None:
        """Makes one of the two checks."""
        self.random.choice((self.check_reads, self.check_reads, self.check_wait))()

    def check_reads(self) -> None:
        """Reads with a bound on the source age must soon succeed, and have the right rows."""
        self.resume()
        self.note("check reads with --max-source-age")
        if behind := self.read_until(self.timeout, needs_no_operator=True):
            raise Fault("the link does not catch up", f"{behind}: {json.dumps(self.node.documents('link list'))}")
        self._check_view()

    def check_wait(self) -> None:
        """`link wait` must succeed, and the tables must then have the right rows."""
        self.wait()
        self.compare_after_wait()

    def check_or_sweep(self) -> None:
        """After a loss of history, the link may wait for `link sweep`. It must make no wrong claim meanwhile."""
        self.resume()
        self.note("check reads with --max-source-age, which may fail")
        if self.read_until(OPERATOR_SECONDS):
            self.steer("sweep")
        self.check_wait()

    def wait(self) -> None:
        """Runs `link wait` for each link."""
        self.resume()
        self.note("link wait")
        with ThreadPoolExecutor() as pool:
            lines = [f"link wait {name} --timeout {self.timeout}s" for name in self.links.names()]
            failed = [answer for answer in pool.map(self.node.run, lines) if answer.returncode != 0]
        if failed:
            self._check_status()
            kind = "the link does not catch up" if failed[0].returncode == EXIT_TIMEOUT else "`link wait` fails"
            raise Fault(kind, failed[0].stderr.strip())

    def compare_after_wait(self) -> None:
        """Compares all tables."""
        rows = self._select()
        for table in self.links.tables():
            output = self.node.demand(f"scan {table.name} -o jsonl")
            self._compare(table, rows[table.name], output, "`link wait` succeeds with wrong rows")
            self.filled[table.name] = {name for row in rows[table.name] for name in row}
        self._check_view()

    def copies(self) -> list[str]:
        """The runner's log line for each copy so far."""
        return [line for line in self.node.log("runner").splitlines() if "the link copies a table" in line]

    def read_until(self, seconds: float, needs_no_operator: bool = False) -> list[str]:
        """Reads each table until it claims to have the last change, and compares it. Returns the tables that never do."""
        rows, behind = self._select(), self.links.tables()
        started = looked = time.monotonic()
        while True:
            while behind and self._read_fresh(behind[0], rows[behind[0].name]):
                behind.pop(0)
            if not behind or time.monotonic() - started >= seconds:
                return [table.name for table in behind if not self._read_fresh(table, rows[table.name])]
            if needs_no_operator and time.monotonic() - looked > STATUS_SECONDS:
                self._check_status()
                looked = time.monotonic()
            behind.append(behind.pop(0))
            time.sleep(READ_PAUSE_SECONDS)

    def _check_view(self) -> None:
        """The view must soon claim to have the last change, and then equal the join of its tables."""
        if not self.view:
            return
        deadline = time.monotonic() + self.timeout
        while (output := self._scan_since(baskets.NAME, self.database.changed_at)) is None:
            if time.monotonic() > deadline:
                raise Fault("the view does not catch up", json.dumps(self.node.documents("link list")))
            time.sleep(READ_PAUSE_SECONDS)

        rows = self.database.select(["checkout.baskets", "checkout.basket_items"])
        self.view.compare(output, *rows.values())
        self.view.check_versions()

    def _read_fresh(self, table: Table, rows: list[oracle.Row]) -> bool:
        output = self._scan_since(table.name, self.database.changed_at)
        if output is None:
            return False

        filled = {*self.filled.get(table.name, ()), *table.primary, *table.parents}
        rows = [
            {name: value if name in filled else oracle.OneOf((value, oracle.ABSENT)) for name, value in row.items()}
            for row in rows
        ]
        self._compare(table, rows, output, "a read with a fresh source age has wrong rows")
        return True

    def _scan_since(self, name: str, moment: float) -> str | None:
        """The rows, if the table or view claims to have all changes up to this moment."""
        bound_ms = int((time.monotonic() - moment) * 1_000)
        if bound_ms <= 0:
            return None
        answer = self.node.run(f"scan {name} --max-source-age {bound_ms}ms -o jsonl")
        if answer.returncode != 0 and "SOURCE_BEHIND" not in answer.stderr:
            raise Fault("a command fails", f"trivet scan {name}: {answer.stderr.strip()}")
        return answer.stdout if answer.returncode == 0 else None

    def _select(self) -> dict[str, list[oracle.Row]]:
        tables = self.links.tables()
        found = self.database.select([source for table in tables for source in self.shop.sources(table)])
        return {
            table.name: [
                {name: value for name, value in row.items() if table.copies(name)} | {"_from": f"db/{source}"}
                for source in self.shop.sources(table)
                for row in found[source]
            ]
            for table in tables
        }

    def _compare(self, table: Table, rows: list[oracle.Row], output: str, kind: str) -> None:
        if found := self._differences(table, rows, output):
            self._check_status()
            raise Fault(kind, f"{table.name}: {found}")
        self.comparisons += 1

    def _differences(self, table: Table, rows: list[oracle.Row], output: str) -> str:
        if SECRET in output:
            raise Fault("an excluded value appears", f"in the table {table.name}")
        lines = [json.loads(line) for line in output.split("\n") if line]
        documents = [(line["key"], oracle.parse(line["value"])) for line in lines]
        return oracle.differences(rows, documents, table.primary, self.links.keys[table.name])

    def _check_status(self) -> None:
        self.node.check_processes()
        for link in self.node.documents("link list"):
            if link["state"] == "stopped":
                raise Fault("routine work stops the link", f"{link['name']}: {link['error']}")
            if link["bad_rows"]:
                raise Fault("rows become dead letters", json.dumps(self.node.documents(f"link bad {link['name']}")[:1]))
