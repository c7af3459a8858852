"""Tests of the runner: a pattern that accepts too much would let every scenario pass."""

import unittest

from expectation import matches
from scenario import CALL, lines_of


class Patterns(unittest.TestCase):
    def test_patterns_accept_what_they_describe(self) -> None:
        for pattern, found in [
            ({"a": 1}, {"a": 1, "b": 2}),
            ({"unordered": [1, 2, 1]}, [2, 1, 1]),
            ({"all": {"a": None}, "count": 2}, [{"a": None}, {"a": None}]),
            ({"one_of": ["x", "y"]}, "y"),
            ({"all": 1}, [1, 1]),
            ({"including": [3, 1]}, [1, 2, 3]),
        ]:
            self.assertTrue(matches(pattern, found, {}), pattern)

    def test_patterns_refuse_everything_else(self) -> None:
        for pattern, found in [
            ({"ok": None}, {"error": "INTERNAL"}),
            ({}, None),
            (True, 1),
            ("1", 1),
            ("=version", None),
            ([1], [1, 1]),
            ([1, 2], [2, 1]),
            ({"unordered": [1, 2]}, [1, 1]),
            ({"unordered": [1]}, [1, 1]),
            ({"all": 1, "count": 2}, [1]),
            ({"one_of": ["x", "y"]}, "z"),
            ({"all": 1}, [1, 2]),
            ({"including": [1, 3]}, [1, 2]),
        ]:
            self.assertFalse(matches(pattern, found, {}), pattern)

    def test_a_pattern_captures_a_text(self) -> None:
        captured: dict[str, str] = {}
        self.assertTrue(matches({"version": "=first"}, {"version": "7"}, captured))
        self.assertEqual(captured, {"first": "7"})


class Files(unittest.TestCase):
    def test_an_indented_line_continues_a_step(self) -> None:
        steps = lines_of('# why\n\nrepeat 2 get {"key": "k"}\n  -> error A|B\n! cut\n')
        self.assertEqual(steps, [(3, 'repeat 2 get {"key": "k"} -> error A|B'), (5, "! cut")])
        parsed = CALL.fullmatch(steps[0][1])
        self.assertEqual(parsed and parsed.groups(), ("repeat 2", "get", '{"key": "k"}', "A|B", None))
