"""Writes Rust code that uses each public path of a library, and each field, variant and method of its items.

The code states every type that it can name, and leaves the others to inference.
"""

import re
from collections import defaultdict
from collections.abc import Callable

from rustdoc import Json, Library, what

# Names by which programs use foreign items, where they differ from the path of the definition.
FOREIGN = {
    "bytes::bytes::Bytes": "bytes::Bytes",
    "bytes::buf::buf_impl::Buf": "bytes::Buf",
    "bytes::buf::buf_mut::BufMut": "bytes::BufMut",
    "tokio::time::instant::Instant": "tokio::time::Instant",
    "tonic::transport::channel::Channel": "tonic::transport::Channel",
    "tonic::codec::compression::CompressionEncoding": "tonic::codec::CompressionEncoding",
    "tonic::status::Status": "tonic::Status",
    "tonic::response::Response": "tonic::Response",
    "tonic::request::Request": "tonic::Request",
    "tonic::request::IntoRequest": "tonic::IntoRequest",
    "tonic::request::IntoStreamingRequest": "tonic::IntoStreamingRequest",
    "tonic::codec::decode::Streaming": "tonic::Streaming",
    "tonic::body::Body": "tonic::body::Body",
    "tonic::client::service::GrpcService": "tonic::client::GrpcService",
    "tonic::service::interceptor::Interceptor": "tonic::service::Interceptor",
    "tonic::transport::channel::endpoint::Endpoint": "tonic::transport::Endpoint",
    "tonic::codegen::StdError": "tonic::codegen::StdError",
    "http_body::Body": "tonic::codegen::Body",
    "http::request::Request": "tonic::codegen::http::Request",
    "http::response::Response": "tonic::codegen::http::Response",
    "tower_service::Service": "tonic::codegen::Service",
    "futures_core::stream::Stream": "tonic::codegen::tokio_stream::Stream",
    "prost::message::Message": "prost::Message",
    "serde_core::de::DeserializeOwned": "serde::de::DeserializeOwned",
    "serde_core::ser::Serialize": "serde::Serialize",
}
# Modules of the standard library whose items are not offered by the module above.
STD_INNER = ("atomic", "mpsc")
# Path prefixes that the code does not need, thanks to the prelude and `use trivet::*`.
SHORT = re.compile(
    r"\btrivet::|\bstd::(vec|string|option|boxed|clone|marker|default|result)::"
    r"(?=(Vec|String|Option|Box|Clone|Send|Sync|Copy|Sized|Default|Result)\b)"
)
# Traits that a message may lose when it gains a field, and traits on which programs cannot rely.
FRAGILE = ("Copy", "Eq", "Hash")
UNSTABLE = ("Drop", "StructuralPartialEq", "TrivialClone")
KEYWORDS = ("type", "match", "move", "ref", "in", "fn", "loop", "async", "gen", "where", "use")
# Writes the body of a function, given a printer and the list of arguments.
Body = Callable[["Printer", str], str]


class Unnamed(Exception):
    """A type that the code cannot name."""


def identifier(name: str) -> str:
    return f"r#{name}" if name in KEYWORDS else name


def in_std(parts: list[str]) -> str:
    """The public path of an item of the standard library, from the path of its definition."""
    return "::".join(["std", parts[1], *(part for part in parts[2:3] if part in STD_INNER), parts[-1]])


