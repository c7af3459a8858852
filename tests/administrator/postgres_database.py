"""PostgreSQL.

A publication and a grant name single tables. So a migration that creates or restores a table gives it those of its
model in the same transaction. A new partition gets nothing.
"""

import base64
import shutil
import signal
import time
from collections import defaultdict
from collections.abc import Sequence
from contextlib import ExitStack
from pathlib import Path
from random import Random
from typing import Any

import databases
from columns import Type
from database import Database
from fault import wait_until
from oracle import ABSENT, OneOf, Row, parse

VERSION_WITH_COLUMN_LISTS = 15
VERSION_WITH_FAILOVER_SLOTS = 17
VERSION_WITH_VIRTUAL_COLUMNS = 18
REVOKE = """DROP PUBLICATION trivet; ALTER ROLE trivet NOREPLICATION; REVOKE USAGE ON SCHEMA shop FROM trivet;
    ALTER DEFAULT PRIVILEGES IN SCHEMA shop REVOKE SELECT ON TABLES FROM trivet"""
COLUMNS = """SELECT relnamespace::regnamespace || '.' || relname, attname, typname, attgenerated <> ''
    FROM pg_attribute JOIN pg_class c ON c.oid = attrelid JOIN pg_type t ON t.oid = atttypid
    WHERE relnamespace::regnamespace::text IN ('shop', 'offers', 'checkout') AND attnum > 0"""
PUBLISHED = """SELECT relnamespace::regnamespace || '.' || relname FROM pg_publication_rel
    JOIN pg_class c ON c.oid = prrelid JOIN pg_publication p ON p.oid = prpubid WHERE pubname = 'trivet'"""


def convert(value: Any, kind: str, is_generated: bool) -> Any:
    """The value that a document must have, from that of `to_json`."""
    if is_generated:
        return OneOf((value, ABSENT))
    if value is not None and kind == "bytea":
        return base64.b64encode(bytes.fromhex(value[2:])).decode()
    if value is not None and kind == "timestamptz":
        return value.replace("+00:00", "Z")
    return value


