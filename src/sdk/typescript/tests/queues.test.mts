// Queues, workers and leases.

import { deepEqual, equal, ok, rejects } from "node:assert/strict";
import { once } from "node:events";
import { test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";

import { status as Code, type sendUnaryData, type ServerDuplexStream } from "@grpc/grpc-js";
import { Conflict, LeaseBusy, LeaseLost, NotFound, Queue, Undetermined } from "trivet";

import { Mock, status } from "./mock.mjs";
import { client, db, ENDPOINT, gate, Proxy, range, TIMEOUT_MS, unique, until } from "./support.mjs";

test("a job is taken, failed, revived and acknowledged", async () => {
  const queue = db.queue<{ to: number }>(unique("q"));
  await rejects(queue.take(), NotFound);
  deepEqual([await queue.put("a", { to: 42 }, { attempts: 1 }), await queue.put("a", { to: 42 })], [true, false]);
  await rejects(queue.put("a", { to: 0 }), { name: "AlreadyExists", reason: "KEY_TAKEN" });
  const [job] = await queue.take({ waitMs: TIMEOUT_MS });
  ok(job);
  deepEqual([job.key, job.json, job.state, job.attempts], ["a", { to: 42 }, "leased", 1]);
  ok((await queue.renew(job, { leaseMs: 3_600_000 })).dueMs > job.dueMs);
  deepEqual(await queue.take({ waitMs: 20 }), []);
  equal((await queue.fail(job, "no mail server")).state, "dead");
  deepEqual(
    (await queue.dead().toArray()).map(({ key, error }) => [key, error]),
    [["a", "no mail server"]],
  );
  equal((await queue.counts()).dead, 1);
  equal((await db.queues().toArray()).find(({ name }) => name === queue.name)?.counts?.dead, 1);

  await queue.revive("a");
  const [again] = await queue.take({ waitMs: TIMEOUT_MS });
  ok(again && again.token > job.token);
  await rejects(queue.ack(job), Conflict);
  equal((await queue.ack(again)).state, "done");
});

test("priorities and due times decide the order of jobs", async () => {
  const queue = db.queue(unique("q"));
  await queue.put("{lane}low", "");
  await queue.put("{lane}high", "", { priority: 9 });
  await queue.put("{lane}late", "", { delayMs: 3_600_000 });
  await queue.put("{lane}never", "");
  equal((await queue.cancel("{lane}never")).state, "cancelled");
  equal((await queue.reschedule("{lane}late", { delayMs: 0, priority: 5 })).priority, 5);
  const keys: string[] = [];
  await queue.work((job) => keys.push(job.key), { concurrency: 1, untilEmpty: true });
  deepEqual(keys, ["{lane}high", "{lane}late", "{lane}low"]);
});

test("a worker waits for a job that the counts miss", async (t) => {
  t.mock.method(Queue.prototype, "counts", () => Promise.resolve({ ready: 0, leased: 0, delayed: 0 }));
  const [queue, keys] = [db.queue(unique("q")), [] as string[]];
  // These keys are in different lanes.
  for (const key of "abc") {
    await queue.put(key, "", { delayMs: 3_600_000 });
    equal(await queue.isEmpty(), false);
    await queue.cancel(key);
  }
  await queue.put("late", "", { delayMs: 500 });
  await queue.work((job) => keys.push(job.key), { untilEmpty: true });
  deepEqual([keys, await queue.isEmpty()], [["late"], true]);
});

test("a failed attempt whose report may have counted is not a conflict", async (t) => {
  const mock = await Mock.start(t, () => ({}));
  const answers = [
    status("RESULT_UNDETERMINED", Code.UNKNOWN),
    status("PRECONDITION_FAILED", Code.FAILED_PRECONDITION),
  ];
  mock.serve("trivet.queue.v1.Queue", "Fail", (_: unknown, answer: sendUnaryData<object>) =>
    answer(answers.shift() ?? null),
  );
  await rejects(client(t, mock.address).queue("q").fail({ key: "k", token: 1n }, "why"), Undetermined);
});

test("a worker waits for its queue, keeps its concurrency and retries failed jobs", async (t) => {
  const warnings: Error[] = [];
  const queue = client(t, ENDPOINT, { onWarning: (warning) => warnings.push(warning) }).queue<number>(unique("q"));
  const [stop, full, done] = [new AbortController(), gate(), new Set<number>()];
  let [running, most] = [0, 0];
  const worker = queue.work(
    async (job) => {
      most = Math.max(most, ++running);
      if (running === 3) full.open();
      await full.opened;
      running--;
      if (job.json === 7 || job.attempts === 1) throw new Error(`job ${job.json} failed`);
      done.add(job.json);
    },
    { concurrency: 3, retryAfterMs: 0, signal: stop.signal },
  );
  await until(() => warnings.length > 0);
  await Promise.all(range(12).map((number) => queue.put(`j-${number}`, number, { attempts: 2 })));
  await until(async () => done.size === 11 && (await queue.get("j-7"))?.state === "dead");
  stop.abort();
  await worker;
  deepEqual([most, (await queue.get("j-7"))?.error, (await queue.counts()).leased], [3, "job 7 failed", 0]);
});

test("a worker renews a lease, and stops a job that it has lost", async (t) => {
  const warnings: Error[] = [];
  const queue = client(t, ENDPOINT, { onWarning: (warning) => warnings.push(warning) }).queue(unique("q"));
  await queue.put("long", "");
  let reason: unknown;
  await queue.work(
    async (job, signal) => {
      const lost = once(signal, "abort");
      await until(async () => ((await queue.get("long"))?.dueMs ?? 0) > job.dueMs || signal.aborted);
      await queue.cancel("long");
      await lost;
      reason = signal.reason;
    },
    { leaseMs: 2000, concurrency: 1, untilEmpty: true },
  );
  ok(reason instanceof LeaseLost);
  ok(warnings.some(({ message }) => message.includes("cannot report the result of the job long")));
});

test("a worker reports its result after an outage, and continues", async (t) => {
  const proxy = await Proxy.start(t);
  const queue = db.queue(unique("q"));
  const [stop, handled] = [new AbortController(), [] as string[]];
  let isWarned = false;
  await queue.put("first", "");
  const worker = client(t, proxy.address, { timeoutMs: 1000, onWarning: () => (isWarned = true) })
    .queue(queue.name)
    .work((job) => handled.push(job.key) === 1 && proxy.cut("down"), { signal: stop.signal, leaseMs: 600_000 });
  await until(() => isWarned && handled.length === 1);
  proxy.cut("open");
  await queue.put("second", "");
  await until(async () => (await queue.get("first"))?.state === "done" && handled.length === 2);
  stop.abort();
  await worker;
  deepEqual([handled, (await queue.get("second"))?.state], [["first", "second"], "done"]);
});

test("a worker acknowledges a job with all digits of its token", async (t) => {
  const mock = await Mock.start(t, () => ({}));
  const [stop, acknowledged] = [new AbortController(), [] as unknown[]];
  mock.serve("trivet.queue.v1.Queue", "Receive", (stream: ServerDuplexStream<object, object>) => {
    stream.write({ jobs: [{ key: "a", token: "18446744073709551615", dueMs: Date.now() + TIMEOUT_MS }] });
    stream.on("end", () => stream.end()).resume();
  });
  mock.serve("trivet.queue.v1.Queue", "Ack", ({ request }: { request: unknown }, send: sendUnaryData<object>) => {
    acknowledged.push(request);
    send(null, {});
  });
  await client(t, mock.address)
    .queue("q")
    .work(() => stop.abort(), { signal: stop.signal });
  deepEqual(acknowledged[0], { queue: "q", key: "a", token: "18446744073709551615" });
});

test("many jobs are put, and a cancelled one is replaced", async () => {
  const queue = db.queue<number>(unique("q"));
  deepEqual([await queue.exists(), await queue.put("j-3", 3), await queue.exists()], [false, true, true]);
  await queue.cancel("j-3");
  const added = await queue.putMany(range(100).map((body) => ({ key: `j-${body}`, body, delayMs: 3_600_000 })));
  deepEqual(
    added,
    range(100).map((number) => number !== 3),
  );
  deepEqual([(await queue.counts()).partial, (await queue.counts({ limit: 1 })).partial], [false, true]);
  equal((await queue.replace("j-3", 7)).state, "waiting");
  equal((await queue.take({ waitMs: TIMEOUT_MS }))[0]?.json, 7);
  await rejects(queue.replace("j-3", 8), Conflict);
});

test("a worker does not start a job whose lease has ended on its way", async (t) => {
  const mock = await Mock.start(t, () => ({}));
  mock.serve("trivet.queue.v1.Queue", "Receive", (stream: Mock["streams"][number]) => {
    stream.write({ jobs: [{ key: "a", token: "1", dueMs: Date.now() }] });
    stream.resume().on("end", () => stream.end());
  });
  for (const method of ["Renew", "Ack"])
    mock.serve("trivet.queue.v1.Queue", method, (_: unknown, send: sendUnaryData<object>) =>
      send(status("PRECONDITION_FAILED", Code.FAILED_PRECONDITION)),
    );
  const stop = new AbortController();
  let started = 0;
  await client(t, mock.address, { onWarning: () => stop.abort() })
    .queue("q")
    .work(() => started++, { signal: stop.signal });
  equal(started, 0);
});

test("a return acknowledges a lost job only if the handler has not noticed the loss", async (t) => {
  const leaseMs = 100;
  const handlers: Record<string, (signal: AbortSignal) => Promise<unknown>> = {
    listens: (signal) => once(signal, "abort"),
    polls: (signal) => until(() => signal.aborted),
    ignores: () => sleep(2 * leaseMs),
  };
  const [stop, acknowledged] = [new AbortController(), [] as string[]];

  const mock = await Mock.start(t, () => ({}));
  mock.serve("trivet.queue.v1.Queue", "Receive", (stream: Mock["streams"][number]) => {
    stream.write({ jobs: Object.keys(handlers).map((key) => ({ key, token: "1", dueMs: Date.now() + TIMEOUT_MS })) });
    stream.resume().on("end", () => stream.end());
  });
  mock.serve("trivet.queue.v1.Queue", "Renew", () => undefined);
  mock.serve("trivet.queue.v1.Queue", "Ack", (call: { request: { key: string } }, send: sendUnaryData<object>) => {
    acknowledged.push(call.request.key);
    send(null, {});
  });

  await client(t, mock.address, { onWarning: () => undefined })
    .queue("q")
    .work(({ key }, signal) => handlers[key]?.(signal).then(() => stop.abort()), { leaseMs, signal: stop.signal });
  deepEqual(acknowledged, ["ignores"]);
});

test("a lease has one holder, and each holder a greater token", async () => {
  const name = unique("lease");
  const first = await db.leases.acquire(name, { holder: "app-1", ttlMs: 600_000 });
  ok(first);
  equal(await db.leases.acquire(name, { holder: "app-1" }), null);
  await rejects(
    db.leases.hold(name, () => 0),
    (error) => error instanceof LeaseBusy && error.message.includes("app-1"),
  );
  const waiting = db.leases.hold(name, (lease) => lease.token, { waitMs: Infinity });
  const { holder, token, expiresMs } = first;
  deepEqual(await db.leases.get(name), { name, holder, token, expiresMs });
  await first.renew({ ttlMs: 1_200_000 });
  ok(first.expiresMs >= expiresMs + 600_000);
  deepEqual([(await db.leases.get(name))?.token, await db.leases.get(unique("lease"))], [token, null]);
  equal(await first.release(), true);
  ok((await waiting) > first.token);
  await rejects(first.renew(), Conflict);
  await rejects(
    db.leases.hold(name, () => Promise.reject(new Error("the work failed"))),
    /the work failed/,
  );
  ok(await db.leases.acquire(name));
});

test("work under a lease is stopped if no renewal succeeds", async (t) => {
  const proxy = await Proxy.start(t);
  const held = client(t, proxy.address).leases.hold(
    unique("lease"),
    async (lease, signal) => {
      const [lost, { expiresMs }] = [once(signal, "abort"), lease];
      await until(() => lease.expiresMs > expiresMs || signal.aborted);
      proxy.cut("down");
      await lost;
      proxy.cut("open");
    },
    { ttlMs: 2000 },
  );
  await rejects(held, LeaseLost);
});

test("a lease is granted although the first answer is lost", async (t) => {
  const [proxy, name] = [await Proxy.start(t), unique("lease")];
  const remote = client(t, proxy.address);
  await remote.leases.acquire(unique("lease"));
  proxy.mode = "mute";
  const acquired = remote.leases.acquire(name, { ttlMs: 600_000 });
  await until(() => db.table("trivet.leases").get(name));
  proxy.cut("open");
  equal(await (await acquired)?.release(), true);
});
