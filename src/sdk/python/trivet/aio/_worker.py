"""The loop of a worker: takes jobs, renews their leases while the handler runs, and reports the results."""

from asyncio import CancelledError
from collections.abc import Callable
from functools import partial
from typing import TYPE_CHECKING, Protocol

from trivet._core import methods
from trivet._core.clock import monotonic
from trivet._core.failures import CoroutineRefused, NoAnswer, may_pass
from trivet._core.retry import Backoff
from trivet._core.tenure import Tenure
from trivet._io import green
from trivet._io.aio import runtime
from trivet._io.aio.link import Stream
from trivet._proto import queue as messages
from trivet.aio._core import LOG
from trivet.aio._node import CHECK_EVERY, Node
from trivet.errors import Error, NotFound
from trivet.results import Job

if TYPE_CHECKING:
    from trivet.aio._queue import Queue

# How often a worker looks whether it should stop.
LOOK_EVERY = 0.25
# A lease is renewed this many times within its length, so that one renewal may fail.
RENEWALS = 3
# How long a worker repeats the report of a result during an outage, and how often once it is stopping.
REPORT_TIMEOUT = 86_400
REPORTS_WHILE_STOPPING_MAX = 4
TAKE_MAX = 64
# A node sends a response on the stream of jobs about every 5 s.
SILENCE_MAX = 30.0


class Flag(Protocol):
    """An event of `threading`, `asyncio` or `multiprocessing`."""

    def is_set(self) -> bool:
        """Whether the event is set."""


class _Delivery:
    def __init__(self, job: Job, lease: float) -> None:
        now = monotonic()
        self.job, self.renew_at = job, now + lease / RENEWALS
        self.tenure = Tenure(now, lease)
        job._hold(self.tenure)
        self.block = runtime.Interruptible()
        self.handled = self.warned = False


class _Inbox:
    def __init__(self, stream: Stream[messages.ReceiveResponse]) -> None:
        self.stream, self.ended = stream, runtime.Event()
        self.received, self.answered = 0, monotonic()
        self.delivered = self.answered
        """The time of the latest job, or else of the start."""
        self.failure: Error | NoAnswer | None = None


