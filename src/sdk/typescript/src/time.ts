// Clocks, pauses, and waits that a signal or a timeout can end.
//
// The tests of an application may replace the global clocks and timers. The cluster keeps the real time, so the library
// uses the real ones.

import { performance } from "node:perf_hooks";
import timers from "node:timers";

export const { clearInterval, clearTimeout, setImmediate, setInterval, setTimeout } = timers;

/** Milliseconds since 1970. Only the system's clock follows a suspension of the machine, so it is preferred. */
export const wallClock: () => number = String(Date.now).includes("now() { [native code] }")
  ? Date.now
  : () => Math.floor(performance.timeOrigin + now());

/** Node.js runs a timer with a longer delay at once. */
export const TIMER_MS_MAX = 2 ** 31 - 1;

/** Milliseconds on the monotonic clock. */
export function now(): number {
  return performance.now();
}

/** A random time between half of `span` and all of it, so that waiting callers do not all retry together. */
export function jitter(span: number): number {
  return span * (0.5 + Math.random() / 2);
}

/** Pauses with jitter that double up to a limit. */
export class Backoff {
  private step: number;

  constructor(
    private readonly first: number,
    private readonly longest: number,
  ) {
    this.step = first;
  }

  next(): number {
    const pause = jitter(this.step);
    this.step = Math.min(this.step * 2, this.longest);
    return pause;
  }

  reset(): void {
    this.step = this.first;
  }
}

const listenersOf = new WeakMap<AbortSignal, Set<() => void>>();

/**
 * Calls `listener` when the signal is aborted, and returns a function that removes it. All calls share one listener of
 * the signal, because Node.js warns about more than ten.
 */
export function onAbort(signal: AbortSignal | undefined, listener: () => void): () => void {
  if (signal?.aborted) listener();
  if (signal === undefined || signal.aborted) return ignore;
  const listeners = listenersOf.get(signal) ?? new Set();
  if (!listenersOf.has(signal)) {
    listenersOf.set(signal, listeners);
    signal.addEventListener(
      "abort",
      () => {
        for (const each of listeners) each();
      },
      { once: true },
    );
  }
  listeners.add(listener);
  return () => listeners.delete(listener);
}

/** A controller that is aborted with any of the signals, until `detach` is called. */
export function linked(...signals: (AbortSignal | undefined)[]): { controller: AbortController; detach: () => void } {
  const controller = new AbortController();
  const removers = signals.map((signal) =>
    onAbort(signal, () => {
      controller.abort(signal?.reason);
    }),
  );
  return {
    controller,
    detach: () => {
      for (const remove of removers) remove();
    },
  };
}

/** Waits for `work`, but rejects as soon as the signal is aborted. */
export function abortable<T>(work: Promise<T>, signal: AbortSignal | undefined): Promise<T> {
  if (signal === undefined) return work;
  return new Promise((resolve, reject) => {
    const remove = onAbort(signal, () => {
      reject(signal.reason as Error);
    });
    work.then(resolve, reject).finally(remove);
  });
}

/** Waits for `work` for at most `ms`, and returns `undefined` after that. The process stays alive meanwhile. */
export async function within<T>(
  ms: number,
  work: Promise<T> | undefined,
  signal?: AbortSignal,
): Promise<T | undefined> {
  const { promise: timeout, resolve } = Promise.withResolvers<undefined>();
  const timer = setTimeout(resolve, Math.min(Math.max(ms, 0), TIMER_MS_MAX), undefined);
  try {
    return await abortable(work ? Promise.race([work, timeout]) : timeout, signal);
  } finally {
    clearTimeout(timer);
  }
}

/** Pauses. Rejects as soon as the signal is aborted. */
export function sleep(ms: number, signal?: AbortSignal): Promise<undefined> {
  return within<undefined>(ms, undefined, signal);
}

/** Pauses. Ends early if the signal is aborted. */
export function pause(ms: number, signal: AbortSignal): Promise<void> {
  return sleep(ms, signal).catch(ignore);
}

/** Wakes all tasks that wait for the next occurrence of an event. */
export class Notifier {
  private readonly waiting = new Set<() => void>();

  /** Waits for `notify`, at most `ms`. */
  async wait(ms: number, signal?: AbortSignal): Promise<void> {
    const { promise: notified, resolve: wake }: PromiseWithResolvers<void> = Promise.withResolvers();
    this.waiting.add(wake);
    try {
      await within(ms, notified, signal);
    } finally {
      this.waiting.delete(wake);
    }
  }

  notify(): void {
    for (const wake of this.waiting) wake();
  }
}

/** Does nothing. */
export function ignore(): void {
  return undefined;
}
