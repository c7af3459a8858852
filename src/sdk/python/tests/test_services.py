"""Watches, orders, queues, leases and rules."""

import asyncio
import contextlib
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from datetime import datetime, timedelta, timezone
from decimal import Decimal
from types import SimpleNamespace

import pytest
from conftest import TIMEOUT, eventually
from mock_node import MockNode

import trivet
from trivet._proto import orders as messages


def test_a_watch_sees_the_later_writes_of_its_client(table):
    table.put("k", "before")
    watch = table.watch(previous=True)
    table.put("k", "a")
    table.delete("k")
    first, second = watch.next(), watch.next()
    assert (first.text, first.previous.text, second.value, second.previous.text) == ("a", "before", None, "a")
    assert watch.next(timeout=0.01) is None and table.watch(cursor=watch.cursor).next(timeout=0.01) is None
    watch.close()
    assert list(watch) == []


def test_no_cursor_of_a_change_skips_a_later_change(db, name):
    table = db.create_table(name, shards=2)
    start = table.put("start", 0)
    keys = {f"k{number}".encode() for number in range(5)}
    with db.batch() as batch:
        for key in keys:
            batch.put(name, key, 1)
    for change in table.watch(after=start, prefix="k", only="put"):
        keys.remove(change.key)
        if not keys:
            break
        resumed, missing = table.watch(cursor=change.cursor, prefix="k", only="put"), set(keys)
        while missing:
            missing.discard(resumed.next(TIMEOUT).key)


def test_pages_have_exact_cursors(table, admin):
    with table.watch(tag="1") as watch:
        admin.table(table.name).put("{1}:a", 1)
        page = next(page for page in watch.pages() if page.changes)
    table.put("{1}:b", 2)
    assert [change.json for change in page.changes] == [1]
    assert table.watch(tag="1", cursor=page.cursor).next().key == b"{1}:b"
    with pytest.raises(trivet.CursorTrimmed):
        table.watch(after=datetime.now(timezone.utc) - timedelta(days=1)).next()


@pytest.fixture(scope="session")
def shop(admin):
    admin.orders.set_up(checkout=True, products=True, shards=1)


def test_orders(db, shop, name):
    orders, content = db.orders, {"user": name, "amount": Decimal("12.5"), "fields": {"currency": "EUR"}}
    first = orders.create(key=f"{name}-1", items=[trivet.Item("tea", 2, "6.25")], **content)
    again = orders.create(key=f"{name}-1", items=[trivet.Item("tea", 2, "6.25")], **content)
    assert (again.id, again.duplicate, first.duplicate) == (first.id, True, False)
    assert (first.items, first.fields) == ([trivet.Item("tea", 2, Decimal("6.25"))], {"currency": "EUR"})
    with pytest.raises(trivet.AlreadyExists):
        orders.create(key=f"{name}-1", **content)
    old = orders.create(key=f"{name}-2", created=first.created - timedelta(days=2), **content)
    assert orders.transition(first.id, "paid", who="bank", note="n", if_version=first.version).status == "paid"
    with pytest.raises(trivet.Conflict):
        orders.transition(old.id, "completed", who="bank")
    steps = [(step.previous, step.status) for step in orders.get(first.id).trace]
    assert steps == [(None, "awaiting_payment"), ("awaiting_payment", "paid")]
    assert [order.id for order in orders.of_user(name)] == [first.id, old.id]
    assert [order.id for order in orders.of_user(name, cursor=orders.of_user(name, limit=1).page().cursor)] == [old.id]
    assert [order.id for order in orders.of_user(name, statuses=["paid"])] == [first.id]
    assert [order.id for order in orders.of_user(name, until=first.created)] == [old.id]
    assert orders.stats(name) == trivet.UserStats(2, Decimal(25), old.created, first.created)
    assert orders.get("o-none") is None and orders.product(name) is None
    db.table("product_base").put(name, {"product_id": name, "name": "Tea"})
    assert orders.product(name).base["name"] == "Tea"


