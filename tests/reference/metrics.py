"""The reference of the metrics, from the HTTP port of a running node."""

import http.client
import json
import re
import subprocess
import tempfile
import threading
import time
from collections.abc import Iterator
from contextlib import closing, contextmanager
from dataclasses import dataclass, field
from pathlib import Path

from markup import document, escape, table
from product import (
    TIMEOUT_SECONDS,
    Incomplete,
    Product,
    require_described,
    require_found,
)

POLL_SECONDS = 0.2
VIEW = 'name = "example_view"\nkind = "rekeyed"\n[[sources]]\ntable = "example_table"\npartition_by = "a"'
LINK = '[links.example_link]\nfrom.table = "example_table"\nto.connection = "files"'
# A metric shows the label of a table, view, rule, queue or link only once the node has one. These commands create one
# of each; the second item is the standard input.
EXAMPLES = [
    ("table create example_table --hash", ""),
    ("view create -", VIEW),
    ("rule apply -", '[example_rule]\nmatch = { table = "example_table" }\nlimit = "1000/s"'),
    ("queue put example_queue job body", ""),
    ('put example_table key {"a":1}', ""),
    ("link create -", LINK),
]
EXAMPLE_NAMES = ['"example_table"', '"example_view"', '"example_rule"', '"example_queue"', '"example_link"']

INTRODUCTION = """\
Each node serves these metrics at `GET /metrics` on its HTTP port, as Prometheus text.
[Monitoring](../operate/monitoring.md#metrics) says which of them to watch.

A histogram has the series `_bucket`, `_sum` and `_count`. Labels that name a view, rule, queue or link appear once the
node has one. The metrics `trivet_client_…` count the calls that the node itself makes as a client,
for example for orders and queues."""


@dataclass
class Metric:
    """What a node says about a metric."""

    kind: str = ""
    description: str = ""
    labels: set[str] = field(default_factory=set)


def parse(text: str) -> dict[str, Metric]:
    """Parses Prometheus text, in which the description and kind of a metric precede its samples."""
    found: dict[str, Metric] = {}
    for line in filter(None, text.splitlines()):
        if line.startswith("# "):
            word, name, rest = (line[2:] + " ").split(" ", 2)
            metric = found.setdefault(name, Metric())
            if word == "HELP":
                metric.description = rest.strip()
            else:
                metric.kind = rest.strip()
        else:
            name = re.split("[{ ]", line)[0]
            histogram = re.sub("_(bucket|sum|count)$", "", name)
            metric = found.setdefault(histogram if histogram in found else name, Metric())
            metric.labels |= set(re.findall(r'[{,](\w+)="', line)) - {"le"}
    return found


@contextmanager
def node(product: Product) -> Iterator[dict[str, str]]:
    """Runs a node on free loopback ports, and yields its addresses."""
    with subprocess.Popen([product.binary, "dev", "-o", "json"], env={}, stdout=subprocess.PIPE, text=True) as process:
        # Ends a node that hangs, which also ends the read of its first line.
        watchdog = threading.Timer(3 * TIMEOUT_SECONDS, process.kill)
        watchdog.start()
        try:
            line = process.stdout.readline() if process.stdout else ""
            if not line:
                raise Incomplete("`trivet dev` did not start")
            yield json.loads(line)
        finally:
            process.terminate()
            process.wait()
            watchdog.cancel()


@contextmanager
def runner(product: Product, endpoints: str) -> Iterator[None]:
    """Runs the links of a node, with a connection to a temporary directory."""
    with tempfile.TemporaryDirectory() as folder:
        file = Path(folder, "connections.toml")
        file.write_text(f'[files]\nurl = "file://{folder}"\ntables = ["example_table"]')
        options = ["--endpoints", endpoints, "--connections", str(file), "--until-stdin-closes"]
        command = [str(product.binary), "link", "run", *options]
        with subprocess.Popen(command, env={}, stdin=subprocess.PIPE, stderr=subprocess.DEVNULL):
            yield


def scrape(address: str) -> str:
    """Returns the metrics of the node at this address."""
    with closing(http.client.HTTPConnection(address, timeout=TIMEOUT_SECONDS)) as connection:
        connection.request("GET", "/metrics")
        return connection.getresponse().read().decode()


def observe(product: Product) -> dict[str, Metric]:
    """Returns the metrics of a node that has one example of everything that labels name."""
    with node(product) as addresses, runner(product, addresses["endpoints"]):
        options = ["--endpoints", addresses["endpoints"], "--deadline", f"{TIMEOUT_SECONDS // 2}s"]
        for command, given in EXAMPLES:
            product.run(*options, *command.split(), given=given)
        deadline, previous = time.monotonic() + TIMEOUT_SECONDS, None
        while time.monotonic() < deadline:
            text = scrape(addresses["http"])
            # The node sets the metrics of one example one after the other, so two scrapes must agree.
            found = parse(text) if all(name in text for name in EXAMPLE_NAMES) else None
            if found and found == previous:
                return found
            previous = found
            time.sleep(POLL_SECONDS)
    raise Incomplete(f"the metrics of the node do not name all of {', '.join(EXAMPLE_NAMES)}")


def render(found: dict[str, Metric]) -> str:
    """Returns the page for these metrics."""
    require_found("metrics", found)
    require_described("describe these metrics", [name for name, m in found.items() if not m.description or not m.kind])
    rows = [
        [f"`{name}`", each.kind, ", ".join(f"`{label}`" for label in sorted(each.labels)), escape(each.description)]
        for name, each in sorted(found.items())
    ]
    blocks = [INTRODUCTION, table(["metric", "kind", "labels", "description"], rows)]
    return document("Metrics", "the descriptions that a running node serves", blocks)


def page(product: Product) -> str:
    """Returns the whole page."""
    return render(observe(product))
