"""The picture of the README shows the figures of the manual."""

import subprocess
import unittest
from pathlib import Path

ROOT = Path(__file__).parents[2]


class Chart(unittest.TestCase):
    def test_the_picture_is_drawn_from_the_performance_page(self):
        drawn = subprocess.run([ROOT / "cluster/chart"], capture_output=True, check=True).stdout
        stored = (ROOT / "docs/reference/performance.svg").read_bytes()
        self.assertEqual(stored, drawn, "run cluster/chart > docs/reference/performance.svg")