class Postgres(Database):
    """A server without a publication, whose user `trivet` has no rights."""

    def __init__(self, engine: str, directory: Path, cleanup: ExitStack) -> None:
        super().__init__(engine, directory, cleanup, ["timezone=<+08>-08", "wal_retrieve_retry_interval=100ms"])
        self.version = int(self.query("SHOW server_version_num")) // 10_000
        self.run(
            REVOKE, "ALTER ROLE trivet SET log_statement = 'all'", "CREATE TYPE status AS ENUM ('new', 'paid', 'sent')"
        )

    def add_hazards(self, random: Random) -> None:
        """Sometimes adds objects with which a careless advice makes the application's updates fail."""
        if random.random() < 0.2 and self.version >= VERSION_WITH_COLUMN_LISTS:
            self.run("CREATE PUBLICATION reports FOR TABLE orders (id, user_id)")
        if random.random() < 0.2 and self.version >= VERSION_WITH_VIRTUAL_COLUMNS:
            self.run("ALTER TABLE products ADD doubled int GENERATED ALWAYS AS (id * 2) VIRTUAL")

    def statement_log(self) -> Path:
        return self.server.directory / "log"

    def declared(self, kind: Type) -> str:
        return kind.postgres

    def literal(self, kind: Type, value: str | bytes | int) -> str:
        text = f"\\x{value.hex()}" if isinstance(value, bytes) else str(value)
        return "'" + text.replace("'", "''") + "'"

    def select(self, sources: Sequence[str]) -> dict[str, list[Row]]:
        columns: dict[str, dict[str, tuple[str, bool]]] = defaultdict(dict)
        for source, name, kind, is_generated in map(str.split, self.query(COLUMNS).splitlines()):
            columns[source][name] = (kind, is_generated == "t")

        queries = [f"SELECT '{source}', to_json(t) FROM {source} t" for source in sources]
        rows: dict[str, list[Row]] = {source: [] for source in sources}
        for line in self.query(";".join(["SET TimeZone = UTC; SET IntervalStyle = iso_8601", *queries])).splitlines():
            source, text = line.split("\t", 1)
            rows[source].append({name: convert(value, *columns[source][name]) for name, value in parse(text).items()})
        return rows

    def partitioning(self, months: Sequence[int]) -> str:
        return "; ".join([" PARTITION BY LIST (month)", *map(self._partition, months)])

    def _partition(self, month: int) -> str:
        return f"CREATE TABLE payments_{month} PARTITION OF payments FOR VALUES IN ({month})"

    def add_partition(self, month: int, insertion: str, random: Random) -> str:
        if random.random() < 0.5:
            self.run(self._partition(month))
            return "empty"
        self.run(
            "CREATE TABLE incoming (LIKE payments INCLUDING ALL)",
            self._identity("incoming", "shop.payments"),
            insertion,
            f"ALTER TABLE incoming RENAME TO payments_{month}",
            f"ALTER TABLE payments ATTACH PARTITION payments_{month} FOR VALUES IN ({month})",
        )
        return "attached with rows"

    def drop_partition(self, month: int, random: Random) -> None:
        detachment = f"ALTER TABLE payments DETACH PARTITION payments_{month}" if random.random() < 0.5 else ""
        self.run(detachment, f"DROP TABLE payments_{month}")

    def retype(self, column: str, kind: Type) -> str:
        return f"ALTER {column} TYPE {kind.postgres}"

    def add_label(self, source: str, column: str, kind: Type, label: str) -> Type:
        self.run(f"ALTER TYPE shop.status ADD VALUE '{label}'")
        return kind

    def harmless_statements(self, table: str, number: int) -> list[str]:
        return [
            f"CREATE INDEX i{number} ON {table} (id); DROP INDEX i{number}",
            f"CREATE INDEX j{number} ON {table} (id)",
            f"COMMENT ON TABLE {table} IS 'number {number}'",
            f"VACUUM ANALYZE {table}",
        ]

    def _identity(self, source: str, model: str) -> str:
        is_full = self.query(f"SELECT relreplident FROM pg_class WHERE oid = '{model}'::regclass") == "f"
        return f"ALTER TABLE {source} REPLICA IDENTITY FULL" if is_full else ""

    def create_like(self, definition: str, source: str, model: str) -> None:
        grants = f"GRANT USAGE ON SCHEMA {source.split('.')[0]} TO trivet; GRANT SELECT ON {source} TO trivet"
        publication = f"ALTER PUBLICATION trivet ADD TABLE {source}" if model in self.query(PUBLISHED).split() else ""
        self.run("BEGIN", definition, self._identity(source, model), grants, publication, "COMMIT")

    def swap_tables(self, random: Random) -> None:
        first, second = "ALTER TABLE offers.prices RENAME TO former", "ALTER TABLE offers.next RENAME TO prices"
        self.run(*random.choice((("BEGIN", first, second, "COMMIT"), (first, "SELECT pg_sleep(0.5)", second))))

    def swap_schemas(self) -> None:
        renames = (("offers", "former"), ("staging", "offers"), ("former", "staging"))
        self.run("BEGIN", *(f"ALTER SCHEMA {old} RENAME TO {new}" for old, new in renames), "COMMIT")

    def _tool(self, name: str, *arguments: str | Path) -> str:
        place = ["-h", str(self.server.directory), "-p", str(self.server.port), "-U", "root", "-d", "dbname=shop"]
        return databases.run(self.server.client_program.with_name(name), *place, *arguments)

    def dump(self) -> str:
        published = [name for name in self.query(PUBLISHED).split() if name.startswith("shop.")]
        additions = "".join(f"ALTER PUBLICATION trivet ADD TABLE {name};\n" for name in published)
        script = self._tool("pg_dump", "--schema=shop", "--no-publications")
        return f"BEGIN; DROP SCHEMA shop CASCADE;\n{script}\n{additions}COMMIT"

    def keeps_slots(self) -> bool:
        """Whether a standby can have the link's slot."""
        return self.version >= VERSION_WITH_FAILOVER_SLOTS

    def start_replica(self) -> databases.Server:
        synchronising = ["hot_standby_feedback=on", "sync_replication_slots=on"] if self.keeps_slots() else []
        replica = self.new_server([*self.server.settings, *synchronising])
        replica.directory.mkdir()
        slot = ["--create-slot", f"--slot={replica.directory.name}"]
        self._tool(
            "pg_basebackup", "-D", replica.data, "--write-recovery-conf", "--checkpoint=fast", "--no-sync", *slot
        )
        shutil.copy(self.server.password_file, replica.password_file)
        self.cleanup.enter_context(replica)

        if self.keeps_slots():
            wait_until("the standby has the slots", lambda: self._has_slots(replica))
        self._wait_for_replay(replica)
        return replica

    def _has_slots(self, replica: databases.Server) -> bool:
        # A standby keeps a slot only once the slot has passed the standby's own start, which needs such a record.
        self.query("SELECT pg_log_standby_snapshot()")
        count = "SELECT count(*) FROM pg_replication_slots WHERE failover AND NOT temporary"
        return replica.sql(count).strip() == self.query(count)

    def _wait_for_replay(self, replica: databases.Server) -> None:
        has_replayed = f"SELECT pg_last_wal_replay_lsn() >= '{self.query('SELECT pg_current_wal_flush_lsn()')}'"
        wait_until("the standby has all changes", lambda: replica.sql(has_replayed).strip() == "t")

    def hold_back(self, replica: databases.Server) -> None:
        replica.sql("ALTER SYSTEM SET primary_slot_name = 'absent'; SELECT pg_reload_conf()")
        receivers = "SELECT pid FROM pg_stat_wal_receiver WHERE status = 'streaming'"
        wait_until("the standby receives nothing", lambda: not replica.sql(receivers))

    def catch_up(self, replica: databases.Server) -> None:
        replica.sql(f"ALTER SYSTEM SET primary_slot_name = '{replica.directory.name}'; SELECT pg_reload_conf()")
        self._wait_for_replay(replica)

    def promote(self, replica: databases.Server) -> None:
        # A fast shutdown sends the whole log to the connected standbys.
        assert self.server.process
        self.server.process.send_signal(signal.SIGINT)
        wait_until("the primary has ended", lambda: self.server.process and self.server.process.poll() is not None)
        replica.sql("SELECT pg_promote()")
        self.server, self.changed_at = replica, time.monotonic()
