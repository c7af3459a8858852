// Reads of many rows: scans, counts, lookups in views, histories, and lists of keys.

import * as check from "../check.js";
import { failure, required } from "../errors.js";
import type {
  FieldTestInit,
  LookupRequestInit,
  LookupResponse,
  ScanRequestInit,
  ScanResponse,
} from "../generated/messages.js";
import type { ReadOptions, Scope } from "../options.js";
import { type PageOptions, Pages, pageSize } from "../pages.js";
import { mapInParallel } from "../parallel.js";
import { EMPTY } from "../wire/codec.js";
import { type Decimal, isDecimal } from "./decimal.js";
import { type Revision, type Row, rowOrNull, ViewRow } from "./row.js";
import type { Store } from "./store.js";
import { toJson } from "./json.js";
import type { Key } from "./values.js";
import { type FieldTest, fieldTest, filterTest } from "./writes.js";

/** A scan of at most this many rows probably fills a page for a waiting user. Longer ones are bulk work. */
const SHORT_SCAN_ROWS = 100;
/** Maximum number of keys in one call. Their values fit into one answer. */
const KEYS_PER_CALL = 32;
/** Maximum number of calls that one `getMany` has in progress. */
const CALLS_PER_READ = 16;
/** Number of versions in a page of a history. */
const HISTORY_PAGE = 256;

/** Selects keys: by tag, by prefix or by range. Without any, the whole table. */
export interface KeyRange {
  /** Keys with this tag (hash tables) or in this group (range tables). In a view: the value of `partition_by`. */
  tag?: Key;
  /** Keys that begin with this. */
  prefix?: Key;
  /** The first key. */
  from?: Key | undefined;
  /** The first key after the range. */
  to?: Key | undefined;
}

/** Selects rows by their fields. */
export interface FilterOptions {
  /** Only documents that pass all these tests. The nodes still read the others. Warnings go to `onWarning`. */
  filter?: readonly FieldTest[] | undefined;
}

/** Options of `Table.scan`. */
export interface ScanOptions extends KeyRange, FilterOptions, PageOptions, ReadOptions {
  /** Reads in the opposite order. A cursor lies between two rows, and works in both directions. */
  reverse?: boolean | undefined;
}

/** The value of one part of a view's `partition_by`. */
export type Partition = string | number | bigint | Decimal;

/** Options of `Table.lookup`. */
export interface LookupOptions extends FilterOptions, PageOptions, ReadOptions {
  /** `=` for each of the first `order_by` fields, then at most a lower and an upper bound for the next one. */
  where?: readonly FieldTest[] | undefined;
  /** Reads in the opposite order. A cursor lies between two rows, and works in both directions. */
  reverse?: boolean | undefined;
}

/** Options of `Table.count`. */
export interface CountOptions extends KeyRange, FilterOptions, ReadOptions {
  /** In place of a range of keys: counts the rows that `lookup` lists for this value of a view's `partition_by`. */
  partition?: Partition | readonly Partition[];
  /** As in `lookup`. It needs `partition`. */
  where?: readonly FieldTest[] | undefined;
}

/** @internal */
export const RANGE = ["tag", "prefix", "from", "to"];

/**
 * A tag or prefix that is `undefined` is refused, because it would select the rows of all users.
 * @internal
 */
export function boundsOf(range: KeyRange = {}): Pick<ScanRequestInit, "tag" | "prefix" | "range"> {
  check.exclusive(range, ["tag", "prefix", "from"]);
  check.exclusive(range, ["tag", "prefix", "to"]);
  if ("tag" in range) return { tag: check.bytes("tag", range.tag) };
  if ("prefix" in range) return { prefix: check.bytes("prefix", range.prefix) };
  const [from, to] = [check.optional(check.bytes, "from", range.from), check.optional(check.bytes, "to", range.to)];
  return (from ?? to) ? { range: { from, to } } : {};
}

function classed(scope: Scope, rows: number): Scope {
  return scope.class === undefined && rows > SHORT_SCAN_ROWS ? { ...scope, class: "bulk" } : scope;
}

/** @internal */
export function filterOf(options: FilterOptions | undefined): FieldTestInit[] {
  return check.list("filter", options?.filter ?? []).map(filterTest);
}

/** Returns a function that reports each warning of one scan once. `left` is the number of rows that were still wanted. */
function warningsOf(store: Store, table: string): (page: ScanResponse | LookupResponse, left: number) => void {
  const reported: string[] = [];
  return (page, left) => {
    // A provisional warning holds only if no further page is read.
    for (const warning of page.count < left ? page.warnings : [...page.warnings, ...page.provisionalWarnings]) {
      if (reported.includes(warning)) continue;
      reported.push(warning);
      store.core.warn(new Error(`reading ${table}: ${warning}`));
    }
  };
}

async function scanPage(
  store: Store,
  scope: Scope,
  table: string,
  { filter, ...request }: ScanRequestInit & { filter: FieldTestInit[] },
): Promise<ScanResponse> {
  const answer = await store.ladder.read(scope, table, {
    call: (level) => {
      const asked = { ...request, table, level };
      return filter.length > 0 ? { filteredScan: { scan: asked, filter } } : { scanPage: asked };
    },
    headers: (got) => [got.scanPage?.header],
  });
  const page = required(answer.scanPage, "page");
  if (page.count === 0 && request.cursor && page.cursor?.equals(request.cursor)) {
    throw failure("INTERNAL", "the scan does not advance: its cursor came back unchanged");
  }
  return page;
}

