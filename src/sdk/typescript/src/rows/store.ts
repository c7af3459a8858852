// Reads and writes of rows as messages, with the state that the tables of a client share.

import { Flights } from "../cache/flights.js";
import { NearCache } from "../cache/near.js";
import { Nesting } from "../cache/nesting.js";
import { Conflict, conflict, OutOfBounds, required, TrivetError } from "../errors.js";
import {
  type ConditionInit,
  type GetResponse,
  KvService,
  type OperationInit,
  type QueuePutRequestInit,
  QueueService,
  type WriteResponse,
} from "../generated/messages.js";
import type { Scope } from "../options.js";
import { ignore, within } from "../time.js";
import { type Core, deadlineOf, type Plan } from "../transport/core.js";
import { PIPELINED_BYTES_MAX } from "../transport/pipeline.js";
import { Ladder } from "./ladder.js";
import { contract, expand, isPermanent } from "./permanent.js";
import { type Freshness, Row, rowOrNull, type Stored } from "./row.js";
import { RecentSpellings } from "./spelling.js";

/** Longest time that a write waits until the new watches of its table have their start. */
const WATCH_START_MS_MAX = 1000;
/** Maximum number of names that are remembered as views. */
const VIEWS_MAX = 4096;

/** The conditions, operations and jobs of a transaction. */
export interface Draft {
  readonly conditions: { table: string; condition: ConditionInit }[];
  readonly operations: { table: string; operation: OperationInit }[];
  readonly jobs: QueuePutRequestInit[];
}

/** Names a key of a table in a map. */
export function placeOf(table: string, key: Buffer): string {
  return `${table}\0${key.toString("latin1")}`;
}

export class Store {
  readonly near: NearCache | undefined;
  readonly ladder: Ladder;
  readonly flights = new Flights();
  readonly nesting = new Nesting();
  readonly spellings = new RecentSpellings();
  /** The watches that do not have their start yet, with their tables. */
  private readonly starting = new Map<Promise<unknown>, string>();
  private readonly views = new Set<string>();

  constructor(
    readonly core: Core,
    nearCacheBytes: number,
  ) {
    this.near = nearCacheBytes > 0 ? new NearCache(nearCacheBytes) : undefined;
    this.ladder = new Ladder(core);
  }

  /** Reads one key, through the near cache if the level allows that. */
  get(scope: Scope, table: string, key: Buffer, hasDefault: boolean): Promise<GetResponse> {
    const maxAgeMs = scope.level?.maxAgeMs;
    if (this.near === undefined || maxAgeMs === undefined) return this.fetch(scope, table, key, hasDefault);

    // A read with a fallback must not wait for another caller's read of the key.
    if ((hasDefault || scope.orOlderMs !== undefined) && this.ladder.isDown(table, scope.level)) {
      const copy = this.near.copy(placeOf(table, key), maxAgeMs, scope);
      if (copy === undefined) return this.fetch(scope, table, key, hasDefault);
    }
    return this.near.get(placeOf(table, key), maxAgeMs, scope, (narrowed) =>
      this.fetch(narrowed, table, key, hasDefault),
    );
  }

  /** The row of a read. A put with its version keeps the digits of its numbers. */
  rowOf<T>(table: string, key: Buffer, found: Stored, freshness: Freshness | undefined): Row<T> {
    return new Row<T>(key, found, freshness, (json) => this.spellings.add(table, key, found.version, json));
  }

  private async fetch(scope: Scope, table: string, key: Buffer, hasDefault: boolean): Promise<GetResponse> {
    const copy = (ageMs: number): GetResponse | undefined => this.near?.copy(placeOf(table, key), ageMs, scope);
    const answer = await this.ladder.read(scope, table, {
      call: (level) => ({ get: { table, key, level } }),
      headers: (got) => [got.get?.header],
      hasDefault,
      copy,
    });
    return required(answer.get, "value");
  }

