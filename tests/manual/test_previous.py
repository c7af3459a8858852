"""Tests of the comparison with the previous manual. `run` runs them first."""

import unittest
from pathlib import Path

import differences
import pages
import programs

CHANGELOG = "# Changelog\n\n## 2.0\n\n### Sums\n\nText.\n\n### `a` is gone\n\n## 1.0\n\n### Old\n"


class List(unittest.TestCase):
    def test_each_place_has_the_heading_above_it(self):
        text = "# comment\n\n### Sums\na.md:3  trivet get\nb.md:4\n### `a` is gone\na.md:9\n"
        self.assertEqual(differences.parse(text, CHANGELOG), {"a.md:3": "Sums", "b.md:4": "Sums", "a.md:9": "`a` is gone"})

    def test_a_place_needs_a_break_of_the_newest_version(self):
        for text in ["a.md:3", "### Other\na.md:3", "### Old\na.md:3", "### Sums\na.md", "### Sums\na.md:3\na.md:3"]:
            with self.subTest(text), self.assertRaises(differences.BadList):
                differences.parse(text, CHANGELOG)

    def test_the_list_of_this_checkout_agrees_with_its_changelog(self):
        root = Path(__file__).resolve().parents[2]
        self.assertLessEqual(set(differences.read(root).values()), set(differences.breaks((root / "CHANGELOG.md").read_text("utf-8"))))

    def test_unlisted_and_absent_differences_are_problems(self):
        self.assertEqual(differences.problems(["a.md:3"], {"a.md:3": "get"}), [])
        new, absent = differences.problems(["a.md:3"], {"a.md:4": "put"})
        self.assertEqual((new.splitlines()[1:], absent.splitlines()[1:]), (["a.md:4  put"], ["a.md:3"]))


class Blocks(unittest.TestCase):
    def test_exactly_the_failing_blocks_are_found_whatever_is_listed(self):
        for broken in ["", "a", "e", "bd", "abcde"]:
            for listed in ["", "b", "ce", "abcde"]:
                with self.subTest(broken=broken, listed=listed):
                    found = differences.failing_blocks(list("abcde"), listed, set(broken).isdisjoint)
                    self.assertEqual(found, list(broken))

    def test_a_block_keeps_its_lines_when_others_are_left_out(self):
        text = "Text\n```ts\na\n```\n```ts\nb\nc\n```\nText\n"
        _, second = pages.blocks(text, [])
        self.assertEqual(list(pages.blocks(programs.only(text, [second]), [])), [second])
