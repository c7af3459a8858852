// The loop of a worker: receives jobs, renews their leases while a handler runs, and reports the results.
//
// Jobs arrive on a stream, one for each free place of the worker.

import { inspect } from "node:util";

import * as check from "../check.js";
import { failure, hasReason, isTemporary } from "../errors.js";
import { type QueueReceiveResponse, QueueService } from "../generated/messages.js";
import type { CallOptions, Scope } from "../options.js";
import {
  Backoff,
  clearInterval,
  clearTimeout,
  ignore,
  linked,
  Notifier,
  now,
  onAbort,
  pause,
  setInterval,
  setTimeout,
  wallClock,
} from "../time.js";
import type { Core } from "../transport/core.js";
import { CHECK_EVERY_MS } from "../transport/doubts.js";
import type { Link } from "../transport/link.js";
import { responsesOf } from "../transport/stream.js";
import { Job } from "./job.js";
import type { Queue } from "./queue.js";
import { leaseMsOf, MARGIN, mayPass, Renewal, RETRY_MS } from "./renewal.js";

const CONCURRENCY = 16;
const CONCURRENCY_MAX = 4096;
/** A node sends a response every few seconds. After this long without one, the worker tries another node. */
const SILENCE_MS = 30_000;
/** Interval at which a worker looks whether its stream has been without jobs for long. */
const LOOK_EVERY_MS = 1000;
/** When the client leaves a node, the worker waits this long for jobs that are on their way. */
const LEAVE_MS_MAX = 5000;
/** First and longest pause after a failure to get jobs. */
const PAUSE_MS = [20, 1000] as const;
/** With `untilEmpty`: the interval at which an idle worker counts the jobs. */
const COUNT_EVERY_MS = 100;
/** How long a worker repeats the report of a result during an outage. */
const REPORT_MS = 86_400_000;
/** Number of failed reports of a result after which a stopping worker gives up. */
const REPORTS_WHILE_STOPPING_MAX = 4;
/** Maximum length of the error that is stored with a job. */
const ERROR_LENGTH_MAX = 1000;

/** Does the work of a job. `signal` fires if the worker loses the job, which another worker may then get. */
export type Handler<T = unknown> = (job: Job<T>, signal: AbortSignal) => unknown;

/** Options of `Queue.work`. */
export interface WorkOptions extends CallOptions {
  /** Stops the worker: it takes no further jobs, finishes those that it has, and resolves. */
  signal?: AbortSignal | undefined;
  /** How many jobs the worker handles at the same time. The default is 16. */
  concurrency?: number | undefined;
  /** If the worker's process ends, other workers get its jobs after at most this time. The default is 30 seconds. */
  leaseMs?: number | undefined;
  /** The pause after a failed attempt. By default, it doubles with each attempt, from a second to an hour. */
  retryAfterMs?: number | undefined;
  /** Stops the worker when the queue has no ready, leased or delayed job. */
  untilEmpty?: boolean | undefined;
}

/** @internal */
export const WORK = ["concurrency", "leaseMs", "retryAfterMs", "untilEmpty"];

/** @internal */
export class Worker<T> {
  private readonly concurrency: number;
  private readonly leaseMs: number;
  private readonly retryAfterMs: number | undefined;
  private readonly untilEmpty: boolean;
  private readonly running = new Set<Promise<void>>();
  private readonly finished = new Notifier();
  private readonly pauses = new Backoff(...PAUSE_MS);
  /** Grants the open stream a further job. */
  private grant = ignore;
  /** The reason of the latest warning. An outage is reported once. */
  private warned: string | undefined;
  private link: Link | undefined;

  constructor(
    private readonly core: Core,
    private readonly queue: Queue<T>,
    private readonly scope: Scope,
    private readonly handler: Handler<T>,
    options: WorkOptions,
  ) {
    check.callable("the handler", handler);
    this.concurrency = check.count("concurrency", options.concurrency ?? CONCURRENCY, 1, CONCURRENCY_MAX);
    this.leaseMs = leaseMsOf(options.leaseMs);
    this.retryAfterMs = check.optional(check.ms, "retryAfterMs", options.retryAfterMs, 0);
    this.untilEmpty = check.flag("untilEmpty", options.untilEmpty ?? false);
  }

  async run(): Promise<void> {
    const { controller, detach } = linked(this.scope.signal, this.core.closed);
    const stop = controller.signal;
    if (this.untilEmpty) void this.stopWhenEmpty(controller);
    try {
      while (!stop.aborted) {
        try {
          if (this.running.size >= this.concurrency) await this.finished.wait(Infinity, stop);
          else await this.receive(stop);
        } catch (error) {
          if (error === stop.reason || this.core.closed.aborted) break;
          if (!mayPass(error) && !hasReason(error, "UNKNOWN_TABLE")) throw error;
          this.warnOnce(error);
          await pause(this.pauses.next(), stop);
        }
      }
    } finally {
      controller.abort();
      detach();
      await Promise.all(this.running);
    }
  }

