"""The groups scale-jobs, spread and sale of cluster/compare: orders in several Raft groups."""

import argparse
import contextlib
import os
import signal
import subprocess
import sys
import time
from collections.abc import Mapping, Sequence
from typing import Any

from . import counters, goals, scaling, stores
from .job import per_operation
from .layout import CHECKOUT_TABLES, COPIES, HandPlacement, Layout
from .order_service import BESIDE_USER, Jobs, OrderService, set_up
from .rounds import Rounds, Series
from .stores import Store
from .tables import number, progress, spread
from .workloads import CALLERS

BASE = 11000  # port numbers start here; each further cluster starts ten higher
KEYS = {False: "free keys", True: "keys beside the user"}

QUOTA_USERS = 512
POLL_SECONDS = 3  # each status takes processor time from the quotas
CALM_SECONDS = 30  # a busy family takes its next step within this time
LAST_CALM_SECONDS = 8  # if no step is left: three nodes keep one group, and no node leads more than one
QUOTA_SHARE_MIN, MACHINE_SHARE_MAX = 0.85, 0.9  # beyond these, something other than the quotas limits the rate

NODES_BY_GROUPS = {1: 3, 3: 9, 9: 9}
USERS_OF_GROUP = 128
LONE_LISTS = 128
# Periodic work grows with the nodes and not with the jobs, and all clusters share the machine.
QUIET = stores.settings("views.scrub_percent=0", "checks.canary_every_ms=0", "timers.heartbeat_ms=1000",
                        "timers.election_min_ms=3000", "timers.election_max_ms=4000")
SALE_GROUPS, BUYERS_OF_ITEM = 3, 10


def kinds_of_keys(binary: str, results: Any) -> list[bool]:
    """The keys of `KEYS` that the client can use. A client with both also has `--even-users`."""
    if BESIDE_USER in subprocess.check_output([os.environ.get("JOB_CLIENT") or binary, "bench", "job", "--help"], text=True):
        return list(KEYS)
    results.note(f"This binary has no `bench job {BESIDE_USER}`, so the jobs have only free keys, and uneven users.")
    return [False]


def jobs_of(service: OrderService, beside_user: bool, callers: int) -> Series:
    return Series(Jobs(f"job, {KEYS[beside_user]}", service.users, service, beside_user, callers=callers), service.store)


def cores_used(series: Series, count: str) -> float:
    return sum(one.counts[count] for one in series.samples) / 1e6 / sum(one.seconds for one in series.samples)


def check_afterwards(layouts: Mapping[OrderService, Layout], results: Any) -> None:
    for service, layout in layouts.items():
        results.notes.append(f"{service.name}, shares of the orders (* leads): {layout}.")
        if (now := Layout.of(service.store)) != layout:
            results.note(f"{service.name}: the layout changed during the rounds, to {now}.")
        service.check_totals()


