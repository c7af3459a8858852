"""The steps of a day. Each is a function that may raise `Skip` before it changes anything."""

import re
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import replace

from columns import ADDED, INTEGER, JSON, WORD, Type
from day import Day
from fault import Fault, Skip
from mysql_database import Mysql
from postgres_database import Postgres
from shop import LAST_MONTH, Table

Step = Callable[[Day], None]

# How long the link sees a replica that lacks changes, or a table that lacks a column.
LAG_SECONDS = 2

# The names that migrations give to columns.
NEW_NAME = re.compile(r"\b(?:added|renamed|tripled)\d+b?\b")

# All steps, with their weights.
STEPS: dict[Step, float] = {}


def step(weight: float) -> Callable[[Step], Step]:
    """Adds a step to those that a day can draw."""

    def add(function: Step) -> Step:
        STEPS[function] = weight
        return function

    return add


@step(4)
def write(day: Day) -> None:
    """The application writes to all tables, in single statements or in a transaction."""
    shop, form = day.shop, day.random.choice(("statements", "transaction", "savepoint", "rollback"))
    day.note(form)
    if form == "statements":
        shop.write(*shop.changes())
    elif form == "savepoint":
        shop.write("BEGIN", "SAVEPOINT start", *shop.changes(), "ROLLBACK TO start", *shop.changes(), "COMMIT")
    else:
        shop.write("BEGIN", *shop.changes(), "COMMIT" if form == "transaction" else "ROLLBACK")


@step(3)
def cascade(day: Day) -> None:
    """The application deletes or renumbers parent rows."""
    name = day.random.choice(("users", "orders", "products"))
    ids = day.shop.ids(name)
    if not ids:
        raise Skip
    statement = day.random.choice(
        (
            f"DELETE FROM {name} WHERE id = {day.random.choice(ids)}",
            f"DELETE FROM {name} WHERE {day.shop.some_rows(day.shop.tables[name], 3)}",
            f"UPDATE {name} SET id = {day.shop.number()} WHERE id = {day.random.choice(ids)}",
        )
    )
    day.note(statement)
    day.shop.write(statement)


@step(3)
def deep_cascade(day: Day) -> None:
    """The application deletes baskets with all below them. Sometimes another basket gets the ids of their items."""
    shop = day.shop
    ids = shop.ids("baskets")
    if not ids:
        raise Skip
    doomed = shop.some_rows(shop.tables["baskets"], 3)
    kept = day.random.choice(ids)
    deletion = f"DELETE FROM checkout.baskets WHERE {doomed} AND id <> {kept}"

    if day.random.random() < 0.5:
        day.note(deletion)
        shop.write(deletion)
        return
    day.note(f"{deletion}, and their items return under basket {kept}")
    columns = ", ".join(["id", *shop.tables["basket_items"].columns])
    baskets = f"SELECT id FROM checkout.baskets WHERE {doomed} AND id <> {kept}"
    shop.write(
        f"CREATE TEMPORARY TABLE moved AS SELECT {columns} FROM checkout.basket_items WHERE basket_id IN ({baskets})",
        "BEGIN",
        deletion,
        f"INSERT INTO checkout.basket_items (basket_id, {columns}) SELECT {kept}, {columns} FROM moved",
        "COMMIT",
    )


def pick_table(day: Day) -> Table:
    """Any table."""
    return day.random.choice(list(day.shop.tables.values()))


def pick_column(day: Day, condition: Callable[[Type], object] = bool) -> tuple[Table, str]:
    """A column that no definition of a link has named."""
    tables = day.shop.tables.values()
    columns = [(table, name) for table in tables for name, kind in table.columns.items() if condition(kind)]
    free = [(table, name) for table, name in columns if name not in table.excluded and name != "note"]
    if not free:
        raise Skip
    return day.random.choice(free)


def alter(day: Day, table: Table, clause: str) -> None:
    """Changes a table, or all monthly tables."""
    day.note(f"ALTER TABLE {table.name} {clause}")
    if table.is_linked:
        table.later |= set(NEW_NAME.findall(clause))
    day.database.run(*(f"ALTER TABLE {source} {clause}" for source in day.shop.sources(table)))


@step(3)
def add_column(day: Day) -> None:
    """Adds a column of any type."""
    table, name = pick_table(day), f"added{day.shop.number()}"
    kind = day.random.choice([kind for kind in ADDED if day.database.declared(kind)])
    is_mysql = isinstance(day.database, Mysql)
    if kind.mysql == "POINT" and table.name == "payments":
        raise Skip  # MySQL has no geometry in partitioned tables.

    option = day.random.choice(("", " FIRST" if is_mysql else f" DEFAULT {day.shop.value(kind)}"))
    alter(day, table, f"ADD {name} {day.database.declared(kind)}{option}")
    table.columns[name] = kind
    day.shop.write(*(f"UPDATE {source} SET {name} = {day.shop.value(kind)}" for source in day.shop.sources(table)[:1]))


