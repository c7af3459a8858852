// Cache-aside, as docs/build/caching.md describes it.
//
// A client claims a key with a conditional write before it runs the loader, and stores the result only if the claim is
// unchanged. So one client loads for all, and a slow loader cannot undo a `delete`.

import * as check from "../check.js";
import { failure, hasReason, isOutage, TrivetError } from "../errors.js";
import { RuleService, type Versioned, type WriteResponse } from "../generated/messages.js";
import { type LevelOptions, type Scope } from "../options.js";
import { placeOf, type Store } from "../rows/store.js";
import { Content, encodeValue, type Exact, type Value } from "../rows/values.js";
import { abortable, Backoff, now, sleep, TIMER_MS_MAX, wallClock, within } from "../time.js";
import { EMPTY } from "../wire/codec.js";
import { decodeEntry, encodeEntry, type Entry, isUsable, NO_ENTRY } from "./entry.js";
import type { Outcome } from "./flights.js";

const ABSENT_TTL_MS_MAX = 30_000;
const LOAD_TIMEOUT_MS = 10_000;
const SPREAD = 0.1;
/** Longest time to live, so that all sums of times stay exact. */
const TTL_MS_MAX = 2 ** 50;
/** First and longest pause while another client loads. */
const WAIT_MS = [10, 200] as const;
/** After this many refused claims, the loader runs without one. */
const CLAIMS_MAX = 8;
/** A caller takes the result of the second load that it has waited for, since that began after the call. */
const FLIGHTS_MAX = 2;
const TOO_LARGE = ["VALUE_TOO_LARGE", "BATCH_TOO_LARGE"];
/** The reasons with which a write shows that the leader of its key does not answer. */
const UNANSWERED = ["NO_QUORUM", "NOT_READY", "DEADLINE_EXCEEDED", "RESULT_UNDETERMINED"];

/** Fetches a value from its origin. `null` or `undefined` means that there is none. The signal fires at the timeout. */
export type Loader<T> = (signal: AbortSignal) => Value<T> | null | undefined | PromiseLike<Value<T> | null | undefined>;

/** Options of `getOrLoad`. */
export interface LoadOptions extends Omit<LevelOptions, "asOf"> {
  /** How long a loaded value is fresh. */
  ttlMs: number;
  /** How long the absence of a value is remembered. The default is `ttlMs`, but at most 30 seconds. */
  absentTtlMs?: number | undefined;
  /** How long after its end a value is still returned if the loader fails. The default is `ttlMs`. */
  staleIfErrorMs?: number | undefined;
  /** After this time, the loader has failed. The default is 10 seconds. */
  loadTimeoutMs?: number | undefined;
  /** Each value ends early by a random part of its time, up to this one. The default is 0.1. */
  spread?: number | undefined;
}

/** @internal */
export const LOAD = ["ttlMs", "absentTtlMs", "staleIfErrorMs", "loadTimeoutMs", "spread"];

class Bytes<T> extends Content<T> {
  constructor(protected readonly content: Buffer) {
    super();
  }
}

const contents = new WeakMap<object, object>();

/** Each result, and each clone of one, has documents of its own. */
function contentOf<T>(loaded: Loaded<T>, value: Buffer): Bytes<T> {
  if (!contents.has(loaded)) contents.set(loaded, new Bytes(value));
  return contents.get(loaded) as Bytes<T>;
}

/** The result of `getOrLoad`. `value`, `text` and `json` are `null` if the loader found nothing. */
export class Loaded<T = unknown> {
  /** The bytes of the value. */
  readonly value: Buffer | null;
  /** Where the value came from. `stale` is an old value after a failure of the loader. */
  readonly source: "cache" | "loader" | "stale";
  /** The value as JSON with exact fractions, like `exactJson` of a row. */
  declare readonly exactJson?: Exact<T> | null;

  // A getter cannot be declared optional.
  static {
    Object.defineProperty(this.prototype, "exactJson", {
      configurable: true,
      get(this: Loaded) {
        return this.value && contentOf(this, this.value).exactJson;
      },
    });
  }

  /** @internal */
  constructor(entry: Entry, source: Loaded["source"]) {
    this.value = entry.kind === "value" ? Buffer.from(entry.value) : null;
    this.source = source;
  }

  /** The value as text. */
  get text(): string | null {
    return this.value && contentOf(this, this.value).text;
  }

  /** The value as JSON, like `json` of a row. */
  get json(): T | null {
    return this.value && contentOf(this, this.value).json;
  }
}

/** What a read has found. `undefined` in its place means that the cluster did not answer. */
interface Found {
  readonly entry: Entry;
  readonly version: bigint | undefined;
}

