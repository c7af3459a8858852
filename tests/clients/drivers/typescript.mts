// Turns the JSON lines of the suite into calls of the TypeScript library. ../README.md describes the protocol.

import { isUtf8 } from "node:buffer";
import { once } from "node:events";
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";

import {
  type Change,
  type Client,
  Conflict,
  connect,
  type GetOptions,
  type Job,
  type Row,
  type Tests,
  TrivetError,
} from "trivet";

const NEAR_CACHE_BYTES = 1 << 20;
const SHOWN_BYTES_MAX = 10_000;

type Bytes = string | { hex: string } | { repeat: number };
type Document = Record<string, unknown>;

interface Tested {
  table: string;
  key: Bytes;
  if_version?: string;
  if_absent?: boolean;
  if_value?: Bytes;
}

/** The fields of all operations. Each uses some of them. */
interface Request extends Tested {
  op: string;
  client?: string;
  user?: string;
  timeout_ms?: number;
  endpoints: string;
  ca?: string;
  token?: string;
  near_cache?: boolean;
  keys: Bytes[];
  value: Bytes | { json: unknown };
  max_age_ms?: number;
  ttl_ms: number;
  by: number;
  at_least?: number;
  conditions: Tested[];
  operations: { table: string; key: Bytes; put?: Bytes; increment?: number }[];
  tag?: Bytes;
  prefix?: Bytes;
  reverse?: boolean;
  limit?: number;
  name: string;
  cursor?: string;
  after?: string;
  count: number;
  queue: string;
  body: Bytes;
  absent_ttl_ms?: number;
  stale_if_error_ms?: number;
  load_timeout_ms?: number;
  spread?: number;
  callers?: number;
  loader: { calls?: Request[]; sleep_ms?: number; fail?: boolean; value?: Bytes | null; own_key?: boolean };
  or_older_ms?: number;
  or_value?: Bytes;
  forever?: boolean;
  default?: unknown;
  set: Document;
  field: string;
  partitioning?: "hash" | "range";
  default_ttl_ms?: number;
  exist_ok?: boolean;
  definition: { name: string };
  replace?: boolean;
  delay_ms?: number;
  jobs: { key: string; body: Bytes }[];
  call: Request;
  after_ms: number;
  lease_ms: number;
}

class LoaderFailed extends Error {}

const clients = new Map<string, Client>();
const watches = new Map<string, AsyncGenerator<Change, void>>();
const workers = new Map<string, { events: string[]; stop: AbortController; ended: Promise<unknown> }>();
/** The warnings since the current line was read. */
const warnings: string[] = [];

function read(bytes: Bytes): string | Buffer {
  if (typeof bytes === "string") return bytes;
  return "hex" in bytes ? Buffer.from(bytes.hex, "hex") : "x".repeat(bytes.repeat);
}

function show(bytes: Buffer | null | undefined): Bytes | { bytes: number } | null {
  if (!bytes) return null;
  if (bytes.length > SHOWN_BYTES_MAX) return { bytes: bytes.length };
  return isUtf8(bytes) ? bytes.toString() : { hex: bytes.toString("hex") };
}

const showRow = (row: Row): object => ({
  key: show(row.keyBytes),
  value: show(row.value),
  version: String(row.version),
});
const showRead = (row: Row | null): object | null =>
  row && { ...showRow(row), degraded: row.degraded, expires: row.expiresMs !== undefined };

function getOptionsOf({ max_age_ms, or_older_ms, or_value }: Request): GetOptions {
  return { maxAgeMs: max_age_ms, orOlderMs: or_older_ms, orValue: or_value && read(or_value) };
}

function found<T>(map: Map<string, T>, name: string): T {
  const value = map.get(name);
  if (value === undefined) throw new Error(`the driver does not know ${name}`);
  return value;
}

function testsOf({ if_version, if_absent, if_value }: Tested): Tests {
  return {
    ...(if_version !== undefined && { ifVersion: BigInt(if_version) }),
    ...(if_absent !== undefined && { ifAbsent: if_absent }),
    ...(if_value !== undefined && { ifValue: read(if_value) }),
  };
}

function operationOf({ key, put, increment }: Request["operations"][number]) {
  if (put !== undefined) return { key: read(key), put: read(put) };
  return increment === undefined ? { key: read(key), delete: true as const } : { key: read(key), increment };
}

async function applied<T>(write: Promise<T>, fields: (result: T) => object = () => ({})): Promise<object> {
  try {
    return { applied: true, ...fields(await write) };
  } catch (error) {
    if (error instanceof Conflict && error.reason === "PRECONDITION_FAILED") return { applied: false };
    throw error;
  }
}