@step(1)
def add_required_json(day: Day) -> None:
    """Adds a column JSON NOT NULL. MariaDB gives the old rows an empty text, until the migration fills them."""
    table, name = pick_table(day), f"added{day.shop.number()}"
    default = "" if isinstance(day.database, Mysql) else " DEFAULT '{}'"
    alter(day, table, f"ADD {name} {day.database.declared(JSON)} NOT NULL{default}")
    table.columns[name] = JSON
    day.check()
    day.shop.write(*(f"UPDATE {source} SET {name} = {day.shop.value(JSON)}" for source in day.shop.sources(table)))


@step(1)
def add_generated_column(day: Day) -> None:
    """Adds a stored generated column, and later drops it."""
    table, name = day.shop.tables["prices"], f"tripled{day.shop.number()}"
    alter(day, table, f"ADD {name} INT GENERATED ALWAYS AS (id * 3) STORED")
    day.shop.write(*day.shop.changes())
    day.check()
    alter(day, table, f"DROP {name}")


@step(1)
def drop_column(day: Day) -> None:
    """Drops a column."""
    table, name = pick_column(day)
    if len(table.columns) == 1:
        raise Skip
    alter(day, table, f"DROP {name}")
    del table.columns[name]
    table.included.discard(name)


def rename(day: Day, table: Table, name: str) -> str:
    """Renames a column, and returns its new name."""
    new_name = f"renamed{day.shop.number()}"
    alter(day, table, f"RENAME COLUMN {name} TO {new_name}")
    table.columns = {new_name if column == name else column: kind for column, kind in table.columns.items()}
    table.included.discard(name)
    return new_name


@step(1)
def rename_column(day: Day) -> None:
    """Renames a copied column."""
    rename(day, *pick_column(day))


@step(1)
def rename_excluded_column(day: Day) -> None:
    """Renames the column with the secrets. The link also omits other names that come with it, so it sees none."""
    users = day.shop.tables["users"]
    day.wait()
    (name,) = users.excluded
    users.excluded = {rename(day, users, name)}
    day.shop.write(*day.shop.changes())
    day.check_wait()


@step(2)
def retype_column(day: Day) -> None:
    """Changes the type of a column."""
    table, name = pick_column(day, lambda kind: kind.successor)
    successor = table.columns[name].successor
    assert successor
    alter(day, table, day.database.retype(name, successor))
    table.columns[name] = successor


@step(1)
def harmless_ddl(day: Day) -> None:
    """Runs DDL that changes no row. The link must read no table because of it."""
    table, number = day.random.choice(("users", "orders", "payments")), day.shop.number()
    is_mysql = isinstance(day.database, Mysql)
    statements = [
        *day.database.harmless_statements(table, number),
        f"CREATE VIEW v{number} AS SELECT id FROM {table}; DROP VIEW v{number}",
        f"CREATE TABLE c{number} {f'LIKE {table}' if is_mysql else f'(LIKE {table})'}; DROP TABLE c{number}",
        f"CREATE TABLE d{number} (id INT PRIMARY KEY, {table} INT); DROP TABLE d{number}",
    ]
    day.wait()
    offset = day.database.statement_log().stat().st_size

    for statement in day.random.sample(statements, 3):
        day.note(statement)
        day.database.run(statement)
    day.wait()
    if read := day.database.tables_read_since(offset):
        raise Fault("harmless DDL makes the link copy", ", ".join(sorted(read)))
    day.compare_after_wait()


@contextmanager
def without_copy(day: Day) -> Iterator[None]:
    """The link must copy no table because of the enclosed migration, also if it is paused meanwhile."""
    day.wait()
    before = len(day.copies())
    if day.random.random() < 0.3:
        pause(day)
    yield

    day.shop.place_basket()
    day.shop.write(*day.shop.changes())
    day.check_wait()
    if copies := day.copies()[before:]:
        raise Fault("an additive migration makes the link copy", copies[0])


@step(2)
def add_column_without_copy(day: Day) -> None:
    """Appends a column, with or without a default."""
    table, name = pick_table(day), f"added{day.shop.number()}"
    with without_copy(day):
        alter(day, table, f"ADD {name} INT{day.random.choice(('', ' DEFAULT 7'))}")
        table.columns[name] = INTEGER


@step(1)
def lengthen_column(day: Day) -> None:
    """Makes a VARCHAR longer."""
    table, name = pick_column(day, lambda kind: kind is WORD)
    longer = replace(WORD, mysql="VARCHAR(200)", postgres="varchar(200)")
    with without_copy(day):
        alter(day, table, day.database.retype(name, longer))
        table.columns[name] = longer


