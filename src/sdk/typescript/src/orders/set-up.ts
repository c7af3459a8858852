// Creates the tables and views of orders, as `trivet order setup` does.

import * as check from "../check.js";
import { OrdersService } from "../generated/messages.js";
import { CALL, type CallOptions, narrow, type Scope } from "../options.js";
import type { Core } from "../transport/core.js";
import { withLongTimeout } from "./calls.js";

/** Options of `Orders.setUp`. */
export interface SetUpOptions extends CallOptions {
  /** Also creates the tables and the queue of checkouts. */
  checkout?: boolean | undefined;
  /** Also creates the views of the archive. An upgraded cluster does that in any case. */
  archivedStats?: boolean | undefined;
  /** Also creates the two views with which `page`, `all` and `count` need no scan. */
  index?: boolean | undefined;
  /** Also creates the tables and the view for `product`. */
  products?: boolean | undefined;
  /** The number of shards that each new table starts with. */
  shards?: number | undefined;
  /** Returns what is missing, and creates nothing. */
  dryRun?: boolean | undefined;
}

/** The state of each table and view of orders, by its name. Only a dry run has `missing`. */
export type SetUpStates = Record<string, "created" | "present" | "missing">;

/** @internal */
export async function setUp(core: Core, outer: Scope, options: SetUpOptions = {}): Promise<SetUpStates> {
  const known = [...CALL, "checkout", "archivedStats", "index", "products", "shards", "dryRun"];
  const scope = narrow(withLongTimeout(outer), options, known);
  const request = {
    checkout: check.optional(check.flag, "checkout", options.checkout),
    archivedStats: check.optional(check.flag, "archivedStats", options.archivedStats),
    index: check.optional(check.flag, "index", options.index),
    products: check.optional(check.flag, "products", options.products),
    shards: check.optional(check.count, "shards", options.shards),
    dryRun: check.optional(check.flag, "dryRun", options.dryRun),
  };

  const plan = { effect: request.dryRun ? "read" : "idempotent", attemptMs: Infinity } as const;
  const { objects } = await core.unary(scope, OrdersService.SetUp, request, plan);
  return Object.fromEntries(objects.map(({ name, state }) => [name, state as SetUpStates[string]]));
}
