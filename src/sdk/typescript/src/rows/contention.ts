// The time of an optimistic update or transaction, which runs again after each conflict.

import { failure } from "../errors.js";
import { type Scope, TIMEOUT_MS } from "../options.js";
import { Backoff, now, sleep } from "../time.js";
import { deadlineOf } from "../transport/core.js";

/** First and longest pause before the next run. */
const PAUSE_MS = [1, 100] as const;
/** No run begins in this last part of the time. Its commit would probably end undetermined. */
const LAST_PART = 1 / 10;

export class Contention {
  private readonly deadline: number;
  private readonly pauses = new Backoff(...PAUSE_MS);
  private runs = 0;

  constructor(private readonly outer: Scope) {
    this.deadline = deadlineOf(outer);
  }

  /** The scope of the next call: linearizable, and with the time that is left. */
  scope(): Scope {
    const timeoutMs = this.deadline - now();
    if (timeoutMs <= 0)
      throw failure(
        "DEADLINE_EXCEEDED",
        "the function has used up the timeout, and nothing was written: raise timeoutMs",
      );
    return { ...this.outer, timeoutMs, level: undefined, orOlderMs: undefined, maxSourceAgeMs: undefined };
  }

  /** Waits before the next run, or throws if there is no time for one. */
  async pause(): Promise<void> {
    const pause = this.pauses.next();
    this.runs++;
    if (now() + pause + (this.outer.timeoutMs ?? TIMEOUT_MS) * LAST_PART >= this.deadline) {
      const advice = "retry it, or use increments and patches, which need no read";
      throw failure(
        "CONFLICT",
        `other clients changed the keys that were read, in each of ${this.runs} runs: ${advice}`,
      );
    }
    await sleep(pause, this.outer.signal);
  }
}