@step(1)
def add_label(day: Day) -> None:
    """Appends a label to an enum."""
    table, name = pick_column(day, lambda kind: kind.mysql.startswith("ENUM"))
    (source,) = day.shop.sources(table)
    with without_copy(day):
        day.note(f"{table.name}.{name}")
        table.columns[name] = day.database.add_label(source, name, table.columns[name], f"label{day.shop.number()}")


def pick_table_with_include(day: Day) -> Table:
    """A linked table whose definition lists its columns."""
    tables = [table for table in day.links.tables() if table.included]
    if not tables:
        raise Skip
    return day.random.choice(tables)


@step(2)
def alter_include(day: Day) -> None:
    """Adds a column to `include`, or removes one."""
    table = pick_table_with_include(day)
    with without_copy(day):
        day.resume()
        table.included ^= {day.random.choice(list(table.columns))}
        day.note(f"{table.name} includes {sorted(table.included)}")
        change_links(day)


@step(2)
def change_unlisted_column(day: Day) -> None:
    """Adds, renames and drops a column that `include` omits. The link must read no table because of it."""
    table, name = pick_table_with_include(day), f"added{day.shop.number()}"
    day.wait()
    offset = day.database.statement_log().stat().st_size

    for clause in (f"ADD {name} INT DEFAULT 7", f"RENAME COLUMN {name} TO {name}b", f"DROP {name}b"):
        alter(day, table, clause)
        day.shop.place_basket()
        if day.random.random() < 0.5:
            day.wait()
    day.wait()
    if read := day.database.tables_read_since(offset):
        raise Fault("a column outside `include` makes the link read", ", ".join(sorted(read)))
    day.compare_after_wait()


@step(1)
def rename_viewed_column(day: Day) -> None:
    """Renames a column that the view needs, and takes that back. The view must not lose the column meanwhile."""
    if not day.view:
        raise Skip
    items = day.shop.tables["basket_items"]
    alter(day, items, "RENAME COLUMN quantity TO amount")
    day.shop.write(*day.shop.changes())
    day.read_until(LAG_SECONDS)
    alter(day, items, "RENAME COLUMN amount TO quantity")


@step(1)
def reload_items(day: Day) -> None:
    """PostgreSQL empties the items of all baskets, and fills them under other ids, in one transaction."""
    if not isinstance(day.database, Postgres):
        raise Skip
    day.shop.write(
        "BEGIN",
        "CREATE TEMPORARY TABLE reloaded AS SELECT * FROM checkout.basket_items",
        "UPDATE reloaded SET id = -id",
        "TRUNCATE checkout.basket_items CASCADE",
        "INSERT INTO checkout.basket_items SELECT * FROM reloaded",
        "COMMIT",
    )


@step(2)
def add_partition(day: Day) -> None:
    """Adds the next month to `payments`."""
    shop = day.shop
    month = shop.partitions[-1] + 1
    insertion = shop.insertion(shop.tables["payments"], "incoming", {}, 5, month)
    day.note(day.database.add_partition(month, insertion, day.random))
    shop.partitions.append(month)
    if day.random.random() < 0.5:
        day.check()
    shop.write(shop.insertion(shop.tables["payments"], "payments", {}, 2, month))


@step(1)
def drop_partition(day: Day) -> None:
    """Removes the oldest month of `payments`."""
    if len(day.shop.partitions) == 1:
        raise Skip
    day.database.drop_partition(day.shop.partitions.pop(0), day.random)


def change_links(day: Day) -> None:
    """Gives the links their present definitions."""
    day.resume()
    command = day.random.choice(("link alter shop.toml --yes", "apply shop.toml --yes"))
    day.note(command)
    day.links.write_checked_file()
    day.node.demand(command)


@step(2)
def add_monthly_table(day: Day) -> None:
    """Creates and fills the next table of `events`."""
    shop, events = day.shop, day.shop.tables["events"]
    if shop.months[-1] == LAST_MONTH:
        raise Skip
    if shop.months[-1] == day.links.last_month:
        day.links.last_month = LAST_MONTH
        change_links(day)

    shop.months.append(shop.months[-1] + 1)
    *_, model, source = shop.sources(events)
    day.database.create_like(shop.definition(events, source), source, model)
    shop.write(shop.insertion(events, source, {}, 5))


@step(0.5)
def drop_monthly_table(day: Day) -> None:
    """Drops the oldest table of `events`."""
    events = day.shop.tables["events"]
    if len(day.shop.months) == 1:
        raise Skip
    day.database.run(f"DROP TABLE {day.shop.sources(events)[0]}")
    day.shop.months.pop(0)


@step(1)
def truncate(day: Day) -> None:
    """Empties a table without children."""
    source = day.random.choice(("order_lines", "devices", "payments", "offers.prices"))
    day.note(source)
    day.database.run(f"TRUNCATE TABLE {source}")


