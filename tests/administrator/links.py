"""Defines the shop's links, and prepares the database only with the statements that `link check` prints.

A binary without `link check --schema` gets one link for each table.
"""

import json
import re
import tomllib

from fault import Fault
from mysql_database import Mysql
from shop import FIRST_MONTHS, LAST_MONTH, Shop, Table

from node import Answer, Node

STATEMENT = re.compile(r"^ *([A-Z]+ .*);$", re.MULTILINE)
# A server can reveal its next problem only after the correction of another one.
CHECKS_MAX = 5
# The share of the tables without excluded columns that get `include`.
INCLUDE_SHARE = 0.4


class Links:
    """The links of one day."""

    def __init__(self, node: Node, shop: Shop) -> None:
        self.node, self.shop = node, shop
        self.is_one_link = "--schema" in node.demand("link check --help")
        self.keys = {name: "{" + "}/{".join(table.primary) + "}" for name, table in shop.tables.items()}
        # The end of the range of monthly tables. If it is the present month, the next one needs `link alter`.
        self.last_month = LAST_MONTH if shop.random.random() < 0.6 and self.is_one_link else FIRST_MONTHS[-1]
        # The statements that `link check` has printed.
        self.advice: list[str] = []

        # Steps change the excluded columns of the orders.
        for table in shop.tables.values():
            if self.is_one_link and table.name not in ("users", "orders") and shop.random.random() < INCLUDE_SHARE:
                table.included = {*table.parents, *table.amounts, *table.primary}
                table.included.add(shop.random.choice(list(table.columns)))

    def tables(self) -> list[Table]:
        """The linked tables."""
        return [table for table in self.shop.tables.values() if table.is_linked]

    def names(self) -> list[str]:
        """The names of the links."""
        return list(self._definitions())

    def create(self) -> None:
        """Creates the tables and the links."""
        if self.is_one_link:
            for schema in ("shop", "offers", "checkout"):
                self._take_printed_keys(schema)
        self.write_checked_file()
        self.node.demand("apply shop.toml")

    def write_checked_file(self) -> None:
        """Prepares the database for the present definitions, and writes them to `shop.toml`."""
        definitions = self._definitions()
        for text in definitions.values():
            self.node.write("checked.toml", text)
            self._check("checked.toml")
        tables = "".join(f"[tables.{name}]\n" for name in self.shop.tables)
        self.node.write("shop.toml", tables + "".join(definitions.values()))

    def _take_printed_keys(self, schema: str) -> None:
        (link,) = tomllib.loads(self._check(f"--schema db/{schema}").stdout)["links"].values()
        tables = [table for table in self.shop.tables.values() if table.schema == schema]
        sources = {source for table in tables for source in self.shop.sources(table)}
        if {entry["from"] for entry in link["tables"].values()} != sources:
            raise Fault("the printed definition has wrong tables", ", ".join(link["tables"]))
        self.keys |= {name: entry["key"] for name, entry in link["tables"].items()}

    def _check(self, arguments: str) -> Answer:
        for _ in range(CHECKS_MAX):
            answer = self.node.run(f"link check {arguments} --connections connections.toml")
            statements = list(dict.fromkeys(STATEMENT.findall(answer.stderr)))
            self.advice += statements
            self.shop.database.follow_advice(statements)
            if answer.returncode == 0:
                return answer
            if not statements:
                break
        raise Fault("`link check` refuses the shop", answer.stderr.strip())

    def _definitions(self) -> dict[str, str]:
        cascades = ', cascades = "sweep"' if isinstance(self.shop.database, Mysql) else ""
        entries, single = [], {}
        for table in self.tables():
            months = f"_{{01..{self.last_month:02}}}" if table.name == "events" else ""
            source = f"{table.schema}.{table.name}{months}"
            field, columns = ("include", table.included) if table.included else ("exclude", table.excluded)
            mapping = f'key = "{self.keys[table.name]}", {field} = {json.dumps(sorted(columns))}'
            entries.append(f'tables.{table.name} = {{ from = "{source}", {mapping} }}\n')
            single[table.name] = (
                f'[links.{table.name}]\nfrom = {{ connections = ["db"], tables = "{source}"{cascades} }}\n'
                f'to = {{ table = "{table.name}", {mapping} }}\n'
            )
        return {"shop": '[links.shop]\nfrom.connections = ["db"]\n' + "".join(entries)} if self.is_one_link else single
