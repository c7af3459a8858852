// The handle of one queue. docs/build/queues.md states its guarantees.

import * as check from "../check.js";
import { hasReason, required } from "../errors.js";
import { KvService, type QueueJob, type QueuePutRequestInit, QueueService } from "../generated/messages.js";
import { CALL, type CallOptions, narrow, type Scope, TIMEOUT_MS } from "../options.js";
import { PAGE, type PageOptions, Pages, pageSize } from "../pages.js";
import { mapInParallel } from "../parallel.js";
import type { Value } from "../rows/values.js";
import { now, sleep } from "../time.js";
import type { Core } from "../transport/core.js";
import { ATTEMPT_MS, type Effect } from "../transport/retry.js";
import type { Method } from "../wire/codec.js";
import { Job, JOB, jobMessage, type JobOptions, type JobToPut, PRIORITY_MAX, type Receipt, TAKE_MAX } from "./job.js";
import { leaseMsOf, RETRY_MS } from "./renewal.js";
import { type Handler, WORK, Worker, type WorkOptions } from "./worker.js";

/** Longest wait of one call at a node. A caller that waits for longer calls again. */
const POLL_MS = 1000;
/** Maximum number of dead letters or queues in a page. */
const PAGE_MAX = 100;
/** The number of lanes is part of the stored format, as are the keys of their schedules (docs/internals/formats.md). */
const LANES = 16;
/** Number of puts that one `putMany` has in progress. It leaves half of their window to other callers. */
const PUTS_AT_A_TIME = 32;
const KEY_BYTES_MAX = 512;
const BODY_BYTES_MAX = 256 << 10;
const DELAY_MS_MAX = 366 * 86_400_000;

/** Options of `Queue.take`. */
export interface TakeOptions extends CallOptions {
  /** The maximum number of jobs, up to 64. The default is 1. */
  limit?: number | undefined;
  /** How long the caller holds the jobs. The default is 30 seconds. */
  leaseMs?: number | undefined;
  /** How long to wait if no job is due. It does not count towards `timeoutMs`. */
  waitMs?: number | undefined;
}

/** What `Queue.reschedule` changes. */
export interface Schedule {
  /** The job is due after this time. */
  delayMs?: number | undefined;
  /** The job is due at this time, in milliseconds since 1970. */
  dueMs?: number | undefined;
  priority?: number | undefined;
}

/** The number of jobs by state. */
export interface JobCounts {
  /** Due jobs, including those whose lease has ended. */
  readonly ready: number;
  readonly leased: number;
  /** Jobs that wait for their due time or for a retry. */
  readonly delayed: number;
  readonly dead: number;
  /** How long the oldest ready job has been due. */
  readonly oldestMs: number;
  /** Whether the count has stopped at the node's limit. */
  readonly partial: boolean;
}

/** A queue in a list. */
export interface QueueInfo {
  readonly name: string;
  /** Missing if the node could not count the jobs. `error` then says why. */
  readonly counts: JobCounts | undefined;
  readonly error: string;
}

/** A queue that delivers each job at least once. `T` is the type of its JSON bodies. The first job creates it. */
export class Queue<T = unknown> {
  /** The name of the queue. */
  readonly name: string;

  /** @internal */
  constructor(
    /** @internal */
    private readonly core: Core,
    name: string,
    /** @internal */
    private readonly scope: Scope,
  ) {
    this.name = check.name("the name of a queue", name);
  }

  /**
   * Adds a job, and returns whether it is new. After a lost answer, the result is false although this call has added
   * the job. The queue knows a key until a day after its job has ended. Until then, another body throws
   * `AlreadyExists`: use a new key, or `replace`.
   */
  async put(key: string, body: Value<T>, options?: JobOptions & CallOptions): Promise<boolean> {
    const scope = narrow(this.scope, options, [...CALL, ...JOB]);
    return this.add(scope, jobMessage(this.name, key, body, options));
  }

