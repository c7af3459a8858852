"""DuckDB generates the tables of TPC-H, and answers the queries that its extension contains."""

from importlib import resources
from random import Random

import duckdb  # type: ignore[import-not-found]
from queries import QUERIES, Row

# The key of each table's rows. Composite keys consist of foreign keys, which change, so those tables number their rows.
KEYS = {
    "region": "r_regionkey",
    "nation": "n_nationkey",
    "supplier": "s_suppkey",
    "customer": "c_custkey",
    "part": "p_partkey",
    "partsupp": "rowid",
    "orders": "o_orderkey",
    "lineitem": "rowid",
}
# Table, column and parent table.
FOREIGN_KEYS = (
    ("nation", "n_regionkey", "region"),
    ("supplier", "s_nationkey", "nation"),
    ("customer", "c_nationkey", "nation"),
    ("partsupp", "ps_partkey", "part"),
    ("partsupp", "ps_suppkey", "supplier"),
    ("orders", "o_custkey", "customer"),
    ("lineitem", "l_orderkey", "orders"),
    ("lineitem", "l_partkey", "part"),
    ("lineitem", "l_suppkey", "supplier"),
)
CHANGED_SHARE = 0.1

# A table and the JSON of one of its rows, whose field `id` is the key.
Document = tuple[str, str]


class Oracle:
    """A database in memory."""

    def __init__(self, scale: float) -> None:
        extension = resources.files("duckdb_extension_tpch") / f"extensions/v{duckdb.__version__}/tpch.duckdb_extension"
        self.database = duckdb.connect(config={"autoinstall_known_extensions": False})
        self.database.load_extension(str(extension))
        self._run("SET enable_progress_bar = false")
        self._run(f"CALL dbgen(sf = {scale})")

        for table, key in KEYS.items():
            self._run(f"CREATE OR REPLACE TABLE {table} AS SELECT {key} AS id, * FROM {table}")
        # At tiny scales, the generator repeats primary keys of this table.
        self._run("DELETE FROM partsupp WHERE id NOT IN (SELECT min(id) FROM partsupp GROUP BY ps_partkey, ps_suppkey)")

    def documents(self) -> set[Document]:
        """The rows of all tables."""
        return {(table, text) for table in KEYS for (text,) in self._run(f"SELECT to_json(t) FROM {table} t")}

    def answers(self) -> dict[int, list[Row]]:
        """The rows of each query. For a sum of nothing, SQL has a null where a view has no row."""
        return {number: [row for row in self._run(f"PRAGMA tpch({number})") if row != (None,)] for number in QUERIES}

    def change_foreign_keys(self, random: Random) -> None:
        """Gives a share of the values of each foreign key another parent."""
        for table, column, parent in FOREIGN_KEYS:
            parents = [key for (key,) in self._run(f"SELECT id FROM {parent} ORDER BY id")]
            # Each pair of this column and the foreign key stays unique, and is new.
            partner = {"ps_partkey": "ps_suppkey", "ps_suppkey": "ps_partkey"}.get(column, "id")
            rows = self._run(f"SELECT id, {partner}, {column} FROM {table} ORDER BY id")
            taken = {row[1:] for row in rows}

            changes = []
            for key, other, value in random.sample(rows, round(len(rows) * CHANGED_SHARE)):
                taken.discard((other, value))
                new = value
                while new == value or (other, new) in taken:
                    new = random.choice(parents)
                taken.add((other, new))
                changes.append(f"({key}, {new})")

            values = f"(VALUES {', '.join(changes)}) changes(changed_id, parent)"
            self._run(f"UPDATE {table} SET {column} = parent FROM {values} WHERE id = changed_id")

    def _run(self, statement: str) -> list[Row]:
        return list(self.database.execute(statement).fetchall())
