// Repeats failed reads in the background, so that callers with a fallback need not wait for an outage to end.

import { TrivetError } from "../errors.js";
import { clearTimeout, now, onAbort, setTimeout } from "../time.js";
import type { Core } from "../transport/core.js";

/** While a table fails, one read in this time tries it again. */
export const TRY_EVERY_MS = 1000;
/** The reasons that show a failed shard. */
export const OUTAGE_REASONS = ["NO_QUORUM", "NOT_READY", "NOT_LEADER", "TOO_STALE"];
/** The reasons that show a failed shard after a wait. */
export const SLOW_REASONS = ["DEADLINE_EXCEEDED", "WRONG_EPOCH", "SHARD_NOT_HERE"];
/** Number of tables and levels that are probed at a time. For further ones, a caller tries once a second. */
const PROBES_MAX = 16;
/** A probe ends if no read has relied on it for this long. The next read then tries the cluster itself. */
const UNUSED_MS_MAX = 60_000;

/** Makes one attempt of a read. It must not keep the process alive. */
export type Probe = () => Promise<unknown>;

export class Probes {
  /** The read that each probe sends next, by table and level. */
  private readonly running = new Map<string, Probe>();
  private usedAt = 0;

  constructor(
    private readonly core: Core,
    private readonly onEnd: (need: string) => void,
  ) {}

  /** Whether a probe is waiting for this table and level, or for any node to answer. */
  isDown(need: string): boolean {
    if (this.running.size === 0 || this.core.closed.aborted) return false;
    if (!this.core.nodes.areSilent && !this.running.has(need)) return false;
    this.usedAt = now();
    return true;
  }

  /** Repeats a read until the cluster answers it. */
  begin(need: string, probe: Probe): void {
    if (this.running.has(need) || this.running.size >= PROBES_MAX) return;
    this.running.set(need, probe);
    this.usedAt = now();
    void this.repeat(need);
  }

  /** Lets a running probe continue with this read. The failed one may have been too slow for a healthy table. */
  offer(need: string, probe: Probe): void {
    if (this.running.has(need)) this.running.set(need, probe);
  }

  private async repeat(need: string): Promise<void> {
    while (!this.core.closed.aborted && (await this.fails(need)) && now() < this.usedAt + UNUSED_MS_MAX)
      await this.pause();

    this.running.delete(need);
    this.onEnd(need);
  }

  private async fails(need: string): Promise<boolean> {
    try {
      await this.running.get(need)?.();
      return false;
    } catch (error) {
      return error instanceof TrivetError && [...OUTAGE_REASONS, ...SLOW_REASONS].includes(error.reason);
    }
  }

  /** Ends early if the client is closed, and does not keep the process alive. */
  private async pause(): Promise<void> {
    const { promise, resolve }: PromiseWithResolvers<void> = Promise.withResolvers();
    const timer = setTimeout(resolve, TRY_EVERY_MS).unref();
    const remove = onAbort(this.core.closed, resolve);
    await promise;
    clearTimeout(timer);
    remove();
  }
}
