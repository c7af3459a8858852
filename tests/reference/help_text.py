"""Parses what a command prints for `--help`."""

import re
import textwrap
from dataclasses import dataclass, field

from product import Incomplete

# The description of an argument is indented by this much, its name by less.
DESCRIPTION_INDENT = " " * 10


@dataclass(frozen=True)
class Argument:
    """An option or a positional argument."""

    name: str
    description: str
    default: str
    variable: str


@dataclass
class Help:
    """The help of one command."""

    about: list[str]
    """Paragraphs. Those that begin with a space are laid out by hand."""
    usage: str
    commands: list[str] = field(default_factory=list)
    groups: dict[str, list[str]] = field(default_factory=dict)
    """The same commands by their headings."""
    arguments: list[Argument] = field(default_factory=list)
    common: list[Argument] = field(default_factory=list)
    notes: list[tuple[str, str]] = field(default_factory=list)
    """Blocks with a title, such as examples, and the paragraphs below the options, with an empty title."""


def unwrap(text: str) -> str:
    """Joins wrapped lines."""
    return " ".join(text.split())


def argument(entry: str) -> Argument:
    """Parses a name and the lines below it."""
    name, _, text = entry.partition("\n")
    text, _, values = text.partition("Possible values:")
    text = unwrap(text)
    if values:
        values = unwrap(re.sub(r"(?m)^ +- (\S+?): +", r"; `\1`: ", values)).replace(" ;", ";").removeprefix("; ")
    found = {}
    for kind in ("default", "env"):
        pattern = re.compile(rf" ?\[{kind}: ([^\]]*)\]")
        match = pattern.search(f"{text} {values}")
        found[kind] = match[1] if match else ""
        text, values = pattern.sub("", text), pattern.sub("", values)
    return Argument(name.strip(), f"{text}. {values}" if values else text, found["default"], found["env"])


def arguments(section: str) -> list[Argument]:
    """Parses a list of options or arguments, without the option that prints the help."""
    entries = re.split(rf"(?m)^(?!{DESCRIPTION_INDENT})(?= +\S)", section)
    return [argument(entry) for entry in entries if entry.strip() and not entry.lstrip().startswith("-h, --help")]


def parse(text: str) -> Help:
    """Parses the whole help of a command."""
    about, found, rest = text.partition("Usage: ")
    if not found:
        raise Incomplete(f"this help has no usage line:\n{text}")
    usage, _, rest = rest.partition("\n\n")
    about, examples_title, examples = about.partition("\nExamples:\n")
    paragraphs = [part if part.startswith(" ") else unwrap(part) for part in about.split("\n\n") if part.strip()]
    parsed = Help(paragraphs, "\n".join(line.strip() for line in usage.splitlines()))
    if examples:
        parsed.notes.append((examples_title.strip(), textwrap.dedent(examples).rstrip()))

    for section in re.split(r"\n\n(?=\S)", rest.rstrip()):
        title, _, body = section.partition("\n")
        if title == "Commands:" or title.endswith(" commands:"):
            names = [name for name in re.findall(r"(?m)^  (\S+)", body) if name != "help"]
            parsed.groups[title.removesuffix(":")] = names
            parsed.commands += names
        elif title in ("Arguments:", "Options:"):
            parsed.arguments += arguments(body)
        elif title == "Common options:":
            parsed.common = arguments(body)
        elif title.endswith(":") and body.startswith(" "):
            parsed.notes.append((title, textwrap.dedent(body)))
        else:
            parsed.notes.append(("", unwrap(section)))
    return parsed
