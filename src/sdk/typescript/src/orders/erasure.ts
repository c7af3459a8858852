// Erases a user from the orders. Each call does a limited part of the work.

import * as check from "../check.js";
import { OrdersService } from "../generated/messages.js";
import { CALL, type Scope } from "../options.js";
import type { Core } from "../transport/core.js";
import { BOOKS_LEVEL, call, type OrderCallOptions, type OrderPlan, orderScope, withLongTimeout } from "./calls.js";

/** Options of `Orders.erase`. */
export interface EraseOptions extends OrderCallOptions {
  /** Returns the orders that would be erased, and changes nothing. `undefined` is refused, because it would erase. */
  dryRun?: boolean;
}

/** What an erasure has done, or would do. */
export interface Erasure {
  /** The user's orders, live or archived. It lacks those that a failed attempt has erased. */
  readonly orderIds: string[];
  /** In a dry run: how many of them are open. An erasure fails until they are closed. */
  readonly open: number;
  /** The random id that these orders have in place of the user's. Missing in a dry run. */
  readonly newUser: string | undefined;
  /** The sorted paths of the own fields that these orders have lost, or would lose, such as `items.engraving`. */
  readonly removedFields?: string[];
}

/** @internal */
export async function erase(core: Core, outer: Scope, userId: string, options: EraseOptions = {}): Promise<Erasure> {
  const narrowed = orderScope(withLongTimeout(outer), options, [...CALL, "dryRun"]);
  const scope: Scope = { ...narrowed, class: narrowed.class ?? "bulk" };
  const dryRun = "dryRun" in options && check.flag("dryRun", options.dryRun);
  const request = { userId: check.name("the id of a user", userId), dryRun };

  // An older node would also remove the fields that the books need.
  const needs = { level: BOOKS_LEVEL, feature: "erasures" };
  // An attempt gets the whole timeout, because a second one would not report the orders of the first.
  const plan: OrderPlan = { effect: dryRun ? "read" : "idempotent", attemptMs: Infinity, needs };
  const orderIds: string[] = [];
  const removed = new Set<string>();
  let open = 0;
  for (let pageToken: Buffer | undefined; ;) {
    const part = await call(core, scope, OrdersService.EraseUser, { ...request, pageToken }, plan);
    orderIds.push(...part.orderIds);
    for (const path of part.removedFields) removed.add(path);
    open += part.open;

    if (part.pageToken === undefined)
      return { orderIds, open, newUser: part.newUserId || undefined, removedFields: [...removed].sort() };
    pageToken = part.pageToken;
  }
}
