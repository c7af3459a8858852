"""Tests of the parser, the matcher and the shell. `run` runs them first."""

import os
import tempfile
import unittest
from pathlib import Path

from matching import Samples
from pages import Command, Excerpt, File, parse, reading_order
from shell import Result, Shell


def block(language, *lines, marker=None):
    above = f"<!-- test: {marker} -->\n" if marker else ""
    return above + "\n".join([f"```{language}", *lines, "```", ""])


class Parser(unittest.TestCase):
    def steps(self, text):
        page = parse(text)
        self.assertEqual(page.problems, [])
        return page.steps

    def test_console_block_has_output_and_sh_block_has_none(self):
        text = block("console", "$ a", "one", "$ b") + block("sh", "# comment", "", "c")
        self.assertEqual(self.steps(text), [Command(2, "a", ["one"]), Command(4, "b", []), Command(9, "c")])

    def test_commands_continue_over_lines(self):
        for text in ["a \\\n b", "a |  # why\n b", "a &&\n b", "a '{\n}'", "a <<'E'\nit's\n$ b\nE", "for a in b; do\n c\ndone"]:
            self.assertEqual(self.steps(block("console", f"$ {text}", "out")), [Command(2, text, ["out"])])

    def test_comments_set_exit_code_and_interruption_but_quoted_text_does_not(self):
        failing, endless, quoted = self.steps(block("sh", "a # it's exit code 3", "b # until Ctrl-C", "c ' # exit code 3'"))
        self.assertEqual((failing.exit_code, endless.until_interrupted, quoted.exit_code), (3, True, 0))

    def test_markers(self):
        self.assertEqual(self.steps(block("sh", "sudo a", marker="skip needs root")), [])
        self.assertEqual(self.steps(block("sh", "a 1", "b", marker="skip `a` too slow")), [Command(4, "b")])
        self.assertEqual(self.steps(block("toml", "a = 1", marker="file a.toml")), [File("a.toml", "a = 1\n")])
        self.assertEqual(parse(block("python", "a", marker="from a.py")).excerpts, [Excerpt(2, "a.py", "a\n")])
        self.assertEqual([step.retry for step in self.steps(block("sh", "a", "b", marker="retry `b`"))], [False, True])
        self.assertEqual(self.steps(block("sh", "a", marker="wait `b`")), [Command(1, "b", retry=True), Command(3, "a")])

    def test_block_inside_a_list_loses_its_indentation(self):
        self.assertEqual(self.steps("1. Run:\n   ```console\n   $ a\n   b\n   ```\n"), [Command(3, "a", ["b"])])

    def test_no_command_escapes_in_silence(self):
        for text in [
            block("", "a"),
            block("bash", "a"),
            block("python", "print()"),
            block("text", "$ a"),
            block("sh", "$ a"),
            block("console", "a"),
            block("sh", "a \\"),
            block("sh", "a && sudo b"),
            block("sh", "a", marker="skip"),
            block("sh", "a", marker="skip `b` too slow"),
            block("sh", "a", marker="skipp too slow"),
            block("toml", "a", marker="file ../a"),
            "<!-- test: retry -->\ntext\n",
            "    $ a\n",
            "```text\na\n",
        ]:
            with self.subTest(text):
                self.assertEqual((len(parse(text).problems), parse(text).steps), (1, []))

    def test_order_comes_from_the_table_of_the_index(self):
        with tempfile.TemporaryDirectory() as directory:
            root = Path(directory)
            for name in ["build/a", "build/b", "build/c", "reference/d"]:
                (root / "docs" / name).parent.mkdir(parents=True, exist_ok=True)
                (root / f"docs/{name}.md").touch()
            (root / "docs/README.md").write_text("[a](build/a.md)\n| [c](build/c.md) [b](build/b.md#x) |\n")
            order = ["README.md", "docs/build/c.md", "docs/build/b.md", "docs/build/a.md"]
            self.assertEqual(reading_order(root), (order, ["docs/build/a.md", "docs/reference/d.md"]))


class Matcher(unittest.TestCase):
    def test_blanks_and_gaps(self):
        self.assertTrue(Samples().match(["a  b", "", "took … s", "…", "end", "…"], "a b\ntook 0.3 s\nx\ny\nend"))

    def test_other_missing_and_extra_lines_differ(self):
        for expected, output in [(["a"], "b"), (["a"], "ab"), (["a"], ""), ([], "a"), (["a …"], "a b\nc"), (["a.c"], "abc")]:
            self.assertFalse(Samples().match(expected, output), (expected, output))

    def test_numbers_vary_only_on_request(self):
        (command,) = parse(block("console", "$ a", "1,200 rows in 0.4 s", marker="vary")).steps
        self.assertTrue(Samples().match(command.output, "7 rows in 12 s", numbers_vary=command.numbers_vary))
        self.assertFalse(Samples().match(command.output, "no rows in 12 s", numbers_vary=True))
        self.assertFalse(Samples().match(command.output, "7 rows in 12 s"))

    def test_sample_keeps_its_real_value(self):
        sample, real, other = "1" * 18, "2" * 18, "3" * 18
        samples = Samples()
        self.assertFalse(samples.match([sample], "12"))
        self.assertFalse(samples.match([sample, sample], f"{other}\n{real}"))
        self.assertTrue(samples.match([f"version {sample}"], f"version {real}"))
        self.assertEqual(samples.fill(f"get --as-of={sample} {other}"), f"get --as-of={real} {other}")
        self.assertFalse(samples.match([sample], other))

    def test_equal_times_may_differ(self):
        self.assertTrue(Samples().match(["2026-01-31T12:00:00Z"] * 2, "2027-01-01T00:00:00.001Z\n2027-01-01T00:00:00.002Z"))


class Bash(unittest.TestCase):
    def setUp(self):
        directory = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.shell = Shell(directory, directory, {"PATH": os.environ["PATH"]})
        self.addCleanup(self.shell.close)

    def test_variables_persist_and_failures_are_reported(self):
        self.assertEqual(self.shell.run("a=1 # comment"), Result(0, ""))
        self.assertEqual(self.shell.run("echo $a; echo b >&2; (exit 3)"), Result(3, "1\nb\n"))

    def test_end_of_the_shell_is_no_success(self):
        self.assertIsNone(self.shell.run("exit 0").exit_code)

    def test_endless_command_is_interrupted(self):
        endless = "exec sh -c 'echo a; while :; do :; done'"
        self.assertEqual(self.shell.run_until(endless, lambda output: output == "a\n"), Result(0, "a\n"))

    def test_failure_of_an_endless_command_is_reported(self):
        self.assertEqual(self.shell.run_until("echo a; exit 4", lambda _: False), Result(4, "a\n"))
