"""Writes the declarations of a library as a reference page."""

import re
from collections.abc import Iterator

from declarations import Declaration

RUSTDOC = "the rustdoc of [the Rust client](../../src/client/lib.rs): `cargo doc -p trivet-client --no-deps --open`"
INTRODUCTIONS = {
    "python": f"""# Python library

This page lists all names of the package `trivet`. [The guide](../build/python.md) has the installation and examples.
See also [TypeScript](typescript.md), and {RUSTDOC}.

A method marked `async` is awaited in `trivet.aio`, and blocks in `trivet`, where callbacks are plain functions.
`Seconds` is a number or a `timedelta`, and `Key` a text or bytes. `OMITTED` marks an argument that is left out, where `None` would be a value.""",
    "typescript": f"""# TypeScript library

This page lists all exports of the package `trivet`. [The guide](../build/typescript.md) has the installation and examples.
See also [Python](python.md), and {RUSTDOC}.

A type also has the members of the types that it extends. Names that end in `Ms` are milliseconds.""",
}


def page(language: str, declarations: list[Declaration]) -> str:
    """The page of a library: its functions, the types that have methods, and then the other types."""
    groups: dict[str, list[Declaration]] = {"Functions": [], "Types with methods": [], "Other types and errors": []}
    functions, handles, others = groups.values()
    for declaration in sorted(declarations, key=lambda declaration: declaration.name):
        has_methods = any(member.is_operation for member in declaration.members)
        (functions if declaration.is_operation else handles if has_methods else others).append(declaration)

    notice = (
        f"<!-- tests/clients/surface/check --write writes this page from src/sdk/{language}. Make changes there. -->"
    )
    contents = "\n".join(f"- {title}: {_links([it.name for it in group])}" for title, group in groups.items())
    blocks = [INTRODUCTIONS[language], notice, contents]
    names = [declaration.name for declaration in declarations]
    for declaration in [*functions, *handles, *others]:
        blocks += _section(language, declaration, [name for name in names if name != declaration.name])
    return "\n\n".join(filter(None, blocks)) + "\n"


def undocumented(declarations: list[Declaration]) -> list[str]:
    """The operations without a description."""
    named = {f"{owner.name}.{member.name}": member for owner in declarations for member in owner.members}
    named |= {declaration.name: declaration for declaration in declarations}
    return [name for name, declaration in named.items() if declaration.is_operation and not declaration.doc]


def _section(language: str, declaration: Declaration, linked: list[str]) -> Iterator[str]:
    def entry(heading: str, described: Declaration) -> list[str]:
        used = [name for name in dict.fromkeys(re.findall(r"\b[A-Z]\w+", described.signature)) if name in linked]
        code = f"```{language}\n{described.signature}\n```"
        return [heading, code, described.doc, f"See {_links(used)}." if used else ""]

    yield from entry(f"## {declaration.name}", declaration)
    fields = [member for member in declaration.members if not member.is_operation]
    yield "\n".join(" ".join(f"- `{field.signature}`{':' * bool(field.doc)} {field.doc}".split()) for field in fields)
    for member in declaration.members:
        if member.is_operation:
            yield from entry(f"### {declaration.name}.{member.name}", member)


def _links(names: list[str]) -> str:
    return ", ".join(f"[{name}](#{name.lower()})" for name in names)
