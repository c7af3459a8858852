// The read ladder: reads that prefer an older state or a default value to an error.
//
// A read tries its level for half of its time, then any replica with an older state, then the near cache. While a table
// fails at a level, or no node answers, reads go to the next step at once, and a probe waits for the end of the outage.

import { failure, isOutage, type TrivetError } from "../errors.js";
import {
  type Answer,
  type CallInit,
  decodeAnswer,
  type GetResponse,
  type Header,
  type ReadLevelInit,
} from "../generated/messages.js";
import { levelOfAge, type Scope } from "../options.js";
import { now } from "../time.js";
import { type Core, deadlineOf } from "../transport/core.js";
import { decode, EMPTY } from "../wire/codec.js";
import { OUTAGE_REASONS, type Probe, Probes, SLOW_REASONS, TRY_EVERY_MS } from "./probes.js";
import { bounded } from "./source-age.js";

/** The timeout of a read that waited for less than this says nothing about the table. */
const WAITED_MS_MIN = 100;
/** Maximum number of outages that are remembered. */
const OUTAGES_MAX = 4096;

/** A read that can be made at several levels. */
export interface Read {
  call(level: ReadLevelInit | undefined): CallInit;
  headers(answer: Answer): (Header | undefined)[];
  /** Whether the caller has a default value for an outage. */
  hasDefault?: boolean;
  /** Returns a copy from the near cache that is at most this old. */
  copy?(ageMs: number): GetResponse | undefined;
}

export class Ladder {
  /** When a read may try again, by table and level. */
  private readonly outages = new Map<string, number>();
  private readonly probes: Probes;

  constructor(private readonly core: Core) {
    this.probes = new Probes(core, (need) => this.outages.delete(need));
  }

  /** Whether a read of a table at this level would only wait for its timeout. */
  isDown(table: string, level: ReadLevelInit | undefined): boolean {
    return this.probes.isDown(needOf(table, level));
  }

  /** Notes that a write of a key has found an outage. A probe reads the key until the leader answers. */
  noteFailedWrite(scope: Scope, table: string, key: Buffer): void {
    this.probes.begin(needOf(table, undefined), () => this.core.probe(scope, { get: { table, key } }, { table }));
  }

  read(scope: Scope, table: string, read: Read): Promise<Answer> {
    const { level } = scope;
    // A read of a certain version never goes back in time.
    const olderMs = (level?.asOf ?? level?.atLeast) === undefined ? scope.orOlderMs : undefined;
    if (olderMs === undefined && read.hasDefault !== true) return this.send(scope, table, read, level, undefined);
    return this.climb(scope, table, read, olderMs);
  }

  private async send(
    scope: Scope,
    table: string,
    read: Read,
    level: ReadLevelInit | undefined,
    deadline: number | undefined,
  ): Promise<Answer> {
    const spread = isSpread(level);
    const call = read.call(bounded(scope, level));
    const answer = await this.core.pipelined(scope, call, { effect: "read", table, spread, deadline });
    for (const header of read.headers(answer)) this.core.observe(header, table);
    return answer;
  }

  private async climb(scope: Scope, table: string, read: Read, olderMs: number | undefined): Promise<Answer> {
    scope.signal?.throwIfAborted();
    const deadline = deadlineOf(scope);
    let last: TrivetError | undefined;
    const probeAt = (level: ReadLevelInit | undefined): Probe => {
      return () => this.core.probe(scope, read.call(level), { table, spread: isSpread(level) });
    };
    const mayTry = (level: ReadLevelInit | undefined): boolean => {
      const need = needOf(table, level);
      if (!this.probes.isDown(need)) return this.mayTry(need);
      this.probes.offer(need, probeAt(level));
      return false;
    };
    const step = async (level: ReadLevelInit | undefined, until: number): Promise<Answer | undefined> => {
      const [need, start] = [needOf(table, level), now()];
      try {
        const answer = await this.send(scope, table, read, level, until);
        this.outages.delete(need);
        return answer;
      } catch (error) {
        if (!isOutage(error) || error.reason === "SOURCE_BEHIND") throw error;
        const isSlow = SLOW_REASONS.includes(error.reason) && now() - start >= WAITED_MS_MIN;
        if (isSlow || OUTAGE_REASONS.includes(error.reason)) {
          this.postpone(need);
          // A version that the table lacks says nothing about other reads.
          if ((level?.asOf ?? level?.atLeast) === undefined) this.probes.begin(need, probeAt(level));
        }
        last = error;
        return undefined;
      }
    };

    if (mayTry(scope.level)) {
      // Only the node knows whether a rule with `fallback` concerns this call.
      const isRuled = olderMs !== undefined && this.core.rules.hasFallback;
      const level = isRuled ? { ...scope.level, orOlderMs: olderMs } : scope.level;
      const answer = await step(level, olderMs === undefined ? deadline : (now() + deadline) / 2);
      if (answer) return answer;
    }
    if (olderMs !== undefined) {
      const level = levelOfAge(olderMs);
      const isLastStep = read.hasDefault !== true && read.copy?.(olderMs) === undefined;
      let answer = mayTry(level) || isLastStep ? await step(level, deadline) : undefined;
      const copy = answer ? undefined : read.copy?.(olderMs);
      if (copy) answer = { ...decode(decodeAnswer, EMPTY), get: copy };
      if (answer) {
        const allowedUs = (scope.level?.maxAgeMs ?? -1) * 1000;
        for (const header of read.headers(answer)) if (header) header.degraded = (header.ageUs ?? Infinity) > allowedUs;
        return answer;
      }
    }
    throw last ?? failure("NO_QUORUM", `${table} has just failed to answer other reads: try again in a second`);
  }

  /** During an outage, this is true for one caller in each interval. */
  private mayTry(need: string): boolean {
    const next = this.outages.get(need);
    if (next !== undefined && now() < next) return false;
    if (next !== undefined) this.postpone(need);
    return true;
  }

  private postpone(need: string): void {
    if (this.outages.size >= OUTAGES_MAX) this.outages.clear();
    this.outages.set(need, now() + TRY_EVERY_MS);
  }
}

/** Whether any replica can answer at this level. */
function isSpread(level: ReadLevelInit | undefined): boolean {
  return (level?.maxAgeMs ?? level?.any) !== undefined;
}

/** Reads that need the leader can fail while others succeed. Reads with nearly the same age need the same. */
function needOf(table: string, level: ReadLevelInit | undefined): string {
  if (level?.maxAgeMs !== undefined) return `${table}\0${Math.ceil(Math.log2(level.maxAgeMs + 1))}`;
  return `${table}\0${level?.any ? "any" : "leader"}`;
}