class Printer:
    """Prints types and bounds. `me` replaces `Self`. With `infer`, `_` replaces types that cannot be named."""

    def __init__(self, library: Library, me: str = "", infer: bool = False) -> None:
        self.library, self.me, self.infer = library, me, infer
        self.bound: dict[tuple[str, str], Json] = {}  # (type parameter, id of a trait): the trait with its arguments

    def path(self, of: Json) -> str:
        name = self.library.public.get(of["id"])
        if name is None:
            parts = self.library.paths.get(of["id"], {"path": [of["path"]]})["path"]
            if parts[0] in ("std", "core", "alloc"):
                name = in_std(parts)
            elif (name := FOREIGN.get("::".join(parts))) is None:
                raise Unnamed("::".join(parts))
        return name + self.arguments(of["args"])

    def arguments(self, arguments: Json) -> str:
        if not arguments:
            return ""
        if call := arguments.get("parenthesized"):
            returned = f" -> {self.type(call['output'])}" if call["output"] else ""
            return f"({', '.join(map(self.type, call['inputs']))}){returned}"
        listed = [
            self.type(one["type"]) if "type" in one else one.get("lifetime") or one["const"]["expr"]
            for one in arguments["angle_bracketed"]["args"]
        ]
        for one in arguments["angle_bracketed"]["constraints"]:
            ((form, of),) = one["binding"].items()
            demand = f" = {self.type(of['type'])}" if form == "equality" else f": {self.bounds(of)}"
            listed.append(one["name"] + demand)
        return f"<{', '.join(listed)}>" if listed else ""

    def trait(self, of: Json) -> str:
        lifetimes = ", ".join(parameter["name"] for parameter in of["generic_params"])
        maybe = "?" if of.get("modifier") == "maybe" else ""
        return (f"for<{lifetimes}> " if lifetimes else "") + maybe + self.path(of["trait"])

    def bounds(self, bounds: Json) -> str:
        return " + ".join(self.trait(one["trait_bound"]) if "trait_bound" in one else one["outlives"] for one in bounds)

    def type(self, of: Json) -> str:
        try:
            return "()" if of is None else self.named_type(*next(iter(of.items())))
        except Unnamed:
            if self.infer:
                return "_"
            raise

    def named_type(self, form: str, of: Json) -> str:
        if form == "resolved_path":
            return self.path(of)
        if form == "primitive" and of != "never":
            return str(of)
        if form == "generic":
            return self.me if of == "Self" else str(of)
        if form == "borrowed_ref":
            inner = self.type(of["type"])
            inner = f"({inner})" if inner.startswith(("dyn ", "impl ")) and " + " in inner else inner
            return f"&{of['lifetime'] + ' ' if of['lifetime'] else ''}{'mut ' * of['is_mutable']}{inner}"
        if form == "tuple":
            return f"({', '.join(map(self.type, of))}{',' * (len(of) == 1)})"
        if form == "slice":
            return f"[{self.type(of)}]"
        if form == "array":
            return f"[{self.type(of['type'])}; {of['len']}]"
        if form == "dyn_trait":
            return "dyn " + " + ".join([*map(self.trait, of["traits"]), *filter(None, [of["lifetime"]])])
        if form == "impl_trait" and not self.infer:
            return "impl " + self.bounds(of)
        if form == "qualified_path":
            strict, name = Printer(self.library, self.me), of["name"] + self.arguments(of["args"])
            # `T::Error` can be ambiguous once the conditions of an impl and of its method are joined.
            trait = of["trait"]
            if trait and not trait["path"]:
                trait = self.bound.get((of["self_type"].get("generic"), trait["id"]))
            if trait:
                return f"<{strict.type(of['self_type'])} as {strict.path(trait)}>::{name}"
            return f"{strict.type(of['self_type'])}::{name}"
        raise Unnamed(form)

    def generics(self, *scopes: Json) -> tuple[list[str], list[str]]:
        """The parameters and the conditions of a function that is as generic as these scopes together."""
        lifetimes, parameters, conditions = [], [], []
        for scope in scopes:
            for parameter in scope["params"]:
                name, ((form, of),) = parameter["name"], parameter["kind"].items()
                if form == "lifetime":
                    lifetimes += [name] if name != "'_" else []
                    conditions += [f"{name}: {other}" for other in of["outlives"]]
                elif form == "const":
                    parameters.append(f"const {name}: {self.type(of['type'])}")
                elif not of["is_synthetic"]:
                    parameters.append(name)
                    conditions += [f"{name}: {self.bounds(of['bounds'])}"] if of["bounds"] else []
            for predicate in scope["where_predicates"]:
                ((form, of),) = predicate.items()
                if form == "bound_predicate":
                    for trait in (one["trait_bound"]["trait"] for one in of["bounds"] if "trait_bound" in one):
                        if not (trait["args"] or {}).get("angle_bracketed", {}).get("constraints"):
                            self.bound[of["type"].get("generic"), trait["id"]] = trait
                    conditions.append(f"{self.type(of['type'])}: {self.bounds(of['bounds'])}")
                else:
                    conditions.append(f"{of['lifetime']}: {' + '.join(of['outlives'])}")
        return lifetimes + parameters, conditions


