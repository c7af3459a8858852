"""Reads the pages of the manual, and turns their code blocks into steps. `run --help` describes the convention."""

import re
from collections.abc import Iterator
from dataclasses import dataclass, field
from pathlib import Path

README = "README.md"
INDEX = "docs/README.md"
PAGES_FOR_USERS = (README, "docs/start.md", "docs/build/", "docs/operate/", "docs/runbooks/")
# The test cannot run these languages. Any other language needs a marker, so that no commands escape by a new label.
LANGUAGES_NOT_RUN = ("text", "rust", "toml", "json", "yaml", "ini", "csv", "protobuf", "promql")

FENCE = re.compile(r"( *)(`{3,}|~{3,}) *([\w-]*)")
MARKER = re.compile(r" *<!-- *test: *(\w*) *(?:`(.+?)`)? *(.*?) *-->")
HEREDOC = re.compile(r"(?<!<)<<-? *['\"]?([A-Za-z_]\w*)")
QUOTED_OR_COMMENT = re.compile(r"""\\.|'[^']*'|"(?:\\.|[^"\\])*"|(?<!\S)#[^\n]*""", re.DOTALL)
EXIT_CODE = re.compile(r"\bexit code (\d+)")
# These programs change the machine or need the network, and the test may run as root.
FORBIDDEN = re.compile(r"(?:^|[;&|(]) *(sudo|systemctl|apt|apt-get|dpkg|docker|kubectl|cargo|pip|tests/run)\b", re.MULTILINE)


@dataclass
class Command:
    """A shell command and its expected result."""

    line: int
    text: str
    # None: the page does not show the output.
    output: list[str] | None = None
    exit_code: int = 0
    until_interrupted: bool = False
    retry: bool = False
    numbers_vary: bool = False


@dataclass
class File:
    """A file that the page shows, and that later commands use."""

    name: str
    text: str


@dataclass
class Excerpt:
    """A block that shows a part of a file in the repository."""

    line: int
    path: str
    text: str


@dataclass
class Page:
    """The steps of a page in reading order, and its violations of the convention with their lines."""

    steps: list[Command | File] = field(default_factory=list)
    problems: list[tuple[int, str]] = field(default_factory=list)
    excerpts: list[Excerpt] = field(default_factory=list)
    skipped: int = 0


@dataclass
class Marker:
    """A comment `<!-- test: VERB `COMMAND` REST -->`."""

    line: int
    verb: str
    command: str
    rest: str


@dataclass
class Block:
    """A fenced code block, with the markers above it. `line` is the line of its opening fence."""

    line: int
    language: str
    lines: list[str]
    markers: list[Marker]


class BadBlock(Exception):
    """A block violates the convention."""


def reading_order(root: Path) -> tuple[list[str], list[str]]:
    """Returns the pages for users in the order of the index's table, and all pages that the table lacks."""
    rows = "\n".join(line for line in (root / INDEX).read_text("utf-8").splitlines() if line.startswith("|"))
    listed = dict.fromkeys(f"docs/{name}" for name in re.findall(r"\]\(([^)#]+\.md)[)#]", rows))
    existing = sorted(path.relative_to(root).as_posix() for path in (root / "docs").rglob("*.md"))
    missing = [name for name in existing if name not in listed and name != INDEX]
    ordered = [README, *(name for name in listed if name in existing), *missing]
    return [name for name in ordered if name.startswith(PAGES_FOR_USERS)], missing


def parse(text: str) -> Page:
    """Turns the text of a page into steps."""
    page = Page()
    for block in blocks(text, page.problems):
        try:
            add_block(page, block)
        except BadBlock as error:
            page.problems.append((block.line, str(error)))
    return page


def blocks(text: str, problems: list[tuple[int, str]]) -> Iterator[Block]:
    """Yields the code blocks of a page, and adds stray markers and commands to `problems`."""
    markers: list[Marker] = []
    lines = enumerate(text.splitlines(), start=1)
    for number, line in lines:
        if marker := MARKER.fullmatch(line.rstrip()):
            markers.append(Marker(number, marker[1], marker[2] or "", marker[3]))
        elif fence := FENCE.match(line):
            body = []
            for _, inner in lines:
                if inner.strip() == fence[2]:
                    break
                body.append(inner.removeprefix(fence[1]))
            else:
                problems.append((number, "the block does not end"))
            yield Block(number, fence[3], body, markers)
            markers = []
        elif line.strip():
            if line.lstrip().startswith("$ "):
                problems.append((number, "the command is outside a fenced block"))
            problems.extend((stray.line, "no block follows the marker") for stray in markers)
            markers = []
    problems.extend((stray.line, "no block follows the marker") for stray in markers)


