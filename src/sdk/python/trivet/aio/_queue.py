"""Queues of jobs."""

from collections.abc import Callable, Iterable
from datetime import datetime

from trivet._core import decode, inputs, methods, writes
from trivet._core.clock import monotonic
from trivet._core.inputs import Seconds
from trivet._core.options import Origin
from trivet._core.tenure import Tenure
from trivet._io.aio import runtime
from trivet._proto import kv, queue
from trivet.aio._core import Cores
from trivet.aio._handle import Handle
from trivet.aio._pages import Pages
from trivet.aio._parallel import call_each
from trivet.aio._table import Table
from trivet.aio._worker import TAKE_MAX, Flag, Worker
from trivet.errors import Conflict, NotFound
from trivet.results import Job, NewJob, QueueCounts

DEAD_PAGE_MAX = 100
KEY_BYTES_MAX, BODY_BYTES_MAX = 512, 256 << 10
LEASE_MIN, LEASE_MAX = 0.1, 86_400
ERROR_CHARACTERS_MAX = 1_024
# Longest wait of one request for a job.
WAIT = 1.0
# The number of lanes is part of the stored format, as are the keys of their schedules (docs/internals/formats.md).
LANES = 16


class Queue(Handle):
    """A queue that delivers each job at least once. Its first `put` creates it."""

    def __init__(self, cores: Cores, origin: Origin, name: str) -> None:
        super().__init__(cores, origin)
        self.name = inputs.text("the name of the queue", name)

    def __repr__(self) -> str:
        return f"<trivet queue {self.name}>"

    async def put(
        self, key: str, body: object = b"", *, delay: Seconds = 0, attempts: int = 16, priority: int = 0
    ) -> bool:
        """Adds a job. The body is encoded like the value of a row. Workers get priority 9 first, and 0 last.

        The queue knows a key until a day after its job has ended. Until then, a put with the same body returns false,
        which can also be the effect of this call's own first attempt. Another body raises `AlreadyExists`: use a new
        key, or `replace`.
        """
        request = writes.job(self.name, key, body, delay, attempts, priority)
        return (await self._cores.current().call(methods.PUT_JOB, request, self._origin)).created

    async def put_many(self, jobs: Iterable[NewJob]) -> list[bool]:
        """Adds jobs, several at a time, and returns the result of `put` for each. Each put has the whole timeout.

        The call is not atomic: after an error, some jobs may have been added. A repeat adds only the others.
        """
        requests: dict[str, queue.PutRequest] = {}
        for job in inputs.many("jobs", jobs):
            if not isinstance(job, NewJob):
                raise inputs.wrong_type("each job", "a NewJob", job)
            request = writes.job(self.name, job.key, job.body, job.delay, job.attempts, job.priority)
            if requests.setdefault(job.key, request) is not request:
                raise ValueError(f"two jobs have the key {job.key!r}: give each a key of its own")
            _check_size(request)

        async def put(request: queue.PutRequest) -> bool:
            return (await self._cores.current().call(methods.PUT_JOB, request, self._origin)).created

        created = []
        for outcome in await call_each(put, list(requests.values())):
            if isinstance(outcome, Exception):
                raise outcome
            created.append(outcome)
        return created

    async def replace(
        self, key: str, body: object = b"", *, delay: Seconds = 0, attempts: int = 16, priority: int = 0
    ) -> Job:
        """Like `put`, but the job takes the place of a waiting, dead, cancelled or done job with this key.

        Raises `Conflict` if a worker has taken that job. A repeat after `Undetermined` can make the job run twice.
        """
        request = writes.job(self.name, key, body, delay, attempts, priority)
        return self._job_of(await self._cores.current().call(methods.REPLACE_JOB, request, self._origin))

    async def work(
        self,
        handler: Callable[[Job], object],
        *,
        concurrency: int = 1,
        lease: Seconds = 30,
        retry_after: Seconds | None = None,
        until_empty: bool = False,
        stop: Flag | None = None,
    ) -> None:
        """Calls `handler` for each due job, and renews the job's lease meanwhile.

        A return acknowledges the job. After an exception the job is due again after `retry_after`, by default after a
        pause that doubles from a second to an hour. The worker waits for the end of an outage. It finishes its jobs and
        returns when the event `stop` is set, or with `until_empty` when no job is ready, leased or delayed.

        If no renewal succeeds in time, `job.lost` becomes true, and asyncio cancels the handler. The job then runs
        again, unless the handler has finished without noticing either.
        """
        runtime.check_callback("handler", handler)
        if stop is not None:
            inputs.function("stop.is_set", getattr(stop, "is_set", None))
        pause = None if retry_after is None else inputs.seconds("retry_after", retry_after)
        places = inputs.integer("concurrency", concurrency, 1, 4_096)
        await Worker(self, handler, places, _lease_ms(lease) / 1000, pause, until_empty, stop).run()

    async def take(self, limit: int = 1, *, lease: Seconds = 30, wait: Seconds = 0) -> list[Job]:
        """Leases up to `limit` due jobs, and waits up to `wait` for the first. Report each with `ack` or `fail`.

        Raises `NotFound` if the queue does not exist.
        """
        request = queue.TakeRequest(queue=self.name, limit=inputs.integer("limit", limit, 1, TAKE_MAX), existing=True)
        request.lease_ms, until = _lease_ms(lease), monotonic() + inputs.seconds("wait", wait)
        while True:
            left = min(WAIT, max(0.0, until - monotonic()))
            request.wait_ms = round(left * 1000)
            try:
                answer = await self._cores.current().call(methods.TAKE, request, self._origin, wait=2 * left)
            except NotFound:
                if monotonic() + 0.001 >= until:
                    raise
                continue
            if answer.jobs or monotonic() + 0.001 >= until:
                break

        jobs = [self._job_of(job) for job in answer.jobs]
        for job in jobs:
            job._hold(Tenure(monotonic(), request.lease_ms / 1000))
        return jobs

    async def ack(self, job: Job) -> Job:
        """Marks a job as done. Like `fail` and `renew`, raises `Conflict` if the caller no longer holds the job."""
        request = queue.AckRequest(queue=self.name, key=_held(job).key, token=job.token)
        return self._job_of(await self._cores.current().call(methods.ACK, request, self._origin))

    async def fail(self, job: Job, error: str = "", *, retry_after: Seconds | None = None) -> Job:
        """Reports a failed attempt. The job is due again later, or becomes a dead letter."""
        request = queue.FailRequest(
            queue=self.name,
            key=_held(job).key,
            token=job.token,
            error=inputs.text("error", error, empty=True)[:ERROR_CHARACTERS_MAX],
            retry_after_ms=None if retry_after is None else inputs.millis("retry_after", retry_after),
        )
        return self._job_of(await self._cores.current().call(methods.FAIL, request, self._origin))

    async def renew(self, job: Job, lease: Seconds = 30) -> Job:
        """Lets the lease of a job last for this time from now."""
        request = queue.RenewRequest(queue=self.name, key=_held(job).key, token=job.token, lease_ms=_lease_ms(lease))
        asked, lasts = monotonic(), request.lease_ms / 1000
        tenure = job._tenure() or Tenure(asked, lasts)
        try:
            renewed = self._job_of(await self._cores.current().call(methods.RENEW_JOB, request, self._origin))
        except Conflict as error:
            if error.reason == "PRECONDITION_FAILED":
                tenure.end()
            raise

        tenure.extend(asked, lasts)
        renewed._hold(tenure)
        return renewed

    async def get(self, key: str) -> Job | None:
        """Reads a job. `None` if the queue does not know the key."""
        try:
            return await self._step(methods.GET_JOB, key)
        except NotFound as error:
            if error.reason != "UNKNOWN_DOCUMENT":
                raise
            return None

    async def cancel(self, key: str) -> Job:
        """Removes a waiting, leased or dead job."""
        return await self._step(methods.CANCEL, key)

    async def revive(self, key: str) -> Job:
        """Makes a dead letter due at once, with all its attempts."""
        return await self._step(methods.REVIVE, key)

    async def reschedule(
        self, key: str, *, delay: Seconds | None = None, at: datetime | None = None, priority: int | None = None
    ) -> Job:
        """Changes the due time or the priority of a waiting job. Raises `Conflict` in any other state."""
        if (delay is not None and at is not None) or (delay is None and at is None and priority is None):
            raise ValueError("give delay or at, or a priority")
        request = queue.RescheduleRequest(
            queue=self.name,
            key=inputs.text("the key of the job", key),
            delay_ms=None if delay is None else inputs.millis("delay", delay),
            due_ms=None if at is None else inputs.moment("at", at),
            priority=None if priority is None else inputs.integer("priority", priority, 0, writes.PRIORITY_MAX),
        )
        return self._job_of(await self._cores.current().call(methods.RESCHEDULE, request, self._origin))

    async def counts(self, *, limit: int = 65_536) -> QueueCounts:
        """Counts the jobs by state. Stops after about `limit` due jobs, later jobs and dead letters each."""
        request = queue.CountRequest(queue=self.name, limit=inputs.integer("limit", limit, 1))
        return decode.counts(await self._cores.current().call(methods.COUNT_JOBS, request, self._origin))

    async def exists(self) -> bool:
        """Whether the queue has been created, as by its first `put`."""
        request = queue.CountRequest(queue=self.name, limit=1)
        try:
            await self._cores.current().call(methods.COUNT_JOBS, request, self._origin)
        except NotFound:
            return False
        return True

    async def is_empty(self) -> bool:
        """Whether no job is ready, leased or delayed. Unlike `counts`, this reads all lanes at one version."""
        counts = await self.counts()
        if counts.ready or counts.leased or counts.delayed:
            return False
        table = Table(self._cores, self._origin, f"queue.{self.name}")
        request = kv.SnapshotRequest(tables=[table.name])
        rows = table.at(as_of=(await self._cores.current().call(methods.SNAPSHOT, request, self._origin)).version)
        for lane in range(LANES):
            if await rows.scan(prefix=f"due/{{{lane:x}}}", limit=1).all():
                return False
        return True

    def dead(self, *, limit: int | None = None, cursor: str | None = None) -> Pages[Job]:
        """Lists the dead letters."""

        async def fetch(cursor: bytes, limit: int) -> tuple[list[Job], bytes | None]:
            request = queue.ListDeadRequest(
                queue=self.name, after=cursor.decode() or None, limit=min(limit, DEAD_PAGE_MAX)
            )
            page = await self._cores.current().call(methods.LIST_DEAD, request, self._origin)
            return [self._job_of(job) for job in page.jobs], page.next.encode() or None

        return Pages(fetch, limit, cursor)

    async def _step(self, method: methods.Method[queue.Job], key: str) -> Job:
        request = queue.JobRequest(queue=self.name, key=inputs.text("the key of the job", key))
        return self._job_of(await self._cores.current().call(method, request, self._origin))

    def _job_of(self, message: queue.Job) -> Job:
        return decode.job(message)


def _check_size(job: queue.PutRequest) -> None:
    """The node checks the same, but only after it has added the jobs before this one."""
    if len(job.key.encode()) > KEY_BYTES_MAX:
        raise ValueError(f"the key of a job has more than {KEY_BYTES_MAX} bytes: shorten it")
    if len(job.body) > BODY_BYTES_MAX:
        raise ValueError(f"the body of job {job.key!r} has more than {BODY_BYTES_MAX} bytes: store it in a table")


def _lease_ms(lease: object) -> int:
    return inputs.millis("lease", lease, LEASE_MIN, LEASE_MAX)


def _held(job: Job) -> Job:
    if not isinstance(job, Job):
        raise inputs.wrong_type("the job", "a Job that take() has returned", job)
    return job