class Worker:
    """One run of `Queue.work`."""

    def __init__(
        self,
        queue: "Queue",
        handler: Callable[[Job], object],
        places: int,
        lease: float,
        retry_after: float | None,
        until_empty: bool,
        stop: Flag | None,
    ) -> None:
        self._queue, self._handler, self._places, self._lease = queue, handler, places, lease
        self._retry_after, self._until_empty, self._stop = retry_after, until_empty, stop
        self._core = queue._cores.current()
        self._node: Node | None = None
        """The node of the latest stream. The next stream prefers another."""
        self._held: set[_Delivery] = set()
        self._due: runtime.Fifo[_Delivery | None] = runtime.fifo()
        self._handlers: list[runtime.Task] = []
        self._finished, self._ended = runtime.Event(), runtime.Event()
        self._stopping = self._warned = False
        self._fatal: BaseException | None = None

    async def run(self) -> None:
        """Works until the worker should stop."""
        keeper = self._core.tasks.spawn(self._keep)
        try:
            try:
                await self._fetch()
            except Error as error:
                self._fatal = error
            self._stopping = True
            while self._held and not self._core.closed:
                await self._wait_for_a_job_to_end()
            if self._fatal:
                raise self._fatal
        finally:
            self._stopping = True
            self._ended.set()
            keeper.cancel()
            for handler in self._handlers:
                self._due.put_nowait(None)
                handler.cancel()

    def _should_stop(self) -> bool:
        return self._stopping or self._core.closed or (self._stop is not None and self._stop.is_set())

    async def _wait_for_a_job_to_end(self) -> None:
        await self._finished.wait(LOOK_EVERY)
        self._finished.clear()

    async def _fetch(self) -> None:
        pauses = Backoff(0.05, 1.0)
        while not self._should_stop():
            try:
                if not self._until_empty:
                    await self._receive()
                elif not await self._take():
                    return
                else:
                    pauses = Backoff(0.05, 1.0)
                    continue
            except NotFound:
                if self._until_empty:
                    LOG.warning("there is no queue %s, so its worker ends", self._queue.name)
                    return
                self._warn_of_missing_queue()
            except (Error, NoAnswer) as error:
                if isinstance(error, Error) and not may_pass(error):
                    raise
                if not self._core.closed:
                    LOG.warning("the worker of queue %s cannot take jobs, and will retry: %s", self._queue.name, error)
            if not self._should_stop():
                await runtime.sleep(pauses.next())

    async def _take(self) -> bool:
        """Asks once for jobs, for a worker with `until_empty`. False if the queue is empty."""
        free = min(self._places - len(self._held), TAKE_MAX)
        jobs = await self._queue.take(free, lease=self._lease, wait=0) if free else []
        for job in jobs:
            self._begin(job)
        if not jobs:
            if not self._held and await self._queue.is_empty():
                return False
            await self._wait_for_a_job_to_end()
        return True

    async def _receive(self) -> None:
        """Takes jobs from one stream, until it ends, the client leaves its node, or the worker should stop."""
        nodes, origin = self._core.nodes, self._queue._origin
        node = nodes.pick(None, self._node, monotonic()) or await nodes.first_up(monotonic() + origin.timeout)
        self._node, link, left = node, node.link, runtime.Event()
        with node.stream(methods.RECEIVE, messages.ReceiveResponse, origin, lambda _: left.set()) as stream:
            inbox = _Inbox(stream)
            self._core.tasks.spawn(partial(self._read, inbox))
            await self._grant(inbox, node, left)
            if inbox.failure is None:
                # Jobs that are under way would stay leased if the stream were cancelled at once.
                stream.send(None)
                await inbox.ended.wait(min(origin.timeout, SILENCE_MAX))
            failure = inbox.failure

        await inbox.ended.wait(LOOK_EVERY)
        if failure:
            if link is node.link:
                node.note(failure)
                if not isinstance(failure, Error) or failure.reason == "NOT_READY":
                    nodes.suspect(node)
            raise failure

    async def _grant(self, inbox: _Inbox, node: Node, left: runtime.Event) -> None:
        """Grants a credit for each free place, until the stream ends or should end."""
        request = messages.ReceiveRequest(queue=self._queue.name, lease_ms=round(self._lease * 1000))
        granted = 0
        while not (inbox.ended.is_set() or left.is_set() or self._should_stop()):
            if monotonic() > inbox.answered + SILENCE_MAX:
                inbox.failure = NoAnswer("the stream of jobs is silent", timed_out=True)
                break
            if monotonic() > inbox.delivered + CHECK_EVERY:
                node.check()

            # In this order, a job that arrives meanwhile counts twice instead of not at all.
            unused = granted - inbox.received
            request.credit = max(0, self._places - unused - len(self._held))
            if request.credit or request.queue:
                granted += request.credit
                inbox.stream.send(request)
                request = messages.ReceiveRequest()
            await self._wait_for_a_job_to_end()

    async def _read(self, inbox: _Inbox) -> None:
        try:
            while (response := await inbox.stream.receive()) is not None:
                inbox.answered = monotonic()
                if response.queue_missing:
                    self._warn_of_missing_queue()
                for job in response.jobs:
                    self._begin(self._queue._job_of(job))
                    inbox.received += 1
                    inbox.delivered = inbox.answered
        except (Error, NoAnswer) as error:
            inbox.failure = error
        finally:
            inbox.ended.set()
            self._finished.set()

    def _warn_of_missing_queue(self) -> None:
        if not self._warned:
            self._warned = True
            LOG.warning("there is no queue %s; the worker waits for its first job", self._queue.name)

    def _begin(self, job: Job) -> None:
        if self._ended.is_set():
            return
        delivery = _Delivery(job, self._lease)
        self._held.add(delivery)
        if len(self._handlers) < min(len(self._held), self._places):
            self._handlers.append(self._core.tasks.spawn(self._handle_all))
        self._due.put_nowait(delivery)

    async def _handle_all(self) -> None:
        while (delivery := await self._due.get()) is not None:
            try:
                if not self._ended.is_set():
                    await self._handle(delivery)
            except BaseException as error:
                if self._ended.is_set():
                    raise
                # The caller of `work` gets it. SystemExit, for example, would otherwise end only this thread.
                self._fatal, self._stopping = self._fatal or error, True
            finally:
                self._held.discard(delivery)
                self._finished.set()

    async def _handle(self, delivery: _Delivery) -> None:
        job, failure = delivery.job, None
        try:
            with delivery.block:
                await runtime.call_back(self._handler, job)
        except BaseException as error:  # The job fails, and the worker continues.
            if not isinstance(error, (Exception, CancelledError, *green.timeouts())):
                raise
            if isinstance(error, CancelledError):
                delivery.handled = True
                # The end of an event loop cancels all tasks in any order. The pause lets `run` notice that first.
                await runtime.sleep(0)
                if self._ended.is_set() or self._core.closed:
                    raise
            if isinstance(error, CoroutineRefused) and error.function is self._handler:
                # Each further attempt would fail too.
                raise
            LOG.warning(
                "job %s of queue %s has failed in attempt %d", job.key, self._queue.name, job.attempts, exc_info=True
            )
            failure = f"{type(error).__name__}: {error}".encode(errors="replace").decode()
        delivery.handled = True
        until, left, pauses = monotonic() + REPORT_TIMEOUT, REPORTS_WHILE_STOPPING_MAX, Backoff(0.05, 1.0)
        # A handler that has learned of the loss may have returned early, so its result does not count.
        while not delivery.tenure.noticed and not self._core.closed:
            try:
                if failure is None:
                    await self._queue.ack(job)
                else:
                    await self._queue.fail(job, failure, retry_after=self._retry_after)
                return
            except Error as error:
                left -= self._should_stop()
                if not may_pass(error) or not left or monotonic() > until:
                    LOG.warning("cannot report the result of job %s, which may run again: %s", job.key, error)
                    return
                await runtime.sleep(pauses.next())

    async def _keep(self) -> None:
        while not self._core.closed and (self._held or not self._ended.is_set()):
            await runtime.sleep(min(self._lease / RENEWALS / 4, LOOK_EVERY))
            for delivery in self._held.copy():
                if delivery.handled:
                    continue
                if delivery.tenure.has_ended():
                    self._interrupt(delivery, "its lease was not renewed in time")
                if not delivery.tenure.noticed and monotonic() >= delivery.renew_at:
                    delivery.renew_at = float("inf")
                    self._core.tasks.spawn(partial(self._renew, delivery))

    def _interrupt(self, delivery: _Delivery, why: object) -> None:
        if not delivery.warned:
            delivery.warned = True
            LOG.warning("the worker of queue %s has lost job %s: %s", self._queue.name, delivery.job.key, why)
        if delivery.block.interrupt():
            delivery.tenure.end()

    async def _renew(self, delivery: _Delivery) -> None:
        asked = monotonic()
        try:
            await self._queue.renew(delivery.job, self._lease)
            delivery.renew_at = asked + self._lease / RENEWALS
        except Error as error:
            if may_pass(error):
                delivery.renew_at = monotonic()
            elif not delivery.handled:
                delivery.tenure.end()
                self._interrupt(delivery, error)
        except RuntimeError as error:
            LOG.debug("cannot renew the lease of a job: %s", error)