  /**
   * Puts many jobs, each with the whole timeout, and returns for each whether it is new. It checks all jobs first. After
   * an error of the cluster, some jobs may be added: repeat the call.
   */
  async putMany(jobs: readonly JobToPut<T>[], options?: CallOptions): Promise<boolean[]> {
    const scope = narrow(this.scope, options, CALL);
    const keys = new Set<string>();
    const requests = check.list("the jobs", jobs).map((job) => {
      check.properties("a job", job, ["key", "body", ...JOB]);
      const request = jobMessage(this.name, job.key, job.body, job);
      check.count("the bytes in the key of a job", Buffer.byteLength(job.key), 1, KEY_BYTES_MAX);
      check.count(`the bytes in the body of the job ${job.key}`, request.body?.length, 0, BODY_BYTES_MAX);
      check.optional(check.ms, `delayMs of the job ${job.key}`, job.delayMs, 0, DELAY_MS_MAX);
      if (keys.has(job.key)) throw new RangeError(`two jobs have the key ${job.key}: give each its own`);
      keys.add(job.key);
      return request;
    });
    return mapInParallel(requests, PUTS_AT_A_TIME, (request) => this.add(scope, request));
  }

  /** Adds a job in place of a waiting, dead, cancelled or done one with this key, if any. Throws `Conflict` if a worker has it. */
  async replace(key: string, body: Value<T>, options?: JobOptions & CallOptions): Promise<Job<T>> {
    const scope = narrow(this.scope, options, [...CALL, ...JOB]);
    const request = jobMessage(this.name, key, body, options);
    // A repeat could run the job twice.
    return this.jobOf(
      await this.core.unary(scope, QueueService.Replace, request, { effect: "once", attemptMs: Infinity }),
    );
  }

  /**
   * Calls `handler` for each due job, and renews the job's lease meanwhile. A return acknowledges the job, and an
   * exception reports a failed attempt. The worker waits for the end of an outage. When `signal` is aborted, it finishes
   * its jobs and resolves.
   */
  async work(handler: Handler<T>, options?: WorkOptions): Promise<void> {
    const scope = narrow(this.scope, options, [...CALL, ...WORK]);
    const calls = new Queue<T>(this.core, this.name, { ...scope, signal: undefined });
    await new Worker(this.core, calls, scope, handler, options ?? {}).run();
  }

  /** Leases due jobs, which the caller must acknowledge or fail. Throws `NotFound` if the queue does not exist. */
  async take(options?: TakeOptions): Promise<Job<T>[]> {
    const scope = narrow(this.scope, options, [...CALL, "limit", "leaseMs", "waitMs"]);
    const limit = check.optional(check.count, "limit", options?.limit, 1, TAKE_MAX);
    const request = { queue: this.name, limit, leaseMs: leaseMsOf(options?.leaseMs), existing: true };
    return poll(scope, options?.waitMs, async (waitMs, plan) => {
      // Jobs whose delivery is lost are due again when their leases end.
      const { jobs } = await this.core.unary(
        scope,
        QueueService.Take,
        { ...request, waitMs },
        { ...plan, effect: "read" },
      );
      return jobs.length > 0 ? jobs.map((job) => this.jobOf(job)) : undefined;
    }).then((jobs) => jobs ?? []);
  }

  /** Marks a job as done. Like `fail` and `renew`, it throws `Conflict` if the token no longer holds the job. */
  async ack(job: Receipt, options?: CallOptions): Promise<Job<T>> {
    return this.step(narrow(this.scope, options, CALL), QueueService.Ack, this.receipt(job));
  }

  /** Reports a failed attempt. The job is due again after `retryAfterMs` or a growing pause, or becomes a dead letter. */
  async fail(
    job: Receipt,
    error: string,
    options?: CallOptions & { retryAfterMs?: number | undefined },
  ): Promise<Job<T>> {
    const scope = narrow(this.scope, options, [...CALL, "retryAfterMs"]);
    const retryAfterMs = check.optional(check.ms, "retryAfterMs", options?.retryAfterMs, 0);
    const request = { ...this.receipt(job), error: check.text("the error", error), retryAfterMs };
    // A repeat is also refused if the first attempt has taken effect, and another worker has the job by now.
    return this.step(scope, QueueService.Fail, request, "write");
  }

