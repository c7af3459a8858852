// Optimistic transactions: a function reads keys and buffers writes. The commit has the versions that it read as
// conditions, so the client holds no lock.
//
// The reads of a run may come from different moments. Before a result or an error reaches the caller, the client checks
// that all of them were current at one moment.

import * as check from "../check.js";
import { type Conflict, conflict, failure, hasReason, OutOfBounds, TrivetError } from "../errors.js";
import type { OperationInit, WriteResponse } from "../generated/messages.js";
import type { Scope } from "../options.js";
import { JOB, jobMessage, type JobOptions, type NewJob } from "../queues/job.js";
import { Contention } from "./contention.js";
import { type Row, rowOrNull, type Stored } from "./row.js";
import { Spelling } from "./spelling.js";
import { conflictOf, type Draft, placeOf, type Store } from "./store.js";
import { type Written, writtenOf } from "./table.js";
import type { Key, Value } from "./values.js";
import * as writes from "./writes.js";

/** Maximum number of keys that a transaction reads. */
const READS_MAX = 256;
/** A shard may give these for an operation that the function chose because of outdated reads. */
const VERDICTS = ["NOT_AN_INTEGER", "NOT_A_DOCUMENT"];

/** Conditions, operations and jobs of any tables and queues, which take effect together or not at all. */
export interface MultiTableBatch {
  conditions?: readonly (writes.Condition & { table: string })[];
  operations?: readonly (writes.Operation & { table: string })[];
  jobs?: readonly NewJob[];
}

/** One run of the function of `Client.transact`. Writes take effect at the commit, in their order. */
export interface Transaction {
  /** A table within the transaction. */
  table<T = unknown>(name: string): TransactionTable<T>;
  /** A queue within the transaction. The transaction fails if the queue knows the key of a job. */
  queue<T = unknown>(name: string): { put(key: string, body: Value<T>, options?: JobOptions): void };
}

/** The methods of `Table` within a transaction. */
export interface TransactionTable<T = unknown> {
  /** Reads a key, with the writes of this run. The transaction commits only if the stored key stays unchanged. */
  get(key: Key): Promise<Row<T> | null>;
  /** Makes the commit depend on tests of the stored key. If one fails, `transact` throws `Conflict` and does not run again. */
  require?(key: Key, tests: writes.Tests): void;
  /** Sets a key. `ttlMs` is as in `Table.put`. */
  put(key: Key, value: Value<T>, options?: { ttlMs?: number | undefined }): void;
  /** Deletes a key. */
  delete(key: Key): void;
  /** This is no read, so it does not conflict with other increments. */
  increment(key: Key, by?: number | bigint, bounds?: writes.Bounds): void;
  /** The transaction cannot read the key afterwards. */
  patch(key: Key, changes: writes.Patch): void;
  /** Gives a key another time to live, or none with `null`. */
  expire(key: Key, ttlMs: number | null): void;
}

class Run implements Transaction {
  readonly draft: Draft = { conditions: [], operations: [], jobs: [] };
  /** The conditions of `require`. Those of the draft come from reads. */
  readonly requirements: Draft["conditions"] = [];
  isOver = false;
  /** The texts of the parsed rows with unusual numbers. */
  private readonly spellings = new Map<string, Spelling>();
  /** The state that each key had when it was first read. */
  private readonly reads = new Map<string, Promise<Stored | undefined>>();

  constructor(
    private readonly store: Store,
    private readonly contention: Contention,
  ) {}

