"""Writes Rust code that stops compiling when a hand-written type of the client gains a field or a variant.

The rules are those under "Later builds" in docs/reference/guarantees.md.
"""

from rustdoc import Json, Library, what
from uses import identifier

# The modules with the hand-written types that the guarantee covers.
COVERED = tuple(
    f"trivet::{module}::" for module in ("client", "orders", "queue", "types", "keyspace", "runtime", "wire::admin")
)
# Enums without #[non_exhaustive] for which the manual demands a `_` arm.
OPEN_ENUMS = (
    "trivet::runtime::planted::Bug",
    "trivet::types::Action",
    "trivet::types::Edition",
    "trivet::types::Period",
    "trivet::types::Reason",
    "trivet::types::Request",
    "trivet::types::ScanBounds",
    "trivet::types::Sharing",
    "trivet::types::Test",
    "trivet::types::Verb",
)


def is_non_exhaustive(item: Json) -> bool:
    return "non_exhaustive" in item["attrs"]


def has_default(library: Library, struct: Json) -> bool:
    traits = (library.index[impl]["inner"]["impl"]["trait"] for impl in struct["impls"] if impl in library.index)
    return any(trait and trait["path"].split("::")[-1] == "Default" for trait in traits)


def with_all_fields(library: Library, item: Json, path: str, value: str) -> str | None:
    """A struct or variant with `value` in each field, or None if a program cannot name all fields."""
    kind = item["inner"][what(item)]["kind"]
    if is_non_exhaustive(item):
        return None
    if isinstance(kind, str):
        return path

    ((form, fields),) = kind.items()
    if form == "tuple":
        return None if None in fields else f"{path}({', '.join(value for _ in fields)})"
    if fields["has_stripped_fields"]:
        return None
    names = (identifier(library.index[field]["name"]) for field in fields["fields"])
    return f"{path} {{ {', '.join(f'{name}: {value}' for name in names)} }}"


def struct_statements(library: Library, item: Json, path: str) -> list[str]:
    """Takes `value` apart and builds another. A struct with a default may gain fields, but no private ones."""
    pattern = with_all_fields(library, item, path, "_")
    if pattern is None:
        return []
    if has_default(library, item["inner"]["struct"]) and pattern.endswith("}"):
        return [f"value = {path} {{ ..Default::default() }};"]
    return [f"let {pattern} = value;", f"value = {with_all_fields(library, item, path, 'any()')};"]


def enum_statements(library: Library, item: Json, path: str) -> list[str]:
    """Matches `value`, and builds each variant that has fields."""
    enum = item["inner"]["enum"]
    patterns = []
    assignments = []
    for variant in (library.index[variant] for variant in enum["variants"]):
        name = f"{path}::{variant['name']}"
        patterns.append(with_all_fields(library, variant, name, "_") or f"{name} {{ .. }}")
        built = with_all_fields(library, variant, name, "any()")
        if built not in (None, name):
            assignments.append(f"value = {built};")

    if path in OPEN_ENUMS or is_non_exhaustive(item) or enum["has_stripped_variants"]:
        patterns.append("_")
    arms = " ".join(f"{pattern} => {{}}" for pattern in patterns)
    return [f"match value {{ {arms} }}", *assignments]


def exhaustive_uses(library: Library) -> list[str]:
    """One function for each covered type, with `{}` for its name."""
    functions = []
    for item_id, paths in library.aliases.items():
        item = library.index[item_id]
        covered = [path for path in paths if path.startswith(COVERED)]
        generated = any(path.startswith("trivet::wire::proto::") for path in paths)
        if what(item) not in ("struct", "enum") or generated or not covered:
            continue

        path = min(covered, key=lambda path: (path not in OPEN_ENUMS, len(path), path))
        statements = (struct_statements if what(item) == "struct" else enum_statements)(library, item, path)
        parameters = item["inner"][what(item)]["generics"]["params"]
        arguments = ", ".join("'static" if "lifetime" in parameter["kind"] else "u64" for parameter in parameters)
        full_type = f"{path}<{arguments}>" if arguments else path
        if statements:
            functions.append(f"fn {{}}(mut value: {full_type}) {{ {' '.join(statements)} }}")
    return sorted(functions)