function reasonOf(error: unknown): string {
  if (error instanceof TrivetError) return error.reason;
  if (error instanceof LoaderFailed || (error instanceof DOMException && error.name === "TimeoutError"))
    return "LOADER";
  return error instanceof TypeError || error instanceof RangeError ? "INVALID_REQUEST" : "DRIVER";
}

async function getOrLoad(db: Client, request: Request): Promise<object> {
  const { calls = [], sleep_ms = 0, fail, value = null, own_key } = request.loader;
  let loads = 0;
  const loader = async (signal: AbortSignal): Promise<unknown> => {
    loads++;
    if (own_key) {
      const inner = db.table(request.table).getOrLoad(read(request.key), () => "inner", options);
      return inner.then(({ value }) => value).catch(() => "refused");
    }
    for (const call of calls) await execute(call);
    await sleep(sleep_ms, undefined, { signal });
    if (fail) throw new LoaderFailed();
    return value === null ? null : read(value);
  };
  const options = {
    ttlMs: request.ttl_ms,
    absentTtlMs: request.absent_ttl_ms,
    staleIfErrorMs: request.stale_if_error_ms,
    loadTimeoutMs: request.load_timeout_ms,
    spread: request.spread,
    maxAgeMs: request.max_age_ms,
  };
  const call = (): Promise<object> =>
    db
      .table(request.table)
      .getOrLoad(read(request.key), loader, options)
      .then(
        (loaded) => ({ value: show(loaded.value), source: loaded.source }),
        (error: unknown) => ({ error: reasonOf(error) }),
      );
  const results = await Promise.all(Array.from({ length: request.callers ?? 1 }, call));
  return { loads, results, warnings };
}

async function nextChanges({ name, count }: Request): Promise<object> {
  const changes: Change[] = [];
  while (changes.length < count) {
    const next = await found(watches, name).next();
    if (next.done) throw new Error("the watch has ended");
    changes.push(next.value);
  }
  const shown = changes.map(({ keyBytes, row, version }) => ({
    key: show(keyBytes),
    value: show(row?.value),
    version: String(version),
  }));
  return { changes: shown, cursor: changes.at(-1)?.cursor };
}

async function work(db: Client, { queue, count }: Request): Promise<unknown[]> {
  const [bodies, stop] = [[] as unknown[], new AbortController()];
  await db.queue(queue).work(
    (job) => {
      if (bodies.push(show(job.body)) >= count) stop.abort();
    },
    { signal: stop.signal },
  );
  return bodies;
}

function startWorker(db: Client, { name, queue, lease_ms: leaseMs }: Request): void {
  const events: string[] = [];
  const handler = async ({ key, text, attempts }: Job, lost: AbortSignal): Promise<void> => {
    if (attempts === 1 && text === "cancelled") AbortSignal.abort().throwIfAborted();
    if (attempts === 1 && text === "hang") {
      events.push(`started ${key}`);
      await once(lost, "abort");
      events.push(`lost ${key}`);
      lost.throwIfAborted();
    }
    events.push(`done ${key}`);
  };

  const stop = new AbortController();
  const ended = db.queue(queue).work(handler, { leaseMs, concurrency: 1, retryAfterMs: 10, signal: stop.signal });
  workers.set(name, { events, stop, ended });
}

async function burst({ count, call }: Request): Promise<object> {
  const start = (_: unknown, index: number) =>
    execute(typeof call.key === "string" ? { ...call, key: call.key.replaceAll("#", String(index)) } : call);
  const results = await Promise.allSettled(Array.from({ length: count }, start));
  const errors = results.flatMap((result) => (result.status === "rejected" ? [reasonOf(result.reason)] : []));
  return { ok: count - errors.length, errors: [...new Set(errors)].sort() };
}

