// Jobs, as producers describe them and as workers receive them.

import * as check from "../check.js";
import type { QueueJob, QueuePutRequestInit } from "../generated/messages.js";
import { Content, encodeValue, type Value } from "../rows/values.js";

const STATES = ["waiting", "leased", "dead", "done", "cancelled"] as const;
/** @internal */
export const PRIORITY_MAX = 9;
/** @internal */
export const TAKE_MAX = 64;
/** @internal */
export const JOB = ["delayMs", "attempts", "priority"];

/** The state of a job. `unknown` is a state of a later release. */
export type JobState = (typeof STATES)[number] | "unknown";

/** Options of a new job. */
export interface JobOptions {
  /** The job is due after this time. */
  delayMs?: number | undefined;
  /** After this many failed attempts, the job becomes a dead letter. The default is 16. */
  attempts?: number | undefined;
  /** From 0, the default, to 9. Workers get the due jobs with the highest priority first. */
  priority?: number | undefined;
}

/** A job of `Client.batch`. */
export interface NewJob extends JobOptions {
  queue: string;
  key: string;
  /** Encoded as a value of a row. */
  body: unknown;
}

/** A job of `Queue.putMany`. */
export interface JobToPut<T = unknown> extends JobOptions {
  /** The key, which is unique in its queue. */
  key: string;
  /** Encoded as a value of a row. */
  body: Value<T>;
}

/** Names one delivery of a job. */
export interface Receipt {
  readonly key: string;
  /** The fencing token. Each delivery of a job has a greater one. */
  readonly token: bigint;
}

/** A job of a queue. `text` and `json` decode its body. */
export class Job<T = unknown> extends Content<T> implements Receipt {
  /** The key, which is unique in its queue. */
  readonly key: string;
  /** Empty once the job is done or cancelled. */
  readonly body: Buffer;
  readonly state: JobState;
  /** When a waiting job is due, when a lease ends, or when any other job got its state. Milliseconds since 1970. */
  readonly dueMs: number;
  /** How often workers have taken the job. */
  readonly attempts: number;
  readonly attemptsMax: number;
  readonly priority: number;
  /** Why the latest failed attempt failed. */
  readonly error: string;
  /** The fencing token. Each delivery of a job has a greater one. */
  readonly token: bigint;

  /** @internal */
  constructor(job: QueueJob) {
    super();
    this.key = job.key;
    this.body = job.body;
    this.state = STATES[job.state - 1] ?? "unknown";
    this.dueMs = job.dueMs;
    this.attempts = job.attempts;
    this.attemptsMax = job.attemptsMax;
    this.priority = job.priority;
    this.error = job.error;
    this.token = job.token;
  }

  /** @internal */
  protected get content(): Buffer {
    return this.body;
  }
}

/** @internal */
export function jobMessage(queue: string, key: string, body: unknown, options: JobOptions = {}): QueuePutRequestInit {
  return {
    queue: check.name("the name of a queue", queue),
    key: check.name("the key of a job", key),
    body: encodeValue("the body", body),
    delayMs: check.optional(check.ms, "delayMs", options.delayMs, 0),
    attemptsMax: check.optional(check.count, "attempts", options.attempts),
    priority: check.optional(check.count, "priority", options.priority, 0, PRIORITY_MAX),
  };
}
