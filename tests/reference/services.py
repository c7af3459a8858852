"""The reference of the gRPC services, from the files in proto/."""

from collections.abc import Iterator

import proto_file
from markup import document, escape, link, paragraph, table
from product import Product, require_described, require_found
from proto_file import Definition, File, Type

INTERNAL_PACKAGE = "trivet.internal"
# Another page explains each value of this enum, and a test compares that page with the code.
REASONS = "trivet.v1.Reason"

INTRODUCTION = """\
Every node serves these services on its gRPC port, and describes them by reflection. It also serves
[`grpc.health.v1`](../operate/monitoring.md#health-checks). [Errors](errors.md) explains the reasons of failures, and
[security](../operate/security.md#roles) the rights that calls need."""


def read(product: Product) -> list[File]:
    """Returns the public files. The core package comes first, and in it the service that reads and writes data."""
    paths = sorted((product.root / "proto/trivet").rglob("*.proto"))
    files = [proto_file.parse(str(path.relative_to(product.root)), path.read_text(encoding="utf-8")) for path in paths]
    public = [file for file in files if file.package != INTERNAL_PACKAGE]
    return sorted(public, key=lambda file: (file.package != "trivet.v1", not file.path.endswith("/kv.proto")))


def full_name(file: File, name: str) -> str:
    """Returns the name of a definition with its package."""
    return name if "." in name else f"{file.package}.{name}"


def uses(files: list[File]) -> dict[str, list[str]]:
    """Returns, for each message that a method takes or returns, phrases that say so."""
    found: dict[str, list[str]] = {}
    for file in files:
        for service in file.definitions:
            for method in service.methods:
                called = link(f"{service.name}.{method.name}", full_name(file, service.name))
                for role, message in (("request", method.request), ("response", method.response)):
                    found.setdefault(full_name(file, message.name), []).append(f"{role} of {called}")
    return found


def undescribed(files: list[File]) -> Iterator[str]:
    """Names what lacks a comment. A method describes its request and response, and an enum's zero needs no comment."""
    used = uses(files)
    for file in files:
        for definition in file.definitions:
            name = full_name(file, definition.name)
            if not definition.comment and name not in used:
                yield f"{file.path}: {definition.name}"
            members = [] if name == REASONS else definition.members
            missing = [each.name for each in definition.methods if not each.comment]
            missing += [each.name for each in members if not each.comment and not each.name.endswith("_UNSPECIFIED")]
            yield from (f"{file.path}: {definition.name}.{each}" for each in missing)


def shown(file: File, kind: Type) -> str:
    """Returns a type, with a link unless it is a scalar."""
    name = kind.name.rpartition(".")[2]
    return f"{kind.modifier} {link(name, full_name(file, kind.name)) if name[0].isupper() else name}".strip()


def body(file: File, definition: Definition) -> Iterator[str]:
    """Yields the methods, fields or values of a definition."""
    if definition.kind == "service":
        methods = definition.methods
        rows = [[f"`{m.name}`", shown(file, m.request), shown(file, m.response), escape(m.comment)] for m in methods]
        yield table(["method", "request", "response", "meaning"], rows)
    elif full_name(file, definition.name) == REASONS:
        yield "[Errors](errors.md) explains each value."
        yield table(["value", "number"], [[f"`{each.name}`", str(each.number)] for each in definition.members])
    elif definition.kind == "enum":
        rows = [[f"`{each.name}`", str(each.number), escape(each.comment) or "Not set."] for each in definition.members]
        yield table(["value", "number", "meaning"], rows)
    else:
        members = definition.members
        rows = [[f"`{m.name}`", str(m.number), shown(file, m.type), escape(m.comment)] for m in members if m.type]
        yield table(["field", "number", "type", "meaning"], rows) or "It has no fields."
        for name, comment in definition.oneofs.items():
            choices = ", ".join(f"`{each.name}`" for each in members if each.oneof == name)
            yield paragraph(f"`{name}` is one of {choices}. {escape(comment)}".strip())


def page(product: Product) -> str:
    """Returns the whole page."""
    files = read(product)
    services = [(file, each) for file in files for each in file.definitions if each.methods]
    require_found("services", services)
    require_described("add a comment to these declarations", list(undescribed(files)))

    used = uses(files)
    rows = [
        [link(each.name, full_name(file, each.name)), f"`{file.package}`", ", ".join(m.name for m in each.methods)]
        for file, each in services
    ]
    blocks = [INTRODUCTION, table(["service", "package", "methods"], rows)]
    for file in files:
        blocks += [f"## {file.path}", *(paragraph(escape(part)) for part in file.comment.splitlines())]
        for definition in file.definitions:
            name = full_name(file, definition.name)
            use = f"The {', '.join(used[name])}." if name in used else ""
            blocks += [f"### {name}", paragraph(f"{escape(definition.comment)} {use}".strip()), *body(file, definition)]
    return document("gRPC", "the files in proto/", blocks)