  /** Sends a batch. */
  async write(
    scope: Scope,
    table: string,
    conditions: ConditionInit[],
    operations: OperationInit[],
  ): Promise<WriteResponse> {
    if (operations.some(isPermanent))
      return contract(await this.write(scope, table, conditions, operations.flatMap(expand)), operations);

    const write = { table, request: this.core.requestId(), conditions, operations };
    const plan: Plan = { effect: "write", table, after: this.watchStarts([table]) };
    const sent = isLarge(conditions, operations)
      ? this.core.unary(scope, KvService.Batch, write, plan)
      : this.core.pipelined(scope, { write }, plan).then((answer) => required(answer.write, "outcome"));
    return this.finish(sent, table, () => [...conditions, ...operations].map(({ key }) => ({ table, key })));
  }

  /** Writes a value if its key is still in the state `old`. Without `ttlMs`, the key keeps its expiry. */
  async overwrite(
    scope: () => Scope,
    table: string,
    key: Buffer,
    old: Stored | undefined,
    value: Buffer,
    ttlMs: number | undefined,
  ): Promise<Stored | undefined> {
    const conditions = [old ? { key, ifVersion: old.version } : { key, ifAbsent: true }];
    const replaces = old !== undefined && ttlMs === undefined;
    const operation = replaces ? { key, replace: value } : { key, put: { value, ttlMs } };
    const { applied, version } = await this.write(scope(), table, conditions, [operation]);
    if (!applied) return undefined;

    if (replaces) return { value, version, expiresMs: old.expiresMs };
    if (ttlMs === undefined)
      return { value, version, expiresMs: await this.expiryAt(scope, table, key, version).catch(() => undefined) };
    return { value, version, expiresMs: ttlMs === Infinity ? undefined : Number(version >> 16n) + ttlMs };
  }

  /** Reads the expiry that a new row has got from its table. */
  private async expiryAt(scope: () => Scope, table: string, key: Buffer, version: bigint): Promise<number | undefined> {
    const get = { table, key, level: { atLeast: version }, unlessVersion: version };
    return (await this.core.pipelined(scope(), { get }, { effect: "read", table })).get?.found?.expiresMs;
  }

  /** Sends a transaction. */
  transact(
    scope: Scope,
    { conditions, operations, jobs }: Draft,
    deadline = deadlineOf(scope),
  ): Promise<WriteResponse> {
    const given = operations.map((each) => each.operation);
    if (given.some(isPermanent)) {
      const expanded = operations.flatMap((each) =>
        expand(each.operation).map((operation) => ({ ...each, operation })),
      );
      return this.transact(scope, { conditions, operations: expanded, jobs }, deadline).then((response) =>
        contract(response, given),
      );
    }

    const transaction = { request: this.core.requestId(), conditions, operations };
    const table = (operations[0] ?? conditions[0])?.table;
    const plan: Plan = {
      effect: "write",
      table,
      deadline,
      after: this.watchStarts(operations.map((each) => each.table)),
    };
    let sent: Promise<WriteResponse>;
    if (jobs.length > 0) {
      sent = this.core.unary(scope, QueueService.PutInTransaction, { transaction, jobs }, plan);
    } else if (
      isLarge(
        conditions.map((each) => each.condition),
        given,
      )
    ) {
      sent = this.core.unary(scope, KvService.Transact, transaction, plan);
    } else {
      sent = this.core
        .pipelined(scope, { transact: transaction }, plan)
        .then((answer) => required(answer.write, "outcome"));
    }
    return this.finish(sent, table, () => [
      ...conditions.map((each) => ({ table: each.table, key: each.condition.key })),
      ...operations.map((each) => ({ table: each.table, key: each.operation.key })),
    ]);
  }

  /** Removes a key that a service has written for this client from the near cache. */
  forget(table: string, key: string): void {
    this.near?.forget(placeOf(table, Buffer.from(key)));
  }

