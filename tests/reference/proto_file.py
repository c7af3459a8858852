"""Parses a .proto file with its comments.

The parser accepts the layout of Trivet's files: one declaration a line, with its comment above it. It refuses any other
line, so that no declaration is left out silently.
"""

import re
from dataclasses import dataclass, field

from product import Incomplete

OPENING = re.compile(r"(service|message|enum) (\w+) \{(\})?")
ONEOF = re.compile(r"oneof (\w+) \{")
METHOD = re.compile(r"rpc (\w+)\((stream )?([\w.]+)\) returns \((stream )?([\w.]+)\);")
FIELD = re.compile(r"(?:(optional|repeated) )?([\w.]+) (\w+) = (\d+);")
VALUE = re.compile(r"(\w+) = (\d+);")
IGNORED = re.compile(r"(import|option|reserved) .*;")


@dataclass(frozen=True)
class Type:
    """The name of a type, and the word before it: `optional`, `repeated`, `stream` or nothing."""

    name: str
    modifier: str


@dataclass(frozen=True)
class Method:
    """A method of a service."""

    name: str
    comment: str
    request: Type
    response: Type


@dataclass(frozen=True)
class Member:
    """A field of a message, or a value of an enum, which has no type."""

    name: str
    comment: str
    number: int
    type: Type | None = None
    oneof: str = ""


@dataclass
class Definition:
    """A service, message or enum."""

    kind: str
    name: str
    comment: str
    methods: list[Method] = field(default_factory=list)
    members: list[Member] = field(default_factory=list)
    oneofs: dict[str, str] = field(default_factory=dict)
    """The comment of each oneof."""


@dataclass
class File:
    """A .proto file. Paragraphs of its comment are separated by line breaks."""

    path: str
    package: str = ""
    comment: str = ""
    definitions: list[Definition] = field(default_factory=list)


def parse(path: str, text: str) -> File:
    """Parses the text of the file at `path`."""
    file = File(path)
    current: Definition | None = None
    oneof, comment = "", ""
    for number, line in enumerate(map(str.strip, text.splitlines()), 1):
        if line.startswith("//"):
            comment += line.removeprefix("//") or "\n"
            continue
        above, comment = comment.strip().replace("\n ", "\n"), ""
        if not line or IGNORED.fullmatch(line):
            continue
        if line.startswith("syntax "):
            file.comment = above
        elif line.startswith("package "):
            file.package = line.removeprefix("package ").rstrip(";")
        elif not current and (match := OPENING.fullmatch(line)):
            file.definitions.append(Definition(match[1], match[2], above))
            current = None if match[3] else file.definitions[-1]
        elif current and line == "}":
            current, oneof = current if oneof else None, ""
        elif current and (match := ONEOF.fullmatch(line)):
            oneof = match[1]
            current.oneofs[oneof] = above
        elif current and (match := METHOD.fullmatch(line)):
            request, response = (Type(match[at + 1], "stream" if match[at] else "") for at in (2, 4))
            current.methods.append(Method(match[1], above, request, response))
        elif current and (match := FIELD.fullmatch(line)):
            current.members.append(Member(match[3], above, int(match[4]), Type(match[2], match[1] or ""), oneof))
        elif current and (match := VALUE.fullmatch(line)):
            current.members.append(Member(match[1], above, int(match[2])))
        else:
            raise Incomplete(f"{path}:{number}: tests/reference/proto_file.py does not understand `{line}`")
    return file
