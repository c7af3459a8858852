// The rules of the cluster, as the nodes push them on the pipelined streams.

import { crc32 } from "node:zlib";

import type { RuleSet } from "../generated/messages.js";
import { wallClock } from "../time.js";

const ALL_USERS = 1000;

/** The calls that a rule names. */
interface Lists {
  table?: string | string[];
}

/** The fields of a rule's JSON that the client uses. */
interface Rule {
  on?: boolean;
  off_until_ms?: number;
  until_ms?: number;
  share_per_mille?: number;
  fallback?: boolean;
  observe?: boolean;
  quota_bytes?: number;
  used_bytes?: number;
  match?: Lists;
  except?: Lists;
  /** The state to which a switch returns at `until_ms`. */
  afterwards?: Pick<Rule, "on" | "off_until_ms" | "share_per_mille">;
}

export class KnownRules {
  /** Whether a rule may ask for older answers at once. */
  hasFallback = false;
  /** The request for the rules that the first readers of a switch wait for. */
  firstRequest: Promise<void> | undefined;
  private revision = -1;
  private rules = new Map<string, Rule>();

  /** Whether any node has sent its rules. */
  get areKnown(): boolean {
    return this.revision >= 0;
  }

  /** Ignores the rules of a node that lags behind another one. */
  learn({ revision, rules }: RuleSet): void {
    if (revision <= this.revision) return;
    this.revision = revision;
    this.rules = new Map(rules.map(({ name, definition }) => [name, parse(definition)]));
    this.hasFallback = [...this.rules.values()].some((rule) => rule.fallback === true && rule.on !== false);
  }

  /** The name of a quota that refuses further bytes in a table, if there is one. */
  exceededQuota(table: string): string | undefined {
    for (const [name, rule] of this.rules) {
      const isFull = (rule.used_bytes ?? 0) > (rule.quota_bytes ?? Infinity);
      if (!isFull || rule.observe === true || this.switch(name, undefined) !== true) continue;
      if (names(rule.match, table) && !names(rule.except, table)) return name;
    }
    return undefined;
  }

  /** Whether a rule is on for a user. `null` if there is no such rule, or if it has ended. */
  switch(name: string, user: string | undefined): boolean | null {
    const time = wallClock();
    const rule = stateAt(time, this.rules.get(name));
    if (rule === undefined) return null;
    if (rule.on === false || time < (rule.off_until_ms ?? 0)) return false;
    const share = rule.share_per_mille ?? ALL_USERS;
    return share >= ALL_USERS || (user !== undefined && (crc32(`${name}\0${user}`) >>> 8) % ALL_USERS < share);
  }
}

function names(lists: Lists | undefined, table: string): boolean {
  return [lists?.table ?? []]
    .flat()
    .some((pattern) => (pattern.endsWith("*") ? table.startsWith(pattern.slice(0, -1)) : table === pattern));
}

/** The cluster also ends a temporary state, but a little later, and not during an outage. */
function stateAt(time: number, rule: Rule | undefined): Rule | undefined {
  if (rule === undefined || time < (rule.until_ms ?? Infinity)) return rule;
  if (!rule.afterwards) return undefined;
  return {
    on: rule.on !== false && rule.afterwards.on !== false,
    off_until_ms: Math.max(rule.off_until_ms ?? 0, rule.afterwards.off_until_ms ?? 0),
    share_per_mille: rule.afterwards.share_per_mille,
  };
}

/** A definition that cannot be read counts as off, and leaves the other rules usable. */
function parse(definition: string): Rule {
  try {
    return { ...(JSON.parse(definition) as Rule) };
  } catch {
    return { on: false };
  }
}
