// The handle of one table or view.

import { Load, LOAD, type Loaded, type Loader, type LoadOptions } from "../cache/load.js";
import * as check from "../check.js";
import { failure, isOutage, required } from "../errors.js";
import type { ConditionInit, OperationInit, WriteResponse } from "../generated/messages.js";
import {
  CALL,
  type CallOptions,
  LEVEL,
  type LevelOptions,
  narrow,
  READ,
  type ReadOptions,
  type Scope,
} from "../options.js";
import { PAGE, type PageOptions, type Pages } from "../pages.js";
import { mapInParallel } from "../parallel.js";
import { Contention } from "./contention.js";
import { parseExactJson, parseJson, refuseRounding, toJson } from "./json.js";
import { type Revision, Row, type ViewRow } from "./row.js";
import {
  count,
  type CountOptions,
  getMany,
  history,
  lookup,
  type LookupOptions,
  type Partition,
  RANGE,
  scan,
  type ScanOptions,
} from "./scan.js";
import { Spelling } from "./spelling.js";
import { conflictOf, type Store } from "./store.js";
import { asRead, encodeValue, type Exact, type Key, type Value } from "./values.js";
import { Watch, WATCH, type WatchOptions } from "./watch.js";
import * as writes from "./writes.js";

/** Options of `Table.get` and `Table.getMany`. */
export interface GetOptions<T = unknown> extends ReadOptions {
  /** The value to return if no replica answers. The row is then `degraded`, and its version is 0. */
  orValue?: Value<T> | undefined;
}

/** Options of a write of one key. If a test fails, the write throws `Conflict`. */
export interface WriteOptions extends CallOptions, writes.Tests {}

/** Options of `Table.put`. */
export interface PutOptions extends WriteOptions {
  /** Time to live, or `Infinity` for none. The default is that of the table, or none. */
  ttlMs?: number | undefined;
}

/** Options of `Table.update`. */
export interface UpdateOptions<T = unknown, IsExact extends boolean = false> extends CallOptions {
  /** The argument of the function if the key is absent. Without it, an absent key gives `NotFound`. */
  default?: T | Exact<T> | undefined;
  /** A new time to live, or `Infinity` for none. By default, an existing row keeps its expiry. */
  ttlMs?: number | undefined;
  /** Passes the value as `exactJson` has it: each number with a fraction is a `Decimal`. */
  exact?: IsExact | undefined;
}

/** Conditions and operations that take effect together or not at all. */
export interface Batch<T = unknown> {
  conditions?: readonly writes.Condition[];
  operations: readonly writes.Operation<T>[];
}

/** The result of a batch. */
export interface Written {
  /** The version of all its writes. */
  readonly version: bigint;
  /** For each operation: the sum after an increment, or `undefined`. */
  readonly sums: (bigint | undefined)[];
}

/** Maximum number of reads of single keys that one `getMany` has in progress. */
const GETS_PER_READ = 512;
const GET = [...READ, "orValue"];
const WRITE = [...CALL, ...writes.TESTS];
const PUT = [...WRITE, "ttlMs"];
const INCREMENT = [...WRITE, ...writes.BOUNDS];

/** @internal */
export function writtenOf({ version, integers }: WriteResponse, operations: readonly unknown[]): Written {
  return { version, sums: operations.map((_, index) => integers[index]?.value) };
}

/** A table or a view. `T` is the type of its JSON values, which is not checked at run time. */
export class Table<T = unknown> {
  /** The name of the table. */
  readonly name: string;

  /** @internal */
  constructor(
    /** @internal */
    private readonly store: Store,
    name: string,
    /** @internal */
    private readonly scope: Scope,
    /** @internal */
    private readonly orValue?: Buffer,
  ) {
    this.name = check.name("the name of a table", name);
  }

  /** Returns a handle whose calls have these options by default. */
  with(options: GetOptions<T>): Table<T> {
    return new Table(this.store, this.name, this.readScope(options, GET), this.defaultOf(options));
  }

  /** Reads one key. Returns `null` if it has no value. */
  async get(key: Key, options?: GetOptions<T>): Promise<Row<T> | null> {
    const scope = this.readScope(options, GET);
    const bytes = check.key(key);
    const orValue = scope.level?.asOf === undefined ? this.defaultOf(options) : undefined;
    try {
      const { found, header } = await this.store.get(scope, this.name, bytes, orValue !== undefined);
      if (!found) this.store.noteMiss(this.name, bytes);
      return found ? this.store.rowOf(this.name, bytes, found, header) : null;
    } catch (error) {
      if (orValue === undefined || !isOutage(error)) throw error;
      const fallback = { value: Buffer.from(orValue), version: 0n };
      return new Row<T>(bytes, fallback, { ageUs: undefined, degraded: true });
    }
  }

