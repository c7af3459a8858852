"""Queues: put, take, acknowledge, fail, reschedule, cancel, revive, count and work.

Each step first waits for short timers.
"""

import copy
from collections import Counter
from dataclasses import dataclass, field
from random import Random

import clock
from catalog import Catalog, Entry
from clock import HOUR, Window
from day import Day, Skip, Step, expect, may, must, option, pick
from shell import Answer, Fault, Variable, help_of

NAMES = ("mails", "bills")
KEYS = ("j1", "j2", "j3", "j4")
SHORT_MS = 200
PRIORITIES = (0, 0, 0, 1, 9)
# The body of a job is the number of jobs that follow it, each put by the one before.
WORKER = (
    'n=$(cat); echo "$TRIVET_JOB_KEY"; '
    '[ $n = 0 ] || trivet queue put $0 "$TRIVET_JOB_KEY+" $((n - 1)) --deadline 1m >&2'
)


@dataclass
class Job:
    """A job. `due` is the end of its delay or its lease."""

    body: int
    attempts_max: int
    due: Window | None = None
    priority: int = 0
    state: str = "waiting"
    attempts: int = 0
    tokens: list[str] = field(default_factory=list)

    def is_due(self) -> bool:
        """Whether the next `take` looks at the job."""
        return self.state in ("waiting", "leased") and not (self.due and self.due.start > clock.now())

    def counted_as(self) -> str:
        """Its column in `queue show`."""
        return "ready" if self.is_due() else "delayed" if self.state == "waiting" else self.state

    def is_used_up(self) -> bool:
        """Whether the lease of its last attempt has ended. The job is a dead letter once a worker has noticed that."""
        return self.is_due() and self.attempts == self.attempts_max


class Queue(Entry):
    """The jobs of a queue by key, also those that have ended."""

    def __init__(self) -> None:
        super().__init__()
        self.jobs: dict[str, Job] = {}

    def restored(self, new_sources: dict[int, int], took_ms: int) -> list[Entry]:
        queue = Queue()
        queue.jobs = copy.deepcopy(self.jobs)
        for job in queue.jobs.values():
            job.tokens.clear()
        return [queue]

    def check(self, day: Day, name: str) -> None:
        day.shell.wait_for([job.due for job in self.jobs.values()])
        counts = Counter(job.counted_as() for job in self.jobs.values())
        (shown,) = day.demand("queue", "show", name.removeprefix("queue.")).json()
        columns = ("ready", "leased", "delayed", "dead")
        expect(
            [shown[column] for column in columns], [counts[column] for column in columns], "a queue has wrong counts"
        )

    def due(self) -> list[str]:
        """The keys of the jobs that a worker gets. Like the worker, this turns used-up jobs into dead letters."""
        for job in self.jobs.values():
            if job.is_used_up():
                job.state = "dead"
        return sorted(key for key, job in self.jobs.items() if job.is_due())

    def lease(self, answer: Answer, due: list[str], lease_ms: int) -> None:
        """Judges the jobs that `queue take` has printed, and removes them from the keys `due`."""
        # A stream prints each job as a document of its own.
        for taken in answer.lines() if isinstance(answer.json(), dict) else answer.json():
            if taken["key"] not in due:
                raise Fault("`queue take` returns a job that is not due", str(taken))
            highest = max(self.jobs[key].priority for key in due)
            due.remove(taken["key"])
            job = self.jobs[taken["key"]]
            job.state, job.attempts, job.due = "leased", job.attempts + 1, answer.window.later(lease_ms)
            found = (taken["body"], taken["attempts"], taken.get("priority", 0))
            expect(found, (str(job.body), job.attempts, job.priority), "`queue take` returns a wrong job")
            expect(job.priority, highest, "`queue take` passes a job with a higher priority")
            job.tokens.append(Variable(taken["token"], f"TOKEN_OF_DELIVERY_{len(job.tokens) + 1}"))


def find(day: Day, name: str) -> Queue | None:
    """The queue with this name, once its short delays and leases have ended."""
    queue = day.stored[Catalog].all(Queue).get(f"queue.{name}")
    if queue:
        day.shell.wait_for([job.due for job in queue.jobs.values()])
    return queue


def has_priorities(day: Day) -> bool:
    """Whether the binary has priorities, `reschedule` and streams."""
    return day.shell.supports("queue put", "--priority")


def draw_waiting(day: Day, random: Random) -> tuple[str, str]:
    """The queue and the key of a waiting job."""
    queues = day.stored[Catalog].all(Queue).items()
    waiting = ((name, key) for name, queue in queues for key, job in queue.jobs.items() if job.state == "waiting")
    name, key = pick(random, waiting)
    return name.removeprefix("queue."), key


def draw_queue(day: Day, random: Random) -> str:
    """Mostly the name of a queue."""
    return day.stored[Catalog].draw(random, Queue, NAMES).removeprefix("queue.")