/** @internal */
export class Load {
  private readonly ttlMs: number;
  private readonly absentTtlMs: number;
  private readonly staleMs: number;
  private readonly timeoutMs: number;
  private readonly spread: number;
  /** The scope of the shared load. It outlives a caller that aborts, and its reads are linearizable. */
  private readonly shared: Scope;

  constructor(
    private readonly store: Store,
    private readonly scope: Scope,
    private readonly table: string,
    private readonly key: Buffer,
    private readonly loader: Loader<unknown>,
    options: LoadOptions,
  ) {
    check.callable("the loader", loader);
    this.ttlMs = check.ms("ttlMs", options.ttlMs, 1, TTL_MS_MAX);
    this.absentTtlMs = check.ms(
      "absentTtlMs",
      options.absentTtlMs ?? Math.min(this.ttlMs, ABSENT_TTL_MS_MAX),
      0,
      TTL_MS_MAX,
    );
    this.staleMs = check.ms("staleIfErrorMs", options.staleIfErrorMs ?? this.ttlMs, 0, TTL_MS_MAX);
    this.timeoutMs = check.ms("loadTimeoutMs", options.loadTimeoutMs ?? LOAD_TIMEOUT_MS, 1, TIMER_MS_MAX);
    this.spread = check.number("spread", options.spread ?? SPREAD, 0, 1);
    this.shared = { ...scope, signal: undefined, level: undefined, orOlderMs: undefined, maxSourceAgeMs: undefined };
  }

  async run<T>(): Promise<Loaded<T>> {
    const place = placeOf(this.table, this.key);
    for (let flights = 1; ; flights++) {
      const found = await this.read({ ...this.scope, readsEntry: true });
      if (found && isUsable(found.entry)) return new Loaded<T>(found.entry, "cache");

      const enclosing = this.store.nesting.enclosing();
      if (enclosing.includes(place)) {
        const key = JSON.stringify(this.key.toString());
        throw failure("INVALID_REQUEST", `the loader of the key ${key} asks for its own key: read the origin there`);
      }

      const joined = this.store.flights.find(place);
      const outcome = await abortable(
        joined ?? this.store.flights.start(place, (close) => this.fly(found, [...enclosing, place], close)),
        this.scope.signal,
      );
      if (joined && !outcome.isShareable && flights < FLIGHTS_MAX) continue;
      if ("error" in outcome) throw outcome.error;
      return new Loaded<T>(outcome.entry, outcome.source);
    }
  }

  private async fly(first: Found | undefined, places: readonly string[], close: () => void): Promise<Outcome> {
    const [start, pauses] = [now(), new Backoff(...WAIT_MS)];
    let [found, old] = [first, first?.entry ?? NO_ENTRY];
    let claim: bigint | undefined;
    for (let claims = 0; found;) {
      old = found.entry;
      if (isUsable(old)) return { entry: old, source: "cache", isShareable: false };
      if (claims === CLAIMS_MAX || this.isDown()) break;
      if (old.loadingUntil > wallClock() && now() - start < this.timeoutMs) {
        await sleep(pauses.next());
        found = await this.read(this.shared);
        continue;
      }
      claims++;
      const ttlMs = Math.max(this.staleLeft(old), 0) + 2 * this.timeoutMs;
      const claimed = { ...old, loadingUntil: wallClock() + this.timeoutMs };
      const response = await this.replace(found.version, claimed, ttlMs).catch(async (error: unknown) => {
        if (await this.isOverQuota(error)) return undefined;
        throw error;
      });
      claim = response?.applied ? response.version : undefined;
      found = response && !response.applied ? this.decode(response.observed?.current) : undefined;
    }

    let entry: Entry;
    try {
      entry = await this.callLoader(places).finally(close);
    } catch (error) {
      const isInvalidated = (await this.release(claim, old))?.applied === false;
      return isUsable(old, this.staleMs) && !isInvalidated
        ? { entry: old, source: "stale", isShareable: true }
        : { error, isShareable: true };
    }
    try {
      const response = claim === undefined ? undefined : await this.keep(claim, entry);
      return { entry, source: "loader", isShareable: response?.applied !== false };
    } catch (error) {
      // A quota accepts only deletions, and a claim that stays would make other clients wait.
      const isOverQuota = await this.isOverQuota(error);
      const released = await this.release(claim, isOverQuota ? NO_ENTRY : old);
      if (isOverQuota) return { entry, source: "loader", isShareable: released?.applied !== false };
      if (!isTooLarge(error)) throw error;
      const key = JSON.stringify(this.key.toString());
      this.store.core.warn(
        new Error(
          `the key ${key} of ${this.table} is too large to be cached, so each call loads it: ${error.message}`,
          { cause: error },
        ),
      );
      return { entry, source: "loader", isShareable: released?.applied !== false };
    }
  }