  /** Lets the lease of a job end `leaseMs` from now. */
  async renew(job: Receipt, options?: CallOptions & { leaseMs?: number | undefined }): Promise<Job<T>> {
    const scope = narrow(this.scope, options, [...CALL, "leaseMs"]);
    return this.step(scope, QueueService.Renew, { ...this.receipt(job), leaseMs: leaseMsOf(options?.leaseMs) });
  }

  /** Reads a job. Returns `null` if the queue does not know its key. */
  async get(key: string, options?: CallOptions): Promise<Job<T> | null> {
    return this.step(narrow(this.scope, options, CALL), QueueService.Get, this.named(key), "read").catch(nullIfUnknown);
  }

  /** Removes a waiting, leased or dead job. */
  async cancel(key: string, options?: CallOptions): Promise<Job<T>> {
    return this.step(narrow(this.scope, options, CALL), QueueService.Cancel, this.named(key));
  }

  /** Makes a dead letter due at once, with all its attempts. */
  async revive(key: string, options?: CallOptions): Promise<Job<T>> {
    // The refusal of a repeat does not show whether the first attempt has revived the job.
    return this.step(narrow(this.scope, options, CALL), QueueService.Revive, this.named(key), "write");
  }

  /** Changes the due time or the priority of a waiting job. Throws `Conflict` in any other state. */
  async reschedule(key: string, schedule: Schedule, options?: CallOptions): Promise<Job<T>> {
    check.properties("the schedule", schedule, ["delayMs", "dueMs", "priority"]);
    check.exclusive(schedule, ["delayMs", "dueMs"]);
    const delayMs = check.optional(check.ms, "delayMs", schedule.delayMs, 0);
    const dueMs = check.optional(check.ms, "dueMs", schedule.dueMs, 0);
    const priority = check.optional(check.count, "priority", schedule.priority, 0, PRIORITY_MAX);
    if ((delayMs ?? dueMs ?? priority) === undefined)
      throw new TypeError("the schedule needs delayMs, dueMs or priority");
    return this.step(
      narrow(this.scope, options, CALL),
      QueueService.Reschedule,
      { ...this.named(key), delayMs, dueMs, priority },
      "write",
    );
  }

  /** Counts the jobs by state. It stops after about `limit` (65,536) due jobs, later jobs and dead letters each. */
  async counts(options?: CallOptions & { limit?: number | undefined }): Promise<JobCounts> {
    const scope = narrow(this.scope, options, [...CALL, "limit"]);
    const request = { queue: this.name, limit: check.optional(check.count, "limit", options?.limit) };
    return this.core.unary(scope, QueueService.Count, request, { effect: "read" });
  }

  /** Whether the queue exists. Its first job creates it. */
  async exists(options?: CallOptions): Promise<boolean> {
    const scope = narrow(this.scope, options, CALL);
    try {
      await this.core.unary(scope, QueueService.Count, { queue: this.name, limit: 1 }, { effect: "read" });
      return true;
    } catch (error) {
      if (hasReason(error, "UNKNOWN_TABLE")) return false;
      throw error;
    }
  }

  /** Whether no job is ready, leased or delayed. Unlike `counts`, this reads all lanes at one version. */
  async isEmpty(options?: CallOptions): Promise<boolean> {
    const { ready, leased, delayed } = await this.counts(options);
    if (ready + leased + delayed > 0) return false;
    const [scope, table] = [narrow(this.scope, options, CALL), `queue.${this.name}`];
    const { version } = await this.core.unary(scope, KvService.Snapshot, { tables: [table] }, { effect: "read" });
    for (let lane = 0; lane < LANES; lane++) {
      const request = { table, prefix: Buffer.from(`due/{${lane.toString(16)}}`), limit: 1, level: { asOf: version } };
      const schedule = new Pages({ limit: 1 }, async (cursor) => {
        const answer = await this.core.pipelined(
          scope,
          { scanPage: { ...request, cursor } },
          { effect: "read", table },
        );
        const page = required(answer.scanPage, "page");
        return { items: page.rows, cursor: page.cursor };
      });
      if ((await schedule.toArray()).length > 0) return false;
    }
    return true;
  }