def explicit(generics: Json, forms: tuple[str, ...] = ("type", "const")) -> str:
    """The parameters that a caller can state, as `<A, B>`."""
    kinds = ((one["name"], *next(iter(one["kind"].items()))) for one in generics["params"])
    names = [name for name, form, of in kinds if form in forms and not of.get("is_synthetic")]
    return f"<{', '.join(names)}>" if names else ""


class Uses:
    """One function for each public item and member of a library."""

    def __init__(self, library: Library) -> None:
        self.library = library
        self.functions: dict[str, str] = {}  # path of the item or member: its function, with `{}` for the name
        self.left_out: list[tuple[str, Unnamed]] = []  # each member that no function uses, and why
        for item, path in sorted(library.public.items(), key=lambda entry: entry[1]):
            self.item(library.index[item], path)

    def add(self, name: str, me: str, scopes: Json, body: Body, inputs: Json = (), waits: bool = False) -> None:
        """Adds a function that is generic over `scopes`. `body` gets a printer that infers, and the arguments."""
        printer = Printer(self.library, me)
        declared, given = [], []
        for number, of in enumerate(inputs):
            try:
                declared.append(f"a{number}: {printer.type(of)}")
                given.append(f"a{number}")
            except Unnamed as why:
                if "impl_trait" in str(of):
                    self.left_out.append((name, why))
                    return
                given.append("any()")
        try:
            parameters, conditions = printer.generics(*scopes)
        except Unnamed as why:
            self.left_out.append((name, why))
            return
        head = (f"<{', '.join(parameters)}>" if parameters else "") + f"({', '.join(declared)})"
        head += f" where {', '.join(conditions)}" if conditions else ""
        text = body(Printer(self.library, me, infer=True), ", ".join(given))
        self.functions[name] = f"{'async ' * waits}fn {{}}{head} {{ {text} }}"

    def member(self, name: str, callee: str, item: Json, me: str = "", scopes: Json = ()) -> None:
        """Uses a function, a constant or an associated type."""
        of = item["inner"][what(item)]
        if what(item) == "function":
            waits, stated = of["header"]["is_async"], explicit(of["generics"])
            callee += "::" + stated if stated else ""

            def call(printer: Printer, given: str) -> str:
                return f"let _: {printer.type(of['sig']['output'])} = {callee}({given}){'.await' * waits};"

            self.add(name, me, [*scopes, of["generics"]], call, [kind for _, kind in of["sig"]["inputs"]], waits)
        elif what(item) == "assoc_type":
            self.add(name, me, scopes, lambda *_: f"let _: std::marker::PhantomData<{callee}>;")
        else:
            self.add(name, me, scopes, lambda printer, _: f"let _: &{printer.type(of['type'])} = &{callee};")

    def item(self, item: Json, path: str) -> None:
        of = item["inner"][what(item)]
        if what(item) in ("function", "constant", "static"):
            self.member(path, path, item)
        elif what(item) == "trait":
            bound = path + explicit(of["generics"], ("lifetime", "type", "const"))
            # `This` stands for any type that implements the trait.
            given = [{"type": {"generic": parameter["name"]}} for parameter in of["generics"]["params"]]
            trait = {"id": item["id"], "path": path, "args": {"angle_bracketed": {"args": given, "constraints": []}}}
            kind = {"is_synthetic": False, "bounds": [{"trait_bound": {"trait": trait, "generic_params": []}}]}
            this = {"params": [{"name": "This", "kind": {"type": kind}}], "where_predicates": []}
            for member in self.shown(of["items"]):
                name = identifier(member["name"])
                self.member(f"{path}::{name}", f"<This as {bound}>::{name}", member, "This", [of["generics"], this])
        elif what(item) in ("struct", "enum"):
            self.data(item, of, path)
            for impl in (impl["inner"]["impl"] for impl in self.shown(of["impls"])):
                if impl["trait"] is None:
                    self.methods(impl, path)

    def shown(self, ids: list[str]) -> list[Json]:
        return [self.library.index[one] for one in ids if one in self.library.index]

    def methods(self, impl: Json, path: str) -> None:
        for member in self.shown(impl["items"]):
            name = identifier(member["name"])
            try:
                me = Printer(self.library).type(impl["for"])
                self.member(f"{path}::{name}", f"<{me}>::{name}", member, me, [impl["generics"]])
            except Unnamed as why:
                self.left_out.append((f"{path}::{name}", why))

    def fields(self, kind: Json) -> list[tuple[str, Json]]:
        if not isinstance(kind, dict):
            return []
        ((form, of),) = kind.items()
        shown = self.shown(of if form == "tuple" else of["fields"])
        return [(identifier(field["name"]), field["inner"]["struct_field"]) for field in shown]

    def data(self, item: Json, of: Json, path: str) -> None:
        """Uses the fields or variants of a type, and the traits that it implements without arguments."""
        me, scopes = path + explicit(of["generics"], ("lifetime", "type", "const")), [of["generics"]]
        for name, kind in self.fields(of.get("kind")):

            def get(printer: Printer, _: str, name: str = name, kind: Json = kind) -> str:
                return f"let _: &{printer.type(kind)} = &any::<{me}>().{name};"

            self.add(f"{path}.{name}", me, scopes, get)
        for variant in self.shown(of.get("variants", [])):
            name, kind = f"{path}::{variant['name']}", variant["inner"]["variant"]["kind"]
            fields = self.fields(kind)

            def read(printer: Printer, _: str, name: str = name, kind: Json = kind, fields: Json = fields) -> str:
                bound = [f"f{n}" if "tuple" in kind else f"{field}: f{n}" for n, (field, _) in enumerate(fields)]
                form = "" if kind == "plain" else "({})" if "tuple" in kind else " {{ {} }}"
                pattern = form.format(", ".join([*bound, ".."]))
                typed = "".join(f" let _: &{printer.type(of)} = f{n};" for n, (_, of) in enumerate(fields))
                return f"if let {name}{pattern} = &any::<{me}>() {{{typed} }}"

            self.add(name, me, scopes, read)
        if not of["generics"]["params"] and (traits := self.traits(item, of, path)):
            self.add(f"{path} traits", me, [], lambda *_: f"has!({me}: {' + '.join(traits)});")

    def traits(self, item: Json, of: Json, path: str) -> list[str]:
        found = set()
        for impl in (impl["inner"]["impl"] for impl in self.shown(of["impls"])):
            trait = impl["trait"]
            if trait is None or impl["is_synthetic"] or impl["blanket_impl"] or impl["generics"]["params"]:
                continue
            name = trait["path"].split("::")[-1]
            if impl["for"].get("resolved_path", {}).get("id") != item["id"] or name in UNSTABLE:
                continue
            if name in FRAGILE and path.startswith("trivet::wire::proto"):
                continue
            try:
                if "<" not in (bound := Printer(self.library, path).path(trait)):
                    found.add(bound)
            except Unnamed:
                continue
        return sorted(found)


def source(paths: set[str], functions: list[str]) -> str:
    """A module that imports these paths and has these functions. Nothing calls them, so they generate no code."""
    modules = defaultdict(list)
    for path in sorted(paths):
        module, _, name = path.rpartition("::")
        modules[module].append(f"{identifier(name)} as _")
    lines = ["use trivet::*;", "use crate::any;", ""]
    lines += [f"use {module}::{{{', '.join(names)}}};" for module, names in sorted(modules.items())]
    lines += ["", *(SHORT.sub("", text.replace("{}", f"_{number}", 1)) for number, text in enumerate(functions))]
    return "\n".join(lines)