  table<T>(name: string): TransactionTable<T> {
    const table = check.name("the name of a table", name);
    const push = (operation: OperationInit): void => {
      this.open().operations.push({ table, operation });
    };
    // JavaScript can pass the options of `Table`. Ignoring their tests would make the write unconditional.
    const pushIf = (tests: unknown, operation: OperationInit): void => {
      const conditions = typeof tests === "object" && tests ? writes.conditionsOf(check.key(operation.key), tests) : [];
      push(operation);
      for (const condition of conditions) this.requirements.push({ table, condition });
    };
    return {
      get: async (key) => this.get(table, check.key(key)),
      require: (key, tests) => {
        this.open();
        check.properties("the tests", tests, writes.TESTS);
        for (const condition of writes.conditionMessages({ ...tests, key }, []))
          this.requirements.push({ table, condition });
      },
      put: (key, value, options = {}) => {
        check.properties("the options", options, ["ttlMs"]);
        const bytes = check.key(key);
        push(writes.put(bytes, value, options.ttlMs, this.spellings.get(placeOf(table, bytes))));
      },
      delete: (key, tests?: unknown) => {
        pushIf(tests, { key: check.key(key), delete: true });
      },
      increment: (key, ...rest) => {
        const [by, bounds = {}] = rest;
        check.properties("the bounds", bounds, writes.BOUNDS);
        push(writes.increment(check.key(key), writes.deltaOf(by, rest.length > 0), bounds));
      },
      patch: (key, changes, tests?: unknown) => {
        pushIf(tests, writes.patch(check.key(key), changes));
      },
      expire: (key, ttlMs, tests?: unknown) => {
        pushIf(tests, writes.expire(check.key(key), ttlMs));
      },
    };
  }

  queue(name: string): ReturnType<Transaction["queue"]> {
    return {
      put: (key, body, options = {}) => {
        check.properties("the options", options, JOB);
        this.open().jobs.push(jobMessage(name, key, body, options));
      },
    };
  }

  private open(): Draft {
    if (this.isOver) throw new TypeError("the transaction is used after its function has returned: await all its work");
    return this.draft;
  }

  private async get<T>(table: string, key: Buffer): Promise<Row<T> | null> {
    const own = this.open().operations.flatMap((each) =>
      each.table === table && each.operation.key?.equals(key) ? [each.operation] : [],
    );
    const replaced = own.findLastIndex((operation) => (operation.put ?? operation.delete) !== undefined);
    let state = replaced < 0 ? await this.read(table, key) : undefined;
    for (const operation of own.slice(Math.max(replaced, 0))) {
      const value = valueAfter(operation, state?.value);
      state = value && { value, version: 0n };
    }
    const copy = state && { ...state, value: Buffer.from(state.value) };
    const keepDigits = (json: string): unknown => this.spellings.set(placeOf(table, key), new Spelling(json));
    return rowOrNull<T>(key, copy, undefined, keepDigits);
  }

  private read(table: string, key: Buffer): Promise<Stored | undefined> {
    const place = placeOf(table, key);
    let read = this.reads.get(place);
    if (read) return read;
    if (this.reads.size >= READS_MAX)
      throw failure("BATCH_TOO_LARGE", `a transaction reads at most ${READS_MAX} keys: use a snapshot for more`);
    read = this.store.get(this.contention.scope(), table, key, false).then(({ found }) => {
      if (!this.isOver)
        this.draft.conditions.push({
          table,
          condition: found ? { key, ifVersion: found.version } : { key, ifAbsent: true },
        });
      return found;
    });
    this.reads.set(place, read);
    return read;
  }
}

/** The value that a shard would store after this operation. */
function valueAfter(
  { put, increment, add, patch, expire }: OperationInit,
  before: Buffer | undefined,
): Buffer | undefined {
  if (put) return put.value;
  if (patch) throw new TypeError("a transaction cannot read a key that it has patched: read it first, or use put");
  if (expire && !before) throw conflict("an absent key cannot get a time to live; nothing was written");
  if (expire) return before;
  const delta = increment ?? add?.delta;
  if (delta === undefined) return undefined;
  const text = before?.toString() ?? "0";
  const sum = /^[+-]?\d{1,19}$/.test(text) ? BigInt(text) + delta : undefined;
  if (sum === undefined || BigInt.asIntN(64, sum) !== sum)
    throw failure("NOT_AN_INTEGER", "the key holds no decimal 64-bit integer, or the sum overflows");
  if (sum < (add?.min ?? sum) || sum > (add?.max ?? sum))
    throw conflict("the key would get a sum beyond its bounds; nothing was written", OutOfBounds);
  return Buffer.from(String(sum));
}

