"""The reference of a node's settings.

The binary gives the keys, their defaults and their allowed values. The meanings are the doc comments of the structs
that the configuration is read into.
"""

import json
import re
import tomllib
from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any

from markup import document, escape, paragraph, table
from product import Incomplete, Product, require_described, require_found

ROOT_STRUCT = "Config"
# A node has no default for these keys.
REQUIRED = {"id": "1", "data": "data"}
# The binary prints these keys with the value of another one, which replaces their empty default.
COMPLETED = {"advertise"}
# The defaults of these keys depend on the memory of the machine.
SIZED = {"memory_mb", "block_cache_mb", "row_cache_mb", "write_buffer_mb"}
# The largest integer of TOML.
LARGEST = 2**63 - 1

STRUCT = re.compile(
    r"(?m)^((?:///.*\n)*)(?:#\[.*\n)*#\[serde.*deny_unknown_fields.*\npub struct (\w+) \{\n((?: .*\n)*)\}"
)
LIVE = re.compile(r"const LIVE: &\[&str\] =\s*&\[([^]]*)\]")
FIELD = re.compile(r"((?: *///.*\n)*)(?: *(?:#\[|//).*\n)* *pub (\w+): (?:\w+::)*(.+),")

INTRODUCTION = """\
A node takes each setting from the first of these sources that has it:

1. the [settings of the cluster](../operate/settings.md), for the keys that are marked as *live*
2. a [flag of `trivet serve`](commands.md#trivet-serve); `--set KEY=VALUE` sets any key
3. the variable, in which commas separate the items of a list
4. the TOML file that `--config` or `TRIVET_CONFIG` names
5. the default

Unknown keys are errors. `trivet serve --check-config` prints the node's own settings and exits. A node reads them when
it starts; `trivet cluster settings set` changes a live key without a restart. Some ranges depend on other keys; the
tables show them with those keys at their defaults."""


@dataclass(frozen=True)
class Field:
    """A field of a Rust struct."""

    comment: str
    type: str


@dataclass(frozen=True)
class Struct:
    """A Rust struct."""

    name: str
    comment: str
    fields: dict[str, Field]


def text_of(doc_comment: str) -> str:
    """Joins the lines of a doc comment."""
    return " ".join(doc_comment.replace("///", "").split())


def structs(source: str) -> Iterator[Struct]:
    """Yields the structs of a Rust file that serde reads strictly, as it does all parts of the configuration."""
    for comment, name, body in STRUCT.findall(source):
        fields = {key: Field(text_of(lines), kind) for lines, key, kind in FIELD.findall(body)}
        yield Struct(name, text_of(comment), fields)


def struct_of(known: list[Struct], name: str, values: dict[str, Any]) -> Struct:
    """Finds a struct by its name and its fields, so that it may be in any file."""
    for struct in known:
        if struct.name == name and struct.fields.keys() == values.keys():
            return struct
    raise Incomplete(f"src/ has no struct {name} with the fields {', '.join(values)}: is the binary up to date?")


def live_names(source: str) -> set[str]:
    """Returns the keys and sections that a Rust file lists as changeable without a restart."""
    return set(re.findall(r'"(.+?)"', "".join(LIVE.findall(source))))


def variable(key: str) -> str:
    """Returns the environment variable of a key."""
    return "TRIVET_" + key.upper().replace(".", "_")


def default_of(key: str, printed: object) -> str:
    """Describes the default of a key, for which the binary has printed this value."""
    if key in SIZED:
        return "[automatic](../operate/memory.md)"
    return "none" if key in REQUIRED else f"`{json.dumps('' if key in COMPLETED else printed)}`"


def check(product: Product, changed: dict[str, str]) -> tuple[int, str]:
    """Returns the exit code and the output of `--check-config` with these keys set by their variables."""
    variables = {variable(key): value for key, value in (REQUIRED | changed).items()}
    return product.attempt("serve", "--check-config", variables=variables)


def allowed(product: Product, key: str, default: object, unchanged: str) -> str:
    """Sets a key to extreme values, and returns what the binary says that it accepts. This also proves the variable."""
    probes = [str(LARGEST), "0"] if isinstance(default, int) else ["?"]
    outputs = [check(product, {key: probe})[1] for probe in probes]
    if outputs[0] == unchanged:
        raise Incomplete(f"{variable(key)} does not set {key}")
    output = "".join(outputs)
    if match := re.search(rf"{re.escape(key)}: is \d+, must be from (\d+)\D* to (\d+)", output):
        low, high = int(match[1]), int(match[2])
        return f"{low:,} to {high:,}" if high < LARGEST else f"{low:,} or more"
    match = re.search(r"unknown variant .*, expected (.*)", output)
    return match[1] if match else ""


def page(product: Product) -> str:
    """Returns the whole page."""
    code, unchanged = check(product, {})
    if code != 0:
        raise Incomplete(f"`trivet serve --check-config` exited with {code}: {unchanged}")
    config = tomllib.loads(unchanged)
    require_found("settings", config)
    sources = sorted((product.root / "src").rglob("*.rs"))
    known = [each for path in sources for each in structs(path.read_text(encoding="utf-8"))]
    root = struct_of(known, ROOT_STRUCT, config).fields
    live = live_names((product.root / "src/server/settings/keys.rs").read_text(encoding="utf-8"))
    require_found("live keys", live)
    missing: list[str] = []

    def keys(prefix: str, values: dict[str, Any], fields: dict[str, Field]) -> str:
        rows = []
        for name, value in values.items():
            key = prefix + name
            if not fields[name].comment:
                missing.append(key)
            if not isinstance(value, dict):
                default = default_of(key, value)
                accepted = allowed(product, key, value, unchanged)
                mark = "yes" if live & {key, prefix.rstrip(".")} else ""
                rows.append([f"`{key}`", default, accepted, mark, f"`{variable(key)}`", escape(fields[name].comment)])
        return table(["key", "default", "allowed", "live", "variable", "meaning"], rows)

    blocks = [INTRODUCTION, "## Node", keys("", config, root)]
    for name, values in config.items():
        if isinstance(values, dict):
            struct = struct_of(known, root[name].type, values)
            blocks += [f"## {name}", paragraph(escape(struct.comment)), keys(f"{name}.", values, struct.fields)]
    require_described("add a doc comment to the fields of these keys", missing)
    return document("Settings", "the binary and the doc comments of its configuration", blocks)