  private async stopWhenEmpty(controller: AbortController): Promise<void> {
    const { signal } = controller;
    while (!signal.aborted) {
      await pause(COUNT_EVERY_MS, signal);
      if (this.running.size > 0) continue;
      if (await this.queue.isEmpty({ signal }).catch((error: unknown) => hasReason(error, "UNKNOWN_TABLE")))
        controller.abort();
    }
  }

  /** Starts the jobs of one stream, until the worker stops or the stream fails. */
  private async receive(stop: AbortSignal): Promise<void> {
    const link = (this.link = await this.core.link({ ...this.scope, signal: stop }, {}, this.link));
    const stream = link.duplex(QueueService.Receive, this.core.headers(this.scope));
    stream.write({ queue: this.queue.name, leaseMs: this.leaseMs, credit: this.concurrency - this.running.size });
    this.grant = () => stream.write({ credit: 1 });
    // Jobs that are on their way still arrive after the end of the requests.
    const end = (): void => {
      this.grant = ignore;
      stream.end();
    };
    const removeListener = onAbort(stop, end);

    // A cut-off node reports no error, and may be slow to end the stream.
    let canceller: NodeJS.Timeout | undefined;
    let deliveredAt = now();
    const checker = setInterval(() => {
      if (now() - deliveredAt >= CHECK_EVERY_MS) link.check();
    }, LOOK_EVERY_MS).unref();
    const forget = link.onLeave(() => {
      end();
      canceller ??= setTimeout(() => {
        stream.cancel();
      }, LEAVE_MS_MAX).unref();
    });

    try {
      for await (const { jobs, queueMissing } of responsesOf<QueueReceiveResponse>(
        stream,
        link,
        SILENCE_MS,
        this.core.closed,
      )) {
        if (queueMissing) this.warnOnce(failure("UNKNOWN_TABLE", "it does not exist; the first job creates it"));
        else this.start(jobs.map((job) => new Job<T>(job)));
        if (jobs.length > 0) deliveredAt = now();
      }
      if (!stream.writableEnded) throw failure("NOT_READY", `${link.endpoint.address} has ended the stream`);
    } catch (error) {
      if (isTemporary(error)) {
        if (canceller) return;
        link.note(error);
      }
      throw error;
    } finally {
      this.grant = ignore;
      clearInterval(checker);
      clearTimeout(canceller);
      forget();
      removeListener();
    }
  }

  private start(jobs: Job<T>[]): void {
    this.warned = undefined;
    this.pauses.reset();
    for (const job of jobs) {
      const handled: Promise<void> = this.handle(job).finally(() => {
        this.running.delete(handled);
        this.grant();
        this.finished.notify();
      });
      this.running.add(handled);
    }
  }

  private async handle(job: Job<T>): Promise<void> {
    const { leaseMs } = this;
    const since = now();
    // The job was delayed on its way, or the clocks differ. Only a renewal shows that its lease still lasts.
    if (job.dueMs - wallClock() < leaseMs * (1 - MARGIN)) {
      try {
        await this.queue.renew(job, { leaseMs });
      } catch (error) {
        this.warn(`does not start the job ${job.key}, whose lease may have ended`, error);
        return;
      }
    }

    const renewal = new Renewal(leaseMs, since, (signal) => this.queue.renew(job, { leaseMs, signal }));
    const [result] = await Promise.allSettled([
      (async () => {
        await this.handler(job, renewal.lost);
      })(),
    ]);
    renewal.stop();

    // A handler that has learned of the loss may have returned before the end of its work.
    if (result.status === "fulfilled" && renewal.isLossNoticed) {
      this.warn(`cannot report the result of the job ${job.key}, which may run again`, renewal.lost.reason);
      return;
    }

    // Any other late result still counts, unless another worker has taken the job.
    await this.report(job, () =>
      result.status === "fulfilled"
        ? this.queue.ack(job)
        : this.queue.fail(job, textOf(result.reason), { retryAfterMs: this.retryAfterMs }),
    );
  }

  private async report(job: Job<T>, send: () => Promise<unknown>): Promise<void> {
    const until = now() + REPORT_MS;
    for (let left = REPORTS_WHILE_STOPPING_MAX; ;) {
      try {
        await send();
        return;
      } catch (error) {
        if (this.scope.signal?.aborted) left--;
        if (!mayPass(error) || left === 0 || now() >= until || this.core.closed.aborted) {
          this.warn(`cannot report the result of the job ${job.key}, which may run again`, error);
          return;
        }
      }
      await pause(RETRY_MS, this.core.closed);
    }
  }

  private warnOnce(error: unknown): void {
    const reason = hasReason(error, "UNKNOWN_TABLE") ? "missing" : "outage";
    if (this.warned !== reason) this.warn("waits for the queue", error);
    this.warned = reason;
  }

  private warn(what: string, cause: unknown): void {
    this.core.warn(new Error(`a worker of ${this.queue.name} ${what}: ${textOf(cause)}`, { cause }));
  }
}

function textOf(error: unknown): string {
  const text =
    error instanceof Error ? error.message || error.name : typeof error === "string" ? error : inspect(error);
  return text.slice(0, ERROR_LENGTH_MAX).toWellFormed();
}
