"""MySQL and MariaDB."""

import base64
import os
import re
import time
from collections import defaultdict
from collections.abc import Sequence
from contextlib import ExitStack
from dataclasses import replace
from decimal import Decimal
from pathlib import Path
from random import Random
from typing import Any

import databases
from columns import Type
from database import Database
from fault import wait_until
from oracle import OneOf, Row, parse

SETTINGS = (
    "binlog_row_metadata=MINIMAL",
    "log_slave_updates=ON",
    "default_time_zone=+08:00",
    "general_log=ON",
    "general_log_file=statements.log",
)
SETTING = re.compile(r"SET (?:GLOBAL|PERSIST) (\w+) = '?([^';\n]*)")
NUMBERS = ("int", "bigint", "decimal", "year", "bit")
BYTES = ("binary", "blob", "point")


def expression(column: str, kind: str) -> str:
    """Selects a column as hexadecimal digits."""
    if kind in BYTES:
        return f"HEX({column})"
    value = f"{column} + 0" if kind == "bit" else column
    return f"HEX(CONVERT({value} USING utf8mb4))"


def convert(digits: str, kind: str) -> Any:
    """The value that a document must have. In the shop, only MariaDB's JSON is a LONGTEXT."""
    if digits == "NULL":
        return None
    if kind in BYTES:
        return base64.b64encode(bytes.fromhex(digits)).decode()

    text = bytes.fromhex(digits).decode()
    if kind in NUMBERS:
        return Decimal(text)
    if kind == "double":
        return float(text)
    if kind in ("json", "longtext"):
        return parse(text) if text else OneOf(("", None))
    if kind in ("datetime", "timestamp"):
        return text.replace(" ", "T") + ("Z" if kind == "timestamp" else "")
    return text