@dataclass(frozen=True)
class PutJob(Step):
    """Adds a job, unless the queue knows its key. A known key with another body is refused."""

    queue: str
    key: str
    body: int = 0
    after_ms: int = 0
    attempts: int = 2
    priority: int = 0
    weight = 3

    @classmethod
    def draw(cls, day: Day, random: Random) -> Step:
        after_ms, body = random.choice((0, 0, 0, 0, SHORT_MS, HOUR)), random.choice((0, 0, 1, 12))
        name, key = random.choices(NAMES, (4, 1))[0], random.choice(KEYS)
        priority = random.choice(PRIORITIES) if has_priorities(day) else 0
        return cls(name, key, body, after_ms, random.randint(1, 2), priority)

    def run(self, day: Day) -> bool:
        queue = find(day, self.queue) or Queue()
        words = ["queue", "put", self.queue, self.key, str(self.body), "--attempts", str(self.attempts)]
        words += option("--priority", self.priority)
        words += option("--after", self.after_ms and clock.duration(self.after_ms))

        known = queue.jobs.get(self.key)
        # The previous release compares no bodies, and stores no checksum of a job that it ends.
        compares = "another body" in " ".join(help_of(day.shell.binary, "queue put").split())
        refusal = must if compares and known and known.state not in ("done", "cancelled") else may
        answer = day.attempt(words, refusal(known and known.body != self.body, "the job has another body", "KEY_TAKEN"))
        if not answer:
            return False
        expect(answer.json()["created"], self.key not in queue.jobs, "`queue put` misjudges whether it knows the key")
        due = answer.window.later(self.after_ms) if self.after_ms else None
        queue.jobs.setdefault(self.key, Job(self.body, self.attempts, due, self.priority))
        day.stored[Catalog].entries[f"queue.{self.queue}"] = queue
        return True


@dataclass(frozen=True)
class TakeJobs(Step):
    """Leases all due jobs. A mistyped name creates no queue."""

    queue: str
    lease_ms: int = HOUR
    weight = 4

    @classmethod
    def draw(cls, day: Day, random: Random) -> Step:
        return cls(draw_queue(day, random), random.choice((SHORT_MS, HOUR)))

    def run(self, day: Day) -> bool:
        queue = find(day, self.queue) or Queue()
        used_up = any(job.is_used_up() for job in queue.jobs.values())
        due = queue.due()
        took = bool(due)
        while due:
            # One call may return only some of the due jobs. A short lease could end before the next call.
            lease_ms = self.lease_ms if len(due) == 1 and not used_up else HOUR
            answer = day.demand("queue", "take", self.queue, "--limit", "64", "--lease", clock.duration(lease_ms))
            queue.lease(answer, due, lease_ms)
        if used_up or not took:
            # Only a call that finds nothing has visited all lanes.
            day.attempt(["queue", "take", self.queue], must(True, "no job is due", 3))
            day.stored[Catalog].check_names(day)
        return took


@dataclass(frozen=True)
class TakeFirstJob(Step):
    """Leases the due job with the highest priority, in one call or from a stream with one credit."""

    queue: str
    follow: bool = False
    weight = 2

    @classmethod
    def draw(cls, day: Day, random: Random) -> Step:
        return cls(draw_waiting(day, random)[0], has_priorities(day) and random.random() < 0.5)

    def run(self, day: Day) -> bool:
        queue = find(day, self.queue)
        # A take of one job may or may not notice a used-up one, and a stream without a job would wait.
        if not queue or any(job.is_used_up() for job in queue.jobs.values()) or not queue.due():
            raise Skip
        due = queue.due()
        left = len(due) - 1
        words = ["queue", "take", self.queue, "--lease", clock.duration(HOUR), *option("--follow", self.follow)]
        queue.lease(day.demand(*words), due, HOUR)
        expect(len(due), left, "`queue take` does not return one job")
        return True


@dataclass(frozen=True)
class RescheduleJob(Step):
    """Changes the due time of a waiting job, its priority, or both."""

    queue: str
    key: str
    after_ms: int | None = 0
    priority: int | None = None
    weight = 2

    @classmethod
    def draw(cls, day: Day, random: Random) -> Step:
        after_ms = random.choice((None, 0, SHORT_MS, HOUR))
        priority = random.choice(PRIORITIES) if after_ms is None or random.random() < 0.3 else None
        name, key = draw_waiting(day, random)
        return cls(name, key if random.random() < 0.7 else random.choice(KEYS), after_ms, priority)

    def run(self, day: Day) -> bool:
        if not has_priorities(day) or (self.after_ms is None and self.priority is None):
            raise Skip
        job = (find(day, self.queue) or Queue()).jobs.get(self.key)
        words = ["queue", "reschedule", self.queue, self.key]
        words += [] if self.after_ms is None else ["--after", f"{self.after_ms}ms"]
        words += [] if self.priority is None else ["--priority", str(self.priority)]
        reasons = must(not job, "the job does not exist", 3)
        reasons += must(job is not None and job.state != "waiting", "the job does not wait", "PRECONDITION_FAILED")
        answer = day.attempt(words, reasons)
        if not answer or not job:
            return False
        if self.after_ms is not None:
            job.due = answer.window.later(self.after_ms) if self.after_ms else None
        if self.priority is not None:
            job.priority = self.priority
        found = (answer.json()["priority"], answer.json()["attempts"])
        expect(found, (job.priority, job.attempts), "`queue reschedule` returns a wrong job")
        return True


