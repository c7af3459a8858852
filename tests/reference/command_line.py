"""The reference of the command line, from the help of the binary."""

import textwrap
from collections.abc import Iterator

import help_text
from help_text import Argument, Help
from markup import code, document, escape, link, paragraph, table
from product import Product, require_described, require_found


def walk(product: Product, words: tuple[str, ...] = ()) -> Iterator[tuple[str, Help]]:
    """Yields a command and all commands below it, each with its full name."""
    parsed = help_text.parse(product.run(*words, "--help"))
    yield " ".join(["trivet", *words]), parsed
    for name in parsed.commands:
        yield from walk(product, (*words, name))


def undescribed(commands: dict[str, Help]) -> list[str]:
    """Names the commands and arguments that have no help."""
    missing = [name for name, command in commands.items() if not command.about]
    for name, command in commands.items():
        missing += [f"{name} {each.name}" for each in command.arguments + command.common if not each.description]
    return missing


def options(arguments: list[Argument]) -> str:
    """Returns the table of these arguments, with a column of defaults if any has one."""

    def meaning(argument: Argument) -> str:
        return escape(argument.description) + (f" (variable `{argument.variable}`)" if argument.variable else "")

    columns = 3 if any(each.default for each in arguments) else 2
    rows = [[f"`{each.name}`", meaning(each), escape(each.default)][:columns] for each in arguments]
    return table(["argument", "meaning", "default"][:columns], rows)


def index(name: str, words: list[str], commands: dict[str, Help]) -> str:
    """Returns the table of some commands directly below this one."""
    below = [f"{name} {word}" for word in words]
    rows = [[link(each.removeprefix("trivet "), each), escape(commands[each].about[0].rstrip("."))] for each in below]
    return table(["command", "purpose"], rows)


def about(command: Help) -> list[str]:
    """Returns the description of a command."""
    return [code(textwrap.dedent(part)) if part.startswith(" ") else paragraph(escape(part)) for part in command.about]


def notes(command: Help) -> Iterator[str]:
    """Yields the examples and other notes of a command."""
    for title, text in command.notes:
        if title:
            yield from (title, code(text, "sh" if title.startswith("Example") else "text"))
        else:
            yield paragraph(escape(text))


def page(product: Product) -> str:
    """Returns the whole page."""
    commands = dict(walk(product))
    root = commands["trivet"]
    require_found("commands", root.commands)
    require_found("common options", root.common)
    require_found("arguments", [name for name, command in commands.items() if command.arguments and name != "trivet"])
    require_described("add a doc comment to these commands and arguments", undescribed(commands))

    blocks = [*about(root)[1:], "`trivet COMMAND --help` prints the same text as this page."]
    for heading, words in root.groups.items():
        blocks += [f"## {heading}", index("trivet", words, commands)]
    blocks += ["## Common options", "Every command accepts these options.", options(root.common), *notes(root)]
    for name, command in list(commands.items())[1:]:
        level = "##" if name.count(" ") == 1 else "###"
        # A command can give a common option another meaning.
        own = command.arguments + [each for each in command.common if each not in root.common]
        blocks += [f"{level} {name}", *about(command)]
        if own or not command.commands:
            blocks += [code(command.usage), options(own)]
        blocks += [index(name, command.commands, commands), *notes(command)]
    return document("Commands", "the help of the binary", blocks)
