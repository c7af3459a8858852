"""Runs the order job with pgbench on a PostgreSQL primary that waits for one of two standbys."""

import contextlib
import os
import pathlib
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator, Sequence

import databases

from . import counters
from .memory_cap import MemoryCap
from .shop import Shop, Totals
from .stores import helpers
from .workloads import Sample

STANDBYS = ("second", "third")
POOLS = (32, 8)  # connections; the better result counts
PLANNING_CALLS = 6  # a connection plans its first five calls one by one, and then keeps a plan
POLL_SECONDS, WAIT_SECONDS_MAX = 0.1, 300
# The first line restores the defaults that cluster/databases.py changes for tests.
SETTINGS = ("fsync=on", "wal_level=replica", "dynamic_shared_memory_type=posix",
            "shared_buffers=256MB", "min_wal_size=512MB", "max_wal_size=4GB", "random_page_cost=1.1", "search_path=shop")
SIZE = "SELECT sum(pg_total_relation_size(oid)) FROM pg_class WHERE relnamespace = 'shop'::regnamespace AND relkind = 'r'"
STATEMENTS = {
    "create": "SELECT * FROM place_order(:number, :user, false);",
    "pay": "SELECT * FROM pay_order(:number);",
    "list": "SELECT order_id, business_key, user_id, status, amount, items, created_at, updated_at FROM orders "
            "WHERE user_id = 'bench-' || :user ORDER BY created_at DESC LIMIT 20;",
    "checkout": "SELECT * FROM place_order(:number, :user, true);",
}
STATEMENTS["job"] = "\n".join(STATEMENTS[call] for call in ("create", "pay", "list"))
# Before and after its measured calls, a connection waits at a gate: an advisory lock that is named after the step.
# The processor clocks are read while all connections wait there.
SCRIPT = r"""\set step :step + 1
\if :step = {start} or :step = {end}
SELECT pg_advisory_xact_lock_shared(:step);
\else
\set number :next + :client_id
\set user :number % {users}
\set next :next + {pool}
{statements}
\endif
"""


class Member(databases.Server):
    """The primary or a standby. Unlike a server for tests, it has log segments of the default size."""

    def __init__(self, directory: pathlib.Path, settings: Sequence[str], primary: "Member | None" = None) -> None:
        super().__init__("postgres", directory, settings=(*SETTINGS, *settings, f"cluster_name={directory.name}"))
        self.primary = primary

    def address(self, user: str) -> str:
        return f"host=127.0.0.1 port={self.port} dbname=shop user={user} password={self.password_file.read_text().strip()}"

    def pids(self) -> list[int]:
        assert self.process
        return [self.process.pid, *map(int, databases.run("pgrep", "--parent", str(self.process.pid)).split())]

    def _create_data(self) -> None:
        user = self._change_user()
        if self.primary:
            databases.run(*user, self.program.with_name("pg_basebackup"), "--pgdata", self.data, "--no-sync", "--checkpoint=fast",
                          "--write-recovery-conf", "--dbname", self.primary.address("trivet"))
            self.password_file.write_text(self.primary.password_file.read_text())
        else:
            databases.run(*user, self.program.with_name("initdb"), "--pgdata", self.data, "--no-sync", "--username=root",
                          "--encoding=UTF8", "--locale=C", "--data-checksums", "--auth-local=trust", "--auth-host=scram-sha-256")


