"""The demo file has the figures that cluster/demo/README.md states."""

import gzip
import json
import unittest
from decimal import Decimal
from pathlib import Path


class Demo(unittest.TestCase):
    def test_the_orders_add_up(self):
        with gzip.open(Path(__file__).parents[2] / "cluster/demo/orders.jsonl.gz") as lines:
            orders = [json.loads(line, parse_float=Decimal) for line in lines]

        self.assertEqual(len(orders), 69659)
        self.assertEqual(len({order["user_id"] for order in orders}), 23570)
        self.assertEqual(sum(item["quantity"] for order in orders for item in order["items"]), 167881)
        self.assertEqual(sum(order["amount"] for order in orders), Decimal("2500315.63"))
