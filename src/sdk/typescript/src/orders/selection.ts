// Lists, counts and exports of the orders that a selection names. docs/build/all-orders.md describes them.

import * as check from "../check.js";
import { failure, required } from "../errors.js";
import {
  type ListOrdersResponse,
  type OrderSelectionInit,
  OrdersService,
  type StoredOrder,
} from "../generated/messages.js";
import { CALL, LEVEL, type LevelOptions, narrow, type Scope, TIMEOUT_MS } from "../options.js";
import { cursorBytes, PAGE, type PageOptions, Pages, pageSize } from "../pages.js";
import { filterOf } from "../rows/scan.js";
import { bounded } from "../rows/source-age.js";
import type { FieldTest } from "../rows/writes.js";
import type { Core } from "../transport/core.js";
import {
  BOOKS_LEVEL,
  call,
  type OrderCallOptions,
  type OrderPlan,
  type OrderReadOptions,
  withLongTimeout,
} from "./calls.js";
import { type Order, orderOf, type OrderStatus, statusNumbers } from "./order.js";

/** Maximum number of orders that a node returns in one page. */
const PAGE_MAX = 500;
/** The feature level from which all nodes know the step and the filter of a selection. */
const FILTER_LEVEL = 6;
const SELECTION = ["status", "sinceMs", "untilMs", "changedSinceMs", "step", "filter", "withArchived"];

/** Selects orders. Without any of these options, it selects all of them. */
export interface OrderSelection {
  /** Only orders in this status, or in one of these. */
  status?: OrderStatus | readonly OrderStatus[] | undefined;
  /** Only orders that were created at or after this time, in milliseconds since 1970. */
  sinceMs?: number | undefined;
  /** Only orders that were created before this time. */
  untilMs?: number | undefined;
  /** Only orders whose `changedMs` is at least this. */
  changedSinceMs?: number | undefined;
  /** Only the orders of this user. `undefined` is refused. To name the end user of the call, use `Client.with`. */
  user?: string;
  /** Only orders that are at this named step. `undefined` is refused. */
  step?: string;
  /** Only orders whose stored document passes all these tests, as in `Table.scan`. */
  filter?: readonly FieldTest[] | undefined;
}

/** Options of the calls that include archived orders by default. */
export interface ArchiveOptions {
  /** Leaves archived orders out. */
  liveOnly?: boolean | undefined;
  /** `false` has the effect of `liveOnly`. */
  withArchived?: boolean | undefined;
}

/** Options of `Orders.page`. */
export interface OrderPageOptions extends OrderSelection, OrderReadOptions {
  /** Begins with the oldest order instead of the newest. */
  oldestFirst?: boolean | undefined;
  /** Also selects archived orders. */
  withArchived?: boolean | undefined;
  /** The maximum number of orders, up to 500. The default is 50. */
  limit?: number | undefined;
  /** The `next` or `previous` of a page with the same selection and the same `oldestFirst`. */
  token?: string | undefined;
}

/** Options of `Orders.all`. */
export interface AllOrdersOptions extends OrderSelection, PageOptions, OrderReadOptions {
  /** Begins with the oldest order instead of the newest. */
  oldestFirst?: boolean | undefined;
  /** Also selects archived orders. */
  withArchived?: boolean | undefined;
}

/** Options of `Orders.count`. */
export interface CountOrdersOptions extends OrderSelection, ArchiveOptions, OrderCallOptions {}

/** Options of `Orders.export`. */
export interface ExportOrdersOptions extends CountOrdersOptions {
  /** Continues after the page that had this cursor. The selection must be the same as for that page. */
  cursor?: string | undefined;
}

/** A page of whole orders. It can be short or even empty without being the last one. */
export interface OrderPage {
  readonly orders: Order[];
  /** The token of the next page. Missing at the end. */
  readonly next: string | undefined;
  /** The token of the previous page. Missing at the start. */
  readonly previous: string | undefined;
}

/** @internal */
export async function page(core: Core, outer: Scope, options: OrderPageOptions = {}): Promise<OrderPage> {
  const list = listOf(core, outer, options, ["limit", "token"]);
  const token = check.optional(cursorBytes, "token", options.token);
  const response = await list(token, check.optional(check.count, "limit", options.limit, 1, PAGE_MAX));
  return {
    orders: ordersOf(response),
    next: response.pageToken?.toString("base64url"),
    previous: response.previousToken?.toString("base64url"),
  };
}

/** @internal */
export function all(core: Core, outer: Scope, options: AllOrdersOptions = {}): Pages<Order> {
  const list = listOf(core, outer, options, PAGE);
  return new Pages(options, async (token, left) => {
    const response = await list(token, pageSize(left, PAGE_MAX));
    return { items: ordersOf(response), cursor: response.pageToken };
  });
}

