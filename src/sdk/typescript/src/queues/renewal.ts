// Renews the lease of a job or a lock while its holder works.

import { getEventListeners } from "node:events";

import * as check from "../check.js";
import { conflict, hasReason, isTemporary, LeaseLost } from "../errors.js";
import { clearTimeout, now, pause, setTimeout } from "../time.js";

const LEASE_MS = 30_000;
const LEASE_MS_MIN = 100;
const LEASE_MS_MAX = 86_400_000;
/** A lease is renewed this many times within its length, so that some renewals may fail. */
const RENEWALS = 4;
/** The holder stops this part of the lease before its end, to allow for the rates of clocks and for its own stop. */
export const MARGIN = 1 / 10;
/** Longest pause after a call that has failed because of an outage. */
export const RETRY_MS = 250;

/** Checks the length of a lease. */
export function leaseMsOf(leaseMs: unknown, what = "leaseMs"): number {
  return check.ms(what, leaseMs ?? LEASE_MS, LEASE_MS_MIN, LEASE_MS_MAX);
}

/** Whether a worker should repeat a call. A rule may refuse it only for a time. */
export function mayPass(error: unknown): boolean {
  return isTemporary(error) || hasReason(error, "REFUSED_BY_RULE") || hasReason(error, "INTERNAL");
}

export class Renewal {
  /** Whether the holder has learned of the loss, through a listener or by reading `aborted`. */
  isLossNoticed = false;
  private readonly losing = new AbortController();
  private readonly stopping = new AbortController();
  private expiry: NodeJS.Timeout | undefined;

  /** `since` is the time on the monotonic clock from which the lease lasts. */
  constructor(
    private readonly leaseMs: number,
    since: number,
    renew: (signal: AbortSignal) => Promise<unknown>,
  ) {
    this.extend(since);
    void this.keep(renew);
  }

  /** Is aborted when the holder must stop its work. */
  get lost(): AbortSignal {
    return this.losing.signal;
  }

  stop(): void {
    clearTimeout(this.expiry);
    this.stopping.abort();
  }

  private extend(since: number): void {
    clearTimeout(this.expiry);
    const expire = (): void => {
      this.lose("the lease was not renewed in time: stop its work");
    };
    this.expiry = setTimeout(expire, Math.max(since + this.leaseMs * (1 - MARGIN) - now(), 0));
  }

  private lose(why: string): void {
    this.stop();
    this.isLossNoticed = getEventListeners(this.lost, "abort").length > 0;
    this.losing.abort(conflict(why, LeaseLost));
    Object.defineProperty(this.lost, "aborted", { configurable: true, get: () => (this.isLossNoticed = true) });
  }

  private async keep(renew: (signal: AbortSignal) => Promise<unknown>): Promise<void> {
    const { signal } = this.stopping;
    const isStopped = (): boolean => signal.aborted;
    for (let ms = this.leaseMs / RENEWALS; !isStopped();) {
      await pause(ms, signal);
      // The lease lasts from the commit of a renewal, so also from the time at which the renewal was sent.
      const sentAt = now();
      try {
        await renew(signal);
        if (!isStopped()) this.extend(sentAt);
        ms = this.leaseMs / RENEWALS;
      } catch (error) {
        if (!isStopped() && !mayPass(error)) this.lose(`the lease cannot be renewed: ${(error as Error).message}`);
        ms = Math.min(ms, RETRY_MS);
      }
    }
  }
}
