"""Compares 18 queries of TPC-H, written as views, with DuckDB's answers.

  TRIVET_BINARY=path/to/trivet tests/tpch/run [--scale S] [--seed N] [--query N]...

The test creates the views on empty tables, and loads the rows in random order. It then changes a tenth of the foreign
keys and restores them, and kills each node during both. It compares all answers in each of the three states.
The last line is "tpch: N passed, N failed", and counts answers and verified views.
"""

import argparse
import json
import os
import signal
import subprocess
import sys
import tempfile
import time
import tomllib
from collections.abc import Iterator
from contextlib import ExitStack, closing, contextmanager
from pathlib import Path
from random import Random

from local_cluster import Cluster
from oracle import KEYS, Document, Oracle
from queries import QUERIES, Row, first_difference
from shell import Fault, Shell

# The load has this many portions, each with rows of all tables. So many children arrive before their parents.
LOAD_PORTIONS = 4
SCALE_MIN = 0.001


class Comparison:
    """Writes to a cluster, and counts the answers that equal DuckDB's."""

    def __init__(self, cluster: Cluster, numbers: list[int], random: Random) -> None:
        self.cluster, self.shell = cluster, cluster.shell
        self.numbers, self.random = numbers, random
        self.passed = self.failed = 0
        self.started = time.monotonic()

    def run(self, oracle: Oracle) -> None:
        """Goes through the three states."""
        original, original_answers = oracle.documents(), oracle.answers()
        oracle.change_foreign_keys(self.random)
        changed, changed_answers = oracle.documents(), oracle.answers()
        affected = sum(original_answers[number] != changed_answers[number] for number in self.numbers)
        self._note(f"{len(original)} rows; the change affects {len(changed - original)} rows and {affected} answers")

        self._create_schema()
        for portion in self._portions(original, LOAD_PORTIONS):
            with self._importing(portion):
                self.cluster.check()
        self._compare("loaded", original_answers)

        self._write_with_kills(changed - original)
        self._compare("changed", changed_answers)

        self._write_with_kills(original - changed)
        self._compare("restored", original_answers)

        for number in self.numbers:
            answer = self.shell.run("view", "verify", f"q{number}")
            self.count(f"verify q{number}", f"{answer.message()} {answer.output}" if answer.exit_code else None)
        self.cluster.check()
        self._note("verified the views")

    def count(self, name: str, failure: str | None) -> None:
        """Counts one result, and prints it if it is a failure."""
        if failure is None:
            self.passed += 1
        else:
            self.failed += 1
            self._note(f"FAILED {name}: {failure}")

    def _create_schema(self) -> None:
        # An automatic repair would hide a wrong row.
        self.shell.environment["TRIVET_VIEWS_SCRUB_PERCENT"] = "0"
        self.cluster.found()
        for table in KEYS:
            self._succeed("table", "create", table, "--hash", "--shards", "2")

        views = tomllib.loads(Path(__file__).with_name("views.toml").read_text("utf-8"))["views"]
        for number in self.numbers:
            definition = json.dumps({"name": f"q{number}", "shards": 2, **views[f"q{number}"]})
            self._succeed("view", "create", self.shell.write(f"q{number}.json", definition), "--wait")
        self._note(f"created {len(self.numbers)} views")

    def _portions(self, documents: set[Document], count: int) -> list[list[Document]]:
        shuffled = self.random.sample(sorted(documents), len(documents))
        return [shuffled[first::count] for first in range(count)]

    @contextmanager
    def _importing(self, documents: list[Document]) -> Iterator[None]:
        """Imports into all tables at once while the block runs, and then waits for the imports."""
        log_path = self.shell.directory / "import.log"
        with log_path.open("wb") as log, ExitStack() as cleanup:
            imports = []
            for table in sorted({table for table, _ in documents}):
                file = self.shell.directory / f"{table}.jsonl"
                file.write_text("".join(f"{text}\n" for owner, text in documents if owner == table), "utf-8")
                imports.append(self.shell.start(["import", table, file.name, "--key", "{id}"], log, log))
                cleanup.callback(imports[-1].kill)

            yield
            if any(process.wait(self.shell.seconds_max) for process in imports):
                raise Fault("an import fails", log_path.read_text("utf-8"))

    def _write_with_kills(self, documents: set[Document]) -> None:
        """Kills each node once, while the views apply one portion and the next one arrives."""
        portions = self._portions(documents, 2 * self.cluster.size)
        for node in self.random.sample(list(self.cluster.nodes), self.cluster.size):
            with self._importing(portions.pop()):
                self.cluster.check()
            with self._importing(portions.pop()):
                self.cluster.restart(node, "KILL")

    def _compare(self, state: str, answers: dict[int, list[Row]]) -> None:
        self._note(f"{state} the tables")
        for number in self.numbers:
            self.count(f"q{number}, {state}", first_difference(self._look_up(number), answers[number]))
        self._note(f"compared {sum(len(answers[number]) for number in self.numbers)} rows")

    def _look_up(self, number: int) -> list[Row]:
        """The first answer of a view. The read is linearizable, so that answer must be right."""
        query = QUERIES[number]
        deadline = time.monotonic() + self.shell.seconds_max
        while (answer := self.shell.run("lookup", f"q{number}", *query.options)).exit_code:
            self.cluster.check()
            if answer.reason() != "VIEW_BEHIND" or time.monotonic() > deadline:
                raise Fault(f"q{number} does not answer", answer.message())
        return [query.row(line["value"]) for line in answer.lines()]

    def _succeed(self, *words: str) -> None:
        answer = self.shell.run(*words)
        if answer.exit_code:
            raise Fault(f"`{' '.join(words)}` fails", answer.message())

    def _note(self, text: str) -> None:
        print(f"{time.monotonic() - self.started:4.0f} s  {text}", flush=True)