class Mysql(Database):
    """A server whose log lacks the names of columns, and whose user `trivet` has no rights."""

    def __init__(self, engine: str, directory: Path, cleanup: ExitStack) -> None:
        super().__init__(engine, directory, cleanup, SETTINGS)
        self.is_mariadb = engine == "mariadb"
        # A new replica replays the whole log.
        self.has_whole_log = True
        self.run("SET sql_log_bin = 0", "REVOKE ALL PRIVILEGES, GRANT OPTION FROM trivet")

    def connection(self, server: databases.Server, tables: Sequence[str]) -> str:
        # A user without rights cannot log in to a database.
        return super().connection(server, tables).replace('/shop"', '"')

    def follow_advice(self, statements: Sequence[str]) -> None:
        super().follow_advice(statements)
        self.server.settings += [f"{name}={value}" for name, value in SETTING.findall("\n".join(statements))]

    def statement_log(self) -> Path:
        return self.server.data / "statements.log"

    def declared(self, kind: Type) -> str:
        return kind.mysql

    def literal(self, kind: Type, value: str | bytes | int) -> str:
        if isinstance(value, bytes):
            return f"x'{value.hex()}'"
        text = str(value) if isinstance(value, int) else "'" + value.replace("'", "''") + "'"
        return f"{kind.function}({text})" if kind.function else text

    def select(self, sources: Sequence[str]) -> dict[str, list[Row]]:
        columns: dict[str, dict[str, str]] = defaultdict(dict)
        listed = self.query(
            "SELECT CONCAT(TABLE_SCHEMA, '.', TABLE_NAME), COLUMN_NAME, DATA_TYPE FROM information_schema.COLUMNS "
            "WHERE TABLE_SCHEMA IN ('shop', 'offers', 'checkout')"
        )
        for source, name, kind in map(str.split, listed.splitlines()):
            columns[source][name] = kind

        queries = ["SET time_zone = '+00:00'"]
        for source in sources:
            values = ", ".join(expression(name, kind) for name, kind in columns[source].items())
            queries.append(f"SELECT '{source}', {values} FROM {source}")

        rows: dict[str, list[Row]] = {source: [] for source in sources}
        for line in self.server.sql(";".join(queries)).splitlines():
            source, *fields = line.split("\t")
            pairs = zip(columns[source].items(), fields, strict=True)
            rows[source].append({name: convert(digits, kind) for (name, kind), digits in pairs})
        return rows

    def partitioning(self, months: Sequence[int]) -> str:
        return f" PARTITION BY LIST (month) ({', '.join(f'PARTITION p{it} VALUES IN ({it})' for it in months)})"

    def add_partition(self, month: int, insertion: str, random: Random) -> str:
        self.run(f"ALTER TABLE payments ADD PARTITION (PARTITION p{month} VALUES IN ({month}))")
        if random.random() < 0.5:
            return "empty"
        self.run(
            "CREATE TABLE incoming LIKE payments",
            "ALTER TABLE incoming REMOVE PARTITIONING",
            # An instant change of columns leaves a row format that no other table has.
            "ALTER TABLE payments FORCE",
            insertion,
            f"ALTER TABLE payments EXCHANGE PARTITION p{month} WITH TABLE incoming",
            "DROP TABLE incoming",
        )
        return "exchanged with a filled table"

    def drop_partition(self, month: int, random: Random) -> None:
        truncation = f"ALTER TABLE payments TRUNCATE PARTITION p{month}" if random.random() < 0.5 else ""
        self.run(truncation, f"ALTER TABLE payments DROP PARTITION p{month}")

    def retype(self, column: str, kind: Type) -> str:
        return f"MODIFY {column} {kind.mysql}"

    def add_label(self, source: str, column: str, kind: Type, label: str) -> Type:
        longer = replace(kind, mysql=f"{kind.mysql.removesuffix(')')},'{label}')")
        self.run(f"ALTER TABLE {source} {self.retype(column, longer)}")
        return longer

    def harmless_statements(self, table: str, number: int) -> list[str]:
        return [
            f"CREATE INDEX i{number} ON {table} (id); DROP INDEX i{number} ON {table}",
            f"ALTER TABLE {table} ADD INDEX j{number} (id)",
            f"ANALYZE TABLE {table}",
        ]

    def create_like(self, definition: str, source: str, model: str) -> None:
        self.run(definition)

    def swap_tables(self, random: Random) -> None:
        between = random.choice((",", "; DO SLEEP(0.5); RENAME TABLE"))
        self.run(f"RENAME TABLE offers.prices TO offers.former{between} offers.next TO offers.prices")

    def swap_schemas(self) -> None:
        self.run(
            "RENAME TABLE offers.prices TO staging.former, staging.prices TO offers.prices, "
            "staging.former TO staging.prices"
        )

    def dump(self) -> str:
        # The script has the statements of mysqldump, which not every installation has. The rows wait in a database.
        names = [line.split()[0] for line in self.query("SHOW FULL TABLES WHERE Table_type != 'VIEW'").splitlines()]
        self.run("CREATE DATABASE dumped", *(f"CREATE TABLE dumped.{name} AS SELECT * FROM {name}" for name in names))

        script = ["SET foreign_key_checks = 0"]
        for name in names:
            script += [f"DROP TABLE IF EXISTS {name}", self.query(f"SHOW CREATE TABLE {name}").split("\t", 1)[1]]
            script += [f"ALTER TABLE {name} DISABLE KEYS", f"INSERT INTO {name} SELECT * FROM dumped.{name}"]
            script += [f"ALTER TABLE {name} ENABLE KEYS"]
        return ";\n".join([*script, "DROP DATABASE dumped"])

    def start_replica(self) -> databases.Server:
        replica = self.cleanup.enter_context(self.new_server(self.server.settings))
        password = self.server.password_file.read_text().strip()
        place = f"HOST = '127.0.0.1', @PORT = {self.server.port}, @USER = 'trivet', @PASSWORD = '{password}'"
        if self.is_mariadb:
            replica.sql(f"CHANGE MASTER TO @{place}, @USE_GTID = slave_pos".replace("@", "MASTER_"))
        else:
            options = "@AUTO_POSITION = 1, GET_@PUBLIC_KEY = 1"
            replica.sql(f"CHANGE REPLICATION SOURCE TO @{place}, {options}".replace("@", "SOURCE_"))
        self.catch_up(replica)
        return replica

    def hold_back(self, replica: databases.Server) -> None:
        replica.sql("STOP REPLICA")

    def catch_up(self, replica: databases.Server) -> None:
        replica.sql("START REPLICA")
        if self.is_mariadb:
            call = f"MASTER_GTID_WAIT('{self.query('SELECT @@gtid_binlog_pos')}', 1)"
        else:
            call = f"WAIT_FOR_EXECUTED_GTID_SET('{self.query('SELECT @@gtid_executed')}', 1)"
        wait_until("the replica has all changes", lambda: replica.sql(f"SELECT {call}").strip() == "0")

    def promote(self, replica: databases.Server) -> None:
        replica.sql("STOP REPLICA; RESET REPLICA ALL")
        self.server.kill()
        self.server, self.changed_at = replica, time.monotonic()

    def accepts_early_writes(self) -> bool:
        """Whether a replica can still catch up after it has taken a write of its own."""
        return not self.is_mariadb or self.query("SELECT @@gtid_strict_mode") == "0"

    def end_of_log(self) -> tuple[str, int]:
        """MariaDB's present file of the log, and its size."""
        name, size, *_ = self.query("SHOW MASTER STATUS").split()
        return name, int(size)

    def lose_log(self, name: str, size: int) -> None:
        """Restarts the server without the end of its log, as after a loss of power."""
        self.server.kill()
        os.truncate(self.server.data / name, size)
        self.server.start()
        self.has_whole_log = False