  /** Whether a claim would only wait for its timeout. */
  private isDown(): boolean {
    return [undefined, this.scope.level].some((level) => this.store.ladder.isDown(this.table, level));
  }

  /** Whether a quota explains the refusal of a write. Other rules refuse with the same reason. Warns once. */
  private async isOverQuota(error: unknown): Promise<boolean> {
    if (!hasReason(error, "REFUSED_BY_RULE")) return false;
    const { core } = this.store;
    // The refusal can arrive before the rules that the node pushes.
    if (core.rules.exceededQuota(this.table) === undefined) {
      const rules = await core.unary(this.shared, RuleService.List, {}, { effect: "read" }).catch(() => undefined);
      if (rules) core.rules.learn(rules);
    }

    const quota = core.rules.exceededQuota(this.table);
    if (quota === undefined) return false;
    core.warnOnce(`the table ${this.table} is over the quota ${quota}, so each miss loads: delete rows, or raise it`);
    return true;
  }

  private async callLoader(places: readonly string[]): Promise<Entry> {
    const controller = new AbortController();
    const { result, end } = this.store.nesting.start(places, () => this.loader(controller.signal));
    const loaded = await within(this.timeoutMs, result).finally(end);
    if (loaded === undefined) {
      controller.abort(new DOMException(`the loader did not finish within ${this.timeoutMs} ms`, "TimeoutError"));
      throw controller.signal.reason;
    }
    if (loaded.value === null || loaded.value === undefined) return { ...NO_ENTRY, kind: "absent", value: EMPTY };
    return { ...NO_ENTRY, kind: "value", value: encodeValue("the loaded value", loaded.value) };
  }

  private keep(claim: bigint, entry: Entry): Promise<WriteResponse | undefined> {
    const lifeMs = Math.ceil(
      (entry.kind === "value" ? this.ttlMs : this.absentTtlMs) * (1 - this.spread * Math.random()),
    );
    return this.replace(
      claim,
      lifeMs === 0 ? undefined : { ...entry, freshUntil: wallClock() + lifeMs },
      lifeMs + this.staleMs,
    );
  }

  /** Ends a claim. If that fails, the claim ends with its time. */
  private async release(claim: bigint | undefined, old: Entry): Promise<WriteResponse | undefined> {
    if (claim === undefined) return undefined;
    const entry = isUsable(old, this.staleMs) ? { ...old, loadingUntil: 0 } : undefined;
    return this.replace(claim, entry, Math.max(this.staleLeft(old), 1)).catch(() => undefined);
  }

  private staleLeft(entry: Entry): number {
    return entry.freshUntil + this.staleMs - wallClock();
  }

  private decode(stored: Versioned | undefined): Found {
    return { entry: stored ? decodeEntry(this.key, stored.value) : NO_ENTRY, version: stored?.version };
  }

  private async read(scope: Scope): Promise<Found | undefined> {
    // The loader is the fallback of this read.
    const response = await this.store.get(scope, this.table, this.key, true).catch(unlessOutage);
    return response && this.decode(response.found);
  }

  /** Writes or deletes the row if it has this version, or is absent without one. Returns `undefined` in an outage. */
  private replace(
    version: bigint | undefined,
    entry: Entry | undefined,
    ttlMs: number,
  ): Promise<WriteResponse | undefined> {
    const { key } = this;
    const condition = version === undefined ? { key, ifAbsent: true } : { key, ifVersion: version };
    const operation = entry ? { key, put: { value: encodeEntry(entry), ttlMs } } : { key, delete: true };
    return this.store.write(this.shared, this.table, [condition], [operation]).catch((error: unknown) => {
      // Reads that accept older answers may not notice the outage.
      if (isOutage(error) && UNANSWERED.includes(error.reason) && !isTooLarge(error))
        this.store.ladder.noteFailedWrite(this.shared, this.table, key);
      unlessOutage(error);
      return undefined;
    });
  }
}

/** The first attempt of a large write may time out. The refusal of its retry is then the cause of the error. */
function isTooLarge(error: unknown): error is TrivetError {
  return error instanceof TrivetError && (TOO_LARGE.includes(error.reason) || isTooLarge(error.cause));
}

function unlessOutage(error: unknown): undefined {
  if (!isTooLarge(error) && isOutage(error)) return undefined;
  throw error;
}