def parse_arguments() -> argparse.Namespace:
    """The options."""
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter, usage=argparse.SUPPRESS
    )
    add = parser.add_argument
    add("--scale", type=float, default=0.01, metavar="S", help="scale factor; 0.01 gives 15,000 orders [0.01]")
    # Q8 gives only zeros for the generated tables. After the changes of this seed, it has a share.
    add("--seed", type=int, default=2, metavar="N", help="fixes the order of the rows and the changes [2]")
    add("--query", type=int, action="append", choices=QUERIES, metavar="N", help="may be repeated [all]")
    add("--nodes", type=int, default=3, choices=(1, 3, 5), help="size of the cluster [3]")
    add("--timeout", type=int, default=600, metavar="SECONDS", help="time for one command [600]")
    add("--keep", type=Path, metavar="DIRECTORY", help="keep the logs and the data in this directory")

    arguments = parser.parse_args()
    arguments.binary = Path(os.environ.get("TRIVET_BINARY", "")).absolute()
    if not arguments.binary.is_file() or not os.access(arguments.binary, os.X_OK):
        parser.error("set TRIVET_BINARY to the trivet binary")
    if arguments.scale < SCALE_MIN:
        parser.error(f"the tables would be too small to change: use a scale of at least {SCALE_MIN}")
    return arguments


def main() -> int:
    """Runs the test, and stops all nodes when it ends for any reason."""
    arguments = parse_arguments()
    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, lambda received, _: sys.exit(128 + received))

    with ExitStack() as cleanup:
        if arguments.keep:
            arguments.keep.mkdir(parents=True, exist_ok=True)
            directory = tempfile.mkdtemp(dir=arguments.keep.absolute())
        else:
            directory = cleanup.enter_context(tempfile.TemporaryDirectory(prefix="trivet-tpch-"))
        shell = Shell(arguments.binary, Path(directory), arguments.timeout)
        cluster = cleanup.enter_context(closing(Cluster(shell, arguments.nodes)))

        comparison = Comparison(cluster, sorted(set(arguments.query or QUERIES)), Random(arguments.seed))
        try:
            comparison.run(Oracle(arguments.scale))
        except Fault as fault:
            comparison.count(fault.kind, fault.detail)
        except subprocess.TimeoutExpired as error:
            comparison.count("an import does not end", str(error))

    print(f"tpch: {comparison.passed} passed, {comparison.failed} failed")
    return int(comparison.failed > 0)


if __name__ == "__main__":
    sys.exit(main())
