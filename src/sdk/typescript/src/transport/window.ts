// Limits the calls of one unary method that are in progress. The others wait here, where they cost the nodes nothing.
//
// Each method has its own window, so a burst of new jobs delays neither the renewal of a lease nor a rate limit.

import type { CallClass } from "../options.js";
import { clearTimeout, now, onAbort, setTimeout, TIMER_MS_MAX } from "../time.js";

/** Maximum number of attempts in progress. */
const WINDOW = 64;
/** Maximum number of calls that wait. */
export const WAITING_MAX = 65_536;
/** A waiting call gives up when this part of its time is left. If it were sent later, it could end undetermined. */
const LAST_PART = 1 / 4;
const LAST_PART_MS_MAX = 1000;

/** Waiting calls, oldest first. */
class Line {
  readonly waiters = new Set<() => void>();
  /** A new iterator would have to skip all deleted entries. */
  private readonly order = this.waiters.values();

  /** The line must not be empty. */
  wakeFirst(): void {
    this.order.next().value?.();
  }
}

export class Window {
  private inProgress = 0;
  private waiting = 0;
  /** The most important first. A retry may settle a write whose outcome is open. */
  private readonly lines = { retry: new Line(), critical: new Line(), normal: new Line(), bulk: new Line() };

  get isOverfull(): boolean {
    return this.waiting >= WAITING_MAX;
  }

  /** Takes a place if one is free. The caller must `leave` it. */
  tryEnter(): boolean {
    if (this.inProgress >= WINDOW) return false;
    this.inProgress++;
    return true;
  }

  /** Waits for a place. Returns false, without a place, at the signal or shortly before the deadline. */
  enter(line: CallClass | "retry", deadline: number, signal: AbortSignal | undefined): Promise<boolean> {
    if (signal?.aborted) return Promise.resolve(false);
    const { waiters } = this.lines[line];
    const lastStart = deadline - Math.min((deadline - now()) * LAST_PART, LAST_PART_MS_MAX);

    return new Promise((resolve) => {
      const end = (hasPlace: boolean): void => {
        waiters.delete(wake);
        this.waiting--;
        clearTimeout(timer);
        removeListener();
        resolve(hasPlace);
      };
      const wake = (): void => end(now() < lastStart && this.tryEnter());
      const timer = setTimeout(end, Math.min(Math.max(lastStart - now(), 0), TIMER_MS_MAX), false);
      const removeListener = onAbort(signal, () => end(false));
      waiters.add(wake);
      this.waiting++;
    });
  }

  leave(): void {
    this.inProgress--;
    if (this.waiting === 0) return;
    for (const line of Object.values(this.lines))
      while (line.waiters.size > 0 && this.inProgress < WINDOW) line.wakeFirst();
  }
}