def test_an_order_has_named_steps_refunds_later_fields_and_credit_notes(db, shop, name):
    orders, steps = db.orders, {"packed": trivet.StepRule(status="paid", after=["paid"])}
    orders.set_steps(steps)
    assert orders.steps() == steps

    db.table("product_stock").increment(name, 2)
    items = [trivet.Item(name), trivet.Item(name, fields={"merchant": "acme"})]
    order = orders.checkout(key=name, user=name, amount="14.0000", items=items, fields={"gift": True})
    notices = [orders.transition(order.id, "paid", who="bank", request_id="payment") for _ in range(2)]
    assert [notice.repeated for notice in notices] == [False, True]

    change = {"who": "desk", "to": "packed", "refund": "4.10", "fields": {"tracking": "JD1", "gift": None}}
    with pytest.raises(ValueError, match="request_id"):
        orders.update(order.id, **change)
    for _ in range(2):
        order = orders.update(order.id, request_id="return", **change)
    assert (order.step, order.amount, order.refunded) == ("packed", Decimal("9.90"), Decimal("4.10"))
    assert (order.items, order.fields) == (items, {"tracking": "JD1"})
    assert [(made.to, made.fields) for made in order.changes] == [("packed", change["fields"])]
    with pytest.raises(trivet.Conflict):
        orders.update(order.id, who="desk", refund="9.91", request_id="more")

    note = orders.create_credit_note(key=f"{name}-note", user=name, amount=10)
    stats = orders.stats(name)
    assert (note.credit, stats.spent, stats.credited, stats.net) == (10, Decimal("9.90"), 10, Decimal("-0.10"))


@pytest.mark.parametrize("level", [5, 6])
def test_a_checkout_that_is_refused_in_its_response_raises_the_same_errors(connect, level):
    cart = {"key": "cart", "user": "ana", "amount": 5, "items": {"tea": 2}}
    shortage = messages.Shortage(product_id="tea", wanted=2, available=1)
    with contextlib.closing(MockNode()) as node:
        db, node.level = connect(node.endpoint), level
        node.responses["Checkout"] = messages.CheckoutResponse(shortage=shortage).SerializeToString()
        with pytest.raises(trivet.OutOfStock) as short:
            db.orders.checkout(**cart)
        node.responses["Checkout"] = messages.CheckoutResponse(low_balance=200).SerializeToString()
        with pytest.raises(trivet.LowBalance) as low:
            db.orders.checkout(**cart)
    assert (short.value.product, short.value.wanted, short.value.available, low.value.balance) == ("tea", 2, 1, 200)


def test_a_checkout_takes_everything_or_nothing(db, shop, name):
    db.table("product_stock").increment(name, 3)
    db.table("user_balances").increment(name, 1000)
    cart = {"key": name, "user": name, "amount": 20, "jobs": {name: {"to": "ana"}}, "job_delays": {name: 60}}
    with pytest.raises(trivet.OutOfStock) as short:
        db.orders.checkout(items={name: 4}, **cart)
    with pytest.raises(trivet.LowBalance) as low:
        db.orders.checkout(items={name: 2}, debit="10.01", **cart)
    assert (short.value.product, short.value.wanted, short.value.available, low.value.balance) == (name, 4, 3, 1000)
    order = db.orders.checkout(items={name: 2}, debit=5, pay_within=60, **cart)
    assert (db.table("product_stock").get(name).json, db.table("user_balances").get(name).json) == (1, 500)
    assert db.queue(name).get(order.id).json == {"to": "ana"} and db.queue(name).counts().delayed == 1


def test_an_unpaid_checkout_returns_its_stock(db, shop, name):
    stock = db.table("product_stock")
    stock.increment(name, 1)
    order = db.orders.checkout(key=name, user=name, amount=1, items={name: 1}, pay_within=0.001)
    eventually(lambda: stock.get(name).json == 1)
    assert db.orders.get(order.id).status == "cancelled"


def test_the_life_of_a_job(db, name):
    queue = db.queue(name)
    assert queue.put("a", {"n": 1}, attempts=1) and not queue.put("a", {"n": 1}) and queue.put("later", delay=3600)
    (job,) = queue.take(5, wait=TIMEOUT)
    assert queue.renew(job, 600).due > job.due and queue.take() == []
    assert queue.fail(job, "broken").state == "dead"
    assert [(dead.key, dead.error) for dead in queue.dead()] == [("a", "broken")]
    assert queue.counts() == trivet.QueueCounts(ready=0, leased=0, delayed=1, dead=1, oldest=0, partial=False)
    assert queue.revive("a").state == "waiting"
    (again,) = queue.take(wait=TIMEOUT)
    with pytest.raises(trivet.Conflict):
        queue.ack(job)
    assert (queue.ack(again).state, queue.cancel("later").state, queue.get("none")) == ("done", "cancelled", None)