def add_block(page: Page, block: Block) -> None:
    """Adds the steps of a block to the page."""
    for marker in block.markers:
        if marker.verb == "skip" and not marker.rest:
            raise BadBlock("the marker `skip` needs a reason")
        if marker.verb == "skip" and not marker.command:
            page.skipped += 1
            return
        if marker.verb == "from":
            page.excerpts.append(Excerpt(block.line, marker.rest, "".join(f"{line}\n" for line in block.lines)))
            return
        if marker.verb == "file":
            if not re.fullmatch(r"\w[\w.-]*", marker.rest) or len(block.markers) > 1:
                raise BadBlock("the marker `file` needs a plain file name, and allows no other marker")
            page.steps.append(File(marker.rest, "".join(f"{line}\n" for line in block.lines)))
            return

    if block.language not in ("console", "sh"):
        if block.language not in LANGUAGES_NOT_RUN or any(line.startswith("$ ") for line in block.lines):
            raise BadBlock("the block is not run: label it `console`, `sh` or `text`, or add a marker `skip` or `file`")
        if block.markers:
            raise BadBlock("the marker needs a block of commands")
        return

    commands = commands_of(block)
    waits = []
    for marker in block.markers:
        named = [command for command in commands if command.text.startswith(marker.command)]
        if marker.verb == "wait" and marker.command:
            waits.append(Command(marker.line, marker.command, retry=True))
        elif marker.verb not in ("skip", "retry", "vary"):
            raise BadBlock("unknown marker: use skip, file, from, retry, vary, or wait with a command")
        elif not named:
            raise BadBlock(f"no command of the block starts with `{marker.command}`")
        elif marker.verb == "skip":
            page.skipped += 1
            commands = [command for command in commands if command not in named]
        else:
            for command in named:
                command.retry |= marker.verb == "retry"
                command.numbers_vary |= marker.verb == "vary"
    for command in waits + commands:
        if forbidden := FORBIDDEN.search(split_code(command.text)[0]):
            raise BadBlock(f"the test must not run {forbidden[1]}: add a marker `skip`")
    page.steps += waits + commands


def commands_of(block: Block) -> list[Command]:
    """Splits a `console` or `sh` block into its commands."""
    console = block.language == "console"
    commands: list[Command] = []
    lines = enumerate(block.lines, start=block.line + 1)
    for number, line in lines:
        if console and not line.startswith("$ "):
            if not commands or commands[-1].output is None:
                raise BadBlock("a `console` block must start with `$ `")
            commands[-1].output.append(line)
            continue
        if not console and line.startswith("$ "):
            raise BadBlock("a block with prompts needs the label `console`")
        text = line.removeprefix("$ ")
        if not split_code(text)[0].strip():
            continue
        while is_incomplete(text):
            following = next(lines, None)
            if following is None:
                raise BadBlock(f"the command in line {number} does not end")
            text += "\n" + following[1]
        comment = split_code(text)[1]
        code = EXIT_CODE.search(comment)
        commands.append(Command(number, text, [] if console else None, int(code[1]) if code else 0, "Ctrl-C" in comment))
    return commands


def split_code(text: str) -> tuple[str, str]:
    """Returns the code of a command with `_` for each quoted part, and its comments."""
    comments = [part for part in QUOTED_OR_COMMENT.findall(text) if part.startswith("#")]
    return QUOTED_OR_COMMENT.sub(lambda part: "" if part[0].startswith("#") else "_", text), " ".join(comments)


def is_incomplete(text: str) -> bool:
    """Whether the command continues in the next line."""
    if heredoc := HEREDOC.search(text):
        return text.splitlines()[-1].strip() != heredoc[1]
    code = split_code(text)[0].rstrip()
    open_loops = len(re.findall(r"(?:^|[;\n]) *do\b", code)) - len(re.findall(r"(?:^|[;&\n]) *done\b", code))
    return code.endswith(("\\", "|", "&&")) or "'" in code or '"' in code or open_loops > 0
