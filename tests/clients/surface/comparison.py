"""Compares the operations and options of the libraries through the table in equivalents.txt, which explains its form."""

import re
from collections.abc import Iterable
from fnmatch import fnmatchcase
from typing import NamedTuple

from declarations import Declaration

NAME = re.compile(r"([\w*]+)\.([\w*,]+)(?:\(([\w*,]+)\))?")


class Name(NamedTuple):
    """An operation of a type, or one of its options. In the table, each part can contain `*`."""

    owner: str
    operation: str
    option: str = ""

    def __str__(self) -> str:
        return f"{self.owner}.{self.operation}" + (f"({self.option})" if self.option else "")

    def covers(self, other: "Name") -> bool:
        """Whether this pattern matches a name."""
        return bool(self.option) == bool(other.option) and all(map(fnmatchcase, other, self))

    def filled_from(self, other: "Name") -> "Name":
        """This pattern, with the parts of a name in place of `*`."""
        parts = (other.owner, other.operation, other.option or other.operation)
        return Name(*(part if own == "*" else own for own, part in zip(self, parts, strict=True)))


# The names of a library, and for each whether the other libraries need it too.
Surface = dict[Name, bool]


def spelled(name: str) -> str:
    """A name in snake_case, without the unit of a time."""
    return re.sub(r"(?<=[a-z])(?=[A-Z])", "_", name).lower().removesuffix("_ms")


def parse_names(text: str) -> list[Name]:
    """The names in a row of the table. A comma separates alternatives."""
    names = []
    for word in text.split():
        if not (parsed := NAME.fullmatch(word)):
            raise ValueError(f"`{word}` is neither Type.operation nor Type.operation(option)")
        owner, operations, options = parsed.groups("")
        names += [
            Name(owner, operation, option) for operation in operations.split(",") for option in options.split(",")
        ]
    return names


class Table:
    """The equivalents and the exceptions. It remembers which of them a comparison has used."""

    def __init__(self, text: str) -> None:
        self._equivalents: list[tuple[Name, Name]] = []
        self._exceptions: list[tuple[str, Name]] = []
        self._used: set[tuple[Name | str, Name]] = set()
        for row in re.sub(r"\n +", " ", text).splitlines():
            if not row or row.startswith("#"):
                continue
            if exception := re.fullmatch(r"not in ([\w ]+): (.+?) because \S.*", row):
                libraries, names = exception[1].split(" or "), parse_names(exception[2])
                self._exceptions += [(library, name) for library in libraries for name in names]
            elif equivalent := re.fullmatch(r"(\S+) += (.+)", row):
                commons, names = map(parse_names, equivalent.groups())
                self._equivalents += [(common, name) for common in commons for name in names]
            else:
                raise ValueError(f"this row is neither an equivalent nor an exception with a reason: {row}")

    def compare(self, libraries: dict[str, list[Declaration]]) -> list[str]:
        """Describes each gap of a library, and each entry of the table that has no effect."""
        surfaces = {library: self._surface(declarations) for library, declarations in libraries.items()}
        needed = {name for surface in surfaces.values() for name, is_needed in surface.items() if is_needed}

        problems = []
        for name in sorted(needed):
            having = " and ".join(library for library, surface in surfaces.items() if name in surface)
            for library, surface in surfaces.items():
                # A missing operation is one gap, however many options it has.
                is_gap = name not in surface and (not name.option or name._replace(option="") in surface)
                if is_gap and not self._is_excepted(library, name):
                    problems.append(f"{library} lacks {name} of {having}")

        problems += [f"no library has {row[1]}: correct its row" for row in self._equivalents if row not in self._used]
        problems += [f"{row[0]} needs no exception for {row[1]}" for row in self._exceptions if row not in self._used]
        return problems

    def _surface(self, declarations: list[Declaration]) -> Surface:
        surface: Surface = {}
        for declaration in declarations:
            owner = "Client" if declaration.is_operation else declaration.name
            for member in [declaration] if declaration.is_operation else declaration.members:
                for name, is_needed in self._names_of(owner, member):
                    surface[name] = surface.get(name, False) or is_needed
                    surface.setdefault(name._replace(option=""), False)
        return surface

    def _names_of(self, owner: str, member: Declaration) -> Iterable[tuple[Name, bool]]:
        for operation in self._common(Name(owner, spelled(member.name))):
            yield operation, member.is_operation
            for option in [] if operation.option else [*member.options, *member.inputs]:
                for name in self._common(operation._replace(option=spelled(option))):
                    yield name, option in member.options

    def _common(self, name: Name) -> list[Name]:
        rows = [(common, pattern) for common, pattern in self._equivalents if pattern.covers(name)]
        self._used.update(rows)
        return [common.filled_from(name) for common, _ in rows] or [name]

    def _is_excepted(self, library: str, name: Name) -> bool:
        rows = [
            (lacking, pattern) for lacking, pattern in self._exceptions if lacking == library and pattern.covers(name)
        ]
        self._used.update(rows)
        return bool(rows)