def test_priorities_and_due_times_change_the_order_of_jobs(db, name):
    queue = db.queue(name)
    with pytest.raises(trivet.NotFound):
        queue.take()
    queue.put("{a}low")
    queue.put("{a}high", priority=5)
    queue.put("{a}later", delay=3600)
    assert queue.reschedule("{a}later", at=datetime.now(timezone.utc) - timedelta(hours=1), priority=9).priority == 9
    assert [queue.take(wait=TIMEOUT)[0].key for _ in range(3)] == ["{a}later", "{a}high", "{a}low"]
    with pytest.raises(trivet.Conflict):
        queue.reschedule("{a}low", delay=0)
    assert [info.counts.leased for info in db.queues() if info.name == name] == [3]


def test_a_worker_continues_after_a_broken_connection(connect, proxy, admin, name):
    queue, stop, running, done = admin.queue(name), threading.Event(), threading.Semaphore(2), set()

    def handle(job):
        assert running.acquire(blocking=False)
        time.sleep(0.01)
        running.release()
        done.add(job.key)

    with ThreadPoolExecutor() as pool:
        worker = pool.submit(connect(proxy.endpoint).queue(name).work, handle, concurrency=2, lease=1, stop=stop)
        try:
            for keys in ("abcde", "fghij"):
                for key in keys:
                    queue.put(key)
                eventually(lambda keys=keys: done.issuperset(keys))
                proxy.cut("pass")
        finally:
            stop.set()
        worker.result(TIMEOUT)
    assert not any("AssertionError" in queue.get(key).error for key in done)


def test_a_handler_can_end_its_program(admin, name):
    admin.queue(name).put("a")
    with pytest.raises(SystemExit):
        admin.queue(name).work(lambda job: sys.exit(1))


def test_a_worker_retries_and_runs_no_more_jobs_than_it_may(db, name):
    queue, running, seen = db.queue(name), threading.Semaphore(3), []
    for number in range(8):
        queue.put(str(number), number, attempts=2)

    def handle(job):
        assert running.acquire(blocking=False)
        seen.append(job.json)
        time.sleep(0.01)
        running.release()
        return 1 / job.json

    queue.work(handle, concurrency=3, retry_after=0, until_empty=True)
    assert sorted(seen) == [0, *range(8)]
    assert [(job.key, job.error) for job in queue.dead()] == [("0", "ZeroDivisionError: division by zero")]


def test_a_worker_waits_for_a_job_that_the_counts_miss(admin, name, monkeypatch):
    queue, seen = admin.queue(name), []
    monkeypatch.setattr(queue, "counts", lambda: SimpleNamespace(ready=0, leased=0, delayed=0))
    # These keys are in different lanes.
    for key in "abc":
        queue.put(key, delay=3_600)
        assert not queue.is_empty()
        queue.cancel(key)
    queue.put("late", delay=0.5)
    queue.work(lambda job: seen.append(job.key), until_empty=True)
    assert seen == ["late"] and queue.is_empty()


def test_a_worker_outlasts_a_rule_that_refuses_its_calls(admin, name, monkeypatch):
    queue, seen = admin.queue(name), []
    queue.put("a")

    def refused_once(call):
        refusals = [trivet.Denied("a rule refuses the call", "REFUSED_BY_RULE")]

        def attempt(*arguments, **options):
            if refusals:
                raise refusals.pop()
            return call(*arguments, **options)

        return attempt

    for step in ("take", "ack"):
        monkeypatch.setattr(queue, step, refused_once(getattr(queue, step)))
    queue.work(lambda job: seen.append(job.key), lease=5, until_empty=True)
    assert seen == ["a"] and queue.get("a").state == "done"


def test_a_worker_renews_leases_and_finishes_its_job_when_it_stops(db, name):
    queue, stop = db.queue(name), threading.Event()

    def handle(job):
        stop.set()
        eventually(lambda: queue.get("a").due > job.due)

    with ThreadPoolExecutor() as pool:
        worker = pool.submit(queue.work, handle, lease=1.5, stop=stop)
        queue.put("a")
        worker.result(TIMEOUT)
    assert queue.get("a").state == "done"