class Postgres(Shop):
    def __init__(self, members: list[Member], session: "subprocess.Popen[str]", users: int) -> None:
        super().__init__("PostgreSQL", users)
        self.members = members
        self.session = session
        self.vacuums_after_rounds = True

    def query(self, statement: str) -> str:
        """Runs a statement that returns one row, in the session that holds the gates."""
        assert self.session.stdin and self.session.stdout
        print(f"{statement};", file=self.session.stdin, flush=True)
        row: str = self.session.stdout.readline()
        if not row:
            sys.exit(f"PostgreSQL has failed at: {statement}")
        return row.strip()

    def wait_for_rows(self, source: str, rows: int, client: "subprocess.Popen[str]") -> None:
        deadline = time.monotonic() + WAIT_SECONDS_MAX
        while int(self.query(f"SELECT count(*) FROM {source}")) != rows:
            if client.poll() is not None or time.monotonic() > deadline:
                sys.exit(f"PostgreSQL did not reach {rows} rows in {source}")
            time.sleep(POLL_SECONDS)

    def measure(self, call: str, numbers: range, callers: int, library: bool) -> dict[int, Sample]:
        self.expected.add(call, numbers)
        if call == "checkout":
            self.query(f"UPDATE product_stock SET available = available + {len(numbers)} RETURNING available")

        pools = [pool for pool in POOLS if pool <= callers] or [callers]
        share = len(numbers) // len(pools)
        samples = {pool: self.run(STATEMENTS[call], numbers[at * share:][:share], pool) for at, pool in enumerate(pools)}
        if self.vacuums_after_rounds:
            self.vacuum()
        return samples

    def vacuum(self) -> None:
        """Autovacuum would otherwise run at a random time, perhaps in a round of Trivet."""
        self.members[0].sql("VACUUM ANALYZE orders, user_stats")

    def pgbench_command(self, script: str, first: int, pool: int, steps: int, *options: str) -> list[str]:
        """The command must run in the directory of the primary."""
        primary = self.members[0]
        (primary.directory / "calls").write_text(script)
        return [str(primary.client_program.with_name("pgbench")), "--no-vacuum", "--log", "--protocol=prepared", "--file=calls",
                f"--client={pool}", f"--transactions={steps}", "--define=step=0", f"--define=next={first}",
                *options, primary.address("writer")]

    def run_at_rate(self, statements: str, numbers: range, pool: int, rate: int) -> Sample:
        """Latency counts from the due time. A gate would make calls late, so the run has none, and gives no counts."""
        directory = self.members[0].directory
        script = SCRIPT.format(start=0, end=0, users=self.users, pool=pool, statements=statements)
        command = self.pgbench_command(script, numbers.start, pool, len(numbers) // pool, f"--rate={rate}")
        with subprocess.Popen(command, cwd=directory, stdout=subprocess.DEVNULL) as pgbench:
            if pgbench.wait():
                sys.exit(f"pgbench failed with {pgbench.returncode}")
        return read_log(directory / f"pgbench_log.{pgbench.pid}", slice(PLANNING_CALLS, None), {})

    def run(self, statements: str, numbers: range, pool: int, *options: str) -> Sample:
        start, end = PLANNING_CALLS + 1, len(numbers) // pool + 2
        if end <= start + 1:
            sys.exit(f"{len(numbers)} calls only warm up the {pool} connections of PostgreSQL: raise --job-orders")

        primary = self.members[0]
        script = SCRIPT.format(start=start, end=end, users=self.users, pool=pool, statements=statements)
        command = self.pgbench_command(script, numbers.start, pool, end, *options)

        self.query(f"SELECT pg_advisory_lock({start}), pg_advisory_lock({end})")
        with subprocess.Popen(command, cwd=primary.directory, stdout=subprocess.DEVNULL, text=True) as pgbench:
            try:
                counts = self.count_between_gates(start, end, pool, pgbench)
            finally:
                self.query("SELECT pg_advisory_unlock_all()")
        if pgbench.returncode:
            sys.exit(f"pgbench failed with {pgbench.returncode}")
        return read_log(primary.directory / f"pgbench_log.{pgbench.pid}", slice(start, -1), counts)

    def count_between_gates(self, start: int, end: int, pool: int, pgbench: "subprocess.Popen[str]") -> dict[str, float]:
        waiting_at = "pg_locks WHERE locktype = 'advisory' AND NOT granted AND objid = {}".format
        self.wait_for_rows(waiting_at(start), pool, pgbench)
        observer = int(self.query("SELECT pg_backend_pid()"))
        pids = [pgbench.pid, *(pid for member in self.members for pid in member.pids() if pid != observer)]
        before = processor_clocks(pids)

        self.query(f"SELECT pg_advisory_unlock({start})")
        self.wait_for_rows(waiting_at(end), pool, pgbench)
        self.wait_for_rows("pg_stat_replication WHERE flush_lsn < sent_lsn", 0, pgbench)
        time.sleep(counters.SETTLE_STEP_SECONDS)

        used = {pid: (seconds - before[pid]) * 1e6 for pid, seconds in processor_clocks(pids).items()}
        client = used.pop(pgbench.pid)
        return {"cpu_us": sum(used.values()), "client_us": client}

    def totals(self) -> Totals:
        row = self.query("SELECT sum(orders), (100 * sum(spent))::bigint, (SELECT available FROM product_stock) FROM user_stats")
        return Totals(*map(int, row.split("|")))

    def disk_bytes(self) -> tuple[float, float]:
        fresh = int(self.query(SIZE))
        self.members[0].sql("VACUUM FULL orders, user_stats, product_stock, order_timeouts")
        return fresh, int(self.query(SIZE))


def processor_clocks(pids: list[int]) -> dict[int, float]:
    """Leaves out the processes that have ended, such as the backends of the last round."""
    clocks = {}
    for pid in pids:
        with contextlib.suppress(OSError):
            clocks[pid] = counters.cpu_seconds([pid])
    return clocks


def read_log(file: pathlib.Path, measured: slice, counts: dict[str, float]) -> Sample:
    """The `measured` steps of each connection, from a log of pgbench."""
    steps: dict[int, list[tuple[int, int]]] = {}  # start and end in microseconds, by connection
    for line in file.read_text().splitlines():
        connection, _, latency, _, seconds, microseconds = map(int, line.split()[:6])
        ended = seconds * 10**6 + microseconds
        steps.setdefault(connection, []).append((ended - latency, ended))

    calls = [call for own in steps.values() for call in own[measured]]
    window = max(end for _, end in calls) - min(start for start, _ in calls)
    latencies = [(end - start) / 1e3 for start, end in calls]
    return Sample(len(calls), window / 1e6, 0, helpers.quantile(latencies, 0.5), helpers.quantile(latencies, 0.99), counts=counts)


def version() -> str:
    """Raises `databases.Missing` if PostgreSQL is not installed."""
    server, _ = databases.find("postgres")
    return f"PostgreSQL {databases.run(server, '--version').split()[2]}"


@contextlib.contextmanager
def start(users: int, schema: str = "job.sql", settings: Sequence[str] = (), caps: Sequence[MemoryCap] = ()) -> Iterator[Postgres]:
    """Three new servers with the schema, each in one of the `caps`. The end of the block stops and wipes them."""
    unused_caps = list(caps)

    def start_member(name: str, primary: Member | None = None) -> Member:
        with unused_caps.pop().starting() if caps else contextlib.nullcontext():
            return stack.enter_context(Member(root / name, settings, primary))

    with contextlib.ExitStack() as stack:
        root = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="trivet-postgres-")))
        root.chmod(0o755)  # the servers may run as another user
        try:
            primary = start_member("primary")
            primary.sql("DROP PUBLICATION trivet;\n" + pathlib.Path(__file__).with_name(schema).read_text())
            standbys = [start_member(name, primary) for name in STANDBYS]
            primary.sql(f"ALTER SYSTEM SET synchronous_standby_names = 'ANY 1 ({', '.join(STANDBYS)})';\nSELECT pg_reload_conf();")
            os.sync()  # the new files must not delay the syncs of a round

            command = [*primary.client(), "-qAt", "-v", "ON_ERROR_STOP=1"]
            session = stack.enter_context(subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True))
            postgres = Postgres([primary, *standbys], session, users)
            postgres.wait_for_rows("pg_stat_replication WHERE sync_state = 'quorum'", len(STANDBYS), session)
            yield postgres
        except databases.Failed as error:
            sys.exit(str(error))
