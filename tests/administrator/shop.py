"""The shop's tables, and the application that writes to them. Only the database knows the rows."""

from dataclasses import dataclass, field
from random import Random

import databases
from columns import (
    CARD,
    INSTANT,
    INTEGER,
    JSON,
    LARGE,
    LOCAL_TIME,
    PRICE,
    STATUS,
    UUID_BYTES,
    WORD,
    Type,
)
from database import Database
from fault import Fault

FIRST_MONTHS = (1, 2)
LAST_MONTH = 12
FIRST_ROWS = 12
CASCADE = "ON DELETE CASCADE ON UPDATE CASCADE"


@dataclass
class Table:
    """The source of one table of Trivet. Migrations change only `columns`."""

    name: str
    primary: tuple[str, ...]
    # The columns of the primary key and of the foreign keys.
    keys: str
    columns: dict[str, Type]
    # The parent table of each column that has one.
    parents: dict[str, str] = field(default_factory=dict)
    schema: str = "shop"
    excluded: set[str] = field(default_factory=set)
    is_linked: bool = True
    # The columns in `keys` that only `Shop.place_basket` writes.
    amounts: tuple[str, ...] = ()
    # The link's `include`. Empty if the link copies the columns that it has found first.
    included: set[str] = field(default_factory=set)
    # The columns that migrations have added or renamed since the table joined its link.
    later: set[str] = field(default_factory=set)

    def copies(self, column: str) -> bool:
        """Whether the documents have a column."""
        if self.included:
            return column in self.included or column in self.primary
        return column not in self.excluded and column not in self.later


def refers(column: str, parent: str, actions: str = CASCADE) -> str:
    """A foreign key."""
    return f"FOREIGN KEY ({column}) REFERENCES {parent} (id) {actions}"


def checkout_tables() -> list[Table]:
    """Four levels of cascades. The `pieces` of a basket are the sum of the quantities of its items.

    No step restores or swaps this schema, because the database itself would then have partial baskets.
    """

    def child(name: str, column: str, parent: str, action: str) -> Table:
        keys = f"id INT, {column} INT, {refers(column, f'checkout.{parent}', f'ON DELETE {action}')}"
        return Table(name, ("id",), keys, {"remark": WORD, "size": INTEGER}, {column: parent}, "checkout")

    baskets = Table("baskets", ("id",), "id INT", {"label": WORD}, schema="checkout")
    items = child("basket_items", "basket_id", "baskets", "CASCADE")
    for table, amount in ((baskets, "pieces"), (items, "quantity")):
        table.keys += f", {amount} INT DEFAULT 0"
        table.amounts = (amount,)

    options = child("item_options", "item_id", "basket_items", "CASCADE")
    return [baskets, items, options, child("option_notes", "option_id", "item_options", "SET NULL")]


def draw_tables(random: Random, binary: str) -> list[Table]:
    """The tables, with parents before their children. `binary` is the type of binary keys."""
    device_key = ("id", "version") if random.random() < 0.2 else ("id",)
    of_user = f"user_id INT NOT NULL, {refers('user_id', 'users')}"
    of_line = (
        f"order_id INT, id INT, product_id INT, {refers('order_id', 'orders')}, "
        f"{refers('product_id', 'products', 'ON DELETE SET NULL ON UPDATE CASCADE')}"
    )
    of_device = "".join(f"{column} {binary}, " for column in device_key) + of_user
    of_order = {"status": STATUS, "total": PRICE, "placed_at": LOCAL_TIME, "note": WORD}
    return [
        Table("users", ("id",), "id INT", {"name": WORD, "card": CARD, "joined_at": INSTANT}, excluded={"card"}),
        Table("products", ("id",), "id INT", {"stock": INTEGER, "description": LARGE, "details": JSON}),
        Table("orders", ("id",), f"id INT, {of_user}", of_order, {"user_id": "users"}),
        Table(
            "order_lines",
            ("order_id", "id"),
            of_line,
            {"amount": INTEGER},
            {"order_id": "orders", "product_id": "products"},
        ),
        Table("devices", device_key, of_device, {"label": WORD}, {"user_id": "users"}),
        Table("payments", ("month", "id"), "month INT, id INT", {"amount": PRICE, "paid_at": INSTANT}),
        Table("prices", ("id",), "id INT", {"price": PRICE}, schema="offers"),
        Table("wishes", ("id",), f"id INT, {of_user}", {"wish": WORD}, {"user_id": "users"}, is_linked=False),
        Table("events", ("id",), "id INT", {"what": WORD, "happened_at": INSTANT}),
        *checkout_tables(),
    ]


