"""Reads the public methods of the Rust client. It relies on the layout that rustfmt gives the sources."""

import re
from collections import defaultdict
from collections.abc import Iterable
from dataclasses import dataclass

from declarations import Declaration

BLOCK = re.compile(r"^(impl|pub struct|pub enum)(?:<.*?>)? (\w+)(?:<.*>)? \{\n((?:(?: .*)?\n)*?)\}", re.MULTILINE)
METHOD = re.compile(r"^((?:    #\[.*\n)*)    pub (async |const )?fn (\w+)([^{]*)\{", re.MULTILINE)
# A parameter or a field, and its type up to the next one.
TYPED = re.compile(r"\b([a-z]\w*): (.*?)(?=\b[a-z]\w*: |\Z)", re.DOTALL)
# A batch has operations, these have an action, and its variants have fields.
DEPTH_MAX = 3


@dataclass
class Method:
    """A public method."""

    name: str
    parameters: dict[str, str]
    result: str
    is_async: bool
    takes_self: bool


class Crates:
    """The types of some source files. Of two types with one name, the earlier counts."""

    def __init__(self, sources: Iterable[str]) -> None:
        self._methods: dict[str, list[Method]] = defaultdict(list)
        self._fields: dict[str, dict[str, str]] = {}
        self._variants: dict[str, dict[str, str]] = {}
        for source in sources:
            for kind, name, body in BLOCK.findall(re.sub(r"^ *//.*\n", "", source, flags=re.MULTILINE)):
                if kind == "impl":
                    self._methods[name] += _methods(body)
                elif kind == "pub struct":
                    self._fields.setdefault(name, dict(re.findall(r"^    pub (\w+): (.*)", body, re.MULTILINE)))
                else:
                    self._variants.setdefault(name, dict(re.findall(r"^ +(\w+)(.*)", body, re.MULTILINE)))

    def declarations(self, exported: Iterable[str]) -> list[Declaration]:
        """Those of these types that make calls, with their methods."""
        handles = [name for name in sorted(set(exported)) if any(method.is_async for method in self._methods[name])]
        return [
            Declaration(name, members=[self._operation(name, it) for it in self._methods[name]]) for name in handles
        ]

    def _operation(self, owner: str, method: Method) -> Declaration:
        options = self._builders(method.result) if method.result != owner else []
        inputs = list(method.parameters)
        for name, type_text in method.parameters.items():
            if type_text.startswith(("Option<", "bool")):
                options.append(name)
            if not type_text.startswith("impl Fn"):
                options += self._options(type_text)
                inputs += self._parts(type_text, DEPTH_MAX)
        return Declaration(method.name, is_operation=True, options=options, inputs=inputs)

    def _options(self, type_text: str) -> list[str]:
        """The fields of the structs in a type, also of nested ones. A struct without public fields has builders."""
        options = []
        for struct in filter(self._fields.__contains__, re.findall(r"\w+", type_text)):
            if not self._fields[struct]:
                options += self._builders(struct)
            for name, inner in self._fields[struct].items():
                options += self._options(inner) if self._fields.get(inner.rstrip(",")) else [name]
        return options

    def _builders(self, type_name: str) -> list[str]:
        return [it.name for it in self._methods[type_name] if it.takes_self and it.result in (type_name, "Self")]

    def _parts(self, type_text: str, depth: int) -> list[str]:
        """The names of the fields and variants within a type."""
        names = []
        for type_name in re.findall(r"\w+", type_text) if depth else []:
            names += [name for it in self._methods[type_name] if it.name == "new" for name in it.parameters]
            for name, inner in (self._fields.get(type_name, {}) | self._variants.get(type_name, {})).items():
                names += [name, *self._parts(inner, depth - 1)]
        return names


def _methods(body: str) -> list[Method]:
    methods = []
    for attributes, modifier, name, signature in METHOD.findall(body):
        if "doc(hidden)" not in attributes and "cfg(test)" not in attributes:
            head, arrow, result = signature.split("\n    where")[0].rpartition(") -> ")
            parameters = dict(TYPED.findall(head if arrow else signature))
            takes_self = bool(re.search(r"\(\s*(mut )?self\b", signature))
            methods.append(Method(name, parameters, result.strip(), modifier == "async ", takes_self))
    return methods