  /** Remembers that a name belongs to a view. */
  noteView(name: string): void {
    if (this.views.size >= VIEWS_MAX) this.views.clear();
    this.views.add(name);
  }

  /** Warns if a key is absent because a view cannot have it. */
  noteMiss(table: string, key: Buffer): void {
    if (this.views.has(table) && key.indexOf("{") !== 0)
      this.core.warnOnce(`the keys of the view ${table} begin with a tag in braces: read "{VALUE}", or use lookup`);
  }

  /** Forgets the kind of a table, and removes its keys from the near cache. */
  forgetTable(table: string): void {
    this.views.delete(table);
    this.near?.forgetAll(placeOf(table, Buffer.alloc(0)));
  }

  /** Makes later writes to the table wait for `start`, so that the watch receives them. */
  noteWatch(table: string, start: Promise<unknown>): void {
    const ended: Promise<unknown> = start.catch(ignore).then(() => this.starting.delete(ended));
    this.starting.set(ended, table);
  }

  private watchStarts(tables: string[]): Promise<unknown> | undefined {
    if (this.starting.size === 0) return undefined;
    const starts = [...this.starting].filter(([, table]) => tables.includes(table)).map(([start]) => start);
    return starts.length === 0 ? undefined : within(WATCH_START_MS_MAX, Promise.all(starts));
  }

  /** Waits for a write, and removes its keys from the near cache unless it has certainly changed nothing. */
  private async finish(
    sent: Promise<WriteResponse>,
    table: string | undefined,
    keys: () => { table: string; key: Buffer | undefined }[],
  ): Promise<WriteResponse> {
    let isOutdated = true;
    try {
      const response = await sent;
      this.core.observe(response.header, table);
      // Attempts to buy a sold-out item must not keep its stock out of the cache. A failed condition shows an old copy.
      isOutdated = response.observed?.operation === undefined;
      return response;
    } catch (error) {
      isOutdated = !(error instanceof TrivetError) || error.kind === "undetermined" || error.kind === "internal";
      throw error;
    } finally {
      if (this.near && isOutdated)
        for (const each of keys()) if (each.key) this.near.forget(placeOf(each.table, each.key));
    }
  }
}

function isLarge(conditions: ConditionInit[], operations: OperationInit[]): boolean {
  let bytes = 0;
  for (const { key, ifValue, ifField } of conditions) {
    bytes += (key?.length ?? 0) + (ifValue?.length ?? 0) + (ifField ? JSON.stringify(ifField).length : 0);
  }
  for (const { key, put, patch, replace } of operations) {
    bytes += (key?.length ?? 0) + ((put?.value ?? replace)?.length ?? 0) + (patch ? JSON.stringify(patch).length : 0);
  }
  return bytes > PIPELINED_BYTES_MAX;
}

/** The error for a write that was not applied. `indexes` maps the conditions to those of the caller. */
export function conflictOf(
  { observed }: WriteResponse,
  conditions: ConditionInit[],
  operations: OperationInit[],
  indexes?: number[],
): Conflict {
  const { condition, current, operation: named } = required(observed, "cause of its refusal");
  const operation = named ?? (condition < conditions.length ? undefined : condition - conditions.length);
  const key = (operation === undefined ? conditions[condition] : operations[operation])?.key;
  let why = `fails its condition: it ${current ? `has version ${current.version}` : "is absent"}`;
  if (operation !== undefined)
    why = operations[operation]?.expire
      ? "is absent, so it cannot get a time to live"
      : "would get a sum beyond its bounds";
  const isBound = key !== undefined && operation !== undefined && !operations[operation]?.expire;
  const cause = key ? `the key ${JSON.stringify(key.toString())} ${why}` : "the queue already knows the key of a job";
  const error = conflict(`${cause}; nothing was written`, isBound ? OutOfBounds : Conflict);
  error.current = key && rowOrNull(key, current);
  error.condition = operation === undefined ? (indexes?.[condition] ?? condition) : undefined;
  error.operation = operation;
  return error;
}
