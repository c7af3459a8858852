"""Reads the JSON that rustdoc writes for `trivet` and for the crates that it re-exports, as if they were one crate.

rustdoc leaves out private and #[doc(hidden)] items, so they are missing here too.
"""

import json
import sys
from collections.abc import Callable
from pathlib import Path
from typing import Any, TypeAlias

Json: TypeAlias = Any

# Keys under which rustdoc lists ids.
ID_LISTS = ("items", "impls", "implementations", "fields", "variants", "tuple")


def what(item: Json) -> str:
    """The kind of an item, such as `struct`."""
    return str(next(iter(item["inner"])))


def is_ours(crate: str) -> bool:
    return crate == "trivet" or crate.startswith("trivet_")


def read_crates(first: str) -> dict[str, Json]:
    """The crate in the file `first`, and each crate of the workspace that it names, from the same directory."""
    crates: dict[str, Json] = {}
    wanted = [Path(first).stem]
    while wanted:
        name = wanted.pop()
        if name in crates:
            continue
        file = Path(first).with_name(f"{name}.json")
        if not file.exists():
            sys.exit(f"{file} is missing: run rustdoc for the crate {name} too")
        crates[name] = json.loads(file.read_text())
        wanted += sorted({entry["path"][0] for entry in crates[name]["paths"].values() if is_ours(entry["path"][0])})
    return crates


def renumbered(value: Json, new_id: Callable[[int], str], key: str | None = None) -> Json:
    """A copy of JSON with all ids replaced."""
    if isinstance(value, dict):
        return {name: renumbered(part, new_id, name) for name, part in value.items()}
    if isinstance(value, list):
        return [renumbered(part, new_id, "id" if key in ID_LISTS else None) for part in value]
    return new_id(value) if key == "id" and isinstance(value, int) else value


class Library:
    """The items of all crates, and the paths under which programs reach them."""

    def __init__(self, file: str) -> None:
        crates = read_crates(file)
        # Each crate numbers items in its own way. Kind and path of the definition identify an item in all of them.
        defined = {
            (entry["kind"], *entry["path"]): f"{name}:{number}"
            for name, crate in crates.items()
            for number, entry in crate["paths"].items()
            if entry["crate_id"] == 0 and number in crate["index"]
        }
        self.index: dict[str, Json] = {}  # id: item
        self.paths: dict[str, Json] = {}  # id: kind and path of the definition, also for items of other projects
        for name, crate in crates.items():

            def new_id(number: int, name: str = name, crate: Json = crate) -> str:
                entry, own = crate["paths"].get(str(number)), f"{name}:{number}"
                if entry is None or entry["crate_id"] == 0:
                    return own
                return defined.get((entry["kind"], *entry["path"]), own)

            items = (item for item in crate["index"].values() if item["crate_id"] == 0)
            self.index.update((new_id(item["id"]), renumbered(item, new_id)) for item in items)
            self.paths.update((new_id(number), entry) for number, entry in crate["paths"].items())

        self.offered: set[str] = set()  # every public path, re-exports included
        self.aliases: dict[str, list[str]] = {}  # id: all public paths of an item that is not a module
        name, crate = next(iter(crates.items()))
        self.offer(f"{name}:{crate['root']}", "trivet", ())
        # id: the shortest of these paths
        self.public = {
            item: min(paths, key=lambda path: (path.count("::"), path)) for item, paths in self.aliases.items()
        }

    def offer(self, module: str, path: str, around: tuple[str, ...]) -> None:
        """Collects the public items of a module. `around` has the modules through which `path` leads."""
        if module in around:
            return
        inner = self.index[module]["inner"]
        for child in inner["module"]["items"] if "module" in inner else inner["enum"]["variants"]:
            item = self.index.get(child)
            if item is None or what(item) == "impl" or item["visibility"] != "public" and what(item) != "variant":
                continue
            name, target = item["name"], child
            if what(item) == "use":
                use = item["inner"]["use"]
                name, target = use["name"], use["id"]
                if target not in self.index:
                    # The target is hidden, or belongs to another project.
                    if target in self.paths and not is_ours(self.paths[target]["path"][0]) and not use["is_glob"]:
                        self.offered.add(f"{path}::{name}")
                    continue
                if use["is_glob"]:
                    self.offer(target, path, (*around, module))
                    continue
            name = f"{path}::{name}"
            self.offered.add(name)
            if what(self.index[target]) == "module":
                self.offer(target, name, (*around, module))
            else:
                self.aliases.setdefault(target, []).append(name)