@dataclass(frozen=True)
class FinishJob(Step):
    """Acknowledges or fails a leased job, with the token of its last delivery or of the one before."""

    queue: str
    key: str
    verb: str = "ack"
    stale: bool = False
    weight = 8

    @classmethod
    def draw(cls, day: Day, random: Random) -> Step:
        queues = day.stored[Catalog].all(Queue).items()
        leased = (
            (name, key, job) for name, queue in queues for key, job in queue.jobs.items() if job.state == "leased"
        )
        name, key, job = pick(random, leased)
        stale = len(job.tokens) > 1 and random.random() < 0.5
        return cls(name.removeprefix("queue."), key, random.choice(("ack", "fail")), stale)

    def run(self, day: Day) -> bool:
        job = (find(day, self.queue) or Queue()).jobs.get(self.key)
        if not job or job.state != "leased" or len(job.tokens) <= self.stale:
            raise Skip
        words = ["queue", self.verb, self.queue, self.key, job.tokens[-1 - self.stale]]
        words += option("--retry-after", self.verb == "fail" and clock.duration(SHORT_MS))
        reasons = must(self.stale, "the token is stale", "PRECONDITION_FAILED")
        answer = day.attempt(words, reasons + may(job.is_due(), "the lease has ended", "PRECONDITION_FAILED"))
        if not answer:
            return False
        job.state = "done" if self.verb == "ack" else "dead" if job.attempts == job.attempts_max else "waiting"
        job.due = answer.window.later(SHORT_MS) if job.state == "waiting" else None
        expect(answer.json()["state"], job.state, f"`queue {self.verb}` leaves a job in a wrong state")
        return True


@dataclass(frozen=True)
class CancelOrReviveJob(Step):
    """Cancels a job, or revives a dead letter."""

    queue: str
    key: str
    verb: str
    weight = 1.5

    @classmethod
    def draw(cls, day: Day, random: Random) -> Step:
        name, key = draw_queue(day, random), random.choice(KEYS)
        job = day.stored[Catalog].all(Queue).get(f"queue.{name}", Queue()).jobs.get(key)
        return cls(
            name, key, "revive" if job and job.state == "dead" else random.choice(("cancel", "cancel", "revive"))
        )

    def run(self, day: Day) -> bool:
        job = (find(day, self.queue) or Queue()).jobs.get(self.key)
        reasons = must(not job, "the job does not exist", 3)
        if job and self.verb == "revive":
            reasons += must(job.state != "dead", "the job is no dead letter", "PRECONDITION_FAILED")
        elif job:
            reasons += must(job.state == "done", "the job is done", "PRECONDITION_FAILED")
        if not day.attempt(["queue", self.verb, self.queue, self.key], reasons) or not job:
            return False
        job.state, job.attempts, job.due = "waiting" if self.verb == "revive" else "cancelled", 0, None
        return True


@dataclass(frozen=True)
class WorkUntilEmpty(Step):
    """Runs a worker whose jobs put further jobs."""

    queue: str
    concurrency: int = 1

    @classmethod
    def draw(cls, day: Day, random: Random) -> Step:
        return cls(draw_queue(day, random), random.choice((1, 4)))

    def run(self, day: Day) -> bool:
        queue = find(day, self.queue)
        # The worker would wait for long delays and leases.
        if not queue or any(job.counted_as() in ("leased", "delayed") for job in queue.jobs.values()):
            raise Skip
        words = ["queue", "work", self.queue, "--until-empty", "--lease", "1h"]
        words += option("--concurrency", self.concurrency > 1 and self.concurrency)
        answer = day.demand(*words, "--", "sh", "-c", WORKER, self.queue)
        worked = []
        while due := queue.due():
            for key in due:
                job = queue.jobs[key]
                job.state, job.due = "done", None
                worked.append(key)
                if job.body:
                    queue.jobs.setdefault(f"{key}+", Job(job.body - 1, attempts_max=16))
        expect(sorted(answer.output.split()), sorted(worked), "`queue work --until-empty` does not run each job once")
        queue.check(day, self.queue)
        return True
