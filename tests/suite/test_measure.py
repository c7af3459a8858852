"""The measuring scripts compute their figures correctly, write the performance page, and leave no servers behind."""

import contextlib
import dataclasses
import io
import json
import os
import select
import signal
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path
from xml.etree import ElementTree

CLUSTER = Path(__file__).parents[2] / "cluster"
sys.path.insert(0, str(CLUSTER))
from measure import aged, callers, charts, page, past_orders, programs, steady
from measure.results import Results
from measure.shop import Totals
from measure.workloads import Sample

TIMEOUT_SECONDS = 60
OLD_PAGE = "".join(f"About {group}.\n{page.BEGIN.format(group)}\nold {group}\n{page.END}\n" for group in ("long", "job"))
# Starts a server that detaches itself, as a node does, and never stops it.
CARELESS_RUN = """
import subprocess, sys, tempfile
from measure import lifetime
lifetime.supervise()
server = subprocess.check_output("sleep 300 >/dev/null 2>&1 & echo $!", shell=True, start_new_session=True)
print(int(server), tempfile.mkdtemp(), flush=True)
sys.exit(int(input()))
"""


def section(group, text, **fields):
    return page.Section(group, "command", ["trivet 1.2.3"], "a machine", [text], **fields)


class Page(unittest.TestCase):
    def setUp(self):
        stack = contextlib.ExitStack()
        self.addCleanup(stack.close)
        stack.enter_context(contextlib.redirect_stderr(io.StringIO()))
        self.file = Path(stack.enter_context(tempfile.TemporaryDirectory()), "page.md")
        self.file.write_text(OLD_PAGE)

    def test_a_group_replaces_only_its_own_part(self):
        new = section("long", "new", chart=charts.panels("minutes", [1, 2], {"a < b": {"": [3, 0]}}))
        for _ in range(2):
            page.write(new, self.file)

        self.assertEqual(self.file.read_text(), OLD_PAGE.replace("old long", f"{new.text()}\n"))
        self.assertEqual(len(ElementTree.parse(self.file.with_name(new.chart_file)).findall(".//{*}circle")), 2)

    def test_a_job_without_postgres_keeps_the_page(self):
        page.write(section("job", "| operation |\n|---|\n| job |"), self.file)
        self.assertEqual(self.file.read_text(), OLD_PAGE)

    def test_a_missing_end_marker_is_refused(self):
        with self.assertRaisesRegex(SystemExit, "lacks"):
            page.place_of("long", OLD_PAGE.replace(page.END, "", 1))

    def test_the_latest_complete_run_counts(self):
        runs = [section("long", "first"), section("long", "second"), section("long", "third", problem="interrupted")]
        lines = [json.dumps({"section": dataclasses.asdict(run)}) for run in runs]
        self.assertEqual([one.paragraphs for one in page.saved_sections([*lines, '{"cut'])], [["second"]])
        self.assertIn("incomplete: interrupted", page.saved_sections(lines[2:])[0].text())

    def test_the_command_names_no_files_or_other_groups(self):
        arguments = ["--only=hot,job", "--write", "--json", "/a", "--baseline=/b", "--with", "hot=--seconds 1", "--rounds", "5"]
        self.assertEqual(page.command_of(["job"], arguments), "cluster/compare --only job --baseline BINARY --rounds 5")

    def test_every_part_of_the_page_belongs_to_a_group(self):
        groups = page.shown_groups()
        self.assertEqual(page.PAGE.read_text("utf-8").count(page.END), len(set(groups)))
        done = subprocess.run([CLUSTER / "compare", "--only", ",".join(groups), "--help"], capture_output=True, check=False)
        self.assertEqual(done.returncode, 0, done.stderr)

    def test_failed_calls_of_a_script_reach_the_page_with_their_reasons(self):
        results = Results(None)
        results.versions.append("trivet 1.2.3")
        script = "import lib, sys; sys.stderr = sys.stdout; lib.count_failures({'NO_LEADER': 1, 'OVERLOADED': 2})"
        programs.output_of([sys.executable, "-B", "-c", script], PYTHONPATH=str(CLUSTER))
        self.assertIn("by reason: 2 OVERLOADED, 1 NO_LEADER.", results.section("hot", "command").text())

        results.begin_group()
        self.assertEqual(results.section("job", "command").paragraphs, [])


class Figures(unittest.TestCase):
    def test_only_overlapping_reads_are_in_flight_together(self):
        self.assertEqual(aged.in_flight([(1, 2), (2, 3), (8, 9)]), 1)
        self.assertEqual(aged.in_flight([(1, 5), (2, 3), (2, 5)]), 2)

    def test_the_best_pool_has_no_more_connections_than_callers(self):
        pools = [callers.CallerRounds("", pool, None, [Sample(rate, 1)]) for pool, rate in ((1, 10), (16, 90), (64, 70))]
        self.assertEqual([callers.best_pool(pools, count).callers for count in (8, 16, 256)], [1, 16, 16])

    def test_minutes_25_to_30_are_compared_with_1_to_5(self):
        costs = [900, *[100] * 4, *[900] * 20, *[150] * 5]
        periods = [steady.Period(at + 0.5, 60, 1, 0, 0, {}, cost, 0, 0, 0, 0) for at, cost in enumerate(costs)]
        self.assertEqual(steady.late_cost_ratio(periods, 30), 1.5)
        self.assertIsNone(steady.late_cost_ratio(periods[:25], 30))

    def test_past_orders_lie_beside_their_users_and_have_the_totals_of_jobs(self):
        orders = [json.loads(line) for line in past_orders.order_lines(500, 25)]
        for order in orders:
            self.assertEqual(past_orders.slot_of(order["order_id"]), past_orders.slot_of(order["user_id"]))
        self.assertEqual(len(past_orders.endings()), 2**16)

        expected = Totals()
        expected.add("job", range(500))
        self.assertEqual(Totals(len(orders), sum(round(100 * order["amount"]) for order in orders)), expected)


class Processes(unittest.TestCase):
    def test_each_benchmark_gets_its_own_options(self):
        for name in (*programs.SCRIPTS.values(), "idle", "failover"):
            usage = subprocess.check_output([CLUSTER / "benchmark", name, "--help"], text=True)
            self.assertIn(f"usage: benchmark {name} ", usage)

    def test_servers_and_files_end_with_their_run(self):
        pipes = dict.fromkeys(("stdin", "stdout", "stderr"), subprocess.PIPE)
        for stop in (None, signal.SIGINT, signal.SIGTERM, signal.SIGKILL):
            with self.subTest(stop), subprocess.Popen([sys.executable, "-B", "-c", CARELESS_RUN], cwd=CLUSTER, text=True, **pipes) as run:
                server, directory = run.stdout.readline().split()
                if stop:
                    run.send_signal(stop)
                else:
                    print(7, file=run.stdin, flush=True)
                    self.assertEqual(run.wait(TIMEOUT_SECONDS), 7)

                # The output closes when the last process of the run has ended.
                self.assertTrue(select.select([run.stdout], [], [], TIMEOUT_SECONDS)[0])
                self.assertFalse(os.path.exists(f"/proc/{server}"))
                self.assertFalse(os.path.exists(directory))