def test_an_asyncio_worker_cancels_the_handler_of_a_lost_job(endpoint, name):
    async def main():
        async with trivet.aio.connect(endpoint, timeout=TIMEOUT) as db:
            queue, stop = db.queue(name), asyncio.Event()

            async def handle(job):
                stop.set()
                await queue.cancel(job.key)
                await asyncio.Event().wait()

            await queue.put("a")
            await asyncio.wait_for(queue.work(handle, lease=0.6, stop=stop), TIMEOUT)
            assert (await queue.get("a")).state == "cancelled"

    asyncio.run(main())


def test_leases_exclude_each_other(db, name):
    first = db.leases.acquire(name, holder="first")
    with pytest.raises(trivet.LeaseBusy) as busy:
        db.leases.acquire(name, holder="first", wait=0.01)
    assert busy.value.lease.token == first.token and db.leases.renew(first, 0.1).token == first.token
    with db.leases.hold(name, wait=TIMEOUT) as held:
        assert held.token > first.token and not held.lost and not db.leases.release(first)
        with pytest.raises(trivet.LeaseLost):
            db.leases.renew(first)
    assert held.lost and db.leases.release(db.leases.acquire(name))


def test_a_held_lease_is_renewed_until_the_cluster_is_unreachable(admin, proxy, name):
    def expiry():
        with pytest.raises(trivet.LeaseBusy) as busy:
            admin.leases.acquire(name)
        return busy.value.lease.expires

    with trivet.connect(proxy.endpoint, timeout=TIMEOUT) as db, pytest.raises(trivet.LeaseLost):  # noqa: SIM117
        with db.leases.hold(name, ttl=2) as held:
            first = expiry()
            eventually(lambda: expiry() > first)
            proxy.cut("refuse")
            eventually(lambda: held.lost)
            proxy.cut("pass")


def test_a_lost_lease_cancels_its_block(endpoint, name):
    async def main():
        async with trivet.aio.connect(endpoint, timeout=TIMEOUT) as db:
            with pytest.raises(trivet.LeaseLost):
                async with db.leases.hold(name, ttl=0.6) as held:
                    await db.leases.release(trivet.Lease(name, "", held.token, datetime.now(timezone.utc)))
                    await asyncio.Event().wait()
            await asyncio.sleep(0)

    asyncio.run(asyncio.wait_for(main(), TIMEOUT))


def test_switches_are_pushed_and_outlive_an_outage(connect, proxy, cli, name):
    db = connect(proxy.endpoint)
    assert (db.switch(name), db.is_on(name), db.is_on(name, default=False)) == (None, True, False)
    cli("rule", "off", name, "--for", "1h", "--create")
    eventually(lambda: db.switch(name) is False)
    proxy.cut("refuse")
    cli("rule", "on", name)
    cli("rule", "on", "new-cart", "--share", "10%", "--create")
    assert not db.is_on(name)
    proxy.cut("pass")
    eventually(lambda: db.is_on(name) and db.switch("new-cart") is False)
    assert [n for n in range(33) if db.on_behalf_of(f"user-{n}").is_on("new-cart")] == [12, 26, 32]


def test_rules_see_the_user_and_the_class(table, cli, name, tmp_path):
    rules = tmp_path / "rules.toml"
    rules.write_text(
        f'[{name}-a]\nmatch = {{ table = "{name}", user = "Müller 1", class = "bulk" }}\nrefuse = true\n'
        f'[{name}-b]\nmatch = {{ table = "{name}", verb = "write" }}\nlimit = "1/h"\n'
    )
    cli("rule", "apply", str(rules))
    user = table.on_behalf_of("Müller 1").traced(f"00-{'1' * 32}-{'2' * 16}-01")
    assert user.get("k") is None and table.with_class("bulk").get("k") is None and user.scan(limit=5).all() == []
    for call in (lambda: user.with_class("bulk").get("k"), user.count):
        with pytest.raises(trivet.Denied, match="REFUSED_BY_RULE"):
            call()
    table.put("k", 1)
    with pytest.raises(trivet.RateLimited) as limited:
        table.put("k", 2)
    assert limited.value.retry_after > 60


