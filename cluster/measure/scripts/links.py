"""Measures how fast links send to a webhook and to files, how far they lag, and how soon another runner continues.

    cluster/benchmark links [--rows 200000] [--rate 5000] [--seconds 10]

Starts three nodes and a runner, and loads a table with rows of 256 bytes. Only one link runs at a time.

  sweep        All rows, from the version of the sweep to the arrival of the last record.
  catching up  One change of each row, made during a pause, from the start of `link resume` to the last record.
               This includes up to half a second until the runner reads the request.
  lag          The arrival of each record at the webhook minus the time of its version, at --rate writes a second.
  takeover     From a SIGABRT of the runner to the arrival of a later write.

Files close after 200 ms. Stops and wipes what it has started. Exits with 1 if a write failed, or if a target has
another number of records than expected. TRIVET_BIN=/path/to/trivet uses that binary and builds nothing.
"""

import argparse
import dataclasses
import http.server
import json
import pathlib
import re
import signal
import sys
import tempfile
import threading
import time
from typing import Any

from measure import counters, linked, options, stores, tables

BASE = 10600  # port numbers start here
TABLE = "rows"
TARGETS = ("webhook", "files")
CALLERS = 256
# Quotes in keys and values are escaped, so these match only fields.
PUT = b'"type":"put"'
VERSION = re.compile(rb'"version":"(\d+)"')


@dataclasses.dataclass(frozen=True)
class Batch:
    """A request or a file. It is read only after the measurement, which leaves the processor to the link."""

    arrived: float
    body: bytes

    def times(self) -> list[float]:
        """The times of its versions, in seconds since 1970."""
        return [(int(version) >> 16) / 1e3 for version in VERSION.findall(self.body)]


class Webhook(http.server.ThreadingHTTPServer):
    request_queue_size = 64  # a link opens several connections at once

    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), Handler)
        self.batches: list[Batch] = []
        threading.Thread(target=self.serve_forever, daemon=True).start()


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    server: Webhook

    def do_POST(self) -> None:
        body = self.rfile.read(int(self.headers["content-length"]))
        self.server.batches.append(Batch(time.time(), body))
        self.wfile.write(b"HTTP/1.1 204 No Content\r\n\r\n")


class Site:
    """A cluster with the table, and the targets. A link and its connection have the name of their target."""

    def __init__(self, store: stores.Store, directory: pathlib.Path, rows: int) -> None:
        self.store, self.cluster, self.directory, self.rows = store, store.cluster, directory, rows
        self.webhook = Webhook()
        self.read_manifests: set[pathlib.Path] = set()
        self.cluster.trivet("table", "create", TABLE, "--hash", "--shards", "3")
        (directory / "secret").write_text("this secret of a benchmark protects nothing")
        (directory / "connections.toml").write_text(
            f'[webhook]\nurl = "http://127.0.0.1:{self.webhook.server_port}/"\nallow_http = true\n'
            f'secret_file = "{directory}/secret"\ntables = ["{TABLE}"]\n'
            f'[files]\nurl = "{directory.as_uri()}"\ntables = ["{TABLE}"]\n')

    def start_runner(self, name: str) -> Any:
        return linked.start_runner(self.cluster, self.directory, name)

    def bench(self, *arguments: object) -> Any:
        report = self.store.bench(CALLERS, "--table", TABLE, "--keys", self.rows, *arguments)
        if any(report["errors"].values()):
            sys.exit(f"calls failed: {report['errors']}")
        return report

    def write_all_rows(self) -> None:
        self.bench("--load", "--mix", "read", "--ops", 1)

    def receive(self, target: str, expected: int) -> list[Batch]:
        """Waits for a link, and returns its new batches. They must have the expected number of rows."""
        self.cluster.trivet("link", "wait", target)
        if target == "webhook":
            batches, self.webhook.batches = self.webhook.batches, []
        else:
            folder = self.directory / target
            new = sorted(set(folder.glob("manifests/*.json")) - self.read_manifests)
            self.read_manifests.update(new)
            batches = [Batch(path.stat().st_mtime, (folder / json.loads(path.read_bytes())["file"]).read_bytes())
                       for path in new]
        if (found := sum(batch.body.count(PUT) for batch in batches)) != expected:
            sys.exit(f"the link {target} has sent {found:,} rows instead of {expected:,}")
        return batches

    def sweep(self, target: str) -> float:
        """Creates a link and leaves it paused. Returns the records per second of its sweep."""
        file, interval = self.directory / "link.toml", ', interval = "200ms"' if target == "files" else ""
        file.write_text(f'[links.{target}]\nfrom = {{ table = "{TABLE}" }}\nto = {{ connection = "{target}"{interval} }}')
        self.cluster.trivet("link", "create", str(file))
        batches = self.receive(target, self.rows)
        self.cluster.trivet("link", "pause", target)
        return self.rows / (batches[-1].arrived - batches[0].times()[0])

    def catch_up(self, target: str) -> float:
        """Resumes a link and leaves it paused. Returns its records per second."""
        began = time.time()
        self.cluster.trivet("link", "resume", target)
        batches = self.receive(target, self.rows)
        self.cluster.trivet("link", "pause", target)
        return self.rows / (batches[-1].arrived - began)

    def follow(self, rate: int, seconds: int) -> tuple[float, list[float]]:
        """Resumes the webhook's link. Returns the rate that the writes have reached, and their lags in milliseconds."""
        self.cluster.trivet("link", "resume", "webhook")
        calls = self.bench("--mix", "write", "--rate", rate, "--ops", rate * seconds)["all"]
        batches = self.receive("webhook", calls["ops"])
        return calls["ops_per_s"], [1e3 * (batch.arrived - written) for batch in batches for written in batch.times()]

    def takeover(self, runner: Any) -> float:
        """Aborts the runner. Returns the seconds until another one delivers."""
        self.start_runner("second")
        began = time.time()
        runner.send_signal(signal.SIGABRT)
        runner.wait()
        self.cluster.trivet("put", TABLE, "later", "1")
        return self.receive("webhook", 1)[-1].arrived - began


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--rows", type=options.whole, default=200_000, help="rows of the table")
    parser.add_argument("--rate", type=options.whole, default=5_000, help="writes a second while the lag is measured")
    parser.add_argument("--seconds", type=options.whole, default=10, help="length of the measurement of the lag")
    wanted = parser.parse_args()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))

    def show(figure: str, value: float) -> None:
        tables.print_row([figure, tables.number(value)])

    with tempfile.TemporaryDirectory() as directory, stores.trivet("links", stores.helpers.find_or_build(), BASE) as store:
        site = Site(store, pathlib.Path(directory), wanted.rows)
        runner = site.start_runner("first")
        site.write_all_rows()
        store.wait_for_carriers()
        tables.print_head(["figure", "value"])
        for target in TARGETS:
            show(f"sweep to {target}, records/s", site.sweep(target))
        site.write_all_rows()
        for target in TARGETS:
            show(f"catching up to {target}, records/s", site.catch_up(target))
        rate, lags = site.follow(wanted.rate, wanted.seconds)
        for percent in (50, 99):
            show(f"p{percent} lag at {rate:,.0f} writes/s, ms", stores.helpers.quantile(lags, percent / 100))
        show("peak memory of the runner, MiB", counters.process_field(runner.pid, "status", "VmHWM") / 1024)
        show("takeover after SIGABRT, s", site.takeover(runner))


if __name__ == "__main__":
    main()
