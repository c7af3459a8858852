"""What a day needs from a database, whichever engine it has."""

import re
import time
from abc import ABC, abstractmethod
from collections.abc import Sequence
from contextlib import ExitStack
from pathlib import Path
from random import Random

import databases
from columns import Type
from oracle import Row

# A statement of the link that reads rows. If the link only prepares it, or with LIMIT 0, it only waits for DDL.
READS_ROWS = re.compile(
    r"""(?<!Prepare\t)\bSELECT\b.* FROM (?:ONLY )?([`"]?(?:shop|offers|checkout)[`"]?\.\S+)(?!.*LIMIT 0\b)"""
)


class Database(ABC):
    """The primary server. `cleanup` ends all servers."""

    def __init__(self, engine: str, directory: Path, cleanup: ExitStack, settings: Sequence[str]) -> None:
        self.engine, self.directory, self.cleanup = engine, directory, cleanup
        self.servers = 0
        self.server = cleanup.enter_context(self.new_server(settings))
        # The time of `time.monotonic` from which on the rows have not changed.
        self.changed_at = time.monotonic()

    def new_server(self, settings: Sequence[str]) -> databases.Server:
        """A server that has not started yet."""
        self.servers += 1
        return databases.Server(self.engine, self.directory / f"db{self.servers}", settings=settings)

    def run(self, *statements: str) -> None:
        """Runs statements that may change rows, in one session. It skips empty ones."""
        self.server.sql("".join(f"{statement};\n" for statement in statements if statement))
        self.changed_at = time.monotonic()

    def query(self, statements: str) -> str:
        """Runs statements that change no row."""
        return self.server.sql(statements).strip()

    def connection(self, server: databases.Server, tables: Sequence[str]) -> str:
        """The connections file that leads to a server."""
        return server.connection("db", tables)

    def follow_advice(self, statements: Sequence[str]) -> None:
        """Runs the statements that `link check` has printed."""
        self.run(*statements)

    def tables_read_since(self, offset: int) -> set[str]:
        """The tables whose rows the link has read, by the server's statement log."""
        with self.statement_log().open("rb") as log:
            log.seek(offset)
            return set(READS_ROWS.findall(log.read().decode(errors="replace")))

    @abstractmethod
    def statement_log(self) -> Path:
        """The file in which the server records the link's statements."""

    @abstractmethod
    def declared(self, kind: Type) -> str:
        """A type in SQL. Empty if the engine lacks it."""

    @abstractmethod
    def literal(self, kind: Type, value: str | bytes | int) -> str:
        """A value in SQL."""

    @abstractmethod
    def select(self, sources: Sequence[str]) -> dict[str, list[Row]]:
        """The rows of these tables, in the form that the manual gives for each type."""

    @abstractmethod
    def partitioning(self, months: Sequence[int]) -> str:
        """The end of the statement that creates `payments` with these partitions."""

    @abstractmethod
    def add_partition(self, month: int, insertion: str, random: Random) -> str:
        """Adds a partition to `payments`. `insertion` fills the table `incoming` for it. Describes its method."""

    @abstractmethod
    def drop_partition(self, month: int, random: Random) -> None:
        """Removes a partition with its rows."""

    @abstractmethod
    def retype(self, column: str, kind: Type) -> str:
        """The clause of ALTER TABLE that changes a type."""

    @abstractmethod
    def add_label(self, source: str, column: str, kind: Type, label: str) -> Type:
        """Appends a label to the enum of a column. Returns the new type of the column."""

    @abstractmethod
    def harmless_statements(self, table: str, number: int) -> list[str]:
        """DDL that changes no row of the table. `number` makes its names unique."""

    @abstractmethod
    def create_like(self, definition: str, source: str, model: str) -> None:
        """Runs the definition of the table `source`, which the link will read like the table `model`."""

    @abstractmethod
    def swap_tables(self, random: Random) -> None:
        """Renames `offers.prices` to `offers.former`, and `offers.next` to `offers.prices`."""

    @abstractmethod
    def swap_schemas(self) -> None:
        """Exchanges `offers.prices` and `staging.prices`."""

    @abstractmethod
    def dump(self) -> str:
        """A script that drops the tables of `shop`, and creates them with their present rows."""

    @abstractmethod
    def start_replica(self) -> databases.Server:
        """Starts a replica, and waits until it has all changes."""

    @abstractmethod
    def hold_back(self, replica: databases.Server) -> None:
        """Makes a replica receive no further changes."""

    @abstractmethod
    def catch_up(self, replica: databases.Server) -> None:
        """Lets a replica receive changes, and waits until it has all."""

    @abstractmethod
    def promote(self, replica: databases.Server) -> None:
        """Ends the primary, and makes the replica the primary."""
