// Creates the tables and views of orders, as `trivet order setup` does.

import * as check from "../check.js";
import { OrdersService } from "../generated/messages.js";
import { CALL, type Scope } from "../options.js";
import type { Core } from "../transport/core.js";
import { BOOKS_LEVEL, type OrderCallOptions, orderScope, withLongTimeout } from "./calls.js";

/** Options of `Orders.setUp`. */
export interface SetUpOptions extends OrderCallOptions {
  /** Also creates the tables and the queue of checkouts. */
  checkout?: boolean | undefined;
  /** Also creates the views of the archive. An upgraded cluster does that in any case. */
  archivedStats?: boolean | undefined;
  /** Also creates the views with which `page`, `all` and `count` need no scan. */
  index?: boolean | undefined;
  /** Also creates the tables and the view for `product`. */
  products?: boolean | undefined;
  /**
   * Replaces the list of the own fields that `erase` keeps, such as `["vat", "items.vat_rate"]`. With an empty list, it
   * keeps none. Until the list was set once, an erasure that would remove a field fails.
   */
  keep?: readonly string[] | undefined;
  /** The number of shards that each new table starts with. */
  shards?: number | undefined;
  /** Returns what is missing, and creates nothing. */
  dryRun?: boolean | undefined;
}

/** The state of each table and view of orders, by its name. Only a dry run has `missing`. */
export type SetUpStates = Record<string, "created" | "present" | "missing">;

/** @internal */
export async function setUp(core: Core, outer: Scope, options: SetUpOptions = {}): Promise<SetUpStates> {
  const known = [...CALL, "checkout", "archivedStats", "index", "products", "keep", "shards", "dryRun"];
  const scope = orderScope(withLongTimeout(outer), options, known);
  const keep = options.keep === undefined ? undefined : check.list("keep", options.keep);
  const request = {
    checkout: check.optional(check.flag, "checkout", options.checkout),
    archivedStats: check.optional(check.flag, "archivedStats", options.archivedStats),
    index: check.optional(check.flag, "index", options.index),
    products: check.optional(check.flag, "products", options.products),
    keep: keep && { paths: keep.map((path) => check.name("a path in keep", path)) },
    shards: check.optional(check.count, "shards", options.shards),
    dryRun: check.optional(check.flag, "dryRun", options.dryRun),
  };

  const needs = keep && { level: BOOKS_LEVEL, feature: "kept fields" };
  const plan = { effect: request.dryRun ? "read" : "idempotent", attemptMs: Infinity, needs } as const;
  const { objects } = await core.unary(scope, OrdersService.SetUp, request, plan);
  return Object.fromEntries(objects.map(({ name, state }) => [name, state as SetUpStates[string]]));
}
