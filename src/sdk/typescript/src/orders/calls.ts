// Sends the calls of the orders service.

import { type Header, OrdersService } from "../generated/messages.js";
import { type CallOptions, type LevelOptions, narrow, type Scope } from "../options.js";
import { slotOf } from "../slots.js";
import type { Core, Plan } from "../transport/core.js";
import type { Place } from "../transport/slot-map.js";
import type { Method } from "../wire/codec.js";

/** The shortest default timeout of a call that scans or creates tables. */
const LONG_TIMEOUT_MS = 30_000;
/** The methods that nodes take on the pipelined stream. */
const PIPELINED = new Set<object>([
  OrdersService.CreateOrder,
  OrdersService.Checkout,
  OrdersService.Transition,
  OrdersService.UpdateOrder,
  OrdersService.GetOrder,
  OrdersService.ListUserOrders,
  OrdersService.UserStats,
]);

/**
 * The feature level from which all nodes know returns, rejections, times of changes, and what an erasure keeps.
 * @internal
 */
export const BOOKS_LEVEL = 6;

/** Options of each call of orders. There, `user` always means an order's user: `Client.with` names the end user. */
export type OrderCallOptions = Omit<CallOptions, "user">;

/** Options of the reads of orders. */
export type OrderReadOptions = Omit<LevelOptions, "user">;

/**
 * Like `narrow`, but refuses `user`. A caller would expect it to move the order, or to check its owner.
 * @internal
 */
export function orderScope(outer: Scope, options: OrderReadOptions | undefined, known: readonly string[]): Scope {
  if ((options as CallOptions | null | undefined)?.user !== undefined)
    throw new TypeError(
      "this call of orders has no option user: name the end user with db.with({ user }), or move an order with toUser",
    );
  return narrow(outer, options, known);
}

/** @internal */
export function placeOfOrder(orderId: string): Place {
  return { table: "orders", slot: slotOf(orderId) };
}

/** @internal */
export type OrderPlan = Pick<Plan, "effect" | "place" | "attemptMs" | "needs">;

/** @internal */
export async function call<Request, Response extends { header: Header | undefined }>(
  core: Core,
  scope: Scope,
  method: Method<Request, Response>,
  request: NoInfer<Request>,
  plan: OrderPlan,
): Promise<Response> {
  const isRead = plan.effect === "read";
  const classed: Scope = isRead ? scope : { ...scope, class: scope.class ?? "critical" };
  const spread = isRead && (scope.level?.maxAgeMs ?? scope.level?.any) !== undefined;
  const response = PIPELINED.has(method)
    ? await core.service(classed, method, request, { ...plan, spread })
    : await core.unary(classed, method, request, { ...plan, spread });

  if (plan.place && response.header) core.nodes.learnPlace(plan.place, response.header);
  core.observe(response.header);
  return response;
}

/** @internal */
export function withLongTimeout(scope: Scope): Scope {
  return { ...scope, timeoutMs: Math.max(scope.timeoutMs ?? 0, LONG_TIMEOUT_MS) };
}