  /** Lists the dead letters. */
  dead(options?: CallOptions & PageOptions): Pages<Job<T>> {
    const scope = narrow(this.scope, options, [...CALL, ...PAGE]);
    return new Pages(options, async (cursor, left) => {
      const request = { queue: this.name, after: cursor?.toString(), limit: pageSize(left, PAGE_MAX) };
      const { jobs, next } = await this.core.unary(scope, QueueService.ListDead, request, { effect: "read" });
      return { items: jobs.map((job) => this.jobOf(job)), cursor: next === undefined ? undefined : Buffer.from(next) };
    });
  }

  /** @internal */
  private async add(scope: Scope, job: QueuePutRequestInit): Promise<boolean> {
    // The repeat of a put that is merely slow, such as the one that creates the queue, would report its job as known.
    const attemptMs = (scope.timeoutMs ?? TIMEOUT_MS) / 2;
    return (await this.core.unary(scope, QueueService.Put, job, { effect: "idempotent", attemptMs })).created;
  }

  /** @internal */
  private named(key: string): { queue: string; key: string } {
    return { queue: this.name, key: check.name("the key of a job", key) };
  }

  /** @internal */
  private receipt(job: Receipt): { queue: string; key: string; token: bigint } {
    check.entries("the job", job);
    return { ...this.named(job.key), token: check.version("the token of a job", job.token) };
  }

  /** @internal */
  private async step<Request>(
    scope: Scope,
    method: Method<Request, QueueJob>,
    request: NoInfer<Request>,
    effect: Effect = "idempotent",
  ): Promise<Job<T>> {
    return this.jobOf(await this.core.unary(scope, method, request, { effect }));
  }

  /** @internal */
  private jobOf(message: QueueJob): Job<T> {
    return new Job<T>(message);
  }
}

/** @internal */
export function listQueues(core: Core, scope: Scope, options: PageOptions | undefined): Pages<QueueInfo> {
  return new Pages(options, async (cursor, left) => {
    const request = { after: cursor?.toString(), limit: pageSize(left, PAGE_MAX) };
    const { queues, next } = await core.unary(scope, QueueService.List, request, {
      effect: "read",
      attemptMs: TIMEOUT_MS,
    });
    return { items: queues, cursor: next === undefined ? undefined : Buffer.from(next) };
  });
}

/** @internal */
export function nullIfUnknown(error: unknown): null {
  if (hasReason(error, "UNKNOWN_DOCUMENT")) return null;
  throw error;
}

/**
 * Repeats a call that waits at the node, until it has a result or `totalMs` has passed.
 * @internal
 */
export async function poll<R>(
  scope: Scope,
  totalMs: number | undefined,
  call: (waitMs: number, plan: { deadline: number; attemptMs: number; isPoll: boolean }) => Promise<R | undefined>,
): Promise<R | undefined> {
  const until = now() + check.number("waitMs", totalMs ?? 0, 0, Infinity);
  for (;;) {
    const start = now();
    const waitMs = Math.ceil(Math.max(Math.min(until - start, POLL_MS), 0));
    // A node waits for at most half of the time of an attempt.
    const result = await call(waitMs, {
      deadline: start + 2 * waitMs + (scope.timeoutMs ?? TIMEOUT_MS),
      attemptMs: 2 * waitMs + ATTEMPT_MS,
      isPoll: waitMs > 0,
    });
    if (result !== undefined || now() >= until) return result;
    await sleep(Math.min(start + RETRY_MS, until) - now(), scope.signal);
  }
}