/** The rows of a view that a lookup selects. */
function selectionOf(
  parts: readonly unknown[],
  options: Pick<LookupOptions, "where"> | undefined,
): Pick<LookupRequestInit, "partition" | "conditions"> {
  return {
    partition: parts.map((part) =>
      typeof part === "number" || typeof part === "bigint" || isDecimal(part)
        ? toJson("a partition", part)
        : check.text("a partition", part),
    ),
    conditions: check.list("where", options?.where ?? []).map(fieldTest),
  };
}

async function lookupPage(
  store: Store,
  scope: Scope,
  table: string,
  { filter, ...request }: LookupRequestInit & { filter: FieldTestInit[] },
): Promise<LookupResponse> {
  const answer = await store.ladder.read(scope, table, {
    call: (level) => {
      const asked = { ...request, table, level };
      return filter.length > 0 ? { filteredLookup: { lookup: asked, filter } } : { lookup: asked };
    },
    headers: (got) => [got.lookup?.header],
  });
  const page = required(answer.lookup, "page");
  store.noteView(table);
  return page;
}

/** @internal */
export function scan<T>(store: Store, outer: Scope, table: string, options: ScanOptions | undefined): Pages<Row<T>> {
  const reverse = check.optional(check.flag, "reverse", options?.reverse);
  const request = { ...boundsOf(options), filter: filterOf(options), reverse };
  const scope = classed(outer, options?.limit ?? Infinity);
  const report = warningsOf(store, table);
  return new Pages(options, async (cursor, left) => {
    const page = await scanPage(store, scope, table, { ...request, cursor, limit: pageSize(left) });
    report(page, left);
    const items = page.rows.map((row) =>
      store.rowOf<T>(table, row.key, { ...row, value: row.value ?? EMPTY }, page.header),
    );
    return { items, cursor: page.cursor };
  });
}

/** @internal */
export async function count(
  store: Store,
  scope: Scope,
  table: string,
  options: CountOptions = {},
): Promise<number> {
  for (const bound of ["tag", "prefix", "from", "to"] as const) check.exclusive(options, ["partition", bound]);
  const isLookup = "partition" in options;
  if (options.where !== undefined && !isLookup) throw new TypeError("where needs a partition: add one, or use filter");

  const selection = isLookup ? selectionOf([options.partition].flat(), options) : boundsOf(options);
  const request = { ...selection, filter: filterOf(options), countOnly: true };
  const readPage = isLookup ? lookupPage : scanPage;
  const report = warningsOf(store, table);
  let [sum, cursor] = [0, undefined as Buffer | undefined];
  do {
    const page = await readPage(store, classed(scope, Infinity), table, { ...request, cursor });
    report(page, Infinity);
    [sum, cursor] = [sum + page.count, page.cursor];
  } while (cursor);
  return sum;
}

/** @internal */
export function lookup<T>(
  store: Store,
  outer: Scope,
  table: string,
  parts: readonly Partition[],
  options: LookupOptions | undefined,
): Pages<ViewRow<T>> {
  const reverse = check.optional(check.flag, "reverse", options?.reverse);
  const request = { ...selectionOf(parts, options), filter: filterOf(options), reverse };
  const scope = classed(outer, options?.limit ?? Infinity);
  const report = warningsOf(store, table);
  return new Pages(options, async (cursor, left) => {
    const page = await lookupPage(store, scope, table, { ...request, cursor, limit: pageSize(left) });
    report(page, left);
    const items = page.rows.map((row) => new ViewRow<T>(row, page.header));
    return { items, cursor: page.cursor };
  });
}

/**
 * The cursor of a history is the oldest version so far, in decimal.
 * @internal
 */
export function history<T>(
  store: Store,
  scope: Scope,
  table: string,
  key: Buffer,
  options: (PageOptions & { before?: bigint | undefined }) | undefined,
): Pages<Revision<T>> {
  const first = check.optional(check.version, "before", options?.before);
  return new Pages(options, async (cursor, left) => {
    if (cursor && !/^\d{1,19}$/.test(cursor.toString()))
      throw failure("INVALID_CURSOR", "the cursor does not belong to a history");
    const request = {
      table,
      key,
      before: cursor ? BigInt(cursor.toString()) : first,
      limit: pageSize(left, HISTORY_PAGE),
      partial: true,
    };
    const answer = await store.core.pipelined(scope, { history: request }, { effect: "read", table });
    const { rows, header } = required(answer.scanPage, "page");
    store.core.observe(header, table);
    // A node may limit its pages further, so only an empty page is the end.
    const oldest = rows.at(-1)?.version;
    const items = rows.map((row) => ({
      version: row.version,
      row: rowOrNull<T>(key, row, header),
    }));
    return { items, cursor: oldest === undefined ? undefined : Buffer.from(String(oldest)) };
  });
}

/** @internal */
export async function getMany<T>(
  store: Store,
  scope: Scope,
  table: string,
  keys: Buffer[],
): Promise<(Row<T> | null)[]> {
  const parts: Buffer[][] = [];
  for (let at = 0; at < keys.length; at += KEYS_PER_CALL) parts.push(keys.slice(at, at + KEYS_PER_CALL));

  const readPart = async (part: Buffer[]): Promise<(Row<T> | null)[]> => {
    const rows: (Row<T> | null)[] = [];
    while (rows.length < part.length) {
      const answer = await store.ladder.read(scope, table, {
        call: (level) => ({ batchGet: { table, keys: part.slice(rows.length), level, partial: true } }),
        headers: (got) => got.batchGet?.answers.map(({ header }) => header) ?? [],
      });
      const answers = answer.batchGet?.answers ?? [];
      required(answers[0], "value");
      for (const { found, header } of answers) {
        const key = required(part[rows.length], "matching key");
        if (!found) store.noteMiss(table, key);
        rows.push(found ? store.rowOf(table, key, found, header) : null);
      }
    }
    return rows;
  };
  return (await mapInParallel(parts, CALLS_PER_READ, readPart)).flat();
}