def let_cluster_place(service: OrderService, timeout: float, results: Any) -> Layout:
    """Saturates the cluster until its layout has stopped changing, and then pauses balancing."""
    store = service.store
    nodes = len(store.cluster.nodes)
    layout = Layout.of(store)
    began = changed_at = time.monotonic()

    with service.saturated(CALLERS * nodes // COPIES) as load:
        while load.poll() is None:
            time.sleep(POLL_SECONDS)
            if (now := Layout.of(store)) != layout:
                layout = now
                changed_at = time.monotonic()
                progress(f"{store.name} after {changed_at - began:.0f} s: {layout}")

            is_spread = layout.is_gathered and layout.order_groups >= nodes // COPIES
            is_last = nodes == COPIES or len({group.leader for group in layout.groups}) == nodes
            if is_spread and time.monotonic() - changed_at >= (LAST_CALM_SECONDS if is_last else CALM_SECONDS):
                results.notes.append(f"{store.name}: the layout was final after {changed_at - began:.0f} s of load.")
                break
            if time.monotonic() - began > timeout:
                results.note(f"{store.name}: no final, spread layout after {timeout} s; --spread-seconds gives it more time.")
                break
        store.cluster.trivet("cluster", "pause", *stores.DEADLINE)
    return Layout.of(store)


def add_quota_rows(series: Sequence[Series], groups: Mapping[Store, int], cores: float, results: Any) -> None:
    rows = results.table("operation", "nodes", "groups", "callers", "jobs/s", "p99 ms", "processor µs", "in two phases",
                         "quota used, busiest node", "all nodes", "machine busy", "failed")
    for one in series:
        nodes = len(one.store.pids)
        busiest = cores_used(one, "busiest_us") / cores
        machine = cores_used(one, "machine_us") / (os.cpu_count() or 1)
        shares = (busiest, cores_used(one, "cpu_us") / cores / nodes, machine)
        rows.append([one.workload.name, nodes, groups[one.store], one.workload.callers, spread(one.rates),
                     number(one.latency("p99_ms")), *(number(per_operation(one.samples, count)) for count in ("cpu_us", "two_phases")),
                     *(f"{100 * share:.0f} %" for share in shares), one.failed])
        if busiest < QUOTA_SHARE_MIN or machine > MACHINE_SHARE_MAX:
            results.notes.append(f"{one.store.name}: the quotas were not the only limit. Stop other programs, or lower --cores.")


def under_quotas(wanted: argparse.Namespace, results: Any) -> None:
    """The group scale-jobs."""
    binary = stores.helpers.find_or_build()
    rounds = Rounds(wanted.rounds, 2 * wanted.seconds, wanted.json)
    scaling.Scaling(binary, rounds, wanted.cores).check_machine(goals.MANY_NODES)
    kinds = kinds_of_keys(binary, results)

    with contextlib.ExitStack() as stack:
        layouts = {}
        for at, nodes in enumerate((goals.MANY_NODES, goals.FEW_NODES)):
            store = stack.enter_context(stores.trivet(f"{nodes} nodes", binary, BASE + 10 * at, nodes))
            set_up(store, wanted.job_shards)
            service = OrderService(store, QUOTA_USERS, even_users=any(kinds))
            service.fill_lists()
            store.cluster.limit(wanted.cores)
            layouts[service] = let_cluster_place(service, wanted.spread_seconds, results)

        # More callers make larger batches. So a second ratio shows the gain with equally many callers for each node.
        many, few = layouts
        groups = {service.store: layout.order_groups for service, layout in layouts.items()}
        few_callers = CALLERS * groups[few.store]
        many_callers = dict.fromkeys([CALLERS * groups[many.store], few_callers * goals.MANY_NODES // goals.FEW_NODES])
        by_keys = {beside: [jobs_of(few, beside, few_callers), *(jobs_of(many, beside, callers) for callers in many_callers)]
                   for beside in kinds}
        series = [one for several in by_keys.values() for one in several]
        rounds.alternate(series, traced=False, rest=False)

        add_quota_rows(series, groups, wanted.cores, results)
        for beside, (three, nine, *others) in by_keys.items():
            name = f"jobs of {many.name} ÷ of {few.name}, {wanted.cores:g} cores each, {KEYS[beside]}"
            goals.add_ratio(results, f"{name}, {CALLERS} callers a group", "rate", [nine, three],
                            least=goals.JOB_MANY_NODES_RATIOS[beside])
            for other in others:
                goals.add_ratio(results, f"{name}, equal callers a node", "rate", [other, three])

        for store in groups:
            scaling.lift_quotas(store)
            goals.add_budget(results, store)
        check_afterwards(layouts, results)


def add_cost_rows(series: Mapping[tuple[bool, int], Series], results: Any) -> None:
    # Each replica counts an entry and a command.
    divisors = {"busiest_us": 1, "log_entries": COPIES, "commands": COPIES, "two_phases": 1, "forwarded": 1}
    rows = results.table("operation", "nodes", "groups", "jobs/s", "processor µs", "busiest node, µs", "log entries", "commands",
                         "in two phases", "forwarded", "failed")
    for (_, groups), one in series.items():
        counts = [(per_operation(one.samples, count) or 0) / divisor for count, divisor in divisors.items()]
        rows.append([one.workload.name, len(one.store.pids), groups, spread(one.rates), spread(one.costs),
                     *map(number, counts), one.failed])

    for (beside, more, fewer), most in goals.JOB_GROUPS_CPU_RATIOS.items():
        if (beside, more) in series and (beside, fewer) in series:
            goals.add_cost_ratio(results, f"processor time of a job, {more} groups ÷ {fewer}, {KEYS[beside]}",
                                 series[beside, more], series[beside, fewer], most)


def add_asked_shards(service: OrderService, shards: int, results: Any) -> None:
    """Uses one caller, because concurrent lists share their questions."""
    with counters.counting(service.store, traced=False) as counts:
        sample = service.bench("list", range(LONE_LISTS), 1, service.leaders())

    asked = [counts["proof_shards"] / sample.operations] if "proof_shards" in counts else []
    results.goal(f"source shards that a fresh list asks, of {shards}", asked, 2, "", most=goals.LIST_SHARDS, failed=sample.failed)


def by_groups(wanted: argparse.Namespace, results: Any) -> None:
    """The group spread."""
    binary = stores.helpers.find_or_build()
    kinds = kinds_of_keys(binary, results)
    with contextlib.ExitStack() as stack:
        services = {}
        for at, groups in enumerate(sorted(map(int, wanted.raft_groups))):
            name = f"{groups} group{'s' * (groups != 1)}"
            store = stack.enter_context(stores.trivet(name, binary, BASE + 10 * at, NODES_BY_GROUPS[groups], QUIET))
            HandPlacement(store, groups).set_up()
            progress(f"{name}: {Layout.of(store)}")
            services[groups] = OrderService(store, USERS_OF_GROUP * groups, even_users=any(kinds))
            # Keys beside the user fill the lists sooner.
            services[groups].fill_lists(CALLERS * groups, *([BESIDE_USER] if any(kinds) else []))

        layouts = {service: Layout.of(service.store) for service in services.values()}
        series = {(beside, groups): jobs_of(service, beside, CALLERS * groups)
                  for beside in kinds for groups, service in services.items()}
        Rounds(wanted.rounds, wanted.seconds, wanted.json, Jobs.DEFERRED_SECONDS).alternate(list(series.values()), traced=False)

        add_cost_rows(series, results)
        for groups, service in services.items():
            if groups > 1:
                add_asked_shards(service, groups, results)
        check_afterwards(layouts, results)


def sale(wanted: argparse.Namespace, results: Any) -> None:
    """The group sale."""
    with stores.trivet("sale", stores.helpers.find_or_build(), BASE, NODES_BY_GROUPS[SALE_GROUPS]) as store:
        HandPlacement(store, SALE_GROUPS, CHECKOUT_TABLES).set_up()
        results.note(f"Before the sale, shares of the orders (* leads): {Layout.of(store)}.")

        buyers = BUYERS_OF_ITEM * wanted.sale_items
        command = [stores.helpers.ROOT / "cluster" / "sale", "--data", store.cluster.data,
                   "--items", str(wanted.sale_items), "--buyers", str(buyers)]
        with subprocess.Popen(command, env=store.cluster.environment, stdout=sys.stderr, start_new_session=True) as script:
            try:
                script.wait()
            finally:
                # After a gentler signal, the script would start the nodes again.
                if script.returncode is None:
                    os.killpg(script.pid, signal.SIGKILL)

        killed = sum(before != after for before, after in zip(store.pids, store.cluster.pids(), strict=True))
        rows = results.table("nodes", "groups", "buyers", "items", "killed nodes", "one order for each item")
        rows.append([len(store.pids), Layout.of(store).order_groups, f"{buyers:,}", f"{wanted.sale_items:,}", killed,
                     f"not shown: exit code {script.returncode}" if script.returncode else "yes"])
        results.failed |= script.returncode != 0
