// The read ladder: reads that prefer an older state or a default value to an error.
//
// A read tries its level for half of its time, then any replica with an older state, then the near cache. While a table
// fails at a level, only one read per second waits for it, and the others go to the next step at once.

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
import { bounded, checkBound } from "./source-age.js";

/** While a table fails, one read in this time tries it again. */
const TRY_EVERY_MS = 1000;
/** The timeout of a read that waited for less than this says nothing about the table. */
const WAITED_MS_MIN = 100;
/** Maximum number of outages that are remembered. */
const OUTAGES_MAX = 4096;
const OUTAGE_REASONS = ["NO_QUORUM", "NOT_READY", "NOT_LEADER", "TOO_STALE"];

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

  constructor(private readonly core: Core) {}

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
    const spread = (level?.maxAgeMs ?? level?.any) !== undefined;
    const call = read.call(bounded(scope, level));
    const answer = await this.core.pipelined(scope, call, { effect: "read", table, spread, deadline });
    for (const header of read.headers(answer)) {
      this.core.observe(header, table);
      checkBound(scope, header);
    }
    return answer;
  }

  private async climb(scope: Scope, table: string, read: Read, olderMs: number | undefined): Promise<Answer> {
    const deadline = deadlineOf(scope);
    let last: TrivetError | undefined;
    const step = async (level: ReadLevelInit | undefined, until: number): Promise<Answer | undefined> => {
      const [need, start] = [needOf(table, level), now()];
      try {
        const answer = await this.send(scope, table, read, level, until);
        this.outages.delete(need);
        return answer;
      } catch (error) {
        if (!isOutage(error) || error.reason === "SOURCE_BEHIND") throw error;
        const isSlow = error.reason === "DEADLINE_EXCEEDED" && now() - start >= WAITED_MS_MIN;
        if (isSlow || OUTAGE_REASONS.includes(error.reason)) this.postpone(need);
        last = error;
        return undefined;
      }
    };

    if (this.mayTry(needOf(table, scope.level))) {
      // Only the node knows whether a rule with `fallback` concerns this call.
      const isRuled = olderMs !== undefined && this.core.rules.hasFallback;
      const level = isRuled ? { ...scope.level, orOlderMs: olderMs } : scope.level;
      const answer = await step(level, olderMs === undefined ? deadline : (now() + deadline) / 2);
      if (answer) return answer;
    }
    if (olderMs !== undefined) {
      const level = levelOfAge(olderMs);
      const isLastStep = read.hasDefault !== true && read.copy?.(olderMs) === undefined;
      let answer = this.mayTry(needOf(table, level)) || isLastStep ? await step(level, deadline) : undefined;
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

/** Reads that need the leader can fail while others succeed. Reads with nearly the same age need the same. */
function needOf(table: string, level: ReadLevelInit | undefined): string {
  if (level?.maxAgeMs !== undefined) return `${table}\0${Math.ceil(Math.log2(level.maxAgeMs + 1))}`;
  return `${table}\0${level?.any ? "any" : "leader"}`;
}
