// Options that all calls share. A handle holds defaults, and each call can override them.

import * as check from "./check.js";
import type { ReadLevelInit } from "./generated/messages.js";
import { TIMER_MS_MAX } from "./time.js";

/** How important a call is. An overloaded cluster refuses `bulk` first and `critical` last. */
export type CallClass = "bulk" | "normal" | "critical";

/** Options of every call. */
export interface CallOptions {
  /** Time for the call with all its retries; for an iterator, for each page. The default is 5 seconds. */
  timeoutMs?: number | undefined;
  /** Ends the call with the signal's reason. An aborted write may still take effect. */
  signal?: AbortSignal | undefined;
  /** The default is `normal`, but `critical` for changes of orders and `bulk` for long scans. */
  class?: CallClass | undefined;
  /** The end user on whose behalf the call is made, for rules, switches and overload. */
  user?: string | undefined;
  /** The W3C trace context of the call. */
  traceparent?: string | undefined;
}

/** How fresh an answer must be. Without any of these options, a read is linearizable. */
export interface LevelOptions extends CallOptions {
  /** Accepts an answer of at most this age from any replica. `Infinity` accepts any age. */
  maxAgeMs?: number | undefined;
  /** Accepts any replica that has applied this version. */
  atLeastVersion?: bigint | undefined;
  /** Reads the state at this version. */
  asOf?: bigint | undefined;
  /** Fails with `SOURCE_BEHIND` unless the answer has a `sourceAgeMs` of at most this. The read does not wait. */
  maxSourceAgeMs?: number | undefined;
}

/** Options of reads of rows. */
export interface ReadOptions extends LevelOptions {
  /** Accepts an answer of this age if the cluster cannot answer within half of the time. `Infinity` accepts any age. */
  orOlderMs?: number | undefined;
}

/** @internal */
export const CALL = ["timeoutMs", "signal", "class", "user", "traceparent"];
/** @internal */
export const LEVEL = [...CALL, "maxAgeMs", "atLeastVersion", "asOf", "maxSourceAgeMs"];
/** @internal */
export const READ = [...LEVEL, "orOlderMs"];
/** @internal */
export const CLASSES: readonly CallClass[] = ["bulk", "normal", "critical"];
/** @internal */
export const TIMEOUT_MS = 5000;

/**
 * The checked options of a call.
 * @internal
 */
export interface Scope {
  readonly timeoutMs: number | undefined;
  readonly signal: AbortSignal | undefined;
  readonly class: CallClass | undefined;
  readonly user: string | undefined;
  readonly traceparent: string | undefined;
  /** `undefined`: linearizable. */
  readonly level: ReadLevelInit | undefined;
  readonly orOlderMs: number | undefined;
  readonly maxSourceAgeMs: number | undefined;
  /** Whether the read is one of `getOrLoad`, which accepts a near copy of a row with a time to live. */
  readonly readsEntry?: boolean;
}

/** @internal */
export const DEFAULT_SCOPE: Scope = {
  timeoutMs: undefined,
  signal: undefined,
  class: undefined,
  user: undefined,
  traceparent: undefined,
  level: undefined,
  orOlderMs: undefined,
  maxSourceAgeMs: undefined,
};

/**
 * Checks options, of which only those in `known` are allowed, and lays them over `outer`.
 * @internal
 */
export function narrow(outer: Scope, options: ReadOptions | undefined, known: readonly string[]): Scope {
  if (options === undefined) return outer;
  check.properties("the options", options, known);
  return {
    timeoutMs: check.optional(check.ms, "timeoutMs", options.timeoutMs, 1, TIMER_MS_MAX) ?? outer.timeoutMs,
    signal: check.optional(signalOf, "signal", options.signal) ?? outer.signal,
    class: options.class === undefined ? outer.class : check.choice("class", options.class, CLASSES),
    user: check.optional(check.name, "user", options.user) ?? outer.user,
    traceparent: check.optional(printable, "traceparent", options.traceparent) ?? outer.traceparent,
    level: levelOf(options) ?? outer.level,
    orOlderMs: check.optional(check.age, "orOlderMs", options.orOlderMs) ?? outer.orOlderMs,
    maxSourceAgeMs: check.optional(check.ms, "maxSourceAgeMs", options.maxSourceAgeMs, 0) ?? outer.maxSourceAgeMs,
  };
}

/** @internal */
export function levelOfAge(ms: number): ReadLevelInit {
  return ms === Infinity ? { any: true } : { maxAgeMs: ms };
}

/**
 * A text that can be sent as gRPC metadata.
 * @internal
 */
export function printable(what: string, value: unknown): string {
  const text = check.name(what, value);
  if (!/^[!-~]+$/.test(text)) throw new RangeError(`${what} must consist of ASCII characters without spaces`);
  return text;
}

function levelOf(options: LevelOptions): ReadLevelInit | undefined {
  check.exclusive(options, ["maxAgeMs", "atLeastVersion", "asOf"]);
  if (options.maxAgeMs !== undefined) return levelOfAge(check.age("maxAgeMs", options.maxAgeMs));
  if (options.atLeastVersion !== undefined) return { atLeast: check.version("atLeastVersion", options.atLeastVersion) };
  return options.asOf === undefined ? undefined : { asOf: check.version("asOf", options.asOf) };
}

function signalOf(what: string, value: unknown): AbortSignal {
  if (typeof (value as Partial<AbortSignal> | null)?.throwIfAborted === "function") return value as AbortSignal;
  throw new TypeError(`${what} must be an AbortSignal, not ${check.describe(value)}`);
}
