// Decides what follows a failed attempt, by the kinds of docs/reference/errors.md.
//
// Once an attempt of a write may have taken effect, only a success or a verdict on that write settles the call. Every
// other end is reported as RESULT_UNDETERMINED.

import { failure, type TrivetError } from "../errors.js";
import { Backoff, jitter } from "../time.js";
import { isUnready } from "../wire/status.js";

/** Timeout of the first two attempts. It doubles after each further timeout. */
export const ATTEMPT_MS = 1000;
/** Number of retries that a call may make without a pause. */
const HOPS_MAX = 3;
/** First and longest pause between attempts. They are short compared with an election. */
const PAUSE_MS = [20, 100] as const;
/** First and longest pause after a refusal because of overload or a rate limit. */
const REFUSED_PAUSE_MS = [200, 2000] as const;
/** Longest pause that a node can request, except for a rate limit. */
const ASKED_PAUSE_MS_MAX = 1000;
/** No attempt starts this shortly before the deadline. It would turn a definite failure into an undetermined one. */
const ATTEMPT_MS_MIN = 100;
/** Number of retries after UNKNOWN_TABLE. A node may not know a table that another one has just created. */
const UNKNOWN_TABLE_RETRIES = 3;
/** Each call earns this many retries, so that a failing cluster receives little more load than a healthy one. */
const RETRIES_PER_CALL = 0.1;
/** Maximum number of retries that a budget saves up. */
const RETRY_BURST = 300;
/** Reasons with which a shard answers the write itself. A repeat would get the first outcome instead. */
const VERDICTS = ["NOT_AN_INTEGER", "NOT_A_DOCUMENT", "REQUEST_MISMATCH", "HISTORY_TRIMMED"];
/** The same for orders, jobs, leases and tables. */
const SERVICE_VERDICTS = [...VERDICTS, "PRECONDITION_FAILED", "KEY_TAKEN", "UNKNOWN_DOCUMENT", "TABLE_EXISTS"];

/**
 * What a repeat of a call does.
 * - `read`: nothing that matters.
 * - `write`: it gets the first outcome, by its request id.
 * - `idempotent`: a service recognizes it.
 * - `once`: it may have a second effect, so the call ends when an attempt may have taken effect.
 */
export type Effect = "read" | "write" | "idempotent" | "once";

/** The time before its deadline in which a call with this timeout is no longer sent. */
export function marginOf(timeoutMs: number): number {
  return Math.min(ATTEMPT_MS_MIN, timeoutMs / 10);
}

/** Limits the retries of all calls of a client. */
export class Budget {
  private retries = RETRY_BURST;
  private updatedAt = 0;

  constructor(private readonly gainPerSecond = RETRY_BURST) {}

  earn(retries = RETRIES_PER_CALL): void {
    this.retries = Math.min(this.retries + retries, RETRY_BURST);
  }

  trySpend(time: number): boolean {
    this.earn(((time - this.updatedAt) / 1000) * this.gainPerSecond);
    this.updatedAt = time;
    if (this.retries < 1) return false;
    this.retries--;
    return true;
  }
}

/** The failed attempts of one call. */
export class Attempts {
  /** No attempt starts after this time. */
  readonly lastStart: number;
  readonly refusalPauses = new Backoff(...REFUSED_PAUSE_MS);
  private readonly pauses = new Backoff(...PAUSE_MS);
  private count = 0;
  private hops = 0;
  private timeouts = 0;
  private unknownTables = 0;
  private mayHaveEffect = false;
  /** The latest error that names a cause, which a mere timeout does not. */
  private cause: TrivetError | undefined;
  /** The latest answer of an unready node. It explains more than a later failure to connect. */
  private outage: TrivetError | undefined;

  constructor(
    private readonly effect: Effect,
    start: number,
    deadline: number,
  ) {
    this.lastStart = deadline - marginOf(deadline - start);
  }

  /** The timeout of the next attempt. */
  get attemptMs(): number {
    return ATTEMPT_MS * 2 ** Math.max(this.timeouts - 1, 0);
  }

  /** Returns the pause before the next attempt, or throws the error of the call. */
  judge(error: TrivetError, time: number): number {
    if (error.reason === "SOURCE_BEHIND") throw error;
    this.count++;
    const isTimeout = error.reason === "DEADLINE_EXCEEDED" || error.kind === "undetermined";
    if (!isTimeout) this.cause = error;
    if (isUnready(error)) this.outage = error;
    const isLagging =
      error.reason === "UNKNOWN_TABLE" && this.effect !== "once" && this.unknownTables++ < UNKNOWN_TABLE_RETRIES;
    if (["invalid", "not found", "internal"].includes(error.kind) && !isLagging) throw this.settle(error);
    if (error.kind === "undetermined") {
      if (this.effect === "once") throw error;
      this.mayHaveEffect = this.effect !== "read";
    }
    if (isTimeout) this.timeouts++;
    const pause = this.pauseAfter(error);
    if (time + pause >= this.lastStart) throw this.giveUp(error);
    return pause;
  }

  /** The error of a call whose last attempt has failed for good. */
  settle(error: TrivetError): TrivetError {
    if (!this.mayHaveEffect || (this.effect === "idempotent" ? SERVICE_VERDICTS : VERDICTS).includes(error.reason))
      return error;
    const undetermined = failure(
      "RESULT_UNDETERMINED",
      `an earlier attempt may have taken effect, and the retry failed: ${error.reason}: ${error.message}`,
    );
    undetermined.cause = error;
    return undetermined;
  }

  /** The error of a call whose deadline allows no further attempt. */
  giveUp(last: TrivetError): TrivetError {
    const isUnknown = this.mayHaveEffect || last.kind === "undetermined";
    const cause = this.outage && this.outage !== last ? this.outage : this.cause;
    const earlier =
      cause && cause !== last ? `; an earlier attempt failed with: ${cause.reason}: ${cause.message}` : "";
    const text = `${last.message}${earlier}${this.count > 1 ? ` (gave up after ${this.count} attempts)` : ""}`;
    if (isUnknown) return failure(this.effect === "read" ? "DEADLINE_EXCEEDED" : "RESULT_UNDETERMINED", text);
    return failure(last.reason, text, last.retryAfterMs, last.kind);
  }

  private pauseAfter({ reason, kind, retryAfterMs = 0 }: TrivetError): number {
    const asked = jitter(Math.min(retryAfterMs, ASKED_PAUSE_MS_MAX));
    if (reason === "RATE_LIMITED") return Math.max(this.refusalPauses.next(), retryAfterMs);
    if (reason === "OVERLOADED") return Math.max(this.refusalPauses.next(), asked);
    const concernsAllNodes =
      kind === "back off" || kind === "not found" || reason === "NO_QUORUM" || reason === "DISK_FULL";
    return !concernsAllNodes && this.hops++ < HOPS_MAX ? 0 : Math.max(this.pauses.next(), asked);
  }
}