  /**
   * Reads many keys, and returns their rows in the same order. The rows may be from different moments. Each key has the
   * near cache and the fallbacks of `get`.
   */
  async getMany(keys: readonly Key[], options?: GetOptions<T>): Promise<(Row<T> | null)[]> {
    const handle = options === undefined ? this : this.with(options);
    const { scope, orValue } = handle;
    const checked = check.list("the keys", keys).map(check.key);
    const usesNearCache = this.store.near !== undefined && (scope.level?.maxAgeMs ?? scope.orOlderMs) !== undefined;
    if (usesNearCache || orValue !== undefined) return mapInParallel(checked, GETS_PER_READ, (key) => handle.get(key));
    return getMany(this.store, scope, this.name, checked);
  }

  /**
   * Reads one key, but returns `"unchanged"` and transfers no value if the key still has this version. It uses neither
   * the near cache nor a fallback.
   */
  async getUnless(key: Key, version: bigint, options?: LevelOptions): Promise<Row<T> | "unchanged" | null> {
    const scope = { ...narrow(this.scope, options, LEVEL), orOlderMs: undefined };
    const request = { table: this.name, key: check.key(key), unlessVersion: check.version("the version", version) };
    const answer = await this.store.ladder.read(scope, this.name, {
      call: (level) => ({ get: { ...request, level } }),
      headers: (got) => [got.get?.header],
    });

    const { found, header } = required(answer.get, "value");
    if (found === undefined) return null;
    return found.version === version ? "unchanged" : this.store.rowOf(this.name, request.key, found, header);
  }

  /** Returns the cached value of a key, or loads it once for all callers and stores it. `delete` invalidates it. */
  async getOrLoad(key: Key, loader: Loader<T>, options: LoadOptions): Promise<Loaded<T>> {
    check.entries("the options with ttlMs", options);
    const scope = narrow(this.scope, options, [...LEVEL.filter((name) => name !== "asOf"), ...LOAD]);
    return new Load(this.store, scope, this.name, check.key(key), loader, options).run();
  }

  /** Sets a key, and returns its new version. */
  async put(key: Key, value: Value<T>, options?: PutOptions): Promise<bigint> {
    const bytes = check.key(key);
    const replacing = options?.ifVersion ? this.store.spellings.find(this.name, bytes, options.ifVersion) : undefined;
    const tests = options?.ifValue === value ? { ...options, ifValue: asRead(value) } : options;
    return (await this.writeOne(PUT, tests, writes.put(bytes, value, options?.ttlMs, replacing))).version;
  }

  /** Deletes a key, also one that is absent. Returns the version of the write. */
  async delete(key: Key, options?: WriteOptions): Promise<bigint> {
    return (await this.writeOne(WRITE, options, { key: check.key(key), delete: true })).version;
  }

  /** Adds `by`, or 1, to a decimal integer, and returns the sum. An absent key counts as 0. Throws `OutOfBounds` beyond a bound. */
  async increment(key: Key, by?: number | bigint, options?: WriteOptions & writes.Bounds): Promise<bigint> {
    const delta = writes.deltaOf(by, arguments.length > 1);
    const response = await this.writeOne(INCREMENT, options, writes.increment(check.key(key), delta, options ?? {}));
    return required(response.integers[0]?.value, "sum");
  }

  /** Changes fields of a JSON object without reading it. Returns the new version. */
  async patch(key: Key, changes: writes.Patch, options?: WriteOptions): Promise<bigint> {
    return (await this.writeOne(WRITE, options, writes.patch(check.key(key), changes))).version;
  }

  /** Gives a key another time to live, or none with `null`. Returns the new version. Throws `Conflict` if it is absent. */
  async expire(key: Key, ttlMs: number | null, options?: WriteOptions): Promise<bigint> {
    return (await this.writeOne(WRITE, options, writes.expire(check.key(key), ttlMs))).version;
  }

  /** Restores the state that a key had at an earlier version. Returns the new version. */
  async rollback(key: Key, to: bigint, options?: WriteOptions): Promise<bigint> {
    return (await this.writeOne(WRITE, options, { key: check.key(key), rollbackTo: check.version("the version", to) }))
      .version;
  }