def prepare_prices(day: Day, source: str) -> None:
    """Creates a table that will replace `offers.prices`, with some of its rows and some new ones."""
    shop, prices = day.shop, day.shop.tables["prices"]
    columns = ", ".join(["id", *prices.columns])
    day.database.create_like(shop.definition(prices, source), source, "offers.prices")
    copy = f"INSERT INTO {source} ({columns}) SELECT {columns} FROM offers.prices WHERE id % 3 > 0"
    shop.write(copy, shop.insertion(prices, source, {}, 4))


def write_after_swap(day: Day, retired: str) -> None:
    """Writes to the new table and to the retired one, whose changes the link must ignore."""
    if day.random.random() < 0.5:
        day.check()
    day.shop.write(*day.shop.changes(), f"DELETE FROM {retired}")


@step(1)
def swap_tables(day: Day) -> None:
    """Replaces `prices` by renames."""
    prepare_prices(day, "offers.next")
    day.database.swap_tables(day.random)
    write_after_swap(day, "offers.former")
    day.database.run("DROP TABLE offers.former")


@step(1)
def swap_schemas(day: Day) -> None:
    """Replaces `prices` by the table of another schema."""
    day.database.run("CREATE SCHEMA staging")
    prepare_prices(day, "staging.prices")
    day.database.swap_schemas()
    write_after_swap(day, "staging.prices")
    day.database.run("DROP TABLE staging.prices", "DROP SCHEMA staging")


@step(1)
def restore_dump(day: Day) -> None:
    """Dumps the schema `shop`, and restores it after further writes."""
    script = day.database.dump()
    day.shop.write(*day.shop.changes())
    day.database.run(script)


@step(1)
def fail_over(day: Day) -> None:
    """Moves to a replica, which is current, catches up later, takes a write too early, or loses changes."""
    database, shop, prices = day.database, day.shop, day.shop.tables["prices"]
    if isinstance(database, Mysql) and not database.has_whole_log:
        raise Skip
    can_write_early = isinstance(database, Mysql) and database.accepts_early_writes()
    form = day.random.choice(
        ("current", "lagging", "lagging", "lossy", "early write" if can_write_early else "current")
    )
    day.note(form)
    day.wait()
    replica = database.start_replica()

    if form != "current":
        database.hold_back(replica)
        shop.write(*(shop.insertion(prices, "offers.prices", {}, 1) for _ in range(3)))
        day.check_reads()
    if form == "lagging":
        day.connect(replica)
        time.sleep(LAG_SECONDS)
    if form == "early write":
        replica.sql(shop.insertion(prices, "offers.prices", {}, 1))
    if form != "lossy":
        database.catch_up(replica)

    database.promote(replica)
    day.connect(replica)
    shop.write(*shop.changes())
    if form in ("lossy", "early write") or (isinstance(database, Postgres) and not database.keeps_slots()):
        day.check_or_sweep()


@step(0.5)
def lose_power(day: Day) -> None:
    """MariaDB loses the end of its log, and uses those GTIDs again before the link is back."""
    database, shop, prices = day.database, day.shop, day.shop.tables["prices"]
    if not isinstance(database, Mysql) or not database.is_mariadb:
        raise Skip
    end = database.end_of_log()
    shop.write(*(shop.insertion(prices, "offers.prices", {}, 1) for _ in range(2)))
    day.wait()
    pause(day)

    database.lose_log(*end)
    shop.write(*(shop.insertion(prices, "offers.prices", {}, 1) for _ in range(3)))
    day.check_or_sweep()


@step(1)
def kill_server(day: Day) -> None:
    """The database crashes, and starts again."""
    day.shop.write(*day.shop.changes())
    day.database.server.kill()
    day.database.server.start()


@step(0.7)
def kill_runner(day: Day) -> None:
    """The runner crashes. The application writes until it is back."""
    day.node.kill("runner")
    day.shop.write(*day.shop.changes())
    day.read_until(0)
    day.node.start_runner()


@step(1)
def pause(day: Day) -> None:
    """Pauses the link until the next check."""
    if day.is_paused:
        raise Skip
    day.steer("pause")
    day.is_paused = True


@step(2)
def alter_link(day: Day) -> None:
    """Adds or removes the table `wishes`, or the excluded column `note`."""
    if not day.links.is_one_link:
        raise Skip
    wishes, orders = day.shop.tables["wishes"], day.shop.tables["orders"]
    day.resume()
    if day.random.random() < 0.5:
        wishes.is_linked = not wishes.is_linked
        wishes.later.clear()
    else:
        orders.excluded ^= {"note"}

    day.note(f"wishes are linked: {wishes.is_linked}; orders exclude {sorted(orders.excluded)}")
    change_links(day)
    day.shop.write(*day.shop.changes())
    day.check_wait()
