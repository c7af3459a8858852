"""The public names of a library, in one form for all languages."""

from dataclasses import dataclass, field
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]


@dataclass
class Declaration:
    """A type, a function, or a member of a type."""

    name: str
    signature: str = ""
    doc: str = ""
    is_operation: bool = False
    # The choices of an operation: optional or named parameters, and the fields of its parameters.
    options: list[str] = field(default_factory=list)
    # Its other inputs. They can stand for another library's option, but no other library needs their names.
    inputs: list[str] = field(default_factory=list)
    members: list["Declaration"] = field(default_factory=list)