  /**
   * Replaces a JSON value by the result of a function, and returns the new row. If another client writes the key
   * meanwhile, the function runs again, so it should have no other effects. Without `exact`, it throws a `RangeError` if
   * the value has a number that neither `number` nor `bigint` can hold.
   */
  async update<const IsExact extends boolean = false>(
    key: Key,
    change: (value: IsExact extends true ? Exact<T> : T) => T | Exact<T> | PromiseLike<T | Exact<T>>,
    options?: UpdateOptions<T, IsExact>,
  ): Promise<Row<T>> {
    const contention = new Contention(narrow(this.scope, options, [...CALL, "default", "ttlMs", "exact"]));
    const bytes = check.key(key);
    check.callable("the change", change);
    const newTtlMs = writes.ttlOf(options?.ttlMs);
    const isExact = check.optional(check.flag, "exact", options?.exact);
    const initial = options?.default === undefined ? undefined : Buffer.from(toJson("default", options.default));
    for (;;) {
      const { found } = await this.store.get(contention.scope(), this.name, bytes, false);
      const old = found?.value ?? initial;
      if (old === undefined)
        throw failure(
          "UNKNOWN_DOCUMENT",
          `${this.name} has no key ${JSON.stringify(bytes.toString())}: put it first, or pass default`,
        );

      let spelling: Spelling | undefined;
      const keepDigits = (json: string): void => {
        refuseRounding(json);
        spelling = new Spelling(json);
      };
      const document = isExact ? parseExactJson(old) : parseJson(old, keepDigits);
      const changed = await change(document as Parameters<typeof change>[0]);

      const value = Buffer.from(toJson("the result of the change", changed, spelling));
      const row = await this.store.overwrite(() => contention.scope(), this.name, bytes, found, value, newTtlMs);
      if (row) return this.store.rowOf(this.name, bytes, row, undefined);
      await contention.pause();
    }
  }

  /** Applies all operations if all conditions hold, and otherwise throws `Conflict`. All keys need the same tag or group. */
  async batch(batch: Batch<T>, options?: CallOptions): Promise<Written> {
    const scope = narrow(this.scope, options, CALL);
    check.properties("a batch", batch, ["conditions", "operations"]);
    const tests = check
      .list("conditions", batch.conditions ?? [])
      .map((condition) => writes.conditionMessages(condition, []));
    const operations = check
      .list("operations", batch.operations)
      .map((operation) => writes.operationMessage(operation, []));
    if (operations.length === 0) throw new RangeError("a batch needs at least one operation");
    const indexes = tests.flatMap((messages, index) => messages.map(() => index));
    return writtenOf(await this.write(scope, tests.flat(), operations, indexes), operations);
  }

  /** Lists rows. A range table is sorted by key, and a hash table only among keys with the same tag. */
  scan(options?: ScanOptions): Pages<Row<T>> {
    const scope = this.readScope(options, [...READ, ...RANGE, ...PAGE, "filter", "reverse"]);
    return scan(this.store, scope, this.name, options);
  }

  /** Counts the rows that `scan` lists, or with `partition` those that `lookup` lists. */
  async count(options?: CountOptions): Promise<number> {
    const scope = this.readScope(options, [...READ, ...RANGE, "filter", "partition", "where"]);
    return count(this.store, scope, this.name, options);
  }

  /** Lists the rows of a view that have a value in `partition_by`. Pass an array if that has several parts, or none. */
  lookup(partition: Partition | readonly Partition[], options?: LookupOptions): Pages<ViewRow<T>> {
    const scope = this.readScope(options, [...READ, ...PAGE, "where", "filter", "reverse"]);
    return lookup(this.store, scope, this.name, [partition].flat(), options);
  }

  /** Lists the versions of a key within the table's history window, newest first. `before` selects older ones. */
  history(key: Key, options?: CallOptions & PageOptions & { before?: bigint | undefined }): Pages<Revision<T>> {
    return history(
      this.store,
      narrow(this.scope, options, [...CALL, ...PAGE, "before"]),
      this.name,
      check.key(key),
      options,
    );
  }

  /** Follows the changes of the table, also through failures of nodes and splits of shards. */
  watch(options?: WatchOptions): Watch<T> {
    return new Watch(this.store, narrow(this.scope, options, [...CALL, ...RANGE, ...WATCH]), this.name, options);
  }

  /**
   * Also refuses a fallback that this call names and cannot use.
   * @internal
   */
  private readScope(options: GetOptions<T> | undefined, known: readonly string[]): Scope {
    const scope = narrow(this.scope, options, known);
    if (options?.orOlderMs !== undefined && (scope.level?.asOf ?? scope.level?.atLeast) !== undefined)
      throw new TypeError("orOlderMs has no effect with asOf or atLeastVersion: remove one of them");
    if (options?.orValue !== undefined && scope.level?.asOf !== undefined)
      throw new TypeError("orValue has no effect with asOf: remove one of them");
    return scope;
  }

  /** @internal */
  private defaultOf(options: GetOptions<T> | undefined): Buffer | undefined {
    return options?.orValue === undefined ? this.orValue : encodeValue("orValue", options.orValue);
  }

  /** @internal */
  private writeOne(
    known: string[],
    options: WriteOptions | undefined,
    operation: OperationInit,
  ): Promise<WriteResponse> {
    const scope = narrow(this.scope, options, known);
    return this.write(scope, writes.conditionsOf(required(operation.key, "key"), options), [operation]);
  }

  /** @internal */
  private async write(
    scope: Scope,
    conditions: ConditionInit[],
    operations: OperationInit[],
    indexes?: number[],
  ): Promise<WriteResponse> {
    const response = await this.store.write(scope, this.name, conditions, operations);
    if (!response.applied) throw conflictOf(response, conditions, operations, indexes);
    return response;
  }
}