def test_check_counts_actions(db, cli, name, tmp_path):
    rules = tmp_path / "rules.toml"
    rules.write_text(f'[{name}]\nmatch = {{ action = "{name}" }}\nlimit = "3/h per user"\n')
    cli("rule", "apply", str(rules))
    assert db.check(name, user="ana", cost=3, dry_run=True)
    assert db.check(name, user="ana", cost=2) == trivet.Decision(True, 1, None, name, "3/h per user", True)
    refused = db.on_behalf_of("ana").check(name, cost=2, key="k", address="127.0.0.1")
    assert not refused and refused.retry_after > 60 and db.check(name, user="ben")
    assert db.check("mistyped") == trivet.Decision(True, None, None, None, None, False)


def test_closing_the_client_ends_its_watches(db, table):
    watch, idle = table.watch(), table.watch()
    table.put("k", 1)
    assert watch.next().key == b"k"
    with ThreadPoolExecutor(1) as pool:
        rest = pool.submit(lambda: list(watch))
        eventually(rest.running)
        db.close()
        assert rest.result(TIMEOUT) == []
    assert list(idle.pages()) == [] and idle.next() is None


def test_a_job_is_replaced_unless_a_worker_has_it(db, name):
    queue = db.queue(name)
    assert queue.replace("k", "old", delay=3600).state == "waiting"
    queue.cancel("k")
    with pytest.raises(trivet.AlreadyExists):
        queue.put("k", "new")
    assert not queue.put("k", "old") and queue.replace("k", "new", priority=2).priority == 2
    (job,) = queue.take(wait=TIMEOUT, lease=600)
    with pytest.raises(trivet.Conflict):
        queue.replace("k", "newer")
    assert job.text == "new" and not job.lost


def test_put_many_answers_in_the_order_of_the_jobs(db, name):
    queue = db.queue(name)
    assert not queue.exists() and queue.put("7", 7) and queue.exists()
    assert queue.put_many(trivet.NewJob(str(n), n, delay=600) for n in range(50)) == [n != 7 for n in range(50)]
    assert queue.counts().delayed == 49 and queue.get("49").json == 49 and queue.put_many([]) == []
    with pytest.raises(trivet.Invalid):
        db.queue("no name").put_many([trivet.NewJob("k")])


def test_a_handler_is_cancelled_while_no_node_answers(proxy, admin, name):
    async def main():
        stop = asyncio.Event()

        async def handle(job):
            proxy.cut("refuse")
            stop.set()
            await asyncio.Event().wait()

        async with trivet.aio.connect(proxy.endpoint, timeout=TIMEOUT) as db:
            await asyncio.wait_for(db.queue(name).work(handle, lease=0.5, stop=stop), TIMEOUT)

    admin.queue(name).put("k")
    asyncio.run(main())


@pytest.mark.parametrize("notices", [True, False])
def test_the_result_of_a_lost_job_counts_unless_its_handler_has_noticed(proxy, admin, name, notices, caplog):
    def handle(job):
        if job.attempts == 1:
            proxy.cut("refuse")
            eventually(lambda: job.lost if notices else "has lost job" in caplog.text)
            proxy.cut("pass")

    admin.queue(name).put("k")
    with trivet.connect(proxy.endpoint, timeout=TIMEOUT) as db:
        db.queue(name).work(handle, lease=0.5, until_empty=True)
    assert admin.queue(name).get("k").attempts == 1 + notices


def test_a_cancelled_subtask_fails_its_attempt_and_a_cancelled_worker_ends(endpoint, admin, name):
    async def main():
        second = asyncio.Event()

        async def handle(job):
            subtask = asyncio.create_task(asyncio.Event().wait())
            (subtask.cancel if job.key == "first" else second.set)()
            await subtask

        worker = asyncio.create_task(trivet.aio.connect(endpoint, timeout=TIMEOUT).queue(name).work(handle))
        await asyncio.wait_for(second.wait(), TIMEOUT)
        assert not worker.done()

    queue = admin.queue(name)
    queue.put("first", attempts=1, priority=9)
    queue.put("second", attempts=1)
    asyncio.run(main())
    assert (queue.get("first").state, queue.get("second").state) == ("dead", "leased")


def test_a_lease_can_be_read(db, name):
    assert db.leases.get(name) is None
    lease = db.leases.acquire(name, ttl=600)
    assert db.leases.get(name) == lease and db.leases.renew(lease, 600) == db.leases.get(name)