class Shop:
    """The present schema. `payments` has a partition for each month, and `events` has a table for each month."""

    def __init__(self, database: Database, random: Random) -> None:
        self.database, self.random = database, random
        self.tables = {table.name: table for table in draw_tables(random, database.declared(UUID_BYTES))}
        self.partitions, self.months = list(FIRST_MONTHS), list(FIRST_MONTHS)
        self.last_number = 0

    def number(self) -> int:
        """A number that no row and no name has."""
        self.last_number += 1
        return self.last_number

    def sources(self, table: Table) -> list[str]:
        """The names in the database, with their schema."""
        if table.name == "events":
            return [f"shop.events_{month:02}" for month in self.months]
        return [f"{table.schema}.{table.name}"]

    def definition(self, table: Table, source: str) -> str:
        """The statement that creates a table with this name."""
        columns = "".join(f"{name} {self.database.declared(kind)}, " for name, kind in table.columns.items())
        return f"CREATE TABLE {source} ({columns}{table.keys}, PRIMARY KEY ({', '.join(table.primary)}))"

    def create(self) -> None:
        """Creates and fills the tables. `audit` has no key, so a publication that includes it blocks its updates."""
        statements = ["CREATE SCHEMA offers", "CREATE SCHEMA checkout"]
        statements += ["CREATE TABLE audit (entry INT)", "INSERT INTO audit VALUES (1)"]
        for table in self.tables.values():
            for source in self.sources(table):
                clause = self.database.partitioning(self.partitions) if table.name == "payments" else ""
                statements.append(self.definition(table, source) + clause)
        self.database.run(*statements)

        for table in self.tables.values():
            parents = {parent: self.ids(parent) for parent in table.parents.values()}
            self.write(*(self.insertion(table, source, parents, FIRST_ROWS) for source in self.sources(table)))

    def ids(self, name: str) -> list[int]:
        """The ids of a table's rows."""
        (source,) = self.sources(self.tables[name])
        return [int(line) for line in self.database.query(f"SELECT id FROM {source} ORDER BY id").split()]

    def value(self, kind: Type) -> str:
        """A value in SQL."""
        return self.database.literal(kind, kind.draw(self.random))

    def insertion(self, table: Table, source: str, parents: dict[str, list[int]], count: int, month: int = 0) -> str:
        """A statement that inserts new rows. It is empty if they would have no parent."""
        if not all(parents[parent] for parent in table.parents.values()):
            return ""
        rows = []
        for _ in range(count):
            row = {name: self.value(UUID_BYTES) if table.name == "devices" else self.number() for name in table.primary}
            row |= {name: self.random.choice(parents[parent]) for name, parent in table.parents.items()}
            row |= {name: self.value(kind) for name, kind in table.columns.items()}
            if table.name == "payments":
                row["month"] = month or self.random.choice(self.partitions)
            rows.append(f"({', '.join(map(str, row.values()))})")
        return f"INSERT INTO {source} ({', '.join(row)}) VALUES {', '.join(rows)}"

    def place_basket(self) -> None:
        """Writes a basket with its items in one transaction."""
        number = self.number()
        quantities = [self.random.randint(1, 9) for _ in range(self.random.randint(1, 3))]
        rows = [("baskets", {"id": number, "pieces": sum(quantities)})]
        rows += [("basket_items", {"id": self.number(), "basket_id": number, "quantity": it}) for it in quantities]

        statements = []
        for name, numbers in rows:
            row = numbers | {column: self.value(kind) for column, kind in self.tables[name].columns.items()}
            values = ", ".join(map(str, row.values()))
            statements.append(f"INSERT INTO checkout.{name} ({', '.join(row)}) VALUES ({values})")
        self.write("BEGIN", *statements, "COMMIT")

    def some_rows(self, table: Table, one_in: int) -> str:
        """A condition that matches a share of the rows."""
        return f"{'user_id' if table.name == 'devices' else 'id'} % {one_in} = {self.random.randrange(one_in)}"

    def changes(self) -> list[str]:
        """Insertions and updates for every table, and deletions that cause no cascade."""
        names = {parent for table in self.tables.values() for parent in table.parents.values()}
        parents = {name: self.ids(name) for name in names}
        statements = ["UPDATE audit SET entry = entry + 1", "DELETE FROM audit WHERE entry < 0"]
        for table in self.tables.values():
            for source in self.sources(table):
                statements.append(self.insertion(table, source, parents, self.random.randint(1, 3)))
                name, kind = self.random.choice(list(table.columns.items()))
                value = "NULL" if kind is not JSON and self.random.random() < 0.15 else self.value(kind)
                statements.append(f"UPDATE {source} SET {name} = {value} WHERE {self.some_rows(table, 3)}")
                if table.name not in parents:
                    statements.append(f"DELETE FROM {source} WHERE {self.some_rows(table, 11)}")

        # A payment gets another key, and moves to another partition.
        month, rows = self.random.choice(self.partitions), self.some_rows(self.tables["payments"], 5)
        return [*statements, f"UPDATE payments SET month = {month} WHERE {rows}"]

    def write(self, *statements: str) -> None:
        """Runs statements of the application, which must succeed whatever Trivet has advised."""
        try:
            self.database.run(*statements)
        except databases.Failed as error:
            raise Fault("the database refuses the application's writes", str(error)) from None