/** @internal */
export async function transact<R>(
  store: Store,
  scope: Scope,
  work: (transaction: Transaction) => R | PromiseLike<R>,
): Promise<R> {
  check.callable("the transaction", work);
  const contention = new Contention(scope);
  for (;;) {
    const run = new Run(store, contention);
    const [result] = await Promise.allSettled([(async () => work(run))()]);
    run.isOver = true;
    const { draft, requirements } = run;
    const commits =
      result.status === "fulfilled" && draft.operations.length + draft.jobs.length + requirements.length > 0;
    if (await (commits ? writeBack(store, contention, run) : validate(store, contention, draft))) {
      if (result.status === "rejected") throw result.reason;
      return result.value;
    }
    await contention.pause();
  }
}

/** Commits the writes of a run. Returns false if a key that it read has changed. */
async function writeBack(store: Store, contention: Contention, { draft, requirements }: Run): Promise<boolean> {
  const whole = { ...draft, conditions: [...requirements, ...draft.conditions] };
  let response: WriteResponse;
  try {
    response = await store.transact(contention.scope(), whole);
  } catch (error) {
    if (
      error instanceof TrivetError &&
      VERDICTS.includes(error.reason) &&
      !(await areCurrent(store, contention, draft))
    )
      return false;
    throw error;
  }
  if (response.applied) return true;
  const conflict = conflictOfDraft(response, whole);
  const isOutdated = conflict.condition !== undefined && conflict.condition >= requirements.length;
  if (isOutdated || !(await areCurrent(store, contention, draft))) return false;
  throw conflict;
}

/** Whether all reads of a run were current at one moment. */
async function validate(store: Store, contention: Contention, draft: Draft): Promise<boolean> {
  return draft.conditions.length <= 1 || areCurrent(store, contention, draft);
}

/** Whether no key that a run has read has changed since. */
async function areCurrent(store: Store, contention: Contention, { conditions }: Draft): Promise<boolean> {
  if (conditions.length === 0) return true;
  try {
    return (await store.transact(contention.scope(), { conditions, operations: [], jobs: [] })).applied;
  } catch (error) {
    if (!hasReason(error, "RESULT_UNDETERMINED")) throw error;
    throw failure(
      "DEADLINE_EXCEEDED",
      "the reads of the transaction were not confirmed in time, and nothing was written: retry it",
    );
  }
}

function conflictOfDraft(response: WriteResponse, { conditions, operations }: Draft, indexes?: number[]): Conflict {
  return conflictOf(
    response,
    conditions.map((each) => each.condition),
    operations.map((each) => each.operation),
    indexes,
  );
}

/** @internal */
export async function commit(store: Store, scope: Scope, given: MultiTableBatch): Promise<Written> {
  check.properties("a batch", given, ["conditions", "operations", "jobs"]);
  const tableOf = ({ table }: { table: string }): string => check.name("the name of a table", table);
  const tests = check
    .list("conditions", given.conditions ?? [])
    .map((each) => writes.conditionMessages(each, ["table"]).map((condition) => ({ condition, table: tableOf(each) })));
  const draft: Draft = {
    conditions: tests.flat(),
    operations: check
      .list("operations", given.operations ?? [])
      .map((each) => ({ operation: writes.operationMessage(each, ["table"]), table: tableOf(each) })),
    jobs: check.list("jobs", given.jobs ?? []).map((job) => {
      check.properties("a job", job, ["queue", "key", "body", ...JOB]);
      return jobMessage(job.queue, job.key, job.body, job);
    }),
  };
  if (draft.conditions.length + draft.operations.length === 0)
    throw new RangeError("a batch needs at least one condition or operation");
  const response = await store.transact(scope, draft);
  if (!response.applied)
    throw conflictOfDraft(
      response,
      draft,
      tests.flatMap((messages, index) => messages.map(() => index)),
    );
  return writtenOf(response, draft.operations);
}
