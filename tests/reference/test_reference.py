"""The parsers keep what their input says, and the generator refuses what has no description."""

import unittest

import command_line
import help_text
import metrics
import proto_file
import services
import settings
from markup import escape, table
from product import Incomplete

HELP = """\
Imports a
file.

Usage: trivet import [OPTIONS] <FILE>

Arguments:
  <FILE>

Options:
      --format <FORMAT>
          Input format [default: from
          the name]

          Possible values:
          - csv:   With a
            header
          - jsonl: Objects

  -h, --help
          Print help

Example:
  trivet import a.csv
"""

PROTO = """\
package p;
// Does things.
service S {
  rpc Do(stream Ask) returns (Ask);
}
message Ask {
  oneof what {
    // First
    // line.
    bytes a = 1;
  }
  repeated Part b = 2;
}
message Part {}
"""

RUST = """\
/// Part.
#[derive(Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Log {
    /// Two
    /// lines.
    #[serde(alias = "old")]
    pub level: logs::Level,
    pub bare: u64,
}
"""


class Commands(unittest.TestCase):
    def test_wrapped_help_is_joined_and_the_default_is_separated(self):
        parsed = help_text.parse(HELP)
        self.assertEqual(parsed.about, ["Imports a file."])
        meaning = "Input format. `csv`: With a header; `jsonl`: Objects"
        self.assertEqual(parsed.arguments[1:], [help_text.Argument("--format <FORMAT>", meaning, "from the name", "")])
        self.assertEqual(parsed.notes, [("Example:", "trivet import a.csv")])

    def test_leading_examples_and_groups_of_commands_are_found(self):
        parsed = help_text.parse(
            "A store\n\nExamples:\n  trivet get\n\nUsage: trivet\n\n"
            "Read commands:\n  get  Reads a\n       key\n\nWrite commands:\n  put  Sets\n"
        )
        self.assertEqual((parsed.about, parsed.notes), (["A store"], [("Examples:", "trivet get")]))
        self.assertEqual(parsed.groups, {"Read commands": ["get"], "Write commands": ["put"]})
        self.assertEqual(parsed.commands, ["get", "put"])

    def test_commands_and_arguments_without_help_are_named(self):
        found = {"import": help_text.parse(HELP), "bare": help_text.parse("Usage: trivet bare\n")}
        self.assertEqual(command_line.undescribed(found), ["bare", "import <FILE>"])


class Services(unittest.TestCase):
    def test_a_oneof_ends_at_its_brace(self):
        members = proto_file.parse("f", PROTO).definitions[1].members
        self.assertEqual([(m.name, m.oneof, m.comment) for m in members], [("a", "what", "First line."), ("b", "", "")])

    def test_declarations_without_a_comment_are_named(self):
        missing = services.undescribed([proto_file.parse("f", PROTO)])
        self.assertEqual(list(missing), ["f: S.Do", "f: Ask.b", "f: Part"])

    def test_an_unknown_declaration_is_refused(self):
        with self.assertRaisesRegex(Incomplete, "f:2"):
            proto_file.parse("f", "message M {\n  map<string, bytes> m = 1;\n}")


class Settings(unittest.TestCase):
    def test_each_field_gets_its_own_comment(self):
        fields = {"level": settings.Field("Two lines.", "Level"), "bare": settings.Field("", "u64")}
        self.assertEqual(list(settings.structs(RUST)), [settings.Struct("Log", "Part.", fields)])

    def test_a_key_without_a_field_is_refused(self):
        with self.assertRaises(Incomplete):
            settings.struct_of(list(settings.structs(RUST)), "Log", {"level": "", "bare": 0, "new": 0})


class Metrics(unittest.TestCase):
    def test_the_series_of_a_histogram_are_one_metric(self):
        text = '# HELP t Time taken\n# TYPE t histogram\nt_bucket{method="a",le="1"} 0\nt_count{method="a"} 0\n'
        self.assertEqual(metrics.parse(text), {"t": metrics.Metric("histogram", "Time taken", {"method"})})

    def test_a_metric_without_description_and_an_empty_page_are_refused(self):
        for text in ("# TYPE bare counter\nbare 1\n", ""):
            with self.assertRaises(Incomplete):
                metrics.render(metrics.parse(text))


class Markup(unittest.TestCase):
    def test_plain_text_cannot_become_markup(self):
        self.assertEqual(table(["h"], [[escape("a|<b> * `c*`")]]), "| h |\n|---|\n| a\\|\\<b> \\* `c*` |")
