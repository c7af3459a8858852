"""Reads the public names of the Python library. The build derives the synchronous client from the one for asyncio."""

import ast
import re
from pathlib import Path

from declarations import Declaration

Function = ast.FunctionDef | ast.AsyncFunctionDef
SIGNATURE_COLUMNS_MAX = 110


class Package:
    """The sources of a package, which need not be built or installed."""

    def __init__(self, directory: Path) -> None:
        self._directory = directory
        self._modules: dict[str, ast.Module] = {}

    def declarations(self) -> list[Declaration]:
        """The classes and functions in `__all__`."""
        root = self._directory.name
        assignments = [node for node in self._statements(root) if isinstance(node, ast.Assign)]
        exported = next(node.value for node in assignments if ast.unparse(node.targets[0]) == "__all__")

        declarations = []
        for name in ast.literal_eval(exported):
            match self._resolve(root, name):
                case (module, ast.ClassDef() as node):
                    declarations.append(self._class(module, node))
                case (module, ast.FunctionDef() | ast.AsyncFunctionDef() as node):
                    declarations.append(self._function(module, node))
                case (_, node):
                    declarations.append(Declaration(name, ast.unparse(node)))
        return declarations

    def _statements(self, module: str) -> list[ast.stmt]:
        if module not in self._modules:
            path = self._directory.parent / module.replace("._sync", ".aio").replace(".", "/")
            path = path / "__init__.py" if path.is_dir() else path.with_suffix(".py")
            self._modules[module] = ast.parse(path.read_text("utf-8") if path.exists() else "")
        return self._modules[module].body

    def _resolve(self, module: str, name: str) -> tuple[str, ast.stmt] | None:
        """The module and the statement that define a name, if the package does."""
        for node in self._statements(module):
            if isinstance(node, ast.ClassDef | Function) and node.name == name:
                return module, node
            if isinstance(node, ast.Assign) and ast.unparse(node.targets[0]) == name:
                return module, node
            is_imported = isinstance(node, ast.ImportFrom) and any(alias.name == name for alias in node.names)
            if is_imported and (source := getattr(node, "module", module)) != module:
                return self._resolve(source, name)
        return None

    def _classes_in(self, module: str, expression: ast.expr | None) -> list[tuple[str, ast.ClassDef]]:
        names = re.findall(r"\w+", ast.unparse(expression)) if expression else []
        resolved = filter(None, (self._resolve(module, name) for name in names))
        return [(source, node) for source, node in resolved if isinstance(node, ast.ClassDef)]

    def _class(self, module: str, node: ast.ClassDef) -> Declaration:
        is_error = module.endswith(".errors")
        members = {}
        for statement in node.body:
            if isinstance(statement, Function):
                members[statement.name] = self._function(module, statement)
            elif isinstance(statement, ast.AnnAssign):
                name = ast.unparse(statement.target)
                members[name] = Declaration(name, f"{name}: {ast.unparse(statement.annotation)}")
        for inner in ast.walk(node):
            match inner:
                case ast.Attribute(ast.Name("self"), name, ast.Store()):
                    members.setdefault(name, Declaration(name, name))

        # An error shows its public base. Other classes show the members of their bases, most of which are private.
        for base in [] if is_error else node.bases:
            for parent in self._classes_in(module, base):
                for member in self._class(*parent).members:
                    members.setdefault(member.name, member)

        bases = f"({', '.join(map(ast.unparse, node.bases))})" if is_error else ""
        public = [member for name, member in members.items() if not name.startswith("_")]
        return Declaration(node.name, f"class {node.name}{bases}", ast.get_docstring(node) or "", members=public)

    def _function(self, module: str, node: Function) -> Declaration:
        doc = ast.get_docstring(node) or ""
        result = ast.unparse(node.returns).strip("'") if node.returns else "None"
        if any(ast.unparse(decorator).endswith("property") for decorator in node.decorator_list):
            return Declaration(node.name, f"{node.name}: {result}", doc)

        parameters = [*node.args.posonlyargs, *node.args.args, *node.args.kwonlyargs]
        required = len(parameters) - len(node.args.kwonlyargs) - len(node.args.defaults)
        inputs = [parameter.arg for parameter in parameters[:required]]
        options = [parameter.arg for parameter in parameters[required:]]
        if node.args.vararg:
            inputs.append(node.args.vararg.arg)
        for parameter in parameters:
            for _, record in self._classes_in(module, parameter.annotation):
                fields = [ast.unparse(field.target) for field in record.body if isinstance(field, ast.AnnAssign)]
                inputs += fields
        return Declaration(node.name, _signature(node, result), doc, True, options, inputs)


def _signature(node: Function, result: str) -> str:
    def shown(parameter: ast.arg, default: ast.expr | None) -> str:
        return ast.unparse(parameter) + (f" = {ast.unparse(default)}" if default else "")

    positional = [parameter for parameter in [*node.args.posonlyargs, *node.args.args] if parameter.arg != "self"]
    defaults = [*[None] * (len(positional) - len(node.args.defaults)), *node.args.defaults]
    parts = list(map(shown, positional, defaults))
    if node.args.vararg or node.args.kwonlyargs:
        parts.append("*" + (ast.unparse(node.args.vararg) if node.args.vararg else ""))
    parts += map(shown, node.args.kwonlyargs, node.args.kw_defaults)
    if node.args.kwarg:
        parts.append(f"**{ast.unparse(node.args.kwarg)}")

    head = f"{'async ' * isinstance(node, ast.AsyncFunctionDef)}def {node.name}"
    line = f"{head}({', '.join(parts)}) -> {result}"
    if len(line) > SIGNATURE_COLUMNS_MAX:
        line = "\n".join([f"{head}(", *(f"    {part}," for part in parts), f") -> {result}"])
    return "".join(f"@{ast.unparse(decorator)}\n" for decorator in node.decorator_list) + line
