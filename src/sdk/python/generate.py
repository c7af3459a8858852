"""Generates `trivet/_proto` from the protobuf files, and `trivet/_sync` from `trivet/aio`.

Hatch runs this file as a build hook. It also runs as a script.

The output of `protoc --python_out` works only with some releases of protobuf, and registers its messages globally. So
the generated modules contain only descriptors, which every release reads, and load them into a private pool.
"""

import os
import re
import tempfile
from pathlib import Path
from typing import Any

from google.protobuf.descriptor_pb2 import FileDescriptorSet
from grpc_tools import protoc  # type: ignore[import-untyped]
from hatchling.builders.hooks.plugin.interface import BuildHookInterface

HERE = Path(__file__).resolve().parent
PACKAGE = HERE / "trivet"
PROTO = HERE.parent.parent.parent / "proto"
FILES = ("trivet/v1/kv", "trivet/v1/admin", "trivet/orders/v1/orders", "trivet/queue/v1/queue")

# Applied in this order. No replacement adds or removes a line.
SYNCHRONOUS = (
    (r"\btrivet\._io\.aio\b", "trivet._io.sync"),
    (r"\btrivet\.aio\.", "trivet._sync."),
    (r"\basync (def|for|with)\b", r"\1"),
    (r"\bawait ", ""),
    (r"\b__a(enter|exit|iter|next)__\b", r"__\1__"),
    (r"\bAsync(Iterator|Generator)\b", r"\1"),
    (r"\bStopAsyncIteration\b", "StopIteration"),
    (r"\basynccontextmanager\b", "contextmanager"),
    (r"\bAwaitable\[((?:[^][]|\[(?:[^][]|\[[^][]*\])*\])*)\]", r"\1"),
)


def messages() -> dict[str, str]:
    """The files of `trivet/_proto`, by name."""
    with tempfile.TemporaryDirectory() as out:
        options = [f"--proto_path={PROTO}", f"--descriptor_set_out={out}/set", "--include_imports", f"--pyi_out={out}"]
        if protoc.main(["protoc", *options, *(f"{file}.proto" for file in FILES)]) != 0:
            raise RuntimeError(f"protoc cannot compile the files in {PROTO}")
        descriptors = FileDescriptorSet.FromString(Path(out, "set").read_bytes()).file
        stubs = {Path(file).name: Path(out, f"{file}_pb2.pyi").read_text() for file in FILES}
    pool = ["from google.protobuf.descriptor_pool import DescriptorPool", "POOL = DescriptorPool()"]
    pool += [f"POOL.AddSerializedFile({file.SerializeToString()!r})" for file in descriptors]
    files = {"__init__.py": "\n".join(pool) + "\n"}
    for file in descriptors:
        name = Path(file.name).stem
        if name not in stubs:
            continue
        lines = ["from google.protobuf.message_factory import GetMessageClass", "from trivet._proto import POOL"]
        for message in file.message_type:
            lines.append(
                f"{message.name} = GetMessageClass(POOL.FindMessageTypeByName('{file.package}.{message.name}'))"
            )
        lines += [f"{value.name} = {value.number}" for enum in file.enum_type for value in enum.value]
        files[f"{name}.py"] = "\n".join(lines) + "\n"
        stub = re.sub(r"from trivet[\w.]* import (\w+)_pb2", r"from trivet._proto import \1", stubs[name])
        files[f"{name}.pyi"] = "# mypy: ignore-errors\n" + stub
    return files


def synchronous() -> dict[str, str]:
    """The files of `trivet/_sync`, by name."""
    files = {"__init__.py": '"""Generated from trivet/aio. Make changes there."""\n'}
    for source in (PACKAGE / "aio").glob("_[a-z]*.py"):
        text = source.read_text()
        for pattern, replacement in SYNCHRONOUS:
            text = re.sub(pattern, replacement, text)
        files[source.name] = text
    return files


def write(folder: Path, files: dict[str, str]) -> None:
    """Makes these the files of the folder. A concurrent build or check never reads a partial file."""
    folder.mkdir(exist_ok=True)
    for name, text in files.items():
        target = folder / name
        if not target.exists() or target.read_text() != text:
            partial = folder / f"{name}.{os.getpid()}"
            partial.write_text(text)
            partial.replace(target)
    for old in [*folder.glob("*.py"), *folder.glob("*.pyi")]:
        if old.name not in files:
            old.unlink(missing_ok=True)


def generate() -> None:
    """Generates both folders. A source distribution lacks the protobuf files, and contains their result."""
    if PROTO.is_dir():
        write(PACKAGE / "_proto", messages())
    elif not (PACKAGE / "_proto").is_dir():
        raise RuntimeError(f"{PROTO} is missing: build the package in a checkout of the whole repository")
    write(PACKAGE / "_sync", synchronous())


class Hook(BuildHookInterface):  # type: ignore[type-arg]
    """Generates the code before each build."""

    def initialize(self, version: str, build_data: dict[str, Any]) -> None:
        generate()


if __name__ == "__main__":
    generate()