/** @internal */
export async function count(core: Core, outer: Scope, options: CountOrdersOptions = {}): Promise<number> {
  const scope = bulkScope(outer, options, []);
  const selection = selectionOf(options, !isLiveOnly(options));
  const plan = readPlan(scope, selection);

  for (let pageToken: Buffer | undefined; ;) {
    const part = await call(core, scope, OrdersService.CountOrders, { selection, pageToken }, plan);
    if (part.pageToken === undefined) return required(part.count, "count");
    pageToken = part.pageToken;
  }
}

/** @internal */
export function exported(core: Core, outer: Scope, options: ExportOrdersOptions = {}): Pages<Order> {
  const scope = bulkScope(outer, options, ["cursor"]);
  const selection = selectionOf(options, !isLiveOnly(options));
  const plan = readPlan(scope, selection);

  return new Pages(options, async (pageToken) => {
    const response = await call(core, scope, OrdersService.ExportOrders, { selection, pageToken }, plan);
    return { items: ordersOf(response), cursor: response.pageToken };
  });
}

/** Checks the options of a list, and returns a function that requests one of its pages. */
function listOf(
  core: Core,
  outer: Scope,
  options: AllOrdersOptions,
  known: readonly string[],
): (token: Buffer | undefined, size: number | undefined) => Promise<ListOrdersResponse> {
  const scope = scopeOf(outer, options, [...LEVEL, "oldestFirst", ...known]);
  const request = {
    selection: selectionOf(options, check.optional(check.flag, "withArchived", options.withArchived) ?? false),
    oldestFirst: check.optional(check.flag, "oldestFirst", options.oldestFirst),
    level: bounded(scope, scope.level),
  };
  const plan = readPlan(scope, request.selection);
  return (pageToken, pageSize) =>
    call(core, scope, OrdersService.ListOrders, { ...request, pageToken, pageSize }, plan);
}

/** The option `user` selects orders here, so it must not replace the end user of the call. */
function scopeOf(outer: Scope, options: LevelOptions, known: readonly string[]): Scope {
  return { ...narrow(outer, options, [...known, ...SELECTION]), user: outer.user };
}

function bulkScope(outer: Scope, options: CountOrdersOptions, known: readonly string[]): Scope {
  const scope = scopeOf(withLongTimeout(outer), options, [...CALL, "liveOnly", ...known]);
  return { ...scope, class: scope.class ?? "bulk" };
}

function readPlan(scope: Scope, selection: OrderSelectionInit): OrderPlan {
  return {
    effect: "read",
    // A node may scan for long. Half of the time remains for another node.
    attemptMs: (scope.timeoutMs ?? TIMEOUT_MS) / 2,
    needs: needsOf(selection),
  };
}

/** A node that ignored a part of the selection would return too many orders. */
function needsOf({ changedSinceMs, step, filter = [] }: OrderSelectionInit): OrderPlan["needs"] {
  if (changedSinceMs !== undefined) return { level: BOOKS_LEVEL, feature: "selections with changedSinceMs" };
  return step !== undefined || filter.length > 0 ? { level: FILTER_LEVEL, feature: "step and filter" } : undefined;
}

/**
 * Whether a count, an export or a user's totals leave the archived orders out.
 * @internal
 */
export function isLiveOnly(options: ArchiveOptions = {}): boolean {
  const liveOnly = check.optional(check.flag, "liveOnly", options.liveOnly) ?? false;
  const withArchived = check.optional(check.flag, "withArchived", options.withArchived);
  if (liveOnly && withArchived) throw new TypeError("give only one of withArchived and liveOnly");
  return liveOnly || withArchived === false;
}

/** A user or step that is `undefined` is refused, because it would select the orders of all users or steps. */
function selectionOf(options: OrderSelection, withArchived: boolean): OrderSelectionInit {
  return {
    statuses: statusNumbers(options.status),
    sinceMs: check.optional(check.ms, "sinceMs", options.sinceMs, 0),
    untilMs: check.optional(check.ms, "untilMs", options.untilMs, 0),
    changedSinceMs: check.optional(check.ms, "changedSinceMs", options.changedSinceMs, 0),
    userId: "user" in options ? check.name("user", options.user) : undefined,
    step: "step" in options ? check.name("step", options.step) : undefined,
    filter: filterOf(options),
    withArchived,
    liveOnly: !withArchived,
  };
}

function ordersOf({ orders, unreadable }: { orders: StoredOrder[]; unreadable: number }): Order[] {
  requireValid(unreadable);
  return orders.map(({ order, version, archived }) => orderOf(required(order, "order"), version, archived));
}

/**
 * Refuses a page from which a node has left out rows.
 * @internal
 */
export function requireValid(unreadable: number): void {
  if (unreadable > 0) throw failure("PRECONDITION_FAILED", `${unreadable} rows are not valid orders: correct them`);
}