async function execute(request: Request, signal?: AbortSignal): Promise<unknown> {
  const name = request.client ?? "main";
  if (request.op === "connect") {
    const { endpoints, ca, token, timeout_ms: timeoutMs, near_cache } = request;
    const client = connect(endpoints, {
      tls: ca ? { ca } : undefined,
      token,
      timeoutMs,
      nearCacheBytes: near_cache ? NEAR_CACHE_BYTES : 0,
      onWarning: ({ message }) => warnings.push(message),
    });
    clients.get(name)?.close();
    clients.set(name, client);
    return null;
  }
  const db = found(clients, name).with({ user: request.user, timeoutMs: request.timeout_ms, signal });
  const table = () => db.table(request.table);
  const queue = () => db.queue(request.queue);
  const jobKey = () => String(read(request.key));
  switch (request.op) {
    case "get":
      return showRead(await table().get(read(request.key), getOptionsOf(request)));
    case "get_many":
      return (await table().getMany(request.keys.map(read), getOptionsOf(request))).map(showRead);
    case "put": {
      const value =
        typeof request.value === "object" && "json" in request.value ? request.value.json : read(request.value);
      const put = table().put(read(request.key), value, {
        ttlMs: request.forever ? Infinity : request.ttl_ms,
        ...testsOf(request),
      });
      return applied(put, (version) => ({ version: String(version) }));
    }
    case "delete":
      return applied(table().delete(read(request.key), testsOf(request)));
    case "increment":
      return applied(table().increment(read(request.key), request.by, { atLeast: request.at_least }), (sum) => ({
        sum: String(sum),
      }));
    case "batch": {
      const conditions = request.conditions.map((each) => ({ key: read(each.key), ...testsOf(each) }));
      return applied(table().batch({ conditions, operations: request.operations.map(operationOf) }));
    }
    case "transact": {
      const conditions = request.conditions.map((each) => ({
        table: each.table,
        key: read(each.key),
        ...testsOf(each),
      }));
      return applied(
        db.batch({
          conditions,
          operations: request.operations.map((each) => ({ table: each.table, ...operationOf(each) })),
        }),
      );
    }
    case "scan": {
      const { tag, prefix, reverse, limit } = request;
      const range = {
        ...(tag !== undefined && { tag: read(tag) }),
        ...(prefix !== undefined && { prefix: read(prefix) }),
      };
      return (
        await table()
          .scan({ ...range, reverse, limit })
          .toArray()
      ).map(showRow);
    }
    case "watch": {
      const watch = table().watch({
        cursor: request.cursor,
        after: request.after === undefined ? undefined : BigInt(request.after),
      });
      watches.set(request.name, watch[Symbol.asyncIterator]());
      return null;
    }
    case "changes":
      return nextChanges(request);
    case "unwatch":
      await found(watches, request.name).return();
      watches.delete(request.name);
      return null;
    case "update": {
      const change = (old: unknown): Document => ({ ...(old as Document), ...request.set });
      const row = await table().update(read(request.key), change, { default: request.default, ttlMs: request.ttl_ms });
      return { expires: row.expiresMs !== undefined };
    }
    case "edit":
      return db.transact(async (tx) => {
        const row = await tx.table<Document>(request.table).get(read(request.key));
        tx.table(request.table).put(read(request.key), row ? Object.assign(row.json, request.set) : undefined);
        return null;
      });
    case "exact":
      return String((await db.table<Document>(request.table).get(read(request.key)))?.exactJson?.[request.field]);
    case "create_table": {
      const { partitioning, default_ttl_ms: defaultTtlMs, exist_ok: existOk } = request;
      await db.createTable(request.name, { partitioning, defaultTtlMs, existOk });
      return { warnings };
    }
    case "create_view":
      await db.createView(request.definition, { existOk: request.exist_ok });
      return { warnings };
    case "burst":
      return burst(request);
    case "abandon":
      await Promise.allSettled([execute(request.call, AbortSignal.timeout(request.after_ms))]);
      return null;
    case "queue_put":
      await queue()[request.replace ? "replace" : "put"](jobKey(), read(request.body), { delayMs: request.delay_ms });
      return null;
    case "queue_put_many":
      return queue().putMany(request.jobs.map(({ key, body }) => ({ key, body: read(body) })));
    case "queue_cancel":
      await queue().cancel(jobKey());
      return null;
    case "queue_get": {
      const job = await queue().get(jobKey());
      return job && { state: job.state, body: show(job.body), attempts: job.attempts };
    }
    case "queue_counts":
      return { ready: (await queue().counts()).ready };
    case "worker_start":
      startWorker(db, request);
      return null;
    case "worker_events":
      return found(workers, request.name).events;
    case "worker_stop":
      found(workers, request.name).stop.abort();
      await found(workers, request.name).ended;
      return null;
    case "queue_work":
      return work(db, request);
    case "switch":
      return db.switch(request.name);
    case "is_on":
      return db.isOn(request.name, { default: request.default as boolean | undefined });
    case "get_or_load":
      return getOrLoad(db, request);
    default:
      throw new Error(`unknown operation ${request.op}`);
  }
}

// The clients stay open: the process must end by itself after its input.
for await (const line of createInterface({ input: process.stdin })) {
  warnings.length = 0;
  const answer = await execute(JSON.parse(line) as Request).then(
    (ok) => ({ ok }),
    (error: unknown) => ({ error: reasonOf(error), message: String(error) }),
  );
  console.log(JSON.stringify(answer));
}
