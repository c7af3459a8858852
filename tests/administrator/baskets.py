"""A view that joins the baskets with their items. The application writes both in one transaction.

A watch records every version of the view, so the day also finds a partial basket that no read has met.
"""

import json
from typing import Any

from fault import Fault
from oracle import Row

from node import Node

NAME = "whole_baskets"
DEFINITION = f"""name = "{NAME}"
kind = "rekeyed"

[[sources]]
table = "baskets"
partition_by = "id"
include = ["id", "pieces", "items"]

[sources.join.items]
table = "basket_items"
on = {{ basket_id = "id" }}
many = true
include = ["id", "quantity"]
"""


def documents(output: str) -> list[Any]:
    """The documents that a scan or a watch has printed. The last line of a running watch may be incomplete."""
    lines = [json.loads(line) for line in output.split("\n")[:-1] if line.startswith("{")]
    return [json.loads(line["value"]) for line in lines if line.get("value")]


class BasketView:
    """The view of one day."""

    def __init__(self, node: Node) -> None:
        self.node = node
        node.write("baskets.toml", DEFINITION)
        node.demand("view create baskets.toml --wait 100s")
        node.start("watch", f"watch {NAME} -o jsonl")

    def check_versions(self) -> int:
        """The pieces of each version must be the sum of its items. Returns the number of versions."""
        versions = documents(self.node.log("watch"))
        for basket in versions:
            if basket["pieces"] != sum(item.get("quantity", 0) for item in basket["items"]):
                raise Fault("a view shows a partial transaction", json.dumps(basket))
        return len(versions)

    def compare(self, output: str, baskets: list[Row], items: list[Row]) -> None:
        """Compares a scan of the view with the rows of SELECT."""
        expected: dict[int, set[tuple[int, int]]] = {basket["id"]: set() for basket in baskets}
        for item in items:
            expected[item["basket_id"]].add((item["id"], item["quantity"]))

        found = {
            basket["id"]: {(item["id"], item.get("quantity")) for item in basket["items"]}
            for basket in documents(output)
        }
        for number in sorted(expected.keys() | found.keys()):
            if found.get(number) != expected.get(number):
                detail = f"basket {number} has {found.get(number)} instead of {expected.get(number)}"
                raise Fault("a view with a fresh source age has wrong rows", detail)
