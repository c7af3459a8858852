"""Finds the sources of the three libraries, and reads their public names."""

import json
import re
import subprocess
from pathlib import Path

from declarations import ROOT, Declaration
from python_source import Package
from rust_source import Crates

# The client, and the types of its parameters.
RUST_DIRECTORIES = ("src/client", "src/base/types", "src/wire/admin", "src/wire/orders")


def read_all() -> dict[str, list[Declaration]]:
    """The declarations of each library, by its name."""
    python = Package(ROOT / "src/sdk/python/trivet").declarations()
    return {"rust": _rust(), "python": python, "typescript": _typescript()}


def _rust() -> list[Declaration]:
    paths = [path for directory in RUST_DIRECTORIES for path in sorted((ROOT / directory).rglob("*.rs"))]
    exports = re.findall(r"^    pub use [^;]*", (ROOT / "src/api/client.rs").read_text("utf-8"), re.MULTILINE)
    return Crates(path.read_text("utf-8") for path in paths).declarations(re.findall(r"\w+", " ".join(exports)))


def _typescript() -> list[Declaration]:
    library = ROOT / "src/sdk/typescript"
    subprocess.run([library / "check", "install"], check=True)
    output = subprocess.check_output(["node", Path(__file__).with_name("typescript_source.mjs"), library])
    return list(json.loads(output, object_hook=lambda fields: Declaration(**fields)))
